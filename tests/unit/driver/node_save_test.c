/* Commits of the log beside the node's turns, and a disk that hangs. */
#include "node_testing.h"

#include <fcntl.h>

enum { CALLS = 20 };

struct disk {
    struct log_writer writer;
    struct wal_write *write;
    bool is_hanging;
};

static struct disk disks[NET_MEMBERS];
static const struct fs_ops *plain_ops;
static bool is_beside;
static unsigned waits; /* times that a turn has waited for the disk without a limit */

static int counted_sync(struct fs *fs, struct fs_file *file)
{
    waits += !is_beside;
    return plain_ops->sync(fs, file);
}

static void begin_write(struct log_writer *writer, struct wal_write *write)
{
    ((struct disk *)(void *)writer)->write = write;
}

static bool await_write(struct log_writer *writer, uint64_t wait_ns)
{
    struct disk *disk = (struct disk *)(void *)writer;
    if (disk->is_hanging && wait_ns != UINT64_MAX) {
        return false;
    }
    is_beside = wait_ns != UINT64_MAX;
    wal_run_write(disk->write);
    is_beside = false;
    return true;
}

static struct net *create(void)
{
    struct net *net = net_create();
    for (int i = 0; i < NET_MEMBERS; i++) {
        disks[i] = (struct disk){.writer = {begin_write, await_write}};
        net_stop_node(net, i);
        net->nodes[i].log_writer = &disks[i].writer;
        net->nodes[i].snapshot_interval_ns = 10 * NS_PER_S;
        net_start_node(net, i);
    }
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_rejoin(net, i);
    }
    return net;
}

static void write_some(struct net *net, int member, struct net_call *calls)
{
    for (int i = 0; i < CALLS; i++) {
        net_call(net, member, &calls[i], "x");
    }
}

static void expect_answers(struct net *net, struct net_call *calls)
{
    for (int wait = 0; wait < 5000 && !calls[CALLS - 1].is_done; wait++) {
        net_run(net, NS_PER_MS);
    }
    for (int i = 0; i < CALLS; i++) {
        assert_true(calls[i].is_done);
        assert_int_equal(calls[i].request.outcome, NODE_OK);
        net_finish_call(&calls[i]);
    }
}

static void test_a_slow_disk_of_the_leader_delays_answers_but_no_heartbeat(void **state)
{
    struct net *net = create();
    struct net_call calls[CALLS];
    int leader = net_await_leader(net);
    raft_term term = net_status(net, leader).raft.term;
    disks[leader].is_hanging = true;
    write_some(net, leader, calls);
    net_run(net, 400 * NS_PER_MS); /* less than an election timeout */
    assert_false(calls[0].is_done);
    disks[leader].is_hanging = false;
    expect_answers(net, calls);
    net_run(net, 600 * NS_PER_MS);
    assert_int_equal(net_await_leader(net), leader);
    assert_int_equal(net_status(net, leader).raft.term, term);
    net_destroy(net);
}

static void test_a_follower_acknowledges_nothing_that_is_still_being_written(void **state)
{
    struct net *net = create();
    struct net_call calls[CALLS];
    int leader = net_await_leader(net);
    int slow = (leader + 1) % NET_MEMBERS;
    net_run(net, 200 * NS_PER_MS);
    raft_index before = net_status(net, leader).raft.members[slow].match_index;
    disks[slow].is_hanging = true;
    write_some(net, leader, calls);
    expect_answers(net, calls); /* by the other two */
    net_run(net, 100 * NS_PER_MS);
    struct node_status status = net_status(net, leader);
    assert_true(status.raft.commit_index >= before + CALLS);
    assert_int_equal(status.raft.members[slow].match_index, before);
    assert_true(net_status(net, slow).applied_index <= before);
    disks[slow].is_hanging = false;
    net_run(net, 300 * NS_PER_MS);
    assert_true(net_status(net, leader).raft.members[slow].match_index >= before + CALLS);
    assert_true(net_status(net, slow).applied_index >= before + CALLS);
    net_destroy(net);
}

