/* Who is admitted and who is evicted. On one loop and on four. */
#include "net_testing.h"

#include "net/net_internal.h"

#include <sys/resource.h>

#define RESERVE_MAX 3
#define RESERVE_MS 3000

static struct net_policy policy;

static void start(uint32_t connections_max)
{
    policy = net_policy_for_clients;
    policy.reserve_max = RESERVE_MAX;
    policy.reserve_ms = connections_max > 0 ? RESERVE_MS : 0; /* 0: as on the peers' port */
    bench.options.policy = &policy;
    bench.options.connections_max = connections_max;
    start_port();
}

static bool admit(struct peer *peer)
{
    bool is_admitted = false;
    ON_LOOP(peer, is_admitted = net_admit(peer->net));
    return is_admitted;
}

static struct peer *connect_busy(void)
{
    struct peer *peer = connect_peer();
    assert_true(admit(peer));
    return peer;
}

/* A character for each connection so far: 'x' if it was evicted, '.' if it is open. */
static void assert_evicted(const char *expected)
{
    char found[PEERS_MAX + 1] = "";
    settle();
    net_port_pause(bench.port);
    for (size_t i = 0; i < bench.peer_count; i++) {
        const struct peer *peer = &bench.peers[i];
        found[i] = (char)(peer->closed != peer->evictions ? '?' : peer->closed == 1 ? 'x' : '.');
    }
    net_port_continue(bench.port);
    assert_string_equal(found, expected);
}

static void test_the_longest_idle_connection_makes_way(void **state)
{
    start(3);
    (void)connect_busy();
    struct peer *active = connect_peer();
    struct peer *silent = connect_peer();
    ON_LOOP(active, net_set_idle(active->net, false); net_set_idle(active->net, true));
    pass_ms(RESERVE_MS);
    assert_evicted("...");
    (void)connect_busy();
    assert_evicted("..x.");
    expect_text(silent, "evicted");
    expect_eof(silent);
    (void)connect_busy();
    assert_evicted(".xx..");
}

static void test_the_address_with_most_idle_connections_makes_way(void **state)
{
    start(4);
    (void)connect_from(2);
    for (int i = 0; i < 3; i++) {
        (void)connect_from(3);
    }
    pass_ms(RESERVE_MS);
    (void)connect_from(4);
    (void)connect_from(5);
    assert_evicted(".xx...");
}

static void test_a_young_idle_connection_moves_to_the_reserve_and_can_return(void **state)
{
    start(1);
    struct peer *first = connect_peer();
    struct peer *second = connect_peer();
    assert_true(admit(first));
    assert_false(admit(second));
    assert_evicted("..");
}

static void test_beyond_busy_connections_a_new_one_is_not_admitted_until_one_leaves(void **state)
{
    start(2);
    struct peer *first = connect_busy();
    (void)connect_busy();
    struct peer *probe = connect_peer();
    assert_false(admit(probe));
    ON_LOOP(probe, probe->is_echo = true);
    send_text(probe, "probe");
    expect_text(probe, "probe");
    ON_LOOP(first, net_close(first->net));
    assert_true(admit(probe));
    assert_false(admit(connect_peer()));
}

static void test_a_flood_of_the_reserve_evicts_only_its_own_address(void **state)
{
    start(1);
    (void)connect_busy();
    (void)connect_from(2);
    for (int i = 0; i < 6; i++) {
        (void)connect_from(3);
    }
    assert_evicted("..xxxx..");
}

static void test_the_reserve_is_drained_after_its_time_and_evicted_a_second_later(void **state)
{
    start(1);
    struct peer *busy = connect_busy();
    struct peer *late = connect_peer();
    pass_ms(RESERVE_MS - STEP_MS);
    assert_true(HOLDS(late->drains == 0));
    for (int i = 0; i < 6 && HOLDS(late->drains == 0); i++) {
        pass_ms(STEP_MS);
    }
    assert_true(HOLDS(late->drains == 1 && busy->drains == 0));
    assert_evicted("..");
    pass_ms(1500);
    assert_evicted(".x");
}

