/* Tests of applying imports. */
#include "../private_fixture.h"

#include "chat/attention/attention_queries.h"
#include "chat/channel_names/names.h"
#include "chat/channels/claims.h"
#include "chat/import/import_queries.h"
#include "chat/make_private/move.h"
#include "chat/messages/records.h"
#include "chat/messages/unread.h"
#include "chat/people/erasure.h"
#include "chat/record_codec.h"
#include "chat/records/checker.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_type.h"
#include "lib/failing_malloc.h"

#define RAW(text) ((struct bytes){text, sizeof(text) - 1})

/* ---- commands; their fields are in memory that the next call reuses ---- */

static struct bytes keep(struct buf *encoded)
{
    static uint8_t memory[1 << 16];
    const struct bytes kept = {memcpy(memory, encoded->data, encoded->size), encoded->size};
    buf_finish(encoded);
    return kept;
}

static struct account_change person(unsigned source, const char *id, unsigned options)
{
    return (struct account_change){.operation = ACCOUNT_IMPORT,
                                   .is_extended = true,
                                   .options = options,
                                   .proof = hash_of(source),
                                   .user_id = bytes_of_text(id)};
}

static struct command channel(unsigned source, const char *id, struct import_channel change)
{
    struct buf value = {0};
    change.source = hash_of(source);
    import_channel_encode(&change, &value);
    struct command command = {.kind = COMMAND_IMPORT_CHANNEL,
                              .timestamp_ms = NOW_MS,
                              .channel_id = bytes_of_text(id),
                              .author_id = RAW("root"),
                              .value = keep(&value)};
    account_subject_key(command.author_id, command.guard.subject);
    return command;
}

#define CHANNEL(source, id, ...) channel(source, id, (struct import_channel){__VA_ARGS__})

struct line {
    const char *key; /* also its text */
    uint64_t time_ms;
    const char *parent;
    struct bytes reactions;
    uint64_t flags;
};

static struct command batch(const char *channel_id, const struct line *lines, size_t count)
{
    struct buf payload = {0};
    for (const struct line *line = lines; line < lines + count; line++) {
        const struct import_id id = import_id_of_message(bytes_of_text(line->key));
        const struct import_id parent =
            import_id_of_message(bytes_of_text(line->parent != NULL ? line->parent : ""));
        import_message_add(&payload,
                           &(struct import_message){.id = import_id_bytes(&id),
                                                    .parent_id = line->parent != NULL
                                                                     ? import_id_bytes(&parent)
                                                                     : (struct bytes){0},
                                                    .author_id = RAW("ann"),
                                                    .time_ms = line->time_ms,
                                                    .flags = line->flags,
                                                    .payload = bytes_of_text(line->key),
                                                    .mentions = RAW("\3root\0"),
                                                    .reactions = line->reactions});
    }
    return (struct command){.kind = COMMAND_IMPORT_MESSAGES,
                            .timestamp_ms = NOW_MS,
                            .channel_id = bytes_of_text(channel_id),
                            .payload = keep(&payload)};
}

#define BATCH(id, ...)                            \
    batch(id, (const struct line[]){__VA_ARGS__}, \
          sizeof((const struct line[]){__VA_ARGS__}) / sizeof(struct line))
#define LINE(key_, ...) {.key = key_, .time_ms = __VA_ARGS__}

static struct import_result import_one(struct fixture *f, struct command command)
{
    const struct command_result result = apply(f, command);
    assert_int_equal(result.outcome, COMMAND_OK);
    assert_int_equal(result.items.size, sizeof(struct import_result));
    return *(const struct import_result *)result.items.data;
}

static int64_t time_of(struct fixture *f, const char *id, uint64_t sequence)
{
    struct message_page *page = read_page(f, id, sequence - 1, 1);
    const int64_t time_ms = page->messages[0]->timestamp_ms;
    page_unref(page);
    return time_ms;
}

