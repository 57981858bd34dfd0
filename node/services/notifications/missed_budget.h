/* A daily limit of mails, as a leaky bucket. A quarter of the mails may go at once, and the rest
 * evenly, so that no 24 hours have more and no flood stops mail for the rest of a day. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_BUDGET_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_BUDGET_H

#include <stdint.h>

/* Starts zeroed. */
struct missed_budget {
    double used; /* the caller adds each mail that the relay may have counted */
    uint64_t drained_ns;
};

/* True if a mail may follow those in flight. A `per_day` of 0 is no limit. */
bool missed_budget_allows(struct missed_budget *budget, uint64_t per_day, unsigned in_flight,
                          uint64_t now_ns);

#endif
