/* Four loops under churn: clients come and go beyond the limit, while other threads run tasks,
 * notify, pause and stop. Mainly for ThreadSanitizer. */
#include "net_testing.h"

#include <pthread.h>

#define LOOPS 4
#define CLIENTS 4
#define KEPT_MAX 12 /* open connections of a client; together far beyond the limit */
#define ADMITTED_MAX 8
#define REQUEST_BYTES 3000
#define STIRS 200 /* of a loop, among which one closes a connection and one finishes one */

/* Guarded by nothing but the rules of net.h, so that a breach of them is a race. */
static struct loop_state {
    struct net_task task;
    struct list sessions;
    uint64_t opened, closed, evicted, notices, timeouts, tasks;
} loops[LOOPS];

struct session {
    struct net_connection *net;
    struct loop_state *loop;
    struct list link;
};

static struct {
    pthread_t threads[CLIENTS + 1];
    atomic_bool is_over;
    atomic_uint hosts;
    atomic_uint echoes;
} churn;

/* ---- the server ---- */

static struct session *checked(void *state)
{
    struct session *session = state;
    CHECK(net_is_current(net_port_loop(bench.port, (size_t)(session->loop - loops))));
    return session;
}

static size_t on_data(void *state, struct bytes bytes)
{
    struct session *session = checked(state);
    (void)net_admit(session->net);
    net_write(session->net, bytes);
    return bytes.size;
}

static void on_writable(void *state)
{
    net_set_idle(checked(state)->net, true);
}

static void on_timeout(void *state)
{
    checked(state)->loop->timeouts++;
}

static void on_goodbye(void *state, enum net_goodbye why)
{
    struct session *session = checked(state);
    session->loop->evicted += why == NET_EVICTED;
    if (why == NET_DRAIN) {
        net_finish(session->net);
    }
}

static void on_notice(void *state)
{
    checked(state)->loop->notices++;
}

static void on_closed(void *state)
{
    struct session *session = checked(state);
    session->loop->closed++;
    list_remove(&session->link);
    free(session);
}

static void on_open(void *context, struct net_connection *net)
{
    static const struct net_protocol protocol = {.data = on_data,
                                                 .writable = on_writable,
                                                 .timeout = on_timeout,
                                                 .goodbye = on_goodbye,
                                                 .notice = on_notice,
                                                 .closed = on_closed,
                                                 .read_bytes = 1024};
    struct session *session = calloc(1, sizeof(*session));
    CHECK(session != NULL);
    session->net = net;
    session->loop = &loops[net_loop_index(net_loop_of(net))];
    checked(session)->loop->opened++;
    list_push_back(&session->loop->sessions, &session->link);
    net_attach(net, &protocol, session);
}

/* Changes watchers, timers and places, often from a thread that is not the loop's. */
static void stir(struct net_task *task)
{
    struct loop_state *loop = CONTAINER_OF(task, struct loop_state, task);
    if (list_is_empty(&loop->sessions)) {
        return;
    }
    struct net_connection *net =
        checked(LIST_ENTRY(loop->sessions.prev, struct session, link))->net;
    uint64_t turn = loop->tasks++ % STIRS;
    net_set_deadline(net, net_now_ns(net_loop_of(net)));
    net_trust(net, turn % 16 == 0);
    net_wake(net);
    if (turn == STIRS / 2) {
        net_close(net);
    } else if (turn == STIRS - 1) {
        net_finish(net);
    }
}

/* ---- the other threads ---- */

/* The server may close at any time, but what comes back is a prefix of what was sent. */
static void ask(struct peer *peer, size_t from)
{
    struct bytes request = pattern(from, REQUEST_BYTES);
    uint8_t response[REQUEST_BYTES];
    size_t size = 0;
    ssize_t count = send_some(peer, &request);
    while (count > 0 && size < sizeof(response)) {
        count = peer->ssl != NULL
                    ? SSL_read(peer->ssl, response + size, (int)(sizeof(response) - size))
                    : recv(peer->fd, response + size, sizeof(response) - size, 0);
        size += count > 0 ? (size_t)count : 0;
    }
    CHECK(bytes_equal((struct bytes){response, size}, pattern(from, size)));
    atomic_fetch_add_explicit(&churn.echoes, size == sizeof(response), memory_order_relaxed);
    if (size < sizeof(response)) {
        hang_up(peer);
    }
}

