/* Applies a COMMAND_APPS. */
#include "chat/apps/apply_apps.h"

#include "base/errors.h"
#include "chat/admin_events/admin_event.h"
#include "chat/apps/app.h"

static bool has_name(struct bytes commands, struct bytes name)
{
    for (struct app_command command; app_command_next(&commands, &command);) {
        if (bytes_equal(command.name, name)) {
            return true;
        }
    }
    return false;
}

/* Gives the names of `commands` that `except` lacks to the bot. An empty id frees them. */
static void assign_names(struct record_access *records, struct bytes commands, struct bytes except,
                         struct bytes bot_id)
{
    for (struct app_command command; app_command_next(&commands, &command);) {
        if (!has_name(except, command.name)) {
            records_put(records, RECORD_KEY(app_command_record, command.name), bot_id);
        }
    }
}

void records_drop_app(struct record_access *records, struct bytes id)
{
    struct app app;
    if (RECORDS_FIND(records, &app, app_record, id)) {
        assign_names(records, app.commands, (struct bytes){0}, (struct bytes){0});
        records_put(records, RECORD_KEY(app_record, id), (struct bytes){0});
    }
}

static bool has_room(struct record_access *records)
{
    struct record_key key = {0};
    size_t count = 0;
    while (count < APPS_MAX && records_next(records, RECORD_PREFIX(app_record), &key, NULL)) {
        count++;
    }
    return count < APPS_MAX;
}

/* A disabled bot passes, so that an admin can free its names. */
static enum command_outcome check(struct record_access *records, const struct app_change *change,
                                  bool is_app, struct buf *result)
{
    struct account account;
    if (!is_app && change->is_by_admin == 0) {
        return COMMAND_NOT_AN_APP;
    }
    if (!records_get_account(records, change->bot_id, &account) ||
        (account.flags & ACCOUNT_IS_ERASED) != 0) {
        return COMMAND_USER_NOT_FOUND;
    }
    if ((account.flags & ACCOUNT_IS_BOT) == 0) {
        return COMMAND_NOT_A_BOT;
    }
    if (!is_app && !has_room(records)) {
        return COMMAND_TOO_MANY_APPS;
    }
    struct bytes list = change->commands;
    for (struct app_command command; app_command_next(&list, &command);) {
        const struct bytes holder = records_find_command(records, command.name);
        if (holder.size > 0 && !bytes_equal(holder, change->bot_id)) {
            account_list_add(result, command.name);
            account_list_add(result, holder);
            return COMMAND_COMMAND_TAKEN;
        }
    }
    return COMMAND_OK;
}

int apply_app_change(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct app_change change;
    if (app_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {.chat = chat};
    struct buf *result = &chat->applier.result;
    struct app before = {0};
    const bool is_app = RECORDS_FIND(&records, &before, app_record, change.bot_id);
    buf_reset(result);
    out->outcome = check(&records, &change, is_app, result);
    out->items = buf_bytes(result);
    records_fail(&records, buf_failed(result) ? ERR_NOMEM : 0);
    if (out->outcome == COMMAND_OK && is_app && bytes_equal(before.commands, change.commands)) {
        /* Bots set their commands at every start. */
        apply_withdraw_admin_event(chat, command);
    } else if (out->outcome == COMMAND_OK) {
        const struct app after = {change.commands};
        assign_names(&records, before.commands, after.commands, (struct bytes){0});
        assign_names(&records, after.commands, before.commands, change.bot_id);
        RECORDS_PUT(&records, &after, app_record, change.bot_id);
    }
    return records_finish(&records);
}
