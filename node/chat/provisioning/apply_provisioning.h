/* The provider's changes, and what other commands mean for provisioned people. For the files of
 * apply, with the chat's lock held, from COMMAND_SAFE_FORMAT on. Errors stay in records->rc. */
#ifndef RAFTOGRAM_CHAT_APPLY_PROVISIONING_H
#define RAFTOGRAM_CHAT_APPLY_PROVISIONING_H

#include "chat/apply_record_access.h"
#include "chat/provisioning/provisioning.h"

/* As provisioning_covers(), which included no guest before format 14. */
static inline bool provisioning_may_change(const struct record_access *records,
                                           const struct account *account)
{
    return provisioning_covers(account) &&
           (!account_is_guest(account) || records_has_identity_rules(records));
}

/* ---- apply_people.c ---- */

[[nodiscard]] int apply_provision(struct chat *chat, const struct command *command,
                                  struct command_result *out);

/* ---- apply_provided_groups.c ---- */

enum command_outcome provisioning_change_group(struct record_access *records,
                                               const struct command *command,
                                               const struct provision_change *change,
                                               struct buf *result, uint64_t *skipped_count);

/* ---- apply_matching.c ---- */

/* For an ACCOUNT_ENROL of an unknown identity. Returns true if it is that of a provisioned person,
 * who must not get a second account: the provider could not disable that. `*outcome` then says
 * whether it may claim `*out`. */
bool provisioning_match(struct record_access *records, const struct account_change *change,
                        bool may_claim_address, struct account *out, enum command_outcome *outcome);
/* An admin has disabled or enabled the subject, which overrides what the provider has done. */
void provisioning_note_admin(struct record_access *records, struct bytes subject, bool is_disabled);
void provisioning_note_erasure(struct record_access *records, struct bytes user_id);
/* Replaces a person's record, and their entries in the indexes. NULL removes them. */
void provisioning_put_user(struct record_access *records, struct bytes user_id,
                           const struct provisioned_user *user);

#endif
