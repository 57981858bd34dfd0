/* The thread's access to the destination: it opens it, polls its notes, and publishes on the board
 * what it finds. Polls go on during a run, from the callbacks of the work. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_KEEPER_H
#define RAFTOGRAM_SERVICES_BACKUPS_KEEPER_H

#include "services/backups/lease.h"
#include "services/backups/ownership.h"

struct keeper {
    struct board *board;
    struct backups *notes; /* NULL until the first poll */
    uint64_t secrets_stamp;
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    struct backup_memory memory;
    struct ownership ownership;
    struct lease lease;
    uint64_t poll_ns; /* between two polls */
    uint64_t polled_ns;
    unsigned overtaken_count; /* runs in a row that have met another process, or seemed to */
    bool is_short_of_space;   /* keeper_reserve() has refused */
    /* Empty if all is well. A good poll clears the first, and any node's success the second. */
    char poll_error[BACKUPS_PROBLEM_BYTES];
    char run_error[BACKUPS_PROBLEM_BYTES];
    uint64_t logged_ns;
    /* The last success, if the catalog marks it as damaged, and what the board shows instead. */
    char damaged_id[BACKUPS_ID_BYTES];
    struct backup_success intact;
    uint64_t listed_ns;
};

void keeper_init(struct keeper *keeper, struct board *board, const uint8_t *cluster_id);
void keeper_finish(struct keeper *keeper);
/* Identifies the series in the file `backups.state`. */
uint64_t keeper_series_of(const struct board *board, const uint8_t *cluster_id);

/* Checks the ownership, reads the lease, and renews it if it is held. With `takes_ownership`, takes
 * that first. False: `poll_error` says why not. */
bool keeper_poll(struct keeper *keeper, bool takes_ownership);
/* True if it is time for that. */
bool keeper_is_poll_due(const struct keeper *keeper);
/* After a good poll: finds out, now and then, whether a verification has marked the last backup.
 * `is_watched`: somebody has asked for the status. */
void keeper_look_for_damage(struct keeper *keeper, bool is_watched);
/* These three do nothing for a folder. False: another node has the lease, or `poll_error` is set.
 */
bool keeper_acquire(struct keeper *keeper);
/* Makes the lease last for `extra_ms` without a poll. False: `poll_error` is set. */
bool keeper_extend(struct keeper *keeper, uint64_t extra_ms);
void keeper_release(struct keeper *keeper, const struct backup_success *success);

/* Refuses with ERR_NO_SPACE what would not leave enough of the data_dir's volume. */
int keeper_reserve(struct keeper *keeper, uint64_t bytes);
/* Sets `run_error`, and counts and logs the failure. */
void keeper_fail_run(struct keeper *keeper, const char *cause);
/* A run has failed with `poll_error`. That then stays as `run_error`, since the next poll only
 * reads, and so succeeds also with a destination that is full. */
void keeper_keep_error(struct keeper *keeper);
/* Says whether the thread now waits for the destination. */
void keeper_set_waiting(struct keeper *keeper, bool is_waiting);
/* Copies the last success and the errors to the board. */
void keeper_publish(struct keeper *keeper);
/* Sleeps, but not beyond the beginning of a shutdown. */
void keeper_rest(struct keeper *keeper, uint64_t ns);

#endif
