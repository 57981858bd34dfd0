/* Queries about files. */
#include "chat/files/file_queries.h"

#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <string.h>

bool chat_has_files(const struct chat *chat)
{
    return atomic_load(&chat->has_files);
}

int chat_get_file_usage(struct chat *chat, struct file_usage *out)
{
    *out = (struct file_usage){0};
    return chat_has_files(chat) ? CHAT_READ(chat, NULL, out, file_usage_record) : 0;
}

int chat_find_file(struct chat *chat, const uint8_t id[FILE_ID_BYTES], struct buf *memory,
                   struct file *out)
{
    return CHAT_FIND(chat, memory, out, file_record, id);
}

int chat_read_file_chunk(struct chat *chat, const uint8_t id[FILE_ID_BYTES],
                         const struct file *file, uint64_t number, struct buf *out)
{
    size_t end = out->size + file_chunk_size(file->size_bytes, number);
    int rc = chat_get_record(chat, RECORD_KEY(file_chunk_record, id, number), out);
    return rc == 0 && out->size != end ? ERR_CORRUPT : rc;
}

int chat_get_file_bucket(struct chat *chat, struct buf *memory, struct file_bucket *out)
{
    *out = (struct file_bucket){0};
    return chat_has_files(chat) ? CHAT_READ(chat, memory, out, bucket_record) : 0;
}

int file_bucket_read(const struct store *store, struct store_read *read, struct file_bucket *out)
{
    const struct record_key key = RECORD_KEY(bucket_record);
    struct bytes value = {0};
    int rc = store->ops->get_value(read, record_key_bytes(&key), &value);
    return rc == 0 ? RECORD_DECODE(bucket_record, value, out) : rc;
}

int chat_read_file_sums(struct chat *chat, const uint8_t id[FILE_ID_BYTES], struct buf *out)
{
    return chat_get_record(chat, RECORD_KEY(file_sums_record, id), out);
}

/* ---- obsolete files ---- */

/* `*life` is that of the file's channel if the file is attached, else 0. */
static int judge(struct chat *chat, const uint8_t *id, uint64_t now_ms, bool *is_obsolete,
                 uint64_t *life)
{
    SCOPED(buf) memory = {};
    struct file file;
    struct channel_info channel;
    struct file_home home = {0};
    int rc = chat_find_file(chat, id, &memory, &file);
    if (rc == 0 && file.state != FILE_DISCARDED && !file_is_unbound(&file)) {
        rc = chat_find_recorded_channel(chat, file.channel_id, &channel);
        if (rc == 0) {
            home = (struct file_home){channel_info_life(&channel), channel.first_sequence};
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    *is_obsolete = rc == 0 && file_is_obsolete(&file, home, now_ms);
    *life = rc == 0 && file.state == FILE_ATTACHED ? file.life : 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_find_obsolete_files(struct chat *chat, struct file_walk *walk, uint64_t now_ms,
                             struct obsolete_files *found)
{
    const struct record_key prefix = RECORD_PREFIX(file_index_record, walk->state);
    struct record_key after = walk->after;
    size_t count_before = found->count;
    for (size_t i = 0; i < FILE_LOOKS_MAX && found->count < FILE_SWEPT_MAX; i++) {
        struct record_key key = after;
        int rc = chat_next_record(chat, &prefix, &key, NULL);
        if (rc == ERR_NOT_FOUND) {
            key.size = 0;
            rc = 0;
        } else if (rc == 0 && key.size < FILE_ID_BYTES) {
            rc = ERR_CORRUPT;
        }
        bool is_obsolete = false;
        uint64_t life = 0;
        if (rc == 0 && key.size > 0) {
            rc = judge(chat, key.data + key.size - FILE_ID_BYTES, now_ms, &is_obsolete, &life);
        }
        if (rc != 0) {
            return rc;
        }
        if (is_obsolete) {
            memcpy(found->ids[found->count++], key.data + key.size - FILE_ID_BYTES, FILE_ID_BYTES);
        }
        /* A channel is trimmed from the front, so its later files stay too. */
        after = !is_obsolete && life != 0 && walk->state == FILE_ATTACHED
                    ? RECORD_PREFIX(file_index_record, FILE_ATTACHED, life + 1)
                    : key;
        if (found->count == count_before) {
            walk->after = after;
        }
        if (key.size == 0) {
            break;
        }
    }
    return 0;
}

int obsolete_files_encode(const struct obsolete_files *found, struct buf *out)
{
    const struct file_change change = {.operation = FILE_SWEEP,
                                       .ids = {found->ids, found->count * FILE_ID_BYTES}};
    SCOPED(buf) value = {};
    file_change_encode(&change, &value);
    command_encode(&(struct command){.kind = COMMAND_FILE, .value = buf_bytes(&value)}, out);
    return buf_failed(&value) || buf_failed(out) ? ERR_NOMEM : 0;
}
