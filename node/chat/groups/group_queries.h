/* Reads groups, as of chat_applied() or later. Any thread. Errors: those of the store. */
#ifndef RAFTOGRAM_CHAT_GROUP_QUERIES_H
#define RAFTOGRAM_CHAT_GROUP_QUERIES_H

#include "chat/chat.h"
#include "chat/groups/group.h"

/* Returns 0 if there is such a group. Errors: also ERR_NOT_FOUND. */
int chat_find_group(struct chat *chat, struct bytes group_id);
/* Also true if the store cannot be read. */
bool chat_may_have_groups(struct chat *chat);

/* Appends the first group after `after_id`, which may be empty, as one list (account.h): its id,
 * its name and its members. Errors: also ERR_NOT_FOUND, at the end. */
int chat_next_group(struct chat *chat, struct bytes after_id, struct buf *out);

#endif
