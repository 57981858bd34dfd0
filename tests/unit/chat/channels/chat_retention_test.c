/* What channels keep: limits, purges, deletion, and client ids that outlive their messages. */
#include "unit/chat/chat_fixture.h"

#include "store/store.h"

static struct command update_command(const char *channel, struct store_retention retention)
{
    return (struct command){.kind = COMMAND_UPDATE_CHANNEL,
                            .timestamp_ms = 1000,
                            .channel_id = bytes_of_text(channel),
                            .has_retention = true,
                            .retention = retention};
}

static struct command purge_command(const char *channel, uint64_t sequence)
{
    return (struct command){.kind = COMMAND_PURGE_CHANNEL,
                            .timestamp_ms = 1000,
                            .channel_id = bytes_of_text(channel),
                            .sequence = sequence};
}

static struct command delete_channel_command(const char *channel)
{
    return (struct command){
        .kind = COMMAND_DELETE_CHANNEL, .timestamp_ms = 1000, .channel_id = bytes_of_text(channel)};
}

/* A channel "a" with `count` messages, "payload 1" and so on, at times 1001, 1002 … */
static void make_channel(struct fixture *f, size_t count)
{
    apply(f, create_command("a", "A"));
    for (size_t i = 1; i <= count; i++) {
        char payload[32], id[32];
        snprintf(payload, sizeof(payload), "payload %zu", i);
        snprintf(id, sizeof(id), "id-%zu", i);
        struct command command = send_command("a", id, payload);
        command.timestamp_ms = 1000 + (int64_t)i;
        apply(f, command);
    }
}

static int read_after(struct fixture *f, uint64_t after)
{
    struct message_page *page = NULL;
    const struct channel_info info = find_channel(f, "a");
    const struct channel_key key = channel_key_of(&info);
    int rc = chat_read_page(f->chat, &key, after, 10, &page);
    page_unref(page);
    return rc;
}

static void assert_kept(struct fixture *f, uint64_t first, uint64_t last)
{
    struct channel_info info = find_channel(f, "a");
    assert_int_equal(info.first_sequence, first);
    assert_int_equal(info.last_sequence, last);
    struct store_meta meta;
    chat_get_meta(f->chat, &meta);
    assert_int_equal(meta.message_count, last + 1 - first);
    assert_reads(f, "a", first - 1, 1000, (size_t)(last + 1 - first), false);
    if (first > 1) {
        assert_int_equal(read_after(f, first - 2), ERR_TRIMMED);
    }
}

/* Each claim holds with the messages in memory, in the store, and after a restart. */
static void settle(struct fixture *f, int round)
{
    if (round >= 1) {
        flush(f);
    }
    if (round == 2) {
        fixture_restart(f);
    }
}

static void test_a_channel_keeps_the_newest_messages_up_to_its_limit(void **state)
{
    for (int round = 0; round < 3; round++) {
        struct fixture f;
        fixture_open(&f);
        make_channel(&f, 20);
        settle(&f, round);
        apply(&f, update_command("a", (struct store_retention){.max_messages = 5}));
        assert_kept(&f, 16, 20);
        settle(&f, round);
        send_many(&f, "a", 20, 100);
        assert_kept(&f, 116, 120);
        settle(&f, round);
        assert_kept(&f, 116, 120);
        fixture_close(&f);
    }
}

static void test_bytes_are_counted_and_the_newest_message_always_stays(void **state)
{
    for (int round = 0; round < 3; round++) {
        struct fixture f;
        fixture_open(&f);
        make_channel(&f, 9); /* 9 + 4 + 6 bytes each */
        assert_int_equal(find_channel(&f, "a").stored_bytes, 9 * 19);
        settle(&f, round);
        struct command_result result =
            apply(&f, update_command("a", (struct store_retention){.max_bytes = 50}));
        assert_int_equal(result.channel.stored_bytes, 38);
        assert_int_equal(result.channel.first_sequence, 8);
        assert_kept(&f, 8, 9);
        settle(&f, round);
        apply(&f, update_command("a", (struct store_retention){.max_bytes = 1}));
        assert_kept(&f, 9, 9);
        fixture_close(&f);
    }
}

static void test_age_is_the_log_s_not_the_clock_s(void **state)
{
    struct fixture f;
    fixture_open(&f);
    make_channel(&f, 20);
    struct buf ids = {0};
    command_trim_add(&ids, bytes_of_text("missing"));
    command_trim_add(&ids, bytes_of_text("a"));
    apply(&f, update_command("a", (struct store_retention){.max_age_ms = 100}));
    assert_kept(&f, 1, 20);
    struct command trim = {
        .kind = COMMAND_TRIM_CHANNELS, .timestamp_ms = 1110, .channel_ids = buf_bytes(&ids)};
    apply(&f, trim);
    assert_kept(&f, 11, 20);
    trim.timestamp_ms = 0; /* of a leader whose clock went back */
    apply(&f, trim);
    assert_kept(&f, 11, 20);
    trim.timestamp_ms = 100000;
    apply(&f, trim);
    assert_kept(&f, 20, 20);
    buf_finish(&ids);
    fixture_close(&f);
}

