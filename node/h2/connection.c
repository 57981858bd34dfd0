/* A connection: its nghttp2 session, as a protocol of node/net. */
#include "h2/h2_internal.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"

#include <stdlib.h>

#define TRUSTED_WINDOW_BYTES (4 << 20) /* for links with a long round trip */
#define STREAM_WINDOW_BYTES (256 << 10)
#define CONNECTION_WINDOW_BYTES (1 << 20)
/* Time limit for a connection's first frame, for its answer to a ping, and for progress of its
 * writes. */
#define PATIENCE_MS 20000
#define PATIENCE_NS (PATIENCE_MS * NS_PER_MS)
#define HANDSHAKE_NS (10 * NS_PER_S)
/* Limits of the resets of calls by a client: at once and per second. */
#define RESETS_BURST 10000
#define RESETS_RATE 1000
#define PING_ACKS_MAX 1000
#define OUT_BYTES 65536u  /* frames that are written at a time */
#define WATCH_NS NS_PER_S /* between two looks at answers that wait */
#define UNTAKEN_NS (5 * NS_PER_S)

/* ---- session ---- */

static int on_any_frame(nghttp2_session *session, const nghttp2_frame_hd *head, void *context)
{
    struct h2_connection *connection = context;
    connection->is_greeted = true;
    return 0;
}

/* Answers reset the count of early pings: clients ping to measure bandwidth. */
static int on_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
    struct h2_connection *connection = context;
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) {
        return 0;
    }
    connection->ping_strikes = 0;
    connection->ping_ns = 0;
    struct h2_call *call = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0 && call != NULL && !call->is_half_closed) {
        h2_call_linger(call);
    }
    return 0;
}

static nghttp2_session_callbacks *callbacks;
static nghttp2_option *session_options;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void prepare(void)
{
    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, on_any_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    h2_set_request_callbacks(callbacks);
    CHECK(nghttp2_option_new(&session_options) == 0);
    nghttp2_option_set_no_auto_window_update(session_options, 1);
    nghttp2_option_set_no_closed_streams(session_options, 1);
    nghttp2_option_set_max_outbound_ack(session_options, PING_ACKS_MAX);
    nghttp2_option_set_stream_reset_rate_limit(session_options, RESETS_BURST, RESETS_RATE);
}

static int open_session(struct h2_connection *connection)
{
    const struct h2_server_options *options = &connection->server->options;
    const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, options->streams_max},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, STREAM_WINDOW_BYTES},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, options->metadata_bytes_max},
    };
    pthread_once(&once, prepare);
    nghttp2_mem allocator = h2_blocks_allocator(&connection->server->blocks); /* it is copied */
    if (nghttp2_session_server_new3(&connection->session, callbacks, connection, session_options,
                                    &allocator) != 0) {
        return ERR_NOMEM;
    }
    if (nghttp2_submit_settings(connection->session, NGHTTP2_FLAG_NONE, settings,
                                sizeof(settings) / sizeof(settings[0])) != 0 ||
        nghttp2_session_set_local_window_size(connection->session, NGHTTP2_FLAG_NONE, 0,
                                              CONNECTION_WINDOW_BYTES) != 0) {
        nghttp2_session_del(connection->session);
        return ERR_NOMEM;
    }
    return 0;
}

void h2_call_trust(struct h2_call *call)
{
    struct h2_connection *connection = call->connection;
    if (call->is_trusted || net_is_closed(connection->net)) {
        return;
    }
    h2_call_set_trusted(call, true);
    h2_call_stop_waiting(call);
    /* Without memory the windows stay as they are. */
    (void)nghttp2_session_set_local_window_size(connection->session, NGHTTP2_FLAG_NONE, 0,
                                                TRUSTED_WINDOW_BYTES);
    (void)nghttp2_session_set_local_window_size(connection->session, NGHTTP2_FLAG_NONE,
                                                call->stream_id, TRUSTED_WINDOW_BYTES);
    h2_connection_mark(connection);
}

/* ---- idleness and time ---- */

/* True if the call waits only for its client: to send the request, or to take the last answer. */
static bool awaits_client(struct h2_call *call)
{
    bool is_untaken = call->is_finishing && call->unsent_ns != 0 &&
                      call->unsent_ns + UNTAKEN_NS < h2_now_ns(call->server);
    return call->is_waiting || call->is_answered || is_untaken;
}

