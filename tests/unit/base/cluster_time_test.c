/* Tests of base/cluster_time.h. */
#include "base/cluster_time.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>

enum { DAY_MS = 86400000 };

static void *read_time(void *out)
{
    *(int64_t *)out = cluster_time_ms();
    return NULL;
}

static void test_a_moment_holds_the_time_of_its_own_thread_until_it_ends(void **state)
{
    cluster_time_begin_moment();
    const int64_t first_ms = cluster_time_ms();
    cluster_time_set(first_ms + DAY_MS);
    assert_int_equal(cluster_time_ms(), first_ms);

    pthread_t other;
    int64_t other_ms = 0;
    assert_int_equal(pthread_create(&other, NULL, read_time, &other_ms), 0);
    assert_int_equal(pthread_join(other, NULL), 0);
    assert_true(other_ms >= first_ms + DAY_MS);

    cluster_time_end_moment();
    assert_true(cluster_time_ms() >= first_ms + DAY_MS);
    cluster_time_set(first_ms - DAY_MS);
    assert_true(cluster_time_ms() < first_ms);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_moment_holds_the_time_of_its_own_thread_until_it_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
