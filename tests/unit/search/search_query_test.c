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

static const struct {
    const char *text;
    const char *matching[8];
    const char *others[8];
} cases[] = {
    {"The quick brown fox",
     {"QUICK", "fox the", "qui*", "\"quick, brown\"", "\"the qui*\"", "\"fox quick", "fox-quick"},
     {"qui", "uick", "quick dog", "\"brown quick\"", "\"the brown\"", "qui *", "\"qui* brown\""}},
    {"a AND b or NOT (c)",
     {"AND", "not c)", "-a ^b +c:", "a*b", "\"\" a **"},
     {"a NEAR b", "*", "\"\""}},
    {"明天去北京大学",
     {"北京", "京大学", "明天 大学", "学", "天", "北京*", "\"去北京\""},
     {"北大", "京北", "北京学", "\"北京 大学\""}},
    {"北京 京都", {"北京 京都", "\"北京 京都\""}, {"北京都"}},
    {"这是第3章 of it", {"第3章", "\"第3章 of\""}, {"第4章", "\"是3\""}},
    {"東京タワーがきれい", {"タワー", "ﾀﾜｰ", "ーがき"}, {"かき"}},
    {"안녕하세요", {"안녕", "하세"}, {"아", "녕세"}},
    {"สวัสดีครับ", {"สวัสดี", "ครับ"}, {"สวสด"}},
    {"done🎉", {"🎉", "done"}, {"🎈"}},
    {LONG_WORD "x", {LONG_WORD "x", LONG_WORD "*"}, {LONG_WORD, LONG_WORD "y", LONG_WORD "y*"}},
    {"a b c d e f g h i j k l m n o p q r",
     {"a b c d e f g h i j k l m n o p q r", "a* b* c* d* e*"},
     {"a b c d e f g h i j k l m n o p q z", "a* b* c* d* z*"}},
    {"binary \xff", {NULL}, {"binary"}},
};

static void test_queries_match_as_specified(void **state)
{
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct searching s;
        searching_open(&s, 0);
        apply(&s.chat, create_command("a", ""));
        apply(&s.chat, send_command("a", "", cases[i].text));
        for (size_t hits = 0; hits <= 1; hits++) {
            const char *const *query = hits == 1 ? cases[i].matching : cases[i].others;
            for (; *query != NULL; query++) {
                if (count_hits(&s, *query) != hits) {
                    fail_msg("<%s> in <%s>: expected %zu hits", *query, cases[i].text, hits);
                }
            }
        }
        searching_close(&s);
    }
}

/* A term that FTS5 took for syntax would make the index count as damaged. */
static void test_any_text_is_found_by_itself(void **state)
{
    static const char *const pieces[] = {"\"", "*", " ",      "a",      "É", "_",  "(",  "'",
                                         "中", "ก", "\u0e31", "\u0301", "ﷺ", "㍿", "🎉",  "\u3099",
                                         "か", "½", "\u1112", "\u1161", "ͺ", "OR", "\\", "\x7f"};
    struct searching s;
    struct random random;
    random_seed(&random, 1);
    searching_open(&s, 0);
    apply(&s.chat, create_command("a", ""));
    for (int i = 0; i < 300; i++) {
        struct buf text = {0};
        for (uint64_t left = 1 + random_below(&random, 8); left > 0; left--) {
            buf_append_text(&text, pieces[random_below(&random, sizeof(pieces) / sizeof(*pieces))]);
        }
        struct query query;
        assert_int_equal(query_parse(&query, buf_bytes(&text)), 0);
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
        cmocka_unit_test(test_any_text_is_found_by_itself),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
