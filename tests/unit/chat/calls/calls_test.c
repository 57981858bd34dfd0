/* The outcomes of COMMAND_CALL, and what becomes of its records. */
#include "../private_fixture.h"
#include "chat/calls/call_queries.h"
#include "chat/channels/claims.h"
#include "chat/messages/records.h"
#include "chat/records/checker.h"
#include "chat/records/record_queries.h"

static struct fixture fixture, *const f = &fixture;
static int64_t now_ms;
static struct buf memory;

static int open_fixture(void **)
{
    fixture_open(f);
    now_ms = NOW_MS;
    DONE(f, create_command("a", ""));
    return 0;
}

static void report(void *, const struct finding *finding)
{
    fail_msg("%.*s", (int)finding->text.size, (const char *)finding->text.data);
}

static int check_and_close(void **)
{
    flush(f);
    assert_int_equal(checker_check(f->store, &(struct checker_options){.report = report}), 0);
    buf_finish(&memory);
    fixture_close(f);
    return 0;
}

static enum command_outcome submit(struct call_change change)
{
    struct command_guard guard = {0};
    if (change.who.user_id.size > 0) {
        account_subject_key(change.who.user_id, guard.subject);
    }
    SCOPED(buf) entry = {};
    struct command command;
    call_append_command(&change, &guard, &entry);
    assert_int_equal(command_decode(buf_bytes(&entry), &command), 0);
    command.timestamp_ms = now_ms;
    return apply(f, command).outcome;
}

/* Each has another request. */
static struct call_change joining(const char *user_id, const char *channel_id)
{
    return (struct call_change){
        .operation = CALL_JOIN,
        .who = {bytes_of_text(user_id),
                .request = {hash_of((unsigned)next_index(f)).data, CALL_REQUEST_BYTES}},
        .channel_id = bytes_of_text(channel_id),
        .claims = claims_pack(CLAIMS_OF_MEMBER),
        .text = bytes_of_text("call")};
}

/* Returns the joined_index. */
static uint64_t join(const char *user_id, const char *channel_id)
{
    assert_int_equal(submit(joining(user_id, channel_id)), COMMAND_OK);
    return chat_applied(f->chat);
}

static uint64_t life_of(const char *id)
{
    const struct channel_info info = strcmp(id, ROOM) == 0 ? seen_by(f, NULL) : find_channel(f, id);
    return channel_info_life(&info);
}

/* All zero if there is none. */
static struct running_call call_in(const char *id)
{
    struct running_call call;
    const int rc = chat_find_running_call(f->chat, life_of(id), &memory, &call);
    assert_true(rc == 0 || rc == ERR_NOT_FOUND);
    return rc == 0 ? call : (struct running_call){};
}

static enum command_outcome change_own(enum call_operation operation, const char *user_id,
                                       uint64_t index, uint64_t media)
{
    return submit((struct call_change){operation, life_of("a"),
                                       .who = {bytes_of_text(user_id), index, .media = media}});
}

static void test_the_limits_of_one_call(void **)
{
    static const char *const ids[] = {"0", "1", "2", "3", "4", "5", "6", "7"};
    uint64_t indexes[CALL_PARTICIPANTS_MAX];
    for (size_t i = 0; i < CALL_PARTICIPANTS_MAX; i++) {
        indexes[i] = join(ids[i], "a");
        assert_int_equal(change_own(CALL_SET_MEDIA, ids[i], indexes[i], CALL_CAMERA),
                         i < CALL_CAMERAS_MAX ? COMMAND_OK : COMMAND_TOO_MANY_CAMERAS);
    }
    assert_int_equal(submit(joining("8", "a")), COMMAND_CALL_FULL);
    assert_int_equal(change_own(CALL_SET_MEDIA, "7", indexes[7], CALL_SCREEN), COMMAND_OK);
    assert_int_equal(change_own(CALL_SET_MEDIA, "6", indexes[6], CALL_SCREEN),
                     COMMAND_SCREEN_IN_USE);
    assert_int_equal(change_own(CALL_SET_MEDIA, "6", indexes[7], 0), COMMAND_NOT_IN_CALL);
    assert_int_equal(find_channel(f, "a").last_sequence, 1);
}

static void test_a_late_command_does_not_touch_a_later_part(void **)
{
    const uint64_t first = join("ann", "a");
    assert_int_equal(change_own(CALL_LEAVE, "ann", first, 0), COMMAND_OK);
    const uint64_t second = join("ann", "a");
    assert_int_equal(change_own(CALL_LEAVE, "ann", first, 0), COMMAND_OK);
    struct call_change late = joining("bob", "a");
    late.life = life_of("a");
    late.sequence = 1;
    assert_int_equal(submit(late), COMMAND_CALL_ENDED);
    uint8_t removed[sizeof(second)];
    store_u64(removed, second);
    struct call_change sweep = {CALL_SWEEP, late.life, 1, .removed = {removed, sizeof(removed)}};
    assert_int_equal(submit(sweep), COMMAND_OK);
    assert_int_equal(call_in("a").version, second);
    sweep.sequence = 2;
    assert_int_equal(submit(sweep), COMMAND_OK);
    assert_int_equal(call_in("a").version, 0);
}

