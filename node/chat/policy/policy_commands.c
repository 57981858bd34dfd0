/* The command that sets a channel's policy. */
#include "chat/command_type.h"
#include "chat/policy/apply_policy.h"

#include <inttypes.h>

static void describe(const struct command *command, struct buf *out)
{
    struct policy_change change;
    if (policy_change_decode(command->value, &change) == 0) {
        buf_append_text(out, " channel_id=");
        command_describe_text(change.channel_id, out);
        buf_printf(out, " rules=%" PRIu64 " claims=%" PRIu64, change.rules, change.claims);
    }
}

static struct bytes its_channel(const struct command *command)
{
    struct policy_change change;
    return policy_change_decode(command->value, &change) == 0 ? change.channel_id
                                                              : (struct bytes){0};
}

const struct command_type policy_commands[] = {
    {
        .number = COMMAND_SET_POLICY,
        .name = "set_policy",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, POLICY_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_set_policy,
        .footprint = command_adds_row,
        .describe = describe,
        .closes_channel = its_channel,
    },
    {0},
};
