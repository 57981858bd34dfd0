/* Gives each job its steps while this node leads, and proposes their commands. */
#include "driver/jobs/job_runner.h"

#include "base/check.h"
#include "base/container.h"
#include "base/errors.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define POLL_MS 10u /* for the end of a command, if the job has no busy_ms */

/* What a job has learnt in one term. */
struct progress {
    raft_term term; /* 0: this node does not lead */
    bool is_in_round;
    bool has_more; /* as the last step has set them */
    bool is_partial;
    bool has_failed; /* in this round */
    unsigned failed_rounds;
    /* A scan consists of the rounds that together look at the whole state. */
    bool is_in_scan;
    raft_index scan_index; /* applied when it began; 0: it has met work or an error */
    raft_index idle_index; /* scan_index of the last complete scan */
};

struct slot {
    const struct leader_job *job;
    struct job_health *health;
    void *state;
    struct progress progress;
    uint64_t next_ns;
    atomic_bool is_requested;
    struct node_request request;
    struct buf command;
    bool has_proposed; /* and has not looked at the result yet */
    atomic_bool is_in_flight;
    _Atomic raft_index command_index;
};

struct job_runner {
    struct job_settings settings;
    size_t slot_count;
    struct slot slots[JOBS_MAX];
    struct job_health healths[JOBS_MAX]; /* those of the slots first */
    pthread_mutex_t lock;                /* guards the rest */
    size_t health_count;
    void (*wake)(void *context);
    void *wake_context;
};

static raft_term term_as_leader(const struct node_status *status)
{
    return status->raft.role == RAFT_LEADER ? status->raft.term : 0;
}

static bool is_needed(const struct leader_job *job, struct chat *chat)
{
    return job->is_needed == NULL || job->is_needed(chat);
}

/* ---- rounds ---- */

static void rest(struct slot *slot, uint64_t now_ns)
{
    unsigned doublings = slot->progress.failed_rounds > 0 ? slot->progress.failed_rounds - 1 : 0;
    uint64_t rest_ms = (uint64_t)slot->job->idle_ms << doublings;
    if (rest_ms > JOB_BACKOFF_MS_MAX) {
        rest_ms = slot->job->idle_ms > JOB_BACKOFF_MS_MAX ? slot->job->idle_ms : JOB_BACKOFF_MS_MAX;
    }
    slot->next_ns = rest_ms != 0 ? now_ns + rest_ms * NS_PER_MS : UINT64_MAX;
}

static void reset(struct slot *slot, raft_term term)
{
    slot->progress = (struct progress){.term = term};
    if (slot->state != NULL) {
        memset(slot->state, 0, slot->job->state_size);
    }
}

static void end_round(struct slot *slot, const struct job_step *step)
{
    struct progress *progress = &slot->progress;
    if (!progress->has_failed) {
        progress->failed_rounds = 0;
        job_note_success(slot->health, step->node->log_time_ms);
    } else if (progress->failed_rounds <= JOB_BACKOFF_DOUBLINGS_MAX) {
        progress->failed_rounds++;
    }
    if (!progress->is_partial) {
        progress->idle_index = progress->scan_index;
        progress->is_in_scan = false;
    }
    progress->is_in_round = progress->has_failed = false;
    rest(slot, step->now_ns);
}

static void note_failure(struct slot *slot, struct job_failure failure, uint64_t now_ns)
{
    slot->progress.has_failed = true;
    slot->progress.scan_index = slot->progress.idle_index = 0;
    job_note_failure(slot->health, failure, now_ns);
}

/* ---- commands ---- */

static void fail_command(struct slot *slot, struct job_failure failure, const struct job_step *step)
{
    note_failure(slot, failure, step->now_ns);
    if (slot->job->command_failed != NULL) {
        slot->job->command_failed(slot->state, &failure, step->now_ns);
    }
    end_round(slot, step);
}

static struct job_failure failure_of_command(const struct slot *slot)
{
    if (slot->job->is_refusal_expected && slot->request.outcome == NODE_OK) {
        return (struct job_failure){0};
    }
    return job_failure_of_request(&slot->request);
}

static void command_done(struct node_request *request)
{
    struct slot *slot = CONTAINER_OF(request, struct slot, request);
    if (failure_of_command(slot).reason == NULL) {
        atomic_store(&slot->command_index, request->index);
    }
    atomic_store(&slot->is_in_flight, false);
}

