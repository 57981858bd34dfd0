/* The edits and reactions of trimmed messages: hidden at once, and erased by the leader. */
#include "unit/chat/messages/erasing_fixture.h"

#include "chat/channels/channel_walk.h"
#include "chat/messages/leftovers.h"
#include "chat/messages/stale_records.h"

/* Whether the store has the message's payload, whatever readers get. */
static bool is_stored(uint64_t sequence)
{
    const struct channel_info info = room();
    struct channel_key key = channel_key_of(&info);
    struct message_page *page = NULL;
    key.reads_kept = true;
    assert_int_equal(chat_read_page(f->chat, &key, sequence - 1, 1, &page), 0);
    const bool has_payload = page->messages[0]->payload_size > 0;
    page_unref(page);
    return has_payload;
}

static void apply_change(struct leftovers_change change)
{
    struct buf encoded = {0};
    leftovers_append_command(&change, &encoded);
    apply_encoded(&encoded);
}

static void drop_keys(struct bytes keys)
{
    apply_change((struct leftovers_change){LEFTOVERS_DROP, {"\1\0\0\0a", 5}, .items = keys});
}

/* Does what the leader does. Returns the number of commands. */
static size_t drop_stale_records(void)
{
    for (size_t count = 0;; count++) {
        const struct channel_info info = room();
        struct stale_records stale = {0};
        bool has_more;
        assert_int_equal(
            stale_records_add_trimmed(&stale, f->chat, &info, &(struct record_key){0}, &has_more),
            0);
        if (stale.count == 0) {
            return count;
        }
        if (chat_command_format(f->chat) >= COMMAND_EVIDENCE_FORMAT) {
            drop_keys(buf_bytes(&stale.keys));
        } else {
            DONE(f, ((struct command){.kind = COMMAND_TRIM_CHANNELS,
                                      .record_keys = buf_bytes(&stale.keys)}));
        }
        buf_finish(&stale.keys);
    }
}

/* Restarts after each step. Returns their number. */
static size_t scan(void)
{
    for (size_t count = 0;; count++) {
        struct buf encoded = {0};
        const int rc = leftovers_scan_step(f->chat, &encoded);
        if (rc == ERR_NOT_FOUND) {
            return count;
        }
        assert_int_equal(rc, 0);
        apply_encoded(&encoded);
        flush(f);
        fixture_restart(f);
    }
}

/* 1 to 3 are messages. 4 to 6 are about the first two, and 8 and 9 about the third. */
static void converse(void)
{
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "edited"));
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "deleted"));
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "stays"));
    DONE(f, entry("ann", MESSAGE_EDIT, 1, "secret"));
    DONE(f, entry("root", MESSAGE_REACTION, 1, "one"));
    DONE(f, entry("root", MESSAGE_REACTION, 2, "two"));
    DONE(f, entry("ann", MESSAGE_DELETE, 2, ""));
    DONE(f, entry("ann", MESSAGE_EDIT, 3, "still stays"));
    DONE(f, entry("root", MESSAGE_REACTION, 3, "three"));
    DONE(f, entry("root", MESSAGE_PLAIN, 1, "a reply"));
}

static void expect_leftovers(bool are_stored)
{
    for (uint64_t sequence = 4; sequence <= 6; sequence++) {
        expect_text(sequence, NULL);
        assert_int_equal(is_stored(sequence), are_stored);
    }
    expect_text(8, "still stays");
    expect_text(9, "three");
    expect_text(10, "a reply");
}

static void test_leftovers_are_hidden_at_once_and_go_with_the_records(void **state)
{
    finalize();
    converse();
    DONE(f, purge(2));
    const uint64_t bytes = room().stored_bytes;
    expect_leftovers(true);
    flush(f);
    fixture_restart(f);
    expect_leftovers(true);
    assert_int_equal(drop_stale_records(), 1);
    expect_leftovers(false);
    flush(f);
    fixture_restart(f);
    expect_leftovers(false);
    assert_int_equal(room().stored_bytes, bytes);
}

static void test_finalizing_finds_those_whose_records_are_gone(void **state)
{
    DONE(f, create_command("0", ""));
    DONE(f, create_command("z", ""));
    converse();
    for (int i = 0; i < 2 * WALK_STEP_BUDGET; i++) {
        DONE(f, entry("ann", MESSAGE_PLAIN, 0, "filler"));
    }
    const uint64_t last = apply(f, entry("ann", MESSAGE_EDIT, 1, "late secret")).sequence;
    DONE(f, purge(2));
    assert_int_equal(drop_stale_records(), 1);
    assert_int_equal(scan(), 0);
    expect_text(4, "secret");
    finalize();
    expect_leftovers(true);
    assert_in_range(scan(), 4, 6);
    expect_leftovers(false);
    assert_false(is_stored(last));
    finalize();
    assert_int_equal(scan(), 0);
}

