/* When a snapshot is sent again, and by whom. The test plays the other end of the transfer and the
 * thread that runs jobs. */
#include "node_testing.h"

#include <fcntl.h>

enum { CHUNKS = 100, BYTES = CHUNKS * SNAPSHOT_CHUNK_BYTES };
#define STEP_NS (100 * NS_PER_MS)
#define NEVER UINT64_MAX

static struct scene {
    struct net *net;
    struct node *leader;
    raft_member peer;
    struct transport_ops ops;
    struct node_job *making; /* NULL: no snapshot is being created */
    uint64_t epoch;          /* of the open transfer; 0: none */
    bool is_closed;          /* by its sender */
    unsigned refusals;       /* offers and transfers that the receiver has ended */
    unsigned discards;       /* jobs that remove what has arrived */
    raft_index offered_index;
} scene;

static int open_transfer(struct transport *transport, raft_member to, uint64_t epoch,
                         raft_term term, struct bytes manifest)
{
    scene.epoch = epoch;
    return 0;
}

static void close_transfer(struct transport *transport, raft_member to, uint64_t epoch)
{
    scene.is_closed = true;
}

static void take_answer(struct transport *transport, raft_member from, uint64_t epoch,
                        const struct peer_snapshot_answer *answer)
{
    scene.refusals += answer->is_over;
}

static void take_job(void *context, struct node_job *job)
{
    scene.discards += job->kind == NODE_JOB_DISCARD;
    if (job->kind == NODE_JOB_MAKE) {
        scene.making = job;
    } else {
        node_job_destroy(job);
    }
}

static int begin(void **state)
{
    scene = (struct scene){.net = net_create(), .ops = net_ops};
    int leader = net_await_leader(scene.net);
    net_run(scene.net, STEP_NS);
    scene.leader = scene.net->nodes[leader].node;
    scene.peer = (leader + 1) % NET_MEMBERS;
    scene.ops.snapshot_open = open_transfer;
    scene.ops.snapshot_close = close_transfer;
    scene.ops.snapshot_answer = take_answer;
    scene.net->nodes[leader].transport.ops = &scene.ops;
    scene.leader->options.submit_job = take_job;
    return 0;
}

static int end(void **state)
{
    node_job_destroy(scene.making);
    net_destroy(scene.net);
    return 0;
}

/* Returns the milliseconds until the leader opens a transfer or creates a snapshot. */
static uint64_t await_attempt(void)
{
    for (uint64_t waited_ns = 0; waited_ns <= 70 * NS_PER_S; waited_ns += STEP_NS) {
        scene.leader->core.snapshot_wanted = 1u << scene.peer;
        node_snapshots_turn(scene.leader);
        if (scene.epoch != 0 || scene.making != NULL) {
            return waited_ns / NS_PER_MS;
        }
        net_run(scene.net, STEP_NS);
    }
    return NEVER;
}

static void finish_making(int rc)
{
    struct node_job *job = scene.making;
    assert_non_null(job);
    scene.making = NULL;
    job->rc = rc;
    job->make.chunk_count = CHUNKS;
    job->make.bytes = BYTES;
    node_snapshot_job_done(scene.leader, job);
}

static void await_first_transfer(void)
{
    assert_int_equal(await_attempt(), 0);
    finish_making(0);
    assert_int_equal(await_attempt(), 0);
}

/* The peer asks for the chunks from `first` to `last`; then the transfer ends. */
static void transfer(uint32_t first, uint32_t last, enum peer_snapshot_end how)
{
    assert_int_not_equal(scene.epoch, 0);
    struct peer_event event = {.peer = scene.peer, .epoch = scene.epoch};
    scene.epoch = 0;
    for (uint32_t chunk = first; chunk <= last; chunk++) {
        event.snapshot_ready.chunk = chunk;
        node_snapshot_wants_chunk(scene.leader, &event);
    }
    memset(&event.snapshot_ended, 0, sizeof(event.snapshot_ended));
    event.snapshot_ended.end = how;
    node_snapshot_sending_ended(scene.leader, &event);
}

static void reconnect_peer(unsigned format)
{
    net_set_format(scene.net, scene.peer, format);
    net_run(scene.net, NS_PER_MS);
}

