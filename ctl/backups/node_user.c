/* Changes this process's ids, and the owner of what it writes. */
#include "backups/node_user.h"

#include "cli/complain.h"

#include <errno.h>
#include <grp.h>
#include <stdbool.h>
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

int node_user_become(const char *folder)
{
    struct stat status;
    if (is_root_in_foreign_folder(folder, &status) &&
        (setgid(status.st_gid) != 0 || setuid(status.st_uid) != 0)) {
        complain("cannot become the owner of %s: %s; run this as that user", folder,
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
