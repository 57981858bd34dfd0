/* The record of a profile. */
#include "chat/profiles/profile.h"
#include "chat/records/record_type.h"

#include <string.h>

static bool is_text(struct bytes text)
{
    return text.size == 0 || (bytes_is_utf8(text) && memchr(text.data, 0, text.size) == NULL);
}

bool profile_is_valid(const struct profile *profile)
{
    return is_text(profile->title) && is_text(profile->pronouns) && is_text(profile->phone);
}

static bool is_valid(const void *value)
{
    return profile_is_valid(value);
}

static const struct record_field fields[] = {
    RECORD_FIELD(profile, title, PROFILE_TITLE_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(profile, pronouns, PROFILE_PRONOUNS_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(profile, phone, PROFILE_PHONE_BYTES_MAX, MEANS_TEXT),
};

const struct record_type profile_record = {
    .name = "profile",
    .format = 14,
    .key = {KEY_TAG("Pp"), KEY_USER_ID},
    .value = {VALUE_STRUCT(profile, fields), .is_valid = is_valid},
    .on_export = EXPORTED,
    .if_lost = "left out; the person has to enter their title, pronouns and phone number again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const profiles_records[] = {&profile_record, NULL};
