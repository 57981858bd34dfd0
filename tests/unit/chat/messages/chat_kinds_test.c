/* Replies, edits, deletions, reactions, read marks and unread counts. */
#include "chat/messages/records.h"
#include "chat/messages/unread.h"
#include "unit/chat/chat_fixture.h"

static struct command about(const char *author, enum message_kind kind, uint64_t target,
                            const char *payload)
{
    struct command command = send_command("room", "", payload);
    command.author_id = bytes_of_text(author);
    command.message_kind = (uint8_t)kind;
    command.target_sequence = target;
    return command;
}

static struct command say(const char *author, const char *payload)
{
    return about(author, MESSAGE_PLAIN, 0, payload);
}

/* Ann's 1, Bo's 2. */
static void open_room(struct fixture *fixture)
{
    fixture_open(fixture);
    (void)apply(fixture, create_command("room", ""));
    (void)apply(fixture, say("ann", "one"));
    (void)apply(fixture, say("bo", "two"));
}

static uint64_t expect_stored(struct fixture *fixture, struct command command)
{
    struct command_result result = apply(fixture, command);
    assert_int_equal(result.outcome, COMMAND_OK);
    assert_false(result.deduplicated);
    return result.sequence;
}

static void expect_refused(struct fixture *fixture, struct command command,
                           enum command_outcome outcome)
{
    uint64_t last = find_channel(fixture, "room").last_sequence;
    assert_int_equal(apply(fixture, command).outcome, outcome);
    assert_int_equal(find_channel(fixture, "room").last_sequence, last);
}

static void expect_payload(struct fixture *fixture, uint64_t sequence, const char *payload)
{
    struct message_page *page = read_page(fixture, "room", sequence - 1, 1);
    assert_int_equal(page->count, 1);
    const struct message *message = page->messages[0];
    assert_int_equal(message->sequence, sequence);
    assert_int_equal(message->is_deleted, payload == NULL);
    assert_bytes(message_payload(message), payload == NULL ? "" : payload);
    page_unref(page);
}

static struct unread_counts counts_of(struct fixture *fixture, struct unread *unread,
                                      uint64_t after, const char *reader)
{
    struct channel_info info = find_channel(fixture, "room");
    size_t budget = SIZE_MAX;
    struct unread_counts counts;
    struct unread_progress progress = {0};
    assert_int_equal(unread_count(unread, &info, after,
                                  (struct unread_reader){bytes_of_text(reader), false}, &progress,
                                  &budget, &counts),
                     0);
    return counts;
}

static uint64_t unread_of(struct fixture *fixture, struct unread *unread, uint64_t after,
                          const char *reader)
{
    return counts_of(fixture, unread, after, reader).messages;
}

static void test_each_kind_is_a_message_with_its_own_sequence(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    assert_int_equal(expect_stored(&fixture, about("bo", MESSAGE_PLAIN, 1, "a reply")), 3);
    assert_int_equal(expect_stored(&fixture, about("ann", MESSAGE_EDIT, 1, "one, edited")), 4);
    assert_int_equal(expect_stored(&fixture, about("bo", MESSAGE_REACTION, 1, "+1")), 5);
    assert_int_equal(expect_stored(&fixture, about("ann", MESSAGE_DELETE, 1, "")), 6);
    struct message_page *page = read_page(&fixture, "room", 0, 10);
    assert_int_equal(page->count, 6);
    const uint8_t kinds[] = {0, 0, 0, 1, 3, 2};
    for (size_t i = 0; i < 6; i++) {
        assert_int_equal(page->messages[i]->kind, kinds[i]);
        assert_int_equal(page->messages[i]->target_sequence, i < 2 ? 0 : 1);
    }
    page_unref(page);
    fixture_close(&fixture);
}

