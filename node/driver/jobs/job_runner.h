/* Runs the leader's jobs (leader_job.h). It has no thread and reads no clock: one thread calls
 * job_runner_step() with the time, so the simulator runs the same code. */
#ifndef RAFTOGRAM_DRIVER_JOB_RUNNER_H
#define RAFTOGRAM_DRIVER_JOB_RUNNER_H

#include "driver/jobs/leader_job.h"

#define JOBS_MAX 32 /* with those that have a thread of their own */
/* The rest after a failed round doubles from idle_ms, up to this many times and this long. */
#define JOB_BACKOFF_DOUBLINGS_MAX 3u
#define JOB_BACKOFF_MS_MAX 5000u

struct job_runner;

/* `features` has an array of jobs for each feature. Both kinds of array end with NULL, and must
 * outlive the runner. Errors: ERR_NOMEM. */
[[nodiscard]] int job_runner_create(const struct leader_job *const *const *features,
                                    struct job_runner **out);
/* Before the first step, unless no job reads them. */
void job_runner_configure(struct job_runner *runner, struct job_settings settings);
/* The node's requests must have ended (node_fail_all()). Accepts NULL. */
void job_runner_destroy(struct job_runner *runner);

/* Takes the steps that are due. Returns when the next one is; UINT64_MAX: no job is needed now. */
uint64_t job_runner_step(struct job_runner *runner, struct node *node, struct chat *chat,
                         uint64_t now_ns);
/* True if this node leads, and every job has looked at all of the state that is applied now and
 * found nothing to do. Time may still bring new work. The thread of job_runner_step(). */
bool job_runner_is_idle(const struct job_runner *runner, const struct node *node,
                        struct chat *chat);

/* ---- any thread ---- */

/* `wake` asks for a call of job_runner_step(). With NULL, it is not called after this returns. */
void job_runner_set_wake(struct job_runner *runner, void (*wake)(void *context), void *context);
/* Begins a round of the job as soon as possible. Requests that wait are merged, and a node that
 * does not lead ignores them. */
void job_runner_request(struct job_runner *runner, const struct leader_job *job);
/* Adds the metrics of a job that waits for the network, and so has its own thread. The result lives
 * as long as the runner. Returns NULL for a NULL `runner`. */
struct job_health *job_runner_add_health(struct job_runner *runner, const char *name);

struct job_report {
    const char *name;
    const struct leader_job *job; /* NULL: it has its own thread */
    uint64_t failures;
    int64_t success_ms;       /* see job_health */
    raft_index command_index; /* of its last successful command in the runner; 0: none */
};

/* Returns how many it has filled in. Accepts NULL. */
size_t job_runner_report(struct job_runner *runner, struct job_report out[JOBS_MAX]);

#endif
