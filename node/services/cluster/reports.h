/* What each node has to say about its own health. The nodes tell each other, so that the Status of
 * any one covers them all. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_REPORTS_H
#define RAFTOGRAM_SERVICES_CLUSTER_REPORTS_H

#include "dispatch/handler.h"
#include "dispatch/warnings.h"
#include "services/backups/backups.h"

struct own_report {
    Raftogram__V1__NodeReport message; /* points into the rest */
    Raftogram__V1__AcmeStatus acme;
    struct dispatch_acme_status certificate;
    struct backups_report backups;
    struct dispatch_warnings warnings;
};

/* `node` must outlive `out`. `is_watched` is as for backups_fill_report(). Errors: ERR_NOMEM. */
[[nodiscard]] int own_report_init(struct own_report *out, struct dispatch *dispatch,
                                  const struct dispatch_node_status *node, bool is_watched);
void own_report_finish(struct own_report *report);

struct peer_reports {
    Raftogram__V1__NodeReport *list[CLUSTER_MEMBERS_MAX];
    size_t count;
};

/* Copies the recent reports of the members that are connected. Any thread. */
void peer_reports_init(struct peer_reports *out, struct dispatch *dispatch);
void peer_reports_finish(struct peer_reports *reports);

/* A part of the service's state. */
struct report_exchange {
    uint64_t due_ns;      /* of this node's next report; the main thread's */
    pthread_mutex_t lock; /* guards the rest */
    struct received_report {
        struct buf packed;
        uint64_t expires_ns;
    } received[CLUSTER_MEMBERS_MAX];
};

void report_exchange_init(struct report_exchange *exchange);
void report_exchange_finish(struct report_exchange *exchange);

#endif
