/* Which forwarded commands are repeated when their responses are lost. */
#include "node_testing.h"

enum loss { LEADER_SILENT, LEADER_DEAD, STREAM_REPLACED, LOSSES };

struct scene {
    struct net *net;
    int leader;
    int follower;
};

/* From now on, the follower receives nothing from the leader. */
static struct scene begin(void)
{
    struct scene scene = {.net = net_create()};
    scene.leader = net_await_leader(scene.net);
    scene.follower = (scene.leader + 1) % NET_MEMBERS;
    net_create_channel(scene.net, scene.leader);
    net_run(scene.net, 100 * NS_PER_MS);
    net_hold(scene.net, scene.leader, scene.follower, true);
    return scene;
}

static void forward_as(const struct scene *scene, uint32_t owner, struct net_call *call)
{
    call->request.may_repeat = true;
    call->request.charge = (struct node_charge){.owner = owner, .estimate = 1};
    net_run(scene->net, 10 * NS_PER_MS);
}

static void send_as(const struct scene *scene, uint32_t owner, struct net_call *call,
                    const char *client_message_id, uint64_t target_sequence)
{
    const struct command command = {.kind = COMMAND_SEND_MESSAGE,
                                    .channel_id = bytes_of_text("c"),
                                    .client_message_id = bytes_of_text(client_message_id),
                                    .target_sequence = target_sequence};
    net_call_command(scene->net, scene->follower, call, &command);
    forward_as(scene, owner, call);
}

static void lose_responses(const struct scene *scene, enum loss loss)
{
    if (loss == LEADER_SILENT) {
        const int next = NET_MEMBERS - scene->leader - scene->follower;
        assert_int_equal(net_hand_over(scene->net, scene->leader, next), NODE_OK);
    } else if (loss == LEADER_DEAD) {
        net_isolate(scene->net, scene->leader);
    } else {
        net_replace(scene->net, scene->leader, scene->follower);
    }
    net_run(scene->net, (loss == LEADER_DEAD ? 1500 : 300) * NS_PER_MS);
}

static void expect_stored(struct net_call *call, uint64_t sequence, bool is_duplicate)
{
    net_finish_call(call);
    assert_int_equal(call->request.outcome, NODE_OK);
    assert_int_equal(call->request.result.sequence, sequence);
    assert_int_equal(call->request.result.deduplicated, is_duplicate);
}

static void expect_unknown(struct net_call *call)
{
    net_finish_call(call);
    assert_int_equal(call->request.outcome, NODE_COMMIT_UNKNOWN);
}

/* The replies are refused at first, because their target is the message after them. */
static void test_a_refused_message_is_not_stored_after_its_owners_later_one(void **state)
{
    for (enum loss loss = 0; loss < LOSSES; loss++) {
        const struct scene scene = begin();
        struct net_call reply, other, message, last;
        send_as(&scene, 7, &reply, "reply", 1);
        send_as(&scene, 8, &other, "other", 1);
        send_as(&scene, 7, &message, "message", 0);
        lose_responses(&scene, loss);
        expect_unknown(&reply);
        expect_stored(&message, 1, false);
        expect_stored(&other, 2, false);
        send_as(&scene, 7, &last, "last", 0);
        expect_stored(&last, 3, false);
        net_destroy(scene.net);
    }
}

static void test_a_duplicate_before_a_stored_message_still_succeeds(void **state)
{
    for (enum loss loss = 0; loss < LOSSES; loss++) {
        const struct scene scene = begin();
        struct net_call original, duplicate, message;
        net_send_message(scene.net, scene.leader, &original, "first");
        net_run(scene.net, 10 * NS_PER_MS);
        expect_stored(&original, 1, false);
        send_as(&scene, 7, &duplicate, "first", 0);
        send_as(&scene, 7, &message, "second", 0);
        lose_responses(&scene, loss);
        expect_stored(&duplicate, 1, true);
        expect_stored(&message, 2, false);
        net_destroy(scene.net);
    }
}

