/* Disables guests at their end dates, and has the private channels of new and former guests marked
 * (chat/guests/guest.h). */
#include "base/errors.h"
#include "chat/attention/upkeep.h"
#include "chat/guests/guest.h"
#include "services/job_list.h"

static bool is_needed(struct chat *chat)
{
    return chat_has_upkeep(chat);
}

static int take_step(struct job_step *step)
{
    int rc = guest_find_step(step->chat, (uint64_t)step->node->log_time_ms, step->command);
    step->has_more = rc == 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static const struct leader_job guest_job = {
    .name = "guests",
    .idle_ms = 1000,
    .busy_ms = 20,
    .is_needed = is_needed,
    .step = take_step,
};

const struct leader_job *const guests_jobs[] = {&guest_job, NULL};
