/* Closes that a client cannot bring about at will, or only slowly: memory that runs out, responses
 * that are not read, pings that are not answered. On a real port with a clock that the test moves.
 */
#include "unit/net/net_testing.h"

#include "net/net_internal.h"
#include "ws/ws_internal.h"

enum {
    TEXT = 0x81,
    FIRST_FRAGMENT = 0x01,
    FRAGMENT = 0x00,
    CLOSE = 0x88,
    PING = 0x89,
    PONG = 0x8a
};

#define SHORTAGE_BYTES (50u << 20)

static struct {
    struct frontend_options options;
    struct client_host host;
    struct ws_service service;
    struct peer *peer;
    struct ws *ws;
    size_t read_bytes;  /* of the peer's `got` */
    size_t other_bytes; /* taken from the budget as if by other clients */
    bool is_heartbeat_failing;
} fixture;

/* ---- in place of ws_notice.c, which needs a node ---- */

void ws_append_hello(const struct client_host *host, struct buf *out)
{
    buf_append_text(out, "hello");
}

void ws_append_leader(const struct client_host *host, struct buf *out)
{
    buf_append_text(out, "leader");
}

static void fail_text(struct buf *text)
{
    text->max_bytes = text->size;
    (void)buf_extend(text, text->capacity + 1);
}

void ws_append_heartbeat(struct buf *out)
{
    buf_append_text(out, "heartbeat");
    if (fixture.is_heartbeat_failing) {
        fail_text(out);
    }
}

/* ---- the client ---- */

static const uint8_t *read_bytes(size_t size)
{
    UNTIL(receive(fixture.peer) >= fixture.read_bytes + size);
    fixture.read_bytes += size;
    return fixture.peer->got.data + fixture.read_bytes - size;
}

/* Returns the frame's first byte. */
static uint8_t read_frame(struct bytes *payload)
{
    const uint8_t *header = read_bytes(2);
    uint8_t first = header[0];
    size_t size = header[1];
    size_t length_bytes = size == 127 ? 8 : size == 126 ? 2 : 0;
    for (size_t i = 0; i < length_bytes; i++) {
        size = (i == 0 ? 0 : size << 8) | *read_bytes(1);
    }
    *payload = (struct bytes){read_bytes(size), size};
    return first;
}

static void expect_frame(uint8_t first, const char *text)
{
    struct bytes payload;
    assert_int_equal(read_frame(&payload), first);
    assert_true(bytes_equal(payload, bytes_of_text(text)));
}

static void expect_nothing(void)
{
    settle();
    assert_int_equal(receive(fixture.peer), fixture.read_bytes);
}

static void expect_close(unsigned code, const char *reason)
{
    char payload[WS_CONTROL_BYTES_MAX];
    snprintf(payload, sizeof(payload), "%c%c%s", code >> 8, code & 0xff, reason);
    expect_frame(CLOSE, payload);
    expect_nothing();
}

/* With a mask of zeros. */
static void send_frame(uint8_t first, struct bytes payload)
{
    uint8_t header[WS_HEADER_BYTES_MAX + 4] = {0};
    size_t begin = ws_frames_put_header(header, payload.size);
    header[begin] = first;
    header[begin + 1] |= 0x80;
    send_bytes(fixture.peer, (struct bytes){header + begin, sizeof(header) - begin});
    send_bytes(fixture.peer, payload);
}

static void send_fragment(size_t size)
{
    size_t before = 0;
    ON_LOOP(fixture.peer, before = fixture.ws->message.size);
    send_frame(before == 0 ? FIRST_FRAGMENT : FRAGMENT, pattern(0, size));
    AWAIT(fixture.ws->message.size == before + size);
}

/* ---- the server ---- */

static int open_socket(void **state)
{
    static max_align_t no_dispatch[4096]; /* zeros: nobody must log in */
    const struct http_head head = {.websocket_key = bytes_of_text("dGhlIHNhbXBsZSBub25jZQ==")};
    struct client_session from = {0};
    (void)set_up(state);
    start_port();
    memset(&fixture, 0, sizeof(fixture));
    fixture.options = (struct frontend_options){.dispatch = (struct dispatch *)no_dispatch,
                                                .heartbeat_ms = 3600000,
                                                .max_frame_bytes = 1u << 20};
    client_host_init(&fixture.host, &fixture.options, bench.port);
    assert_int_equal(ws_service_init(&fixture.service, &fixture.host, 1), 0);
    struct peer *peer = fixture.peer = connect_peer();
    ON_LOOP(peer, assert_int_equal(ws_open(&fixture.service, peer->net, &from, &head, NULL), 0);
            fixture.ws = peer->net->state);
    while (fixture.read_bytes < 4 || memcmp(read_bytes(0) - 4, "\r\n\r\n", 4) != 0) {
        (void)read_bytes(1);
    }
    expect_frame(TEXT, "hello");
    return 0;
}