/* A dry run says what apply then does. */
static void assert_person(struct fixture *f, struct account_change change, const char *id,
                          bool is_created)
{
    struct import_user_preview preview;
    struct account account;
    assert_int_equal(chat_preview_import_user(f->chat, &change, &preview), 0);
    const struct command_result result = apply(f, account_command(change));
    assert_int_equal(RECORD_DECODE(account_record, result.items, &account), 0);
    assert_bytes(account.id, id);
    assert_string_equal(preview.id, id);
    assert_int_equal(result.created, is_created);
    assert_int_equal(preview.is_created, is_created);
}

static void assert_refused(struct fixture *f, struct command command, enum command_outcome outcome)
{
    struct import_channel_preview preview;
    assert_int_equal(chat_preview_import_channel(f->chat, &command, &preview), 0);
    assert_int_equal(preview.outcome, outcome);
    NO_EFFECT_OF(f, command, outcome);
}

/* ---- tests ---- */

static void test_a_source_keeps_its_account_and_a_taken_id_gets_a_number(void **state)
{
    struct fixture f;
    open_team(&f);
    assert_person(&f, person(1, "ann", ACCOUNT_WITH_DISABLED), "ann2", true);
    assert_person(&f, person(2, "ann", 0), "ann3", true);
    assert_person(&f, person(3, "ann", ACCOUNT_WITH_EXISTING), "ann", false);
    NO_EFFECT(&f, person(4, "nobody", ACCOUNT_WITH_EXISTING), COMMAND_USER_NOT_FOUND);
    ACCEPT(&f, disabling("ann2", false));
    NO_EFFECT(&f, person(1, "ann", ACCOUNT_WITH_DISABLED), COMMAND_OK);
    assert_person(&f, person(1, "other", 0), "ann2", false);
    assert_person(&f, person(3, "other", 0), "ann", false);
    fixture_close(&f);
}

static void test_a_repeated_batch_adds_only_what_is_missing(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, CHANNEL(1, "a", .oldest_ms = 10));
    DONE(&f, BATCH("a", LINE("root", 10, .reactions = LIST("ann\0+"), .flags = IMPORT_PINNED),
                   LINE("reply", 20, .parent = "root"), LINE("root", 30)));
    assert_int_equal(find_channel(&f, "a").last_sequence, 3);
    struct command undoing = about("ann", MESSAGE_DELETE, 2);
    undoing.channel_id = RAW("a");
    DONE(&f, undoing);
    undoing = plain("ann", COMMAND_ATTEND);
    undoing.channel_id = RAW("a");
    undoing.operation = ATTENTION_PIN;
    undoing.target_sequence = 1;
    DONE(&f, undoing);
    flush(&f);
    fixture_restart(&f);
    NO_EFFECT_OF(&f,
                 BATCH("a", LINE("root", 10, .reactions = LIST("ann\0+"), .flags = IMPORT_PINNED)),
                 COMMAND_OK);
    const struct import_result result =
        import_one(&f, BATCH("a", LINE("root", 10, .reactions = LIST("ann\0+\0bob\0+\0\0+"))));
    assert_int_equal(result.outcome, IMPORT_EXISTS);
    assert_int_equal(result.refused_reaction_count[0], 1);
    assert_int_equal(find_channel(&f, "a").last_sequence, 5);
    fixture_close(&f);
}

static void import_history(struct fixture *f, const char *id, unsigned count)
{
    static unsigned number;
    char keys[100][16];
    struct line lines[100];
    for (; count > 0; count -= 100) {
        for (size_t i = 0; i < 100; i++) {
            (void)snprintf(keys[i], sizeof(keys[i]), "%u", number++);
            lines[i] = (struct line)LINE(keys[i], NOW_MS);
        }
        DONE(f, batch(id, lines, 100));
    }
}

static void write_in(struct fixture *f, const char *id, unsigned count)
{
    for (; count > 0; count--) {
        struct command command = send_command(id, "", "@bob");
        command.author_id = RAW("ann");
        command.timestamp_ms = NOW_MS;
        DONE(f, command);
    }
}

