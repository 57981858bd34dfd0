/* The index of an export's files, and reading them from a zip or a folder. */
#include "import/archive.h"

#include "base/errors.h"
#include "base/memory.h"
#include "import/read/scratch.h"
#include "import/read/spelling.h"
#include "import/read/zip.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

/* A folder ends with a slash, unless it is empty. `place` is the real path within a folder. */
#define SCHEMA                                                                              \
    "CREATE TABLE files (folder, name, size, position, place, PRIMARY KEY (folder, name)) " \
    "WITHOUT ROWID; CREATE INDEX names ON files (name)"
#define MAGIC_BYTES 262
#define OPEN_FLAGS (O_RDONLY | O_CLOEXEC | O_NONBLOCK) /* a FIFO would block */

enum query { ADD, FIND, NEXT_FILE, NEXT_FOLDER, FROM_NAME, ALL, QUERY_COUNT };

static const char *const query_texts[QUERY_COUNT] = {
    [ADD] = "INSERT OR REPLACE INTO files VALUES (?, ?, ?, ?, ?)",
    [FIND] = "SELECT size, position, place FROM files WHERE folder = ? AND name = ?",
    [NEXT_FILE] = "SELECT name FROM files WHERE folder = ? AND name > ? ORDER BY name LIMIT 1",
    [NEXT_FOLDER] = "SELECT folder FROM files WHERE folder > ? ORDER BY folder LIMIT 1",
    [FROM_NAME] = "SELECT folder, name FROM files WHERE name >= ? ORDER BY name, folder",
    [ALL] = "SELECT folder, name FROM files",
};

struct export_archive {
    int fd;
    bool is_zip;
    struct export_summary summary;
    sqlite3 *index;
    sqlite3_stmt *queries[QUERY_COUNT];
    int failure;              /* SQLite's, of a lookup */
    struct buf root;          /* a folder of the index */
    struct buf path;          /* working memory */
    struct zip_stream *spare; /* of the last file that was read to its end */
};

struct export_file {
    struct export_archive *archive;
    struct zip_stream *stream; /* NULL: it is read from `fd` */
    int fd;
    uint64_t offset;
    uint64_t size_bytes;
    bool is_at_end;
};

/* ---- the index ---- */

/* Binds the folder and the name of archive->path. Returns the name. */
static const char *bind_path(struct export_archive *archive, sqlite3_stmt *query)
{
    const char *path = buf_text(&archive->path);
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    sqlite3_reset(query);
    scratch_bind(query, 1, (struct bytes){path, (size_t)(name - path)});
    scratch_bind(query, 2, bytes_of_text(name));
    return name;
}

static bool has_row(struct export_archive *archive, sqlite3_stmt *query)
{
    int result = buf_failed(&archive->path) ? SQLITE_NOMEM : sqlite3_step(query);
    if (result != SQLITE_ROW && result != SQLITE_DONE) {
        archive->failure = result;
    }
    return result == SQLITE_ROW;
}

int export_check(const struct export_archive *archive, struct export_error *error)
{
    return archive->failure != SQLITE_OK ? scratch_fail(archive->failure, error) : 0;
}

static bool has_suffix(const char *text, const char *suffix)
{
    return strlen(text) >= strlen(suffix) &&
           strcasecmp(text + strlen(text) - strlen(suffix), suffix) == 0;
}

static int add_file(void *context, const struct zip_entry *entry, struct export_error *error)
{
    struct export_archive *archive = context;
    struct export_summary *summary = &archive->summary;
    sqlite3_stmt *query = archive->queries[ADD];
    buf_reset(&archive->path);
    if (!entry->is_regular || !spelling_normalize(entry->path, &archive->path)) {
        if (summary->ignored_count++ == 0) {
            snprintf(summary->first_ignored, sizeof(summary->first_ignored), "%.*s",
                     (int)entry->path.size, (const char *)entry->path.data);
        }
        return 0;
    }
    const char *name = bind_path(archive, query);
    if (strncmp(name, "._", 2) == 0 || strstr(buf_text(&archive->path), "__MACOSX/") != NULL) {
        return 0;
    }
    if (summary->is_single_file || has_suffix(name, ".json") || has_suffix(name, ".jsonl")) {
        summary->json_bytes += entry->size_bytes;
    }
    sqlite3_bind_int64(query, 3, (int64_t)entry->size_bytes);
    sqlite3_bind_int64(query, 4, (int64_t)entry->offset);
    scratch_bind(query, 5, archive->is_zip ? (struct bytes){0} : entry->path);
    (void)has_row(archive, query);
    return export_check(archive, error);
}

