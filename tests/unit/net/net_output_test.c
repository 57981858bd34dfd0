/* Output is whole and in order, and a client that takes none delays nobody. */
#include "net_testing.h"

#include "net/net_internal.h"
#include "net/send_ring.h"
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>

#define LARGE_BYTES (1u << 20) /* far more than a socket takes */

/* Queues the pattern from `from` on, in parts around the sizes of chunks and TLS records. Returns
 * where it ends. */
static size_t queue_mixed(struct peer *peer, size_t from)
{
    static const size_t sizes[] = {1,    2047,  2048,  959,   2,     5000,  5000, 5000,  3,
                                   3000, 16383, 16384, 16385, 70000, 65536, 1,    300000};
    for (size_t i = 0; i < 2 * sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct bytes part = pattern(from, sizes[i % (sizeof(sizes) / sizeof(sizes[0]))]);
        (i % 2 == 0 ? net_write : net_lend)(peer->net, part);
        from += part.size;
    }
    return from;
}

static void test_copied_and_lent_output_is_in_order_through_a_full_socket(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    size_t end = 0;
    ON_LOOP(peer, end = queue_mixed(peer, end));
    assert_true(HOLDS(net_unsent(peer->net) > 0 && net_unsent(peer->net) < end));
    ON_LOOP(peer, end = queue_mixed(peer, end));
    assert_true(HOLDS(peer->writable == 0));
    expect_bytes(peer, pattern(0, end));
    AWAIT(peer->writable == 1 && net_unsent(peer->net) == 0);
    assert_int_equal(budget_used(&bench.memory), 0);
}

/* The record that TLS has to repeat is then joined with later chunks. */
static void test_small_writes_go_on_after_the_socket_was_full(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    size_t end = 0;
    enter_loop(net_loop_of(peer->net));
    for (int refusals = 0; refusals < 100; end += 700) {
        net_write(peer->net, pattern(end, 700));
        refusals += !net_flush(peer->net);
    }
    leave_loop();
    expect_bytes(peer, pattern(0, end));
}

static void test_written_bytes_are_copied_and_charged_and_lent_ones_are_not(void **state)
{
    static uint8_t block[100000];
    start_port();
    struct peer *peer = connect_peer();
    enter_loop(net_loop_of(peer->net));
    net_lend(peer->net, pattern(0, LARGE_BYTES));
    assert_in_range(budget_used(&bench.memory), 1, 1024);
    memcpy(block, pattern(LARGE_BYTES, sizeof(block)).data, sizeof(block));
    net_write(peer->net, (struct bytes){block, sizeof(block)});
    memset(block, 0, sizeof(block));
    assert_in_range(budget_used(&bench.memory), sizeof(block), sizeof(block) + 1024);
    leave_loop();
    expect_bytes(peer, pattern(0, LARGE_BYTES + sizeof(block)));
}

/* More connections than one submission takes, all with output in the same iteration. */
static void send_beside_full_and_broken_sockets(bool may_use_ring)
{
    enum { COUNT = SEND_RING_SENDS_MAX + 4, FULL = 0, BROKEN = 1, SMALL_BYTES = 5000 };
    start_port();
    for (size_t i = 0; i < COUNT; i++) {
        (void)connect_peer();
    }
    struct peer *peers = bench.peers;
    struct net_loop *loop = net_loop_of(peers[0].net);
    size_t ends[COUNT];
    ON_LOOP(&peers[FULL], ends[FULL] = queue_mixed(&peers[FULL], FULL));
    enter_loop(loop);
    loop->is_ring_tried = !may_use_ring;
    assert_int_equal(shutdown(net_descriptor(peers[BROKEN].net), SHUT_WR), 0);
    ends[FULL] = queue_mixed(&peers[FULL], ends[FULL]);
    for (size_t i = BROKEN; i < COUNT; i++) {
        net_write(peers[i].net, pattern(i, 1));
        net_lend(peers[i].net, pattern(i + 1, SMALL_BYTES));
        ends[i] = i + 1 + SMALL_BYTES;
        ends[i] = i % 16 == 2 ? queue_mixed(&peers[i], ends[i]) : ends[i];
    }
    leave_loop();
    AWAIT(peers[BROKEN].closed == 1);
    for (size_t i = COUNT; i-- > 0;) {
        if (i != BROKEN) {
            expect_bytes(&peers[i], pattern(i, ends[i] - i));
        }
    }
    struct send_ring *ring = may_use_ring && peers[0].ssl == NULL ? send_ring_create() : NULL;
    assert_int_equal(HOLDS(loop->ring != NULL), ring != NULL);
    send_ring_destroy(ring);
}

static void test_full_and_broken_sockets_delay_no_other(void **state)
{
    send_beside_full_and_broken_sockets(true);
}

static void test_full_and_broken_sockets_delay_no_other_without_io_uring(void **state)
{
    send_beside_full_and_broken_sockets(false);
}

static void test_wake_asks_for_writable_once(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    ON_LOOP(peer, net_wake(peer->net); net_wake(peer->net));
    assert_true(HOLDS(peer->writable == 1));
}

