/* The service `cluster`: status, members, compaction, backups and the comparison of contents. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_H
#define RAFTOGRAM_SERVICES_CLUSTER_H

#include "base/cluster.h"
#include "dispatch/dispatch.h"

extern const struct service cluster_service;

/* Takes a note if it is about the comparison of contents. Returns false for any other. Any thread;
 * does not block. */
bool dispatch_verify_take_note(struct dispatch *dispatch, int from, struct bytes note);
/* Reports the hash of this node's contents at an index where an entry of the log has asked for it.
 */
void dispatch_report_state(struct dispatch *dispatch, uint64_t index, uint64_t hash);
/* Reports that all rows of the store are intact, and has the contents of all nodes compared. */
void dispatch_note_scrub(struct dispatch *dispatch);
/* Asks for that comparison until it was made: there may be no leader, and notes may be lost. Called
 * every second or so. */
void dispatch_compare_if_due(struct dispatch *dispatch, uint64_t now_ns);

/* ---- configuration keys that must be the same on all nodes. Any thread ---- */

#define AGREEMENT_KEYS_MAX 256
#define AGREEMENT_KEY_BYTES_MAX 63

struct agreement_gaps {
    char *node_ids[CLUSTER_MEMBERS_MAX]; /* sorted; valid as long as the process */
    size_t count;
    bool has_leader; /* among them */
};
/* Finds the members on which a key is not set, although it is on another. */
void agreement_find_gaps(struct dispatch *dispatch, const char *key, struct agreement_gaps *out);

/* Adds or replaces the digest of a key's value on this node. It is 0 for a key that is not set. */
void agreement_set(struct dispatch *dispatch, const char *key, uint64_t digest, bool is_for_voters);
/* Sends this node's digests where they are due, and forgets those of members that are gone. Called
 * a few times a second. */
void agreement_exchange(struct dispatch *dispatch, uint64_t now_ns);
/* Returns false for a note that is about something else. Does not block. */
bool agreement_take_note(struct dispatch *dispatch, int from, struct bytes note);

#endif
