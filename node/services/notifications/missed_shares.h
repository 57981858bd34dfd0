/* Each author's share of the mails that they cause: one for each recipient in 24 hours, so
 * that an announcement reaches a team of any size, and a budget for all further ones. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_SHARES_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_SHARES_H

#include "base/list.h"
#include "chat/attention/attention.h"
#include "chat/ordered.h"

#define MISSED_SHARE_PER_DAY 100
#define MISSED_SHARE_ENTRIES_MAX 65536 /* then the oldest is forgotten */

struct missed_shares {
    struct ordered by_key;
    struct list by_age;
    size_t count;
};

void missed_shares_init(struct missed_shares *shares);
void missed_shares_finish(struct missed_shares *shares);
/* Counts a mail, or returns false if it has to wait.
 * `total_per_day` is mail.missed_per_day, of which a budget is at most a quarter. */
[[nodiscard]] bool missed_shares_take(struct missed_shares *shares, const struct reader_key *author,
                                      const struct reader_key *recipient, uint64_t total_per_day,
                                      uint64_t now_ns);

#endif