static void test_a_snapshot_that_fails_at_its_end_is_sent_ever_more_rarely(void **state)
{
    static const uint64_t pauses_ms[] = {500, 1000, 2000, 4000, 8000, 16000, 32000, 60000, 60000};
    await_first_transfer();
    for (size_t i = 0; i < sizeof(pauses_ms) / sizeof(pauses_ms[0]); i++) {
        transfer(0, CHUNKS, PEER_SNAPSHOT_BROKEN);
        assert_int_equal(await_attempt(), pauses_ms[i]);
    }
    transfer(0, CHUNKS, PEER_SNAPSHOT_DONE);
    assert_int_equal(await_attempt(), 0);
    transfer(0, CHUNKS, PEER_SNAPSHOT_BROKEN);
    assert_int_equal(await_attempt(), 500);
}

static void test_a_peer_whose_disk_fills_halfway_is_tried_ever_more_rarely(void **state)
{
    await_first_transfer();
    for (uint64_t pause_ms = 5000; pause_ms <= 40000; pause_ms *= 2) {
        transfer(0, CHUNKS / 2, PEER_SNAPSHOT_REFUSED);
        assert_int_equal(await_attempt(), pause_ms);
    }
}

static void test_a_transfer_that_makes_progress_is_resumed_without_backoff(void **state)
{
    await_first_transfer();
    for (uint32_t chunk = 0; chunk < CHUNKS; chunk += 10) {
        transfer(chunk, chunk + 10, PEER_SNAPSHOT_BROKEN);
        assert_int_equal(await_attempt(), 500);
    }
}

static void test_a_peer_that_connects_again_ends_the_backoff(void **state)
{
    await_first_transfer();
    for (int i = 0; i < 4; i++) {
        transfer(0, CHUNKS, PEER_SNAPSHOT_REFUSED);
        assert_int_not_equal(await_attempt(), NEVER);
    }
    transfer(0, CHUNKS, PEER_SNAPSHOT_REFUSED);
    reconnect_peer(COMMAND_FORMAT_VERSION);
    assert_in_range(await_attempt(), 0, 500);
}

static void test_a_snapshot_that_cannot_be_created_is_tried_ever_more_rarely(void **state)
{
    assert_int_equal(await_attempt(), 0);
    for (uint64_t pause_ms = 5000; pause_ms <= 40000; pause_ms *= 2) {
        finish_making(ERR_NO_SPACE);
        assert_int_equal(await_attempt(), pause_ms);
    }
}

static void test_a_peer_that_cannot_read_the_store_gets_no_snapshot_until_it_can(void **state)
{
    reconnect_peer(COMMAND_FORMAT_FLOOR);
    assert_int_equal(await_attempt(), NEVER);
    reconnect_peer(COMMAND_FORMAT_VERSION);
    await_first_transfer();
}

/* ---- a change of leader ---- */

static raft_member hand_over(void)
{
    raft_member next = (scene.peer + 1) % NET_MEMBERS;
    assert_int_equal(net_hand_over(scene.net, scene.leader->self, next), NODE_OK);
    net_run(scene.net, STEP_NS);
    return next;
}

static void test_a_small_transfer_ends_with_the_leadership(void **state)
{
    scene.leader->options.large_store_bytes = BYTES + 1;
    await_first_transfer();
    hand_over();
    assert_true(scene.is_closed);
}

static void test_a_large_transfer_outlasts_the_leadership_unless_its_store_is_suspect(void **state)
{
    scene.leader->options.large_store_bytes = BYTES;
    await_first_transfer();
    hand_over();
    assert_false(scene.is_closed);
    node_set_damaged(scene.leader);
    node_snapshots_turn(scene.leader);
    assert_true(scene.is_closed);
}

static void test_a_large_snapshot_is_offered_often_while_the_peer_is_busy(void **state)
{
    scene.leader->options.large_store_bytes = BYTES;
    await_first_transfer();
    for (int i = 0; i < 6; i++) {
        transfer(1, 0, PEER_SNAPSHOT_BROKEN);
        assert_in_range(await_attempt(), 500, NODE_SNAPSHOT_YIELD_NS / NS_PER_MS);
    }
}

