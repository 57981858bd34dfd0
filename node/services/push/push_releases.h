/* Windows whose delay is over. A *release* gives deliveries to the audience of one channel's
 * window, in short steps at which the owners take turns. The channel's later windows wait behind it
 * as one, so there is at most one release for each channel. For the `push` thread. */
#ifndef RAFTOGRAM_SERVICES_PUSH_RELEASES_H
#define RAFTOGRAM_SERVICES_PUSH_RELEASES_H

#include "base/fair_queue.h"
#include "chat/ordered.h"
#include "dispatch/keywords/keyword_table.h"
#include "services/push/push_deliveries.h"

struct push_releases {
    struct chat *chat;
    struct push_deliveries *deliveries;
    struct keyword_table keywords;
    struct ordered by_life;
    struct fair_queue queue;
    struct list held;     /* their owners have used up their share of the deliveries */
    size_t resumed_count; /* of wishes with is_resumed */
    /* What the log had at the start of the term. */
    uint64_t resumed_ms;
    struct buf resumed_backlog;
};

/* Takes ownership of `backlog`. */
void push_releases_init(struct push_releases *releases, struct chat *chat,
                        struct push_deliveries *deliveries, uint64_t position_ms,
                        struct buf backlog);
void push_releases_finish(struct push_releases *releases);
/* Copies the wish. */
void push_releases_add(struct push_releases *releases, const struct push_wish *wish);
/* Lets those that are held try again. */
void push_releases_retry(struct push_releases *releases);
/* Works for one slice. Returns true if there is more to do. */
bool push_releases_serve(struct push_releases *releases);
/* Applies push_wish_hold_back() for each wish. */
uint64_t push_releases_position(const struct push_releases *releases, uint64_t position_ms);

#endif
