/* The direct calls that ring. A person's devices get a wish when their ringing begins, without the
 * delay, and another when it ends. At most CALLS_RUNNING_MAX ring at once. They are kept only in
 * memory: a new leader does not end the rings of the last. For the `push` thread. */
#ifndef RAFTOGRAM_SERVICES_PUSH_RINGS_H
#define RAFTOGRAM_SERVICES_PUSH_RINGS_H

#include "services/push/push_deliveries.h"

struct push_rings {
    const struct push_term *term;
    struct push_deliveries *deliveries;
    struct list calls;
};

void push_rings_init(struct push_rings *rings, const struct push_term *term,
                     struct push_deliveries *deliveries);
void push_rings_finish(struct push_rings *rings);

/* Rings for the channel's call, if a message of `window` has announced it.
 * Errors: ERR_NOT_FOUND (there is none), those of the store. */
[[nodiscard]] int push_rings_add(struct push_rings *rings, const struct channel_info *channel,
                                 const struct push_wish *window);
/* Looks for people whose ringing has ended. */
void push_rings_poll(struct push_rings *rings);

#endif