/* Returns the node that the peer receives from after the offer. */
static raft_member offer(raft_member from)
{
    static uint64_t checksums[CHUNKS];
    struct node *peer = scene.net->nodes[scene.peer].node;
    const struct wal_hard_state *hard_state = wal_hard_state(peer->wal);
    struct snapshot_manifest manifest = {.index = scene.offered_index,
                                         .term = 1,
                                         .size = BYTES,
                                         .chunk_count = CHUNKS,
                                         .checksums = checksums};
    memcpy(manifest.cluster_id, hard_state->cluster_id, CLUSTER_ID_BYTES);
    struct net_event *made = net_make_event(PEER_EVENT_SNAPSHOT_OFFER, from, 1);
    snapshot_manifest_encode(&manifest, &made->wire);
    made->event.snapshot_offer.term = hard_state->term;
    made->event.snapshot_offer.manifest = buf_bytes(&made->wire);
    node_snapshot_offered(peer, &made->event);
    return peer->snapshots.receiving.from;
}

/* The peer begins to receive a large snapshot that is that far ahead of its log. */
static struct net_node *begin_receiving(raft_index ahead)
{
    struct net_node *peer = &scene.net->nodes[scene.peer];
    peer->transport.ops = &scene.ops;
    peer->node->options.submit_job = take_job;
    peer->node->options.large_store_bytes = BYTES;
    scene.offered_index = wal_last_index(scene.leader->wal) + ahead;
    assert_int_equal(offer(scene.leader->self), scene.leader->self);
    return peer;
}

static void test_the_new_leader_waits_for_a_large_transfer_until_that_stalls(void **state)
{
    struct net_node *peer = begin_receiving(1000);
    raft_member former = scene.leader->self;
    raft_member next = hand_over();
    for (unsigned i = 1; i <= 3; i++) {
        node_snapshot_chunk_came(peer->node,
                                 &net_make_event(PEER_EVENT_SNAPSHOT_CHUNK, former, 1)->event);
        net_run(scene.net, NODE_SNAPSHOT_YIELD_NS / 2);
        assert_int_equal(offer(next), former);
        assert_int_equal(scene.refusals, i);
    }
    net_run(scene.net, NODE_SNAPSHOT_YIELD_NS);
    assert_int_equal(offer(next), next);
}

/* The new leader's first entry stands for a log that it has kept. */
static void test_a_large_transfer_ends_when_the_log_has_caught_up(void **state)
{
    struct net_node *peer = begin_receiving(1);
    net_run(scene.net, STEP_NS);
    assert_int_equal(scene.discards, 0);
    hand_over();
    assert_false(peer->node->snapshots.receiving.is_active);
    assert_int_equal(scene.refusals, 1);
    assert_int_equal(scene.discards, 1);
}

static void test_a_large_partial_file_is_removed_when_the_log_has_caught_up(void **state)
{
    struct net_node *peer = begin_receiving(1);
    node_snapshot_receiving_lost(peer->node,
                                 &(struct peer_event){.peer = scene.leader->self, .epoch = 1});
    net_run(scene.net, STEP_NS);
    assert_int_equal(scene.discards, 0);
    hand_over();
    assert_int_equal(scene.refusals, 0);
    assert_int_equal(scene.discards, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    log_set_fd(open("/dev/null", O_WRONLY));
    const struct CMUnitTest tests[] = {
        TEST(test_a_snapshot_that_fails_at_its_end_is_sent_ever_more_rarely),
        TEST(test_a_peer_whose_disk_fills_halfway_is_tried_ever_more_rarely),
        TEST(test_a_transfer_that_makes_progress_is_resumed_without_backoff),
        TEST(test_a_peer_that_connects_again_ends_the_backoff),
        TEST(test_a_snapshot_that_cannot_be_created_is_tried_ever_more_rarely),
        TEST(test_a_peer_that_cannot_read_the_store_gets_no_snapshot_until_it_can),
        TEST(test_a_small_transfer_ends_with_the_leadership),
        TEST(test_a_large_transfer_outlasts_the_leadership_unless_its_store_is_suspect),
        TEST(test_a_large_snapshot_is_offered_often_while_the_peer_is_busy),
        TEST(test_the_new_leader_waits_for_a_large_transfer_until_that_stalls),
        TEST(test_a_large_transfer_ends_when_the_log_has_caught_up),
        TEST(test_a_large_partial_file_is_removed_when_the_log_has_caught_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
