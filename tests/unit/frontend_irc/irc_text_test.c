/* Payloads as the lines of IRC messages, and back. */
#include "irc/text.h"

#include <setjmp.h>

#include <cmocka.h>

#include <string.h>

#define TEN "0123456789"
#define FORTY TEN TEN TEN TEN
#define BAD "\xef\xbf\xbd"

static struct buf out;

/* Returns the lines, each followed by "|". */
static const char *lines_of(struct bytes payload)
{
    struct irc_text text;
    irc_text_init(&text, payload);
    buf_reset(&out);
    for (bool has_more = true; has_more;) {
        size_t begin = out.size;
        has_more = irc_text_next(&text, 48, &out);
        assert_in_range(out.size - begin, 1, 48);
        buf_append_byte(&out, '|');
    }
    return buf_text(&out);
}

static void expect(const char *payload, const char *lines)
{
    assert_string_equal(lines_of(bytes_of_text(payload)), lines);
}

static void test_every_line_break_begins_a_new_message(void **state)
{
    expect(" :one ", " :one |");
    expect("\na\r\nQUIT\rb\n\n\nc\n", "a|QUIT|b|c|");
    expect("\r\n", " |");
    assert_string_equal(lines_of((struct bytes){0}), " |");
}

static void test_a_long_line_is_split_between_words_or_characters(void **state)
{
    expect(FORTY "01234567", FORTY "01234567|");
    expect(FORTY "01234567\nb", FORTY "01234567|b|");
    expect(FORTY "012345678", FORTY "01234567|8|");
    expect(FORTY "01234😀", FORTY "01234|😀|");
    expect(FORTY " two words", FORTY " two |words|");
    expect("a " FORTY TEN, "a " FORTY "012345|6789|");
    expect(FORTY "012345\033", FORTY "012345|" BAD "|");
}

static void test_control_characters_are_replaced_and_formatting_stays(void **state)
{
    assert_string_equal(lines_of((struct bytes){"a\0b", 3}), "a" BAD "b|");
    expect("\001DCC SEND x\001", BAD "DCC SEND x" BAD "|");
    expect("a\n\001VERSION\001", "a|" BAD "VERSION" BAD "|");
    expect("\033[2J\a\177\xc2\x9b\020n", BAD "[2J" BAD BAD BAD BAD "n|");
    expect("\002b\017\t\0034r\xc2\xa0", "\002b\017\t\0034r\xc2\xa0|");
}

static void test_each_line_of_an_action_is_an_action(void **state)
{
    expect("/me waves\nand goes", "\001ACTION waves\001|\001ACTION and goes\001|");
    expect("/me " FORTY, "\001ACTION " TEN TEN TEN "012345678\001|\001ACTION 9\001|");
    expect("\001ACTION waves\001", "\001ACTION waves\001|");
    expect("/me a\001\001VERSION", "\001ACTION a" BAD BAD "VERSION\001|");
    expect("/meet\n/me too", "/meet|/me too|");
}

static void test_a_binary_payload_is_a_note(void **state)
{
    expect("/me caf\xe9\n", "[9 bytes of binary data]|");
}

static void test_the_number_of_lines_is_limited(void **state)
{
    struct buf payload = {0};
    for (int i = 0; i < IRC_TEXT_LINES_MAX + 4; i++) {
        buf_append_text(&payload, "a\n");
    }
    assert_string_equal(lines_of(buf_bytes(&payload)) + (size_t)2 * (IRC_TEXT_LINES_MAX - 1),
                        "[10 more bytes]|");
    buf_finish(&payload);
}

static void expect_short(const char *text, size_t budget, const char *expected)
{
    buf_reset(&out);
    irc_text_append_short(&out, bytes_of_text(text), budget);
    assert_string_equal(buf_text(&out), expected);
}

static void test_a_short_text_is_one_line_within_its_budget(void **state)
{
    expect_short("\na\r\n\nb\001\xff\n", 99, "a b" BAD BAD);
    expect_short("aéb", 2, "a");
    expect_short("a\nb", 1, "a");
    expect_short("a", 0, "");
}

static void expect_payload(const char *text, const char *expected)
{
    buf_reset(&out);
    assert_int_equal(irc_text_to_payload(bytes_of_text(text), &out), expected != NULL);
    assert_string_equal(buf_text(&out), expected != NULL ? expected : "");
}

static void test_actions_are_stored_readably_and_other_ctcp_is_not_stored(void **state)
{
    expect_payload("hello", "hello");
    expect_payload("\001ACTION waves\001", "/me waves");
    expect_payload("\001ACTION waves", "/me waves");
    expect_payload("\001ACTION\001", "/me ");
    expect_payload("\001ACTIONS\001", NULL);
    expect_payload("\001VERSION\001", NULL);
    expect_payload("\001", NULL);
}

static int free_output(void **state)
{
    buf_finish(&out);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_line_break_begins_a_new_message),
        cmocka_unit_test(test_a_long_line_is_split_between_words_or_characters),
        cmocka_unit_test(test_control_characters_are_replaced_and_formatting_stays),
        cmocka_unit_test(test_each_line_of_an_action_is_an_action),
        cmocka_unit_test(test_a_binary_payload_is_a_note),
        cmocka_unit_test(test_the_number_of_lines_is_limited),
        cmocka_unit_test(test_a_short_text_is_one_line_within_its_budget),
        cmocka_unit_test(test_actions_are_stored_readably_and_other_ctcp_is_not_stored),
    };
    return cmocka_run_group_tests(tests, NULL, free_output);
}
