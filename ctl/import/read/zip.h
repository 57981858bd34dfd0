/* Lists a zip and unpacks its files.
 *
 * libarchive does the unpacking. The directory is read here, because both libarchive and libzip
 * would keep all of it in memory, and Slack writes one file for each channel and day. */
#ifndef RAFTOGRAM_CTL_IMPORT_READ_ZIP_H
#define RAFTOGRAM_CTL_IMPORT_READ_ZIP_H

#include "import/archive.h"

struct zip_entry {
    struct bytes path; /* as stored, in any encoding */
    uint64_t offset;
    uint64_t size_bytes;
    bool is_regular;
};

/* Calls `visit` for each entry but folders. A result other than 0 ends the listing.
 * Errors: ERR_CORRUPT, ERR_INVALID (encrypted, or in several parts), ERR_IO, ERR_NOMEM. */
[[nodiscard]] int zip_list(int fd, uint64_t size_bytes,
                           int (*visit)(void *context, const struct zip_entry *entry,
                                        struct export_error *error),
                           void *context, struct export_error *error);

struct zip_stream;

/* Begins to unpack the entry at `offset`. `*stream` is NULL, or a stream that has read an entry to
 * its end, which is cheaper if the entries are neighbors. Destroy it also after an error. */
[[nodiscard]] int zip_stream_seek(struct zip_stream **stream, int fd, uint64_t offset,
                                  struct export_error *error);
[[nodiscard]] int zip_stream_read(struct zip_stream *stream, void *data, size_t capacity,
                                  size_t *size, struct export_error *error);
void zip_stream_destroy(struct zip_stream *stream);

#endif
