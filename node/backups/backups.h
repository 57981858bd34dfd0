/* Takes, lists, prunes and verifies incremental backups. A *destination* is a directory or an S3
 * bucket, with one *series* of backups for each cluster. Backups are stored as compressed chunks
 * that are named by their content, so they share what has not changed.
 *
 * Any number of processes may use a destination at once, and be killed at any point: take.c says
 * why that is safe. Listing, fetching and verifying take no lock, and work with read-only
 * credentials.
 *
 * The format is in catalog.h (the objects and their names), chunks.h, index.h, origin.h, parts.h
 * and key.h. history.h defines *history* and *head*. The destination is untrusted input, so sizes
 * and counts are limited before memory is allocated.
 *
 * Every function blocks. One thread at a time may use a `struct backups`. After an error,
 * backups_error() has one line for operators. */
#ifndef RAFTOGRAM_BACKUPS_BACKUPS_H
#define RAFTOGRAM_BACKUPS_BACKUPS_H

#include "backup/backup.h"
#include "config/config.h"
#include "s3/s3.h"

#define BACKUPS_FORMAT_VERSION 1
#define BACKUPS_FORMAT_ENCRYPTED 2
#define BACKUPS_ID_BYTES 18 /* "00000042-9f3c01ab", with its NUL */
#define BACKUPS_ERROR_BYTES 1024
#define BACKUPS_CLUSTERS_MAX 1000
#define BACKUPS_CATALOG_MAX 100000     /* backups and unfinished runs of one cluster */
#define BACKUPS_CHUNKS_MAX (12u << 20) /* of one backup, so that its index fits a buffer */
#define BACKUPS_CONTENT_BYTES_MAX (UINT64_C(16) << 40) /* so that a backup file can hold it */
#define BACKUPS_NOTE_BYTES_MAX 4092
#define BACKUPS_HOST_BYTES 65       /* with its NUL */
#define BACKUPS_SLICES 32           /* the parts into which a verification can be split */
#define BACKUPS_CLOCK_SKEW_MS 60000 /* a date that is further ahead is wrong */

struct backups;

/* Lets the caller follow, throttle or cancel an operation. Both callbacks may be NULL. They return
 * 0 to go on; any other value ends the operation, which returns it. */
struct backups_watch {
    /* Called for each chunk, and ten times a second while waiting. `done` of `total` is the
     * progress in bytes, or 0 of 0. It may sleep, to slow the work down. */
    int (*look)(void *context, uint64_t done, uint64_t total);
    /* Called before `bytes` more are written to a `dir`. */
    int (*reserve)(void *context, uint64_t bytes);
    void *context;
};

/* Reads the credentials and the key, but does not touch the destination. Copies both arguments;
 * `watch` may be NULL. Errors: ERR_INVALID (there is no destination), those of s3_secrets_read()
 * and age_read_identity(). */
[[nodiscard]] int backups_open(const struct config_backups *config,
                               const struct backups_watch *watch, struct backups **out, char *error,
                               size_t error_size);
/* Accepts NULL. */
void backups_close(struct backups *backups);
const char *backups_error(const struct backups *backups);

/* The name of a series, and of its folder in the destination. Without an encryption key it is the
 * cluster's id. With a key, the second half of the id is replaced by a MAC of the first. */
struct backups_series {
    uint8_t id[CLUSTER_ID_BYTES];
};
#define BACKUPS_SERIES_PREFIX_BYTES (CLUSTER_ID_BYTES / 2)
struct backups_series backups_series_of(const struct backups *backups,
                                        const uint8_t cluster_id[CLUSTER_ID_BYTES]);
/* The caller frees `*out`. */
[[nodiscard]] int backups_list_series(struct backups *backups, struct backups_series **out,
                                      size_t *count);
/* Selects the series for the functions below; backups_take() selects that of its store. A series
 * that is encrypted with another key can only be listed and removed. If a key is configured, an
 * unencrypted series can be listed, removed and pruned. All else fails with ERR_ACCESS. */
