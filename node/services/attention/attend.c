/* Commands of attention, page tokens, and the rows of threads and messages. */
#include "services/attention/attend.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/unconst.h"
#include "base/utf8.h"
#include "chat/messages/history.h"
#include "dispatch/subscriptions/extras_rows.h"

#include <string.h>

static constexpr size_t PAGE_TOKEN_BYTES = 3 * sizeof(uint64_t);

bool attend_prepare(struct work *work, const char *channel_id, const char *person_id,
                    struct command command)
{
    command.kind = COMMAND_ATTEND;
    command.channel_id = bytes_of_text(channel_id);
    command.author_id = bytes_of_text(person_id);
    work_name_sender(work, &command);
    return work_refuse_command(work, &command) && work_prepare_command(work, &command);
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

char *page_token_of(struct arena *arena, const struct inbox_position *position)
{
    uint8_t data[PAGE_TOKEN_BYTES];
    char *token = arena_new(arena, 2 * sizeof(data) + 1);
    store_u64(data, position->time_ms);
    store_u64(data + 8, position->life);
    store_u64(data + 16, position->sequence);
    hex_write(data, sizeof(data), token);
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

void thread_fill(struct arena *arena, const struct thread_summary *summary, uint64_t root,
                 Raftogram__V1__Thread *out)
{
    out->root_sequence = root;
    out->reply_count = summary->reply_count;
    out->last_sequence = summary->last_sequence;
    out->last_unix_ms = summary->last_timestamp_ms;
    out->is_followed = summary->is_followed;
    out->unread = summary->unread;
    for (size_t i = 0; i < summary->author_count; i++) {
        PROTO_ADD_TEXT(arena, out, author_ids, bytes_of_text(summary->authors[i]));
    }
}

/* A string of protobuf-c ends at a NUL, so those in a text become spaces. */
static char *copy_text(struct arena *arena, struct bytes text, size_t size_max)
{
    const struct bytes copy =
        arena_copy(arena, (struct bytes){text.data, utf8_fit(text, size_max)});
    char *data = unconst(copy.data);
    for (size_t at = strlen(data); at < copy.size; at += strlen(data + at)) {
        data[at] = ' ';
    }
    return data;
}

/* A response has views of stored messages, so work->kept holds them until the call ends. */
struct held_message {
    struct held_message *next;
    struct message_page *page;
    struct stored_messages *rows;
};

static void release_messages(void *kept)
{
    for (struct held_message *held = kept; held != NULL; held = held->next) {
        stored_messages_destroy(held->rows);
        page_unref(held->page);
    }
}

/* Returns the rows of the original and of its edit, or NULL if there is no memory. */
static struct stored_messages *hold_rows(struct work *work, const struct content *content)
{
    struct held_message *held = ARENA_NEW(&work->arena, struct held_message);
    struct held_message *first = work->kept;
    if (first == NULL) {
        work_keep(work, held, release_messages);
    } else {
        held->next = first->next;
        first->next = held;
    }
    struct message_page *page = held->page = page_create(2);
    if (page == NULL) {
        return NULL;
    }
    page->messages[page->count++] = message_ref(content->original);
    if (content->edit != NULL) {
        page->messages[page->count++] = message_ref(content->edit);
    }
    held->rows = stored_messages_create(page);
    return held->rows;
}

static void fill_current(const struct content *content, const struct stored_messages *rows,
                         size_t text_bytes_max, struct current_message *out)
{
    Raftogram__V1__StoredMessage *message = out->message = rows->list[0];
    if (content->edit != NULL) {
        extras_rows_take_edit(message, rows->list[1]);
    }
    const struct message *latest = content->edit != NULL ? content->edit : content->original;
    const struct bytes extras = message_extras(latest);
    extras_rows_omit_images(message);
    if (extras.size - message_extras_link_previews(extras).size -
            message_extras_metadata(extras).size >
        text_bytes_max) {
        message->n_buttons = 0;
        message->form_case = RAFTOGRAM__V1__STORED_MESSAGE__FORM__NOT_SET;
    }
    if (content->edit != NULL || message->payload.len > text_bytes_max) {
        message->payload.len = 0;
    }
    out->held_bytes = message_page_bytes(content->original) +
                      (content->edit != NULL ? message_page_bytes(content->edit) : 0);
    out->bytes = history_bytes_without_images(content->original) - content->original->payload_size +
                 message->payload.len + strlen(out->text) + 2 * (size_t)COMMAND_ID_BYTES_MAX +
                 (content->edit != NULL
                      ? history_bytes_without_images(content->edit) - content->edit->payload_size
                      : 0);
}

int current_message_load(struct work *work, const struct channel_info *channel, uint64_t sequence,
                         size_t text_bytes_max, struct current_message *out)
{
    const struct channel_key key = channel_key_of(channel);
    struct content content;
    const int rc = content_read(work->dispatch->chat, &key, sequence, &content);
    if (rc != 0) {
        return rc;
    }
    const struct stored_messages *rows = hold_rows(work, &content);
    if (rows != NULL) {
        const struct bytes editor_id = content_editor_id(&content);
        out->text = copy_text(&work->arena, content_text(&content), text_bytes_max);
        out->editor_id = editor_id.size > 0 ? copy_text(&work->arena, editor_id, SIZE_MAX) : NULL;
        fill_current(&content, rows, text_bytes_max, out);
    }
    content_finish(&content);
    return rows != NULL ? 0 : ERR_NOMEM;
}