/* Returns the cost of the count, which is about the number of messages that it reads. */
static size_t assert_unread_with(struct fixture *f, struct unread *unread, const char *id,
                                 uint64_t after, uint64_t messages)
{
    const struct channel_info info = find_channel(f, id);
    struct unread_progress progress = {0};
    struct unread_counts counts;
    size_t budget = SIZE_MAX;
    assert_int_equal(unread_count(unread, &info, after, (struct unread_reader){RAW("bob"), false},
                                  &progress, &budget, &counts),
                     0);
    assert_int_equal(counts.messages, messages);
    assert_int_equal(counts.mentions, messages);
    return SIZE_MAX - budget;
}

/* As after a restart. */
static size_t assert_unread(struct fixture *f, const char *id, uint64_t after, uint64_t messages)
{
    struct unread *unread;
    assert_int_equal(unread_create(f->chat, UNREAD_BYTES_MAX, &unread), 0);
    const size_t cost = assert_unread_with(f, unread, id, after, messages);
    unread_destroy(unread);
    return cost;
}

static void test_an_unread_count_does_not_read_imported_history(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, CHANNEL(1, "short", .oldest_ms = 10));
    DONE(&f, CHANNEL(2, "long", .oldest_ms = 10));
    import_history(&f, "short", 100);
    import_history(&f, "long", 2500);
    assert_int_equal(assert_unread(&f, "long", 0, 0), 0);
    write_in(&f, "short", 3);
    write_in(&f, "long", 3);
    flush(&f);
    fixture_restart(&f);
    assert_int_equal(assert_unread(&f, "long", 0, 3), assert_unread(&f, "short", 0, 3));
    assert_in_range(assert_unread(&f, "long", 700, 3), 3, 20);
    (void)assert_unread(&f, "long", 2501, 2);
    fixture_close(&f);
}

static void test_messages_before_and_among_imported_ones_are_unread(void **state)
{
    struct fixture f;
    struct unread *unread;
    open_team(&f);
    DONE(&f, create_command("a", ""));
    write_in(&f, "a", 2);
    DONE(&f, CHANNEL(1, "a", .oldest_ms = NOW_MS));
    import_history(&f, "a", 2100);
    assert_in_range(assert_unread(&f, "a", 0, 2), 2, 20);
    write_in(&f, "a", 1);
    import_history(&f, "a", 1000);
    (void)assert_unread(&f, "a", 0, 3);
    write_in(&f, "a", 4);
    assert_in_range(assert_unread(&f, "a", 0, 7), 1000, 2000);
    (void)assert_unread(&f, "a", 2102, 5);
    (void)assert_unread(&f, "a", 2103, 4);

    /* A deleted imported message must not pass for the one that is still missing. */
    assert_int_equal(unread_create(f.chat, UNREAD_BYTES_MAX, &unread), 0);
    (void)assert_unread_with(&f, unread, "a", 0, 7);
    struct command deletion = about("ann", MESSAGE_DELETE, 3050);
    deletion.channel_id = RAW("a");
    DONE(&f, deletion);
    (void)assert_unread_with(&f, unread, "a", 0, 7);
    (void)assert_unread(&f, "a", 0, 7);
    unread_destroy(unread);
    fixture_close(&f);
}

static void test_a_channel_made_private_skips_its_history_and_takes_no_more(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, CHANNEL(1, "a", .oldest_ms = 10));
    import_history(&f, "a", 2500);
    write_in(&f, "a", 3);
    struct buf value = {0};
    move_change_encode(&(struct move_change){.operation = MOVE_CHANNEL,
                                             .channel_id = RAW("a"),
                                             .private_id = RAW(ROOM),
                                             .member_ids = LIST("root"),
                                             .claims = CLAIM_MANAGE},
                       &value);
    struct command move = {
        .kind = COMMAND_MAKE_PRIVATE, .timestamp_ms = NOW_MS, .value = keep(&value)};
    account_subject_key(RAW("root"), move.guard.subject);
    DONE(&f, move);
    flush(&f);
    fixture_restart(&f);
    assert_in_range(assert_unread(&f, PRIVATE_MARK ROOM, 0, 3), 3, 20);

    struct import_lookup lookup;
    struct import_summary summary;
    NO_EFFECT_OF(&f, BATCH(ROOM, LINE("late", NOW_MS)), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(chat_begin_import_lookup(f.chat, RAW(ROOM), NOW_MS, &lookup), ERR_NOT_FOUND);
    assert_int_equal(chat_summarize_import(f.chat, RAW(ROOM), NULL, 0, NULL, &summary),
                     ERR_NOT_FOUND);
    fixture_close(&f);
}

