/* Opens a destination, finds its clusters, and moves single objects and notes. */
#include "backups/series.h"

#include "base/array.h"
#include "base/check.h"
#include "base/hex.h"
#include "base/memory.h"

#include <stdio.h>

#define NOTE_OBJECT_BYTES (BACKUPS_NOTE_BYTES_MAX + sizeof(uint32_t))

static int open_destination(const struct config_backups *config, struct errand *errand,
                            struct destination **out)
{
    if (config->dir[0] != '\0') {
        *out = destination_open_dir(config->dir, errand);
        return 0;
    }
    if (config->s3.endpoint[0] != '\0') {
        return destination_open_bucket(&config->s3, errand, out);
    }
    return errand_fail(errand, ERR_INVALID, "neither backups.dir nor backups.s3 is set");
}

int backups_open(const struct config_backups *config, const struct backups_watch *watch,
                 struct backups **out, char *error, size_t error_size)
{
    struct backups *backups = NEW(struct backups);
    struct errand *errand = &backups->errand;
    errand->watch = watch != NULL ? *watch : (struct backups_watch){0};
    backups->has_own_key = config->key_file[0] != '\0';
    int rc = backups->has_own_key ? key_read(config->key_file, &backups->own_key, errand->error,
                                             sizeof(errand->error))
                                  : 0;
    if (rc == 0) {
        rc = open_destination(config, errand, &backups->destination);
    }
    if (rc != 0) {
        (void)snprintf(error, error_size, "%s",
                       errand->error[0] != '\0' ? errand->error : error_text(rc));
        backups_close(backups);
        return rc;
    }
    *out = backups;
    return 0;
}

void backups_close(struct backups *backups)
{
    if (backups == NULL) {
        return;
    }
    if (backups->destination != NULL) {
        backups->destination->ops->close(backups->destination);
    }
    explicit_bzero(&backups->own_key, sizeof(backups->own_key));
    free(backups);
}

const char *backups_error(const struct backups *backups)
{
    return backups->errand.error;
}

struct backups_series backups_series_of(const struct backups *backups,
                                        const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    struct backups_series series;
    memcpy(series.id, cluster_id, sizeof(series.id));
    if (backups->has_own_key) {
        uint8_t mac[KEY_DIGEST_BYTES];
        key_digest(&backups->own_key, KEY_FOR_SERIES, (struct bytes){0},
                   (struct bytes){cluster_id, BACKUPS_SERIES_PREFIX_BYTES}, mac);
        memcpy(series.id + BACKUPS_SERIES_PREFIX_BYTES, mac,
               sizeof(series.id) - BACKUPS_SERIES_PREFIX_BYTES);
    }
    return series;
}

void backups_select(struct backups *backups, const uint8_t series_id[CLUSTER_ID_BYTES])
{
    const struct backups_series own = backups_series_of(backups, series_id);
    const bool is_own = backups->has_own_key && memcmp(own.id, series_id, sizeof(own.id)) == 0;
    backups->key = is_own ? &backups->own_key : NULL;
    cluster_id_to_hex(series_id, backups->cluster);
}

void backups_accept_unlisted(struct backups *backups)
{
    backups->accepts_unlisted = true;
}

void series_begin(struct backups *backups)
{
    backups->errand = (struct errand){.watch = backups->errand.watch};
    backups->accepts_unencrypted = false;
}

int series_end(struct backups *backups, int rc)
{
    return rc != 0 && backups->errand.error[0] == '\0'
               ? errand_fail(&backups->errand, rc, "%s: %s", backups->destination->shown,
                             error_text(rc))
               : rc;
}

int series_lock(struct backups *backups)
{
    struct destination *destination = backups->destination;
    return destination->ops->lock != NULL ? destination->ops->lock(destination, backups->cluster)
                                          : 0;
}

void series_unlock(struct backups *backups)
{
    if (backups->destination->ops->lock != NULL) {
        backups->destination->ops->unlock(backups->destination);
    }
}

/* ---- objects ---- */

void series_write_key(const struct backups *backups, const char *folder, const char *name,
                      char out[KEY_BYTES])
{
    CHECK(backups->cluster[0] != '\0');
    const int size = snprintf(out, KEY_BYTES, "%s/%s/%s", backups->cluster, folder, name);
    CHECK(size < KEY_BYTES);
}

int series_list(struct backups *backups, const char *folder, listed_fn each, void *context)
{
    char key[KEY_BYTES];
    series_write_key(backups, folder, "", key);
    return backups->destination->ops->list(backups->destination, key, each, context);
}

static struct transfer *add_key(struct batch *batch, const char *key)
{
    struct transfer *item = batch_add(batch);
    (void)snprintf(item->key, sizeof(item->key), "%s", key);
    return item;
}

