/* The features that have jobs (driver/jobs/leader_job.h). The simulator compiles job_list.c and
 * every *_job.c and *_jobs.c of the services, so these must not need dispatch. */
#ifndef RAFTOGRAM_SERVICES_JOB_LIST_H
#define RAFTOGRAM_SERVICES_JOB_LIST_H

#include "driver/jobs/leader_job.h"

/* Each ends with NULL. */
extern const struct leader_job *const attention_jobs[];
extern const struct leader_job *const calls_jobs[];
extern const struct leader_job *const channels_jobs[];
extern const struct leader_job *const cluster_jobs[];
extern const struct leader_job *const files_jobs[];
extern const struct leader_job *const make_private_jobs[];
extern const struct leader_job *const groups_jobs[];
extern const struct leader_job *const guests_jobs[];
extern const struct leader_job *const holds_jobs[];
extern const struct leader_job *const hooks_jobs[];
extern const struct leader_job *const messages_jobs[];
extern const struct leader_job *const people_jobs[];
extern const struct leader_job *const scheduled_jobs[];
extern const struct leader_job *const slack_jobs[];
extern const struct leader_job *const streams_jobs[];
extern const struct leader_job *const trash_jobs[];
extern const struct leader_job *const views_jobs[];

/* All of these, for job_runner_create(). */
extern const struct leader_job *const *const feature_jobs[];

#endif
