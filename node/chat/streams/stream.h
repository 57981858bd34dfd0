/* A streamed answer: a bot's message whose text grows until its first EDIT.
 *
 * Its pieces form a *log* of bytes, which is cut into records of equal size. So an append writes
 * little, and a reader's cursor is an offset.
 *
 * Pieces are no entries of the channel, so they take no sequences and reach no subscriber.
 *
 * An inbox's indexes need times and sequences in the same order. So an answer's items keep the
 * position of its start, and are hidden until its end. */
#ifndef RAFTOGRAM_CHAT_STREAMS_STREAM_H
#define RAFTOGRAM_CHAT_STREAMS_STREAM_H

#include "chat/command.h"
#include "chat/hub_topics.h"
#include "store/message_extras.h"

#define STREAM_FORMAT 12
#define STREAM_BYTES_MAX (192u << 10) /* of the log */
#define STREAM_SEGMENT_BYTES 1024u
#define STREAM_CHUNKS_BYTES_MAX (24u << 10) /* of one piece */
#define STREAM_PIECES_MAX 32768
#define STREAM_ID_BYTES 8
#define STREAM_ID_BUCKETS 16
#define STREAMS_PER_BOT_MAX 200
#ifndef STREAM_SILENCE_MS
#define STREAM_SILENCE_MS (UINT64_C(5) * 60 * 1000)
#endif

/* Further bits of struct recipients' flags. Inboxes leave the message out while it is STREAMING. */
enum { RECIPIENTS_STREAMED = 1 << 4, RECIPIENTS_STREAMING = 1 << 5 };

struct stream {
    struct bytes bot_id;
    struct bytes stored_id; /* of its channel */
    uint64_t size_bytes;    /* of its log */
    uint64_t text_bytes;
    uint64_t piece_count;
    uint64_t active_ms;
};
RECORD_TYPE(stream_record, struct stream, uint64_t life, uint64_t sequence);
RECORD_TYPE(stream_segment_record, struct bytes, uint64_t life, uint64_t sequence, uint64_t number);
/* The digests of the pieces' client ids. */
RECORD_TYPE(stream_ids_record, struct bytes, uint64_t life, uint64_t sequence, uint64_t bucket);

struct stream_number {
    uint64_t value;
};
/* How many streams a bot has open. */
RECORD_TYPE(stream_count_record, struct stream_number, const uint8_t *subject);
/* The answer that an EDIT has ended, for those who look for the recipients of new entries. */
RECORD_TYPE(stream_end_record, struct stream_number, uint64_t life, uint64_t edit_sequence);

static inline uint64_t streams_topic(uint64_t life)
{
    return hub_topic_of(RECORD_PREFIX(stream_record, life));
}

struct message;

enum stream_part stream_part_of(struct bytes extras);
/* True for the entry that first has a message's whole text: the MESSAGE, or a stream's end. */
bool stream_is_whole_message(const struct message *entry);

/* ---- the log ---- */

enum piece_flag { PIECE_REPLACES_TEXT = 1 << 0, PIECE_IS_MARKDOWN = 1 << 1 };

/* The texts are UTF-8 without NUL. */
struct stream_piece {
    uint64_t flags;
    struct bytes text;
    struct bytes chunks; /* JSON */
};
void stream_log_add(struct buf *log, const struct stream_piece *piece);
/* Takes the next one from the front. False: none begins there. */
bool stream_log_next(struct bytes *log, struct stream_piece *out);

/* ---- the value of a COMMAND_STREAM. The numbers are stored ---- */

enum stream_operation {
    STREAM_APPEND,
    STREAM_STOP,
    STREAM_SWEEP, /* the leader's: follows a move, and ends a stream that is silent or gone */
};

struct stream_change {
    uint64_t operation;
    struct bytes channel_id; /* SWEEP: `life` instead */
    uint64_t life;
    uint64_t claims;
    uint64_t sequence;
    struct bytes client_id; /* APPEND: empty, or a digest */
    /* APPEND: the most that the text may have. Otherwise that of the log which gave the final EDIT.
     */
    uint64_t size_bytes;
    struct stream_piece piece; /* unless it is an APPEND, its text is the EDIT's payload */
    struct bytes bot_id;       /* STOP */
    struct bytes mentions;     /* of the EDIT */
    struct bytes extras;       /* the same */
};
void stream_change_encode(const struct stream_change *change, struct buf *out);
/* The bytes are views of `value`. Errors: ERR_CORRUPT. */
[[nodiscard]] int stream_change_decode(struct bytes value, struct stream_change *out);

#endif
