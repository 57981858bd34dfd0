/* A note is its kind and the sender's claim, a byte each, and its due_ms. Without that, it is 0. */
#include "services/cluster/erasure_turns.h"

#include "dispatch/handler.h"
#include "services/presence/presence.h"

#include <string.h>

#define NOTE_KIND 'E'
#define HEAD_BYTES 2
#define NOTE_BYTES (HEAD_BYTES + sizeof(uint64_t))
#define CLAIM_NS (5 * NS_PER_S) /* after its last note */

void erasure_turns_announce(struct dispatch *dispatch, enum erasure_claim claim, uint64_t due_ms)
{
    uint8_t note[NOTE_BYTES] = {NOTE_KIND, (uint8_t)claim};
    store_u64(note + HEAD_BYTES, due_ms);
    struct node_status node;
    node_get_status(dispatch->node, &node);
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.learners) {
        if (i != dispatch->options.self) {
            (void)dispatch_send_note(dispatch, i, (struct bytes){note, sizeof(note)});
        }
    }
}

bool erasure_turns_take_note(struct erasure_turns *turns, int from, struct bytes note)
{
    const uint8_t *data = note.data;
    if (note.size == 0 || data[0] != NOTE_KIND) {
        return false;
    }
    if (note.size >= HEAD_BYTES && from >= 0 && from < CLUSTER_MEMBERS_MAX) {
        atomic_store(&turns->due_ms[from],
                     note.size >= NOTE_BYTES ? load_u64(data + HEAD_BYTES) : 0);
        atomic_store(&turns->claims[from], data[1]);
        atomic_store(&turns->heard_ns[from], clock_monotonic_ns(clock_system()));
    }
    return true;
}

static bool comes_before(const struct node_status *node, raft_member a, raft_member b)
{
    if (a == node->raft.leader || b == node->raft.leader) {
        return b == node->raft.leader;
    }
    return node->who[a] != NULL && node->who[b] != NULL &&
           strcmp(node->who[a]->node_id, node->who[b]->node_id) < 0;
}

bool erasure_turns_is_ours(const struct erasure_turns *turns, struct dispatch *dispatch,
                           uint64_t due_ms, uint64_t now_ns)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    RAFT_FOR_EACH (i, node.raft.voters | node.raft.learners) {
        const bool is_recent = now_ns < atomic_load(&turns->heard_ns[i]) + CLAIM_NS;
        const unsigned claim = is_recent ? atomic_load(&turns->claims[i]) : ERASURE_NO_CLAIM;
        const uint64_t other_ms = atomic_load(&turns->due_ms[i]);
        const bool is_ahead =
            other_ms != due_ms ? other_ms < due_ms : comes_before(&node, i, dispatch->options.self);
        if (claim == ERASURE_WORKS || (claim == ERASURE_WAITS && is_ahead)) {
            return false;
        }
    }
    return true;
}
