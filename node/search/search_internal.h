/* The inside of struct search, shared by search.c, indexer.c and find.c. */
#ifndef RAFTOGRAM_SEARCH_SEARCH_INTERNAL_H
#define RAFTOGRAM_SEARCH_SEARCH_INTERNAL_H

#include "search/reclaim.h"
#include "search/reorder.h"
#include "search/scanner.h"
#include "search/scheduler.h"
#include "search/search.h"

#include <limits.h>

/* A search that yields during a scan keeps its scanner, with two file descriptors and a page cache.
 * Beyond this number it returns the scanner, and starts the scan over. */
#define LONG_SCANS_MAX 16

/* The indexing thread's own. */
struct indexer {
    struct writer *writer; /* NULL: there is no index */
    struct reclaim reclaim;
    struct reorder reorder;
    uint64_t retry_ns;     /* no index is created before */
    uint64_t failed_ns;    /* when the last one failed; 0: none has */
    uint64_t needed_bytes; /* what the last index had, if it was discarded for its space */
};

struct search {
    struct search_options options;
    char dir[PATH_MAX];
    struct buf languages;
    struct channels channels;
    struct indexer indexer;
    struct scheduler scheduler;
    pthread_t thread;
    struct metric_source metrics;

    /* Under channels.lock. */
    pthread_cond_t wake;    /* for the indexer */
    pthread_cond_t changed; /* for those who wait for it, or for the end of all scans */
    bool has_thread;
    bool is_woken;
    bool is_stopping;
    bool is_readable;    /* scanners may be taken */
    bool is_damaged;     /* a search has found that */
    uint64_t generation; /* grows when the index is discarded */
    uint64_t erasures_asked;
    uint64_t erasures_done;
    int erasure_error;
    struct scanner *idle_scanners[SCHEDULER_SLOTS];
    size_t idle_count;
    size_t scanning_count;
    size_t long_scan_count; /* of those: the scans that may pause */

    atomic_bool is_paused;
    atomic_bool is_reordering;
    atomic_uint_fast64_t index_bytes;
    atomic_uint_fast64_t indexed_count;
    atomic_uint_fast64_t rebuild_count;
};

/* Under the lock. */
static inline void search_wake(struct search *search)
{
    search->is_woken = true;
    pthread_cond_signal(&search->wake);
}

/* Opens the index that is there, if it fits the chat. Before the thread starts. */
void indexer_load(struct search *search);
/* The thread's function. `context` is the search. */
void *indexer_run(void *context);
/* Waits for running scans, and closes all connections. */
void indexer_close(struct search *search);

#endif
