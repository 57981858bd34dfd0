/* Queries of groups. */
#include "chat/groups/group_queries.h"

#include "base/errors.h"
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

int chat_next_group(struct chat *chat, struct bytes after_id, struct buf *out)
{
    const struct record_key groups = RECORD_PREFIX(group_record);
    struct record_key key =
        after_id.size > 0 ? RECORD_KEY(group_record, after_id) : (struct record_key){0};
    struct buf name = {0};
    int rc = chat_next_record(chat, &groups, &key, &name);
    if (rc == 0) {
        const struct bytes id = {key.data + groups.size, key.size - groups.size};
        const struct record_key members = RECORD_PREFIX(group_member_record, id);
        struct member_walk walk = {members.size, out};
        account_list_add(out, id);
        account_list_add(out, buf_bytes(&name));
        rc = chat_walk_records(chat, NULL, members, GROUP_MEMBERS_MAX, add_member, &walk);
    }
    buf_finish(&name);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}
