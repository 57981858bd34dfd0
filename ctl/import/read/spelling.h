/* The ways in which archivers and file systems spell one path. */
#ifndef RAFTOGRAM_CTL_IMPORT_READ_SPELLING_H
#define RAFTOGRAM_CTL_IMPORT_READ_SPELLING_H

#include "base/buf.h"

/* Appends the path as the index has it: with single slashes, without ".", and in NFC if it is
 * UTF-8. Returns false if it has "..", a NUL, or exceeds the limits of archive.h. */
[[nodiscard]] bool spelling_normalize(struct bytes path, struct buf *out);

/* Appends the path's spelling with this number, normalized. Number 0 is the path itself. A spelling
 * that cannot be written appends nothing. Returns false if there are no more. */
[[nodiscard]] bool spelling_append(const char *path, size_t number, struct buf *out);

#endif
