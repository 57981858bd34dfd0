/* Puts changes of accounts and shares into commands, and takes them out. */
#ifndef RAFTOGRAM_CHAT_ACCOUNT_COMMAND_H
#define RAFTOGRAM_CHAT_ACCOUNT_COMMAND_H

#include "chat/accounts/account.h"
#include "chat/accounts/shares.h"
#include "chat/command.h"

/* These append an encoded command. Errors are those of `out`. */
void account_change_append_command(const struct account_change *change, struct buf *out);
void share_change_append_command(const struct share_change *change, struct buf *out);

/* Decodes the change of an ACCOUNT, ACCOUNT_EXTENDED or GUEST. Errors: ERR_CORRUPT. */
[[nodiscard]] static inline int command_read_account(const struct command *command,
                                                     struct account_change *out)
{
    if (command->kind == COMMAND_GUEST) {
        return account_change_decode_of_guests(command->value, out);
    }
    return command->kind == COMMAND_ACCOUNT ? account_change_decode(command->payload, out)
                                            : account_change_decode_extended(command->payload, out);
}

#endif
