/* Where large temporary files go. */
#ifndef RAFTOGRAM_CTL_TEMPORARY_H
#define RAFTOGRAM_CTL_TEMPORARY_H

#include <stdlib.h>
#include <unistd.h>

static inline const char *temporary_folder(void)
{
    const char *folder = getenv("TMPDIR");
    if (folder != NULL && folder[0] != '\0') {
        return folder;
    }
    /* /tmp is often in memory, which a running node needs. */
    return access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

#endif
