/* Every outcome of setting a group's channels, and what its tasks do once things have changed. */
#include "unit/chat/provisioning_fixture.h"

#include "chat/attention/attention_queries.h"
#include "chat/channels/claims.h"
#include "chat/cluster/finalize.h"
#include "chat/command_type.h"
#include "chat/make_private/move.h"
#include "chat/record_codec.h"
#include "chat/trash/trash.h"

static struct command change_channels(const char *sender, struct group_channels_change change)
{
    buf_reset(&value);
    group_channels_encode(&change, &value);
    struct command command = of_value(COMMAND_GROUP_CHANNELS);
    account_subject_key(bytes_of_text(sender), command.guard.subject);
    return command;
}

/* The sender may send in the public channel "a", and manages no private one. */
static struct command setting(const char *sender, const char *group_id, struct bytes channel_ids)
{
    return change_channels(
        sender, (struct group_channels_change){GROUP_CHANNELS_SET, bytes_of_text(group_id),
                                               channel_ids, .public_ids = LIST("a")});
}

/* Returns false if there is no task. */
static bool find_step(struct command *out)
{
    buf_reset(&value);
    const int rc = chat_find_group_step(f->chat, &value);
    assert_int_equal(rc == 0 ? command_decode(buf_bytes(&value), out) : rc,
                     rc == 0 ? 0 : ERR_NOT_FOUND);
    return rc == 0;
}

static void run_job(void)
{
    for (struct command step; find_step(&step);) {
        DONE(f, step);
    }
}

static bool is_in_room(const char *id)
{
    return seen_by(f, id).is_member;
}

static bool has_joined(const char *id)
{
    const struct channel_info channel = find_channel(f, "a");
    struct chat_reader reader;
    struct reader_state state;
    assert_int_equal(chat_find_reader(f->chat, bytes_of_text(id), true, &reader), 0);
    assert_int_equal(chat_find_reader_state(f->chat, &channel, &reader, &state), 0);
    return state.is_joined;
}

static void archive_room(bool is_archived)
{
    struct command command = plain("root", COMMAND_ATTEND);
    command.operation = ATTENTION_ARCHIVE;
    command.setting = is_archived;
    DONE(f, command);
}

static void trash_room(enum trash_operation operation)
{
    buf_reset(&value);
    trash_change_encode(&(struct trash_change){operation, bytes_of_text(ROOM),
                                               .claims = REACH_PRIVATE | REACH_MANAGE},
                        &value);
    DONE(f, of_value(COMMAND_TRASH));
}

/* The group "ops" has ann and bob. Root owns ROOM. */
static void prepare(void)
{
    DONE(f, create_command("a", ""));
    DONE(f, creation(ROOM, LIST("root"), 0));
    DONE(f, new_group("ops", "Ops", LIST("ann\0bob")));
}

static void test_a_channel_that_changes_needs_the_permission_to_add_members(void **state)
{
    prepare();
    DONE(f, create_command("b", ""));
    DONE(f, creation(ROOM2, LIST("ann\0bob"), CONVERSATION_IS_DIRECT));
    NO_EFFECT_OF(f, setting("root", "none", NONE), COMMAND_GROUP_NOT_FOUND);
    REFUSED_FOR(setting("ann", "ops", LIST("a\0b")), COMMAND_CHANNEL_NOT_FOUND, "b");
    REFUSED_FOR(setting("ann", "ops", LIST(ROOM)), COMMAND_CHANNEL_NOT_FOUND, ROOM);
    REFUSED_FOR(setting("ann", "ops", LIST(ROOM3)), COMMAND_CHANNEL_NOT_FOUND, ROOM3);
    REFUSED_FOR(setting("ann", "ops", LIST(ROOM2)), COMMAND_DIRECT_CHANNEL, ROOM2);
    archive_room(true);
    REFUSED_FOR(setting("root", "ops", LIST(ROOM)), COMMAND_CHANNEL_ARCHIVED, ROOM);
    archive_room(false);

    DONE(f, setting("root", "ops", LIST(ROOM "\0" ROOM)));
    NO_EFFECT_OF(f, setting("root", "ops", LIST(ROOM)), COMMAND_OK);
    REFUSED_FOR(setting("cat", "ops", LIST("a")), COMMAND_FORBIDDEN, ROOM);
    DONE(f, setting("cat", "ops", LIST("a\0" ROOM)));
    DONE(f, change_channels("cat", (struct group_channels_change){GROUP_CHANNELS_SET,
                                                                  bytes_of_text("ops"), LIST("a"),
                                                                  .grants = GRANT_PRIVATE_MANAGE}));
}

