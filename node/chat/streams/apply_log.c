/* Whatever ends a stream passes through streams_remove(). */
#include "chat/streams/apply_log.h"

#include "base/errors.h"
#include "chat/holds/apply_preserve.h"

#include <string.h>

/* Returns false if the id is known. */
static bool add_id(struct record_access *records, uint64_t life, uint64_t sequence,
                   const uint8_t id[STREAM_ID_BYTES])
{
    const struct record_key key =
        RECORD_KEY(stream_ids_record, life, sequence, id[0] % STREAM_ID_BUCKETS);
    const struct bytes known = records_get(records, key);
    for (size_t at = 0; at + STREAM_ID_BYTES <= known.size; at += STREAM_ID_BYTES) {
        if (memcmp((const uint8_t *)known.data + at, id, STREAM_ID_BYTES) == 0) {
            return false;
        }
    }
    struct buf ids = {0};
    buf_append(&ids, known.data, known.size);
    buf_append(&ids, id, STREAM_ID_BYTES);
    records_put_buf(records, key, &ids);
    return true;
}

enum command_outcome streams_append(struct record_access *records, uint64_t life,
                                    struct stream stream, const struct stream_change *change)
{
    const uint64_t sequence = change->sequence;
    if (change->client_id.size > 0 && !add_id(records, life, sequence, change->client_id.data)) {
        return COMMAND_OK;
    }
    uint64_t number = stream.size_bytes / STREAM_SEGMENT_BYTES;
    const struct bytes last =
        records_get(records, RECORD_KEY(stream_segment_record, life, sequence, number));
    struct buf tail = {0};
    buf_append(&tail, last.data, last.size);
    stream_log_add(&tail, &change->piece);
    records_fail(records, buf_failed(&tail) ? ERR_NOMEM : 0);
    stream.size_bytes = number * STREAM_SEGMENT_BYTES + tail.size;
    stream.active_ms = records->now_ms;
    stream.text_bytes = change->piece.text.size +
                        ((change->piece.flags & PIECE_REPLACES_TEXT) != 0 ? 0 : stream.text_bytes);
    if (stream.text_bytes > change->size_bytes || stream.size_bytes > STREAM_BYTES_MAX ||
        ++stream.piece_count > STREAM_PIECES_MAX) {
        buf_finish(&tail);
        return COMMAND_STREAM_TOO_LONG;
    }
    for (size_t at = 0; at < tail.size; at += STREAM_SEGMENT_BYTES, number++) {
        const size_t rest = tail.size - at;
        records_put(records, RECORD_KEY(stream_segment_record, life, sequence, number),
                    (struct bytes){tail.data + at,
                                   rest < STREAM_SEGMENT_BYTES ? rest : STREAM_SEGMENT_BYTES});
    }
    buf_finish(&tail);
    RECORDS_PUT(records, &stream, stream_record, life, sequence);
    hub_defer_wake(records->chat->hub, streams_topic(life));
    return COMMAND_OK;
}

static uint64_t count_stream(struct record_access *records, struct bytes bot_id, bool is_added)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct stream_number count;
    account_subject_key(bot_id, subject);
    RECORDS_GET(records, &count, stream_count_record, subject);
    count.value = is_added ? count.value + 1 : count.value - (count.value > 0);
    RECORDS_PUT(records, count.value > 0 ? &count : NULL, stream_count_record, subject);
    return count.value;
}

static void read_log(struct record_access *records, uint64_t life, uint64_t sequence,
                     const struct stream *stream, struct buf *out)
{
    for (uint64_t i = 0; i * STREAM_SEGMENT_BYTES < stream->size_bytes; i++) {
        const struct bytes segment =
            records_get(records, RECORD_KEY(stream_segment_record, life, sequence, i));
        buf_append(out, segment.data, segment.size);
    }
}

bool streams_remove(struct record_access *records, uint64_t life, uint64_t sequence)
{
    const struct bytes none = {0};
    struct stream stream;
    if (!RECORDS_FIND(records, &stream, stream_record, life, sequence)) {
        return false;
    }
    /* The first piece is also in the message's row. */
    if (stream.piece_count > 1 && holds_keep_evidence(records->chat) &&
        records_is_covered(records, life)) {
        struct buf log = {0};
        read_log(records, life, sequence, &stream, &log);
        records_put_buf(records, RECORD_KEY(preserved_stream_record, life, sequence), &log);
    }
    for (uint64_t i = 0; i * STREAM_SEGMENT_BYTES < stream.size_bytes; i++) {
        records_put(records, RECORD_KEY(stream_segment_record, life, sequence, i), none);
    }
    for (uint64_t i = 0; stream.piece_count > 1 && i < STREAM_ID_BUCKETS; i++) {
        records_put(records, RECORD_KEY(stream_ids_record, life, sequence, i), none);
    }
    records_put(records, RECORD_KEY(stream_record, life, sequence), none);
    (void)count_stream(records, stream.bot_id, false);
    hub_defer_wake(records->chat->hub, streams_topic(life));
    return true;
}

