/* The service `slack` has no methods: its frontend calls streams.h and ticket.h. */
#include "chat/slack/ticket.h"
#include "dispatch/command_rows.h"
#include "services/slack/relay.h"
#include "services/slack/relay_internal.h"
#include "services/slack/slack.h"

static enum node_outcome refuse(const struct leader_check *leader, const struct command *command)
{
    return NODE_FORBIDDEN;
}

/* Nodes send both kinds on their own. */
static bool is_report(const struct command *command)
{
    return slack_items_count(command->value) > 0;
}

static bool is_ticket_change(const struct command *command)
{
    struct ticket_change change;
    return ticket_change_decode(command->value, &change);
}

static const struct command_rule rules[] = {
    {COMMAND_SLACK, .check = refuse, .needs_no_caller = is_report},
    {COMMAND_TICKET, .check = refuse, .needs_no_caller = is_ticket_change},
    {0},
};

static const struct refusal_row refusals[] = {
    {COMMAND_SLACK_TICKET_USED, DISPATCH_FAILED_PRECONDITION, "TICKET_USED",
     "a response_url works five times"},
    {0},
};

const struct service slack_service = {
    .rules = rules,
    .refusals = refusals,
    .state_size = sizeof(struct relay),
    .start = slack_relay_start,
    .end_streams = slack_relay_end_streams,
    .stop = slack_relay_stop,
    .finish = slack_relay_finish,
};
