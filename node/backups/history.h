/* Tells a cluster from its copies, which have the same id and so the same series. A backup's origin
 * says who took it, which backup it continues, and what its latest messages were. */
#ifndef RAFTOGRAM_BACKUPS_HISTORY_H
#define RAFTOGRAM_BACKUPS_HISTORY_H

#include "backups/parts.h"

#define ORIGIN_WITNESSES_MAX 16

/* The last message of a channel. Every later state of the same cluster has had it. */
struct witness {
    uint64_t channel_number;
    uint64_t sequence;
    int64_t timestamp_ms; /* 0: unknown */
    uint16_t id_size;
    uint8_t id[STORE_ID_BYTES_MAX];
};

struct origin {
    bool is_known;   /* it was read */
    uint64_t parent; /* 0: none */
    uint64_t node;   /* these three: of its author */
    uint64_t tag;
    char host[BACKUPS_HOST_BYTES];
    uint8_t witness_count;
    struct witness witnesses[ORIGIN_WITNESSES_MAX];
};

/* Ignores what a later release may append. Errors: ERR_CORRUPT. */
int origin_decode(struct bytes data, struct origin *out);

/* Sets the label and the epoch of a new run of the state in `read`, and `*parent`. If that state
 * continues none of the catalog's heads, it begins a history.
 * Errors: ERR_BUSY (another node's backup is too recent to tell), the store's. */
int history_choose(struct backups *backups, const struct catalog *catalog,
                   const struct backups_source *source, struct store_read *read, struct run *run,
                   uint64_t *parent);
int history_write_origin(struct backups *backups, const struct backups_source *source,
                         struct store_read *read, struct run *run, uint64_t parent);
/* Sets `host` and `parent`, unless the backup has no intact origin. */
int history_describe(struct backups *backups, const struct run *run, struct backups_entry *entry);

#endif
