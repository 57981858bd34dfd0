/* To which format a leader raises its cluster unasked. */
#include "node_testing.h"

#include "base/log.h"

static void assert_format(struct net *net, unsigned format)
{
    for (int i = 0; i < NET_MEMBERS; i++) {
        assert_int_equal(chat_command_format(net->nodes[i].chat), format);
    }
}

/* Writes through every node before there is a leader. The first entry with a command must raise
 * the cluster to `format`, and no other may. */
static void assert_raised_first(struct net *net, unsigned format, raft_index after)
{
    struct net_call calls[NET_MEMBERS];
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_call(net, i, &calls[i], "v");
    }
    struct wal *wal = net->nodes[net_await_leader(net)].wal;
    net_run(net, 200 * NS_PER_MS);
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_finish_call(&calls[i]);
        assert_int_equal(calls[i].request.outcome, NODE_OK);
    }
    unsigned commands = 0;
    for (raft_index index = after + 1; index <= wal_last_index(wal); index++) {
        struct wal_entry entry;
        assert_int_equal(wal_read(wal, index, &entry), 0);
        if (entry.type == RAFT_ENTRY_COMMAND && entry.data.size > 0) {
            assert_int_equal(command_format(entry.data),
                             commands++ == 0 ? format : COMMAND_FORMAT_OLDEST);
        }
    }
    assert_int_equal(commands, 1 + NET_MEMBERS);
    assert_format(net, format);
}

/* Returns a cluster as an older release leaves it, with `command` in its log unless that is NULL.
 */
static struct net *create_old(const struct command *command, raft_index *last)
{
    struct net *net = net_create();
    for (int i = 0; i < NET_MEMBERS; i++) {
        net->nodes[i].node->first_command.retry_ns = UINT64_MAX;
    }
    net_run(net, 3 * NS_PER_S);
    struct buf encoded = {0};
    if (command != NULL) {
        command_encode(command, &encoded);
    }
    *last = wal_last_index(net->nodes[0].wal) + 1;
    assert_true(*last > 1);
    for (int i = 0; i < NET_MEMBERS; i++) {
        struct wal *wal = net->nodes[i].wal;
        const struct wal_entry entry = {.index = *last,
                                        .term = wal_term(wal, *last - 1),
                                        .type = RAFT_ENTRY_COMMAND,
                                        .data = buf_bytes(&encoded)};
        assert_int_equal(wal_stage_entry(wal, &entry), 0);
        assert_int_equal(wal_commit(wal), 0);
        net_stop_node(net, i);
        net_start_node(net, i);
    }
    buf_finish(&encoded);
    return net;
}

static void rejoin_all(struct net *net)
{
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_rejoin(net, i);
    }
}

static void test_a_new_cluster_starts_with_the_newest_format(void **state)
{
    struct net *net = net_create();
    assert_raised_first(net, COMMAND_FORMAT_VERSION, 0);
    assert_false(net_status(net, 0).is_upgrade_unfinished);
    net_destroy(net);
}

static void test_a_new_cluster_with_one_limited_member_starts_at_the_floor(void **state)
{
    for (int limited = 0; limited < NET_MEMBERS; limited++) {
        struct net *net = net_create();
        net_set_format(net, limited, COMMAND_FORMAT_FLOOR);
        assert_raised_first(net, COMMAND_FORMAT_FLOOR, 0);
        net_destroy(net);
    }
}

static void test_an_old_cluster_is_raised_to_the_floor_and_no_further(void **state)
{
    const struct command create = {.kind = COMMAND_CREATE_CHANNEL, .channel_id = {"c", 1}};
    for (int has_command = 0; has_command < 2; has_command++) {
        raft_index last;
        struct net *net = create_old(has_command ? &create : NULL, &last);
        rejoin_all(net);
        assert_raised_first(net, COMMAND_FORMAT_FLOOR, last);
        net_run(net, 2 * NS_PER_S);
        assert_format(net, COMMAND_FORMAT_FLOOR);
        assert_true(net_status(net, 0).is_upgrade_unfinished);
        net_destroy(net);
    }
}

