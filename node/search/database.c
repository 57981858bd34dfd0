/* The index's files, its connections and their statements. */
#include "search/database.h"

#include "base/errors.h"
#include "base/memory.h"
#include "search/checkpoints.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define BUSY_TIMEOUT_MS 1000

/* A writer keeps the first three open. Only another program would create index.db-shm. */
enum { FILE_DATABASE, FILE_LOG, FILE_CHECKPOINT, OPEN_FILE_COUNT };
static const char *const file_names[] = {"index.db", "index.db-wal", "checkpoint",
                                         "index.db-journal", "index.db-shm"};
#define FILE_COUNT (sizeof(file_names) / sizeof(file_names[0]))

/* What exists while the writer is open. The directory is the name of its VFS. */
struct open_index {
    struct checked_vfs vfs; /* first */
    struct checkpoints checkpoints;
    ino_t inodes[OPEN_FILE_COUNT];
    char dir[PATH_MAX];
};

/* ---- statements ---- */

static int error_of(int code)
{
    switch (code) {
    case SQLITE_OK:
    case SQLITE_ROW:
        return 0;
    case SQLITE_DONE:
        return ERR_NOT_FOUND;
    case SQLITE_NOMEM:
        return ERR_NOMEM;
    case SQLITE_FULL:
        return ERR_NO_SPACE;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
    case SQLITE_CONSTRAINT:
    case SQLITE_ERROR: /* the statements are ours, so a table is missing */
        return ERR_CORRUPT;
    default:
        return ERR_IO;
    }
}

int database_run(sqlite3 *database, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *sql = sqlite3_vmprintf(format, arguments);
    va_end(arguments);
    int rc = sql == NULL ? ERR_NOMEM : error_of(sqlite3_exec(database, sql, NULL, NULL, NULL));
    sqlite3_free(sql);
    return rc;
}

int database_prepare(sqlite3 *database, sqlite3_stmt **statement, const char *format, ...)
{
    if (*statement != NULL) {
        return 0;
    }
    va_list arguments;
    va_start(arguments, format);
    char *sql = sqlite3_vmprintf(format, arguments);
    va_end(arguments);
    int rc =
        sql == NULL ? ERR_NOMEM : error_of(sqlite3_prepare_v2(database, sql, -1, statement, NULL));
    sqlite3_free(sql);
    return rc;
}

int database_step(sqlite3_stmt *statement)
{
    return error_of(sqlite3_step(statement));
}

int database_execute(sqlite3_stmt *statement)
{
    int rc = database_step(statement);
    (void)sqlite3_reset(statement);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

void database_bind_bytes(sqlite3_stmt *statement, int parameter, struct bytes bytes)
{
    (void)sqlite3_bind_blob(statement, parameter, bytes.data, (int)bytes.size, SQLITE_STATIC);
}

struct bytes database_column_bytes(sqlite3_stmt *statement, int column)
{
    const void *data = sqlite3_column_blob(statement, column);
    return (struct bytes){data, (size_t)sqlite3_column_bytes(statement, column)};
}

/* ---- files ---- */

struct path {
    char text[PATH_MAX + 32];
};

static struct path path_of(const char *dir, const char *name)
{
    struct path path;
    snprintf(path.text, sizeof(path.text), "%s/%s", dir, name);
    return path;
}

/* SQLite would make the file readable for everybody. Its other files copy the mode. */
static int create_file(const char *dir, const char *path)
{
    (void)mkdir(dir, 0700);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        close(fd);
    }
    return fd >= 0 || errno == EEXIST ? 0 : errno == ENOSPC ? ERR_NO_SPACE : ERR_IO;
}

/* 0: the file is missing. */
static ino_t find_inode(const char *dir, size_t file)
{
    struct stat status;
    const struct path path = path_of(dir, file_names[file]);
    return stat(path.text, &status) == 0 ? status.st_ino : 0;
}

int database_check(const char *dir)
{
    struct open_index *index = (struct open_index *)sqlite3_vfs_find(dir);
    bool is_intact = !atomic_load(&index->vfs.is_damaged);
    for (size_t i = 0; is_intact && i < OPEN_FILE_COUNT; i++) {
        is_intact = find_inode(dir, i) == index->inodes[i];
    }
    return is_intact ? 0 : ERR_CORRUPT;
}

int database_remove(const char *dir)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? 0 : ERR_IO;
    }
    int rc = 0;
    for (size_t i = 0; i < FILE_COUNT; i++) {
        rc = unlinkat(fd, file_names[i], 0) != 0 && errno != ENOENT ? ERR_IO : rc;
    }
    rc = fsync(fd) != 0 ? ERR_IO : rc;
    close(fd);
    (void)rmdir(dir); /* it may be a mount point */
    return rc;
}

uint64_t database_bytes(const char *dir)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < FILE_COUNT; i++) {
        struct stat file;
        const struct path path = path_of(dir, file_names[i]);
        bytes += stat(path.text, &file) == 0 ? (uint64_t)file.st_size : 0;
    }
    return bytes;
}

/* ---- connections ---- */

