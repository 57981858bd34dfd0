/* Compares fstab with the devices of its mount points. */
#include "services/backups/mounts.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Resolves the part of `path` that exists, and appends the rest. */
static void resolve(const char *path, char out[PATH_MAX])
{
    char head[PATH_MAX];
    snprintf(head, sizeof(head), "%s", path);
    while (realpath(head, out) == NULL) {
        char *slash = strrchr(head, '/');
        if (slash == NULL || slash == head) {
            snprintf(out, PATH_MAX, "%s", path);
            return;
        }
        *slash = '\0';
    }
    const size_t size = strlen(out);
    snprintf(out + size, PATH_MAX - size, "%s", path + strlen(head));
}

static bool contains(const char *mount_point, const char *path)
{
    size_t size = strlen(mount_point);
    while (size > 0 && mount_point[size - 1] == '/') {
        size--;
    }
    return strncmp(path, mount_point, size) == 0 && (path[size] == '/' || path[size] == '\0');
}

/* The list of mounts would not do: systemd makes a mount point of each folder in ReadWritePaths.
 * Other errors are left to the backup, which reports them. */
static bool is_bare(const char *mount_point)
{
    char copy[PATH_MAX];
    struct stat own;
    struct stat parent;
    if (stat(mount_point, &own) != 0) {
        return errno == ENOENT;
    }
    snprintf(copy, sizeof(copy), "%s", mount_point);
    return stat(dirname(copy), &parent) == 0 && own.st_dev == parent.st_dev;
}

bool mounts_is_missing(const char *fstab, const char *folder, const char *data_dir, char *error,
                       size_t error_size)
{
    FILE *file = setmntent(fstab, "re");
    if (file == NULL) {
        return false;
    }
    char real_folder[PATH_MAX];
    char real_data_dir[PATH_MAX];
    resolve(folder, real_folder);
    resolve(data_dir, real_data_dir);
    char line[2 * PATH_MAX];
    struct mntent entry;
    bool is_missing = false;
    while (!is_missing && getmntent_r(file, &entry, line, sizeof(line)) != NULL) {
        const bool is_bind = hasmntopt(&entry, "bind") || hasmntopt(&entry, "rbind");
        const bool is_own_disk =
            contains(entry.mnt_dir, real_folder) && !contains(entry.mnt_dir, real_data_dir);
        is_missing = is_own_disk && !is_bind && is_bare(entry.mnt_dir);
    }
    if (is_missing) {
        snprintf(error, error_size, "%s is not mounted; mount it, or remove it from %s",
                 entry.mnt_dir, fstab);
    }
    endmntent(file);
    return is_missing;
}