static void test_a_purge_ends_where_it_was_told(void **state)
{
    for (int round = 0; round < 3; round++) {
        struct fixture f;
        fixture_open(&f);
        make_channel(&f, 30);
        settle(&f, round);
        assert_int_equal(apply(&f, purge_command("a", 10)).channel.first_sequence, 11);
        assert_kept(&f, 11, 30);
        assert_int_equal(apply(&f, purge_command("a", 3)).channel.first_sequence, 11);
        settle(&f, round);
        assert_int_equal(apply(&f, purge_command("a", UINT64_MAX)).channel.first_sequence, 31);
        assert_kept(&f, 31, 30);
        assert_int_equal(find_channel(&f, "a").stored_bytes, 0);
        send_many(&f, "a", 30, 2);
        assert_kept(&f, 31, 32);
        assert_int_equal(apply(&f, purge_command("none", 1)).outcome, COMMAND_CHANNEL_NOT_FOUND);
        fixture_close(&f);
    }
}

/* Beyond a sum at every 1024th message, and within the messages of one. */
static void test_long_trims_end_at_the_same_message_however_they_are_found(void **state)
{
    static const uint64_t limits[] = {1, 7, 1000, 1023, 1024, 1025, 2048, 3000, 4999};
    for (size_t i = 0; i < sizeof(limits) / sizeof(limits[0]); i++) {
        for (int by_bytes = 0; by_bytes < 2; by_bytes++) {
            struct fixture f;
            fixture_open(&f);
            apply(&f, create_command("a", ""));
            apply(&f, create_command("b", ""));
            for (uint64_t from = 0; from < 3500; from += 1750) {
                send_many(&f, "a", from, 1750);
                send_many(&f, "b", from, 1750);
                flush(&f);
            }
            send_many(&f, "a", 3500, 1500);
            send_many(&f, "b", 3500, 1500);
            uint64_t bytes = 0;
            for (uint64_t sequence = 5000; sequence > 5000 - limits[i]; sequence--) {
                char payload[32];
                bytes += 6 + (uint64_t)snprintf(payload, sizeof(payload), "payload %u",
                                                (unsigned)sequence);
            }
            struct store_retention retention = {.max_messages = by_bytes ? 0 : limits[i],
                                                .max_bytes = by_bytes ? bytes : 0};
            for (int n = 0; n < 2; n++) {
                struct command_result result = apply(&f, update_command(n ? "b" : "a", retention));
                assert_int_equal(result.channel.first_sequence, 5001 - limits[i]);
                assert_int_equal(result.channel.stored_bytes, bytes);
            }
            fixture_close(&f);
        }
    }
}

static void test_client_ids_outlive_their_messages(void **state)
{
    for (int round = 0; round < 3; round++) {
        struct fixture f;
        fixture_open(&f);
        make_channel(&f, 10);
        settle(&f, round);
        apply(&f, purge_command("a", UINT64_MAX));
        settle(&f, round);
        struct command_result result = apply(&f, send_command("a", "id-4", "again"));
        assert_true(result.deduplicated);
        assert_int_equal(result.sequence, 4);
        fixture_close(&f);
    }
}

static void
test_client_ids_are_forgotten_after_their_window_and_never_before_their_message(void **state)
{
    for (int round = 0; round < 3; round++) {
        struct fixture f;
        fixture_open(&f);
        apply(&f, create_command("a", ""));
        apply(&f, update_command(
                      "a", (struct store_retention){.max_messages = 2, .dedupe_window_ms = 800}));
        struct command first = send_command("a", "first", "1");
        apply(&f, first);
        for (int i = 0; i < 8; i++) {
            struct command command = send_command("a", "", "filler");
            command.timestamp_ms = 1000 + 100 * i;
            apply(&f, command);
        }
        settle(&f, round);
        first.timestamp_ms = 1799;
        assert_true(apply(&f, first).deduplicated);
        first.timestamp_ms = 1950; /* the window, and an eighth of it at most */
        struct command_result result = apply(&f, first);
        assert_false(result.deduplicated);
        assert_int_equal(result.sequence, 10);
        settle(&f, round);
        /* It is stored: its id is known, however long ago it came. */
        first.timestamp_ms = 999999;
        result = apply(&f, first);
        assert_true(result.deduplicated);
        assert_int_equal(result.sequence, 10);
        fixture_close(&f);
    }
}

