/* Leases, positions and removed reactions in the state machine. */
#include "unit/chat/account_fixture.h"
#include "unit/chat/private_fixture.h"

#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "chat/slack/members.h"
#include "chat/slack/slack.h"
#include "chat/slack/stale_reactions.h"

#define BOT "ship"
#define FIRST 11 /* holders */
#define SECOND 13

static enum command_outcome run_list(struct fixture *f, struct bytes list, uint64_t time_ms)
{
    const struct command_result result = apply(
        f,
        (struct command){.kind = COMMAND_SLACK, .value = list, .timestamp_ms = (int64_t)time_ms});
    assert_true(result.outcome != COMMAND_OK || result.sequence == chat_applied(f->chat));
    return result.outcome;
}

static enum command_outcome run(struct fixture *f, struct slack_item item, uint64_t time_ms)
{
    struct buf list = {0};
    slack_items_add(&list, &item);
    const enum command_outcome outcome = run_list(f, buf_bytes(&list), time_ms);
    buf_finish(&list);
    return outcome;
}

#define RUN(f, item) assert_int_equal(run(f, item, NOW_MS), COMMAND_OK)

static struct slack_item claim(const char *bot_id, uint64_t holder, uint64_t previous)
{
    return (struct slack_item){.operation = SLACK_ACQUIRE,
                               .bot_id = bytes_of_text(bot_id),
                               .holder = holder,
                               .previous = previous,
                               .node_id = bytes_of_text("node1")};
}

static uint64_t room_life(struct fixture *f)
{
    const struct channel_info room = seen_by(f, "ann");
    return channel_info_life(&room);
}

static struct slack_item step(struct fixture *f, uint64_t holder, uint64_t sequence,
                              const uint8_t *open, size_t count)
{
    return (struct slack_item){.operation = SLACK_ADVANCE,
                               .bot_id = bytes_of_text(BOT),
                               .holder = holder,
                               .stored_id = bytes_of_text(PRIVATE_MARK ROOM),
                               .life = room_life(f),
                               .lane = SLACK_LANE_MESSAGES,
                               .sequence = sequence,
                               .unacknowledged = {open, count}};
}

static struct slack_lease lease_of(struct fixture *f, const char *bot_id)
{
    const struct reader_key bot = reader_key_of(bytes_of_text(bot_id));
    struct slack_lease lease;
    assert_int_equal(CHAT_READ(f->chat, NULL, &lease, slack_lease_record, &bot), 0);
    return lease;
}

static void assert_position(struct fixture *f, uint64_t sequence, size_t open_count)
{
    const struct reader_key bot = reader_key_of(bytes_of_text(BOT));
    struct buf memory = {0};
    struct slack_position position;
    assert_int_equal(CHAT_READ(f->chat, &memory, &position, slack_position_record, room_life(f),
                               &bot, SLACK_LANE_MESSAGES),
                     0);
    assert_int_equal(position.sequence, sequence);
    assert_int_equal(slack_list_count(position.unacknowledged), open_count);
    buf_finish(&memory);
}

/* The room has five messages. */
static int open_chat(void **state)
{
    static struct fixture fixture;
    open_team(&fixture);
    ACCEPT(&fixture, new_bot(BOT, BOT));
    DONE(&fixture, creation(ROOM, LIST("ann"), 0));
    while (seen_by(&fixture, "ann").last_sequence < 5) {
        DONE(&fixture, saying("ann", "hello"));
    }
    *state = &fixture;
    return 0;
}

static int close_chat(void **state)
{
    fixture_close(*state);
    return 0;
}

static void test_a_lease_passes_only_from_its_holder_and_keeps_the_first_time(void **state)
{
    struct fixture *f = *state;
    RUN(f, claim(BOT, FIRST, 0));
    RUN(f, claim(BOT, SECOND, 0));
    assert_int_equal(lease_of(f, BOT).holder, FIRST);
    flush(f);
    fixture_restart(f);
    assert_int_equal(run(f, claim(BOT, SECOND, FIRST), NOW_MS + 5), COMMAND_OK);
    assert_int_equal(lease_of(f, BOT).holder, SECOND);
    assert_int_equal(lease_of(f, BOT).first_ms, NOW_MS);
    assert_int_equal(lease_of(f, BOT).acquired_ms, NOW_MS + 5);
}

