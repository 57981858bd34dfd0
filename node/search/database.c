/* Opens SQLite through a VFS that keeps a checksum in the reserved bytes of each page. The
 * write-ahead log has SQLite's own checksums. */
#include "search/database.h"

#include "base/buf.h"
#include "base/checksum.h"
#include "base/errors.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define VFS_NAME "raftogram"
#define PAGE_BYTES 4096
#define CHECKED_BYTES (PAGE_BYTES - 8)
#define BUSY_TIMEOUT_MS 1000

static const char *const file_names[] = {"index.db", "index.db-wal", "index.db-journal"};
#define FILE_COUNT (sizeof(file_names) / sizeof(file_names[0]))

/* ---- checksums ---- */

static pthread_once_t vfs_once = PTHREAD_ONCE_INIT;
static sqlite3_vfs *plain_vfs;
static sqlite3_vfs checked_vfs;
static pthread_mutex_t methods_lock = PTHREAD_MUTEX_INITIALIZER;
static const sqlite3_io_methods *plain_methods;
static sqlite3_io_methods checked_methods;

static int read_checked(sqlite3_file *file, void *data, int size, sqlite3_int64 offset)
{
    int rc = plain_methods->xRead(file, data, size, offset);
    if (rc == SQLITE_OK && size == PAGE_BYTES &&
        load_u64((const uint8_t *)data + CHECKED_BYTES) !=
            checksum64_seed((uint64_t)offset, data, CHECKED_BYTES)) {
        return SQLITE_CORRUPT;
    }
    return rc;
}

static int write_checked(sqlite3_file *file, const void *data, int size, sqlite3_int64 offset)
{
    uint8_t page[PAGE_BYTES];
    if (size != PAGE_BYTES) {
        return SQLITE_CORRUPT; /* the header names another page size */
    }
    memcpy(page, data, CHECKED_BYTES);
    store_u64(page + CHECKED_BYTES, checksum64_seed((uint64_t)offset, page, CHECKED_BYTES));
    return plain_methods->xWrite(file, page, size, offset);
}

static int open_checked(sqlite3_vfs *vfs, const char *name, sqlite3_file *file, int flags,
                        int *out_flags)
{
    (void)vfs;
    int rc = plain_vfs->xOpen(plain_vfs, name, file, flags, out_flags);
    if (rc == SQLITE_OK && (flags & SQLITE_OPEN_MAIN_DB) != 0) {
        pthread_mutex_lock(&methods_lock);
        if (plain_methods == NULL) {
            plain_methods = file->pMethods;
            checked_methods = *plain_methods;
            checked_methods.xRead = read_checked;
            checked_methods.xWrite = write_checked;
        }
        pthread_mutex_unlock(&methods_lock);
        file->pMethods = &checked_methods;
    }
    return rc;
}

static void register_vfs(void)
{
    /* The statistics put one lock around every allocation of every connection. */
    (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    /* This one maps no file: the log's index is on the heap, so a bad disk raises no SIGBUS. */
    plain_vfs = sqlite3_vfs_find("unix-excl");
    if (plain_vfs != NULL) {
        checked_vfs = *plain_vfs;
        checked_vfs.zName = VFS_NAME;
        checked_vfs.xOpen = open_checked;
        (void)sqlite3_vfs_register(&checked_vfs, 0);
    }
}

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

static int configure_writer(sqlite3 *database)
{
    int reserved = PAGE_BYTES - CHECKED_BYTES;
    int rc = database_run(database, "PRAGMA page_size = %d", PAGE_BYTES);
    if (rc == 0) {
        rc = error_of(sqlite3_file_control(database, NULL, SQLITE_FCNTL_RESERVE_BYTES, &reserved));
    }
    /* A commit is not synced. A power cut takes back the last ones, with their cursors. */
    return rc != 0 ? rc
                   : database_run(database, "PRAGMA auto_vacuum = INCREMENTAL;"
                                            "PRAGMA journal_mode = WAL;"
                                            "PRAGMA synchronous = NORMAL;"
                                            "PRAGMA secure_delete = OFF;"
                                            "PRAGMA wal_autocheckpoint = 256;"
                                            "PRAGMA journal_size_limit = 1048576");
}

int database_open(const char *dir, bool is_writer, sqlite3 **out)
{
    const struct path path = path_of(dir, file_names[0]);
    sqlite3 *database = NULL;
    pthread_once(&vfs_once, register_vfs);
    int rc = is_writer ? create_file(dir, path.text) : 0;
    if (rc == 0) {
        rc = error_of(sqlite3_open_v2(path.text, &database,
                                      SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, VFS_NAME));
    }
    if (rc == 0) {
        (void)sqlite3_busy_timeout(database, BUSY_TIMEOUT_MS);
        /* No temporary file may hold text, and a memory map would bypass the checksums. */
        rc = database_run(database, "PRAGMA temp_store = MEMORY; PRAGMA mmap_size = 0");
    }
    if (rc == 0) {
        rc = is_writer ? configure_writer(database)
                       : database_run(database, "PRAGMA query_only = ON");
    }
    if (rc != 0) {
        (void)sqlite3_close(database);
        return rc;
    }
    *out = database;
    return 0;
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
