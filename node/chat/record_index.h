/* Finds the latest value of each record that the command being applied has used. Open addressing
 * with the hashes in the table, because one command may insert 30,000 keys, and walking uthash's
 * chains misses the cache at every step. */
#ifndef RAFTOGRAM_CHAT_RECORD_INDEX_H
#define RAFTOGRAM_CHAT_RECORD_INDEX_H

#include "chat/overlay.h"

/* Zeroed: empty. It does not own the values. */
struct record_index {
    struct record_index_slot *slots;
    size_t capacity; /* 0 or a power of two */
    size_t count;
};

/* Leaves it empty. */
void record_index_finish(struct record_index *index);
/* Returns NULL if it has no value with this key. */
const struct overlay_value *record_index_find(const struct record_index *index, struct bytes key);
/* Replaces the value that has the same key. Errors: ERR_NOMEM. */
[[nodiscard]] int record_index_put(struct record_index *index, const struct overlay_value *value);

#endif
