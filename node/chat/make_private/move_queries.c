/* Reads tombstones, and chooses the next command of a cleanup. */
#include "chat/make_private/move_queries.h"

#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/make_private/move.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_type.h"

static int take_id(const struct store_channel_state *state, struct bytes name,
                   struct private_id *out)
{
    if (!move_is_tombstone(state, name)) {
        return ERR_NOT_FOUND;
    }
    (void)conversation_mark_id(name, out);
    return 0;
}

static int find_stored(struct chat *chat, struct bytes former_id, struct private_id *out)
{
    struct chat_read read;
    struct store_channel row;
    int rc = chat_read_begin(chat, &read);
    if (rc == 0) {
        rc = chat->ops->get_channel(read.read, former_id, &row);
        rc = rc == 0 ? take_id(&row.state, row.name, out) : rc;
        chat_read_end(chat, &read);
    }
    return chat_note_damage(chat, rc);
}

int chat_find_move(struct chat *chat, struct bytes former_id, struct private_id *out)
{
    if (former_id.size == 0 || former_id.size > COMMAND_ID_BYTES_MAX ||
        conversation_is_marked(former_id) || !atomic_load(&chat->has_conversations)) {
        return ERR_NOT_FOUND;
    }
    pthread_mutex_lock(&chat->lock);
    const struct overlay_channel *channel = overlay_find_channel(&chat->overlay, former_id);
    const int rc = channel != NULL && channel->is_published
                       ? take_id(&channel->published, name_bytes(channel->published_name), out)
                       : ERR_NOT_FOUND;
    pthread_mutex_unlock(&chat->lock);
    return channel != NULL ? rc : find_stored(chat, former_id, out);
}

int chat_find_recorded_channel(struct chat *chat, struct bytes stored_id, struct channel_info *out)
{
    struct private_id moved;
    int rc = chat_find_kept_channel(chat, stored_id, out);
    if (rc != ERR_NOT_FOUND) {
        return rc;
    }
    rc = chat_find_move(chat, stored_id, &moved);
    return rc == 0 ? chat_find_kept_channel(chat, private_id_bytes(&moved), out) : rc;
}

int chat_find_move_cleanup(struct chat *chat, struct record_key *turn, struct buf *out)
{
    const struct record_key cleanups = RECORD_PREFIX(move_cleanup_record);
    struct key_parts parts;
    int rc = chat_next_record(chat, &cleanups, turn, NULL);
    if (rc == ERR_NOT_FOUND && turn->size > 0) {
        turn->size = 0;
        rc = chat_next_record(chat, &cleanups, turn, NULL);
    }
    if (rc != 0) {
        return rc;
    }
    if (!record_key_parse(&move_cleanup_record, record_key_bytes(turn), &parts)) {
        return ERR_CORRUPT;
    }
    struct buf value = {0};
    move_change_encode(&(struct move_change){.operation = MOVE_CLEAN_UP, .life = parts.life},
                       &value);
    command_encode(&(struct command){.kind = COMMAND_MAKE_PRIVATE, .value = buf_bytes(&value)},
                   out);
    out->failed |= buf_failed(&value);
    buf_finish(&value);
    return 0;
}
