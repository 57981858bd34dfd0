/* Strings, names and numbers by themselves. */
#include "json/json_internal.h"

#include "base/errors.h"
#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
/* cmocka wants the first two above. */
#include <cmocka.h>

static void assert_string(const char *data, size_t size, const char *expected)
{
    struct buf out = {0};
    json_append_string(&out, (struct bytes){data, size});
    assert_string_equal(buf_text(&out), expected);
    buf_finish(&out);
}

static void assert_string_of(const char *text, const char *expected)
{
    assert_string(text, strlen(text), expected);
}

static void test_plain_text_is_copied(void **state)
{
    assert_string_of("", "\"\"");
    assert_string_of("a", "\"a\"");
    assert_string_of("exactly8", "\"exactly8\"");
    assert_string_of("some text of more than eight bytes / é € 😀 \x7f",
                     "\"some text of more than eight bytes / é € 😀 \x7f\"");
}

static void test_controls_quotes_and_backslashes_are_escaped(void **state)
{
    assert_string_of("a\"b\\c/", "\"a\\\"b\\\\c/\"");
    assert_string_of("\b\f\n\r\t\x01\x1f", "\"\\b\\f\\n\\r\\t\\u0001\\u001f\"");
    assert_string("a\0b", 3, "\"a\\u0000b\"");
}

/* Whatever place of an eight-byte word the special byte has. */
static void test_escapes_are_found_at_every_offset(void **state)
{
    static const char special[] = {'"', '\\', '\n', '\x01', '\x1f'};
    static const char *const escapes[] = {"\\\"", "\\\\", "\\n", "\\u0001", "\\u001f"};
    for (size_t kind = 0; kind < sizeof(special); kind++) {
        for (size_t at = 0; at < 20; at++) {
            char text[20];
            memset(text, '!', sizeof(text));
            text[at] = special[kind];
            char expected[40];
            int size = snprintf(expected, sizeof(expected), "\"%.*s%s%.*s\"", (int)at,
                                "!!!!!!!!!!!!!!!!!!!!", escapes[kind], (int)(19 - at),
                                "!!!!!!!!!!!!!!!!!!!!");
            assert_true(size > 0);
            assert_string(text, sizeof(text), expected);
        }
    }
}

static void test_what_is_not_utf8_is_replaced(void **state)
{
#define FFFD "\xEF\xBF\xBD"
    assert_string_of("\xFF", "\"" FFFD "\"");
    assert_string_of("12345678\x80z", "\"12345678" FFFD "z\"");
    assert_string_of("\xC3", "\"" FFFD "\"");
    assert_string_of("\xC0\x80", "\"" FFFD FFFD "\"");                   /* over-long */
    assert_string_of("\xE0\x80\x80", "\"" FFFD FFFD FFFD "\"");          /* over-long */
    assert_string_of("\xED\xA0\x80", "\"" FFFD FFFD FFFD "\"");          /* surrogate */
    assert_string_of("\xF4\x90\x80\x80", "\"" FFFD FFFD FFFD FFFD "\""); /* over U+10FFFF */
    assert_string_of("\xF0\x8F\xBF\xBF", "\"" FFFD FFFD FFFD FFFD "\""); /* over-long */
    assert_string_of("\xF4\x8F\xBF\xBF\xEE\x80\x80", "\"\xF4\x8F\xBF\xBF\xEE\x80\x80\"");
}

/* Random bytes: the output is UTF-8, jansson reads it, and it is the input where that was UTF-8. */
static void test_any_bytes_make_a_json_string(void **state)
{
    struct random random;
    random_seed(&random, 3);
    for (int round = 0; round < 20000; round++) {
        char text[24];
        size_t size = random_below(&random, sizeof(text) + 1);
        uint64_t mask = round % 2 == 0 ? 0xFF : 0x7F;
        for (size_t i = 0; i < size; i++) {
            text[i] = (char)(random_next(&random) & mask);
        }
        struct buf out = {0};
        json_append_string(&out, (struct bytes){text, size});
        json_t *value = NULL;
        struct json_error error = {{0}};
        assert_int_equal(json_parse(buf_bytes(&out), &value, &error), 0);
        struct bytes read = {json_string_value(value), json_string_length(value)};
        struct bytes written = {text, size};
        assert_true(bytes_equal(read, written) == bytes_is_utf8(written));
        json_decref(value);
        buf_finish(&out);
    }
}

