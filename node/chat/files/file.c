/* Files, and the encoding of their changes. */
#include "chat/files/file.h"

#include "base/errors.h"
#include "base/memory.h"
#include "base/sha256.h"
#include "base/text.h"
#include "chat/record_codec.h"

#include <string.h>

/* ---- records ---- */

struct message_file file_describe(const uint8_t id[FILE_ID_BYTES], const struct file *file)
{
    return (struct message_file){id,         file->sha256.data,  (uint32_t)file->size_bytes,
                                 file->name, file->content_type, (uint32_t)file->duration_ms};
}

bool file_is_obsolete(const struct file *file, struct file_home home, uint64_t now_ms)
{
    uint64_t age_ms = now_ms > file->changed_ms ? now_ms - file->changed_ms : 0;
    if (file->state == FILE_DISCARDED || home.life != file->life) {
        return true;
    }
    if (file->state == FILE_ATTACHED) {
        return file->sequence < home.first_sequence;
    }
    if (file_is_open(file)) {
        return age_ms >= FILE_OPEN_MS;
    }
    return file->state < FILE_HELD &&
           age_ms >= (file->state == FILE_UPLOADING ? FILE_SILENT_MS : FILE_UNATTACHED_MS);
}

/* ---- commands ---- */

static const struct record_field change_fields[] = {
    RECORD_NUMBER(file_change, operation),
    RECORD_BYTES(file_change, ids, (size_t)FILE_SWEPT_MAX *FILE_ID_BYTES),
    RECORD_NUMBER(file_change, number),
    RECORD_BYTES(file_change, uploader, ACCOUNT_KEY_BYTES),
    RECORD_BYTES(file_change, name, FILE_TEXT_BYTES_MAX),
    RECORD_BYTES(file_change, content_type, FILE_TEXT_BYTES_MAX),
    RECORD_BYTES(file_change, sha256, FILE_HASH_BYTES),
    RECORD_BYTES(file_change, tag, FILE_TAG_BYTES),
    RECORD_BYTES(file_change, bucket, FILE_BUCKET_BYTES_MAX),
};

/* The last fields of a change are left out unless it concerns the bucket. */
#define CHANGE_BUCKET_FIELDS 2

void file_change_encode(const struct file_change *change, struct buf *out)
{
    buf_append_u64(out, change->quota_bytes);
    size_t omitted = file_operation_is_of_bucket(change->operation) ? 0 : CHANGE_BUCKET_FIELDS;
    record_encode(change_fields, RECORD_COUNT(change_fields) - omitted, change, out);
}

static bool is_valid(const struct file_change *change)
{
    bool is_of_one = change->ids.size == FILE_ID_BYTES && change->number <= FILE_BYTES_MAX;
    bool is_of_object = is_of_one && change->tag.size == FILE_TAG_BYTES;
    switch (change->operation) {
    case FILE_BEGIN:
    case FILE_BEGIN_OBJECT:
        return is_of_one && change->uploader.size == ACCOUNT_KEY_BYTES &&
               file_is_name(change->name) && file_is_content_type(change->content_type);
    case FILE_FINISH:
        return is_of_one && change->sha256.size == FILE_HASH_BYTES;
    case FILE_WRITE:
    case FILE_ABORT:
        return is_of_one;
    case FILE_SWEEP:
        return change->ids.size > 0 && change->ids.size % FILE_ID_BYTES == 0;
    case FILE_FINISH_OBJECT:
        return is_of_object && change->sha256.size == FILE_HASH_BYTES;
    case FILE_NAME_OBJECT:
    case FILE_COPY_OUT:
    case FILE_MOVE_OUT:
    case FILE_COPY_IN:
    case FILE_MOVE_IN:
        return is_of_object;
    case FILE_OBJECTS_DELETED:
        return change->ids.size > 0 && change->ids.size % FILE_OBJECT_BYTES == 0;
    case FILE_OWN_BUCKET:
    case FILE_CHECK_MARKER:
        return (change->ids.size == 0 || change->ids.size == FILE_TAG_BYTES) &&
               (change->tag.size == 0 || change->tag.size == FILE_TAG_BYTES);
    default:
        return false;
    }
}

