/* http.public_url, http.threads and the limits on connections. */
#include "config_testing.h"

static void test_connection_keys_have_defaults_and_ranges(void **state)
{
    struct config *config = expect_good(CLUSTER);
    assert_int_equal(config->http_threads, 0);
    assert_int_equal(config->limits.max_calls_per_connection, 4096);
    assert_int_equal(config->limits.max_connections, 65536);
    assert_string_equal(config->http_public_url, "");
    config_destroy(config);

    config = expect_good(CLUSTER "http: {threads: 64}\nlimits: {max_calls_per_connection: 1}\n");
    assert_int_equal(config->http_threads, 64);
    assert_int_equal(config->limits.max_calls_per_connection, 1);
    config_destroy(config);

    expect_error(CLUSTER "http: {threads: 65}\n", "c.yaml:11: http.threads: ...");
    expect_error(CLUSTER "limits: {max_calls_per_connection: 0}\n",
                 "c.yaml:11: limits.max_calls_per_connection: ...");
}

static void test_public_url_ends_with_a_slash(void **state)
{
    static const char *const cases[][2] = {
        {"https://example.com", "https://example.com/"},
        {"https://example.com/chat", "https://example.com/chat/"},
        {"https://example.com:8443/a/.b/c%20d/", "https://example.com:8443/a/.b/c%20d/"},
        {"http://10.0.0.1:8080", "http://10.0.0.1:8080/"},
        {"http://[fd00::1]/", "http://[fd00::1]/"},
        {"http://[fd00::1]:81", "http://[fd00::1]:81/"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[TEXT_SIZE];
        snprintf(text, sizeof(text), "%shttp: {public_url: \"%s\"}\n", CLUSTER, cases[i][0]);
        struct config *config = expect_good(text);
        assert_string_equal(config->http_public_url, cases[i][1]);
        config_destroy(config);
    }
}

static void test_longest_public_url_gets_its_slash(void **state)
{
    char text[TEXT_SIZE];
    const int digits = CONFIG_PUBLIC_URL_BYTES_MAX - (int)strlen("http://h/");
    snprintf(text, sizeof(text), "%shttp: {public_url: \"http://h/%0*d\"}\n", CLUSTER, digits, 0);
    struct config *config = expect_good(text);
    assert_int_equal(strlen(config->http_public_url), CONFIG_PUBLIC_URL_BYTES_MAX + 1);
    config_destroy(config);
    snprintf(text, sizeof(text), "%shttp: {public_url: \"http://h/%0*d\"}\n", CLUSTER, digits + 1,
             0);
    expect_error(text, "c.yaml:11: http.public_url: ...");
}

static void test_invalid_public_url_is_rejected_with_its_cause(void **state)
{
    static const char *const cases[][2] = {
        {"example.com/chat/", "must begin with"},
        {"/chat/", "must begin with"},
        {"wss://example.com/", "must begin with"},
        {"https://", "has no host"},
        {"https:///chat/", "has no host"},
        {"https://:443/", "has no host"},
        {"https://ann:secret@example.com/", "user name"},
        {"https://example.com:0/", "invalid host or port"},
        {"https://example.com:65536/", "invalid host or port"},
        {"https://example.com:/", "invalid host or port"},
        {"https://*.example.com/", "invalid host or port"},
        {"https://b\xc3\xbc.example/", "Punycode"},
        {"https://fd00::1/", "invalid host or port"},
        {"http://0.0.0.0:8080/", "wildcard"},
        {"https://example.com/?a=b", "query or fragment"},
        {"https://example.com/#general", "query or fragment"},
        {"https://example.com/a b", "percent-encoded"},
        {"https://example.com/a;b", "percent-encoded"},
        {"https://example.com/%2", "percent-encoded"},
        {"https://example.com//", "segment"},
        {"https://example.com/a/../b", "segment"},
        {"https://example.com/a/.", "segment"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[TEXT_SIZE];
        snprintf(text, sizeof(text), "%shttp: {public_url: \"%s\"}\n", CLUSTER, cases[i][0]);
        expect_error(text, "c.yaml:11: http.public_url: ...");
        if (strstr(error, cases[i][1]) == NULL) {
            fail_msg("%s", error);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_connection_keys_have_defaults_and_ranges),
        cmocka_unit_test(test_public_url_ends_with_a_slash),
        cmocka_unit_test(test_longest_public_url_gets_its_slash),
        cmocka_unit_test(test_invalid_public_url_is_rejected_with_its_cause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
