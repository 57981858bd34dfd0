/* The data_dir: lock, identity, setting aside, and the steps of an installation. */
#include "storage/data_dir.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "storage/snapshot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define IDENTITY_BYTES_MAX 1024

int data_dir_read_file(struct data_dir *dir, const char *name, char *text, size_t text_size,
                       size_t *out_size)
{
    struct fs *fs = dir->fs;
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir->path, name);
    struct fs_file *file;
    int rc = fs->ops->open(fs, path, FS_OPEN_READ, &file);
    if (rc != 0) {
        return rc;
    }
    uint64_t size = 0;
    rc = fs->ops->size(fs, file, &size);
    if (rc == 0 && size >= text_size) {
        rc = ERR_CORRUPT;
    }
    if (rc == 0) {
        rc = fs->ops->read_at(fs, file, 0, text, size);
    }
    fs->ops->close(fs, file);
    *out_size = rc == 0 ? size : 0;
    text[*out_size] = '\0';
    return rc;
}

static int write_synced(struct fs *fs, const char *path, enum fs_open_mode mode, struct bytes data)
{
    struct fs_file *file;
    int rc = fs->ops->open(fs, path, mode, &file);
    if (rc != 0) {
        return rc;
    }
    rc = fs->ops->write_at(fs, file, 0, data.data, data.size);
    if (rc == 0) {
        rc = fs->ops->sync(fs, file);
    }
    fs->ops->close(fs, file);
    return rc;
}

int data_dir_write_file(struct data_dir *dir, const char *name, struct bytes data)
{
    struct fs *fs = dir->fs;
    char path[PATH_MAX];
    char temporary[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir->path, name);
    snprintf(temporary, sizeof(temporary), "%s/%s.new", dir->path, name);
    (void)fs->ops->remove(fs, temporary);
    int rc = write_synced(fs, temporary, FS_OPEN_CREATE, data);
    if (rc == 0) {
        rc = fs->ops->rename(fs, temporary, path);
    }
    return rc == 0 ? fs->ops->sync_dir(fs, dir->path) : rc;
}

static const char *remedy_of(int rc)
{
    switch (rc) {
    case ERR_NO_SPACE:
        return "make room on its disk";
    case ERR_READ_ONLY:
        return "mount its file system writable, or change cluster.data_dir";
    case ERR_FILES:
        return "raise the limit of open files (LimitNOFILE, ulimit -n)";
    case ERR_NOMEM:
        return "free some memory";
    case ERR_IO:
        return "check its disk";
    default:
        return "make it writable for this user";
    }
}

static int found_name(void *context, const char *name)
{
    bool *has_any = context;
    *has_any = true;
    return 1;
}

/* True if a node has used the directory. */
static bool is_in_use(struct data_dir *dir)
{
    bool has_any = false;
    (void)dir->fs->ops->list_dir(dir->fs, dir->log_path, found_name, &has_any);
    return has_any;
}

#define CHECKSUM_LABEL "checksum: "

struct identity {
    char text[IDENTITY_BYTES_MAX]; /* the checksum covers this text */
    char line[64];                 /* of the checksum */
    char whole[IDENTITY_BYTES_MAX + 64];
};

static void make_identity(const char *node_id, unsigned fence, struct identity *out)
{
    snprintf(out->text, sizeof(out->text), "raftogram data_dir %u\nnode_id: %s\n",
             fence != 0 ? fence : DATA_DIR_FORMAT_VERSION, node_id);
    snprintf(out->line, sizeof(out->line), CHECKSUM_LABEL "%016" PRIx64 "\n",
             checksum64(out->text, strlen(out->text)));
    snprintf(out->whole, sizeof(out->whole), "%s%s", out->text, out->line);
}

/* The identity as read, as far as it can be parsed. */
struct found {
    char text[IDENTITY_BYTES_MAX + 64];
    size_t size;
    int version; /* 0: not readable */
    char owner[IDENTITY_BYTES_MAX];
};

static void parse_identity(struct found *found)
{
    found->version = 0;
    found->owner[0] = '\0';
    int length = 0;
    if (sscanf(found->text, "raftogram data_dir %d%n", &found->version, &length) != 1 ||
        found->text[length] != '\n') {
        found->version = 0;
        return;
    }
    const char *owner = found->text + length + 1;
    const char *end = strchr(owner, '\n');
    if (strncmp(owner, "node_id: ", 9) != 0 || end == NULL) {
        return;
    }
    snprintf(found->owner, sizeof(found->owner), "%.*s", (int)(end - owner - 9), owner + 9);
}

static bool has_checksum(const struct found *found, const struct identity *wanted)
{
    return memmem(found->text, found->size, wanted->line + strlen(CHECKSUM_LABEL), 16) != NULL;
}