/* A salvage leaves a deleted message without author or id, which the import's state includes. */
static void add_substitute_for_imported(struct fixture *f, const char *id)
{
    const struct channel_info info = find_channel(f, id);
    struct command command = send_command(id, "", "lost");
    command.author_id = RAW("");
    DONE(f, command);
    command.payload = RAW("");
    command.message_kind = MESSAGE_DELETE;
    command.target_sequence = info.last_sequence + 1;
    DONE(f, command);
    flush(f);

    const struct record_key key = RECORD_KEY(import_state_record, channel_info_life(&info));
    struct buf before = {0};
    struct buf after = {0};
    struct import_state import;
    struct store_meta meta;
    assert_int_equal(chat_find_value(f->chat, &before, &import_state_record, &import, key), 0);
    import.entry_count++;
    record_encode(import_state_record.value.fields, import_state_record.value.field_count, &import,
                  &after);
    chat_get_meta(f->chat, &meta);
    const struct store_value row = {record_key_bytes(&key), buf_bytes(&after), false};
    const struct store_batch rows = {.values = &row, .value_count = 1, .meta = &meta};
    assert_int_equal(f->store->ops->commit(f->store, &rows), 0);
    buf_finish(&before);
    buf_finish(&after);
    fixture_restart(f);
}

static void test_a_salvaged_imported_message_hides_no_unread_one(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, CHANNEL(1, "a", .oldest_ms = 10));
    import_history(&f, "a", 100);
    write_in(&f, "a", 1);
    import_history(&f, "a", 100);
    add_substitute_for_imported(&f, "a");
    (void)assert_unread(&f, "a", 0, 1);
    fixture_close(&f);
}

static void test_time_never_goes_back_or_into_the_future(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, CHANNEL(1, "a", .oldest_ms = 50));
    assert_false(import_one(&f, BATCH("a", LINE("first", 50))).is_late);
    const struct import_result late = import_one(&f, BATCH("a", LINE("late", 40, .parent = "no")));
    assert_true(late.is_late);
    assert_true(late.is_orphan);
    assert_false(import_one(&f, BATCH("a", LINE("future", NOW_MS + 1))).is_late);
    assert_int_equal(time_of(&f, "a", 1), 50);
    assert_int_equal(time_of(&f, "a", 2), 50);
    assert_int_equal(time_of(&f, "a", 3), NOW_MS);
    fixture_close(&f);
}

static void test_newer_messages_refuse_a_channel_until_it_has_history(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, create_command("a", ""));
    NO_EFFECT_OF(&f, BATCH("a", LINE("m", 10)), COMMAND_CHANNEL_NOT_FOUND);
    DONE(&f, CHANNEL(1, "a", .oldest_ms = 10));
    assert_refused(&f, CHANNEL(2, "a", .oldest_ms = 10), COMMAND_NEWER_MESSAGES);
    DONE(&f, send_command("a", "", "today"));
    NO_EFFECT_OF(&f, BATCH("a", LINE("m", 10)), COMMAND_NEWER_MESSAGES);
    assert_refused(&f, CHANNEL(1, "a", .oldest_ms = 10), COMMAND_NEWER_MESSAGES);
    assert_bytes(apply(&f, CHANNEL(1, "b", .oldest_ms = 10)).channel_id, "b");
    NO_EFFECT_OF(&f, BATCH("a", LINE("m", 10)), COMMAND_CHANNEL_NOT_FOUND);
    DONE(&f, BATCH("b", LINE("m", 10)));
    DONE(&f, send_command("b", "", "today"));
    assert_bytes(apply(&f, CHANNEL(1, "a", .oldest_ms = 10)).channel_id, "b");
    assert_true(import_one(&f, BATCH("b", LINE("next", 20))).is_late);
    fixture_close(&f);
}

