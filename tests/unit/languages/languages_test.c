/* Tags, plurals and placeholders, on a catalog of its own. */
#include "languages/languages.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void test_only_well_formed_tags_pass(void **state)
{
    (void)state;
    static const char *const good[] = {
        "de",        "und",        "pt-BR",          "es-419",   "zh-Hant-TW", "de-u-hc-h23",
        "zh-yue-HK", "de-CH-1901", "sl-rozaj-biske", "en-x-a-b", "en-a-bb-x-c"};
    static const char *const bad[] = {
        "",          "d",          "german",       "pt_BR",       "de-",   "de--AT",   "d3",
        "-de",       "de\r\n",     "de-abcdefghi", "de-\xc3\xa4", "de-a",  "de-DE-DE", "und-x",
        "de-a-b-cc", "de-DE-Latn", "de-1901-CH",   "de-12",       "de-a1", "de3"};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        assert_true(language_is_tag(bytes_of_text(good[i])));
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_false(language_is_tag(bytes_of_text(bad[i])));
    }
}

static void test_a_header_gives_its_first_shipped_language(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"tlh, DE-ch;q=0.9,en;q=0.8", "de"}, {"pt-PT", "pt-BR"}, {"del,;,*", "en"}, {"", "en"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_string_equal(language_negotiate(bytes_of_text(cases[i][0]))->tag, cases[i][1]);
    }
}

static void test_plurals_follow_cldr_and_values_stay_text(void **state)
{
    (void)state;
    static const struct language_entry entries[] = {{"n", '1', "one "},     {"n", 't', "two "},
                                                    {"n", 'f', "few "},     {"n", 'm', "many "},
                                                    {"n", 'o', "{count} "}, {0}};
    const struct language language = {.forms = language_find(bytes_of_text("ar"))->forms,
                                      .entries = entries};
    static const size_t counts[] = {1, 2, 3, 11, 101, 202, 1003, 1011};
    struct buf out = {0};
    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        TRANSLATE_PLURAL(&out, &language, counts[i], "1", "n");
    }
    TRANSLATE_PLURAL(&out, &language, 1, "{count} {a}|context", "missing", "a", "{b}|%s", "b", "");
    assert_string_equal(buf_text(&out), "one two few many 101 202 few many 1 {b}|%s");
    buf_finish(&out);
}

static void test_a_name_does_not_turn_a_text_around(void **state)
{
    (void)state;
    const struct language arabic = {.is_right_to_left = true, .entries = LANGUAGE_ENGLISH->entries};
    struct buf out = {0};
    TRANSLATE(&out, LANGUAGE_ENGLISH, "{a} {a}", "a", "عمر");
    TRANSLATE(&out, LANGUAGE_ENGLISH, ", {a}", "a", "عمر");
    assert_string_equal(buf_text(&out), "\u200eعمر عمر, عمر");
    buf_reset(&out);
    TRANSLATE(&out, &arabic, "{a} {b}", "a", "#x", "b", "“Q3!” (y)");
    assert_string_equal(buf_text(&out), "\u200f\u200e#x \u200e“Q3!”\u200e (y)");
    buf_reset(&out);
    TRANSLATE(&out, LANGUAGE_ENGLISH, "{a}", "a", "“1 عمر”");
    TRANSLATE(&out, &arabic, ", {a} {b}", "a", "@cy “É”!”", "b", "“عمر”");
    assert_string_equal(buf_text(&out), "\u200e“1 عمر”, \u200e@cy “É”!”\u200e “عمر”");
    buf_reset(&out);
    TRANSLATE(&out, &arabic, ", {a}", "a", "“🎉 عمر”");
    assert_string_equal(buf_text(&out), ", “🎉 عمر”");
    buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_well_formed_tags_pass),
        cmocka_unit_test(test_a_header_gives_its_first_shipped_language),
        cmocka_unit_test(test_plurals_follow_cldr_and_values_stay_text),
        cmocka_unit_test(test_a_name_does_not_turn_a_text_around),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
