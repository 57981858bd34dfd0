/* The service `agreement`: finds the configuration keys that must be the same on all nodes, and are
 * not. It has no methods. Any thread. */
#ifndef RAFTOGRAM_SERVICES_AGREEMENT_H
#define RAFTOGRAM_SERVICES_AGREEMENT_H

#include "base/buf.h"
#include "base/cluster.h"
#include "raftogram/v1/cluster.pb-c.h"

#define AGREEMENT_KEYS_MAX 256
#define AGREEMENT_KEY_BYTES_MAX 63

struct arena;
struct dispatch;

extern const struct service agreement_service;

/* ---- for other services ---- */

/* Sets config_differences. */
void agreement_fill_report(struct dispatch *dispatch, struct arena *arena,
                           Raftogram__V1__StatusResponse *response);

struct agreement_gaps {
    char *node_ids[CLUSTER_MEMBERS_MAX]; /* sorted; valid as long as the process */
    size_t count;
    bool has_leader; /* among them */
};
/* Finds the members on which a key is not set, although it is on another. */
void agreement_find_gaps(struct dispatch *dispatch, const char *key, struct agreement_gaps *out);

/* ---- for the daemon ---- */

/* Adds or replaces the digest of a key's value on this node. It is 0 for a key that is not set. */
void agreement_set(struct dispatch *dispatch, const char *key, uint64_t digest, bool is_for_voters);
/* Sends this node's digests where they are due, and forgets those of members that are gone. Called
 * a few times a second. */
void agreement_exchange(struct dispatch *dispatch, uint64_t now_ns);
/* Returns false for a note that is about something else. Does not block. */
bool agreement_take_note(struct dispatch *dispatch, int from, struct bytes note);

#endif