static void test_a_malformed_change_is_refused(void **state)
{
    const struct bytes id = bytes_of_text("ops");
    struct buf many = {0};
    for (size_t i = 0; i <= GROUP_CHANNELS_MAX; i++) {
        account_list_add(&many, bytes_of_text("a"));
    }
    const struct group_channels_change changes[] = {
        {0, .group_id = id},
        {GROUP_CHANNELS_STEP + 1, .group_id = id},
        {GROUP_CHANNELS_SET, .group_id = bytes_of_text("no id")},
        {GROUP_CHANNELS_SET, id, .channel_ids = bytes_of_text("a")},
        {GROUP_CHANNELS_SET, id, .channel_ids = LIST("a\0\0a")},
        {GROUP_CHANNELS_SET, id, .channel_ids = buf_bytes(&many)},
        {GROUP_CHANNELS_SET, id, .grants = GRANT_MANAGE},
    };
    prepare();
    for (size_t i = 0; i < RECORD_COUNT(changes); i++) {
        NO_EFFECT_OF(f, change_channels("root", changes[i]), COMMAND_REFUSED);
    }
    buf_finish(&many);
}

static void test_members_follow_except_for_guests_and_whoever_makes_the_change(void **state)
{
    prepare();
    make_guest("bob");
    DONE(f, saying("root", "earlier"));
    DONE(f, setting("root", "ops", LIST("a\0" ROOM)));
    struct command own = group_command(GROUP_SET, "ops", LIST("ann\0bob\0cat"));
    own.guard.as_of = next_index(f) - 1;
    account_subject_key(bytes_of_text("cat"), own.guard.subject);
    DONE(f, own);
    run_job();
    assert_true(is_in_room("ann") && has_joined("ann"));
    assert_int_equal(seen_by(f, "ann").first_sequence, 2);
    assert_false(is_in_room("bob") || has_joined("bob"));
    assert_false(is_in_room("cat") || has_joined("cat"));

    DONE(f, regroup("ops", NONE, LIST("ann")));
    run_job();
    assert_false(is_in_room("ann"));
    assert_true(has_joined("ann"));
}

static void test_a_step_goes_by_the_groups_as_they_are_then(void **state)
{
    prepare();
    DONE(f, new_group("dev", "Dev", NONE));
    DONE(f, setting("root", "dev", LIST(ROOM)));
    DONE(f, setting("root", "ops", LIST(ROOM)));
    DONE(f, regroup("ops", NONE, LIST("bob")));
    run_job();
    assert_false(is_in_room("bob"));

    const uint64_t last_sequence = seen_by(f, "root").last_sequence;
    DONE(f, regroup("ops", NONE, LIST("ann")));
    DONE(f, regroup("dev", LIST("ann"), NONE));
    DONE(f, regroup("ops", LIST("cat"), NONE));
    DONE(f, setting("root", "ops", NONE));
    run_job();
    assert_int_equal(seen_by(f, "root").last_sequence, last_sequence);
}

static void test_a_deleted_group_removes_nobody_and_leaves_nothing_to_its_id(void **state)
{
    prepare();
    DONE(f, setting("root", "ops", LIST(ROOM)));
    run_job();
    DONE(f, regroup("ops", LIST("cat"), LIST("bob")));
    DONE(f, group_command(GROUP_DELETE, "ops", NONE));
    DONE(f, new_group("ops", "Ops", LIST("bob\0cat")));
    run_job();
    assert_true(is_in_room("ann"));
    assert_false(is_in_room("bob") || is_in_room("cat"));
}

