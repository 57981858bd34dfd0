/* Tests of rpc/loop.c. */
#include "unit/rpc/rpc_testing.h"

#include <sched.h>

static struct rpc_loop *loop;
static int order[8];
static int ran;

struct job {
    int number;
    uint64_t ran_ns;
};

static void run_job(void *context)
{
    struct job *job = context;
    job->ran_ns = now_ns();
    CHANGE(order[ran++] = job->number);
}

static int setup(void **state)
{
    ran = 0;
    return rpc_loop_create("test-loop", &loop);
}

static int teardown(void **state)
{
    rpc_loop_destroy(loop);
    return 0;
}

static void test_posts_run_in_order(void **state)
{
    struct job jobs[8];
    for (int i = 0; i < 8; i++) {
        jobs[i].number = i;
        assert_int_equal(rpc_loop_post(loop, 0, run_job, &jobs[i]), 0);
    }
    AWAIT(ran == 8);
    for (int i = 0; i < 8; i++) {
        assert_int_equal(order[i], i);
    }
}

static void post_until_a_job_ran(void *context)
{
    if (ran == 0) { /* only this thread changes it */
        (void)rpc_loop_post(loop, 0, post_until_a_job_ran, NULL);
    }
}

static void test_a_function_that_posts_itself_starves_no_timer(void **state)
{
    static struct job job;
    assert_int_equal(rpc_loop_post(loop, 0, post_until_a_job_ran, NULL), 0);
    assert_int_equal(rpc_loop_post(loop, now_ns() + NS_PER_MS, run_job, &job), 0);
    AWAIT(ran == 1);
}

static void test_posts_run_by_deadline_and_not_before(void **state)
{
    uint64_t start_ns = now_ns();
    struct job late = {.number = 1};
    struct job soon = {.number = 0};
    assert_int_equal(rpc_loop_post(loop, start_ns + 120 * NS_PER_MS, run_job, &late), 0);
    assert_int_equal(rpc_loop_post(loop, start_ns + 40 * NS_PER_MS, run_job, &soon), 0);
    AWAIT(ran == 2);
    assert_int_equal(order[0], 0);
    assert_int_equal(order[1], 1);
    assert_true(soon.ran_ns >= start_ns + 40 * NS_PER_MS);
    assert_true(late.ran_ns >= start_ns + 120 * NS_PER_MS);
    print_message("late by %d us\n", (int)((late.ran_ns - start_ns - 120 * NS_PER_MS) / 1000));
}

static void repost(void *context)
{
    int rc = rpc_loop_post(loop, 0, repost, context);
    CHANGE(ran += rc == 0);
}

static void test_reposting_ends_with_the_loop(void **state)
{
    assert_int_equal(rpc_loop_post(loop, 0, repost, NULL), 0);
    AWAIT(ran >= 100);
}

static void test_destroy_runs_what_was_not_due(void **state)
{
    struct rpc_loop *other;
    struct job job = {.number = 7};
    assert_int_equal(rpc_loop_create("test-other", &other), 0);
    assert_int_equal(rpc_loop_post(other, now_ns() + 3600 * NS_PER_S, run_job, &job), 0);
    assert_int_equal(rpc_loop_post(other, UINT64_MAX, run_job, &job), 0);
    rpc_loop_destroy(other);
    assert_int_equal(ran, 2);
}

static void test_a_sharing_loop_runs_its_own_posts_when_it_is_destroyed(void **state)
{
    struct rpc_loop *sharing;
    sharing = rpc_loop_share(loop);
    struct job of_host = {.number = 1};
    struct job of_sharing = {.number = 0};
    uint64_t never_ns = now_ns() + 3600 * NS_PER_S;
    assert_int_equal(rpc_loop_post(loop, never_ns, run_job, &of_host), 0);
    assert_int_equal(rpc_loop_post(sharing, never_ns, run_job, &of_sharing), 0);
    rpc_loop_destroy(sharing);
    assert_int_equal(ran, 1);
    assert_int_equal(order[0], 0);
    rpc_loop_destroy(loop);
    assert_int_equal(ran, 2);
    assert_int_equal(order[1], 1);
    loop = NULL;
}

static int turns;
static uint64_t turn_again_ns;
static pthread_t turn_thread;

/* Asks for the next turn while it runs, five times; then by time. */
static uint64_t take_turn(void *context)
{
    turn_thread = pthread_self();
    CHANGE(turns++);
    if (turns < 5) {
        rpc_loop_turn_soon(loop);
    }
    return turns == 5 ? turn_again_ns : UINT64_MAX;
}

static void remember_thread(void *context)
{
    CHANGE(*(pthread_t *)context = pthread_self());
}

static void test_turns_run_on_the_thread_when_asked_for_and_by_time(void **state)
{
    turns = 0;
    uint64_t due_ns = now_ns() + 80 * NS_PER_MS;
    turn_again_ns = due_ns;
    rpc_loop_turn_soon(loop); /* nobody takes it yet */
    rpc_loop_set_turn(loop, take_turn, NULL);
    AWAIT(turns == 6);
    assert_true(now_ns() >= due_ns);
    pthread_t thread = pthread_self();
    assert_int_equal(rpc_loop_post(loop, 0, remember_thread, &thread), 0);
    AWAIT(!pthread_equal(thread, pthread_self()));
    assert_true(pthread_equal(thread, turn_thread));
    rpc_loop_turn_soon(loop);
    AWAIT(turns == 7);
}