static void test_a_leader_whose_disk_hangs_is_replaced_and_says_nothing_new(void **state)
{
    struct net *net = create();
    struct net_call calls[CALLS];
    int leader = net_await_leader(net);
    disks[leader].is_hanging = true;
    uint64_t since_ns = net->now_ns;
    write_some(net, leader, calls);
    int next = leader;
    for (int wait = 0; wait < 5000 && next == leader; wait++) {
        net_run(net, NS_PER_MS);
        for (int i = 0; i < NET_MEMBERS; i++) {
            bool leads = i != leader && net_status(net, i).raft.role == RAFT_LEADER;
            next = leads ? i : next;
        }
    }
    assert_int_not_equal(next, leader);
    assert_true(net->now_ns - since_ns < 650 * NS_PER_MS); /* it was asked, not missed */
    net_run(net, 1000 * NS_PER_MS);
    assert_true(net_status(net, leader).taken_ns <= since_ns + NS_PER_MS);
    disks[leader].is_hanging = false;
    expect_answers(net, calls);
    net_run(net, 500 * NS_PER_MS);
    assert_true(net_status(net, leader).is_ready);
    net_destroy(net);
}

static uint64_t take_sequence(struct net_call *send)
{
    assert_true(send->is_done);
    assert_int_equal(send->request.outcome, NODE_OK);
    assert_false(send->request.result.deduplicated);
    const uint64_t sequence = send->request.result.sequence;
    net_finish_call(send);
    return sequence;
}

/* The leader's streams stay open, so nothing tells a follower that no response will come. */
static void forward_to_a_hanging_leader(int offset, bool is_proposed)
{
    struct net *net = create();
    struct net_call calls[CALLS], first, second;
    int leader = net_await_leader(net);
    int follower = (leader + offset) % NET_MEMBERS;
    net_create_channel(net, leader);
    disks[leader].is_hanging = true;
    write_some(net, leader, calls);
    net_hold(net, follower, leader, !is_proposed);
    net_send_message(net, follower, &first, "one");
    for (int wait = 0; wait < 5000 && net_status(net, follower).raft.leader == leader; wait++) {
        net_run(net, NS_PER_MS);
    }
    net_send_message(net, follower, &second, "two");
    net_run(net, 300 * NS_PER_MS);
    assert_int_equal(take_sequence(&first), 1);
    assert_int_equal(take_sequence(&second), 2);

    disks[leader].is_hanging = false;
    net_hold(net, follower, leader, false);
    expect_answers(net, calls);
    net_run(net, 500 * NS_PER_MS);
    net_send_message(net, leader, &first, "three");
    net_run(net, 100 * NS_PER_MS);
    assert_int_equal(take_sequence(&first), 3);
    net_destroy(net);
}

static void test_a_forwarded_message_does_not_wait_for_a_former_leaders_disk(void **state)
{
    for (int offset = 1; offset < NET_MEMBERS; offset++) {
        forward_to_a_hanging_leader(offset, true);
        forward_to_a_hanging_leader(offset, false);
    }
}

static void send_as(struct net *net, int member, uint32_t owner, struct net_call *call,
                    const char *client_message_id)
{
    net_send_message(net, member, call, client_message_id);
    call->request.charge = (struct node_charge){.owner = owner, .estimate = 1};
    call->request.may_repeat = client_message_id[0] != '\0';
}

static void expect_unknown(struct net_call *call)
{
    assert_true(call->is_done);
    assert_int_equal(call->request.outcome, NODE_COMMIT_UNKNOWN);
    net_finish_call(call);
}

