/* Only a fenced store keeps client ids in tables, and only format 11 indexes follows. So a cluster
 * that was bootstrapped with that format as its newest begins to use it as soon as it needs either.
 * One with a later format starts finalized (driver/requests/first_use.h). */
#include "chat/attention/followed.h"
#include "chat/cluster/finalize.h"
#include "services/cluster/cluster_jobs.h"

#ifndef FENCE_MESSAGES
#define FENCE_MESSAGES 4096 /* applied since the start: from then on the faster layout matters */
#endif

static bool is_needed(struct chat *chat)
{
    struct chat_stats stats;
    chat_get_stats(chat, &stats);
    return stats.messages_applied >= FENCE_MESSAGES || chat_has_seen_follow(chat);
}

static int fence(struct job_step *step)
{
    const bool has_tables = step->node->used_format >= COMMAND_SENDER_FORMAT;
    if (step->node->may_fence && (!has_tables || chat_has_seen_follow(step->chat))) {
        finalize_encode_command(COMMAND_FINALIZE_FORMAT, step->command);
    }
    return 0;
}

const struct leader_job fence_job = {
    .name = "fence",
    .idle_ms = 1000,
    .is_needed = is_needed,
    .step = fence,
};
