/* Takes files out of a backup. */
#include "cluster/backup_files.h"

#include "base/errors.h"
#include "base/hex.h"
#include "cli/output.h"
#include "json/json.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PARTIAL ".partial"

static char *copy_text(char out[FILE_TEXT_BYTES_MAX + 1], struct bytes text)
{
    (void)snprintf(out, FILE_TEXT_BYTES_MAX + 1, "%.*s", (int)text.size, (const char *)text.data);
    return out;
}

size_t backup_files_describe(struct bytes list, struct backup_file_rows *out)
{
    struct message_file file;
    size_t count = 0;
    while (count < MESSAGE_FILES_MAX && message_files_next(&list, &file)) {
        struct backup_file_row *row = &out->rows[count];
        raftogram__v1__file__init(&row->message);
        hex_write(file.id, FILE_ID_BYTES, row->id);
        hex_write(file.sha256, FILE_HASH_BYTES, row->sha256);
        row->message.file_id = row->id;
        row->message.sha256 = row->sha256;
        row->message.name = copy_text(row->name, file.name);
        row->message.content_type = copy_text(row->content_type, file.content_type);
        row->message.size = file.size_bytes;
        if (file.duration_ms != 0) {
            row->message.recording_case = RAFTOGRAM__V1__FILE__RECORDING_DURATION_MS;
            row->message.duration_ms = file.duration_ms;
        }
        out->messages[count++] = &row->message;
    }
    return count;
}

