/* Tasks that run in their owner's turn. The clock moves only by what they cost. */
#include "net_testing.h"

#define FLOOD 60

static struct net_task flood[FLOOD], other, ordinary;
static size_t flood_count, before_other, before_ordinary;

static void run_flood(struct net_task *task)
{
    CHECK(task == &flood[flood_count]);
    if (flood_count++ == 0) {
        net_post(net_port_loop(bench.port, 0), &ordinary);
    }
    bench.frozen_ns += 10 * NS_PER_MS;
}

static void note_position(struct net_task *task)
{
    *(task == &other ? &before_other : &before_ordinary) = flood_count;
}

static void test_a_flood_stays_in_order_and_delays_others_by_one_task(void **state)
{
    start_port();
    struct net_loop *loop = net_port_loop(bench.port, 0);
    other.run = ordinary.run = note_position;
    enter_loop(loop);
    for (size_t i = 0; i < FLOOD; i++) {
        flood[i].run = run_flood;
        assert_true(net_post_in_turn(loop, 1, &flood[i]));
    }
    assert_true(net_post_in_turn(loop, 2, &other));
    assert_false(net_post_in_turn(loop, 2, &other));
    leave_loop();
    AWAIT(flood_count == FLOOD);
    assert_int_equal(before_other, 1);
    assert_int_equal(before_ordinary, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PLAIN(test_a_flood_stays_in_order_and_delays_others_by_one_task),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
