/* Writes the index (documents.h). Changes are made between writer_begin() and writer_commit().
 * One thread at a time. Errors: those of database.h; after one, the writer can only be closed. */
#ifndef RAFTOGRAM_SEARCH_WRITER_H
#define RAFTOGRAM_SEARCH_WRITER_H

#include "base/cluster.h"
#include "chat/messages/content.h"
#include "search/documents.h"

struct writer;

struct writer_options {
    const char *dir;
    uint64_t settings;      /* a hash of whatever decides what the index holds */
    struct bytes languages; /* see forms.h; may be empty */
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    uint32_t shard_documents; /* at most SHARD_DOCUMENTS_MAX */
};

/* Creates the index if there is none. Errors: also ERR_FOREIGN (it has other settings, or is of
 * another cluster). */
[[nodiscard]] int writer_open(const struct writer_options *options, struct writer **out);
/* Drops what is not committed. Accepts NULL. */
void writer_close(struct writer *writer);

/* Calls `each` for every channel, in the order of their ordinals, until it returns an error. */
typedef int (*writer_cursor_fn)(void *context, uint64_t ordinal, struct bytes id,
                                uint64_t sequence);
[[nodiscard]] int writer_walk_cursors(struct writer *writer, writer_cursor_fn each, void *context);

[[nodiscard]] int writer_begin(struct writer *writer);
/* Adds a document, unless the content is not searchable (words.h). */
[[nodiscard]] int writer_add(struct writer *writer, uint64_t ordinal,
                             const struct content *content);
[[nodiscard]] int writer_set_cursor(struct writer *writer, uint64_t ordinal, struct bytes id,
                                    uint64_t sequence);
[[nodiscard]] int writer_commit(struct writer *writer, const uint8_t cluster_id[CLUSTER_ID_BYTES]);
/* Returns the space of removed shards, and forgets the recent words, which are kept to save
 * stemming them again. Not in a transaction. */
void writer_release_unused(struct writer *writer);

/* ---- reclaiming space ---- */

/* Returns how many documents the shards that are not hidden were given. */
uint64_t writer_document_count(const struct writer *writer);
/* Finds the first closed shard after `after`. Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int writer_next_shard(struct writer *writer, int64_t after, int64_t *shard,
                                    uint64_t *documents);
/* Reads the shard's first block with an id above `*id`, and sets `*id`. Start with 0.
 * Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int writer_next_block(struct writer *writer, int64_t shard, int64_t *id,
                                    struct document out[BLOCK_DOCUMENTS], size_t *count);
/* Searches no longer find the documents of a removed block. */
[[nodiscard]] int writer_remove_block(struct writer *writer, int64_t id);
/* Removes a shard, and returns its space to the file system. */
[[nodiscard]] int writer_remove_shard(struct writer *writer, int64_t shard);

/* ---- restoring the order of time; none of these in a transaction ---- */

/* Returns how many of the documents are *late*: over a day older than one before them in their
 * zone, or than all of an earlier zone of their shard. Edits and a copy's documents do not count.
 */
uint64_t writer_late_count(const struct writer *writer);
/* Closes the open shard, and begins a *copy*: hidden shards that will replace all closed ones. */
[[nodiscard]] int writer_begin_copy(struct writer *writer);
/* Switches between the open shard and the copy. In the copy, writer_set_cursor() does nothing. */
[[nodiscard]] int writer_switch(struct writer *writer);
/* In the copy: shows it, hides what it replaces, and switches back. */
[[nodiscard]] int writer_end_copy(struct writer *writer);
/* Removes one hidden shard. There must be no copy. Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int writer_remove_hidden(struct writer *writer);

#endif
