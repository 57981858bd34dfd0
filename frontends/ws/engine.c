/* Drives libwebsockets, and stands in for the system calls that it would make. */
#include "engine.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/log.h"
#include "http1/http1.h"

#include <errno.h>
#include <libwebsockets.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SUBPROTOCOL "raftogram.v1.json"
#define HANDSHAKE_BYTES_MAX 512
/* Each connection has a buffer of this size, and the library reads no more at a time. */
#define RECEIVE_BYTES 256
#define SEND_BYTES_MAX (1u << 30) /* the library would keep what exceeds it */

_Static_assert(LWS_PRE <= WS_HEADROOM_BYTES, "the library writes a frame's header there");

/* What the library works on, while it does. */
static _Thread_local struct {
    struct ws_engine *engine;
    struct bytes input;
    bool is_handshake;
    bool is_established;
    long descriptors_max;
} current;

/* ---- in place of the C library ---- */

ssize_t ws_engine_recv(int fd, void *data, size_t size, int flags);
ssize_t ws_engine_send(int fd, const void *data, size_t size, int flags);
int ws_engine_shutdown(int fd, int how);
int ws_engine_close(int fd);
long ws_engine_sysconf(int name);

ssize_t ws_engine_recv(int fd, void *data, size_t size, int flags)
{
    CHECK(current.engine != NULL && current.engine->fd == fd);
    size_t count = 0;
    if (!current.is_handshake) {
        count = ws_frames_take(&current.engine->frames, &current.input, data, size);
    } else if (current.input.size <= size) {
        count = current.input.size;
        memcpy(data, current.input.data, count);
        current.input.size = 0;
    }
    errno = EAGAIN;
    return count > 0 ? (ssize_t)count : -1;
}

ssize_t ws_engine_send(int fd, const void *data, size_t size, int flags)
{
    CHECK(current.engine != NULL && current.engine->fd == fd);
    /* Of a handshake only the response that accepts it is sent. */
    bool is_refusal = current.is_handshake && !current.is_established &&
                      (size < strlen("HTTP/1.1 101") || memcmp(data, "HTTP/1.1 101", 12) != 0);
    if (current.engine->net != NULL && !is_refusal) {
        net_write(current.engine->net, (struct bytes){data, size});
        current.is_established = true;
    }
    return (ssize_t)size;
}

int ws_engine_shutdown(int fd, int how)
{
    return 0;
}

int ws_engine_close(int fd)
{
    return current.engine != NULL && current.engine->fd == fd ? 0 : close(fd);
}

/* The library allocates two tables with an entry for each possible descriptor. If the limit is very
 * large, as in containers, it falls back to 2560. */
long ws_engine_sysconf(int name)
{
    return name == _SC_OPEN_MAX ? current.descriptors_max : sysconf(name);
}

/* ---- callbacks ---- */

static void add_date(struct lws_process_html_args *args)
{
    SCOPED(buf) date = {};
    http1_append_date(&date);
    if (!buf_failed(&date) && date.size <= (size_t)args->max_len) {
        args->p = mempcpy(args->p, date.data, date.size);
    }
}

static int on_event(struct lws *wsi, enum lws_callback_reasons reason, void *user, void *in,
                    size_t size)
{
    struct ws_engine *engine = current.engine;
    if (engine == NULL || wsi != engine->wsi) {
        return 0;
    }
    switch (reason) {
    case LWS_CALLBACK_ADD_HEADERS:
        add_date(in);
        break;
    case LWS_CALLBACK_RECEIVE:
        engine->events->fragment(engine, (struct bytes){in, size},
                                 lws_remaining_packet_payload(wsi), lws_is_final_fragment(wsi) != 0,
                                 lws_frame_is_binary(wsi) != 0);
        break;
    case LWS_CALLBACK_RECEIVE_PONG: /* only the mark of ws_frames.h gets here */
        engine->events->fault(engine);
        break;
    case LWS_CALLBACK_WS_PEER_INITIATED_CLOSE:
        engine->events->close_frame(engine, (struct bytes){in, size});
        break;
    case LWS_CALLBACK_WSI_DESTROY:
        engine->wsi = NULL;
        break;
    default:
        break;
    }
    return 0;
}

static void emit_log(int level, const char *line)
{
    char text[256];
    snprintf(text, sizeof(text), "%.*s", (int)strcspn(line, "\n"), line);
    log_warn("ws", "libwebsockets", LOG_STR("line", text));
}

/* ---- engines ---- */

