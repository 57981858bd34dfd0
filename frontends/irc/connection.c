/* The events of a connection: opening, output, deadlines, closing. */
#include "base/memory.h"
#include "client.h"
#include "common/lines.h"

#include <stdlib.h>
#include <string.h>

/* What was written after the client closed its socket has not reached it, so that is not marked. */
static void on_ended(void *state, bool has_input)
{
    struct irc_client *client = state;
    if (has_input || client->command != NULL) {
        return;
    }
    if (net_is_drained(client->net)) {
        irc_close_soon(client, "End of input");
    } else {
        irc_close(client, "End of input");
    }
}

static void on_goodbye(void *state, enum net_goodbye why)
{
    struct irc_client *client = state;
    if (why == NET_DRAIN) {
        irc_close_soon(client, "This node is shutting down");
    } else {
        irc_close(client, "Too many connections");
        (void)net_flush(client->net);
    }
}

static void on_closed(void *state)
{
    struct irc_client *client = state;
    client->net = NULL;
    client->is_closing = true;
    client_cancel_login(&client->session);
    lines_drop(client->service->host.port, &client->partial);
    irc_drop_batch(client);
    irc_index_client(client, false);
    irc_rooms_quit(client, "Connection closed");
    irc_channels_close(client);
    irc_poll(client);
    client_session_unref(&client->session);
}

static void destroy(struct client_session *session)
{
    struct irc_client *client = CONTAINER_OF(session, struct irc_client, session);
    irc_end_handshake(client);
    sent_finish(&client->sent);
    buf_finish(&client->quote);
    free(client->away);
    free(client->user_name);
    free(client->real_name);
    free(client->edges);
    free(client->nick);
    free(client->user_id);
    free(client);
}

static void say_farewell(struct irc_request *request)
{
    irc_close(request->client, request->client->farewell);
}

static void begin_farewell(struct irc_request *request)
{
    irc_store_marks(request, say_farewell);
}

static void on_timeout(void *state)
{
    struct irc_client *client = state;
    if (irc_now_ns(client) >= client->tick_ns) {
        client->tick_ns = NET_NEVER;
        irc_channels_tick(client);
        irc_marks_tick(client);
    }
    if (client->farewell != NULL && client->command == NULL && !client->is_closing) {
        client->command = irc_request_create(client);
        irc_run(client->command, begin_farewell);
    }
    if (irc_now_ns(client) < irc_silent_until_ns(client)) {
        irc_set_deadline(client);
    } else if (client->is_registered && net_check_backlog(client->net) && client->is_pinged) {
        client->heard_ns = irc_now_ns(client);
        irc_set_deadline(client);
    } else if (!client->is_registered || client->is_pinged) {
        irc_close(client, client->is_pinged ? "Ping timeout" : "Registration timeout");
    } else {
        struct buf line = {0};
        buf_printf(&line, "PING :%s\r\n", client->service->name);
        irc_write(client, &line);
        client->is_pinged = true;
        irc_set_deadline(client);
    }
}

static void on_writable(void *state)
{
    struct irc_client *client = state;
    irc_poll(client);
    irc_channels_written(client);
    irc_refresh_names(client);
    if (client->command == NULL) {
        net_resume(client->net);
    }
}

void irc_client_open(void *host, struct net_connection *net)
{
    static const struct client_session_kind kind = {.logged_in = irc_logged_in, .destroy = destroy};
    static const struct net_protocol protocol = {
        .data = irc_on_data,
        .ended = on_ended,
        .writable = on_writable,
        .timeout = on_timeout,
        .goodbye = on_goodbye,
        .closed = on_closed,
        .read_bytes = NET_READ_BYTES_MAX,
    };
    struct irc_client *client = NEW(*client);
    client->service = CONTAINER_OF(host, struct irc_service, host);
    client->net = net;
    client->handshake = NEW(*client->handshake);
    client_session_init(&client->session, &kind, host, net);
    client_show_online(&client->session);
    memcpy(client->session.address, net_peer(net)->address, sizeof(client->session.address));
    net_set_owner(net, client_owner(&client->session));
    client->session.is_private = net_peer(net)->is_local || net_tls(net) != NULL;
    feed_init(&client->feed, &client->session, net, &irc_feed_events);
    list_init(&client->channels);
    client->heard_ns = irc_now_ns(client);
    client->tick_ns = NET_NEVER;
    client->service->connections_total++;
    net_attach(net, &protocol, client);
    irc_set_deadline(client);
}
