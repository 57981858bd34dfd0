/* Only the leader adds an admin event to a command, and never at the cost of a rollback. These
 * nodes have no data_dir, so they count as upgraded ones. */
#include "node_testing.h"

#include "base/log.h"
#include "driver/node_internal.h"

static const struct command change = {
    .kind = COMMAND_KV_SET, .key = {"key", 3}, .value = {"value", 5}};

static enum node_outcome judge(void *context, struct bytes caller, struct bytes command,
                               struct buf *event)
{
    buf_append_text(event, "of the leader");
    return NODE_OK;
}

static void submit(struct net *net, int member, struct net_call *call,
                   const struct command *command)
{
    net_call_command(net, member, call, command);
    call->request.event = bytes_of_text("of the call"); /* the node has not had its turn yet */
}

static enum node_outcome call_and_wait(struct net *net, int member, const struct command *command)
{
    struct net_call call;
    submit(net, member, &call, command);
    net_run(net, 100 * NS_PER_MS);
    assert_true(call.is_done);
    net_finish_call(&call);
    return call.request.outcome;
}

static struct net *create(int *leader)
{
    struct net *net = net_create();
    *leader = net_await_leader(net);
    for (int i = 0; i < NET_MEMBERS; i++) {
        net->nodes[i].node->options.judge = judge;
    }
    return net;
}

static void assert_last_event(struct net *net, int member, const char *event)
{
    struct wal *wal = net->nodes[member].wal;
    struct wal_entry entry;
    struct command command;
    assert_int_equal(wal_read(wal, wal_last_index(wal), &entry), 0);
    assert_int_equal(command_decode(entry.data, &command), 0);
    assert_int_equal(command.kind, change.kind);
    assert_true(bytes_equal(command.event, bytes_of_text(event)));
}

static void test_the_event_of_a_forwarded_command_is_the_leaders(void **state)
{
    int leader;
    struct net *net = create(&leader);
    for (int i = 0; i < NET_MEMBERS; i++) {
        assert_int_equal(call_and_wait(net, i, &change), NODE_OK);
        assert_last_event(net, leader, i == leader ? "of the call" : "of the leader");
    }
    net_destroy(net);
}

static void test_a_forwarded_command_with_an_event_is_refused(void **state)
{
    int leader;
    struct net *net = create(&leader);
    struct command forged = change;
    forged.event = bytes_of_text("of somebody else");
    struct net_call call;
    net_call_command(net, (leader + 1) % NET_MEMBERS, &call, &forged);
    net_run(net, 100 * NS_PER_MS);
    assert_int_equal(call.request.outcome, NODE_FORBIDDEN);
    net_finish_call(&call);
    net_destroy(net);
}

static void test_a_former_leader_forwards_its_command_without_the_event(void **state)
{
    int former;
    struct net *net = create(&former);
    struct net_call call;
    net_isolate(net, former);
    submit(net, former, &call, &change);
    net_run(net, 10 * NS_PER_MS);
    assert_last_event(net, former, "of the call");
    net_run(net, 2 * NS_PER_S);
    net_rejoin(net, former);
    net_run(net, 2 * NS_PER_S);
    assert_true(call.is_done);
    assert_int_equal(call.request.outcome, NODE_OK);
    assert_last_event(net, former, "of the leader");
    net_finish_call(&call);
    net_destroy(net);
}

int main(void)
{
    log_init(false, LOG_LEVEL_ERROR);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_event_of_a_forwarded_command_is_the_leaders),
        cmocka_unit_test(test_a_forwarded_command_with_an_event_is_refused),
        cmocka_unit_test(test_a_former_leader_forwards_its_command_without_the_event),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
