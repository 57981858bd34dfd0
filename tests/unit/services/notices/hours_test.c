/* Hours and time zones, with the system's tzdata. */
#include "base/check.h"
#include "base/errors.h"
#include "services/notices/notices.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

static int64_t unix_s_of(const char *utc)
{
    struct tm time = {0};
    assert_non_null(strptime(utc, "%Y-%m-%d %H:%M", &time));
    return timegm(&time);
}

static bool is_in(const char *zone, struct notification_hours hours, const char *utc)
{
    struct buf list = {0};
    notification_hours_add(&list, &hours);
    const struct notification_settings settings = {.time_zone = bytes_of_text(zone),
                                                   .hours = buf_bytes(&list)};
    const bool is_inside = notice_is_in_hours(&settings, (uint64_t)unix_s_of(utc) * 1000);
    buf_finish(&list);
    return is_inside;
}

/* Berlin changes on Sunday, 2025-03-30, and back on 2025-10-26. */
static void test_hours_follow_the_change_to_summer_time_and_back(void **state)
{
    const struct notification_hours monday = {1, 540, 1020};
    assert_false(is_in("Europe/Berlin", monday, "2025-03-24 07:59"));
    assert_true(is_in("Europe/Berlin", monday, "2025-03-24 08:00"));
    assert_true(is_in("Europe/Berlin", monday, "2025-03-24 15:59"));
    assert_false(is_in("Europe/Berlin", monday, "2025-03-24 16:00"));
    assert_false(is_in("Europe/Berlin", monday, "2025-03-31 06:59"));
    assert_true(is_in("Europe/Berlin", monday, "2025-03-31 07:00"));
    assert_false(is_in("Europe/Berlin", monday, "2025-03-31 15:00"));

    const struct notification_hours two_to_three = {7, 120, 180};
    assert_false(is_in("Europe/Berlin", two_to_three, "2025-03-30 00:59"));
    assert_false(is_in("Europe/Berlin", two_to_three, "2025-03-30 01:00"));
    assert_true(is_in("Europe/Berlin", two_to_three, "2025-10-26 00:00"));
    assert_true(is_in("Europe/Berlin", two_to_three, "2025-10-26 01:59"));
    assert_false(is_in("Europe/Berlin", two_to_three, "2025-10-26 02:00"));
}

static void test_the_weekday_is_that_of_the_zone(void **state)
{
    assert_true(
        is_in("Pacific/Auckland", (struct notification_hours){1, 0, 1440}, "2025-06-01 12:00"));
    assert_false(
        is_in("Pacific/Auckland", (struct notification_hours){7, 0, 1440}, "2025-06-01 12:00"));
    assert_true(
        is_in("Nowhere/Unknown", (struct notification_hours){7, 720, 721}, "2025-06-01 12:00"));
}

static void assert_offset(const char *zone, time_t unix_s)
{
    struct tm local;
    int32_t offset_s;
    assert_non_null(localtime_r(&unix_s, &local));
    assert_int_equal(zone_find_offset(bytes_of_text(zone), unix_s, &offset_s), 0);
    if (offset_s != local.tm_gmtoff) {
        fail_msg("%s at %lld: %d, not %ld", zone, (long long)unix_s, offset_s, local.tm_gmtoff);
    }
}

/* Debian's files list transitions up to 2037, so 2040 is decided by their rules. */
static void test_offsets_are_those_of_the_c_library(void **state)
{
    static const char *const zones[] = {
        "Etc/UTC",        "Etc/GMT+5",         "Europe/Berlin",       "Europe/Dublin",
        "America/Nuuk",   "America/Santiago",  "America/St_Johns",    "Asia/Jerusalem",
        "Asia/Kathmandu", "Africa/Casablanca", "Australia/Lord_Howe", "Pacific/Chatham"};
    const time_t years[] = {unix_s_of("2025-01-01 00:00"), unix_s_of("2040-01-01 00:00")};
    const time_t day_s = 86400;
    for (size_t i = 0; i < 2 * sizeof(zones) / sizeof(zones[0]); i++) {
        assert_int_equal(setenv("TZ", zones[i / 2], 1), 0);
        tzset();
        for (time_t at = years[i % 2]; at < years[i % 2] + 366 * day_s; at += day_s) {
            struct tm days[2];
            (void)localtime_r(&at, &days[0]);
            (void)localtime_r(&(time_t){at + day_s}, &days[1]);
            const time_t step_s = days[0].tm_gmtoff != days[1].tm_gmtoff ? 60 : day_s;
            for (time_t s = 0; s < day_s; s += step_s) {
                assert_offset(zones[i / 2], at + s);
            }
        }
    }
}

static void test_a_former_name_works_and_no_name_opens_another_file(void **state)
{
    static const char *const names[] = {"",
                                        "Europe",
                                        "Europe/",
                                        "Europe/Atlantis",
                                        "europe/berlin",
                                        "localtime",
                                        "posixrules",
                                        "right/UTC",
                                        "tzdata.zi",
                                        "/etc/localtime",
                                        "../zoneinfo/UTC",
                                        "Europe/../UTC",
                                        "Europe//Berlin",
                                        "Europe/Berlin ",
                                        "Europe/Berlin/X"};
    int32_t offset_s;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_int_equal(zone_find_offset(bytes_of_text(names[i]), 0, &offset_s), ERR_NOT_FOUND);
    }
    assert_int_equal(zone_find_offset((struct bytes){"UTC\0x", 5}, 0, &offset_s), ERR_NOT_FOUND);
    assert_int_equal(zone_find_offset(bytes_of_text("Asia/Calcutta"), 1750000000, &offset_s), 0);
    assert_int_equal(offset_s, 19800);
}

static void test_zones_are_read_from_tzdir(void **state)
{
    (void)state;
    int32_t offset_s = 0;
    assert_int_equal(setenv("TZDIR", "/usr/share/zoneinfo/Asia", 1), 0);
    const int rc = zone_find_offset(bytes_of_text("Tokyo"), 1750000000, &offset_s);
    assert_int_equal(unsetenv("TZDIR"), 0);
    assert_int_equal(rc, 0);
    assert_int_equal(offset_s, 9 * 3600);
}

static void test_a_truncated_file_is_never_read_beyond_its_end(void **state)
{
    uint8_t data[8192];
    FILE *file = fopen("/usr/share/zoneinfo/Europe/Berlin", "rb");
    CHECK(file != NULL);
    const size_t size = fread(data, 1, sizeof(data), file);
    (void)fclose(file);
    for (size_t i = 1; i < size; i++) {
        int32_t offset_s;
        void *copy = memcpy(malloc(i), data, i);
        const int rc = zone_parse_offset((struct bytes){copy, i}, INT64_C(4000000000), &offset_s);
        assert_true(rc == ERR_CORRUPT || (rc == 0 && i > size - 40)); /* a part of the rule */
        free(copy);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hours_follow_the_change_to_summer_time_and_back),
        cmocka_unit_test(test_the_weekday_is_that_of_the_zone),
        cmocka_unit_test(test_offsets_are_those_of_the_c_library),
        cmocka_unit_test(test_a_former_name_works_and_no_name_opens_another_file),
        cmocka_unit_test(test_zones_are_read_from_tzdir),
        cmocka_unit_test(test_a_truncated_file_is_never_read_beyond_its_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
