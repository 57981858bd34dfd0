/* Finds the conversations of new holds, and then sweeps what no hold needs any more. */
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/holds/coverage.h"
#include "chat/holds/search.h"
#include "chat/records/record_queries.h"
#include "services/job_list.h"

#define LOOKS_MAX 512 /* records of one step */

struct sweeping {
    uint64_t round;
    size_t type;             /* in swept_types */
    struct record_key after; /* the last record of it that was looked at */
};

struct state {
    struct sweeping sweeping;
    struct hold_search search;
};

/* The traces go first: each stale one slows the look at its channel. */
static const struct record_type *const swept_types[] = {
    &hold_trace_record, &preserved_message_record, &preserved_stream_record, &deferred_file_record,
    &deferred_erasure_record};
#define SWEPT_TYPES (sizeof(swept_types) / sizeof(swept_types[0]))

/* Errors: ERR_NOT_FOUND (none is left). */
static int propose_backfill(struct job_step *step)
{
    const struct record_key prefix = RECORD_PREFIX(hold_backfill_record);
    struct record_key key = {0};
    const int rc = chat_next_record(step->chat, &prefix, &key, NULL);
    if (rc == 0) {
        hold_append_command(&(struct hold_change){.operation = HOLD_BACKFILL}, step->command);
    }
    return rc;
}

static int propose_sweep(struct job_step *step, struct sweeping *sweeping)
{
    const struct record_reader reader = record_reader_of_published(step->chat);
    const struct record_key prefix = record_key_make(swept_types[sweeping->type], NULL, 0);
    SCOPED(buf) keys = {};
    int rc = 0;
    for (size_t i = 0, count = 0; rc == 0 && i < LOOKS_MAX && count < HOLD_SWEPT_MAX; i++) {
        bool is_needed = true;
        rc = chat_next_record(step->chat, &prefix, &sweeping->after, NULL);
        rc = rc == 0 ? coverage_needs(&reader, record_key_bytes(&sweeping->after), &is_needed) : rc;
        if (rc == 0 && !is_needed) {
            command_trim_add(&keys, record_key_bytes(&sweeping->after));
            count++;
        }
    }
    if (rc == ERR_NOT_FOUND) {
        sweeping->type++;
        sweeping->after.size = 0;
        rc = 0;
    }
    if (keys.size > 0) {
        hold_append_command(
            &(struct hold_change){.operation = HOLD_SWEEP, .items = buf_bytes(&keys)},
            step->command);
    }
    return buf_failed(&keys) ? ERR_NOMEM : rc;
}

/* Errors: ERR_NOT_FOUND (none is due). */
static int sweep(struct job_step *step, struct sweeping *sweeping)
{
    SCOPED(buf) value = {};
    const int rc = chat_get_record(step->chat, RECORD_KEY(hold_sweep_record), &value);
    const uint64_t round = rc == 0 && value.size == sizeof(round) ? load_u64(value.data) : 0;
    if (round == 0) {
        return rc != 0 ? rc : ERR_CORRUPT;
    }
    if (round != sweeping->round) {
        *sweeping = (struct sweeping){.round = round};
    }
    if (sweeping->type < SWEPT_TYPES) {
        return propose_sweep(step, sweeping);
    }
    hold_append_command(&(struct hold_change){.operation = HOLD_END_SWEEP, .round = round},
                        step->command);
    return 0;
}

/* Neither a search nor a sweep may end without what a failed step has passed over. */
static void begin_again(void *context, const struct job_failure *failure, uint64_t now_ns)
{
    struct state *state = context;
    state->sweeping = (struct sweeping){0};
    state->search.is_in_pass = false;
}

static int take_step(struct job_step *step)
{
    struct state *state = step->state;
    int rc = propose_backfill(step);
    rc = rc == ERR_NOT_FOUND ? hold_search_step(step->chat, &state->search, step->command) : rc;
    rc = rc == ERR_NOT_FOUND ? sweep(step, &state->sweeping) : rc;
    rc = buf_failed(step->command) ? ERR_NOMEM : rc;
    step->has_more = rc == 0;
    if (rc != 0) {
        begin_again(step->state, NULL, step->now_ns);
        buf_reset(step->command);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static bool is_needed(struct chat *chat)
{
    return chat_has_accounts(chat);
}

static const struct leader_job holds_job = {
    .name = "holds",
    .idle_ms = 500,
    .busy_ms = 4,
    .state_size = sizeof(struct state),
    .is_needed = is_needed,
    .step = take_step,
    .command_failed = begin_again,
};

const struct leader_job *const holds_jobs[] = {&holds_job, NULL};
