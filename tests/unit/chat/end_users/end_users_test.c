/* Apply's part of end users. tests/integration/end_users has what callers see. */
#include "unit/chat/private_fixture.h"

#include "chat/end_users/end_user_queries.h"
#include "chat/messages/records.h"
#include "chat/people/erased_accounts.h"
#include "chat/people/erasure_walk.h"
#include "chat/records/checker.h"
#include "chat/records/record_queries.h"

#define FIRST "eu--000000000000000000000001"
#define SECOND "eu--000000000000000000000002"

static struct fixture fixture;
static struct fixture *const f = &fixture;

/* Finishes `entry`. */
static enum command_outcome submit(struct buf *entry)
{
    struct command command;
    assert_int_equal(command_decode(buf_bytes(entry), &command), 0);
    const enum command_outcome outcome = apply(f, command).outcome;
    buf_finish(entry);
    return outcome;
}

static enum command_outcome change(enum end_user_operation operation, const char *subject,
                                   const char *id)
{
    struct buf entry = {0};
    end_user_change_append_command(&(struct end_user_change){.operation = operation,
                                                             .subject = bytes_of_text(subject),
                                                             .new_id = bytes_of_text(id)},
                                   &entry);
    return submit(&entry);
}

static void fail_on(void *context, const struct finding *finding)
{
    fail_msg("%.*s", (int)finding->text.size, (const char *)finding->text.data);
}

static void finalize(void)
{
    DONE(f, ((struct command){.kind = COMMAND_FINALIZE_14, .value = {"\16", 1}}));
}

static int open_fixture(void **state)
{
    open_team(f);
    finalize();
    assert_int_equal(change(END_USER_SET, "customer:1", FIRST), COMMAND_OK);
    return 0;
}

static int check_and_close(void **state)
{
    flush(f);
    assert_int_equal(checker_check(f->store, &(struct checker_options){.report = fail_on}), 0);
    fixture_close(f);
    return 0;
}

static void test_a_subject_or_an_id_that_is_taken_is_refused(void **state)
{
    assert_int_equal(change(END_USER_SET, "ann", SECOND), COMMAND_USER_EXISTS);
    assert_int_equal(change(END_USER_SET, "customer:2", FIRST), COMMAND_USER_EXISTS);
    assert_int_equal(change(END_USER_SET, "customer:2", "bob"), COMMAND_REFUSED);
    ACCEPT(f, disabling("blocked", true));
    assert_int_equal(change(END_USER_ENROL, "blocked", SECOND), COMMAND_USER_DISABLED);
}

static void test_a_command_in_flight_of_the_plain_subject_fails(void **state)
{
    struct command command = create_command("a", "");
    command.guard.as_of = chat_applied(f->chat);
    account_subject_key(bytes_of_text("customer:2"), command.guard.subject);
    assert_int_equal(change(END_USER_SET, "customer:2", SECOND), COMMAND_OK);
    assert_int_equal(apply(f, command).outcome, COMMAND_ACCOUNT_CHANGED);
}

static void assert_counted(uint64_t count)
{
    const struct channel_info info = seen_by(f, "ann");
    struct end_user_channel channel;
    assert_int_equal(
        CHAT_FIND(f->chat, NULL, &channel, end_user_channel_record, channel_info_life(&info)), 0);
    assert_int_equal(channel.count, count);
}

static void test_a_channel_counts_its_end_users(void **state)
{
    assert_int_equal(change(END_USER_ENROL, "customer:2", SECOND), COMMAND_OK);
    DONE(f, creation(ROOM, LIST("ann"), 0));
    DONE(f, adding("ann", LIST(FIRST)));
    DONE(f, adding("ann", LIST(SECOND)));
    assert_counted(2);
    DONE(f, removal("ann", FIRST));
    DONE(f, removal("ann", SECOND));
    assert_counted(0);
    DONE(f, adding("ann", LIST(FIRST)));
    assert_counted(1);
}

