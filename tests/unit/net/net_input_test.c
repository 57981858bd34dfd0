/* What a protocol is offered: backpressure, the client's end, and upgrades. */
#include "net_testing.h"

#include <poll.h>

static void allow(struct peer *peer, size_t credit)
{
    ON_LOOP(peer, peer->credit = credit; net_resume(peer->net));
}

static bool has_taken(const struct peer *peer, const char *text)
{
    return bytes_equal(buf_bytes(&peer->taken), bytes_of_text(text));
}

static void test_input_is_whole_and_in_order_whatever_its_pieces(void **state)
{
    static const size_t sizes[] = {1, 2, 100, 8191, 8192, 8193, 16384, 16385, 1, 300000};
    start_port();
    struct peer *peer = connect_peer();
    ON_LOOP(peer, peer->is_echo = true);
    size_t total = 0;
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        send_bytes(peer, pattern(total, sizes[i]));
        expect_bytes(peer, pattern(total, sizes[i]));
        total += sizes[i];
    }
    assert_true(HOLDS(strcmp(net_peer(peer->net)->address, "127.0.0.1") == 0));
    assert_true(HOLDS((net_tls(peer->net) != NULL) == (peer->ssl != NULL)));
}

static void test_input_that_is_left_waits_for_resume(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    allow(peer, 3);
    send_text(peer, "onetwo");
    AWAIT(has_taken(peer, "one"));
    ON_LOOP(peer, peer->credit = SIZE_MAX);
    send_text(peer, "three");
    UNTIL(budget_used(&bench.memory) == strlen("twothree"));
    assert_true(HOLDS(has_taken(peer, "one")));
    allow(peer, 3);
    assert_true(HOLDS(has_taken(peer, "onetwo")));
    assert_int_equal(budget_used(&bench.memory), strlen("three"));
    allow(peer, SIZE_MAX);
    send_text(peer, "four");
    AWAIT(has_taken(peer, "onetwothreefour"));
    assert_int_equal(budget_used(&bench.memory), 0);
}

static void test_a_paused_connection_holds_one_read_and_loses_nothing(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    const struct bytes all = pattern(0, 1u << 20);
    struct bytes left = all;
    allow(peer, 0);
    for (int i = 0; i < 10; i++) {
        (void)send_some(peer, &left);
        settle();
    }
    UNTIL(budget_used(&bench.memory) > 0);
    assert_true(budget_used(&bench.memory) <= bench.protocol.read_bytes);
    allow(peer, 1000);
    allow(peer, 50000);
    AWAIT(peer->credit == 0);
    allow(peer, SIZE_MAX);
    send_bytes(peer, left);
    AWAIT(peer->taken.size >= all.size);
    assert_true(HOLDS(bytes_equal(buf_bytes(&peer->taken), all)));
}

static void test_a_client_that_has_closed_its_side_still_gets_output(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    allow(peer, 3);
    send_text(peer, "onetwo");
    send_eof(peer);
    AWAIT(peer->ended > 0);
    settle();
    assert_true(HOLDS(peer->ended == 1 && peer->had_input));
    allow(peer, SIZE_MAX);
    assert_true(HOLDS(peer->ended == 2 && !peer->had_input && has_taken(peer, "onetwo")));
    ON_LOOP(peer, net_write(peer->net, bytes_of_text("late")); net_finish(peer->net));
    expect_text(peer, "late");
    expect_eof(peer);
    UNTIL(net_port_connections(bench.port) == 0);
}

static void test_without_ended_the_connection_closes_after_its_input(void **state)
{
    bench.protocol.ended = NULL;
    start_port();
    struct peer *peer = connect_peer();
    allow(peer, 3);
    send_text(peer, "onetwo");
    send_eof(peer);
    AWAIT(has_taken(peer, "one"));
    settle();
    assert_true(HOLDS(peer->closed == 0));
    allow(peer, SIZE_MAX);
    expect_eof(peer);
    assert_true(HOLDS(peer->closed == 1 && has_taken(peer, "onetwo")));
}

static void test_a_reset_closes_a_paused_connection(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    allow(peer, 0);
    send_text(peer, "unread");
    UNTIL(budget_used(&bench.memory) > 0);
    const struct linger reset = {.l_onoff = 1};
    assert_int_equal(setsockopt(peer->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)), 0);
    hang_up(peer);
    AWAIT(peer->closed == 1);
    assert_int_equal(budget_used(&bench.memory), 0);
}

/* ---- upgrades ---- */

static struct peer upgraded;

static size_t upgrade_after_two_bytes(void *state, struct bytes bytes)
{
    static const struct net_protocol next = {.data = record_data,
                                             .writable = record_writable,
                                             .closed = record_closed,
                                             .read_bytes = 8192};
    struct peer *peer = state;
    net_write(peer->net, bytes_of_text("101 "));
    upgraded = (struct peer){.net = peer->net, .credit = 4, .is_echo = true};
    net_attach(peer->net, &next, &upgraded);
    CHECK(peer->closed == 0);
    return 2;
}

