/* Small allocations whose failure ends the process, as in Valkey.
 *
 * A process that cannot get a few bytes cannot report an error either, and the cluster survives the
 * loss of a node. Memory whose size depends on a client's input must be able to fail instead: use a
 * `struct buf` or an arena for that. */
#ifndef RAFTOGRAM_BASE_MEMORY_H
#define RAFTOGRAM_BASE_MEMORY_H

#include <stddef.h>

#define MEMORY_SMALL_BYTES_MAX ((size_t)64 << 10)

/* Returns a zeroed object of this type, or of this expression's type, for free(). A type that is
 * not small does not compile. */
#define NEW(object) ((typeof(object) *)memory_new(SIZE_WITHIN(object, MEMORY_SMALL_BYTES_MAX)))

/* sizeof(), with a limit that the compiler checks. */
#define SIZE_WITHIN(object, limit)                                                                 \
    (sizeof(typeof(object)) + 0 * sizeof(struct {                                                  \
                                  static_assert(sizeof(typeof(object)) <= (limit),                 \
                                                "too large: its allocation must be able to fail"); \
                                  char unused;                                                     \
                              }))

/* Returns zeroed memory for free(). `size` is at most MEMORY_SMALL_BYTES_MAX (CHECKed). */
[[nodiscard, gnu::malloc, gnu::returns_nonnull, gnu::alloc_size(1)]] void *memory_new(size_t size);

#endif
