/* Log time: which clock a leader writes into commands. */
#include "node_testing.h"

#include "base/log.h"

#define DAY_MS INT64_C(86400000)
#define YEAR_MS (365 * DAY_MS)
#define CLOSE_MS 100 /* the test's own delays */

struct scene {
    struct net *net;
    int leader;
    int follower;
    int third;
};

static int begin(void **state)
{
    static struct scene scene;
    scene = (struct scene){.net = net_create()};
    for (int i = 0; i < NET_MEMBERS; i++) {
        scene.net->nodes[i].wall_offset_ms = 50 * YEAR_MS;
    }
    scene.leader = net_await_leader(scene.net);
    scene.follower = (scene.leader + 1) % NET_MEMBERS;
    scene.third = (scene.leader + 2) % NET_MEMBERS;
    net_run(scene.net, 2 * NS_PER_S);
    *state = &scene;
    return 0;
}

static int end(void **state)
{
    net_destroy(((struct scene *)*state)->net);
    return 0;
}

static void set_clock(struct scene *scene, int member, int64_t error_ms)
{
    scene->net->nodes[member].wall_offset_ms = 50 * YEAR_MS + error_ms;
}

static void finish(struct scene *scene, struct net_call *call, int64_t wanted_error_ms)
{
    net_run(scene->net, 20 * NS_PER_MS);
    assert_true(call->is_done);
    assert_int_equal(call->request.outcome, NODE_OK);
    int64_t true_ms = 50 * YEAR_MS + (int64_t)(scene->net->now_ns / NS_PER_MS);
    int64_t error_ms = command_stamp_of(buf_bytes(&call->command)) - true_ms;
    net_finish_call(call);
    assert_in_range(error_ms - wanted_error_ms + CLOSE_MS, 0, 2 * CLOSE_MS);
}

/* Writes at the leader, and checks how far from the true time the command is dated. */
static void assert_dated(struct scene *scene, int64_t wanted_error_ms)
{
    struct net_call call;
    net_call(scene->net, scene->leader, &call, "value");
    finish(scene, &call, wanted_error_ms);
}

static void test_a_leader_within_the_limit_uses_its_own_clock(void **state)
{
    struct scene *scene = *state;
    set_clock(scene, scene->leader, 1500);
    set_clock(scene, scene->third, -YEAR_MS);
    net_run(scene->net, NS_PER_S);
    assert_dated(scene, 1500);
}

static void test_a_leader_that_jumps_uses_the_median_at_once(void **state)
{
    struct scene *scene = *state;
    set_clock(scene, scene->third, 1000);
    net_run(scene->net, NS_PER_S);
    set_clock(scene, scene->leader, 5 * YEAR_MS);
    assert_dated(scene, 1000);
    set_clock(scene, scene->leader, -5 * YEAR_MS);
    assert_dated(scene, 0);
    net_run(scene->net, NS_PER_S);
    assert_in_range(net_status(scene->net, scene->leader).clock_offset_ms + 5 * YEAR_MS + CLOSE_MS,
                    0, 2 * CLOSE_MS);
}

static void test_a_majority_may_move_the_time(void **state)
{
    struct scene *scene = *state;
    set_clock(scene, scene->follower, YEAR_MS);
    set_clock(scene, scene->third, YEAR_MS);
    net_run(scene->net, NS_PER_S);
    assert_dated(scene, YEAR_MS);
}

/* Scheduled messages wait for that long. */
static void test_of_two_close_clocks_the_later_one_has_the_offset(void **state)
{
    struct scene *scene = *state;
    net_isolate(scene->net, scene->third);
    net_run(scene->net, 3 * NS_PER_S);
    set_clock(scene, scene->leader, 1500);
    net_run(scene->net, 2 * NS_PER_S);
    assert_dated(scene, 1500);
    assert_in_range(net_status(scene->net, scene->leader).clock_offset_ms, 1500 - CLOSE_MS, 1500);
    assert_int_equal(net_status(scene->net, scene->follower).clock_offset_ms, 0);
}

