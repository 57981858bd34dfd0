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
#include "chat/metadata/metadata_map.h"
#include "dispatch/access/channel_access.h"
#include "dispatch/subscriptions/extras_rows.h"
#include "dispatch/subscriptions/file_rows.h"

#include <inttypes.h>

bool scheduled_id_read(const char *text, uint64_t *out)
{
    uint8_t id[sizeof(*out)];
    if (!hex_read(text, sizeof(id), id)) {
        return false;
    }
    *out = load_u64_be(id);
    return true;
}

char *scheduled_id_write(struct arena *arena, uint64_t id)
{
    return arena_printf(arena, "%016" PRIx64, id);
}

/* Only a member learns the id that a channel has got when it was made private. */
static int follow_move(struct work *work, const uint8_t *subject, struct scheduled_row *row)
{
    struct chat *chat = work->dispatch->chat;
    struct private_id moved;
    struct channel_info channel;
    int rc = chat_find_move(chat, row->stored.channel_id, &moved);
    if (rc == 0) {
        const struct bytes id = conversation_plain_id(private_id_bytes(&moved));
        rc = channel_access_find_own(chat, id, subject, &channel);
        if (rc == 0 && channel_info_life(&channel) == row->stored.life) {
            row->scheduled.message->channel_id = arena_text(&work->arena, id);
        }
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void fill_mentions(struct arena *arena, const struct scheduled *stored,
                          Raftogram__V1__Mentioned *out)
{
    struct bytes list = stored->mentions;
    struct mention_entry entry = {0};
    struct bytes id;
    (void)mention_list_next(&list, &entry);
    out->is_everyone = entry.is_everyone;
    out->is_here = entry.is_here;
    for (size_t i = 0; i < MESSAGE_MENTIONS_MAX && account_list_next(&entry.ids, &id); i++) {
        if (i < stored->given_user_count) {
            PROTO_ADD_TEXT(arena, out, user_ids, id);
        } else {
            PROTO_ADD_TEXT(arena, out, group_ids, id);
        }
    }
}

static void fill_extras(struct arena *arena, const struct scheduled_content *content,
                        Raftogram__V1__SendMessageRequest *out)
{
    Raftogram__V1__StoredMessage shown = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    struct message_extras extras;
    (void)message_extras_decode(content->extras, &extras);
    extras.link_previews = content->link_previews;
    extras_rows_fill(&extras, arena_new(arena, extras_rows_size(&extras)), &shown);
    out->n_buttons = shown.n_buttons;
    out->buttons = shown.buttons;
    out->n_link_previews = shown.n_link_previews;
    out->link_previews = shown.link_previews;
    out->about_thread_sequence = extras.thread_sequence;
    if (extras.layout != NULL) {
        out->layout = shown.layout;
    }
    if (extras.about_channel_id != NULL) {
        out->about_channel_id = shown.about_channel_id;
    }
}

static void fill_message(struct arena *arena, const struct scheduled *stored,
                         const struct scheduled_content *content,
                         Raftogram__V1__SendMessageRequest *out)
{
    out->channel_id = arena_text(arena, stored->channel_id);
    out->author_id = arena_text(arena, stored->user_id);
    out->client_message_id = arena_text(arena, stored->client_message_id);
    out->payload = (ProtobufCBinaryData){content->payload.size, unconst(content->payload.data)};
    out->target_sequence = stored->target_sequence;
    out->in_thread = stored->thread != THREAD_NONE;
    out->also_in_channel = stored->thread == THREAD_AND_CHANNEL;
    if (stored->has_given_mentions != 0) {
        fill_mentions(arena, stored, PROTO_SET(arena, out, mentioned));
    }
    for (size_t i = 0; i < stored->file_ids.size / FILE_ID_BYTES; i++) {
        char *id = arena_new(arena, FILE_ID_HEX_BYTES + 1);
        hex_write((const uint8_t *)stored->file_ids.data + i * FILE_ID_BYTES, FILE_ID_BYTES, id);
        PROTO_ADD_VALUE(arena, out, file_ids, id);
    }
    if (content->extras.size > 0 || content->link_previews.size > 0) {
        fill_extras(arena, content, out);
    }
    metadata_map_set(arena, &out->base, content->metadata);
}

static void fill_repeat(struct arena *arena, const struct scheduled *stored,
                        Raftogram__V1__Repeat *out)
{
    for (uint32_t weekday = 1; weekday <= 7; weekday++) {
        if ((stored->weekdays >> (weekday - 1) & 1) != 0) {
            PROTO_ADD_VALUE(arena, out, weekdays, weekday);
        }
    }
    out->day_of_month = (uint32_t)stored->day_of_month;
    out->time_zone = arena_text(arena, stored->time_zone);
}

int scheduled_row_load(struct work *work, uint64_t id, struct scheduled_row *row)
{
    struct chat *chat = work->dispatch->chat;
    struct arena *arena = &work->arena;
    const uint8_t *subject = work->call->caller.principal->standing.key;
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
    out->scheduled_id = scheduled_id_write(arena, id);
    out->send_unix_ms = (int64_t)row->stored.send_ms;
    out->is_reminder = scheduled_is_reminder(&row->stored);
    out->failure = arena_text(arena, scheduled_failure(&row->stored, meta.cluster_id));
    fill_message(arena, &row->stored, &content, PROTO_SET(arena, out, message));
    if (scheduled_repeats(&row->stored)) {
        out->series_case = RAFTOGRAM__V1__SCHEDULED__SERIES_REPEAT;
        fill_repeat(arena, &row->stored, PROTO_SET(arena, out, repeat));
    }
    return follow_move(work, subject, row);
}

int scheduled_row_add_files(struct work *work, const struct scheduled_row *row,
                            Raftogram__V1__ListScheduledResponse *out)
{
    SCOPED(buf) memory = {};
    for (size_t at = 0; at < row->stored.file_ids.size; at += FILE_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)row->stored.file_ids.data + at;
        struct file file;
        const int rc = chat_find_file(work->dispatch->chat, id, &memory, &file);
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        if (rc == 0 && file.state == FILE_HELD) {
            const struct message_file described = file_describe(id, &file);
            struct file_row *shown = ARENA_NEW(&work->arena, struct file_row);
            PROTO_ADD_VALUE(&work->arena, out, files, file_row_fill(shown, &described));
        }
    }
    return 0;
}

void scheduled_row_finish(struct scheduled_row *row)
{
    buf_finish(&row->head);
    buf_finish(&row->content);
}
