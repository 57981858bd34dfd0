/* raftogram.v1.Cluster: Status and TransferLeadership. */
#include "base/isolation.h"
#include "base/unconst.h"
#include "base/version.h"
#include "dispatch/handler.h"
#include "dispatch/warnings.h"
#include "services/agreement/agreement.h"
#include "services/backups/backups.h"
#include "services/cluster/cluster_state.h"
#include "services/cluster/upgrade.h"
#include "services/files/files.h"

#include <stdlib.h>
#include <string.h>

static bool status_prepare(struct work *work)
{
    work->is_local = true;
    return true;
}

static void status_applied(struct work *work)
{
    struct dispatch_node_status node;
    dispatch_get_node_status(work->dispatch, &node);
    Raftogram__V1__StatusResponse response = RAFTOGRAM__V1__STATUS_RESPONSE__INIT;
    struct member_rows rows;
    dispatch_fill_members(&node, &rows);
    response.node_id = unconst(node.node_id);
    response.role = unconst(node.role);
    response.leader_id = unconst(node.leader_id);
    response.term = node.term;
    response.commit_index = node.commit_index;
    response.applied_index = node.applied_index;
    response.first_index = node.first_index;
    response.last_index = node.last_index;
    response.snapshot_index = node.snapshot_index;
    response.cluster_id = node.cluster_id;
    response.version = unconst(RAFTOGRAM_VERSION);
    response.commit = unconst(version_commit);
    struct upgrade_report upgrade;
    upgrade_fill_report(work->dispatch, &upgrade);
    response.upgrade = &upgrade.message;
    struct backups_report backups;
    Raftogram__V1__BackupsStatus isolated = RAFTOGRAM__V1__BACKUPS_STATUS__INIT;
    isolated.error = unconst(ISOLATION_REASON);
    response.backups =
        isolation_is_on() ? &isolated : backups_fill_report(work->dispatch, &backups);
    response.uptime_seconds = node.uptime_seconds;
    response.has_quorum = node.has_quorum;
    response.is_replica = node.is_replica;
    response.is_bucket_unowned = files_is_bucket_unowned(work->dispatch);
    response.missing_object_count = files_count_missing(work->dispatch);
    if (response.missing_object_count > 0) {
        response.objects_case = RAFTOGRAM__V1__STATUS_RESPONSE__OBJECTS_MISSING_OBJECT_COUNT;
    }
    response.n_members = rows.count;
    response.members = rows.list;
    const struct dispatch_options *options = &work->dispatch->options;
    Raftogram__V1__AcmeStatus acme = RAFTOGRAM__V1__ACME_STATUS__INIT;
    struct dispatch_acme_status certificate;
    if (options->get_acme_status != NULL) {
        options->get_acme_status(options->context, &certificate);
        acme.n_names = certificate.name_count;
        acme.names = unconst(certificate.names);
        acme.expires_unix_ms = certificate.expires_ms;
        acme.next_order_unix_ms = certificate.next_order_ms;
        acme.failures = certificate.failures;
        acme.error = certificate.error;
        response.acme = &acme;
    }
    void *differences;
    int rc = agreement_fill_report(work->dispatch, &response, &differences);
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    struct dispatch_warnings warnings;
    rc = dispatch_list_warnings(work->dispatch, &warnings);
    response.n_warnings = warnings.count;
    response.warnings = warnings.lines;
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else {
        dispatch_finish_work(work, &response.base);
    }
    buf_finish(&warnings.text);
    free(differences);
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