static void test_a_turn_that_is_asked_for_in_the_past_is_not_late(void **state)
{
    turns = 0;
    turn_again_ns = 0;
    rpc_loop_set_turn(loop, take_turn, NULL);
    AWAIT(turns == 6);
    struct latency_counts delays;
    rpc_loop_turn_delays(loop, &delays);
    assert_int_equal(delays.buckets[LATENCY_BOUNDS], 0);
}

static void test_no_turn_runs_after_it_was_taken_back(void **state)
{
    turns = 10;
    rpc_loop_set_turn(loop, take_turn, NULL);
    AWAIT(turns > 10);
    rpc_loop_set_turn(loop, NULL, NULL);
    int before = turns;
    rpc_loop_turn_soon(loop);
    struct job job = {.number = 3};
    /* Later than the turn that was asked for would be. */
    assert_int_equal(rpc_loop_post(loop, now_ns() + 20 * NS_PER_MS, run_job, &job), 0);
    AWAIT(ran == 1);
    assert_int_equal(turns, before);
}

static uint64_t refuse_until_ns;

static uint64_t take_visited_turn(void *context)
{
    rpc_loop_refuse_visits(loop, refuse_until_ns);
    CHANGE(turns++; turn_thread = pthread_self());
    return UINT64_MAX;
}

static void begin_visited_turns(uint64_t until_ns)
{
    turns = 0;
    refuse_until_ns = until_ns;
    rpc_loop_set_turn(loop, take_visited_turn, NULL);
    AWAIT(turns > 0);
}

/* Asks for a turn in a visit, and awaits it. Returns whether it ran on this thread. */
static bool visit(void)
{
    int before = 0;
    CHANGE(before = turns);
    rpc_loop_begin_visit(loop);
    rpc_loop_turn_soon(loop);
    rpc_loop_end_visit(loop);
    assert_false(rpc_loop_is_current(loop));
    AWAIT(turns > before);
    bool is_here = false;
    CHANGE(is_here = pthread_equal(turn_thread, pthread_self()));
    return is_here;
}

/* A visitor is turned away until the loop's thread has gone to sleep. */
static void visit_until_let_in(void)
{
    uint64_t until_ns = now_ns() + 20 * NS_PER_S;
    do {
        assert_true(now_ns() < until_ns);
        sched_yield();
    } while (!visit());
}

static void test_a_visitor_takes_the_turn_of_a_sleeping_loop(void **state)
{
    begin_visited_turns(0);
    visit_until_let_in();
    rpc_loop_set_turn(loop, NULL, NULL);
}

static void post_job_for_later(void *context)
{
    (void)rpc_loop_post(loop, now_ns() + 10 * NS_PER_MS, run_job, context);
}

static void test_the_loop_wakes_for_a_deadline_that_a_visitor_has_set(void **state)
{
    static struct job job;
    begin_visited_turns(0);
    visit_until_let_in();
    rpc_loop_begin_visit(loop);
    assert_int_equal(rpc_loop_post(loop, 0, post_job_for_later, &job), 0);
    rpc_loop_end_visit(loop);
    AWAIT(ran == 1);
    rpc_loop_set_turn(loop, NULL, NULL);
}

static void test_a_loop_that_refuses_visits_takes_its_turns_itself(void **state)
{
    begin_visited_turns(UINT64_MAX);
    for (int i = 0; i < 100; i++) {
        sched_yield();
        assert_false(visit());
    }
    rpc_loop_set_turn(loop, NULL, NULL);
}

#define LONG_TURN_NS (2 * NS_PER_MS)

static uint64_t take_one_long_turn(void *context)
{
    bool is_first = false;
    CHANGE(is_first = turns == 0);
    for (uint64_t end_ns = now_ns() + LONG_TURN_NS; is_first && now_ns() < end_ns;) {
    }
    return take_visited_turn(context);
}

static void test_a_long_turn_keeps_visitors_out_for_ten_times_its_length(void **state)
{
    const uint64_t begin_ns = now_ns();
    turns = 0;
    refuse_until_ns = 0;
    rpc_loop_set_long_turn(loop, LONG_TURN_NS);
    rpc_loop_set_turn(loop, take_one_long_turn, NULL);
    AWAIT(turns > 0);
    visit_until_let_in();
    assert_true(now_ns() - begin_ns >= 10 * LONG_TURN_NS);
    rpc_loop_set_turn(loop, NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            test_a_long_turn_keeps_visitors_out_for_ten_times_its_length, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_function_that_posts_itself_starves_no_timer, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_posts_run_in_order, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_turn_that_is_asked_for_in_the_past_is_not_late,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_posts_run_by_deadline_and_not_before, setup, teardown),
        cmocka_unit_test_setup_teardown(test_reposting_ends_with_the_loop, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_sharing_loop_runs_its_own_posts_when_it_is_destroyed,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_destroy_runs_what_was_not_due, setup, teardown),
        cmocka_unit_test_setup_teardown(test_turns_run_on_the_thread_when_asked_for_and_by_time,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_visitor_takes_the_turn_of_a_sleeping_loop, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_the_loop_wakes_for_a_deadline_that_a_visitor_has_set,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_loop_that_refuses_visits_takes_its_turns_itself,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_turn_runs_after_it_was_taken_back, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
