/* Deadlines, tasks, broadcasts and the end of a port. */
#include "net_testing.h"

#include "net/net_internal.h"

#include <pthread.h>

/* ---- deadlines ---- */

static void set_deadline(struct peer *peer, uint64_t after_ms)
{
    ON_LOOP(peer,
            net_set_deadline(peer->net, net_now_ns(net_loop_of(peer->net)) + after_ms * NS_PER_MS));
}

static void assert_timeout_after(struct peer *peer, uint64_t ms)
{
    pass_ms(ms - 10);
    assert_true(HOLDS(peer->timeouts == 0));
    pass_ms(20);
    assert_true(HOLDS(peer->timeouts == 1));
    pass_ms(2000);
    assert_true(HOLDS(peer->timeouts == 1 && peer->closed == 0));
}

static void test_a_postponed_deadline_fires_once_at_its_new_time(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    set_deadline(peer, 500);
    set_deadline(peer, 1500);
    assert_timeout_after(peer, 1500);
}

static void test_an_advanced_deadline_fires_once_at_its_new_time(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    set_deadline(peer, 1500);
    set_deadline(peer, 500);
    assert_timeout_after(peer, 500);
}

static void test_a_deadline_ends_with_never_or_with_its_connection(void **state)
{
    start_port();
    struct peer *open = connect_peer();
    struct peer *closed = connect_peer();
    set_deadline(open, 500);
    set_deadline(closed, 500);
    ON_LOOP(open, net_set_deadline(open->net, NET_NEVER); net_close(closed->net);
            net_set_deadline(closed->net, 0));
    pass_ms(1000);
    assert_true(HOLDS(open->timeouts == 0 && closed->timeouts == 0));
}

static void test_after_a_stopped_process_input_is_read_before_a_deadline_fires(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    set_deadline(peer, 500);
    ON_LOOP(peer, send_text(peer, "in time"); bench.frozen_ns += 30 * NS_PER_S);
    AWAIT(peer->taken.size > 0);
    assert_timeout_after(peer, 20);
}

/* ---- tasks ---- */

struct job {
    struct net_task task;
    struct peer *peer;
    unsigned runs;
    unsigned repeats;
    pthread_t thread;
    bool was_current;
};

static void run_job(struct net_task *task)
{
    struct job *job = CONTAINER_OF(task, struct job, task);
    struct net_loop *loop = net_loop_of(job->peer->net);
    job->thread = pthread_self();
    job->was_current = net_is_current(loop);
    net_write(job->peer->net, bytes_of_text("job"));
    if (job->runs++ < job->repeats) {
        net_post(loop, task);
    }
}

static void test_a_task_that_waits_is_not_posted_again(void **state)
{
    start_port();
    struct job job = {.task.run = run_job, .peer = connect_peer()};
    struct net_loop *loop = net_loop_of(job.peer->net);
    ON_LOOP(job.peer, net_post(loop, &job.task); net_post(loop, &job.task);
            net_run(loop, &job.task); assert_int_equal(job.runs, 0));
    expect_text(job.peer, "job");
    assert_true(HOLDS(job.runs == 1 && job.was_current));
    assert_false(pthread_equal(job.thread, pthread_self()));
}

static struct {
    struct net_task task;
    pthread_t thread; /* of the test */
    void (*action)(struct peer *peer);
    bool is_done;
} borrowed;

static void run_if_borrowed(struct net_task *task)
{
    if (pthread_equal(pthread_self(), borrowed.thread)) {
        CHECK(net_is_current(net_port_loop(bench.port, 0)));
        borrowed.action(&bench.peers[0]);
        borrowed.is_done = true;
    }
}

static struct peer *run_on_this_thread(void (*action)(struct peer *peer))
{
    start_port();
    struct peer *peer = connect_peer();
    /* Otherwise its timer would make up for a lost wake-up. */
    ON_LOOP(peer, net_timer_set(&net_loop_of(peer->net)->tick, NET_NEVER));
    borrowed.task.run = run_if_borrowed;
    borrowed.thread = pthread_self();
    borrowed.action = action;
    borrowed.is_done = false;
    /* Repeated until it finds the loop asleep. */
    UNTIL((net_run(net_port_loop(bench.port, 0), &borrowed.task), HOLDS(borrowed.is_done)));
    assert_false(net_is_current(net_port_loop(bench.port, 0)));
    return peer;
}

static void lend_much(struct peer *peer)
{
    net_lend(peer->net, pattern(0, 1u << 20));
}

static void test_the_loop_sends_what_net_run_has_left(void **state)
{
    expect_bytes(run_on_this_thread(lend_much), pattern(0, 1u << 20));
}

static void close_it(struct peer *peer)
{
    net_close(peer->net);
}

static void test_the_loop_frees_what_net_run_has_closed(void **state)
{
    expect_eof(run_on_this_thread(close_it));
}

static void test_a_task_that_posts_itself_does_not_starve_input(void **state)
{
    start_port();
    static struct job job;
    job = (struct job){.task.run = run_job, .peer = connect_peer(), .repeats = UINT32_MAX};
    struct peer *other = connect_peer();
    ON_LOOP(other, other->is_echo = true);
    net_run(net_loop_of(other->net), &job.task);
    send_text(other, "alive");
    expect_text(other, "alive");
    ON_LOOP(other, job.repeats = 0);
}

