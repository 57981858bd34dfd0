/* Folding and the query syntax, through the index: its terms must agree with the patterns. */
#include "search_fixture.h"

#include "base/random.h"
#include "search/query.h"
#include "search/words.h"

#define LONG_WORD "aaaaaaaaaabbbbbbbbbbccccccccccddddddddddeeeeeeeeeeffffffffffgggéé"

static void test_text_is_folded(void **state)
{
    static const char *const cases[][2] = {
        {"", " "},
        {"Café, 2 CUPS!", " cafe 2 cups "},
        {"Cafe\u0301 STRAẞE Łódź søn İI", " cafe strasse lodz son ii "},
        {"Cœur ŒUVRE Ærø ǽ", " coeur oeuvre aero ae "},
        {"ΟΔΌΣ οδός Ёж", " οδοσ οδοσ еж "},
        {"snake_case don't a@b[c`d{e", " snake case don t a b c d e "},
        {"ＦＵＬＬ ﬁn co\u00adop", " full fin coop "},
        {"Name™ 🎉🎉x ❤\ufe0f", " name ™ 🎉 🎉 x ❤ "},
        {"iPhone手机,很好", " iphone 手机 很好 "},
        {"か\u3099 ｶﾞ \u1112\u1161\u11ab 한", " が ガ 한 한 "},
        {"किताब مُحَمَّد", " किताब محمد "},
        {"C++17, C#. F＃ a#top 1# A+ notepad++", " c++ 17 c# f# a top 1 a notepad "},
        {"١٢٣ ۴۵۶ کتابی مدرسة على ٱلله", " 123 456 كتابي مدرسه علي الله "},
        {"ភាសា\u200bខ្មែរ a\u200bb", " ភាសាខ្មែរ a b "},
        {"a\xff"
         "b\xe4\xb8",
         " a b "},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct buf folded = {0};
        (void)words_fold(bytes_of_text(cases[i][0]), &folded);
        assert_string_equal(buf_text(&folded), cases[i][1]);
        buf_finish(&folded);
    }
}

struct query_case {
    const char *text;
    const char *matching[8];
    const char *others[8];
};

static const struct query_case cases[] = {
    {"The quick brown fox",
     {"QUICK", "fox the", "qui*", "\"quick, brown\"", "\"the qui*\"", "\"fox quick", "quick-bro*"},
     {"qui", "uick", "quick dog", "\"brown quick\"", "\"the brown\"", "qui *", "\"qui* brown\""}},
    {"a AND b or NOT (c)",
     {"AND", "not c)", "-a ^b +c:", "a*b", "\"\" a **"},
     {"a NEAR b", "*", "\"\""}},
    {"green tea, hot",
     {"tea OR coffee", "coffee OR tea", "hot coffee OR milk OR tea", "cof* OR gre*",
      "\"black tea\"OR\"green tea\"", "milk OR OR - tea", "a* OR b* OR c* OR te*"},
     {"cold tea OR hot", "tea OR hot cold", "tea or coffee", "\"tea OR coffee\"", "tea OR",
      "OR tea", "\"tea green\" OR milk"}},
    {"PROJ-13 in Portland, OR",
     {"PROJ-12 OR PROJ-13", "北京 OR 13", "\"proj 13 in portland\" OR x", "Portland OR", "OR",
      "OR*", "a OR b OR c OR d OR e OR f OR g OR h OR i OR j OR k OR l OR m OR n OR o OR p OR in"},
     {"PROJ-12 OR PROJ-14", "x OR* proj", "Salem OR", "x \"OR\" proj"}},
    {"明天去北京大学",
     {"北京", "京大学", "明天 大学", "学", "天", "北京*", "\"去北京\""},
     {"北大", "京北", "北京学", "\"北京 大学\""}},
    {"北京 京都", {"北京 京都", "\"北京 京都\""}, {"北京都"}},
    {"这是第3章 of it", {"第3章", "\"第3章 of\""}, {"第4章", "\"是3\""}},
    {"東京タワーがきれい", {"タワー", "ﾀﾜｰ", "ーがき"}, {"かき"}},
    {"안녕하세요", {"안녕", "하세"}, {"아", "녕세"}},
    {"สวัสดีครับ", {"สวัสดี", "ครับ"}, {"สวสด"}},
    {"host 10.0.2.1 is down",
     {"10.0.2.1", "0.2", "10 0 1 2", "1\u00a010", "is\u3000host"},
     {"10.0.1.2", "is-host", "10.1*"}},
    {"released V1.2.3 via dev4",
     {"1.2.3", "v1.2.3", "v1", "ｖ１.2", "v1*", "via", "dev4"},
     {"v2.3", "4", "ia"}},
    {"PROJ-7 has 12 parts", {"proj-7", "PROJ_7,", "12\tPROJ"}, {"PROJ-12"}},
    {"plan C", {"c", "C+"}, {"C++", "C#", "Ｃ＋＋"}},
    {"C++17 or F#",
     {"c++", "C++17", "c*", "(f#)", "\"or F#\"", "Ｃ＋＋"},
     {"C", "C#", "F", "f++", "C++20"}},
    {"Notepad++ beats clang",
     {"notepad", "notepad++", "\"notepad beats\"", "\"notepad++ beats\""},
     {"clang++", "\"clang notepad++\""}},
    {"see PR#12", {"pr", "12", "#12", "PR#12"}, {"PR#1"}},
    {"ខ្ញុំស្រលាញ់\u200bភាសាខ្មែរ", {"ភាសា", "ស្រលាញ់ភាសា"}, {"ខ្មែរភាសា"}},
    {"ຂ້ອຍຮັກພາສາລາວ", {"ພາສາ"}, {"ລາວພາສາ"}},
    {"မြန်မာဘာသာစကား", {"ဘာသာ"}, {"စကားဘာသာ"}},
    {"١٢٣ كتاب علي مدرسة", {"123", "۱۲۳", "کتاب", "علی", "مدرسه"}, {"12", "كتب"}},
    {"two invoices", {"invoices"}, {"invoice"}},
    {"done🎉", {"🎉", "done"}, {"🎈"}},
    {LONG_WORD "x", {LONG_WORD "x", LONG_WORD "*"}, {LONG_WORD, LONG_WORD "y", LONG_WORD "y*"}},
    {"a b c d e f g h i j k l m n o p q r",
     {"a b c d e f g h i j k l m n o p q r", "a* b* c* d* e*"},
     {"a b c d e f g h i j k l m n o p q z", "a* b* c* d* z*"}},
    {"binary \xff", {NULL}, {"binary"}},
};

