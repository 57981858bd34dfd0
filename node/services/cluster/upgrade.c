/* Cluster.FinalizeUpgrade, and the part of Cluster.Status that is about an upgrade. */
#include "services/cluster/upgrade.h"

#include "base/unconst.h"
#include "chat/cluster/finalize.h"

#define PREVIOUS_RELEASE "0.4.0" /* whose newest format is COMMAND_FORMAT_FLOOR */

/* Returns the earlier release whose newest format this is, or "". */
static char *release_of(unsigned format)
{
    return unconst(format == COMMAND_FORMAT_FLOOR ? PREVIOUS_RELEASE : "");
}

void upgrade_fill_report(const struct dispatch *dispatch, struct upgrade_report *out)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    out->message = (Raftogram__V1__UpgradeStatus)RAFTOGRAM__V1__UPGRADE_STATUS__INIT;
    out->message.supported_format = node.announced_format;
    out->message.is_limited = node.announced_format < COMMAND_FORMAT_VERSION;
    out->message.used_format = node.used_format;
    out->message.required_format = node.required_format;
    out->message.rollback_release = release_of(node.required_format);
    out->message.is_unfinished = node.is_upgrade_unfinished;
    out->message.members = out->list;
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.learners) {
        unsigned format = node.member_formats[i];
        if (format == 0 || node.who[i] == NULL) {
            continue;
        }
        Raftogram__V1__MemberFormat *member = &out->members[i];
        *member = (Raftogram__V1__MemberFormat)RAFTOGRAM__V1__MEMBER_FORMAT__INIT;
        member->node_id = unconst(node.who[i]->node_id);
        member->supported_format = format;
        member->release = release_of(format);
        out->list[out->message.n_members++] = member;
    }
}

static bool finalize_prepare(struct work *work)
{
    work->request.may_forward = false;
    work->request.raises_format = true;
    finalize_encode_command(COMMAND_FORMAT_VERSION, &work->command);
    return work_prepare_encoded(work);
}

static void finalize_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    Raftogram__V1__FinalizeUpgradeResponse response =
        RAFTOGRAM__V1__FINALIZE_UPGRADE_RESPONSE__INIT;
    response.used_format = COMMAND_FORMAT_VERSION;
    dispatch_finish_work(work, &response.base);
}

const struct method_row upgrade_methods[] = {
    METHOD(FINALIZE_UPGRADE, "FinalizeUpgrade", AUTH_OPERATE,
           METHOD_AUDITED | METHOD_CHANGES_CLUSTER | METHOD_NO_ALLOWANCE | METHOD_IRREVERSIBLE,
           finalize_prepare, finalize_applied, .activity = "Finalizing the upgrade"),
    {0},
};