/* ---- ends ---- */

static void test_close_drops_the_output(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    ON_LOOP(peer, net_write(peer->net, bytes_of_text("dropped")); net_close(peer->net);
            net_close(peer->net); assert_false(net_flush(peer->net)));
    expect_eof(peer);
    assert_true(HOLDS(peer->closed == 1 && peer->writable == 0));
}

static void test_finish_delivers_all_output_to_a_client_that_goes_on_sending(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    ON_LOOP(peer, net_lend(peer->net, pattern(0, LARGE_BYTES)); net_finish(peer->net));
    send_bytes(peer, pattern(0, LARGE_BYTES));
    assert_true(HOLDS(peer->closed == 0)); /* the bytes are still lent */
    expect_bytes(peer, pattern(0, LARGE_BYTES));
    expect_eof(peer);
    assert_true(HOLDS(peer->closed == 1 && peer->taken.size == 0));
    assert_int_equal(net_port_connections(bench.port), 1);
    send_bytes(peer, pattern(0, LARGE_BYTES));
    hang_up(peer);
    UNTIL(net_port_connections(bench.port) == 0);
    assert_true(HOLDS(peer->closed == 1));
}

static void test_a_finished_connection_waits_5_s_for_the_client(void **state)
{
    start_port();
    struct peer *peer = connect_peer();
    ON_LOOP(peer, net_finish(peer->net));
    expect_eof(peer);
    pass_ms(4900);
    assert_int_equal(net_port_connections(bench.port), 1);
    pass_ms(200);
    assert_int_equal(net_port_connections(bench.port), 0);
    assert_true(HOLDS(peer->timeouts == 0 && peer->closed == 1));
}

/* ---- stalled clients ---- */

/* Writes parts of `size` bytes until the socket is full. */
static struct peer *connect_stalled(size_t size)
{
    struct peer *peer = connect_peer();
    const int small_bytes = 4096;
    assert_int_equal(setsockopt(peer->fd, SOL_SOCKET, SO_RCVBUF, &small_bytes, sizeof(int)), 0);
    enter_loop(net_loop_of(peer->net));
    do {
        net_write(peer->net, pattern(0, size));
    } while (net_flush(peer->net));
    int fd = net_descriptor(peer->net);
    int unsent_max = 1; /* the socket is not writable while the kernel has unsent bytes */
    CHECK(setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof(int)) == 0);
    leave_loop();
    settle();
    return peer;
}

static void test_a_stalled_client_is_closed_only_while_memory_is_short(void **state)
{
    start_port();
    struct peer *large = connect_stalled(LARGE_BYTES);
    pass_ms(12000);
    struct peer *recent = connect_stalled(LARGE_BYTES);
    assert_true(HOLDS(large->closed == 0));
    assert_true(budget_take(&bench.memory, 50u << 20));
    pass_ms(1500);
    bool is_right = HOLDS(large->closed == 1 && recent->closed == 0);
    budget_give(&bench.memory, 50u << 20);
    assert_true(is_right);
}

static void test_a_refused_charge_counts_as_short_memory_and_spares_small_queues(void **state)
{
    start_port();
    struct peer *large = connect_stalled(LARGE_BYTES);
    struct peer *small = connect_stalled(1000);
    pass_ms(12000);
    assert_false(budget_take(&bench.memory, bench.memory.limit_bytes));
    pass_ms(1500);
    assert_true(HOLDS(large->closed == 1 && small->closed == 0));
}

static void test_stall_ms_counts_from_the_last_progress(void **state)
{
    bench.protocol.stall_ms = 3000;
    start_port();
    struct peer *stalled = connect_stalled(LARGE_BYTES);
    struct peer *slow = connect_peer();
    ON_LOOP(slow, net_lend(slow->net, pattern(0, 4 * LARGE_BYTES)));
    for (int i = 0; i < 3; i++) {
        pass_ms(2000);
        size_t before = 0;
        ON_LOOP(slow, before = net_unsent(slow->net));
        uint8_t block[16384];
        UNTIL((recv(slow->fd, block, sizeof(block), 0), HOLDS(net_unsent(slow->net) < before)));
        assert_true(i > 0 || HOLDS(stalled->closed == 0));
    }
    assert_true(HOLDS(stalled->closed == 1 && slow->closed == 0));
}

static int kernel_bytes(const struct peer *peer)
{
    int queued = 0;
    CHECK(peer->closed == 0 && ioctl(net_descriptor(peer->net), SIOCOUTQ, &queued) == 0);
    return queued;
}

/* Returns how much the kernel has taken for a client that does not read. */
static int fill_socket(struct peer *peer)
{
    const int large_bytes = LARGE_BYTES;
    int held = 0;
    CHECK(setsockopt(net_descriptor(peer->net), SOL_SOCKET, SO_SNDBUF, &large_bytes, sizeof(int)) ==
          0);
    ON_LOOP(peer, net_lend(peer->net, pattern(0, LARGE_BYTES / 2)));
    settle();
    ON_LOOP(peer, held = kernel_bytes(peer));
    return held;
}

