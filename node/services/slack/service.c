/* The service `slack` has no methods: its frontend calls events.h and ticket.h. */
#include "dispatch/command_rows.h"
#include "services/slack/relay.h"
#include "services/slack/relay_internal.h"
#include "services/slack/slack.h"

static enum node_outcome refuse(const struct trial *trial, const struct command *command)
{
    return NODE_FORBIDDEN;
}

static bool is_of_node(const struct command *command)
{
    return true;
}

static const struct command_rule rules[] = {
    {COMMAND_SLACK, .check = refuse, .needs_no_caller = is_of_node},
    {COMMAND_TICKET, .check = refuse, .needs_no_caller = is_of_node},
    {0},
};

const struct service slack_service = {
    .rules = rules,
    .state_size = sizeof(struct relay),
    .start = relay_start,
    .end_streams = relay_end_streams,
    .stop = relay_stop,
    .finish = relay_finish,
};
