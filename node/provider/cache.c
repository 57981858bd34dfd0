/* The cache file: a version, then origin, discovery document and key set, each after its length,
 * then a checksum of all that. Integers are little-endian. */
#include "provider/cache.h"

#include "base/bytes_reader.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "provider/discovery.h"
#include "storage/whole_file.h"

#include <stdio.h>

#define CACHE_VERSION 1
#define CACHE_BYTES_MIN (sizeof(uint32_t) + sizeof(uint64_t))
#define CACHE_BYTES_MAX (AUTH_JWKS_BYTES_MAX + DISCOVERY_BYTES_MAX + AUTH_URL_BYTES_MAX + 64)
#define PART_COUNT 3

void documents_finish(struct documents *documents)
{
    buf_finish(&documents->discovery);
    buf_finish(&documents->jwks);
}

int cache_write(struct fs *fs, const char *dir, const char *name, const struct origin *origin,
                const struct documents *documents)
{
    const struct bytes parts[PART_COUNT] = {
        bytes_of_text(origin->url), buf_bytes(&documents->discovery), buf_bytes(&documents->jwks)};
    SCOPED(buf) contents = {};
    buf_append_u32(&contents, CACHE_VERSION);
    for (size_t i = 0; i < PART_COUNT; i++) {
        buf_append_u32(&contents, (uint32_t)parts[i].size);
        buf_append(&contents, parts[i].data, parts[i].size);
    }
    buf_append_u64(&contents, checksum64(contents.data, contents.size));

    return buf_failed(&contents) ? ERR_NOMEM
                                 : whole_file_replace(fs, dir, name, buf_bytes(&contents));
}

static int decode(const struct buf *contents, const struct origin *origin, struct documents *out)
{
    size_t size = contents->size - sizeof(uint64_t);
    if (load_u64(contents->data + size) != checksum64(contents->data, size)) {
        return ERR_CORRUPT;
    }
    if (load_u32(contents->data) != CACHE_VERSION) {
        return ERR_VERSION;
    }
    struct bytes_reader reader = bytes_reader_of((struct bytes){contents->data, size});
    (void)bytes_reader_take(&reader, sizeof(uint32_t));
    struct bytes parts[PART_COUNT];
    for (size_t i = 0; i < PART_COUNT; i++) {
        const uint8_t *length = bytes_reader_take(&reader, sizeof(uint32_t));
        parts[i].size = length != NULL ? load_u32(length) : 0;
        parts[i].data = bytes_reader_take(&reader, parts[i].size);
    }
    if (reader.failed) {
        return ERR_CORRUPT;
    }
    if (!bytes_equal(parts[0], bytes_of_text(origin->url)) ||
        origin->is_issuer != (parts[1].size > 0)) {
        return ERR_FOREIGN;
    }
    buf_append(&out->discovery, parts[1].data, parts[1].size);
    buf_append(&out->jwks, parts[2].data, parts[2].size);
    if (buf_failed(&out->discovery) || buf_failed(&out->jwks)) {
        documents_finish(out);
        return ERR_NOMEM;
    }
    return 0;
}

int cache_read(struct fs *fs, const char *dir, const char *name, const struct origin *origin,
               struct documents *out)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    SCOPED(buf) contents = {};
    int rc = whole_file_read(fs, path, CACHE_BYTES_MIN, CACHE_BYTES_MAX, &contents);
    return rc == 0 ? decode(&contents, origin, out) : rc;
}
