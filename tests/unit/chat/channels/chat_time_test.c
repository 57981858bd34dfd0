/* The options of command format 4: expire_newest and resets_time. */
#include "unit/chat/chat_fixture.h"

static void send_at(struct fixture *f, const char *client_id, int64_t timestamp_ms)
{
    struct command command = send_command("a", client_id, "text");
    command.timestamp_ms = timestamp_ms;
    apply(f, command);
}

static void trim_at(struct fixture *f, int64_t timestamp_ms)
{
    struct buf ids = {0};
    command_trim_add(&ids, bytes_of_text("a"));
    apply(f, (struct command){.kind = COMMAND_TRIM_CHANNELS,
                              .timestamp_ms = timestamp_ms,
                              .channel_ids = buf_bytes(&ids)});
    buf_finish(&ids);
}

static void test_expire_newest_applies_to_the_age_limit_only(void **state)
{
    struct fixture f;
    fixture_open(&f);
    struct command create = create_command("a", "A");
    create.has_retention = true;
    create.retention =
        (struct store_retention){.max_bytes = 1, .max_age_ms = 100, .expire_newest = 1};
    apply(&f, create);
    send_at(&f, "one", 5000);
    flush(&f);
    fixture_restart(&f);
    trim_at(&f, 5099);
    assert_int_equal(find_channel(&f, "a").first_sequence, 1);
    trim_at(&f, 5100);
    assert_int_equal(find_channel(&f, "a").first_sequence, 2);
    assert_int_equal(find_channel(&f, "a").stored_bytes, 0);
    assert_true(apply(&f, send_command("a", "one", "text")).deduplicated);
    send_at(&f, "two", 9000);
    assert_int_equal(find_channel(&f, "a").first_timestamp_ms, 9000);
    fixture_close(&f);
}

static void test_only_resets_time_takes_a_channel_back_in_time(void **state)
{
    for (int resets_time = 0; resets_time < 2; resets_time++) {
        struct fixture f;
        fixture_open(&f);
        struct command create = create_command("a", "A");
        create.resets_time = resets_time;
        apply(&f, create);
        send_at(&f, "", 900000);
        apply(&f, create);
        int64_t time_ms = 0;
        assert_int_equal(chat_find_channel_time(f.chat, bytes_of_text("a"), &time_ms), 0);
        assert_int_equal(time_ms, 900000); /* a live channel keeps its time */
        apply(&f,
              (struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = bytes_of_text("a")});
        apply(&f, create);
        send_at(&f, "", 5000);
        assert_int_equal(find_channel(&f, "a").first_timestamp_ms, resets_time ? 5000 : 900000);
        fixture_close(&f);
    }
}

static void test_readers_see_no_time_of_an_open_batch(void **state)
{
    struct fixture f;
    fixture_open(&f);
    apply(&f, create_command("a", "A"));
    send_at(&f, "", 5000);
    struct command send = send_command("a", "", "text");
    send.timestamp_ms = 9000;
    const struct command create = create_command("b", "B");
    const uint64_t index = next_index(&f);
    struct command_result result;
    int64_t time_ms = 0;
    chat_apply_begin(f.chat);
    assert_int_equal(try_apply_at(&f, index, &send, &result), 0);
    assert_int_equal(try_apply_at(&f, index + 1, &create, &result), 0);
    assert_int_equal(chat_find_channel_time(f.chat, bytes_of_text("a"), &time_ms), 0);
    assert_int_equal(time_ms, 5000);
    assert_int_equal(chat_find_channel_time(f.chat, bytes_of_text("b"), &time_ms), ERR_NOT_FOUND);
    chat_apply_end(f.chat);
    assert_int_equal(chat_find_channel_time(f.chat, bytes_of_text("a"), &time_ms), 0);
    assert_int_equal(time_ms, 9000);
    fixture_close(&f);
}

static void test_a_command_has_format_4_exactly_when_it_needs_it(void **state)
{
    for (int i = 0; i < 3; i++) {
        struct command command = create_command("a", "A");
        command.has_retention = true;
        command.retention.expire_newest = i == 1;
        command.resets_time = i == 2;
        struct buf encoded = {0};
        command_encode(&command, &encoded);
        assert_int_equal(command_format(buf_bytes(&encoded)), i == 0 ? 3 : 4);
        struct command decoded;
        assert_int_equal(command_decode(buf_bytes(&encoded), &decoded), 0);
        assert_int_equal(decoded.retention.expire_newest, i == 1);
        assert_int_equal(decoded.resets_time, i == 2);
        encoded.data[0] = i == 0 ? 4 : 3;
        assert_int_equal(command_decode(buf_bytes(&encoded), &decoded), ERR_CORRUPT);
        buf_finish(&encoded);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_expire_newest_applies_to_the_age_limit_only),
        cmocka_unit_test(test_only_resets_time_takes_a_channel_back_in_time),
        cmocka_unit_test(test_readers_see_no_time_of_an_open_batch),
        cmocka_unit_test(test_a_command_has_format_4_exactly_when_it_needs_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
