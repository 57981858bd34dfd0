/* Sets a group's channels, and carries out the tasks that keep their members in step. */
#include "chat/groups/apply_group_channels.h"

#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/channels/apply_members.h"
#include "chat/groups/apply_group_members.h"

/* Finds and pins a channel of a list, also in the trash. */
static bool open_listed(struct record_access *records, uint64_t life, struct bytes stored_id,
                        struct attended *out)
{
    if (!joins_open_kept_channel(records, stored_id, out)) {
        return false;
    }
    out->channel->pins -= out->life != life;
    return out->life == life;
}

/* ---- setting ---- */

struct setting {
    struct record_access *records;
    const struct command *command;
    const struct group_channels_change *change;
    struct bytes before; /* numbered lists */
    struct buf after;
    struct buf added;
    struct bytes refused_id;
};

static enum command_outcome find_open(struct setting *setting, struct bytes id,
                                      struct channel_access *out)
{
    const struct claims claims = {
        .grants = (uint32_t)setting->change->grants,
        .may_be_private = true,
        .is_not_public = !account_list_has(setting->change->public_ids, id),
    };
    setting->refused_id = id;
    const uint8_t *sender = setting->command->guard.subject;
    const enum command_outcome outcome =
        records_find_access(setting->records, sender, id, claims, CHANNEL_ADD_MEMBERS, out);
    /* An archived one is refused only after all permissions have been checked. */
    if (outcome != COMMAND_CHANNEL_ARCHIVED || !records_has_identity_rules(setting->records)) {
        return outcome;
    }
    struct private_id memory;
    records_fail(
        setting->records,
        apply_find_kept_channel(setting->records->chat,
                                out->facts.is_private ? conversation_mark_id(id, &memory) : id,
                                &out->channel));
    return setting->records->rc == 0 ? COMMAND_OK : outcome;
}

/* A channel that stays needs no permission. One that nobody can be added to may always go. */
static enum command_outcome check_former(struct setting *setting, uint64_t life,
                                         struct bytes stored_id)
{
    const struct bytes id = conversation_plain_id(stored_id);
    struct channel_access access;
    struct attended at;
    if (!open_listed(setting->records, life, stored_id, &at)) {
        return COMMAND_OK;
    }
    const bool is_trashed = at.channel->state.is_trashed;
    at.channel->pins--;
    if (account_list_has(setting->change->channel_ids, id)) {
        groups_append_channel(&setting->after, life, stored_id);
        return COMMAND_OK;
    }
    const enum command_outcome outcome = is_trashed ? COMMAND_OK : find_open(setting, id, &access);
    return outcome == COMMAND_OK || outcome == COMMAND_CHANNEL_ARCHIVED ? COMMAND_OK
                                                                        : COMMAND_FORBIDDEN;
}

static enum command_outcome check_named(struct setting *setting, struct bytes id)
{
    struct bytes kept = buf_bytes(&setting->after);
    uint64_t life;
    for (struct bytes stored_id; account_list_next_numbered(&kept, &life, &stored_id);) {
        if (bytes_equal(conversation_plain_id(stored_id), id)) {
            return COMMAND_OK;
        }
    }
    struct channel_access access;
    const enum command_outcome outcome = find_open(setting, id, &access);
    if (outcome == COMMAND_OK) {
        groups_append_channel(&setting->after, apply_life_of(access.channel),
                              channel_id(access.channel));
        groups_append_channel(&setting->added, apply_life_of(access.channel),
                              channel_id(access.channel));
    }
    return outcome;
}

static enum command_outcome check_channels(struct setting *setting)
{
    enum command_outcome outcome = COMMAND_OK;
    struct bytes list = setting->before;
    struct bytes id;
    uint64_t life;
    while (outcome == COMMAND_OK && account_list_next_numbered(&list, &life, &id)) {
        outcome = check_former(setting, life, id);
    }
    list = setting->change->channel_ids;
    while (outcome == COMMAND_OK && account_list_next(&list, &id)) {
        outcome = check_named(setting, id);
    }
    records_fail(setting->records,
                 buf_failed(&setting->after) || buf_failed(&setting->added) ? ERR_NOMEM : 0);
    return outcome;
}

static enum command_outcome store_channels(const struct setting *setting, struct bytes name,
                                           struct buf *result)
{
    struct record_access *records = setting->records;
    const struct bytes group_id = setting->change->group_id;
    struct buf members = {0};
    struct group_edit edit = groups_begin_edit(records, setting->command, group_id);
    (void)groups_list_members(records, group_id, GROUP_LARGE_MEMBERS_MAX, &members);
    const enum command_outcome outcome =
        groups_add_tasks(&edit, GROUP_TASK_ADD, buf_bytes(&members), buf_bytes(&setting->added));
    (void)groups_end_edit(&edit);
    records_put(records, RECORD_KEY(group_channels_record, group_id), buf_bytes(&setting->after));
    const struct group_change group = {
        .operation = GROUP_SET, .group_id = group_id, .name = name, .members = buf_bytes(&members)};
    groups_append_result(records, group, result);
    buf_finish(&members);
    return outcome;
}

static enum command_outcome set_channels(struct record_access *records,
                                         const struct command *command,
                                         const struct group_channels_change *change,
                                         struct buf *result)
{
    const struct bytes name = records_get(records, RECORD_KEY(group_record, change->group_id));
    if (name.size == 0) {
        return COMMAND_GROUP_NOT_FOUND;
    }
    struct setting setting = {
        .records = records,
        .command = command,
        .change = change,
        .before = records_get(records, RECORD_KEY(group_channels_record, change->group_id)),
    };
    enum command_outcome outcome = check_channels(&setting);
    if (outcome == COMMAND_OK) {
        outcome = store_channels(&setting, name, result);
    } else {
        buf_append(result, setting.refused_id.data, setting.refused_id.size);
    }
    buf_finish(&setting.after);
    buf_finish(&setting.added);
    return outcome;
}

