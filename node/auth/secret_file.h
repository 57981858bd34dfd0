/* Files that decide who gets in: private keys, users, tokens, JWT keys. Checks who has access.
 *
 * "Others" are all users but the owner, and all groups that this process is not in. Where the mode
 * shows access for such a group, the file's ACL decides: it may admit root, this process's user and
 * its groups, as systemd's LoadCredential= does. Symbolic links, which Kubernetes makes, are
 * followed. Each `error` is "PATH: reason; remedy". */
#ifndef RAFTOGRAM_AUTH_SECRET_FILE_H
#define RAFTOGRAM_AUTH_SECRET_FILE_H

#include "base/buf.h"

#include <stddef.h>

/* Opens a regular file for reading. Never waits, also not for a FIFO.
 * Errors: ERR_NOT_FOUND, ERR_ACCESS, ERR_INVALID (not a regular file), ERR_IO. */
int secret_file_open(const char *path, int *fd, char *error, size_t error_size);

/* Refuses an open file that others can read or write. Errors: ERR_ACCESS, ERR_IO. */
int secret_file_check_private(int fd, const char *path, char *error, size_t error_size);

/* Refuses an open file or directory that others can write. A directory on a read-only mount passes.
 * Errors: ERR_ACCESS, ERR_IO. */
int secret_file_check_public(int fd, const char *path, char *error, size_t error_size);

/* Appends the text (base/text_file.h) of a private file of at most `max_bytes` to `out`.
 * Errors: those above, ERR_INVALID (too large, not text), ERR_NOMEM. */
int secret_file_read(const char *path, size_t max_bytes, struct buf *out, char *error,
                     size_t error_size);

/* As buf_finish(), but first wipes the buffer's memory. */
void secret_finish(struct buf *secret);
/* A local buffer that is wiped when it goes out of scope:  SCOPED_SECRET key = {}; */
#define SCOPED_SECRET [[gnu::cleanup(secret_finish)]] struct buf

#endif
