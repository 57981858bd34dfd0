/* The records of end users. */
#include "chat/channels/conversation.h"
#include "chat/command.h"
#include "chat/end_users/end_user.h"
#include "chat/records/checking.h"

static const struct record_field end_user_fields[] = {
    RECORD_FIELD(end_user, subject, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(end_user, metadata, METADATA_BYTES_MAX, MEANS_NAMES),
};

static bool is_end_user(const void *value)
{
    const struct end_user *end_user = value;
    return end_user->subject.size > 0 && metadata_is_valid(end_user->metadata);
}

/* The substitute for a lost account is a person's, and could be given a password and roles. */
static void reconcile_accounts(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record, bytes_of_text(END_USER_ID_PREFIX)) {
        struct account account;
        CHECKER_DECODE(account_record, record, &account);
        const bool is_substitute = account.password_index > checker_applied_index(checker);
        if (is_substitute && end_user_is_id(account.id) && !account_is_end_user(&account)) {
            account.flags &= ~(uint64_t)ACCOUNT_IS_UNCLAIMED;
            account.flags |= ACCOUNT_IS_END_USER;
            account.flags |= (account.flags & ACCOUNT_IS_ERASED) == 0 ? ACCOUNT_IS_GUEST : 0u;
            CHECKER_REQUIRE(checker, &account, account_record, account.id);
        }
    }
}

static bool lacks_account(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(account_record, record->parts.person));
}

const struct record_type end_user_record = {
    .name = "end user",
    .format = COMMAND_END_USERS_FORMAT,
    .key = {KEY_TAG("Vu"), KEY_USER_ID},
    .value = {VALUE_STRUCT(end_user, end_user_fields), .is_valid = is_end_user},
    .on_export = EXPORTED,
    .if_lost = "left out; the subject no longer logs in to this account, and is not banned: call "
               "SetEndUser, then add the new account to their channels or disable it",
    .reconcile = reconcile_accounts,
    .has_spare = true,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = lacks_account,
};

static void derive_subjects(struct checker *checker)
{
    CHECKER_EACH (checker, record, end_user_record) {
        struct end_user end_user;
        uint8_t subject[ACCOUNT_KEY_BYTES];
        CHECKER_DECODE(end_user_record, record, &end_user);
        account_subject_key(end_user.subject, subject);
        checker_expect(checker, RECORD_KEY(end_user_subject_record, subject), record->parts.person);
    }
}

const struct record_type end_user_subject_record = {
    .name = "subject of an end user",
    .format = COMMAND_END_USERS_FORMAT,
    .key = {KEY_TAG("Vs"), KEY_ID("subject", ACCOUNT_KEY_BYTES)},
    .value = {VALUE_BYTES("user_id", MEANS_USER_ID, ACCOUNT_ID_BYTES_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_subjects,
    .on_erasure = POLICY_CHANGED("removed at once, which frees the subject"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_erased(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record, bytes_of_text(END_USER_ID_PREFIX)) {
        struct account account;
        CHECKER_DECODE(account_record, record, &account);
        if (account_is_end_user(&account) && (account.flags & ACCOUNT_IS_ERASED) != 0) {
            checker_expect(checker, RECORD_KEY(erased_end_user_record, account.id), CHECKER_MARK);
        }
    }
}

const struct record_type erased_end_user_record = {
    .name = "erased end user",
    .format = COMMAND_END_USERS_FORMAT,
    .key = {KEY_TAG("Vx"), KEY_USER_ID},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_erased,
    .on_erasure = POLICY_KEPT("it has only the random user id"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field channel_fields[] = {
    RECORD_NUMBER(end_user_channel, count),
};

static uint64_t count_members(struct checker *checker, uint64_t life)
{
    uint64_t count = 0;
    CHECKER_EACH (checker, record, member_record, life) {
        struct channel_member member;
        struct account account;
        CHECKER_DECODE(member_record, record, &member);
        count += end_user_is_id(member.subject) &&
                 CHECKER_FIND(checker, &account, account_record, member.subject) &&
                 account_is_end_user(&account);
    }
    return count;
}

static void reconcile_channels(struct checker *checker)
{
    CHECKER_EACH (checker, record, conversation_record) {
        const uint64_t life = record->parts.life;
        const struct checked_channel *channel = checker_channel(checker, life);
        struct conversation conversation;
        struct end_user_channel counted;
        CHECKER_DECODE(conversation_record, record, &conversation);
        const uint64_t count = count_members(checker, life);
        const bool is_found = CHECKER_FIND(checker, &counted, end_user_channel_record, life);
        const bool has_flag = (conversation.flags & CONVERSATION_HAS_END_USERS) != 0;
        if (channel == NULL || (count == 0 && !is_found && !has_flag)) {
            continue;
        }
        counted.count = count;
        CHECKER_REQUIRE(checker, &counted, end_user_channel_record, life);
        if (!has_flag) {
            conversation.flags |= CONVERSATION_HAS_END_USERS;
            CHECKER_REQUIRE(checker, &conversation, conversation_record, life);
        }
    }
}

const struct record_type end_user_channel_record = {
    .name = "end users of a channel",
    .format = COMMAND_END_USERS_FORMAT,
    .key = {KEY_TAG("Vr"), KEY_LIFE},
    .value = {VALUE_STRUCT(end_user_channel, channel_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "counted again; nothing is lost",
    .reconcile = reconcile_channels,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const end_user_records[] = {
    &end_user_record,
    &end_user_subject_record,
    &erased_end_user_record,
    &end_user_channel_record,
    NULL,
};