static void test_the_kernel_holds_much_only_for_a_few_clients(void **state)
{
    enum { LITTLE_BYTES = NET_KERNEL_UNSENT_BYTES_MAX + 65536 };
    bench.client_buffer_bytes = 16384;
    start_port();
    atomic_store(&bench.memory.has_subjects, true);
    for (size_t i = 0; i < NET_LIFTED_MAX; i++) {
        assert_true(fill_socket(connect_peer()) > LITTLE_BYTES);
    }
    assert_in_range(fill_socket(connect_peer()), 1, LITTLE_BYTES);

    struct peer *closed = &bench.peers[0];
    ON_LOOP(closed, net_close(closed->net));
    AWAIT(closed->closed == 1);
    assert_true(fill_socket(connect_peer()) > LITTLE_BYTES);

    struct peer *drained = &bench.peers[1];
    uint8_t block[65536];
    UNTIL((recv(drained->fd, block, sizeof(block), 0), HOLDS(net_is_drained(drained->net))));
    pass_ms(1500);
    assert_true(fill_socket(connect_peer()) > LITTLE_BYTES);
    assert_in_range(fill_socket(drained), 1, LITTLE_BYTES);
}

/* Returns a client that has been blocked for 2 of 3 s, and then drains `bytes` or a little more. */
static struct peer *drain_kernels_buffer(int bytes)
{
    bench.protocol.stall_ms = 3000;
    bench.client_buffer_bytes = 2048;
    start_port();
    struct peer *slow = connect_peer();
    const int fd = net_descriptor(slow->net);
    const int large_bytes = LARGE_BYTES;
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &large_bytes, sizeof(int)), 0);
    ON_LOOP(slow, net_lend(slow->net, pattern(0, 4 * LARGE_BYTES)));
    settle();
    /* The socket is now writable only when it is empty. */
    assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){1}, sizeof(int)), 0);
    pass_ms(2000);
    int before = 0;
    ON_LOOP(slow, before = kernel_bytes(slow));
    uint8_t block[1024];
    UNTIL((recv(slow->fd, block, sizeof(block), 0), HOLDS(kernel_bytes(slow) <= before - bytes)));
    return slow;
}

static void test_a_reader_that_only_drains_the_kernels_buffer_is_not_stalled(void **state)
{
    struct peer *slow = drain_kernels_buffer(16384);
    pass_ms(2000);
    assert_true(HOLDS(slow->closed == 0));
    UNTIL((pass_ms(4000), HOLDS(slow->closed == 1)));
}

static void test_a_trickle_does_not_excuse_a_late_pong(void **state)
{
    struct peer *slow = drain_kernels_buffer(1);
    const int steps[] = {1, 2 * NET_DRAINED_BYTES_MIN};
    for (size_t i = 0; i < 2; i++) {
        ON_LOOP(slow, (void)net_check_backlog(slow->net));
        const int before = kernel_bytes(slow);
        uint8_t block[1024];
        UNTIL((recv(slow->fd, block, sizeof(block), 0),
               HOLDS(kernel_bytes(slow) <= before - steps[i])));
        assert_int_equal(HOLDS(net_check_backlog(slow->net)), i == 1);
    }
}

static void test_a_trickle_does_not_keep_a_connection(void **state)
{
    struct peer *slow = drain_kernels_buffer(1);
    pass_ms(2000);
    assert_true(HOLDS(slow->closed == 1));
    /* Only a reset gets past the output that the client has not read. */
    assert_int_equal(poll(&(struct pollfd){.fd = slow->fd, .events = POLLRDHUP}, 1, 20000), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PLAIN_AND_TLS(test_copied_and_lent_output_is_in_order_through_a_full_socket),
        PLAIN_AND_TLS(test_small_writes_go_on_after_the_socket_was_full),
        PLAIN(test_written_bytes_are_copied_and_charged_and_lent_ones_are_not),
        PLAIN_AND_TLS(test_full_and_broken_sockets_delay_no_other),
        PLAIN(test_full_and_broken_sockets_delay_no_other_without_io_uring),
        PLAIN(test_wake_asks_for_writable_once),
        PLAIN_AND_TLS(test_close_drops_the_output),
        PLAIN_AND_TLS(test_finish_delivers_all_output_to_a_client_that_goes_on_sending),
        PLAIN(test_a_finished_connection_waits_5_s_for_the_client),
        PLAIN(test_a_stalled_client_is_closed_only_while_memory_is_short),
        PLAIN(test_a_refused_charge_counts_as_short_memory_and_spares_small_queues),
        PLAIN(test_stall_ms_counts_from_the_last_progress),
        PLAIN_AND_TLS(test_the_kernel_holds_much_only_for_a_few_clients),
        PLAIN(test_a_reader_that_only_drains_the_kernels_buffer_is_not_stalled),
        PLAIN(test_a_trickle_does_not_excuse_a_late_pong),
        PLAIN(test_a_trickle_does_not_keep_a_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
