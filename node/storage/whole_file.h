/* Reads and replaces small files as a whole. */
#ifndef RAFTOGRAM_STORAGE_WHOLE_FILE_H
#define RAFTOGRAM_STORAGE_WHOLE_FILE_H

#include "base/buf.h"
#include "storage/fs.h"

/* Appends the file to `out`.
 * Errors: those of `fs`; ERR_CORRUPT if its size is outside the limits; ERR_NOMEM. */
[[nodiscard]] int whole_file_read(struct fs *fs, const char *path, size_t size_min, size_t size_max,
                                  struct buf *out);

/* Writes NAME.new, and renames it. After a crash, the file has the old or the new contents.
 * Errors: those of `fs`. */
[[nodiscard]] int whole_file_replace(struct fs *fs, const char *dir, const char *name,
                                     struct bytes contents);

#endif
