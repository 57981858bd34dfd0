/* Webhooks in the state machine. */
#include "unit/chat/private_fixture.h"

#include "base/hex.h"
#include "chat/hooks/hook_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#define RAW(text) ((struct bytes){text, sizeof(text) - 1})

struct id {
    uint8_t bytes[HOOK_SECRET_BYTES]; /* also the hook's secret */
};

static struct id id_of(unsigned number)
{
    return (struct id){{(uint8_t)(number >> 8), (uint8_t)number}};
}

static struct command_result change(struct fixture *f, const char *sender, const char *channel,
                                    struct hook_change what, struct bytes payload)
{
    struct buf value = {0};
    hook_change_encode(&what, &value);
    struct command command = by(sender, COMMAND_HOOK, payload);
    command.value = buf_bytes(&value);
    command.channel_id = bytes_of_text(channel);
    const struct command_result result = apply(f, command);
    buf_finish(&value);
    return result;
}

static enum command_outcome create(struct fixture *f, const char *sender, const char *channel,
                                   unsigned number, enum hook_kind kind)
{
    const struct id id = id_of(number);
    struct buf data = {0};
    RECORD_ENCODE(
        hook_record,
        (&(struct hook){.kind = kind, .name = RAW("ci"), .secret = {id.bytes, HOOK_SECRET_BYTES}}),
        &data);
    const struct hook_change what = {HOOK_CREATE, {id.bytes, HOOK_ID_BYTES}, buf_bytes(&data)};
    enum command_outcome outcome = change(f, sender, channel, what, RAW("")).outcome;
    buf_finish(&data);
    return outcome;
}

static struct command_result act(struct fixture *f, const char *channel,
                                 enum hook_operation operation, unsigned number, const char *key)
{
    const struct id id = id_of(number);
    return change(f, "ann", channel,
                  (struct hook_change){operation, {id.bytes, HOOK_ID_BYTES}, bytes_of_text(key)},
                  RAW("built"));
}

static void report(struct fixture *f, unsigned number, uint64_t sequence, bool is_ended)
{
    const struct id id = id_of(number);
    struct buf list = {0};
    hook_reports_add(&list, &(struct hook_report){id.bytes, is_ended, {sequence, RAW("503")}});
    const struct hook_change what = {.operation = HOOK_PROGRESS};
    assert_int_equal(change(f, "", "", what, buf_bytes(&list)).outcome, COMMAND_OK);
    buf_finish(&list);
}

static uint64_t position_of(struct fixture *f, unsigned number)
{
    struct buf memory = {0};
    struct hook_position position;
    assert_int_equal(chat_find_hook_position(f->chat, id_of(number).bytes, &memory, &position), 0);
    buf_finish(&memory);
    return position.sequence;
}

static size_t count_rows(struct fixture *f)
{
    return count_records(f, "hh") + count_records(f, "hp") + count_records(f, "hc") +
           count_records(f, "ch");
}

static int open_chat(void **state)
{
    static struct fixture fixture;
    fixture_open(&fixture);
    DONE(&fixture, create_command("c", ""));
    *state = &fixture;
    return 0;
}

static int close_chat(void **state)
{
    fixture_close(*state);
    return 0;
}

static void test_a_post_is_a_labelled_message_that_nobody_edits_under_its_name(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(create(f, "ann", "c", 1, HOOK_INCOMING), COMMAND_OK);
    assert_int_equal(act(f, "c", HOOK_POST, 1, "key").sequence, 1);
    assert_true(act(f, "c", HOOK_POST, 1, "key").deduplicated);
    struct command imitation = saying("hook:ci", "built");
    struct command edit = about("hook:ci", MESSAGE_EDIT, 1);
    imitation.channel_id = edit.channel_id = RAW("c");
    DONE(f, imitation);
    assert_int_equal(apply(f, edit).outcome, COMMAND_NOT_AUTHOR);
    flush(f);
    fixture_restart(f);
    assert_true(chat_has_hooks(f->chat));
    struct message_page *page = read_page(f, "c", 0, 2);
    assert_bytes(message_author_id(page->messages[0]), "hook:ci");
    assert_bytes(message_payload(page->messages[0]), "built");
    assert_true(page->messages[0]->is_from_hook);
    assert_false(page->messages[1]->is_from_hook);
    page_unref(page);
}