static void test_a_channel_that_is_created_again_is_another(void **state)
{
    prepare();
    DONE(f, setting("root", "ops", LIST("a")));
    DONE(f, ((struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = {"a", 1}}));
    DONE(f, create_command("a", ""));
    DONE(f, regroup("ops", LIST("cat"), NONE));
    run_job();
    assert_false(has_joined("ann") || has_joined("cat"));
    DONE(f, setting("root", "ops", LIST("a")));
    run_job();
    assert_true(has_joined("ann") && has_joined("cat"));
}

static void test_a_channel_that_was_made_private_no_longer_counts(void **state)
{
    DONE(f, create_command("a", ""));
    DONE(f, new_group("all", "All", LIST("ann\0bob")));
    DONE(f, new_group("ops", "Ops", LIST("ann")));
    DONE(f, setting("root", "all", LIST("a")));
    buf_reset(&value);
    move_change_encode(&(struct move_change){.operation = MOVE_CHANNEL,
                                             .claims = CLAIM_MANAGE,
                                             .channel_id = bytes_of_text("a"),
                                             .private_id = bytes_of_text(ROOM),
                                             .member_ids = LIST("root")},
                       &value);
    struct command move = of_value(COMMAND_MAKE_PRIVATE);
    account_subject_key(bytes_of_text("root"), move.guard.subject);
    DONE(f, move);
    DONE(f, setting("root", "ops", LIST(ROOM)));
    run_job();
    assert_true(is_in_room("ann"));
    assert_false(is_in_room("bob"));
    DONE(f, regroup("ops", NONE, LIST("ann")));
    run_job();
    assert_false(is_in_room("ann"));
}

static void test_a_leaver_also_loses_an_archived_or_trashed_channel(void **state)
{
    prepare();
    DONE(f, setting("root", "ops", LIST(ROOM)));
    run_job();
    archive_room(true);
    DONE(f, regroup("ops", LIST("cat"), LIST("ann")));
    run_job();
    trash_room(TRASH_PUT);
    DONE(f, deprovision("bob"));
    run_job();
    trash_room(TRASH_RESTORE);
    assert_false(is_in_room("ann") || is_in_room("bob") || is_in_room("cat"));
}

static void test_a_channel_outlives_its_members_and_the_next_one_owns_it(void **state)
{
    prepare();
    DONE(f, setting("root", "ops", LIST(ROOM)));
    run_job();
    DONE(f, removal("root", "root"));
    DONE(f, regroup("ops", NONE, LIST("ann\0bob")));
    run_job();
    flush(f);
    assert_int_equal(checker_check(f->store, &(struct checker_options){.report = fail_on}), 0);
    DONE(f, regroup("ops", LIST("cat\0root"), NONE));
    run_job();
    NO_EFFECT_OF(f, removal("root", "cat"), COMMAND_FORBIDDEN);
    DONE(f, removal("cat", "root"));
}

static void test_a_removal_comes_first_and_names_its_channel(void **state)
{
    const struct command_type *type = command_type_find(COMMAND_GROUP_CHANNELS);
    const struct group_channels_change late = {.operation = GROUP_CHANNELS_STEP};
    struct command step;
    prepare();
    NO_EFFECT_OF(f, change_channels("", late), COMMAND_OK);
    DONE(f, setting("root", "ops", LIST(ROOM)));
    assert_true(find_step(&step));
    assert_int_equal(type->closes_channel(&step).size, 0);
    run_job();
    DONE(f, regroup("ops", LIST("cat"), NONE));
    DONE(f, regroup("ops", NONE, LIST("ann")));
    NO_EFFECT_OF(f, change_channels("", late), COMMAND_OK);
    assert_true(find_step(&step));
    assert_bytes(type->closes_channel(&step), ROOM);
    DONE(f, step);
    assert_false(is_in_room("ann") || is_in_room("cat"));
}

