/* Erases expired modals and their values, and the views of erased apps. */
#include "chat/accounts/account_queries.h"
#include "chat/views/stale_views.h"
#include "services/job_list.h"

#ifndef VIEW_SWEEP_INTERVAL_MS
#define VIEW_SWEEP_INTERVAL_MS 5000
#endif

static bool is_needed(struct chat *chat)
{
    return chat_has_accounts(chat);
}

static int take_step(struct job_step *step)
{
    return views_find_stale(step->chat, (uint64_t)step->node->log_time_ms, step->state,
                            step->command, &step->has_more);
}

static const struct leader_job sweep_job = {
    .name = "erase_views",
    .idle_ms = VIEW_SWEEP_INTERVAL_MS,
    .busy_ms = 4,
    .state_size = sizeof(struct view_scan),
    .is_needed = is_needed,
    .step = take_step,
};

const struct leader_job *const views_jobs[] = {&sweep_job, NULL};
