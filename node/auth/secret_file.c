/* Reads files of secrets, and refuses those that others may access. */
#include "auth/secret_file.h"

#include "base/errors.h"
#include "base/text_file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#define ACL_ENTRIES_MAX 64         /* a longer ACL is judged by the mode alone */
#define GROUP_ENTRY_BYTES_MAX 4096 /* a group with a longer entry is shown by its number */

static bool is_own_group(gid_t group)
{
    int count = getgroups(0, NULL);
    gid_t *groups = count > 0 ? calloc((size_t)count, sizeof(*groups)) : NULL;
    bool is_own = group == getegid();
    count = groups != NULL ? getgroups(count, groups) : 0;
    for (int i = 0; i < count && !is_own; i++) {
        is_own = groups[i] == group;
    }
    free(groups);
    return is_own;
}

static bool is_foreign_entry(const struct posix_acl_xattr_entry *entry, const struct stat *status)
{
    uint32_t id = le32toh(entry->e_id);
    switch (le16toh(entry->e_tag)) {
    case ACL_USER:
        return id != 0 && id != geteuid() && id != status->st_uid;
    case ACL_GROUP_OBJ:
        return !is_own_group(status->st_gid);
    case ACL_GROUP:
        return !is_own_group(id);
    default:
        return false;
    }
}

/* Returns who has one of `permissions` (ACL_READ, ACL_WRITE) and must not, or NULL. */
static const char *find_outsider(int fd, const struct stat *status, unsigned permissions)
{
    if ((status->st_mode & permissions) != 0) {
        return "others";
    }
    /* In a file with an ACL the group bits are its mask, which limits every entry (acl(5)). */
    unsigned granted = status->st_mode >> 3 & permissions;
    if (granted == 0 || is_own_group(status->st_gid)) {
        return NULL;
    }
    struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[ACL_ENTRIES_MAX];
    } acl;
    ssize_t size = fgetxattr(fd, "system.posix_acl_access", &acl, sizeof(acl));
    if (size <= (ssize_t)sizeof(acl.header) ||
        le32toh(acl.header.a_version) != POSIX_ACL_XATTR_VERSION) {
        return "a group that this process is not in";
    }
    size_t count = ((size_t)size - sizeof(acl.header)) / sizeof(acl.entries[0]);
    for (size_t i = 0; i < count; i++) {
        if ((le16toh(acl.entries[i].e_perm) & granted) != 0 &&
            is_foreign_entry(&acl.entries[i], status)) {
            return "another user or group in its ACL";
        }
    }
    return NULL;
}

static bool is_on_read_only_mount(int fd)
{
    struct statvfs mount;
    return fstatvfs(fd, &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
}

static void append_group(struct buf *out, gid_t id)
{
    char strings[GROUP_ENTRY_BYTES_MAX];
    struct group entry;
    struct group *found = NULL;
    if (getgrgid_r(id, &entry, strings, sizeof(strings), &found) == 0 && found != NULL) {
        buf_append_text(out, found->gr_name);
    } else {
        buf_printf(out, "%u", (unsigned)id);
    }
}

/* A service often reads a file of root's through its group or an ACL. Mode 0600 would lock it out,
 * so that is advised only for a file that is this user's alone. */
static void append_remedy(struct buf *out, const char *path, const struct stat *status)
{
    const bool is_root = geteuid() == 0;
    const bool is_open_to_all = (status->st_mode & (S_IROTH | S_IWOTH)) != 0;
    if (status->st_uid == geteuid() && (!is_root || status->st_gid == getegid())) {
        buf_printf(out, "run: chmod 0600 %s", path);
    } else if (!is_open_to_all && is_root) {
        buf_append_text(out, "if that is how the service reads it (its group is ");
        append_group(out, status->st_gid);
        buf_append_text(out,
                        "), leave the file as it is and run this command as the service's user, "
                        "as in: sudo -u raftogram COMMAND; otherwise remove that access");
    } else if (!is_open_to_all) {
        buf_append_text(out, "remove that access with setfacl, and keep this user's");
    } else if (is_root || is_own_group(status->st_gid)) {
        buf_printf(out, "run: chmod 0640 %s", path);
    } else {
        buf_append_text(out, "run: chgrp ");
        append_group(out, getegid());
        buf_printf(out, " %s && chmod 0640 %s", path, path);
    }
}

int secret_file_check_private(int fd, const char *path, char *error, size_t error_size)
{
    struct stat status;
    if (fstat(fd, &status) != 0) {
        return text_file_fail(path, errno, error, error_size);
    }
    const char *who = find_outsider(fd, &status, ACL_READ | ACL_WRITE);
    if (who == NULL) {
        return 0;
    }
    SCOPED(buf) remedy = {};
    append_remedy(&remedy, path, &status);
    snprintf(error, error_size, "%s: %s can read or write it (mode %04o); %s%s", path, who,
             (unsigned)(status.st_mode & 07777), buf_text(&remedy),
             is_on_read_only_mount(fd) ? " (the mount is read-only, so change its source; in "
                                         "Kubernetes set defaultMode: 0440 and fsGroup)"
                                       : "");
    return ERR_ACCESS;
}

int secret_file_check_public(int fd, const char *path, char *error, size_t error_size)
{
    struct stat status;
    if (fstat(fd, &status) != 0) {
        return text_file_fail(path, errno, error, error_size);
    }
    /* Kubernetes mounts secrets read-only, in directories of mode 1777. Files get no such
     * exception: under ProtectSystem=strict the mount is read-only for this process alone. */
    bool is_directory = S_ISDIR(status.st_mode);
    const char *who = find_outsider(fd, &status, ACL_WRITE);
    if (who == NULL || (is_directory && is_on_read_only_mount(fd))) {
        return 0;
    }
    snprintf(error, error_size, "%s: %s can write to this %s (mode %04o); run: chmod %s %s", path,
             who, is_directory ? "directory" : "file", (unsigned)(status.st_mode & 07777),
             is_directory ? "0755" : "0644", path);
    return ERR_ACCESS;
}

int secret_file_open(const char *path, int *fd, char *error, size_t error_size)
{
    int opened = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    if (opened < 0) {
        return text_file_fail(path, errno, error, error_size);
    }
    struct stat status;
    int rc = 0;
    if (fstat(opened, &status) != 0) {
        rc = text_file_fail(path, errno, error, error_size);
    } else if (S_ISDIR(status.st_mode)) {
        snprintf(error, error_size, "%s: is not a regular file but a directory; name a file in it",
                 path);
        rc = ERR_INVALID;
    } else if (!S_ISREG(status.st_mode)) {
        snprintf(error, error_size, "%s: is not a regular file but a %s; save it to a file", path,
                 S_ISFIFO(status.st_mode) ? "pipe (FIFO)" : "device");
        rc = ERR_INVALID;
    }
    if (rc != 0) {
        close(opened);
        return rc;
    }
    *fd = opened;
    return 0;
}

int secret_file_read(const char *path, size_t max_bytes, struct buf *out, char *error,
                     size_t error_size)
{
    int fd = -1;
    int rc = secret_file_open(path, &fd, error, error_size);
    if (rc != 0) {
        return rc;
    }
    rc = secret_file_check_private(fd, path, error, error_size);
    if (rc == 0) {
        rc = text_file_read_fd(fd, path, max_bytes, out, error, error_size);
    }
    close(fd);
    return rc;
}

void secret_finish(struct buf *secret)
{
    if (secret->data != NULL) {
        explicit_bzero(secret->data, secret->capacity);
    }
    buf_finish(secret);
}
