/* The read marks of the watched channels that share them.
 *
 * A thread reads a channel's marks from the applied state whenever one has moved, and keeps them in
 * the order of their last change. A watcher is only a cursor into that list, so a slow one costs no
 * memory and gets each member's newest mark. Any thread may call these functions. */
#ifndef RAFTOGRAM_SERVICES_RECEIPTS_H
#define RAFTOGRAM_SERVICES_RECEIPTS_H

#include "base/buf.h"
#include "base/list.h"
#include "chat/chat.h"

#define RECEIPTS_TAKEN_MAX 1000 /* marks in one notice */

struct receipts;

/* The caller's memory. It is zeroed before receipts_watch(). */
struct receipts_watcher {
    /* There are marks to take. It runs under a lock, so it must only signal. */
    void (*moved)(struct receipts_watcher *watcher);
    /* Private. */
    struct list link;
    struct receipts_channel *channel; /* NULL: it does not watch */
    uint64_t first_scan;              /* earlier scans may have found people who have left since */
    uint64_t taken_version;
};

/* Errors: ERR_NOMEM, ERR_IO. */
[[nodiscard]] int receipts_create(struct chat *chat, struct receipts **out);
/* No watcher may be left. */
void receipts_destroy(struct receipts *receipts);

/* Starts with all members' marks that are not 0. Does nothing unless the private channel shares
 * them. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int receipts_watch(struct receipts *receipts, const struct channel_info *channel,
                                 struct receipts_watcher *watcher);
/* `moved` does not run after it. Accepts a watcher that does not watch. */
void receipts_unwatch(struct receipts *receipts, struct receipts_watcher *watcher);
/* Appends the marks that have moved since the last call, as the items of a JSON array of ReadMark.
 * If it leaves some, `moved` runs again. */
void receipts_take(struct receipts *receipts, struct receipts_watcher *watcher, struct buf *out);

#endif