/* ---- the whole port ---- */

static void start_four(void)
{
    bench.options.loop_count = 4;
    start_port();
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(net_loop_index(net_loop_of(connect_peer()->net)), i);
    }
}

static void test_notify_reaches_the_connections_of_all_loops(void **state)
{
    start_four();
    net_port_notify(bench.port);
    settle();
    for (size_t i = 0; i < 4; i++) {
        assert_true(HOLDS(bench.peers[i].notices == 1));
    }
}

static void test_close_drains_each_connection_once_and_accepts_no_more(void **state)
{
    start_four();
    net_port_close(bench.port);
    settle();
    net_port_close(bench.port);
    settle();
    assert_int_equal(dial(1), -1);
    for (size_t i = 0; i < 4; i++) {
        struct peer *peer = &bench.peers[i];
        ON_LOOP(peer, peer->is_echo = true);
        send_text(peer, "still served");
        expect_text(peer, "still served");
        assert_true(HOLDS(peer->drains == 1));
    }
}

static void test_hang_up_ends_the_output_of_all_connections(void **state)
{
    start_four();
    net_port_hang_up(bench.port);
    for (size_t i = 0; i < 4; i++) {
        expect_eof(&bench.peers[i]);
    }
    assert_int_equal(net_port_connections(bench.port), 4);
}

static struct {
    pthread_t thread;
    uint32_t grace_ms;
    atomic_bool is_done;
} stopper;

static void *stop_port(void *context)
{
    net_port_stop(bench.port, stopper.grace_ms);
    stopper.is_done = true;
    return NULL;
}

static void begin_stop(uint32_t grace_ms)
{
    bench.frozen_ns = 0;
    stopper.grace_ms = grace_ms;
    stopper.is_done = false;
    assert_int_equal(pthread_create(&stopper.thread, NULL, stop_port, NULL), 0);
}

static void await_stop(void)
{
    UNTIL(stopper.is_done);
    assert_int_equal(pthread_join(stopper.thread, NULL), 0);
    assert_int_equal(net_port_connections(bench.port), 0);
}

/* Longer than the time that a stopping port gives to idle connections. */
static void outlast_goodbye(struct peer *peer)
{
    set_deadline(peer, 300);
    AWAIT(peer->timeouts > 0 || peer->closed > 0);
}

static void test_stop_waits_for_busy_connections_and_not_for_idle_ones(void **state)
{
    start_four();
    struct peer *busy = &bench.peers[2];
    ON_LOOP(busy, assert_true(net_admit(busy->net)));
    begin_stop(UINT32_MAX);
    AWAIT(busy->drains == 1);
    outlast_goodbye(busy);
    assert_true(HOLDS(busy->closed == 0));
    ON_LOOP(busy, net_write(busy->net, bytes_of_text("response")); net_set_idle(busy->net, true));
    await_stop();
    expect_text(busy, "response");
    expect_eof(busy);
}

static void test_stop_closes_busy_connections_after_the_grace_and_waits_for_holds(void **state)
{
    start_four();
    struct peer *busy = &bench.peers[2];
    ON_LOOP(busy, assert_true(net_admit(busy->net)); net_port_hold(bench.port));
    begin_stop(50);
    UNTIL(net_port_connections(bench.port) == 0);
    settle();
    assert_false(stopper.is_done);
    enter_loop(net_port_loop(bench.port, 2));
    net_port_release(bench.port);
    leave_loop();
    await_stop();
}

static void note_run(struct net_task *task)
{
    CONTAINER_OF(task, struct job, task)->runs++;
}

static void test_a_task_that_is_posted_after_the_stop_runs(void **state)
{
    start_four();
    struct job job = {.task.run = note_run};
    begin_stop(0);
    await_stop();
    net_post(net_port_loop(bench.port, 3), &job.task);
    net_port_destroy(bench.port);
    bench.port = NULL;
    assert_int_equal(job.runs, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PLAIN(test_a_postponed_deadline_fires_once_at_its_new_time),
        PLAIN(test_an_advanced_deadline_fires_once_at_its_new_time),
        PLAIN(test_a_deadline_ends_with_never_or_with_its_connection),
        PLAIN(test_after_a_stopped_process_input_is_read_before_a_deadline_fires),
        PLAIN(test_a_task_that_waits_is_not_posted_again),
        PLAIN_AND_TLS(test_the_loop_sends_what_net_run_has_left),
        PLAIN(test_the_loop_frees_what_net_run_has_closed),
        PLAIN(test_a_task_that_posts_itself_does_not_starve_input),
        PLAIN(test_notify_reaches_the_connections_of_all_loops),
        PLAIN(test_close_drains_each_connection_once_and_accepts_no_more),
        PLAIN_AND_TLS(test_hang_up_ends_the_output_of_all_connections),
        PLAIN(test_stop_waits_for_busy_connections_and_not_for_idle_ones),
        PLAIN(test_stop_closes_busy_connections_after_the_grace_and_waits_for_holds),
        PLAIN(test_a_task_that_is_posted_after_the_stop_runs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