static void test_only_the_author_or_a_moderator_edits_and_deletes(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    expect_refused(&fixture, about("bo", MESSAGE_EDIT, 1, "mine"), COMMAND_NOT_AUTHOR);
    expect_refused(&fixture, about("bo", MESSAGE_DELETE, 1, ""), COMMAND_NOT_AUTHOR);
    struct command command = about("bo", MESSAGE_DELETE, 1, "");
    command.is_moderator = true;
    (void)expect_stored(&fixture, command);
    expect_payload(&fixture, 1, NULL);
    fixture_close(&fixture);
}

static void test_a_missing_target_or_one_of_another_kind_is_not_found(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    const enum message_kind kinds[] = {MESSAGE_EDIT, MESSAGE_DELETE, MESSAGE_REACTION};
    (void)expect_stored(&fixture, about("ann", MESSAGE_EDIT, 1, "edited")); /* 3 */
    (void)expect_stored(&fixture, about("ann", MESSAGE_REACTION, 2, "+1")); /* 4 */
    (void)expect_stored(&fixture, about("bo", MESSAGE_DELETE, 2, ""));      /* 5 */
    for (size_t i = 0; i < 3; i++) {
        const uint64_t missing[] = {0, 6, 99, UINT64_MAX, 3, 5};
        for (size_t j = 0; j < 6; j++) {
            expect_refused(&fixture, about("ann", kinds[i], missing[j], "x"),
                           COMMAND_TARGET_NOT_FOUND);
        }
    }
    expect_refused(&fixture, about("ann", MESSAGE_EDIT, 4, "x"), COMMAND_TARGET_NOT_FOUND);
    expect_refused(&fixture, about("ann", MESSAGE_REACTION, 4, "x"), COMMAND_TARGET_NOT_FOUND);
    expect_refused(&fixture, about("bo", MESSAGE_EDIT, 2, "x"), COMMAND_TARGET_NOT_FOUND);
    expect_refused(&fixture, about("bo", MESSAGE_REACTION, 2, "x"), COMMAND_TARGET_NOT_FOUND);
    expect_refused(&fixture, about("bo", MESSAGE_PLAIN, 3, "x"), COMMAND_TARGET_NOT_FOUND);
    (void)expect_stored(&fixture, about("ann", MESSAGE_PLAIN, 2, "a reply to what is gone"));
    fixture_close(&fixture);
}

static void test_a_reaction_is_stored_once_until_it_is_taken_back(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    assert_int_equal(expect_stored(&fixture, about("ann", MESSAGE_REACTION, 2, "+1")), 3);
    for (int i = 0; i < 2; i++) {
        struct command_result result = apply(&fixture, about("ann", MESSAGE_REACTION, 2, "+1"));
        assert_int_equal(result.sequence, 3);
        assert_true(result.deduplicated);
        flush(&fixture);
    }
    assert_int_equal(expect_stored(&fixture, about("ann", MESSAGE_REACTION, 2, "-1")), 4);
    assert_int_equal(expect_stored(&fixture, about("bo", MESSAGE_REACTION, 2, "+1")), 5);
    expect_refused(&fixture, about("bo", MESSAGE_DELETE, 3, ""), COMMAND_NOT_AUTHOR);
    (void)expect_stored(&fixture, about("ann", MESSAGE_DELETE, 3, ""));
    expect_payload(&fixture, 3, NULL);
    assert_int_equal(expect_stored(&fixture, about("ann", MESSAGE_REACTION, 2, "+1")), 7);
    fixture_close(&fixture);
}

static struct command reaction_with_id(const char *id)
{
    struct command command = about("ann", MESSAGE_REACTION, 2, "+1");
    command.client_message_id = bytes_of_text(id);
    return command;
}

static void expect_repeated(struct fixture *fixture, struct command command, uint64_t sequence)
{
    const struct command_result result = apply(fixture, command);
    assert_int_equal(result.outcome, COMMAND_OK);
    assert_true(result.deduplicated);
    assert_int_equal(result.sequence, sequence);
}