/* In English, French, German, Russian and Arabic. */
static const struct query_case inflected_cases[] = {
    {"two invoices are due",
     {"invoice", "Invoicing,", "(invoiced) two", "invoices", "\"two invoices\" invoice"},
     {"\"invoice\"", "invoic3", "two-invoice", "invoiced*", "invoice paid", "voice"}},
    {"paid invoices", {"bill OR invoice", "invoice OR bill"}, {"bill OR \"invoice\""}},
    {"run it", {"running", "runs"}, {"runner"}},
    {"elles sont mangées", {"manger", "mangees", "mange\u0301"}, {"mangue"}},
    {"die Häuser", {"Haus", "hauses"}, {"Maus"}},
    {"красный дом", {"красная", "КРАСНЫЕ дома"}, {"краска"}},
    {"الكتاب", {"كتاب", "کتاب"}, {"باب"}},
    {"C++ 北京 🎉 clang++ 100s", {"c++", "北京", "🎉", "clang++"}, {"c", "100"}},
    {"aa bb cc dd ee ff gg hh ii jj kk ll mm nn oo pp cats",
     {"aa bb cc dd ee ff gg hh ii jj kk ll mm nn oo pp cat"},
     {"aa bb cc dd ee ff gg hh ii jj kk ll mm nn oo pp dog"}},
    {LONG_WORD "xs", {LONG_WORD "xs"}, {LONG_WORD "ys"}},
};

static void open_with_languages(struct searching *s, bool matches_forms)
{
    searching_init(s, 0);
    s->languages = LIST("english\0french\0german\0russian\0arabic");
    s->matches_forms = matches_forms;
    start_search(s);
    apply(&s->chat, create_command("a", ""));
}

static void check_case(const struct query_case *one, bool matches_forms)
{
    struct searching s;
    open_with_languages(&s, matches_forms);
    apply(&s.chat, send_command("a", "", one->text));
    for (size_t hits = 0; hits <= 1; hits++) {
        const char *const *query = hits == 1 ? one->matching : one->others;
        for (; *query != NULL; query++) {
            if (count_hits(&s, *query) != hits) {
                fail_msg("<%s> in <%s>: expected %zu hits", *query, one->text, hits);
            }
        }
    }
    searching_close(&s);
}

static void test_queries_match_as_specified(void **state)
{
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        check_case(&cases[i], false);
    }
}

static void test_single_words_match_their_forms(void **state)
{
    for (size_t i = 0; i < sizeof(inflected_cases) / sizeof(inflected_cases[0]); i++) {
        check_case(&inflected_cases[i], true);
    }
}

static void append_numbered_word(struct buf *text, unsigned n, const char *ending)
{
    buf_printf(text, " bo%c%c%c%c%s", 'a' + n % 16, 'a' + n / 16 % 16, 'a' + n / 256 % 16,
               'a' + n / 4096, ending);
}

