/* What libwebsockets gets to see, and which descriptors it can serve. */
#include "ws/engine.h"

#include "base/errors.h"
#include "http1/http1.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define FALLBACK_DESCRIPTORS 2560 /* of libwebsockets, if the limit is very large */

struct net_connection {
    int fd;
    struct buf written;
};

static struct buf seen;     /* all that the library has received */
static struct buf messages; /* all that it has parsed */

int net_descriptor(const struct net_connection *connection)
{
    return connection->fd;
}

void net_write(struct net_connection *connection, struct bytes bytes)
{
    buf_append(&connection->written, bytes.data, bytes.size);
}

void net_close(struct net_connection *connection)
{
    fail();
}

void http1_append_date(struct buf *out)
{
    buf_append_text(out, "date: today\r\n");
}

/* ---- the linker's --wrap ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
ssize_t __real_ws_engine_recv(int fd, void *data, size_t size, int flags);
ssize_t __wrap_ws_engine_recv(int fd, void *data, size_t size, int flags);
long __real_sysconf(int name);
long __wrap_sysconf(int name);

ssize_t __wrap_ws_engine_recv(int fd, void *data, size_t size, int flags)
{
    ssize_t count = __real_ws_engine_recv(fd, data, size, flags);
    if (count > 0) {
        buf_append(&seen, data, (size_t)count);
    }
    return count;
}

/* As in a container. A sanitizer's runtime calls this before it is ready. */
#if __has_attribute(disable_sanitizer_instrumentation)
__attribute__((disable_sanitizer_instrumentation))
#endif
long __wrap_sysconf(int name)
{
    return name == _SC_OPEN_MAX ? 1073741816 : __real_sysconf(name);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* ---- tests ---- */

static void on_fragment(struct ws_engine *engine, struct bytes fragment, size_t left, bool is_last,
                        bool is_binary)
{
    buf_append(&messages, fragment.data, fragment.size);
}

static void on_fault(struct ws_engine *engine)
{
    fail();
}

/* Upgrades a connection with a descriptor of at least `lowest_fd`, and exchanges a message. */
static void converse(int lowest_fd)
{
    static const struct ws_engine_events events = {.fragment = on_fragment, .fault = on_fault};
    const struct bytes request = bytes_of_text(
        "GET /ws?secret HTTP/1.1\r\nHost: other\r\nConnection: keep-alive, Upgrade\r\nX: y\r\n"
        "Upgrade: h2c, websocket\r\nSec-WebSocket-Version: 13\r\nOrigin: null\r\n"
        "Sec-WebSocket-Extensions: permessage-deflate\r\n"
        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n" /* RFC 6455, 1.3 */
        "Sec-WebSocket-Protocol: a, raftogram.v1.json\r\n\r\n");
    struct http_filter filter;
    http_filter_init(&filter);
    assert_int_equal(http_filter_take(&filter, request), request.size);
    int pair[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    assert_int_equal(write(pair[1], "unread", 6), 6);
    struct net_connection net = {.fd = fcntl(pair[0], F_DUPFD, lowest_fd)};
    assert_true(net.fd >= lowest_fd);

    struct lws_vhost *engines = ws_engines_create(net.fd + 16); /* it opens a few itself */
    assert_non_null(engines);
    struct ws_engine engine = {0};
    assert_int_equal(ws_engine_open(&engine, engines, &net, &filter.head, &events), 0);
    assert_non_null(strstr(buf_text(&net.written), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
    assert_non_null(strstr(buf_text(&net.written), ": raftogram.v1.json\r\n"));
    assert_string_equal(buf_text(&seen), "GET /ws HTTP/1.1\r\nhost: raftogram\r\n"
                                         "connection: upgrade\r\nupgrade: websocket\r\n"
                                         "sec-websocket-version: 13\r\n"
                                         "sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                                         "sec-websocket-protocol: raftogram.v1.json\r\n\r\n");
    buf_finish(&net.written);
    assert_int_equal(ws_engine_read(&engine, (struct bytes){"\x81\x82\0\0\0\0hi", 8}), 8);
    assert_string_equal(buf_text(&messages), "hi");
    uint8_t block[WS_HEADROOM_BYTES + 2] = {[WS_HEADROOM_BYTES] = 'h', 'o'};
    ws_engine_write(&engine, WS_TEXT, block + WS_HEADROOM_BYTES, 2);
    assert_string_equal(buf_text(&net.written), "\x81\x02ho");
    ws_engine_finish(&engine);
    ws_engines_destroy(engines);

    /* The library has not read, written, shut down or closed the socket. */
    assert_int_equal(read(net.fd, block, sizeof(block)), 6);
    assert_int_equal(read(pair[1], block, sizeof(block)), -1);
    close(net.fd);
    close(pair[0]);
    close(pair[1]);
    http_filter_finish(&filter);
    buf_finish(&net.written);
}

static int tear_down(void **state)
{
    buf_finish(&seen);
    buf_finish(&messages);
    return 0;
}

static void test_the_library_sees_nothing_of_the_clients_handshake_but_the_key(void **state)
{
    converse(0);
}

static void test_high_descriptors_are_served_when_the_limit_is_a_billion(void **state)
{
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = limit.rlim_max;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    converse(FALLBACK_DESCRIPTORS + 500);
}

static void test_a_descriptor_beyond_the_table_is_refused_and_stays_open(void **state)
{
    const struct http_head head = {.websocket_key = bytes_of_text("dGhlIHNhbXBsZSBub25jZQ==")};
    struct lws_vhost *engines = ws_engines_create(100);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    struct net_connection net = {.fd = fcntl(fd, F_DUPFD, 200)};
    struct ws_engine engine = {0};
    assert_int_equal(ws_engine_open(&engine, engines, &net, &head, NULL), ERR_NOMEM);
    assert_int_equal(net.written.size, 0);
    ws_engines_destroy(engines);
    assert_int_equal(close(net.fd), 0);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(
            test_the_library_sees_nothing_of_the_clients_handshake_but_the_key, tear_down),
        cmocka_unit_test_teardown(test_high_descriptors_are_served_when_the_limit_is_a_billion,
                                  tear_down),
        cmocka_unit_test(test_a_descriptor_beyond_the_table_is_refused_and_stays_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
