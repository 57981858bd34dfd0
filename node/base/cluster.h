/* A cluster as every module knows it: its id, its members, and their limits. */
#ifndef RAFTOGRAM_BASE_CLUSTER_H
#define RAFTOGRAM_BASE_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* Random, chosen when the cluster is founded. All zero: not founded. */
#define CLUSTER_ID_BYTES 16
#define CLUSTER_ID_HEX_BYTES (2 * CLUSTER_ID_BYTES)
#define CLUSTER_NODE_ID_BYTES_MAX 256
/* Members that a node can know at once: voters, learners, and those in the log that have left.
 * A set of members is a uint32_t. */
#define CLUSTER_MEMBERS_MAX 32
#define CLUSTER_VOTERS_MAX 9 /* but for the moment in which one replaces another */
#define CLUSTER_REPLICAS_MAX 16

#define CLUSTER_ADDRESS_BYTES_MAX 272 /* host:port */
#define CLUSTER_RECORDS_MAX 4096

/* One node: its id and where it is reached. */
struct cluster_member {
    const char *node_id;
    const char *raft_addr;
    const char *grpc_addr;
    const char *http_addr; /* "" if not configured */
};

/* Returns the record of these texts. It never changes and lives as long as the process, so any
 * thread may read and keep it; two records are the same member at the same addresses only if their
 * pointers are equal. Any thread. Returns NULL without memory, or after CLUSTER_RECORDS_MAX. */
const struct cluster_member *cluster_member_intern(const struct cluster_member *member);
/* True once half of all records are used. The rest is for what the log says: hearsay gets none. */
bool cluster_records_are_scarce(void);

static inline bool cluster_id_is_set(const uint8_t *cluster_id)
{
    static const uint8_t none[CLUSTER_ID_BYTES];
    return memcmp(cluster_id, none, sizeof(none)) != 0;
}

/* Writes the time of a restore into the first half of the new cluster's id. There every member has
 * it in any command format, and the restored stores stay equal. It also tells two restores apart.
 */
void cluster_id_mark_restored(uint8_t cluster_id[CLUSTER_ID_BYTES], uint64_t unix_ms);
/* Returns 0 for any other id. */
uint64_t cluster_id_restored_ms(const uint8_t cluster_id[CLUSTER_ID_BYTES]);

/* Writes the id in hexadecimal digits, with a NUL. */
void cluster_id_to_hex(const uint8_t cluster_id[CLUSTER_ID_BYTES],
                       char out[CLUSTER_ID_HEX_BYTES + 1]);

#endif