/* Adds the files of the folder `name` in `parent_fd`, whose path is in `path`. */
static int add_folder(struct export_archive *archive, int parent_fd, const char *name,
                      struct buf *path, size_t depth, struct export_error *error)
{
    const int fd = openat(parent_fd, name, OPEN_FLAGS | O_DIRECTORY | O_NOFOLLOW);
    DIR *folder = fd >= 0 ? fdopendir(fd) : NULL;
    if (folder == NULL) {
        int rc = export_fail_errno(error, errno, buf_text(path));
        if (fd >= 0) {
            close(fd);
        }
        return rc;
    }
    const size_t start = path->size;
    int rc = 0;
    while (rc == 0) {
        buf_cut(path, start);
        errno = 0;
        const struct dirent *child = readdir(folder);
        if (child == NULL) {
            rc = errno != 0 ? export_fail_errno(error, errno, buf_text(path)) : 0;
            break;
        }
        if (strcmp(child->d_name, ".") == 0 || strcmp(child->d_name, "..") == 0) {
            continue;
        }
        struct stat status;
        buf_printf(path, "%s%s", start > 0 ? "/" : "", child->d_name);
        if (buf_failed(path)) {
            rc = scratch_fail(SQLITE_NOMEM, error);
        } else if (fstatat(fd, child->d_name, &status, AT_SYMLINK_NOFOLLOW) != 0) {
            rc = export_fail_errno(error, errno, buf_text(path));
        } else if (S_ISDIR(status.st_mode) && depth < EXPORT_DEPTH_MAX) {
            rc = add_folder(archive, fd, child->d_name, path, depth + 1, error);
        } else {
            const struct zip_entry entry = {buf_bytes(path), 0, (uint64_t)status.st_size,
                                            S_ISREG(status.st_mode)};
            rc = add_file(archive, &entry, error);
        }
    }
    closedir(folder);
    return rc;
}

/* Returns the name of an archive format that is not supported, or NULL. */
static const char *other_format(const uint8_t *start)
{
    static const struct {
        size_t offset;
        const char *magic;
        const char *name;
    } formats[] = {
        {0, "\x1f\x8b", "gzip"}, {0, "7z\xbc\xaf", "7z"}, {0, "Rar!", "RAR"},
        {0, "BZh", "bzip2"},     {0, "\3757zXZ", "xz"},   {0, "\x28\xb5\x2f\xfd", "zstd"},
        {257, "ustar", "tar"},
    };
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
        if (memcmp(start + formats[i].offset, formats[i].magic, strlen(formats[i].magic)) == 0) {
            return formats[i].name;
        }
    }
    return NULL;
}

static int add_regular(struct export_archive *archive, const char *path, uint64_t size_bytes,
                       struct export_error *error)
{
    uint8_t start[MAGIC_BYTES + 1] = {0};
    if (pread(archive->fd, start, MAGIC_BYTES, 0) < 0) {
        return export_fail_errno(error, errno, "");
    }
    if (memcmp(start, "PK", 2) == 0) {
        archive->is_zip = true;
        return zip_list(archive->fd, size_bytes, add_file, archive, error);
    }
    if (size_bytes == 0) {
        return export_fail(error, ERR_CORRUPT, "the file is empty; download it again");
    }
    if (other_format(start) != NULL) {
        return export_fail(error, ERR_INVALID, "it is a %s file, not a zip; unpack it first",
                           other_format(start));
    }
    if (start[strspn((const char *)start, " \r\n")] == '<') {
        return export_fail(error, ERR_INVALID,
                           "it is a web page, not a zip; log in and download the export again");
    }
    if (has_suffix(path, ".zip")) {
        return export_fail(error, ERR_INVALID, "it is not a zip; download the export again");
    }
    const char *slash = strrchr(path, '/');
    const struct zip_entry entry = {bytes_of_text(slash != NULL ? slash + 1 : path), 0, size_bytes,
                                    true};
    archive->summary.is_single_file = true;
    return add_file(archive, &entry, error);
}

