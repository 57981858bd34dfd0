/* The command of the trash. */
#include "chat/command_type.h"
#include "chat/trash/apply_trash.h"
#include "chat/trash/trash.h"

/* On a full node, a restore must still save a channel from its deletion. */
static struct command_footprint footprint(const struct command *command)
{
    enum { ROWS = 4 };
    struct trash_change change;
    const bool expires =
        trash_change_decode(command->value, &change) == 0 && change.operation == TRASH_EXPIRE;
    return command_footprint_of(expires ? FOOTPRINT_FREES : FOOTPRINT_URGENT, ROWS);
}

static void describe(const struct command *command, struct buf *out)
{
    static const char *const names[] = {
        [TRASH_PUT] = "put", [TRASH_RESTORE] = "restore", [TRASH_EXPIRE] = "expire"};
    struct trash_change change;
    if (trash_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s channel_id=", names[change.operation]);
        command_describe_text(conversation_plain_id(change.channel_id), out);
    }
}

static struct bytes closed_channel(const struct command *command)
{
    struct trash_change change;
    return trash_change_decode(command->value, &change) == 0 && change.operation == TRASH_PUT
               ? change.channel_id
               : (struct bytes){0};
}

const struct command_type trash_commands[] = {
    {
        .number = COMMAND_TRASH,
        .name = "trash",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, TRASH_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_trash,
        .footprint = footprint,
        .describe = describe,
        .closes_channel = closed_channel,
    },
    {0},
};
