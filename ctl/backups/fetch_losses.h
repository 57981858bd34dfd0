/* backup fetch -skip-damaged: what it needs of the configuration, and its report. */
#ifndef RAFTOGRAM_CTL_FETCH_LOSSES_H
#define RAFTOGRAM_CTL_FETCH_LOSSES_H

#include "backups/series_session.h"

/* Zeroed memory is empty. */
struct fetch_losses {
    struct buf lines; /* fit for a terminal */
    struct buf json;  /* the member "lost" of an object */
};

/* As backups_fetch_readable(). Replaces `losses`. */
int fetch_losses_collect(struct fetch_losses *losses, const struct series_session *session,
                         const char *id, int fd, const char *scratch_dir);
/* Prints them on stderr, once the file is written. Returns the exit code. */
int fetch_losses_print(struct fetch_losses *losses);
void fetch_losses_finish(struct fetch_losses *losses);

#endif
