#include "chat/groups/apply_group_grants.h"

#include "base/errors.h"
#include "chat/groups/apply_group_members.h"

void grants_put(struct record_access *records, uint64_t life, const struct channel_member *member)
{
    const struct group_grant grant = {member->floor, member->bytes_before};
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(member->subject, key);
    if (records_has_identity_rules(records)) {
        RECORDS_PUT(records, &grant, group_grant_record, life, key);
    }
}

void grants_regain_history(struct record_access *records, uint64_t life,
                           struct channel_member *member)
{
    struct group_grant grant;
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(member->subject, key);
    if (RECORDS_FIND(records, &grant, group_grant_record, life, key) &&
        grant.floor < member->floor) {
        member->floor = grant.floor;
        member->bytes_before = grant.bytes_before;
    }
}

bool grants_allow_removal(struct record_access *records, uint64_t life,
                          const struct conversation *conversation,
                          const uint8_t key[ACCOUNT_KEY_BYTES])
{
    return !records_has_identity_rules(records) ||
           (!bytes_equal(conversation->owner, (struct bytes){key, ACCOUNT_KEY_BYTES}) &&
            records_get(records, RECORD_KEY(group_grant_record, life, key)).size > 0);
}

static bool find_member(struct record_access *records, uint64_t life, struct bytes user_id,
                        struct channel_member *out)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, key);
    return RECORDS_FIND(records, out, member_record, life, key);
}

/* Frees what it has read after each person, because a group has up to 10,000. */
static void grant_to_members(struct record_access *records, uint64_t life, struct bytes user_ids)
{
    for (struct bytes id; records->rc == 0 && account_list_next(&user_ids, &id);) {
        struct record_access one = {.chat = records->chat};
        struct channel_member member;
        if (find_member(&one, life, id, &member)) {
            grants_put(&one, life, &member);
        }
        records_fail(records, records_finish(&one));
    }
}

/* ---- earlier formats ---- */

static void grant_channels(struct record_access *records, struct bytes channels,
                           struct bytes user_ids)
{
    uint64_t life;
    for (struct bytes id; account_list_next_numbered(&channels, &life, &id);) {
        if (conversation_is_marked(id)) {
            grant_to_members(records, life, user_ids);
        }
    }
}

int grants_put_all(struct chat *chat)
{
    struct record_access records = {.chat = chat};
    const struct record_key groups = RECORD_PREFIX(group_channels_record);
    const struct record_key removals = RECORD_PREFIX(group_task_record, GROUP_TASK_REMOVE);
    struct record_key key = {0};
    struct buf members = {0};
    for (struct bytes channels; records_next(&records, groups, &key, &channels);) {
        struct record_access one = {.chat = chat};
        (void)groups_list_members(&one,
                                  (struct bytes){key.data + groups.size, key.size - groups.size},
                                  GROUP_LARGE_MEMBERS_MAX, &members);
        grant_channels(&one, channels, buf_bytes(&members));
        records_fail(&records, records_finish(&one));
    }
    buf_finish(&members);
    key = (struct record_key){0};
    for (struct bytes value; records_next(&records, removals, &key, &value);) {
        struct group_task task;
        records_fail(&records, RECORD_DECODE(group_task_record, value, &task));
        grant_channels(&records, task.channels, task.user_ids);
    }
    return records_finish(&records);
}

/* ---- channels that change ---- */

static bool are_all_members(struct record_access *records, uint64_t life, struct bytes user_ids)
{
    struct channel_member member;
    for (struct bytes id; account_list_next(&user_ids, &id);) {
        if (!find_member(records, life, id, &member)) {
            return false;
        }
    }
    return true;
}

void grants_follow_move(struct record_access *records, uint64_t life, struct bytes former_id,
                        struct bytes stored_id)
{
    const struct record_key prefix = RECORD_PREFIX(group_channels_record);
    struct record_key key = {0};
    struct buf members = {0};
    for (struct bytes channels;
         records_has_identity_rules(records) && records_next(records, prefix, &key, &channels);) {
        if (!groups_has_channel(channels, life, former_id)) {
            continue;
        }
        (void)groups_list_members(records,
                                  (struct bytes){key.data + prefix.size, key.size - prefix.size},
                                  GROUP_LARGE_MEMBERS_MAX, &members);
        if (are_all_members(records, life, buf_bytes(&members))) {
            struct buf after = {0};
            uint64_t other;
            for (struct bytes id; account_list_next_numbered(&channels, &other, &id);) {
                groups_append_channel(&after, other, other == life ? stored_id : id);
            }
            records_put_buf(records, key, &after);
            grant_to_members(records, life, buf_bytes(&members));
        }
    }
    buf_finish(&members);
}

/* Removes the records of one group from `*key` on, and appends their people to the list. */
static void take_waiters(struct record_access *records, uint64_t life, struct bytes group_id,
                         struct record_key *key, struct buf *user_ids)
{
    const struct record_key prefix = RECORD_PREFIX(group_waiter_record, life, group_id);
    do {
        account_list_add(user_ids,
                         (struct bytes){key->data + prefix.size, key->size - prefix.size});
        records_put(records, *key, (struct bytes){0});
    } while (records_next(records, prefix, key, NULL));
}

void grants_admit_waiters(struct record_access *records, uint64_t life, struct bytes stored_id)
{
    static const struct command nobody = {.kind = COMMAND_GROUP_CHANNELS};
    struct record_key key = {0};
    struct buf channel = {0};
    struct buf user_ids = {0};
    groups_append_channel(&channel, life, stored_id);
    while (records_next(records, RECORD_PREFIX(group_waiter_record, life), &key, NULL)) {
        const struct record_key first = key;
        struct key_parts parts;
        if (!record_key_parse(&group_waiter_record, record_key_bytes(&first), &parts)) {
            records_fail(records, ERR_CORRUPT);
            break;
        }
        buf_reset(&user_ids);
        take_waiters(records, life, parts.text, &key, &user_ids);
        records_fail(records, buf_failed(&channel) || buf_failed(&user_ids) ? ERR_NOMEM : 0);
        const struct group_edit edit = {
            .records = records, .command = &nobody, .group_id = parts.text};
        (void)groups_add_tasks(&edit, GROUP_TASK_ADD, buf_bytes(&user_ids), buf_bytes(&channel));
    }
    buf_finish(&channel);
    buf_finish(&user_ids);
}
