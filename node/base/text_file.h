/* Reads text that people save: configuration, users, tokens, PEM. Every such file is read here.
 *
 * The result has LF line ends, no byte order mark and no NUL. UTF-16 with a byte order mark becomes
 * UTF-8. Other bytes pass through, because a Latin-1 comment is harmless: a parser that needs valid
 * UTF-8 checks its own fields.
 *
 * Each function appends to `out`. On failure `out` keeps its size, and `error` is
 * "NAME: cause; remedy". */
#ifndef RAFTOGRAM_BASE_TEXT_FILE_H
#define RAFTOGRAM_BASE_TEXT_FILE_H

#include "base/buf.h"

#include <stddef.h>

/* Reads a file or a pipe of at most `max_bytes`.
 * Errors: ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NOMEM; ERR_INVALID for a directory, and for
 * contents that are too large or not text; ERR_CLOSED if a blocked SIGTERM or SIGINT is pending
 * while a pipe has no data. The signal stays pending. */
[[nodiscard]] int text_file_read(const char *path, size_t max_bytes, struct buf *out, char *error,
                                 size_t error_size);

/* Does the same for an open descriptor, which stays open. */
[[nodiscard]] int text_file_read_fd(int fd, const char *name, size_t max_bytes, struct buf *out,
                                    char *error, size_t error_size);

/* The two steps of text_file_read_fd(), for a caller that recognises binary formats in between. */
[[nodiscard]] int text_file_read_bytes(int fd, const char *name, size_t max_bytes, struct buf *out,
                                       char *error, size_t error_size);
[[nodiscard]] int text_file_decode(const char *name, struct bytes saved, struct buf *out,
                                   char *error, size_t error_size);

/* Describes the errno of a failed open or read in `error`.
 * Returns ERR_NOT_FOUND, ERR_ACCESS, ERR_INVALID (a directory) or ERR_IO. */
[[nodiscard]] int text_file_fail(const char *name, int error_number, char *error,
                                 size_t error_size);

/* Returns `text` without the spaces, tabs, line ends, no-break spaces and zero-width characters
 * around it. */
struct bytes text_trim(struct bytes text);

/* Finds a character that word processors and web pages put in place of a space or a quote.
 * Returns its description, such as "a no-break space (U+00A0)", or NULL. */
const char *text_find_lookalike(struct bytes text);
/* The same, except between two letters or digits, where names and paths may have one. */
const char *text_find_stray_lookalike(struct bytes text);

#endif
