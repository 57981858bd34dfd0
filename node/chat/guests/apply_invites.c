/* Checks the channels of an invite, and later puts its new accounts into them. */
#include "chat/guests/apply_invites.h"

#include "base/errors.h"
#include "chat/channels/apply_member_list.h"
#include "chat/guests/apply_guests.h"
#include "chat/messages/apply_message.h"

/* Finds a channel to which the inviter could add somebody now. */
static enum command_outcome find_open(struct record_access *records, struct bytes inviter,
                                      struct bytes id, struct channel_access *out, uint64_t *life)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    if (records->rc != 0 || conversation_is_marked(id)) {
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    account_subject_key(inviter, subject);
    const enum command_outcome outcome =
        records_find_access(records, subject, id, CLAIMS_OF_MEMBER, CHANNEL_ADD_GUESTS, out);
    if (outcome == COMMAND_OK) {
        *life = apply_life_of(out->channel);
    }
    return outcome;
}

enum command_outcome invites_find_channels(struct record_access *records, struct bytes inviter,
                                           struct bytes ids, struct buf *out)
{
    size_t count = 0;
    for (struct bytes id; account_list_next(&ids, &id);) {
        struct channel_access access;
        uint64_t life = 0;
        if (++count > ACCOUNT_INVITE_CHANNELS_MAX) {
            return COMMAND_REFUSED;
        }
        const enum command_outcome outcome = find_open(records, inviter, id, &access, &life);
        if (outcome != COMMAND_OK) {
            return outcome;
        }
        if (!account_list_has(ids, id)) {
            buf_append_u64(out, life);
            account_list_add(out, id);
        }
    }
    records_fail(records, buf_failed(out) ? ERR_NOMEM : 0);
    return COMMAND_OK;
}

/* As AddChannelMembers: nobody can show a newcomer more than they see themselves. Returns false if
 * the channel is full. */
static bool add_member(struct record_access *records, const struct channel_access *inviter,
                       struct bytes user_id)
{
    const struct overlay_channel *channel = inviter->channel;
    struct member_list members = {.records = {.chat = records->chat, .rc = records->rc},
                                  .life = apply_life_of(channel),
                                  .stored_id = channel_id(channel)};
    struct members_entry entry = {.member.subject = user_id};
    account_subject_key(user_id, entry.key);
    members.conversation = records_get_conversation(&members.records, members.life);
    if (inviter->floor != 0 || (members.conversation.flags & CONVERSATION_SINCE_JOIN) != 0) {
        entry.member.floor = channel->state.last_sequence + 1;
        entry.member.bytes_before = channel->state.total_bytes;
    }
    const bool has_room = members.conversation.member_count < CONVERSATION_MEMBERS_MAX;
    if (has_room) {
        members_add(&members, &entry, 1);
        attention_note_member(&members.records, channel, user_id);
        members_store(&members);
    }
    records_fail(records, records_finish(&members.records));
    return has_room;
}

void invites_admit(struct record_access *records, const struct account_token *invite,
                   struct bytes user_id, struct invite_notices *out)
{
    struct bytes rest = invite->channels;
    *out = (struct invite_notices){.inviter = invite->owner, .user_id = user_id};
    while (rest.size > sizeof(uint64_t) && out->count < ACCOUNT_INVITE_CHANNELS_MAX) {
        const uint64_t invited_life = load_u64(rest.data);
        struct channel_access access;
        struct bytes id;
        uint64_t life = 0;
        rest = (struct bytes){(const char *)rest.data + sizeof(life), rest.size - sizeof(life)};
        if (!account_list_next(&rest, &id) ||
            find_open(records, invite->owner, id, &access, &life) != COMMAND_OK ||
            life != invited_life) {
            out->is_incomplete = true;
            continue;
        }
        access.channel->pins++;
        if (access.facts.is_private && add_member(records, &access, user_id)) {
            out->channels[out->count++] = access.channel;
            continue;
        }
        const struct attended at = attended_of(records, access.channel);
        if (!access.facts.is_private &&
            (invite->is_guest == 0 || guests_grant(&at, user_id) == COMMAND_OK)) {
            joins_add(&at, user_id, false);
        } else {
            out->is_incomplete = true;
        }
        access.channel->pins--;
    }
}

void invites_announce(struct record_access *records, const struct command *command,
                      const struct invite_notices *notices, bool is_due)
{
    struct chat *chat = records->chat;
    struct store_channel_state before[ACCOUNT_INVITE_CHANNELS_MAX];
    const uint64_t message_count = chat->applier.working.message_count;
    const struct client_id_digest no_client_id = {0};
    const struct command notice = {
        .author_id = notices->inviter, .payload = notices->user_id, .message_kind = MESSAGE_JOINED};
    size_t done = 0;
    while (is_due && records->rc == 0 && done < notices->count) {
        struct overlay_channel *channel = notices->channels[done];
        before[done] = channel->state;
        records->rc = apply_append_message(chat, channel, &notice, (struct bytes){0}, &no_client_id,
                                           apply_time_in(channel, command));
        done += records->rc == 0;
    }
    for (; records->rc != 0 && done > 0; done--) {
        apply_take_back_message(chat, notices->channels[done - 1]);
        notices->channels[done - 1]->state = before[done - 1];
        chat->applier.working.message_count = message_count;
    }
    for (size_t i = 0; i < notices->count; i++) {
        notices->channels[i]->pins--;
    }
}
