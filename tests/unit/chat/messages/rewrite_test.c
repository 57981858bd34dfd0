/* Edits that erase the earlier texts, and replies in a thread whose root is gone. */
#include "unit/chat/messages/erasing_fixture.h"

#include "chat/chat_internal.h"
#include "chat/messages/content.h"
#include "chat/messages/unread.h"
#include "chat/streams/stream.h"
#include "store/message_extras.h"

static struct command rewrite(const char *author, uint64_t target, const char *text)
{
    struct command command = entry(author, MESSAGE_EDIT, target, text);
    command.erases_earlier = true;
    return command;
}

static void expect_rewritten(uint64_t sequence, const char *text)
{
    struct message *message = read_message(sequence);
    assert_true(message->is_rewritten);
    assert_false(message->is_deleted);
    assert_bytes(message_payload(message), text);
    message_unref(message);
}

enum interruption { FLUSH, FAILED_FLUSH, RESTART, INTERRUPTIONS };

static void interrupt(enum interruption interruption)
{
    if (interruption == FAILED_FLUSH) {
        store_memory_fail_next_commit(f->store, ERR_NO_SPACE);
        assert_int_equal(chat_flush(f->chat, CHAT_FLUSH_NOW, 0), ERR_NO_SPACE);
        return;
    }
    flush(f);
    if (interruption == RESTART) {
        fixture_restart(f);
    }
}

#define STEPS 5

/* Returns the channel's history_hash. */
static uint64_t rewrite_twice_and_delete(int interrupted_step, enum interruption interruption)
{
    const struct command steps[STEPS] = {
        entry("ann", MESSAGE_PLAIN, 0, "v1"), entry("ann", MESSAGE_EDIT, 1, "v2"),
        rewrite("ann", 1, "v3, which is much longer"), rewrite("ann", 1, ""),
        entry("ann", MESSAGE_DELETE, 1, "")};
    const char *const texts[STEPS][STEPS] = {
        {"v1"},
        {"v1", "v2"},
        {"v3, which is much longer", NULL, "v3, which is much longer"},
        {"", NULL, NULL, ""},
        {NULL, NULL, NULL, NULL, ""}};
    uint64_t bytes = 0;
    open_room(NULL);
    for (int i = 0; i < STEPS; i++) {
        DONE(f, steps[i]);
        bytes += steps[i].author_id.size + steps[i].payload.size;
        if (i == interrupted_step) {
            interrupt(interruption);
        }
        for (int j = 0; j <= i; j++) {
            expect_text((uint64_t)j + 1, texts[i][j]);
        }
        struct message *original = read_message(1);
        assert_int_equal(original->is_rewritten, i == 2 || i == 3);
        assert_int_equal(message_stored_bytes(original), strlen("annv1"));
        message_unref(original);
        assert_int_equal(room().stored_bytes, bytes);
    }
    struct store_channel_state state;
    assert_int_equal(chat_find_channel_state(f->chat, bytes_of_text("a"), &state), 0);
    check_and_close(NULL);
    return state.history_hash;
}

static void test_the_result_is_the_same_wherever_a_flush_falls(void **state)
{
    const uint64_t hash = rewrite_twice_and_delete(STEPS, FLUSH);
    for (int step = 0; step < STEPS; step++) {
        for (enum interruption kind = 0; kind < INTERRUPTIONS; kind++) {
            assert_int_equal(rewrite_twice_and_delete(step, kind), hash);
        }
    }
}

static const struct store_ops *memory_ops;
static bool has_failed;

static int rewrite_and_fail_once(struct store *store, const struct store_batch *batch)
{
    if (has_failed) {
        return memory_ops->commit(store, batch);
    }
    has_failed = true;
    DONE(f, rewrite("ann", 1, "v3"));
    return ERR_NO_SPACE;
}

/* The generation that failed still lists the message as it was sent. */
static void test_a_message_may_be_rewritten_again_during_a_flush_that_fails(void **state)
{
    static struct store_ops ops;
    flush(f);
    memory_ops = f->store->ops;
    ops = *memory_ops;
    ops.commit = rewrite_and_fail_once;
    f->store->ops = &ops;
    fixture_restart(f);
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "v1"));
    struct message *first = read_message(1);
    DONE(f, rewrite("ann", 1, "v2"));
    assert_int_equal(chat_flush(f->chat, CHAT_FLUSH_NOW, 0), ERR_NO_SPACE);
    assert_true(chat_thaw(f->chat));
    expect_rewritten(1, "v3"); /* which also frees the cached page with `first` */
    assert_int_equal(atomic_load(&first->references), 2);
    message_unref(first);
    interrupt(RESTART);
    expect_rewritten(1, "v3");
}

