/* A replica beside two voters: what it needs of their releases, and what it may hold back. */
#include "node_testing.h"

#include "base/log.h"

struct scene {
    struct net *net;
    int leader;
    int voter;
    int replica;
};

static enum node_outcome demote(struct scene *scene, struct net_call *call)
{
    return net_change(scene->net, scene->leader, call, NODE_DEMOTE_MEMBER, scene->replica);
}

/* Each node checks every 100 ms whether it can compact its log. */
static struct scene begin(void)
{
    struct net *net = net_create();
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_stop_node(net, i);
        net->nodes[i].snapshot_interval_ns = 100 * NS_PER_MS;
        net_start_node(net, i);
    }
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_rejoin(net, i);
    }
    int leader = net_await_leader(net);
    net_create_channel(net, leader);
    return (struct scene){net, leader, (leader + 1) % NET_MEMBERS, (leader + 2) % NET_MEMBERS};
}

static void change_version(struct net *net, int member, unsigned format)
{
    net_set_format(net, member, format);
    net_run(net, 100 * NS_PER_MS);
}

/* It answers heartbeats, but would refuse the entry that makes it a voter. */
static void test_a_member_that_cannot_read_the_log_is_not_promoted(void **state)
{
    (void)state;
    struct scene scene = begin();
    struct net_call call;
    assert_int_equal(demote(&scene, &call), NODE_OK);
    change_version(scene.net, scene.replica, COMMAND_FORMAT_FLOOR);
    assert_int_equal(net_change(scene.net, scene.leader, &call, NODE_PROMOTE_MEMBER, scene.replica),
                     NODE_MEMBER_UNFIT);
    change_version(scene.net, scene.replica, COMMAND_FORMAT_VERSION);
    assert_int_equal(net_change(scene.net, scene.leader, &call, NODE_PROMOTE_MEMBER, scene.replica),
                     NODE_OK);
    net_destroy(scene.net);
}

static bool holds_log(const struct scene *scene)
{
    const struct node *leader = scene->net->nodes[scene->leader].node;
    return leader->compaction.holds[scene->replica].until_ns > leader->now_ns;
}

static void test_a_frozen_replica_holds_the_log_only_for_an_election_timeout(void **state)
{
    (void)state;
    struct scene scene = begin();
    struct net_call call;
    assert_int_equal(demote(&scene, &call), NODE_OK);
    net_hold(scene.net, scene.leader, scene.replica, true);
    net_run(scene.net, 250 * NS_PER_MS);
    assert_true(holds_log(&scene));
    net_run(scene.net, 500 * NS_PER_MS);
    assert_false(holds_log(&scene));
    net_destroy(scene.net);
}

static void write_thousands(const struct scene *scene, unsigned thousands)
{
    static const uint8_t value[2000];
    static struct net_call calls[1000];
    for (unsigned round = 0; round < thousands; round++) {
        for (size_t i = 0; i < 1000; i++) {
            net_call_bytes(scene->net, scene->leader, &calls[i],
                           (struct bytes){value, sizeof(value)});
        }
        net_run(scene->net, 20 * NS_PER_MS);
        for (size_t i = 0; i < 1000; i++) {
            net_finish_call(&calls[i]);
        }
    }
}

/* Makes the leader check at once whether it can compact its log. */
static bool holds_log_after_check(const struct scene *scene)
{
    scene->net->nodes[scene->leader].node->compaction.at_ns = 0;
    net_turn(scene->net, scene->leader);
    return holds_log(scene);
}

/* Otherwise a busy cluster would send it one snapshot after the other. */
static void test_a_replica_holds_the_log_after_its_snapshot_while_it_gains(void **state)
{
    (void)state;
    struct scene scene = begin();
    struct net_call call;
    struct node *leader = scene.net->nodes[scene.leader].node;
    assert_int_equal(demote(&scene, &call), NODE_OK);
    net_isolate(scene.net, scene.replica);
    write_thousands(&scene, 16);
    net_rejoin(scene.net, scene.replica);
    leader->compaction.at_ns = leader->compaction.at_bytes = UINT64_MAX;
    net_run(scene.net, NS_PER_MS);
    node_hold_log(leader, scene.replica, 1, true);
    assert_true(holds_log_after_check(&scene));
    net_turn(scene.net, scene.replica);
    assert_true(holds_log_after_check(&scene));
    assert_false(holds_log_after_check(&scene));
    net_destroy(scene.net);
}