static void use_format_12(struct fixture *fixture)
{
    const struct command finalize = {.kind = COMMAND_FINALIZE_12, .value = {"\14", 1}};
    assert_int_equal(apply(fixture, finalize).outcome, COMMAND_OK);
}

static void test_a_retried_redundant_reaction_does_not_undo_its_removal(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    use_format_12(&fixture);
    assert_int_equal(expect_stored(&fixture, reaction_with_id("laptop")), 3);
    expect_repeated(&fixture, reaction_with_id("phone"), 3);
    (void)expect_stored(&fixture, about("ann", MESSAGE_DELETE, 3, ""));
    expect_repeated(&fixture, reaction_with_id("phone"), 3);
    flush(&fixture);
    fixture_restart(&fixture);
    expect_repeated(&fixture, reaction_with_id("phone"), 3);

    assert_int_equal(expect_stored(&fixture, reaction_with_id("again")), 5);
    expect_repeated(&fixture, reaction_with_id("phone"), 3);
    struct command other = reaction_with_id("phone");
    other.author_id = bytes_of_text("bo");
    assert_int_equal(expect_stored(&fixture, other), 6);
    fixture_close(&fixture);
}

static void test_every_redundant_reaction_is_remembered(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    use_format_12(&fixture);
    (void)expect_stored(&fixture, reaction_with_id("first"));
    for (int i = 0; i < 200; i++) {
        char id[16];
        snprintf(id, sizeof(id), "id%d", i);
        expect_repeated(&fixture, reaction_with_id(id), 3);
    }
    (void)expect_stored(&fixture, about("ann", MESSAGE_DELETE, 3, ""));
    expect_repeated(&fixture, reaction_with_id("id0"), 3);
    assert_int_equal(expect_stored(&fixture, reaction_with_id("id200")), 5);
    fixture_close(&fixture);
}

/* The logs of earlier releases must replay as they were applied. */
static void test_a_redundant_reaction_keeps_no_id_before_format_12(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    (void)expect_stored(&fixture, reaction_with_id("laptop"));
    expect_repeated(&fixture, reaction_with_id("phone"), 3);
    (void)expect_stored(&fixture, about("ann", MESSAGE_DELETE, 3, ""));
    assert_int_equal(expect_stored(&fixture, reaction_with_id("phone")), 5);
    fixture_close(&fixture);
}

/* In memory, on its way to the store, and stored: a deletion erases the message and its edits. */
static void check_erased(int flush_after)
{
    struct fixture fixture;
    open_room(&fixture);
    int step = 0;
#define STEP                       \
    if (step++ == flush_after) {   \
        flush(&fixture);           \
        fixture_restart(&fixture); \
    }
    STEP(void) expect_stored(&fixture, about("ann", MESSAGE_EDIT, 1, "one, edited"));
    STEP(void) expect_stored(&fixture, about("ann", MESSAGE_EDIT, 1, "one, edited again"));
    /* More than the overlay keeps of a stored channel. */
    STEP send_many(&fixture, "room", 4, 2 * CHAT_TAIL_MESSAGES);
    STEP expect_payload(&fixture, 1, "one");
    expect_payload(&fixture, 4, "one, edited again");
    (void)expect_stored(&fixture, about("ann", MESSAGE_DELETE, 1, ""));
    for (int round = 0; round < 3; round++) {
        expect_payload(&fixture, 1, NULL);
        expect_payload(&fixture, 2, "two");
        expect_payload(&fixture, 3, NULL);
        expect_payload(&fixture, 4, NULL);
        struct message_page *page = read_page(&fixture, "room", 0, 1000);
        assert_int_equal(page->count, 4 + 2 * CHAT_TAIL_MESSAGES + 1);
        assert_true(page->messages[0]->is_deleted);
        assert_int_equal(page->messages[0]->erased_bytes, 3);
        page_unref(page);
        flush(&fixture);
        if (round == 1) {
            fixture_restart(&fixture);
        }
    }
    fixture_close(&fixture);
}

