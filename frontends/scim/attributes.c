/* The attributes of people and groups. */
#include "scim/attributes.h"

#include "base/ascii.h"
#include "raftogram/v1/accounts.pb-c.h"

#define OF_USER(member) offsetof(Raftogram__V1__ProvisionedUser, member)
#define OF_GROUP(member) offsetof(Raftogram__V1__ProvisionedGroup, member)
#define ROW(name_, sub_, kind_, field_, offset_, ...) \
    {.name = (name_),                                 \
     .sub = (sub_),                                   \
     .kind = SCIM_##kind_,                            \
     .field = (field_),                               \
     .offset = (offset_),                             \
     .description = __VA_ARGS__}

static const struct scim_attribute user_attributes[] = {
    ROW("id", "", ID, "userId", OF_USER(user_id), NULL),
    ROW("externalId", "", TEXT, "externalId", OF_USER(external_id), NULL),
    ROW("userName", "", TEXT, "userName", OF_USER(user_name), "The name at the provider.",
        .is_required = true),
    ROW("name", "formatted", TEXT, "formattedName", OF_USER(formatted_name), "The full name.",
        .is_prose = true),
    ROW("name", "givenName", TEXT, "givenName", OF_USER(given_name), "The given name.",
        .is_prose = true),
    ROW("name", "familyName", TEXT, "familyName", OF_USER(family_name), "The family name.",
        .is_prose = true),
    ROW("name", "middleName", TEXT, "middleName", OF_USER(middle_name), "The middle name.",
        .is_prose = true),
    ROW("name", "honorificPrefix", TEXT, "honorificPrefix", OF_USER(honorific_prefix),
        "A title before the name.", .is_prose = true),
    ROW("name", "honorificSuffix", TEXT, "honorificSuffix", OF_USER(honorific_suffix),
        "A title after the name.", .is_prose = true),
    ROW("displayName", "", TEXT, "displayName", OF_USER(display_name), "The name that others see.",
        .is_prose = true),
    ROW("title", "", TEXT, "title", OF_USER(title), "The job title.", .is_prose = true),
    ROW("emails", "value", TEXT, "email", OF_USER(email), "The address.", .is_list = true),
    ROW("emails", "type", TEXT, "emailType", OF_USER(email_type), "Its kind, such as work.",
        .is_list = true),
    ROW("emails", "primary", PRIMARY, NULL, 0, "Only the primary address is kept.",
        .is_list = true),
    ROW("active", "", ACTIVE, "isActive", 0, "False disables the account."),
    ROW("meta", "", META, NULL, 0, NULL),
    {0},
};

static const struct scim_attribute group_attributes[] = {
    ROW("id", "", ID, "groupId", OF_GROUP(group_id), NULL),
    ROW("externalId", "", TEXT, "externalId", OF_GROUP(external_id), NULL),
    ROW("displayName", "", TEXT, "displayName", OF_GROUP(display_name), "The group's name.",
        .is_prose = true, .is_required = true),
    ROW("members", "value", MEMBERS, "memberIds", 0, "The id of a user.", .is_list = true),
    ROW("meta", "", META, NULL, 0, NULL),
    {0},
};

const struct scim_type scim_users = {
    .name = "User",
    .endpoint = "Users",
    .urn = SCIM_CORE_URN "User",
    .field = "user",
    .id_field = "userId",
    .attributes = user_attributes,
    .created_offset = OF_USER(created_unix_ms),
    .modified_offset = OF_USER(modified_unix_ms),
    .list = DISPATCH_LIST_PROVISIONED_USERS,
    .write = DISPATCH_PROVISION_USER,
    .remove = DISPATCH_DEPROVISION_USER,
};

const struct scim_type scim_groups = {
    .name = "Group",
    .endpoint = "Groups",
    .urn = SCIM_CORE_URN "Group",
    .field = "group",
    .id_field = "groupId",
    .attributes = group_attributes,
    .created_offset = OF_GROUP(created_unix_ms),
    .modified_offset = OF_GROUP(modified_unix_ms),
    .list = DISPATCH_LIST_PROVISIONED_GROUPS,
    .write = DISPATCH_PROVISION_GROUP,
    .remove = DISPATCH_DELETE_GROUP,
};

const struct scim_attribute *scim_find_attribute(const struct scim_type *type, struct bytes name,
                                                 struct bytes sub)
{
    for (const struct scim_attribute *row = type->attributes; row->name != NULL; row++) {
        if (ascii_equal(name, row->name) && (sub.size == 0 || ascii_equal(sub, row->sub))) {
            return row;
        }
    }
    return NULL;
}
