/* Writes the format of sha256sum. */
#include "export/sums.h"

#include "base/hex.h"
#include "base/memory.h"
#include "base/sha256.h"
#include "base/unnamed_file.h"

#include <errno.h>
#include <unistd.h>

#define PART_BYTES 65536

struct export_sums {
    const char *directory;
    FILE *lines;
    SHA256_CTX hash;
    bool is_complete;
};

static void check(struct export_source *source, bool is_ok)
{
    if (!is_ok) {
        export_source_fail(source, "cannot write a temporary file in %s: %s",
                           source->sums->directory, strerror(errno));
    }
}

void export_sums_open(struct export_source *source, const char *directory)
{
    struct export_sums *sums = source->sums = NEW(struct export_sums);
    sums->directory = directory;
    sha256_begin(&sums->hash);
    const int fd = unnamed_file_create(directory);
    sums->lines = fd >= 0 ? fdopen(fd, "w+") : NULL;
    check(source, sums->lines != NULL);
    if (fd >= 0 && sums->lines == NULL) {
        (void)close(fd);
    }
}

void export_sums_close(struct export_source *source)
{
    if (source->sums != NULL && source->sums->lines != NULL) {
        (void)fclose(source->sums->lines);
    }
    free(source->sums);
    source->sums = NULL;
}

void export_sums_add(struct export_source *source, struct bytes data)
{
    sha256_add(&source->sums->hash, data);
}

void export_sums_end_file(struct export_source *source, const char *path)
{
    uint8_t sha256[SHA256_DIGEST_LENGTH];
    sha256_end(&source->sums->hash, sha256);
    sha256_begin(&source->sums->hash);
    export_sums_list(source, path, sha256);
}

void export_sums_list(struct export_source *source, const char *path, const uint8_t *sha256)
{
    char hex[2 * SHA256_DIGEST_LENGTH + 1];
    (void)hex_write(sha256, SHA256_DIGEST_LENGTH, hex);
    if (!source->has_failed && !source->sums->is_complete) {
        check(source, fprintf(source->sums->lines, "%s  %s\n", hex, path) > 0);
    }
}

bool export_sums_read(struct export_source *source, struct buf *out)
{
    struct export_sums *sums = source->sums;
    if (!sums->is_complete) {
        sums->is_complete = true;
        check(source, fflush(sums->lines) == 0 && fseek(sums->lines, 0, SEEK_SET) == 0);
    }
    if (source->has_failed) {
        return false;
    }
    char part[PART_BYTES];
    const size_t size = fread(part, 1, sizeof(part), sums->lines);
    check(source, ferror(sums->lines) == 0);
    buf_append(out, part, size);
    return size > 0;
}