static void test_only_a_living_incoming_hook_posts_and_only_in_its_channel(void **state)
{
    struct fixture *f = *state;
    DONE(f, create_command("d", ""));
    assert_int_equal(create(f, "ann", "c", 1, HOOK_INCOMING), COMMAND_OK);
    assert_int_equal(create(f, "ann", "c", 2, HOOK_JSON), COMMAND_OK);
    assert_int_equal(act(f, "d", HOOK_POST, 1, "").outcome, COMMAND_HOOK_NOT_FOUND);
    assert_int_equal(act(f, "d", HOOK_DELETE, 1, "").outcome, COMMAND_HOOK_NOT_FOUND);
    assert_int_equal(act(f, "c", HOOK_POST, 2, "").outcome, COMMAND_HOOK_NOT_FOUND);
    assert_int_equal(act(f, "c", HOOK_DELETE, 1, "").outcome, COMMAND_OK);
    assert_int_equal(act(f, "c", HOOK_POST, 1, "").outcome, COMMAND_HOOK_NOT_FOUND);
    assert_int_equal(act(f, "c", HOOK_DELETE, 2, "").outcome, COMMAND_OK);
    assert_int_equal(count_rows(f), 0);
}

static void test_hooks_of_a_private_channel_are_its_owners(void **state)
{
    struct fixture *f = *state;
    DONE(f, creation(ROOM, LIST("ann\0bob"), 0));
    assert_int_equal(create(f, "eve", ROOM, 1, HOOK_INCOMING), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(create(f, "bob", ROOM, 1, HOOK_INCOMING), COMMAND_FORBIDDEN);
    assert_int_equal(create(f, "ann", ROOM, 1, HOOK_INCOMING), COMMAND_OK);
    assert_int_equal(act(f, ROOM, HOOK_POST, 1, "").outcome, COMMAND_OK);
    DONE(f, handover("ann", "bob"));
    assert_int_equal(act(f, ROOM, HOOK_POST, 1, "").outcome, COMMAND_FORBIDDEN);
    DONE(f, removal("ann", "ann"));
    DONE(f, removal("bob", "bob"));
    assert_int_equal(count_rows(f), 0);
}

static void test_a_position_starts_at_the_end_and_never_goes_back(void **state)
{
    struct fixture *f = *state;
    send_many(f, "c", 0, 3);
    assert_int_equal(create(f, "ann", "c", 1, HOOK_SLACK), COMMAND_OK);
    assert_int_equal(chat_hooks_index(f->chat), chat_applied(f->chat));
    send_many(f, "c", 3, 3);
    assert_int_equal(create(f, "ann", "c", 1, HOOK_SLACK), COMMAND_OK);
    assert_int_equal(position_of(f, 1), 3);
    report(f, 1, 5, false);
    report(f, 1, 4, false);
    assert_int_equal(position_of(f, 1), 5);
    report(f, 1, 5, true);
    report(f, 1, 6, false);
    assert_int_equal(count_rows(f), 0);
}

static void test_a_channel_has_a_limited_sorted_list_and_takes_it_along(void **state)
{
    struct fixture *f = *state;
    for (unsigned i = 0; i < HOOKS_OF_CHANNEL_MAX; i++) {
        assert_int_equal(create(f, "ann", "c", i * 7 % HOOKS_OF_CHANNEL_MAX,
                                i % 2 == 0 ? HOOK_INCOMING : HOOK_JSON),
                         COMMAND_OK);
    }
    assert_int_equal(create(f, "ann", "c", HOOKS_OF_CHANNEL_MAX, HOOK_JSON),
                     COMMAND_TOO_MANY_HOOKS);
    flush(f);
    struct buf ids = {0};
    const struct channel_info channel = find_channel(f, "c");
    assert_int_equal(chat_list_hooks(f->chat, &channel, &ids), 0);
    for (unsigned i = 0; i < HOOKS_OF_CHANNEL_MAX; i++) {
        assert_memory_equal(ids.data + (size_t)i * HOOK_ID_BYTES, id_of(i).bytes, HOOK_ID_BYTES);
    }
    buf_reset(&ids);
    assert_int_equal(chat_list_outgoing_hooks(f->chat, &ids), 0);
    assert_int_equal(ids.size / HOOK_ID_BYTES, HOOKS_OF_CHANNEL_MAX / 2);
    buf_finish(&ids);
    DONE(f, ((struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = RAW("c")}));
    assert_int_equal(count_rows(f), 0);
}

#define ZEROS "\0\0\0\0\0\0\0\0"
#define ID "0123456789abcdef"

/* Once released they never change. */
static void test_the_bytes_of_format_8(void **state)
{
    (void)state;
    struct buf value = {0}, encoded = {0};
    hook_change_encode(&(struct hook_change){HOOK_POST, RAW(ID), RAW("k")}, &value);
    command_encode(&(struct command){.kind = COMMAND_HOOK,
                                     .value = buf_bytes(&value),
                                     .channel_id = RAW("c"),
                                     .payload = RAW("xy")},
                   &encoded);
    assert_true(bytes_equal(buf_bytes(&encoded),
                            RAW("\x08\x22" ZEROS "\x14\0\0\0\x03\x10" ID
                                "\x01k\x01\0\0\0c\x02\0\0\0xy" ZEROS ZEROS ZEROS ZEROS)));
    buf_reset(&encoded);
    RECORD_ENCODE(hook_record,
                  (&(struct hook){HOOK_JSON, RAW("n"), RAW(ID ID), RAW("u"), RAW("o"), RAW("s"),
                                  RAW("r\0"), 1, RAW("h"), 9, 0, 0}),
                  &encoded);
    assert_true(bytes_equal(buf_bytes(&encoded),
                            RAW("\x02\x01n\x20" ID ID "\x01u\x01o\x01s\x02r\0\x01\x01h\x09")));
    buf_finish(&value);
    buf_finish(&encoded);
}

/* The adoption is of format 10 too, but has no sender_id. */
static void test_a_post_has_format_10_only_with_its_mentions(void **state)
{
    (void)state;
    const struct command post = {
        .kind = COMMAND_HOOK, .value = RAW("v"), .channel_id = RAW("c"), .payload = RAW("@ann")};
    struct command commands[] = {post, post, post};
    struct buf encoded[3] = {0};
    commands[1].mentions = RAW("\x03"
                               "ann\0");
    commands[2].minds_leavers = true;
    for (size_t i = 0; i < 3; i++) {
        struct command decoded;
        command_encode(&commands[i], &encoded[i]);
        assert_int_equal(command_format(buf_bytes(&encoded[i])), i == 0 ? 8 : 10);
        assert_int_equal(command_decode(buf_bytes(&encoded[i]), &decoded), 0);
        assert_true(bytes_equal(decoded.mentions, commands[i].mentions));
        assert_true(bytes_equal(decoded.payload, post.payload));
    }
    assert_true(command_is_same(buf_bytes(&encoded[0]), buf_bytes(&encoded[1])));
    for (size_t i = 0; i < 3; i++) {
        buf_finish(&encoded[i]);
    }
}

/* ---- global hooks ---- */

static enum command_outcome change_global(struct fixture *f, unsigned number, const char *creator,
                                          struct global_hook_change what)
{
    const struct id id = id_of(number);
    char text[2 * HOOK_ID_BYTES + 1];
    SCOPED(buf) hook = {}, encoded = {};
    struct command command;
    hex_write(id.bytes, HOOK_ID_BYTES, text);
    RECORD_ENCODE(hook_record,
                  (&(struct hook){.kind = HOOK_JSON,
                                  .name = RAW("all"),
                                  .secret = {id.bytes, HOOK_SECRET_BYTES},
                                  .creator = bytes_of_text(creator)}),
                  &hook);
    what.hook_id = bytes_of_text(text);
    what.hook = buf_bytes(&hook);
    global_hook_append_command(&what, (struct command){.timestamp_ms = NOW_MS}, &encoded);
    assert_int_equal(command_format(buf_bytes(&encoded)), COMMAND_END_USERS_FORMAT);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    return apply(f, command).outcome;
}

static enum command_outcome act_on_global(struct fixture *f, enum global_hook_operation operation,
                                          unsigned number, const char *creator, const char *former)
{
    return change_global(f, number, creator,
                         (struct global_hook_change){.operation = operation,
                                                     .former_creator = bytes_of_text(former)});
}

/* Returns the position afterwards. */
static uint64_t report_global(struct fixture *f, unsigned number, uint64_t life, uint64_t sequence)
{
    const struct id id = id_of(number);
    SCOPED(buf) list = {};
    struct global_position position;
    global_reports_add(&list, &(struct global_report){id.bytes, life, sequence});
    const struct global_hook_change what = {.operation = GLOBAL_HOOK_PROGRESS,
                                            .positions = buf_bytes(&list)};
    assert_int_equal(change_global(f, 0, "", what), COMMAND_OK);
    assert_int_equal(CHAT_READ(f->chat, NULL, &position, global_position_record, life, id.bytes),
                     0);
    return position.sequence;
}

static void test_global_hooks_are_limited_and_change_only_as_the_leader_has_checked(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_CREATE, 0, "", ""), COMMAND_REFUSED);
    for (unsigned i = 0; i <= GLOBAL_HOOKS_MAX; i++) {
        assert_int_equal(act_on_global(f, GLOBAL_HOOK_CREATE, i, "ann", ""),
                         i < GLOBAL_HOOKS_MAX ? COMMAND_OK : COMMAND_TOO_MANY_HOOKS);
    }
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_CREATE, 0, "ann", ""), COMMAND_OK);
    assert_int_equal(act(f, "c", HOOK_DELETE, 0, "").outcome, COMMAND_HOOK_NOT_FOUND);
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_ADOPT, 0, "bob", "ann"), COMMAND_OK);
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_ADOPT, 0, "eve", "ann"), COMMAND_HOOK_NOT_PAUSED);
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_DELETE, 0, "", "ann"), COMMAND_HOOK_NOT_FOUND);
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_DELETE, 0, "", "bob"), COMMAND_OK);
    assert_int_equal(create(f, "ann", "c", 99, HOOK_JSON), COMMAND_OK);
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_DELETE, 99, "", ""), COMMAND_HOOK_NOT_FOUND);
    assert_int_equal(count_records(f, "hh"), GLOBAL_HOOKS_MAX);
}

