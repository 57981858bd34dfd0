/* The life of a socket: opening, receiving, pings, and the end of its token. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/random.h"
#include "slack/socket/socket_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READ_BYTES (16u << 10)
#define STALL_MS 30000
#define INTERACTION_KEPT_NS (300 * NS_PER_S)

static uint64_t now_ns(const struct socket *socket)
{
    return net_now_ns(socket->session.loop);
}

/* ---- the token, and time ---- */

static void end_with_token(struct socket *socket)
{
    if (cluster_time_is_in_doubt(dispatch_identify(socket->session.caller.principal).expires_ms)) {
        socket_disconnect(socket, "refresh_requested", WS_CLOSE_GOING_AWAY,
                          "the token cannot be checked now");
    } else {
        socket_disconnect(socket, "link_disabled", WS_CLOSE_LOGGED_OUT, "the token has ended");
    }
}

static void check_token(struct socket *socket)
{
    struct client_session *session = &socket->session;
    if (!dispatch_refresh_principal(session->host->dispatch, &session->caller.principal)) {
        end_with_token(socket);
    }
}

static void set_timer(struct socket *socket)
{
    const int64_t expires_ms = dispatch_identify(socket->session.caller.principal).expires_ms;
    const int64_t left_ms = expires_ms - cluster_time_ms();
    uint64_t due_ns = socket->ping_ns;
    if (left_ms < (int64_t)(SOCKET_PING_NS / NS_PER_MS)) {
        const uint64_t end_ns =
            now_ns(socket) + (uint64_t)(left_ms > 0 ? left_ms + 1 : 1) * NS_PER_MS;
        due_ns = end_ns < due_ns ? end_ns : due_ns;
    }
    net_set_deadline(socket->net, due_ns);
}

/* The times are rounded, so that one iteration serves many sockets. */
static void plan_ping(struct socket *socket)
{
    socket->ping_ns = (now_ns(socket) + SOCKET_PING_NS) / NS_PER_S * NS_PER_S;
}

static void on_timeout(void *state)
{
    struct socket *socket = state;
    const uint64_t now = now_ns(socket);
    if (socket->is_closing) {
        net_close(socket->net);
        return;
    }
    check_token(socket);
    if (now > socket->heard_ns + SOCKET_SILENCE_NS) {
        socket_close(socket, WS_CLOSE_POLICY, "pings were not answered");
    } else if (socket->message.size > 0 && now > socket->message_ns + SOCKET_PING_NS) {
        socket_close(socket, WS_CLOSE_OVERLOADED, "the message arrives too slowly");
    }
    if (socket->is_closing) {
        return;
    }
    if (now >= socket->ping_ns) {
        ws_engine_write_ping(&socket->engine);
        plan_ping(socket);
        acks_forget(socket, now > INTERACTION_KEPT_NS ? now - INTERACTION_KEPT_NS : 0);
    }
    set_timer(socket);
}

static void on_notice(void *state)
{
    struct socket *socket = state;
    if (!socket->is_closing &&
        dispatch_is_outdated(socket->session.host->dispatch, socket->session.caller.principal)) {
        check_token(socket);
    }
}

/* ---- the stream ---- */

static void wake(void *context)
{
    struct socket *socket = context;
    net_post(socket->session.loop, &socket->task);
}

static void take_news(struct socket *socket)
{
    struct slack_stream_news news;
    slack_stream_take(socket->stream, &news);
    if (news.status.code != DISPATCH_OK) {
        slack_batch_destroy(news.batch);
        char reason[WS_CONTROL_BYTES_MAX - 1];
        (void)snprintf(reason, sizeof(reason), "%.*s", (int)sizeof(reason) - 1,
                       news.status.message);
        if (news.status.code == DISPATCH_UNAUTHENTICATED) {
            end_with_token(socket);
        } else {
            socket_disconnect(socket, "refresh_requested", WS_CLOSE_GOING_AWAY, reason);
        }
        return;
    }
    if (news.is_ready && !socket->is_greeted) {
        socket->is_greeted = true;
        socket_send(socket, envelope_of_hello(socket, news.socket_count));
    }
    if (news.batch != NULL) {
        delivery_begin(socket, news.batch);
    }
}

/* The connection's reference ends here, since the stream may have posted this before its end. */
static void run_task(struct net_task *task)
{
    struct socket *socket = CONTAINER_OF(task, struct socket, task);
    if (socket->net == NULL) {
        client_session_unref(&socket->session);
    } else if (socket->stream != NULL) {
        take_news(socket);
    }
}

static void on_writable(void *state)
{
    struct socket *socket = state;
    delivery_ask(socket);
    if (!socket->is_closing) {
        ws_engine_write_pongs(&socket->engine);
    }
}

/* ---- receiving ---- */

static void drop_message(struct socket *socket)
{
    net_give_arriving(socket->session.host->port, NET_MESSAGES, socket->message_bytes);
    if (socket->message_bytes > 0 && socket->net != NULL) {
        net_attribute_input(socket->net, 0);
    }
    socket->message_bytes = 0;
    buf_finish(&socket->message);
}

