/* Tests of dispatch/quotas/clients.h. */
#include "dispatch/quotas/clients.h"

#include "base/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdatomic.h>

#define THREADS 4
#define REQUESTS 20000
#define BURST 10

static atomic_uint allowed;

static void *request_often(void *clients)
{
    const struct dispatch_caller caller = {.address = "192.0.2.1"};
    struct dispatch_status status;
    for (int i = 0; i < REQUESTS; i++) {
        allowed += clients_request(clients, &caller, &status);
    }
    return NULL;
}

static void test_requests_from_several_threads_share_one_rate(void **state)
{
    const struct dispatch_client_limits limits = {.requests_per_second = 1, .burst = BURST};
    struct clients *clients;
    clients = clients_create(&limits);
    const uint64_t begun_ns = clock_monotonic_ns(clock_system());
    pthread_t threads[THREADS];
    for (size_t i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, request_often, clients), 0);
    }
    for (size_t i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    const uint64_t seconds = (clock_monotonic_ns(clock_system()) - begun_ns) / NS_PER_S;
    assert_in_range(allowed, BURST, BURST + seconds + 1);
    clients_destroy(clients);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_from_several_threads_share_one_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
