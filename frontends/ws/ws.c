/* The life of a connection: opening, receiving, its deadlines, closing. */
#include "ws_internal.h"

#include "base/errors.h"
#include "base/log.h"
#include "common/errand.h"

#include <stdlib.h>
#include <sys/resource.h>

/* Descriptors beside those of two ports' clients: the reserves, peers, and the node's files. */
#define OTHER_DESCRIPTORS 4096

/* ---- deadlines ---- */

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t heartbeat_ns(const struct ws *ws)
{
    return ws->session.host->options->heartbeat_ms * NS_PER_MS;
}

/* When a heartbeat or a ping is due, or a pong is late. These times are rounded up to steps that
 * many sockets share, so that one iteration serves many. */
static uint64_t keepalive_due_ns(const struct ws *ws, uint64_t now)
{
    uint64_t sent_ns = ws->is_heartbeat_due ? now : ws->last_sent_ns;
    uint64_t ping_ns = ws->is_ping_sent ? ws->ping_sent_ns + WS_PONG_WAIT_NS
                                        : ws->last_received_ns + WS_IDLE_PING_NS;
    if (ping_ns <= now && (ws->is_ping_due || ws->is_paused)) {
        ping_ns = now + NS_PER_S; /* the socket is full, or is not read from */
    }
    uint64_t step_ns = least(heartbeat_ns(ws) / 20, NS_PER_S / 4) + 1;
    return (least(sent_ns + heartbeat_ns(ws), ping_ns) / step_ns + 1) * step_ns;
}

void ws_set_timer(struct ws *ws)
{
    uint64_t now = ws_now_ns(ws);
    uint64_t due = ws->close_code != 0 ? ws->close_since_ns + WS_CLOSE_WAIT_NS
                                       : least(keepalive_due_ns(ws, now), ws_login_due_ns(ws, now));
    if (ws->message.size > 0) {
        due = least(due, now + NS_PER_S);
    }
    net_set_deadline(ws->net, due > now + WS_TIMER_MIN_NS ? due : now + WS_TIMER_MIN_NS);
}

static void drop_message(struct ws *ws)
{
    net_give_arriving(ws->session.host->port, NET_MESSAGES, ws->message_bytes);
    ws->message_bytes = 0;
    if (ws->net != NULL) {
        net_attribute_input(ws->net, 0);
    }
    buf_finish(&ws->message);
}

/* True if a message is unfinished after WS_MESSAGE_WAIT_NS. Unless memory is short, progress earns
 * more time, and the time does not count in which the connection is not read from. */
static bool is_message_late(const struct ws *ws, uint64_t now)
{
    if (ws->message.size > 0 && net_is_short_for(ws->session.host->port, NET_MESSAGES)) {
        return now > ws->message_since_ns + WS_MESSAGE_WAIT_NS;
    }
    return ws->message.size >= WS_LATE_BYTES_MIN && !ws->is_paused &&
           now > ws->message_progress_ns + WS_MESSAGE_WAIT_NS;
}

static void on_timeout(void *state)
{
    struct ws *ws = state;
    uint64_t now = ws_now_ns(ws);
    if (is_message_late(ws, now)) {
        drop_message(ws);
        ws_close(ws, WS_CLOSE_OVERLOADED, "the message arrives too slowly", true);
    }
    if (ws->close_code != 0 && now >= ws->close_since_ns + WS_CLOSE_WAIT_NS) {
        net_close(ws->net);
        return;
    }
    if (ws->close_code == 0) {
        ws_login_on_timer(ws, now);
    }
    const bool is_pong_late =
        ws->is_ping_sent && !ws->is_paused && now >= ws->ping_sent_ns + WS_PONG_WAIT_NS;
    if (is_pong_late && net_check_backlog(ws->net)) {
        ws->ping_sent_ns = now;
    } else if (is_pong_late) {
        /* The client is dead, or does not follow RFC 6455, 5.5.2; in that case it can read the
         * reason. */
        ws_close(ws, WS_CLOSE_POLICY, "pings were not answered", true);
        net_finish(ws->net);
    }
    ws->is_heartbeat_due = ws->is_heartbeat_due || now >= ws->last_sent_ns + heartbeat_ns(ws);
    ws->is_ping_due = !ws->is_ping_sent && now >= ws->last_received_ns + WS_IDLE_PING_NS;
    if (ws->is_heartbeat_due || ws->is_ping_due) {
        net_wake(ws->net);
    }
    ws_set_timer(ws);
}

/* ---- receiving ---- */

static void note_heard(struct ws *ws)
{
    ws->last_received_ns = ws_now_ns(ws);
    ws->is_ping_sent = false;
}