static void test_a_deleted_public_channel_takes_its_history_again(void **state)
{
    struct fixture f;
    const struct import_id id = import_id_of_message(RAW("m"));
    struct import_lookup lookup;
    uint64_t sequence;
    open_team(&f);
    for (uint64_t round = 0; round < 2; round++) {
        assert_true(apply(&f, CHANNEL(1, "a", .oldest_ms = 10)).created);
        assert_int_equal(chat_begin_import_lookup(f.chat, RAW("a"), 0, &lookup), 0);
        assert_int_equal(chat_find_imported(f.chat, &lookup, &id, &sequence), 0);
        assert_int_equal(sequence, 0);
        assert_int_equal(lookup.earliest_ms, 0);
        assert_int_equal(import_one(&f, BATCH("a", LINE("m", 10))).outcome, IMPORT_STORED);
        assert_int_equal(time_of(&f, "a", 2 * round + 1), 10);
        flush(&f);
        assert_int_equal(chat_begin_import_lookup(f.chat, RAW("a"), 0, &lookup), 0);
        assert_int_equal(chat_find_imported(f.chat, &lookup, &id, &sequence), 0);
        assert_int_equal(sequence, 2 * round + 1);
        assert_int_equal(lookup.earliest_ms, 10);
        DONE(&f, send_command("a", "", "today"));
        DONE(&f, ((struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = RAW("a")}));
    }
    fixture_close(&f);
}

static void test_each_limit_of_a_retention_refuses_a_history_beyond_it(void **state)
{
    const struct store_retention retentions[] = {
        {.max_age_ms = 990}, {.max_messages = 4}, {.max_bytes = 5000}};
    struct fixture f;
    open_team(&f);
    for (size_t i = 0; i < 3; i++) {
        struct command command =
            CHANNEL(1, "a", .oldest_ms = 10, .message_count = 5, .message_bytes = 5000);
        command.has_retention = true;
        command.retention = retentions[i];
        assert_refused(&f, command, COMMAND_RETENTION_TOO_SHORT);
    }
    struct command fitting = CHANNEL(1, "a", .oldest_ms = 10, .message_count = 5);
    fitting.has_retention = true;
    fitting.retention = (struct store_retention){.max_age_ms = 991, .max_messages = 5};
    DONE(&f, fitting);
    assert_int_equal(find_channel(&f, "a").retention.max_messages, 5);
    fixture_close(&f);
}

static void test_purged_messages_stay_away_after_their_ids_are_forgotten(void **state)
{
    struct fixture f;
    open_team(&f);
    struct command command = CHANNEL(1, "a", .oldest_ms = 10);
    command.has_retention = true;
    command.retention.dedupe_window_ms = 5;
    DONE(&f, command);
    DONE(&f, BATCH("a", LINE("purged", 10), LINE("kept", 20)));
    DONE(&f,
         ((struct command){.kind = COMMAND_PURGE_CHANNEL, .channel_id = RAW("a"), .sequence = 1}));
    assert_int_equal(import_one(&f, BATCH("a", LINE("purged", 10))).outcome, IMPORT_EXISTS);
    assert_int_equal(import_one(&f, BATCH("a", LINE("new", 30))).outcome, IMPORT_STORED);
    fixture_close(&f);
}

static void test_a_private_channel_in_use_gains_members_only_as_a_manager_adds_them(void **state)
{
    struct fixture f;
    open_team(&f);
    ACCEPT(&f, person(1, "bob", ACCOUNT_WITH_DISABLED));
    ACCEPT(&f, person(2, "cy", 0));
    ACCEPT(&f, person(3, "di", 0));
    DONE(&f, CHANNEL(1, ROOM, .kind = IMPORT_PRIVATE, .members = LIST("bob\0ann")));
    DONE(&f, BATCH(ROOM, LINE("m", 10)));
    DONE(&f, CHANNEL(1, ROOM2, .kind = IMPORT_PRIVATE, .members = LIST("cy")));
    assert_int_equal(seen_by(&f, "cy").first_sequence, 1);
    assert_int_equal(seen_by(&f, "cy").last_sequence, 1);
    DONE(&f, removal("ann", "cy")); /* only the owner may */

    struct command again =
        CHANNEL(1, ROOM2, .kind = IMPORT_PRIVATE, .members = LIST("ann\0cy\0di\0root"));
    assert_int_equal(apply(&f, again).sequence, 2);
    assert_false(seen_by(&f, "di").is_member);
    assert_int_equal(apply(&f, with(REACH_PRIVATE | REACH_MANAGE, again)).sequence, 1);
    assert_int_equal(seen_by(&f, "di").first_sequence, 3);
    assert_false(seen_by(&f, "cy").is_member);
    assert_false(seen_by(&f, "root").is_member);

    DONE(&f, plain("ann", COMMAND_DELETE_CHANNEL));
    NO_EFFECT_OF(&f, again, COMMAND_OK);
    assert_int_equal(apply(&f, again).channel_id.size, 0);
    fixture_close(&f);
}

