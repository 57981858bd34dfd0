/* Compares the members of each channel and group of the earlier backup with the later one. */
#include "chat/restrictions/carry_channels.h"

#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/channels/apply_members.h"
#include "chat/channels/channel_walk.h"
#include "chat/channels/claims.h"
#include "chat/groups/apply_group_members.h"
#include "chat/guests/apply_guests.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/hooks/apply_periods.h"
#include "chat/make_private/move.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "chat/trash/trash.h"

/* One channel of the earlier backup. */
struct place {
    struct carry *carry;
    struct channel_info info;
    uint64_t life;
    struct conversation later; /* all zero unless `is_known` */
    bool is_known;
};

static void for_each_channel(struct carry *carry, void (*each)(const struct place *))
{
    struct place place = {.carry = carry};
    while (carry_check(carry, walk_next_channel(carry->chat, &place.info, &(size_t){0}))) {
        place.life = channel_info_life(&place.info);
        const struct bytes value =
            later_get(carry->later, RECORD_KEY(conversation_record, place.life));
        place.is_known = value.size > 0;
        if (carry_check(carry, RECORD_DECODE(conversation_record, value, &place.later))) {
            each(&place);
        }
    }
}

static struct restriction restriction_at(const struct place *place, const char *kind,
                                         struct bytes user_id)
{
    return (struct restriction){kind, .user_id = user_id,
                                .id = bytes_of_text(channel_plain_id(&place->info))};
}

static const char *name_of(const struct place *place)
{
    return place->info.name[0] != '\0' ? place->info.name : channel_plain_id(&place->info);
}

/* ---- channels that were made private ---- */

/* False for a guest who was not in the channel, and for an account that did not exist yet. */
static bool had_access(const struct place *place, struct bytes id)
{
    struct carry *carry = place->carry;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct buf memory = {0};
    struct account account;
    account_subject_key(id, subject);
    const bool is_known = carry_check(carry, chat_find_account(carry->chat, id, &memory, &account));
    buf_finish(&memory);
    if (!is_known) {
        return !carry_find_later_account(carry, id, &account);
    }
    return !account_is_guest(&account) ||
           carry_check(carry, chat_get_record(carry->chat,
                                              RECORD_KEY(guest_member_record, place->life, subject),
                                              NULL));
}

/* The first of the list becomes the owner, so the later owner comes first. */
static void list_stayers(const struct place *place, struct buf *out)
{
    const struct record_key prefix = RECORD_PREFIX(member_record, place->life);
    for (int pass = 0; pass < 2; pass++) {
        struct record_key key = {0};
        size_t count = 0;
        for (struct bytes value;
             count < MOVE_MEMBERS_MAX && later_next(place->carry->later, prefix, &key, &value);) {
            const struct bytes subject = {key.data + prefix.size, key.size - prefix.size};
            struct channel_member member;
            if (bytes_equal(subject, place->later.owner) == (pass == 0) &&
                carry_check(place->carry, RECORD_DECODE(member_record, value, &member)) &&
                had_access(place, member.subject)) {
                account_list_add(out, member.subject);
                count++;
            }
        }
    }
}

static bool make_private(const struct place *place, struct bytes private_id, struct bytes stayers)
{
    const struct move_change change = {
        .operation = MOVE_CHANNEL,
        .claims = claims_pack((struct claims){.grants = UINT32_MAX}),
        .channel_id = bytes_of_text(place->info.id),
        .private_id = private_id,
        .member_ids = stayers,
    };
    struct buf value = {0};
    struct buf entry = {0};
    move_change_encode(&change, &value);
    struct command command = {.kind = COMMAND_MAKE_PRIVATE, .value = buf_bytes(&value)};
    account_subject_key(bytes_of_text(stayers.data), command.guard.subject);
    command_encode(&command, &entry);
    buf_finish(&value);
    return carry_apply(place->carry, &entry);
}

static bool put_in_trash(const struct place *place)
{
    struct buf entry = {0};
    trash_append_command(
        &(struct trash_change){TRASH_PUT, bytes_of_text(place->info.id),
                               .claims = claims_pack((struct claims){.grants = UINT32_MAX})},
        (struct command){.kind = COMMAND_TRASH}, &entry);
    return carry_apply(place->carry, &entry);
}

/* If its members are unknown, or none of them had access, only the trash keeps it closed. */
static void carry_move(const struct place *place)
{
    const struct bytes id = later_find_private_id(place->carry->later, place->life);
    if (channel_is_private(&place->info) ||
        (id.size == 0 && (place->later.flags & CONVERSATION_IS_PRIVATE) == 0)) {
        return;
    }
    struct restriction restriction = restriction_at(place, "private", (struct bytes){0});
    struct buf stayers = {0};
    list_stayers(place, &stayers);
    if (carry_check(place->carry, buf_failed(&stayers) ? ERR_NOMEM : 0) && id.size > 0 &&
        stayers.size > 0 && make_private(place, id, buf_bytes(&stayers))) {
        carry_report(place->carry, restriction, "channel \"%s\" is private", name_of(place));
    } else if (place->info.is_trashed || put_in_trash(place)) {
        restriction.is_warning = true;
        carry_report(
            place->carry, restriction,
            "channel \"%s\" was made private since, and is in the trash: it is public once "
            "you restore it from there",
            name_of(place));
    } else {
        restriction.kind = "refused";
        restriction.is_warning = true;
        carry_report(place->carry, restriction,
                     "channel \"%s\" could not be made private: do that after the restore",
                     name_of(place));
    }
    buf_finish(&stayers);
}

void carry_moves(struct carry *carry)
{
    for_each_channel(carry, carry_move);
}

/* ---- removals ---- */

