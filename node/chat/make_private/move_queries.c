/* Reads tombstones, and chooses the next command of a cleanup. */
#include "chat/make_private/move_queries.h"

#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/make_private/move.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_type.h"

/* What the row under a public id says about moves. */
struct id_row {
    uint64_t first_life;
    bool is_tombstone;
    struct private_id moved_to;
};

static void take_row(uint64_t number, const struct store_channel_state *state, struct bytes name,
                     struct id_row *out)
{
    out->first_life = move_first_life(number, state);
    out->is_tombstone = move_is_tombstone(state, name);
    if (out->is_tombstone) {
        (void)conversation_mark_id(name, &out->moved_to);
    }
}

static int read_stored(struct chat *chat, struct bytes id, struct id_row *out)
{
    struct chat_read read;
    struct store_channel row;
    int rc = chat_read_begin(chat, &read);
    if (rc == 0) {
        rc = chat->ops->get_channel(read.read, id, &row);
        if (rc == 0) {
            take_row(row.number, &row.state, row.name, out);
        }
        chat_read_end(chat, &read);
    }
    return rc == ERR_NOT_FOUND ? 0 : chat_note_damage(chat, rc);
}

/* Leaves `*out` as it is if there is no such row. */
static int read_row(struct chat *chat, struct bytes id, struct id_row *out)
{
    if (id.size == 0 || id.size > COMMAND_ID_BYTES_MAX || conversation_is_marked(id) ||
        !atomic_load(&chat->has_conversations)) {
        return 0;
    }
    pthread_mutex_lock(&chat->lock);
    const struct overlay_channel *channel = overlay_find_channel(&chat->overlay, id);
    if (channel != NULL && channel->is_published) {
        take_row(channel->number, &channel->published, name_bytes(channel->published_name), out);
    }
    pthread_mutex_unlock(&chat->lock);
    return channel != NULL ? 0 : read_stored(chat, id, out);
}

int chat_find_move(struct chat *chat, struct bytes former_id, struct private_id *out)
{
    struct id_row row = {0};
    const int rc = read_row(chat, former_id, &row);
    if (!row.is_tombstone) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    *out = row.moved_to;
    return 0;
}

int chat_find_first_life(struct chat *chat, struct bytes id, uint64_t *out)
{
    struct id_row row = {0};
    const bool may_be_reused = atomic_load(&chat->command_format) >= COMMAND_RESTRICTIONS_FORMAT;
    const int rc = may_be_reused ? read_row(chat, id, &row) : 0;
    if (rc == 0) {
        *out = row.first_life;
    }
    return rc;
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
    SCOPED(buf) value = {};
    move_change_encode(&(struct move_change){.operation = MOVE_CLEAN_UP, .life = parts.life},
                       &value);
    command_encode(&(struct command){.kind = COMMAND_MAKE_PRIVATE, .value = buf_bytes(&value)},
                   out);
    out->failed |= buf_failed(&value);
    return 0;
}
