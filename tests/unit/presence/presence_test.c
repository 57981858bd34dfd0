/* Presence on three nodes whose notes the test carries, loses and delays. Time is the test's. */
#include "base/cluster.h"
#include "base/errors.h"
#include "presence/presence.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NODES 3
#define STEP_NS (100 * NS_PER_MS)

struct envelope {
    struct list link;
    int from;
    size_t size;
    uint8_t data[];
};

struct test_node {
    int self;
    struct presence *presence;
    struct list inbox;
    bool is_cut; /* nothing reaches it or leaves it */
    uint64_t sent;
};

static struct test_node nodes[NODES];
static uint64_t now_ns;

static int carry(void *context, int to, struct bytes note)
{
    struct test_node *from = context;
    from->sent++;
    assert_true(note.size <= PRESENCE_NOTE_BYTES_MAX);
    if (from->is_cut || nodes[to].is_cut) {
        return 0; /* lost on the way */
    }
    struct envelope *envelope = malloc(sizeof(*envelope) + note.size);
    assert_non_null(envelope);
    envelope->from = from->self;
    envelope->size = note.size;
    memcpy(envelope->data, note.data, note.size);
    list_push_back(&nodes[to].inbox, &envelope->link);
    return 0;
}

static void start(int i)
{
    struct test_node *node = &nodes[i];
    *node = (struct test_node){.self = i};
    list_init(&node->inbox);
    const struct presence_options options = {.self = i,
                                             .member_count = NODES,
                                             .send = carry,
                                             .context = node,
                                             .seed = now_ns + 7u * (unsigned)i};
    node->presence = presence_create(&options);
}

static void take_inbox(struct test_node *node)
{
    struct list *link;
    while ((link = list_pop_front(&node->inbox)) != NULL) {
        struct envelope *envelope = LIST_ENTRY(link, struct envelope, link);
        const struct bytes note = {envelope->data, envelope->size};
        presence_take_note(node->presence, envelope->from, note, now_ns);
        free(envelope);
    }
}

static void stop(int i)
{
    struct list *link;
    while ((link = list_pop_front(&nodes[i].inbox)) != NULL) {
        free(LIST_ENTRY(link, struct envelope, link));
    }
    presence_destroy(nodes[i].presence);
}

static int setup(void **state)
{
    now_ns = 1000 * NS_PER_S;
    for (int i = 0; i < NODES; i++) {
        start(i);
    }
    return 0;
}

static int teardown(void **state)
{
    for (int i = 0; i < NODES; i++) {
        stop(i);
    }
    return 0;
}

static void pass(uint64_t ns)
{
    for (uint64_t until_ns = now_ns + ns; now_ns < until_ns; now_ns += STEP_NS) {
        for (int i = 0; i < NODES; i++) {
            take_inbox(&nodes[i]);
            (void)presence_turn(nodes[i].presence, now_ns);
        }
    }
}

struct client {
    struct presence_watcher watcher;
    int node;
    size_t count;
    char last[4096];
    uint64_t last_ns;
    uint64_t gap_ns; /* the shortest between two notices about users */
};

static void notify(struct presence_watcher *watcher, struct presence_notice *notice)
{
    struct client *client = CONTAINER_OF(watcher, struct client, watcher);
    if (strcmp(notice->method, "presence") == 0) {
        uint64_t gap_ns = now_ns - client->last_ns;
        if (client->last_ns != 0 && (client->gap_ns == 0 || gap_ns < client->gap_ns)) {
            client->gap_ns = gap_ns;
        }
        client->last_ns = now_ns;
    }
    client->count++;
    snprintf(client->last, sizeof(client->last), "%s %.*s", notice->method,
             (int)notice->members.size, (const char *)notice->members.data);
}

static void join(struct client *client, int node, const char *user)
{
    *client = (struct client){.watcher = {.notify = notify, .connection = client}, .node = node};
    assert_int_equal(presence_join(nodes[node].presence, bytes_of_text("room"), bytes_of_text(user),
                                   &client->watcher),
                     0);
}

static void leave(struct client *client)
{
    presence_leave(nodes[client->node].presence, &client->watcher);
}

static void expect_users(int node, const char *expected)
{
    struct presence_list list;
    char text[1024] = "";
    presence_get(nodes[node].presence, bytes_of_text("room"), &list);
    for (size_t i = 0; i < list.name_count; i++) {
        strcat(strcat(text, i == 0 ? "" : " "), list.names[i]);
    }
    assert_string_equal(text, expected);
    assert_int_equal(list.count, list.name_count);
}

