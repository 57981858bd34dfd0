/* People and groups as the identity provider manages them (docs/admin/provisioning.md).
 *
 * An account that the provider has changed is *provisioned*, and has a record of the attributes as
 * they were sent. The provider sees those, and every other person who is no guest. One that it has
 * deleted is *deprovisioned*: disabled and hidden. It can return by its external id, and before
 * format 14 by its user name. It loses that name when the provider gives it to somebody else. */
#ifndef RAFTOGRAM_CHAT_PROVISIONING_H
#define RAFTOGRAM_CHAT_PROVISIONING_H

#include "chat/groups/group.h"

#define PROVISIONED_TEXT_BYTES_MAX 1024

/* The numbers are stored, and follow the fields of raftogram.v1.ProvisionedUser. */
enum provisioned_text {
    PROVISIONED_USER_NAME,
    PROVISIONED_DISPLAY_NAME,
    PROVISIONED_FORMATTED_NAME,
    PROVISIONED_GIVEN_NAME,
    PROVISIONED_FAMILY_NAME,
    PROVISIONED_MIDDLE_NAME,
    PROVISIONED_HONORIFIC_PREFIX,
    PROVISIONED_HONORIFIC_SUFFIX,
    PROVISIONED_TITLE,
    PROVISIONED_EXTERNAL_ID,
    PROVISIONED_EMAIL,
    PROVISIONED_EMAIL_TYPE,
    PROVISIONED_TEXTS
};
#define PROVISIONED_FOLDED_TEXTS (PROVISIONED_FAMILY_NAME + 1)

struct provisioned_user {
    struct bytes texts[PROVISIONED_TEXTS];
    /* From the proposer, since Unicode's tables change: address_hash() of the folded user name, and
     * the start of each folded name. */
    struct bytes folded[PROVISIONED_FOLDED_TEXTS];
    uint64_t created_ms;
    uint64_t modified_ms;
};
#define PROVISIONED_USER_BYTES_MAX ((size_t)(PROVISIONED_TEXTS + 1) * PROVISIONED_TEXT_BYTES_MAX)
RECORD_TYPE(provisioned_user_record, struct provisioned_user, struct bytes user_id);

/* The numbers are stored. */
enum provisioned_index { PROVISIONED_BY_USER_NAME = 1, PROVISIONED_BY_EXTERNAL_ID = 2 };
RECORD_TYPE(provisioned_index_record, struct bytes, uint64_t index,
            const uint8_t hash[ACCOUNT_HASH_BYTES], struct bytes user_id);

void provisioned_hash_external_id(struct bytes id, uint8_t out[ACCOUNT_HASH_BYTES]);

struct provisioned_keys {
    size_t count;
    struct record_key keys[2];
};
/* Returns the person's entries in those indexes. */
struct provisioned_keys provisioned_keys_of(struct bytes user_id,
                                            const struct provisioned_user *user);

/* True if the provider sees the account, or would if it had not deleted it. */
static inline bool provisioning_covers(const struct account *account)
{
    return (account->flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_ERASED)) == 0 &&
           (!account_is_guest(account) || (account->flags & ACCOUNT_IS_PROVISIONED) != 0);
}

static inline bool provisioning_sees(const struct account *account)
{
    return provisioning_covers(account) && (account->flags & ACCOUNT_IS_DEPROVISIONED) == 0;
}

/* ---- the value of a COMMAND_PROVISION ---- */

/* The numbers are stored. */
enum provision_operation {
    /* The items of the result are a list (account.h) with the id, followed by the person's record.
     * Its `sequence` is 1 if the account is enabled. */
    PROVISION_USER = 1,
    PROVISION_DELETE_USER = 2,
    /* The same with the group's id and name, the first members that were skipped, and its details.
     * Its `sequence` counts all that were skipped. */
    PROVISION_GROUP = 3,
};
#define PROVISION_SKIPPED_MAX 100 /* that a result names */

/* The bits of `fields`. A text of a person has the bit of its number. */
enum provision_field {
    PROVISION_IS_ACTIVE = 1 << PROVISIONED_TEXTS,
    PROVISION_GROUP_NAME = 1 << 0,
    PROVISION_GROUP_EXTERNAL_ID = 1 << 1,
    PROVISION_GROUP_MEMBERS = 1 << 2, /* `added` replaces them */
};

/* If it is refused because of another account or group, the items of the result are that id. */
struct provision_change {
    uint64_t operation;
    struct bytes id;
    uint64_t is_new;       /* `id` is only the preferred one */
    struct bytes reserved; /* as in struct account_change */
    uint64_t fields;       /* what to set */
    /* Of a person: */
    struct bytes user; /* an encoded struct provisioned_user */
    uint64_t is_active;
    struct bytes roles; /* of a new account */
    struct bytes admin_roles;
    struct bytes identity; /* the hash of the issuer and the external id, if there are both */
    /* Of a group: */
    struct bytes name;
    struct bytes external_id;
    struct bytes added; /* sorted lists, without a common id */
    struct bytes removed;
};
#define PROVISION_CHANGE_BYTES_MAX (2 * GROUP_LARGE_MEMBERS_BYTES_MAX + ACCOUNT_CHANGE_BYTES_MAX)
#define PROVISION_RESULT_BYTES_MAX (PROVISIONED_USER_BYTES_MAX + 256)

void provision_change_encode(const struct provision_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int provision_change_decode(struct bytes value, struct provision_change *out);
/* True if it disables a person, or only takes members out of a group. */
bool provision_change_revokes(const struct provision_change *change);

#endif
