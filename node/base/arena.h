/* An arena: memory for many objects with one lifetime, such as the parts of a response. It is freed
 * all at once. Zeroed memory is an empty arena. One thread at a time.
 *
 * As with a `struct buf`, a failure sticks, so that a writer may allocate many times and check
 * `has_failed` once. Small allocations succeed even then. Ids, cursors and counts thus stay right,
 * and a loop over a page ends as it would have otherwise. */
#ifndef RAFTOGRAM_BASE_ARENA_H
#define RAFTOGRAM_BASE_ARENA_H

#include "base/buf.h"
#include "base/memory.h"

/* Enough for any id, any protobuf message, and the pointers to a page of 2,048 items. */
#define ARENA_SMALL_BYTES_MAX ((size_t)16 << 10)

struct arena_block;

struct arena {
    struct arena_block *blocks; /* the first has the free space */
    size_t size_bytes;          /* of all blocks */
    bool has_failed;
    /* Optional. Gets the size that the arena is about to grow to, and returns false to fail it. A
     * failed arena does not ask again. */
    bool (*may_grow)(struct arena *arena, size_t size_bytes);
};

/* Frees all its memory. The arena is empty and usable afterwards. */
void arena_finish(struct arena *arena);

/* Returns a zeroed object of this type, or of this expression's type. A type that is not small does
 * not compile. */
#define ARENA_NEW(arena, object) \
    ((typeof(object) *)arena_new((arena), SIZE_WITHIN(object, ARENA_SMALL_BYTES_MAX)))
/* `size` is at most ARENA_SMALL_BYTES_MAX (CHECKed). */
[[nodiscard, gnu::returns_nonnull]] void *arena_new(struct arena *arena, size_t size);

/* Returns `count` zeroed elements. An array that is not small may fail, and is then null. */
[[nodiscard]] void *arena_array(struct arena *arena, size_t count, size_t element_size);

/* These return a copy with a NUL after it. One that is not small may fail, and is then empty. */
[[nodiscard]] struct bytes arena_copy(struct arena *arena, struct bytes bytes);
[[nodiscard, gnu::returns_nonnull]] char *arena_text(struct arena *arena, struct bytes text);
[[nodiscard, gnu::returns_nonnull, gnu::format(printf, 2, 3)]] char *
arena_printf(struct arena *arena, const char *format, ...);

#endif
