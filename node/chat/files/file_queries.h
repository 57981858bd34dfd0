/* Reads files, and finds those that are to be removed. Any thread.
 * Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_FILE_QUERIES_H
#define RAFTOGRAM_CHAT_FILE_QUERIES_H

#include "chat/chat.h"
#include "chat/files/bucket.h"

#ifndef FILE_LOOKS_MAX
#define FILE_LOOKS_MAX 256 /* index entries of one chat_find_obsolete_files() */
#endif

/* True once the log has had an upload. */
bool chat_has_files(const struct chat *chat);
[[nodiscard]] int chat_get_file_usage(struct chat *chat, struct file_usage *out);
/* `out` has views into `memory`, which is reset. Also ERR_NOT_FOUND. */
[[nodiscard]] int chat_find_file(struct chat *chat, const uint8_t id[FILE_ID_BYTES],
                                 struct buf *memory, struct file *out);
/* Appends a chunk of a complete file. ERR_NOT_FOUND: it has just been moved or removed. */
[[nodiscard]] int chat_read_file_chunk(struct chat *chat, const uint8_t id[FILE_ID_BYTES],
                                       const struct file *file, uint64_t number, struct buf *out);
/* `out` has views into `memory`, and is all zero if there has been no object. */
[[nodiscard]] int chat_get_file_bucket(struct chat *chat, struct buf *memory,
                                       struct file_bucket *out);
/* The same from a store that has no chat, with views of `read`. Also ERR_NOT_FOUND. */
[[nodiscard]] int file_bucket_read(const struct store *store, struct store_read *read,
                                   struct file_bucket *out);
/* Appends the checksums of a file in the bucket. ERR_NOT_FOUND: it has just left the bucket. */
[[nodiscard]] int chat_read_file_sums(struct chat *chat, const uint8_t id[FILE_ID_BYTES],
                                      struct buf *out);

/* A walk over the files in one state. */
struct file_walk {
    enum file_state state;
    struct record_key after; /* size 0: at the start, or past the end */
};

struct obsolete_files {
    size_t count;
    uint8_t ids[FILE_SWEPT_MAX][FILE_ID_BYTES];
};

/* Continues the walk, and adds to `found` as far as it has space. The walk stays before the first
 * file that it adds, so that it meets it again unless it is removed by then. */
[[nodiscard]] int chat_find_obsolete_files(struct chat *chat, struct file_walk *walk,
                                           uint64_t now_ms, struct obsolete_files *found);
/* Appends the command that removes some of them. */
[[nodiscard]] int obsolete_files_encode(const struct obsolete_files *found, struct buf *out);

#endif
