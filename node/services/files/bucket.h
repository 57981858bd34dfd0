/* The bucket of files.s3, as this node is configured: what uploads, downloads, moves and deletions
 * share. Any thread. */
#ifndef RAFTOGRAM_SERVICES_BUCKET_H
#define RAFTOGRAM_SERVICES_BUCKET_H

#include "chat/files/bucket.h"
#include "dispatch/handler.h"
#include "s3/s3.h"

#include <semaphore.h>

struct bucket {
    struct dispatch *dispatch;
    struct s3 *s3;                        /* NULL: none is configured */
    char name[FILE_BUCKET_BYTES_MAX + 1]; /* "BUCKET/PREFIX" */
    uint64_t started_ns;                  /* these two: when the node started */
    int64_t started_unix_ms;
    atomic_uint_fast64_t failures;
    atomic_uint_fast64_t damaged_reads;
    atomic_uint_fast64_t deletions;
    atomic_uint_fast64_t damage_logged_ns;
    atomic_uint_fast64_t missing_count; /* these two: see survey.h */
    atomic_bool wants_survey;
    atomic_bool has_moved; /* the data_dir has, and the cluster does not know yet */
};

void bucket_init(struct bucket *bucket, struct dispatch *dispatch);
/* False: `status` says that this node has no files.s3. */
[[nodiscard]] bool bucket_is_configured(const struct bucket *bucket,
                                        struct dispatch_status *status);
/* True if the cluster has objects, and deletes none before OwnFiles. */
bool bucket_is_unowned(const struct bucket *bucket);
/* True if the cluster is the owner. Otherwise `status` says why not, and what to do. */
[[nodiscard]] bool bucket_check_owned(const struct bucket *bucket, struct dispatch_status *status);
/* False if the cluster's files are known to be in another bucket, or under another prefix. */
bool bucket_is_of_cluster(const struct bucket *bucket);

/* These two count the failure, and set a status that tells a client nothing about the bucket. */
void bucket_fail(struct bucket *bucket, struct dispatch_status *status);
/* For an error of a get. ERR_NOT_FOUND and ERR_CORRUPT are DATA_LOSS. */
void bucket_fail_read(struct bucket *bucket, const struct file_object *object, int error,
                      struct dispatch_status *status);

/* ---- for a thread that may wait ---- */

/* Serves any number of calls, which must be closed before bucket_waiter_finish(). */
struct bucket_waiter {
    struct bucket *bucket;
    struct s3_events events;
    sem_t changed;
};
void bucket_waiter_init(struct bucket_waiter *waiter, struct bucket *bucket);
void bucket_waiter_finish(struct bucket_waiter *waiter);
/* These two return as s3_poll() does at the end, or ERR_CLOSED if the node is stopping. */
[[nodiscard]] int bucket_await(struct bucket_waiter *waiter, struct s3_call *call);
[[nodiscard]] int bucket_read(struct bucket_waiter *waiter, struct s3_call *call, uint8_t *out,
                              size_t size);
/* Replaces `out` with the next chunk of a file. Also ERR_CORRUPT if it does not match `sums`. */
[[nodiscard]] int bucket_read_chunk(struct bucket_waiter *waiter, struct s3_call *get,
                                    uint64_t size_bytes, struct bytes sums, uint64_t number,
                                    struct buf *out);

/* As awaited_propose(). Adds the bucket's name to the change. */
[[nodiscard]] bool bucket_propose(struct bucket *bucket, const struct dispatch_call *call,
                                  struct file_change change, struct bytes payload,
                                  struct dispatch_status *status);

#endif