static int send_signal(int node, const char *user, const char *data, const void *connection)
{
    const struct presence_signal signal = {.channel_id = bytes_of_text("room"),
                                           .user_id = bytes_of_text(user),
                                           .kind = bytes_of_text("typing"),
                                           .data = bytes_of_text(data)};
    return presence_send(nodes[node].presence, &signal, connection, now_ns);
}

/* ---- the tests ---- */

static void test_every_node_knows_the_users_of_all_nodes(void **state)
{
    struct client ann;
    struct client bob;
    struct client twin; /* ann's other device */
    join(&ann, 0, "ann");
    join(&bob, 1, "bob");
    join(&twin, 2, "ann");
    pass(2 * NS_PER_S);
    for (int i = 0; i < NODES; i++) {
        expect_users(i, "ann bob");
    }
    leave(&ann);
    pass(NS_PER_S);
    expect_users(0, "ann bob");
    leave(&twin);
    leave(&bob);
    pass(NS_PER_S);
    for (int i = 0; i < NODES; i++) {
        struct presence_stats stats;
        expect_users(i, "");
        presence_get_stats(nodes[i].presence, &stats);
        assert_int_equal(stats.users, 0); /* all memory of them is free */
    }
}

static void test_a_watcher_is_welcomed_with_all_and_then_told_the_changes(void **state)
{
    struct client ann;
    struct client bob;
    struct client shade;
    join(&ann, 0, "ann");
    pass(NS_PER_S);
    assert_string_equal(
        ann.last, "presence \"channelId\":\"room\",\"joined\":[\"ann\"],\"left\":[],\"count\":1");
    join(&bob, 1, "bob");
    join(&shade, 0, "");
    pass(2 * NS_PER_S);
    assert_string_equal(
        ann.last, "presence \"channelId\":\"room\",\"joined\":[\"bob\"],\"left\":[],\"count\":2");
    assert_non_null(strstr(shade.last, "\"count\":2"));
    leave(&bob);
    pass(2 * NS_PER_S);
    assert_string_equal(
        ann.last, "presence \"channelId\":\"room\",\"joined\":[],\"left\":[\"bob\"],\"count\":1");
    leave(&ann);
    leave(&shade);
}

static void test_notices_about_users_come_at_most_twice_a_second(void **state)
{
    struct client ann;
    struct client others[40];
    join(&ann, 0, "ann");
    for (int i = 0; i < 40; i++) {
        char name[8];
        snprintf(name, sizeof(name), "u%d", i);
        join(&others[i], i % NODES, name);
        pass(STEP_NS);
    }
    pass(NS_PER_S);
    assert_true(ann.gap_ns >= NS_PER_S / 2);
    assert_non_null(strstr(ann.last, "\"count\":41"));
    for (int i = 0; i < 40; i++) {
        leave(&others[i]);
    }
    leave(&ann);
}

static void test_a_visit_between_two_notices_is_told_only_to_readers_of_the_list(void **state)
{
    struct client ann;
    struct client roster;
    struct client visitor;
    join(&ann, 0, "ann");
    join(&roster, 0, "");
    roster.watcher.reads_list = true;
    pass(STEP_NS);
    join(&visitor, 0, "visitor");
    expect_users(0, "ann visitor");
    leave(&visitor);
    pass(2 * NS_PER_S);
    assert_int_equal(ann.count, 1);
    assert_int_equal(roster.count, 2);
    assert_string_equal(roster.last,
                        "presence \"channelId\":\"room\",\"joined\":[],\"left\":[],\"count\":1");
    leave(&roster);
    leave(&ann);
}

static void test_the_users_of_a_lost_node_are_gone_within_10_s(void **state)
{
    struct client ann;
    struct client bob;
    join(&ann, 0, "ann");
    join(&bob, 1, "bob");
    pass(2 * NS_PER_S);
    nodes[1].is_cut = true;
    pass(10 * NS_PER_S);
    expect_users(0, "ann");
    expect_users(2, "ann");
    nodes[1].is_cut = false;
    pass(5 * NS_PER_S);
    expect_users(0, "ann bob");
    expect_users(1, "ann bob");
    leave(&ann);
    leave(&bob);
}

static void test_lost_notes_are_noticed_and_all_users_are_named_again(void **state)
{
    struct client ann;
    struct client bob;
    struct client cat;
    join(&ann, 0, "ann");
    join(&bob, 0, "bob");
    pass(2 * NS_PER_S);
    nodes[0].is_cut = true; /* shorter than a node takes to be lost */
    leave(&bob);
    join(&cat, 0, "cat");
    pass(NS_PER_S);
    nodes[0].is_cut = false;
    expect_users(1, "ann bob");
    pass(5 * NS_PER_S);
    expect_users(1, "ann cat");
    expect_users(2, "ann cat");
    leave(&ann);
    leave(&cat);
}

