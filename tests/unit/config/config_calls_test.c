/* The section calls. */
#include "config_testing.h"

static void expect_relay(const char *text, const char *bound, const char *advertised)
{
    struct config *config = expect_good(text);
    assert_string_equal(config->calls.relay_bind_addr, bound);
    assert_string_equal(config->calls.relay_advertise_addr, advertised);
    config_destroy(config);
}

static void test_calls_are_on_without_any_key(void **state)
{
    struct config *config = expect_good(CLUSTER);
    assert_true(config->calls.is_enabled);
    assert_int_equal(config->calls.turn.url_count, 0);
    config_destroy(config);
    expect_relay(CLUSTER, "", "");
}

static void test_the_relay_advertises_an_address_that_browsers_can_reach(void **state)
{
    expect_relay(CLUSTER "calls: {relay_bind_addr: h:3478}\n", "h:3478", "h:3478");
    expect_relay(CLUSTER "calls: {relay_advertise_addr: h:443}\n", "", "h:443");
    expect_relay(CLUSTER "calls: {relay_bind_addr: 0.0.0.0:1, relay_advertise_addr: \"[::1]:2\"}\n",
                 "0.0.0.0:1", "[::1]:2");
    expect_error(CLUSTER "calls: {relay_bind_addr: 0.0.0.0:3478}\n",
                 "c.yaml:11: calls.relay_advertise_addr: is missing, and browsers cannot ...");
    expect_error(CLUSTER "calls: {relay_advertise_addr: 0.0.0.0:3478}\n",
                 "c.yaml:11: calls.relay_advertise_addr: \"0.0.0.0:3478\" names a wildcard ...");
    expect_error(CLUSTER "calls: {relay_bind_addr: 0.0.0.0:9001, relay_advertise_addr: h:1}\n",
                 "c.yaml:11: calls.relay_bind_addr: duplicate address ...");
}

static void test_a_relay_that_is_not_used_has_no_address(void **state)
{
    expect_relay(CLUSTER "calls: {enabled: false, relay_bind_addr: h:1}\n", "", "");
    expect_relay(CLUSTER
                 "calls: {relay_bind_addr: h:1, turn: {urls: [\"turn:t\"], secret_file: s}}\n",
                 "", "");
}

static void test_an_outside_server_needs_urls_and_a_secret(void **state)
{
    struct config *config = expect_good(
        CLUSTER "calls: {turn: {secret_file: s, urls: [\"turn:t\", \"turn:[::1]:1?transport=udp\","
                " \"turns:t.example.com:443?transport=tcp\"]}}\n");
    assert_int_equal(config->calls.turn.url_count, 3);
    config_destroy(config);
    expect_error(CLUSTER "calls: {turn: {urls: [\"turn:t\"]}}\n",
                 "c.yaml:11: calls.turn.secret_file: is missing; ...");
    expect_error(CLUSTER "calls: {turn: {secret_file: s}}\n",
                 "c.yaml:11: calls.turn.urls: is missing; ...");
}

static void test_a_url_that_browsers_reject_is_refused(void **state)
{
    static const char *const cases[][2] = {
        {"stun:t", "\"stun:t\" must begin with"},
        {"turn://t", "\"turn://t\" must not contain a slash"},
        {"turn:", "\"turn:\" has no host"},
        {"turn:t:70000", "\"turn:t:70000\" has an invalid host or port"},
        {"turn:t?transport=tls", "\"turn:t?transport=tls\" may end only with"},
        {"turns:t?transport=udp", "\"turns:t?transport=udp\" needs ?transport=tcp"},
        {"turn:ann:secret@t", "\"...\" must not contain a user name"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[TEXT_SIZE];
        char expected[TEXT_SIZE];
        (void)snprintf(text, sizeof(text),
                       CLUSTER "calls: {turn: {secret_file: s, urls: [\"%s\"]}}\n", cases[i][0]);
        (void)snprintf(expected, sizeof(expected), "c.yaml:11: calls.turn.urls[0]: %s...",
                       cases[i][1]);
        expect_error(text, expected);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_calls_are_on_without_any_key),
        cmocka_unit_test(test_the_relay_advertises_an_address_that_browsers_can_reach),
        cmocka_unit_test(test_a_relay_that_is_not_used_has_no_address),
        cmocka_unit_test(test_an_outside_server_needs_urls_and_a_secret),
        cmocka_unit_test(test_a_url_that_browsers_reject_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