/* True if the text or the checksum is ours and the rest is damaged. */
static bool is_ours_damaged(const struct found *found, const struct identity *wanted)
{
    return strncmp(found->text, wanted->text, strlen(wanted->text)) == 0 ||
           has_checksum(found, wanted);
}

/* Believes the checksum before the number, which one flipped bit turns into another. */
static unsigned find_fence(const struct found *found, const char *node_id, unsigned format_max)
{
    struct identity identity;
    for (unsigned fence = 0; fence <= format_max;
         fence = fence == 0 ? DATA_DIR_FENCE_MIN : fence + 1) {
        make_identity(node_id, fence, &identity);
        if (has_checksum(found, &identity)) {
            return fence;
        }
    }
    bool is_fence = found->version >= DATA_DIR_FENCE_MIN && (unsigned)found->version <= format_max;
    return is_fence ? (unsigned)found->version : 0;
}

static bool is_blank(const struct found *found)
{
    for (size_t i = 0; i < found->size; i++) {
        if (found->text[i] != '\0') {
            return false;
        }
    }
    return true;
}

/* Explains why the directory is not this node's; 0: the identity is only damaged. */
static int judge_foreign(struct data_dir *dir, const char *path, const struct found *found,
                         const char *node_id, unsigned format_max, char *error, size_t error_size)
{
    if (found->version > DATA_DIR_FORMAT_VERSION && dir->fence == 0) {
        snprintf(error, error_size,
                 "%s: written by a newer raftogram (format %d, this one knows %u); upgrade this "
                 "node",
                 path, found->version, format_max);
        return ERR_VERSION;
    }
    if (found->owner[0] != '\0' && strcmp(found->owner, node_id) != 0) {
        snprintf(error, error_size,
                 "%s: belongs to node \"%s\", not to \"%s\"; give this node its own data_dir",
                 dir->path, found->owner, node_id);
        return ERR_FOREIGN;
    }
    if (found->owner[0] == '\0' && !is_in_use(dir)) {
        snprintf(error, error_size,
                 "%s: not written by raftogram; give this node another data_dir, or restore the "
                 "file",
                 path);
        return ERR_CORRUPT;
    }
    return 0;
}

/* Rewrites the identity. In a directory in use a full disk is no error: the identity is needed
 * only at the next start. */
static int write_anew(struct data_dir *dir, const char *path, const struct identity *wanted,
                      bool is_needed, char *error, size_t error_size)
{
    int rc = data_dir_write_file(dir, "identity", bytes_of_text(wanted->whole));
    if (rc == ERR_NO_SPACE && !is_needed) {
        return 0;
    }
    if (rc != 0) {
        snprintf(error, error_size, "%s: cannot be written: %s; %s", path, error_text(rc),
                 remedy_of(rc));
    }
    return rc;
}

static int check_identity(struct data_dir *dir, const char *node_id, unsigned format_max,
                          char *error, size_t error_size)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/identity", dir->path);
    struct identity wanted;
    make_identity(node_id, 0, &wanted);
    struct found found = {.size = 0};
    int rc = data_dir_read_file(dir, "identity", found.text, sizeof(found.text), &found.size);
    if (rc == ERR_NOT_FOUND) {
        bool was_in_use = is_in_use(dir);
        dir->identity_mended = was_in_use ? "it was missing" : "";
        return write_anew(dir, path, &wanted, !was_in_use, error, error_size);
    }
    if (rc != 0 && rc != ERR_CORRUPT) {
        snprintf(error, error_size, "%s: cannot be read: %s; %s", path, error_text(rc),
                 remedy_of(rc));
        return rc;
    }
    parse_identity(&found);
    dir->fence = find_fence(&found, node_id, format_max);
    make_identity(node_id, dir->fence, &wanted);
    if (strcmp(found.text, wanted.whole) == 0) {
        return 0;
    }
    dir->is_older_format = dir->fence == 0 && found.version > 0 &&
                           found.version < DATA_DIR_FORMAT_VERSION &&
                           strcmp(found.owner, node_id) == 0;
    if (dir->is_older_format) {
        return 0;
    }
    if (!is_blank(&found) && !is_ours_damaged(&found, &wanted)) {
        rc = judge_foreign(dir, path, &found, node_id, format_max, error, error_size);
        if (rc != 0) {
            return rc;
        }
    }
    dir->identity_mended = "it was damaged";
    return write_anew(dir, path, &wanted, false, error, error_size);
}