static void test_a_source_that_became_private_leaves_its_public_channel(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, CHANNEL(1, "a", .oldest_ms = 10));
    DONE(&f, BATCH("a", LINE("m", 10)));
    assert_bytes(
        apply(&f, CHANNEL(1, ROOM, .kind = IMPORT_PRIVATE, .members = LIST("ann"))).channel_id,
        ROOM);
    assert_bytes(apply(&f, CHANNEL(1, "a", .oldest_ms = 10)).channel_id, ROOM);
    fixture_close(&f);
}

static void test_a_direct_channel_with_any_message_is_refused(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, creation(ROOM, LIST("ann\0root"), CONVERSATION_IS_DIRECT));
    DONE(&f, saying("ann", "hello"));
    assert_refused(
        &f,
        CHANNEL(1, ROOM2, .kind = IMPORT_DIRECT, .members = LIST("ann\0root"), .oldest_ms = 2000),
        COMMAND_NEWER_MESSAGES);
    NO_EFFECT_OF(&f, BATCH(ROOM, LINE("m", 2000)), COMMAND_CHANNEL_NOT_FOUND);
    NO_EFFECT_OF(&f, CHANNEL(1, ROOM2, .kind = IMPORT_DIRECT, .members = LIST("ann\0nobody")),
                 COMMAND_USER_NOT_FOUND);
    DONE(&f, CHANNEL(1, ROOM2, .kind = IMPORT_PRIVATE, .members = LIST("ann\0root")));
    assert_bytes(apply(&f, CHANNEL(1, ROOM3, .kind = IMPORT_DIRECT, .members = LIST("ann\0root")))
                     .channel_id,
                 ROOM2);
    fixture_close(&f);
}

static void fail_on_finding(void *context, const struct finding *finding)
{
    fail_msg("%.*s", (int)finding->text.size, (const char *)finding->text.data);
}

static void test_an_erased_person_stays_out_of_a_direct_channel_after_a_salvage(void **state)
{
    const struct checker_options options = {.report = fail_on_finding};
    struct fixture f;
    struct buf value = {0};
    open_team(&f);
    ACCEPT(&f, disabling("ann", true));
    erasure_change_encode(
        &(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = RAW("ann")}, &value);
    DONE(&f, ((struct command){
                 .kind = COMMAND_ERASURE, .timestamp_ms = NOW_MS, .value = keep(&value)}));
    const struct command_result result =
        apply(&f, CHANNEL(1, ROOM, .kind = IMPORT_DIRECT, .members = LIST("ann\0root")));
    assert_true(result.created);
    assert_int_equal(result.sequence, 1); /* refused members */
    flush(&f);
    assert_int_equal(checker_check(f.store, &options), 0);
    assert_int_equal(checker_repair(f.store, (struct bytes){0}, &options), 0);
    fixture_restart(&f);
    uint8_t ann[ACCOUNT_KEY_BYTES];
    account_subject_key(RAW("ann"), ann);
    assert_int_equal(chat_find_membership(f.chat, ann, RAW(ROOM)), ERR_NOT_FOUND);
    fixture_close(&f);
}

