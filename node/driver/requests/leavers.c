/* Adds the option minds_leavers to changes of owners and members, and to new tokens of bots. */
#include "driver/requests/leavers.h"

#include "chat/accounts/account.h"
#include "driver/node_internal.h"

static bool is_wanted(const struct command *command)
{
    struct account_change change;
    return command->kind != COMMAND_ACCOUNT ||
           (account_change_decode(command->payload, &change) == 0 &&
            change.operation == ACCOUNT_CREATE_TOKEN);
}

void node_mind_leavers(struct node *node, struct node_request *request)
{
    const struct bytes encoded = {request->command, request->command_size};
    struct command command;
    if ((command_is_of_kind(encoded.data, encoded.size, COMMAND_SET_OWNER) ||
         command_is_of_kind(encoded.data, encoded.size, COMMAND_REMOVE_MEMBER) ||
         command_is_of_kind(encoded.data, encoded.size, COMMAND_ACCOUNT)) &&
        command_decode(encoded, &command) == 0 && !command.minds_leavers && is_wanted(&command)) {
        command.minds_leavers = true;
        node_replace_command(node, request, &command);
    }
}
