/* ReadStreams. */
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/messages/records.h"
#include "chat/streams/stream_queries.h"
#include "dispatch/handler.h"
#include "dispatch/waits.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/streams/answer.h"

#define CURSORS_MAX 100
#define READ_BYTES_MAX (256u << 10) /* of logs; the last one may exceed it */

struct reading {
    Raftogram__V1__ReadStreamsResponse response;
    struct arena *arena;
    struct chat *chat;
    struct channel_info channel;
    struct buf log;
    size_t read_bytes;
    struct stream_answer added[CURSORS_MAX]; /* an update has a view of its text */
};

static void reading_finish(struct reading *reading)
{
    for (size_t i = 0; i < reading->response.n_updates; i++) {
        stream_answer_finish(&reading->added[i]);
    }
    buf_finish(&reading->log);
}

/* Errors: ERR_INVALID (no piece begins there), and those of chat_read_stream_log(). */
static int read_from(struct reading *reading, const Raftogram__V1__StreamUpdate *row,
                     uint64_t offset, struct stream_answer *out)
{
    const int rc = chat_read_stream_log(reading->chat, channel_info_life(&reading->channel),
                                        row->sequence, offset, row->offset, &reading->log);
    struct bytes log = buf_bytes(&reading->log);
    struct stream_piece first;
    if (rc != 0 || !stream_log_next(&log, &first)) {
        return rc != 0 ? rc : ERR_INVALID;
    }
    reading->read_bytes += reading->log.size;
    stream_answer_add_log(out, buf_bytes(&reading->log));
    return 0;
}

static int read_plan(struct reading *reading, Raftogram__V1__StreamUpdate *row)
{
    SCOPED(stream_answer) whole = {};
    SCOPED(buf) text = {};
    const int rc = read_from(reading, row, 0, &whole);
    json_auto_t *plan = stream_answer_make_plan(&whole);
    json_append_value(&text, plan);
    row->plan = arena_text(reading->arena, bytes_of_text(buf_text(&text)));
    return rc == 0 && (buf_failed(&text) || buf_failed(&whole.text)) ? ERR_NOMEM : rc;
}

/* A wrong cursor, such as one from before a restore, gets the whole text. */
static int fill(struct reading *reading, Raftogram__V1__StreamUpdate *row, uint64_t offset)
{
    struct stream_answer *added = &reading->added[reading->response.n_updates - 1];
    int rc = read_from(reading, row, offset, added);
    rc = rc == ERR_INVALID ? read_from(reading, row, 0, added) : rc;
    if (rc == 0 && (added->tasks != NULL || added->title != NULL)) {
        rc = read_plan(reading, row);
    }
    row->text = unconst(buf_text(&added->text));
    row->replaces_text = (added->flags & PIECE_REPLACES_TEXT) != 0;
    row->is_markdown = (added->flags & PIECE_IS_MARKDOWN) != 0;
    return rc == 0 && buf_failed(&added->text) ? ERR_NOMEM : rc;
}

static int read_cursor(struct reading *reading, const Raftogram__V1__StreamCursor *cursor)
{
    const struct channel_info *channel = &reading->channel;
    struct stream stream = {0};
    int rc =
        cursor->sequence >= channel->first_sequence && cursor->sequence <= channel->last_sequence
            ? CHAT_FIND(reading->chat, NULL, &stream, stream_record, channel_info_life(channel),
                        cursor->sequence)
            : ERR_NOT_FOUND;
    if (rc == 0 && stream.size_bytes == cursor->offset) {
        return 0;
    }
    Raftogram__V1__StreamUpdate *row = PROTO_ADD(reading->arena, &reading->response, updates);
    row->sequence = cursor->sequence;
    row->offset = stream.size_bytes;
    rc = rc == 0 ? fill(reading, row, cursor->offset) : rc;
    row->has_ended = rc == ERR_NOT_FOUND;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void respond(struct work *work, struct reading *reading)
{
    const Raftogram__V1__ReadStreamsRequest *request = (const void *)work->call->request;
    /* A piece may have followed the caller's removal from the channel. */
    const bool is_done = reading->response.n_updates > 0
                             ? work_find_channel(work, request->channel_id, &reading->channel)
                             : !work_wait(work, streams_topic(channel_info_life(&reading->channel)),
                                          request->wait_ms);
    if (is_done) {
        dispatch_finish_work(work, &reading->response.base);
    }
}

static void read_streams(struct work *work)
{
    const Raftogram__V1__ReadStreamsRequest *request = (const void *)work->call->request;
    SCOPED(reading) reading = {.arena = &work->arena, .chat = work->dispatch->chat};
    raftogram__v1__read_streams_response__init(&reading.response);
    if (!work_find_channel(work, request->channel_id, &reading.channel)) {
        return;
    }
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < request->n_cursors && reading.read_bytes < READ_BYTES_MAX;
         i++) {
        rc = read_cursor(&reading, request->cursors[i]);
    }
    if (rc == 0) {
        respond(work, &reading);
    } else {
        work_finish_with_error(work, rc);
    }
}

static bool read_prepare(struct work *work)
{
    const Raftogram__V1__ReadStreamsRequest *request = (const void *)work->call->request;
    const char *error = dispatch_channel_id_fault(request->channel_id);
    if (error == NULL && (request->n_cursors == 0 || request->n_cursors > CURSORS_MAX)) {
        error = "cursors: 1 to 100";
    }
    work->request.kind = NODE_REQUEST_READ;
    return error == NULL || work_refuse_field(work, "INVALID_FIELD", error);
}

const struct method_row stream_read_methods[] = {
    METHOD(READ_STREAMS, "ReadStreams", AUTH_READ, METHOD_FOR_END_USERS, read_prepare,
           work_finish_with_outcome, read_streams, .action = CHANNEL_READ),
    {0},
};