static int close_socket(void **state)
{
    budget_give(&bench.memory, fixture.other_bytes);
    (void)tear_down(state);
    ws_service_finish(&fixture.service);
    assert_int_equal(fixture.service.socket_count, 0);
    return 0;
}

static void make_memory_short(void)
{
    assert_true(budget_take(&bench.memory, SHORTAGE_BYTES));
    fixture.other_bytes = SHORTAGE_BYTES;
}

/* On the loop. */
static void respond(struct bytes response)
{
    struct buf text = {0};
    ws_begin_text(&text);
    buf_append(&text, response.data, response.size);
    ws_send(fixture.ws, &text);
}

/* ---- memory ---- */

static void test_too_many_unread_responses_end_with_1013_behind_those_that_are_queued(void **state)
{
    const struct bytes response = pattern(0, 1u << 20);
    size_t queued = 0;
    enter_loop(fixture.ws->session.loop);
    for (respond(response); fixture.ws->close_code == 0; respond(response)) {
        assert_true(++queued * response.size <= WS_BACKLOG_MAX);
    }
    respond(bytes_of_text("goes nowhere"));
    const int large_bytes = 4 << 20;
    (void)setsockopt(net_descriptor(fixture.ws->net), SOL_SOCKET, SO_SNDBUF, &large_bytes,
                     sizeof(large_bytes));
    leave_loop();
    assert_true((queued + 2) * response.size > WS_BACKLOG_MAX);
    for (size_t i = 0; i < queued; i++) {
        struct bytes payload;
        assert_int_equal(read_frame(&payload), TEXT);
        assert_true(bytes_equal(payload, response));
    }
    expect_close(1013, "too many answers are not read");
    assert_int_equal(budget_used(&bench.memory), 0);
}

static void test_a_response_without_memory_ends_with_1013(void **state)
{
    struct buf text = {0};
    ws_begin_text(&text);
    fail_text(&text);
    ON_LOOP(fixture.peer, respond(bytes_of_text("earlier")); ws_send(fixture.ws, &text));
    expect_frame(TEXT, "earlier");
    expect_close(1013, "out of memory");
}

static void test_a_heartbeat_without_memory_ends_with_1013(void **state)
{
    ON_LOOP(fixture.peer, fixture.options.heartbeat_ms = 1000; ws_set_timer(fixture.ws));
    pass_ms(1250);
    expect_frame(TEXT, "heartbeat");
    ON_LOOP(fixture.peer, fixture.is_heartbeat_failing = true);
    pass_ms(1250);
    expect_close(1013, "out of memory");
}

static void test_a_message_without_memory_ends_with_1013(void **state)
{
    ON_LOOP(fixture.peer, fixture.ws->message.max_bytes = 10);
    send_frame(FIRST_FRAGMENT, bytes_of_text("[1,2,3,4,5,6,7,8"));
    expect_close(1013, "out of memory");
    send_frame(0x80 | FRAGMENT, bytes_of_text(",9]"));
    send_frame(CLOSE, bytes_of_text(""));
    AWAIT(fixture.service.socket_count == 0);
    expect_nothing();
    assert_int_equal(fixture.service.closed_for_fault_total, 1);
}

static void test_unread_responses_end_the_connection_when_others_make_memory_short(void **state)
{
    ON_LOOP(fixture.peer, respond(pattern(0, 4u << 20)));
    pass_ms(12000);
    assert_int_equal(net_port_connections(bench.port), 1);
    make_memory_short();
    /* The client's kernel may have taken a little more in the meantime. */
    for (int i = 0; i < 30 && net_port_connections(bench.port) > 0; i++) {
        pass_ms(500);
    }
    assert_int_equal(net_port_connections(bench.port), 0);
}

/* ---- slow messages ---- */

static void test_a_message_may_take_longer_than_10_s_only_while_it_progresses(void **state)
{
    for (int i = 0; i < 4; i++) {
        send_fragment(20000); /* 27 kbit/s */
        pass_ms(6000);
        expect_nothing();
    }
    send_fragment(1);
    pass_ms(5500);
    expect_close(1013, "the message arrives too slowly");
    assert_int_equal(budget_used(&bench.memory), 0);
}

static void test_a_message_has_10_s_while_others_make_memory_short(void **state)
{
    make_memory_short();
    for (int i = 0; i < 2; i++) {
        expect_nothing();
        send_fragment(WS_PROGRESS_BYTES);
        pass_ms(6000);
    }
    expect_close(1013, "the message arrives too slowly");
}

static void test_a_message_is_not_late_while_the_node_does_not_read(void **state)
{
    send_fragment(5000);
    ON_LOOP(fixture.peer, fixture.ws->calls = WS_CALLS_PAUSE; ws_regulate(fixture.ws));
    pass_ms(15000);
    ON_LOOP(fixture.peer, fixture.ws->calls = 0; ws_regulate(fixture.ws));
    pass_ms(9000);
    expect_nothing();
    pass_ms(2500);
    expect_close(1013, "the message arrives too slowly");
}

