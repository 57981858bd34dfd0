/* The server's pings, on a real port with a clock that the test moves. */
#include "unit/net/backlog_testing.h"

#include "h2/h2_internal.h"

#define KEEPALIVE_MS 5000
#define PONG_WAIT_MS 20000 /* PATIENCE_MS of connection.c */

static struct h2_server *server;

static int start_server(void **state)
{
    const struct h2_server_options options = {.address = "127.0.0.1:0",
                                              .connections_max = PEERS_MAX,
                                              .keepalive_ms = KEEPALIVE_MS,
                                              .memory = &bench.memory};
    const struct h2_server_handler no_calls = {0};
    struct listen_fault fault;
    (void)set_up(state);
    assert_int_equal(h2_server_create(&options, &no_calls, &fault, &server), 0);
    bench.port = h2_server_net(server);
    bench.number = h2_server_port(server);
    bench.client_buffer_bytes = SLOW_BUFFER_BYTES;
    return 0;
}

static int stop_server(void **state)
{
    bench.frozen_ns = 0; /* stopping waits by the kernel's clock */
    h2_server_stop(server, 0);
    h2_server_destroy(server);
    bench.port = NULL;
    return tear_down(state);
}

static bool is_connected(void)
{
    return !list_is_empty(&server->connections);
}

static struct h2_connection *connection(void)
{
    return LIST_ENTRY(server->connections.next, struct h2_connection, link);
}

/* RFC 9113, 3.4: the preface ends with a SETTINGS frame, which may be empty. */
static struct peer *connect_and_greet(void)
{
    static const uint8_t settings[] = {0, 0, 0, NGHTTP2_SETTINGS, 0, 0, 0, 0, 0};
    struct peer *peer = &bench.peers[bench.peer_count++];
    peer->fd = dial(1);
    assert_int_equal(fcntl(peer->fd, F_SETFL, O_NONBLOCK), 0);
    send_text(peer, NGHTTP2_CLIENT_MAGIC);
    send_bytes(peer, (struct bytes){settings, sizeof(settings)});
    AWAIT(is_connected() && connection()->is_greeted);
    peer->net = connection()->net;
    return peer;
}

static void test_a_ping_behind_a_backlog_is_late_only_without_progress(void **state)
{
    struct peer *peer = connect_and_greet();
    write_backlog(peer);
    pass_ms(KEEPALIVE_MS + 2000);
    assert_true(HOLDS(is_connected() && connection()->pinged_ns != 0));
    for (size_t i = 0; i < 2; i++) {
        receive_part(peer);
        pass_ms(PONG_WAIT_MS);
        assert_true(HOLDS(is_connected()));
    }
    pass_ms(PONG_WAIT_MS);
    assert_false(HOLDS(is_connected()));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_ping_behind_a_backlog_is_late_only_without_progress,
                                        start_server, stop_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
