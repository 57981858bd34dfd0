/* Cutting, counting and repairing UTF-8. */
#include "base/utf8.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_a_cut_splits_no_character(void **state)
{
    static const size_t fitted[] = {0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 10};
    for (size_t size_max = 0; size_max < sizeof(fitted) / sizeof(fitted[0]); size_max++) {
        assert_int_equal(utf8_fit(bytes_of_text("aé€😀"), size_max), fitted[size_max]);
    }
    assert_int_equal(utf8_fit((struct bytes){0}, 0), 0);
    assert_int_equal(utf8_fit(bytes_of_text("\x80\x80\x80"), 2), 0);
}

static void test_code_points_are_counted(void **state)
{
    assert_int_equal(utf8_count(bytes_of_text("aé€😀")), 4);
    assert_int_equal(utf8_count((struct bytes){"a\0b", 3}), 3);
    assert_int_equal(utf8_count((struct bytes){0}), 0);
}

static void test_each_invalid_byte_is_replaced(void **state)
{
    struct buf out = {0};
    utf8_append_repaired(&out, bytes_of_text("é "));
    utf8_append_repaired(&out, bytes_of_text("\xe9€ \xed\xa0\x80 \xf0\x9f"));
    assert_string_equal(buf_text(&out), "é \uFFFD€ \uFFFD\uFFFD\uFFFD \uFFFD\uFFFD");
    buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_cut_splits_no_character),
        cmocka_unit_test(test_code_points_are_counted),
        cmocka_unit_test(test_each_invalid_byte_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
