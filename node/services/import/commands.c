/* The leader's checks of the commands of `import`, and the statuses of their refusals. */
#include "dispatch/access/sender_claims.h"
#include "services/import/import.h"

enum node_outcome import_check_command(const struct leader_check *leader,
                                       const struct command *command)
{
    const uint32_t needed = AUTH_USERS | claims_read(command).grants;
    return auth_accounts_of(leader->rules)->is_enabled && leader_check_has_rights(leader, needed)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

const struct command_rule import_rules[] = {
    {COMMAND_IMPORT_CHANNEL, .check = import_check_command, .is_of_accounts = true},
    {COMMAND_IMPORT_MESSAGES, .check = import_check_command, .is_of_accounts = true},
    {0},
};

const struct refusal_row import_refusals[] = {
    {COMMAND_NEWER_MESSAGES, DISPATCH_FAILED_PRECONDITION, "NEWER_MESSAGES",
     "the channel has newer messages than this history, or is taking another one: import "
     "into another channel"},
    {COMMAND_RETENTION_TOO_SHORT, DISPATCH_FAILED_PRECONDITION, "RETENTION_TOO_SHORT",
     "the channel's retention, or defaults.retention for a new one, would remove this "
     "history: import into a channel that keeps it"},
    {0},
};
