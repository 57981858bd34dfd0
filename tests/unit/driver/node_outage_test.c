/* What is kept of the log for an absent voter. The test sets the sizes of stores and volumes. */
#include "node_testing.h"

#include <fcntl.h>

#define MIB (UINT64_C(1) << 20)
#define INTERVAL_NS (20 * NS_PER_MS)
#define LARGE_BYTES (16 * MIB)

static struct scene {
    struct net *net;
    int leader;
    int follower;
    int absent;
    struct store_ops store_ops;
    uint64_t store_bytes;
    uint64_t spare_bytes; /* of each volume, beside its store, its reserve and two segments */
} scene;

static void get_stats(struct store *store, struct store_stats *out)
{
    *out = (struct store_stats){.bytes_used = scene.store_bytes, .bytes_max = UINT64_MAX};
}

static bool measure_volume(void *context, struct node_volume *out)
{
    const struct net_node *node = context;
    uint64_t total = UINT64_C(1) << 40;
    uint64_t capacity =
        scene.spare_bytes + node_volume_reserve(total, NET_SEGMENT_BYTES) + 2 * NET_SEGMENT_BYTES;
    *out = (struct node_volume){.total_bytes = total,
                                .free_bytes = capacity - wal_bytes(node->wal),
                                .store_bytes = scene.store_bytes};
    return true;
}

static int begin(void **state)
{
    scene = (struct scene){.net = net_create(), .store_bytes = 100 * MIB, .spare_bytes = 999 * MIB};
    scene.store_ops = *scene.net->nodes[0].store->ops;
    scene.store_ops.get_stats = get_stats;
    for (int i = 0; i < NET_MEMBERS; i++) {
        struct net_node *node = &scene.net->nodes[i];
        node->store->ops = &scene.store_ops;
        node->node->options.snapshot_interval_ns = INTERVAL_NS;
        node->node->options.large_store_bytes = LARGE_BYTES;
        node_set_volume(node->node, measure_volume, node);
    }
    scene.leader = net_await_leader(scene.net);
    scene.follower = (scene.leader + 1) % NET_MEMBERS;
    scene.absent = (scene.leader + 2) % NET_MEMBERS;
    net_run(scene.net, 100 * NS_PER_MS);
    return 0;
}

static int end(void **state)
{
    net_destroy(scene.net);
    return 0;
}

static void run_and_flush(uint64_t duration_ns)
{
    net_run(scene.net, duration_ns);
    for (int i = 0; i < NET_MEMBERS; i++) {
        assert_true(chat_flush(scene.net->nodes[i].chat, CHAT_FLUSH_NOW, scene.net->now_ns) >= 0);
    }
}

/* Lets compaction run. */
static void settle(void)
{
    for (int round = 0; round < 4; round++) {
        run_and_flush(2 * INTERVAL_NS);
    }
}

static void write_values(unsigned count, size_t size)
{
    static const uint8_t value[MIB / 2];
    for (unsigned i = 0; i < count; i++) {
        static struct net_call call; /* the node still has it if the test fails */
        net_call_bytes(scene.net, scene.leader, &call, (struct bytes){value, size});
        for (int turns = 0; turns < 1000 && !call.is_done; turns++) {
            run_and_flush(NS_PER_MS);
        }
        assert_int_equal(call.request.outcome, NODE_OK);
        net_finish_call(&call);
    }
    settle();
}

static void write_mib(unsigned count)
{
    write_values(2 * count, MIB / 2);
}

/* True if the member's log continues that of the absent voter. */
static bool keeps(int member)
{
    return wal_first_index(scene.net->nodes[member].wal) <=
           wal_last_index(scene.net->nodes[scene.absent].wal) + 1;
}

static bool is_short(int member)
{
    return wal_sealed_bytes(scene.net->nodes[member].wal) <= NET_SEGMENT_BYTES;
}

