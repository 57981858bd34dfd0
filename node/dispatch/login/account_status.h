/* Checks that a caller's credential and roles are still valid, against the accounts in the state
 * machine. A principal (an authenticated caller) remembers the log index at which it was last found
 * valid, so it is looked up again only after its subject has changed. A look-up may read the store.
 * Any thread.
 *
 * The caller releases each `*out` with principal_drop(). A store that cannot be read gives
 * AUTH_NO_MEMORY, because it is not the client's error.
 *
 * A node authorizes from its own copy of the accounts, which may lag. The result is still
 * linearizable, without a round trip for a valid token:
 *
 * - A command carries a *guard*: its caller, token and the index at which they were valid. Apply
 *   refuses it if either has lost access since, and dispatch then catches up and decides again.
 * - A read checks its caller again after the barrier, if the account has changed.
 * - A node catches up before it refuses an unknown token or an account's call
 *   (access/catch_up.h). */
#ifndef RAFTOGRAM_DISPATCH_ACCOUNT_STATUS_H
#define RAFTOGRAM_DISPATCH_ACCOUNT_STATUS_H

#include "auth/account.h"
#include "chat/accounts/account_queries.h"
#include "dispatch/dispatch.h"

/* True if the principal was found valid, and its subject has not changed since. No look-up. */
bool account_status_is_current(const struct dispatch *dispatch, const struct principal *principal);
/* True if the principal was found valid, but its subject may have changed since. Accepts NULL. */
bool account_status_is_outdated(const struct dispatch *dispatch, const struct principal *principal);

/* As auth_recheck(), but also checks the replicated accounts. The JWT of an end user's subject
 * gives the principal of that account. AUTH_TOKEN_MISSING: it has the claim `end_user`, and no
 * account. */
enum auth_result account_status_recheck(struct dispatch *dispatch, struct auth_rules *rules,
                                        struct principal *principal, struct principal **out);

/* Finds an account's session or API token by its SHA-256. */
enum auth_result account_status_find_token(struct dispatch *dispatch, struct auth_rules *rules,
                                           const uint8_t digest[AUTH_DIGEST_BYTES],
                                           struct principal **out);
/* Finds the account after its password has matched `hash`. Fails if the password has changed
 * since. */
enum auth_result account_status_find_password(struct dispatch *dispatch, struct auth_rules *rules,
                                              struct bytes user_id, struct bytes hash,
                                              struct principal **out);
/* Makes a principal for something that acts on behalf of a subject without its credential, such as
 * a hook. It has the current roles of the subject's account, or without one the list `roles`. It
 * does not follow later changes of roles. */
enum auth_result account_status_find_subject(struct dispatch *dispatch, struct auth_rules *rules,
                                             struct bytes subject, bool has_account,
                                             struct bytes roles, struct principal **out);
/* For the caller of a forwarded command: replaces a principal without roles with that of the guest
 * who has its subject, if there is one. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int account_status_find_forwarded(struct dispatch *dispatch, struct auth_rules *rules,
                                                struct principal **principal);
/* Exchanges the principal of a JWT from the OpenID provider for one of the person's account.
 * AUTH_TOKEN_MISSING: there is no such account yet. */
enum auth_result account_status_find_person(struct dispatch *dispatch, struct auth_rules *rules,
                                            const struct principal *person, struct principal **out);
/* Writes what identifies a person at an OpenID provider. */
void account_status_hash_identity(const char *issuer, const char *sub,
                                  uint8_t out[ACCOUNT_HASH_BYTES]);
/* Appends that hash for each of auth.oidc.previous_issuers. */
void account_status_hash_previous(const struct auth_rules *rules, const char *sub, struct buf *out);

/* The roles of a list (chat/accounts/account.h) that the rules know. */
uint64_t account_status_role_bits(const struct auth_rules *rules, struct bytes roles);

/* True if auth.accounts.passwords lets the account's password only connect single sign-on. */
bool account_status_needs_sign_on(const struct auth_rules *rules, const struct account *account);
/* True if auth.accounts.second_factor demands a factor of the account, and it has none. False if it
 * needs single sign-on, which would remove the factor. */
bool account_status_needs_factor(const struct auth_rules *rules, const struct account *account);
/* For the leader, which applies its own rules to a forwarded command. Sets is_restricted and
 * needs_sign_on in a zeroed `out` if they restrict the command's session or refuse its password. A
 * caller that has passed is looked up again only after a change of the account. Errors: those of
 * the store. */
[[nodiscard]] int account_status_restrict_guard(struct dispatch *dispatch, struct auth_rules *rules,
                                                const struct principal *caller,
                                                const struct command_guard *guard,
                                                struct principal_standing *out);

/* Fills in the guard for a command of a principal that was just rechecked. False: it needs none,
 * because there are no accounts. */
bool account_status_make_guard(const struct dispatch *dispatch, const struct principal *principal,
                               struct command_guard *out);

#endif
