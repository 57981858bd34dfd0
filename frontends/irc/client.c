/* The life of a connection: opening, deadlines, closing. */
#include "client.h"

#include "text.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#define REGISTRATION_NS (30 * NS_PER_S)
#define SILENCE_NS (90 * NS_PER_S)    /* before a PING, and as long again for any answer */
#define CLOSE_WAIT_NS (10 * NS_PER_S) /* for the client to take its last output */
#define REASON_BYTES_MAX 200

/* ---- the clients by user ---- */

static int compare_user(const void *user_id, const void *client)
{
    return strcmp(user_id, ((const struct irc_client *)client)->user_id);
}

static int compare_clients(const void *a, const void *b)
{
    int order = compare_user(((const struct irc_client *)a)->user_id, b);
    return order != 0 ? order : ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

void irc_index_client(struct irc_client *client, bool is_indexed)
{
    struct irc_service *service = client->service;
    if (is_indexed) {
        service->client_count += tsearch(client, &service->clients, compare_clients) != NULL;
    } else if (client->is_registered) {
        service->client_count -= tdelete(client, &service->clients, compare_clients) != NULL;
    }
}

struct irc_client *irc_find_client(struct irc_service *service, const char *user_id)
{
    struct irc_client *const *found = tfind(user_id, &service->clients, compare_user);
    return found != NULL ? *found : NULL;
}

/* ---- closing ---- */

static void leave_rooms(struct irc_client *client, const char *reason)
{
    LIST_FOR_EACH (link, &client->channels) {
        irc_room_leave(LIST_ENTRY(link, struct irc_channel, link), IRC_QUIT, reason);
    }
}

static void finish(struct irc_client *client)
{
    client->is_closing = true;
    net_set_deadline(client->net, irc_now_ns(client) + CLOSE_WAIT_NS);
    net_finish(client->net);
}

void irc_close(struct irc_client *client, const char *reason)
{
    if (client->is_closing) {
        return;
    }
    struct buf line = {0};
    if (client->command != NULL) {
        irc_reply_end(client->command);
    }
    buf_printf(&line, "ERROR :Closing link: %s\r\n", reason);
    irc_write(client, &line);
    finish(client);
}

static void say_farewell(struct irc_request *request)
{
    irc_close(request->client, request->client->farewell);
}

static void begin_farewell(struct irc_request *request)
{
    irc_store_marks(request, say_farewell);
}

void irc_close_soon(struct irc_client *client, const char *reason)
{
    client->farewell = client->farewell != NULL ? client->farewell : reason;
    if (client->command == NULL && !client->is_closing) {
        client->command = irc_request_create(client);
        irc_run(client->command, begin_farewell);
    }
}

static void end_quit(struct irc_request *request)
{
    struct buf reason = {0};
    struct buf line = {0};
    buf_append_text(&reason, "Quit: ");
    irc_text_append_short(&reason, bytes_of_text(request->line->params[0]), REASON_BYTES_MAX);
    leave_rooms(request->client, buf_text(&reason));
    buf_printf(&line, "ERROR :Closing link: %s\r\n", buf_text(&reason));
    irc_reply_lines(request, buf_bytes(&line));
    irc_reply_end(request);
    finish(request->client);
    buf_finish(&line);
    buf_finish(&reason);
}

void irc_quit(struct irc_request *request)
{
    irc_store_marks(request, end_quit);
}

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
    irc_drop_partial(client);
    irc_index_client(client, false);
    leave_rooms(client, "Connection closed");
    irc_channels_close(client);
    irc_poll(client);
    client_session_unref(&client->session);
}

static void destroy(struct client_session *session)
{
    struct irc_client *client = CONTAINER_OF(session, struct irc_client, session);
    irc_end_handshake(client);
    free(client->away);
    free(client->edges);
    free(client->nick);
    free(client->user_id);
    free(client);
}

/* ---- deadlines ---- */

static uint64_t silent_until_ns(const struct irc_client *client)
{
    return client->heard_ns + (!client->is_registered ? REGISTRATION_NS
                               : client->is_pinged    ? 2 * SILENCE_NS
                                                      : SILENCE_NS);
}

static void set_deadline(struct irc_client *client)
{
    uint64_t due_ns = silent_until_ns(client);
    if (!client->is_closing) {
        net_set_deadline(client->net, client->tick_ns < due_ns ? client->tick_ns : due_ns);
    }
}

void irc_tick_within(struct irc_client *client, uint64_t ns)
{
    if (irc_now_ns(client) + ns < client->tick_ns) {
        client->tick_ns = irc_now_ns(client) + ns;
        set_deadline(client);
    }
}

static void on_timeout(void *state)
{
    struct irc_client *client = state;
    if (irc_now_ns(client) >= client->tick_ns) {
        client->tick_ns = NET_NEVER;
        irc_channels_tick(client);
        irc_marks_tick(client);
    }
    if (irc_now_ns(client) < silent_until_ns(client)) {
        set_deadline(client);
    } else if (!client->is_registered || client->is_pinged) {
        irc_close(client, client->is_pinged ? "Ping timeout" : "Registration timeout");
    } else {
        struct buf line = {0};
        buf_printf(&line, "PING :%s\r\n", client->service->name);
        irc_write(client, &line);
        client->is_pinged = true;
        set_deadline(client);
    }
}

/* ---- opening, and output ---- */

bool irc_is_backlogged(const struct irc_client *client)
{
    return client->is_closing ||
           net_unsent(client->net) >= client->page_bytes + IRC_BACKLOG_BYTES_MAX;
}

static void on_writable(void *state)
{
    struct irc_client *client = state;
    irc_poll(client);
    irc_deliver_more(client);
    irc_refresh_names(client);
    if (client->command == NULL) {
        net_resume(client->net);
    }
}

void irc_client_open(void *service, struct net_connection *net)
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
    struct irc_client *client = calloc(1, sizeof(*client));
    struct irc_handshake *handshake = calloc(1, sizeof(*handshake));
    if (client == NULL || handshake == NULL) {
        free(client);
        free(handshake);
        return;
    }
    client->service = service;
    client->net = net;
    client->handshake = handshake;
    client_session_init(&client->session, &kind, &client->service->host, net);
    memcpy(client->session.address, net_peer(net)->address, sizeof(client->session.address));
    client->session.is_private = net_peer(net)->is_local || net_tls(net) != NULL;
    feed_init(&client->feed, &client->session, net, &irc_feed_events);
    list_init(&client->channels);
    client->heard_ns = irc_now_ns(client);
    client->tick_ns = NET_NEVER;
    client->service->connections_total++;
    net_attach(net, &protocol, client);
    set_deadline(client);
}
