/* The commands that send an interaction to an app. */
#include "chat/apps/apply_interaction.h"
#include "chat/apps/interaction.h"
#include "chat/command_type.h"

static struct command_footprint footprint(const struct command *command)
{
    enum { ROWS = 4 }; /* the message, its client id and two records */
    return command_footprint_of(FOOTPRINT_GROWS, ROWS);
}

static void describe(const struct command *command, struct buf *out)
{
    struct interaction interaction;
    if (interaction_of_command(command, &interaction) != 0) {
        return;
    }
    buf_append_text(out, " user_id=");
    command_describe_text(interaction.user_id, out);
    buf_append_text(out, " channel_id=");
    command_describe_text(interaction.channel_id, out);
    if (interaction.type != INTERACTION_PLAIN) {
        buf_printf(out, " type=%s bot_id=",
                   interaction_type_name((enum interaction_type)interaction.type));
        command_describe_text(interaction.bot_id, out);
    }
    if (interaction.command.size > 0) {
        buf_append_text(out, " command=");
        command_describe_text(interaction.command, out);
    } else {
        buf_printf(out, " sequence=%llu action_id=", (unsigned long long)interaction.sequence);
        command_describe_text(interaction.action_id, out);
    }
}

const struct command_type interaction_commands[] = {
    {
        .number = COMMAND_INTERACTION,
        .name = "interaction",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, INTERACTION_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_interaction,
        .footprint = footprint,
        .describe = describe,
        .creates = COMMAND_CREATES_PRIVATE,
        .may_post = true,
    },
    {
        .number = COMMAND_APP_EVENT,
        .name = "app_event",
        .format = 12,
        .fields = {COMMAND_FIELD(value, APP_EVENT_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_interaction,
        .footprint = footprint,
        .describe = describe,
        .creates = COMMAND_CREATES_PRIVATE,
        .may_post = true,
    },
    {0},
};