void backups_select(struct backups *backups, const uint8_t series_id[CLUSTER_ID_BYTES]);
/* Makes later lists and fetches treat any run with an intact index as a backup, even if the empty
 * objects that list it (catalog.h) are lost. */
void backups_accept_unlisted(struct backups *backups);

struct backups_entry {
    char id[BACKUPS_ID_BYTES];
    int64_t unix_ms;
    uint64_t index; /* of its last log entry */
    uint64_t state_hash;
    bool is_damaged; /* as the last verification found it */
    bool is_foreign; /* these two: see backups_source */
    bool is_extra;
    /* The rest is set only in lists. */
    bool is_unrepaired; /* it is damaged, and backups_repair() could not change that */
    bool is_encrypted;
    bool is_unlisted;        /* see backups_accept_unlisted(). Without a key, its date may be 0. */
    bool has_leftovers;      /* an unfinished run follows the newest backup; the next frees it */
    bool has_unlisted_index; /* such a run has written its index */
    uint64_t history;        /* equal for backups that continue each other */
    bool is_head;            /* the newest of its history */
    char host[BACKUPS_HOST_BYTES]; /* these two: printable; empty unless the origin was read */
    char parent[BACKUPS_ID_BYTES];
    uint64_t message_count; /* only for one of several heads, if its origin was read; else 0 */
};
/* Lists the complete backups in the order in which they were taken. The caller frees `*out`.
 * Errors, here and below: ERR_VERSION, ERR_FULL, the destination's, the watch's. */
[[nodiscard]] int backups_list(struct backups *backups, struct backups_entry **out, size_t *count);

/* The same, and reads the origin of each backup, or only of the heads if there are several. */
[[nodiscard]] int backups_list_origins(struct backups *backups, bool only_heads,
                                       struct backups_entry **out, size_t *count);
/* Reads the series' *lineage*, a number that is the same for a cluster and for those restored from
 * it. Needs no key.
 * Errors: ERR_NOT_FOUND (the series has no backup, listed or not, and no unfinished run). */
[[nodiscard]] int backups_read_lineage(struct backups *backups, uint64_t *out);

/* What the node that takes a backup knows of its earlier ones. history.h uses it to tell the
 * cluster from a copy. May be zeroed. */
struct backups_author {
    uint64_t node; /* a hash of its id */
    char host[BACKUPS_HOST_BYTES];
    bool is_only_voter;
    char last_id[BACKUPS_ID_BYTES]; /* these two: of the result of its last backups_take() */
    uint64_t last_index;
    uint64_t tag; /* marks its runs since then, whose results it may have missed */
    char seen_id[BACKUPS_ID_BYTES]; /* the newest backup before it caught up with its cluster */
    bool ends_histories;            /* all earlier backups become part of its own */
};

/* A cache that one backup leaves for the next, which then reads only the rows that have changed. It
 * takes about 100 bytes for each chunk. The function accepts NULL. */
struct backups_outline;
void backups_outline_destroy(struct backups_outline *outline);

struct backups_source {
    /* Lends the live LMDB store to the backup. Until release(), the backup does not wait for the
     * destination, and the watch should not wait either. `is_long` marks the one hold that reads
     * the rows. */
    int (*hold)(void *context, bool is_long, struct store **out);
    void (*release)(void *context);
    /* Called before `bytes` more are written to scratch_dir. Returns 0 to go on. */
    int (*reserve)(void *context, uint64_t bytes);
    void *context;
    struct backups_outline **outline; /* is replaced; points to NULL at first */
    int64_t unix_ms;
    const char *scratch_dir; /* for unnamed files: the new chunks, and client ids that are sorted */
    struct s3 *files;        /* the client of files.s3, or NULL */
    bool is_foreign;         /* from a node that does not own the series: evicts no backup */
    bool is_extra;           /* taken outside the schedule: evicts no backup either */
    struct backups_author author;
};
struct backups_taken {
    bool is_unchanged;     /* nothing was stored: `backup` is the newest, and has this state */
    bool has_found_damage; /* the previous backup was marked as damaged */
    struct backups_entry backup;
    uint64_t total_bytes;        /* that the backup needs in the destination */
    uint64_t sent_bytes;         /* of those, what this run has written */
    uint64_t read_bytes;         /* of the store's rows */
    uint64_t missing_file_count; /* lost or damaged in files.s3, and so not in the backup */
};
/* Stores a backup, reads back what it has written, and only then lists it. Prunes nothing.
 * Errors: ERR_BUSY (another process has finished a later one), ERR_CORRUPT, ERR_NO_SPACE. */