/* Calls that wait for their client cost it nothing, so they do not protect their connection from
 * eviction. A server that closes waits for them all the same. */
static void note_idleness(struct h2_connection *connection)
{
    bool is_idle = !atomic_load(&connection->server->is_closing) ||
                   (connection->call_count == 0 && net_unsent(connection->net) == 0);
    for (struct list *link = connection->calls.next; is_idle && link != &connection->calls;
         link = link->next) {
        is_idle = awaits_client(LIST_ENTRY(link, struct h2_call, link));
    }
    net_set_idle(connection->net, is_idle);
}

static bool is_shaking_hands(const struct h2_connection *connection)
{
    const struct tls_connection *tls = net_tls(connection->net);
    return tls != NULL && !tls_is_open(tls) && !tls_is_plain(tls);
}

/* When the connection is closed or, if it has greeted and no ping is open, pinged. */
static uint64_t silence_limit_ns(const struct h2_connection *connection)
{
    const struct h2_server_options *options = &connection->server->options;
    uint64_t keepalive_ns = options->keepalive_ms * NS_PER_MS;
    if (!connection->is_greeted) {
        return connection->born_ns + (is_shaking_hands(connection) ? HANDSHAKE_NS : PATIENCE_NS);
    }
    if (connection->pinged_ns != 0) {
        return connection->pinged_ns + (options->is_for_peers ? keepalive_ns : PATIENCE_NS);
    }
    return keepalive_ns > 0 ? connection->heard_ns + keepalive_ns : NET_NEVER;
}

/* A connection is looked at every WATCH_NS only while something happens on it. */
static void watch(struct h2_connection *connection)
{
    if (!connection->is_watched) {
        connection->is_watched = true;
        net_set_deadline(connection->net, h2_now_ns(connection->server) + WATCH_NS);
    }
}

static void on_timeout(void *state)
{
    struct h2_connection *connection = state;
    uint64_t now_ns = h2_now_ns(connection->server);
    if (now_ns >= silence_limit_ns(connection)) {
        const bool is_receiving =
            !connection->server->options.is_for_peers && net_check_backlog(connection->net);
        if (!connection->is_greeted || (connection->pinged_ns != 0 && !is_receiving)) {
            net_close(connection->net);
            return;
        }
        if (connection->pinged_ns == 0) {
            (void)nghttp2_submit_ping(connection->session, NGHTTP2_FLAG_NONE, NULL);
            h2_connection_mark(connection);
        }
        connection->pinged_ns = now_ns;
    }
    connection->is_watched = false;
    net_set_deadline(connection->net, silence_limit_ns(connection));
    if (h2_reset_stalled(connection) || net_unsent(connection->net) > 0) {
        watch(connection);
    }
    note_idleness(connection);
}

/* ---- writing ---- */

/* Returns false if the socket accepts no more or the connection failed. */
static bool write_frames(struct h2_connection *connection)
{
    struct net_connection *net = connection->net;
    for (;;) {
        const uint8_t *data;
        ssize_t size = nghttp2_session_mem_send(connection->session, &data);
        if (size < 0) {
            net_close(net);
            return false;
        }
        net_write(net, (struct bytes){data, (size_t)size});
        connection->sent_ns = size > 0 ? h2_now_ns(connection->server) : connection->sent_ns;
        if (size == 0) {
            return net_flush(net);
        }
        if (net_unsent(net) >= OUT_BYTES && !net_flush(net)) {
            return false;
        }
    }
}

static void give_turns(struct h2_connection *connection)
{
    while (!net_is_closed(connection->net) && connection->turns_taken < H2_TURNS_MAX &&
           connection->unsent_bytes < UNSENT_BYTES_MAX && !list_is_empty(&connection->turns)) {
        struct list *link = list_pop_front(&connection->turns);
        struct h2_call *call = LIST_ENTRY(link, struct h2_call, turn_link);
        call->has_turn = true;
        connection->turns_taken++;
        call->events.on_turn(call, call->events.context);
    }
}

/* Called when the kernel has all bytes: calls may send more. */
static void tell_clear(struct h2_connection *connection)
{
    struct list sent;
    list_init(&sent);
    list_splice_back(&sent, &connection->sent);
    struct list *link;
    while ((link = list_pop_front(&sent)) != NULL) {
        struct h2_call *call = LIST_ENTRY(link, struct h2_call, sent_link);
        if (call->is_accepted && call->events.on_sent != NULL) {
            call->events.on_sent(call, call->events.context);
        }
    }
    give_turns(connection);
}

