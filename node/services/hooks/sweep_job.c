/* Removes the positions that a removed global hook has left. Apply knows how far that has come. */
#include "base/errors.h"
#include "chat/hooks/global_hook.h"
#include "chat/hooks/hook_queries.h"
#include "chat/records/record_queries.h"
#include "services/job_list.h"

static bool is_needed(struct chat *chat)
{
    return chat_has_hooks(chat);
}

static int take_step(struct job_step *step)
{
    const int rc = chat_get_record(step->chat, RECORD_KEY(global_sweep_record), NULL);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    global_hook_append_command(&(struct global_hook_change){.operation = GLOBAL_HOOK_SWEEP},
                               (struct command){}, step->command);
    step->has_more = true;
    return buf_failed(step->command) ? ERR_NOMEM : 0;
}

static const struct leader_job sweep_job = {
    .name = "hook_positions",
    .idle_ms = 3000,
    .busy_ms = 20,
    .is_needed = is_needed,
    .step = take_step,
};

const struct leader_job *const hooks_jobs[] = {&sweep_job, NULL};
