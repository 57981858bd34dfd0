/* Which account a person of the OpenID provider has, and what is left of an erased one. An identity
 * is the hash of an issuer and a sub. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_IDENTITIES_H
#define RAFTOGRAM_CHAT_APPLY_IDENTITIES_H

#include "chat/apply_record_access.h"

/* Finds the account to which the identity logs in. */
bool records_find_identity(struct record_access *records, const uint8_t hash[ACCOUNT_HASH_BYTES],
                           struct account *out);
/* True if the account of one of these identities has been erased. */
bool records_has_erased(struct record_access *records, struct bytes identities);
/* Finds the only enabled person with this address, if that account is unclaimed. */
bool records_find_claimable(struct record_access *records, struct bytes email, struct account *out);
/* True if an enabled person with this address has a way to log in, or several have the address. */
bool records_has_login_at(struct record_access *records, struct bytes email);

/* Makes the identity log in to the account too. `account->identities` becomes a view of `memory`,
 * and the caller stores the account. */
void records_add_identity(struct record_access *records, struct account *account,
                          const uint8_t hash[ACCOUNT_HASH_BYTES],
                          uint8_t memory[ACCOUNT_IDENTITIES_BYTES_MAX]);
/* Removes the records of the identities that the account lists, and empties its list. */
void records_drop_identities(struct record_access *records, struct account *account);
/* A list that no identity matches. An empty one would match each whose record names the account. */
static inline struct bytes records_no_identity(void)
{
    static const uint8_t nobody[ACCOUNT_HASH_BYTES] = {0};
    return (struct bytes){nobody, sizeof(nobody)};
}

/* Leaves only the id of a disabled account, with ACCOUNT_IS_ERASED. Its name, address, password,
 * roles, status, picture, tokens and identities go, with their indexes. A keyed hash of each
 * identity stays, and refuses logins. It may be applied twice.
 *
 * `identities` are those that chat_list_identities() has found, because an account that only a
 * COMMAND_ACCOUNT has enrolled does not list its own. One that is missing there still refuses
 * logins, but by its record, which is not keyed and names the id. */
void records_erase_account(struct record_access *records, const struct account *account,
                           struct bytes identities);
/* Returns the key of the keyed hashes, and makes it the first time. */
struct bytes records_get_erasure_key(struct record_access *records);
/* From now on, records_has_erased() finds the identity. */
void records_mark_erased(struct record_access *records, const uint8_t hash[ACCOUNT_HASH_BYTES]);

#endif
