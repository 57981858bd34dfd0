/* An open destination with one series selected, for the subcommands that take -config. */
#ifndef RAFTOGRAM_CTL_SERIES_SESSION_H
#define RAFTOGRAM_CTL_SERIES_SESSION_H

#include "backups/backups.h"
#include "base/progress.h"
#include "cli/arguments.h"

struct series_session {
    const struct arguments *arguments;
    const char *what; /* for the progress bar */
    struct progress progress;
    struct config *config;
    struct backups *backups;
    bool has_cluster;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    size_t cluster_count; /* in the destination */
    struct backups_entry *entries;
    size_t count;
};

/* These four return 0 or an exit code. */
int series_run(const struct arguments *arguments, const char *what,
               int (*run)(struct series_session *session));
int series_refuse(struct series_session *session, int rc);
int series_refuse_empty(const struct series_session *session);
int series_prepare_writing(const struct series_session *session);
bool series_is_dir_relative(const struct series_session *session);

#endif