/* The caller closes `*out` also on error. */
static int open_connection(const char *dir, sqlite3 **out)
{
    const struct path path = path_of(dir, file_names[FILE_DATABASE]);
    int rc =
        error_of(sqlite3_open_v2(path.text, out, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, dir));
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_busy_timeout(*out, BUSY_TIMEOUT_MS);
    (void)sqlite3_db_config(*out, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    /* No temporary file may hold text, and a memory map would bypass the checksums. */
    return database_run(*out, "PRAGMA temp_store = MEMORY; PRAGMA mmap_size = 0");
}

int database_open_reader(const char *dir, sqlite3 **out)
{
    sqlite3 *database = NULL;
    int rc = open_connection(dir, &database);
    rc = rc == 0 ? database_run(database, "PRAGMA query_only = ON") : rc;
    if (rc != 0) {
        (void)sqlite3_close(database);
        return rc;
    }
    *out = database;
    return 0;
}

/* Writes nothing to an existing index, whose log has yet to be checked. */
static int configure_writer(sqlite3 *database, bool is_new)
{
    int reserved = CHECKED_RESERVED_BYTES;
    int rc = database_run(database, "PRAGMA page_size = %d", CHECKED_PAGE_BYTES);
    if (rc == 0) {
        rc = error_of(sqlite3_file_control(database, NULL, SQLITE_FCNTL_RESERVE_BYTES, &reserved));
    }
    if (rc == 0 && is_new) {
        rc = database_run(database, "PRAGMA auto_vacuum = INCREMENTAL");
    }
    /* A commit is not synced. A power cut takes back the last ones, with their cursors. The query
     * opens the log. */
    return rc != 0 ? rc
                   : database_run(database, "PRAGMA journal_mode = WAL;"
                                            "PRAGMA synchronous = NORMAL;"
                                            "PRAGMA secure_delete = OFF;"
                                            "PRAGMA journal_size_limit = 1048576;"
                                            "SELECT 1 FROM sqlite_master LIMIT 1");
}

static int open_files(struct open_index *index)
{
    struct checkpoints *checkpoints = &index->checkpoints;
    const struct path path = path_of(index->dir, file_names[FILE_DATABASE]);
    const struct path record = path_of(index->dir, file_names[FILE_CHECKPOINT]);
    const bool is_new = database_bytes(index->dir) == 0;
    struct stat status = {0};
    if (!is_new && (stat(path.text, &status) != 0 || status.st_size < CHECKED_PAGE_BYTES)) {
        return ERR_CORRUPT;
    }
    atomic_store(&index->vfs.database_bytes, status.st_size);
    int rc = create_file(index->dir, path.text);
    if (rc == 0) {
        checkpoints->fd = open(record.text, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
        rc = checkpoints->fd >= 0 ? open_connection(index->dir, &checkpoints->database) : ERR_IO;
    }
    rc = rc == 0 ? configure_writer(checkpoints->database, is_new) : rc;
    for (size_t i = 0; rc == 0 && i < OPEN_FILE_COUNT; i++) {
        index->inodes[i] = find_inode(index->dir, i);
        rc = index->inodes[i] != 0 ? 0 : ERR_IO;
    }
    return rc == 0 ? checkpoints_start(checkpoints, is_new) : rc;
}

static void close_index(struct open_index *index)
{
    (void)sqlite3_close(index->checkpoints.database);
    if (index->checkpoints.fd >= 0) {
        close(index->checkpoints.fd);
    }
    checked_vfs_finish(&index->vfs);
    free(index);
}

int database_open_writer(const char *dir, sqlite3 **out)
{
    struct open_index *index = NEW(struct open_index);
    snprintf(index->dir, sizeof(index->dir), "%s", dir);
    index->checkpoints = (struct checkpoints){.vfs = &index->vfs, .fd = -1};
    int rc = checked_vfs_init(&index->vfs, index->dir);
    rc = rc == 0 ? open_files(index) : rc;
    if (rc != 0) {
        close_index(index);
        return rc;
    }
    *out = index->checkpoints.database;
    return 0;
}

static struct open_index *index_of(sqlite3 *writer)
{
    sqlite3_vfs *vfs = NULL;
    (void)sqlite3_file_control(writer, NULL, SQLITE_FCNTL_VFS_POINTER, (void *)&vfs);
    return (struct open_index *)vfs;
}

bool database_checkpoint(sqlite3 *writer)
{
    /* The next commit, here one that changes nothing, starts the log again and cuts it. */
    return checkpoints_run(&index_of(writer)->checkpoints) &&
           database_run(writer, "PRAGMA user_version = 0") == 0;
}

void database_close_writer(sqlite3 *database)
{
    if (database == NULL) {
        return;
    }
    struct open_index *index = index_of(database);
    if (database_check(index->dir) != 0) {
        /* The next start could not tell an outdated page from a current one. */
        const struct path record = path_of(index->dir, file_names[FILE_CHECKPOINT]);
        (void)unlink(record.text);
    } else if (checkpoints_run(&index->checkpoints)) {
        /* SQLite then removes the log. */
        (void)sqlite3_db_config(database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, NULL);
    }
    close_index(index);
}
