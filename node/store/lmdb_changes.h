/* What the files behind dump.h share: places, and the record of what commits have changed. */
#ifndef RAFTOGRAM_STORE_LMDB_CHANGES_H
#define RAFTOGRAM_STORE_LMDB_CHANGES_H

#include "store/dump.h"
#include "store/lmdb_internal.h"

/* The sequences of a channel. */
struct store_lane {
    uint64_t number;
    uint64_t forgotten; /* client ids up to it are garbage */
    uint64_t trimmed;
    uint64_t last;
};

/* The place of a spare has one of these after its part. Each tag has its own. */
enum spare_section {
    SPARE_OPENING = 0,
    SPARE_CHANNELS = 1,
    SPARE_DELETED = 2,
    SPARE_FIRST_TAG = 3,
    SPARE_CLOSING = UINT8_MAX,
};

struct place {
    uint8_t data[STORE_DUMP_PLACE_BYTES_MAX];
};

static inline struct bytes place_of_row(struct place *place, uint64_t part, struct bytes key)
{
    place->data[0] = (uint8_t)part;
    memcpy(place->data + 1, key.data, key.size);
    return (struct bytes){place->data, 1 + key.size};
}

static inline struct bytes place_of_spare(struct place *place, unsigned section, struct bytes key)
{
    place->data[0] = STORE_DUMP_SPARES;
    place->data[1] = (uint8_t)section;
    memcpy(place->data + 2, key.data, key.size);
    return (struct bytes){place->data, 2 + key.size};
}

/* Of a message or a sum. */
static inline struct bytes place_of_sequence(struct place *place, uint64_t part, uint64_t number,
                                             uint64_t sequence)
{
    const struct row_key key = row_sum_key(number, sequence);
    return place_of_row(place, part, row_key_bytes(&key));
}

/* Reports the changes between `before` and the read, whose lanes are in `now`, and completes `now`.
 * Errors: ERR_NOMEM. */
[[nodiscard]] int store_changes_take(struct store_read *read,
                                     const struct store_dump_options *options,
                                     const struct store_dump_mark *before,
                                     struct store_dump_mark *now);

#endif
