/* The target of lean-send, against a server that goes away. */
#include "base/check.h"
#include "bench/load/load.h"
#include "bench/load/targets.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define CALLS 40

static void test_calls_fail_when_the_connection_is_lost(void **state)
{
    struct sockaddr_in where = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(where);
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(listener >= 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&where, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&where, &size), 0);
    char address[32];
    snprintf(address, sizeof(address), "127.0.0.1:%u", ntohs(where.sin_port));
    const struct options options = {
        .addresses = {address},
        .address_count = 1,
        .channel = "bench",
        .in_flight = 16,
        .payload_bytes = 100,
        .messages_per_operation = 1,
        .seconds = 20,
        .count_max = CALLS,
    };
    struct target *target;
    struct load *load;
    assert_int_equal(lean_target_create(&options, &target), 0);
    assert_int_equal(load_create(&options, target, &load), 0);
    close(listener); /* resets the connection, which it has not accepted */
    const struct load_result *result = load_run(load);
    target->destroy(target);
    assert_int_equal(result->outcomes[OUTCOME_ERROR], CALLS);
    assert_int_equal(result->unfinished, 0);
    assert_string_equal(result->first_error, "the connection is lost");
    load_destroy(load);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_calls_fail_when_the_connection_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
