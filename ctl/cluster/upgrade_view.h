/* What each member runs, and how far the cluster can be rolled back, from the members' statuses. */
#ifndef RAFTOGRAM_CTL_UPGRADE_VIEW_H
#define RAFTOGRAM_CTL_UPGRADE_VIEW_H

#include "client/cluster.h"

#define UPGRADE_TOO_OLD_TEXT                                                                      \
    "a release before 0.4.0 cannot run beside this one; stop all nodes, upgrade each, and start " \
    "them"

struct upgrade_node {
    const Raftogram__V1__Member *member;
    const Raftogram__V1__StatusResponse *status; /* NULL: it has not responded */
    const char *error;                           /* why not */
    /* NULL unless it has responded. */
    const Raftogram__V1__UpgradeStatus *upgrade;
    /* Its own report, else what it last announced to another member; 0: unknown. */
    uint32_t supported_format;
    Raftogram__V1__UpgradeStatus amended; /* memory of `upgrade`, if the node is an older one */
    const char *release; /* the earlier release that introduced an announced format, or "" */
};

struct upgrade_view {
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    size_t answer_count;
    struct upgrade_node nodes[CLUSTER_ADDRESSES_MAX];
    size_t node_count; /* 0: no node has responded */
    size_t unreachable_count;
    uint32_t newest_format; /* that a node with `upgrade` supports; 0: there is none */
    /* Of the node that can be rolled back least far. NULL: no node reports its formats. */
    const Raftogram__V1__UpgradeStatus *strictest;
};

/* Asks all members. It reports no error: see node_count, and cluster_report_failures(). */
void upgrade_view_init(struct upgrade_view *view, struct cluster *cluster, uint64_t timeout_ms);
void upgrade_view_finish(struct upgrade_view *view);

/* True for a node from which there is no rolling upgrade. */
bool upgrade_is_too_old(const Raftogram__V1__StatusResponse *status);

#endif
