/* Account commands, and the guards of all commands. For the files of apply, with the chat's lock
 * held. The changes wait in the applier until the command has succeeded (apply_kinds.h). */
#ifndef RAFTOGRAM_CHAT_APPLY_ACCOUNTS_H
#define RAFTOGRAM_CHAT_APPLY_ACCOUNTS_H

#include "chat/accounts/account_command.h"
#include "chat/apply_record_access.h"

/* Sets `*outcome` to COMMAND_ACCOUNT_CHANGED if the guard no longer holds. */
int apply_check_guard(struct chat *chat, const struct command_guard *guard,
                      enum command_outcome *outcome);
/* out->created means that an ACCOUNT_IMPORT has made its account, or that an ACCOUNT_REGISTER has
 * made one without some channel of its invite. */
int apply_account(struct chat *chat, uint64_t index, const struct command *command,
                  struct command_result *out);
/* True if no new account or group can have this id. */
bool records_is_id_taken(struct record_access *records, struct bytes id);

#endif
