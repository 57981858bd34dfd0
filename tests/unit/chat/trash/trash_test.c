/* Apply's part of the trash. tests/integration/trash has what callers see. */
#include "unit/chat/private_fixture.h"

#include "chat/channels/claims.h"
#include "chat/records/checker.h"
#include "chat/trash/trash.h"

#include <stdio.h>

static struct fixture fixture;
static struct fixture *const f = &fixture;

static enum command_outcome change(const char *sender, struct trash_change change, int64_t now_ms)
{
    struct buf encoded = {0};
    struct command command = {.kind = COMMAND_TRASH, .timestamp_ms = now_ms};
    change.user_id = bytes_of_text(sender);
    account_subject_key(change.user_id, command.guard.subject);
    trash_append_command(&change, command, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    const enum command_outcome outcome = apply(f, command).outcome;
    buf_finish(&encoded);
    return outcome;
}

static enum command_outcome put(const char *sender, const char *id, uint64_t claims, int64_t now_ms)
{
    return change(sender, (struct trash_change){TRASH_PUT, bytes_of_text(id), .claims = claims},
                  now_ms);
}

static enum command_outcome restore(const char *sender, const char *id, uint64_t claims)
{
    return change(sender, (struct trash_change){TRASH_RESTORE, bytes_of_text(id), .claims = claims},
                  NOW_MS);
}

static enum command_outcome expire(const char *id, uint64_t keep_ms, int64_t now_ms)
{
    return change("", (struct trash_change){TRASH_EXPIRE, bytes_of_text(id), .keep_ms = keep_ms},
                  now_ms);
}

static void create_as(const char *creator, const char *id)
{
    struct command command = create_command(id, "name");
    command.sender_id = bytes_of_text(creator);
    DONE(f, command);
}

static void fail_on(void *context, const struct finding *finding)
{
    fail_msg("%.*s", (int)finding->text.size, (const char *)finding->text.data);
}

static int open_fixture(void **state)
{
    fixture_open(f);
    return 0;
}

static int check_and_close(void **state)
{
    flush(f);
    assert_int_equal(checker_check(f->store, &(struct checker_options){.report = fail_on}), 0);
    fixture_close(f);
    return 0;
}

static void assert_lists(bool has_trash, const char *first, size_t count)
{
    struct channel_info found[2];
    size_t listed;
    bool has_more;
    assert_int_equal((has_trash ? chat_list_kept_channels
                                : chat_list_channels)(f->chat, (struct bytes){0}, (struct bytes){0},
                                                      2, found, &listed, &has_more),
                     0);
    assert_int_equal(listed, count);
    assert_string_equal(found[0].id, first);
    assert_int_equal(has_more, has_trash);
}

static void test_it_is_absent_in_memory_and_in_the_store(void **state)
{
    create_as("ann", "a");
    create_as("ann", "b");
    create_as("ann", "c");
    DONE(f, send_command("a", "id", "text"));
    const struct channel_info info = find_channel(f, "a");
    flush(f);
    assert_int_equal(put("max", "a", CLAIM_MANAGE, NOW_MS), COMMAND_OK);
    assert_int_equal(put("max", "c", CLAIM_MANAGE, NOW_MS), COMMAND_OK);
    for (int round = 0; round < 2; round++) {
        struct channel_info found;
        struct message_page *page = NULL;
        struct channel_key key = channel_key_of(&info);
        assert_int_equal(chat_find_channel(f->chat, key.id, &found), ERR_NOT_FOUND);
        assert_int_equal(chat_read_page(f->chat, &key, 0, 1, &page), ERR_NOT_FOUND);
        key = channel_kept_key_of(&info);
        assert_int_equal(chat_read_page(f->chat, &key, 0, 1, &page), 0);
        page_unref(page);
        assert_lists(false, "b", 1);
        assert_lists(true, "a", 2);
        assert_int_equal(apply(f, send_command("a", "id", "text")).outcome,
                         COMMAND_CHANNEL_NOT_FOUND);
        assert_int_equal(apply(f, create_command("a", "")).outcome, COMMAND_CHANNEL_IN_TRASH);
        flush(f);
        fixture_restart(f);
    }
    assert_int_equal(restore("max", "a", CLAIM_MANAGE), COMMAND_OK);
    assert_true(apply(f, send_command("a", "id", "text")).deduplicated);
}

static void test_an_outdated_deletion_does_nothing(void **state)
{
    create_as("ann", "a");
    assert_int_equal(put("ann", "a", CLAIM_CREATE, NOW_MS), COMMAND_OK);
    assert_int_equal(expire("a", 1000, NOW_MS + 999), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(expire("a", UINT64_MAX, INT64_MAX), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(restore("ann", "a", CLAIM_CREATE), COMMAND_OK);
    assert_int_equal(expire("a", 1000, NOW_MS + 1000), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(put("ann", "a", CLAIM_CREATE, NOW_MS + 1000), COMMAND_OK);
    assert_int_equal(expire("a", 1000, NOW_MS + 1999), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(expire("a", 1000, NOW_MS + 2000), COMMAND_OK);
    assert_int_equal(count_records(f, "tc") + count_records(f, "ti"), 0);
    assert_true(apply(f, create_command("a", "")).created);
}

static void test_a_clock_that_is_behind_does_not_shorten_the_time(void **state)
{
    DONE(f, creation(ROOM, LIST("ann"), 0));
    DONE(f, saying("ann", "text"));
    assert_int_equal(put("ann", ROOM, REACH_PRIVATE, 1), COMMAND_OK);
    assert_int_equal(expire(PRIVATE_MARK ROOM, 1000, NOW_MS + 999), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(expire(PRIVATE_MARK ROOM, 1000, NOW_MS + 1000), COMMAND_OK);
    assert_int_equal(count_records(f, "pm"), 0);
}

static void test_retention_goes_on(void **state)
{
    struct command command = create_command("a", "name");
    struct buf ids = {0};
    command.has_retention = true;
    command.retention = (struct store_retention){.max_age_ms = 1000, .expire_newest = 1};
    DONE(f, command);
    DONE(f, send_command("a", "", "text"));
    assert_int_equal(put("max", "a", CLAIM_MANAGE, NOW_MS), COMMAND_OK);
    command_trim_add(&ids, bytes_of_text("a"));
    DONE(f, ((struct command){.kind = COMMAND_TRIM_CHANNELS,
                              .timestamp_ms = INT64_MAX / 2,
                              .channel_ids = buf_bytes(&ids)}));
    assert_int_equal(restore("max", "a", CLAIM_MANAGE), COMMAND_OK);
    assert_int_equal(find_channel(f, "a").first_sequence, 2);
    buf_finish(&ids);
}

static void test_one_creator_cannot_fill_it(void **state)
{
    for (int i = 0; i <= TRASH_OWN_MAX; i++) {
        char id[16];
        snprintf(id, sizeof(id), "%d", i);
        create_as("ann", id);
        assert_int_equal(put("ann", id, CLAIM_CREATE, NOW_MS),
                         i < TRASH_OWN_MAX ? COMMAND_OK : COMMAND_TRASH_FULL);
    }
    DONE(f, creation(ROOM, LIST("ann"), 0));
    assert_int_equal(put("ann", ROOM, REACH_PRIVATE, NOW_MS), COMMAND_TRASH_FULL);
    create_as("bob", "b");
    assert_int_equal(put("bob", "b", CLAIM_CREATE, NOW_MS), COMMAND_OK);
    assert_int_equal(restore("ann", "0", CLAIM_CREATE), COMMAND_OK);
    assert_int_equal(put("ann", ROOM, REACH_PRIVATE, NOW_MS), COMMAND_OK);
    assert_int_equal(put("max", "0", CLAIM_MANAGE, NOW_MS), COMMAND_OK);
}

static void test_only_an_erasure_removes_a_member(void **state)
{
    DONE(f, creation(ROOM, LIST("ann\0bob"), 0));
    assert_int_equal(put("ann", ROOM, REACH_PRIVATE, NOW_MS), COMMAND_OK);
    struct command command = with(REACH_MANAGE, removal("max", "ann"));
    assert_int_equal(apply(f, command).outcome, COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(restore("bob", ROOM, REACH_PRIVATE), COMMAND_CHANNEL_NOT_FOUND);
    command.guard = (struct command_guard){0};
    DONE(f, command);
    assert_int_equal(restore("ann", ROOM, REACH_PRIVATE), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(restore("bob", ROOM, REACH_PRIVATE), COMMAND_OK);
}

static void test_a_malformed_change_is_refused(void **state)
{
    create_as("ann", "a");
    assert_int_equal(
        change("ann", (struct trash_change){4, .channel_id = bytes_of_text("a")}, NOW_MS),
        COMMAND_REFUSED);
    assert_int_equal(put("ann", "", CLAIM_MANAGE, NOW_MS), COMMAND_REFUSED);
    assert_int_equal(put("ann", PRIVATE_MARK ROOM, CLAIM_MANAGE, NOW_MS), COMMAND_REFUSED);
    assert_int_equal(put("ann", "a", CLAIMS_MAX + 1, NOW_MS), COMMAND_REFUSED);
}

#define TRASH_TEST(test) cmocka_unit_test_setup_teardown(test, open_fixture, check_and_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TRASH_TEST(test_it_is_absent_in_memory_and_in_the_store),
        TRASH_TEST(test_an_outdated_deletion_does_nothing),
        TRASH_TEST(test_a_clock_that_is_behind_does_not_shorten_the_time),
        TRASH_TEST(test_retention_goes_on),
        TRASH_TEST(test_one_creator_cannot_fill_it),
        TRASH_TEST(test_only_an_erasure_removes_a_member),
        TRASH_TEST(test_a_malformed_change_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
