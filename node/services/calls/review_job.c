/* Ends ringing, and removes the participants who are gone, or may no longer take part. */
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/calls/call_queries.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_type.h"
#include "services/job_list.h"

#define LOOKS_MAX 16 /* calls of one step */

struct round {
    uint64_t since_ns; /* the first step of this term */
    struct record_key after;
};

/* Whoever has become a guest must join again, because browsers keep a direct path that works. */
static int check_guest(struct chat *chat, const struct call_participant *participant,
                       bool *may_stay)
{
    SCOPED(buf) memory = {};
    struct account account;
    const int rc = account_is_id(participant->user_id)
                       ? chat_find_account(chat, participant->user_id, &memory, &account)
                       : ERR_NOT_FOUND;
    if (rc == 0 && account_is_guest(&account) && participant->is_guest == 0) {
        *may_stay = false;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* One that ends much later was stamped by a wrong clock. */
static bool is_ringing_over(const struct running_call *call, int64_t now_ms)
{
    const int64_t until_ms = (int64_t)call->ring_until_ms;
    return until_ms != 0 && now_ms > 0 &&
           (now_ms >= until_ms || until_ms - now_ms > (int64_t)CALL_RINGS_WINDOW_MS);
}

/* Returns the last error. The other participants are still reviewed. */
static int review_call(struct job_step *step, uint64_t life, const struct running_call *call)
{
    const struct round *round = step->state;
    const struct job_settings *settings = step->settings;
    struct channel_info channel;
    int rc = chat_find_recorded_channel(step->chat, call->stored_id, &channel);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    const bool is_open = rc == 0 && channel_info_life(&channel) == life && !channel.is_trashed &&
                         !chat_is_call_restored(step->chat, call);
    struct call_participants participants;
    uint8_t removed[CALL_PARTICIPANTS_MAX * sizeof(uint64_t)];
    struct call_change change = {.operation = CALL_SWEEP,
                                 .life = life,
                                 .sequence = call->sequence,
                                 .removed = {removed, 0},
                                 .ends_ringing = is_ringing_over(call, step->node->log_time_ms)};
    call_read_participants(call, &participants);
    rc = 0;
    for (size_t i = 0; i < participants.count; i++) {
        const struct call_review review = {life, &channel, &participants.items[i], round->since_ns,
                                           step->now_ns};
        bool may_stay = is_open;
        int error = check_guest(step->chat, review.participant, &may_stay);
        if (error == 0 && may_stay && settings->review_participant != NULL) {
            error = settings->review_participant(settings->context, &review, &may_stay);
        }
        if (!may_stay) {
            store_u64(removed + change.removed.size, review.participant->joined_index);
            change.removed.size += sizeof(uint64_t);
        }
        rc = error != 0 ? error : rc;
    }
    if (change.removed.size > 0 || change.ends_ringing != 0) {
        call_append_command(&change, NULL, step->command);
    }
    return rc;
}

static int take_step(struct job_step *step)
{
    const struct record_key prefix = RECORD_PREFIX(running_call_record);
    struct round *round = step->state;
    round->since_ns = round->since_ns != 0 ? round->since_ns : step->now_ns;
    SCOPED(buf) value = {};
    for (size_t i = 0; i < LOOKS_MAX && step->command->size == 0; i++) {
        struct key_parts parts;
        struct running_call call;
        int rc = chat_next_record(step->chat, &prefix, &round->after, &value);
        step->has_more = rc == 0;
        if (rc != 0) {
            struct call_counts counts; /* counting lets the job rest once no call is left */
            const bool is_empty = rc == ERR_NOT_FOUND && round->after.size == 0;
            round->after.size = 0;
            return is_empty ? chat_count_calls(step->chat, &counts) : rc == ERR_NOT_FOUND ? 0 : rc;
        }
        if (!record_key_parse(&running_call_record, record_key_bytes(&round->after), &parts) ||
            RECORD_DECODE(running_call_record, buf_bytes(&value), &call) != 0) {
            return ERR_CORRUPT;
        }
        rc = review_call(step, parts.life, &call);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static const struct leader_job review_job = {
    .name = "review_calls",
    .idle_ms = 250,
    .busy_ms = 4,
    .state_size = sizeof(struct round),
    .is_needed = chat_may_have_calls,
    .step = take_step,
};

const struct leader_job *const calls_jobs[] = {&review_job, NULL};
