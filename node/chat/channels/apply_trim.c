/* Retention, as a function of a channel's state and the command's time. */
#include "chat/channels/apply_trim.h"

#include "base/check.h"
#include "chat/apply_base.h"
#include "chat/holds/apply_coverage.h"
#include "chat/retention/retention.h"

#include <assert.h>

/* A client id is kept for its window, and up to this part of it longer. Every second mark is that
 * much later, so a window has at most twice as many marks, and two. */
enum { WINDOW_PARTS = 8 };
static_assert(STORE_MARKS_MAX >= 2 * WINDOW_PARTS + 2, "a window's marks fit");

/* ---- messages ---- */

/* What has to go. Each limit says of a message whether it must; if one must, so must all before. */
struct trim {
    const struct store_channel_state *state;
    uint64_t end;      /* no message after this one goes */
    uint64_t purge_to; /* messages up to it go; 0: none for this reason */
    int64_t oldest_ms; /* messages of this time and before go; INT64_MIN: none */
};

/* Whether the message must go, for whatever reason. `bytes_after` is what all messages behind it
 * count. */
static bool must_go(const struct trim *trim, uint64_t sequence, uint64_t bytes_after,
                    const struct store_extent *extent)
{
    const struct store_retention *retention = &trim->state->retention;
    if (sequence > trim->end) {
        return false;
    }
    return sequence <= trim->purge_to ||
           (retention->max_messages != 0 &&
            trim->state->last_sequence - sequence >= retention->max_messages) ||
           (retention->max_bytes != 0 && bytes_after + extent->bytes > retention->max_bytes) ||
           extent->timestamp_ms <= trim->oldest_ms;
}

/* Skips to the last sum whose message must go, so that a long trim reads few messages. All before
 * the channel's run is in the store, with its sums. */
static int skip_by_sums(struct chat *chat, struct overlay_channel *channel, const struct trim *trim,
                        struct store_channel_state *state)
{
    uint64_t last_stored = channel_run_first(channel) - 1;
    uint64_t end = trim->end < last_stored ? trim->end : last_stored;
    uint64_t low = state->trimmed_sequence / STORE_SUM_MESSAGES; /* this one is gone already */
    uint64_t high = end / STORE_SUM_MESSAGES;
    while (low < high) {
        uint64_t middle = high - (high - low) / 2;
        struct store_sum sum;
        int rc = apply_find_sum(chat, channel, middle * STORE_SUM_MESSAGES, &sum);
        if (rc != 0) {
            return rc;
        }
        /* Without the message's own bytes: it may be taken to stay, and is then looked at. */
        const struct store_extent extent = {.timestamp_ms = sum.timestamp_ms};
        if (must_go(trim, sum.sequence, trim->state->total_bytes - sum.total_bytes, &extent)) {
            low = middle;
            state->trimmed_sequence = sum.sequence;
            state->trimmed_bytes = sum.total_bytes;
        } else {
            high = middle - 1;
        }
    }
    return 0;
}

static int trim_messages(struct chat *chat, struct overlay_channel *channel,
                         const struct trim *trim, struct store_channel_state *state)
{
    uint64_t before = state->trimmed_sequence;
    int rc = trim->end > before + STORE_SUM_MESSAGES ? skip_by_sums(chat, channel, trim, state) : 0;
    state->first_timestamp_ms = 0;
    while (rc == 0 && state->trimmed_sequence < state->last_sequence) {
        uint64_t sequence = state->trimmed_sequence + 1;
        if (sequence > channel->state.last_sequence) {
            /* The message that this command adds. */
            state->first_timestamp_ms = state->last_timestamp_ms;
            return 0;
        }
        struct store_extent extent;
        rc = apply_find_extent(chat, channel, sequence, &extent);
        if (rc != 0) {
            return rc;
        }
        uint64_t bytes_after = state->total_bytes - state->trimmed_bytes - extent.bytes;
        if (!must_go(trim, sequence, bytes_after, &extent)) {
            state->first_timestamp_ms = extent.timestamp_ms;
            return 0;
        }
        state->trimmed_sequence = sequence;
        state->trimmed_bytes += extent.bytes;
    }
    return rc;
}

static bool is_over(const struct store_channel_state *state, int64_t oldest_ms)
{
    const struct store_retention *retention = &state->retention;
    uint64_t messages = state->last_sequence - state->trimmed_sequence;
    return messages > 1 && ((retention->max_messages != 0 && messages > retention->max_messages) ||
                            (retention->max_bytes != 0 &&
                             state->total_bytes - state->trimmed_bytes > retention->max_bytes) ||
                            state->first_timestamp_ms <= oldest_ms);
}

static bool is_paused(const struct chat *chat)
{
    const struct applier *applier = &chat->applier;
    return applier->working.command_format >= COMMAND_EVIDENCE_FORMAT &&
           retention_pause_end(applier->working.cluster_id, applier->command->timestamp_ms) != 0;
}

