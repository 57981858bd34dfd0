/* COMMAND_STREAM: adds a piece to a streamed answer, or ends it. */
#include "chat/command_type.h"
#include "chat/make_private/apply_former_ids.h"
#include "chat/messages/apply_message.h"
#include "chat/messages/apply_send.h"
#include "chat/streams/apply_log.h"

#include <inttypes.h>
#include <string.h>

struct step {
    struct record_access records;
    const struct command *command;
    struct stream_change change;
    struct stream stream;
};

static bool is_sender(const struct command *command, struct bytes user_id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(user_id, subject);
    return memcmp(subject, command->guard.subject, sizeof(subject)) == 0;
}

static struct command final_edit(const struct step *step)
{
    return (struct command){.kind = COMMAND_SEND_MESSAGE,
                            .timestamp_ms = step->command->timestamp_ms,
                            .message_kind = MESSAGE_EDIT,
                            .target_sequence = step->change.sequence,
                            .author_id = step->stream.bot_id,
                            .is_id_of_author = true,
                            .payload = step->change.piece.text,
                            .mentions = step->change.mentions,
                            .extras = step->change.extras,
                            .guard = step->command->guard};
}

/* ---- the bot's ---- */

static bool find_repeated_stop(struct step *step, struct overlay_channel *channel, uint64_t *out)
{
    struct chat *chat = step->records.chat;
    const struct stream_change *change = &step->change;
    if (change->operation != STREAM_STOP || change->client_id.size == 0) {
        return false;
    }
    struct client_id_digest digest;
    uint64_t found = 0;
    client_id_digest(&chat->applier.working.secret, change->client_id, change->bot_id, &digest);
    const int rc =
        apply_find_repeated(chat, channel, &digest, apply_time_in(channel, step->command), &found);
    records_fail(&step->records, rc == ERR_NOT_FOUND ? 0 : rc);
    *out = rc == 0 ? found : 0;
    return rc == 0;
}

static enum command_outcome find_own(struct step *step, const struct channel_access *access)
{
    const uint64_t sequence = step->change.sequence;
    if (sequence < access->floor || sequence <= access->channel->state.trimmed_sequence ||
        !RECORDS_FIND(&step->records, &step->stream, stream_record, apply_life_of(access->channel),
                      sequence)) {
        return COMMAND_NOT_STREAMING;
    }
    enum command_outcome outcome =
        is_sender(step->command, step->stream.bot_id) ? COMMAND_OK : COMMAND_NOT_AUTHOR;
    records_fail(&step->records,
                 apply_refuse_archived(step->records.chat, access->channel, &outcome));
    return outcome;
}

static void change_own(struct step *step, const struct channel_access *access,
                       struct command_result *out)
{
    out->deduplicated = find_repeated_stop(step, access->channel, &out->sequence);
    if (out->deduplicated) {
        return;
    }
    out->outcome = find_own(step, access);
    if (out->outcome != COMMAND_OK || step->records.rc != 0) {
        return;
    }
    if (step->change.operation == STREAM_APPEND) {
        step->stream.stored_id = channel_id(access->channel);
        out->outcome = streams_append(&step->records, apply_life_of(access->channel), step->stream,
                                      &step->change);
    } else if (step->change.size_bytes != step->stream.size_bytes) {
        out->outcome = COMMAND_STREAM_GAP;
    } else {
        struct command edit = final_edit(step);
        struct claims claims = claims_unpack(step->change.claims);
        claims.is_for_policy = true;
        claims_write(claims, &edit);
        edit.client_message_id = step->change.client_id;
        step->records.rc = apply_send_to(step->records.chat, access->channel, &edit, out);
    }
}

/* ---- the leader's ---- */

static void sweep(struct step *step, struct command_result *out)
{
    struct record_access *records = &step->records;
    const struct stream_change *change = &step->change;
    struct overlay_channel *channel = NULL;
    if (!RECORDS_FIND(records, &step->stream, stream_record, change->life, change->sequence)) {
        return;
    }
    const int rc = apply_find_recorded_channel(records->chat, step->stream.stored_id, &channel);
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc != 0 || apply_life_of(channel) != change->life ||
        change->sequence <= channel->state.trimmed_sequence) {
        (void)streams_remove(records, change->life, change->sequence);
        return;
    }
    channel->pins++;
    if (change->size_bytes == step->stream.size_bytes &&
        records->now_ms >= step->stream.active_ms + STREAM_SILENCE_MS) {
        const struct command edit = final_edit(step);
        records->rc = apply_force_edit(records->chat, channel, &edit, &out->outcome);
    } else {
        step->stream.stored_id = channel_id(channel);
        if (step->stream.active_ms > records->now_ms) {
            step->stream.active_ms = records->now_ms;
        }
        RECORDS_PUT(records, &step->stream, stream_record, change->life, change->sequence);
    }
    channel->pins--;
}

/* ---- the row ---- */

static int apply_stream(struct chat *chat, const struct command *command,
                        struct command_result *out)
{
    struct step step = {.records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms},
                        .command = command};
    struct channel_access access = {0};
    if (stream_change_decode(command->value, &step.change) != 0 ||
        (step.change.operation == STREAM_STOP && !is_sender(command, step.change.bot_id))) {
        out->outcome = COMMAND_REFUSED;
    } else if (step.change.operation == STREAM_SWEEP) {
        sweep(&step, out);
    } else {
        out->outcome =
            records_find_access(&step.records, command->guard.subject, step.change.channel_id,
                                claims_unpack(step.change.claims), CHANNEL_WRITE, &access);
    }
    if (access.channel != NULL) {
        access.channel->pins++;
        change_own(&step, &access, out);
        access.channel->pins--;
    }
    return records_finish(&step.records);
}

static struct command_footprint footprint(const struct command *command)
{
    struct stream_change change;
    const bool is_sweep =
        stream_change_decode(command->value, &change) == 0 && change.operation == STREAM_SWEEP;
    return command_footprint_of(is_sweep ? FOOTPRINT_URGENT : FOOTPRINT_GROWS,
                                4 + command->value.size / STREAM_SEGMENT_BYTES);
}

static void describe(const struct command *command, struct buf *out)
{
    static const char *const names[] = {"append", "stop", "sweep"};
    struct stream_change change;
    if (stream_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s channel_id=", names[change.operation]);
        command_describe_text(change.channel_id, out);
        buf_printf(out, " sequence=%" PRIu64 " bytes=%zu", change.sequence, change.piece.text.size);
    }
}

const struct command_type streams_commands[] = {
    {
        .number = COMMAND_STREAM,
        .name = "stream",
        .format = STREAM_FORMAT,
        .fields = {COMMAND_FIELD(value, COMMAND_PAYLOAD_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_stream,
        .footprint = footprint,
        .describe = describe,
        .may_post = true,
    },
    {0},
};
