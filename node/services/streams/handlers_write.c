/* AppendStream and StopStream. */
#include "base/errors.h"
#include "chat/messages/records.h"
#include "chat/streams/stream_queries.h"
#include "dispatch/access/sender_claims.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/attention/attention.h"
#include "services/streams/final_edit.h"
#include "services/streams/streams.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define APPEND_ROWS 8
#define STOP_ROWS 64
#define STOP_ID_BYTES 48

static size_t text_bytes_max(const struct work *work)
{
    return MIN(work->dispatch->options.max_payload_bytes, STREAM_BYTES_MAX);
}

/* False: the call has been ended. */
static bool check_fields(struct work *work, const char *channel_id, const char *client_id,
                         const char *text, const char *chunks)
{
    const char *error = dispatch_channel_id_fault(channel_id);
    if (error == NULL && strlen(client_id) > COMMAND_ID_BYTES_MAX) {
        error = "client_message_id must be at most 256 bytes";
    }
    error = error != NULL ? error : streams_find_chunks_error(bytes_of_text(chunks));
    if (error != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", error);
    }
    work->request.may_repeat = client_id[0] != '\0';
    return strlen(text) <= text_bytes_max(work) || work_refuse(work, COMMAND_STREAM_TOO_LONG);
}

/* It comes after the permissions, so that those answer as for a send. */
static bool check_account(struct work *work)
{
    const struct principal *caller = work->call->caller.principal;
    return (caller != NULL && caller->standing.has_account) ||
           work_refuse(work, COMMAND_NOT_STREAMING);
}

static bool prepare_change(struct work *work, struct stream_change *change)
{
    SCOPED(buf) value = {};
    change->claims = claims_pack(sender_claims_on(work, change->channel_id));
    stream_change_encode(change, &value);
    struct command command = {.kind = COMMAND_STREAM, .value = buf_bytes(&value)};
    work_name_sender(work, &command);
    command_encode(&command, &work->command);
    work->command.failed |= buf_failed(&value);
    return work_prepare_encoded(work);
}

/* ---- AppendStream ---- */

static void append_start(struct work *work)
{
    if (check_account(work)) {
        work_submit(work);
    }
}

static bool append_prepare(struct work *work)
{
    const Raftogram__V1__AppendStreamRequest *request = (const void *)work->call->request;
    const char *id = request->client_message_id;
    if (!check_fields(work, request->channel_id, id, request->text, request->chunks)) {
        return false;
    }
    uint8_t digest[STREAM_ID_BYTES];
    store_u64(digest, checksum64(id, strlen(id)));
    struct stream_change change = {.operation = STREAM_APPEND,
                                   .channel_id = bytes_of_text(request->channel_id),
                                   .sequence = request->sequence,
                                   .client_id = {digest, id[0] != '\0' ? sizeof(digest) : 0},
                                   .size_bytes = text_bytes_max(work),
                                   .piece = {(request->replaces_text ? PIECE_REPLACES_TEXT : 0u) |
                                                 (request->is_markdown ? PIECE_IS_MARKDOWN : 0u),
                                             bytes_of_text(request->text),
                                             bytes_of_text(request->chunks)}};
    work->expected_rows = APPEND_ROWS;
    work->start = append_start;
    return prepare_change(work, &change);
}

/* ---- StopStream ---- */