int data_dir_open(struct data_dir *dir, struct fs *fs, const char *path, const char *node_id,
                  unsigned format_max, char *error, size_t error_size)
{
    *dir = (struct data_dir){.fs = fs, .identity_mended = ""};
    if (strlen(path) >= sizeof(dir->path)) {
        snprintf(error, error_size, "data_dir is too long");
        return ERR_INVALID;
    }
    strcpy(dir->path, path);
    snprintf(dir->log_path, sizeof(dir->log_path), "%s/log", dir->path);
    snprintf(dir->store_path, sizeof(dir->store_path), "%s/store", dir->path);
    snprintf(dir->snapshots_path, sizeof(dir->snapshots_path), "%s/snapshots", dir->path);
    snprintf(dir->incoming_path, sizeof(dir->incoming_path), "%s/incoming", dir->path);
    snprintf(dir->backup_path, sizeof(dir->backup_path), "%s/backup", dir->path);
    snprintf(dir->compacted_path, sizeof(dir->compacted_path), "%s/compacted", dir->path);
    int rc = fs->ops->make_dir(fs, path);
    if (rc != 0) {
        snprintf(error, error_size, "%s: cannot be created: %s; %s", path, error_text(rc),
                 rc == ERR_ACCESS
                     ? "make its parent writable for this user, or change cluster.data_dir"
                     : remedy_of(rc));
        return rc;
    }
    char lock_path[PATH_MAX];
    snprintf(lock_path, sizeof(lock_path), "%s/LOCK", dir->path);
    rc = fs->ops->lock(fs, lock_path, &dir->lock);
    if (rc == ERR_LOCKED) {
        snprintf(error, error_size,
                 "%s: in use by another raftogram process; stop that one, or give this node its "
                 "own data_dir",
                 path);
        return rc;
    }
    if (rc != 0) {
        snprintf(error, error_size, "%s: cannot be locked: %s; %s", path, error_text(rc),
                 remedy_of(rc));
        return rc;
    }
    rc = check_identity(dir, node_id, format_max, error, error_size);
    if (rc != 0) {
        data_dir_close(dir);
    }
    return rc;
}

int data_dir_upgrade(struct data_dir *dir, const char *node_id)
{
    if (!dir->is_older_format) {
        return 0;
    }
    struct identity wanted;
    make_identity(node_id, 0, &wanted);
    int rc = data_dir_write_file(dir, "identity", bytes_of_text(wanted.whole));
    dir->is_older_format = rc != 0;
    return rc;
}

int data_dir_set_fence(struct data_dir *dir, const char *node_id, unsigned format)
{
    CHECK(format >= DATA_DIR_FENCE_MIN);
    struct identity wanted;
    make_identity(node_id, format, &wanted);
    int rc = data_dir_write_file(dir, "identity", bytes_of_text(wanted.whole));
    if (rc == ERR_NO_SPACE) {
        /* A torn identity is rewritten by the next start. */
        char path[PATH_MAX];
        snprintf(path, sizeof(path), "%s/identity", dir->path);
        rc = write_synced(dir->fs, path, FS_OPEN_READ_WRITE, bytes_of_text(wanted.whole));
    }
    dir->fence = rc == 0 ? format : dir->fence;
    return rc;
}

void data_dir_close(struct data_dir *dir)
{
    if (dir->lock != NULL) {
        dir->fs->ops->unlock(dir->fs, dir->lock);
        dir->lock = NULL;
    }
}

static int move_into(struct data_dir *dir, const char *from, const char *aside, const char *name)
{
    char to[PATH_MAX + 16];
    snprintf(to, sizeof(to), "%s/%s", aside, name);
    int rc = dir->fs->ops->rename(dir->fs, from, to);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int set_aside(struct data_dir *dir, int64_t wall_ms, bool is_log_kept, bool is_store_kept)
{
    struct fs *fs = dir->fs;
    char aside[PATH_MAX];
    snprintf(aside, sizeof(aside), "%s/damaged-%lld", dir->path, (long long)wall_ms);
    int rc = fs->ops->make_dir(fs, aside);
    if (rc == 0 && !is_store_kept) {
        rc = move_into(dir, dir->store_path, aside, "store");
    }
    /* The log is moved last: it holds the votes, and while it is in place the damage is found
     * again. */
    if (rc == 0 && !is_log_kept) {
        rc = move_into(dir, dir->log_path, aside, "log");
    }
    if (rc == 0) {
        rc = fs->ops->sync_dir(fs, aside);
    }
    return rc == 0 ? fs->ops->sync_dir(fs, dir->path) : rc;
}

int data_dir_set_aside(struct data_dir *dir, int64_t wall_ms, bool is_log_kept, bool is_store_kept)
{
    /* A clock that was set back, or that starts alike at each boot, names a folder twice. */
    enum { NAMES_MAX = 1000 };
    int rc = ERR_EXISTS;
    for (int i = 0; i < NAMES_MAX && rc == ERR_EXISTS; i++) {
        rc = set_aside(dir, wall_ms + i, is_log_kept, is_store_kept);
    }
    return rc;
}

/* ---- marks, and installing a snapshot ---- */

/* A mark is an empty file, so it needs no space. */
static int set_mark(struct data_dir *dir, const char *name)
{
    struct fs *fs = dir->fs;
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir->path, name);
    struct fs_file *file;
    int rc = fs->ops->open(fs, path, FS_OPEN_CREATE, &file);
    if (rc == ERR_EXISTS) {
        return fs->ops->sync_dir(fs, dir->path);
    }
    if (rc != 0) {
        return rc;
    }
    fs->ops->close(fs, file);
    return fs->ops->sync_dir(fs, dir->path);
}