static void on_writable(void *state)
{
    struct h2_connection *connection = state;
    bool is_clear = write_frames(connection);
    bool is_over = nghttp2_session_want_read(connection->session) == 0 &&
                   nghttp2_session_want_write(connection->session) == 0;
    if (!h2_hold_frames(connection) || (is_clear && (is_over || connection->is_leaving))) {
        net_close(connection->net);
        return;
    }
    if (is_clear) {
        tell_clear(connection);
    }
    note_idleness(connection);
    watch(connection);
}

/* ---- reading ---- */

/* A node that hears nothing pings. On a slow link its ping waits behind its data, and it would give
 * the connection up. So it hears something while its bytes arrive. */
static void give_sign(struct h2_connection *connection)
{
    const struct h2_server *server = connection->server;
    uint64_t interval_ns = server->options.keepalive_ms * NS_PER_MS / 4;
    if (server->options.is_for_peers && interval_ns > 0 && net_unsent(connection->net) == 0 &&
        h2_now_ns(server) > connection->sent_ns + interval_ns) {
        (void)nghttp2_submit_window_update(connection->session, NGHTTP2_FLAG_NONE, 0, 1);
    }
}

static size_t on_data(void *state, struct bytes bytes)
{
    struct h2_connection *connection = state;
    connection->heard_ns = h2_now_ns(connection->server);
    connection->inflated_bytes = 0;
    connection->pinged_ns = 0; /* any bytes show that it is alive */
    /* On an error, nghttp2 has queued a GOAWAY with the reason. */
    if (nghttp2_session_mem_recv(connection->session, bytes.data, bytes.size) < 0) {
        (void)write_frames(connection);
        net_close(connection->net);
    } else if (net_unsent(connection->net) > 0 && !h2_hold_frames(connection)) {
        net_close(connection->net);
    } else {
        give_sign(connection);
        note_idleness(connection);
        h2_connection_mark(connection);
    }
    return bytes.size;
}

/* ---- life ---- */

static void on_goodbye(void *state, enum net_goodbye why)
{
    struct h2_connection *connection = state;
    struct h2_server *server = connection->server;
    if (why == NET_EVICTED && connection->is_greeted) {
        (void)nghttp2_session_terminate_session(connection->session, NGHTTP2_NO_ERROR);
        (void)write_frames(connection);
    } else if (connection->is_greeted || atomic_load(&server->is_closing)) {
        h2_connection_goaway(connection);
        h2_check_at(server, 0); /* a server that closes resets lingering calls */
        note_idleness(connection);
    } else {
        net_close(connection->net);
    }
}

static void on_closed(void *state)
{
    struct h2_connection *connection = state;
    struct h2_server *server = connection->server;
    struct list *link;
    connection->net = NULL;
    while ((link = list_pop_front(&connection->calls)) != NULL) {
        h2_call_close(LIST_ENTRY(link, struct h2_call, link));
    }
    if (connection->luggage != NULL) {
        server->handler.on_disconnect(server->handler.context, connection->luggage);
    }
    h2_give(connection, connection->frame_bytes);
    CHECK(connection->held_bytes == 0);
    nghttp2_session_del(connection->session);
    list_remove(&connection->link);
    free(connection);
}

static const struct net_protocol protocol = {
    .data = on_data,
    .writable = on_writable,
    .timeout = on_timeout,
    .goodbye = on_goodbye,
    .closed = on_closed,
    .read_bytes = NET_READ_BYTES_MAX,
    .stall_ms = PATIENCE_MS,
    .is_flushing = true,
};

void h2_connection_open(void *context, struct net_connection *net)
{
    struct h2_server *server = context;
    struct h2_connection *connection = calloc(1, sizeof(*connection));
    if (connection == NULL) {
        return;
    }
    connection->server = server;
    connection->net = net;
    connection->owner = server->options.is_for_peers ? 0 : net_owner(net);
    connection->peer = *net_peer(net);
    if (open_session(connection) != 0) {
        free(connection);
        return;
    }
    list_init(&connection->calls);
    list_init(&connection->turns);
    list_init(&connection->sent);
    list_push_back(&server->connections, &connection->link);
    connection->born_ns = connection->heard_ns = connection->sent_ns = h2_now_ns(server);
    /* The settings are sent after the client's first bytes. */
    net_attach(net, &protocol, connection);
    watch(connection);
}
