/* The erasure of an account, and the rules for owners who are disabled. */
#include "unit/chat/private_fixture.h"

#include "chat/attention/attention.h"
#include "chat/attention/join_change.h"
#include "chat/cluster/finalize.h"
#include "chat/people/erasure_walk.h"

#define RAW(text) ((struct bytes){text, sizeof(text) - 1})

/* The value is in memory that the next call reuses. */
static struct command erasure_command(struct erasure_change change)
{
    static uint8_t memory[ERASURE_CHANGE_BYTES_MAX];
    struct buf value = {0};
    change.user_id = RAW("ann");
    erasure_change_encode(&change, &value);
    memcpy(memory, value.data, value.size);
    const struct command command = {.kind = COMMAND_ERASURE, .value = {memory, value.size}};
    buf_finish(&value);
    return command;
}

static struct command beginning(bool has_messages)
{
    return erasure_command(
        (struct erasure_change){.operation = ERASURE_BEGIN, .has_messages = has_messages});
}

static struct command in_town(struct command command)
{
    command.channel_id = RAW("town");
    command.reach = 0;
    command.is_moderator = command.message_kind == MESSAGE_EDIT;
    return command;
}

static void open_town(struct fixture *f)
{
    open_team(f);
    DONE(f, create_command("town", ""));
}

/* Plays the leader, and applies each command twice. Returns false at the end. */
static bool take_step(struct fixture *f, struct erasure_walk *walk, size_t *command_count)
{
    struct buf encoded = {0};
    struct command command;
    int rc = erasure_walk_step(f->chat, walk, &encoded);
    assert_true(rc == 0 || rc == ERR_NOT_FOUND);
    if (encoded.size > 0) {
        assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
        DONE(f, command);
        (void)apply(f, command);
        ++*command_count;
    }
    buf_finish(&encoded);
    return rc == 0;
}

static void finish_erasure(struct fixture *f)
{
    struct erasure_walk walk = {0};
    size_t command_count = 0;
    while (take_step(f, &walk, &command_count)) {
    }
}

/* Counts the messages of this kind that have a payload, or all of its deletions. */
static size_t count_in_town(struct fixture *f, const char *author, enum message_kind kind)
{
    size_t count = 0;
    for (uint64_t after = 0; after < find_channel(f, "town").last_sequence;) {
        struct message_page *page = read_page(f, "town", after, 1000);
        for (size_t i = 0; i < page->count; i++) {
            const struct message *message = page->messages[i];
            count += message->kind == kind &&
                     (message->payload_size > 0 || kind == MESSAGE_DELETE) &&
                     bytes_equal(message_author_id(message), bytes_of_text(author));
        }
        after = page->last_sequence;
        page_unref(page);
    }
    return count;
}

static void test_a_new_leader_goes_on_where_the_record_is(void **state)
{
    struct fixture f;
    struct erasure_walk walk = {0};
    size_t command_count = 0;
    (void)state;
    open_town(&f);
    for (size_t i = 0; i < 1000; i++) {
        DONE(&f, in_town(saying(i % 10 == 9 ? "root" : "ann", "text")));
    }
    ACCEPT(&f, disabling("ann", true));
    DONE(&f, beginning(true));
    while (command_count < 3) {
        assert_true(take_step(&f, &walk, &command_count));
    }
    assert_int_equal(count_in_town(&f, "ann", MESSAGE_PLAIN), 900 - 3 * ERASURE_STEP_ITEMS);
    NO_EFFECT_OF(&f, beginning(true), COMMAND_OK);
    NO_EFFECT_OF(&f, beginning(false), COMMAND_OK);
    flush(&f);
    fixture_restart(&f);
    finish_erasure(&f);
    flush(&f);
    assert_int_equal(count_in_town(&f, "ann", MESSAGE_PLAIN), 0);
    assert_int_equal(count_in_town(&f, "root", MESSAGE_PLAIN), 100);
    assert_in_range(count_in_town(&f, "ann", MESSAGE_DELETE), 1, ERASURE_ANNOUNCED_MESSAGES);
    assert_int_equal(count_records(&f, "ze"), 0);
    fixture_close(&f);
}