static void test_a_stranded_send_without_an_id_holds_only_its_owner(void **state)
{
    for (int offset = 1; offset < NET_MEMBERS; offset++) {
        struct net *net = create();
        struct net_call calls[CALLS], ownerless, without_id, own[2], other[2];
        int leader = net_await_leader(net);
        int follower = (leader + offset) % NET_MEMBERS;
        net_create_channel(net, leader);
        disks[leader].is_hanging = true;
        write_some(net, leader, calls);
        net_hold(net, follower, leader, true);
        net_call(net, follower, &ownerless, "y");
        send_as(net, follower, 7, &without_id, "");
        send_as(net, follower, 7, &own[0], "own 0");
        send_as(net, follower, 8, &other[0], "other 0");
        for (int wait = 0; wait < 5000 && net_status(net, follower).raft.leader == leader; wait++) {
            net_run(net, NS_PER_MS);
        }
        send_as(net, follower, 7, &own[1], "own 1");
        send_as(net, follower, 8, &other[1], "other 1");
        struct net_call elsewhere;
        net_call(net, NET_MEMBERS - leader - follower, &elsewhere, "z");
        net_run(net, 300 * NS_PER_MS);
        assert_int_equal(take_sequence(&other[0]), 1);
        assert_int_equal(take_sequence(&other[1]), 2);
        assert_true(elsewhere.is_done);
        net_finish_call(&elsewhere);
        assert_false(without_id.is_done || own[0].is_done || own[1].is_done);
        net_run(net, 1900 * NS_PER_MS);
        expect_unknown(&ownerless);
        expect_unknown(&without_id);
        assert_int_equal(take_sequence(&own[0]), 3);
        assert_int_equal(take_sequence(&own[1]), 4);

        disks[leader].is_hanging = false;
        net_hold(net, follower, leader, false);
        expect_answers(net, calls);
        net_destroy(net);
    }
}

static void strand_before_a_stored_message(enum message_kind kind)
{
    struct net *net = create();
    struct net_call calls[CALLS], refused, send, setting;
    int leader = net_await_leader(net);
    int follower = (leader + 1) % NET_MEMBERS;
    net_create_channel(net, leader);
    disks[leader].is_hanging = true;
    write_some(net, leader, calls);
    const struct command elsewhere = {.kind = COMMAND_SEND_MESSAGE,
                                      .channel_id = bytes_of_text("missing"),
                                      .message_kind = kind,
                                      .target_sequence = 1,
                                      .client_message_id = bytes_of_text("zero")};
    net_call_command(net, follower, &refused, &elsewhere);
    net_send_message(net, follower, &send, "one");
    net_call(net, follower, &setting, "y");
    refused.request.may_repeat = setting.request.may_repeat = true;
    refused.request.charge = send.request.charge = setting.request.charge =
        (struct node_charge){.owner = 7, .estimate = 1};
    net_run(net, 1500 * NS_PER_MS);
    assert_int_equal(take_sequence(&send), 1);
    assert_false(refused.is_done || setting.is_done);
    const raft_index last_index = net_status(net, follower).raft.last_index;
    net_run(net, 1500 * NS_PER_MS);
    expect_unknown(&refused);
    expect_unknown(&setting);
    assert_int_equal(net_status(net, follower).raft.last_index, last_index);

    disks[leader].is_hanging = false;
    expect_answers(net, calls);
    net_destroy(net);
}

static void test_a_command_whose_repetition_could_undo_a_later_one_is_not_repeated(void **state)
{
    strand_before_a_stored_message(MESSAGE_PLAIN);
    strand_before_a_stored_message(MESSAGE_REACTION);
}

