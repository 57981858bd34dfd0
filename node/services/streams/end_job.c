/* Ends the streams that are silent, and removes those whose message or channel is gone. */
#include "base/errors.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"
#include "chat/streams/stream_queries.h"
#include "services/job_list.h"
#include "services/streams/final_edit.h"

#define LOOKS_MAX 64 /* streams of one step */

/* Nobody has claimed a permission for this EDIT, so it never mentions everyone. */
static int propose(struct job_step *step, const struct key_parts *at, uint64_t size_bytes)
{
    struct stream_change change = {.operation = STREAM_SWEEP,
                                   .life = at->life,
                                   .sequence = at->sequence,
                                   .size_bytes = size_bytes};
    SCOPED(final_edit) edit = {.payload_bytes_max = STREAM_BYTES_MAX};
    SCOPED(stream_answer) answer = {};
    SCOPED(buf) memory = {};
    int rc = chat_read_stream_log(step->chat, at->life, at->sequence, 0, size_bytes, &memory);
    if (rc == 0) {
        stream_answer_add_log(&answer, buf_bytes(&memory));
        rc = final_edit_make(&edit, &answer, &change);
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    buf_reset(&memory);
    stream_change_encode(&change, &memory);
    command_encode(&(struct command){.kind = COMMAND_STREAM, .value = buf_bytes(&memory)},
                   step->command);
    step->command->failed |= buf_failed(&memory);
    return 0;
}

static int look_at(struct job_step *step, struct bytes key, struct bytes value)
{
    struct key_parts at;
    struct stream stream;
    struct channel_info channel;
    if (!record_key_parse(&stream_record, key, &at) ||
        RECORD_DECODE(stream_record, value, &stream) != 0) {
        return ERR_CORRUPT;
    }
    const int rc = chat_find_recorded_channel(step->chat, stream.stored_id, &channel);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    const bool is_gone =
        rc != 0 || channel_info_life(&channel) != at.life || at.sequence < channel.first_sequence;
    /* A wrong clock has stamped its last piece. The silence then counts from now. */
    const bool is_ahead =
        (int64_t)stream.active_ms > step->node->log_time_ms + (int64_t)STREAM_SILENCE_MS;
    if (is_gone || is_ahead || !bytes_equal(stream.stored_id, bytes_of_text(channel.id))) {
        return propose(step, &at, 0); /* no log is empty, so this ends no answer */
    }
    return step->node->log_time_ms >= (int64_t)(stream.active_ms + STREAM_SILENCE_MS)
               ? propose(step, &at, stream.size_bytes)
               : 0;
}

static int take_step(struct job_step *step)
{
    const struct record_key prefix = RECORD_PREFIX(stream_record);
    struct record_key *key = step->state;
    SCOPED(buf) value = {};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < LOOKS_MAX && step->command->size == 0; i++) {
        rc = chat_next_record(step->chat, &prefix, key, &value);
        step->has_more = rc == 0;
        rc = rc == 0 ? look_at(step, record_key_bytes(key), buf_bytes(&value)) : rc;
    }
    if (!step->has_more) {
        key->size = 0;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static const struct leader_job end_job = {
    .name = "end_streams",
    .idle_ms = 1000,
    .busy_ms = 4,
    .state_size = sizeof(struct record_key),
    .is_needed = chat_may_have_streams,
    .step = take_step,
};

const struct leader_job *const streams_jobs[] = {&end_job, NULL};
