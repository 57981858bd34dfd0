/* The linked list of a channel's members, and the index of each subject's channels. */
#include "chat/channels/apply_member_list.h"

#include "base/errors.h"
#include "chat/channels/apply_owners.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/groups/group.h"
#include "chat/guests/apply_guests.h"
#include "chat/holds/apply_coverage.h"
#include "chat/hooks/apply_periods.h"
#include "chat/slack/members.h"

#include <string.h>

static struct bytes key_bytes(const uint8_t key[ACCOUNT_KEY_BYTES])
{
    return (struct bytes){key, ACCOUNT_KEY_BYTES};
}

static void put_member(struct member_list *members, const uint8_t key[ACCOUNT_KEY_BYTES],
                       const struct channel_member *member)
{
    RECORDS_PUT(&members->records, member, member_record, members->life, key);
}

/* A neighbor that is missing is damage. */
static bool get_neighbor(struct member_list *members, struct bytes key, struct channel_member *out)
{
    bool is_found =
        key.size > 0 && records_get_member(&members->records, members->life, key.data, out);
    if (key.size > 0 && !is_found && members->records.rc == 0) {
        members->records.rc = ERR_CORRUPT;
    }
    return is_found;
}

static void put_membership(struct member_list *members, const uint8_t key[ACCOUNT_KEY_BYTES],
                           const char *value)
{
    records_put(&members->records,
                conversation_key_of_membership(key, conversation_plain_id(members->stored_id)),
                bytes_of_text(value));
}

static void drop_member(struct member_list *members, const uint8_t key[ACCOUNT_KEY_BYTES])
{
    struct chat *chat = members->records.chat;
    records_put(&members->records, RECORD_KEY(member_record, members->life, key),
                (struct bytes){0});
    put_membership(members, key, "");
    atomic_store(&chat->removal_index, chat->applier.working.applied_index + 1);
    records_note_restriction(&members->records);
    channel_news_add(&chat->news,
                     (struct channel_news_item){members->stored_id, key, .may_be_gone = true});
}

/* Who had joined a channel before it was made private has been in it all along. */
static void note_joining(struct member_list *members, const struct channel_member *member)
{
    struct channel_settings settings = {0};
    if (members->conversation.former_id.size > 0) {
        const struct reader_key reader = reader_key_of(member->subject);
        RECORDS_GET(&members->records, &settings, channel_settings_record, members->life, &reader);
    }
    if (member->is_direct == 0 && settings.state != JOIN_CURRENT) {
        slack_note_member(&members->records, members->life, members->stored_id, member->subject,
                          true);
    }
}

static void tell_holds(struct member_list *members, const struct channel_member *member)
{
    const struct reader_key reader = reader_key_of(member->subject);
    holds_note_member(&members->records, members->life, &reader);
}

void members_forget_grant(struct member_list *members, const uint8_t key[ACCOUNT_KEY_BYTES])
{
    const struct record_key grant = RECORD_KEY(group_grant_record, members->life, key);
    if (records_get(&members->records, grant).size > 0) {
        records_put(&members->records, grant, (struct bytes){0});
    }
}

void members_add(struct member_list *members, const struct members_entry *entries, size_t count)
{
    struct conversation *conversation = &members->conversation;
    struct channel_member last;
    if (count == 0) {
        return;
    }
    if (get_neighbor(members, conversation->newest, &last)) {
        last.newer = key_bytes(entries[0].key);
        put_member(members, conversation->newest.data, &last);
    } else {
        conversation->oldest =
            key_bytes(memcpy(members->oldest, entries[0].key, ACCOUNT_KEY_BYTES));
    }
    for (size_t i = 0; i < count; i++) {
        struct channel_member member = entries[i].member;
        member.older = i == 0 ? conversation->newest : key_bytes(entries[i - 1].key);
        member.newer = i + 1 == count ? (struct bytes){0} : key_bytes(entries[i + 1].key);
        put_member(members, entries[i].key, &member);
        put_membership(members, entries[i].key, "1");
        if (member.is_direct == 0) {
            members_forget_grant(members, entries[i].key);
        }
        note_joining(members, &member);
        tell_holds(members, &member);
        guests_note_member(&members->records, members->life, member.subject, conversation);
        end_users_note_member(members, member.subject, true);
        records_put(&members->records, RECORD_KEY(past_member_record, entries[i].key),
                    bytes_of_text("1"));
    }
    conversation->newest =
        key_bytes(memcpy(members->newest, entries[count - 1].key, ACCOUNT_KEY_BYTES));
    conversation->member_count += count;
}

