/* Adds the members of groups to their channels, and removes those who have left. */
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/groups/group_queries.h"
#include "services/job_list.h"

static int take_step(struct job_step *step)
{
    const int rc = chat_find_group_step(step->chat, step->command);
    step->has_more = rc == 0;
    if (rc != 0) {
        buf_reset(step->command);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static bool is_needed(struct chat *chat)
{
    return chat_has_accounts(chat);
}

static const struct leader_job groups_job = {
    .name = "group_channels",
    .idle_ms = 500,
    .busy_ms = 4,
    .is_needed = is_needed,
    .step = take_step,
};

const struct leader_job *const groups_jobs[] = {&groups_job, NULL};
