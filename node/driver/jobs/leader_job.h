/* A job is work that the leader does by itself: it reads the applied state, and proposes one small
 * command at a time. Apply decides about each command again, so a job may act on outdated state.
 *
 * The steps of a job form rounds. A round ends with a step that has no more to do, or with a
 * command that fails. The runner (job_runner.h) rests between two rounds, and longer after a failed
 * one. */
#ifndef RAFTOGRAM_DRIVER_LEADER_JOB_H
#define RAFTOGRAM_DRIVER_LEADER_JOB_H

#include "driver/jobs/job_health.h"
#include "driver/node.h"

struct call_participant;
struct channel_info;
struct scheduled;
struct scheduled_claims;

struct call_review {
    uint64_t life;
    const struct channel_info *channel;
    const struct call_participant *participant;
    uint64_t since_ns; /* silence before this time does not count */
    uint64_t now_ns;
};

/* What jobs need of the configuration, beside the node's status. */
struct job_settings {
    int64_t max_clock_offset_ms;
    /* Says what the current roles grant the author of a message. Errors: ERR_NOMEM. */
    int (*find_claims)(void *context, const struct scheduled *scheduled,
                       struct scheduled_claims *out);
    /* Decides about a participant of a call. NULL: all may stay. Errors: those of the store. */
    int (*review_participant)(void *context, const struct call_review *review, bool *may_stay);
    void *context;
};

struct job_step {
    /* In. */
    struct chat *chat;
    const struct node_status *node;
    const struct job_settings *settings;
    void *state; /* zeroed at the start of each term; owns no memory */
    uint64_t now_ns;
    /* Out. */
    struct buf *command; /* empty at first; it is applied before the next step */
    bool has_more;       /* the round goes on */
    /* Of a round's last step: only with later rounds will the job have looked at everything. */
    bool is_partial;
};

struct leader_job {
    const char *name; /* in the log and the metrics */
    uint32_t idle_ms; /* between two rounds; 0: a round begins only by job_runner_request() */
    uint32_t busy_ms; /* between two steps of a round */
    size_t state_size;
    bool is_refusal_expected; /* the command only marks the log, and apply refuses it */
    /* Optional. While it is false, the job is idle and causes no wake-ups. It must be cheap. */
    bool (*is_needed)(struct chat *chat);
    /* Does a bounded amount of work. Returns 0 or an ERR_*, which counts as a failure. Its output
     * is used even then, so that an unreadable record need not hold up the others. */
    int (*step)(struct job_step *step);
    /* Optional. The last step's command was not applied, or refused. */
    void (*command_failed)(void *state, const struct job_failure *failure, uint64_t now_ns);
};

#endif