static void test_the_floor_holds_whatever_the_members_announce(void **state)
{
    raft_index last;
    struct net *net = create_old(NULL, &last);
    for (int i = 0; i < NET_MEMBERS; i++) {
        net->nodes[i].command_format = COMMAND_FORMAT_FLOOR - 1;
    }
    rejoin_all(net);
    assert_raised_first(net, COMMAND_FORMAT_FLOOR, last);
    net_destroy(net);
}

static void test_waiting_requests_cannot_crowd_the_command_out(void **state)
{
    raft_index last;
    struct net *net = create_old(NULL, &last);
    struct net_call calls[NET_MEMBERS];
    for (int i = 0; i < NET_MEMBERS; i++) {
        net->nodes[i].node->options.requests_max = 1;
        net_call(net, i, &calls[i], "v");
    }
    rejoin_all(net);
    net_run(net, 2 * NS_PER_S);
    assert_format(net, COMMAND_FORMAT_FLOOR);
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_finish_call(&calls[i]);
    }
    net_destroy(net);
}

static void test_the_command_is_repeated_after_it_has_failed(void **state)
{
    raft_index last;
    struct net *net = create_old(NULL, &last);
    for (int i = 0; i < NET_MEMBERS; i++) {
        net->nodes[i].withholds_clock = true; /* so the leader cannot date it */
    }
    rejoin_all(net);
    net_run(net, 2 * NODE_LEADER_WAIT_NS);
    assert_format(net, 0);
    uint64_t failures = 0;
    for (int i = 0; i < NET_MEMBERS; i++) {
        failures += net_status(net, i).proposals_failed;
        assert_false(net_status(net, i).is_ready && net_status(net, i).raft.role == RAFT_LEADER);
        net->nodes[i].withholds_clock = false;
    }
    assert_true(failures > 0);
    net_run(net, 2 * NS_PER_S);
    assert_format(net, COMMAND_FORMAT_FLOOR);
    net_destroy(net);
}

static bool measure_full(void *context, struct node_volume *out)
{
    *out = (struct node_volume){.total_bytes = 1u << 30, .free_bytes = 1u << 20};
    return true;
}

/* On a full disk, a node applies only what its store can take at once. */
static void run_with_flushes(struct net *net, uint64_t duration_ns)
{
    for (const uint64_t end_ns = net->now_ns + duration_ns; net->now_ns < end_ns;) {
        net_run(net, 10 * NS_PER_MS);
        for (int i = 0; i < NET_MEMBERS; i++) {
            assert_int_equal(chat_flush(net->nodes[i].chat, CHAT_FLUSH_NOW, net->now_ns), 0);
        }
    }
}

static void test_an_old_cluster_on_full_disks_can_still_delete(void **state)
{
    raft_index last;
    struct command command = {.kind = COMMAND_CREATE_CHANNEL, .channel_id = {"c", 1}};
    struct net *net = create_old(&command, &last);
    for (int i = 0; i < NET_MEMBERS; i++) {
        node_set_volume(net->nodes[i].node, measure_full, NULL);
    }
    rejoin_all(net);
    run_with_flushes(net, 5 * NS_PER_S);
    struct net_call call;
    command.kind = COMMAND_DELETE_CHANNEL;
    net_call_command(net, 0, &call, &command);
    run_with_flushes(net, NODE_REQUEST_MAX_NS);
    net_finish_call(&call);
    assert_int_equal(call.request.outcome, NODE_OK);
    assert_int_equal(call.request.result.outcome, COMMAND_OK);
    net_destroy(net);
}

int main(void)
{
    log_init(false, LOG_LEVEL_ERROR);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_new_cluster_starts_with_the_newest_format),
        cmocka_unit_test(test_a_new_cluster_with_one_limited_member_starts_at_the_floor),
        cmocka_unit_test(test_an_old_cluster_is_raised_to_the_floor_and_no_further),
        cmocka_unit_test(test_the_floor_holds_whatever_the_members_announce),
        cmocka_unit_test(test_waiting_requests_cannot_crowd_the_command_out),
        cmocka_unit_test(test_the_command_is_repeated_after_it_has_failed),
        cmocka_unit_test(test_an_old_cluster_on_full_disks_can_still_delete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
