/* Queries of groups. */
#include "chat/groups/group_queries.h"

#include "base/errors.h"
#include "chat/channels/conversation.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

int chat_find_group(struct chat *chat, struct bytes group_id)
{
    return chat_get_record(chat, RECORD_KEY(group_record, group_id), NULL);
}

bool chat_may_have_groups(struct chat *chat)
{
    return chat_get_record(chat, RECORD_KEY(group_count_record), NULL) != ERR_NOT_FOUND;
}

struct member_walk {
    size_t prefix_size;
    struct buf *out;
};

static int add_member(void *context, struct bytes key, struct bytes value)
{
    const struct member_walk *walk = context;
    account_list_add(walk->out, (struct bytes){(const char *)key.data + walk->prefix_size,
                                               key.size - walk->prefix_size});
    return 0;
}

int chat_list_group_members(struct chat *chat, struct bytes group_id, struct buf *out)
{
    const struct record_key members = RECORD_PREFIX(group_member_record, group_id);
    struct member_walk walk = {members.size, out};
    const int rc =
        chat_walk_records(chat, NULL, members, GROUP_LARGE_MEMBERS_MAX, add_member, &walk);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

static int append_group(struct chat *chat, struct bytes id, struct bytes name, struct buf *out)
{
    SCOPED(buf) members = {};
    SCOPED(buf) channels = {};
    struct group_details details = {0};
    int rc = CHAT_READ(chat, NULL, &details, group_details_record, id);
    if (rc == 0 && details.member_count <= GROUP_MEMBERS_MAX) {
        rc = chat_list_group_members(chat, id, &members);
        details.member_count = account_list_count(buf_bytes(&members));
    }
    rc = rc == 0 ? chat_read_record(chat, RECORD_KEY(group_channels_record, id), &channels) : rc;
    const bool is_large = details.member_count > GROUP_MEMBERS_MAX;
    const struct group_change group = {
        .operation = GROUP_SET,
        .group_id = id,
        .name = name,
        .members = is_large ? (struct bytes){0} : buf_bytes(&members),
        .has_details = true,
        .member_count = details.member_count,
        .is_provisioned = details.is_provisioned,
        .channels = buf_bytes(&channels),
    };
    group_change_encode(&group, out);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

int chat_next_group(struct chat *chat, struct bytes after_id, struct buf *out)
{
    const struct record_key groups = RECORD_PREFIX(group_record);
    struct record_key key =
        after_id.size > 0 ? RECORD_KEY(group_record, after_id) : (struct record_key){0};
    SCOPED(buf) name = {};
    int rc = chat_next_record(chat, &groups, &key, &name);
    if (rc != 0) {
        return rc;
    }
    const struct bytes id = {key.data + groups.size, key.size - groups.size};
    return append_group(chat, id, buf_bytes(&name), out);
}

int chat_list_group_channels(struct chat *chat, struct bytes channels, struct buf *out)
{
    const uint64_t applied_index = chat_applied(chat);
    uint64_t life;
    for (struct bytes id; account_list_next_numbered(&channels, &life, &id);) {
        struct channel_info channel;
        const int rc = chat_find_kept_channel(chat, id, &channel);
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        const bool is_ahead = life > applied_index; /* a follower has the result first */
        if (is_ahead || (rc == 0 && channel_life(channel.number, channel.created_index) == life)) {
            account_list_add(out, conversation_plain_id(id));
        }
    }
    return buf_failed(out) ? ERR_NOMEM : 0;
}

static int append_step(uint64_t kind, struct group_task task, struct buf *out)
{
    SCOPED(buf) closed_ids = {};
    SCOPED(buf) value = {};
    uint64_t life;
    struct bytes id;
    if (kind == GROUP_TASK_REMOVE && account_list_next_numbered(&task.channels, &life, &id)) {
        account_list_add(&closed_ids, conversation_plain_id(id));
    }
    group_channels_encode(&(struct group_channels_change){.operation = GROUP_CHANNELS_STEP,
                                                          .channel_ids = buf_bytes(&closed_ids)},
                          &value);
    command_encode(&(struct command){.kind = COMMAND_GROUP_CHANNELS, .value = buf_bytes(&value)},
                   out);
    const bool is_complete = !buf_failed(&closed_ids) && !buf_failed(&value) && !buf_failed(out);
    return is_complete ? 0 : ERR_NOMEM;
}

int chat_find_group_step(struct chat *chat, struct buf *out)
{
    const struct record_key tasks = RECORD_PREFIX(group_task_record);
    struct record_key key = {0};
    SCOPED(buf) value = {};
    struct key_parts parts;
    struct group_task task;
    int rc = chat_next_record(chat, &tasks, &key, &value);
    if (rc != 0) {
        return rc;
    }
    if (!record_key_parse(&group_task_record, record_key_bytes(&key), &parts) ||
        RECORD_DECODE(group_task_record, buf_bytes(&value), &task) != 0) {
        return ERR_CORRUPT;
    }
    return append_step(parts.number, task, out);
}
