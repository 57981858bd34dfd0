/* The server's pings, on a real port with a clock that the test moves. */
#include "unit/net/backlog_testing.h"

#include "dispatch/handler.h"
#include "irc/client.h"

#define SILENCE_MS UINT64_C(90000) /* SILENCE_NS of client.c */

static struct dispatch idle_dispatch; /* the client makes no calls */
static struct irc_service service = {.name = "test", .options.dispatch = &idle_dispatch};
static struct irc_client *client;

/* Skips the registration, which needs a node. */
static void open_registered(void *context, struct net_connection *net)
{
    client_host_init(&service.host, &service.options, bench.port);
    irc_client_open(&service.host, net);
    client = net->state;
    client_session_ref(&client->session); /* the test reads it after the close */
    client->is_registered = true;
    irc_set_deadline(client);
    bench.peers[0].net = net;
}

/* After a failure the client may still be connected, and draining it would need a node. */
static int disconnect(void **state)
{
    hang_up(&bench.peers[0]);
    enter_loop(client->session.loop);
    client_session_unref(&client->session);
    leave_loop();
    settle();
    return tear_down(state);
}

static void test_a_ping_behind_a_backlog_is_late_only_without_progress(void **state)
{
    bench.client_buffer_bytes = SLOW_BUFFER_BYTES;
    start_port_with(open_registered);
    struct peer *peer = connect_peer();
    write_backlog(peer);
    pass_ms(SILENCE_MS + 2000);
    assert_true(HOLDS(client->is_pinged));
    receive_part(peer);
    pass_ms(SILENCE_MS);
    assert_false(HOLDS(client->is_closing));

    /* Progress counts like a line from the client, so both periods of silence begin again. */
    receive_part(peer);
    pass_ms(2 * SILENCE_MS);
    assert_false(HOLDS(client->is_closing));
    pass_ms(2 * SILENCE_MS);
    assert_true(HOLDS(client->is_closing));

    receive_part(peer);
    receive_part(peer);
    expect_text(peer, "PING :test\r\nERROR :Closing link: Ping timeout\r\n");
    expect_eof(peer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_ping_behind_a_backlog_is_late_only_without_progress,
                                        set_up, disconnect),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
