/* The records of guests. */
#include "chat/channels/conversation.h"
#include "chat/guests/guest.h"
#include "chat/records/checking.h"

static_assert(ACCOUNT_CHANNEL_ID_BYTES_MAX == STORE_ID_BYTES_MAX, "an account names any channel");

static bool is_guest(struct checker *checker, struct bytes user_id)
{
    struct account account;
    return account_is_id(user_id) && CHECKER_FIND(checker, &account, account_record, user_id) &&
           account_is_guest(&account);
}

static bool is_being_marked(struct checker *checker, struct bytes user_id)
{
    return account_is_id(user_id) &&
           checker_has(checker, RECORD_KEY(guest_marking_record, user_id));
}

static bool is_in_force(struct checker *checker, const struct record *member)
{
    const struct checked_channel *channel = checker_channel(checker, member->parts.life);
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(member->value, subject);
    if (channel == NULL || memcmp(subject, member->parts.person.data, sizeof(subject)) != 0) {
        return false;
    }
    if (!conversation_is_marked(channel->id)) {
        return is_guest(checker, member->value);
    }
    return checker_has(checker, RECORD_KEY(member_record, channel->life, subject)) &&
           (is_guest(checker, member->value) || is_being_marked(checker, member->value));
}

/* Those of private channels follow from the members. Access is never guessed. */
static void reconcile_members(struct checker *checker)
{
    CHECKER_EACH (checker, member, guest_member_record) {
        if (!is_in_force(checker, member)) {
            checker_require(checker, member->key, (struct bytes){0});
        }
    }
    CHECKER_EACH (checker, record, member_record) {
        struct channel_member member;
        CHECKER_DECODE(member_record, record, &member);
        if (is_guest(checker, member.subject) && !is_being_marked(checker, member.subject) &&
            checker_channel(checker, record->parts.life) != NULL) {
            checker_require(
                checker,
                RECORD_KEY(guest_member_record, record->parts.life, record->parts.person.data),
                member.subject);
        }
    }
}

const struct record_type guest_member_record = {
    .name = "channel guest",
    .format = 11,
    .key = {KEY_TAG("Vm"), KEY_LIFE, KEY_SUBJECT},
    .value = {VALUE_BYTES("user_id", MEANS_USER_ID, ACCOUNT_ID_BYTES_MAX)},
    .on_export = EXPORTED,
    .if_lost = "left out; add the guest again, unless it is a private channel",
    .reconcile = reconcile_members,
    .has_spare = true,
    .on_erasure = POLICY_CHANGED("removed; in many private channels, a moment later"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_channels(struct checker *checker)
{
    CHECKER_EACH (checker, member, guest_member_record) {
        const struct checked_channel *channel = checker_channel(checker, member->parts.life);
        if (channel != NULL && !conversation_is_marked(channel->id)) {
            checker_expect(
                checker, RECORD_KEY(guest_channel_record, member->parts.person.data, channel->life),
                channel->id);
        }
    }
}

const struct record_type guest_channel_record = {
    .name = "channel of a guest",
    .format = 11,
    .key = {KEY_TAG("Vc"), KEY_SUBJECT, KEY_LIFE},
    .value = {VALUE_BYTES("channel_id", MEANS_CHANNEL_ID, STORE_ID_BYTES_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_channels,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_member_counts(struct checker *checker)
{
    CHECKER_EACH (checker, member, guest_member_record) {
        checker_expect_number(checker, RECORD_KEY(guest_member_count_record, member->parts.life),
                              1);
    }
}

static void reconcile_flags(struct checker *checker)
{
    CHECKER_EACH (checker, record, conversation_record) {
        struct conversation conversation;
        bool has_guests = false;
        CHECKER_DECODE(conversation_record, record, &conversation);
        CHECKER_EACH (checker, member, guest_member_record, record->parts.life) {
            has_guests = member->value.size > 0;
        }
        if (has_guests != ((conversation.flags & CONVERSATION_HAS_GUESTS) != 0)) {
            conversation.flags ^= CONVERSATION_HAS_GUESTS;
            CHECKER_REQUIRE(checker, &conversation, conversation_record, record->parts.life);
        }
    }
}

const struct record_type guest_member_count_record = {
    .name = "count of a channel's guests",
    .format = 11,
    .key = {KEY_TAG("Vn"), KEY_LIFE},
    .value = {VALUE_NUMBER("count", 8)},
    .on_export = NOT_EXPORTED,
    .derive = derive_member_counts,
    .merge = record_merge_sum,
    .reconcile = reconcile_flags,
    .on_erasure = POLICY_CHANGED("it follows the memberships that it counts"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_channel_counts(struct checker *checker)
{
    CHECKER_EACH (checker, channel, guest_channel_record) {
        checker_expect_number(
            checker, RECORD_KEY(guest_channel_count_record, channel->parts.person.data), 1);
    }
}

const struct record_type guest_channel_count_record = {
    .name = "count of a guest's channels",
    .format = 11,
    .key = {KEY_TAG("Vk"), KEY_SUBJECT},
    .value = {VALUE_NUMBER("count", 8)},
    .on_export = NOT_EXPORTED,
    .derive = derive_channel_counts,
    .merge = record_merge_sum,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_CHANGED("it follows the memberships that it counts"),
    .on_restore = RESTORE_KEEPS,
};

static void derive_ends(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record) {
        struct account account;
        CHECKER_DECODE(account_record, record, &account);
        if (guest_end_of(&account) != 0) {
            checker_expect(checker,
                           RECORD_KEY(guest_end_record, guest_end_of(&account), account.id),
                           CHECKER_MARK);
        }
    }
}

const struct record_type guest_end_record = {
    .name = "end date of a guest",
    .format = 11,
    .key = {KEY_TAG("Ve"), KEY_NUMBER("until_ms", 8), KEY_USER_ID},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_ends,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field marking_fields[] = {
    RECORD_INTERNAL(guest_marking, after, RECORD_KEY_BYTES_MAX),
};

const struct record_type guest_marking_record = {
    .name = "marking of a guest's private channels",
    .format = 11,
    .key = {KEY_TAG("Vw"), KEY_USER_ID},
    .value = {VALUE_STRUCT(guest_marking, marking_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the salvage marks the channels itself",
    .on_erasure = POLICY_CHANGED("removed once the person's private channels are unmarked"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const guest_records[] = {
    &guest_member_record,
    &guest_channel_record,
    &guest_member_count_record,
    &guest_channel_count_record,
    &guest_end_record,
    &guest_marking_record,
    NULL,
};