static void test_only_a_bot_gets_a_lease_and_other_items_still_count(void **state)
{
    struct fixture *f = *state;
    struct buf list = {0};
    const char *const ids[] = {"root", "nobody", BOT};
    for (size_t i = 0; i < 3; i++) {
        const struct slack_item item = claim(ids[i], FIRST, 0);
        slack_items_add(&list, &item);
    }
    assert_int_equal(run_list(f, buf_bytes(&list), NOW_MS), COMMAND_OK);
    assert_int_equal(count_records(f, "Sl"), 1);
    assert_int_equal(lease_of(f, BOT).holder, FIRST);
    buf_finish(&list);
}

static void test_a_position_needs_the_lease_and_its_channel(void **state)
{
    struct fixture *f = *state;
    RUN(f, step(f, FIRST, 2, NULL, 0));
    RUN(f, claim(BOT, FIRST, 0));
    RUN(f, step(f, SECOND, 2, NULL, 0));
    RUN(f, step(f, FIRST, 6, NULL, 0));
    struct slack_item other = step(f, FIRST, 2, NULL, 0);
    other.life++;
    RUN(f, other);
    other.stored_id = bytes_of_text("missing");
    RUN(f, other);
    assert_int_equal(count_records(f, "Sp"), 0);
    RUN(f, step(f, FIRST, 2, NULL, 0));
    assert_position(f, 2, 0);
}

static void test_a_late_position_does_not_undo_a_newer_one(void **state)
{
    struct fixture *f = *state;
    const uint8_t open[] = {2, 2}; /* 2 and 4 */
    RUN(f, claim(BOT, FIRST, 0));
    RUN(f, step(f, FIRST, 4, open, 2));
    RUN(f, step(f, FIRST, 3, NULL, 0));
    assert_position(f, 4, 2);
    RUN(f, step(f, FIRST, 4, open, 1));
    RUN(f, step(f, FIRST, 4, open, 2));
    assert_position(f, 4, 1);
}

static void test_a_malformed_list_is_refused_whole(void **state)
{
    struct fixture *f = *state;
    const uint8_t unordered[] = {3, 0};
    struct slack_item bad[] = {claim(BOT, 0, 0),
                               claim("No Id", FIRST, 0),
                               step(f, FIRST, 4, unordered, 2),
                               step(f, FIRST, 2, unordered, 1),
                               step(f, FIRST, 2, NULL, 0),
                               step(f, FIRST, 2, NULL, 0)};
    const struct slack_item good = claim(BOT, FIRST, 0);
    struct buf list = {0};
    bad[4].lane = SLACK_LANES;
    bad[5].operation = 3;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        buf_reset(&list);
        slack_items_add(&list, &good);
        slack_items_add(&list, &bad[i]);
        assert_int_equal(run_list(f, buf_bytes(&list), NOW_MS), COMMAND_REFUSED);
    }
    buf_reset(&list);
    assert_int_equal(run_list(f, buf_bytes(&list), NOW_MS), COMMAND_REFUSED);
    for (size_t i = 0; i <= SLACK_CHANGE_ITEMS_MAX; i++) {
        slack_items_add(&list, &good);
    }
    assert_int_equal(run_list(f, buf_bytes(&list), NOW_MS), COMMAND_REFUSED);
    assert_int_equal(count_records(f, "Sl"), 0);
    buf_finish(&list);
}

/* Returns the sequence of the deletion. */
static uint64_t react_and_take_back(struct fixture *f)
{
    struct command reaction = about("ann", MESSAGE_REACTION, 5);
    reaction.payload = bytes_of_text("+");
    struct command deletion = about("ann", MESSAGE_DELETE, apply(f, reaction).sequence);
    deletion.timestamp_ms = NOW_MS;
    return apply(f, deletion).sequence;
}

/* A round of the job. Returns how many records are left. */
static size_t forget(struct fixture *f, uint64_t now_ms)
{
    struct record_key after = {0};
    do {
        struct buf encoded = {0};
        struct command command;
        assert_int_equal(slack_find_stale_reactions(f->chat, now_ms, &after, &encoded), 0);
        if (encoded.size > 0) {
            assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
            assert_int_equal(apply(f, command).outcome, COMMAND_OK);
        }
        buf_finish(&encoded);
    } while (after.size > 0);
    return count_records(f, "Sr");
}

static void test_a_list_keeps_sequences_that_are_far_apart(void **state)
{
    const uint64_t sequences[] = {1, 128, 256, UINT64_C(1) << 40, UINT64_MAX};
    struct buf list = {0};
    for (size_t i = 0; i < 5; i++) {
        slack_list_add(&list, i > 0 ? sequences[i - 1] : 0, sequences[i]);
    }
    slack_list_add(&list, 0, 1); /* overflows */
    struct bytes rest = buf_bytes(&list);
    uint64_t sequence = 0;
    for (size_t i = 0; i < 5; i++) {
        assert_true(slack_list_next(&rest, &sequence));
        assert_int_equal(sequence, sequences[i]);
    }
    assert_false(slack_list_next(&rest, &sequence));
    buf_finish(&list);
}