static void test_a_restarted_node_brings_its_own_users_only(void **state)
{
    struct client ann;
    struct client bob;
    join(&ann, 0, "ann");
    join(&bob, 1, "bob");
    pass(2 * NS_PER_S);
    leave(&bob);
    stop(1);
    start(1);
    struct client cat;
    join(&cat, 1, "cat");
    pass(3 * NS_PER_S);
    for (int i = 0; i < NODES; i++) {
        expect_users(i, "ann cat");
    }
    leave(&ann);
    leave(&cat);
}

static void test_more_users_than_a_note_holds_reach_a_new_node(void **state)
{
    enum { COUNT = 3000 };
    struct client *clients = calloc(COUNT, sizeof(*clients));
    assert_non_null(clients);
    nodes[2].is_cut = true;
    for (int i = 0; i < COUNT; i++) {
        char name[64];
        snprintf(name, sizeof(name), "a user with quite a long name %d", i);
        join(&clients[i], 0, name);
    }
    pass(8 * NS_PER_S);
    nodes[2].is_cut = false;
    pass(8 * NS_PER_S);
    struct presence_list list;
    presence_get(nodes[2].presence, bytes_of_text("room"), &list);
    assert_int_equal(list.count, COUNT);
    assert_int_equal(list.name_count, PRESENCE_NAMES_MAX);
    for (int i = 0; i < COUNT; i++) {
        leave(&clients[i]);
    }
    pass(5 * NS_PER_S);
    expect_users(2, "");
    free(clients);
}

/* ---- large channels ---- */

#define CROWD_MAX 5000

/* Keeps a set of users by `joined` and `left`, as clients do. */
struct visitor {
    struct presence_watcher watcher;
    bool is_there;
    bool is_tracking; /* false: it only counts bytes */
    bool knows[CROWD_MAX];
    unsigned long count;
};

static struct visitor crowd[CROWD_MAX];
static size_t crowd_bytes;

static size_t take_names(struct visitor *visitor, const char *list, bool is_known)
{
    size_t count = 0;
    for (list = strchr(list, '['); *list != ']'; list++) {
        if (*list == '#') {
            visitor->knows[strtoul(list + 1, NULL, 10)] = is_known;
            count++;
        }
    }
    return count;
}

static void notify_visitor(struct presence_watcher *watcher, struct presence_notice *notice)
{
    struct visitor *visitor = CONTAINER_OF(watcher, struct visitor, watcher);
    crowd_bytes += notice->members.size + 70; /* with the JSON-RPC around it */
    if (visitor->is_tracking) {
        const char *text = buf_text(&notice->members);
        size_t count = take_names(visitor, strstr(text, "\"left\""), false) +
                       take_names(visitor, strstr(text, "\"joined\""), true);
        assert_true(count <= PRESENCE_NAMES_MAX);
        visitor->count = strtoul(strrchr(text, ':') + 1, NULL, 10);
    }
}

static void move_visitor(int number, bool is_there)
{
    struct visitor *visitor = &crowd[number];
    struct presence *presence = nodes[number % NODES].presence;
    if (is_there && !visitor->is_there) {
        char name[16];
        snprintf(name, sizeof(name), "user#%04d", number);
        *visitor =
            (struct visitor){.watcher.notify = notify_visitor, .is_tracking = number % 100 == 0};
        assert_int_equal(
            presence_join(presence, bytes_of_text("room"), bytes_of_text(name), &visitor->watcher),
            0);
    } else if (!is_there && visitor->is_there) {
        presence_leave(presence, &visitor->watcher);
    }
    visitor->is_there = is_there;
}

static void empty_room(void)
{
    for (int i = 0; i < CROWD_MAX; i++) {
        move_visitor(i, false);
    }
    pass(5 * NS_PER_S);
}

static size_t bytes_for_each(int count, int per_step)
{
    crowd_bytes = 0;
    for (int i = 0; i < count; i++) {
        move_visitor(i, true);
        pass((i + 1) % per_step == 0 ? STEP_NS : 0);
    }
    pass(10 * NS_PER_S);
    size_t bytes = crowd_bytes / (size_t)count;
    assert_int_equal(crowd[0].count, count);
    empty_room();
    return bytes;
}

static void test_ten_times_the_users_cost_each_at_most_twice_the_bytes(void **state)
{
    for (int per_step = 5; per_step <= CROWD_MAX; per_step *= 10) {
        size_t few = bytes_for_each(CROWD_MAX / 10, per_step);
        assert_in_range(bytes_for_each(CROWD_MAX, per_step), 1, 2 * few);
    }
}

