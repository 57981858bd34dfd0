/* Loopback hosts. */
#include "base/loopback.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_an_address_is_loopback_in_any_spelling(void **state)
{
    assert_true(loopback_is_ip("127.0.0.1"));
    assert_true(loopback_is_ip("127.255.0.9"));
    assert_true(loopback_is_ip("::1"));
    assert_true(loopback_is_ip("0:0:0:0:0:0:0:1"));
    assert_false(loopback_is_ip("128.0.0.1"));
    assert_false(loopback_is_ip("0.0.0.0"));
    assert_false(loopback_is_ip("::"));
    assert_false(loopback_is_ip("localhost"));
}

static void test_localhost_is_the_only_name(void **state)
{
    assert_true(loopback_is_host("LocalHost"));
    assert_true(loopback_is_host("127.0.0.2"));
    assert_false(loopback_is_host("127.example.com"));
    assert_false(loopback_is_host("localhost.example.com"));
    assert_false(loopback_is_host(""));
    assert_true(loopback_is_localhost("::1"));
    assert_false(loopback_is_localhost("127.0.0.2"));
}

static void test_in_a_url_only_ipv6_has_brackets(void **state)
{
    assert_true(loopback_is_url_host(bytes_of_text("[::1]")));
    assert_true(loopback_is_url_host((struct bytes){"localhost:80", 9}));
    assert_true(loopback_is_url_host(bytes_of_text("127.0.0.1")));
    assert_false(loopback_is_url_host(bytes_of_text("::1")));
    assert_false(loopback_is_url_host(bytes_of_text("[127.0.0.1]")));
    assert_false(loopback_is_url_host(bytes_of_text("[localhost]")));
    assert_false(loopback_is_url_host(bytes_of_text("[]")));
    assert_false(loopback_is_url_host((struct bytes){"localhost\0.example", 18}));
    assert_false(
        loopback_is_url_host(bytes_of_text("[0000:0000:0000:0000:0000:0000:0000:0001:0000:0]")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_address_is_loopback_in_any_spelling),
        cmocka_unit_test(test_localhost_is_the_only_name),
        cmocka_unit_test(test_in_a_url_only_ipv6_has_brackets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
