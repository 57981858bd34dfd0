/* Reads a message and its latest edit. */
#include "chat/messages/content.h"

#include "base/errors.h"
#include "chat/messages/records.h"

static int read_message(struct chat *chat, const struct channel_key *channel, uint64_t sequence,
                        enum message_kind kind, struct message **out)
{
    struct message_page *page = NULL;
    int rc = chat_read_page(chat, channel, sequence - 1, 1, &page);
    if (rc != 0) {
        return rc == ERR_TRIMMED ? ERR_NOT_FOUND : rc;
    }
    if (page->count > 0 && page->messages[0]->kind == kind && !page->messages[0]->is_deleted) {
        *out = message_ref(page->messages[0]);
    } else {
        rc = ERR_NOT_FOUND;
    }
    page_unref(page);
    return rc;
}

int content_read_original(struct chat *chat, const struct channel_key *channel, uint64_t sequence,
                          struct message **out)
{
    return read_message(chat, channel, sequence, MESSAGE_PLAIN, out);
}

int content_list_edits(struct chat *chat, const struct channel_key *channel, uint64_t sequence,
                       struct buf *out)
{
    const struct record_key key = RECORD_KEY(
        edit_list_record, channel_life(channel->number, channel->created_index), sequence);
    return chat_get_value(chat, record_key_bytes(&key), out);
}

/* Finds the last edit that the reader of `channel` may see; 0: none. */
static int find_edit(struct chat *chat, const struct channel_key *channel, uint64_t sequence,
                     uint64_t *out)
{
    struct buf edits = {0};
    int rc = content_list_edits(chat, channel, sequence, &edits);
    *out = 0;
    for (size_t at = 0; rc == 0 && at + sizeof(uint64_t) <= edits.size; at += sizeof(uint64_t)) {
        uint64_t edit = load_u64(edits.data + at);
        *out = channel->end == 0 || edit < channel->end ? edit : *out;
    }
    buf_finish(&edits);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* The original is read last. A deletion or a trim in between also removes the list of edits, and
 * the original would then pass for the current text. */
int content_read(struct chat *chat, const struct channel_key *channel, uint64_t sequence,
                 struct content *out)
{
    uint64_t edit = 0;
    *out = (struct content){0};
    int rc = find_edit(chat, channel, sequence, &edit);
    if (rc == 0 && edit != 0) {
        rc = read_message(chat, channel, edit, MESSAGE_EDIT, &out->edit);
    }
    /* A later edit may just have erased this one. The original then has the current text. */
    const bool is_edit_erased = rc == ERR_NOT_FOUND;
    if (rc == 0 || is_edit_erased) {
        rc = content_read_original(chat, channel, sequence, &out->original);
    }
    if (rc == 0 && is_edit_erased && !out->original->is_rewritten) {
        rc = ERR_NOT_FOUND;
    }
    if (rc != 0) {
        content_finish(out);
    }
    return rc;
}

void content_finish(struct content *content)
{
    message_unref(content->original);
    message_unref(content->edit);
    *content = (struct content){0};
}

struct bytes content_text(const struct content *content)
{
    struct bytes payload =
        message_payload(content->edit != NULL ? content->edit : content->original);
    return bytes_is_utf8(payload) ? payload : (struct bytes){0};
}

struct bytes content_editor_id(const struct content *content)
{
    const struct message *edit = content->edit;
    if (edit == NULL) {
        return (struct bytes){0};
    }
    struct bytes editor = edit->sender_size > 0 ? message_sender_id(edit) : message_author_id(edit);
    /* A hook never edits, whoever takes its name. */
    bool is_author = !content->original->is_from_hook &&
                     bytes_equal(editor, message_author_id(content->original));
    return is_author ? (struct bytes){0} : editor;
}