static void test_the_sweep_removes_only_a_removed_hooks_positions(void **state)
{
    struct fixture *f = *state;
    const size_t channel_count = GLOBAL_SWEEP_LOOKS_MAX / 2 + 1;
    uint64_t life = 0;
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_CREATE, 1, "ann", ""), COMMAND_OK);
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_CREATE, 2, "ann", ""), COMMAND_OK);
    for (size_t i = 0; i < channel_count; i++) {
        char id[PRIVATE_ID_BYTES + 1];
        (void)snprintf(id, sizeof(id), "pv%032zx", i);
        DONE(f, creation(id, RAW("ann\0"), 0));
        life = chat_applied(f->chat);
        assert_int_equal(report_global(f, 1, life, 5) + report_global(f, 2, life, 7), 12);
    }
    assert_int_equal(report_global(f, 2, life, 6), 7);
    assert_int_equal(report_global(f, 2, life + 1, 6), 0); /* no channel has that life */
    assert_int_equal(report_global(f, 3, life, 6), 0);
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_DELETE, 1, "", "ann"), COMMAND_OK);
    for (size_t step = 0; step < 2; step++) {
        assert_int_equal(count_records(f, "hw"), 1);
        assert_int_equal(act_on_global(f, GLOBAL_HOOK_SWEEP, 0, "", ""), COMMAND_OK);
    }
    assert_int_equal(count_records(f, "hw"), 0);
    assert_int_equal(count_records(f, "hg"), channel_count);
    assert_int_equal(report_global(f, 2, life, 0), 7);
}

