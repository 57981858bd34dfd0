/* The metrics of the leader's jobs, for frontends. */
#include "dispatch/frontend.h"
#include "dispatch/handler.h"
#include "driver/jobs/job_runner.h"

static_assert(DISPATCH_JOBS_MAX >= JOBS_MAX, "every job has metrics");

size_t dispatch_get_job_metrics(struct dispatch *dispatch,
                                struct dispatch_job_metrics out[DISPATCH_JOBS_MAX])
{
    struct job_report reports[JOBS_MAX];
    size_t count = job_runner_report(dispatch->options.jobs, reports);
    for (size_t i = 0; i < count; i++) {
        out[i] = (struct dispatch_job_metrics){.name = reports[i].name,
                                               .failures = reports[i].failures,
                                               .success_s = (uint64_t)reports[i].success_ms / 1000};
    }
    return count;
}
