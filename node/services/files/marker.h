/* Keeps a restored or copied cluster from deleting S3 objects that the original still needs. Two
 * small objects in the bucket, the *markers*, decide who may delete. These functions block.
 *
 * - The first names the cluster that owns the prefix. A restored cluster has a new id, so it
 *   deletes nothing until an admin calls OwnFiles.
 * - The second holds a random token, which the leader regularly replaces, logging each new one
 *   first. A copy of the nodes' disks has the cluster's id, but does not know the tokens that were
 *   logged after it was made. A missing token passes, since a running owner would have rewritten
 *   it.
 *
 * Not all S3 stores have a conditional PUT. So two clusters that check at the same moment both
 * pass, until the next check of the one whose PUT was overwritten. A node uses its own clock to
 * tell whether a token was logged after it started, so that clock must not be far behind. */
#ifndef RAFTOGRAM_SERVICES_MARKER_H
#define RAFTOGRAM_SERVICES_MARKER_H

#include "services/files/bucket.h"

/* The leader advances the marker every hundredth of keep_deleted, within these limits. */
#define MARKER_INTERVALS_PER_KEEP 100
#define MARKER_INTERVAL_MS_MIN 1000
#define MARKER_INTERVAL_MS_MAX 60000
/* A node that has just started may be a copy. It waits this many intervals, so that a running
 * original replaces the token first. */
#define MARKER_WAIT_INTERVALS 2

uint64_t marker_interval_ms(const struct bucket *bucket);
/* Checks the markers and replaces the token. If another cluster has written them, this one gives up
 * the bucket. False: `status` says why this node must not delete objects now. */
[[nodiscard]] bool marker_advance(struct bucket *bucket, const struct dispatch_call *call,
                                  struct dispatch_status *status);
/* The same check without a new token. Call it right before deleting. */
[[nodiscard]] bool marker_confirm(struct bucket *bucket, const struct dispatch_call *call,
                                  struct dispatch_status *status);
/* A data_dir that has moved may be a copy. If this node's has, makes the cluster give up the
 * bucket, unless OwnFiles has run since. Call it once the node has caught up. False: try again
 * later. */
[[nodiscard]] bool marker_report_move(struct bucket *bucket);
/* Makes this cluster the only owner of the node's bucket, whoever has written the markers. */
[[nodiscard]] bool marker_take(struct bucket *bucket, const struct dispatch_call *call,
                               struct dispatch_status *status);

#endif
