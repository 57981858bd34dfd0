/* The `missed` thread, which mails missed messages while this node leads.
 *
 * The delay is long, so the leader reads afterwards what has happened. Reading order:
 * missed_scan.h, missed_people.h, missed_digest.h, missed_shares.h, missed_letter.h,
 * missed_recheck.h. */
#ifndef RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_SENDER_H
#define RAFTOGRAM_SERVICES_NOTIFICATIONS_MISSED_SENDER_H

#include "dispatch/handler.h"
#include "services/notifications/missed_accounts.h"
#include "services/notifications/missed_people.h"
#include "services/notifications/missed_scan.h"

/* The state of the service. */
struct missed_sender {
    struct outbound_sender *outbound;
    struct metric_source metrics;
    struct missed_term term;

    /* The thread's. */
    struct missed_people *people; /* NULL: mail is off, or the time is not known yet */
    struct missed_scan scan;
    struct missed_accounts accounts;
    uint64_t poll_ns;
    uint64_t pass_ns;       /* the earliest time for the next pass */
    uint64_t sampled_ms;    /* the next `now_ms`, */
    uint64_t sampled_index; /* once this entry is applied */
    uint64_t reported_ms;   /* the position in the log; 0: none */
    bool is_unreported;     /* the position may have to be written */
    bool is_report_lost;
};

[[nodiscard]] int missed_sender_start(struct dispatch *dispatch, void *state);
void missed_sender_stop(void *state);
void missed_sender_finish(void *state);

#endif
