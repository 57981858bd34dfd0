/* Reads accounts and tokens, as of chat_applied() or later. Any thread.
 *
 * What is found is a view into `memory`, which the caller finishes in every case.
 * Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_ACCOUNT_QUERIES_H
#define RAFTOGRAM_CHAT_ACCOUNT_QUERIES_H

#include "chat/accounts/account_changes.h"
#include "chat/chat.h"

const struct account_changes *chat_account_changes(const struct chat *chat);
/* True once an account command has succeeded. */
bool chat_has_accounts(const struct chat *chat);

[[nodiscard]] int chat_find_account(struct chat *chat, struct bytes id, struct buf *memory,
                                    struct account *out);
/* Finds the account of a person at the OpenID provider, by the hash of issuer and `sub`. */
[[nodiscard]] int chat_find_external(struct chat *chat, const uint8_t hash[ACCOUNT_HASH_BYTES],
                                     struct buf *memory, struct account *out);
/* By its id, or by an address that no other enabled person has. */
[[nodiscard]] int chat_find_login(struct chat *chat, struct bytes login, struct buf *memory,
                                  struct account *out);
/* Appends the hashes of issuer and `sub` whose records name the account. Reads those of all. */
[[nodiscard]] int chat_list_identities(struct chat *chat, struct bytes id, struct buf *out);
/* Fills `out` with the account's picture. */
[[nodiscard]] int chat_find_avatar(struct chat *chat, struct bytes id, struct buf *out);
/* All zero for a subject to which nothing has happened. */
[[nodiscard]] int chat_find_standing(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES],
                                     struct account_standing *out);
/* All zero for a subject that has none. */
[[nodiscard]] int chat_find_account_origin(struct chat *chat,
                                           const uint8_t subject[ACCOUNT_KEY_BYTES],
                                           struct account_origin *out);
/* Also finds an expired one. */
[[nodiscard]] int chat_find_token(struct chat *chat, const uint8_t id[ACCOUNT_KEY_BYTES],
                                  struct buf *memory, struct account_token *out);
/* Fills `out` with struct account_owned, oldest first. */
[[nodiscard]] int chat_list_tokens(struct chat *chat, struct bytes owner, struct buf *out);
/* Returns 0 if the setup code is used up. */
[[nodiscard]] int chat_find_setup_code(struct chat *chat, const uint8_t hash[ACCOUNT_HASH_BYTES]);

/* As chat_walk_records() over the account_records whose id starts with `prefix`, but skips all end
 * users in one step. `after` is an id, or empty. */
[[nodiscard]] int chat_walk_team(struct chat *chat, struct bytes prefix, struct bytes after,
                                 size_t limit, chat_value_fn each, void *context);
/* Appends up to `limit` ids after `after` to a list (account.h), ascending: those of the team
 * whose id or folded name starts with `prefix`, which has at most ACCOUNT_FOLDED_BYTES_MAX. The
 * cost depends on `limit`, not on the number of accounts. */
[[nodiscard]] int chat_list_accounts(struct chat *chat, struct bytes prefix, struct bytes after,
                                     size_t limit, struct buf *out);
/* Appends the ids of the accounts that were created or renamed after a log index to a list, and
 * perhaps others. Errors: ERR_NOT_FOUND (they are not known that far back), ERR_NOMEM. */
[[nodiscard]] int chat_list_renamed(struct chat *chat, uint64_t since, struct buf *out);

#endif