static void test_watchers_count_all_and_know_all_whenever_there_are_at_most_1000(void **state)
{
    static const int sizes[] = {3000, 990, 1010, 2500, 1000, 1001, 1000, 4000, 300};
    unsigned seed = 1;
    int count = 0;
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        for (int moves = 0; count != sizes[i] || moves < 500; moves++) {
            int number = rand_r(&seed) % CROWD_MAX;
            /* Some moves go the other way. */
            bool is_there = (count < sizes[i]) == (rand_r(&seed) % 20 != 0);
            count += is_there - crowd[number].is_there;
            move_visitor(number, is_there);
            pass(moves % 200 == 0 ? STEP_NS : 0);
        }
        pass(10 * NS_PER_S);
        for (int watcher = 0; watcher < CROWD_MAX; watcher += 100) {
            const struct visitor *visitor = &crowd[watcher];
            for (int user = 0; visitor->is_there && user < CROWD_MAX; user++) {
                assert_int_equal(visitor->count, count);
                if (count <= PRESENCE_NAMES_MAX || visitor->knows[user]) {
                    assert_int_equal(visitor->knows[user], crowd[user].is_there);
                }
            }
        }
    }
    empty_room();
}

/* ---- signals and notes ---- */

static void test_a_signal_reaches_all_nodes_but_not_its_sender(void **state)
{
    struct client ann;
    struct client bob;
    struct client cat;
    join(&ann, 0, "ann");
    join(&bob, 0, "bob");
    join(&cat, 2, "cat");
    pass(2 * NS_PER_S);
    ann.count = 0;
    assert_int_equal(send_signal(0, "ann", "hi", NULL), 0);
    assert_string_equal(bob.last,
                        "signal \"channelId\":\"room\",\"userId\":\"ann\",\"kind\":\"typing\","
                        "\"data\":\"aGk=\"");
    pass(NS_PER_S);
    assert_string_equal(cat.last, bob.last);
    assert_int_equal(ann.count, 0);
    bob.count = 0;
    assert_int_equal(send_signal(0, "", "", &bob), 0); /* by the connection */
    assert_int_equal(bob.count, 0);
    assert_int_equal(ann.count, 1);
    leave(&ann);
    leave(&bob);
    leave(&cat);
}

static void test_too_many_signals_are_refused_and_later_ones_pass(void **state)
{
    char data[PRESENCE_DATA_BYTES_MAX + 1];
    memset(data, 'x', sizeof(data) - 1);
    data[sizeof(data) - 1] = '\0';
    int rc = 0;
    for (int i = 0; i < 100 && rc == 0; i++) {
        rc = send_signal(0, "ann", data, NULL);
    }
    assert_int_equal(rc, ERR_FULL);
    pass(NS_PER_S);
    assert_int_equal(send_signal(0, "ann", data, NULL), 0);
}

static void test_one_senders_signals_leave_room_for_those_of_others(void **state)
{
    const struct presence_signal flood = {.channel_id = bytes_of_text("notes"), .sender = 1};
    const struct presence_signal other = {.channel_id = bytes_of_text("other room"), .sender = 2};
    for (int round = 0; round < 100; round++) {
        while (presence_send(nodes[0].presence, &flood, NULL, now_ns) == 0) {
        }
        for (int i = 0; i < 10; i++) {
            assert_int_equal(presence_send(nodes[0].presence, &other, NULL, now_ns), 0);
        }
        pass(NS_PER_S);
    }
}

static void test_signals_cost_a_large_channel_no_more_than_a_bound(void **state)
{
    enum { WATCHERS = 1000, SECONDS = 60 };
    static struct client clients[WATCHERS];
    for (int i = 0; i < WATCHERS; i++) {
        join(&clients[i], 0, "");
    }
    pass(5 * NS_PER_S);
    size_t before = clients[0].count;
    for (int second = 0; second < SECONDS; second++) {
        for (int i = 0; i < 10; i++) {
            assert_int_equal(send_signal(0, "ann", "", NULL), 0);
        }
        pass(NS_PER_S);
    }
    size_t count = clients[0].count - before;
    assert_in_range(count, SECONDS - 1, SECONDS + 4);
    for (int i = 0; i < WATCHERS; i++) {
        leave(&clients[i]);
    }
}

