/* The `missed` thread, which mails people the messages that they have missed, while this node
 * leads.
 *
 * A mail is due only after a long delay, so sends do no work for it: the leader scans the channels
 * afterwards. It keeps its position in the log, in a command called a *report*, for the next leader
 * to continue from. Reading order: missed_scan.h, missed_people.h, missed_digest.h,
 * missed_shares.h, missed_letter.h, missed_recheck.h. */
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

    /* Used only by the `missed` thread. */
    struct missed_people *people; /* NULL: mail is off, or the time is not known yet */
    struct missed_scan scan;
    struct missed_accounts accounts;
    uint64_t poll_ns;
    uint64_t pass_ns;       /* the earliest time for the next pass */
    uint64_t sampled_ms;    /* a log time, which becomes term.now_ms */
    uint64_t sampled_index; /* when this index is applied */
    uint64_t reported_ms;   /* the position in the log; 0: none */
    bool is_unreported;     /* the position may have to be written */
    bool is_report_lost;
};

[[nodiscard]] int missed_sender_start(struct dispatch *dispatch, void *state);
void missed_sender_stop(void *state);
void missed_sender_finish(void *state);

#endif
