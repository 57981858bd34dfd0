/* How often an idle node asks its bucket. A poll makes up to two GETs and two listings. */
#include "services/backups/polls.h"

#include "base/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static unsigned count_in_a_day(bool is_wanted)
{
    struct polls polls = polls_of(3600 * NS_PER_S, true);
    unsigned count = 0;
    for (uint64_t now_ns = 1; now_ns < 86400 * NS_PER_S; now_ns += NS_PER_S) {
        if (polls_is_due(&polls, true, is_wanted, now_ns)) {
            polls_count(&polls, is_wanted, now_ns);
            count++;
        }
    }
    return count;
}

static void test_a_day_has_few_polls_even_if_status_is_called_every_second(void **state)
{
    assert_int_equal(count_in_a_day(false), 480);
    assert_in_range(count_in_a_day(true), 600, 750);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_day_has_few_polls_even_if_status_is_called_every_second),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