static void await_command(struct slot *slot, uint64_t now_ns)
{
    slot->next_ns = now_ns + (slot->job->busy_ms != 0 ? slot->job->busy_ms : POLL_MS) * NS_PER_MS;
}

static int propose(struct slot *slot, struct node *node)
{
    if (buf_failed(&slot->command)) {
        return ERR_NOMEM;
    }
    slot->request = (struct node_request){
        .kind = NODE_REQUEST_COMMAND,
        .deadline_ns = UINT64_MAX,
        .command = slot->command.data,
        .command_size = (uint32_t)slot->command.size,
        .charge = NODE_CHARGE_OF_JOB,
        .done = command_done,
    };
    atomic_store(&slot->is_in_flight, true);
    int rc = node_submit(node, &slot->request);
    if (rc != 0) {
        atomic_store(&slot->is_in_flight, false);
    }
    slot->has_proposed = rc == 0;
    return rc;
}

static void take_result(struct slot *slot, const struct job_step *step)
{
    const struct job_failure failure = failure_of_command(slot);
    if (job_was_interrupted(&slot->request)) {
        reset(slot, slot->progress.term);
        rest(slot, step->now_ns);
    } else if (failure.reason != NULL) {
        fail_command(slot, failure, step);
    } else if (!slot->progress.has_more) {
        end_round(slot, step);
    }
}

/* ---- steps ---- */

static void take_step(struct slot *slot, struct node *node, struct job_step *step)
{
    struct progress *progress = &slot->progress;
    if (!progress->is_in_scan) {
        progress->scan_index = chat_applied(step->chat);
    }
    progress->is_in_scan = progress->is_in_round = true;
    buf_reset(&slot->command);
    int rc = slot->job->step(step);
    progress->has_more = step->has_more;
    progress->is_partial = step->is_partial;
    if (rc != 0) {
        note_failure(slot, job_failure_of_error(rc), step->now_ns);
    }
    if (slot->command.size > 0 || buf_failed(&slot->command)) {
        progress->scan_index = progress->idle_index = 0;
        rc = propose(slot, node);
        if (rc != 0) {
            fail_command(slot, job_failure_of_error(rc), step);
        } else {
            await_command(slot, step->now_ns);
        }
    } else if (step->has_more) {
        slot->next_ns = step->now_ns + slot->job->busy_ms * NS_PER_MS;
    } else {
        end_round(slot, step);
    }
}

static void advance(struct slot *slot, const struct job_settings *settings, struct node *node,
                    struct chat *chat, uint64_t now_ns)
{
    if (atomic_load(&slot->is_in_flight)) {
        await_command(slot, now_ns);
        return;
    }
    struct node_status status;
    node_get_status(node, &status);
    struct job_step step = {.chat = chat,
                            .node = &status,
                            .settings = settings,
                            .state = slot->state,
                            .now_ns = now_ns,
                            .command = &slot->command};
    /* Between two terms of this node, another leader may have continued the job. */
    if (term_as_leader(&status) != slot->progress.term) {
        reset(slot, term_as_leader(&status));
    } else if (slot->has_proposed) {
        take_result(slot, &step);
    }
    slot->has_proposed = false;

    bool is_requested = !slot->progress.is_in_round && atomic_exchange(&slot->is_requested, false);
    bool is_due = slot->job->idle_ms != 0 && now_ns >= slot->next_ns;
    if (slot->progress.term != 0 && (slot->progress.is_in_round || is_requested || is_due)) {
        take_step(slot, node, &step);
    } else if (now_ns >= slot->next_ns) {
        rest(slot, now_ns);
    }
}

static bool has_request(const struct slot *slot)
{
    return !slot->progress.is_in_round && atomic_load(&slot->is_requested);
}

uint64_t job_runner_step(struct job_runner *runner, struct node *node, struct chat *chat,
                         uint64_t now_ns)
{
    uint64_t next_ns = UINT64_MAX;
    for (size_t i = 0; i < runner->slot_count; i++) {
        struct slot *slot = &runner->slots[i];
        if (!is_needed(slot->job, chat)) {
            continue;
        }
        if (now_ns >= slot->next_ns || has_request(slot)) {
            advance(slot, &runner->settings, node, chat, now_ns);
        }
        uint64_t due_ns = has_request(slot) ? now_ns : slot->next_ns;
        next_ns = due_ns < next_ns ? due_ns : next_ns;
    }
    return next_ns;
}

