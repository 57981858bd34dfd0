/* The service `backups`: backups on a schedule, into the destination of backups/backups.h.
 *
 * It has no replicated state, so it works at every command format, and a backup is itself no change
 * to back up. Nodes coordinate through notes in the destination (notes.h). */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_H
#define RAFTOGRAM_SERVICES_BACKUPS_H

#include "raftogram/v1/cluster.pb-c.h"

#include <stdint.h>

#define BACKUPS_PROBLEM_BYTES 1024
#define BACKUPS_HISTORIES_MAX 8 /* that Status shows */
/* In the data_dir: the id, in hex, of the series that a restore or a new key has left behind. */
#define BACKUPS_FORMER_NAME "backups.former"

struct config_backups;
struct dispatch;

extern const struct service backups_service;

struct backups_schedule_options {
    const struct config_backups *config; /* these three must outlive dispatch */
    const char *node_id;
    const char *fstab; /* its path */
    /* How much of the data_dir's volume a backup may still take. Any thread. */
    uint64_t (*spare_bytes)(void *context);
    void *context;
};

/* Starts the thread `backups` if there is a destination, without touching that. Call it after
 * dispatch_attach() and before the first request. Errors: ERR_NOMEM. */
[[nodiscard]] int backups_start_schedule(struct dispatch *dispatch,
                                         const struct backups_schedule_options *options);
/* Returns false if the thread hangs in the destination. Dispatch must then not be destroyed. */
bool backups_stop_schedule(struct dispatch *dispatch);
/* Logs a destination that hangs, which the thread `backups` cannot. Call it regularly, always from
 * the same thread. */
void backups_log_silence(struct dispatch *dispatch);

struct backups_report {
    Raftogram__V1__BackupsStatus message;
    char backup_id[32];
    char series[40];
    char error[BACKUPS_PROBLEM_BYTES];
    uint64_t history_count;
    Raftogram__V1__BackupHistory *history_list[BACKUPS_HISTORIES_MAX];
    struct backups_report_history {
        Raftogram__V1__BackupHistory message;
        char backup_id[32];
        char host[72];
    } histories[BACKUPS_HISTORIES_MAX];
};
/* Returns the message in `out`, or NULL without a destination. Never waits for the destination.
 * `is_watched`: somebody has asked, so the next report should be fresh. */
Raftogram__V1__BackupsStatus *backups_fill_report(struct dispatch *dispatch, bool is_watched,
                                                  struct backups_report *out);

/* Returns the longest that backups.keep keeps a backup while new ones are stored on schedule, or 0
 * without a destination. */
uint64_t backups_kept_ms(struct dispatch *dispatch);

/* True while a backup has a copy of rows of the store. */
bool backups_has_copy(struct dispatch *dispatch);
/* For an erasure: makes such a backup begin again, and waits until its copy is gone. If the
 * destination hangs, the copy, which has no name, may stay open. */
void backups_drop_copy(struct dispatch *dispatch);

#endif
