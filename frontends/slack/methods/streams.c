/* chat.startStream, .appendStream and .stopStream. A piece may end inside a reference, so the
 * pieces are stored as they are written, and the node reads the whole text at the end. */
#include "services/streams/streams.h"
#include "base/unconst.h"
#include "blocks/content.h"
#include "markup/markup.h"
#include "raftogram/v1/apps.pb-c.h"
#include "slack/messages.h"
#include "slack/send.h"
#include "slack/target.h"

struct piece {
    struct buf text;
    struct buf chunks;
    struct buf layout;
    const char *error;
    struct slack_content first; /* of a start: the text for clients that know no streams */
    uint64_t sequence;
    slack_step *next;
    struct slack_messages described;
};

static void finish_piece(void *state)
{
    struct piece *piece = state;
    buf_finish(&piece->text);
    buf_finish(&piece->chunks);
    buf_finish(&piece->layout);
    slack_content_finish(&piece->first);
    slack_messages_finish(&piece->described);
}

static const struct slack_state_kind piece_kind = SLACK_STATE_KIND(struct piece, finish_piece);

static struct piece *piece_of(struct slack_call *call)
{
    return slack_state(call, &piece_kind);
}

/* ---- arguments ---- */

static bool write_json(json_t *value, struct buf *out)
{
    const bool is_valid = blocks_restore_numbers(value) == 0;
    if (is_valid && json_array_size(value) + json_object_size(value) > 0) {
        json_append_value(out, value);
    }
    out->failed |= value == NULL;
    return is_valid;
}

static json_t *given(const struct slack_call *call, const char *name)
{
    json_t *value = slack_json(call, name);
    return json_is_null(value) || markup_is(value, "") ? NULL : value;
}

static void read_piece(struct slack_call *call)
{
    struct piece *piece = piece_of(call);
    const json_t *chunks = given(call, "chunks");
    json_auto_t *others = json_array();
    buf_append_text(&piece->text, slack_text(call, "markdown_text"));
    for (size_t i = 0; i < json_array_size(chunks); i++) {
        json_t *chunk = json_array_get(chunks, i);
        if (markup_is(json_object_get(chunk, "type"), "markdown_text")) {
            markup_verbatim(json_object_get(chunk, "text"), &piece->text);
        } else {
            piece->chunks.failed |= json_array_append(others, chunk) != 0;
        }
    }
    const bool is_list =
        write_json(others, &piece->chunks) && (chunks == NULL || json_is_array(chunks));
    piece->error =
        is_list ? streams_find_chunks_error(buf_bytes(&piece->chunks)) : "chunks must be a list";
}

static void read_first_piece(struct slack_call *call)
{
    struct piece *piece = piece_of(call);
    read_piece(call);
    json_auto_t *arguments = json_pack("{ss}", "markdown_text", buf_text(&piece->text));
    if (slack_content_read(&piece->first, arguments) != NULL) {
        buf_append_text(&piece->first.text, "…");
    }
}

static void read_last_piece(struct slack_call *call)
{
    struct piece *piece = piece_of(call);
    read_piece(call);
    json_auto_t *layout = json_pack("{sO*,sO*}", "blocks", given(call, "blocks"), "metadata",
                                    given(call, "metadata"));
    if (!write_json(layout, &piece->layout)) {
        piece->error = "blocks or metadata is nested too deeply";
    }
}

static void on_read(struct slack_call *call)
{
    struct piece *piece = piece_of(call);
    struct buf *parts[] = {&piece->text, &piece->chunks, &piece->layout};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        (void)buf_text(parts[i]);
        call->lacks_memory |= buf_failed(parts[i]);
        slack_charge(call, 2 * parts[i]->capacity); /* the exchange keeps a copy */
    }
    if (call->lacks_memory) {
        slack_ok(call);
    } else if (piece->error != NULL) {
        slack_fail(call, "invalid_arguments", piece->error);
    } else {
        piece->next(call);
    }
}

static void begin(struct slack_call *call, slack_step *read, slack_step *next)
{
    piece_of(call)->next = next;
    slack_work(call, read, on_read);
}

/* ---- shared steps ---- */

static void end(struct slack_call *call, struct slack_ts ts)
{
    slack_put_text(call, call->result, "channel",
                   slack_channel_id(slack_target(call)->channel).text);
    slack_put_text(call, call->result, "ts", ts.text);
    slack_ok(call);
}

static void end_with_target(struct slack_call *call)
{
    end(call, slack_ts_of(slack_target(call)->ts_offset, slack_target(call)->message));
}

static void append(struct slack_call *call, bool is_first, slack_step *next)
{
    struct piece *piece = piece_of(call);
    char id[SLACK_MESSAGE_ID_BYTES];
    slack_new_message_id(id);
    Raftogram__V1__AppendStreamRequest request = RAFTOGRAM__V1__APPEND_STREAM_REQUEST__INIT;
    request.channel_id = slack_target(call)->channel->channel_id;
    request.sequence = piece->sequence;
    request.text = unconst(buf_text(&piece->text));
    request.chunks = unconst(buf_text(&piece->chunks));
    request.client_message_id = id;
    request.replaces_text = is_first;
    request.is_markdown = true;
    slack_request(call, DISPATCH_APPEND_STREAM, &request.base, next);
}

