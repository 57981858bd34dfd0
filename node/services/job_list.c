/* The features that have jobs, in the order in which those take their steps. */
#include "services/job_list.h"

const struct leader_job *const *const feature_jobs[] = {
    cluster_jobs, channels_jobs,     files_jobs,    people_jobs,    attention_jobs, guests_jobs,
    trash_jobs,   make_private_jobs, slack_jobs,    scheduled_jobs, views_jobs,     streams_jobs,
    holds_jobs,   groups_jobs,       messages_jobs, hooks_jobs,     calls_jobs,     NULL,
};