static void test_of_two_clocks_the_last_agreed_time_picks_the_right_one(void **state)
{
    struct scene *scene = *state;
    net_isolate(scene->net, scene->third);
    net_run(scene->net, 3 * NS_PER_S);
    const int members[] = {scene->leader, scene->follower};
    for (int i = 0; i < 4; i++) {
        set_clock(scene, members[i / 2], i % 2 == 0 ? YEAR_MS : -YEAR_MS);
        net_run(scene->net, 2 * NS_PER_S);
        assert_dated(scene, 0);
        set_clock(scene, members[i / 2], 0);
        net_run(scene->net, 2 * NS_PER_S);
    }
}

/* Restarts all nodes and connects two. Both must date commands by the first one's clock. */
static void assert_first_wins_after_restart(struct scene *scene, int64_t first_ms,
                                            int64_t second_ms)
{
    assert_dated(scene, 0);
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_stop_node(scene->net, i);
        scene->net->nodes[i].is_fresh = false;
        set_clock(scene, i, i == 1 ? first_ms : second_ms);
        net_start_node(scene->net, i);
    }
    net_connect(scene->net, 1, 2);
    net_connect(scene->net, 2, 1);
    scene->leader = net_await_leader(scene->net);
    assert_dated(scene, first_ms);
    int other = 3 - scene->leader;
    assert_int_equal(net_hand_over(scene->net, scene->leader, other), NODE_OK);
    scene->leader = other;
    assert_dated(scene, first_ms);
}

static void test_of_two_clocks_after_a_restart_the_earlier_one_wins(void **state)
{
    assert_first_wins_after_restart(*state, YEAR_MS, 2 * YEAR_MS);
}

static void test_a_clock_behind_the_log_loses_after_a_restart(void **state)
{
    assert_first_wins_after_restart(*state, 0, -YEAR_MS);
}

static void test_a_leader_proposes_nothing_before_it_hears_a_majority(void **state)
{
    struct scene *scene = *state;
    const int others[] = {scene->follower, scene->third};
    for (int i = 0; i < 2; i++) {
        net_replace(scene->net, others[i], scene->leader);
        net_hold(scene->net, others[i], scene->leader, true);
    }
    set_clock(scene, scene->leader, YEAR_MS);
    uint64_t last_index = wal_last_index(scene->net->nodes[scene->leader].wal);
    struct net_call call;
    net_call(scene->net, scene->leader, &call, "value");
    net_run(scene->net, 20 * NS_PER_MS);
    assert_int_equal(wal_last_index(scene->net->nodes[scene->leader].wal), last_index);
    net_hold(scene->net, scene->follower, scene->leader, false);
    finish(scene, &call, 0);
}

/* As after a pause of the leader's process, which then reads what has queued up. */
static void test_delayed_reports_are_not_taken_for_slow_clocks(void **state)
{
    struct scene *scene = *state;
    const int others[] = {scene->follower, scene->third};
    net_hold(scene->net, others[0], scene->leader, true);
    net_hold(scene->net, others[1], scene->leader, true);
    scene->net->now_ns += 450 * NS_PER_MS;
    net_turn(scene->net, others[0]);
    net_turn(scene->net, others[1]);
    scene->net->now_ns += 10 * NS_PER_S;
    net_hold(scene->net, others[0], scene->leader, false);
    net_hold(scene->net, others[1], scene->leader, false);
    net_turn(scene->net, scene->leader);
    assert_int_equal(net_status(scene->net, scene->leader).clock_offset_ms, 0);
}

static int64_t published_ms;

static void take_time(int64_t log_time_ms)
{
    published_ms = log_time_ms;
}

static void test_only_a_time_that_a_majority_agrees_on_is_published(void **state)
{
    struct scene *scene = *state;
    scene->net->nodes[scene->follower].node->options.on_log_time = take_time;
    set_clock(scene, scene->follower, YEAR_MS);
    net_run(scene->net, NS_PER_S);
    assert_in_range(published_ms, 50 * YEAR_MS, 50 * YEAR_MS + YEAR_MS / 2);
    const int lost[] = {scene->third, scene->leader};
    for (size_t i = 0; i < 2; i++) {
        net_isolate(scene->net, lost[i]);
        net_run(scene->net, 3 * NS_PER_S);
        published_ms = -1;
        net_run(scene->net, NS_PER_S);
        assert_int_equal(published_ms, -1);
    }
}