/* Otherwise the member of longest standing would take over. */
static void hand_over(const struct place *place, struct record_access *records,
                      struct bytes user_id)
{
    const struct bytes heir = place->later.owner;
    struct conversation conversation = records_get_conversation(records, place->life);
    struct channel_member member;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    if (bytes_equal(conversation.owner, (struct bytes){subject, sizeof(subject)}) &&
        heir.size > 0 && records_get_member(records, place->life, heir.data, &member) &&
        records_may_own(records, member.subject)) {
        conversation.owner = heir;
        records_end_period(records, place->life, bytes_of_text(place->info.id));
        RECORDS_PUT(records, &conversation, conversation_record, place->life);
        records_note_new_owner(records, place->life);
    }
}

static void take_out(const struct place *place, struct bytes user_id)
{
    struct carry *carry = place->carry;
    struct overlay_channel *channel = NULL;
    struct buf list = {0};
    account_list_add(&list, user_id);
    struct record_access records = carry_begin_edit(carry);
    records_fail(&records, buf_failed(&list) ? ERR_NOMEM : 0);
    records_fail(&records,
                 apply_find_kept_channel(carry->chat, bytes_of_text(place->info.id), &channel));
    if (records.rc == 0) {
        channel->pins++;
        if (channel_is_private(&place->info)) {
            if (!place->info.is_trashed) { /* there the removal also names a new keeper */
                hand_over(place, &records, user_id);
            }
            carry->command.kind = COMMAND_REMOVE_MEMBER;
            carry->command.author_id = user_id;
            carry->command.payload = buf_bytes(&list);
            records_fail(&records, apply_restored_removal(carry->chat, &carry->command, channel));
        } else {
            const struct attended at = attended_of(&records, channel);
            const struct reader_key reader = reader_key_of(user_id);
            joins_leave(&at, &reader, false);
            guests_revoke(&at, user_id);
        }
        channel->pins--;
    }
    carry_end_edit(carry, &records);
    buf_finish(&list);
    carry_report(carry, restriction_at(place, "removed", user_id),
                 "%.*s is removed from channel \"%s\"", CARRY_TEXT(user_id), name_of(place));
}

/* A guest who has become a member has no such record any longer, but has lost nothing. */
static bool is_still_guest(struct carry *carry, struct bytes user_id)
{
    struct account account;
    return carry_find_later_account(carry, user_id, &account) && account_is_guest(&account);
}

/* Its members' removals have gone with it. Those of a direct channel never change. */
static void warn_if_deleted(const struct place *place)
{
    struct carry *carry = place->carry;
    struct conversation earlier;
    if (channel_is_private(&place->info) &&
        later_lacks(carry->later, RECORD_KEY(conversation_record, place->life)) &&
        carry_check(carry,
                    CHAT_READ(carry->chat, NULL, &earlier, conversation_record, place->life)) &&
        (earlier.flags & CONVERSATION_IS_DIRECT) == 0) {
        struct restriction restriction = restriction_at(place, "deleted", (struct bytes){0});
        restriction.is_warning = true;
        carry_report(carry, restriction,
                     "private channel \"%s\" was deleted since, and is back with its earlier "
                     "members: check them",
                     name_of(place));
    }
}

static void carry_members(const struct place *place)
{
    if (!place->is_known) {
        warn_if_deleted(place);
        return;
    }
    struct carry *carry = place->carry;
    const bool is_private = channel_is_private(&place->info);
    const struct record_key prefix = is_private ? RECORD_PREFIX(member_record, place->life)
                                                : RECORD_PREFIX(guest_member_record, place->life);
    struct record_key key = {0};
    struct buf value = {0};
    bool has_removed = false;
    while (carry_next(carry, prefix, &key, &value)) {
        struct channel_member member = {.subject = buf_bytes(&value)};
        if (later_lacks(carry->later, key) &&
            (is_private
                 ? carry_check(carry, RECORD_DECODE(member_record, buf_bytes(&value), &member))
                 : is_still_guest(carry, member.subject))) {
            take_out(place, member.subject);
            has_removed = true;
        }
    }
    if (is_private && has_removed && !carry_next(carry, prefix, &(struct record_key){0}, NULL)) {
        struct restriction restriction = restriction_at(place, "empty", (struct bytes){0});
        restriction.is_warning = true;
        carry_report(carry, restriction,
                     "nobody is left in channel \"%s\": to give a new member its history, add "
                     "them with conversations: [access]",
                     name_of(place));
    }
    buf_finish(&value);
}

/* Only a group with details can have channels. */
static void leave_group(struct carry *carry, struct bytes group_id, struct bytes user_id)
{
    struct record_access records = carry_begin_edit(carry);
    if (records_get(&records, RECORD_KEY(group_details_record, group_id)).size > 0) {
        struct group_edit edit = groups_begin_edit(&records, &carry->command, group_id);
        groups_set_member(&edit, user_id, false);
        (void)groups_end_edit(&edit); /* it refuses only additions */
    } else {
        records_put(&records, RECORD_KEY(group_member_record, group_id, user_id),
                    (struct bytes){0});
    }
    carry_end_edit(carry, &records);
    carry_report(carry, (struct restriction){"group", .user_id = user_id, .id = group_id},
                 "%.*s is removed from group %.*s", CARRY_TEXT(user_id), CARRY_TEXT(group_id));
}

void carry_removals(struct carry *carry)
{
    struct record_key key = {0};
    while (carry_next(carry, RECORD_PREFIX(group_member_record), &key, NULL)) {
        struct key_parts parts;
        if (record_key_parse(&group_member_record, record_key_bytes(&key), &parts) &&
            later_lacks(carry->later, key) &&
            later_get(carry->later, RECORD_KEY(group_record, parts.text)).size > 0) {
            leave_group(carry, parts.text, parts.person);
        }
    }
    for_each_channel(carry, carry_members);
}
