/* How a cluster goes from the floor to the newest format, and what is refused until then. */
#include "node_testing.h"

#include "base/log.h"
#include "chat/cluster/finalize.h"

struct scene {
    struct net *net;
    int leader;
    int follower;
    int third;
};

static void set_format(struct scene *scene, int member, unsigned format)
{
    net_set_format(scene->net, member, format);
    net_run(scene->net, 100 * NS_PER_MS);
}

/* A cluster at the floor, all of whose members are upgraded. */
static void begin(struct scene *scene)
{
    *scene = (struct scene){.net = net_create()};
    net_set_format(scene->net, 0, COMMAND_FORMAT_FLOOR);
    (void)net_await_leader(scene->net);
    set_format(scene, 0, COMMAND_FORMAT_VERSION);
    scene->leader = net_await_leader(scene->net);
    scene->follower = (scene->leader + 1) % NET_MEMBERS;
    scene->third = (scene->leader + 2) % NET_MEMBERS;
    net_create_channel(scene->net, scene->leader);
    net_run(scene->net, 100 * NS_PER_MS);
}

static enum node_outcome await(struct scene *scene, struct net_call *call)
{
    net_run(scene->net, 200 * NS_PER_MS);
    net_finish_call(call);
    return call->request.outcome;
}

/* Without `raises_format`, it stands for any command of the newest format. */
static enum node_outcome send_newest(struct scene *scene, int member, bool raises_format,
                                     struct net_call *call)
{
    struct buf encoded = {0};
    struct command command;
    finalize_encode_command(COMMAND_FORMAT_VERSION, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    net_call_command(scene->net, member, call, &command);
    call->request.raises_format = raises_format;
    buf_finish(&encoded);
    return await(scene, call);
}

static void test_only_finalizing_raises_the_format(void **state)
{
    struct scene scene;
    struct net_call call;
    begin(&scene);
    for (int i = 0; i < NET_MEMBERS; i++) {
        assert_int_equal(send_newest(&scene, i, false, &call), NODE_FORMAT_TOO_NEW);
        assert_int_equal(net_status(scene.net, i).required_format, COMMAND_FORMAT_FLOOR);
        assert_true(net_status(scene.net, i).is_upgrade_unfinished);
    }
    assert_int_equal(send_newest(&scene, scene.leader, true, &call), NODE_OK);
    for (int i = 0; i < NET_MEMBERS; i++) {
        assert_int_equal(send_newest(&scene, i, false, &call), NODE_OK);
        assert_int_equal(net_status(scene.net, i).required_format, COMMAND_FORMAT_VERSION);
        assert_false(net_status(scene.net, i).is_upgrade_unfinished);
    }
    net_destroy(scene.net);
}

static void test_finalizing_needs_every_member(void **state)
{
    struct scene scene;
    struct net_call call;
    begin(&scene);
    set_format(&scene, scene.third, COMMAND_FORMAT_FLOOR);
    assert_false(net_status(scene.net, scene.leader).is_upgrade_unfinished);
    assert_int_equal(send_newest(&scene, scene.leader, true, &call), NODE_FORMAT_TOO_NEW);
    assert_int_equal(call.request.lagging, scene.third);
    set_format(&scene, scene.third, COMMAND_FORMAT_VERSION);
    scene.net->nodes[scene.leader].node->options.max_format = COMMAND_FORMAT_FLOOR;
    assert_int_equal(send_newest(&scene, scene.leader, true, &call), NODE_FORMAT_TOO_NEW);
    assert_int_equal(call.request.lagging, scene.leader);
    net_destroy(scene.net);
}

static void test_nothing_is_forwarded_to_a_leader_that_cannot_read_it(void **state)
{
    struct scene scene;
    struct net_call call;
    begin(&scene);
    net_cut(scene.net, scene.leader, scene.follower);
    scene.net->nodes[scene.leader].command_format = COMMAND_FORMAT_FLOOR;
    net_connect(scene.net, scene.leader, scene.follower);
    net_run(scene.net, 10 * NS_PER_MS);
    const uint64_t forwards = scene.net->nodes[scene.follower].forwards_taken;
    assert_int_equal(send_newest(&scene, scene.follower, false, &call), NODE_FORMAT_TOO_NEW);
    assert_int_equal(call.request.lagging, scene.leader);
    assert_int_equal(scene.net->nodes[scene.follower].forwards_taken, forwards);
    net_destroy(scene.net);
}

static void test_a_finalized_cluster_goes_on_beside_a_member_that_was_rolled_back(void **state)
{
    struct scene scene;
    struct net_call call;
    begin(&scene);
    assert_int_equal(send_newest(&scene, scene.leader, true, &call), NODE_OK);
    set_format(&scene, scene.third, COMMAND_FORMAT_FLOOR);
    assert_int_equal(send_newest(&scene, scene.follower, false, &call), NODE_OK);
    net_destroy(scene.net);
}

/* The stream of a release that is too old is refused. */
static void test_a_member_without_a_stream_gets_no_entries(void **state)
{
    struct scene scene;
    struct net_call call;
    begin(&scene);
    net_cut(scene.net, scene.third, scene.leader);
    const raft_index last = wal_last_index(scene.net->nodes[scene.third].wal);
    net_call(scene.net, scene.leader, &call, "v");
    assert_int_equal(await(&scene, &call), NODE_OK);
    assert_int_equal(wal_last_index(scene.net->nodes[scene.third].wal), last);
    net_connect(scene.net, scene.third, scene.leader);
    net_run(scene.net, 100 * NS_PER_MS);
    assert_int_equal(wal_last_index(scene.net->nodes[scene.third].wal), last + 1);
    net_destroy(scene.net);
}

static void test_a_forwarded_batch_whose_answer_is_lost_answers_as_the_clients_first(void **state)
{
    struct scene scene;
    struct net_call call;
    begin(&scene);
    net_hold(scene.net, scene.leader, scene.follower, true);
    net_send_batch(scene.net, scene.follower, &call, "m", 3);
    net_run(scene.net, 10 * NS_PER_MS);
    assert_false(call.is_done);
    net_cut(scene.net, scene.leader, scene.follower);
    net_run(scene.net, 5 * NS_PER_MS);
    net_connect(scene.net, scene.leader, scene.follower);
    net_run(scene.net, 100 * NS_PER_MS);
    assert_true(call.is_done);
    assert_int_equal(call.request.outcome, NODE_OK);
    assert_false(call.request.result.deduplicated);
    net_finish_call(&call);
    net_destroy(scene.net);
}

int main(void)
{
    log_init(false, LOG_LEVEL_ERROR);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_finalizing_raises_the_format),
        cmocka_unit_test(test_finalizing_needs_every_member),
        cmocka_unit_test(test_nothing_is_forwarded_to_a_leader_that_cannot_read_it),
        cmocka_unit_test(test_a_finalized_cluster_goes_on_beside_a_member_that_was_rolled_back),
        cmocka_unit_test(test_a_member_without_a_stream_gets_no_entries),
        cmocka_unit_test(test_a_forwarded_batch_whose_answer_is_lost_answers_as_the_clients_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
