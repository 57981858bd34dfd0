/* raftogram-store-hashes STORE: prints, as JSON, the hashes that a stopped node left in its store.
 * A store of an older format is converted first. */
#include "base/errors.h"
#include "store/copy.h"
#include "store/lmdb.h"

#include <inttypes.h>
#include <stdio.h>

#define MAP_BYTES (UINT64_C(1) << 30)

static bool never(void *context)
{
    return false;
}

static int print_hashes(struct store *store)
{
    struct store_read *read;
    struct store_meta meta;
    int rc = store->ops->read_begin(store, &read);
    if (rc != 0) {
        return rc;
    }
    rc = store->ops->read_meta(read, &meta);
    store->ops->read_end(read);
    if (rc == 0) {
        printf("{\"appliedIndex\":%" PRIu64 ",\"results\":\"%016" PRIx64
               "\",\"state\":\"%016" PRIx64 "\",\"writes\":\"%016" PRIx64
               "\",\"writesFrom\":%" PRIu64 "}\n",
               meta.applied_index, meta.result_hash, store_copy_state_hash(store),
               meta.content_hash, meta.content_from);
    }
    return rc;
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fprintf(stderr, "usage: raftogram-store-hashes STORE\n");
        return 2;
    }
    const struct store_lmdb_options options = {.dir = argv[1], .map_bytes_max = MAP_BYTES};
    char error[512];
    struct store *store;
    const struct store_conversion_hooks hooks = {.is_cancelled = never};
    if (store_lmdb_convert(&options, &hooks, error, sizeof(error)) != 0 ||
        store_lmdb_open(&options, &store, error, sizeof(error)) != 0) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    int rc = print_hashes(store);
    store->ops->close(store);
    if (rc != 0) {
        fprintf(stderr, "%s: %s\n", argv[1], error_text(rc));
    }
    return rc == 0 ? 0 : 1;
}
