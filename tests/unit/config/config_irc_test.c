/* The section irc. */
#include "config_testing.h"

static void test_irc_is_off_unless_it_has_an_address(void **state)
{
    struct config *config = expect_good(CLUSTER);
    assert_string_equal(config->irc.bind_addr, "");
    assert_string_equal(config->irc.network_name, "raftogram");
    config_destroy(config);
    config_destroy(expect_good(CLUSTER "irc: {bind_addr: \"\"}\n"));
}

static void test_the_environment_overrides_the_keys(void **state)
{
    const char *const environment[] = {"RAFTOGRAM_IRC__BIND_ADDR=[::]:6697",
                                       "RAFTOGRAM_IRC__NETWORK_NAME=Chat.example_1-a", NULL};
    struct config *config = NULL;
    assert_int_equal(config_parse_with("c.yaml", bytes_of_text(CLUSTER "irc: {bind_addr: h:1}\n"),
                                       environment, &config, error, sizeof(error)),
                     0);
    assert_string_equal(config->irc.bind_addr, "[::]:6697");
    assert_string_equal(config->irc.network_name, "Chat.example_1-a");
    config_destroy(config);
}

static void test_irc_needs_an_address_of_its_own(void **state)
{
    expect_error(CLUSTER "irc: {bind_addr: \"0.0.0.0:9001\"}\n",
                 "c.yaml:11: irc.bind_addr: duplicate address ...");
    expect_error(CLUSTER "http: {probe_bind_addr: h:1}\nirc: {bind_addr: h:1}\n",
                 "c.yaml:12: irc.bind_addr: duplicate address ...");
    expect_error(CLUSTER "irc: {bind_addr: h}\n", "c.yaml:11: irc.bind_addr: \"h\" has no port...");
}

static void test_the_network_name_is_one_short_word(void **state)
{
    expect_error(CLUSTER "irc: {network_name: my team}\n",
                 "c.yaml:11: irc.network_name: \"my team\" may have only ...");
    expect_error(CLUSTER "irc: {network_name: \"\"}\n", "c.yaml:11: irc.network_name: ...");
    char text[TEXT_SIZE];
    snprintf(text, sizeof(text), CLUSTER "irc: {network_name: n%063d}\n", 0);
    expect_error(text, "c.yaml:11: irc.network_name: ...");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_irc_is_off_unless_it_has_an_address),
        cmocka_unit_test(test_the_environment_overrides_the_keys),
        cmocka_unit_test(test_irc_needs_an_address_of_its_own),
        cmocka_unit_test(test_the_network_name_is_one_short_word),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
