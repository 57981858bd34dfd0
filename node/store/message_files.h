/* The files of a message, as it stores them: one after the other, each with its id, its SHA-256,
 * its size (u32), the sizes of its name and type (u8 each), the name and the type. If the size's
 * highest bit is set, a duration (u32) follows. Their contents are records (chat/files/file.h). */
#ifndef RAFTOGRAM_STORE_MESSAGE_FILES_H
#define RAFTOGRAM_STORE_MESSAGE_FILES_H

#include "base/buf.h"

#define FILE_ID_BYTES 16
#define FILE_HASH_BYTES 32
#define FILE_TEXT_BYTES_MAX 255     /* of a name, and of a type */
#define FILE_BYTES_MAX (256u << 20) /* the most that files.max_bytes may say */
#define MESSAGE_FILES_MAX 10
#define MESSAGE_FILE_HEAD_BYTES (FILE_ID_BYTES + FILE_HASH_BYTES + 6)
#define MESSAGE_FILES_BYTES_MAX \
    ((size_t)MESSAGE_FILES_MAX * (MESSAGE_FILE_HEAD_BYTES + 2 * FILE_TEXT_BYTES_MAX + 4))

struct message_file {
    const uint8_t *id;
    const uint8_t *sha256;
    uint32_t size_bytes;
    struct bytes name;
    struct bytes content_type;
    uint32_t duration_ms; /* 0: it is no recording */
};

void message_files_add(struct buf *list, const struct message_file *file);
/* Takes the next file from the front, as views. Returns false at the end, and at one that is
 * malformed: then `list` is not empty. */
bool message_files_next(struct bytes *list, struct message_file *out);
bool message_files_are_valid(struct bytes list);
/* Returns the sum of their sizes. */
uint32_t message_files_content_bytes(struct bytes list);

#endif
