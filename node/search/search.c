/* The life of a search, erasure and metrics. */
#include "base/clock.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/thread.h"
#include "search/database.h"
#include "search/search_internal.h"

#include <stdio.h>
#include <stdlib.h>

#define STOP_NS (3 * NS_PER_S)
#define USUAL_LAG_MAX 1000 /* messages, under load */

struct search_stats {
    uint64_t lag_messages;
    uint64_t index_bytes;
    uint64_t indexed;
    uint64_t rebuilds;
    bool is_paused;
    bool is_reordering;
};

static const struct metric metric_rows[] = {
    METRIC_ROW_AS(METRIC_GAUGE, search_stats, lag_messages, "search_lag_messages", NULL,
                  "Messages that the search index does not cover yet."),
    METRIC_ROW_AS(METRIC_GAUGE, search_stats, index_bytes, "search_index_bytes", NULL,
                  "Size of the search index's files."),
    METRIC_ROW_AS(METRIC_FLAG, search_stats, is_paused, "search_paused", NULL,
                  "1 while indexing has stopped, for lack of disk space or after an error."),
    METRIC_ROW_AS(METRIC_FLAG, search_stats, is_reordering, "search_reordering", NULL,
                  "1 until the search index is in the order of time again, after an import."),
    METRIC_ROW_AS(METRIC_COUNTER, search_stats, indexed, "search_indexed_total", NULL,
                  "Messages that the indexer has processed."),
    METRIC_ROW_AS(METRIC_COUNTER, search_stats, rebuilds, "search_rebuilds_total", NULL,
                  "Times that the search index was discarded."),
};

static void read_stats(void *context, void *figures)
{
    struct search *search = context;
    *(struct search_stats *)figures = (struct search_stats){
        .lag_messages = atomic_load(&search->channels.lag),
        .index_bytes = atomic_load(&search->index_bytes),
        .indexed = atomic_load(&search->indexed_count),
        .rebuilds = atomic_load(&search->rebuild_count),
        .is_paused = atomic_load(&search->is_paused),
        .is_reordering = atomic_load(&search->is_reordering),
    };
}

static void warn(void *context, struct buf *lines)
{
    const struct search *search = context;
    if (atomic_load(&search->is_paused)) {
        buf_append_text(lines, "SEARCH PAUSED: new messages are not found; its log says why\n");
    }
}

bool search_is_catching_up(const struct search *search)
{
    return atomic_load(&search->channels.lag) > USUAL_LAG_MAX && !atomic_load(&search->is_paused);
}

struct metric_source *search_metrics(struct search *search)
{
    return &search->metrics;
}

int search_open(const struct search_options *options, struct search **out)
{
    struct search *search = NEW(struct search);
    search->options = *options;
    snprintf(search->dir, sizeof(search->dir), "%s", options->dir);
    search->metrics = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(struct search_stats),
        .read = read_stats,
        .warn = warn,
        .context = search,
    };
    scheduler_init(&search->scheduler);
    pthread_cond_init(&search->wake, NULL);
    pthread_cond_init(&search->changed, NULL);
    int rc = channels_init(&search->channels, options->chat, options->patterns);
    if (rc == 0 && options->languages.size > 0) {
        buf_append(&search->languages, options->languages.data, options->languages.size);
        rc = buf_failed(&search->languages) ? ERR_NOMEM : 0;
    }
    if (rc == 0) {
        indexer_load(search);
        search->has_thread = true;
        rc = thread_start_masked(&search->thread, "indexer", indexer_run, search);
    }
    if (rc != 0) {
        indexer_close(search);
        search_destroy(search);
        return rc;
    }
    *out = search;
    return 0;
}

bool search_stop(struct search *search)
{
    if (search == NULL) {
        return true;
    }
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + STOP_NS;
    pthread_mutex_lock(&search->channels.lock);
    search->is_stopping = true;
    search_wake(search);
    while (search->has_thread &&
           thread_wait_until(&search->changed, &search->channels.lock, until_ns)) {
    }
    bool has_ended = !search->has_thread;
    pthread_mutex_unlock(&search->channels.lock);
    if (has_ended) {
        pthread_join(search->thread, NULL);
    }
    return has_ended;
}

void search_destroy(struct search *search)
{
    if (search == NULL) {
        return;
    }
    channels_finish(&search->channels);
    buf_finish(&search->languages);
    pthread_cond_destroy(&search->changed);
    pthread_cond_destroy(&search->wake);
    scheduler_finish(&search->scheduler);
    free(search);
}

int search_remove(const char *dir)
{
    return database_remove(dir);
}

int search_erase(struct search *search)
{
    pthread_mutex_lock(&search->channels.lock);
    uint64_t erasure = ++search->erasures_asked;
    search_wake(search);
    while (search->erasures_done < erasure && search->has_thread) {
        pthread_cond_wait(&search->changed, &search->channels.lock);
    }
    int rc = search->erasures_done < erasure ? ERR_CLOSED : search->erasure_error;
    pthread_mutex_unlock(&search->channels.lock);
    return rc;
}
