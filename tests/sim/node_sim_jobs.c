/* Chooses the leader's jobs, requests those that run only on request, and waits for all to idle. */
#include "base/check.h"
#include "chat/scheduled/scheduled.h"
#include "node_sim.h"
#include "services/job_list.h"

/* Everybody's roles allow sending everywhere. */
static int find_claims(void *context, const struct scheduled *scheduled,
                       struct scheduled_claims *out)
{
    *out = (struct scheduled_claims){.on_channel = REACH_PRIVATE};
    return 0;
}

/* Only a team has a model for the commands of every job. */
struct job_runner *sim_jobs_create_runner(const struct sim *sim)
{
    static const struct leader_job *const *const with_retention[] = {channels_jobs, files_jobs,
                                                                     messages_jobs, NULL};
    static const struct leader_job *const *const without_retention[] = {files_jobs, NULL};
    const struct leader_job *const *const *features = sim->levels.has_team    ? feature_jobs
                                                      : sim->levels.has_lives ? with_retention
                                                                              : without_retention;
    struct job_runner *runner = NULL;
    CHECK(job_runner_create(features, &runner) == 0);
    job_runner_configure(
        runner, (struct job_settings){.max_clock_offset_ms = 2000, .find_claims = find_claims});
    return runner;
}

static void run_request(struct sim *sim, struct sim_event *event)
{
    if (sim->is_healing) {
        return;
    }
    struct job_runner *runner = sim_any_node(sim)->job_runner;
    struct job_report reports[JOBS_MAX];
    const size_t count = job_runner_report(runner, reports);
    for (size_t i = 0; i < count; i++) {
        if (reports[i].job->idle_ms == 0) {
            job_runner_request(runner, reports[i].job);
        }
    }
    sim_requeue(sim, event, sim_between(sim, 1 * MS, 1000 * MS));
    event->is_kept = true;
}

void sim_jobs_start(struct sim *sim)
{
    if (sim->levels.has_team) {
        (void)sim_after(sim, 500 * MS, NULL, sizeof(struct sim_event), run_request);
    }
}

const char *sim_jobs_open(const struct sim *sim)
{
    bool is_idle = !sim->levels.has_team;
    for (int i = 0; i < sim->levels.node_count && !is_idle; i++) {
        const struct sim_node *node = &sim->nodes[i];
        is_idle = node->is_up && job_runner_is_idle(node->job_runner, node->node, node->boot.chat);
    }
    return is_idle ? NULL : "the leader's jobs are not idle";
}