static void test_the_number_of_calls_is_limited(void **)
{
    for (int i = 0; i < CALLS_RUNNING_MAX; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "c%d", i);
        DONE(f, create_command(id, ""));
        (void)join(id, id);
    }
    assert_int_equal(submit(joining("ann", "a")), COMMAND_TOO_MANY_CALLS);
    assert_int_equal(find_channel(f, "a").last_sequence, 0);
    (void)join("c0", "c1");
    (void)join("ann", "a");
}

static void test_a_caller_rings_three_times_in_ten_minutes(void **)
{
    DONE(f, creation(ROOM, LIST("ann\0bob"), CONVERSATION_IS_DIRECT));
    for (uint64_t i = 1; i <= CALL_RINGS_MAX + 2; i++) {
        now_ms += i == CALL_RINGS_MAX + 2 ? (int64_t)CALL_RINGS_WINDOW_MS : 1;
        (void)join("ann", ROOM);
        const struct running_call call = call_in(ROOM);
        assert_true(bytes_equal(i == CALL_RINGS_MAX + 1 ? call.unrung : call.ringing, LIST("bob")));
        assert_int_equal(call.ring_until_ms, (uint64_t)now_ms + CALL_RING_MS);
        assert_int_equal(
            submit((struct call_change){CALL_SWEEP, life_of(ROOM), i, .ends_ringing = 1}),
            COMMAND_OK);
        struct ended_call ended;
        assert_int_equal(CHAT_FIND(f->chat, NULL, &ended, ended_call_record, life_of(ROOM), i), 0);
        assert_true(ended.is_missed);
    }
    assert_int_equal(submit(joining("cat", ROOM)), COMMAND_CHANNEL_NOT_FOUND);
}

static void test_a_call_whose_message_is_deleted_leaves_no_record(void **)
{
    DONE(f, creation(ROOM, LIST("ann\0bob"), 0));
    (void)join("ann", ROOM);
    DONE(f, about("ann", MESSAGE_DELETE, 1));
    (void)join("ann", "a");
    assert_int_equal(call_in(ROOM).version, 0);
    assert_int_equal(CHAT_FIND(f->chat, NULL, &(struct ended_call){}, ended_call_record,
                               life_of(ROOM), UINT64_C(1)),
                     ERR_NOT_FOUND);
    SCOPED(buf) attendees = {};
    assert_int_equal(chat_list_attendees(f->chat, life_of(ROOM), 1, &attendees), 0);
    assert_int_equal(attendees.size, 0);
}

static void change_cluster_id(void)
{
    static const uint8_t other_id[CLUSTER_ID_BYTES] = {1};
    chat_apply_begin(f->chat);
    assert_int_equal(chat_apply_config(f->chat, next_index(f), 1, (struct bytes){0}, other_id), 0);
    chat_apply_end(f->chat);
}

static void test_a_restored_cluster_has_no_running_call(void **)
{
    (void)join("ann", "a");
    change_cluster_id();
    assert_int_equal(call_in("a").version, 0);
    now_ms += 1000;
    (void)join("bob", "a");
    assert_true(bytes_equal(call_in("a").attendees, LIST("bob")));
    struct ended_call ended;
    assert_int_equal(CHAT_FIND(f->chat, NULL, &ended, ended_call_record, life_of("a"), UINT64_C(1)),
                     0);
    assert_int_equal(ended.ended_ms, NOW_MS);
}

static void test_moving_out_of_a_restored_call_does_not_revive_it(void **)
{
    DONE(f, create_command("b", ""));
    (void)join("ann", "a");
    (void)join("bob", "a");
    change_cluster_id();
    (void)join("ann", "b");
    assert_int_equal(call_in("a").version, 0);
}

static void test_nothing_is_looked_up_without_calls(void **)
{
    struct call_counts counts;
    const uint64_t index = join("ann", "a");
    flush(f);
    fixture_restart(f);
    assert_int_equal(chat_count_calls(f->chat, &counts), 0);
    assert_int_equal(counts.participants, 1);
    assert_int_equal(change_own(CALL_LEAVE, "ann", index, 0), COMMAND_OK);
    assert_int_equal(chat_count_calls(f->chat, &counts), 0);
    assert_false(chat_may_have_calls(f->chat));
    (void)join("ann", "a");
    assert_true(chat_may_have_calls(f->chat));
}

static void test_invalid_changes_are_refused(void **)
{
    struct call_change change = joining("ann", "a");
    change.who.request.size--;
    assert_int_equal(submit(change), COMMAND_REFUSED);
    assert_int_equal(submit(joining("", "a")), COMMAND_REFUSED);
    assert_int_equal(change_own(CALL_SWEEP, "ann", 0, 0), COMMAND_REFUSED);
    assert_int_equal(change_own(CALL_SET_MEDIA, "ann", 1, 4), COMMAND_REFUSED);
}

#define CALL_TEST(test) cmocka_unit_test_setup_teardown(test, open_fixture, check_and_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CALL_TEST(test_the_limits_of_one_call),
        CALL_TEST(test_a_late_command_does_not_touch_a_later_part),
        CALL_TEST(test_the_number_of_calls_is_limited),
        CALL_TEST(test_a_caller_rings_three_times_in_ten_minutes),
        CALL_TEST(test_a_call_whose_message_is_deleted_leaves_no_record),
        CALL_TEST(test_a_restored_cluster_has_no_running_call),
        CALL_TEST(test_moving_out_of_a_restored_call_does_not_revive_it),
        CALL_TEST(test_nothing_is_looked_up_without_calls),
        CALL_TEST(test_invalid_changes_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
