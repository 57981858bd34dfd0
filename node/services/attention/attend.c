/* Commands of attention, page tokens, and the rows of threads and messages. */
#include "services/attention/attend.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "dispatch/subscriptions/extras_rows.h"

#include <stdlib.h>
#include <string.h>

bool attend_prepare(struct work *work, const char *channel_id, const char *person_id,
                    struct command command)
{
    command.kind = COMMAND_ATTEND;
    command.channel_id = bytes_of_text(channel_id);
    command.author_id = bytes_of_text(person_id);
    work_name_sender(work, &command);
    return work_refuse_command(work, &command) && work_prepare_command(work, &command);
}

void attend_respond_empty(struct work *work)
{
    if (!work_refuse_result(work)) {
        const ProtobufCMessage response = PROTOBUF_C_MESSAGE_INIT(work->call->method->output);
        dispatch_finish_work(work, &response);
    }
}

bool attend_prepare_read(struct work *work, const char *channel_id, const char *reader_id)
{
    const char *fault = channel_id != NULL ? dispatch_channel_id_fault(channel_id) : NULL;
    if (fault == NULL && strlen(reader_id) > COMMAND_ID_BYTES_MAX) {
        fault = "reader_id is too long: at most 256 bytes are allowed";
    }
    work->request.kind = NODE_REQUEST_READ;
    return fault == NULL || work_refuse_field(work, "INVALID_FIELD", fault);
}

bool page_token_parse(const char *token, struct inbox_position *out)
{
    uint8_t data[PAGE_TOKEN_BYTES] = {0};
    bool is_valid =
        token[0] == '\0' || (hex_read(token, sizeof(data), data) && load_u64(data + 8) != 0);
    *out = (struct inbox_position){load_u64(data), load_u64(data + 8), load_u64(data + 16)};
    return is_valid;
}

struct page_token page_token_of(const struct inbox_position *position)
{
    uint8_t data[PAGE_TOKEN_BYTES];
    struct page_token token = {0};
    store_u64(data, position->time_ms);
    store_u64(data + 8, position->life);
    store_u64(data + 16, position->sequence);
    hex_write(data, sizeof(data), token.text);
    return token;
}

bool attend_prepare_list(struct work *work, const char *reader_id, const char *page_token)
{
    struct inbox_position position;
    if (reader_id[0] == '\0') {
        return work_refuse_field(work, "INVALID_FIELD", "reader_id is required");
    }
    if (!page_token_parse(page_token, &position)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "page_token is not the next_page_token of a response");
    }
    return attend_prepare_read(work, NULL, reader_id);
}

Raftogram__V1__Thread *thread_row_fill(struct thread_row *row, uint64_t root)
{
    const struct thread_summary *summary = &row->summary;
    raftogram__v1__thread__init(&row->message);
    row->message.root_sequence = root;
    row->message.reply_count = summary->reply_count;
    row->message.last_sequence = summary->last_sequence;
    row->message.last_unix_ms = summary->last_timestamp_ms;
    row->message.is_followed = summary->is_followed;
    row->message.unread = summary->unread;
    row->message.n_author_ids = summary->author_count;
    row->message.author_ids = row->authors;
    for (size_t i = 0; i < summary->author_count; i++) {
        row->authors[i] = row->summary.authors[i];
    }
    return &row->message;
}

/* A string of protobuf-c ends at a NUL, so those in a text become spaces. */
static char *copy_text(struct bytes text, size_t size_max)
{
    const char *data = text.data;
    const size_t size = utf8_fit(text, size_max);
    /* NOLINTNEXTLINE(clang-analyzer-optin.portability.UnixAPI): no text has SIZE_MAX bytes */
    char *copy = calloc(1, size + 1);
    for (size_t i = 0; copy != NULL && i < size; i++) {
        copy[i] = data[i];
        if (copy[i] == '\0') {
            copy[i] = ' ';
        }
    }
    return copy;
}

static void fill_current(const struct content *content, size_t text_bytes_max,
                         struct current_message *out)
{
    Raftogram__V1__StoredMessage *message = out->message = out->rows->list[0];
    if (content->edit != NULL) {
        extras_rows_take_edit(message, out->rows->list[1]);
    }
    const struct message *latest = content->edit != NULL ? content->edit : content->original;
    if (latest->extras_size > text_bytes_max) {
        message->n_buttons = 0;
        message->form_case = RAFTOGRAM__V1__STORED_MESSAGE__FORM__NOT_SET;
    }
    if (content->edit != NULL || message->payload.len > text_bytes_max) {
        message->payload.len = 0;
    }
    out->bytes =
        message_page_bytes(content->original) - content->original->payload_size +
        message->payload.len + strlen(out->text) + 2 * (size_t)COMMAND_ID_BYTES_MAX +
        (content->edit != NULL ? message_page_bytes(content->edit) - content->edit->payload_size
                               : 0);
}

int current_message_load(struct chat *chat, const struct channel_info *channel, uint64_t sequence,
                         size_t text_bytes_max, struct current_message *out)
{
    const struct channel_key key = channel_key_of(channel);
    struct content content;
    int rc = content_read(chat, &key, sequence, &content);
    if (rc != 0) {
        return rc;
    }
    const struct bytes editor_id = content_editor_id(&content);
    *out = (struct current_message){
        .text = copy_text(content_text(&content), text_bytes_max),
        .editor_id = editor_id.size > 0 ? copy_text(editor_id, SIZE_MAX) : NULL,
        .page = page_create(2),
    };
    if (out->page != NULL) {
        out->page->messages[out->page->count++] = message_ref(content.original);
        if (content.edit != NULL) {
            out->page->messages[out->page->count++] = message_ref(content.edit);
        }
        out->rows = stored_messages_create(out->page);
    }
    if (out->rows == NULL || out->text == NULL || (editor_id.size > 0 && out->editor_id == NULL)) {
        current_message_finish(out);
        rc = ERR_NOMEM;
    } else {
        fill_current(&content, text_bytes_max, out);
    }
    content_finish(&content);
    return rc;
}

void current_message_finish(struct current_message *current)
{
    stored_messages_destroy(current->rows);
    page_unref(current->page);
    free(current->text);
    free(current->editor_id);
}
