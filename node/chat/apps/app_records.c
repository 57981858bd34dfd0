/* The records of apps. */
#include "chat/apps/app.h"
#include "chat/records/checking.h"

static const struct record_field app_fields[] = {
    RECORD_FIELD(app, commands, APP_COMMANDS_BYTES_MAX, MEANS_NAMES),
};

static bool is_app(const void *value)
{
    const struct app *app = value;
    return app_is_command_list(app->commands);
}

static bool has_no_account(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(account_record, record->parts.person));
}

const struct record_type app_record = {
    .name = "app",
    .format = 11,
    .key = {KEY_TAG("Aa"), KEY_USER_ID},
    .value = {VALUE_STRUCT(app, app_fields), .is_valid = is_app},
    .on_export = EXPORTED,
    .if_lost = "left out; an admin sets the bot's commands again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_no_account,
};

static void derive_commands(struct checker *checker)
{
    CHECKER_EACH (checker, record, app_record) {
        struct app app;
        CHECKER_DECODE(app_record, record, &app);
        for (struct app_command command; app_command_next(&app.commands, &command);) {
            checker_expect(checker, RECORD_KEY(app_command_record, command.name),
                           record->parts.person);
        }
    }
}

const struct record_type app_command_record = {
    .name = "app command",
    .format = 11,
    .key = {KEY_TAG("Ac"), KEY_TEXT(KEY_IS_REST, "name", APP_COMMAND_NAME_BYTES_MAX)},
    .value = {VALUE_BYTES("bot_id", MEANS_USER_ID, ACCOUNT_ID_BYTES_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_commands,
    .on_erasure = POLICY_CHANGED("removed with its app"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const app_records[] = {
    &app_record,
    &app_command_record,
    NULL,
};
