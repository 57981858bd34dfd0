/* Turns the records of a scheduled message back into its request. */
#include "services/scheduled/rows.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/unconst.h"
#include "chat/apps/extras.h"
#include "chat/attention/mention_list.h"
#include "chat/files/file_queries.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"
#include "dispatch/access/channel_access.h"
#include "dispatch/subscriptions/extras_rows.h"

#include <stdlib.h>
#include <string.h>

bool scheduled_id_read(const char *text, uint64_t *out)
{
    uint8_t id[sizeof(*out)];
    if (!hex_read(text, sizeof(id), id)) {
        return false;
    }
    *out = load_u64_be(id);
    return true;
}

char *scheduled_id_write(uint64_t id, char out[SCHEDULED_ID_HEX_BYTES + 1])
{
    uint8_t bytes[sizeof(id)];
    store_u64_be(bytes, id);
    hex_write(bytes, sizeof(bytes), out);
    return out;
}

static char *copy_text(char *out, struct bytes text)
{
    if (text.size > 0) {
        memcpy(out, text.data, text.size);
    }
    out[text.size] = '\0';
    return out;
}

/* Only a member learns the id that a channel has got when it was made private. */
static int follow_move(struct chat *chat, const uint8_t *subject, struct scheduled_row *row)
{
    struct private_id moved;
    struct channel_info channel;
    int rc = chat_find_move(chat, row->stored.channel_id, &moved);
    if (rc == 0) {
        const struct bytes id = conversation_plain_id(private_id_bytes(&moved));
        rc = channel_access_find_own(chat, id, subject, &channel);
        if (rc == 0 && channel_info_life(&channel) == row->stored.life) {
            (void)copy_text(row->channel_id, id);
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static Raftogram__V1__Mentioned *fill_mentions(struct scheduled_row *row)
{
    Raftogram__V1__Mentioned *out = &row->mentioned;
    struct bytes list = row->stored.mentions;
    struct mention_entry entry = {0};
    size_t count = 0;
    (void)mention_list_next(&list, &entry);
    for (struct bytes id; count < MESSAGE_MENTIONS_MAX && account_list_next(&entry.ids, &id);) {
        row->mentioned_ids[count++] = unconst(id.data);
    }
    raftogram__v1__mentioned__init(out);
    out->is_everyone = entry.is_everyone;
    out->is_here = entry.is_here;
    out->n_user_ids = count < row->stored.given_user_count ? count : row->stored.given_user_count;
    out->user_ids = row->mentioned_ids;
    out->n_group_ids = count - out->n_user_ids;
    out->group_ids = row->mentioned_ids + out->n_user_ids;
    return out;
}

static int fill_extras(struct scheduled_row *row, struct bytes encoded)
{
    Raftogram__V1__StoredMessage shown = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    struct message_extras extras;
    (void)message_extras_decode(encoded, &extras);
    row->buttons = malloc(extras_rows_size(&extras) + 1);
    if (row->buttons == NULL) {
        return ERR_NOMEM;
    }
    extras_rows_fill(&extras, row->buttons, &shown);
    row->message.n_buttons = shown.n_buttons;
    row->message.buttons = shown.buttons;
    row->message.about_thread_sequence = extras.thread_sequence;
    if (extras.layout != NULL) {
        row->message.layout = shown.layout;
    }
    if (extras.about_channel_id != NULL) {
        row->message.about_channel_id = shown.about_channel_id;
    }
    return 0;
}

static int fill_message(struct scheduled_row *row, const struct scheduled_content *content)
{
    const struct scheduled *stored = &row->stored;
    Raftogram__V1__SendMessageRequest *out = &row->message;
    raftogram__v1__send_message_request__init(out);
    out->channel_id = copy_text(row->channel_id, stored->channel_id);
    out->author_id = copy_text(row->author_id, stored->user_id);
    out->client_message_id = copy_text(row->client_message_id, stored->client_message_id);
    out->payload = (ProtobufCBinaryData){content->payload.size, unconst(content->payload.data)};
    out->target_sequence = stored->target_sequence;
    out->in_thread = stored->thread != THREAD_NONE;
    out->also_in_channel = stored->thread == THREAD_AND_CHANNEL;
    out->mentioned = stored->has_given_mentions != 0 ? fill_mentions(row) : NULL;
    out->n_file_ids = stored->file_ids.size / FILE_ID_BYTES;
    out->file_ids = row->file_ids;
    for (size_t i = 0; i < out->n_file_ids; i++) {
        row->file_ids[i] = row->file_texts[i];
        hex_write((const uint8_t *)stored->file_ids.data + i * FILE_ID_BYTES, FILE_ID_BYTES,
                  row->file_ids[i]);
    }
    return content->extras.size > 0 ? fill_extras(row, content->extras) : 0;
}

static int load(struct chat *chat, const uint8_t *subject, uint64_t id, struct scheduled_row *row)
{
    struct scheduled_content content;
    struct store_meta meta;
    int rc = CHAT_FIND(chat, &row->head, &row->stored, scheduled_record, subject, id);
    if (rc == 0) {
        rc = CHAT_FIND(chat, &row->content, &content, scheduled_content_record, subject, id);
    }
    if (rc != 0) {
        return rc;
    }
    chat_get_meta(chat, &meta);
    Raftogram__V1__Scheduled *out = &row->scheduled;
    raftogram__v1__scheduled__init(out);
    out->scheduled_id = scheduled_id_write(id, row->id);
    out->message = &row->message;
    out->send_unix_ms = (int64_t)row->stored.send_ms;
    out->is_reminder = scheduled_is_reminder(&row->stored);
    out->failure = copy_text(row->failure, scheduled_failure(&row->stored, meta.cluster_id));
    rc = fill_message(row, &content);
    return rc == 0 ? follow_move(chat, subject, row) : rc;
}

int scheduled_row_create(struct chat *chat, const uint8_t *subject, uint64_t id,
                         struct scheduled_row **out)
{
    struct scheduled_row *row = calloc(1, sizeof(*row));
    const int rc = row != NULL ? load(chat, subject, id, row) : ERR_NOMEM;
    if (rc != 0) {
        scheduled_row_destroy(row);
        return rc;
    }
    *out = row;
    return 0;
}

int scheduled_row_load_files(struct chat *chat, struct scheduled_row *row)
{
    SCOPED(buf) memory = {};
    int rc = 0;
    for (size_t at = 0; rc == 0 && at < row->stored.file_ids.size; at += FILE_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)row->stored.file_ids.data + at;
        struct file file;
        rc = chat_find_file(chat, id, &memory, &file);
        if (rc == 0 && file.state == FILE_HELD) {
            const struct message_file described = file_describe(id, &file);
            (void)file_row_fill(&row->files[row->file_count++], &described);
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc;
}

void scheduled_row_destroy(struct scheduled_row *row)
{
    if (row != NULL) {
        buf_finish(&row->head);
        buf_finish(&row->content);
        free(row->buttons);
        free(row);
    }
}
