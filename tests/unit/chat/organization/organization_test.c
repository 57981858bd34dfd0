/* The organization in the state machine. */
#include "chat/organization/links.h"
#include "chat/organization/organization.h"
#include "chat/records/record_queries.h"
#include "unit/chat/chat_fixture.h"

static enum command_outcome set(struct fixture *fixture, const char *name, const char *logo)
{
    struct buf encoded = {0};
    struct command command;
    organization_encode_command(
        &(struct organization_change){bytes_of_text(name), bytes_of_text(logo)}, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    const enum command_outcome outcome = apply(fixture, command).outcome;
    buf_finish(&encoded);
    return outcome;
}

static void assert_state(struct fixture *fixture, const char *name, const char *image)
{
    struct buf memory[2] = {0};
    struct organization organization;
    struct organization_logo logo;
    uint8_t version[ACCOUNT_KEY_BYTES];
    assert_int_equal(CHAT_READ(fixture->chat, &memory[0], &organization, organization_record), 0);
    assert_int_equal(CHAT_READ(fixture->chat, &memory[1], &logo, logo_record), 0);
    assert_true(bytes_equal(organization.name, bytes_of_text(name)));
    assert_true(bytes_equal(logo.image, bytes_of_text(image)));
    assert_true(bytes_equal(logo.version, organization_version_of(logo.image, version)));
    assert_true(bytes_equal(organization.logo_version, logo.version));
    buf_finish(&memory[0]);
    buf_finish(&memory[1]);
}

static void test_a_command_replaces_both_and_an_empty_one_leaves_no_record(void **state)
{
    static const char *const steps[][2] = {{"A", "one"}, {"", "two"}, {"B", ""}, {"", ""}};
    struct fixture fixture;
    fixture_open(&fixture);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        assert_int_equal(set(&fixture, steps[i][0], steps[i][1]), COMMAND_OK);
        flush(&fixture);
        fixture_restart(&fixture);
        assert_state(&fixture, steps[i][0], steps[i][1]);
    }
    assert_int_equal(chat_get_record(fixture.chat, RECORD_KEY(organization_record), NULL),
                     ERR_NOT_FOUND);
    assert_int_equal(chat_get_record(fixture.chat, RECORD_KEY(logo_record), NULL), ERR_NOT_FOUND);
    fixture_close(&fixture);
}

static void test_an_invalid_command_changes_nothing(void **state)
{
    char name[ORGANIZATION_NAME_BYTES_MAX + 2] = {0};
    memset(name, 'n', ORGANIZATION_NAME_BYTES_MAX + 1);
    struct fixture fixture;
    fixture_open(&fixture);
    assert_int_equal(set(&fixture, name + 1, "logo"), COMMAND_OK);
    assert_int_equal(set(&fixture, name, ""), COMMAND_REFUSED);
    assert_int_equal(set(&fixture, "\xff", ""), COMMAND_REFUSED);
    assert_int_equal(apply(&fixture, (struct command){.kind = COMMAND_ORGANIZATION}).outcome,
                     COMMAND_REFUSED);
    assert_state(&fixture, name + 1, "logo");
    fixture_close(&fixture);
}

static enum command_outcome set_links(struct fixture *fixture, struct bytes patterns)
{
    struct buf encoded = {0};
    struct command command;
    links_encode_command(&(struct links){.patterns = patterns}, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    const enum command_outcome outcome = apply(fixture, command).outcome;
    buf_finish(&encoded);
    return outcome;
}

static void test_links_are_stored_only_as_whole_pairs_within_the_limit(void **state)
{
    static const char empty_pairs[2 * (LINKS_PATTERNS_MAX + 1)];
    const struct bytes pair = {"a\0b", 4};
    const struct bytes invalid[] = {
        {"a", 2}, {"a\0b\0c", 5}, {"a\0\xff", 4}, {empty_pairs, sizeof(empty_pairs)}};
    struct fixture fixture;
    struct buf memory = {0};
    struct links links;
    fixture_open(&fixture);
    assert_int_equal(set_links(&fixture, pair), COMMAND_OK);
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
        assert_int_equal(set_links(&fixture, invalid[i]), COMMAND_REFUSED);
    }
    assert_int_equal(CHAT_READ(fixture.chat, &memory, &links, links_record), 0);
    assert_true(bytes_equal(links.patterns, pair));
    assert_int_equal(set_links(&fixture, (struct bytes){0}), COMMAND_OK);
    assert_int_equal(chat_get_record(fixture.chat, RECORD_KEY(links_record), NULL), ERR_NOT_FOUND);
    buf_finish(&memory);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_command_replaces_both_and_an_empty_one_leaves_no_record),
        cmocka_unit_test(test_an_invalid_command_changes_nothing),
        cmocka_unit_test(test_links_are_stored_only_as_whole_pairs_within_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
