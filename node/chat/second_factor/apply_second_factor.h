/* What other commands need of second factors. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_SECOND_FACTOR_H
#define RAFTOGRAM_CHAT_APPLY_SECOND_FACTOR_H

#include "chat/apply_record_access.h"
#include "chat/command_type.h"

/* True if the account has a second factor, and the log entry has no right code for it. A command
 * that relies on a password or a reset link asks once that is proved, and then refuses with
 * COMMAND_SECOND_FACTOR_REQUIRED. */
bool records_lacks_second_factor(struct record_access *records, const struct account *account);
/* Removes the factor, its recovery codes and any setup. The caller stores the account. */
void records_drop_second_factor(struct record_access *records, struct account *account);

/* For the feature's own row. `inner` is from second_factor_read_command(). */
const struct command_type *second_factor_type_of(const struct command *inner);
[[nodiscard]] int apply_second_factor(struct chat *chat, const struct command *command,
                                      struct command_result *out);

#endif
