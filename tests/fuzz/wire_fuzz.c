/* A client's bytes from any input, through node/http1 and libwebsockets: which requests and
 * WebSocket messages are served does not depend on the pieces in which they arrive. This file
 * stands in for node/net. */
#include "../../frontends/ws/engine.h"

#include "base/check.h"
#include "base/container.h"
#include "http1/http1.h"

#include <sys/socket.h>

#define BODY_BYTES_MAX 1000
#define WEBSOCKET_KEY_BYTES 24 /* upgrade.c takes no other size */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct net_connection {
    const struct net_protocol *protocol;
    void *state;
    bool is_woken;
    bool is_over;
    struct http1 http;
    struct ws_engine engine;
    struct buf message;
    struct buf seen;
};

static struct lws_vhost *engines;
static int descriptor; /* never read or written */
static size_t charged_bytes;

/* ---- in place of node/net ---- */

void net_attach(struct net_connection *connection, const struct net_protocol *protocol, void *state)
{
    connection->protocol = protocol;
    connection->state = state;
}

int net_descriptor(const struct net_connection *connection)
{
    return descriptor;
}

struct net_loop *net_loop_of(const struct net_connection *connection)
{
    return NULL;
}

uint64_t net_now_ns(const struct net_loop *loop)
{
    return 0;
}

void net_wake(struct net_connection *connection)
{
    connection->is_woken = true;
}

void net_write(struct net_connection *connection, struct bytes bytes)
{
    net_wake(connection);
}

void net_lend(struct net_connection *connection, struct bytes bytes)
{
    net_wake(connection);
}

void net_resume(struct net_connection *connection)
{
}

void net_set_deadline(struct net_connection *connection, uint64_t due_ns)
{
}

void net_timer_init(struct net_timer *timer, struct net_loop *loop,
                    void (*run)(struct net_timer *timer))
{
}

void net_timer_set(struct net_timer *timer, uint64_t due_ns)
{
}

void net_close(struct net_connection *connection)
{
    connection->is_over = true;
}

void net_finish(struct net_connection *connection)
{
    connection->is_over = true;
}

void net_extend_linger(struct net_connection *connection, uint32_t ms)
{
}

void net_set_idle(struct net_connection *connection, bool is_idle)
{
}

bool net_admit(struct net_connection *connection)
{
    return true;
}

void net_attribute_input(struct net_connection *connection, size_t bytes)
{
}

bool net_take_input(struct net_connection *connection, enum net_arriving kind, size_t held_bytes,
                    size_t bytes)
{
    charged_bytes += bytes;
    return true;
}

void net_give_arriving(struct net_port *port, enum net_arriving kind, size_t bytes)
{
    CHECK(bytes <= charged_bytes);
    charged_bytes -= bytes;
}

/* ---- the WebSocket ---- */

static void note(struct net_connection *connection, char kind, struct bytes bytes)
{
    buf_append_byte(&connection->seen, (uint8_t)kind);
    buf_append_u64(&connection->seen, bytes.size);
    buf_append(&connection->seen, bytes.data, bytes.size);
}

static void on_fragment(struct ws_engine *engine, struct bytes fragment, size_t left, bool is_last,
                        bool is_binary)
{
    struct net_connection *connection = CONTAINER_OF(engine, struct net_connection, engine);
    buf_append(&connection->message, fragment.data, fragment.size);
    if (is_last) {
        note(connection, is_binary ? 'b' : 't', buf_bytes(&connection->message));
        buf_finish(&connection->message);
    }
}

static void on_close_frame(struct ws_engine *engine, struct bytes payload)
{
    note(engine->net, 'c', payload);
    net_finish(engine->net);
}

/* As in ws.c, only the first one counts. */
static void on_fault(struct ws_engine *engine)
{
    note(engine->net, 'f', (struct bytes){0});
    net_finish(engine->net);
}

static size_t on_frames(void *state, struct bytes bytes)
{
    struct net_connection *connection = state;
    size_t taken = ws_engine_read(&connection->engine, bytes);
    uint8_t ping[WS_CONTROL_BYTES_MAX];
    int size;
    while ((size = ws_frames_take_ping(&connection->engine.frames, ping)) >= 0) {
        note(connection, 'p', (struct bytes){ping, (size_t)size});
    }
    return taken;
}