static void test_a_removed_reaction_is_kept_for_a_day_once_a_bot_has_connected(void **state)
{
    struct fixture *f = *state;
    const struct reader_key ann = reader_key_of(bytes_of_text("ann"));
    struct buf memory = {0};
    struct slack_removed_reaction removed;
    RUN(f, claim("nobody", FIRST, 0)); /* the format is in use */
    assert_int_equal(react_and_take_back(f), 7);
    assert_int_equal(count_records(f, "Sr"), 0);
    RUN(f, claim(BOT, FIRST, 0));
    const uint64_t deletion = react_and_take_back(f);
    assert_int_equal(CHAT_FIND(f->chat, &memory, &removed, slack_removed_reaction_record,
                               room_life(f), deletion, &ann),
                     0);
    assert_true(bytes_equal(removed.text, bytes_of_text("+")));
    assert_int_equal(forget(f, NOW_MS + SLACK_EVENT_MS), 1);
    assert_int_equal(forget(f, NOW_MS + SLACK_EVENT_MS + SLACK_INTERACTION_MS), 0);
    buf_finish(&memory);
}

static void test_a_removed_reaction_goes_when_retention_has_trimmed_it(void **state)
{
    struct fixture *f = *state;
    RUN(f, claim(BOT, FIRST, 0));
    (void)react_and_take_back(f);
    struct command update = plain("ann", COMMAND_UPDATE_CHANNEL);
    update.has_retention = true;
    for (uint64_t kept = 2; kept > 0; kept--) {
        update.retention.max_messages = kept;
        DONE(f, update);
        assert_int_equal(forget(f, NOW_MS), kept - 1);
    }
}

static void test_changes_of_members_need_format_12_and_are_kept_for_a_day(void **state)
{
    struct fixture *f = *state;
    const struct slack_item position = {SLACK_ADVANCE, bytes_of_text(BOT), FIRST,
                                        .lane = SLACK_LANE_MEMBERS};
    const struct record_key all = RECORD_PREFIX(slack_member_change_record);
    struct command create = {
        .kind = COMMAND_CREATE_CHANNEL, .timestamp_ms = NOW_MS, .sender_id = bytes_of_text("ann")};
    RUN(f, claim(BOT, FIRST, 0));
    DONE(f, create);
    assert_int_equal(run(f, position, NOW_MS), COMMAND_REFUSED);
    assert_int_equal(chat_next_record(f->chat, &all, &(struct record_key){0}, NULL), ERR_NOT_FOUND);
    create.is_by_admin = true; /* raises the format */
    DONE(f, create);
    RUN(f, position);
    struct buf encoded = {0};
    struct command trim;
    assert_int_equal(slack_find_stale_changes(f->chat, NOW_MS + SLACK_EVENT_MS, &encoded), 0);
    assert_int_equal(encoded.size, 0);
    assert_int_equal(slack_find_stale_changes(f->chat, NOW_MS + 2 * SLACK_EVENT_MS, &encoded), 0);
    assert_int_equal(command_decode(buf_bytes(&encoded), &trim), 0);
    DONE(f, trim);
    assert_int_equal(chat_next_record(f->chat, &all, &(struct record_key){0}, NULL), ERR_NOT_FOUND);
    buf_finish(&encoded);
}

#define WITH_CHAT(test) cmocka_unit_test_setup_teardown(test, open_chat, close_chat)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_CHAT(test_a_lease_passes_only_from_its_holder_and_keeps_the_first_time),
        WITH_CHAT(test_only_a_bot_gets_a_lease_and_other_items_still_count),
        WITH_CHAT(test_a_position_needs_the_lease_and_its_channel),
        WITH_CHAT(test_a_late_position_does_not_undo_a_newer_one),
        WITH_CHAT(test_a_malformed_list_is_refused_whole),
        cmocka_unit_test(test_a_list_keeps_sequences_that_are_far_apart),
        WITH_CHAT(test_a_removed_reaction_is_kept_for_a_day_once_a_bot_has_connected),
        WITH_CHAT(test_a_removed_reaction_goes_when_retention_has_trimmed_it),
        WITH_CHAT(test_changes_of_members_need_format_12_and_are_kept_for_a_day),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
