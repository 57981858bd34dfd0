/* The mentions of a command's messages: one entry for each, in their order. An entry is a byte,
 * then the ids as a list (accounts/account.h). The byte is 0 if nothing was decided, and otherwise
 * 1 + is_everyone + 2 * the number of ids. From format 11 on, the byte 255 may precede an entry
 * with is_everyone, and means is_here. It occurs nowhere else. */
#ifndef RAFTOGRAM_CHAT_MENTION_LIST_H
#define RAFTOGRAM_CHAT_MENTION_LIST_H

#include "base/buf.h"

#define MENTION_HERE_FORMAT 11 /* of a command with an entry that has is_here */

struct mention_entry {
    bool is_decided;
    bool is_everyone;
    bool is_here; /* only with is_everyone */
    size_t count; /* at most MESSAGE_MENTIONS_MAX */
    struct bytes ids;
};

void mention_list_add(struct buf *list, const struct mention_entry *entry);
/* Takes the next entry from the front. Returns false at the end, and if it is malformed. */
bool mention_list_next(struct bytes *list, struct mention_entry *out);
/* For a list of at most one entry. */
static inline bool mention_list_names_anybody(struct bytes list)
{
    return list.size > 0 && *(const uint8_t *)list.data > 1;
}

/* True if any entry has is_here. */
bool mention_list_has_here(struct bytes list);

/* True if the list has exactly so many entries. */
bool mention_list_is_valid(struct bytes list, size_t count);

#endif
