/* When the slices of a verification are read. */
#include "backups/backups.h"
#include "services/backups/verification.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define WEEK_MS INT64_C(604800000)
#define START_MS (3000 * WEEK_MS)

static unsigned step(struct verification *verification, int64_t every_ms, int64_t now_ms)
{
    const unsigned count = verification_count_due(verification, every_ms, now_ms);
    if (count > 0) {
        verification_advance(verification, count, every_ms, now_ms);
    }
    return count;
}

static void test_each_slice_is_read_within_the_interval_and_few_at_once(void **state)
{
    for (int64_t every_ms = 5000; every_ms < 100 * WEEK_MS; every_ms *= 10) {
        struct verification verification = {.planned_ms = START_MS};
        int64_t read_ms[BACKUPS_SLICES] = {0};
        for (int64_t ms = 0; ms < 5 * every_ms; ms += every_ms / 100) {
            const uint64_t first = verification.slice;
            const unsigned count = step(&verification, every_ms, START_MS + ms);
            assert_true(count <= 2);
            for (size_t i = 0; i < BACKUPS_SLICES; i++) {
                assert_true(ms - read_ms[i] <= every_ms);
                read_ms[i] = i >= first && i < first + count ? ms : read_ms[i];
            }
        }
        assert_int_equal(verification.completed_ms, START_MS + read_ms[BACKUPS_SLICES - 1]);
    }
}

static void test_a_jump_of_the_clock_costs_one_pass_and_delays_none(void **state)
{
    struct verification verification = {.planned_ms = START_MS};
    unsigned count = 0;
    for (size_t i = 0; i < 100; i++) {
        count += step(&verification, WEEK_MS, 2 * START_MS);
    }
    assert_int_equal(count, BACKUPS_SLICES);
    assert_int_equal(step(&verification, WEEK_MS, START_MS), 1);
    assert_int_equal(step(&verification, WEEK_MS, START_MS), 0);
    assert_int_equal(step(&verification, 0, 2 * START_MS), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_slice_is_read_within_the_interval_and_few_at_once),
        cmocka_unit_test(test_a_jump_of_the_clock_costs_one_pass_and_delays_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
