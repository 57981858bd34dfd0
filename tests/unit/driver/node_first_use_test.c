/* Which command may be the first of its format. A batch stands for a newer format: it has 2, and
 * these clusters start with 1. */
#include "node_testing.h"

#include "chat/cluster/finalize.h"

static const struct command create = {.kind = COMMAND_CREATE_CHANNEL, .channel_id = {"c", 1}};

static struct net *begin(int *leader)
{
    struct net *net = net_create();
    for (int i = 0; i < NET_MEMBERS; i++) {
        net->nodes[i].node->options.tries_first_use = true;
    }
    *leader = net_await_leader(net);
    net_run(net, 100 * NS_PER_MS);
    return net;
}

static void assert_used_format(struct net *net, unsigned format)
{
    for (int i = 0; i < NET_MEMBERS; i++) {
        assert_int_equal(net_status(net, i).used_format, format);
    }
}

static void assert_result(struct net_call *call, enum command_outcome outcome)
{
    net_finish_call(call);
    assert_int_equal(call->request.outcome, NODE_OK);
    assert_int_equal(call->request.result.outcome, outcome);
}

static void test_a_refused_command_does_not_raise_the_format(void **state)
{
    int leader;
    struct net_call call;
    struct net *net = begin(&leader);
    for (int i = 0; i < NET_MEMBERS; i++) {
        net_send_batch(net, i, &call, "m", 2);
        net_run(net, 100 * NS_PER_MS);
        assert_result(&call, COMMAND_CHANNEL_NOT_FOUND);
        assert_int_equal(call.request.result.kind, COMMAND_SEND_MESSAGES);
    }
    assert_used_format(net, 1);
    net_run(net, NODE_FORECAST_NS);
    assert_null(net->nodes[leader].node->first_use.forecast);
    net_destroy(net);
}

static void test_commands_that_are_proposed_together_keep_their_order(void **state)
{
    int leader;
    struct net_call calls[4];
    struct net *net = begin(&leader);
    net_send_batch(net, leader, &calls[0], "early", 2);
    net_call_command(net, leader, &calls[1], &create);
    net_send_batch(net, leader, &calls[2], "m", 2);
    net_send_message(net, leader, &calls[3], "last");
    net_run(net, 100 * NS_PER_MS);
    assert_result(&calls[0], COMMAND_CHANNEL_NOT_FOUND);
    for (int i = 1; i < 4; i++) {
        assert_result(&calls[i], COMMAND_OK);
        assert_int_equal(calls[i].order, calls[i - 1].order + 1);
    }
    assert_int_equal(calls[3].request.result.sequence, 3);
    assert_used_format(net, 2);
    net_destroy(net);
}

static void test_a_deposed_leader_does_not_refuse_by_its_outdated_state(void **state)
{
    int leader;
    struct net_call call;
    struct net *net = begin(&leader);
    net_isolate(net, leader);
    net_send_batch(net, leader, &call, "m", 2);
    net_run(net, 2 * NS_PER_S);
    assert_false(call.is_done);
    const int next = net_await_leader(net);
    assert_int_not_equal(next, leader);
    net_create_channel(net, next);
    net_rejoin(net, leader);
    net_run(net, NS_PER_S);
    assert_result(&call, COMMAND_OK);
    assert_used_format(net, 2);
    net_destroy(net);
}

/* These nodes never flush, so a forecast has the whole log to apply. */
static void test_a_long_log_is_applied_over_several_iterations(void **state)
{
    enum { CALLS = 512 };
    static struct net_call calls[CALLS];
    int leader;
    struct net *net = begin(&leader);
    for (unsigned sent = 0; sent <= NODE_FORECAST_WEIGHT_MAX; sent += CALLS) {
        for (size_t i = 0; i < CALLS; i++) {
            net_call(net, leader, &calls[i], "v");
        }
        net_run(net, 100 * NS_PER_MS);
        for (size_t i = 0; i < CALLS; i++) {
            assert_result(&calls[i], COMMAND_OK);
        }
    }
    net_create_channel(net, leader);
    const uint64_t last = wal_last_index(net->nodes[leader].wal);
    net_send_batch(net, leader, &calls[0], "m", 2);
    net_turn(net, leader);
    assert_int_equal(wal_last_index(net->nodes[leader].wal), last);
    net_run(net, 100 * NS_PER_MS);
    assert_result(&calls[0], COMMAND_OK);
    net_destroy(net);
}

static void finalize(struct net *net, int leader, unsigned format, struct net_call *call)
{
    struct buf encoded = {0};
    struct command command;
    finalize_encode_command(format, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    net_call_command(net, leader, call, &command);
    net_run(net, 100 * NS_PER_MS);
    net_finish_call(call);
    buf_finish(&encoded);
}

static void test_a_leader_obeys_its_own_limit(void **state)
{
    int leader;
    struct net_call call;
    struct net *net = begin(&leader);
    net->nodes[leader].node->options.max_format = 11;
    finalize(net, leader, 12, &call);
    assert_int_equal(call.request.outcome, NODE_FORMAT_TOO_NEW);
    assert_int_equal(call.request.lagging, leader);
    finalize(net, leader, 11, &call);
    assert_int_equal(call.request.outcome, NODE_OK);
    assert_used_format(net, 11);
    net_destroy(net);
}

static void test_a_new_cluster_finalizes_before_the_commands_that_wait_for_it(void **state)
{
    struct net_call calls[NET_MEMBERS];
    struct net *net = net_create();
    for (int i = 0; i < NET_MEMBERS; i++) {
        net->nodes[i].node->options.starts_finalized = true;
        net->nodes[i].node->formats.file.native_format = COMMAND_FORMAT_VERSION;
        net_call(net, i, &calls[i], "v");
    }
    const int leader = net_await_leader(net);
    net_run(net, 200 * NS_PER_MS);
    for (int i = 0; i < NET_MEMBERS; i++) {
        assert_result(&calls[i], COMMAND_OK);
    }
    char values[64];
    net_log_text(net, leader, values, sizeof(values));
    assert_string_equal(values, "\14 v v v");
    assert_used_format(net, COMMAND_FORMAT_VERSION);
    net_destroy(net);
}

static void test_a_node_that_mistakes_an_old_cluster_for_a_new_one_does_not_finalize(void **state)
{
    int leader;
    struct net *net = begin(&leader);
    net_create_channel(net, leader);
    struct node *node = net->nodes[leader].node;
    node->options.starts_finalized = true;
    node->formats.file.native_format = COMMAND_FORMAT_VERSION;
    node->has_bootstrapped_empty = false;
    net_run(net, NS_PER_S);
    assert_used_format(net, 1);
    net_destroy(net);
}

int main(void)
{
    log_init(false, LOG_LEVEL_ERROR);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_refused_command_does_not_raise_the_format),
        cmocka_unit_test(test_commands_that_are_proposed_together_keep_their_order),
        cmocka_unit_test(test_a_deposed_leader_does_not_refuse_by_its_outdated_state),
        cmocka_unit_test(test_a_long_log_is_applied_over_several_iterations),
        cmocka_unit_test(test_a_leader_obeys_its_own_limit),
        cmocka_unit_test(test_a_new_cluster_finalizes_before_the_commands_that_wait_for_it),
        cmocka_unit_test(test_a_node_that_mistakes_an_old_cluster_for_a_new_one_does_not_finalize),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
