/* What follows for bots' tokens, invites and scheduled messages when the credential or the person
 * behind them loses access (origins.h). For the files of apply, with the chat's lock held. Before
 * command format 13, the functions that take `records` do nothing. */
#ifndef RAFTOGRAM_CHAT_ACCOUNTS_APPLY_ORIGINS_H
#define RAFTOGRAM_CHAT_ACCOUNTS_APPLY_ORIGINS_H

#include "chat/apply_record_access.h"

/* Before the first command of format 13. Reads all API tokens. */
[[nodiscard]] int origins_build_index(struct chat *chat);

/* Sets the origins of a bot's token or an invite from the caller's token, which `guard` names. */
void origins_inherit(struct record_access *records, const struct command_guard *guard,
                     struct account_token *token, uint8_t memory[ACCOUNT_ANCESTORS_BYTES_MAX]);
/* Has every node check the tokens that the subject has created again, and fails their commands in
 * flight. Ends the invites that were made with them. */
void origins_note_disabling(struct record_access *records, struct bytes subject);
/* True if disabling the subject, or only taking its roles, takes away the last admin who can act: a
 * person, or a bot with a token that is neither expired nor paused. */
bool origins_would_lock_out(struct record_access *records, struct bytes subject,
                            struct bytes admin_roles, bool is_disabled);
/* True if the account is the only enabled admin who is a person. */
bool origins_is_last_person(struct record_access *records, const struct account *account,
                            struct bytes admin_roles);

/* Call these two before ending the tokens. They end the tokens and invites that those have created,
 * at any depth, and fail what any of them has scheduled. */
void origins_note_revocation(struct record_access *records, const struct account_token *token,
                             bool is_logout);
/* For all credentials of the account, except the login or token with the id `kept`, which may be
 * NULL. */
void origins_note_reset(struct record_access *records, struct bytes user_id, const uint8_t *kept);

[[nodiscard]] int apply_adopt_token(struct chat *chat, const struct command *command,
                                    struct command_result *out);

#endif