static void test_a_shared_channel_is_found_among_others(void **state)
{
    const struct bytes ids[] = {bytes_of_text(FIRST), bytes_of_text("ann")};
    DONE(f, creation(ROOM, LIST("root\0" FIRST), 0));
    DONE(f, creation(ROOM2, LIST("ann"), 0));
    assert_int_equal(chat_find_shared_channel(f->chat, ids[0], ids[1], &(size_t){9}),
                     ERR_NOT_FOUND);
    DONE(f, creation(ROOM3, LIST("ann\0" FIRST), 0));
    assert_int_equal(chat_find_shared_channel(f->chat, ids[0], ids[1], &(size_t){3}), 0);
    assert_int_equal(chat_find_shared_channel(f->chat, ids[0], ids[1], &(size_t){2}), ERR_FULL);
}

static void test_the_team_is_listed_and_followed_without_them(void **state)
{
    SCOPED(buf) ids = {};
    const uint64_t before = chat_applied(f->chat);
    assert_int_equal(change(END_USER_SET, "customer:2", SECOND), COMMAND_OK);
    assert_int_equal(chat_list_renamed(f->chat, before, &ids), 0);
    assert_int_equal(ids.size, 0);
    assert_int_equal(chat_list_accounts(f->chat, (struct bytes){0}, (struct bytes){0}, 2, &ids), 0);
    assert_true(bytes_equal(buf_bytes(&ids), LIST("ann\0root")));
}

static void test_an_erasure_leaves_no_hash_of_the_subject_and_reaches_the_disks(void **state)
{
    struct buf entry = {0};
    uint8_t key[ACCOUNT_KEY_BYTES];
    ACCEPT(f, disabling(FIRST, true));
    erasure_append_command(
        &(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = bytes_of_text(FIRST)},
        &entry);
    assert_int_equal(submit(&entry), COMMAND_OK);
    account_subject_key(bytes_of_text("customer:1"), key);
    assert_int_equal(chat_get_record(f->chat, RECORD_KEY(standing_record, key), NULL),
                     ERR_NOT_FOUND);
    assert_false(chat_has_end_users(f->chat));

    struct erased_accounts erased;
    account_subject_key(bytes_of_text(FIRST), key);
    assert_int_equal(erased_accounts_read(f->chat, &erased), 0);
    assert_true(erased_accounts_have(&erased, (struct bytes){key, sizeof(key)}));
    erased_accounts_finish(&erased);
}

static void test_older_accounts_with_the_prefix_stay_in_the_team(void **state)
{
    static const char *const older[] = {"eu--0", "eu--555555555555555555555555", "eu--sales"};
    open_team(f);
    for (unsigned i = 0; i < 3; i++) {
        ACCEPT(f, invitation("root", SETUP_CODE + 3 + i, 1));
        ACCEPT(f, registration(SETUP_CODE + 3 + i, older[i], 2 + i));
    }
    finalize();
    assert_int_equal(change(END_USER_SET, "c:1", "eu--555555000000000000000000"),
                     COMMAND_USER_EXISTS);
    assert_int_equal(change(END_USER_SET, "c:1", FIRST), COMMAND_OK);
    assert_int_equal(change(END_USER_SET, "c:2", "eu--555555000000000000000002"), COMMAND_OK);

    SCOPED(buf) ids = {};
    assert_int_equal(chat_list_accounts(f->chat, (struct bytes){0}, (struct bytes){0}, 9, &ids), 0);
    assert_true(bytes_equal(buf_bytes(&ids),
                            LIST("ann\0eu--0\0eu--555555555555555555555555\0eu--sales\0root")));
    buf_reset(&ids);
    assert_int_equal(chat_list_end_users(f->chat, (struct bytes){0}, 9, &ids), 0);
    assert_true(bytes_equal(buf_bytes(&ids), LIST(FIRST "\0" SECOND)));
    DONE(f, creation(ROOM, LIST("ann\0eu--555555555555555555555555"), 0));
}

#define END_USER_TEST(test) cmocka_unit_test_setup_teardown(test, open_fixture, check_and_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        END_USER_TEST(test_a_subject_or_an_id_that_is_taken_is_refused),
        END_USER_TEST(test_a_command_in_flight_of_the_plain_subject_fails),
        END_USER_TEST(test_a_channel_counts_its_end_users),
        END_USER_TEST(test_a_shared_channel_is_found_among_others),
        END_USER_TEST(test_the_team_is_listed_and_followed_without_them),
        END_USER_TEST(test_an_erasure_leaves_no_hash_of_the_subject_and_reaches_the_disks),
        cmocka_unit_test_teardown(test_older_accounts_with_the_prefix_stay_in_the_team,
                                  check_and_close),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
