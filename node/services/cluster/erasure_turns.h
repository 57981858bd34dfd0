/* Whose turn it is to erase its disk. A node rebuilds its search index then, so only one does it at
 * a time: the one whose work has been due longest, then the followers by their ids, and the leader
 * last.
 *
 * A node that waits or works says so in notes to the others. Its claim ends with its silence, so a
 * node that has died holds nobody up. A lost note only lets two work at once. Any thread. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_ERASURE_TURNS_H
#define RAFTOGRAM_SERVICES_CLUSTER_ERASURE_TURNS_H

#include "base/buf.h"
#include "base/clock.h"
#include "base/cluster.h"

#include <stdatomic.h>

/* On the wire. */
enum erasure_claim { ERASURE_NO_CLAIM, ERASURE_WAITS, ERASURE_WORKS };

struct dispatch;

/* Zeroed memory has no claims. */
struct erasure_turns {
    atomic_uint claims[CLUSTER_MEMBERS_MAX];
    atomic_uint_fast64_t due_ms[CLUSTER_MEMBERS_MAX];
    atomic_uint_fast64_t heard_ns[CLUSTER_MEMBERS_MAX];
};

/* Tells all other members. To be repeated at least once a second while there is a claim.
 * `due_ms` is since when the work has been due, or 0 for an erased account, which comes first. */
void erasure_turns_announce(struct dispatch *dispatch, enum erasure_claim claim, uint64_t due_ms);
/* Returns false for a note that is about something else. */
bool erasure_turns_take_note(struct erasure_turns *turns, int from, struct bytes note);
bool erasure_turns_is_ours(const struct erasure_turns *turns, struct dispatch *dispatch,
                           uint64_t due_ms, uint64_t now_ns);

#endif