static void test_malformed_commands_are_refused(void **state)
{
    struct fixture f;
    struct line lines[IMPORT_MESSAGES_MAX + 1];
    open_team(&f);
    NO_EFFECT_OF(&f, CHANNEL(1, ROOM, .kind = IMPORT_PUBLIC), COMMAND_REFUSED);
    NO_EFFECT_OF(&f, CHANNEL(1, "a", .kind = IMPORT_PRIVATE, .members = LIST("ann")),
                 COMMAND_REFUSED);
    NO_EFFECT_OF(&f, CHANNEL(1, ROOM, .kind = IMPORT_DIRECT, .members = LIST("root\0ann")),
                 COMMAND_REFUSED);
    DONE(&f, CHANNEL(1, "a", .oldest_ms = 10));
    for (size_t i = 0; i <= IMPORT_MESSAGES_MAX; i++) {
        lines[i] = (struct line)LINE("m", 10);
    }
    NO_EFFECT_OF(&f, batch("a", lines, IMPORT_MESSAGES_MAX + 1), COMMAND_REFUSED);
    NO_EFFECT_OF(&f, BATCH("a", LINE("m", 0)), COMMAND_REFUSED);
    NO_EFFECT_OF(&f, BATCH("a", LINE("m", 10, .reactions = LIST("ann"))), COMMAND_REFUSED);
    fixture_close(&f);
}

static const struct store_ops *plain_ops;

/* The memory store does without memory badly: it is spared. */
static int spared_read_begin(struct store *store, struct store_read **out)
{
    const long kept = countdown;
    countdown = -1;
    int rc = plain_ops->read_begin(store, out);
    countdown = kept;
    return rc;
}

/* Fails each allocation of the command in turn, until it needs no more. */
static void apply_short_of_memory(struct fixture *f, struct command command)
{
    struct command_result result;
    buf_reset(&f->encoded);
    command_encode(&command, &f->encoded);
    for (int rc = ERR_NOMEM, allowed = 0; rc != 0; allowed++) {
        chat_apply_begin(f->chat);
        countdown = allowed;
        rc = chat_apply(f->chat, next_index(f), 1, buf_bytes(&f->encoded), &result);
        countdown = -1;
        chat_apply_end(f->chat);
        assert_true(rc == 0 || rc == ERR_NOMEM);
    }
}

static void test_a_command_without_memory_leaves_nothing_behind(void **state)
{
    struct store_meta metas[2];
    for (size_t is_short = 0; is_short < 2; is_short++) {
        struct fixture f;
        open_team(&f);
        struct store_ops spared = *(plain_ops = f.store->ops);
        spared.read_begin = spared_read_begin;
        f.store->ops = &spared;
        flush(&f);
        fixture_restart(&f);
        for (size_t i = 0; i < 3; i++) {
            const struct command command =
                i == 0   ? CHANNEL(1, "a", .members = LIST("ann\0root"), .topic = RAW("t"))
                : i == 1 ? CHANNEL(2, ROOM, .kind = IMPORT_PRIVATE, .members = LIST("ann"))
                         : BATCH("a", LINE("m", 10, .reactions = LIST("ann\0+")),
                                 LINE("r", 20, .parent = "m", .flags = IMPORT_PINNED));
            if (is_short) {
                apply_short_of_memory(&f, command);
            } else {
                DONE(&f, command);
            }
        }
        chat_get_meta(f.chat, &metas[is_short]);
        fixture_close(&f);
    }
    assert_int_equal(metas[1].message_count, 3);
    assert_int_equal(metas[0].result_hash, metas[1].result_hash);
    assert_int_equal(metas[0].content_hash, metas[1].content_hash);
}

static void test_a_repeated_import_approves_a_name_from_before_format_12(void **state)
{
    struct fixture f;
    struct channel_info info;
    struct name_approval approval;
    open_team(&f);
    DONE(&f, CHANNEL(1, "old", 0));
    assert_int_equal(chat_find_channel(f.chat, RAW("old"), &info), 0);
    const uint64_t life = channel_info_life(&info);
    DONE(&f, ((struct command){.kind = COMMAND_FINALIZE_12, .value = {"\14", 1}}));
    assert_int_equal(CHAT_FIND(f.chat, NULL, &approval, name_approval_record, life), ERR_NOT_FOUND);
    DONE(&f, CHANNEL(1, "old", 0));
    assert_int_equal(CHAT_FIND(f.chat, NULL, &approval, name_approval_record, life), 0);
    assert_true(approval.is_for_all);
    fixture_close(&f);
}