static void assert_kept(void)
{
    assert_true(keeps(scene.leader));
    assert_true(keeps(scene.follower));
    assert_true(net_status(scene.net, scene.leader).log_kept_entries > 0);
}

static void assert_cut(void)
{
    assert_true(is_short(scene.leader));
    assert_true(is_short(scene.follower));
    assert_int_equal(net_status(scene.net, scene.leader).log_kept_entries, 0);
}

static void miss_mib(unsigned count)
{
    net_isolate(scene.net, scene.absent);
    write_mib(count);
}

static void test_nothing_is_kept_while_all_are_present(void **state)
{
    write_mib(10);
    assert_cut();
}

static void test_entries_are_consumed_only_when_no_voter_lacks_them(void **state)
{
    const int present[] = {scene.leader, scene.follower};
    miss_mib(1);
    for (size_t i = 0; i < 2; i++) {
        assert_true(node_consumed_index(scene.net->nodes[present[i]].node) <=
                    wal_last_index(scene.net->nodes[scene.absent].wal));
    }
    net_rejoin(scene.net, scene.absent);
    net_run(scene.net, NS_PER_S);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(node_consumed_index(scene.net->nodes[present[i]].node),
                         net_status(scene.net, scene.leader).applied_index);
    }
}

static void test_the_next_leader_brings_a_voter_up_to_date_from_its_log(void **state)
{
    miss_mib(10);
    assert_kept();
    assert_int_equal(net_hand_over(scene.net, scene.leader, scene.follower), NODE_OK);
    settle();
    net_rejoin(scene.net, scene.absent);
    net_run(scene.net, NS_PER_S);
    settle();
    assert_int_equal(net_status(scene.net, scene.absent).applied_index,
                     net_status(scene.net, scene.follower).applied_index);
    assert_cut();
}

static void test_a_follower_keeps_the_log_for_a_connected_voter_that_falls_behind(void **state)
{
    net_cut(scene.net, scene.leader, scene.absent);
    scene.net->nodes[scene.follower].node->options.trailing_logs = 2 * NODE_CHECKPOINT_ENTRIES + 10;
    write_values(2 * NODE_CHECKPOINT_ENTRIES, 1);
    scene.net->nodes[scene.follower].node->options.trailing_logs = 0;
    write_mib(10);
    assert_true(keeps(scene.follower));
}

static void assert_cut_by_segments(bool is_overdue)
{
    miss_mib(24);
    assert_kept();
    const struct wal *wal = scene.net->nodes[scene.leader].wal;
    scene.store_bytes = MIB;
    for (int turns = 0; turns < 100; turns++) {
        const uint64_t before = wal_sealed_bytes(wal);
        scene.net->now_ns += NS_PER_MS;
        if (is_overdue) {
            scene.net->nodes[scene.leader].node->compaction.at_ns = 0;
        }
        net_turn(scene.net, scene.leader);
        assert_true(before <= wal_sealed_bytes(wal) + (is_overdue ? 4 : 1) * NET_SEGMENT_BYTES);
    }
    assert_true(is_short(scene.leader));
}

static void test_a_log_that_is_no_longer_needed_goes_a_segment_at_a_time(void **state)
{
    assert_cut_by_segments(false);
}

static void test_an_overdue_compaction_goes_four_segments_at_a_time(void **state)
{
    assert_cut_by_segments(true);
}

static void test_nothing_is_kept_beside_a_small_store(void **state)
{
    scene.store_bytes = LARGE_BYTES - 1;
    miss_mib(10);
    assert_cut();
}

static void test_a_log_that_outgrows_the_store_is_cut_until_the_voter_returns(void **state)
{
    scene.store_bytes = 20 * MIB;
    miss_mib(10);
    assert_kept();
    write_mib(10);
    assert_cut();
    write_mib(10);
    assert_cut();
    net_connect(scene.net, scene.absent, scene.follower);
    net_cut(scene.net, scene.absent, scene.follower);
    write_mib(10);
    assert_false(is_short(scene.follower));
}

