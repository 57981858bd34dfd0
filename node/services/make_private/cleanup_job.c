/* Has the cleanups after making channels private done (chat/make_private/move.h). Any member can
 * cause one, so the leader rests long after each command. */
#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "chat/make_private/move_queries.h"
#include "services/job_list.h"

static bool is_needed(struct chat *chat)
{
    return chat_has_conversations(chat);
}

static int take_step(struct job_step *step)
{
    int rc = chat_find_move_cleanup(step->chat, step->state, step->command);
    step->has_more = rc == 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static const struct leader_job cleanup_job = {
    .name = "clean_up_moves",
    .idle_ms = 1000,
    .busy_ms = 20,
    .state_size = sizeof(struct record_key),
    .is_needed = is_needed,
    .step = take_step,
};

const struct leader_job *const make_private_jobs[] = {&cleanup_job, NULL};