int series_put(struct backups *backups, const char *key, struct bytes data, bool is_atomic)
{
    struct batch batch = {0};
    struct transfer *item = add_key(&batch, key);
    item->is_atomic = is_atomic;
    buf_append(&item->data, data.data, data.size);
    const int rc = buf_failed(&item->data)
                       ? ERR_NOMEM
                       : backups->destination->ops->put(backups->destination, &batch);
    batch_clear(&batch);
    return rc;
}

/* In ranges, so that memory follows what has arrived, and not the size in a listing. */
int series_get(struct backups *backups, const char *key, uint64_t size, struct buf *out)
{
    int rc = 0;
    buf_reset(out);
    while (rc == 0 && out->size < size) {
        struct batch batch = {0};
        struct transfer *item = add_key(&batch, key);
        item->offset = out->size;
        item->size = size - out->size < BATCH_BYTES ? size - out->size : BATCH_BYTES;
        rc = backups->destination->ops->get(backups->destination, &batch);
        rc = rc == 0 ? item->rc : rc;
        if (rc == 0) {
            buf_append(out, item->data.data, item->data.size);
            rc = buf_failed(out) ? ERR_NOMEM : 0;
        }
        batch_clear(&batch);
    }
    return rc;
}

int series_put_checked(struct backups *backups, const char *key, struct bytes data)
{
    int rc = series_put(backups, key, data, false);
    if (rc != 0) {
        return rc;
    }
    SCOPED(buf) back = {};
    rc = ERR_CORRUPT;
    for (int reads = 0; reads < S3_READS_MAX && s3_is_damage(rc); reads++) {
        rc = series_get(backups, key, data.size, &back);
        rc = rc == 0 && !bytes_equal(data, buf_bytes(&back)) ? ERR_CORRUPT : rc;
    }
    if (s3_is_damage(rc)) {
        rc = errand_fail(&backups->errand, ERR_CORRUPT,
                         "%s%s does not read back as it was written; check the destination",
                         backups->destination->shown, key);
    }
    return rc;
}

int series_remove(struct backups *backups, struct batch *batch)
{
    const int rc =
        batch->count > 0 ? backups->destination->ops->remove(backups->destination, batch) : 0;
    batch_clear(batch);
    return rc;
}

int series_remove_one(struct backups *backups, const char *key)
{
    struct batch batch = {0};
    (void)add_key(&batch, key);
    return series_remove(backups, &batch);
}

/* ---- clusters ---- */

struct clusters {
    struct backups_series *items;
    size_t count;
    size_t capacity;
};

static int add_cluster(void *context, const char *name, uint64_t size)
{
    struct clusters *clusters = context;
    struct backups_series cluster;
    if (!hex_read(name, sizeof(cluster.id), cluster.id)) {
        return 0;
    }
    const int rc = clusters->count < BACKUPS_CLUSTERS_MAX
                       ? ARRAY_RESERVE(&clusters->items, clusters->count, &clusters->capacity)
                       : ERR_FULL;
    if (rc == 0) {
        clusters->items[clusters->count++] = cluster;
    }
    return rc;
}

int backups_list_series(struct backups *backups, struct backups_series **out, size_t *count)
{
    series_begin(backups);
    struct clusters clusters = {0};
    const int rc =
        backups->destination->ops->list(backups->destination, "", add_cluster, &clusters);
    if (rc != 0) {
        free(clusters.items);
        return series_end(backups, rc);
    }
    *out = clusters.items;
    *count = clusters.count;
    return 0;
}

/* ---- notes: a length, the data and padding, since a get must know its size ---- */

int backups_read_note(struct backups *backups, const char *name, struct buf *out)
{
    series_begin(backups);
    char key[KEY_BYTES];
    SCOPED(buf) object = {};
    series_write_key(backups, "notes", name, key);
    int rc = series_get(backups, key, NOTE_OBJECT_BYTES, &object);
    if (rc == 0 && load_u32(object.data) > BACKUPS_NOTE_BYTES_MAX) {
        rc = ERR_CORRUPT;
    }
    if (rc == 0) {
        buf_reset(out);
        buf_append(out, object.data + sizeof(uint32_t), load_u32(object.data));
        rc = buf_failed(out) ? ERR_NOMEM : 0;
    }
    return series_end(backups, rc);
}

int backups_write_note(struct backups *backups, const char *name, struct bytes data)
{
    CHECK(data.size <= BACKUPS_NOTE_BYTES_MAX);
    series_begin(backups);
    char key[KEY_BYTES];
    uint8_t object[NOTE_OBJECT_BYTES] = {0};
    series_write_key(backups, "notes", name, key);
    store_u32(object, (uint32_t)data.size);
    if (data.size > 0) {
        memcpy(object + sizeof(uint32_t), data.data, data.size);
    }
    return series_end(backups,
                      series_put(backups, key, (struct bytes){object, sizeof(object)}, true));
}

int backups_remove_note(struct backups *backups, const char *name)
{
    series_begin(backups);
    char key[KEY_BYTES];
    series_write_key(backups, "notes", name, key);
    return series_end(backups, series_remove_one(backups, key));
}