static void test_a_deletion_erases_the_payload_and_those_of_the_edits(void **state)
{
    for (int i = 0; i < 5; i++) {
        check_erased(i);
    }
}

static void test_stored_bytes_stay_and_so_does_the_history_of_replicas(void **state)
{
    struct fixture early;
    struct fixture late;
    open_room(&early);
    open_room(&late);
    flush(&early);
    fixture_restart(&early);
    uint64_t before = find_channel(&early, "room").stored_bytes;
    (void)expect_stored(&early, about("ann", MESSAGE_DELETE, 1, ""));
    (void)expect_stored(&late, about("ann", MESSAGE_DELETE, 1, ""));
    assert_int_equal(find_channel(&early, "room").stored_bytes, before + strlen("ann"));
    struct store_meta a;
    struct store_meta b;
    chat_get_meta(early.chat, &a);
    chat_get_meta(late.chat, &b);
    assert_int_equal(a.result_hash, b.result_hash);
    assert_int_equal(a.content_hash, b.content_hash);
    fixture_close(&early);
    fixture_close(&late);
}

static void test_a_batch_of_reactions_takes_little_of_the_overlay(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    static char texts[COMMAND_MESSAGES_MAX][8];
    static struct command reactions[COMMAND_MESSAGES_MAX];
    for (int i = 0; i < COMMAND_MESSAGES_MAX; i++) {
        snprintf(texts[i], sizeof(texts[i]), "r%d", i);
        reactions[i] = about("ann", MESSAGE_REACTION, 2, texts[i]);
    }
    (void)expect_stored(&fixture, batch_command(reactions, COMMAND_MESSAGES_MAX));
    struct chat_stats stats;
    chat_get_stats(fixture.chat, &stats);
    assert_in_range(stats.overlay_bytes, 1, 1u << 20);
    fixture_close(&fixture);
}

static void test_a_batch_with_a_wrong_target_stores_and_erases_nothing(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    struct store_meta before;
    struct store_meta after;
    const struct command good[] = {say("ann", "three"),
                                   about("ann", MESSAGE_EDIT, 3, "3"),
                                   about("ann", MESSAGE_REACTION, 3, "+1"),
                                   about("ann", MESSAGE_REACTION, 3, "+1"),
                                   about("ann", MESSAGE_DELETE, 3, ""),
                                   about("ann", MESSAGE_EDIT, 3, "gone")};
    chat_get_meta(fixture.chat, &before);
    struct command_result result = apply(&fixture, batch_command(good, 6));
    assert_int_equal(result.outcome, COMMAND_TARGET_NOT_FOUND);
    assert_int_equal(result.item, 5);
    chat_get_meta(fixture.chat, &after);
    assert_int_equal(after.message_count, before.message_count);
    assert_int_equal(find_channel(&fixture, "room").last_sequence, 2);
    result = apply(&fixture, batch_command(good, 5));
    assert_int_equal(result.outcome, COMMAND_OK);
    assert_item(&result, 2, 5, false);
    assert_item(&result, 3, 5, true);
    assert_item(&result, 4, 6, false);
    expect_payload(&fixture, 3, NULL);
    expect_payload(&fixture, 4, NULL);
    flush(&fixture);
    expect_payload(&fixture, 4, NULL);
    fixture_close(&fixture);
}

static void test_a_message_has_a_bounded_number_of_edits(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    for (int i = 0; i < COMMAND_EDITS_MAX; i++) {
        (void)expect_stored(&fixture, about("ann", MESSAGE_EDIT, 1, "x"));
    }
    expect_refused(&fixture, about("ann", MESSAGE_EDIT, 1, "x"), COMMAND_TOO_MANY_EDITS);
    flush(&fixture);
    (void)expect_stored(&fixture, about("ann", MESSAGE_DELETE, 1, ""));
    expect_payload(&fixture, 2 + COMMAND_EDITS_MAX, NULL);
    fixture_close(&fixture);
}