void ws_regulate(struct ws *ws)
{
    if (ws->net == NULL) {
        return;
    }
    size_t reads_max = ws->recent_bytes > WS_LARGE_BYTES ? WS_LARGE_READS_PAUSE : WS_READS_PAUSE;
    bool was_paused = ws->is_paused;
    ws->is_paused =
        ws->close_code == 0 && (ws->session.login != NULL || ws->pause != NULL ||
                                ws->calls >= WS_CALLS_PAUSE || ws->reads >= reads_max ||
                                ws->waits >= WS_WAITS_PAUSE || ws_backlog(ws) >= WS_BACKLOG_PAUSE);
    if (was_paused && !ws->is_paused) {
        note_heard(ws); /* reading was paused here; the client was not silent */
        ws->message_progress_ns = ws->last_received_ns;
        net_resume(ws->net);
    }
    if (ws->close_code != 0 && !ws->is_close_sent && ws->calls == ws->waits &&
        ws->subscription_count == 0) {
        ws_write_close(ws, ws->close_code, ws->close_reason);
    }
}

static void take_message(struct ws *ws, struct bytes text)
{
    if (!bytes_is_utf8(text)) {
        ws_close(ws, WS_CLOSE_INVALID_TEXT, "the text is not UTF-8", true);
        return;
    }
    ws->service->frames_received_total++;
    ws_write_pongs(ws);
    if (ws->message.size >= ERRAND_TEXT_BYTES_MIN && ws->pause == NULL) {
        ws_serve_large_message(ws);
    } else {
        ws_serve_message(ws, text);
    }
    ws_regulate(ws);
}

static bool append_fragment(struct ws *ws, struct bytes fragment)
{
    buf_append(&ws->message, fragment.data, fragment.size);
    return !buf_failed(&ws->message) &&
           (ws_is_known(ws) || ws->message.size <= WS_STRANGER_BYTES_MAX);
}

/* Charges the message that a read has left unfinished. One that a read holds whole needs no share.
 */
static void keep_message(struct ws *ws)
{
    size_t before = ws->message_bytes;
    if (!net_take_input(ws->net, NET_MESSAGES, before, ws->message.size - before)) {
        drop_message(ws);
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
        return;
    }
    ws->message_bytes = ws->message.size;
    net_attribute_input(ws->net, ws->message_bytes);
    if (before == 0 || ws->message.size / WS_PROGRESS_BYTES > before / WS_PROGRESS_BYTES) {
        ws->message_progress_ns = ws_now_ns(ws);
    }
    if (before == 0) {
        ws->message_since_ns = ws_now_ns(ws);
        ws_set_timer(ws);
    }
}

static void on_fragment(struct ws_engine *engine, struct bytes fragment, size_t left, bool is_last,
                        bool is_binary)
{
    struct ws *ws = CONTAINER_OF(engine, struct ws, engine);
    const struct client_host *host = ws->session.host;
    ws->frame_left = left;
    if (ws->close_code != 0) {
        return; /* later bytes are discarded, so that the close code arrives */
    }
    if (is_binary) {
        ws_close(ws, WS_CLOSE_BINARY, "text frames only", true);
    } else if (ws->message.size + fragment.size + left > host->options->max_frame_bytes) {
        drop_message(ws);
        ws_close(ws, WS_CLOSE_TOO_BIG, host->too_large_text, true);
    } else if (is_last && ws->message.size == 0) {
        take_message(ws, fragment);
    } else if (!append_fragment(ws, fragment)) {
        drop_message(ws);
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
    } else if (is_last) {
        take_message(ws, buf_bytes(&ws->message));
        drop_message(ws);
    }
}

static size_t on_data(void *state, struct bytes bytes)
{
    struct ws *ws = state;
    size_t taken = 0;
    note_heard(ws);
    while (taken < bytes.size && !ws->is_paused && !ws->is_close_received) {
        /* What follows a large message, even a close frame, must wait until that is parsed. */
        size_t size = bytes.size - taken;
        size = ws->frame_left > 0 && ws->frame_left < size ? ws->frame_left : size;
        taken +=
            ws_engine_read(&ws->engine, (struct bytes){(const char *)bytes.data + taken, size});
    }
    if (ws->engine.frames.ping_count > 0) {
        net_wake(ws->net);
    }
    if (ws->message.size > ws->message_bytes) {
        keep_message(ws);
    }
    return taken;
}

/* ---- closing ---- */