/* ---- tasks ---- */

static void list_newcomers(const struct attended *at, const struct group_task *task,
                           struct buf *out)
{
    struct record_access *records = at->records;
    struct bytes people = task->user_ids;
    if (!groups_has_channel(records_get(records, RECORD_KEY(group_channels_record, task->group_id)),
                            at->life, at->stored_id)) {
        return;
    }
    for (struct bytes id; account_list_next(&people, &id);) {
        struct account account;
        if (groups_has_member(records, task->group_id, id) &&
            records_get_account(records, id, &account) && !account_is_guest(&account)) {
            account_list_add(out, id);
        }
    }
}

/* Leaves out those who are in a group that has the channel. */
static void list_leavers(const struct attended *at, const struct group_task *task, struct buf *out)
{
    struct record_access *records = at->records;
    const struct record_key prefix = RECORD_PREFIX(group_channels_record);
    struct record_key key = {0};
    struct buf group_ids = {0};
    for (struct bytes channels; records_next(records, prefix, &key, &channels);) {
        if (groups_has_channel(channels, at->life, at->stored_id)) {
            account_list_add(&group_ids,
                             (struct bytes){key.data + prefix.size, key.size - prefix.size});
        }
    }
    records_fail(records, buf_failed(&group_ids) ? ERR_NOMEM : 0);
    struct bytes people = task->user_ids;
    for (struct bytes id; account_list_next(&people, &id);) {
        struct bytes groups = buf_bytes(&group_ids);
        bool stays = false;
        for (struct bytes group_id; !stays && account_list_next(&groups, &group_id);) {
            stays = groups_has_member(records, group_id, id);
        }
        if (!stays) {
            account_list_add(out, id);
        }
    }
    buf_finish(&group_ids);
}

static void put_waiters(const struct attended *at, struct bytes group_id, struct bytes user_ids)
{
    for (struct bytes id;
         records_has_identity_rules(at->records) && account_list_next(&user_ids, &id);) {
        uint8_t key[ACCOUNT_KEY_BYTES];
        struct channel_member member;
        account_subject_key(id, key);
        if (!records_get_member(at->records, at->life, key, &member)) {
            records_put(at->records, RECORD_KEY(group_waiter_record, at->life, group_id, id),
                        bytes_of_text("1"));
        }
    }
}

/* It may change the channel, so it comes last. */
static void sync_channel(const struct attended *at, const struct command *command,
                         const struct group_task *task, bool is_added)
{
    struct record_access *records = at->records;
    const bool is_private = conversation_is_marked(at->stored_id);
    const bool is_closed =
        at->channel->state.is_trashed ||
        (records_get_conversation(records, at->life).flags & CONVERSATION_IS_ARCHIVED) != 0;
    struct buf people = {0};
    if (is_added) {
        list_newcomers(at, task, &people);
    } else if (is_private) {
        list_leavers(at, task, &people);
    }
    records_fail(records, buf_failed(&people) ? ERR_NOMEM : 0);
    struct bytes list = buf_bytes(&people);
    if (is_added && is_closed) {
        put_waiters(at, task->group_id, list);
        list = (struct bytes){0};
    }
    if (is_private && list.size > 0 && records->rc == 0) {
        const struct command change = {
            .kind = is_added ? COMMAND_ADD_MEMBERS : COMMAND_REMOVE_MEMBER,
            .timestamp_ms = command->timestamp_ms,
            .author_id = task->actor_id,
            .payload = list,
        };
        records_fail(records, apply_group_membership(records->chat, &change, at->channel));
    }
    for (struct bytes id; !is_private && account_list_next(&list, &id);) {
        joins_add(at, id, false);
    }
    buf_finish(&people);
}

static void take_step(struct record_access *records, const struct command *command,
                      struct bytes closed_ids)
{
    struct record_key key = {0};
    struct key_parts parts;
    struct group_task task;
    if (!records_next(records, RECORD_PREFIX(group_task_record), &key, NULL) ||
        !record_key_parse(&group_task_record, record_key_bytes(&key), &parts) ||
        !RECORDS_FIND(records, &task, group_task_record, parts.number, parts.sequence)) {
        return;
    }
    uint64_t life;
    struct bytes stored_id;
    const bool has_one = account_list_next_numbered(&task.channels, &life, &stored_id);
    if (has_one && parts.number == GROUP_TASK_REMOVE &&
        !account_list_has(closed_ids, conversation_plain_id(stored_id))) {
        return;
    }
    const bool is_done = !has_one || task.channels.size == 0;
    RECORDS_PUT(records, is_done ? NULL : &task, group_task_record, parts.number, parts.sequence);
    if (is_done) {
        (void)groups_add_to_count(records, RECORD_KEY(group_task_count_record), -1);
    }
    struct attended at;
    if (has_one && open_listed(records, life, stored_id, &at)) {
        sync_channel(&at, command, &task, parts.number == GROUP_TASK_ADD);
        at.channel->pins--;
    }
}

int apply_group_channels(struct chat *chat, const struct command *command,
                         struct command_result *out)
{
    struct record_access records = {
        .chat = chat, .index = apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms};
    struct buf *result = &chat->applier.result;
    struct group_channels_change change;
    buf_reset(result);
    if (group_channels_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
    } else if (change.operation == GROUP_CHANNELS_STEP) {
        take_step(&records, command, change.channel_ids);
    } else {
        out->outcome = set_channels(&records, command, &change, result);
        out->items = buf_bytes(result);
        records_fail(&records, buf_failed(result) ? ERR_NOMEM : 0);
    }
    return records_finish(&records);
}
