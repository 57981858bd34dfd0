/* Decimal numbers. */
#include "base/decimal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_a_number_may_reach_its_limit(void **state)
{
    uint64_t value = 0;
    assert_true(decimal_parse(bytes_of_text("18446744073709551615"), UINT64_MAX, &value));
    assert_int_equal(value, UINT64_MAX);
    assert_true(decimal_parse((struct bytes){"0070", 3}, 7, &value));
    assert_int_equal(value, 7);
    assert_false(decimal_parse(bytes_of_text("18446744073709551616"), UINT64_MAX, &value));
    assert_false(decimal_parse(bytes_of_text("65536"), UINT16_MAX, &value));
    assert_false(decimal_parse(bytes_of_text("8"), 7, &value));
    assert_int_equal(value, 7);
}

static void test_only_digits_are_a_number(void **state)
{
    static const char *const texts[] = {"", " 1", "1 ", "+1", "-1", "1.0", "0x1", "/", ":"};
    uint64_t value = 7;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_false(decimal_parse(bytes_of_text(texts[i]), UINT64_MAX, &value));
    }
    assert_int_equal(value, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_number_may_reach_its_limit),
        cmocka_unit_test(test_only_digits_are_a_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