/* The first text may end inside a name, so only the final one mentions anybody. */
static enum command_outcome begin(struct record_access *records,
                                  const struct overlay_channel *channel, struct command *message)
{
    static const uint8_t no_mentions[] = {1};
    const struct stream stream = {.bot_id = message->author_id, .stored_id = channel_id(channel)};
    const struct stream_change first = {.sequence = channel->state.last_sequence + 1,
                                        .size_bytes = STREAM_BYTES_MAX,
                                        .piece = {PIECE_REPLACES_TEXT, .text = message->payload}};
    message->mentions = (struct bytes){no_mentions, sizeof(no_mentions)};
    return count_stream(records, message->author_id, true) > STREAMS_PER_BOT_MAX
               ? COMMAND_TOO_MANY_STREAMS
               : streams_append(records, apply_life_of(channel), stream, &first);
}

/* The message's row has only the first piece. */
static void preserve(struct record_access *records, const struct overlay_channel *channel,
                     const struct message *target)
{
    const uint64_t life = apply_life_of(channel);
    struct stream stream;
    if (!records_is_covered(records, life) ||
        !RECORDS_FIND(records, &stream, stream_record, life, target->sequence)) {
        return;
    }
    struct buf log = {0}, text = {0};
    read_log(records, life, target->sequence, &stream, &log);
    struct bytes rest = buf_bytes(&log);
    for (struct stream_piece piece; stream_log_next(&rest, &piece);) {
        buf_cut(&text, (piece.flags & PIECE_REPLACES_TEXT) != 0 ? 0 : text.size);
        buf_append(&text, piece.text.data, piece.text.size);
    }
    records_fail(records, buf_failed(&log) || buf_failed(&text) ? ERR_NOMEM : 0);
    if (records->rc == 0) {
        records->rc = holds_preserve_text(records->chat, channel, target, buf_bytes(&text));
    }
    buf_finish(&log);
    buf_finish(&text);
}

/* The bot's own edit is the final text. A moderator's stays an edit. */
static void end(struct record_access *records, const struct overlay_channel *channel,
                struct command *edit, const struct message *target, struct buf *memory)
{
    const uint64_t life = apply_life_of(channel);
    const struct stream_number answer = {target->sequence};
    const bool is_own =
        bytes_equal(edit->author_id, message_author_id(target)) &&
        (edit->sender_id.size == 0 || bytes_equal(edit->sender_id, edit->author_id));
    if (!is_own) {
        preserve(records, channel, target);
    }
    if (!streams_remove(records, life, target->sequence)) {
        return;
    }
    RECORDS_PUT(records, &answer, stream_end_record, life, channel->state.last_sequence + 1);
    struct message_extras extras;
    if (is_own && message_extras_decode(edit->extras, &extras)) {
        extras.stream_part = STREAM_PART_END;
        message_extras_encode(&extras, memory);
        records_fail(records, buf_failed(memory) ? ERR_NOMEM : 0);
        const bool fits = memory->size <= MESSAGE_EXTRAS_BYTES_MAX &&
                          memory->size + edit->payload.size <= COMMAND_PAYLOAD_BYTES_MAX;
        edit->extras = fits ? buf_bytes(memory) : edit->extras;
    }
}

int streams_note_message(struct chat *chat, struct overlay_channel *channel,
                         struct command *message, const struct message *target, struct buf *memory,
                         enum command_outcome *outcome)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)message->timestamp_ms};
    if (stream_part_of(message->extras) == STREAM_PART_START) {
        *outcome = begin(&records, channel, message);
    } else if (message->message_kind == MESSAGE_EDIT && target != NULL &&
               stream_part_of(message_extras(target)) == STREAM_PART_START) {
        end(&records, channel, message, target, memory);
    }
    return records_finish(&records);
}

int streams_note_deletion(struct chat *chat, const struct overlay_channel *channel,
                          const struct message *target)
{
    struct record_access records = {.chat = chat};
    if (stream_part_of(message_extras(target)) == STREAM_PART_START) {
        preserve(&records, channel, target);
        (void)streams_remove(&records, apply_life_of(channel), target->sequence);
    }
    return records_finish(&records);
}
