/* The encodings of a stream's log and of its command. */
#include "chat/streams/stream.h"

#include "chat/attention/mention_list.h"
#include "chat/channels/claims.h"
#include "chat/command_fields.h"
#include "chat/record_codec.h"
#include "store/message.h"

/* UTF-8 has none of these bytes, so a reader can tell whether a piece begins at an offset. */
enum { PIECE_MARK = 0xf8, PIECE_FLAGS = 0x03, CHUNKS_MARK = 0xff };

enum stream_part stream_part_of(struct bytes extras)
{
    struct message_extras decoded;
    return extras.size > 0 && message_extras_decode(extras, &decoded)
               ? (enum stream_part)decoded.stream_part
               : STREAM_PART_NONE;
}

bool stream_is_whole_message(const struct message *entry)
{
    const enum stream_part part = stream_part_of(message_extras(entry));
    return entry->kind == MESSAGE_PLAIN ? part != STREAM_PART_START : part == STREAM_PART_END;
}

void stream_log_add(struct buf *log, const struct stream_piece *piece)
{
    buf_append_byte(log, (uint8_t)(PIECE_MARK | piece->flags));
    buf_append(log, piece->text.data, piece->text.size);
    if (piece->chunks.size > 0) {
        buf_append_byte(log, CHUNKS_MARK);
        buf_append(log, piece->chunks.data, piece->chunks.size);
    }
}

static uint8_t first_of(struct bytes log)
{
    return log.size > 0 ? *(const uint8_t *)log.data : 0;
}

static struct bytes take_marked(struct bytes *log)
{
    const uint8_t *at = log->data;
    size_t size = 1;
    while (size < log->size && at[size] < PIECE_MARK) {
        size++;
    }
    *log = (struct bytes){at + size, log->size - size};
    return (struct bytes){at + 1, size - 1};
}

bool stream_log_next(struct bytes *log, struct stream_piece *out)
{
    if ((first_of(*log) & ~PIECE_FLAGS) != PIECE_MARK) {
        return false;
    }
    out->flags = first_of(*log) & PIECE_FLAGS;
    out->text = take_marked(log);
    out->chunks = first_of(*log) == CHUNKS_MARK ? take_marked(log) : (struct bytes){0};
    return true;
}

static const struct record_field fields[] = {
    RECORD_NUMBER(stream_change, operation),
    RECORD_BYTES(stream_change, channel_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(stream_change, life),
    RECORD_NUMBER(stream_change, claims),
    RECORD_NUMBER(stream_change, sequence),
    RECORD_BYTES(stream_change, client_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(stream_change, size_bytes),
    RECORD_NUMBER(stream_change, piece.flags),
    RECORD_BYTES(stream_change, piece.text, COMMAND_PAYLOAD_BYTES_MAX),
    RECORD_BYTES(stream_change, piece.chunks, STREAM_CHUNKS_BYTES_MAX),
    RECORD_BYTES(stream_change, bot_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_BYTES(stream_change, mentions, MESSAGE_MENTIONS_BYTES_MAX + 2),
    RECORD_BYTES(stream_change, extras, MESSAGE_EXTRAS_BYTES_MAX),
};

void stream_change_encode(const struct stream_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

static bool is_valid(const struct stream_change *change)
{
    if (change->claims > CLAIMS_MAX || change->operation > STREAM_SWEEP ||
        (change->operation != STREAM_SWEEP &&
         !command_is_required_text(change->channel_id, COMMAND_ID_BYTES_MAX))) {
        return false;
    }
    if (change->operation == STREAM_APPEND) {
        return change->piece.flags <= PIECE_FLAGS && change->size_bytes <= STREAM_BYTES_MAX &&
               (change->client_id.size == 0 || change->client_id.size == STREAM_ID_BYTES) &&
               command_is_text(change->piece.text, STREAM_BYTES_MAX) &&
               command_is_text(change->piece.chunks, STREAM_CHUNKS_BYTES_MAX);
    }
    return command_is_text(change->client_id, COMMAND_ID_BYTES_MAX) &&
           mention_list_is_valid(change->mentions, 1) &&
           stream_part_of(change->extras) == STREAM_PART_END &&
           !message_extras_are_of_aside(change->extras) &&
           message_extras_link_previews(change->extras).size == 0 &&
           message_extras_metadata(change->extras).size == 0;
}

int stream_change_decode(struct bytes value, struct stream_change *out)
{
    const int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && !is_valid(out) ? ERR_CORRUPT : rc;
}
