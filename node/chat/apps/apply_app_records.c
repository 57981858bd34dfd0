/* Writes an app together with the index of its commands. */
#include "chat/apps/apply_apps.h"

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

void records_put_app(struct record_access *records, struct bytes id, const struct app *after)
{
    struct app before = {0};
    if (!RECORDS_FIND(records, &before, app_record, id) && after == NULL) {
        return;
    }
    const struct bytes commands = after != NULL ? after->commands : (struct bytes){0};
    assign_names(records, before.commands, commands, (struct bytes){0});
    assign_names(records, commands, before.commands, id);
    RECORDS_PUT(records, after, app_record, id);
}