static bool is_migrating(struct fixture *f)
{
    struct chat_reader reader;
    assert_int_equal(chat_find_reader(f->chat, RAW("ann"), true, &reader), 0);
    return reader.is_migrating;
}

static void test_an_import_finishes_the_migration_of_joins_from_format_14(void **state)
{
    struct fixture f;
    open_team(&f);
    DONE(&f, CHANNEL(1, "a", .members = LIST("ann")));
    assert_true(is_migrating(&f));
    DONE(&f, ((struct command){.kind = COMMAND_FINALIZE_14, .value = {"\16", 1}}));
    DONE(&f, CHANNEL(2, "b", .members = LIST("ann")));
    assert_false(is_migrating(&f));
    fixture_close(&f);
}

/* Imports at least so many bytes of new messages. */
static void import_bytes(struct fixture *f, size_t bytes)
{
    char key[1000];
    for (size_t done = 0; done < bytes; done += sizeof(key)) {
        (void)snprintf(key, sizeof(key), "%0999llu", (unsigned long long)chat_applied(f->chat));
        assert_int_equal(import_one(f, BATCH("old", LINE(key, 1000))).outcome, IMPORT_STORED);
    }
}

static bool flushes_at(struct fixture *f, uint64_t ages)
{
    assert_int_equal(chat_flush(f->chat, CHAT_FLUSH_IF_DUE, ages * CHAT_GENERATION_AGE_NS), 0);
    return chat_durable_applied(f->chat) == chat_applied(f->chat);
}

static void test_a_large_import_is_flushed_when_it_pauses_or_fills_a_generation(void **state)
{
    struct fixture f;
    fixture_open(&f);
    DONE(&f, CHANNEL(1, "old", 0));
    import_bytes(&f, 1);
    assert_false(flushes_at(&f, 1));
    import_bytes(&f, 1);
    assert_true(flushes_at(&f, 2));

    for (uint64_t ages = 3; ages < 6; ages++) {
        import_bytes(&f, CHAT_GENERATION_BYTES);
        assert_false(flushes_at(&f, ages));
    }
    assert_true(flushes_at(&f, 6));

    import_bytes(&f, CHAT_GENERATION_BYTES_MAX);
    assert_true(flushes_at(&f, 6));
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_source_keeps_its_account_and_a_taken_id_gets_a_number),
        cmocka_unit_test(test_a_repeated_batch_adds_only_what_is_missing),
        cmocka_unit_test(test_an_unread_count_does_not_read_imported_history),
        cmocka_unit_test(test_messages_before_and_among_imported_ones_are_unread),
        cmocka_unit_test(test_a_channel_made_private_skips_its_history_and_takes_no_more),
        cmocka_unit_test(test_a_salvaged_imported_message_hides_no_unread_one),
        cmocka_unit_test(test_time_never_goes_back_or_into_the_future),
        cmocka_unit_test(test_newer_messages_refuse_a_channel_until_it_has_history),
        cmocka_unit_test(test_a_deleted_public_channel_takes_its_history_again),
        cmocka_unit_test(test_each_limit_of_a_retention_refuses_a_history_beyond_it),
        cmocka_unit_test(test_purged_messages_stay_away_after_their_ids_are_forgotten),
        cmocka_unit_test(test_a_private_channel_in_use_gains_members_only_as_a_manager_adds_them),
        cmocka_unit_test(test_a_source_that_became_private_leaves_its_public_channel),
        cmocka_unit_test(test_a_direct_channel_with_any_message_is_refused),
        cmocka_unit_test(test_an_erased_person_stays_out_of_a_direct_channel_after_a_salvage),
        cmocka_unit_test(test_a_repeated_import_approves_a_name_from_before_format_12),
        cmocka_unit_test(test_an_import_finishes_the_migration_of_joins_from_format_14),
        cmocka_unit_test(test_a_large_import_is_flushed_when_it_pauses_or_fills_a_generation),
        cmocka_unit_test(test_malformed_commands_are_refused),
        cmocka_unit_test(test_a_command_without_memory_leaves_nothing_behind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
