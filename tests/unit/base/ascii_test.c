/* The text of protocols. */
#include "base/ascii.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_skipping_stops_at_the_end(void **state)
{
    assert_true(bytes_equal(ascii_skip(bytes_of_text("abc"), 1), bytes_of_text("bc")));
    assert_int_equal(ascii_skip(bytes_of_text("abc"), 4).size, 0);
    assert_int_equal(ascii_skip((struct bytes){0}, 1).size, 0);
}

static void test_only_spaces_and_tabs_are_trimmed(void **state)
{
    assert_true(bytes_equal(ascii_trim(bytes_of_text(" \ta b\r\t ")), bytes_of_text("a b\r")));
    assert_int_equal(ascii_trim(bytes_of_text(" \t")).size, 0);
}

static void test_words_match_in_any_case(void **state)
{
    assert_true(ascii_has_prefix(bytes_of_text("Text/Plain"), "text/"));
    assert_false(ascii_has_prefix((struct bytes){"text/", 4}, "text/"));
    assert_true(ascii_equal(bytes_of_text("NAME"), "name"));
    assert_false(ascii_equal(bytes_of_text("names"), "name"));
    assert_true(ascii_equal((struct bytes){0}, ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_skipping_stops_at_the_end),
        cmocka_unit_test(test_only_spaces_and_tabs_are_trimmed),
        cmocka_unit_test(test_words_match_in_any_case),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
