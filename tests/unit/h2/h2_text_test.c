/* What gRPC writes into HTTP headers. */
#include "base/check.h"
#include "base/clock.h"
#include "h2/h2_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void test_timeouts_are_digits_and_a_unit(void **state)
{
    static const struct {
        const char *text;
        uint64_t ns;
    } good[] = {
        {"1n", 1},
        {"5u", 5000},
        {"20m", 20 * NS_PER_MS},
        {"0S", 0},
        {"3S", 3 * NS_PER_S},
        {"2M", 120 * NS_PER_S},
        {"00000001H", 3600 * NS_PER_S},
        {"99999999H", UINT64_MAX},
    };
    static const char *const bad[] = {"",     "S",   "1",          "1s", "-1S",
                                      "1.5S", "1 S", "123456789S", "1SS"};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        uint64_t ns = 7;
        assert_true(h2_parse_timeout(bytes_of_text(good[i].text), &ns));
        assert_int_equal(ns, good[i].ns);
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        uint64_t ns = 7;
        assert_false(h2_parse_timeout(bytes_of_text(bad[i]), &ns));
    }
}

static void test_only_application_grpc_is_grpc(void **state)
{
    static const char *const good[] = {"application/grpc", "application/grpc+json",
                                       "application/grpc;charset=utf-8", "Application/GRPC+proto"};
    static const char *const bad[] = {"",
                                      "application/grp",
                                      "application/grpcx",
                                      "application/json",
                                      "application/grpc-web",
                                      "text/plain"};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        assert_true(h2_is_grpc_type(bytes_of_text(good[i])));
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_false(h2_is_grpc_type(bytes_of_text(bad[i])));
    }
}

static void test_messages_are_percent_encoded(void **state)
{
    char *text = h2_percent_encode("100% of \xc3\xa9\n");
    assert_string_equal(text, "100%25 of %C3%A9%0A");
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_timeouts_are_digits_and_a_unit),
        cmocka_unit_test(test_only_application_grpc_is_grpc),
        cmocka_unit_test(test_messages_are_percent_encoded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