struct lws_vhost *ws_engines_create(long descriptors_max)
{
    static const struct lws_protocols protocols[2] = {{.name = SUBPROTOCOL,
                                                       .callback = on_event,
                                                       .rx_buffer_size = RECEIVE_BYTES,
                                                       .tx_packet_size = SEND_BYTES_MAX}};
    static const lws_retry_bo_t no_pings = {.secs_since_valid_ping = 0};
    struct lws_context_creation_info info = {
        .port = CONTEXT_PORT_NO_LISTEN,
        .protocols = protocols,
        .options = LWS_SERVER_OPTION_EXPLICIT_VHOSTS,
        /* NOLINTBEGIN(bugprone-narrowing-conversions): they are int only up to version 4.1 */
        .gid = (gid_t)-1,
        .uid = (uid_t)-1,
        /* NOLINTEND(bugprone-narrowing-conversions) */
        .vhost_name = "raftogram",
        .server_string = "raftogram",
        .max_http_header_data2 = 2 * HANDSHAKE_BYTES_MAX,
        .retry_and_idle_policy = &no_pings,
    };
    lws_set_log_level(LLL_ERR | LLL_WARN, emit_log);
    current.descriptors_max = descriptors_max;
    struct lws_context *context = lws_create_context(&info);
    if (context == NULL) {
        return NULL;
    }
    info.port = CONTEXT_PORT_NO_LISTEN_SERVER;
    info.user = context;
    struct lws_vhost *engines = lws_create_vhost(context, &info);
    if (engines == NULL) {
        lws_context_destroy(context);
    }
    return engines;
}

void ws_engines_destroy(struct lws_vhost *engines)
{
    if (engines != NULL) {
        lws_context_destroy(lws_get_vhost_user(engines));
    }
}

static void service(struct ws_engine *engine, short events)
{
    struct lws_pollfd ready = {.fd = engine->fd, .events = POLLIN, .revents = events};
    current.engine = engine;
    (void)lws_service_fd(lws_get_context(engine->wsi), &ready);
    current.engine = NULL;
}

/* The library sees a request of our making, with only the key of the client's. */
int ws_engine_open(struct ws_engine *engine, struct lws_vhost *engines, struct net_connection *net,
                   const struct http_head *head, const struct ws_engine_events *events)
{
    char request[HANDSHAKE_BYTES_MAX];
    int size =
        snprintf(request, sizeof(request),
                 "GET /ws HTTP/1.1\r\nhost: raftogram\r\nconnection: upgrade\r\n"
                 "upgrade: websocket\r\nsec-websocket-version: 13\r\n"
                 "sec-websocket-key: %.*s\r\n%s\r\n",
                 (int)head->websocket_key.size, (const char *)head->websocket_key.data,
                 head->offers_subprotocol ? "sec-websocket-protocol: " SUBPROTOCOL "\r\n" : "");
    CHECK(size > 0 && (size_t)size < sizeof(request));
    engine->events = events;
    engine->net = net;
    engine->fd = net_descriptor(net);
    current.engine = engine;
    engine->wsi = lws_adopt_socket_vhost(engines, engine->fd);
    current.engine = NULL;
    if (engine->wsi == NULL) {
        return ERR_NOMEM;
    }
    current.input = (struct bytes){request, (size_t)size};
    current.is_handshake = true;
    current.is_established = false;
    service(engine, POLLIN);
    current.is_handshake = false;
    current.input = (struct bytes){0};
    if (!current.is_established) {
        ws_engine_finish(engine);
        return ERR_NOMEM;
    }
    return 0;
}

/* Only a lost connection makes the library let go at once, without waiting for the socket. */
void ws_engine_finish(struct ws_engine *engine)
{
    engine->net = NULL;
    current.input = (struct bytes){0};
    if (engine->wsi != NULL) {
        service(engine, LWS_POLLHUP); /* POLLHUP and POLLERR: version 4.3 needs both */
    }
    CHECK(engine->wsi == NULL);
    ws_frames_finish(&engine->frames);
}

size_t ws_engine_read(struct ws_engine *engine, struct bytes input)
{
    current.input = input;
    if (engine->wsi != NULL) {
        service(engine, POLLIN);
    }
    if (current.input.size == input.size) { /* the library has given the connection up */
        engine->events->fault(engine);
        return input.size;
    }
    return input.size - current.input.size;
}

void ws_engine_write(struct ws_engine *engine, enum ws_frame_kind kind, uint8_t *payload,
                     size_t size)
{
    static const enum lws_write_protocol kinds[] = {
        [WS_TEXT] = LWS_WRITE_TEXT, [WS_BINARY] = LWS_WRITE_BINARY, [WS_PING] = LWS_WRITE_PING};
    struct ws_engine *reading = current.engine;
    current.engine = engine;
    if (engine->wsi == NULL || lws_write(engine->wsi, payload, size, kinds[kind]) < 0) {
        net_close(engine->net);
    }
    current.engine = reading;
}
