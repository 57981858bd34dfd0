/* The command that sets or deletes a group. */
#include "chat/command_type.h"
#include "chat/groups/apply_groups.h"
#include "chat/groups/group.h"

/* A member has at least two bytes. */
static struct command_footprint footprint(const struct command *command)
{
    struct group_change change;
    const bool is_deletion =
        group_change_decode(command->value, &change) == 0 && change.operation == GROUP_DELETE;
    return command_footprint_of(is_deletion ? FOOTPRINT_FREES : FOOTPRINT_GROWS,
                                2 + command->value.size / 2);
}

static void describe(const struct command *command, struct buf *out)
{
    struct group_change change;
    if (group_change_decode(command->value, &change) == 0) {
        buf_printf(out,
                   " operation=%s group_id=", change.operation == GROUP_SET ? "set" : "delete");
        command_describe_text(change.group_id, out);
    }
}

const struct command_type groups_commands[] = {
    {
        .number = COMMAND_GROUP,
        .name = "group",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, GROUP_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_group,
        .footprint = footprint,
        .describe = describe,
        .widens_mentions = true,
        .result_items_bytes_max = GROUP_CHANGE_BYTES_MAX,
    },
    {0},
};
