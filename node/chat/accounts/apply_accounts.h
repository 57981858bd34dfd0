/* Account commands, and the guards of all commands. For the files of apply, with the chat's lock
 * held. The changes wait in the applier until the command has succeeded (apply_kinds.h). */
#ifndef RAFTOGRAM_CHAT_APPLY_ACCOUNTS_H
#define RAFTOGRAM_CHAT_APPLY_ACCOUNTS_H

#include "chat/accounts/account_command.h"
#include "chat/apply_record_access.h"

/* Sets `*outcome` to COMMAND_ACCOUNT_CHANGED if the guard no longer holds. */
[[nodiscard]] int apply_check_guard(struct chat *chat, const struct command_guard *guard,
                                    enum command_outcome *outcome);
/* out->created means that an ACCOUNT_IMPORT has made its account, that an ACCOUNT_REGISTER has
 * made one without some channel of its invite, or that disabling has ended a shared invite. */
[[nodiscard]] int apply_account(struct chat *chat, uint64_t index, const struct command *command,
                                struct command_result *out);
/* True if no new account or group can have this id. */
bool records_is_id_taken(struct record_access *records, struct bytes id);
/* Returns the preferred id, or else that with a number as a view of `memory`. */
struct bytes records_find_free_id(struct record_access *records, struct bytes preferred,
                                  struct bytes reserved, char memory[ACCOUNT_ID_BYTES_MAX]);

/* No password has this hash. With an empty one, the account would take no reset invite. */
#define ACCOUNT_LOCKED_PASSWORD                              \
    "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$" \
    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

/* ---- for provisioning ---- */

/* Creates an unclaimed person. The change has user_id, which is free, roles, name, folded and
 * email.
 */
void records_create_person(struct record_access *records, const struct command *command,
                           const struct account_change *change);
void records_update_account(struct record_access *records, const struct account *before,
                            const struct account *after);
/* Ends the password, the proof of the address by which it could be reset, single sign-on, and all
 * tokens. */
void records_end_credentials(struct record_access *records, struct bytes user_id);
/* As an ACCOUNT_SET_DISABLED. */
enum command_outcome records_set_disabled(struct record_access *records, struct bytes user_id,
                                          struct bytes admin_roles, bool is_disabled);

#endif
