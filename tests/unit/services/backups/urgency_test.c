/* When a restriction calls for a backup. */
#include "services/backups/urgency.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NOW_MS INT64_C(1800000000000)

/* Returns the seconds until a backup is due, or -1 if none is within an hour. */
static int wait_of(struct urgency urgency, bool has_restriction, int64_t extra_ms)
{
    for (int64_t seconds = 0; seconds < 3600; seconds++) {
        urgency_note(&urgency, has_restriction, NOW_MS + seconds * 1000);
        if (urgency_is_due(&urgency, extra_ms, NOW_MS + seconds * 1000)) {
            return (int)seconds;
        }
    }
    return -1;
}

static void test_only_a_restriction_that_no_backup_has_is_urgent(void **state)
{
    assert_in_range(wait_of((struct urgency){0}, true, 0), 1, 45);
    assert_int_equal(wait_of((struct urgency){.noticed_ms = NOW_MS - 1}, false, 0), -1);
}

static void test_five_minutes_follow_such_a_backup_of_any_node(void **state)
{
    assert_int_equal(wait_of((struct urgency){.served_ms = NOW_MS}, true, 0), 300);
    assert_int_equal(wait_of((struct urgency){0}, true, NOW_MS - 100000), 200);
}

static void test_a_backup_with_a_wrong_date_puts_nothing_off(void **state)
{
    assert_in_range(wait_of((struct urgency){0}, true, 2 * NOW_MS), 1, 45);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_restriction_that_no_backup_has_is_urgent),
        cmocka_unit_test(test_five_minutes_follow_such_a_backup_of_any_node),
        cmocka_unit_test(test_a_backup_with_a_wrong_date_puts_nothing_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
