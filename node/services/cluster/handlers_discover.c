/* Cluster.Discover: what any client may know of the cluster, as in the WebSocket's hello. */
#include "base/unconst.h"
#include "dispatch/handler.h"

static bool prepare(struct work *work)
{
    work->is_local = true;
    return true;
}

static void respond(struct work *work)
{
    struct dispatch_node_status status;
    dispatch_get_node_status(work->dispatch, &status);
    Raftogram__V1__DiscoverResponse response = RAFTOGRAM__V1__DISCOVER_RESPONSE__INIT;
    for (size_t i = 0; i < status.member_count; i++) {
        Raftogram__V1__Node *node = PROTO_ADD(&work->arena, &response, nodes);
        node->node_id = unconst(status.members[i].node_id);
        node->grpc_addr = unconst(status.members[i].grpc_addr);
        node->http_addr = unconst(status.members[i].http_addr);
        node->is_replica = status.members[i].is_replica;
    }
    response.node_id = unconst(status.node_id);
    response.leader_id = unconst(status.leader_id);
    response.cluster_id = status.cluster_id;
    response.has_quorum = status.has_quorum;
    const struct principal *caller = work->call->caller.principal;
    response.subject = unconst(caller != NULL ? caller->subject : "");
    dispatch_finish_work(work, &response.base);
}

const struct method_row discover_methods[] = {
    METHOD(DISCOVER, "Discover", ANY_CALLER, METHOD_FOR_END_USERS, prepare, respond),
    {0},
};
