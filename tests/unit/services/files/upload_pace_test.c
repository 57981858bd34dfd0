/* The pace of uploads, on a log whose commits take as long as the test says. */
#include "services/files/upload_pace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

struct cluster {
    struct upload_pace pace;
    uint64_t now_ns;
    uint64_t sync_ns;  /* what any commit takes, */
    uint64_t chunk_ns; /* and each chunk in it */
    bool has_messages;
    uint64_t message_count;
};

static size_t start_chunks(struct cluster *cluster)
{
    size_t count = 0;
    cluster->message_count += cluster->has_messages;
    upload_pace_count_messages(&cluster->pace, cluster->message_count, cluster->now_ns);
    for (; upload_pace_next_ns(&cluster->pace, cluster->now_ns) <= cluster->now_ns; count++) {
        upload_pace_start(&cluster->pace, cluster->now_ns);
    }
    return count;
}

static uint64_t pause_ns(const struct cluster *cluster)
{
    const uint64_t next_ns = upload_pace_next_ns(&cluster->pace, cluster->now_ns);
    return next_ns > cluster->now_ns ? next_ns - cluster->now_ns : 0;
}

/* Waits for the end of a pause, and commits all that may start then. Returns how many that are. */
static size_t commit(struct cluster *cluster)
{
    cluster->now_ns += pause_ns(cluster);
    const uint64_t begin_ns = cluster->now_ns;
    const size_t count = start_chunks(cluster);
    cluster->now_ns += cluster->sync_ns + count * cluster->chunk_ns;
    for (size_t i = 0; i < count; i++) {
        upload_pace_measure(&cluster->pace, begin_ns, cluster->now_ns);
        upload_pace_end(&cluster->pace);
    }
    return count;
}

static size_t largest_commit(struct cluster *cluster, uint64_t duration_ns)
{
    size_t largest = 0;
    for (const uint64_t end_ns = cluster->now_ns + duration_ns; cluster->now_ns < end_ns;) {
        const size_t count = commit(cluster);
        largest = count > largest ? count : largest;
    }
    return largest;
}

static struct cluster beside_messages(uint64_t sync_ms, uint64_t chunk_ms)
{
    struct cluster cluster = {.now_ns = NS_PER_S,
                              .sync_ns = sync_ms * NS_PER_MS,
                              .chunk_ns = chunk_ms * NS_PER_MS,
                              .has_messages = true};
    upload_pace_count_messages(&cluster.pace, 0, cluster.now_ns);
    return cluster;
}

static void test_old_messages_do_not_slow_an_upload(void **state)
{
    struct cluster cluster = {.now_ns = NS_PER_S, .chunk_ns = NS_PER_MS, .message_count = 7};
    for (int i = 0; i < 100; i++) {
        assert_int_equal(commit(&cluster), UPLOAD_WINDOW_CHUNKS);
        assert_int_equal(pause_ns(&cluster), 0);
    }
    cluster.has_messages = true;
    assert_int_equal(commit(&cluster), 1);
    cluster.has_messages = false;
    cluster.now_ns += UPLOAD_YIELD_NS;
    assert_int_equal(commit(&cluster), UPLOAD_WINDOW_CHUNKS);
}

static void test_a_commit_stays_small_where_chunks_make_it_slow(void **state)
{
    struct cluster cluster = beside_messages(0, 4);
    assert_in_range(largest_commit(&cluster, 20 * UPLOAD_FASTEST_AGE_NS), 2, 3);
}

static void test_the_window_opens_where_every_commit_is_slow(void **state)
{
    struct cluster cluster = beside_messages(30, 1);
    assert_int_equal(largest_commit(&cluster, 4 * NS_PER_S), UPLOAD_WINDOW_CHUNKS);
    assert_int_equal(pause_ns(&cluster), 0);
}

static void test_a_stall_halves_the_window_once_and_causes_a_pause(void **state)
{
    struct cluster cluster = beside_messages(1, 0);
    assert_int_equal(largest_commit(&cluster, NS_PER_S), UPLOAD_WINDOW_CHUNKS);
    cluster.sync_ns = 40 * NS_PER_MS;
    assert_int_equal(commit(&cluster), UPLOAD_WINDOW_CHUNKS);
    assert_in_range(pause_ns(&cluster), 30 * NS_PER_MS, 60 * NS_PER_MS);
    assert_int_equal(commit(&cluster), UPLOAD_WINDOW_CHUNKS / 2);
}

static void test_a_leader_that_is_further_away_becomes_the_norm(void **state)
{
    struct cluster cluster = beside_messages(1, 0);
    (void)largest_commit(&cluster, NS_PER_S);
    cluster.sync_ns = 30 * NS_PER_MS;
    (void)largest_commit(&cluster, NS_PER_S);
    assert_int_equal(commit(&cluster), 1);
    assert_int_equal(largest_commit(&cluster, UPLOAD_FASTEST_AGE_NS), UPLOAD_WINDOW_CHUNKS);
}

static void test_a_stuck_chunk_does_not_stop_the_others(void **state)
{
    struct cluster cluster = beside_messages(1, 0);
    for (int i = 0; i < UPLOAD_WINDOW_CHUNKS; i++) {
        assert_int_equal(start_chunks(&cluster), 1);
        cluster.now_ns += UPLOAD_PAUSE_NS_MAX - 1;
        assert_int_equal(start_chunks(&cluster), 0);
        cluster.now_ns++;
    }
    assert_int_equal(upload_pace_next_ns(&cluster.pace, cluster.now_ns), UINT64_MAX);
}

static void test_a_failed_command_closes_the_window_without_messages(void **state)
{
    struct cluster cluster = {.now_ns = NS_PER_S, .sync_ns = NS_PER_MS};
    assert_int_equal(commit(&cluster), UPLOAD_WINDOW_CHUNKS);
    upload_pace_yield(&cluster.pace, cluster.now_ns);
    assert_int_equal(commit(&cluster), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_old_messages_do_not_slow_an_upload),
        cmocka_unit_test(test_a_commit_stays_small_where_chunks_make_it_slow),
        cmocka_unit_test(test_the_window_opens_where_every_commit_is_slow),
        cmocka_unit_test(test_a_stall_halves_the_window_once_and_causes_a_pause),
        cmocka_unit_test(test_a_leader_that_is_further_away_becomes_the_norm),
        cmocka_unit_test(test_a_stuck_chunk_does_not_stop_the_others),
        cmocka_unit_test(test_a_failed_command_closes_the_window_without_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
