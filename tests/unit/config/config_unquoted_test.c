/* Tests of the errors for values that need quotes, and for other slips in YAML. */
#include "config_testing.h"

/* `text` follows CLUSTER, so it begins on line 11. */
static void expect_cause(const char *text, int line, const char *cause)
{
    char whole[TEXT_SIZE];
    char place[32];
    struct config *config = NULL;
    snprintf(whole, sizeof(whole), CLUSTER "%s\n", text);
    snprintf(place, sizeof(place), "c.yaml:%d: ", line);
    assert_int_equal(config_parse("c.yaml", bytes_of_text(whole), &config, error, sizeof(error)),
                     ERR_INVALID);
    if (strncmp(error, place, strlen(place)) != 0 || strstr(error, cause) == NULL) {
        fail_msg("%s\nexpected line %d and \"%s\" in: %s", text, line, cause, error);
    }
}

static void test_the_advised_quotes_make_a_valid_file(void **state)
{
    static const char *const cases[][3] = {
        {"irc:\n  bind_addr: ", "[::1]:6667", ""},
        {"irc:\n  bind_addr: ", "[::]:6667", " # all"},
        {"irc:\r\n  bind_addr:\t", "[fd00::1]:6667", "\r"},
        {"irc:\n  {bind_addr: ", "[::1]:6667", "}"},
        {"webhooks:\n  allowed_hosts: [a.example, ", "[::1]:443", "]"},
        {"webhooks: {allowed_hosts: [a.example,\n  ", "[::1]:443", ", b.example]}"},
        {"http:\n  trusted_proxies: [127.0.0.1, ", "::1", "]"},
        {"http:\n  trusted_proxies: [", "::1/128", "]"},
        {"http:\n  allowed_origins: [", "http://[::1]:3000", "]"},
        {"search:\n  channels: [", "*", "]"},
        {"search:\n  channels: [\"caf\u00e9\u00e9\u00e9\u00e9\", ", "*", "]"},
        {"search:\n  channels: [general, ", "#ops", "]"},
        {"search:\n  channels: [", "#ops", "]\nraft: {}"},
        {"auth:\n  roles: {bot: {channels: {", "*", ": [read]}}}"},
        {"audit:\n  file: ", "@audit", ""},
        {"audit:\n  file: ", "%LOGS%/audit", ""},
        {"audit:\n  file: ", "`pwd`/audit", ""},
        {"audit:\n  file: ", "*.log", ""},
        {"audit:\n  file: ", "&a/b", ""},
        {"audit:\n  file: ", ">audit", ""},
        {"audit:\n  file: ", "|logger -t chat", ""},
        {"audit:\n  file: ", "audit: today", ""},
        {"audit:\n  file: ", "audit:", ""},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[TEXT_SIZE];
        char advice[128];
        snprintf(text, sizeof(text), "%s%s%s", cases[i][0], cases[i][1], cases[i][2]);
        snprintf(advice, sizeof(advice), "put it in quotes: \"%s\"", cases[i][1]);
        expect_cause(text, 12, advice);
        snprintf(text, sizeof(text), CLUSTER "%s\"%s\"%s\n", cases[i][0], cases[i][1], cases[i][2]);
        config_destroy(expect_good(text));
    }
}

static void test_other_slips_name_their_cause(void **state)
{
    expect_cause("irc:\n  bind_addr: *:6667", 12, "write 0.0.0.0:6667");
    expect_cause("auth:\n  roles:\n    bot:\n      kv:\n        *: [read]", 15, "quotes: \"*\"");
    expect_cause("webhooks:\n  allowed_hosts: [[2001:db8::1]:443]", 12, "list; put it in quotes");
    expect_cause("webhooks:\n  allowed_hosts:\n  - [2001:db8::1]:443", 13, "put it in quotes");
    expect_cause("audit:\n  file: *audit", 12, "begins with * in quotes");
    expect_cause("audit:\n  file: &audit", 12, "anchor; put it in quotes");
    expect_cause("audit:\n  file: !audit", 12, "in quotes if the !");
    expect_cause("audit:\n  file: %LOGS%\\audit", 12, "single quotes");
    expect_cause("audit:\n  file: \"logs\\quiet\"", 12, "single quotes");
    expect_cause("audit:\n  file: \"audit\nraft: {}", 12, "quote is not closed");
    expect_cause("audit:\n  file: a\n  other:b\nraft: {}", 13, "KEY: VALUE");
    expect_cause("search:\n  channels: [a, b\nraft: {}", 13, "list that begins on line 12");
    expect_cause("audit:\n  file: a\n    other: b", 13, "indentation");
    expect_cause("```", 11, "Markdown code fence");
    expect_cause("irc: {bind_addr: h:1 other: 2}", 11, "commas");
}

static void test_anchors_and_aliases_stay_valid(void **state)
{
    struct config *config =
        expect_good(CLUSTER "audit: {file: &path /a}\nauth: {users_file: *path}\n");
    assert_string_equal(config->auth.users_file, "/a");
    config_destroy(config);
}

static void test_public_url_takes_a_scheme_in_upper_case(void **state)
{
    struct config *config = expect_good(CLUSTER "http: {public_url: HTTPS://example.com/Chat}\n");
    assert_string_equal(config->http_public_url, "https://example.com/Chat/");
    config_destroy(config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_advised_quotes_make_a_valid_file),
        cmocka_unit_test(test_other_slips_name_their_cause),
        cmocka_unit_test(test_anchors_and_aliases_stay_valid),
        cmocka_unit_test(test_public_url_takes_a_scheme_in_upper_case),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
