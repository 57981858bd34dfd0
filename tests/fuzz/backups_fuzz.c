/* What a destination of backups holds. The first byte says what the rest is: names in the catalog,
 * an index or an origin, a stored chunk, or the rows in one. */
#include "backups/index.h"
#include "backups/manifest.h"
#include "base/check.h"
#include "base/errors.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct lines {
    struct destination destination;
    struct bytes text;
};

static int list_lines(struct destination *destination, const char *folder, listed_fn each,
                      void *context)
{
    const struct bytes input = ((struct lines *)destination)->text;
    char *text = strndup(input.data, input.size);
    CHECK(text != NULL);
    int rc = 0;
    for (char *rest = text, *line; rc == 0 && (line = strsep(&rest, "\n")) != NULL;) {
        rc = each(context, line, 1);
    }
    free(text);
    return rc;
}

static void read_names(struct bytes input)
{
    static const struct destination_ops ops = {.list = list_lines};
    struct lines lines = {.destination.ops = &ops, .text = input};
    struct backups backups = {.destination = &lines.destination,
                              .cluster = "0123456789abcdef0123456789abcdef"};
    struct catalog catalog = {0};
    struct chunks chunks = {0};
    char key[KEY_BYTES];
    const int rc = catalog_read(&backups, &catalog);
    CHECK(rc == 0 || rc == ERR_VERSION);
    for (size_t i = 0; rc == 0 && i < catalog.count; i++) {
        CHECK(catalog_find(&catalog, catalog.runs[i].id) == &catalog.runs[i]);
        run_write_key(&backups, &catalog.runs[i], RUN_DONE, 1, key);
    }
    CHECK(chunks_list(&backups, &chunks) == 0);
    for (size_t i = 0; i < chunks.count; i++) {
        CHECK(chunks_find(&chunks, &chunks.items[i]) == &chunks.items[i]);
    }
    chunks_finish(&chunks);
    catalog_finish(&catalog);
}

static void read_index(struct bytes input)
{
    struct buf again = {0};
    struct index index = {0};
    struct origin origin;
    const int rc = index_decode(input, &index);
    CHECK(rc == 0 || rc == ERR_CORRUPT || rc == ERR_VERSION);
    if (rc == 0) {
        index_encode(&index, &again);
        CHECK(bytes_equal(input, buf_bytes(&again)));
    }
    struct manifest manifest;
    if (manifest_decode(input, &manifest) == 0) {
        CHECK(manifest.count * sizeof(*manifest.entries) < input.size);
        manifest_finish(&manifest);
    }
    struct bytes_reader reader = bytes_reader_of(input);
    if (origin_decode(&reader, &origin) == 0) {
        CHECK(strpbrk(origin.host, "\"\\\n\033") == NULL);
    }
    index_finish(&index);
    buf_finish(&again);
}

static void read_frame(struct bytes input)
{
    struct buf stored = {0}, contents = {0};
    buf_append(&stored, input.data, input.size);
    CHECK(chunk_open(NULL, &(struct chunk){.size = 100}, &stored, &contents) == ERR_CORRUPT);
    CHECK(contents.size <= 100);
    CHECK(chunk_open(NULL, &(struct chunk){.size = CHUNK_SIZE_UNKNOWN}, &stored, &contents) ==
          ERR_CORRUPT);
    CHECK(contents.size <= CHUNK_BYTES_MAX);
    buf_finish(&stored);
    buf_finish(&contents);
}

static void read_rows(struct bytes input)
{
    static const struct store_dump_head head = {.meta.message_count = 1};
    struct store_loader *loader;
    uint64_t size;
    const int fd = memfd_create("store", MFD_CLOEXEC);
    CHECK(store_loader_create(fd, "/tmp", &head, input.size, &loader) == 0);
    int rc = chunk_load_rows(input, loader);
    rc = rc == 0 ? store_loader_complete(loader, &size) : rc;
    CHECK(rc == 0 || rc == ERR_CORRUPT || rc == ERR_VERSION);
    store_loader_destroy(loader);
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const readers[])(struct bytes) = {read_names, read_index, read_frame, read_rows};
    if (size > 0) {
        readers[data[0] % 4]((struct bytes){data + 1, size - 1});
    }
    return 0;
}
