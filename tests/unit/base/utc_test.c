/* Times in UTC. */
#include "base/utc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void assert_time(int64_t unix_ms, enum utc_form form, const char *expected)
{
    const struct utc_text time = utc_format(unix_ms, form);
    assert_string_equal(time.text, expected);
}

static void test_each_form_is_written_as_its_standard_has_it(void **state)
{
    const int64_t unix_ms = 1709337599007;
    assert_time(unix_ms, UTC_MINUTES, "2024-03-01 23:59 UTC");
    assert_time(unix_ms, UTC_SECONDS, "2024-03-01T23:59:59Z");
    assert_time(unix_ms, UTC_MILLISECONDS, "2024-03-01T23:59:59.007Z");
    assert_time(unix_ms, UTC_HTTP, "Fri, 01 Mar 2024 23:59:59 GMT");
    assert_time(unix_ms, UTC_MAIL, "Fri, 01 Mar 2024 23:59:59 +0000");
}

static void test_any_time_fits(void **state)
{
    assert_time(-1, UTC_MILLISECONDS, "1969-12-31T23:59:59.999Z");
    assert_time(INT64_MAX, UTC_MILLISECONDS, "292278994-08-17T07:12:55.807Z");
    assert_time(INT64_MIN, UTC_MAIL, "Sun, 16 May -292275055 16:47:04 +0000");
}

static void test_an_http_date_is_read(void **state)
{
    assert_int_equal(utc_parse_http_ms("Sun, 06 Nov 1994 08:49:37 GMT"), 784111777000);
    assert_int_equal(utc_parse_http_ms("Sun, 06 Nov 1994 08:49:37 CET"), 0);
    assert_int_equal(utc_parse_http_ms("Wed, 31 Dec 1969 23:59:59 GMT"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_form_is_written_as_its_standard_has_it),
        cmocka_unit_test(test_any_time_fits),
        cmocka_unit_test(test_an_http_date_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
