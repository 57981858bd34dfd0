/* The LMDB store as a kind of store. */
#include "base/container.h"
#include "base/errors.h"
#include "store/copy.h"
#include "store/lmdb.h"

#include <limits.h>
#include <stdio.h>

static struct store_lmdb_kind *kind_of(struct store_kind *kind)
{
    return CONTAINER_OF(kind, struct store_lmdb_kind, kind);
}

static int prepare_store(struct store_kind *kind, const char *dir,
                         const struct store_conversion_hooks *hooks, char *error, size_t error_size)
{
    struct store_lmdb_kind *lmdb = kind_of(kind);
    lmdb->map_bytes_max = store_lmdb_fit_map(dir, lmdb->map_bytes_max);
    const struct store_lmdb_options options = {.dir = dir, .map_bytes_max = lmdb->map_bytes_max};
    return store_lmdb_convert(&options, hooks, error, error_size);
}

static bool is_cancelled(void *context)
{
    struct store_copying *copying = context;
    pthread_mutex_lock(&copying->lock);
    bool result = copying->is_cancelled;
    pthread_mutex_unlock(&copying->lock);
    return result;
}

static int open_store(struct store_kind *kind, const struct store_place *place, struct store **out,
                      char *error, size_t error_size)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/data.mdb", place->dir);
    struct store_lmdb_options options = {
        .dir = place->dir,
        .copy = place->is_read_only ? path : NULL,
        .home = place->home,
        .map_bytes_max = kind_of(kind)->map_bytes_max,
        .is_untrusted = place->is_untrusted,
    };
    int rc = store_lmdb_open(&options, out, error, error_size);
    if (rc != ERR_VERSION || place->is_read_only) {
        return rc;
    }
    /* For example a snapshot that an older release has received, but not installed. */
    const struct store_conversion_hooks hooks = {.is_cancelled = is_cancelled,
                                                 .context = &kind_of(kind)->copying};
    rc = store_lmdb_convert(&options, &hooks, error, error_size);
    return rc == 0 ? store_lmdb_open(&options, out, error, error_size) : rc;
}

static int copy_store(struct store_kind *kind, struct store *store, const char *path)
{
    return store_lmdb_copy(store, path, &kind_of(kind)->copying);
}

static int stream_store(struct store_kind *kind, struct store *store, bool is_compact,
                        const struct store_sink *sink)
{
    (void)kind;
    return store_lmdb_stream(store, is_compact, sink);
}

static uint64_t hash_state(const struct store *store)
{
    return store_copy_state_hash(store);
}

static void cancel_copies(struct store_kind *kind)
{
    store_copying_cancel(&kind_of(kind)->copying);
}

void store_lmdb_kind_init(struct store_lmdb_kind *kind, uint64_t map_bytes_max)
{
    *kind = (struct store_lmdb_kind){
        .kind = {.prepare = prepare_store,
                 .open = open_store,
                 .copy = copy_store,
                 .stream = stream_store,
                 .hash_state = hash_state,
                 .cancel_copies = cancel_copies,
                 .scrub = store_lmdb_scrub,
                 .mark_suspect = store_lmdb_mark_suspect,
                 .mark_outvoted = store_lmdb_mark_outvoted},
        .map_bytes_max = map_bytes_max,
    };
    store_copying_init(&kind->copying);
}

void store_lmdb_kind_finish(struct store_lmdb_kind *kind)
{
    store_copying_finish(&kind->copying);
}