static void test_the_log_takes_at_most_half_of_the_free_space(void **state)
{
    scene.spare_bytes = 40 * MIB;
    miss_mib(10);
    assert_kept();
    write_mib(14);
    assert_cut();
}

static void test_the_log_gives_way_to_a_copy_of_the_store(void **state)
{
    scene.spare_bytes = scene.store_bytes + 18 * MIB;
    miss_mib(10);
    assert_kept();
    write_mib(14);
    assert_cut();
}

static void test_an_erasure_cuts_the_log_and_it_is_not_kept_again(void **state)
{
    miss_mib(10);
    struct node *leader = scene.net->nodes[scene.leader].node;
    for (int step = 0; step < 3; step++) {
        node_cut_through(leader, leader->applied_index, true);
    }
    assert_true(wal_first_index(leader->wal) > leader->applied_index);
    write_mib(10);
    assert_true(is_short(scene.leader));
    assert_true(keeps(scene.follower));
}

static void test_a_long_log_is_measured_and_cut_by_segments(void **state)
{
    miss_mib(14);
    struct wal *wal = scene.net->nodes[scene.leader].wal;
    uint64_t sealed = wal_sealed_bytes(wal);
    assert_int_equal(wal_bytes_after(wal, 0), sealed + NET_SEGMENT_BYTES);
    assert_int_equal(wal_bytes_after(wal, wal_last_index(wal)), 0);
    assert_int_equal(wal_index_of_oldest(wal, sealed), UINT64_MAX);
    uint64_t index = wal_index_of_oldest(wal, 2 * NET_SEGMENT_BYTES);
    assert_int_equal(wal_bytes_after(wal, index), sealed - NET_SEGMENT_BYTES);
    assert_int_equal(wal_compact(wal, index), 0);
    assert_int_equal(wal_sealed_bytes(wal), sealed - 2 * NET_SEGMENT_BYTES);
}

static void test_a_replicas_snapshot_holds_the_log_only_while_the_disk_has_room(void **state)
{
    struct node *leader = scene.net->nodes[scene.leader].node;
    struct net_call call;
    assert_int_equal(net_change(scene.net, scene.leader, &call, NODE_DEMOTE_MEMBER, scene.absent),
                     NODE_OK);
    miss_mib(10);
    assert_cut();
    net_rejoin(scene.net, scene.absent);
    settle();
    assert_true(net_status(scene.net, scene.leader).raft.members[scene.absent].needs_snapshot);
    node_hold_log(leader, scene.absent, leader->applied_index, true);
    scene.spare_bytes = 30 * MIB;
    write_mib(14);
    assert_false(is_short(scene.leader));
    write_mib(30);
    assert_int_equal(net_status(scene.net, scene.leader).raft.role, RAFT_LEADER);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    log_set_fd(open("/dev/null", O_WRONLY));
    const struct CMUnitTest tests[] = {
        TEST(test_nothing_is_kept_while_all_are_present),
        TEST(test_entries_are_consumed_only_when_no_voter_lacks_them),
        TEST(test_the_next_leader_brings_a_voter_up_to_date_from_its_log),
        TEST(test_a_follower_keeps_the_log_for_a_connected_voter_that_falls_behind),
        TEST(test_a_log_that_is_no_longer_needed_goes_a_segment_at_a_time),
        TEST(test_an_overdue_compaction_goes_four_segments_at_a_time),
        TEST(test_nothing_is_kept_beside_a_small_store),
        TEST(test_a_log_that_outgrows_the_store_is_cut_until_the_voter_returns),
        TEST(test_the_log_takes_at_most_half_of_the_free_space),
        TEST(test_the_log_gives_way_to_a_copy_of_the_store),
        TEST(test_an_erasure_cuts_the_log_and_it_is_not_kept_again),
        TEST(test_a_long_log_is_measured_and_cut_by_segments),
        TEST(test_a_replicas_snapshot_holds_the_log_only_while_the_disk_has_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
