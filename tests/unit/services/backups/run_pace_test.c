/* The rests of a backup, beside one commit each millisecond. */
#include "services/backups/run_pace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

struct node {
    struct run_pace pace;
    struct commit_times all;
    uint64_t now_ns;
};

/* `commit_us` is 0 if nothing is committed. */
static void pass(struct node *node, uint64_t ns, uint64_t commit_us)
{
    const uint64_t count = commit_us != 0 ? ns / NS_PER_MS : 0;
    node->now_ns += ns;
    node->all.count += count;
    node->all.sum_ns += count * commit_us * 1000;
}

/* Works for 100 s, and returns the rests in percent of that. */
static uint64_t work(struct node *node, uint64_t working_us, uint64_t resting_us)
{
    uint64_t rested_ns = 0;
    for (int i = 0; i < 100000; i++) {
        pass(node, NS_PER_MS, working_us);
        const uint64_t rest_ns = run_pace_worked(&node->pace, node->all, node->now_ns);
        if (rest_ns > 0) {
            pass(node, rest_ns, resting_us);
            run_pace_rested(&node->pace, node->all, node->now_ns);
            rested_ns += rest_ns;
        }
    }
    return rested_ns / NS_PER_S;
}

static int set_up(void **state)
{
    static struct node node;
    node = (struct node){.all = {.count = 5, .sum_ns = NS_PER_S}, .now_ns = NS_PER_S};
    run_pace_init(&node.pace, node.all, node.now_ns);
    *state = &node;
    return 0;
}

static void test_it_does_not_rest_on_an_idle_node(void **state)
{
    assert_int_equal(work(*state, 0, 0), 0);
    assert_int_equal(work(*state, 9000, 1000), RUN_REST_PERCENT_MAX);
    assert_int_equal(work(*state, 0, 0), 0);
}

static void test_it_hardly_rests_if_commits_are_as_slow_without_it(void **state)
{
    assert_int_equal(work(*state, 30000, 30000), RUN_REST_PERCENT_MIN);
}

static void test_it_rests_just_enough_to_limit_the_slowdown(void **state)
{
    assert_in_range(work(*state, 2000, 1000), 97, 103); /* the mean of all is 1500 */
    assert_in_range(work(*state, 1750, 1000), 47, 53);
    assert_in_range(work(*state, 1000, 1000), RUN_REST_PERCENT_MIN - 1, RUN_REST_PERCENT_MIN + 1);
}

static void test_a_rest_is_limited_after_long_work(void **state)
{
    struct node *node = *state;
    pass(node, 10 * NS_PER_S, 1000);
    assert_int_equal(run_pace_worked(&node->pace, node->all, node->now_ns), RUN_REST_NS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_it_does_not_rest_on_an_idle_node, set_up),
        cmocka_unit_test_setup(test_it_hardly_rests_if_commits_are_as_slow_without_it, set_up),
        cmocka_unit_test_setup(test_it_rests_just_enough_to_limit_the_slowdown, set_up),
        cmocka_unit_test_setup(test_a_rest_is_limited_after_long_work, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