bool job_runner_is_idle(const struct job_runner *runner, const struct node *node, struct chat *chat)
{
    struct node_status status;
    node_get_status(node, &status);
    bool is_idle = term_as_leader(&status) != 0;
    for (size_t i = 0; is_idle && i < runner->slot_count; i++) {
        const struct slot *slot = &runner->slots[i];
        const struct progress *progress = &slot->progress;
        if (!is_needed(slot->job, chat)) {
            continue;
        }
        if (slot->job->idle_ms == 0) {
            is_idle = !progress->is_in_round && !atomic_load(&slot->is_requested);
        } else {
            is_idle = progress->idle_index != 0 && progress->idle_index == chat_applied(chat);
        }
    }
    return is_idle;
}

/* ---- other threads ---- */

void job_runner_set_wake(struct job_runner *runner, void (*wake)(void *context), void *context)
{
    pthread_mutex_lock(&runner->lock);
    runner->wake = wake;
    runner->wake_context = context;
    pthread_mutex_unlock(&runner->lock);
}

void job_runner_request(struct job_runner *runner, const struct leader_job *job)
{
    size_t i = 0;
    while (i < runner->slot_count && runner->slots[i].job != job) {
        i++;
    }
    CHECK(i < runner->slot_count);
    atomic_store(&runner->slots[i].is_requested, true);
    pthread_mutex_lock(&runner->lock);
    if (runner->wake != NULL) {
        runner->wake(runner->wake_context);
    }
    pthread_mutex_unlock(&runner->lock);
}

struct job_health *job_runner_add_health(struct job_runner *runner, const char *name)
{
    if (runner == NULL) {
        return NULL;
    }
    pthread_mutex_lock(&runner->lock);
    CHECK(runner->health_count < JOBS_MAX);
    struct job_health *health = &runner->healths[runner->health_count++];
    health->name = name;
    pthread_mutex_unlock(&runner->lock);
    return health;
}

size_t job_runner_report(struct job_runner *runner, struct job_report out[JOBS_MAX])
{
    if (runner == NULL) {
        return 0;
    }
    pthread_mutex_lock(&runner->lock);
    size_t count = runner->health_count;
    pthread_mutex_unlock(&runner->lock);
    for (size_t i = 0; i < count; i++) {
        out[i] = (struct job_report){
            .name = runner->healths[i].name,
            .job = runner->slots[i].job,
            .failures = atomic_load(&runner->healths[i].failures),
            .success_ms = atomic_load(&runner->healths[i].success_ms),
            .command_index = atomic_load(&runner->slots[i].command_index),
        };
    }
    return count;
}

/* ---- life ---- */

static int add_job(struct job_runner *runner, const struct leader_job *job)
{
    struct job_health *health = job_runner_add_health(runner, job->name);
    struct slot *slot = &runner->slots[runner->slot_count++];
    slot->job = job;
    slot->health = health;
    if (job->state_size == 0) {
        return 0;
    }
    slot->state = calloc(1, job->state_size);
    return slot->state != NULL ? 0 : ERR_NOMEM;
}

int job_runner_create(const struct leader_job *const *const *features, struct job_runner **out)
{
    struct job_runner *runner = calloc(1, sizeof(*runner));
    if (runner == NULL) {
        return ERR_NOMEM;
    }
    pthread_mutex_init(&runner->lock, NULL);
    int rc = 0;
    for (size_t i = 0; rc == 0 && features[i] != NULL; i++) {
        for (size_t k = 0; rc == 0 && features[i][k] != NULL; k++) {
            rc = add_job(runner, features[i][k]);
        }
    }
    if (rc != 0) {
        job_runner_destroy(runner);
        return rc;
    }
    *out = runner;
    return 0;
}

void job_runner_configure(struct job_runner *runner, struct job_settings settings)
{
    runner->settings = settings;
}

void job_runner_destroy(struct job_runner *runner)
{
    if (runner == NULL) {
        return;
    }
    for (size_t i = 0; i < runner->slot_count; i++) {
        free(runner->slots[i].state);
        buf_finish(&runner->slots[i].command);
    }
    pthread_mutex_destroy(&runner->lock);
    free(runner);
}
