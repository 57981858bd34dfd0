/* Trimming by age. Messages of a quiet channel grow old without any command, and no replica may
 * trim by its own clock. So the leader looks for channels whose oldest message is over its age, and
 * proposes TRIM_CHANNELS for them: apply compares with the time in that command. So it does for the
 * organization's policy, and for the trimmed messages that a hold has kept, once it has ended.
 *
 * Records that deleted channels and threads have left go the same way, some at a time:
 * some passes look for them, too. */
#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "chat/holds/coverage.h"
#include "chat/messages/records.h"
#include "chat/messages/stale_records.h"
#include "chat/retention/retention_queries.h"
#include "services/job_list.h"

#include <stdio.h>

#ifndef AGEING_INTERVAL_NS
#define AGEING_INTERVAL_NS (3 * NS_PER_S) /* between two passes over the channels */
#define AGEING_RECORD_PASSES 10u          /* one of so many passes looks for records */
#endif
/* Commands with records in one pass. Then the pass looks at ages only, and the next one goes on. */
#define AGEING_RECORD_STEPS_MAX 50u
#define AGEING_CHANNELS 256u /* that one step looks at */
/* Messages that apply may have to read for one command, during which no send is applied. */
#define AGEING_READS_MAX (STORE_SUM_MESSAGES / 2)

struct ageing {
    uint64_t pass;
    bool is_in_pass;
    unsigned record_steps;                /* of this pass */
    char after[COMMAND_ID_BYTES_MAX + 1]; /* the last channel that the pass has looked at */
    struct channel_info infos[AGEING_CHANNELS];
    struct retention_kinds kinds;
};

/* What one step has found. */
struct findings {
    struct buf channel_ids;
    struct stale_records stale;
    bool settles_policy;
    int rc; /* an error that it has met; the next pass meets it again */
};

static bool is_over_age(const struct channel_info *info, int64_t wall_ms)
{
    uint64_t max_age_ms = info->retention.max_age_ms;
    uint64_t messages = info->last_sequence + 1 - info->first_sequence;
    return max_age_ms != 0 && messages > (info->retention.expire_newest != 0 ? 0 : 1) &&
           wall_ms > info->first_timestamp_ms &&
           (uint64_t)wall_ms - (uint64_t)info->first_timestamp_ms >= max_age_ms;
}

static bool is_over_size(const struct channel_info *info)
{
    const struct store_retention *retention = &info->retention;
    const uint64_t messages = info->last_sequence + 1 - info->first_sequence;
    return messages > 1 &&
           ((retention->max_messages != 0 && messages > retention->max_messages) ||
            (retention->max_bytes != 0 && info->stored_bytes > retention->max_bytes));
}

static bool is_due(const struct job_step *step, const struct retention_ages *ages,
                   const struct channel_info *info, struct findings *found)
{
    struct ageing *ageing = step->state;
    const int64_t now_ms = step->node->log_time_ms;
    uint64_t age_ms = 0;
    bool is_covered = false;
    int rc = chat_find_exceeded_age(step->chat, ages, info, now_ms, &ageing->kinds, &age_ms);
    /* After a restore, only the release of a hold still destroys. */
    const bool is_over = (age_ms != 0 || is_over_age(info, now_ms) || is_over_size(info)) &&
                         retention_pause_end(step->node->cluster_id, now_ms) == 0;
    if (rc == 0 && !is_over && info->kept_count > 0) {
        rc = chat_is_covered(step->chat, channel_info_life(info), &is_covered);
    }
    found->rc = rc != 0 ? rc : found->rc;
    return rc == 0 && (is_over || (info->kept_count > 0 && !is_covered));
}

static bool looks_for_records(const struct ageing *ageing)
{
    return ageing->pass % AGEING_RECORD_PASSES == 0 &&
           ageing->record_steps < AGEING_RECORD_STEPS_MAX;
}

