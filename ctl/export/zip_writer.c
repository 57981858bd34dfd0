/* Compression takes as long as the rest of an export, so a second thread writes one batch of pieces
 * while the next is filled. An entry whose size is known in advance needs no zip64 fields, so short
 * ones are collected. */
#include "export/zip_writer.h"

#include "base/thread.h"
#include "export/files.h"
#include "export/sums.h"

#include <archive.h>
#include <archive_entry.h>
#include <sys/stat.h>

#define COLLECTED_BYTES_MAX (1u << 20)
#define BATCH_BYTES (4u << 20)
#define BLOCK_BYTES (256 << 10)
#define SIZE_UNKNOWN (-1)

/* In a batch, its path and its data follow it. */
struct piece {
    size_t path_bytes; /* with the terminator; 0 continues the last entry */
    size_t data_bytes;
    int64_t entry_bytes;
};

static bool check(struct zip_writer *zip, bool is_ok)
{
    if (!is_ok) {
        const int error = archive_errno(zip->archive);
        const char *text = error > 0 ? strerror(error) : archive_error_string(zip->archive);
        export_source_fail(zip->source, "%s: %s", zip->target->path,
                           text != NULL ? text : "cannot write");
    }
    return !zip->source->has_failed;
}

void zip_writer_open(struct zip_writer *zip, struct export_source *source,
                     const struct export_target *target)
{
    *zip = (struct zip_writer){.source = source,
                               .target = target,
                               .archive = archive_write_new(),
                               .entry = archive_entry_new()};
    if (!export_source_has_memory(source, zip->archive != NULL && zip->entry != NULL)) {
        return;
    }
    archive_entry_set_mode(zip->entry, S_IFREG | S_IRUSR | S_IWUSR);
    archive_entry_set_mtime(zip->entry, source->backup.info.taken_ms / 1000, 0);
    (void)check(
        zip, archive_write_set_format_zip(zip->archive) == ARCHIVE_OK &&
                 archive_write_set_options(zip->archive, "hdrcharset=UTF-8,compression-level=1") ==
                     ARCHIVE_OK &&
                 archive_write_set_bytes_per_block(zip->archive, BLOCK_BYTES) == ARCHIVE_OK &&
                 archive_write_set_bytes_in_last_block(zip->archive, 1) == ARCHIVE_OK &&
                 archive_write_open_fd(zip->archive, target->fd) == ARCHIVE_OK);
}

static bool write_header(struct zip_writer *zip, const char *path, int64_t size_bytes)
{
    archive_entry_copy_pathname(zip->entry, path);
    if (size_bytes == SIZE_UNKNOWN) {
        archive_entry_unset_size(zip->entry);
    } else {
        archive_entry_set_size(zip->entry, size_bytes);
    }
    return archive_write_header(zip->archive, zip->entry) == ARCHIVE_OK;
}

/* Until it is joined, this thread owns `archive`, `entry` and `written`. Returns NULL on failure.
 */
static void *write_batch(void *context)
{
    struct zip_writer *zip = context;
    for (size_t at = 0; at < zip->written.size;) {
        struct piece piece;
        memcpy(&piece, zip->written.data + at, sizeof(piece));
        const char *path = (const char *)zip->written.data + at + sizeof(piece);
        if ((piece.path_bytes > 0 && !write_header(zip, path, piece.entry_bytes)) ||
            (piece.data_bytes > 0 &&
             archive_write_data(zip->archive, path + piece.path_bytes, piece.data_bytes) !=
                 (la_ssize_t)piece.data_bytes)) {
            return NULL;
        }
        at += sizeof(piece) + piece.path_bytes + piece.data_bytes;
    }
    return zip;
}

static void await_batch(struct zip_writer *zip)
{
    if (zip->is_writing) {
        void *result = NULL;
        (void)pthread_join(zip->thread, &result);
        zip->is_writing = false;
        (void)check(zip, result != NULL);
    }
}

static void start_batch(struct zip_writer *zip)
{
    await_batch(zip);
    const struct buf spare = zip->written;
    zip->written = zip->filled;
    zip->filled = spare;
    buf_reset(&zip->filled);
    if (export_source_has_memory(zip->source, !buf_failed(&zip->written))) {
        zip->is_writing = thread_start_masked(&zip->thread, "zip", write_batch, zip) == 0;
        (void)export_source_has_memory(zip->source, zip->is_writing);
    }
}

void zip_writer_close(struct zip_writer *zip)
{
    start_batch(zip);
    await_batch(zip);
    if (zip->archive != NULL) {
        (void)check(zip, archive_write_close(zip->archive) == ARCHIVE_OK);
        (void)archive_write_free(zip->archive);
    }
    archive_entry_free(zip->entry);
    buf_finish(&zip->path);
    buf_finish(&zip->text);
    buf_finish(&zip->filled);
    buf_finish(&zip->written);
}

/* The first piece of an entry has its path and `entry_bytes`. */
static void add_piece(struct zip_writer *zip, struct bytes data, int64_t entry_bytes)
{
    const char *path = buf_text(&zip->path);
    if (!export_source_has_memory(zip->source,
                                  !buf_failed(&zip->path) && !buf_failed(&zip->text))) {
        return;
    }
    const struct piece piece = {.path_bytes = zip->has_header ? 0 : zip->path.size + 1,
                                .data_bytes = data.size,
                                .entry_bytes = entry_bytes};
    buf_append(&zip->filled, &piece, sizeof(piece));
    buf_append(&zip->filled, path, piece.path_bytes);
    buf_append(&zip->filled, data.data, data.size);
    export_sums_add(zip->source, data);
    zip->has_header = true;
    if (zip->filled.size >= BATCH_BYTES) {
        start_batch(zip);
    }
}

void zip_writer_drain(struct zip_writer *zip)
{
    if (zip->text.size > COLLECTED_BYTES_MAX) {
        add_piece(zip, buf_bytes(&zip->text), SIZE_UNKNOWN);
        buf_reset(&zip->text);
    }
}

void zip_writer_end_entry(struct zip_writer *zip)
{
    add_piece(zip, buf_bytes(&zip->text), (int64_t)zip->text.size);
    export_sums_end_file(zip->source, buf_text(&zip->path));
    buf_reset(&zip->text);
    buf_reset(&zip->path);
    zip->has_header = false;
}

static ssize_t add_file_data(void *context, const char *data, size_t size)
{
    struct zip_writer *zip = context;
    add_piece(zip, (struct bytes){data, size}, SIZE_UNKNOWN);
    return zip->source->has_failed ? 0 : (ssize_t)size;
}

void zip_writer_add_file(struct zip_writer *zip, const struct message_file *file)
{
    add_piece(zip, (struct bytes){0}, file->size_bytes);
    FILE *out = fopencookie(zip, "w", (cookie_io_functions_t){.write = add_file_data});
    if (export_source_has_memory(zip->source, out != NULL)) {
        export_files_copy(zip->source, file, out);
    }
    if (out != NULL) {
        (void)fclose(out); /* add_piece() has reported any failure */
    }
    zip_writer_end_entry(zip);
}