static void reconnect(struct peer *peer, unsigned host)
{
    /* A connection that was queued as the listener closed may never get its reset. */
    const struct timeval patience = {.tv_sec = 2};
    hang_up(peer);
    peer->fd = dial(host);
    if (peer->fd < 0) {
        return;
    }
    CHECK(setsockopt(peer->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) == 0);
    if (bench.client_tls != NULL) {
        peer->ssl = SSL_new(bench.client_tls);
        if (SSL_set_fd(peer->ssl, peer->fd) != 1 || SSL_connect(peer->ssl) != 1) {
            hang_up(peer);
        }
    }
}

static void *run_client(void *context)
{
    unsigned host = 1 + atomic_fetch_add(&churn.hosts, 1);
    struct peer kept[KEPT_MAX];
    for (size_t i = 0; i < KEPT_MAX; i++) {
        kept[i] = (struct peer){.fd = -1};
    }
    for (size_t i = 0; !churn.is_over; i++) {
        reconnect(&kept[i % KEPT_MAX], host);
        struct peer *peer = &kept[(i % 3 == 0 ? 7 * i : i) % KEPT_MAX];
        if (peer->fd >= 0) {
            ask(peer, i % 100000);
        }
    }
    for (size_t i = 0; i < KEPT_MAX; i++) {
        hang_up(&kept[i]);
    }
    return NULL;
}

static void *run_stirrer(void *context)
{
    for (size_t i = 0; !churn.is_over; i++) {
        (i % 3 == 0 ? net_post : net_run)(net_port_loop(bench.port, i % LOOPS),
                                          &loops[i % LOOPS].task);
        if (i % 5 == 0) {
            net_port_notify(bench.port);
            usleep(500);
        }
    }
    return NULL;
}

/* ---- the test ---- */

static bool has_seen_everything(void)
{
    bool has_seen = churn.echoes >= (bench.client_tls != NULL ? 100 : 1000);
    for (const struct loop_state *loop = loops; loop < loops + LOOPS; loop++) {
        CHECK(loop->closed <= loop->opened);
        has_seen = has_seen && loop->evicted >= 5 && loop->notices >= 10 && loop->timeouts >= 10 &&
                   loop->tasks >= STIRS;
    }
    return has_seen;
}

static void test_four_loops_survive_churn_and_stop_in_its_midst(void **state)
{
    static struct net_policy policy;
    policy = net_policy_for_clients;
    policy.reserve_max = 4;
    bench.frozen_ns = 0;
    bench.options.policy = &policy;
    bench.options.loop_count = LOOPS;
    bench.options.connections_max = ADMITTED_MAX;
    for (size_t i = 0; i < LOOPS; i++) {
        loops[i] = (struct loop_state){.task.run = stir};
        list_init(&loops[i].sessions);
    }
    (void)pattern(0, 0); /* fills it before the threads read it */
    churn.is_over = false;
    churn.echoes = 0;
    start_port_with(on_open);
    for (size_t i = 0; i <= CLIENTS; i++) {
        void *(*run)(void *) = i < CLIENTS ? run_client : run_stirrer;
        assert_int_equal(pthread_create(&churn.threads[i], NULL, run, NULL), 0);
    }
    /* Pauses order the loops for the sanitizer, so they are rare. */
    uint64_t until_ns = real_ns() + PATIENCE_NS;
    while (!HOLDS(has_seen_everything()) && real_ns() < until_ns) {
        usleep(20000);
    }
    net_port_stop(bench.port, 50);
    size_t left = net_port_connections(bench.port);
    churn.is_over = true;
    for (size_t i = 0; i <= CLIENTS; i++) {
        assert_int_equal(pthread_join(churn.threads[i], NULL), 0);
    }
    assert_int_equal(left, 0);
    assert_true(HOLDS(has_seen_everything()));
    for (size_t i = 0; i < LOOPS; i++) {
        assert_true(HOLDS(loops[i].closed == loops[i].opened));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PLAIN_AND_TLS(test_four_loops_survive_churn_and_stop_in_its_midst),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
