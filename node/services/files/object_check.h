/* Checks the objects of the cluster's files in the node's bucket, in the order of their ids. For a
 * thread that may wait. */
#ifndef RAFTOGRAM_SERVICES_OBJECT_CHECK_H
#define RAFTOGRAM_SERVICES_OBJECT_CHECK_H

#include "services/files/bucket.h"

/* A step begins no more objects after this time, or when it could find too many damaged ones. */
#define OBJECT_CHECK_STEP_NS (2 * NS_PER_S)
#define OBJECT_CHECK_DAMAGED_MAX 128
#define OBJECT_CHECK_GETS_MAX 8 /* at once */

struct damaged_object {
    struct file_object object;
    bool is_missing;
};

struct object_check {
    bool is_quick; /* reads only the last byte of each object */
    bool has_more; /* the next step begins behind `last_id`; otherwise with the first file */
    uint8_t last_id[FILE_ID_BYTES];
    /* The rest describes the last step. */
    uint64_t file_count;
    uint64_t object_count; /* that were requested: an empty file needs none */
    uint64_t bytes;
    size_t missing_count; /* among the damaged ones */
    size_t damaged_count;
    struct damaged_object damaged[OBJECT_CHECK_DAMAGED_MAX];
};

/* False: `status` says why the step has ended early. The next one continues there. */
[[nodiscard]] bool object_check_step(struct object_check *check, struct bucket *bucket,
                                     struct dispatch_status *status);

#endif