static void test_a_step_ends_early_after_messages_with_many_edits(void **state)
{
    enum { MESSAGES = 4, EDITS = 300 };
    struct fixture f;
    (void)state;
    open_town(&f);
    for (size_t i = 0; i < MESSAGES; i++) {
        DONE(&f, in_town(saying("ann", "text")));
    }
    for (size_t i = 0; i < (size_t)MESSAGES * EDITS; i++) {
        DONE(&f, in_town(about("root", MESSAGE_EDIT, 1 + i % MESSAGES)));
    }
    ACCEPT(&f, disabling("ann", true));
    const uint64_t round = next_index(&f);
    DONE(&f, beginning(true));
    uint8_t sequences[MESSAGES][sizeof(uint64_t)];
    for (size_t i = 0; i < MESSAGES; i++) {
        store_u64(sequences[i], i + 1);
    }
    DONE(&f, erasure_command((struct erasure_change){.operation = ERASURE_MESSAGES,
                                                     .round = round,
                                                     .channel_id = RAW("town"),
                                                     .sequence = 2000,
                                                     .items = {sequences, sizeof(sequences)}}));
    assert_int_equal(count_in_town(&f, "ann", MESSAGE_PLAIN), MESSAGES - 1);
    finish_erasure(&f);
    assert_int_equal(count_in_town(&f, "ann", MESSAGE_PLAIN), 0);
    assert_int_equal(count_in_town(&f, "root", MESSAGE_EDIT), 0);
    fixture_close(&f);
}

static void test_a_step_erases_only_what_was_asked_for(void **state)
{
    struct fixture f;
    uint8_t sequences[2][sizeof(uint64_t)];
    (void)state;
    open_town(&f);
    DONE(&f, in_town(saying("root", "kept")));
    DONE(&f, in_town(saying("ann", "hers")));
    store_u64(sequences[0], 1);
    store_u64(sequences[1], 2);
    struct erasure_change step = {.operation = ERASURE_MESSAGES,
                                  .channel_id = RAW("town"),
                                  .items = {sequences, sizeof(sequences)}};
    NO_EFFECT_OF(&f, beginning(true), COMMAND_USER_ENABLED);
    NO_EFFECT_OF(&f, erasure_command(step), COMMAND_OK);
    ACCEPT(&f, disabling("ann", true));
    step.round = next_index(&f);
    DONE(&f, beginning(false));
    NO_EFFECT_OF(&f, erasure_command(step), COMMAND_OK);
    const uint64_t round = next_index(&f);
    DONE(&f, beginning(true));
    NO_EFFECT_OF(&f, erasure_command(step), COMMAND_OK);
    assert_int_equal(count_in_town(&f, "ann", MESSAGE_PLAIN), 1);
    step.round = round;
    DONE(&f, erasure_command(step));
    assert_int_equal(count_in_town(&f, "ann", MESSAGE_PLAIN), 0);
    assert_int_equal(count_in_town(&f, "root", MESSAGE_PLAIN), 1);
    step.items.size--;
    NO_EFFECT_OF(&f, erasure_command(step), COMMAND_REFUSED);
    fixture_close(&f);
}

static void test_what_is_about_a_trimmed_message_is_erased_too(void **state)
{
    struct fixture f;
    (void)state;
    open_town(&f);
    DONE(&f, in_town(saying("ann", "text")));
    DONE(&f, in_town(about("ann", MESSAGE_EDIT, 1)));
    DONE(&f, in_town(about("ann", MESSAGE_REACTION, 1)));
    DONE(&f, ((struct command){
                 .kind = COMMAND_PURGE_CHANNEL, .channel_id = RAW("town"), .sequence = 1}));
    ACCEPT(&f, disabling("ann", true));
    DONE(&f, beginning(true));
    finish_erasure(&f);
    struct message_page *page = read_page(&f, "town", 1, 2);
    assert_true(page->messages[0]->is_deleted);
    assert_true(page->messages[1]->is_deleted);
    page_unref(page);
    fixture_close(&f);
}