/* Without a stream of the caller it reads nothing, and apply tells a repeat from an error. */
static int read_own(struct chat *chat, uint64_t life, struct stream_change *change,
                    struct stream_answer *out)
{
    SCOPED(buf) memory = {};
    struct stream stream;
    int rc = CHAT_FIND(chat, &memory, &stream, stream_record, life, change->sequence);
    if (rc == 0 && bytes_equal(stream.bot_id, change->bot_id)) {
        rc = chat_read_stream_log(chat, life, change->sequence, 0, stream.size_bytes, &memory);
        if (rc == 0) {
            change->size_bytes = stream.size_bytes;
            stream_answer_add_log(out, buf_bytes(&memory));
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int take_given_mentions(struct work *work, Raftogram__V1__Mentioned *given,
                               struct final_edit *edit, struct stream_change *change)
{
    Raftogram__V1__SendMessageRequest message = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    struct attention_mentions mentions = {0};
    message.mentioned = given;
    edit->error = attention_add_mentions(&message, true, work->call, &mentions);
    buf_finish(&edit->mentions);
    edit->mentions = mentions.list;
    change->mentions = buf_bytes(&edit->mentions);
    return edit->error != NULL ? ERR_INVALID : buf_failed(&edit->mentions) ? ERR_NOMEM : 0;
}

/* Errors: ERR_FULL (the text is too long), and those of final_edit_make() and of the store. */
static int compose(struct work *work, uint64_t life, struct final_edit *edit,
                   struct stream_change *change)
{
    const Raftogram__V1__StopStreamRequest *request = (const void *)work->call->request;
    const struct stream_piece last = {0, bytes_of_text(request->text),
                                      bytes_of_text(request->chunks)};
    SCOPED(stream_answer) answer = {};
    int rc = read_own(work->dispatch->chat, life, change, &answer);
    if (rc != 0) {
        return rc;
    }
    stream_answer_add_piece(&answer, &last);
    if (last.text.size > 0 && answer.text.size > text_bytes_max(work)) {
        return ERR_FULL;
    }
    rc = final_edit_make(edit, &answer, change);
    return rc == 0 && request->mentioned != NULL
               ? take_given_mentions(work, request->mentioned, edit, change)
               : rc;
}

/* The request's id counts within its answer, as a piece's does. An EDIT's counts in the channel. */
static struct bytes make_edit_id(const Raftogram__V1__StopStreamRequest *request,
                                 char out[STOP_ID_BYTES])
{
    const struct bytes given = bytes_of_text(request->client_message_id);
    (void)snprintf(out, STOP_ID_BYTES, "stop:%" PRIu64 ":%016" PRIx64, request->sequence,
                   checksum64(given.data, given.size));
    return given.size > 0 ? bytes_of_text(out) : given;
}

static void stop_on_reader(struct reader_job *job, struct reader *reader)
{
    (void)reader;
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__StopStreamRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel) || !check_account(work)) {
        return;
    }
    char id[STOP_ID_BYTES];
    struct stream_change change = {.operation = STREAM_STOP,
                                   .channel_id = bytes_of_text(request->channel_id),
                                   .sequence = request->sequence,
                                   .client_id = make_edit_id(request, id),
                                   .bot_id = bytes_of_text(work->call->caller.principal->subject)};
    SCOPED(final_edit) edit = {.may_mention_everyone = true};
    edit.layout = bytes_of_text(request->layout);
    edit.payload_bytes_max = work->dispatch->options.max_payload_bytes;
    const int rc = compose(work, channel_info_life(&channel), &edit, &change);
    if (rc == ERR_INVALID) {
        (void)work_refuse_field(work, "INVALID_FIELD", edit.error);
    } else if (rc == ERR_FULL) {
        (void)work_refuse(work, COMMAND_STREAM_TOO_LONG);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (prepare_change(work, &change)) {
        work_submit(work);
    }
}

static void on_caught_up(struct work *work)
{
    work_post(work, stop_on_reader);
}

/* The final text needs every piece that any node has acknowledged. */
static void stop_start(struct work *work)
{
    work_catch_up(work, on_caught_up);
}

static bool stop_prepare(struct work *work)
{
    const Raftogram__V1__StopStreamRequest *request = (const void *)work->call->request;
    if (strlen(request->layout) > MESSAGE_LAYOUT_BYTES_MAX) {
        return work_refuse_field(work, "PAYLOAD_TOO_LARGE", "layout must be at most 256 KiB");
    }
    work->expected_rows = STOP_ROWS;
    work->start = stop_start;
    return check_fields(work, request->channel_id, request->client_message_id, request->text,
                        request->chunks);
}

static void stop_applied(struct work *work)
{
    Raftogram__V1__StopStreamResponse response = RAFTOGRAM__V1__STOP_STREAM_RESPONSE__INIT;
    if (!work_refuse_result(work)) {
        response.sequence = work->request.result.sequence;
        dispatch_finish_work(work, &response.base);
    }
}

const struct method_row stream_write_methods[] = {
    METHOD(APPEND_STREAM, "AppendStream", AUTH_SEND, METHOD_WRITES, append_prepare,
           work_respond_empty, .action = CHANNEL_WRITE),
    METHOD(STOP_STREAM, "StopStream", AUTH_SEND, METHOD_WRITES, stop_prepare, stop_applied,
           .action = CHANNEL_WRITE, .request_size = DISPATCH_REQUEST_LARGE),
    {0},
};