static void test_a_node_that_was_away_is_ready_only_with_all_that_it_missed(void **state)
{
    struct scene scene = {.net = net_create()};
    scene.leader = net_await_leader(scene.net);
    const int away = (scene.leader + 1) % NET_MEMBERS;
    net_isolate(scene.net, away);
    write_thousands(&scene, 6);
    net_run(scene.net, 2 * NS_PER_S);
    net_rejoin(scene.net, away);
    for (int i = 0; i < 1000 && !net_status(scene.net, away).is_ready; i++) {
        net_run(scene.net, NS_PER_MS);
    }
    assert_true(net_status(scene.net, away).is_ready);
    assert_int_equal(net_status(scene.net, away).applied_index,
                     net_status(scene.net, scene.leader).applied_index);
    net_destroy(scene.net);
}

static void test_a_node_whose_stream_was_stalled_learns_what_it_missed(void **state)
{
    struct scene scene = {.net = net_create()};
    scene.leader = net_await_leader(scene.net);
    const int away = (scene.leader + 1) % NET_MEMBERS;
    net_hold(scene.net, scene.leader, away, true);
    write_thousands(&scene, 8);
    net_run(scene.net, 2 * NS_PER_S);
    net_hold(scene.net, scene.leader, away, false);
    const raft_index missed_index = net_status(scene.net, scene.leader).applied_index;
    struct node_status status = {0};
    for (int i = 0; i < 1000 && !(status.is_ready && status.known_commit == missed_index); i++) {
        net_run(scene.net, NS_PER_MS);
        status = net_status(scene.net, away);
    }
    assert_true(status.is_ready);
    assert_int_equal(status.applied_index, missed_index);
    net_destroy(scene.net);
}

/* This network delivers no snapshots. */
static void test_a_replica_that_needs_a_snapshot_is_never_ready(void **state)
{
    (void)state;
    struct scene scene = begin();
    struct net_call call;
    assert_int_equal(demote(&scene, &call), NODE_OK);
    net_isolate(scene.net, scene.replica);
    write_thousands(&scene, 6);
    struct chat *chat = scene.net->nodes[scene.leader].chat;
    assert_int_equal(chat_flush(chat, CHAT_FLUSH_NOW, scene.net->now_ns), 0);
    net_run(scene.net, 2 * NS_PER_S);
    struct node_status leader = net_status(scene.net, scene.leader);
    raft_index applied_index = net_status(scene.net, scene.replica).applied_index;
    assert_in_range(leader.first_index, applied_index + 2, leader.applied_index + 1);
    assert_in_range(leader.applied_index - applied_index, 1, NODE_CAUGHT_UP_LAG_MAX);
    net_rejoin(scene.net, scene.replica);
    for (int i = 0; i < 200; i++) {
        net_turn(scene.net, scene.leader);
        net_turn(scene.net, scene.replica);
        assert_false(net_status(scene.net, scene.replica).is_ready);
        net_run(scene.net, NS_PER_MS);
    }
    assert_int_equal(net_status(scene.net, scene.replica).raft.leader, scene.leader);
    net_destroy(scene.net);
}

int main(void)
{
    log_init(false, LOG_LEVEL_ERROR);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_member_that_cannot_read_the_log_is_not_promoted),
        cmocka_unit_test(test_a_frozen_replica_holds_the_log_only_for_an_election_timeout),
        cmocka_unit_test(test_a_replica_holds_the_log_after_its_snapshot_while_it_gains),
        cmocka_unit_test(test_a_node_that_was_away_is_ready_only_with_all_that_it_missed),
        cmocka_unit_test(test_a_node_whose_stream_was_stalled_learns_what_it_missed),
        cmocka_unit_test(test_a_replica_that_needs_a_snapshot_is_never_ready),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
