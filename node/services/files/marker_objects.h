/* The objects in the bucket that say who may delete:
 *
 * key                 contents
 * owner-000...0       the id of the cluster that owns the prefix
 * owner-CLUSTER_ID    that cluster's token, and a newline
 *
 * The first release with S3 knows only the second kind. It ignores the newline, and writes none.
 * For a thread that may wait. Errors: those of s3_poll(). */
#ifndef RAFTOGRAM_SERVICES_MARKER_OBJECTS_H
#define RAFTOGRAM_SERVICES_MARKER_OBJECTS_H

#include "base/cluster.h"
#include "services/files/bucket.h"

#define MARKER_LISTED_MAX 256

/* These two: `*is_found` is false if the object is missing or holds something else. */
[[nodiscard]] int marker_get_owner(struct bucket_waiter *waiter,
                                   uint8_t cluster_id[CLUSTER_ID_BYTES], bool *is_found);
[[nodiscard]] int marker_get_token(struct bucket_waiter *waiter, const uint8_t *cluster_id,
                                   uint8_t token[FILE_TAG_BYTES], bool *is_found);
[[nodiscard]] int marker_put_owner(struct bucket_waiter *waiter, const uint8_t *cluster_id);
[[nodiscard]] int marker_put_token(struct bucket_waiter *waiter, const uint8_t *cluster_id,
                                   const uint8_t *token);

struct marker_list {
    size_t count;
    uint8_t cluster_ids[MARKER_LISTED_MAX][CLUSTER_ID_BYTES];
    bool has_rival; /* one of them runs a release that does not look at the prefix's owner */
};
/* Finds the other clusters that have a token. Finds none if the store refuses listings. */
[[nodiscard]] int marker_list_others(struct bucket_waiter *waiter, const uint8_t *cluster_id,
                                     struct marker_list *out);

#endif
