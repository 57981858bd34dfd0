/* A real port on loopback, its clients on the test's thread, and a clock that the test moves.
 * For one source file of a program: it replaces clock_gettime(), which libev calls too. */
#ifndef RAFTOGRAM_TESTS_NET_TESTING_H
#define RAFTOGRAM_TESTS_NET_TESTING_H

#include "base/check.h"
#include "base/clock.h"
#include "net/net.h"
#include "unit/tls/tls_testing.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define PEERS_MAX 80
#define PATIENCE_NS (40 * NS_PER_S) /* libev wakes by itself after 60 s */
#define STEP_MS 250 /* of the clock; a timer that is a second late waits for input first */

/* Both ends of a connection. The server's protocol records its callbacks here. */
struct peer {
    int fd;
    SSL *ssl;       /* NULL: plain */
    struct buf got; /* by the client */
    bool has_eof;
    /* The loop's. */
    struct net_connection *net;
    struct buf taken;
    size_t credit; /* how many more bytes the protocol consumes */
    bool is_echo;
    bool had_input; /* at the last `ended` */
    unsigned ended, writable, timeouts, drains, evictions, notices, closed;
};

static struct {
    struct net_port_options options; /* the test may change these two before start_port() */
    struct net_protocol protocol;
    struct net_port *port;
    int number;
    struct budget memory;
    SSL_CTX *client_tls;
    int client_buffer_bytes; /* for receiving; 0: the default */
    struct peer peers[PEERS_MAX];
    size_t peer_count;
    struct net_task gate;
    sem_t entered, left;
    bool is_entered;
    _Atomic uint64_t frozen_ns; /* 0: the clock runs */
} bench;

/* ---- time ---- */

static inline uint64_t real_ns(void)
{
    struct timespec now;
    CHECK(syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now) == 0);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

/* NOLINTNEXTLINE(misc-definitions-in-headers): see the top of the file */
__attribute__((visibility("default"))) int clock_gettime(clockid_t id, struct timespec *now)
{
    uint64_t frozen_ns = atomic_load_explicit(&bench.frozen_ns, memory_order_relaxed);
    if (id != CLOCK_MONOTONIC || frozen_ns == 0) {
        return (int)syscall(SYS_clock_gettime, id, now);
    }
    *now = (struct timespec){(time_t)(frozen_ns / NS_PER_S), (long)(frozen_ns % NS_PER_S)};
    return 0;
}

