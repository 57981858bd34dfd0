/* Removes what was kept of removed reactions, and of changes of members, for Slack bots. */
#include "chat/accounts/account_queries.h"
#include "chat/slack/stale_reactions.h"
#include "services/job_list.h"

#ifndef SLACK_FORGET_INTERVAL_MS
#define SLACK_FORGET_INTERVAL_MS 30000
#endif

static bool is_needed(struct chat *chat)
{
    return chat_has_accounts(chat);
}

static int take_step(struct job_step *step)
{
    struct record_key *after = step->state;
    int rc =
        after->size == 0
            ? slack_find_stale_changes(step->chat, (uint64_t)step->node->log_time_ms, step->command)
            : 0;
    if (rc != 0 || step->command->size > 0) {
        step->has_more = rc == 0;
        return rc;
    }
    rc = slack_find_stale_reactions(step->chat, (uint64_t)step->node->log_time_ms, after,
                                    step->command);
    step->has_more = after->size > 0;
    return rc;
}

static const struct leader_job reactions_job = {
    .name = "forget_reactions",
    .idle_ms = SLACK_FORGET_INTERVAL_MS,
    .busy_ms = 4,
    .state_size = sizeof(struct record_key),
    .is_needed = is_needed,
    .step = take_step,
};

const struct leader_job *const slack_jobs[] = {&reactions_job, NULL};