static int fill_index(struct export_archive *archive, const char *path, struct export_error *error)
{
    struct stat status;
    if (archive->fd < 0 || fstat(archive->fd, &status) != 0) {
        return export_fail_errno(error, errno, "");
    }
    int rc =
        scratch_open(SCHEMA, query_texts, QUERY_COUNT, &archive->index, archive->queries, error);
    if (rc != 0) {
        return rc;
    }
    if (S_ISREG(status.st_mode)) {
        return add_regular(archive, path, (uint64_t)status.st_size, error);
    }
    if (!S_ISDIR(status.st_mode)) {
        return export_fail(error, ERR_INVALID, "it is a pipe or a device; save it as a file first");
    }
    SCOPED(buf) inner = {};
    return add_folder(archive, archive->fd, ".", &inner, 0, error);
}

int export_open(const char *path, struct export_archive **out, struct export_error *error)
{
    struct export_archive *archive = NEW(struct export_archive);
    archive->fd = open(path, OPEN_FLAGS);
    int rc = fill_index(archive, path, error);
    if (rc != 0) {
        export_close(archive);
        return rc;
    }
    *out = archive;
    return 0;
}

void export_close(struct export_archive *archive)
{
    if (archive == NULL) {
        return;
    }
    zip_stream_destroy(archive->spare);
    scratch_close(archive->index);
    if (archive->fd >= 0) {
        close(archive->fd);
    }
    buf_finish(&archive->root);
    buf_finish(&archive->path);
    free(archive);
}

const struct export_summary *export_summary(const struct export_archive *archive)
{
    return &archive->summary;
}

/* ---- lookups ---- */

static void start_at_root(struct export_archive *archive)
{
    buf_reset(&archive->path);
    buf_append(&archive->path, archive->root.data, archive->root.size);
}

/* Runs a query on each spelling of `path`, with `suffix`, until one has a row. */
static bool look_up(struct export_archive *archive, enum query query, const char *path,
                    const char *suffix)
{
    for (size_t number = 0;; number++) {
        start_at_root(archive);
        if (!spelling_append(path, number, &archive->path)) {
            return false;
        }
        if (archive->path.size > archive->root.size) {
            buf_append_text(&archive->path, suffix);
            (void)bind_path(archive, archive->queries[query]);
            if (has_row(archive, archive->queries[query])) {
                return true;
            }
        }
    }
}

bool export_find(struct export_archive *archive, const char *path, uint64_t *size_bytes)
{
    if (!look_up(archive, FIND, path, "")) {
        return false;
    }
    *size_bytes = (uint64_t)sqlite3_column_int64(archive->queries[FIND], 0);
    return true;
}

static bool replace(struct export_archive *archive, struct buf *text, struct bytes value)
{
    buf_reset(text);
    buf_append(text, value.data, value.size);
    archive->failure = buf_failed(text) ? SQLITE_NOMEM : archive->failure;
    return !buf_failed(text);
}

/* Takes a folder of the index that lies below the root. */
static bool replace_folder(struct export_archive *archive, struct buf *text, struct bytes folder)
{
    const size_t start = archive->root.size;
    return replace(archive, text,
                   (struct bytes){(const char *)folder.data + start, folder.size - start - 1});
}

bool export_find_folder(struct export_archive *archive, struct buf *folder)
{
    return look_up(archive, NEXT_FILE, buf_text(folder), "/") &&
           replace_folder(archive, folder, buf_bytes(&archive->path));
}