static void test_without_agreement_a_restarted_node_takes_only_a_later_time(void **state)
{
    struct scene *scene = *state;
    assert_dated(scene, 0);
    net_isolate(scene->net, scene->third);
    for (int sign = -1; sign <= 1; sign += 2) {
        net_isolate(scene->net, scene->follower);
        net_stop_node(scene->net, scene->follower);
        set_clock(scene, scene->follower, sign * YEAR_MS);
        net_start_node(scene->net, scene->follower);
        scene->net->nodes[scene->follower].node->options.on_log_time = take_time;
        net_connect(scene->net, scene->leader, scene->follower);
        net_connect(scene->net, scene->follower, scene->leader);
        published_ms = -YEAR_MS;
        net_run(scene->net, 2 * NS_PER_S);
        assert_int_equal(published_ms / YEAR_MS, sign < 0 ? 50 : -1);
    }
}

static void test_a_clock_that_was_stopped_with_its_node_yields_to_new_commands(void **state)
{
    struct scene *scene = *state;
    assert_dated(scene, 0);
    net_isolate(scene->net, scene->follower);
    set_clock(scene, scene->leader, YEAR_MS);
    set_clock(scene, scene->third, YEAR_MS);
    net_run(scene->net, 2 * NS_PER_S);
    assert_dated(scene, YEAR_MS);
    net_stop_node(scene->net, scene->follower);
    net_start_node(scene->net, scene->follower);
    net_isolate(scene->net, scene->third);
    net_stop_node(scene->net, scene->leader); /* so that it forgets the agreed time */
    net_start_node(scene->net, scene->leader);
    scene->net->nodes[scene->follower].node->options.on_log_time = take_time;
    net_connect(scene->net, scene->leader, scene->follower);
    net_connect(scene->net, scene->follower, scene->leader);
    published_ms = -1;
    net_run(scene->net, 20 * NS_PER_MS);
    assert_int_equal(published_ms, 0);
    net_run(scene->net, 4 * NS_PER_S);
    assert_int_equal(published_ms / YEAR_MS, 51);
}

/* Restarts the follower, which reaches nobody and whose clock is a day behind the others. */
static void resume_behind(struct scene *scene)
{
    assert_dated(scene, 0);
    net_isolate(scene->net, scene->follower);
    set_clock(scene, scene->leader, DAY_MS);
    set_clock(scene, scene->third, DAY_MS);
    net_run(scene->net, 2 * NS_PER_S);
    net_stop_node(scene->net, scene->follower);
    net_start_node(scene->net, scene->follower);
}

/* Of calls that wait for a leader, only those whose credential lasts two days succeed. */
static void assert_waiting_calls_are_checked(struct scene *scene, bool is_restart_of_both)
{
    struct net_call calls[4];
    for (size_t i = 0; i < 4; i++) {
        net_call(scene->net, scene->follower, &calls[i], "value");
        calls[i].request.kind = i < 2 ? NODE_REQUEST_COMMAND : NODE_REQUEST_READ;
        calls[i].request.valid_until_ms = 50 * YEAR_MS + (i % 2 == 0 ? DAY_MS / 2 : 2 * DAY_MS);
    }
    net_run(scene->net, 100 * NS_PER_MS);
    net_isolate(scene->net, scene->third);
    if (is_restart_of_both) {
        net_isolate(scene->net, scene->leader);
        net_stop_node(scene->net, scene->leader);
        net_start_node(scene->net, scene->leader);
    }
    net_connect(scene->net, scene->leader, scene->follower);
    net_connect(scene->net, scene->follower, scene->leader);
    net_run(scene->net, 4 * NS_PER_S);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(calls[i].request.outcome, i % 2 == 0 ? NODE_NO_QUORUM : NODE_OK);
        net_finish_call(&calls[i]);
    }
}

