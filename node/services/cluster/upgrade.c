/* Cluster.FinalizeUpgrade, and the part of Cluster.Status that is about an upgrade. */
#include "services/cluster/upgrade.h"

#include "base/unconst.h"
#include "chat/cluster/finalize.h"

struct release {
    const char *name;
    unsigned format; /* the newest command format that it supports */
};

/* The first release of each earlier format, oldest first. */
static const struct release releases[] = {
    {"e902af4", 1}, {"71b341c", 3}, {"9ad814d8", 8}, {"85894dbe", 10}, {"0.2.0", 11},
};

/* Returns the oldest earlier release that supports the format, or NULL. */
static const struct release *find_release(unsigned format)
{
    for (size_t i = 0; i < sizeof(releases) / sizeof(releases[0]); i++) {
        if (releases[i].format >= format) {
            return &releases[i];
        }
    }
    return NULL;
}

void upgrade_fill_report(const struct dispatch *dispatch, struct upgrade_report *out)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    const struct release *oldest = find_release(node.required_format);
    out->message = (Raftogram__V1__UpgradeStatus)RAFTOGRAM__V1__UPGRADE_STATUS__INIT;
    out->message.supported_format = node.announced_format;
    out->message.is_limited = node.announced_format < COMMAND_FORMAT_VERSION;
    out->message.used_format = node.used_format;
    out->message.required_format = node.required_format;
    out->message.rollback_release = unconst(oldest != NULL ? oldest->name : "");
    out->message.members = out->list;
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.learners) {
        unsigned format = node.member_formats[i];
        if (format == 0 || node.who[i] == NULL) {
            continue;
        }
        const struct release *release = find_release(format);
        Raftogram__V1__MemberFormat *member = &out->members[i];
        *member = (Raftogram__V1__MemberFormat)RAFTOGRAM__V1__MEMBER_FORMAT__INIT;
        member->node_id = unconst(node.who[i]->node_id);
        member->supported_format = format;
        if (release != NULL && release->format == format) {
            member->release = unconst(release->name);
        }
        out->list[out->message.n_members++] = member;
    }
}

static bool finalize_prepare(struct work *work)
{
    work->request.may_forward = false;
    work->request.needs_learners = true;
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
           METHOD_AUDITED | METHOD_CHANGES_CLUSTER | METHOD_NO_ALLOWANCE, finalize_prepare,
           finalize_applied),
    {0},
};
