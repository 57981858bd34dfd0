/* Reads groups, as of chat_applied() or later. Any thread. Errors: those of the store. */
#ifndef RAFTOGRAM_CHAT_GROUP_QUERIES_H
#define RAFTOGRAM_CHAT_GROUP_QUERIES_H

#include "chat/attention/attention.h"
#include "chat/chat.h"
#include "chat/groups/group.h"

/* So many messages of one command never make too many inbox items, whatever they mention. */
#define GROUP_NAMING_MESSAGES_MAX \
    (ATTENTION_ITEMS_MAX / (GROUP_MEMBERSHIPS_MAX + GROUP_MEMBERS_MAX + MESSAGE_MENTIONS_MAX))

/* Returns 0 if there is such a group. Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int chat_find_group(struct chat *chat, struct bytes group_id);
/* Also true if the store cannot be read. */
bool chat_may_have_groups(struct chat *chat);

/* Appends the first group after `after_id`, which may be empty, as group_result_decode() reads it.
 * Errors: also ERR_NOT_FOUND, at the end. */
[[nodiscard]] int chat_next_group(struct chat *chat, struct bytes after_id, struct buf *out);
/* Appends the members to a list (account.h), also those of a large group. */
[[nodiscard]] int chat_list_group_members(struct chat *chat, struct bytes group_id,
                                          struct buf *out);
/* Appends the ids, as clients know them, of those of a group's channels that still exist. */
[[nodiscard]] int chat_list_group_channels(struct chat *chat, struct bytes channels,
                                           struct buf *out);
/* Appends the command that takes the next step of the tasks. Errors: also ERR_NOT_FOUND, if there
 * is no task. */
[[nodiscard]] int chat_find_group_step(struct chat *chat, struct buf *out);

#endif