static void test_a_waiting_call_is_checked_by_the_leaders_clock(void **state)
{
    resume_behind(*state);
    assert_waiting_calls_are_checked(*state, false);
}

static void test_a_leader_that_was_paused_counts_with_its_corrected_clock(void **state)
{
    struct scene *scene = *state;
    resume_behind(scene);
    net_isolate(scene->net, scene->third);
    net_run(scene->net, 3 * NS_PER_S);
    scene->net->nodes[scene->leader].node->clocks.agreed_ms -= 2 * DAY_MS;
    assert_waiting_calls_are_checked(scene, false);
}

static void test_a_call_is_not_forwarded_before_the_leaders_clock_is_heard(void **state)
{
    struct scene *scene = *state;
    resume_behind(scene);
    scene->net->nodes[scene->leader].withholds_clock = true;
    net_connect(scene->net, scene->leader, scene->follower);
    net_connect(scene->net, scene->follower, scene->leader);
    struct net_call call;
    net_call(scene->net, scene->follower, &call, "value");
    call.request.valid_until_ms = 50 * YEAR_MS + 2 * DAY_MS;
    net_run(scene->net, NS_PER_S);
    assert_int_equal(net_status(scene->net, scene->follower).raft.leader, scene->leader);
    assert_false(call.is_done);
    scene->net->nodes[scene->leader].withholds_clock = false;
    net_run(scene->net, NS_PER_S);
    assert_int_equal(call.request.outcome, NODE_OK);
    net_finish_call(&call);
}

static void test_of_two_clocks_after_a_restart_credentials_go_by_the_later(void **state)
{
    struct scene *scene = *state;
    resume_behind(scene);
    scene->net->nodes[scene->follower].node->options.on_rival_time = take_time;
    assert_waiting_calls_are_checked(scene, true);
    assert_int_equal((published_ms - 50 * YEAR_MS) / DAY_MS, 1);
    assert_true(net_status(scene->net, scene->leader).is_far_ahead);
    assert_false(net_status(scene->net, scene->follower).is_far_ahead);
    net_rejoin(scene->net, scene->third);
    net_run(scene->net, 2 * NS_PER_S);
    assert_int_equal(published_ms, 0);
    assert_false(net_status(scene->net, scene->leader).is_far_ahead);
}

/* Restarts the leader, which becomes scene->follower, and will win the next election. */
static void restart_with_longer_log(struct scene *scene)
{
    net_isolate(scene->net, scene->follower);
    net_isolate(scene->net, scene->third);
    net_isolate(scene->net, scene->leader);
    struct net_call call;
    net_call(scene->net, scene->leader, &call, "makes its log the longer one");
    net_run(scene->net, 11 * NS_PER_S);
    net_finish_call(&call);
    *scene = (struct scene){scene->net, scene->follower, scene->leader, scene->third};
    net_stop_node(scene->net, scene->follower);
    net_start_node(scene->net, scene->follower);
}

/* The follower's clock, and the agreed time that it remembers, are `apart_ms` from the leader's. */
static void assert_restarted_leader_dates(struct scene *scene, int64_t apart_ms, int64_t wanted_ms)
{
    restart_with_longer_log(scene);
    *scene = (struct scene){scene->net, scene->follower, scene->leader, scene->third};
    set_clock(scene, scene->follower, apart_ms);
    scene->net->nodes[scene->follower].node->clocks.agreed_ms += apart_ms;
    net_connect(scene->net, scene->leader, scene->follower);
    net_connect(scene->net, scene->follower, scene->leader);
    net_run(scene->net, 4 * NS_PER_S);
    assert_dated(scene, wanted_ms);
}

static void test_a_restarted_leader_takes_the_time_that_a_follower_remembers(void **state)
{
    assert_restarted_leader_dates(*state, DAY_MS, DAY_MS);
}

static void test_a_remembered_time_before_the_newest_command_is_ignored(void **state)
{
    assert_restarted_leader_dates(*state, -DAY_MS, 0);
}