static void test_a_batch_may_change_a_message_again_and_again(void **state)
{
    const struct command batch[] = {entry("ann", MESSAGE_PLAIN, 0, "v1"), rewrite("ann", 1, "v2"),
                                    entry("ann", MESSAGE_EDIT, 1, "v3"), rewrite("ann", 1, "v4"),
                                    rewrite("root", 1, "refused")};
    const struct command_result refused = apply(f, batch_command(batch, 5));
    assert_int_equal(refused.outcome, COMMAND_NOT_AUTHOR);
    assert_int_equal(room().last_sequence, 0);
    DONE(f, batch_command(batch, 4));
    for (int round = 0; round < 2; round++, interrupt(RESTART)) {
        expect_rewritten(1, "v4");
        expect_text(2, NULL);
        expect_text(3, NULL);
        expect_text(4, "v4");
    }
}

static void test_an_author_cannot_replace_what_another_wrote_in_their_name(void **state)
{
    struct command relayed = entry("ann", MESSAGE_PLAIN, 0, "v1");
    relayed.sender_id = bytes_of_text("root");
    DONE(f, relayed);
    assert_int_equal(apply(f, rewrite("ann", 1, "x")).outcome, COMMAND_NOT_AUTHOR);
    expect_text(1, "v1");
}

static void test_only_the_author_erases_and_only_with_an_edit(void **state)
{
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "v1"));
    DONE(f, entry("ann", MESSAGE_EDIT, 1, "v2"));
    struct command command = rewrite("root", 1, "x");
    command.is_moderator = true;
    assert_int_equal(apply(f, command).outcome, COMMAND_NOT_AUTHOR);
    command = rewrite("ann", 1, "x");
    command.sender_id = bytes_of_text("root");
    assert_int_equal(apply(f, command).outcome, COMMAND_NOT_AUTHOR);
    command = rewrite("ann", 1, "x");
    command.replaced_sequence = 1;
    assert_int_equal(apply(f, command).outcome, COMMAND_MESSAGE_CHANGED);
    assert_int_equal(apply(f, rewrite("ann", 2, "x")).outcome, COMMAND_TARGET_NOT_FOUND);
    const enum message_kind others[] = {MESSAGE_PLAIN, MESSAGE_DELETE, MESSAGE_REACTION};
    for (size_t i = 0; i < RECORD_COUNT(others); i++) {
        command = rewrite("ann", 1, "x");
        command.message_kind = (uint8_t)others[i];
        assert_int_equal(apply(f, command).outcome, COMMAND_REFUSED);
    }
    expect_text(1, "v1");
    expect_text(2, "v2");
    command = rewrite("ann", 1, "v3");
    command.is_moderator = true;
    DONE(f, command);
}

static void test_a_message_with_all_its_edits_can_still_be_rewritten(void **state)
{
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "secret"));
    for (int i = 0; i < COMMAND_EDITS_MAX; i++) {
        DONE(f, entry("ann", MESSAGE_EDIT, 1, "secret"));
    }
    DONE(f, rewrite("ann", 1, "public"));
    expect_text(1 + COMMAND_EDITS_MAX, NULL);
    const struct channel_info info = room();
    const struct channel_key key = channel_key_of(&info);
    struct content content;
    assert_int_equal(content_read(f->chat, &key, 1, &content), 0);
    assert_bytes(content_text(&content), "public");
    content_finish(&content);
}

static void test_a_message_stays_readable_before_the_edit_is_published(void **state)
{
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "v1"));
    DONE(f, entry("ann", MESSAGE_EDIT, 1, "v2"));
    const struct channel_info info = room();
    const struct channel_key key = channel_key_of(&info);
    const struct command edit = rewrite("ann", 1, "v3");
    struct command_result result;
    struct content content;
    const uint64_t index = next_index(f);
    chat_apply_begin(f->chat);
    assert_int_equal(try_apply_at(f, index, &edit, &result), 0);
    assert_int_equal(content_read(f->chat, &key, 1, &content), 0);
    assert_bytes(content_text(&content), "v3");
    content_finish(&content);
    chat_apply_end(f->chat);
}

static void test_a_trim_counts_a_rewritten_message_as_it_was_sent(void **state)
{
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "v1"));
    DONE(f, rewrite("ann", 1, "a much longer text"));
    interrupt(RESTART);
    DONE(f, purge(1));
    assert_int_equal(room().stored_bytes, strlen("anna much longer text"));
}

static struct unread_counts count_unread(struct unread *unread)
{
    const struct channel_info info = room();
    size_t budget = SIZE_MAX;
    struct unread_counts counts;
    struct unread_progress progress = {0};
    unread_refresh(unread);
    assert_int_equal(unread_count(unread, &info, 0,
                                  (struct unread_reader){bytes_of_text("root"), false}, &progress,
                                  &budget, &counts),
                     0);
    return counts;
}

static void test_a_rewritten_message_stays_unread_with_its_new_mentions(void **state)
{
    struct unread *unread;
    assert_int_equal(unread_create(f->chat, 1u << 20, &unread), 0);
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "hello @root"));
    assert_int_equal(count_unread(unread).mentions, 1);
    DONE(f, rewrite("ann", 1, "hello"));
    assert_int_equal(count_unread(unread).messages, 1);
    assert_int_equal(count_unread(unread).mentions, 0);
    unread_destroy(unread);
}

