/* Whether a call comes from the node that it says it comes from: by its certificate. */
#include "peer/peer_internal.h"

#include <string.h>

static const char *tls_name_of(const struct peer *peer, const char *node_id)
{
    for (size_t i = 0; i < peer->tls_name_count; i++) {
        if (strcmp(peer->tls_names[i].node_id, node_id) == 0) {
            return peer->tls_names[i].tls_name;
        }
    }
    return node_id;
}

const char *peer_tls_name(const struct peer *peer, raft_member member)
{
    return tls_name_of(peer, peer->members[member].node_id);
}

bool peer_is_call_of(const struct peer *peer, const struct rpc_call *call, const char *node_id)
{
    const struct tls_names *names = rpc_call_names(call);
    char reason[TLS_REASON_BYTES_MAX];
    return names == NULL || tls_names_have(names, tls_name_of(peer, node_id), reason);
}

uint32_t peer_unproven_members(const struct peer *peer, struct rpc_client_call *call)
{
    if (peer->tls_mode != PEER_TLS_REQUIRED) {
        return 0;
    }
    struct tls_names names;
    char reason[TLS_REASON_BYTES_MAX];
    uint32_t proven = 0;
    if (rpc_client_verify(call, peer->tls, &names)) {
        RAFT_FOR_EACH (i, peer->present) {
            proven |= (uint32_t)tls_names_have(&names, peer_tls_name(peer, i), reason) << i;
        }
    }
    return ~proven;
}

bool peer_admit(struct peer *peer, struct rpc_call *call)
{
    char reason[TLS_REASON_BYTES_MAX];
    if (peer->tls == NULL || rpc_call_verify(call, reason)) {
        return true;
    }
    if (peer->tls_mode == PEER_TLS_PERMISSIVE && rpc_call_is_plain(call)) {
        return true;
    }
    peer_warn_refused(peer, &peer->stranger_refusals, "peer_call_refused", "refused a call", NULL,
                      rpc_call_peer(call), reason);
    peer_call_refuse(call, GRPC_STATUS_UNAUTHENTICATED, reason);
    return false;
}

void peer_check_name(const struct peer *peer, const struct rpc_call *call, raft_member from,
                     struct peer_refusal *refusal)
{
    const struct tls_names *names = rpc_call_names(call);
    char reason[TLS_REASON_BYTES_MAX];
    if (names == NULL || from == RAFT_NO_MEMBER ||
        tls_names_have(names, peer_tls_name(peer, from), reason)) {
        return;
    }
    peer_refuse(refusal, GRPC_STATUS_UNAUTHENTICATED, "it says that it is %s: %s",
                peer->members[from].node_id, reason);
}