static void test_an_upgrade_hands_over_the_remaining_input(void **state)
{
    bench.protocol.data = upgrade_after_two_bytes;
    start_port();
    struct peer *peer = connect_peer();
    send_text(peer, "uprest and more");
    expect_text(peer, "101 rest");
    assert_true(HOLDS(peer->closed == 1 && upgraded.closed == 0));
    allow(&upgraded, SIZE_MAX);
    expect_text(peer, " and more");
    hang_up(peer);
    AWAIT(upgraded.closed == 1);
    assert_true(HOLDS(peer->closed == 1 && peer->writable == 0));
    buf_finish(&upgraded.taken);
}

static void attach_nothing(void *context, struct net_connection *net)
{
    bench.peers[0].net = net;
}

static void test_a_connection_without_a_protocol_is_closed(void **state)
{
    start_port_with(attach_nothing);
    expect_eof(connect_peer());
    assert_int_equal(net_port_connections(bench.port), 0);
}

static size_t slow_reads;        /* the loop's */
static size_t slow_reads_before; /* that of a "!" */

/* Each read takes 10 ms of the test's clock. */
static size_t take_slowly(void *state, struct bytes bytes)
{
    bench.frozen_ns += 10 * NS_PER_MS;
    slow_reads_before = *(const char *)bytes.data == '!' ? slow_reads : slow_reads_before;
    slow_reads++;
    return record_data(state, bytes);
}

static void test_costly_connections_take_turns_by_owner(void **state)
{
    enum { FLOOD = 20, ANN = FLOOD / 2 };
    bench.protocol.data = take_slowly;
    start_port();
    for (int i = 0; i <= FLOOD; i++) {
        struct peer *peer = connect_peer();
        ON_LOOP(peer, net_set_owner(peer->net, i == ANN ? 1 : 2));
        send_text(peer, "a");
        AWAIT(has_taken(peer, "a"));
    }
    settle();
    enter_loop(net_port_loop(bench.port, 0));
    slow_reads = 0;
    for (int i = 0; i <= FLOOD; i++) {
        send_text(&bench.peers[i], i == ANN ? "!" : "b");
    }
    leave_loop();
    AWAIT(slow_reads == FLOOD + 1);
    assert_in_range(slow_reads_before, 0, 1);
}

enum { RECORD_BYTES = 16384, LIMIT_BYTES = RECORD_BYTES + 5000 };
static size_t taken_in_iteration;

static void note_taken(struct net_task *task)
{
    taken_in_iteration = bench.peers[0].taken.size - LIMIT_BYTES;
}

/* The second record is written while the first is handled. */
static size_t take_and_let_more_arrive(void *state, struct bytes bytes)
{
    static struct net_task after_iteration = {.run = note_taken};
    struct peer *peer = state;
    bench.frozen_ns += 10 * NS_PER_MS; /* so the connection is costly */
    if (peer->taken.size == LIMIT_BYTES) {
        struct bytes second = pattern(LIMIT_BYTES + RECORD_BYTES, RECORD_BYTES);
        struct pollfd socket = {.fd = net_descriptor(peer->net), .events = POLLIN};
        CHECK(send_some(peer, &second));
        CHECK(poll(&socket, 1, PATIENCE_NS / NS_PER_MS) == 1);
        net_post(net_loop_of(peer->net), &after_iteration);
    }
    return record_data(state, bytes);
}

static void test_the_rest_of_a_tls_burst_is_read_in_its_iteration_up_to_the_limit(void **state)
{
    bench.protocol.data = take_and_let_more_arrive;
    bench.protocol.read_bytes = LIMIT_BYTES;
    start_port();
    struct peer *peer = connect_peer();
    send_bytes(peer, pattern(0, LIMIT_BYTES));
    AWAIT(peer->taken.size == LIMIT_BYTES);
    ON_LOOP(peer, send_bytes(peer, pattern(LIMIT_BYTES, RECORD_BYTES)));
    const struct bytes all = pattern(0, LIMIT_BYTES + 2 * RECORD_BYTES);
    AWAIT(taken_in_iteration > 0 && bytes_equal(buf_bytes(&peer->taken), all));
    assert_int_equal(taken_in_iteration, LIMIT_BYTES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            test_the_rest_of_a_tls_burst_is_read_in_its_iteration_up_to_the_limit, set_up_tls,
            tear_down),
        PLAIN_AND_TLS(test_input_is_whole_and_in_order_whatever_its_pieces),
        PLAIN_AND_TLS(test_input_that_is_left_waits_for_resume),
        PLAIN_AND_TLS(test_a_paused_connection_holds_one_read_and_loses_nothing),
        PLAIN_AND_TLS(test_a_client_that_has_closed_its_side_still_gets_output),
        PLAIN_AND_TLS(test_without_ended_the_connection_closes_after_its_input),
        PLAIN(test_costly_connections_take_turns_by_owner),
        PLAIN(test_a_reset_closes_a_paused_connection),
        PLAIN_AND_TLS(test_an_upgrade_hands_over_the_remaining_input),
        PLAIN(test_a_connection_without_a_protocol_is_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
