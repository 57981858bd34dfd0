/* The thread that keeps the index: creates it, adds to it, and discards it. */
#include "base/checksum.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/thread.h"
#include "search/batch.h"
#include "search/database.h"
#include "search/forms.h"
#include "search/search_internal.h"
#include "search/words.h"

#include <string.h>
#include <unistd.h>

#define INDEXER_PRIORITY 10
#define INTERVAL_NS NS_PER_S     /* between commits, unless a search waits or the index lags */
#define RETRY_NS (30 * NS_PER_S) /* before the next attempt, if failures repeat */
#define REORDER_QUIET_NS (5 * NS_PER_S)
#define REORDER_SHARD_SHARE 64 /* fewer late documents than this part of a shard cost little */

static uint64_t now(void)
{
    return clock_monotonic_ns(clock_system());
}

/* ---- the index's life ---- */

static int open_writer(struct search *search)
{
    const struct buf *patterns = &search->channels.patterns;
    const struct bytes languages = buf_bytes(&search->languages);
    uint64_t version = words_version() + forms_version(languages) + DOCUMENTS_FORMAT_VERSION;
    struct writer_options options = {
        .dir = search->dir,
        .settings = checksum64_seed(version, patterns->data, patterns->size),
        .languages = languages,
        .shard_documents = search->options.shard_documents != 0 ? search->options.shard_documents
                                                                : SHARD_DOCUMENTS_MAX,
    };
    struct store_meta meta;
    chat_get_meta(search->options.chat, &meta);
    memcpy(options.cluster_id, meta.cluster_id, sizeof(options.cluster_id));
    search->indexer.reclaim = (struct reclaim){0};
    search->indexer.reorder = (struct reorder){
        .late_min = options.shard_documents / REORDER_SHARD_SHARE + 1,
        .quiet_ns = search->options.reorders_at_once ? 0 : REORDER_QUIET_NS,
    };
    return writer_open(&options, &search->indexer.writer);
}

static void set_readable(struct search *search)
{
    pthread_mutex_lock(&search->channels.lock);
    search->is_readable = true;
    pthread_mutex_unlock(&search->channels.lock);
}

/* Searches must not take the closed index for a complete one, so the cursors go back at once. */
void indexer_close(struct search *search)
{
    pthread_mutex_lock(&search->channels.lock);
    search->is_readable = false;
    search->generation++;
    channels_rewind(&search->channels);
    pthread_cond_broadcast(&search->changed);
    while (search->scanning_count > 0) {
        pthread_cond_wait(&search->changed, &search->channels.lock);
    }
    search->is_damaged = false;
    size_t idle_count = search->idle_count;
    search->idle_count = 0;
    pthread_mutex_unlock(&search->channels.lock);
    for (size_t i = 0; i < idle_count; i++) {
        scanner_close(search->idle_scanners[i]);
    }
    reorder_finish(&search->indexer.reorder);
    writer_close(search->indexer.writer);
    search->indexer.writer = NULL;
}

static int discard(struct search *search)
{
    indexer_close(search);
    atomic_fetch_add(&search->rebuild_count, 1);
    return database_remove(search->dir);
}

static void fail(struct search *search, int error)
{
    struct indexer *indexer = &search->indexer;
    uint64_t now_ns = now();
    log_warn("search", "the index cannot be used: it is rebuilt",
             LOG_STR("event", "search_index_discarded"), LOG_STR("dir", search->dir),
             LOG_STR("reason", error == ERR_FOREIGN
                                   ? "it is of another cluster, release or settings"
                                   : error_text(error)));
    (void)discard(search);
    if (indexer->failed_ns != 0 && now_ns < indexer->failed_ns + 2 * RETRY_NS) {
        indexer->retry_ns = now_ns + RETRY_NS;
    }
    indexer->failed_ns = now_ns;
}

/* After a crash the index may be ahead of the store. Its cursors go back to where the store is, so
 * nothing depends on what the log will bring. A message that is indexed twice is found once. */
static int step_back(struct search *search)
{
    struct channels *channels = &search->channels;
    struct writer *writer = search->indexer.writer;
    int rc = writer_begin(writer);
    for (size_t i = 0; i < channels->count && rc == 0; i++) {
        struct indexed_channel *channel = channels_at(channels, i);
        if (channel != NULL && channel->indexed_sequence > channel->extent.last_sequence) {
            channels_set_indexed(channels, channel, channel->extent.last_sequence);
            rc =
                writer_set_cursor(writer, i, bytes_of_text(channel->id), channel->indexed_sequence);
        }
    }
    return rc == 0 ? batch_commit(channels->chat, writer) : rc;
}

void indexer_load(struct search *search)
{
    if (database_bytes(search->dir) == 0) {
        return;
    }
    int rc = open_writer(search);
    if (rc == 0) {
        rc = writer_walk_cursors(search->indexer.writer, channels_load, &search->channels);
    }
    rc = rc == 0 ? channels_refresh(&search->channels) : rc;
    rc = rc == 0 ? step_back(search) : rc;
    if (rc == 0) {
        set_readable(search);
    } else {
        fail(search, rc);
        search->indexer.failed_ns = 0;
    }
}

static int create(struct search *search)
{
    int rc = database_remove(search->dir);
    rc = rc == 0 ? open_writer(search) : rc;
    if (rc == 0) {
        search->indexer.needed_bytes = 0;
        set_readable(search);
    }
    return rc;
}

/* ---- one iteration ---- */

/* Returns true if the index may grow. Messages come first: it gives up its space before the store
 * runs out, and comes back only when all of it fits. */
