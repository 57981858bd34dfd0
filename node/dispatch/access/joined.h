/* A reader's own channels and inbox, as far as the caller may know of them (channel_access.h). The
 * cost depends on these channels alone. */
#ifndef RAFTOGRAM_DISPATCH_JOINED_H
#define RAFTOGRAM_DISPATCH_JOINED_H

#include "chat/attention/followed.h"
#include "chat/attention/inbox.h"
#include "dispatch/access/channel_access.h"

/* What joined_find() has read, so that a row of the channel need not read it again. Zero it before
 * its first use, and finish `conversation` after its last. */
struct joined_details {
    struct reader_state state;
    struct buf conversation; /* as of chat_find_conversation() */
    bool is_active;          /* it is not archived, hidden or in the trash */
};

/* Finds a channel that the reader has joined. Errors: ERR_NOT_FOUND, those of the store. */
[[nodiscard]] int joined_find(struct chat *chat, const struct channel_lister *lister,
                              const struct chat_reader *reader, struct bytes stored_id,
                              struct channel_info *out, struct joined_details *details);
/* channel_lister_list() for a lister with `joined_reader`. */
[[nodiscard]] int joined_list(struct chat *chat, const struct channel_lister *lister,
                              struct bytes after, struct bytes prefix, size_t limit,
                              struct channel_info *out, size_t *out_count, bool *has_more);
/* Fills in the walk's chat, reader, subject and `find`, and runs it. */
[[nodiscard]] int joined_walk_inbox(struct chat *chat, const struct channel_lister *lister,
                                    const struct chat_reader *reader, struct inbox_walk *walk);
/* Fills in the list's chat, reader and `find`, and loads it. */
[[nodiscard]] int joined_load_followed(struct chat *chat, const struct channel_lister *lister,
                                       const struct chat_reader *reader,
                                       struct followed_list *list);

#endif
