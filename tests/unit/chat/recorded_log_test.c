/* A stored command never changes its meaning: the logs that releases have recorded give the same
 * descriptions, results and hashes today, and they leave out no command. */
#include "recorded_log.h"

#include "chat/accounts/account_command.h"
#include "chat/accounts/shares.h"
#include "chat/attention/attention.h"
#include "chat/attention/join_change.h"
#include "chat/calls/call.h"
#include "chat/command_options.h"
#include "chat/command_type.h"
#include "chat/emoji/emoji.h"
#include "chat/end_users/end_user.h"
#include "chat/files/file.h"
#include "chat/groups/group.h"
#include "chat/holds/hold.h"
#include "chat/hooks/global_hook.h"
#include "chat/hooks/hook.h"
#include "chat/mail/mail.h"
#include "chat/make_private/move.h"
#include "chat/messages/leftovers.h"
#include "chat/notifications/notifications.h"
#include "chat/people/erasure.h"
#include "chat/provisioning/provisioning.h"
#include "chat/push/push.h"
#include "chat/second_factor/second_factor.h"
#include "chat/slack/slack.h"
#include "chat/streams/stream.h"
#include "chat/trash/trash.h"
#include "chat/views/view.h"

#include <glob.h>

enum pace { FLUSH_AT_END, FLUSH_EACH, RESTART_EACH };

static void for_each_log(void (*check)(const char *path, enum pace pace), enum pace pace)
{
    glob_t logs;
    assert_int_equal(glob(TESTS_DIR "/compat/recorded/*.txt", 0, NULL, &logs), 0);
    for (size_t i = 0; i < logs.gl_pathc; i++) {
        check(logs.gl_pathv[i], pace);
    }
    globfree(&logs);
}

static void replay(const char *path, enum pace pace)
{
    char dir[PATH_MAX];
    struct recorded_log log;
    struct buf lines = {0};
    struct chat *chat;
    scratch_make_dir(dir, sizeof(dir), "recorded");
    struct store *store = recorded_open_store(dir);
    assert_int_equal(chat_create(store, &chat), 0);
    recorded_log_open(&log, path);
    while (recorded_log_next(&log)) {
        const struct command_result result = recorded_apply(chat, buf_bytes(&log.entry));
        const bool is_flushed = pace != FLUSH_AT_END || *log.next == '\0';
        buf_reset(&lines);
        recorded_print(chat, buf_bytes(&log.entry), &result,
                       is_flushed ? recorded_flush(chat, store) : log.state_hash, &lines);
        if (!bytes_equal(buf_bytes(&lines), log.lines)) {
            fprintf(stderr, "recorded:\n%.*snow:\n%s", (int)log.lines.size,
                    (const char *)log.lines.data, buf_text(&lines));
            fail_msg("entry %" PRIu64 " of %s has changed", chat_applied(chat), path);
        }
        if (pace == RESTART_EACH) {
            chat_destroy(chat);
            assert_int_equal(chat_create(store, &chat), 0);
        }
    }
    assert_true(chat_applied(chat) > 0);
    buf_finish(&lines);
    recorded_log_close(&log);
    chat_destroy(chat);
    store->ops->close(store);
    recorded_remove_dir(dir);
}

static void test_each_entry_has_its_recorded_result_and_hashes(void **state)
{
    for_each_log(replay, FLUSH_EACH);
}

static void test_the_overlay_alone_gives_the_same(void **state)
{
    for_each_log(replay, FLUSH_AT_END);
}

static void test_the_store_alone_gives_the_same(void **state)
{
    for_each_log(replay, RESTART_EACH);
}

static void encode_again(const char *path, enum pace pace)
{
    struct recorded_log log;
    struct command command;
    struct buf encoded = {0};
    size_t count = 0;
    recorded_log_open(&log, path);
    while (recorded_log_next(&log)) {
        if (command_decode(buf_bytes(&log.entry), &command) == 0) {
            buf_reset(&encoded);
            command_encode(&command, &encoded);
            assert_int_equal(encoded.size, log.entry.size);
            assert_memory_equal(encoded.data, log.entry.data, encoded.size);
            count++;
        }
    }
    assert_true(count > 0);
    buf_finish(&encoded);
    recorded_log_close(&log);
}

static void test_each_command_is_encoded_as_it_was(void **state)
{
    for_each_log(encode_again, FLUSH_AT_END);
}