static void test_a_step_takes_a_limited_number_of_people(void **state)
{
    struct buf ids = {0};
    struct command step;
    prepare();
    hire_many(GROUP_TASK_PEOPLE_MAX + 1, &ids);
    DONE(f, new_group("many", "Many", buf_bytes(&ids)));
    DONE(f, setting("root", "many", LIST(ROOM)));
    assert_true(find_step(&step));
    DONE(f, step);
    assert_int_equal(count_records(f, "pm"), 1 + GROUP_TASK_PEOPLE_MAX);
    run_job();
    assert_int_equal(count_records(f, "pm"), 2 + GROUP_TASK_PEOPLE_MAX);
    buf_finish(&ids);
}

/* So many tasks would take too long to make, so only their count is written. */
static void put_task_count(uint64_t count)
{
    const struct record_key key = RECORD_KEY(group_task_count_record);
    uint8_t encoded[sizeof(count)];
    struct store_meta meta;
    store_u64(encoded, count);
    flush(f);
    chat_get_meta(f->chat, &meta);
    const struct store_value row = {record_key_bytes(&key), {encoded, sizeof(encoded)}, false};
    assert_int_equal(
        f->store->ops->commit(
            f->store, &(struct store_batch){.values = &row, .value_count = 1, .meta = &meta}),
        0);
    fixture_restart(f);
}

static void test_too_many_tasks_stop_additions_but_no_removal(void **state)
{
    prepare();
    DONE(f, setting("root", "ops", LIST(ROOM)));
    run_job();
    put_task_count(GROUP_TASKS_MAX);
    NO_EFFECT_OF(f, regroup("ops", LIST("cat"), NONE), COMMAND_TOO_MANY_GROUP_TASKS);
    NO_EFFECT_OF(f, group_command(GROUP_SET, "ops", LIST("cat")), COMMAND_TOO_MANY_GROUP_TASKS);
    NO_EFFECT_OF(f, setting("root", "ops", LIST("a\0" ROOM)), COMMAND_TOO_MANY_GROUP_TASKS);
    DONE(f, regroup("ops", NONE, LIST("ann")));
    put_task_count(1);
    run_job();
    assert_false(is_in_room("ann"));
}

static void test_finalizing_gives_a_group_its_members_and_those_who_are_leaving(void **state)
{
    DONE(f, creation(ROOM, LIST("root\0cat"), 0));
    DONE(f, new_group("ops", "Ops", LIST("ann\0bob")));
    DONE(f, setting("root", "ops", LIST(ROOM)));
    run_job();
    DONE(f, regroup("ops", NONE, LIST("bob")));
    struct command finalizing;
    buf_reset(&value);
    finalize_encode_command(COMMAND_EVIDENCE_FORMAT, &value);
    assert_int_equal(command_decode(buf_bytes(&value), &finalizing), 0);
    DONE(f, finalizing);
    DONE(f, regroup("ops", LIST("cat\0root"), NONE));
    run_job();
    assert_false(is_in_room("bob"));
    DONE(f, regroup("ops", NONE, LIST("ann\0cat\0root")));
    run_job();
    assert_false(is_in_room("ann"));
    assert_true(is_in_room("cat"));
    assert_true(is_in_room("root"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEAM_TEST(test_a_channel_that_changes_needs_the_permission_to_add_members),
        TEAM_TEST(test_a_malformed_change_is_refused),
        TEAM_TEST(test_members_follow_except_for_guests_and_whoever_makes_the_change),
        TEAM_TEST(test_a_step_goes_by_the_groups_as_they_are_then),
        TEAM_TEST(test_a_deleted_group_removes_nobody_and_leaves_nothing_to_its_id),
        TEAM_TEST(test_a_channel_that_is_created_again_is_another),
        TEAM_TEST(test_a_channel_that_was_made_private_no_longer_counts),
        TEAM_TEST(test_a_leaver_also_loses_an_archived_or_trashed_channel),
        TEAM_TEST(test_a_channel_outlives_its_members_and_the_next_one_owns_it),
        TEAM_TEST(test_a_removal_comes_first_and_names_its_channel),
        TEAM_TEST(test_a_step_takes_a_limited_number_of_people),
        TEAM_TEST(test_too_many_tasks_stop_additions_but_no_removal),
        TEAM_TEST(test_finalizing_gives_a_group_its_members_and_those_who_are_leaving),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
