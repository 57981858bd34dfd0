/* The command of Socket Mode, whose items are in slack.h. */
#include "chat/command_type.h"
#include "chat/slack/apply_slack.h"
#include "chat/slack/slack.h"

/* A position that is not written means repeats, and a lease that is not written means silence. */
static struct command_footprint footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_URGENT, 1 + command->value.size / 32);
}

static void describe(const struct command *command, struct buf *out)
{
    size_t leases = 0;
    size_t positions = 0;
    struct bytes items = command->value;
    for (struct slack_item item; slack_items_next(&items, &item);) {
        leases += item.operation == SLACK_ACQUIRE;
        positions += item.operation == SLACK_ADVANCE;
    }
    if (leases > 0) {
        buf_printf(out, " operation=acquire leases=%zu", leases);
    }
    if (positions > 0) {
        buf_printf(out, " operation=advance positions=%zu", positions);
    }
}

const struct command_type slack_commands[] = {
    {
        .number = COMMAND_SLACK,
        .name = "slack",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, SLACK_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_slack,
        .footprint = footprint,
        .describe = describe,
    },
    {0},
};
