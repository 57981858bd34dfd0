/* A client's bytes from any input, through the sockets and the TLS that the daemon has below its
 * filter: which requests are served does not depend on whether they come plainly or encrypted, a
 * few bytes in a record or many requests in one. What reads here reads as libwebsockets does. */
#include "../../frontends/http/wire.c"

#include "../../frontends/http/http_body.c"
#include "../../frontends/http/http_filter.c"
#include "../../frontends/http/http_head.c"
#include "../../frontends/http/send_ring.c"
#include "../../frontends/http/ws_frames.c"

#include "unit/tls/tls_testing.h"

#include <sys/socket.h>

#define BODY_BYTES_MAX 1000
#define HANDSHAKE_STEPS_MAX 10
#define WEBSOCKET_KEY_BYTES 24 /* ws_upgrade.c takes no other size */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* One way for a client's bytes. */
struct way {
    struct wire wire;
    int fds[2];  /* the server's, the client's */
    SSL *client; /* NULL: plain */
    struct buf seen;
};

static struct tls *tls;
static struct tls_port *port;
static SSL_CTX *context;

/* ---- what the frontend says ---- */

static void hear_nothing(struct wire *wire)
{
}

static size_t body_max(struct wire *wire)
{
    const struct http_head *head = &wire->filter.head;
    return head->status == 0 && head->method == HTTP_METHOD_POST ? BODY_BYTES_MAX : 0;
}

static bool may_upgrade(struct wire *wire)
{
    const struct http_head *head = &wire->filter.head;
    return head->status == 0 && head->wants_websocket &&
           head->websocket_key.size == WEBSOCKET_KEY_BYTES;
}

static const struct wire_events events = {
    .heard = hear_nothing, .body_max = body_max, .may_upgrade = may_upgrade};

/* ---- the server ---- */

static void note_bytes(struct buf *out, struct bytes bytes)
{
    buf_append_u64(out, bytes.size);
    buf_append(out, bytes.data, bytes.size);
}

/* Notes a request, and answers it. */
static void serve_request(struct way *way)
{
    struct http_filter *filter = &way->wire.filter;
    const struct http_head *head = &filter->head;
    buf_append_u32(&way->seen, (uint32_t)head->status);
    buf_append_u32(&way->seen, (uint32_t)head->method);
    buf_append_byte(&way->seen, way->wire.is_upgrade);
    note_bytes(&way->seen, head->path);
    note_bytes(&way->seen, head->host);
    note_bytes(&way->seen, head->authorization);
    note_bytes(&way->seen, buf_bytes(&filter->content));
    if (way->wire.is_upgrade) {
        way->wire.is_websocket = true;
        http_filter_finish(filter);
    } else {
        http_filter_next(filter, http_filter_is_last(filter));
    }
}

/* Reads until nothing is left. */
static void serve(struct way *way)
{
    uint8_t block[4096];
    struct pollfd poll_fd = {.fd = way->wire.fd, .events = POLLIN};
    while (poll(&poll_fd, 1, 0) > 0 && (poll_fd.revents & POLLIN) != 0) {
        bool was_websocket = way->wire.is_websocket;
        ssize_t size = recv(way->wire.fd, block, sizeof(block), 0);
        CHECK(size != 0); /* the client is still there */
        CHECK(size > 0 || errno == EAGAIN);
        if (size > 0 && was_websocket) {
            buf_append(&way->seen, block, (size_t)size);
        } else if (size > 0) {
            note_bytes(&way->seen, (struct bytes){block, (size_t)size});
            serve_request(way);
        }
    }
}

/* ---- the client ---- */

static void open_way(struct way *way, bool is_tls)
{
    *way = (struct way){0};
    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, way->fds) == 0);
    CHECK(wire_init(&way->wire, way->fds[0], is_tls, &events));
    CHECK(wire_add(&way->wire));
    if (!is_tls) {
        return;
    }
    way->client = SSL_new(context);
    CHECK(way->client != NULL);
    CHECK(SSL_set_fd(way->client, way->fds[1]) == 1);
    SSL_set_connect_state(way->client);
    for (int i = 0; i < HANDSHAKE_STEPS_MAX && SSL_do_handshake(way->client) != 1; i++) {
        serve(way);
    }
    CHECK(SSL_is_init_finished(way->client));
}

static void close_way(struct way *way)
{
    SSL_free(way->client);
    wire_finish(&way->wire);
    close(way->fds[0]);
    close(way->fds[1]);
    buf_finish(&way->seen);
}

static void send_all(struct way *way, struct bytes in, size_t piece)
{
    const char *data = in.data;
    for (size_t at = 0; at < in.size; at += piece) {
        size_t size = piece < in.size - at ? piece : in.size - at;
        ssize_t sent = way->client != NULL ? SSL_write(way->client, data + at, (int)size)
                                           : write(way->fds[1], data + at, size);
        CHECK(sent == (ssize_t)size);
        serve(way);
    }
}

static void start(void)
{
    struct test_certificate certificate;
    char error[512] = "";
    make_certificate(&certificate, "DNS:localhost", 1, 3600);
    CHECK(tls_create(&certificate.files, &tls, error, sizeof(error)) == 0);
    CHECK(tls_port_create(tls, TLS_HTTP1, &port) == 0);
    remove_certificate(&certificate);
    context = SSL_CTX_new(TLS_client_method());
    CHECK(context != NULL);
    wire_enter(port);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct way plain;
    struct way whole;
    struct way pieces;
    if (size < 2) {
        return 0;
    }
    if (tls == NULL) {
        start();
    }
    struct bytes in = {data + 1, size - 1};
    open_way(&plain, false);
    open_way(&whole, true);
    open_way(&pieces, true);
    send_all(&plain, in, in.size);
    send_all(&whole, in, in.size);
    send_all(&pieces, in, data[0] % 64 + 1);
    CHECK(!buf_failed(&plain.seen));
    CHECK(bytes_equal(buf_bytes(&plain.seen), buf_bytes(&whole.seen)));
    CHECK(bytes_equal(buf_bytes(&plain.seen), buf_bytes(&pieces.seen)));
    close_way(&plain);
    close_way(&whole);
    close_way(&pieces);
    return 0;
}
