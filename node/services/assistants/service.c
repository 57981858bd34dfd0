/* The tables of the service `assistants`. */
#include "chat/assistants/assistant.h"
#include "dispatch/access/sender_claims.h"
#include "services/assistants/assistants.h"

extern const struct method_row assistant_read_methods[];
extern const struct method_row assistant_write_methods[];

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct assistant_change change;
    if (assistant_change_decode(command->value, &change) != 0 ||
        !leader_check_is_caller(leader, change.user_id) ||
        leader->method->id != (change.parts == ASSISTANT_START ? DISPATCH_START_ASSISTANT_THREAD
                                                               : DISPATCH_SET_ASSISTANT_THREAD)) {
        return NODE_FORBIDDEN;
    }
    struct claims claims = claims_unpack(change.claims);
    claims.is_for_policy = true;
    return leader_check_claims(leader, change.channel_id, claims);
}

static const struct command_rule rules[] = {{COMMAND_ASSISTANT, .check = check}, {0}};

static const struct refusal_row refusals[] = {
    {COMMAND_NOT_AN_ASSISTANT, DISPATCH_FAILED_PRECONDITION, "NOT_AN_ASSISTANT",
     "only a bot can describe a thread, and a new chat needs a direct channel with an assistant"},
    {0},
};

const struct service assistants_service = {
    .methods = {assistant_write_methods, assistant_read_methods},
    .rules = rules,
    .refusals = refusals,
};
