/* The files of an export: a zip, a folder or a single file. Only reads.
 *
 * Paths are relative to the export's root and use slashes. They are looked up in an index of the
 * export's regular files, and never given to the file system, so none can lead outside. Symbolic
 * links, __MACOSX and "._" files are not in the index. A path also finds a name that is stored in
 * another Unicode normal form or in a legacy code page.
 *
 * The index is a temporary file, so memory does not depend on the number of files. One thread at a
 * time may use an archive and its open files. The prefix "archive_" belongs to libarchive. */
#ifndef RAFTOGRAM_CTL_IMPORT_ARCHIVE_H
#define RAFTOGRAM_CTL_IMPORT_ARCHIVE_H

#include "base/buf.h"

#define EXPORT_PATH_BYTES_MAX 4096 /* files with longer paths are not in the index */
#define EXPORT_DEPTH_MAX 32        /* nor are those below more levels of folders */

/* The cause and, where there is one, the remedy. It may quote the export, so escape it for a
 * terminal. It does not repeat the export's own path. */
struct export_error {
    char text[512];
};

struct export_archive;
struct export_file;

/* Errors: ERR_NOT_FOUND, ERR_ACCESS, ERR_INVALID (another kind of archive), ERR_CORRUPT (cut off or
 * damaged), ERR_IO, ERR_NO_SPACE, ERR_NOMEM. */
[[nodiscard]] int export_open(const char *path, struct export_archive **out,
                              struct export_error *error);
void export_close(struct export_archive *archive);

/* ---- one file ---- */

/* Several files may be open at a time. Close them before the archive.
 * Errors: ERR_NOT_FOUND, ERR_ACCESS, ERR_CORRUPT, ERR_INVALID (encrypted), ERR_IO, ERR_NOMEM. */
[[nodiscard]] int export_file_open(struct export_archive *archive, const char *path,
                                   struct export_file **out, struct export_error *error);
/* Reads up to `capacity` bytes; `*size` is 0 at the end. A file never yields more bytes than
 * export_find() reports. A wrong checksum shows only at the end. Errors: ERR_CORRUPT, ERR_IO. */
[[nodiscard]] int export_file_read(struct export_file *file, void *data, size_t capacity,
                                   size_t *size, struct export_error *error);
void export_file_close(struct export_file *file);

/* ---- for readers ----
 * A path that these functions return is spelled as the export stores it, which may not be UTF-8.
 * If the index cannot be read, they find nothing, and export_check() reports it. */

/* Returns whether the file exists, and its unpacked size. */
[[nodiscard]] bool export_find(struct export_archive *archive, const char *path,
                               uint64_t *size_bytes);
/* Makes the folder of a file the root, and appends the file's name to `name`. It is the file with
 * the least depth whose name matches one of `patterns`, a list for fnmatch() that ends with NULL.
 * An earlier pattern wins. One with slashes matches that many folders too, and the root lies above
 * them. Errors: ERR_NOT_FOUND (without a text), ERR_INVALID (several exports). */
[[nodiscard]] int export_find_root(struct export_archive *archive, const char *const *patterns,
                                   struct buf *name, struct export_error *error);
/* Replaces `folder` by its stored spelling. Returns false if it has no files of its own. */
[[nodiscard]] bool export_find_folder(struct export_archive *archive, struct buf *folder);
/* Replaces `name` by that of the folder's next file, in byte order. Start with an empty one.
 * `folder` is in its stored spelling. Returns false after the last. */
[[nodiscard]] bool export_next_file(struct export_archive *archive, const char *folder,
                                    struct buf *name);
/* Appends the path of the first file whose name begins with `prefix`, in any folder below the root
 * that is called `folder_name`. Returns false if there is none. */
bool export_find_by_prefix(struct export_archive *archive, const char *folder_name,
                           const char *prefix, struct buf *path);
/* As export_next_file(), for the paths of all folders that have files, at any depth below the root.
 */
[[nodiscard]] bool export_next_folder(struct export_archive *archive, struct buf *folder);

struct export_summary {
    bool is_single_file;
    uint64_t json_bytes;    /* of the files named *.json or *.jsonl */
    uint64_t ignored_count; /* links, special files, and paths that are too long or lead outside */
    char first_ignored[256];
};

const struct export_summary *export_summary(const struct export_archive *archive);
/* Errors: ERR_IO, ERR_NOMEM. */
[[nodiscard]] int export_check(const struct export_archive *archive, struct export_error *error);

#endif
