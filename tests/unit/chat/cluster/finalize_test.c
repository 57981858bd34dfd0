/* The command that finalizes an upgrade. */
#include "chat/attention/upkeep.h"
#include "chat/cluster/finalize.h"
#include "unit/chat/chat_fixture.h"

static struct command with_value(const char *value, size_t size)
{
    return (struct command){.kind = COMMAND_FINALIZE_UPGRADE, .value = {value, size}};
}

static void test_its_encoding_is_fixed(void **state)
{
    /* The header, the value, and an empty guard. */
    static const uint8_t expected[10 + 5 + 2 * ACCOUNT_KEY_BYTES + 8] = {11, 47, [10] = 1,
                                                                         [14] = 11};
    struct buf encoded = {0};
    finalize_encode_command(COMMAND_FINALIZE_FORMAT, &encoded);
    assert_int_equal(encoded.size, sizeof(expected));
    assert_memory_equal(encoded.data, expected, sizeof(expected));
    buf_finish(&encoded);
}

static void test_format_12_has_a_kind_of_its_own(void **state)
{
    static const uint8_t expected[10 + 5 + 2 * ACCOUNT_KEY_BYTES + 8] = {12, 59, [10] = 1,
                                                                         [14] = 12};
    struct buf encoded = {0};
    finalize_encode_command(12, &encoded);
    assert_int_equal(encoded.size, sizeof(expected));
    assert_memory_equal(encoded.data, expected, sizeof(expected));
    struct command command;
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    struct fixture fixture;
    struct store_meta meta;
    fixture_open(&fixture);
    assert_int_equal(apply(&fixture, command).outcome, COMMAND_OK);
    chat_get_meta(fixture.chat, &meta);
    assert_int_equal(meta.command_format, 12);
    command.value = bytes_of_text("\13");
    assert_int_equal(apply(&fixture, command).outcome, COMMAND_REFUSED);
    fixture_close(&fixture);
    buf_finish(&encoded);
}

static void test_later_formats_have_kinds_of_their_own(void **state)
{
    static const uint8_t kinds[COMMAND_FORMAT_VERSION + 1] = {[13] = 45, [14] = 64};
    for (uint8_t format = 13; format <= COMMAND_FORMAT_VERSION; format++) {
        const uint8_t expected[10 + 5 + 2 * ACCOUNT_KEY_BYTES + 8] = {format, kinds[format],
                                                                      [10] = 1, [14] = format};
        struct buf encoded = {0};
        finalize_encode_command(format, &encoded);
        assert_int_equal(encoded.size, sizeof(expected));
        assert_memory_equal(encoded.data, expected, sizeof(expected));
        struct command command;
        assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
        struct fixture fixture;
        fixture_open(&fixture);
        assert_int_equal(apply(&fixture, command).outcome, COMMAND_OK);
        flush(&fixture);
        fixture_restart(&fixture);
        assert_int_equal(chat_command_format(fixture.chat), format);
        fixture_close(&fixture);
        buf_finish(&encoded);
    }
}

static void test_only_a_new_cluster_needs_no_backfill(void **state)
{
    for (int is_new = 0; is_new < 2; is_new++) {
        struct fixture fixture;
        struct record_key turn = {0};
        struct buf step = {0};
        fixture_open(&fixture);
        if (!is_new) {
            apply(&fixture, create_command("a", ""));
        }
        apply(&fixture, (struct command){.kind = COMMAND_FINALIZE_12, .value = {"\14", 1}});
        assert_int_equal(upkeep_find_step(fixture.chat, &turn, &step), is_new ? ERR_NOT_FOUND : 0);
        buf_finish(&step);
        fixture_close(&fixture);
    }
}

static void test_it_may_be_repeated_and_the_store_keeps_its_format(void **state)
{
    struct fixture fixture;
    struct store_meta meta;
    fixture_open(&fixture);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(apply(&fixture, with_value("\13", 1)).outcome, COMMAND_OK);
    }
    flush(&fixture);
    fixture_restart(&fixture);
    chat_get_durable_meta(fixture.chat, &meta);
    assert_int_equal(meta.command_format, 11);
    fixture_close(&fixture);
}

static void test_another_value_is_refused(void **state)
{
    const struct command commands[] = {with_value("", 0), with_value("\12", 1),
                                       with_value("\14", 1), with_value("\13\0", 2)};
    struct fixture fixture;
    fixture_open(&fixture);
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        assert_int_equal(apply(&fixture, commands[i]).outcome, COMMAND_REFUSED);
    }
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_its_encoding_is_fixed),
        cmocka_unit_test(test_format_12_has_a_kind_of_its_own),
        cmocka_unit_test(test_later_formats_have_kinds_of_their_own),
        cmocka_unit_test(test_only_a_new_cluster_needs_no_backfill),
        cmocka_unit_test(test_it_may_be_repeated_and_the_store_keeps_its_format),
        cmocka_unit_test(test_another_value_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
