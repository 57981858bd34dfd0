/* The leader's checks of the commands of `messages`, and the statuses of their refusals. */
#include "dispatch/command_rows.h"
#include "services/messages/extras.h"

static enum node_outcome check_message(const struct leader_check *leader,
                                       const struct command *message)
{
    const enum node_outcome outcome = leader_check_channel(leader, message);
    return outcome == NODE_OK && message->extras.size > 0 && !extras_are_allowed(leader, message)
               ? NODE_FORBIDDEN
               : outcome;
}

/* Its method decides whether the permission is one on a key. */
static enum node_outcome check_single(const struct leader_check *leader,
                                      const struct command *message)
{
    return message->extras.size > 0 ? check_message(leader, message)
                                    : leader_check_target(leader, message);
}

static enum node_outcome check_batch(const struct leader_check *leader,
                                     const struct command *command)
{
    struct command_messages messages = command_messages_of(command);
    struct command message;
    enum node_outcome outcome = NODE_OK;
    while (outcome == NODE_OK && command_messages_next(&messages, &message)) {
        outcome = check_message(leader, &message);
    }
    return outcome;
}

static_assert(COMMAND_EDITS_MAX == 1000, "a text below says so");
static_assert(COMMAND_REACTIONS_MAX == 4000 && COMMAND_REACTIONS_OPEN == 2000 &&
                  COMMAND_REACTION_SHARE == 20,
              "a text below says so");

const struct command_rule messages_rules[] = {
    {COMMAND_SEND_MESSAGE, .check = check_single},
    {COMMAND_SEND_MESSAGES, .check = check_batch},
    {COMMAND_MARK_READ, .check = leader_check_target},
    {0},
};

const struct refusal_row messages_refusals[] = {
    {COMMAND_TARGET_NOT_FOUND, DISPATCH_NOT_FOUND, "TARGET_NOT_FOUND",
     "there is no such message, or it cannot be the target of this request"},
    {COMMAND_NOT_AUTHOR, DISPATCH_PERMISSION_DENIED, "NOT_AUTHOR",
     "only its author, or somebody with the right moderate, may change it; only its author may "
     "set erases_earlier"},
    {COMMAND_TOO_MANY_EDITS, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_EDITS",
     "a message has at most 1000 edits"},
    {COMMAND_MESSAGE_CHANGED, DISPATCH_FAILED_PRECONDITION, "MESSAGE_CHANGED",
     "replaced_sequence is not the message's latest version: read it again"},
    {COMMAND_TOO_MANY_REACTIONS, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_REACTIONS",
     "a message has at most 4000 reactions; once it has 2000, each caller may add 20 more"},
    {0},
};
