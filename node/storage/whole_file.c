/* Reads and replaces small files as a whole. */
#include "storage/whole_file.h"

#include "base/errors.h"

#include <limits.h>
#include <stdio.h>

int whole_file_read(struct fs *fs, const char *path, size_t size_min, size_t size_max,
                    struct buf *out)
{
    struct fs_file *file;
    uint64_t size = 0;
    int rc = fs->ops->open(fs, path, FS_OPEN_READ, &file);
    if (rc != 0) {
        return rc;
    }
    rc = fs->ops->size(fs, file, &size);
    if (rc == 0 && (size < size_min || size > size_max)) {
        rc = ERR_CORRUPT;
    }
    if (rc == 0) {
        void *data = buf_extend(out, size);
        rc = data != NULL ? fs->ops->read_at(fs, file, 0, data, size) : ERR_NOMEM;
    }
    fs->ops->close(fs, file);
    return rc;
}

static int write_new(struct fs *fs, const char *path, struct bytes contents)
{
    struct fs_file *file;
    (void)fs->ops->remove(fs, path);
    int rc = fs->ops->open(fs, path, FS_OPEN_CREATE, &file);
    if (rc != 0) {
        return rc;
    }
    rc = fs->ops->write_at(fs, file, 0, contents.data, contents.size);
    if (rc == 0) {
        rc = fs->ops->sync(fs, file);
    }
    fs->ops->close(fs, file);
    return rc;
}

int whole_file_replace(struct fs *fs, const char *dir, const char *name, struct bytes contents)
{
    char path[PATH_MAX];
    char temporary[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    snprintf(temporary, sizeof(temporary), "%s/%s.new", dir, name);
    int rc = write_new(fs, temporary, contents);
    if (rc == 0) {
        rc = fs->ops->rename(fs, temporary, path);
    }
    if (rc != 0) {
        (void)fs->ops->remove(fs, temporary);
        return rc;
    }
    return fs->ops->sync_dir(fs, dir);
}
