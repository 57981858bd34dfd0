/* Encodes and checks a struct provision_change. */
#include "chat/provisioning/provisioning.h"

#include "base/errors.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_NUMBER(provision_change, operation),
    RECORD_BYTES(provision_change, id, ACCOUNT_ID_BYTES_MAX),
    RECORD_NUMBER(provision_change, is_new),
    RECORD_BYTES(provision_change, reserved, ACCOUNT_RESERVED_BYTES_MAX),
    RECORD_NUMBER(provision_change, fields),
    RECORD_BYTES(provision_change, user, PROVISIONED_USER_BYTES_MAX),
    RECORD_NUMBER(provision_change, is_active),
    RECORD_BYTES(provision_change, roles, ACCOUNT_ROLES_BYTES_MAX),
    RECORD_BYTES(provision_change, admin_roles, ACCOUNT_ROLES_BYTES_MAX),
    RECORD_BYTES(provision_change, identity, ACCOUNT_HASH_BYTES),
    RECORD_BYTES(provision_change, name, GROUP_FULL_NAME_BYTES_MAX),
    RECORD_BYTES(provision_change, external_id, GROUP_EXTERNAL_ID_BYTES_MAX),
    RECORD_BYTES(provision_change, added, GROUP_LARGE_MEMBERS_BYTES_MAX),
    RECORD_BYTES(provision_change, removed, GROUP_LARGE_MEMBERS_BYTES_MAX),
};

void provision_change_encode(const struct provision_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

static bool is_valid_for_user(const struct provision_change *change)
{
    struct provisioned_user user;
    if (RECORD_DECODE(provisioned_user_record, change->user, &user) != 0) {
        return false;
    }
    const bool sets_user_name = (change->fields & 1u << PROVISIONED_USER_NAME) != 0;
    const bool has_user_name = user.texts[PROVISIONED_USER_NAME].size > 0 &&
                               user.folded[PROVISIONED_USER_NAME].size == ACCOUNT_HASH_BYTES;
    return (sets_user_name ? has_user_name : change->is_new == 0) &&
           (change->identity.size == 0 || change->identity.size == ACCOUNT_HASH_BYTES) &&
           account_is_role_list(change->roles);
}

static bool is_valid_for_group(const struct provision_change *change)
{
    const bool sets_name = (change->fields & PROVISION_GROUP_NAME) != 0;
    return (sets_name ? change->name.size > 0 : change->is_new == 0) &&
           bytes_is_utf8(change->name) && bytes_is_utf8(change->external_id) &&
           group_is_member_list(change->added, GROUP_LARGE_MEMBERS_MAX) &&
           group_is_member_list(change->removed, GROUP_LARGE_MEMBERS_MAX);
}

static bool is_valid(const struct provision_change *change)
{
    switch (change->operation) {
    case PROVISION_USER:
        return is_valid_for_user(change);
    case PROVISION_DELETE_USER:
        return change->is_new == 0;
    case PROVISION_GROUP:
        return is_valid_for_group(change);
    default:
        return false;
    }
}

int provision_change_decode(struct bytes value, struct provision_change *out)
{
    const int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && account_is_id(out->id) && account_is_role_list(out->admin_roles) &&
                   is_valid(out)
               ? 0
               : ERR_CORRUPT;
}

bool provision_change_revokes(const struct provision_change *change)
{
    if (change->is_new != 0) {
        return false;
    }
    if (change->operation == PROVISION_GROUP) {
        return change->added.size == 0;
    }
    return change->operation == PROVISION_DELETE_USER ||
           ((change->fields & PROVISION_IS_ACTIVE) != 0 && change->is_active == 0);
}