static void test_beyond_the_limit_the_oldest_periods_belong_to_nobody(void **state)
{
    static const char *const owners[] = {"ann", "bob"};
    static const uint8_t nobody[ACCOUNT_KEY_BYTES];
    struct fixture *f = *state;
    uint64_t sequences[PAST_PERIODS_MAX + 1];
    DONE(f, creation(ROOM, RAW("ann\0bob\0"), 0));
    assert_int_equal(act_on_global(f, GLOBAL_HOOK_CREATE, 1, "ann", ""), COMMAND_OK);
    for (size_t i = 0; i <= PAST_PERIODS_MAX; i++) {
        sequences[i] = apply(f, saying("ann", "hello")).sequence;
        DONE(f, handover(owners[i % 2], owners[(i + 1) % 2]));
    }
    const struct channel_info channel = seen_by(f, "ann");
    for (size_t i = 0; i <= PAST_PERIODS_MAX; i++) {
        struct period period;
        assert_int_equal(chat_find_period(f->chat, &channel, sequences[i], &period), 0);
        const struct bytes owner = {period.owner, ACCOUNT_KEY_BYTES};
        assert_true(i < 2 ? bytes_equal(owner, (struct bytes){nobody, sizeof(nobody)})
                          : is_key_of(owner, owners[i % 2]));
    }
}

#define WITH_CHAT(test) cmocka_unit_test_setup_teardown(test, open_chat, close_chat)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_CHAT(test_a_post_is_a_labelled_message_that_nobody_edits_under_its_name),
        WITH_CHAT(test_only_a_living_incoming_hook_posts_and_only_in_its_channel),
        WITH_CHAT(test_hooks_of_a_private_channel_are_its_owners),
        WITH_CHAT(test_a_position_starts_at_the_end_and_never_goes_back),
        WITH_CHAT(test_a_channel_has_a_limited_sorted_list_and_takes_it_along),
        WITH_CHAT(test_global_hooks_are_limited_and_change_only_as_the_leader_has_checked),
        WITH_CHAT(test_the_sweep_removes_only_a_removed_hooks_positions),
        WITH_CHAT(test_beyond_the_limit_the_oldest_periods_belong_to_nobody),
        cmocka_unit_test(test_the_bytes_of_format_8),
        cmocka_unit_test(test_a_post_has_format_10_only_with_its_mentions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