/* ---- chat.startStream ---- */

static void on_dated(struct slack_call *call)
{
    end(call, slack_found_ts(&call->exchange));
}

static void on_restated(struct slack_call *call)
{
    slack_find_ts(slack_finally(call, on_dated), slack_target(call)->channel->channel_id,
                  piece_of(call)->sequence);
}

static void on_started(struct slack_call *call)
{
    const Raftogram__V1__SendMessageResponse *sent = call->exchange.response;
    piece_of(call)->sequence = sent->sequence;
    append(call, true, on_restated);
}

static void on_root(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    char id[SLACK_MESSAGE_ID_BYTES];
    slack_new_message_id(id);
    Raftogram__V1__SendMessageRequest request = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    slack_content_fill(&piece_of(call)->first, &request);
    request.channel_id = place->channel->channel_id;
    request.client_message_id = id;
    request.target_sequence = place->message != NULL ? place->message->sequence : place->sequence;
    request.in_thread = request.target_sequence != 0;
    request.is_streaming = true;
    slack_request(call, DISPATCH_SEND_MESSAGE, &request.base, on_started);
}

static void on_destination(struct slack_call *call)
{
    if (slack_text(call, "thread_ts")[0] == '\0') {
        on_root(call);
        return;
    }
    slack_find_root(slack_then(call, on_root), slack_target(call), slack_text(call, "thread_ts"));
}

static void find_destination(struct slack_call *call)
{
    slack_find_destination(slack_then(call, on_destination), slack_target(call),
                           slack_text(call, "channel"));
}

static void start_stream(struct slack_call *call)
{
    begin(call, read_first_piece, find_destination);
}

/* ---- chat.appendStream ---- */

static void on_growing(struct slack_call *call)
{
    piece_of(call)->sequence = slack_target(call)->sequence;
    append(call, false, end_with_target);
}

static void find_growing(struct slack_call *call)
{
    slack_find_target(call, "ts", on_growing);
}

static void append_stream(struct slack_call *call)
{
    begin(call, read_piece, find_growing);
}

/* ---- chat.stopStream ---- */

/* The stream has ended, so the call succeeds even without the message. */
static void on_described(struct slack_call *call)
{
    json_t *message = json_array_get(piece_of(call)->described.list, 0);
    if (message != NULL) {
        (void)slack_put(call, call->result, "message", json_incref(message));
    }
    end_with_target(call);
}

static void on_stopped(struct slack_call *call)
{
    const Raftogram__V1__StopStreamResponse *stopped = call->exchange.response;
    const struct slack_place *place = slack_target(call);
    struct slack_messages *described = &piece_of(call)->described;
    *described = (struct slack_messages){
        .base_url = call->base_url, .channel = place->channel, .as_of = stopped->sequence};
    slack_describe_messages(slack_finally(call, on_described), described, place->ts_offset,
                            &place->message, 1);
}

static void on_ending(struct slack_call *call)
{
    struct piece *piece = piece_of(call);
    char id[SLACK_MESSAGE_ID_BYTES];
    slack_new_message_id(id);
    Raftogram__V1__StopStreamRequest request = RAFTOGRAM__V1__STOP_STREAM_REQUEST__INIT;
    request.channel_id = slack_target(call)->channel->channel_id;
    request.sequence = piece->sequence = slack_target(call)->sequence;
    request.text = unconst(buf_text(&piece->text));
    request.chunks = unconst(buf_text(&piece->chunks));
    request.layout = unconst(buf_text(&piece->layout));
    request.client_message_id = id;
    slack_request(call, DISPATCH_STOP_STREAM, &request.base, on_stopped);
}

static void find_ending(struct slack_call *call)
{
    slack_find_target(call, "ts", on_ending);
}

static void stop_stream(struct slack_call *call)
{
    begin(call, read_last_piece, find_ending);
}

static const struct slack_error start_errors[] = {
    {"TARGET_NOT_FOUND", "thread_not_found"},
    {"USER_NOT_FOUND", "channel_not_found"},
    {0},
};
static const struct slack_error errors[] = {
    {"NOT_STREAMING", "message_not_in_streaming_state"},
    {"NOT_AUTHOR", "message_not_owned_by_app"},
    {"INVALID_FIELD", "invalid_blocks"},
    {0},
};

const struct slack_method slack_streams_methods[] = {
    {"chat.startStream", start_stream, .required = {"channel"}, .errors = start_errors},
    {"chat.appendStream", append_stream, .required = {"channel", "ts"}, .errors = errors},
    {"chat.stopStream", stop_stream, .required = {"channel", "ts"}, .errors = errors},
    {0},
};