static void on_writable(void *state)
{
}

static void on_closed(void *state)
{
    ws_engine_finish(&((struct net_connection *)state)->engine);
}

static void upgrade(struct net_connection *connection)
{
    static const struct ws_engine_events events = {
        .fragment = on_fragment, .close_frame = on_close_frame, .fault = on_fault};
    static const struct net_protocol protocol = {
        .data = on_frames, .writable = on_writable, .closed = on_closed};
    int rc = ws_engine_open(&connection->engine, engines, connection, &connection->http.filter.head,
                            &events);
    buf_append_byte(&connection->seen, rc == 0);
    if (rc == 0) {
        net_attach(connection, &protocol, connection);
    } else {
        net_close(connection);
    }
}

/* ---- HTTP ---- */

static size_t on_head(struct http1 *http)
{
    return http->filter.head.method == HTTP_METHOD_POST ? BODY_BYTES_MAX : 0;
}

static void on_request(struct http1 *http)
{
    static const struct http1_response response = {.status = 204};
    struct net_connection *connection = http->net;
    const struct http_head *head = &http->filter.head;
    buf_append_u32(&connection->seen, (uint32_t)head->status);
    buf_append_u32(&connection->seen, (uint32_t)head->method);
    note(connection, 'P', head->path);
    note(connection, 'H', head->host);
    note(connection, 'A', head->authorization);
    note(connection, 'B', buf_bytes(&http->filter.content));
    if (head->status == 0 && head->wants_websocket &&
        head->websocket_key.size == WEBSOCKET_KEY_BYTES) {
        upgrade(connection);
    } else {
        http1_respond(http, &response);
    }
}

static void ignore(struct http1 *http)
{
}

/* ---- the client ---- */

static void offer(struct net_connection *connection, struct bytes bytes)
{
    while (bytes.size > 0 && !connection->is_over) {
        const struct net_protocol *protocol = connection->protocol;
        void *state = connection->state;
        size_t taken = protocol->data(state, bytes);
        CHECK(taken > 0 || connection->is_woken); /* or else the connection would hang */
        CHECK(taken <= bytes.size);
        bytes = (struct bytes){(const uint8_t *)bytes.data + taken, bytes.size - taken};
        if (connection->protocol != protocol) {
            protocol->closed(state);
        }
        if (connection->is_woken && !connection->is_over) {
            connection->is_woken = false;
            connection->protocol->writable(connection->state);
        }
    }
}

/* Returns a record of what was served. */
static struct buf serve(const uint8_t *data, size_t size, size_t piece)
{
    static const struct http1_handler handler = {
        .head = on_head, .request = on_request, .done = ignore, .closed = ignore};
    static const struct http1_server server = {.handler = &handler, .head_bytes_max = 16384};
    struct net_connection connection = {0};
    http1_open(&connection.http, &server, &connection);
    for (size_t at = 0; at < size; at += piece) {
        offer(&connection, (struct bytes){data + at, piece < size - at ? piece : size - at});
    }
    connection.protocol->closed(connection.state);
    buf_finish(&connection.message);
    CHECK(charged_bytes == 0);
    CHECK(!buf_failed(&connection.seen));
    return connection.seen;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2) {
        return 0;
    }
    if (engines == NULL) {
        descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        CHECK(descriptor >= 0);
        engines = ws_engines_create(descriptor + 64);
        CHECK(engines != NULL);
    }
    struct buf whole = serve(data + 1, size - 1, size);
    const size_t pieces[] = {1, data[0] % 64 + 1};
    for (size_t i = 0; i < sizeof(pieces) / sizeof(pieces[0]); i++) {
        struct buf seen = serve(data + 1, size - 1, pieces[i]);
        CHECK(bytes_equal(buf_bytes(&whole), buf_bytes(&seen)));
        buf_finish(&seen);
    }
    buf_finish(&whole);
    return 0;
}
