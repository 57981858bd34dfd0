/* The catalog tells which backups a series has, and the state of each. It is read from the names of
 * objects alone, without fetching any.
 *
 * A *run* is one attempt at a backup. Its id, such as 0000002a-9f3c01ab, is also the backup's. The
 * folder of a series (struct backups_series, in hex) has these objects:
 *
 *   data/RUN-DIGEST                            a chunk, and the run that wrote it (chunks.h)
 *   catalog/v1-RUN-claim-BASE                  empty: the run has begun, and builds on BASE
 *   catalog/v1-RUN-index                       index.h
 *   catalog/v1-RUN-origin-LABEL-EPOCH          origin.h
 *   catalog/v1-RUN-done-TIME-INDEX-HASH-FLAGS  empty: everything was written and read back
 *   catalog/v1-RUN-damaged                     empty: a verification has found damage
 *   catalog/v1-RUN-unrepaired                  empty: a repair has not removed that damage
 *   catalog/v1-RUN-pruned                      empty: it was removed on purpose (manifest.h)
 *   notes/NAME                                 4 KiB: a little-endian u32 size, the data, zeros
 *   lock                                       empty; only in a directory, for flock()
 *
 * The fields are those of struct run, in lower-case hex. BASE, LABEL and EPOCH are ids of runs.
 * TIME has 12 digits, INDEX and HASH have 16, and FLAGS has one. Most catalog objects have a
 * duplicate, or *twin*, whose name ends in "-copy". A run is *listed* as a backup while it has both
 * its claim and its RUN_DONE. A series of an older release may have no origins, no twins of
 * indexes, and no "unrepaired" or "pruned" marks.
 *
 * "v1" is the format, and "v2" its encrypted form (key.h). A program that finds a later one refuses
 * to list, write or prune. */
#ifndef RAFTOGRAM_BACKUPS_CATALOG_H
#define RAFTOGRAM_BACKUPS_CATALOG_H

#include "backups/series.h"

/* The objects of a run, in the order in which they are written. */
enum run_part {
    RUN_CLAIM,
    RUN_INDEX,
    RUN_ORIGIN,
    RUN_DONE,
    RUN_DAMAGED,
    RUN_UNREPAIRED,
    RUN_PRUNED,
    RUN_PARTS
};

/* All parts but the marks of damage are stored twice, and either object counts. So the loss of one
 * object costs no backup. */
#define RUN_TWINS 2
#define RUN_TIME_MS_MAX ((INT64_C(1) << 48) - 1)
#define RUN_FLAGS_MAX 15

/* Release 0.2.0 reads any of these flags as RUN_IS_FOREIGN. */
enum run_flag {
    RUN_IS_FOREIGN = 1,
    RUN_HAS_LABEL = 2, /* keeps it out of the first history even if its origin is lost */
    RUN_IS_EXTRA = 4,  /* see backups_source. 0.4.0 ignores it. */
};

struct run {
    uint64_t id; /* a serial number, and 32 random bits below it */
    bool is_encrypted;
    bool has[RUN_PARTS];
    bool has_twin[RUN_PARTS][RUN_TWINS];
    uint32_t sizes[RUN_PARTS][RUN_TWINS];
    uint64_t base;    /* of the claim: the newest backup at its start; 0: none */
    uint64_t label;   /* of the origin: the run that began its history; 0: the first history */
    uint64_t epoch;   /* of the origin: the labels of runs before this one are void */
    uint64_t unix_ms; /* these four: of RUN_DONE */
    uint64_t log_index;
    uint64_t state_hash; /* if it is encrypted, its index_lineage() instead */
    uint64_t flags;
    uint64_t history; /* its label, or 0 if that is void */
    bool is_head;     /* the newest backup of that history */
    bool is_unlisted; /* `has` only pretends its claim and RUN_DONE: see index_read_catalog() */
};

struct catalog {
    struct run *runs; /* ascending */
    size_t count;
    size_t capacity;
    uint64_t epoch; /* the highest of its backups */
    size_t history_count;
};

/* A backup needs both parts, so a pruning can cancel an unfinished run by removing its claim: the
 * run is not listed even if it finishes later. */
static inline bool run_is_backup(const struct run *run)
{
    return run->has[RUN_CLAIM] && run->has[RUN_DONE];
}

/* True if the run has an index, but neither a claim nor a mark of pruning. If it follows the newest
 * backup, it is a later backup whose empty objects were lost. The twin of an unencrypted index does
 * not count, because a pruning by release 0.2.0 leaves it behind. */
static inline bool run_has_lost_claim(const struct run *run)
{
    const bool has_index = run->is_encrypted ? run->has[RUN_INDEX] : run->has_twin[RUN_INDEX][0];
    return has_index && !run->has[RUN_CLAIM] && !run->has[RUN_PRUNED];
}

/* Returns the total size of the run's objects in the catalog. */
uint64_t run_bytes(const struct run *run);
void run_write_id(uint64_t id, char out[BACKUPS_ID_BYTES]);
/* Reads the id at the beginning of `text`. */
bool run_read_id(const char *text, uint64_t *out);
/* Returns 0 if `text` is not the id of a run. */
uint64_t run_id_of(const char *text);
struct backups_entry run_describe(const struct run *run);
void run_write_key(const struct backups *backups, const struct run *run, enum run_part part,
                   size_t twin, char out[KEY_BYTES]);
/* Adds the keys of a part's objects to a batch that has room for them. */
void run_add_keys(const struct backups *backups, const struct run *run, enum run_part part,
                  struct batch *batch);
/* Writes one of the empty parts. */
[[nodiscard]] int run_mark(struct backups *backups, const struct run *run, enum run_part part);
[[nodiscard]] int run_unmark(struct backups *backups, const struct run *run, enum run_part part);

/* Reads the catalog into `catalog`, which may be zeroed, and replaces its contents. It lists until
 * two listings agree, so the result is a state that the destination really had. */
[[nodiscard]] int catalog_read(struct backups *backups, struct catalog *catalog);
/* Recomputes the histories and their heads, as catalog_read() does. Call it after changing
 * `runs`. */
void catalog_find_histories(struct catalog *catalog);
void catalog_finish(struct catalog *catalog);
/* Both return NULL if there is none. */
const struct run *catalog_find(const struct catalog *catalog, uint64_t id);
const struct run *catalog_newest(const struct catalog *catalog);
/* Reads the catalog again, to tell a backup that was pruned meanwhile from a damaged one. */
[[nodiscard]] int run_find_unlisted(struct backups *backups, const struct run *run,
                                    bool *is_unlisted);

#endif
