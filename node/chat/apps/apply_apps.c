/* Applies a COMMAND_APPS. */
#include "chat/apps/apply_apps.h"

#include "base/errors.h"
#include "chat/admin_events/admin_event.h"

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
enum command_outcome records_check_app(struct record_access *records,
                                       const struct app_change *change, bool is_app,
                                       struct buf *result)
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
    out->outcome = records_check_app(&records, &change, is_app, result);
    out->items = buf_bytes(result);
    records_fail(&records, buf_failed(result) ? ERR_NOMEM : 0);
    if (out->outcome == COMMAND_OK && is_app && bytes_equal(before.commands, change.commands)) {
        /* Bots set their commands at every start. */
        apply_withdraw_admin_event(chat, command);
    } else if (out->outcome == COMMAND_OK) {
        records_put_app(&records, change.bot_id, &(struct app){change.commands});
    }
    return records_finish(&records);
}