/* The follower cannot apply the first attempt before the second one is refused. */
static void repeat_into_a_deleted_channel(bool catches_up)
{
    struct net *net = create();
    struct net_call calls[CALLS], send, deletion;
    int leader = net_await_leader(net);
    int follower = (leader + 1) % NET_MEMBERS;
    int next = (leader + 2) % NET_MEMBERS;
    net_create_channel(net, leader);
    disks[follower].is_hanging = true;
    write_some(net, leader, calls);
    expect_answers(net, calls);
    net_hold(net, leader, follower, true);
    net_send_message(net, follower, &send, "one");
    net_run(net, 20 * NS_PER_MS);
    const struct command command = {.kind = COMMAND_DELETE_CHANNEL,
                                    .channel_id = bytes_of_text("c")};
    net_call_command(net, leader, &deletion, &command);
    net_run(net, 20 * NS_PER_MS);
    assert_true(deletion.is_done);
    assert_int_equal(deletion.request.result.outcome, COMMAND_OK);
    net_finish_call(&deletion);
    assert_int_equal(net_hand_over(net, leader, next), NODE_OK);
    net_run(net, catches_up ? 300 * NS_PER_MS : NODE_REQUEST_MAX_NS + NS_PER_S);
    disks[follower].is_hanging = false;
    net_run(net, 300 * NS_PER_MS);
    if (catches_up) {
        assert_int_equal(take_sequence(&send), 1);
    } else {
        expect_unknown(&send);
    }
    net_hold(net, leader, follower, false);
    net_destroy(net);
}

static void test_a_stored_message_is_not_reported_as_refused_by_its_repetition(void **state)
{
    repeat_into_a_deleted_channel(true);
    repeat_into_a_deleted_channel(false);
}

/* An inline write does not pass through `disks`, so it is not held up. */
static bool writes_inline(struct net *net, int leader)
{
    struct net_call call;
    disks[leader].is_hanging = true;
    net_call(net, leader, &call, "x");
    net_run(net, 10 * NS_PER_MS);
    const bool is_inline = !wal_is_writing(net->nodes[leader].wal);
    disks[leader].is_hanging = false;
    net_run(net, 50 * NS_PER_MS);
    assert_true(call.is_done);
    net_finish_call(&call);
    return is_inline;
}

static void test_after_a_stall_no_commit_is_written_inline_for_a_minute(void **state)
{
    struct net *net = create();
    struct net_call calls[CALLS];
    int leader = net_await_leader(net);
    net_run(net, 200 * NS_PER_MS);
    assert_true(writes_inline(net, leader));
    disks[leader].is_hanging = true;
    write_some(net, leader, calls);
    net_run(net, 200 * NS_PER_MS);
    disks[leader].is_hanging = false;
    expect_answers(net, calls);
    assert_false(writes_inline(net, leader));
    net_run(net, 55 * NS_PER_S);
    assert_false(writes_inline(net, leader));
    net_run(net, 6 * NS_PER_S);
    assert_true(writes_inline(net, leader));
    net_destroy(net);
}

/* Few large entries, new segments, their spares, the cut of the log and the mark of its end. */
static void test_under_load_no_turn_waits_for_the_disk(void **state)
{
    static const uint8_t value[256 << 10];
    struct net *net = create();
    int leader = net_await_leader(net);
    struct net_node *node = &net->nodes[leader];
    net_run(net, 200 * NS_PER_MS);
    struct fs *fs = fs_memory_fs(node->memory);
    plain_ops = fs->ops;
    struct fs_ops ops = *plain_ops;
    ops.sync = counted_sync;
    fs->ops = &ops;
    for (size_t bytes = 0; bytes < 2 * NET_SEGMENT_BYTES; bytes += sizeof(value)) {
        struct net_call call;
        net_call_bytes(net, leader, &call, (struct bytes){value, sizeof(value)});
        net_run(net, 60 * NS_PER_MS);
        assert_int_equal(call.request.outcome, NODE_OK);
        net_finish_call(&call);
    }
    assert_int_equal(chat_flush(node->chat, CHAT_FLUSH_NOW, net->now_ns), 0);
    net_run(net, 11 * NS_PER_S);
    assert_true(wal_first_index(node->wal) > 1);
    assert_true(wal_is_marked(node->wal));
    assert_int_equal(waits, 0);
    fs->ops = plain_ops;
    net_destroy(net);
}

static struct node_job *spare_job; /* the one that was ordered last, until it runs */

static void take_job(void *context, struct node_job *job)
{
    assert_int_equal(job->kind, NODE_JOB_SPARE);
    assert_null(spare_job);
    spare_job = job;
}