static struct command replacing(uint64_t sequence, enum message_kind kind)
{
    struct command command = about("ann", kind, 1, "x");
    command.replaced_sequence = sequence;
    return command;
}

static void test_a_conditional_edit_replaces_only_the_latest_version(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    expect_refused(&fixture, replacing(2, MESSAGE_EDIT), COMMAND_MESSAGE_CHANGED);
    const uint64_t first = expect_stored(&fixture, replacing(1, MESSAGE_EDIT));
    expect_refused(&fixture, replacing(1, MESSAGE_EDIT), COMMAND_MESSAGE_CHANGED);
    flush(&fixture);
    const uint64_t second = expect_stored(&fixture, replacing(first, MESSAGE_EDIT));
    expect_refused(&fixture, replacing(first, MESSAGE_EDIT), COMMAND_MESSAGE_CHANGED);
    expect_refused(&fixture, replacing(second, MESSAGE_DELETE), COMMAND_REFUSED);
    fixture_close(&fixture);
}

static struct command mark(const char *reader, uint64_t sequence)
{
    return (struct command){.kind = COMMAND_MARK_READ,
                            .channel_id = bytes_of_text("room"),
                            .author_id = bytes_of_text(reader),
                            .sequence = sequence};
}

static void test_a_read_mark_only_grows_and_ends_with_the_channel(void **state)
{
    struct fixture fixture;
    open_room(&fixture);
    assert_int_equal(apply(&fixture, mark("ann", 1)).sequence, 1);
    assert_int_equal(apply(&fixture, mark("ann", 9)).sequence, 2);
    flush(&fixture);
    fixture_restart(&fixture);
    assert_int_equal(apply(&fixture, mark("ann", 1)).sequence, 2);
    assert_int_equal(apply(&fixture, mark("bo", 0)).sequence, 0);
    struct command other = mark("ann", 1);
    other.channel_id = bytes_of_text("nowhere");
    assert_int_equal(apply(&fixture, other).outcome, COMMAND_CHANNEL_NOT_FOUND);
    fixture_close(&fixture);
}

static void test_unread_counts_are_right_after_edits_reactions_and_deletions(void **state)
{
    struct fixture fixture;
    struct unread *unread;
    open_room(&fixture);
    assert_int_equal(unread_create(fixture.chat, UNREAD_BYTES_MAX, &unread), 0);
    assert_int_equal(unread_of(&fixture, unread, 0, "ann"), 1);
    assert_int_equal(unread_of(&fixture, unread, 0, "bo"), 1);
    assert_int_equal(unread_of(&fixture, unread, 0, "cat"), 2);
    (void)expect_stored(&fixture, about("ann", MESSAGE_EDIT, 1, "edited"));
    (void)expect_stored(&fixture, about("ann", MESSAGE_REACTION, 2, "+1"));
    assert_int_equal(unread_of(&fixture, unread, 0, "cat"), 2);
    (void)expect_stored(&fixture, about("ann", MESSAGE_PLAIN, 1, "a reply"));
    assert_int_equal(unread_of(&fixture, unread, 0, "cat"), 3);
    assert_int_equal(unread_of(&fixture, unread, 1, "cat"), 2);
    (void)expect_stored(&fixture, about("bo", MESSAGE_DELETE, 2, ""));
    assert_int_equal(unread_of(&fixture, unread, 0, "cat"), 2);
    assert_int_equal(unread_of(&fixture, unread, 1, "cat"), 1);
    unread_destroy(unread);
    fixture_close(&fixture);
}

