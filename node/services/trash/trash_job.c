/* Deletes the channels that have been in the trash for defaults.trash. As with retention, the job
 * goes by log time, and apply compares again with the time in the command. */
#include "base/errors.h"
#include "chat/admin_events/admin_event.h"
#include "chat/holds/coverage.h"
#include "chat/records/record_queries.h"
#include "chat/trash/trash.h"
#include "services/job_list.h"

#define LOOKS_MAX 256 /* records of one step */

struct emptying {
    struct record_key after; /* the last record that the round has looked at */
};

/* Errors: ERR_FULL (the step has its command), ERR_CORRUPT. */
static int look(void *context, struct bytes key, struct bytes value)
{
    struct job_step *step = context;
    struct emptying *emptying = step->state;
    struct trashed trashed;
    int rc = record_key_copy(key, &emptying->after);
    step->has_more = rc == 0;
    rc = rc == 0 ? RECORD_DECODE(trashed_record, value, &trashed) : rc;
    if (rc != 0) {
        return rc;
    }
    trash_restart_time(&trashed, cluster_id_restored_ms(step->node->cluster_id));
    if (step->node->is_expiry_held ||
        !trash_is_due(&trashed, step->node->trash_ms, step->node->log_time_ms)) {
        return 0;
    }
    struct key_parts parts;
    bool is_covered = false;
    bool is_paused = false;
    rc = record_key_parse(&trashed_record, key, &parts)
             ? chat_is_covered(step->chat, parts.life, &is_covered)
             : ERR_CORRUPT;
    if (rc == 0 && !is_covered) {
        rc = chat_holds_pause_expiry(step->chat, &is_paused);
    }
    if (rc != 0 || is_covered || is_paused) {
        return rc;
    }
    const struct trash_change change = {.operation = TRASH_EXPIRE,
                                        .channel_id = trashed.stored_id,
                                        .keep_ms = step->node->trash_ms};
    trash_append_command(&change, (struct command){.kind = COMMAND_TRASH}, step->command);
    /* Members can cause any number of these. */
    struct admin_event event = {.actor_id = trashed.trashed_by,
                                .is_indirect = 1,
                                .method = bytes_of_text("DeleteChannel"),
                                .list = EVENTS_OF_MEMBERS};
    (void)admin_event_of_channel(&event, conversation_plain_id(trashed.stored_id));
    admin_event_attach(&event, step->command);
    return ERR_FULL;
}

static int take_step(struct job_step *step)
{
    struct emptying *emptying = step->state;
    const int rc = chat_walk_records(step->chat, &emptying->after, RECORD_PREFIX(trashed_record),
                                     LOOKS_MAX, look, step);
    if (!step->has_more) {
        emptying->after.size = 0;
    }
    return buf_failed(step->command) ? ERR_NOMEM : rc == ERR_FULL ? 0 : rc;
}

static const struct leader_job trash_job = {
    .name = "empty_trash",
    .idle_ms = 3000,
    .busy_ms = 4,
    .state_size = sizeof(struct emptying),
    .step = take_step,
};

const struct leader_job *const trash_jobs[] = {&trash_job, NULL};