bool export_next_file(struct export_archive *archive, const char *folder, struct buf *name)
{
    sqlite3_stmt *query = archive->queries[NEXT_FILE];
    start_at_root(archive);
    buf_printf(&archive->path, "%s/%s", folder, buf_text(name));
    (void)bind_path(archive, query);
    return has_row(archive, query) && replace(archive, name, scratch_column(query, 0));
}

bool export_find_by_prefix(struct export_archive *archive, const char *folder_name,
                           const char *prefix, struct buf *path)
{
    sqlite3_stmt *query = archive->queries[FROM_NAME];
    sqlite3_reset(query);
    scratch_bind(query, 1, bytes_of_text(prefix));
    while (has_row(archive, query) &&
           bytes_has_prefix(scratch_column(query, 1), bytes_of_text(prefix))) {
        const struct bytes stored = scratch_column(query, 0);
        if (stored.size == archive->root.size ||
            !bytes_has_prefix(stored, buf_bytes(&archive->root)) ||
            !replace_folder(archive, &archive->path, stored)) {
            continue;
        }
        const char *folder = buf_text(&archive->path);
        const char *slash = strrchr(folder, '/');
        if (strcmp(slash != NULL ? slash + 1 : folder, folder_name) == 0) {
            const struct bytes name = scratch_column(query, 1);
            buf_printf(path, "%s/%.*s", folder, (int)name.size, (const char *)name.data);
            return true;
        }
    }
    return false;
}

bool export_next_folder(struct export_archive *archive, struct buf *folder)
{
    sqlite3_stmt *query = archive->queries[NEXT_FOLDER];
    start_at_root(archive);
    buf_printf(&archive->path, "%s%s", buf_text(folder), folder->size > 0 ? "/" : "");
    sqlite3_reset(query);
    scratch_bind(query, 1, buf_bytes(&archive->path));
    return has_row(archive, query) &&
           bytes_has_prefix(scratch_column(query, 0), buf_bytes(&archive->root)) &&
           replace_folder(archive, folder, scratch_column(query, 0));
}

/* ---- the root ---- */

struct candidate {
    size_t depth;
    size_t pattern;
    struct buf path;
    size_t folder_size;
    struct buf rival; /* the path of an equal one, in another folder or with another name */
};

static void consider(struct candidate *best, struct bytes folder, const char *name, size_t pattern)
{
    size_t depth = 0;
    for (size_t i = 0; i < folder.size; i++) {
        depth += ((const char *)folder.data)[i] == '/';
    }
    if (depth > best->depth || (depth == best->depth && pattern > best->pattern)) {
        return;
    }
    const bool is_equal = depth == best->depth && pattern == best->pattern;
    if (is_equal && strchr(name, '/') != NULL &&
        bytes_equal(folder, (struct bytes){best->path.data, best->folder_size})) {
        return;
    }
    struct buf *path = is_equal ? &best->rival : &best->path;
    buf_reset(&best->rival);
    buf_reset(path);
    buf_printf(path, "%.*s%s", (int)folder.size, (const char *)folder.data, name);
    best->folder_size = is_equal ? best->folder_size : folder.size;
    best->depth = depth;
    best->pattern = pattern;
}

/* Returns the end of `path` that has as many components as `pattern`, or else all of it. */
static const char *find_tail(const char *path, const char *pattern)
{
    const char *at = path + strlen(path);
    const char *slash = strchr(pattern, '/');
    for (; at > path && (at[-1] != '/' || slash != NULL); at--) {
        slash = at[-1] == '/' ? strchr(slash + 1, '/') : slash;
    }
    return at;
}