static void test_mentions_are_counted_while_they_are_unread(void **state)
{
    struct fixture fixture;
    struct unread *unread;
    open_room(&fixture);
    assert_int_equal(unread_create(fixture.chat, UNREAD_BYTES_MAX, &unread), 0);
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 0);
    uint64_t first = expect_stored(&fixture, say("ann", "@cat, @cat: look, @bo"));
    uint64_t second = expect_stored(&fixture, say("bo", "hello @Cat"));
    (void)expect_stored(&fixture, say("cat", "I am @cat"));
    (void)expect_stored(&fixture, say("bo", "a cat, bo@cat"));
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 2);
    assert_int_equal(counts_of(&fixture, unread, first, "cat").mentions, 1);
    assert_int_equal(counts_of(&fixture, unread, 0, "bo").mentions, 1);
    (void)expect_stored(&fixture, about("bo", MESSAGE_DELETE, second, ""));
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 1);
    for (int i = 0; i < 3000; i++) {
        (void)expect_stored(&fixture, say("ann", i % 3 == 0 ? "and @cat" : "x"));
    }
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 1001);
    assert_int_equal(counts_of(&fixture, unread, first, "cat").mentions, 1000);
    unread_destroy(unread);
    fixture_close(&fixture);
}

static void test_every_name_in_a_sentence_counts(void **state)
{
    struct fixture fixture;
    struct unread *unread;
    open_room(&fixture);
    assert_int_equal(unread_create(fixture.chat, UNREAD_BYTES_MAX, &unread), 0);
    (void)expect_stored(&fixture, say("ann", "@a @b @c @d @e @f @g @h could you all have a look at "
                                             "this before we meet on Monday?"));
    assert_int_equal(counts_of(&fixture, unread, 0, "g").mentions, 1);
    assert_int_equal(counts_of(&fixture, unread, 0, "h").mentions, 1);
    (void)expect_stored(&fixture, say("ann", "@h, and everyone @here"));
    assert_int_equal(counts_of(&fixture, unread, 0, "g").mentions, 2);
    assert_int_equal(counts_of(&fixture, unread, 0, "h").mentions, 2);
    assert_int_equal(counts_of(&fixture, unread, 0, "ann").mentions, 0);
    unread_destroy(unread);
    fixture_close(&fixture);
}

static void test_mentions_follow_the_latest_edit(void **state)
{
    struct fixture fixture;
    struct unread *unread;
    open_room(&fixture);
    assert_int_equal(unread_create(fixture.chat, UNREAD_BYTES_MAX, &unread), 0);
    uint64_t target = expect_stored(&fixture, say("ann", "@bo"));
    assert_int_equal(counts_of(&fixture, unread, 0, "bo").mentions, 1);
    (void)expect_stored(&fixture, about("ann", MESSAGE_EDIT, target, "@cat"));
    assert_int_equal(counts_of(&fixture, unread, 0, "bo").mentions, 0);
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 1);
    assert_int_equal(counts_of(&fixture, unread, target, "cat").mentions, 0);
    (void)expect_stored(&fixture, about("ann", MESSAGE_EDIT, target, "@cat @bo @ann"));
    assert_int_equal(counts_of(&fixture, unread, 0, "bo").mentions, 1);
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 1);
    assert_int_equal(counts_of(&fixture, unread, 0, "ann").mentions, 0);
    (void)expect_stored(&fixture, about("ann", MESSAGE_DELETE, target, ""));
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 0);
    unread_destroy(unread);
    fixture_close(&fixture);
}

static void test_mentions_follow_edits_whose_target_is_not_cached(void **state)
{
    struct fixture fixture;
    struct unread *unread;
    open_room(&fixture);
    assert_int_equal(unread_create(fixture.chat, UNREAD_BYTES_MAX, &unread), 0);
    uint64_t target = expect_stored(&fixture, say("ann", "@bo"));
    (void)expect_stored(&fixture, about("ann", MESSAGE_EDIT, target, "@dan"));
    uint64_t last = 0;
    for (int i = 0; i < 2100; i++) {
        last = expect_stored(&fixture, say("ann", "x"));
    }
    (void)expect_stored(&fixture, about("ann", MESSAGE_EDIT, target, "@cat"));
    flush(&fixture);
    /* The latest edit is cached first; its target, and the earlier edit, only afterwards. */
    assert_int_equal(counts_of(&fixture, unread, last, "cat").mentions, 0);
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 1);
    assert_int_equal(counts_of(&fixture, unread, 0, "bo").mentions, 0);
    assert_int_equal(counts_of(&fixture, unread, 0, "dan").mentions, 0);
    (void)expect_stored(&fixture, about("ann", MESSAGE_EDIT, target, "nobody"));
    assert_int_equal(counts_of(&fixture, unread, 0, "cat").mentions, 0);
    unread_destroy(unread);
    fixture_close(&fixture);
}