[[nodiscard]] int backups_take(struct backups *backups, const struct backups_source *source,
                               struct backups_taken *out);

struct backups_keep {
    uint64_t last;
    uint64_t daily;
    uint64_t weekly;
    int64_t before_ms; /* removes earlier backups despite the counts above; 0: none */
    int64_t now_ms;    /* with before_ms: dates too far ahead count as earlier; 0: unknown */
    /* The id of a head: only its history is pruned. NULL: all histories are. */
    const char *own_id;
    bool drops_lost; /* removes a backup whose index is lost at once, ending its reports */
};
struct backups_pruned {
    uint64_t removed_count;
    uint64_t kept_count;
    uint64_t freed_bytes;
    bool is_deferred; /* nothing was freed: a running backup may need it */
};
/* Removes the backups that `keep` does not name, and frees what no other needs. The newest backup
 * of each history always stays, and so does its newest that is not damaged. Reads no clock. */
[[nodiscard]] int backups_prune(struct backups *backups, const struct backups_keep *keep,
                                struct backups_pruned *out);

/* Tells whether the backups up to `unix_ms` are no longer needed to satisfy `keep`. Sets `*out` if
 * the owner's history has as many intact backups as `keep` asks for, and all of those are later
 * than `unix_ms`. */
[[nodiscard]] int backups_keep_only_later(struct backups *backups, const struct backups_keep *keep,
                                          int64_t unix_ms, bool *out);

/* Removes the whole series. Needs no key. No cluster may be using it. */
[[nodiscard]] int backups_remove_series(struct backups *backups, struct backups_pruned *out);

struct backups_verified {
    uint64_t backup_count;
    uint64_t damaged_count;  /* of those */
    uint64_t spared_count;   /* damaged objects that have an intact copy */
    uint64_t vanished_count; /* backups that had left the catalog without a pruning */
    uint64_t read_bytes;
    bool is_unrecorded; /* the result could not be written to the destination */
};
/* Gets a line for each finding. */
typedef void (*backups_report_fn)(void *context, const char *line);
/* Verifies the series: reads every object once, rewrites a damaged one if the destination has a
 * copy, and leaves exactly the damaged backups marked. Neither damage nor a destination that cannot
 * be written is returned as an error. */
[[nodiscard]] int backups_verify(struct backups *backups, backups_report_fn report, void *context,
                                 struct backups_verified *out);
/* The same for a part of the objects: `count` of the BACKUPS_SLICES, starting at `first`. An object
 * always falls into the same slice. Even with a `count` of 0, it checks that the chunks of each
 * head are in the destination's listing. It removes no mark, and needs write access. */
[[nodiscard]] int backups_verify_slices(struct backups *backups, unsigned first, unsigned count,
                                        backups_report_fn report, void *context,
                                        struct backups_verified *out);
/* Completes a repair. Call it after backups_take(), which rewrites the chunks that the damaged
 * backups share with the live data. It verifies everything, and sets `is_unrepaired` on backups
 * that are still damaged. */
[[nodiscard]] int backups_repair(struct backups *backups, backups_report_fn report, void *context,
                                 struct backups_verified *out);

/* Notes are small objects beside a cluster's backups, which the functions above ignore. A name has
 * up to 64 letters, digits, '-' and '_'. Each is replaced whole. `out` is reset first.
 * Errors: ERR_NOT_FOUND, ERR_CORRUPT, the destination's. */
[[nodiscard]] int backups_read_note(struct backups *backups, const char *name, struct buf *out);
[[nodiscard]] int backups_write_note(struct backups *backups, const char *name, struct bytes data);
[[nodiscard]] int backups_remove_note(struct backups *backups, const char *name);

#endif
