/* Removes what trimmed messages have left: the records about them, and their edits and reactions
 * (chat/messages/leftovers.h). It goes over all channels soon after something was deleted, and
 * otherwise in one of several rounds. */
#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/leftovers.h"
#include "chat/messages/stale_records.h"
#include "services/job_list.h"

#include <stdio.h>

#ifndef LEFTOVERS_IDLE_MS /* the simulator has smaller bounds */
#define LEFTOVERS_IDLE_MS 2000
#define LEFTOVERS_QUIET_ROUNDS 15u
#endif
#define CHANNELS_PER_STEP 256u

struct state {
    bool is_in_pass;
    unsigned quiet_rounds;                /* that may still go without a pass */
    uint64_t deletion_index;              /* the last one when the last pass began */
    char after[COMMAND_ID_BYTES_MAX + 1]; /* the last channel that the pass has finished */
    struct record_key record_after;       /* in the channel behind `after`; size 0: none is done */
    struct channel_info infos[CHANNELS_PER_STEP];
};

struct findings {
    struct buf channel_ids;
    struct stale_records stale;
    int rc; /* an error that the step has met; the next pass meets it again */
};

static bool begin_pass(struct chat *chat, struct state *state)
{
    struct store_meta meta;
    chat_get_meta(chat, &meta);
    if (state->quiet_rounds > 0 && meta.deletions.last_index == state->deletion_index) {
        state->quiet_rounds--;
        return false;
    }
    state->quiet_rounds = LEFTOVERS_QUIET_ROUNDS;
    state->deletion_index = meta.deletions.last_index;
    state->after[0] = '\0';
    state->record_after.size = 0;
    return true;
}

/* Returns false if the channel has more than fits. */
static bool add_channel(const struct job_step *step, const struct channel_info *info,
                        struct findings *found)
{
    struct state *state = step->state;
    const size_t count_before = found->stale.count;
    bool has_more = false;
    if (info->first_sequence > 1) {
        const int rc = stale_records_add_trimmed(&found->stale, step->chat, info,
                                                 &state->record_after, &has_more);
        found->rc = rc != 0 ? rc : found->rc;
    }
    const bool has_added = found->stale.count > count_before;
    if (has_added) {
        command_trim_add(&found->channel_ids, bytes_of_text(info->id));
    }
    state->record_after = has_more && has_added ? found->stale.newest : (struct record_key){0};
    return !has_more;
}

/* Looks at some channels, the private ones last. Returns whether the pass goes on. */
static bool look(const struct job_step *step, struct findings *found)
{
    struct state *state = step->state;
    const bool is_private = state->after[0] == PRIVATE_MARK[0];
    size_t count = 0;
    bool has_more = false;
    found->rc = chat_list_kept_channels(step->chat, bytes_of_text(state->after),
                                        bytes_of_text(is_private ? PRIVATE_MARK : ""),
                                        CHANNELS_PER_STEP, state->infos, &count, &has_more);
    if (found->rc != 0) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!add_channel(step, &state->infos[i], found)) {
            return true;
        }
        (void)snprintf(state->after, sizeof(state->after), "%s", state->infos[i].id);
    }
    if (!has_more && !is_private && chat_has_conversations(step->chat)) {
        (void)snprintf(state->after, sizeof(state->after), "%s", PRIVATE_MARK);
        return true;
    }
    return has_more;
}

static void propose(struct job_step *step, unsigned format, const struct findings *found)
{
    const struct bytes keys = buf_bytes(&found->stale.keys);
    if (format >= COMMAND_EVIDENCE_FORMAT) {
        leftovers_append_command(&(struct leftovers_change){LEFTOVERS_DROP,
                                                            buf_bytes(&found->channel_ids),
                                                            .items = keys},
                                 step->command);
    } else {
        command_encode(&(struct command){.kind = COMMAND_TRIM_CHANNELS, .record_keys = keys},
                       step->command);
    }
}

static int take_step(struct job_step *step)
{
    struct state *state = step->state;
    /* Read first: the scan then comes after any command that drops records alone. */
    const unsigned format = chat_command_format(step->chat);
    const int scanned =
        state->is_in_pass ? ERR_NOT_FOUND : leftovers_scan_step(step->chat, step->command);
    if (scanned == 0) {
        step->has_more = true;
        return 0;
    }
    struct findings found = {0};
    const bool looks = state->is_in_pass || begin_pass(step->chat, state);
    step->is_partial = !looks;
    step->has_more = state->is_in_pass = looks && look(step, &found);
    if (buf_failed(&found.channel_ids) || buf_failed(&found.stale.keys)) {
        found.rc = ERR_NOMEM;
    } else if (found.stale.count > 0) {
        propose(step, format, &found);
        state->quiet_rounds = 0; /* apply may leave some of it */
    }
    buf_finish(&found.channel_ids);
    buf_finish(&found.stale.keys);
    return scanned != ERR_NOT_FOUND ? scanned : found.rc;
}

static void end_pass(void *context, const struct job_failure *failure, uint64_t now_ns)
{
    struct state *state = context;
    state->is_in_pass = false;
}

static const struct leader_job leftovers_job = {
    .name = "leftovers",
    .idle_ms = LEFTOVERS_IDLE_MS,
    .state_size = sizeof(struct state),
    .step = take_step,
    .command_failed = end_pass,
};

const struct leader_job *const messages_jobs[] = {&leftovers_job, NULL};