/* Held against a plain count, at random positions. */
static void test_unread_counts_of_a_long_channel_are_exact(void **state)
{
    enum { COUNT = 5000 };
    static bool is_live[COUNT + 1];
    static const char *const names[] = {"ann", "bo", "cat"};
    struct fixture fixture;
    struct unread *unread;
    fixture_open(&fixture);
    (void)apply(&fixture, create_command("room", ""));
    assert_int_equal(unread_create(fixture.chat, UNREAD_BYTES_MAX, &unread), 0);
    for (uint64_t i = 1; i <= COUNT; i++) {
        assert_int_equal(expect_stored(&fixture, say(names[i % 3], "x")), i);
        is_live[i] = true;
    }
    uint32_t seed = 7;
    for (int round = 0; round < 300; round++) {
        seed = seed * 1664525u + 1013904223u;
        uint64_t sequence = 1 + (seed >> 8) % COUNT;
        if (round % 3 == 0) {
            (void)expect_stored(&fixture, about(names[sequence % 3], MESSAGE_DELETE, sequence, ""));
            is_live[sequence] = false;
        }
        if (round % 50 == 0) {
            flush(&fixture);
        }
        uint64_t expected = 0;
        for (uint64_t i = sequence + 1; i <= COUNT; i++) {
            expected += is_live[i] && i % 3 != 1;
        }
        assert_int_equal(unread_of(&fixture, unread, sequence, "bo"), expected);
    }
    unread_destroy(unread);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_kind_is_a_message_with_its_own_sequence),
        cmocka_unit_test(test_only_the_author_or_a_moderator_edits_and_deletes),
        cmocka_unit_test(test_a_missing_target_or_one_of_another_kind_is_not_found),
        cmocka_unit_test(test_a_reaction_is_stored_once_until_it_is_taken_back),
        cmocka_unit_test(test_a_retried_redundant_reaction_does_not_undo_its_removal),
        cmocka_unit_test(test_every_redundant_reaction_is_remembered),
        cmocka_unit_test(test_a_redundant_reaction_keeps_no_id_before_format_12),
        cmocka_unit_test(test_a_batch_of_reactions_takes_little_of_the_overlay),
        cmocka_unit_test(test_a_deletion_erases_the_payload_and_those_of_the_edits),
        cmocka_unit_test(test_stored_bytes_stay_and_so_does_the_history_of_replicas),
        cmocka_unit_test(test_a_batch_with_a_wrong_target_stores_and_erases_nothing),
        cmocka_unit_test(test_a_message_has_a_bounded_number_of_edits),
        cmocka_unit_test(test_a_conditional_edit_replaces_only_the_latest_version),
        cmocka_unit_test(test_a_read_mark_only_grows_and_ends_with_the_channel),
        cmocka_unit_test(test_unread_counts_are_right_after_edits_reactions_and_deletions),
        cmocka_unit_test(test_mentions_are_counted_while_they_are_unread),
        cmocka_unit_test(test_every_name_in_a_sentence_counts),
        cmocka_unit_test(test_mentions_follow_the_latest_edit),
        cmocka_unit_test(test_mentions_follow_edits_whose_target_is_not_cached),
        cmocka_unit_test(test_unread_counts_of_a_long_channel_are_exact),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
