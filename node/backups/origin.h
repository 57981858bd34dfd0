/* A backup's origin says who took it, which backup it continues, what its latest messages were, and
 * which backups the series had.
 *
 * It has parent, node and tag (u64), the host (64 bytes), and witness_count (u8). Each witness is
 * its channel_number, sequence and timestamp_ms (u64), id_size (u16) and the id. The manifest
 * follows: each struct manifest_entry as it is, and then one of zeros. Integers are little-endian,
 * and parts.h adds the end. A fetch needs no origin. */
#ifndef RAFTOGRAM_BACKUPS_ORIGIN_H
#define RAFTOGRAM_BACKUPS_ORIGIN_H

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

void origin_encode(const struct origin *origin, struct buf *out);
/* Leaves the reader at the manifest (manifest.h), which follows. Errors: ERR_CORRUPT. */
[[nodiscard]] int origin_decode(struct bytes_reader *reader, struct origin *out);
/* `out` is zeroed for a backup of 0.2.0, which has no origin, and for a damaged one. */
[[nodiscard]] int origin_read(struct backups *backups, const struct run *run, struct origin *out);

#endif
