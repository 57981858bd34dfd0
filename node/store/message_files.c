/* The list of a message's files. */
#include "store/message_files.h"

#include "base/bytes_reader.h"
#include "base/check.h"

constexpr uint32_t HAS_DURATION = UINT32_C(1) << 31;

void message_files_add(struct buf *list, const struct message_file *file)
{
    CHECK(file->name.size <= FILE_TEXT_BYTES_MAX);
    CHECK(file->content_type.size <= FILE_TEXT_BYTES_MAX);
    buf_append(list, file->id, FILE_ID_BYTES);
    buf_append(list, file->sha256, FILE_HASH_BYTES);
    buf_append_u32(list, file->size_bytes | (file->duration_ms != 0 ? HAS_DURATION : 0));
    buf_append_byte(list, (uint8_t)file->name.size);
    buf_append_byte(list, (uint8_t)file->content_type.size);
    buf_append(list, file->name.data, file->name.size);
    buf_append(list, file->content_type.data, file->content_type.size);
    if (file->duration_ms != 0) {
        buf_append_u32(list, file->duration_ms);
    }
}

bool message_files_next(struct bytes *list, struct message_file *out)
{
    if (list->size < MESSAGE_FILE_HEAD_BYTES) {
        return false;
    }
    struct bytes_reader reader = bytes_reader_of(*list);
    const uint8_t *head = bytes_reader_take(&reader, MESSAGE_FILE_HEAD_BYTES);
    const uint8_t *sizes = head + FILE_ID_BYTES + FILE_HASH_BYTES;
    struct message_file file = {
        .id = head, .sha256 = head + FILE_ID_BYTES, .size_bytes = load_u32(sizes) & ~HAS_DURATION};
    file.name = (struct bytes){bytes_reader_take(&reader, sizes[4]), sizes[4]};
    file.content_type = (struct bytes){bytes_reader_take(&reader, sizes[5]), sizes[5]};
    if ((load_u32(sizes) & HAS_DURATION) != 0) {
        const uint8_t *duration = bytes_reader_take(&reader, sizeof(uint32_t));
        file.duration_ms = duration != NULL ? load_u32(duration) : 0;
        reader.failed |= file.duration_ms == 0;
    }
    if (reader.failed || file.size_bytes > FILE_BYTES_MAX) {
        return false;
    }
    *out = file;
    *list = (struct bytes){reader.at, bytes_reader_left(&reader)};
    return true;
}

bool message_files_are_valid(struct bytes list)
{
    struct message_file file;
    size_t count = 0;
    while (message_files_next(&list, &file)) {
        count++;
    }
    return list.size == 0 && count <= MESSAGE_FILES_MAX;
}

uint32_t message_files_content_bytes(struct bytes list)
{
    struct message_file file;
    uint32_t bytes = 0;
    while (message_files_next(&list, &file)) {
        bytes += file.size_bytes;
    }
    return bytes;
}