/* Polls. The condition runs beside the loops. */
#define UNTIL(condition)                                                           \
    for (uint64_t until_ns = real_ns() + PATIENCE_NS; !(condition); usleep(100)) { \
        if (real_ns() > until_ns) {                                                \
            fail_msg("timed out waiting for %s", #condition);                      \
        }                                                                          \
    }

static inline bool continue_with(bool value)
{
    net_port_continue(bench.port);
    return value;
}

/* The value of a condition on the state of the loops. */
#define HOLDS(condition) (net_port_pause(bench.port), continue_with(condition))
#define AWAIT(condition) UNTIL(HOLDS(condition))

/* ---- acting on a loop ---- */

static inline void wait_at_gate(struct net_task *task)
{
    CHECK(sem_post(&bench.entered) == 0);
    CHECK(sem_wait(&bench.left) == 0);
    CHECK(sem_post(&bench.entered) == 0);
}

/* Parks the loop inside a task. Until leave_loop() the test's thread acts in its place. */
static inline void enter_loop(struct net_loop *loop)
{
    net_post(loop, &bench.gate);
    CHECK(sem_wait(&bench.entered) == 0);
    bench.is_entered = true;
}

static inline void leave_loop(void)
{
    bench.is_entered = false;
    CHECK(sem_post(&bench.left) == 0);
    CHECK(sem_wait(&bench.entered) == 0);
}

/* Lets each loop complete a whole iteration. */
static inline void settle(void)
{
    for (size_t i = 0; i < 3 * bench.options.loop_count; i++) {
        enter_loop(net_port_loop(bench.port, i % bench.options.loop_count));
        leave_loop();
    }
}

#define ON_LOOP(peer, statement)              \
    do {                                      \
        enter_loop(net_loop_of((peer)->net)); \
        statement;                            \
        leave_loop();                         \
        settle();                             \
    } while (0)

static inline void pass_ms(uint64_t ms)
{
    while (ms > 0) {
        uint64_t step_ms = ms < STEP_MS ? ms : STEP_MS;
        bench.frozen_ns += step_ms * NS_PER_MS;
        ms -= step_ms;
        settle();
    }
}

/* ---- the server ---- */

static inline size_t record_data(void *state, struct bytes bytes)
{
    struct peer *peer = state;
    bytes.size = bytes.size < peer->credit ? bytes.size : peer->credit;
    peer->credit -= bytes.size;
    buf_append(&peer->taken, bytes.data, bytes.size);
    if (peer->is_echo) {
        net_write(peer->net, bytes);
    }
    return bytes.size;
}

static inline void record_ended(void *state, bool has_input)
{
    struct peer *peer = state;
    peer->ended++;
    peer->had_input = has_input;
}

static inline void record_writable(void *state)
{
    ((struct peer *)state)->writable++;
}

static inline void record_timeout(void *state)
{
    ((struct peer *)state)->timeouts++;
}

static inline void record_goodbye(void *state, enum net_goodbye why)
{
    struct peer *peer = state;
    peer->drains += why == NET_DRAIN;
    peer->evictions += why == NET_EVICTED;
    if (why == NET_EVICTED) {
        net_write(peer->net, bytes_of_text("evicted"));
        (void)net_flush(peer->net);
    }
}

static inline void record_notice(void *state)
{
    ((struct peer *)state)->notices++;
}

static inline void record_closed(void *state)
{
    ((struct peer *)state)->closed++;
}

static inline void open_peer(void *context, struct net_connection *net)
{
    const int small_bytes = 16384; /* so that a socket is soon full */
    CHECK(setsockopt(net_descriptor(net), SOL_SOCKET, SO_SNDBUF, &small_bytes, sizeof(int)) == 0);
    struct peer *peer = &bench.peers[bench.peer_count - 1];
    peer->net = net;
    net_attach(net, &bench.protocol, peer);
}

static inline void start_port_with(void (*open)(void *context, struct net_connection *net))
{
    const struct net_listener_options listener = {.address = "127.0.0.1:0", .open = open};
    struct listen_fault fault;
    assert_int_equal(net_port_create(&bench.options, &bench.port), 0);
    assert_int_equal(net_port_listen(bench.port, &listener, &fault, &bench.number), 0);
    assert_int_equal(net_port_start(bench.port), 0);
}

static inline void start_port(void)
{
    start_port_with(open_peer);
}

/* ---- clients ---- */

/* Connects from 127.0.0.`host`. Returns a blocking socket, or -1. */
static inline int dial(unsigned host)
{
    const struct sockaddr_in from = {.sin_family = AF_INET,
                                     .sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + host)};
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons((uint16_t)bench.number),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int on = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK(fd >= 0);
    CHECK(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0);
    CHECK(setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on)) == 0);
    CHECK(bench.client_buffer_bytes == 0 ||
          setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bench.client_buffer_bytes, sizeof(int)) == 0);
    CHECK(bind(fd, (const struct sockaddr *)&from, sizeof(from)) == 0);
    if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

static inline struct peer *connect_from(unsigned host)
{
    assert_true(bench.peer_count < PEERS_MAX);
    net_port_pause(bench.port);
    struct peer *peer = &bench.peers[bench.peer_count++];
    peer->credit = SIZE_MAX;
    net_port_continue(bench.port);
    peer->fd = dial(host);
    assert_int_equal(fcntl(peer->fd, F_SETFL, O_NONBLOCK), 0);
    AWAIT(peer->net != NULL);
    if (bench.client_tls != NULL) {
        peer->ssl = SSL_new(bench.client_tls);
        assert_int_equal(SSL_set_fd(peer->ssl, peer->fd), 1);
        UNTIL(SSL_connect(peer->ssl) == 1);
    }
    settle();
    return peer;
}

static inline struct peer *connect_peer(void)
{
    return connect_from(1);
}

/* Sends what the socket takes, and removes that from `*bytes`. Returns true if nothing is left. */
static inline bool send_some(struct peer *peer, struct bytes *bytes)
{
    while (bytes->size > 0) {
        ssize_t count = peer->ssl != NULL ? SSL_write(peer->ssl, bytes->data, (int)bytes->size)
                                          : send(peer->fd, bytes->data, bytes->size, 0);
        if (count <= 0) {
            return false;
        }
        *bytes = (struct bytes){(const char *)bytes->data + count, bytes->size - (size_t)count};
    }
    return true;
}

static inline void send_bytes(struct peer *peer, struct bytes bytes)
{
    UNTIL(send_some(peer, &bytes));
}

static inline void send_text(struct peer *peer, const char *text)
{
    send_bytes(peer, bytes_of_text(text));
}