int backup_files_open_directory(const char *path)
{
    if (mkdir(path, S_IRWXU) != 0 && errno != EEXIST) {
        return -1;
    }
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* The contents of files in S3 follow the store. */
static int find_object(struct backup_file *backup, const struct message_file *file,
                       const struct file *record, struct backup_object *out)
{
    const struct file_object name = file_object_of(file->id, record->tag);
    const int rc = backup_find_object(backup, name.bytes, out);
    return rc == 0 && out->size_bytes != file->size_bytes ? ERR_CORRUPT : rc;
}

bool backup_files_is_only_in_bucket(struct backup_file *backup, const struct message_file *file,
                                    const struct file *record)
{
    struct backup_object object;
    return record->is_in_bucket != 0 && find_object(backup, file, record, &object) == ERR_NOT_FOUND;
}

int backup_files_copy(struct backup_file *backup, struct store *store, struct store_read *read,
                      const struct message_file *file, FILE *out)
{
    const struct file record = backup_files_find(store, read, file->id);
    struct backup_object object = {0};
    int rc = record.is_in_bucket != 0 ? find_object(backup, file, &record, &object) : 0;
    if (rc != 0) {
        return rc;
    }
    struct file_hash *hash = file_hash_create();
    uint8_t *memory = malloc(FILE_CHUNK_BYTES);
    uint8_t sha256[FILE_HASH_BYTES];
    rc = memory == NULL ? ERR_NOMEM : 0;
    for (uint64_t i = 0; rc == 0 && i * FILE_CHUNK_BYTES < file->size_bytes; i++) {
        const struct record_key key = RECORD_KEY(file_chunk_record, file->id, i);
        struct bytes chunk = {memory, file_chunk_size(file->size_bytes, i)};
        rc =
            record.is_in_bucket != 0
                ? backup->fs->ops->read_at(backup->fs, backup->file,
                                           object.offset + i * FILE_CHUNK_BYTES, memory, chunk.size)
                : store->ops->get_value(read, record_key_bytes(&key), &chunk);
        if (rc == 0) {
            file_hash_add(hash, chunk);
            rc = fwrite(chunk.data, 1, chunk.size, out) == chunk.size ? 0 : ERR_IO;
        }
    }
    if (rc == 0) {
        file_hash_end(hash, sha256);
    }
    free(memory);
    free(hash);
    bool is_wrong = rc == 0 && memcmp(sha256, file->sha256, sizeof(sha256)) != 0;
    return is_wrong || rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* Returns NULL with errno. Follows no link that somebody has put there. */
static FILE *create(int directory, const char *name)
{
    (void)unlinkat(directory, name, 0);
    int fd = openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    FILE *out = fd < 0 ? NULL : fdopen(fd, "wb");
    if (fd >= 0 && out == NULL) {
        (void)close(fd);
    }
    return out;
}

static int write_file(struct backup_file *backup, struct store *store, struct store_read *read,
                      const struct message_file *file, int directory, int *write_errno)
{
    char name[FILE_ID_HEX_BYTES + 1];
    char partial[FILE_ID_HEX_BYTES + sizeof(PARTIAL)];
    hex_write(file->id, FILE_ID_BYTES, name);
    (void)snprintf(partial, sizeof(partial), "%s" PARTIAL, name);
    FILE *out = create(directory, partial);
    if (out == NULL) {
        *write_errno = errno;
        return ERR_IO;
    }
    int rc = backup_files_copy(backup, store, read, file, out);
    *write_errno = ferror(out) != 0 ? errno : 0;
    bool is_closed = fclose(out) == 0;
    if (rc == 0 && (!is_closed || renameat(directory, partial, directory, name) != 0)) {
        *write_errno = errno;
        rc = ERR_IO;
    }
    if (rc != 0) {
        (void)unlinkat(directory, partial, 0);
    }
    return rc;
}

/* A message may outlive its file (DeleteUserFiles). If the record cannot be read, the file is
 * looked for in the store. */
struct file backup_files_find(struct store *store, struct store_read *read, const uint8_t *id)
{
    const struct record_key key = RECORD_KEY(file_record, id);
    struct bytes value;
    struct file file = {0};
    int rc = store->ops->get_value(read, record_key_bytes(&key), &value);
    if (rc == 0) {
        (void)RECORD_DECODE(file_record, value, &file);
    }
    return rc == ERR_NOT_FOUND ? (struct file){.state = FILE_DISCARDED} : file;
}

int backup_files_write(struct backup_file *backup, struct store *store, struct store_read *read,
                       struct bytes list, int directory, int *write_errno)
{
    struct message_file file;
    int rc = 0;
    while (rc == 0 && message_files_next(&list, &file)) {
        const struct file record = backup_files_find(store, read, file.id);
        const bool is_absent = record.state == FILE_DISCARDED ||
                               backup_files_is_only_in_bucket(backup, &file, &record);
        rc = is_absent ? 0 : write_file(backup, store, read, &file, directory, write_errno);
    }
    return rc;
}

/* ---- files in S3 ---- */

int backup_files_read_bucket(struct store *store, struct store_read *read,
                             struct backup_bucket *out)
{
    const struct record_key key = RECORD_KEY(bucket_record);
    struct bytes value;
    struct file_bucket bucket;
    raftogram__v1__bucket_files__init(&out->message);
    int rc = store->ops->get_value(read, record_key_bytes(&key), &value);
    rc = rc == 0 ? RECORD_DECODE(bucket_record, value, &bucket) : rc;
    if (rc == 0) {
        (void)snprintf(out->name, sizeof(out->name), "%.*s", (int)bucket.name.size,
                       (const char *)bucket.name.data);
        out->message.bucket = out->name;
        out->message.file_count = bucket.file_count;
        out->message.bytes = bucket.bytes;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int export_object(const uint8_t *id, struct bytes tag, const struct backup_bucket *bucket)
{
    const struct file_object object = file_object_of(id, tag);
    char key[FILE_OBJECT_KEY_BYTES + 1];
    char path[sizeof(bucket->name) + sizeof(key)];
    SCOPED(buf) text = {};
    file_object_write_key(&object, key);
    (void)snprintf(path, sizeof(path), "%s%s", bucket->message.bucket, key);
    buf_printf(&text, "{\"type\":\"object\",\"fileId\":\"%.*s\",\"path\":", FILE_ID_HEX_BYTES, key);
    json_append_string(&text, bytes_of_text(path));
    buf_append_text(&text, "}\n");
    int rc = buf_failed(&text) ? ERR_NOMEM : 0;
    if (rc == 0) {
        output_json_text(buf_text(&text));
    }
    return rc;
}

int backup_files_export_objects(struct store *store, struct store_read *read, struct bytes list,
                                const struct backup_bucket *bucket)
{
    struct message_file file;
    int rc = 0;
    while (rc == 0 && bucket->message.file_count > 0 && message_files_next(&list, &file)) {
        const struct file record = backup_files_find(store, read, file.id);
        if (record.state != FILE_DISCARDED && record.is_in_bucket != 0) {
            rc = export_object(file.id, record.tag, bucket);
        }
    }
    return rc;
}