/* The indexer caches stems. Each word comes twice, and there are more than the cache has slots. */
static void test_repeated_words_keep_their_own_forms(void **state)
{
    enum { MESSAGES = 100, WORDS = 400 };
    struct searching s;
    searching_init(&s, 0);
    s.languages = LIST("english\0french");
    s.matches_forms = true;
    start_search(&s);
    apply(&s.chat, create_command("a", ""));
    struct buf text = {0};
    for (unsigned i = 0; i < 2 * MESSAGES; i++) {
        buf_reset(&text);
        for (unsigned n = i % MESSAGES * WORDS, end = n + WORDS; n < end; n++) {
            append_numbered_word(&text, n, "ks");
        }
        apply(&s.chat, send_command("a", "", buf_text(&text)));
        apply(&s.chat, send_command("a", "", i % 2 == 0 ? "cats organizations" : "aimées cats"));
    }
    assert_int_equal(count_hits(&s, "cat"), 2 * MESSAGES);
    assert_int_equal(count_hits(&s, "organization"), MESSAGES);
    assert_int_equal(count_hits(&s, "aimer"), MESSAGES);
    for (unsigned n = 0; n < MESSAGES * WORDS; n += WORDS + 1) {
        buf_reset(&text);
        append_numbered_word(&text, n, "k");
        assert_int_equal(count_hits(&s, buf_text(&text)), 2);
    }
    buf_finish(&text);
    searching_close(&s);
}

static void test_other_languages_rebuild_the_index(void **state)
{
    struct searching s;
    searching_open(&s, 0);
    s.matches_forms = true;
    apply(&s.chat, create_command("a", ""));
    apply(&s.chat, send_command("a", "", "Häuser"));
    assert_int_equal(count_hits(&s, "haus"), 0);
    const struct bytes lists[] = {LIST("english\0german"), LIST("german\0english"), {0}};
    for (size_t i = 0; i < 3; i++) {
        stop_search(&s);
        s.languages = lists[i];
        start_search(&s);
        assert_int_equal(count_hits(&s, "haus"), i < 2);
        assert_int_equal(count_hits(&s, "hauser"), 1);
        assert_int_equal(metric_of(&s, "rebuilds_total"), i != 1);
    }
    searching_close(&s);
}

/* If the messages of others were read, the budget would end before the oldest one. */
static void test_an_empty_query_reads_only_the_messages_of_its_author(void **state)
{
    static const char *const texts[] = {"hello", ":-)", "binary \xff"};
    struct searching s;
    searching_open(&s, 0);
    apply(&s.chat, create_command("a", ""));
    for (size_t i = 0; i < 3 + SEARCH_READS_MAX; i++) {
        struct command command = send_command("a", "", i < 3 ? texts[i] : "noise");
        command.author_id = bytes_of_text(i < 3 ? "quiet" : "loud");
        apply(&s.chat, command);
    }
    static const struct {
        const char *query;
        const char *author_id;
        size_t count;
    } searches[] = {{"", "quiet", 2}, {"", "nobody", 0}, {"", "", 0}, {"*", "quiet", 0}};
    for (size_t i = 0; i < sizeof(searches) / sizeof(searches[0]); i++) {
        struct search_request request = request_for(&s, searches[i].query);
        request.author_id = bytes_of_text(searches[i].author_id);
        struct search_result result;
        assert_int_equal(search_find(s.search, &request, &result), 0);
        assert_false(result.is_partial);
        assert_int_equal(result.count, searches[i].count);
        search_result_finish(&result);
    }
    searching_close(&s);
}

/* A term that was taken for syntax would be missed, or make the index count as damaged. */
static void test_any_text_is_found_by_itself(void **state)
{
    static const char *const pieces[] = {
        "\"",     "*",    " ",  "a",  "É",      "_",   "(", "'",      "中",     "ก", "\u0e31",
        "\u0301", "ﷺ",    "㍿", "🎉", "\u3099", "か",  "½", "\u1112", "\u1161", "ͺ", "OR",
        "\\",     "\x7f", "+",  "++", "#",      "ing", "ى", "٣",      "\u200b", "ខ", "й"};
    struct searching s;
    struct random random;
    random_seed(&random, 1);
    open_with_languages(&s, false);
    for (int i = 0; i < 400; i++) {
        s.matches_forms = i % 2 == 0;
        struct buf text = {0};
        for (uint64_t left = 1 + random_below(&random, 8); left > 0; left--) {
            buf_append_text(&text, pieces[random_below(&random, sizeof(pieces) / sizeof(*pieces))]);
        }
        struct query query;
        assert_int_equal(query_parse(&query, buf_bytes(&text), (struct bytes){0}), 0);
        size_t before = count_hits(&s, buf_text(&text));
        apply(&s.chat, send_command("a", "", buf_text(&text)));
        if (count_hits(&s, buf_text(&text)) != before + (query.patterns.size > 0)) {
            fail_msg("<%s> is not found", buf_text(&text));
        }
        query_finish(&query);
        buf_finish(&text);
    }
    assert_int_equal(metric_of(&s, "rebuilds_total"), 0);
    searching_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_text_is_folded),
        cmocka_unit_test(test_queries_match_as_specified),
        cmocka_unit_test(test_single_words_match_their_forms),
        cmocka_unit_test(test_repeated_words_keep_their_own_forms),
        cmocka_unit_test(test_other_languages_rebuild_the_index),
        cmocka_unit_test(test_an_empty_query_reads_only_the_messages_of_its_author),
        cmocka_unit_test(test_any_text_is_found_by_itself),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