/* Looks at some channels. Returns whether the pass goes on. */
static bool look(const struct job_step *step, struct findings *found)
{
    struct ageing *ageing = step->state;
    size_t count = 0;
    size_t old = 0;
    bool has_more = false;
    bool is_private = ageing->after[0] == PRIVATE_MARK[0];
    int rc = chat_list_kept_channels(step->chat, bytes_of_text(ageing->after),
                                     bytes_of_text(is_private ? PRIVATE_MARK : ""), AGEING_CHANNELS,
                                     ageing->infos, &count, &has_more);
    struct retention_policy policy;
    bool is_paused = false;
    rc = rc == 0 ? chat_get_retention(step->chat, &policy) : rc;
    rc = rc == 0 ? chat_holds_pause_expiry(step->chat, &is_paused) : rc;
    is_paused |= step->node->is_expiry_held;
    if (rc != 0) {
        found->rc = rc;
        return false;
    }
    const struct retention_ages ages = retention_at(&policy, step->node->log_time_ms);
    found->settles_policy = !is_paused && retention_is_unsettled(&policy, step->node->log_time_ms);
    size_t done = 0;
    uint64_t reads = 0;
    for (; done < count && old < COMMAND_TRIMS_MAX && reads < AGEING_READS_MAX; done++) {
        const struct channel_info *info = &ageing->infos[done];
        if (!is_paused && is_due(step, &ages, info, found)) {
            const uint64_t messages = info->last_sequence + 1 - info->first_sequence;
            command_trim_add(&found->channel_ids, bytes_of_text(info->id));
            reads += messages < STORE_SUM_MESSAGES ? messages : STORE_SUM_MESSAGES;
            old++;
        }
    }
    has_more |= done < count;
    if (done > 0) {
        snprintf(ageing->after, sizeof(ageing->after), "%s", ageing->infos[done - 1].id);
    }
    if (!has_more && !is_private && chat_has_conversations(step->chat)) {
        snprintf(ageing->after, sizeof(ageing->after), "%s", PRIVATE_MARK);
        has_more = true;
    }
    return has_more;
}

/* Returns true if the pass has left records for the next one. */
static bool end_pass(struct ageing *ageing)
{
    bool has_records = ageing->record_steps >= AGEING_RECORD_STEPS_MAX;
    ageing->pass += ageing->is_in_pass && !has_records;
    ageing->is_in_pass = false;
    ageing->record_steps = 0;
    ageing->after[0] = '\0';
    return has_records;
}

static int take_step(struct job_step *step)
{
    struct ageing *ageing = step->state;
    struct findings found = {0};
    bool is_first = ageing->after[0] == '\0';
    bool has_ends = false;
    ageing->is_in_pass = true;
    step->is_partial = ageing->pass % AGEING_RECORD_PASSES != 0;
    if (is_first && looks_for_records(ageing)) {
        found.rc = stale_records_add_deleted(&found.stale, step->chat, &has_ends);
    }
    step->has_more = has_ends || look(step, &found);
    ageing->record_steps += found.stale.count > 0;
    if (buf_failed(&found.channel_ids) || buf_failed(&found.stale.keys)) {
        found.rc = ERR_NOMEM;
        step->has_more = false;
    } else if (found.channel_ids.size > 0 || found.stale.count > 0 || found.settles_policy) {
        command_encode(&(struct command){.kind = COMMAND_TRIM_CHANNELS,
                                         .channel_ids = buf_bytes(&found.channel_ids),
                                         .record_keys = buf_bytes(&found.stale.keys)},
                       step->command);
    }
    if (!step->has_more) {
        step->has_more = end_pass(ageing);
    }
    buf_finish(&found.channel_ids);
    buf_finish(&found.stale.keys);
    return found.rc;
}

/* The next pass looks at ages only, in case the records are what the leader cannot commit. */
static void command_failed(void *state, const struct job_failure *failure, uint64_t now_ns)
{
    (void)failure;
    (void)now_ns;
    (void)end_pass(state);
}

static const struct leader_job retention_job = {
    .name = "retention",
    .idle_ms = AGEING_INTERVAL_NS / NS_PER_MS,
    .state_size = sizeof(struct ageing),
    .step = take_step,
    .command_failed = command_failed,
};

const struct leader_job *const channels_jobs[] = {&retention_job, NULL};