void ws_close(struct ws *ws, int code, const char *reason, bool is_now)
{
    if (ws->net == NULL || ws->close_code != 0) {
        return;
    }
    ws->close_code = code;
    ws->close_reason = reason;
    ws->close_since_ns = ws_now_ns(ws);
    if (code != WS_CLOSE_GOING_AWAY) {
        ws->service->closed_for_fault_total++;
        log_debug("ws", "closing a connection", LOG_I64("code", code), LOG_STR("reason", reason));
    }
    if (is_now) {
        ws_write_close(ws, code, reason);
    }
    ws->is_paused = false; /* a client that writes must get to read the code */
    net_resume(ws->net);
    ws_set_timer(ws);
    net_wake(ws->net);
}

static void on_fault(struct ws_engine *engine)
{
    ws_close(CONTAINER_OF(engine, struct ws, engine), WS_CLOSE_PROTOCOL_ERROR, "a faulty frame",
             true);
}

/* Answers the close frame here, because libwebsockets does not know all codes. */
static void on_close_frame(struct ws_engine *engine, struct bytes payload)
{
    struct ws *ws = CONTAINER_OF(engine, struct ws, engine);
    ws->is_close_received = true;
    ws_write_close(ws, ws_engine_answer_close(engine, payload), "");
    net_set_deadline(ws->net, ws_now_ns(ws) + WS_CLOSE_WAIT_NS);
    net_finish(ws->net);
}

/* When the node shuts down, calls are answered first, and subscriptions learn that they ended. */
static void on_goodbye(void *state, enum net_goodbye why)
{
    ws_close(state, WS_CLOSE_GOING_AWAY, "shutting down", false);
}

/* A message that arrived before the end is served first. */
static void on_ended(void *state, bool has_input)
{
    struct ws *ws = state;
    if (!has_input && ws->pause == NULL) {
        net_close(ws->net);
    }
}

static void on_closed(void *state)
{
    struct ws *ws = state;
    ws->net = NULL;
    ws->session.is_closed = true;
    ws_engine_finish(&ws->engine);
    drop_message(ws);
    ws_close_subscriptions(ws);
    client_session_unref(&ws->session);
}

static void destroy(struct client_session *session)
{
    struct ws *ws = CONTAINER_OF(session, struct ws, session);
    ws->service->socket_count--;
    free(ws);
}

/* ---- opening ---- */

static const struct net_protocol protocol = {
    .data = on_data,
    .ended = on_ended,
    .writable = ws_on_writable,
    .timeout = on_timeout,
    .goodbye = on_goodbye,
    .notice = ws_on_notice,
    .closed = on_closed,
    .read_bytes = WS_READ_BYTES,
};

int ws_open(struct ws_service *service, struct net_connection *net, struct client_session *from,
            const struct http_head *head, const struct dispatch_credential *password)
{
    static const struct client_session_kind kind = {.logged_in = ws_logged_in, .destroy = destroy};
    static const struct ws_engine_events events = {
        .fragment = on_fragment, .close_frame = on_close_frame, .fault = on_fault};
    struct lws_vhost *engines = service->engines[net_loop_index(net_loop_of(net))];
    struct ws *ws = calloc(1, sizeof(*ws));
    if (ws == NULL || ws_engine_open(&ws->engine, engines, net, head, &events) != 0) {
        free(ws);
        return ERR_NOMEM;
    }
    client_session_init(&ws->session, &kind, service->host, net);
    call_order_init(&ws->order);
    client_session_move(&ws->session, from);
    client_show_online(&ws->session);
    feed_init(&ws->feed, &ws->session, net, &ws_feed_events);
    ws->feed.connection = ws;
    ws->service = service;
    ws->told_changes = atomic_load(&service->changes);
    ws->net = net;
    ws->last_sent_ns = ws->last_received_ns = ws_now_ns(ws);
    service->socket_count++;
    service->sockets_total++;
    net_attribute_input(net, 0); /* of the handshake */
    net_attach(net, &protocol, ws);
    struct buf hello = {0};
    ws_begin_text(&hello);
    ws_append_hello(service->host, &hello);
    ws_send(ws, &hello);
    ws_login_begin(ws, password);
    ws_regulate(ws);
    ws_set_timer(ws);
    return 0;
}

/* The kernel gives the lowest descriptor that is free, so the limits bound their numbers. */
int ws_service_init(struct ws_service *service, struct client_host *host, size_t loop_count)
{
    uint64_t descriptors_max = 2 * (uint64_t)host->options->max_connections + OTHER_DESCRIPTORS;
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        descriptors_max = least(descriptors_max, limit.rlim_max);
    }
    service->host = host;
    for (size_t i = 0; i < loop_count; i++) {
        service->engines[i] = ws_engines_create((long)descriptors_max);
        if (service->engines[i] == NULL) {
            return ERR_NOMEM;
        }
    }
    return 0;
}

void ws_service_finish(struct ws_service *service)
{
    for (size_t i = 0; i < NET_LOOPS_MAX; i++) {
        ws_engines_destroy(service->engines[i]);
    }
}