static void test_a_flood_of_signals_does_not_silence_others_in_its_channel(void **state)
{
    enum { WATCHERS = 100 };
    static struct client clients[WATCHERS];
    for (int i = 0; i < WATCHERS; i++) {
        join(&clients[i], 0, "");
    }
    for (int second = 0; second < 30; second++) {
        pass(NS_PER_S);
        for (int i = 0; i < 50; i++) {
            assert_int_equal(send_signal(0, "mallory", "", NULL), 0);
        }
        const size_t before = clients[0].count;
        assert_int_equal(send_signal(0, "ann", "", NULL), 0);
        assert_int_equal(send_signal(0, "bob", "", NULL), 0);
        assert_int_equal(clients[0].count, before + 2);
    }
    for (int i = 0; i < WATCHERS; i++) {
        leave(&clients[i]);
    }
}

static void test_one_users_subscriptions_do_not_slow_the_signals_of_others(void **state)
{
    enum { WATCHERS = 1000, SIGNALS = 100 };
    static struct client clients[WATCHERS];
    struct client bob;
    for (int i = 0; i < WATCHERS; i++) {
        join(&clients[i], 0, "mallory");
    }
    join(&bob, 0, "bob");
    pass(5 * NS_PER_S);
    bob.count = clients[WATCHERS - 1].count = 0;
    for (int i = 0; i < SIGNALS; i++) {
        assert_int_equal(send_signal(0, "ann", "", NULL), 0);
        pass(NS_PER_S / 10);
    }
    const size_t count = bob.count;
    const size_t surplus_count = clients[WATCHERS - 1].count;
    for (int i = 0; i < WATCHERS; i++) {
        leave(&clients[i]);
    }
    leave(&bob);
    assert_int_equal(count, SIGNALS);
    assert_in_range(surplus_count, 10, 14);
}

static void test_a_quiet_cluster_sends_few_notes(void **state)
{
    struct client ann;
    join(&ann, 0, "ann");
    pass(3 * NS_PER_S);
    nodes[0].sent = 0;
    pass(30 * NS_PER_S);
    assert_true(nodes[0].sent <= 2 * 30);
    leave(&ann);
}

static void test_malformed_notes_change_nothing(void **state)
{
    struct client ann;
    join(&ann, 0, "ann");
    pass(2 * NS_PER_S);
    uint8_t bytes[64];
    uint32_t seed = 1;
    for (int i = 0; i < 20000; i++) {
        for (size_t j = 0; j < sizeof(bytes); j++) {
            seed = seed * 1664525u + 1013904223u;
            bytes[j] = (uint8_t)(seed >> 24);
        }
        bytes[0] = 1;
        presence_take_note(nodes[0].presence, i % 5 - 1, (struct bytes){bytes, (size_t)i % 64},
                           now_ns);
    }
    pass(10 * NS_PER_S);
    expect_users(0, "ann");
    leave(&ann);
}

static void test_users_of_the_highest_member_number_are_present(void **state)
{
    const struct presence_options options = {.self = CLUSTER_MEMBERS_MAX - 1,
                                             .member_count = CLUSTER_MEMBERS_MAX};
    presence_destroy(nodes[0].presence);
    nodes[0].presence = presence_create(&options);
    struct client ann;
    join(&ann, 0, "ann");
    expect_users(0, "ann");
    leave(&ann);
    expect_users(0, "");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_every_node_knows_the_users_of_all_nodes),
        TEST(test_a_watcher_is_welcomed_with_all_and_then_told_the_changes),
        TEST(test_notices_about_users_come_at_most_twice_a_second),
        TEST(test_a_visit_between_two_notices_is_told_only_to_readers_of_the_list),
        TEST(test_the_users_of_a_lost_node_are_gone_within_10_s),
        TEST(test_lost_notes_are_noticed_and_all_users_are_named_again),
        TEST(test_a_restarted_node_brings_its_own_users_only),
        TEST(test_more_users_than_a_note_holds_reach_a_new_node),
        TEST(test_ten_times_the_users_cost_each_at_most_twice_the_bytes),
        TEST(test_watchers_count_all_and_know_all_whenever_there_are_at_most_1000),
        TEST(test_a_signal_reaches_all_nodes_but_not_its_sender),
        TEST(test_too_many_signals_are_refused_and_later_ones_pass),
        TEST(test_one_senders_signals_leave_room_for_those_of_others),
        TEST(test_signals_cost_a_large_channel_no_more_than_a_bound),
        TEST(test_a_flood_of_signals_does_not_silence_others_in_its_channel),
        TEST(test_one_users_subscriptions_do_not_slow_the_signals_of_others),
        TEST(test_a_quiet_cluster_sends_few_notes),
        TEST(test_malformed_notes_change_nothing),
        TEST(test_users_of_the_highest_member_number_are_present),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