static bool is_owner(struct fixture *f, const char *person)
{
    const struct channel_info channel = seen_by(f, NULL);
    struct buf memory = {0};
    struct conversation conversation;
    assert_int_equal(chat_find_conversation(f->chat, &channel, &memory), 0);
    assert_int_equal(RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation), 0);
    bool is_so = is_key_of(conversation.owner, person);
    buf_finish(&memory);
    return is_so;
}

static struct command minding(struct command command)
{
    command.minds_leavers = true;
    return command;
}

static void test_commands_of_earlier_releases_keep_their_meaning_for_owners(void **state)
{
    struct fixture f;
    (void)state;
    open_team(&f);
    DONE(&f, creation(ROOM, RAW("root\0ann\0bob\0cem\0"), 0));
    ACCEPT(&f, disabling("ann", true));
    NO_EFFECT_OF(&f, minding(handover("root", "ann")), COMMAND_MEMBER_DISABLED);
    DONE(&f, removal("root", "root"));
    assert_true(is_owner(&f, "ann"));
    NO_EFFECT_OF(&f, handover("bob", "bob"), COMMAND_FORBIDDEN);
    DONE(&f, minding(handover("bob", "bob")));
    DONE(&f, minding(removal("bob", "bob")));
    assert_true(is_owner(&f, "cem"));
    DONE(&f, minding(removal("cem", "cem")));
    assert_true(is_owner(&f, "ann"));
    fixture_close(&f);
}

/* Others name her: a bridge, or a member on a node without accounts. */
static void assert_ann_is_added(bool is_format_12, enum command_outcome outcome)
{
    struct fixture f;
    struct buf encoded = {0};
    struct command command;
    open_town(&f);
    DONE(&f, creation(ROOM, LIST("root"), 0));
    ACCEPT(&f, disabling("ann", true));
    DONE(&f, beginning(false));
    if (is_format_12) {
        finalize_encode_command(COMMAND_RESTRICTIONS_FORMAT, &encoded);
        assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
        DONE(&f, command);
    }
    command = in_town(plain("root", COMMAND_ATTEND));
    command.operation = ATTENTION_JOIN;
    command.author_id = RAW("ann");
    assert_int_equal(apply(&f, command).outcome, outcome);
    assert_int_equal(apply(&f, adding("root", LIST("ann"))).outcome, outcome);
    buf_reset(&encoded);
    join_change_encode(&(struct join_change){JOINS_ADD, 0, RAW("town"), LIST("ann")}, &encoded);
    command = (struct command){.kind = COMMAND_CHANGE_JOINS, .value = buf_bytes(&encoded)};
    assert_int_equal(apply(&f, command).outcome, outcome);
    buf_finish(&encoded);
    fixture_close(&f);
}

static void test_from_format_12_on_nobody_puts_an_erased_account_into_a_channel(void **state)
{
    assert_ann_is_added(false, COMMAND_OK);
    assert_ann_is_added(true, COMMAND_USER_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_new_leader_goes_on_where_the_record_is),
        cmocka_unit_test(test_a_step_ends_early_after_messages_with_many_edits),
        cmocka_unit_test(test_a_step_erases_only_what_was_asked_for),
        cmocka_unit_test(test_what_is_about_a_trimmed_message_is_erased_too),
        cmocka_unit_test(test_commands_of_earlier_releases_keep_their_meaning_for_owners),
        cmocka_unit_test(test_from_format_12_on_nobody_puts_an_erased_account_into_a_channel),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
