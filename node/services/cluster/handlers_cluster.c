/* raftogram.v1.Cluster: Status and TransferLeadership. */
#include "base/unconst.h"
#include "base/version.h"
#include "dispatch/handler.h"
#include "services/agreement/agreement.h"
#include "services/cluster/cluster_state.h"
#include "services/cluster/reports.h"
#include "services/cluster/upgrade.h"

#include <stdlib.h>
#include <string.h>

static bool status_prepare(struct work *work)
{
    work->is_local = true;
    return true;
}

static void copy_report(const Raftogram__V1__NodeReport *own, Raftogram__V1__StatusResponse *out)
{
    out->node_id = own->node_id;
    out->version = own->version;
    out->has_quorum = own->has_quorum;
    out->acme = own->acme;
    out->backups = own->backups;
    out->is_bucket_unowned = own->is_bucket_unowned;
    out->missing_object_count = own->missing_object_count;
    if (own->missing_object_count > 0) {
        out->objects_case = RAFTOGRAM__V1__STATUS_RESPONSE__OBJECTS_MISSING_OBJECT_COUNT;
    }
    out->n_warnings = own->n_warnings;
    out->warnings = own->warnings;
}

static void status_applied(struct work *work)
{
    struct dispatch_node_status node;
    dispatch_get_node_status(work->dispatch, &node);
    struct own_report own;
    int rc = own_report_init(&own, work->dispatch, &node, true);
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    Raftogram__V1__StatusResponse response = RAFTOGRAM__V1__STATUS_RESPONSE__INIT;
    struct member_rows rows;
    dispatch_fill_members(&node, &rows);
    copy_report(&own.message, &response);
    response.role = unconst(node.role);
    response.leader_id = unconst(node.leader_id);
    response.term = node.term;
    response.commit_index = node.commit_index;
    response.applied_index = node.applied_index;
    response.first_index = node.first_index;
    response.last_index = node.last_index;
    response.snapshot_index = node.snapshot_index;
    response.cluster_id = node.cluster_id;
    response.commit = unconst(version_commit);
    struct upgrade_report upgrade;
    upgrade_fill_report(work->dispatch, &upgrade);
    response.upgrade = &upgrade.message;
    response.uptime_seconds = node.uptime_seconds;
    response.is_replica = node.is_replica;
    response.n_members = rows.count;
    response.members = rows.list;
    struct peer_reports peers;
    peer_reports_init(&peers, work->dispatch);
    response.n_peer_reports = peers.count;
    response.peer_reports = peers.list;
    agreement_fill_report(work->dispatch, &work->arena, &response);
    dispatch_finish_work(work, &response.base);
    peer_reports_finish(&peers);
    own_report_finish(&own);
}

static bool transfer_prepare(struct work *work)
{
    const Raftogram__V1__TransferLeadershipRequest *request = (const void *)work->call->request;
    work->request.kind = NODE_REQUEST_TRANSFER;
    work->request.transfer_target = RAFT_NO_MEMBER;
    if (request->target_node_id[0] == '\0') {
        return true;
    }
    struct node_status node;
    node_get_status(work->dispatch->node, &node);
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.replicas) {
        if (node.who[i] != NULL && strcmp(node.who[i]->node_id, request->target_node_id) == 0) {
            work->request.transfer_target = i;
            return raft_has(node.raft.voters, i) ||
                   work_refuse_field(work, "INVALID_FIELD",
                                     "target_node_id is a replica, which cannot lead");
        }
    }
    return work_refuse_field(work, "INVALID_FIELD",
                             "target_node_id is not a member of the cluster");
}

static void transfer_applied(struct work *work)
{
    if (work->request.outcome != NODE_OK) {
        work_finish_with_outcome(work);
        return;
    }
    struct dispatch_node_status node;
    dispatch_get_node_status(work->dispatch, &node);
    Raftogram__V1__TransferLeadershipResponse response =
        RAFTOGRAM__V1__TRANSFER_LEADERSHIP_RESPONSE__INIT;
    response.leader_id =
        unconst(dispatch_member_record(work->dispatch, work->request.leader)->node_id);
    response.term = node.term;
    dispatch_finish_work(work, &response.base);
}

const struct method_row cluster_methods[] = {
    METHOD(STATUS, "Status", AUTH_STATUS, METHOD_PROBE, status_prepare, status_applied),
    METHOD(TRANSFER_LEADERSHIP, "TransferLeadership", AUTH_OPERATE,
           METHOD_AUDITED | METHOD_CHANGES_CLUSTER, transfer_prepare, transfer_applied),
    {0},
};