int export_find_root(struct export_archive *archive, const char *const *patterns, struct buf *name,
                     struct export_error *error)
{
    sqlite3_stmt *query = archive->queries[ALL];
    struct candidate best = {.depth = SIZE_MAX};
    sqlite3_reset(query);
    while (has_row(archive, query) && replace(archive, &archive->path, scratch_column(query, 0))) {
        const struct bytes file = scratch_column(query, 1);
        buf_append(&archive->path, file.data, file.size);
        archive->failure = buf_failed(&archive->path) ? SQLITE_NOMEM : archive->failure;
        const char *path = buf_text(&archive->path);
        for (size_t i = 0; patterns[i] != NULL; i++) {
            const char *tail = find_tail(path, patterns[i]);
            if (fnmatch(patterns[i], tail, 0) == 0) {
                consider(&best, (struct bytes){path, (size_t)(tail - path)}, tail, i);
            }
        }
    }
    int rc = best.path.size == 0 ? ERR_NOT_FOUND : 0;
    if (best.rival.size > 0) {
        rc = export_fail(error, ERR_INVALID,
                         "it holds several exports, %s and %s; import one of them at a time",
                         buf_text(&best.path), buf_text(&best.rival));
    } else if (rc == 0) {
        (void)replace(archive, &archive->root, (struct bytes){best.path.data, best.folder_size});
        buf_append(name, best.path.data + best.folder_size, best.path.size - best.folder_size);
    }
    buf_finish(&best.path);
    buf_finish(&best.rival);
    return archive->failure != SQLITE_OK ? export_check(archive, error) : rc;
}

/* ---- one file ---- */

/* Follows no link, also not one that has replaced a folder since the index was made. */
static int open_below(int root_fd, struct bytes place)
{
    char path[EXPORT_PATH_BYTES_MAX + 1];
    snprintf(path, sizeof(path), "%.*s", (int)place.size, (const char *)place.data);
    int fd = root_fd;
    for (char *rest = path; rest != NULL && fd >= 0;) {
        const int next = openat(fd, strsep(&rest, "/"), OPEN_FLAGS | O_NOFOLLOW);
        const int number = errno;
        if (fd != root_fd) {
            close(fd);
        }
        errno = number;
        fd = next;
    }
    return fd;
}

int export_file_open(struct export_archive *archive, const char *path, struct export_file **out,
                     struct export_error *error)
{
    sqlite3_stmt *found = archive->queries[FIND];
    uint64_t size_bytes = 0;
    if (!export_find(archive, path, &size_bytes)) {
        return archive->failure != SQLITE_OK
                   ? export_check(archive, error)
                   : export_fail(error, ERR_NOT_FOUND, "the export has no such file");
    }
    struct export_file *file = NEW(struct export_file);
    *file = (struct export_file){.archive = archive, .fd = archive->fd, .size_bytes = size_bytes};
    int rc = 0;
    if (archive->is_zip) {
        file->stream = archive->spare;
        archive->spare = NULL;
        rc = zip_stream_seek(&file->stream, archive->fd, (uint64_t)sqlite3_column_int64(found, 1),
                             error);
    } else if (!archive->summary.is_single_file) {
        file->fd = open_below(archive->fd, scratch_column(found, 2));
        rc = file->fd < 0 ? export_fail_errno(error, errno, "") : 0;
    }
    if (rc != 0) {
        export_file_close(file);
        return rc;
    }
    *out = file;
    return 0;
}

int export_file_read(struct export_file *file, void *data, size_t capacity, size_t *size,
                     struct export_error *error)
{
    size_t count = 0;
    if (file->stream != NULL && !file->is_at_end) {
        int rc = zip_stream_read(file->stream, data, capacity, &count, error);
        if (rc != 0) {
            return rc;
        }
    } else if (!file->is_at_end) {
        ssize_t result = pread(file->fd, data, capacity, (off_t)file->offset);
        if (result < 0) {
            return export_fail_errno(error, errno, "");
        }
        count = (size_t)result;
    }
    file->offset += count;
    if (file->offset > file->size_bytes || (count == 0 && file->offset < file->size_bytes)) {
        return export_fail(error, ERR_CORRUPT, "the file does not have its stated size");
    }
    file->is_at_end = count == 0;
    *size = count;
    return 0;
}

void export_file_close(struct export_file *file)
{
    if (file == NULL) {
        return;
    }
    struct export_archive *archive = file->archive;
    if (file->is_at_end) {
        zip_stream_destroy(archive->spare);
        archive->spare = file->stream;
    } else {
        zip_stream_destroy(file->stream);
    }
    if (file->fd >= 0 && file->fd != archive->fd) {
        close(file->fd);
    }
    free(file);
}
