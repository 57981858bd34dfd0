/* Finds whom the messages of a span of log time may notify. A *pass* looks at every channel, in
 * short steps, so a send does nothing for mail. It goes by timestamps, so the messages of a channel
 * whose time is ahead are mailed only when that time has come. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_SCAN_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_SCAN_H

#include "chat/push/push_queries.h"

#define MISSED_LISTED_AT_ONCE 64

/* Zeroed memory is valid. */
struct missed_scan {
    uint64_t after_ms; /* messages up to it have been looked at */
    uint64_t until_ms; /* the end of the pass; 0: none is running */
    bool has_found;    /* a pass had messages; the owner clears it */
    /* Private. */
    bool is_private;
    bool has_more;
    struct channel_info channels[MISSED_LISTED_AT_ONCE];
    size_t count;
    size_t done_count;
    struct push_range range; /* of the current channel; its end is 0 until it is known */
    struct push_audience_walk walk;
};

/* All messages up to `until_ms` must be applied. */
void missed_scan_begin(struct missed_scan *scan, uint64_t until_ms);
/* Takes a step of the running pass, which may end it. `each` may get a reader several times.
 * Errors: those of the store and of `each`. The pass then goes on with the next channel, or repeats
 * the listing that failed. */
[[nodiscard]] int missed_scan_step(struct missed_scan *scan, struct chat *chat,
                                   chat_audience_fn each, void *context);

#endif