static void run_spare_job(struct net *net, struct node *node)
{
    assert_non_null(spare_job);
    struct node_job *job = spare_job;
    spare_job = NULL;
    job->rc = wal_make_spare(&job->spare);
    node_post_job(node, job);
    net_run(net, NS_PER_MS);
}

static void test_under_load_the_log_has_a_spare_as_soon_as_it_begins_a_segment(void **state)
{
    static const uint8_t value[256 << 10];
    struct net *net = create();
    int leader = net_await_leader(net);
    struct net_node *node = &net->nodes[leader];
    net_run(net, 200 * NS_PER_MS);
    node->node->options.submit_job = take_job;
    struct net_call calls[CALLS];
    write_some(net, leader, calls);
    net_run(net, 60 * NS_PER_MS);
    for (int i = 0; i < CALLS; i++) {
        net_finish_call(&calls[i]);
    }
    assert_null(spare_job); /* small commits need no second one */
    for (size_t bytes = 0; bytes < 3 * NET_SEGMENT_BYTES; bytes += sizeof(value)) {
        struct net_call call;
        net_call_bytes(net, leader, &call, (struct bytes){value, sizeof(value)});
        net_run(net, 60 * NS_PER_MS);
        assert_int_equal(call.request.outcome, NODE_OK);
        net_finish_call(&call);
        assert_false(wal_lacks_spare(node->wal));
        if (spare_job != NULL) {
            run_spare_job(net, node->node);
        }
    }
    net_destroy(net);
}

static void test_a_cut_that_waited_for_a_follower_is_made_without_further_writes(void **state)
{
    static const uint8_t value[256 << 10];
    struct net *net = create();
    int leader = net_await_leader(net);
    int slow = (leader + 1) % NET_MEMBERS;
    struct net_node *node = &net->nodes[leader];
    node->node->options.snapshot_threshold = 5;
    net_run(net, 200 * NS_PER_MS);
    net_hold(net, slow, leader, true);
    for (size_t bytes = 0; bytes < 2 * NET_SEGMENT_BYTES; bytes += sizeof(value)) {
        struct net_call call;
        net_call_bytes(net, leader, &call, (struct bytes){value, sizeof(value)});
        net_run(net, 60 * NS_PER_MS);
        assert_int_equal(call.request.outcome, NODE_OK);
        net_finish_call(&call);
    }
    assert_int_equal(chat_flush(node->chat, CHAT_FLUSH_NOW, net->now_ns), 0);
    net_run(net, 11 * NS_PER_S);
    assert_int_equal(wal_first_index(node->wal), 1);
    net_hold(net, slow, leader, false);
    net_run(net, 21 * NS_PER_S);
    assert_true(wal_first_index(node->wal) > 1);
    net_destroy(net);
}

int main(void)
{
    log_init(false, LOG_LEVEL_ERROR);
    log_set_fd(open("/dev/null", O_WRONLY));
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_slow_disk_of_the_leader_delays_answers_but_no_heartbeat),
        cmocka_unit_test(test_a_follower_acknowledges_nothing_that_is_still_being_written),
        cmocka_unit_test(test_a_leader_whose_disk_hangs_is_replaced_and_says_nothing_new),
        cmocka_unit_test(test_a_forwarded_message_does_not_wait_for_a_former_leaders_disk),
        cmocka_unit_test(test_a_command_whose_repetition_could_undo_a_later_one_is_not_repeated),
        cmocka_unit_test(test_a_stored_message_is_not_reported_as_refused_by_its_repetition),
        cmocka_unit_test(test_a_stranded_send_without_an_id_holds_only_its_owner),
        cmocka_unit_test(test_after_a_stall_no_commit_is_written_inline_for_a_minute),
        cmocka_unit_test(test_under_load_no_turn_waits_for_the_disk),
        cmocka_unit_test(test_under_load_the_log_has_a_spare_as_soon_as_it_begins_a_segment),
        cmocka_unit_test(test_a_cut_that_waited_for_a_follower_is_made_without_further_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