static bool check_space(struct search *search, uint64_t spare_bytes)
{
    struct indexer *indexer = &search->indexer;
    if (spare_bytes < SEARCH_DISCARD_BYTES && indexer->writer != NULL) {
        indexer->needed_bytes = database_bytes(search->dir);
        log_warn("search", "the volume is almost full: the index is removed until there is space",
                 LOG_STR("event", "search_index_discarded"), LOG_STR("dir", search->dir));
        (void)discard(search);
    }
    return spare_bytes >= SEARCH_PAUSE_BYTES + indexer->needed_bytes;
}

/* Restores the order of time, or else reclaims space. Errors: as batch_index(). */
static int maintain(struct search *search, uint64_t spare_bytes, bool *has_more, int *read_error)
{
    struct indexer *indexer = &search->indexer;
    const bool has_space =
        spare_bytes >= SEARCH_PAUSE_BYTES + 2 * atomic_load(&search->index_bytes);
    int rc = reorder_step(&indexer->reorder, &search->channels, indexer->writer, has_space,
                          has_more, read_error);
    if (rc == 0 && *read_error != 0) {
        rc = reorder_give_up(&indexer->reorder, indexer->writer);
    }
    if (indexer->reorder.state == REORDER_COPYING) {
        indexer->reclaim = (struct reclaim){0}; /* its shard is being replaced */
    } else if (rc == 0 && *read_error == 0) {
        rc = reclaim_step(&indexer->reclaim, &search->channels, indexer->writer, read_error);
        *has_more |= !indexer->reclaim.is_idle;
    }
    return rc;
}

/* Returns true if more is to be done at once. */
static bool index_some(struct search *search)
{
    struct indexer *indexer = &search->indexer;
    int read_error = channels_refresh(&search->channels);
    const uint64_t spare_bytes = search->options.spare_bytes(search->options.context);
    bool has_space = check_space(search, spare_bytes);
    bool may_index = has_space && now() >= indexer->retry_ns;
    uint64_t count = 0;
    bool has_more = false;
    bool is_maintaining = false;
    int rc = indexer->writer != NULL ? database_check(search->dir) : may_index ? create(search) : 0;
    if (!has_space && rc == 0 && indexer->writer != NULL) {
        rc = reorder_give_up(&indexer->reorder, indexer->writer);
    }
    if (may_index && rc == 0 && read_error == 0) {
        rc = batch_index(&search->channels, indexer->writer, &count, &has_more, &read_error);
    }
    if (count > 0 &&
        indexer->reorder.state == REORDER_COPYING) { /* searches need not wait for it */
        pthread_mutex_lock(&search->channels.lock);
        pthread_cond_broadcast(&search->changed);
        pthread_mutex_unlock(&search->channels.lock);
    }
    if (may_index && rc == 0 && read_error == 0) {
        rc = maintain(search, spare_bytes, &is_maintaining, &read_error);
    }
    if (rc != 0) {
        fail(search, rc);
    } else if (count == 0 && indexer->writer != NULL && !is_maintaining) {
        writer_release_unused(indexer->writer);
    }
    atomic_store(&search->is_reordering,
                 may_index && indexer->writer != NULL && indexer->reorder.state != REORDER_IDLE);
    atomic_fetch_add(&search->indexed_count, count);
    bool is_paused = !may_index || read_error != 0;
    const bool was_paused = atomic_exchange(&search->is_paused, is_paused);
    if (was_paused && !is_paused) {
        log_info("search", "indexing has resumed", LOG_STR("event", "search_resumed"));
    } else if (!was_paused && is_paused) {
        log_warn("search", "indexing is paused: searches miss new messages",
                 LOG_STR("event", "search_paused"),
                 LOG_STR("reason", read_error != 0 ? error_text(read_error)
                                   : has_space     ? "the index has failed repeatedly"
                                                   : "the volume is almost full"));
    }
    atomic_store(&search->index_bytes, database_bytes(search->dir));
    return may_index && read_error == 0 && (rc != 0 || has_more || is_maintaining);
}

/* Called and returns with the lock held. */
static void serve_requests(struct search *search)
{
    uint64_t asked = search->erasures_asked;
    bool is_erasing = asked != search->erasures_done;
    bool is_damaged = search->is_damaged;
    int rc = 0;
    pthread_mutex_unlock(&search->channels.lock);
    if (is_erasing) {
        rc = discard(search);
    } else if (is_damaged) {
        fail(search, ERR_CORRUPT);
    }
    pthread_mutex_lock(&search->channels.lock);
    if (is_erasing) {
        search->erasures_done = asked;
        search->erasure_error = rc;
        pthread_cond_broadcast(&search->changed);
    }
}

void *indexer_run(void *context)
{
    struct search *search = context;
    pthread_mutex_t *lock = &search->channels.lock;
    thread_lower_priority(INDEXER_PRIORITY);
    pthread_mutex_lock(lock);
    while (!search->is_stopping) {
        search->is_woken = false;
        serve_requests(search);
        pthread_mutex_unlock(lock);
        bool has_more = index_some(search);
        uint64_t until_ns = now() + INTERVAL_NS;
        pthread_mutex_lock(lock);
        pthread_cond_broadcast(&search->changed);
        while (!has_more && !search->is_woken && thread_wait_until(&search->wake, lock, until_ns)) {
        }
    }
    pthread_mutex_unlock(lock);
    indexer_close(search);
    pthread_mutex_lock(lock);
    search->has_thread = false;
    pthread_cond_broadcast(&search->changed);
    pthread_mutex_unlock(lock);
    return NULL;
}
