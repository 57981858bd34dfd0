/* The jobs of the service `cluster`. */
#ifndef RAFTOGRAM_SERVICES_CLUSTER_JOBS_H
#define RAFTOGRAM_SERVICES_CLUSTER_JOBS_H

#include "driver/jobs/leader_job.h"

/* On request, appends the entry at whose index all nodes report their hash (verify.c). */
extern const struct leader_job verify_job;

#endif
