/* Percent-encoding. */
#include "base/percent.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_only_unreserved_characters_stay(void **state)
{
    struct buf out = {0};
    percent_append(&out, (struct bytes){"aZ9-._~ +&=%/\xc3\xa9", 16});
    assert_string_equal(buf_text(&out), "aZ9-._~%20%2B%26%3D%25%2F%C3%A9%00");
    buf_finish(&out);
}

static void test_each_escape_decodes_to_its_byte(void **state)
{
    struct buf out = {0};
    for (int byte = 0; byte <= UINT8_MAX; byte++) {
        percent_append_escape(&out, (uint8_t)byte);
        assert_int_equal(percent_escape_at(buf_bytes(&out), out.size - PERCENT_ESCAPE_BYTES), byte);
    }
    buf_finish(&out);
    assert_int_equal(percent_escape_at(bytes_of_text("%fa"), 0), 0xfa);
}

static void test_an_incomplete_escape_is_none(void **state)
{
    assert_int_equal(percent_escape_at((struct bytes){"%41", 2}, 0), -1);
    assert_int_equal(percent_escape_at(bytes_of_text("%4g"), 0), -1);
    assert_int_equal(percent_escape_at(bytes_of_text("a41"), 0), -1);
    assert_int_equal(percent_escape_at(bytes_of_text("%41"), 3), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_unreserved_characters_stay),
        cmocka_unit_test(test_each_escape_decodes_to_its_byte),
        cmocka_unit_test(test_an_incomplete_escape_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