/* ---- pings ---- */

static void await_ping(void)
{
    pass_ms(WS_IDLE_PING_NS / NS_PER_MS - 500);
    expect_nothing();
    pass_ms(1250);
    expect_frame(PING, "raftogram");
}

static void test_pings_without_a_response_end_with_1008_and_the_connection(void **state)
{
    await_ping();
    pass_ms(WS_PONG_WAIT_NS / NS_PER_MS - 1000);
    expect_nothing();
    pass_ms(2000);
    expect_close(1008, "pings were not answered");
    UNTIL((receive(fixture.peer), fixture.peer->has_eof));
}

static void test_a_ping_behind_a_backlog_is_late_only_after_the_backlog(void **state)
{
    const int large_bytes = 4 << 20;
    const int fd = net_descriptor(fixture.ws->net);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &large_bytes, sizeof(int)), 0);
    ON_LOOP(fixture.peer, respond(pattern(0, 300u << 10)));
    pass_ms(WS_IDLE_PING_NS / NS_PER_MS + 750);
    AWAIT(fixture.ws->is_ping_sent);
    struct bytes payload;
    assert_int_equal(read_frame(&payload), TEXT);
    expect_frame(PING, "raftogram");
    pass_ms(WS_PONG_WAIT_NS / NS_PER_MS + 1000);
    expect_nothing();
    pass_ms(WS_PONG_WAIT_NS / NS_PER_MS + 1000);
    expect_close(1008, "pings were not answered");
}

static void test_any_byte_counts_as_the_response_to_a_ping(void **state)
{
    static const uint8_t empty_pong[] = {PONG, 0x80, 0, 0, 0, 0};
    for (size_t i = 0; i < 3; i++) {
        await_ping();
        pass_ms(WS_PONG_WAIT_NS / NS_PER_MS - 1000);
        send_bytes(fixture.peer, (struct bytes){empty_pong + 2 * i, 2});
        AWAIT(!fixture.ws->is_ping_sent);
    }
    await_ping();
}

static void test_each_ping_has_its_pong(void **state)
{
    static const char *const payloads[] = {"a", "", "bc"};
    enter_loop(fixture.ws->session.loop); /* so that they are read at once */
    for (size_t i = 0; i < 3; i++) {
        send_frame(PING, bytes_of_text(payloads[i]));
    }
    leave_loop();
    for (size_t i = 0; i < 3; i++) {
        expect_frame(PONG, payloads[i]);
    }
    expect_nothing();
}

/* ---- closing ---- */

static void test_the_first_code_stays(void **state)
{
    ON_LOOP(fixture.peer, ws_close(fixture.ws, WS_CLOSE_TOO_BIG, "first", false);
            ws_close(fixture.ws, WS_CLOSE_OVERLOADED, "second", true));
    expect_close(1009, "first");
}

static void test_a_client_has_10_s_for_its_close_frame(void **state)
{
    ON_LOOP(fixture.peer, ws_close(fixture.ws, WS_CLOSE_POLICY, "go", true));
    expect_close(1008, "go");
    pass_ms(WS_CLOSE_WAIT_NS / NS_PER_MS - 100);
    assert_int_equal(net_port_connections(bench.port), 1);
    pass_ms(200);
    assert_int_equal(net_port_connections(bench.port), 0);
}

#define ON_SOCKET(test) cmocka_unit_test_setup_teardown(test, open_socket, close_socket)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_SOCKET(test_too_many_unread_responses_end_with_1013_behind_those_that_are_queued),
        ON_SOCKET(test_a_response_without_memory_ends_with_1013),
        ON_SOCKET(test_a_heartbeat_without_memory_ends_with_1013),
        ON_SOCKET(test_a_message_without_memory_ends_with_1013),
        ON_SOCKET(test_unread_responses_end_the_connection_when_others_make_memory_short),
        ON_SOCKET(test_a_message_may_take_longer_than_10_s_only_while_it_progresses),
        ON_SOCKET(test_a_message_has_10_s_while_others_make_memory_short),
        ON_SOCKET(test_a_message_is_not_late_while_the_node_does_not_read),
        ON_SOCKET(test_pings_without_a_response_end_with_1008_and_the_connection),
        ON_SOCKET(test_a_ping_behind_a_backlog_is_late_only_after_the_backlog),
        ON_SOCKET(test_any_byte_counts_as_the_response_to_a_ping),
        ON_SOCKET(test_each_ping_has_its_pong),
        ON_SOCKET(test_the_first_code_stays),
        ON_SOCKET(test_a_client_has_10_s_for_its_close_frame),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