static inline void send_eof(struct peer *peer)
{
    if (peer->ssl != NULL) {
        assert_true(SSL_shutdown(peer->ssl) >= 0);
    }
    assert_int_equal(shutdown(peer->fd, SHUT_WR), 0);
}

/* Reads what has arrived into `got`, and returns its size. A reset is no EOF. */
static inline size_t receive(struct peer *peer)
{
    CHECK(peer->fd >= 0);
    for (;;) {
        uint8_t block[16384];
        ssize_t count = peer->ssl != NULL ? SSL_read(peer->ssl, block, sizeof(block))
                                          : recv(peer->fd, block, sizeof(block), 0);
        if (count <= 0) {
            peer->has_eof = peer->has_eof || count == 0;
            return peer->got.size;
        }
        buf_append(&peer->got, block, (size_t)count);
    }
}

static inline void expect_bytes(struct peer *peer, struct bytes expected)
{
    UNTIL(receive(peer) >= expected.size || peer->has_eof);
    assert_int_equal(peer->got.size, expected.size);
    assert_true(bytes_equal(buf_bytes(&peer->got), expected));
    buf_finish(&peer->got);
}

static inline void expect_text(struct peer *peer, const char *text)
{
    expect_bytes(peer, bytes_of_text(text));
}

static inline void expect_eof(struct peer *peer)
{
    UNTIL(receive(peer) > 0 || peer->has_eof);
    assert_int_equal(peer->got.size, 0);
}

static inline void hang_up(struct peer *peer)
{
    SSL_free(peer->ssl);
    peer->ssl = NULL;
    if (peer->fd >= 0) {
        close(peer->fd);
    }
    peer->fd = -1;
}

/* Bytes in which a lost, repeated or misplaced part shows. At most 4 MiB. */
static inline struct bytes pattern(size_t from, size_t size)
{
    static uint32_t words[1u << 20];
    for (uint32_t i = words[1] == 0 ? 0 : 1u << 20; i < 1u << 20; i++) {
        words[i] = i * 2654435761u;
    }
    CHECK(from + size <= sizeof(words));
    return (struct bytes){(const uint8_t *)words + from, size};
}

/* ---- fixtures ---- */

static inline int set_up(void **state)
{
    memset(&bench, 0, sizeof(bench));
    CHECK(signal(SIGPIPE, SIG_IGN) != SIG_ERR);
    CHECK(sem_init(&bench.entered, 0, 0) == 0);
    CHECK(sem_init(&bench.left, 0, 0) == 0);
    bench.gate.run = wait_at_gate;
    bench.frozen_ns = real_ns();
    budget_init(&bench.memory, 64u << 20);
    bench.options = (struct net_port_options){.name = "test",
                                              .loop_count = 1,
                                              .policy = &net_policy_for_clients,
                                              .connections_max = PEERS_MAX,
                                              .connection_bytes = 1024,
                                              .memory = &bench.memory};
    bench.protocol = (struct net_protocol){.data = record_data,
                                           .ended = record_ended,
                                           .writable = record_writable,
                                           .timeout = record_timeout,
                                           .goodbye = record_goodbye,
                                           .notice = record_notice,
                                           .closed = record_closed,
                                           .read_bytes = 8192};
    return 0;
}

static inline int set_up_tls(void **state)
{
    struct test_certificate certificate;
    char error[512];
    (void)set_up(state);
    make_certificate(&certificate, "DNS:localhost", 1, 3600);
    assert_int_equal(tls_create(&certificate.files, &bench.options.tls, error, sizeof(error)), 0);
    remove_certificate(&certificate);
    bench.options.tls_protocol = TLS_HTTP1;
    bench.client_tls = SSL_CTX_new(TLS_client_method());
    return 0;
}

/* Also checks that the port has given back all memory. */
static inline int tear_down(void **state)
{
    if (bench.is_entered) {
        leave_loop();
    }
    bench.frozen_ns = 0; /* net_port_stop() waits by the kernel's clock */
    if (bench.port != NULL) {
        net_port_stop(bench.port, 0);
        net_port_destroy(bench.port);
    }
    for (size_t i = 0; i < bench.peer_count; i++) {
        hang_up(&bench.peers[i]);
        buf_finish(&bench.peers[i].got);
        buf_finish(&bench.peers[i].taken);
    }
    SSL_CTX_free(bench.client_tls);
    tls_destroy(bench.options.tls);
    assert_int_equal(budget_used(&bench.memory), 0);
    return 0;
}

#define PLAIN(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
#define PLAIN_AND_TLS(test)                               \
    PLAIN(test),                                          \
    {                                                     \
        #test " (TLS)", test, set_up_tls, tear_down, NULL \
    }

#endif
