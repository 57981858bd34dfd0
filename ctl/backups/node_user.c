/* Changes this process's ids, and the owner of what it writes. */
#include "backups/node_user.h"

#include "cli/complain.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_root_in_foreign_folder(const char *folder, struct stat *status)
{
    return geteuid() == 0 && stat(folder, status) == 0 && status->st_uid != 0;
}

void node_user_join_group(const char *data_dir)
{
    struct stat status;
    if (is_root_in_foreign_folder(data_dir, &status)) {
        /* If this fails, the check of the credentials says what to do. */
        (void)setgroups(1, &status.st_gid);
    }
}

/* A link is followed only if it is root's: whoever made it would otherwise choose the user. */
static bool find_foreign_owner(const char *series, struct stat *owner)
{
    return geteuid() == 0 && lstat(series, owner) == 0 &&
           (owner->st_uid != 0 || is_root_in_foreign_folder(series, owner));
}

/* True if the effective user cannot get into `dir`. If `dir` is theirs, its own mode does not
 * count, since they can change it. */
static bool is_out_of_reach(const char *dir)
{
    char inside[PATH_MAX];
    struct stat status;
    if (lstat(dir, &status) != 0) {
        return errno == EACCES;
    }
    (void)snprintf(inside, sizeof(inside), "%s/.", dir);
    return status.st_uid != geteuid() && stat(inside, &status) != 0 && errno == EACCES;
}

/* Returns false with errno. */
static bool change_ids(const char *dir, const struct stat *owner)
{
    const gid_t own_group = getegid();
    if (setgroups(0, NULL) != 0 || setegid(owner->st_gid) != 0 || seteuid(owner->st_uid) != 0) {
        return false;
    }
    const bool stays_root = is_out_of_reach(dir);
    if (seteuid(0) != 0 || setegid(own_group) != 0) {
        return false;
    }
    return stays_root || (setgid(owner->st_gid) == 0 && setuid(owner->st_uid) == 0);
}

int node_user_become(const char *dir, const char *cluster_id)
{
    char series[PATH_MAX];
    struct stat owner;
    (void)snprintf(series, sizeof(series), "%s/%s", dir, cluster_id);
    if (find_foreign_owner(series, &owner) && !change_ids(dir, &owner)) {
        complain("cannot become the owner of %s: %s; run this as that user", series,
                 strerror(errno));
        return EXIT_REFUSED;
    }
    return 0;
}

void node_user_give_to_caller(int fd, const char *folder)
{
    const char *caller = getenv("SUDO_UID");
    struct stat status;
    if (caller == NULL || !is_root_in_foreign_folder(folder, &status)) {
        return;
    }
    char owner[sizeof("4294967295")];
    (void)snprintf(owner, sizeof(owner), "%u", (unsigned)status.st_uid);
    if (strcmp(owner, caller) == 0 && fchown(fd, status.st_uid, (gid_t)-1) != 0) {
        complain("the file will belong to root: %s", strerror(errno));
    }
}
