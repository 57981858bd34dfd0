/* Reports of activity with wrong clocks and malformed ones, and the edges of weeks.
 * tests/integration/activity has what callers see. */
#include "unit/chat/private_fixture.h"

#include "chat/activity/activity_queries.h"
#include "chat/people/erasure_walk.h"
#include "chat/record_codec.h"

#define DAY(number) ((uint64_t)(number) * ACTIVITY_DAY_MS)
#define MONDAY_MS INT64_C(1704067200000) /* 2024-01-01 */

static struct fixture fixture;
static struct fixture *const f = &fixture;

static int open_fixture(void **state)
{
    open_team(f);
    return 0;
}

static int close_fixture(void **state)
{
    fixture_close(f);
    return 0;
}

static struct command reporting(const struct buf *report, uint64_t now_ms)
{
    return (struct command){
        .kind = COMMAND_ACTIVITY, .timestamp_ms = (int64_t)now_ms, .value = buf_bytes(report)};
}

/* Returns the day that is stored afterwards. */
static uint64_t report_day(const char *user_id, uint64_t day_ms, uint64_t now_ms)
{
    struct buf report = {0};
    activity_report_add(&report, bytes_of_text(user_id), day_ms);
    DONE(f, reporting(&report, now_ms));
    buf_finish(&report);
    assert_int_equal(chat_get_last_activity(f->chat, bytes_of_text(user_id), &day_ms), 0);
    return day_ms;
}

static void test_a_late_report_does_not_move_the_day_back(void **state)
{
    assert_int_equal(report_day("ann", DAY(9), DAY(10)), DAY(9));
    assert_int_equal(report_day("ann", DAY(10), DAY(10)), DAY(10));
    assert_int_equal(report_day("ann", DAY(9), DAY(10)), DAY(10));
}

static void test_a_wrong_clock_leaves_no_day_in_the_future(void **state)
{
    assert_int_equal(report_day("ann", DAY(400), DAY(10) + 1), DAY(10));
    assert_int_equal(report_day("ann", DAY(400), DAY(400)), DAY(400));
    assert_int_equal(report_day("ann", DAY(11), DAY(11)), DAY(11));
}

static void test_only_people_with_an_account_have_a_day(void **state)
{
    ACCEPT(f, new_bot("robot", ""));
    assert_int_equal(report_day("robot", DAY(10), DAY(10)), 0);
    assert_int_equal(report_day("nobody", DAY(10), DAY(10)), 0);
}

static void test_a_report_after_an_erasure_writes_nothing(void **state)
{
    const struct erasure_change change = {.operation = ERASURE_BEGIN,
                                          .user_id = bytes_of_text("ann")};
    struct buf encoded = {0};
    struct command erasure;
    erasure_append_command(&change, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &erasure), 0);
    ACCEPT(f, disabling("ann", true));
    DONE(f, erasure);
    buf_finish(&encoded);
    assert_int_equal(report_day("ann", DAY(10), DAY(10)), 0);
}

static void test_a_malformed_report_is_refused_as_a_whole(void **state)
{
    struct buf reports[5] = {0};
    (void)report_day("ann", DAY(9), DAY(9)); /* the first command of a format writes records */
    for (size_t i = 1; i < RECORD_COUNT(reports); i++) {
        activity_report_add(&reports[i], bytes_of_text("ann"), DAY(10));
    }
    activity_report_add(&reports[1], bytes_of_text("Not an id"), DAY(10));
    activity_report_add(&reports[2], bytes_of_text("root"), DAY(10) + 1);
    buf_append_text(&reports[3], "12345678root");
    for (size_t i = 0; i < ACTIVITY_REPORTED_MAX; i++) {
        activity_report_add(&reports[4], bytes_of_text("root"), DAY(10));
    }
    for (size_t i = 0; i < RECORD_COUNT(reports); i++) {
        NO_EFFECT_OF(f, reporting(&reports[i], DAY(10)), COMMAND_REFUSED);
        buf_finish(&reports[i]);
    }
}

static void test_a_week_has_its_first_and_last_millisecond(void **state)
{
    struct activity_weeks weeks = activity_weeks_until(MONDAY_MS + ACTIVITY_WEEK_MS - 1);
    assert_int_equal(weeks.start_ms, MONDAY_MS - (ACTIVITY_WEEKS - 1) * ACTIVITY_WEEK_MS);
    assert_int_equal(activity_weeks_until(MONDAY_MS).start_ms, weeks.start_ms);
    const int64_t times_ms[] = {weeks.start_ms - 1, weeks.start_ms, MONDAY_MS - 1, MONDAY_MS - 1,
                                MONDAY_MS,          MONDAY_MS + 1,  MONDAY_MS + 2};
    DONE(f, creation(ROOM, LIST("ann\0root"), CONVERSATION_IS_DIRECT));
    for (size_t i = 0; i < RECORD_COUNT(times_ms); i++) {
        struct command command = saying("ann", "text");
        command.timestamp_ms = times_ms[i];
        DONE(f, command);
    }
    const struct channel_info channel = seen_by(f, NULL);
    assert_int_equal(chat_count_weeks(f->chat, &channel, &weeks), 0);
    const uint64_t counts[ACTIVITY_WEEKS] = {1, [ACTIVITY_WEEKS - 2] = 2, 3};
    assert_memory_equal(weeks.counts, counts, sizeof(counts));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_fixture, close_fixture)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_late_report_does_not_move_the_day_back),
        TEST(test_a_wrong_clock_leaves_no_day_in_the_future),
        TEST(test_only_people_with_an_account_have_a_day),
        TEST(test_a_report_after_an_erasure_writes_nothing),
        TEST(test_a_malformed_report_is_refused_as_a_whole),
        TEST(test_a_week_has_its_first_and_last_millisecond),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
