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

struct store_dump_row {
    uint64_t kind;
    struct bytes key;
    struct bytes body;
    /* Only from store_dump(). */
    uint64_t identity;       /* a hash that stays the same when the body changes */
    uint64_t channel_number; /* of a message or a client id; of a spare, the kind in it */
};

struct store_dump_head {
    struct store_meta meta;
    uint64_t state_hash;
    bool has_all_ids; /* the messages do not give their client ids, as after a salvage */
};

struct store_dump_visitor {
    /* The views are valid during the call. Both return 0 to go on. */
    int (*row)(void *context, const struct store_dump_row *row);
    int (*look)(void *context); /* while no rows come */
    void *context;
};

/* Verifies each row, and at the end that none is missing. `scratch_dir` gets an unnamed file.
 * Errors: ERR_CORRUPT, ERR_VERSION, ERR_IO, ERR_NOMEM, ERR_NO_SPACE, the visitor's. */
int store_dump(struct store_read *read, const char *scratch_dir,
               const struct store_dump_visitor *visitor, struct store_dump_head *out);

/* *Spares* are second copies of the rows that much else depends on, and follow the dump. Each is
 * wrapped as the body of a client id that belongs to no channel, which every release's loader
 * accepts. They have the channels, the deleted ones, and the records whose keys begin with one of
 * `tags`, which is a list of prefixes of STORE_DUMP_TAG_BYTES. Errors: as above. */
#define STORE_DUMP_TAG_BYTES 3
int store_dump_spares(struct store_read *read, const struct store_dump_head *head,
                      struct bytes tags, const struct store_dump_visitor *visitor);

static inline bool store_dump_is_spare(const struct store_dump_row *row)
{
    return row->kind == STORE_DUMP_CLIENT_ID && row->body.size > 0;
}

/* ---- the way back ---- */

struct store_gaps;
struct store_loader;

/* Begins a store in the empty file `fd`, for rows of about `row_bytes` in all. They need not be
 * trusted. Errors, here and below: ERR_CORRUPT, ERR_VERSION, ERR_IO, ERR_NOMEM, ERR_NO_SPACE. */
int store_loader_create(int fd, const char *scratch_dir, const struct store_dump_head *head,
                        uint64_t row_bytes, struct store_loader **out);
/* Lets rows be missing, and uses the spares. The loader keeps `gaps` (gaps.h) up to date. Its
 * result is then fit only for store_rescue_dump(), and for reading channels and records. */
void store_loader_allow_gaps(struct store_loader *loader, struct store_gaps *gaps);
int store_loader_add(struct store_loader *loader, const struct store_dump_row *row);
/* Compares the result with the head, and sets the size of the file. Does not sync it. */
int store_loader_complete(struct store_loader *loader, uint64_t *file_bytes);
/* Accepts NULL. */
void store_loader_destroy(struct store_loader *loader);

/* A store in an open file, as a loader writes it. The first begins an empty one, which the second
 * closes, also on error. The third opens a complete one for reading. */
int store_loaded_create(int fd, uint64_t row_bytes, struct store **out);
int store_loaded_close(struct store *store, int fd, uint64_t *file_bytes);
int store_loaded_open(int fd, struct store **out);

#endif