int data_dir_take_restored(struct data_dir *dir)
{
    struct fs *fs = dir->fs;
    char from[PATH_MAX + 16];
    char to[PATH_MAX + 16];
    snprintf(from, sizeof(from), "%s/" DATA_DIR_RESTORED_NAME, dir->path);
    snprintf(to, sizeof(to), "%s/" SNAPSHOT_DATA_NAME, dir->incoming_path);
    struct fs_file *file;
    int rc = fs->ops->open(fs, from, FS_OPEN_READ, &file);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    fs->ops->close(fs, file);
    rc = data_dir_begin_install(dir);
    if (rc == 0) {
        rc = fs->ops->make_dir(fs, dir->incoming_path);
    }
    if (rc == 0) {
        rc = fs->ops->rename(fs, from, to);
    }
    if (rc == 0) {
        rc = fs->ops->sync_dir(fs, dir->incoming_path);
    }
    return rc == 0 ? fs->ops->sync_dir(fs, dir->path) : rc;
}

bool data_dir_has_file(struct data_dir *dir, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir->path, name);
    struct fs_file *file;
    if (dir->fs->ops->open(dir->fs, path, FS_OPEN_READ, &file) != 0) {
        return false;
    }
    dir->fs->ops->close(dir->fs, file);
    return true;
}

int data_dir_mark_removed(struct data_dir *dir)
{
    return set_mark(dir, "removed");
}

bool data_dir_is_removed(struct data_dir *dir)
{
    return data_dir_has_file(dir, "removed");
}

int data_dir_begin_install(struct data_dir *dir)
{
    if (data_dir_has_file(dir, DATA_DIR_ERASED_NAME)) {
        char path[PATH_MAX];
        snprintf(path, sizeof(path), "%s/" DATA_DIR_ERASED_NAME, dir->path);
        const int rc = dir->fs->ops->remove(dir->fs, path); /* set_mark() syncs the directory */
        if (rc != 0) {
            return rc;
        }
    }
    return set_mark(dir, "install");
}

bool data_dir_is_installing(struct data_dir *dir)
{
    return data_dir_has_file(dir, "install");
}

int data_dir_swap_store(struct data_dir *dir)
{
    struct fs *fs = dir->fs;
    char from[PATH_MAX + 16];
    char to[PATH_MAX + 16];
    snprintf(from, sizeof(from), "%s/" SNAPSHOT_DATA_NAME, dir->incoming_path);
    snprintf(to, sizeof(to), "%s/" SNAPSHOT_DATA_NAME, dir->store_path);
    int rc = fs->ops->make_dir(fs, dir->store_path);
    if (rc == 0) {
        rc = fs->ops->rename(fs, from, to);
    }
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    /* Sync the target directory first: a name that is gone from the source and not in the target
     * would be a lost store. Also if an earlier process renamed the file: it may have been
     * killed before it synced. */
    int synced = fs->ops->sync_dir(fs, dir->store_path);
    if (synced == 0) {
        synced = fs->ops->sync_dir(fs, dir->incoming_path);
        synced = rc == ERR_NOT_FOUND && synced == ERR_NOT_FOUND ? 0 : synced;
    }
    return synced == 0 ? rc : synced;
}

int data_dir_swap_compacted(struct data_dir *dir)
{
    struct fs *fs = dir->fs;
    char from[PATH_MAX + 16];
    char to[PATH_MAX + 16];
    snprintf(from, sizeof(from), "%s/" SNAPSHOT_DATA_NAME, dir->compacted_path);
    snprintf(to, sizeof(to), "%s/" SNAPSHOT_DATA_NAME, dir->store_path);
    int rc = fs->ops->rename(fs, from, to);
    if (rc != 0) {
        return rc == ERR_IO ? ERR_ACCESS : rc; /* nothing was renamed */
    }
    /* The log is cut by what the renamed store gets from now on: its name must be durable first. */
    return fs->ops->sync_dir(fs, dir->store_path) == 0 ? 0 : ERR_IO;
}

int data_dir_end_install(struct data_dir *dir)
{
    struct fs *fs = dir->fs;
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/install", dir->path);
    int rc = fs->ops->remove(fs, path);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return fs->ops->sync_dir(fs, dir->path);
}