static void test_the_scan_goes_on_after_a_channel_that_is_deleted(void **state)
{
    DONE(f, create_command("0", ""));
    converse();
    DONE(f, purge(2));
    finalize();
    DONE(f, ((struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = bytes_of_text("0")}));
    apply_change((struct leftovers_change){LEFTOVERS_SCAN, bytes_of_text("0"), .sequence = 99});
    (void)scan();
    expect_leftovers(false);
}

static void test_a_command_erases_nothing_whose_target_is_there(void **state)
{
    converse();
    finalize();
    const struct channel_info info = room();
    const struct record_key key = RECORD_KEY(edit_list_record, channel_info_life(&info), 3);
    struct buf items = {0};
    DONE(f, purge(2));
    command_trim_add(&items, record_key_bytes(&key));
    drop_keys(buf_bytes(&items));
    buf_reset(&items);
    for (uint64_t sequence = 7; sequence <= 11; sequence++) {
        buf_append_u64(&items, sequence);
    }
    apply_change(
        (struct leftovers_change){LEFTOVERS_SCAN, bytes_of_text("a"), .items = buf_bytes(&items)});
    expect_leftovers(true);
    assert_int_equal(chat_get_record(f->chat, key, NULL), 0);
    buf_finish(&items);
}

static void test_a_malformed_change_is_refused(void **state)
{
    const struct leftovers_change changes[] = {
        {.operation = 0},
        {.operation = LEFTOVERS_END_SCAN + 1},
        {.operation = LEFTOVERS_SCAN},
        {LEFTOVERS_SCAN, bytes_of_text("a"), .items = bytes_of_text("odd")},
        {LEFTOVERS_DROP, .channels = bytes_of_text("no list")},
        {LEFTOVERS_DROP, .items = bytes_of_text("no list")},
    };
    for (size_t i = 0; i < RECORD_COUNT(changes); i++) {
        struct buf encoded = {0};
        struct command command;
        leftovers_append_command(&changes[i], &encoded);
        assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
        assert_int_equal(apply(f, command).outcome, COMMAND_REFUSED);
        buf_finish(&encoded);
    }
}

static void test_many_edits_take_several_commands(void **state)
{
    finalize();
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "text"));
    for (int i = 0; i < COMMAND_EDITS_MAX; i++) {
        DONE(f, entry("ann", MESSAGE_EDIT, 1, "secret"));
    }
    DONE(f, purge(2)); /* the first edit too */
    assert_int_equal(drop_stale_records(), 2);
    assert_false(is_stored(3));
    assert_false(is_stored(1 + COMMAND_EDITS_MAX));
}

static void test_a_hold_gets_a_copy_of_more_than_one_command_may_copy(void **state)
{
    static char text[(1u << 20) + 1];
    const uint64_t count = HOLD_PRESERVED_BYTES_MAX / (sizeof(text) - 1) + 2;
    memset(text, 'x', sizeof(text) - 1);
    finalize();
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "text"));
    for (uint64_t i = 0; i < count; i++) {
        DONE(f, entry("ann", MESSAGE_EDIT, 1, text));
    }
    DONE(f, entry("root", MESSAGE_REACTION, 1, "+1"));
    DONE(f, purge(1));
    hold_room();
    assert_true(drop_stale_records() > 1);
    for (uint64_t sequence = 2; sequence <= count + 2; sequence++) {
        assert_false(is_stored(sequence));
        expect_preserved(sequence, sequence <= count + 1 ? text : "+1");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_ROOM(test_leftovers_are_hidden_at_once_and_go_with_the_records),
        IN_ROOM(test_finalizing_finds_those_whose_records_are_gone),
        IN_ROOM(test_the_scan_goes_on_after_a_channel_that_is_deleted),
        IN_ROOM(test_a_command_erases_nothing_whose_target_is_there),
        IN_ROOM(test_a_malformed_change_is_refused),
        IN_ROOM(test_many_edits_take_several_commands),
        IN_ROOM(test_a_hold_gets_a_copy_of_more_than_one_command_may_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