static void assert_camel(const char *name, const char *expected)
{
    char out[64];
    json_camel_name(name, out);
    assert_string_equal(out, expected);
}

static void test_camel_names_follow_protobuf(void **state)
{
    assert_camel("after_sequence", "afterSequence");
    assert_camel("timestamp_unix_ms", "timestampUnixMs");
    assert_camel("name", "name");
    assert_camel("field_1", "field1");
    assert_camel("a__b", "aB");
    assert_camel("_a", "A");
    assert_camel("a_", "a");
    assert_camel("alreadyCamel_x", "alreadyCamelX");
    assert_camel("", "");
}

static void test_written_numbers_are_told_from_strings(void **state)
{
    static const struct {
        const char *text;
        bool is_written_number;
    } cases[] = {
        {"1.5", true},           {"1e3", true},   {"1234567890123456789", true},
        {"-1.0", true},          {"-0", false},   {"123456789012345678", false},
        {"\"1.5\"", false},      {"\"\"", false}, {"\"\\u0000\"", false},
        {"\"\\u0000x\"", false}, {"true", false}, {"-123456789012345678", false},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        json_t *value = NULL;
        struct json_error error = {{0}};
        assert_int_equal(json_parse(bytes_of_text(cases[i].text), &value, &error), 0);
        assert_true(json_is_written_number(value) == cases[i].is_written_number);
        json_decref(value);
    }
}

static void test_a_tree_is_written_as_it_was_read(void **state)
{
    const char *text = "{\"a\\n\":[-1,true,null,{},[]],\"b\":\"\\u00001\"}";
    struct buf out = {0};
    json_t *value;
    assert_int_equal(json_parse(bytes_of_text(text), &value, NULL), 0);
    json_append_value(&out, value);
    assert_string_equal(buf_text(&out), text);
    json_append_value(&out, NULL);
    assert_true(buf_failed(&out));
    json_decref(value);
    buf_finish(&out);
}

/* Each sample is tried with every value in every byte, whole and cut after that byte. */
static void test_the_shortcut_accepts_only_what_jansson_reads_the_same(void **state)
{
    static const char *const samples[] = {
        " {\"a\": [0, 10, true,false,null, {}, []],\n\"b\":{\"b\":\"\xc3\xa9 long enough\"}} ",
        "{\"c\":\"\"}", "[123456789012345678 ,{\"\":1}]", "12"};
    for (size_t i = 0; i < sizeof(samples) / sizeof(samples[0]); i++) {
        size_t size = strlen(samples[i]);
        for (size_t edit = 0; edit < size * 512; edit++) {
            char text[128];
            size_t at = edit / 512;
            size_t used = edit % 512 < 256 ? size : at + 1;
            memcpy(text, samples[i], size);
            text[at] = (char)edit;
            json_t *plain = json_parse_plain((struct bytes){text, used});
            json_t *expected = json_loadb(text, used, JSON_DECODE_ANY, NULL);
            assert_true(plain != NULL ? json_equal(plain, expected)
                                      : used < size || text[at] != samples[i][at]);
            json_decref(plain);
            json_decref(expected);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_shortcut_accepts_only_what_jansson_reads_the_same),
        cmocka_unit_test(test_a_tree_is_written_as_it_was_read),
        cmocka_unit_test(test_plain_text_is_copied),
        cmocka_unit_test(test_controls_quotes_and_backslashes_are_escaped),
        cmocka_unit_test(test_escapes_are_found_at_every_offset),
        cmocka_unit_test(test_what_is_not_utf8_is_replaced),
        cmocka_unit_test(test_any_bytes_make_a_json_string),
        cmocka_unit_test(test_camel_names_follow_protobuf),
        cmocka_unit_test(test_written_numbers_are_told_from_strings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
