/* The list of the service's jobs. */
#include "services/cluster/cluster_jobs.h"

#include "services/job_list.h"

const struct leader_job *const cluster_jobs[] = {&verify_job, NULL};
