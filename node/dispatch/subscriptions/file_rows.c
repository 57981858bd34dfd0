/* A file as a protobuf-c message. */
#include "dispatch/subscriptions/file_rows.h"

#include "base/hex.h"

#include <stdio.h>

static char *copy_text(char out[FILE_TEXT_BYTES_MAX + 1], struct bytes text)
{
    (void)snprintf(out, FILE_TEXT_BYTES_MAX + 1, "%.*s", (int)text.size, (const char *)text.data);
    return out;
}

Raftogram__V1__File *file_row_fill(struct file_row *row, const struct message_file *file)
{
    raftogram__v1__file__init(&row->message);
    hex_write(file->id, FILE_ID_BYTES, row->id);
    hex_write(file->sha256, FILE_HASH_BYTES, row->sha256);
    row->message.file_id = row->id;
    row->message.sha256 = row->sha256;
    row->message.name = copy_text(row->name, file->name);
    row->message.content_type = copy_text(row->content_type, file->content_type);
    row->message.size = file->size_bytes;
    if (file->duration_ms != 0) {
        row->message.recording_case = RAFTOGRAM__V1__FILE__RECORDING_DURATION_MS;
        row->message.duration_ms = file->duration_ms;
    }
    return &row->message;
}
