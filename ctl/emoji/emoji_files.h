/* Images in the file system. */
#ifndef RAFTOGRAM_CTL_EMOJI_FILES_H
#define RAFTOGRAM_CTL_EMOJI_FILES_H

#include "base/buf.h"
#include "cli/arguments.h"

/* Reads a file, but stops once it is too large for an emoji. Returns 0 or an errno. */
[[nodiscard]] int emoji_read_file(const char *path, struct buf *out);
/* Runs `emoji import DIR`. Returns an exit code. */
[[nodiscard]] int emoji_import_folder(struct cluster *cluster, const struct arguments *arguments);

#endif