/* ---- what the logs cover ---- */

#define KINDS_MAX 256

/* Defines NAME_operation_of(), which returns 0 for a malformed value. */
#define OPERATION_OF_VALUE(name)                                                          \
    static uint64_t name##_operation_of(const struct command *command)                    \
    {                                                                                     \
        struct name##_change change;                                                      \
        return name##_change_decode(command->value, &change) == 0 ? change.operation : 0; \
    }

OPERATION_OF_VALUE(call)
OPERATION_OF_VALUE(emoji)
OPERATION_OF_VALUE(end_user)
OPERATION_OF_VALUE(erasure)
OPERATION_OF_VALUE(file)
OPERATION_OF_VALUE(group)
OPERATION_OF_VALUE(hold)
OPERATION_OF_VALUE(hook)
OPERATION_OF_VALUE(join)
OPERATION_OF_VALUE(leftovers)
OPERATION_OF_VALUE(mail)
OPERATION_OF_VALUE(move)
OPERATION_OF_VALUE(notifications)
OPERATION_OF_VALUE(provision)
OPERATION_OF_VALUE(push)
OPERATION_OF_VALUE(share)
OPERATION_OF_VALUE(stream)
OPERATION_OF_VALUE(trash)
OPERATION_OF_VALUE(view)

static uint64_t attend_operation_of(const struct command *command)
{
    return command->operation;
}

static uint64_t account_operation_of(const struct command *command)
{
    struct account_change change;
    return command_read_account(command, &change) == 0 ? change.operation : 0;
}

static uint64_t global_hook_operation_of(const struct command *command)
{
    struct global_hook_change change;
    uint8_t id[HOOK_ID_BYTES];
    return global_hook_change_decode(command->value, &change, id) == 0 ? change.operation : 0;
}

static uint64_t group_channels_operation_of(const struct command *command)
{
    struct group_channels_change change;
    return group_channels_decode(command->value, &change) == 0 ? change.operation : 0;
}

static uint64_t second_factor_operation_of(const struct command *command)
{
    struct second_factor_change change;
    struct command inner;
    return second_factor_read_command(command, &change, &inner) == 0 ? change.operation : 0;
}

static uint64_t slack_operation_of(const struct command *command)
{
    struct bytes items = command->value;
    struct slack_item item;
    return slack_items_next(&items, &item) ? item.operation : 0;
}

/* The released operations, by kind. */
static const struct {
    uint64_t (*of)(const struct command *command);
    uint64_t first;
    uint64_t last;
} operations[KINDS_MAX] = {
    [COMMAND_ATTEND] = {attend_operation_of, ATTENTION_JOIN, ATTENTION_ARCHIVE},
    [COMMAND_CHANGE_JOINS] = {join_operation_of, JOINS_ADD, JOINS_REMOVE},
    [COMMAND_TRASH] = {trash_operation_of, TRASH_PUT, TRASH_EXPIRE},
    [COMMAND_MAKE_PRIVATE] = {move_operation_of, MOVE_CHANNEL, MOVE_CLEAN_UP},
    [COMMAND_ACCOUNT] = {account_operation_of, ACCOUNT_REGISTER, ACCOUNT_REVOKE},
    [COMMAND_ACCOUNT_EXTENDED] = {account_operation_of, ACCOUNT_CREATE_USER, ACCOUNT_IMPORT},
    [COMMAND_GUEST] = {account_operation_of, ACCOUNT_SET_GUEST, ACCOUNT_MARK_GUEST},
    [COMMAND_FILE] = {file_operation_of, FILE_BEGIN, FILE_CHECK_MARKER},
    [COMMAND_HOOK] = {hook_operation_of, HOOK_CREATE, HOOK_ADOPT},
    [COMMAND_SHARES] = {share_operation_of, SHARE_BEGIN_RECOUNT, SHARE_DELETE_FILES},
    [COMMAND_ERASURE] = {erasure_operation_of, ERASURE_BEGIN, ERASURE_WAIT},
    [COMMAND_PUSH] = {push_operation_of, PUSH_CREATE_KEY, PUSH_PROGRESS},
    [COMMAND_GROUP] = {group_operation_of, GROUP_SET, GROUP_DELETE},
    [COMMAND_MAIL] = {mail_operation_of, MAIL_REQUEST_RESET, MAIL_SETTLE_OWED},
    [COMMAND_NOTIFICATIONS] = {notifications_operation_of, NOTIFICATIONS_SET,
                               NOTIFICATIONS_PROGRESS},
    [COMMAND_SECOND_FACTOR] = {second_factor_operation_of, SECOND_FACTOR_BEGIN,
                               SECOND_FACTOR_PROVE},
    [COMMAND_SLACK] = {slack_operation_of, SLACK_ACQUIRE, SLACK_ADVANCE},
    [COMMAND_VIEW] = {view_operation_of, VIEW_OPEN, VIEW_SWEEP},
    [COMMAND_STREAM] = {stream_operation_of, STREAM_APPEND, STREAM_SWEEP},
    [COMMAND_EMOJI] = {emoji_operation_of, EMOJI_ADD_IMAGE, EMOJI_DELETE},
    [COMMAND_PROVISION] = {provision_operation_of, PROVISION_USER, PROVISION_GROUP},
    [COMMAND_GROUP_CHANNELS] = {group_channels_operation_of, GROUP_CHANNELS_SET,
                                GROUP_CHANNELS_STEP},
    [COMMAND_HOLD] = {hold_operation_of, HOLD_SET, HOLD_END_SWEEP},
    [COMMAND_LEFTOVERS] = {leftovers_operation_of, LEFTOVERS_DROP, LEFTOVERS_END_SCAN},
    [COMMAND_END_USER] = {end_user_operation_of, END_USER_SET, END_USER_ENROL},
    [COMMAND_GLOBAL_HOOK] = {global_hook_operation_of, GLOBAL_HOOK_CREATE, GLOBAL_HOOK_SWEEP},
    [COMMAND_CALL] = {call_operation_of, CALL_JOIN, CALL_SWEEP},
};

