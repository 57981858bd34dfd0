/* A backup that fails loses none of the changes that the next one must read. */
#include "backups_twins.h"

static int count_down_in_read(void *context, uint64_t done, uint64_t total)
{
    if (bench.holds_store && bench.countdown >= 0) {
        bench.is_dead = bench.countdown == 0;
        bench.countdown--;
    }
    return bench.is_dead ? ERR_IO : 0;
}

/* The failed run has taken the store's list of changes, and the node keeps running. */
static void test_a_run_that_fails_at_any_step_hides_no_change_from_the_next(void **state)
{
    struct node *node = start_twins(1, 3, 4000, true);
    const struct backups_taken first = take(bench.backups, node);
    size_t whole_count = 0, partial_count = 0;
    bench.backups->errand.watch.look = count_down_in_read;
    bench.then = die;
    for (int at = 0, rc = ERR_IO; rc != 0; at++) {
        struct backups_taken taken;
        erase_in_twins(1 + 100 * (uint64_t)at);
        bench.countdown = at;
        rc = try_take(bench.backups, node, &taken);
        assert_int_equal(rc, bench.is_dead ? ERR_IO : 0);
        bench.countdown = -1;
        bench.is_dead = false;
        const uint64_t read_bytes = take_and_compare(node).read_bytes;
        whole_count += read_bytes > first.read_bytes / 2;
        partial_count += read_bytes > 0 && read_bytes <= first.read_bytes / 2;
        (void)prune(bench.other);
        assert_int_equal(restore_all(), 1);
    }
    assert_true(whole_count > 0); /* it failed while it read the store */
    assert_true(partial_count > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_run_that_fails_at_any_step_hides_no_change_from_the_next),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