int apply_trim(struct chat *chat, struct overlay_channel *channel,
               struct store_channel_state *state, int64_t now_ms)
{
    uint64_t max_age_ms = state->retention.max_age_ms;
    bool has_age = max_age_ms != 0 && max_age_ms <= INT64_MAX && now_ms > (int64_t)max_age_ms;
    int64_t oldest_ms = has_age ? now_ms - (int64_t)max_age_ms : INT64_MIN;
    const bool has_expired =
        state->retention.expire_newest != 0 && has_age && state->last_timestamp_ms <= oldest_ms;
    if ((!has_expired && !is_over(state, oldest_ms)) || is_paused(chat)) {
        return 0;
    }
    bool is_covered;
    int rc = holds_cover(chat, apply_life_of(channel), &is_covered);
    if (rc != 0 || (is_covered && !holds_keep_evidence(chat))) {
        return rc;
    }
    const struct store_channel_state from = *state;
    const struct trim trim = {
        .state = &from, .end = from.last_sequence - 1, .oldest_ms = oldest_ms};
    rc = has_expired ? apply_purge(chat, channel, state, state->last_sequence)
                     : trim_messages(chat, channel, &trim, state);
    state->kept_count = is_covered ? state->trimmed_sequence - store_gone_sequence(&from) : 0;
    state->kept_bytes =
        is_covered ? from.kept_bytes + state->trimmed_bytes - from.trimmed_bytes : 0;
    return rc;
}

int apply_release_kept(struct chat *chat, struct overlay_channel *channel,
                       struct store_channel_state *state)
{
    bool is_covered = true;
    const int rc =
        state->kept_count > 0 ? holds_cover(chat, apply_life_of(channel), &is_covered) : 0;
    if (!is_covered) {
        state->kept_count = state->kept_bytes = 0;
    }
    return rc;
}

int apply_purge(struct chat *chat, struct overlay_channel *channel,
                struct store_channel_state *state, uint64_t sequence)
{
    if (sequence <= state->trimmed_sequence) {
        return 0;
    }
    state->kept_count = state->kept_bytes = 0;
    if (sequence >= state->last_sequence) {
        state->trimmed_sequence = state->last_sequence;
        state->trimmed_bytes = state->total_bytes;
        state->first_timestamp_ms = 0;
        return 0;
    }
    struct store_channel_state from = *state;
    from.retention = (struct store_retention){0};
    const struct trim trim = {
        .state = &from, .end = sequence, .purge_to = sequence, .oldest_ms = INT64_MIN};
    return trim_messages(chat, channel, &trim, state);
}

/* ---- client ids ---- */

static bool is_past(int64_t timestamp_ms, uint64_t window_ms, int64_t now_ms)
{
    return now_ms >= timestamp_ms && (uint64_t)now_ms - (uint64_t)timestamp_ms >= window_ms;
}

/* A mark says by when all messages up to its sequence had come. The last message is a mark, too. */
uint64_t apply_forgotten_sequence(const struct store_channel_state *state, int64_t now_ms)
{
    uint64_t window_ms = state->retention.dedupe_window_ms;
    if (window_ms == 0 || state->last_sequence == 0) {
        return state->forgotten_sequence;
    }
    if (is_past(state->last_timestamp_ms, window_ms, now_ms)) {
        return state->last_sequence;
    }
    uint64_t forgotten = state->forgotten_sequence;
    for (uint32_t i = 0; i < state->mark_count; i++) {
        const struct store_mark *mark = &state->marks[i];
        if (mark->sequence > forgotten && is_past(mark->timestamp_ms, window_ms, now_ms)) {
            forgotten = mark->sequence;
        }
    }
    return forgotten;
}

void apply_note_time(struct store_channel_state *state, int64_t now_ms)
{
    uint64_t window_ms = state->retention.dedupe_window_ms;
    state->forgotten_sequence = apply_forgotten_sequence(state, now_ms);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < state->mark_count; i++) {
        if (window_ms != 0 && state->marks[i].sequence > state->forgotten_sequence) {
            state->marks[kept++] = state->marks[i];
        }
    }
    for (uint32_t i = kept; i < state->mark_count; i++) {
        state->marks[i] = (struct store_mark){0};
    }
    state->mark_count = kept;
    /* The last message becomes a mark when the next one would be too far from the mark before. */
    bool is_far =
        kept == 0 || is_past(state->marks[kept - 1].timestamp_ms, window_ms / WINDOW_PARTS, now_ms);
    if (window_ms != 0 && state->last_sequence > state->forgotten_sequence && is_far &&
        kept < STORE_MARKS_MAX) {
        state->marks[state->mark_count++] =
            (struct store_mark){state->last_sequence, state->last_timestamp_ms};
    }
}
