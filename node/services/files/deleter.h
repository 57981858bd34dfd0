/* Deletes the objects in the list of removed ones (chat/files/bucket.h), and logs that it has. No
 * file can refer to such an object again, so any node of the bucket's owner (marker.h) may delete
 * it. The leader does so on the `deleter` thread when they are due, and Compact at once. On every
 * node, that thread also reports a moved data_dir and runs the survey (survey.h). */
#ifndef RAFTOGRAM_SERVICES_DELETER_H
#define RAFTOGRAM_SERVICES_DELETER_H

#include "services/files/bucket.h"

#define DELETER_POLL_MS 250
#define DELETER_RETRY_MS_MAX 60000
/* A pass reads the whole list, so two are this part of keep_deleted apart, or more if the list is
 * long. */
#define DELETER_PASSES_PER_KEEP 100
#define DELETER_OBJECTS_PER_MS 10

struct deleter {
    struct bucket *bucket;
    struct job_health *health;
    struct dispatch_watcher watcher;
    pthread_t thread;
    bool has_thread;
    atomic_bool is_unowned;  /* at the last poll; for Status, which must not wait for the store */
    atomic_bool is_hastened; /* the next pass is due */
    pthread_mutex_t lock;    /* guards the rest */
    pthread_cond_t changed;
    bool has_node; /* dispatch_attach() has run */
    bool is_stopping;
};

/* Starts no thread without files.s3. Errors: ERR_NOMEM. */
[[nodiscard]] int deleter_start(struct deleter *deleter, struct bucket *bucket);
void deleter_stop(struct deleter *deleter);
/* Deletes them all, for a thread that may wait. False: the call's status says why not. */
[[nodiscard]] bool deleter_delete_all(struct bucket *bucket, struct dispatch_call *call,
                                      uint64_t *deleted_count);

#endif
