/* The command that sets a bot's commands. */
#include "chat/apps/app.h"
#include "chat/apps/apply_apps.h"
#include "chat/command_type.h"

static struct command_footprint footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_GROWS, 1 + APP_COMMANDS_MAX);
}

static void describe(const struct command *command, struct buf *out)
{
    struct app_change change;
    if (app_change_decode(command->value, &change) != 0) {
        return;
    }
    buf_append_text(out, " bot_id=");
    command_describe_text(change.bot_id, out);
    buf_printf(out, " by=%s commands=", change.is_by_admin != 0 ? "admin" : "bot");
    const char *separator = "";
    for (struct app_command each; app_command_next(&change.commands, &each); separator = ",") {
        buf_printf(out, "%s%s", separator, (const char *)each.name.data);
    }
}

const struct command_type apps_commands[] = {
    {
        .number = COMMAND_APPS,
        .name = "apps",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, APP_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_app_change,
        .footprint = footprint,
        .describe = describe,
        .result_items_bytes_max = APP_RESULT_BYTES_MAX,
    },
    {0},
};
