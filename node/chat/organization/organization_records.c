/* The records of the organization. */
#include "chat/organization/links.h"
#include "chat/organization/organization.h"
#include "chat/records/record_type.h"

static const struct record_field organization_fields[] = {
    RECORD_FIELD(organization, name, ORGANIZATION_NAME_BYTES_MAX, MEANS_TEXT),
    RECORD_INTERNAL(organization, logo_version, ORGANIZATION_VERSION_BYTES),
};

const struct record_type organization_record = {
    .name = "organization",
    .format = 11,
    .key = {KEY_TAG("Yo")},
    .value = {VALUE_STRUCT(organization, organization_fields)},
    .on_export = EXPORTED,
    .if_lost = "left out; set the name and the logo again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field logo_fields[] = {
    RECORD_INTERNAL(organization_logo, version, ORGANIZATION_VERSION_BYTES),
    RECORD_BYTES(organization_logo, image, ORGANIZATION_LOGO_BYTES_MAX),
};

const struct record_type logo_record = {
    .name = "logo",
    .format = 11,
    .key = {KEY_TAG("Yl")},
    .value = {VALUE_STRUCT(organization_logo, logo_fields)},
    .on_export = EXPORTED,
    .if_lost = "left out; set the name and the logo again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field links_fields[] = {
    RECORD_FIELD(links, call_url, LINKS_URL_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(links, patterns, LINKS_PATTERNS_BYTES_MAX, MEANS_NAMES),
};

const struct record_type links_record = {
    .name = "links",
    .format = 13,
    .key = {KEY_TAG("Yk")},
    .value = {VALUE_STRUCT(links, links_fields)},
    .on_export = EXPORTED,
    .if_lost = "left out; set the links again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const organization_records[] = {
    &organization_record,
    &logo_record,
    &links_record,
    NULL,
};
