/* A connection to the index's SQLite file, with a checksum on every page. SQLite itself detects
 * only damage to its structures, and a changed posting list would silently lose hits.
 *
 * A connection is used by one thread at a time. Errors: ERR_CORRUPT, ERR_NO_SPACE, ERR_NOMEM,
 * ERR_IO. */
#ifndef RAFTOGRAM_SEARCH_DATABASE_H
#define RAFTOGRAM_SEARCH_DATABASE_H

#include "base/buf.h"

#include <sqlite3.h>

/* Creates the directory and the files if they are missing. Errors: also ERR_FOREIGN. */
[[nodiscard]] int database_open_writer(const char *dir, sqlite3 **out);
/* Copies the log into the database, so that both files shrink. Returns false if a reader or an
 * error has left a part of it. */
bool database_checkpoint(sqlite3 *writer);
/* All readers must be closed. Accepts NULL. */
void database_close_writer(sqlite3 *database);
/* Only while the writer is open. Close with sqlite3_close(). */
[[nodiscard]] int database_open_reader(const char *dir, sqlite3 **out);
/* Only while the writer is open, on any thread. ERR_CORRUPT: a connection has met damage, or a file
 * was removed or replaced. */
[[nodiscard]] int database_check(const char *dir);
/* Removes the files and the directory, durably. No connection may be open. */
[[nodiscard]] int database_remove(const char *dir);
uint64_t database_bytes(const char *dir);

/* The format is that of sqlite3_mprintf(). */
[[nodiscard]] int database_run(sqlite3 *database, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Does nothing if `*statement` is set. */
[[nodiscard]] int database_prepare(sqlite3 *database, sqlite3_stmt **statement, const char *format,
                                   ...) __attribute__((format(printf, 3, 4)));
/* Returns 0 with a row, or ERR_NOT_FOUND after the last. */
[[nodiscard]] int database_step(sqlite3_stmt *statement);
/* Runs a statement that returns no rows, and resets it. */
[[nodiscard]] int database_execute(sqlite3_stmt *statement);
/* The bytes must last until the statement has run. */
void database_bind_bytes(sqlite3_stmt *statement, int parameter, struct bytes bytes);
/* A view, until the statement's next step or reset. */
struct bytes database_column_bytes(sqlite3_stmt *statement, int column);

#endif
