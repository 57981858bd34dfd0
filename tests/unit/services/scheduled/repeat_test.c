/* The calendar of repeating messages, with the system's tzdata. All times here are UTC. */
#include "base/errors.h"
#include "services/scheduled/repeat.h"

#include <setjmp.h>
#include <stdarg.h>
#include <time.h>

#include <cmocka.h>

enum { MONDAY = 1, THURSDAY = 1 << 3, WORKDAYS = 31, EVERY_DAY = 127 };

static uint64_t at(const char *utc)
{
    struct tm time = {0};
    assert_non_null(strptime(utc, "%Y-%m-%d %H:%M", &time));
    return (uint64_t)timegm(&time) * 1000;
}

static struct scheduled series(const char *zone, uint64_t weekdays, uint64_t day, const char *first)
{
    struct scheduled made = {.channel_id = bytes_of_text("a"),
                             .send_ms = at(first),
                             .weekdays = weekdays,
                             .day_of_month = day,
                             .time_zone = bytes_of_text(zone)};
    assert_int_equal(repeat_set_time_of_day(&made), 0);
    return made;
}

static uint64_t next_at(struct scheduled scheduled, uint64_t now_ms)
{
    uint64_t next_ms = 0;
    assert_int_equal(repeat_find_next(&scheduled, now_ms, &next_ms), 0);
    return next_ms;
}

static void check_times(struct scheduled scheduled, const char *const *times)
{
    for (; *times != NULL; times++) {
        scheduled.send_ms = next_at(scheduled, scheduled.send_ms);
        if (scheduled.send_ms != at(*times)) {
            fail_msg("expected %s, got %llu", *times, (unsigned long long)scheduled.send_ms);
        }
    }
}
#define CHECK_TIMES(scheduled, ...) check_times((scheduled), (const char *[]){__VA_ARGS__, NULL})

static void test_weekdays_are_local_and_keep_their_time_across_a_change(void **state)
{
    CHECK_TIMES(series("Europe/Berlin", WORKDAYS, 0, "2025-03-27 08:00"), "2025-03-28 08:00",
                "2025-03-31 07:00");
    CHECK_TIMES(series("Pacific/Kiritimati", MONDAY | THURSDAY, 0, "2025-03-02 19:00"),
                "2025-03-05 19:00", "2025-03-09 19:00");
    CHECK_TIMES(series("Pacific/Pago_Pago", MONDAY, 0, "2025-03-04 10:30"), "2025-03-11 10:30");
    CHECK_TIMES(series("UTC", MONDAY, 0, "2025-03-02 23:59"), "2025-03-03 23:59");
}

static void test_a_skipped_time_moves_forward_on_that_day_only(void **state)
{
    CHECK_TIMES(series("Europe/Berlin", EVERY_DAY, 0, "2025-03-29 01:30"), "2025-03-30 01:30",
                "2025-03-31 00:30");
    CHECK_TIMES(series("America/New_York", EVERY_DAY, 0, "2025-03-08 07:30"), "2025-03-09 07:30",
                "2025-03-10 06:30");
    /* 23:30 moves into the next day, which still has its own. */
    CHECK_TIMES(series("America/Nuuk", EVERY_DAY, 0, "2025-03-29 01:30"), "2025-03-30 01:30",
                "2025-03-31 00:30");
    /* Samoa had no December 30. */
    CHECK_TIMES(series("Pacific/Apia", EVERY_DAY, 0, "2011-12-29 19:00"), "2011-12-30 19:00",
                "2011-12-31 19:00");
}

static void test_a_time_that_occurs_twice_is_used_once(void **state)
{
    CHECK_TIMES(series("Europe/Berlin", EVERY_DAY, 0, "2025-10-25 00:30"), "2025-10-26 00:30",
                "2025-10-27 01:30");
    CHECK_TIMES(series("Europe/Berlin", EVERY_DAY, 0, "2025-10-26 01:30"), "2025-10-27 01:30");
    CHECK_TIMES(series("Australia/Lord_Howe", EVERY_DAY, 0, "2025-04-04 14:45"), "2025-04-05 14:45",
                "2025-04-06 15:15");
}

static void test_a_short_month_uses_its_last_day_and_the_next_is_back(void **state)
{
    CHECK_TIMES(series("UTC", 0, 31, "2027-12-31 09:00"), "2028-01-31 09:00", "2028-02-29 09:00",
                "2028-03-31 09:00", "2028-04-30 09:00");
    CHECK_TIMES(series("UTC", 0, 29, "2027-01-29 09:00"), "2027-02-28 09:00", "2027-03-29 09:00");
}

static void test_after_an_outage_only_a_message_is_still_due_today(void **state)
{
    struct scheduled daily = series("UTC", EVERY_DAY, 0, "2025-03-03 09:00");
    assert_int_equal(next_at(daily, at("2025-03-06 10:00")), at("2025-03-06 09:00"));
    assert_int_equal(next_at(daily, at("2025-03-06 10:01")), at("2025-03-07 09:00"));
    daily.channel_id = (struct bytes){0};
    assert_int_equal(next_at(daily, at("2025-03-06 09:00")), at("2025-03-07 09:00"));
    daily.time_zone = bytes_of_text("Mars/Olympus");
    assert_int_equal(repeat_find_next(&daily, 0, &(uint64_t){0}), ERR_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_weekdays_are_local_and_keep_their_time_across_a_change),
        cmocka_unit_test(test_a_skipped_time_moves_forward_on_that_day_only),
        cmocka_unit_test(test_a_time_that_occurs_twice_is_used_once),
        cmocka_unit_test(test_a_short_month_uses_its_last_day_and_the_next_is_back),
        cmocka_unit_test(test_after_an_outage_only_a_message_is_still_due_today),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
