/* An LMDB store as logical rows: the same rows in the same order on every node that has the same
 * state, whatever its pages, positions and garbage. Runs, and the client ids of messages that are
 * still there, are left out and derived again. Any thread; commits may go on meanwhile. */
#ifndef RAFTOGRAM_STORE_DUMP_H
#define RAFTOGRAM_STORE_DUMP_H

#include "store/store.h"

/* The numbers are stored. Rows come in this order. */
enum store_dump_kind {
    STORE_DUMP_BRACKET = 0, /* only within spares: before the first and after the last */
    STORE_DUMP_CHANNEL = 1,
    STORE_DUMP_DELETED = 2,
    STORE_DUMP_MESSAGE = 3,   /* by channel and sequence, which are in the body; no key */
    STORE_DUMP_CLIENT_ID = 4, /* by channel and sequence; no body */
    STORE_DUMP_SUM = 5,
    STORE_DUMP_VALUE = 6,
    STORE_DUMP_RECORD = 7,
    STORE_DUMP_KIND_END = 8,
};

/* A dump has a *part* for each kind, and then one of *spares*: second copies of the rows that much
 * else depends on. Each is wrapped as the body of a client id that belongs to no channel, which
 * every release's loader accepts. They have the channels, the deleted ones, and some records.
 *
 * A row's *place* begins with the number of its part, and sorts bytewise in the order of the dump.
 */
#define STORE_DUMP_SPARES STORE_DUMP_KIND_END
#define STORE_DUMP_PLACE_BYTES_MAX 513
#define STORE_DUMP_TAG_BYTES 3
#define STORE_DUMP_STOP 1 /* from `row`, which has not taken it */

/* Sums that show whether a row is missing or stale. */
struct store_dump_tally {
    uint64_t state_hash;
    uint64_t message_count;
    uint64_t id_balance;
};

static inline void store_dump_tally_add(struct store_dump_tally *sum,
                                        const struct store_dump_tally *tally)
{
    sum->state_hash += tally->state_hash;
    sum->message_count += tally->message_count;
    sum->id_balance += tally->id_balance;
}

struct store_dump_row {
    uint64_t kind;
    struct bytes key;
    struct bytes body;
    /* Only from store_dump_from(). */
    struct bytes place;
    struct store_dump_tally tally;
    uint64_t identity;       /* a hash that stays the same when the body changes */
    uint64_t channel_number; /* of a message or a client id; of a spare, the kind in it */
};

struct store_dump_head {
    struct store_meta meta;
    uint64_t state_hash;
    bool has_all_ids; /* the messages do not give their client ids, as after a salvage */
};

/* What a dump leaves for the next one of the same store. Zeroed: there was none. */
struct store_dump_mark {
    uint64_t ticket;
    struct store_lane *lanes; /* sorted by number */
    size_t lane_count;
    size_t lane_capacity;
    struct buf later_keys;
    bool has_all_ids;
};
void store_dump_mark_finish(struct store_dump_mark *mark);

struct store_dump_options {
    const char *scratch_dir; /* gets an unnamed file */
    struct bytes spare_tags; /* the records' prefixes, STORE_DUMP_TAG_BYTES each; up to 252 */
    /* Rows from `first` to `last`, both included, may have come, gone or changed. */
    void (*changed)(void *context, struct bytes first, struct bytes last);
    /* The views are valid during the call. These three return 0 to go on. */
    int (*row)(void *context, const struct store_dump_row *row);
    int (*look)(void *context);                    /* while no rows come */
    int (*reserve)(void *context, uint64_t bytes); /* before the file grows */
    void *context;
};

static inline unsigned store_dump_tag_count(const struct store_dump_options *options)
{
    return (unsigned)(options->spare_tags.size / STORE_DUMP_TAG_BYTES);
}

static inline struct bytes store_dump_tag(const struct store_dump_options *options, size_t number)
{
    return (struct bytes){(const uint8_t *)options->spare_tags.data + number * STORE_DUMP_TAG_BYTES,
                          STORE_DUMP_TAG_BYTES};
}

struct store_dump;

/* Reports what has changed since `before`. That is everything unless the mark is of the last dump
 * of this open store, and its commits since then have changed less than 16 MiB of keys. `options`
 * must outlive the dump. Errors, here and below: ERR_CORRUPT, ERR_VERSION, ERR_IO, ERR_NOMEM,
 * ERR_NO_SPACE, the callbacks'. */
[[nodiscard]] int store_dump_begin(struct store_read *read,
                                   const struct store_dump_options *options,
                                   const struct store_dump_mark *before, struct store_dump **out);
/* The next two go through the dump in its order. The first verifies and visits the rows from
 * `place` to the end of its part, or to STORE_DUMP_STOP, which it returns. The second passes over
 * rows that have not changed. */
[[nodiscard]] int store_dump_from(struct store_dump *dump, struct bytes place);
void store_dump_skip(struct store_dump *dump, const struct store_dump_tally *tally);
/* Checks that the rows add up to the store's state. */
[[nodiscard]] int store_dump_complete(struct store_dump *dump, struct store_dump_head *head,
                                      struct store_dump_mark *mark);
/* Accepts NULL. */
void store_dump_destroy(struct store_dump *dump);

static inline bool store_dump_is_spare(const struct store_dump_row *row)
{
    return row->kind == STORE_DUMP_CLIENT_ID && row->body.size > 0;
}

/* ---- the way back ---- */

struct store_gaps;
struct store_loader;

/* Begins a store in the empty file `fd`, for rows of about `row_bytes` in all. They need not be
 * trusted. Errors, here and below: ERR_CORRUPT, ERR_VERSION, ERR_IO, ERR_NOMEM, ERR_NO_SPACE. */
[[nodiscard]] int store_loader_create(int fd, const char *scratch_dir,
                                      const struct store_dump_head *head, uint64_t row_bytes,
                                      struct store_loader **out);
/* Lets rows be missing, and uses the spares. The loader keeps `gaps` (gaps.h) up to date. Its
 * result is then fit only for store_rescue_dump(), and for reading channels and records. */
void store_loader_allow_gaps(struct store_loader *loader, struct store_gaps *gaps);
[[nodiscard]] int store_loader_add(struct store_loader *loader, const struct store_dump_row *row);
/* Compares the result with the head, and sets the size of the file. Does not sync it. */
[[nodiscard]] int store_loader_complete(struct store_loader *loader, uint64_t *file_bytes);
/* Accepts NULL. */
void store_loader_destroy(struct store_loader *loader);

/* A store in an open file, as a loader writes it. The first begins an empty one, which the second
 * closes, also on error. The third opens a complete one for reading. */
[[nodiscard]] int store_loaded_create(int fd, uint64_t row_bytes, struct store **out);
[[nodiscard]] int store_loaded_close(struct store *store, int fd, uint64_t *file_bytes);
[[nodiscard]] int store_loaded_open(int fd, struct store **out);
/* Opens a complete one for commits, which may rewrite all of it. store_loaded_close() closes it. */
[[nodiscard]] int store_loaded_change(int fd, uint64_t file_bytes, struct store **out);

#endif
