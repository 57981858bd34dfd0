/* Where backups are kept: named objects in a directory or a bucket. All operations block, and work
 * on several objects at once, which hides the latency of a store or of fsync. */
#ifndef RAFTOGRAM_BACKUPS_DESTINATION_H
#define RAFTOGRAM_BACKUPS_DESTINATION_H

#include "backups/backups.h"

#define BATCH_OBJECTS_MAX 16
#define BATCH_BYTES (4u << 20) /* a batch is full with this many */
/* In a listing: an object that can be neither read nor replaced. */
#define OBJECT_SIZE_UNREADABLE UINT32_MAX
#define KEY_BYTES (S3_KEY_BYTES_MAX + 1)

struct transfer {
    char key[KEY_BYTES]; /* "CLUSTER/FOLDER/NAME" */
    struct buf data;
    uint64_t offset; /* of a get */
    uint64_t size;   /* of a get, which the caller has limited; not 0 */
    bool is_atomic;  /* of a put: no reader may see a part of it */
    int rc;          /* of a get: 0, ERR_NOT_FOUND, or ERR_CORRUPT (short or unreadable) */
};

struct batch {
    struct transfer items[BATCH_OBJECTS_MAX];
    size_t count;
    uint64_t bytes;
};

/* The watch and the error line of the running function. */
struct errand {
    struct backups_watch watch;
    uint64_t done;
    uint64_t total;
    char error[BACKUPS_ERROR_BYTES];
};

struct destination;
/* Takes a name within the listed folder. Returns 0 to go on. */
typedef int (*listed_fn)(void *context, const char *name, uint64_t size);

struct destination_ops {
    /* Puts and removals are durable on return. After an error any part may have been done. */
    int (*put)(struct destination *destination, struct batch *batch);
    int (*get)(struct destination *destination, struct batch *batch);
    int (*remove)(struct destination *destination, struct batch *batch);
    /* Lists "CLUSTER/FOLDER/" in any order, or with "" the folders at the top. */
    int (*list)(struct destination *destination, const char *folder, listed_fn each, void *context);
    /* Waits until no other process or object writes for this cluster. NULL: it has no locks. */
    int (*lock)(struct destination *destination, const char *cluster);
    void (*unlock)(struct destination *destination);
    void (*close)(struct destination *destination);
};

struct destination {
    const struct destination_ops *ops;
    struct errand *errand;
    char shown[CONFIG_PATH_BYTES_MAX + 2]; /* what people would put before a key */
};

[[nodiscard]] struct destination *destination_open_dir(const char *path, struct errand *errand);
[[nodiscard]] int destination_open_bucket(const struct config_s3 *config, struct errand *errand,
                                          struct destination **out);
/* Reads a range from another client's bucket into `out`. Errors: those of s3_poll(), the watch's.
 */
[[nodiscard]] int destination_read_object(struct s3 *s3, struct errand *errand, const char *key,
                                          uint64_t offset, uint64_t size, struct buf *out);

/* Sets the error line, and returns `rc`. */
[[nodiscard]] int errand_fail(struct errand *errand, int rc, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
[[nodiscard]] int errand_look(struct errand *errand);

/* Returns the next item of a batch that is not full, with no key and no data. */
struct transfer *batch_add(struct batch *batch);
bool batch_is_full(const struct batch *batch);
/* Empties it, and frees its memory. */
void batch_clear(struct batch *batch);

#endif