/* The snapshot may contain the first attempts, and the follower cannot tell. */
static void test_after_a_snapshot_neither_a_refusal_nor_the_order_is_certain(void **state)
{
    const struct scene scene = begin();
    struct node *node = scene.net->nodes[scene.follower].node;
    struct net_call refused, first, second;
    net_hold(scene.net, scene.follower, scene.leader, true);
    send_as(&scene, 8, &refused, "reply", 9);
    send_as(&scene, 7, &first, "first", 0);
    send_as(&scene, 7, &second, "second", 0);
    node_drop_pending(node, node->applied_index, node->leadership.term);
    lose_responses(&scene, LEADER_DEAD);
    expect_unknown(&refused);
    expect_unknown(&first);
    expect_stored(&second, 1, false);
    net_destroy(scene.net);
}

static void test_held_sends_go_on_as_soon_as_the_new_term_is_applied(void **state)
{
    const struct scene scene = begin();
    const struct node *node = scene.net->nodes[scene.follower].node;
    const raft_index applied_index = node->applied_index;
    struct net_call first, second;
    net_hold(scene.net, scene.follower, scene.leader, true);
    send_as(&scene, 7, &first, "first", 0);
    send_as(&scene, 7, &second, "second", 0);
    net_isolate(scene.net, scene.leader);
    for (int i = 0; i < 5000 && node->applied_index == applied_index; i++) {
        net_run(scene.net, NS_PER_MS);
    }
    assert_true(list_is_empty(&node->requests.behind_stranded));
    net_run(scene.net, 10 * NS_PER_MS);
    expect_stored(&first, 1, false);
    expect_stored(&second, 2, false);
    net_destroy(scene.net);
}

static void test_a_clients_own_retry_overtakes_nothing(void **state)
{
    const struct scene scene = begin();
    struct net_call first, second, retry;
    send_as(&scene, 7, &first, "first", 0);
    net_hold(scene.net, scene.follower, scene.leader, true);
    send_as(&scene, 7, &second, "second", 0);
    send_as(&scene, 7, &retry, "first", 0);
    lose_responses(&scene, LEADER_DEAD);
    expect_stored(&first, 1, false);
    expect_stored(&second, 2, false);
    expect_stored(&retry, 1, true);
    net_destroy(scene.net);
}

/* By the follower's clock, the entry is older than the call. */
static void test_clock_skew_does_not_turn_a_stored_message_into_a_refusal(void **state)
{
    const struct scene scene = begin();
    const struct command command = {.kind = COMMAND_DELETE_CHANNEL,
                                    .channel_id = bytes_of_text("c")};
    struct net_call send, deletion;
    scene.net->nodes[scene.follower].wall_offset_ms += 500;
    send_as(&scene, 7, &send, "first", 0);
    net_call_command(scene.net, scene.leader, &deletion, &command);
    net_run(scene.net, 10 * NS_PER_MS);
    net_finish_call(&deletion);
    lose_responses(&scene, LEADER_DEAD);
    expect_unknown(&send);
    net_destroy(scene.net);
}

static void test_repeated_settings_end_with_the_last_one(void **state)
{
    for (enum loss loss = LEADER_DEAD; loss < LOSSES; loss++) {
        const struct scene scene = begin();
        struct net_call calls[2];
        for (int i = 0; i < 2; i++) {
            net_call(scene.net, scene.follower, &calls[i], i == 0 ? "a" : "b");
            forward_as(&scene, 7, &calls[i]);
        }
        lose_responses(&scene, loss);
        for (int i = 0; i < 2; i++) {
            net_finish_call(&calls[i]);
            assert_int_equal(calls[i].request.outcome, NODE_OK);
        }
        char text[64];
        net_log_text(scene.net, scene.follower, text, sizeof(text));
        assert_string_equal(text + strspn(text, " "), "a b a b");
        net_destroy(scene.net);
    }
}

int main(void)
{
    log_init(false, LOG_LEVEL_ERROR);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_refused_message_is_not_stored_after_its_owners_later_one),
        cmocka_unit_test(test_a_duplicate_before_a_stored_message_still_succeeds),
        cmocka_unit_test(test_after_a_snapshot_neither_a_refusal_nor_the_order_is_certain),
        cmocka_unit_test(test_held_sends_go_on_as_soon_as_the_new_term_is_applied),
        cmocka_unit_test(test_a_clients_own_retry_overtakes_nothing),
        cmocka_unit_test(test_clock_skew_does_not_turn_a_stored_message_into_a_refusal),
        cmocka_unit_test(test_repeated_settings_end_with_the_last_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
