/* The store in LMDB. Only this module includes LMDB's lmdb.h; other modules use struct store_kind.
 */
#ifndef RAFTOGRAM_STORE_LMDB_H
#define RAFTOGRAM_STORE_LMDB_H

#include "store/store.h"

#include <pthread.h>

struct store_lmdb_options {
    const char *dir;        /* made when absent */
    uint64_t map_bytes_max; /* address space, and the most that the store may grow to */
    uint32_t readers_max;   /* 0: 126; more reads at once get ERR_FULL */
    bool is_untrusted;      /* a received file: walk all its pages before LMDB follows them */
    const char *home; /* the directory that the file will be renamed into; NULL: `dir`. Fault marks
                         are left there, and messages name it. Created if absent. */
    /* A file that is only read (copy.h), and mapped at its own size; NULL: none. `dir` may then be
     * NULL; else it must exist, and holds the fault marks. */
    const char *copy;
    bool is_copy_writable; /* it is changed nevertheless, and may grow by map_bytes_max */
    bool is_copy_new;      /* it is writable and empty, and becomes a store of map_bytes_max */
    bool is_any_format;    /* for conversions: only the format version is read */
};

/* Opens with LMDB's default sync (never NOSYNC, NOMETASYNC, WRITEMAP) and MDB_NOTLS. Checks the
 * format version and the file's size before it reads anything else. Errors: ERR_VERSION (also for a
 * format that must be converted first), ERR_CORRUPT, ERR_IO, ERR_ACCESS, ERR_NO_SPACE, ERR_NOMEM,
 * ERR_NOT_FOUND (no `copy`). `error` gets one line that names the file and the reason. */
int store_lmdb_open(const struct store_lmdb_options *options, struct store **out, char *error,
                    size_t error_size);

/* Converts the closed store in options->dir if it has an older format; else does nothing. Checks
 * first that the result fits map_bytes_max and the volume. Errors: as store_kind.prepare. */
int store_lmdb_convert(const struct store_lmdb_options *options,
                       const struct store_conversion_hooks *hooks, char *error, size_t error_size);

/* Returns `wanted_bytes`, or a smaller map size for the store in `dir` if the address space has no
 * room for that store and its copies. Logs a warning in that case. */
uint64_t store_lmdb_fit_map(const char *dir, uint64_t wanted_bytes);

/* Verifies up to `rows_max` rows from where the last call stopped. Sets `is_done` after the last
 * row of a pass, once counts and the additive hash have been compared with the meta row. Errors:
 * ERR_CORRUPT, ERR_IO. Store thread only. */
int store_lmdb_scrub(struct store *store, uint64_t rows_max, bool *is_done);

/* Leaves the mark that a fault leaves: the next open checks everything. Any thread. */
void store_lmdb_mark_suspect(struct store *store);

/* Leaves a mark that the contents differ from those of the other nodes, even if every row is
 * intact: the next open returns ERR_CORRUPT. Any thread. Errors: ERR_IO, ERR_NO_SPACE. */
int store_lmdb_mark_outvoted(struct store *store);

/* Lets another thread cancel a running copy. */
struct store_copying {
    pthread_mutex_t lock;
    int fd; /* -1: none runs */
    bool is_cancelled;
};
void store_copying_init(struct store_copying *copying);
void store_copying_finish(struct store_copying *copying);
/* Ends the running copy within a few of its writes, and every later copy at once. Any thread. */
void store_copying_cancel(struct store_copying *copying);

/* Writes a compacted, synced copy of a durable commit to `path` (mdb_env_copyfd2,
 * MDB_CP_COMPACT). Any thread; commits continue meanwhile. `copying` may be NULL. Errors:
 * ERR_NO_SPACE, ERR_IO, ERR_CLOSED (cancelled). After an error there is no file. */
int store_lmdb_copy(struct store *store, const char *path, struct store_copying *copying);

/* store_kind.stream. Any thread. */
int store_lmdb_stream(struct store *store, bool is_compact, const struct store_sink *sink);

/* The kind of store that LMDB is; `kind.open` opens with `map_bytes_max`. It must outlive its
 * stores. */
struct store_lmdb_kind {
    struct store_kind kind;
    uint64_t map_bytes_max;
    struct store_copying copying;
};
void store_lmdb_kind_init(struct store_lmdb_kind *kind, uint64_t map_bytes_max);
void store_lmdb_kind_finish(struct store_lmdb_kind *kind);

/* Installs a handler for faults in an open store: SIGBUS when a mapped page cannot be read,
 * SIGSEGV when LMDB follows a damaged page. The handler writes one line to stderr, leaves a file
 * `suspect` in the store's directory and exits with code 1. The next store_lmdb_open() then
 * checks every page and row, and removes the file if all are intact. Other faults end the
 * process as usual. Call it before the threads that read the store start: it unblocks both signals
 * in the calling thread, and no thread may block them again (base/thread.h). */
void store_lmdb_install_fault_handler(void);

#endif
