/* Finds expired modals, and the views of erased apps. Any thread. */
#ifndef RAFTOGRAM_CHAT_VIEWS_STALE_VIEWS_H
#define RAFTOGRAM_CHAT_VIEWS_STALE_VIEWS_H

#include "chat/views/view.h"

struct chat;

/* Zeroed: at the start of a round. */
struct view_scan {
    bool is_at_homes;
    struct record_key after;
};

/* Looks at a limited number of records, and may encode a sweep. Errors: those of the store. */
[[nodiscard]] int views_find_stale(struct chat *chat, uint64_t now_ms, struct view_scan *scan,
                                   struct buf *command, bool *has_more);

#endif
