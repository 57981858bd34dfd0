/* The thread's access to the destination: it opens it, polls its notes, and publishes on the board
 * what it finds. Polls go on during a run, from the callbacks of the work. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_KEEPER_H
#define RAFTOGRAM_SERVICES_BACKUPS_KEEPER_H

#include "services/backups/inventory.h"
#include "services/backups/lease.h"
#include "services/backups/ownership.h"
#include "services/backups/polls.h"

struct keeper {
    struct board *board;
    struct backups *notes; /* NULL until the first poll */
    uint64_t secrets_stamp;
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    struct backups_series series; /* set with `notes` */
    bool has_new_key;             /* no poll succeeds until it is initialized again */
    struct backup_memory memory;
    struct ownership ownership;
    struct lease lease;
    struct polls polls;
    struct backups_outline *outline;
    unsigned overtaken_count; /* runs in a row that have met another process, or seemed to */
    bool is_short_of_space;   /* keeper_reserve() has refused */
    /* Empty if all is well. A good poll clears the first, any node's backup the second, and any
     * node's verification the third. */
    char poll_error[BACKUPS_PROBLEM_BYTES];
    char run_error[BACKUPS_PROBLEM_BYTES];
    char verify_error[BACKUPS_PROBLEM_BYTES];
    uint64_t logged_ns;
    struct inventory inventory;
    uint64_t listed_ns; /* 0: the inventory is out of date */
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
/* True if somebody has asked for the status since the last poll, and another is affordable. */
bool keeper_is_watched(const struct keeper *keeper);
/* After a good poll: updates the inventory, at once or if it is time for that. */
void keeper_list(struct keeper *keeper, bool is_urgent);
/* After a success: lets keeper_list() tell its loss from a change of the disk. */
void keeper_note_last(struct keeper *keeper);
/* True if the last success is lost, or other backups may be repairable. */
bool keeper_needs_repair(const struct keeper *keeper);
/* These three do nothing for a folder. False: another node has the lease, or `poll_error` is set.
 */
bool keeper_acquire(struct keeper *keeper);
/* Makes the lease last for `extra_ms` without a poll. False: `poll_error` is set. */
bool keeper_extend(struct keeper *keeper, uint64_t extra_ms);
void keeper_release(struct keeper *keeper);

/* Refuses with ERR_NO_SPACE what would not leave enough of the data_dir's volume. */
[[nodiscard]] int keeper_reserve(struct keeper *keeper, uint64_t bytes);
/* Sets one of the keeper's errors, and counts and logs the failure. */
void keeper_fail(struct keeper *keeper, char out[BACKUPS_PROBLEM_BYTES], const char *cause);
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
