/* The records of streamed answers. */
#include "chat/messages/message_checks.h"
#include "chat/streams/stream.h"

#define ENDS_WITH_MESSAGE POLICY_CHANGED("removed when its message is erased, or else at its end")
#define SWEPT POLICY_CHANGED("removed by the job end_streams")
#define IF_LOST "left out; the answer keeps its first text"

static const struct record_field fields[] = {
    RECORD_FIELD(stream, bot_id, ACCOUNT_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(stream, stored_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_NUMBER(stream, size_bytes),
    RECORD_NUMBER(stream, text_bytes),
    RECORD_NUMBER(stream, piece_count),
    RECORD_NUMBER(stream, active_ms),
};

static bool is_stream(const void *value)
{
    const struct stream *stream = value;
    return account_is_id(stream->bot_id) && stream->size_bytes <= STREAM_BYTES_MAX;
}

static bool is_broken(struct checker *checker, const struct record *record)
{
    const struct key_parts *at = &record->parts;
    struct stream stream;
    if (!CHECKER_FIND(checker, &stream, stream_record, at->life, at->sequence)) {
        return true;
    }
    for (uint64_t i = 0; i * STREAM_SEGMENT_BYTES < stream.size_bytes; i++) {
        if (!checker_has(checker, RECORD_KEY(stream_segment_record, at->life, at->sequence, i))) {
            return true;
        }
    }
    const struct checked_channel *home = messages_find_home(checker, at->life, at->sequence);
    struct message *message = home != NULL ? checker_message(checker, home, at->sequence) : NULL;
    const bool is_lost = home != NULL && (message == NULL || message->is_deleted);
    message_unref(message);
    return is_lost;
}

const struct record_type stream_record = {
    .name = "stream",
    .format = STREAM_FORMAT,
    .key = {KEY_TAG("Rs"), KEY_LIFE, KEY_SEQUENCE},
    .value = {VALUE_STRUCT(stream, fields), .is_valid = is_stream},
    .on_export = EXPORTED,
    .if_lost = IF_LOST,
    .on_erasure = ENDS_WITH_MESSAGE,
    .on_channel_deletion = SWEPT,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_broken,
    .is_stale = messages_is_gone,
};

const struct record_type stream_segment_record = {
    .name = "stream segment",
    .format = STREAM_FORMAT,
    .key = {KEY_TAG("Rp"), KEY_LIFE, KEY_SEQUENCE, KEY_NUMBER("number", 2)},
    .value = {VALUE_BYTES("pieces", MEANS_BYTES, STREAM_SEGMENT_BYTES)},
    .on_export = EXPORTED,
    .if_lost = IF_LOST,
    .on_erasure = ENDS_WITH_MESSAGE,
    .on_channel_deletion = SWEPT,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_broken,
};

const struct record_type stream_ids_record = {
    .name = "stream piece ids",
    .format = STREAM_FORMAT,
    .key = {KEY_TAG("Ri"), KEY_LIFE, KEY_SEQUENCE, KEY_NUMBER("bucket", 1)},
    .value = {VALUE_LIST("digests", MEANS_BYTES, STREAM_ID_BYTES, STREAM_PIECES_MAX)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; a repeated piece is added twice",
    .on_erasure = ENDS_WITH_MESSAGE,
    .on_channel_deletion = SWEPT,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_broken,
};

static const struct record_field number_fields[] = {RECORD_NUMBER(stream_number, value)};

static void derive_counts(struct checker *checker)
{
    const struct stream_number one = {1};
    CHECKER_EACH (checker, record, stream_record) {
        struct stream stream;
        uint8_t subject[ACCOUNT_KEY_BYTES];
        CHECKER_DECODE(stream_record, record, &stream);
        account_subject_key(stream.bot_id, subject);
        CHECKER_EXPECT(checker, &one, stream_count_record, subject);
    }
}

const struct record_type stream_count_record = {
    .name = "stream count",
    .format = STREAM_FORMAT,
    .key = {KEY_TAG("Rn"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(stream_number, number_fields)},
    .on_export = NOT_EXPORTED,
    .derive = derive_counts,
    .merge = record_merge_sum,
    .on_erasure = POLICY_CHANGED("removed with the bot's last stream"),
    .on_channel_deletion = POLICY_CHANGED("its streams are subtracted"),
    .on_restore = RESTORE_KEEPS,
};

const struct record_type stream_end_record = {
    .name = "stream end",
    .format = STREAM_FORMAT,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("z")},
    .value = {VALUE_STRUCT(stream_number, number_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; a pending notification of that answer may not be sent",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_CHANGED("removed with the other records of its messages"),
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

const struct record_type *const stream_records[] = {
    &stream_record,       &stream_segment_record, &stream_ids_record,
    &stream_count_record, &stream_end_record,     NULL,
};