static void on_fragment(struct ws_engine *engine, struct bytes fragment, size_t left, bool is_last,
                        bool is_binary)
{
    struct socket *socket = CONTAINER_OF(engine, struct socket, engine);
    if (is_binary) {
        socket_close(socket, WS_CLOSE_BINARY, "text frames only");
    } else if (socket->message.size + fragment.size + left > SOCKET_ACK_BYTES_MAX) {
        socket_close(socket, WS_CLOSE_TOO_BIG, "an acknowledgement may have 256 KiB");
    } else if (!socket->is_closing) {
        socket->message_ns = socket->message.size == 0 ? now_ns(socket) : socket->message_ns;
        buf_append(&socket->message, fragment.data, fragment.size);
    }
    if (buf_failed(&socket->message)) {
        socket_close(socket, WS_CLOSE_OVERLOADED, "out of memory");
    }
    if (is_last && !socket->is_closing) {
        acks_take(socket, buf_bytes(&socket->message));
    }
    if (is_last || socket->is_closing) {
        drop_message(socket);
    }
}

static void on_close_frame(struct ws_engine *engine, struct bytes payload)
{
    struct socket *socket = CONTAINER_OF(engine, struct socket, engine);
    socket->is_close_received = true;
    socket_close(socket, ws_engine_answer_close(engine, payload), "");
    net_finish(socket->net);
}

static void on_fault(struct ws_engine *engine)
{
    socket_close(CONTAINER_OF(engine, struct socket, engine), WS_CLOSE_PROTOCOL_ERROR,
                 "a faulty frame");
}

/* Charges the message that a read has left unfinished. */
static void keep_message(struct socket *socket)
{
    const size_t more = socket->message.size - socket->message_bytes;
    if (net_take_input(socket->net, NET_MESSAGES, socket->message_bytes, more)) {
        socket->message_bytes += more;
        net_attribute_input(socket->net, socket->message_bytes);
    } else {
        drop_message(socket);
        socket_close(socket, WS_CLOSE_OVERLOADED, "out of memory");
    }
}

static size_t on_data(void *state, struct bytes bytes)
{
    struct socket *socket = state;
    size_t taken = 0;
    socket->heard_ns = now_ns(socket);
    while (taken < bytes.size && !socket->is_close_received &&
           (socket->answer_count < SOCKET_ANSWERS_MAX || socket->is_closing)) {
        taken += ws_engine_read(
            &socket->engine, (struct bytes){(const char *)bytes.data + taken, bytes.size - taken});
    }
    if (socket->engine.frames.ping_count > 0) {
        net_wake(socket->net);
    }
    if (socket->message.size > socket->message_bytes) {
        keep_message(socket);
    }
    return taken;
}

/* ---- life ---- */

static void on_goodbye(void *state, enum net_goodbye why)
{
    socket_disconnect(state, "refresh_requested", WS_CLOSE_GOING_AWAY, "shutting down");
}

static void on_closed(void *state)
{
    struct socket *socket = state;
    socket->net = NULL;
    socket_close(socket, WS_CLOSE_NORMAL, "");
    ws_engine_finish(&socket->engine);
    drop_message(socket);
    wake(socket);
}

static void destroy(struct client_session *session)
{
    struct socket *socket = CONTAINER_OF(session, struct socket, session);
    acks_forget(socket, UINT64_MAX);
    delivery_finish(socket);
    free(socket);
}

static const struct net_protocol protocol = {
    .data = on_data,
    .writable = on_writable,
    .timeout = on_timeout,
    .goodbye = on_goodbye,
    .notice = on_notice,
    .closed = on_closed,
    .read_bytes = READ_BYTES,
    .stall_ms = STALL_MS,
};

int slack_socket_open(const struct slack_handshake *handshake, struct client_session *from)
{
    static const struct client_session_kind kind = {.destroy = destroy};
    static const struct ws_engine_events events = {
        .fragment = on_fragment, .close_frame = on_close_frame, .fault = on_fault};
    const size_t url_size = strlen(handshake->base_url) + 1;
    struct socket *socket = calloc(1, sizeof(*socket) + url_size);
    if (socket == NULL) {
        return ERR_NOMEM;
    }
    client_session_init(&socket->session, &kind, from->host, handshake->net);
    delivery_init(socket);
    list_init(&socket->interactions);
    memcpy(socket->base_url, handshake->base_url, url_size);
    random_bytes(&socket->envelope_count, sizeof(socket->envelope_count));
    socket->service = handshake->service;
    socket->signer = *handshake->signer;
    socket->task.run = run_task;
    int rc = slack_stream_open(from->host->dispatch, &from->caller, wake, socket, &socket->stream);
    if (rc == 0) {
        rc = ws_engine_open(&socket->engine, handshake->engines, handshake->net, handshake->head,
                            &events);
    }
    if (rc != 0) {
        socket_close(socket, WS_CLOSE_NORMAL, "");
        wake(socket);
        return rc;
    }
    socket->net = handshake->net;
    socket->heard_ns = now_ns(socket);
    client_session_move(&socket->session, from);
    client_show_online(&socket->session);
    net_attribute_input(socket->net, 0); /* of the handshake */
    net_attach(socket->net, &protocol, socket);
    plan_ping(socket);
    set_timer(socket);
    on_notice(socket); /* its account may have changed since the ticket's check */
    return 0;
}
