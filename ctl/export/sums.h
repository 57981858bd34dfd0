/* Collects the lines of SHA256SUMS in a temporary file. Failures go to the source. */
#ifndef RAFTOGRAM_CTL_EXPORT_SUMS_H
#define RAFTOGRAM_CTL_EXPORT_SUMS_H

#include "export/source.h"

#define EXPORT_SUMS_NAME "SHA256SUMS"

/* Sets source->sums. Close it also after a failure. */
void export_sums_open(struct export_source *source, const char *directory);
void export_sums_close(struct export_source *source);

/* These two hash one file at a time. Its path has only names from names.h, and so needs no
 * escapes. */
void export_sums_add(struct export_source *source, struct bytes data);
void export_sums_end_file(struct export_source *source, const char *path);
/* Lists a file whose SHA-256 has been verified. */
void export_sums_list(struct export_source *source, const char *path, const uint8_t *sha256);

/* Appends the next part of the list, and returns false at its end. Later files are not listed. */
[[nodiscard]] bool export_sums_read(struct export_source *source, struct buf *out);

#endif