int file_change_decode(struct bytes data, struct file_change *out)
{
    struct file_change change = {0};
    const size_t head = sizeof(change.quota_bytes);
    if (data.size < head) {
        return ERR_CORRUPT;
    }
    change.quota_bytes = load_u64(data.data);
    const struct bytes fields = {(const uint8_t *)data.data + head, data.size - head};
    const size_t count = RECORD_COUNT(change_fields);
    const bool has_bucket =
        record_decode(change_fields, count - CHANGE_BUCKET_FIELDS, fields, &change) != 0;
    if ((has_bucket && record_decode(change_fields, count, fields, &change) != 0) ||
        has_bucket != file_operation_is_of_bucket(change.operation) || !is_valid(&change)) {
        return ERR_CORRUPT;
    }
    *out = change;
    return 0;
}

const char *file_change_name(const struct file_change *change)
{
    static const char *const names[] = {[FILE_BEGIN] = "begin",
                                        [FILE_WRITE] = "write",
                                        [FILE_FINISH] = "finish",
                                        [FILE_ABORT] = "abort",
                                        [FILE_SWEEP] = "sweep",
                                        [FILE_BEGIN_OBJECT] = "begin_object",
                                        [FILE_NAME_OBJECT] = "name_object",
                                        [FILE_FINISH_OBJECT] = "finish_object",
                                        [FILE_COPY_OUT] = "copy_out",
                                        [FILE_MOVE_OUT] = "move_out",
                                        [FILE_COPY_IN] = "copy_in",
                                        [FILE_MOVE_IN] = "move_in",
                                        [FILE_OBJECTS_DELETED] = "objects_deleted",
                                        [FILE_OWN_BUCKET] = "own_bucket",
                                        [FILE_CHECK_MARKER] = "check_marker"};
    return names[change->operation];
}

/* ---- hashes ---- */

struct file_hash {
    SHA256_CTX context;
};

struct file_hash *file_hash_create(void)
{
    struct file_hash *hash = NEW(*hash);
    sha256_begin(&hash->context);
    return hash;
}

void file_hash_add(struct file_hash *hash, struct bytes data)
{
    sha256_add(&hash->context, data);
}

void file_hash_end(struct file_hash *hash, uint8_t out[FILE_HASH_BYTES])
{
    sha256_end(&hash->context, out);
}

void file_hash_save(const struct file_hash *hash, uint8_t out[FILE_HASH_BYTES])
{
    for (size_t i = 0; i < FILE_HASH_BYTES / sizeof(uint32_t); i++) {
        store_u32(out + i * sizeof(uint32_t), hash->context.h[i]);
    }
}

void file_hash_restore(struct file_hash *hash, const uint8_t saved[FILE_HASH_BYTES],
                       uint64_t block_count)
{
    const uint64_t bits = block_count * FILE_HASH_BLOCK_BYTES * 8;
    for (size_t i = 0; i < FILE_HASH_BYTES / sizeof(uint32_t); i++) {
        hash->context.h[i] = load_u32(saved + i * sizeof(uint32_t));
    }
    hash->context.Nl = (uint32_t)bits;
    hash->context.Nh = (uint32_t)(bits >> 32);
}

/* ---- text ---- */

bool file_is_name(struct bytes name)
{
    for (size_t at = 0; at < name.size;) {
        const uint8_t *start = (const uint8_t *)name.data + at;
        size_t length = bytes_utf8_character((struct bytes){start, name.size - at});
        uint32_t point = length == 0 ? 0 : text_code_point((struct bytes){start, length});
        if (point < 0x20 || (point >= 0x7f && point < 0xa0)) {
            return false;
        }
        at += length;
    }
    return name.size > 0 && name.size <= FILE_TEXT_BYTES_MAX;
}

bool file_is_content_type(struct bytes type)
{
    const uint8_t *text = type.data;
    for (size_t i = 0; i < type.size; i++) {
        if (text[i] < ' ' || text[i] > '~') {
            return false;
        }
    }
    return type.size > 0 && type.size <= FILE_TEXT_BYTES_MAX;
}