static void test_the_reserve_is_admitted_if_there_is_capacity_by_then(void **state)
{
    start(1);
    struct peer *busy = connect_busy();
    struct peer *late = connect_peer();
    ON_LOOP(busy, net_close(busy->net));
    pass_ms(2 * (uint64_t)RESERVE_MS);
    assert_true(HOLDS(late->drains == 0 && late->closed == 0));
}

static void test_trusted_connections_are_outside_all_limits(void **state)
{
    start(0);
    struct peer *member = connect_peer();
    assert_false(admit(member));
    ON_LOOP(member, net_trust(member->net, true));
    assert_true(admit(member));
    for (int i = 0; i < RESERVE_MAX + 1; i++) {
        (void)connect_peer();
    }
    pass_ms(2 * (uint64_t)RESERVE_MS);
    assert_evicted(".x...");
    ON_LOOP(member, net_trust(member->net, false));
    assert_false(admit(member));
    assert_evicted(".xx..");
    for (int i = 0; i < RESERVE_MAX; i++) {
        (void)connect_peer();
    }
    assert_evicted("xxxxx...");
}

/* Of a port whose memory fits so many idle connections. */
static uint32_t limit_with_memory_for(uint32_t fitting)
{
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = limit.rlim_max;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    if (limit.rlim_cur < 8192) {
        skip(); /* the descriptors would decide */
    }
    bench.options.connection_bytes = (uint32_t)(bench.memory.limit_bytes / 4 * 3 / fitting);
    start(100000);
    return bench.port->options.connections_max;
}

static void test_the_limit_is_lowered_to_what_memory_allows(void **state)
{
    assert_int_equal(limit_with_memory_for(6144), 6144);
}

static void test_memory_never_lowers_the_limit_below_4096(void **state)
{
    assert_int_equal(limit_with_memory_for(24), 4096);
}

static void test_an_address_begins_a_limited_number_of_handshakes_in_a_second(void **state)
{
    start(10);
    ON_LOOP(connect_from(9), policy.handshakes_max = 2);
    (void)connect_peer();
    (void)connect_peer();
    struct peer refused = {.fd = dial(1)};
    assert_int_equal(fcntl(refused.fd, F_SETFL, O_NONBLOCK), 0);
    expect_eof(&refused);
    hang_up(&refused);
    pass_ms(1000);
    (void)connect_peer();
}

static int set_up_loops(void **state)
{
    (void)set_up(state);
    bench.options.loop_count = 4;
    return 0;
}

#define ONE_AND_FOUR(test)                                      \
    PLAIN(test),                                                \
    {                                                           \
        #test " (4 loops)", test, set_up_loops, tear_down, NULL \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        ONE_AND_FOUR(test_the_longest_idle_connection_makes_way),
        ONE_AND_FOUR(test_the_address_with_most_idle_connections_makes_way),
        ONE_AND_FOUR(test_a_young_idle_connection_moves_to_the_reserve_and_can_return),
        ONE_AND_FOUR(test_beyond_busy_connections_a_new_one_is_not_admitted_until_one_leaves),
        ONE_AND_FOUR(test_a_flood_of_the_reserve_evicts_only_its_own_address),
        ONE_AND_FOUR(test_the_reserve_is_drained_after_its_time_and_evicted_a_second_later),
        ONE_AND_FOUR(test_the_reserve_is_admitted_if_there_is_capacity_by_then),
        ONE_AND_FOUR(test_trusted_connections_are_outside_all_limits),
        PLAIN(test_the_limit_is_lowered_to_what_memory_allows),
        PLAIN(test_memory_never_lowers_the_limit_below_4096),
        cmocka_unit_test_setup_teardown(
            test_an_address_begins_a_limited_number_of_handshakes_in_a_second, set_up_tls,
            tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
