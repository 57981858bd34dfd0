/* The command that changes a profile, and with it the name. */
#include "base/errors.h"
#include "chat/accounts/apply_accounts.h"
#include "chat/command_type.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/profiles/profile.h"
#include "chat/record_codec.h"

#define CHANGE_BYTES_MAX 1024

static const struct record_field fields[] = {
    RECORD_BYTES(profile_change, user_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_NUMBER(profile_change, fields),
    RECORD_BYTES(profile_change, name, ACCOUNT_NAME_BYTES_MAX),
    RECORD_BYTES(profile_change, folded, ACCOUNT_FOLDED_BYTES_MAX),
    RECORD_BYTES(profile_change, profile.title, PROFILE_TITLE_BYTES_MAX),
    RECORD_BYTES(profile_change, profile.pronouns, PROFILE_PRONOUNS_BYTES_MAX),
    RECORD_BYTES(profile_change, profile.phone, PROFILE_PHONE_BYTES_MAX),
};

void profile_change_encode(const struct profile_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

int profile_change_decode(struct bytes value, struct profile_change *out)
{
    const bool is_valid = record_decode(fields, RECORD_COUNT(fields), value, out) == 0 &&
                          account_is_id(out->user_id) && bytes_is_utf8(out->name) &&
                          profile_is_valid(&out->profile);
    return is_valid ? 0 : ERR_CORRUPT;
}

static void put_profile(struct record_access *records, const struct profile_change *change)
{
    struct profile profile;
    RECORDS_GET(records, &profile, profile_record, change->user_id);
    if ((change->fields & PROFILE_TITLE) != 0) {
        profile.title = change->profile.title;
    }
    if ((change->fields & PROFILE_PRONOUNS) != 0) {
        profile.pronouns = change->profile.pronouns;
    }
    if ((change->fields & PROFILE_PHONE) != 0) {
        profile.phone = change->profile.phone;
    }
    const bool is_empty = profile.title.size + profile.pronouns.size + profile.phone.size == 0;
    RECORDS_PUT(records, is_empty ? NULL : &profile, profile_record, change->user_id);
}

static enum command_outcome set(struct record_access *records, const struct profile_change *change,
                                struct buf *result)
{
    struct account before;
    if (!records_get_account(records, change->user_id, &before) ||
        (before.flags & ACCOUNT_IS_ERASED) != 0) {
        return COMMAND_USER_NOT_FOUND;
    }
    if (records_is_end_user(records, change->user_id)) {
        return COMMAND_IS_END_USER;
    }
    struct account after = before;
    if ((change->fields & PROFILE_NAME) != 0) {
        after.name = change->name;
        after.folded = change->folded;
        after.flags |= ACCOUNT_HAS_OWN_NAME;
        records_update_account(records, &before, &after);
    }
    put_profile(records, change);
    after.password = (struct bytes){0};
    RECORD_ENCODE(account_record, &after, result);
    records_fail(records, buf_failed(result) ? ERR_NOMEM : 0);
    return COMMAND_OK;
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {
        .chat = chat, .index = apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms};
    struct buf *result = &chat->applier.result;
    struct profile_change change;
    buf_reset(result);
    out->outcome = profile_change_decode(command->value, &change) == 0
                       ? set(&records, &change, result)
                       : COMMAND_REFUSED;
    out->items = buf_bytes(result);
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    (void)command;
    return command_footprint_of(FOOTPRINT_GROWS, ACCOUNT_FOLDED_BYTES_MAX);
}

static void describe(const struct command *command, struct buf *out)
{
    struct profile_change change;
    if (profile_change_decode(command->value, &change) == 0) {
        buf_append_text(out, " user_id=");
        command_describe_text(change.user_id, out);
    }
}

const struct command_type profiles_commands[] = {
    {
        .number = COMMAND_PROFILE,
        .name = "profile",
        .format = COMMAND_DAILY_FORMAT,
        .fields = {COMMAND_FIELD(value, CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
        .result_items_bytes_max = ACCOUNT_RESULT_BYTES_MAX,
    },
    {0},
};
