/* The records of provisioned people. */
#include "base/sha256.h"
#include "chat/provisioning/provisioning.h"
#include "chat/records/checking.h"

#include <string.h>

/* clang-format off */
#define TEXT(number, name) \
    {offsetof(struct provisioned_user, texts[number]), PROVISIONED_TEXT_BYTES_MAX, (name), MEANS_TEXT}
#define FOLDED(number, name) \
    {offsetof(struct provisioned_user, folded[number]), ACCOUNT_FOLDED_BYTES_MAX, (name), MEANS_INTERNAL}
/* clang-format on */

static_assert(ACCOUNT_HASH_BYTES <= ACCOUNT_FOLDED_BYTES_MAX, "the hash of the user name fits");

static const struct record_field user_fields[] = {
    TEXT(PROVISIONED_USER_NAME, "user_name"),
    TEXT(PROVISIONED_DISPLAY_NAME, "display_name"),
    TEXT(PROVISIONED_FORMATTED_NAME, "formatted_name"),
    TEXT(PROVISIONED_GIVEN_NAME, "given_name"),
    TEXT(PROVISIONED_FAMILY_NAME, "family_name"),
    TEXT(PROVISIONED_MIDDLE_NAME, "middle_name"),
    TEXT(PROVISIONED_HONORIFIC_PREFIX, "honorific_prefix"),
    TEXT(PROVISIONED_HONORIFIC_SUFFIX, "honorific_suffix"),
    TEXT(PROVISIONED_TITLE, "title"),
    TEXT(PROVISIONED_EXTERNAL_ID, "external_id"),
    TEXT(PROVISIONED_EMAIL, "email"),
    TEXT(PROVISIONED_EMAIL_TYPE, "email_type"),
    FOLDED(PROVISIONED_USER_NAME, "folded_user_name"),
    FOLDED(PROVISIONED_DISPLAY_NAME, "folded_display_name"),
    FOLDED(PROVISIONED_FORMATTED_NAME, "folded_formatted_name"),
    FOLDED(PROVISIONED_GIVEN_NAME, "folded_given_name"),
    FOLDED(PROVISIONED_FAMILY_NAME, "folded_family_name"),
    RECORD_NUMBER(provisioned_user, created_ms),
    RECORD_NUMBER(provisioned_user, modified_ms),
};

static bool is_user(const void *value)
{
    const struct provisioned_user *user = value;
    for (size_t i = 0; i < PROVISIONED_TEXTS; i++) {
        const struct bytes text = user->texts[i];
        if (!bytes_is_utf8(text) || (text.size > 0 && memchr(text.data, 0, text.size) != NULL)) {
            return false;
        }
    }
    return user->texts[PROVISIONED_EMAIL].size <= ACCOUNT_EMAIL_BYTES_MAX;
}

const struct record_type provisioned_user_record = {
    .name = "provisioned user",
    .format = 13,
    .key = {KEY_TAG("Pu"), KEY_USER_ID},
    .value = {VALUE_STRUCT(provisioned_user, user_fields), .is_valid = is_user},
    .on_export = EXPORTED,
    .if_lost = "the provider finds the person by their address; have it send everybody again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

void provisioned_hash_external_id(struct bytes id, uint8_t out[ACCOUNT_HASH_BYTES])
{
    sha256(id, out);
}

struct provisioned_keys provisioned_keys_of(struct bytes user_id,
                                            const struct provisioned_user *user)
{
    const struct bytes name_hash = user->folded[PROVISIONED_USER_NAME];
    const struct bytes external_id = user->texts[PROVISIONED_EXTERNAL_ID];
    struct provisioned_keys out = {0};
    if (name_hash.size == ACCOUNT_HASH_BYTES) {
        out.keys[out.count++] =
            RECORD_KEY(provisioned_index_record, PROVISIONED_BY_USER_NAME, name_hash.data, user_id);
    }
    if (external_id.size > 0) {
        uint8_t hash[ACCOUNT_HASH_BYTES];
        provisioned_hash_external_id(external_id, hash);
        out.keys[out.count++] =
            RECORD_KEY(provisioned_index_record, PROVISIONED_BY_EXTERNAL_ID, hash, user_id);
    }
    return out;
}

static void derive_index(struct checker *checker)
{
    CHECKER_EACH (checker, record, provisioned_user_record) {
        struct provisioned_user user;
        CHECKER_DECODE(provisioned_user_record, record, &user);
        const struct provisioned_keys keys = provisioned_keys_of(record->parts.person, &user);
        for (size_t i = 0; i < keys.count; i++) {
            checker_expect(checker, keys.keys[i], CHECKER_MARK);
        }
    }
}

const struct record_type provisioned_index_record = {
    .name = "provisioned user index",
    .format = 13,
    .key = {KEY_TAG("Pi"), KEY_NUMBER("index", 1), KEY_ID("hash", ACCOUNT_HASH_BYTES), KEY_USER_ID},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_index,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const provisioning_records[] = {
    &provisioned_user_record,
    &provisioned_index_record,
    NULL,
};
