/* Temporary databases, which keep an export's index and messages out of memory, and error texts. */
#ifndef RAFTOGRAM_CTL_IMPORT_READ_SCRATCH_H
#define RAFTOGRAM_CTL_IMPORT_READ_SCRATCH_H

#include "import/archive.h"

#include <sqlite3.h>

#define SCRATCH_GIB_MAX 64

/* Writes the text and returns `code`. */
[[nodiscard]] int export_fail(struct export_error *error, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Does the same for an errno. */
[[nodiscard]] int export_fail_errno(struct export_error *error, int number, const char *path);

/* Creates a database with `schema` in an unlinked file in TMPDIR or /var/tmp, and prepares `count`
 * statements. It may grow to SCRATCH_GIB_MAX, and to three quarters of the free space, since a node
 * may share that disk. Call scratch_close() also after an error. */
[[nodiscard]] int scratch_open(const char *schema, const char *const *texts, size_t count,
                               sqlite3 **database, sqlite3_stmt **statements,
                               struct export_error *error);
void scratch_close(sqlite3 *database);
/* Describes one of SQLite's result codes. Returns ERR_NOMEM, ERR_NO_SPACE or ERR_IO. */
[[nodiscard]] int scratch_fail(int result, struct export_error *error);

/* `value` must outlive the statement's next steps. */
void scratch_bind(sqlite3_stmt *statement, int index, struct bytes value);
/* Valid until the statement's next step or reset. */
struct bytes scratch_column(sqlite3_stmt *statement, int index);

#endif
