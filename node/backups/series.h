/* The objects of one cluster in a destination. */
#ifndef RAFTOGRAM_BACKUPS_SERIES_H
#define RAFTOGRAM_BACKUPS_SERIES_H

#include "backups/destination.h"
#include "backups/key.h"

struct backups {
    struct errand errand;
    struct destination *destination;
    char cluster[CLUSTER_ID_HEX_BYTES + 1]; /* the selected series */
    const struct series_key *key;           /* NULL unless that is one of `own_key` */
    bool has_own_key;
    struct series_key own_key;
    bool accepts_unencrypted; /* despite `own_key`: the running function restores nothing */
    bool accepts_unlisted;
};

/* Every public function runs between these two. The second returns `rc`, and sees to it that an
 * error has a line. */
void series_begin(struct backups *backups);
[[nodiscard]] int series_end(struct backups *backups, int rc);

/* These do nothing in a destination without locks. */
[[nodiscard]] int series_lock(struct backups *backups);
void series_unlock(struct backups *backups);

void series_write_key(const struct backups *backups, const char *folder, const char *name,
                      char out[KEY_BYTES]);
[[nodiscard]] int series_list(struct backups *backups, const char *folder, listed_fn each,
                              void *context);
[[nodiscard]] int series_put(struct backups *backups, const char *key, struct bytes data,
                             bool is_atomic);
/* Replaces `out`. Also ERR_NOT_FOUND and ERR_CORRUPT, which set no error line. */
[[nodiscard]] int series_get(struct backups *backups, const char *key, uint64_t size,
                             struct buf *out);
/* Puts an object that is not empty, and reads it back. */
[[nodiscard]] int series_put_checked(struct backups *backups, const char *key, struct bytes data);
/* Removes the objects of a batch, and empties it. */
[[nodiscard]] int series_remove(struct backups *backups, struct batch *batch);
[[nodiscard]] int series_remove_one(struct backups *backups, const char *key);

#endif