static void test_a_channel_that_is_created_again_goes_on_after_its_predecessor(void **state)
{
    for (int round = 0; round < 3; round++) {
        struct fixture f;
        fixture_open(&f);
        make_channel(&f, 5);
        struct channel_info old = find_channel(&f, "a");
        settle(&f, round);
        assert_int_equal(apply(&f, delete_channel_command("a")).outcome, COMMAND_OK);
        settle(&f, round);
        struct channel_info info;
        struct message_page *page = NULL;
        const struct channel_key key = channel_key_of(&old);
        assert_int_equal(chat_find_channel(f.chat, bytes_of_text("a"), &info), ERR_NOT_FOUND);
        assert_int_equal(chat_read_page(f.chat, &key, 5, 10, &page), ERR_NOT_FOUND);
        assert_int_equal(apply(&f, send_command("a", "", "x")).outcome, COMMAND_CHANNEL_NOT_FOUND);
        assert_int_equal(apply(&f, delete_channel_command("a")).outcome, COMMAND_CHANNEL_NOT_FOUND);
        struct channel_info list[4];
        size_t count;
        bool has_more;
        const struct bytes none = {0};
        assert_int_equal(chat_list_channels(f.chat, none, none, 4, list, &count, &has_more), 0);
        assert_int_equal(count, 0);
        struct command_result result = apply(&f, create_command("a", "Another"));
        assert_true(result.created);
        assert_bytes(result.name, "Another");
        settle(&f, round);
        info = find_channel(&f, "a");
        assert_int_equal(info.last_sequence, 5);
        assert_int_equal(info.first_sequence, 6);
        /* Its ids went with it, and a reader of the old one is not led into the new one. */
        result = apply(&f, send_command("a", "id-5", "new"));
        assert_false(result.deduplicated);
        assert_int_equal(result.sequence, 6);
        assert_int_equal(chat_read_page(f.chat, &key, 5, 10, &page), ERR_NOT_FOUND);
        fixture_close(&f);
    }
}

/* The same log with flushes and restarts anywhere leaves the same state. */
static void test_trimming_does_not_depend_on_flushes(void **state)
{
    struct store_meta metas[2];
    for (int round = 0; round < 2; round++) {
        struct fixture f;
        fixture_open(&f);
        make_channel(&f, 3);
        for (int i = 0; i < 60; i++) {
            char id[16];
            snprintf(id, sizeof(id), "n%d", i % 40);
            struct command command = send_command("a", id, "text");
            command.timestamp_ms = 1000 + 50 * i;
            apply(&f, command);
            if (i % 20 == 5) {
                apply(&f, update_command("a", (struct store_retention){.max_messages = 7,
                                                                       .max_age_ms = 300,
                                                                       .dedupe_window_ms = 900}));
            }
            if (round == 1 && i % 7 == 0) {
                flush(&f);
            }
            if (round == 1 && i % 14 == 0) {
                fixture_restart(&f);
            }
        }
        chat_get_meta(f.chat, &metas[round]);
        fixture_close(&f);
    }
    assert_memory_equal(&metas[0], &metas[1], sizeof(metas[0]));
}

static void ignore(struct hub_listener *listener)
{
    (void)listener;
}

static void
test_a_subscription_hears_of_a_deletion_although_the_channel_is_there_again(void **state)
{
    struct fixture f;
    fixture_open(&f);
    make_channel(&f, 3);
    const struct channel_info info = find_channel(&f, "a");
    const struct channel_key key = channel_key_of(&info);
    struct hub_listener listener;
    struct hub_subscription subscription;
    hub_listener_init(chat_hub(f.chat), &listener, ignore);
    assert_int_equal(hub_add(&listener, &subscription, info.number, 3), 0);
    hub_wait(&subscription);
    const struct command commands[] = {delete_channel_command("a"), create_command("a", "")};
    uint64_t index = next_index(&f);
    chat_apply_begin(f.chat);
    for (size_t i = 0; i < 2; i++) {
        struct command_result result;
        assert_int_equal(try_apply_at(&f, index + i, &commands[i], &result), 0);
    }
    chat_apply_end(f.chat);
    struct list ready;
    list_init(&ready);
    assert_int_equal(hub_take_ready(&listener, &ready, 10), 1);
    struct message_page *page = NULL;
    assert_int_equal(chat_read_page(f.chat, &key, 3, 10, &page), ERR_NOT_FOUND);
    hub_remove(&subscription);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_channel_keeps_the_newest_messages_up_to_its_limit),
        cmocka_unit_test(test_bytes_are_counted_and_the_newest_message_always_stays),
        cmocka_unit_test(test_age_is_the_log_s_not_the_clock_s),
        cmocka_unit_test(test_a_purge_ends_where_it_was_told),
        cmocka_unit_test(test_long_trims_end_at_the_same_message_however_they_are_found),
        cmocka_unit_test(test_client_ids_outlive_their_messages),
        cmocka_unit_test(
            test_client_ids_are_forgotten_after_their_window_and_never_before_their_message),
        cmocka_unit_test(test_a_channel_that_is_created_again_goes_on_after_its_predecessor),
        cmocka_unit_test(test_trimming_does_not_depend_on_flushes),
        cmocka_unit_test(
            test_a_subscription_hears_of_a_deletion_although_the_channel_is_there_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
