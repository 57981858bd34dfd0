/* What is missing from a dump (dump.h) of which some chunks could not be read. Rows come in order,
 * and a chunk has rows of one kind, so its neighbors say what it can have held. */
#ifndef RAFTOGRAM_STORE_GAPS_H
#define RAFTOGRAM_STORE_GAPS_H

#include "store/dump.h"

/* It lies between two rows, each given by its kind and key. */
struct store_gap {
    uint64_t after_kind;
    uint64_t before_kind;
    struct buf after;
    struct buf before;
    uint64_t chunk_count;
    unsigned kinds; /* a bit for each kind that it can have held */
};

/* Zeroed memory has none. There is at most one for each chunk. */
struct store_gaps {
    struct store_gap *items;
    size_t count;
    size_t capacity;
    uint64_t last_kind; /* these two: of the last row */
    struct buf last_key;
    bool is_open;                             /* no row has followed the last gap */
    uint64_t row_counts[STORE_DUMP_KIND_END]; /* without spares */
    bool is_in_spares;                        /* and none has been missed */
    bool has_all_spares;
    struct buf spared_tags; /* as in store_dump_options, if it has all */
};

/* Takes the next row. If that is a spare, `row` becomes the row in it. Errors: ERR_NOT_FOUND (there
 * is nothing to load), ERR_CORRUPT, ERR_NOMEM. */
[[nodiscard]] int store_gaps_take_row(struct store_gaps *gaps, struct store_dump_row *row);
/* Notes that the next chunk is lost. Errors: ERR_NOMEM. */
[[nodiscard]] int store_gaps_skip_chunk(struct store_gaps *gaps);
/* Follows the last chunk, and narrows the gaps by what the dump should have had. */
void store_gaps_end(struct store_gaps *gaps, const struct store_meta *expected);
/* Says that no row of this kind is missing. */
void store_gaps_rule_out(struct store_gaps *gaps, enum store_dump_kind kind);
/* Says that the chunk with this missing record is accounted for. */
void store_gaps_explain(struct store_gaps *gaps, struct bytes key);
void store_gaps_finish(struct store_gaps *gaps);

bool store_gaps_have_kind(const struct store_gaps *gaps, enum store_dump_kind kind);
/* True if a record with this key, or with this prefix, can be missing. */
bool store_gaps_have_record(const struct store_gaps *gaps, struct bytes key, bool is_prefix);

#endif
