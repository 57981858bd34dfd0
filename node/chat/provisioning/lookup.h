/* Finds people as the provider names them: the rules that apply and the queries share.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_PROVISIONING_LOOKUP_H
#define RAFTOGRAM_CHAT_PROVISIONING_LOOKUP_H

#include "chat/provisioning/provisioning.h"
#include "chat/records/record_reader.h"

#define LOOKUP_MATCHES_MAX 1000 /* of one entry of an index */

/* Zeroed at first. Its views are of its own memory. */
struct provisioned_person {
    struct account account;
    struct provisioned_user user; /* without a record, what follows from the account */
    struct buf memory[2];
    uint8_t hash[ACCOUNT_HASH_BYTES];
};
/* Errors: also ERR_NOT_FOUND, unless provisioning_covers() the account. */
[[nodiscard]] int lookup_person(const struct record_reader *reader, struct bytes user_id,
                                struct provisioned_person *out);
void lookup_finish(struct provisioned_person *person);

/* These append ids to a list (account.h). The accounts may be ones that the provider cannot see. */
[[nodiscard]] int lookup_index(const struct record_reader *reader, enum provisioned_index index,
                               const uint8_t hash[ACCOUNT_HASH_BYTES], struct buf *out);
/* The only enabled holder of the address, or a disabled one if none is enabled. */
[[nodiscard]] int lookup_address(const struct record_reader *reader, struct bytes email,
                                 struct buf *out);
/* At most one id, also of a person who is not provisioned. `hash` is as in struct provisioned_user.
 */
[[nodiscard]] int lookup_user_name(const struct record_reader *reader, struct bytes user_name,
                                   const uint8_t hash[ACCOUNT_HASH_BYTES], struct buf *out);

/* Returns whether two names of groups are the same, regardless of the case of ASCII letters. */
bool lookup_is_same_name(struct bytes a, struct bytes b);

#endif