void members_remove(struct member_list *members, const uint8_t key[ACCOUNT_KEY_BYTES],
                    const struct channel_member *member)
{
    struct conversation *conversation = &members->conversation;
    struct channel_member neighbor;
    if (get_neighbor(members, member->older, &neighbor)) {
        neighbor.newer = member->newer;
        put_member(members, member->older.data, &neighbor);
    } else {
        conversation->oldest = member->newer;
    }
    if (get_neighbor(members, member->newer, &neighbor)) {
        neighbor.older = member->older;
        put_member(members, member->newer.data, &neighbor);
    } else {
        conversation->newest = member->older;
    }
    if (bytes_equal(conversation->owner, key_bytes(key))) {
        conversation->owner =
            owners_find_next(&members->records, members->life, conversation->oldest, false);
    }
    conversation->member_count--;
    members_forget_grant(members, key);
    tell_holds(members, member);
    guests_note_departure(&members->records, members->life, member->subject, conversation);
    end_users_note_member(members, member->subject, false);
    drop_member(members, key);
}

struct bytes members_find_enabled(struct member_list *members)
{
    return owners_find_next(&members->records, members->life, members->conversation.oldest, true);
}

void members_note_private(const struct member_list *members)
{
    struct chat *chat = members->records.chat;
    const uint64_t index = chat->applier.working.applied_index + 1;
    atomic_store(&chat->private_index, index);
    private_log_add(&chat->private_log, index, conversation_plain_id(members->stored_id));
}

void members_store(struct member_list *members)
{
    const struct conversation *conversation = &members->conversation;
    const bool is_kept = conversation->flags != 0 || conversation->topic.size > 0 ||
                         conversation->member_count > 0 || conversation->owner.size > 0;
    records_end_period_of_owner(&members->records, members->life, members->stored_id, conversation);
    RECORDS_PUT(&members->records, is_kept ? conversation : NULL, conversation_record,
                members->life);
    if (!atomic_load(&members->records.chat->has_conversations)) {
        records_put(&members->records, RECORD_KEY(conversations_marker_record), bytes_of_text("1"));
    }
}

static void drop_members(struct member_list *members)
{
    struct buf keys = {0};
    struct channel_member member;
    struct bytes next = members->conversation.oldest;
    for (size_t i = 0; i < CONVERSATION_MEMBERS_MAX && get_neighbor(members, next, &member); i++) {
        buf_append(&keys, next.data, next.size);
        next = member.newer;
    }
    for (size_t at = 0; at < keys.size; at += ACCOUNT_KEY_BYTES) {
        drop_member(members, keys.data + at);
    }
    if (buf_failed(&keys)) {
        members->records.rc = ERR_NOMEM;
    }
    buf_finish(&keys);
}

int apply_forget_conversation(struct chat *chat, struct overlay_channel *channel)
{
    if (!atomic_load(&chat->has_conversations)) {
        return 0;
    }
    struct member_list members = {
        .records.chat = chat, .life = apply_life_of(channel), .stored_id = channel_id(channel)};
    channel->pins++;
    members.conversation = records_get_conversation(&members.records, members.life);
    drop_members(&members);
    guests_forget_channel(&members.records, members.life, &members.conversation);
    channel->pins--;
    if ((members.conversation.flags & CONVERSATION_HAS_END_USERS) != 0) {
        records_put(&members.records, RECORD_KEY(end_user_channel_record, members.life),
                    (struct bytes){0});
    }
    if ((members.conversation.flags & CONVERSATION_IS_DIRECT) != 0) {
        records_put(&members.records, conversation_key_of_direct(members.conversation.people),
                    (struct bytes){0});
    }
    records_put(&members.records, RECORD_KEY(conversation_record, members.life), (struct bytes){0});
    return records_finish(&members.records);
}