static void test_the_original_has_the_mentions_of_the_edit(void **state)
{
    struct command command = entry("ann", MESSAGE_PLAIN, 0, "hello @root");
    struct buf list = {0};
    mention_list_add(&list,
                     &(struct mention_entry){.is_decided = true, .count = 1, .ids = LIST("root")});
    command.mentions = buf_bytes(&list);
    DONE(f, command);
    buf_reset(&list);
    mention_list_add(&list, &(struct mention_entry){.is_decided = true, .is_everyone = true});
    command = rewrite("ann", 1, "hello @channel");
    command.mentions = buf_bytes(&list);
    DONE(f, command);
    struct message *original = read_message(1);
    assert_int_equal(message_mentions(original).user_ids.size, 0);
    assert_true(original->mentions_everyone);
    message_unref(original);
    buf_finish(&list);
}

static void test_a_hold_keeps_every_earlier_text(void **state)
{
    hold_room();
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "v1"));
    DONE(f, entry("ann", MESSAGE_EDIT, 1, "v2"));
    DONE(f, rewrite("ann", 1, "v3"));
    DONE(f, rewrite("ann", 1, "v4"));
    DONE(f, entry("ann", MESSAGE_DELETE, 1, ""));
    const char *const texts[] = {"v1", "v2", "v3", "v4"};
    for (size_t i = 0; i < RECORD_COUNT(texts); i++) {
        expect_text(i + 1, NULL);
        expect_preserved(i + 1, texts[i]);
    }
}

static void test_readers_meet_a_rewritten_streamed_answer_once(void **state)
{
    struct command answer = entry("bot", MESSAGE_PLAIN, 0, "first");
    answer.extras = (struct bytes){"s\1", 2};
    answer.has_rich_extras = true;
    ACCEPT(f, new_bot("bot", "bot"));
    DONE(f, answer);
    for (uint64_t last = 2; last <= 3; last++) {
        DONE(f, rewrite("bot", 1, "final"));
        expect_rewritten(1, "final");
        size_t count = 0;
        for (uint64_t sequence = 1; sequence <= last; sequence++) {
            struct message *message = read_message(sequence);
            count += stream_is_whole_message(message);
            message_unref(message);
        }
        assert_int_equal(count, 1);
    }
}

/* ---- threads ---- */

static struct command reply(uint64_t target)
{
    static const uint8_t no_mentions[] = {1};
    struct command command = entry("ann", MESSAGE_PLAIN, target, "reply");
    command.thread = THREAD_ONLY;
    command.mentions = (struct bytes){no_mentions, sizeof(no_mentions)};
    return command;
}

static void test_a_thread_with_replies_outlives_its_root(void **state)
{
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "root"));
    DONE(f, entry("ann", MESSAGE_PLAIN, 0, "no root"));
    DONE(f, reply(1));
    DONE(f, purge(2));
    assert_int_equal(apply(f, reply(1)).outcome, COMMAND_TARGET_NOT_FOUND);
    finalize();
    DONE(f, reply(1));
    struct message *message = read_message(4);
    assert_int_equal(message->thread_sequence, 1);
    assert_int_equal(message->target_sequence, 1);
    assert_true(message->is_thread_only);
    message_unref(message);
    assert_int_equal(apply(f, reply(2)).outcome, COMMAND_TARGET_NOT_FOUND);
    assert_int_equal(apply(f, entry("ann", MESSAGE_PLAIN, 1, "a quote")).outcome,
                     COMMAND_TARGET_NOT_FOUND);
    DONE(f, purge(4));
    assert_int_equal(apply(f, reply(1)).outcome, COMMAND_TARGET_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_result_is_the_same_wherever_a_flush_falls),
        IN_ROOM(test_a_message_may_be_rewritten_again_during_a_flush_that_fails),
        IN_ROOM(test_a_batch_may_change_a_message_again_and_again),
        IN_ROOM(test_only_the_author_erases_and_only_with_an_edit),
        IN_ROOM(test_an_author_cannot_replace_what_another_wrote_in_their_name),
        IN_ROOM(test_a_message_with_all_its_edits_can_still_be_rewritten),
        IN_ROOM(test_a_message_stays_readable_before_the_edit_is_published),
        IN_ROOM(test_a_trim_counts_a_rewritten_message_as_it_was_sent),
        IN_ROOM(test_a_rewritten_message_stays_unread_with_its_new_mentions),
        IN_ROOM(test_the_original_has_the_mentions_of_the_edit),
        IN_ROOM(test_a_hold_keeps_every_earlier_text),
        IN_ROOM(test_readers_meet_a_rewritten_streamed_answer_once),
        IN_ROOM(test_a_thread_with_replies_outlives_its_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
