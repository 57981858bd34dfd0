/* Arrays that return their memory to the system when they are freed. malloc would keep megabytes of
 * them for as long as the indexer's thread lives. The caller remembers each one's size. */
#ifndef RAFTOGRAM_SEARCH_MAPPED_H
#define RAFTOGRAM_SEARCH_MAPPED_H

#include <stddef.h>

/* Returns zeroed memory, or NULL. */
void *mapped_allocate(size_t bytes);
/* Accepts NULL. */
void mapped_free(void *memory, size_t bytes);

/* As ARRAY_RESERVE(). */
#define MAPPED_RESERVE(array, count, capacity) \
    ((count) < *(capacity) ? 0 : mapped_grow((void *)(array), (capacity), sizeof(**(array))))
[[nodiscard]] int mapped_grow(void *array, size_t *capacity, size_t element_size);

/* Zeroed memory is an empty one. */
struct mapped_space {
    void *data;
    size_t bytes;
};

/* If the space is smaller than `bytes`, replaces it with a zeroed one. Errors: ERR_NOMEM. */
[[nodiscard]] int mapped_ensure(struct mapped_space *space, size_t bytes);
void mapped_finish(struct mapped_space *space);

#endif