static void test_a_leader_with_the_slow_clock_proposes_nothing_that_has_expired(void **state)
{
    struct scene *scene = *state;
    restart_with_longer_log(scene);
    set_clock(scene, scene->leader, DAY_MS);
    assert_waiting_calls_are_checked(scene, true);
    assert_int_equal(net_status(scene->net, scene->follower).raft.role, RAFT_LEADER);
}

static void test_an_outvoted_clock_is_no_rival_for_a_node_that_restarts(void **state)
{
    struct scene *scene = *state;
    set_clock(scene, scene->leader, YEAR_MS);
    net_run(scene->net, 2 * NS_PER_S);
    net_isolate(scene->net, scene->third);
    net_stop_node(scene->net, scene->follower);
    net_start_node(scene->net, scene->follower);
    scene->net->nodes[scene->follower].node->options.on_rival_time = take_time;
    net_connect(scene->net, scene->leader, scene->follower);
    net_connect(scene->net, scene->follower, scene->leader);
    published_ms = -1;
    net_run(scene->net, 3 * NS_PER_S);
    assert_int_equal(published_ms, 0);
}

static void test_a_replica_that_hears_only_a_guessing_leader_issues_no_credential(void **state)
{
    struct scene *scene = *state;
    struct net *net = scene->net;
    const int replica = scene->third;
    struct net_call call;
    assert_int_equal(net_change(net, scene->leader, &call, NODE_DEMOTE_MEMBER, replica), NODE_OK);
    net_run(net, NS_PER_S);
    set_clock(scene, scene->follower, DAY_MS);
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_isolate(net, i);
        net_stop_node(net, i);
        net_start_node(net, i);
    }
    net_connect(net, scene->leader, scene->follower);
    net_connect(net, scene->follower, scene->leader);
    const int leader = net_await_leader(net);
    net_connect(net, leader, replica);
    net_connect(net, replica, leader);
    net_run(net, 2 * NS_PER_S);
    for (int is_login = 1; is_login >= 0; is_login--) {
        net_call(net, replica, &call, "value");
        call.request.lifetime_ms = is_login ? DAY_MS : 0;
        net_run(net, 100 * NS_PER_MS);
        assert_true(call.is_done);
        assert_int_equal(call.request.outcome, is_login ? NODE_NO_QUORUM : NODE_OK);
        net_finish_call(&call);
    }
}

int main(void)
{
    log_set_level(LOG_LEVEL_ERROR);
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(test_only_a_time_that_a_majority_agrees_on_is_published),
        TEST(test_without_agreement_a_restarted_node_takes_only_a_later_time),
        TEST(test_a_clock_that_was_stopped_with_its_node_yields_to_new_commands),
        TEST(test_a_waiting_call_is_checked_by_the_leaders_clock),
        TEST(test_a_leader_that_was_paused_counts_with_its_corrected_clock),
        TEST(test_a_call_is_not_forwarded_before_the_leaders_clock_is_heard),
        TEST(test_of_two_clocks_after_a_restart_credentials_go_by_the_later),
        TEST(test_a_restarted_leader_takes_the_time_that_a_follower_remembers),
        TEST(test_a_remembered_time_before_the_newest_command_is_ignored),
        TEST(test_a_leader_with_the_slow_clock_proposes_nothing_that_has_expired),
        TEST(test_an_outvoted_clock_is_no_rival_for_a_node_that_restarts),
        TEST(test_a_replica_that_hears_only_a_guessing_leader_issues_no_credential),
        TEST(test_a_leader_within_the_limit_uses_its_own_clock),
        TEST(test_a_leader_that_jumps_uses_the_median_at_once),
        TEST(test_a_majority_may_move_the_time),
        TEST(test_of_two_close_clocks_the_later_one_has_the_offset),
        TEST(test_of_two_clocks_the_last_agreed_time_picks_the_right_one),
        TEST(test_of_two_clocks_after_a_restart_the_earlier_one_wins),
        TEST(test_a_clock_behind_the_log_loses_after_a_restart),
        TEST(test_a_leader_proposes_nothing_before_it_hears_a_majority),
        TEST(test_delayed_reports_are_not_taken_for_slow_clocks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
