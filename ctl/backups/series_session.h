/* An open destination with one series selected, for the subcommands that take -config. */
#ifndef RAFTOGRAM_CTL_SERIES_SESSION_H
#define RAFTOGRAM_CTL_SERIES_SESSION_H

#include "backups/backups.h"
#include "base/progress.h"
#include "cli/arguments.h"

struct series_info {
    struct backups_series series;
    char id[CLUSTER_ID_HEX_BYTES + 1];
    size_t backup_count;
    int64_t oldest_ms; /* these two: in the order of the backups */
    int64_t newest_ms;
    int64_t intact_ms; /* of the newest intact backup whose date is not in the future; 0: none */
    bool is_encrypted;
    bool has_other_key; /* than the configuration; having none counts as one */
    bool is_candidate;  /* it has a backup that the command may mean */
};

struct series_session {
    const struct arguments *arguments;
    const char *what; /* for the progress bar */
    struct progress progress;
    struct config *config;
    struct backups *backups;
    bool has_cluster;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    struct series_info *all; /* in the destination */
    size_t all_count;
    const struct series_info *chosen;
    struct backups_entry *entries;
    size_t count;
};

/* These four return 0 or an exit code. */
[[nodiscard]] int series_run(const struct arguments *arguments, const char *what,
                             int (*run)(struct series_session *session));
[[nodiscard]] int series_refuse(struct series_session *session, int rc);
[[nodiscard]] int series_refuse_empty(const struct series_session *session);
[[nodiscard]] int series_prepare_writing(const struct series_session *session);
/* Of several histories, takes the head with the most messages, then the longest log. `count` is not
 * 0. */
const struct backups_entry *series_latest(const struct backups_entry *entries, size_t count);
/* Says on stderr why `latest` may not be the backup that is wanted. */
void series_explain_latest(const struct series_session *session,
                           const struct backups_entry *latest);
/* True for the series that one cluster has had with different keys. */
bool series_share_cluster(const struct series_info *a, const struct series_info *b);
bool series_is_dir_relative(const struct series_session *session);

#endif