/* Of the recorded commands that have succeeded. */
static struct {
    unsigned format;
    uint64_t operations[KINDS_MAX]; /* a bit for each; bit 0 for a kind that has none */
    bool options[COMMAND_OPTIONS_MAX];
} covered;

static void note_covered(const char *path, enum pace pace)
{
    struct recorded_log log;
    struct command command;
    recorded_log_open(&log, path);
    while (recorded_log_next(&log)) {
        const struct bytes entry = buf_bytes(&log.entry);
        if (command_decode(entry, &command) != 0 || !log.is_ok) {
            continue;
        }
        const bool has_operations = operations[command.kind].of != NULL;
        if (!has_operations && memmem(log.lines.data, log.lines.size, " operation=", 11) != NULL) {
            fail_msg("the operations of %s are not listed", command_type_of(entry)->name);
        }
        const uint64_t operation = has_operations ? operations[command.kind].of(&command) : 0;
        assert_true(operation <= operations[command.kind].last);
        covered.operations[command.kind] |= UINT64_C(1) << operation;
        covered.format =
            command_format(entry) > covered.format ? command_format(entry) : covered.format;
        for (size_t i = 0; i < COMMAND_OPTIONS_MAX; i++) {
            covered.options[i] |= command_option_get(&command, &command_options[i]) != 0;
        }
    }
    recorded_log_close(&log);
}

static void test_the_logs_have_every_released_kind_operation_and_option(void **state)
{
    for_each_log(note_covered, FLUSH_AT_END);
    /* Only the newest format can be unreleased. */
    assert_true(covered.format >= COMMAND_FORMAT_VERSION - 1);
    const struct command_type *type;
    for (size_t i = 0; (type = command_type_at(i)) != NULL; i++) {
        for (uint64_t operation = operations[type->number].first;
             operation <= operations[type->number].last; operation++) {
            if (type->format <= covered.format &&
                (covered.operations[type->number] >> operation & 1) == 0) {
                fail_msg("no log has the kind %s with the operation %" PRIu64, type->name,
                         operation);
            }
        }
    }
    for (size_t i = 0; i < COMMAND_OPTIONS_MAX; i++) {
        if (command_options[i].format <= covered.format && !covered.options[i]) {
            fail_msg("no log has the option %s", command_options[i].name);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_entry_has_its_recorded_result_and_hashes),
        cmocka_unit_test(test_the_overlay_alone_gives_the_same),
        cmocka_unit_test(test_the_store_alone_gives_the_same),
        cmocka_unit_test(test_each_command_is_encoded_as_it_was),
        cmocka_unit_test(test_the_logs_have_every_released_kind_operation_and_option),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
