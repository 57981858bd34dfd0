/* A bump allocator over a list of blocks. */
#include "base/arena.h"

#include "base/check.h"
#include "base/pool.h"
#include "base/unconst.h"

#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>

struct arena_block {
    struct arena_block *next;
    size_t used;
    size_t capacity;
    alignas(max_align_t) uint8_t data[] __attribute__((counted_by(capacity)));
};

static constexpr size_t BLOCK_BYTES_MIN = 1000; /* within the fastest size class of malloc */
static constexpr size_t BLOCK_BYTES_MAX = MEMORY_SMALL_BYTES_MAX - sizeof(struct arena_block);

void arena_finish(struct arena *arena)
{
    while (arena->blocks != NULL) {
        struct arena_block *block = arena->blocks;
        arena->blocks = block->next;
        free(block);
    }
    *arena = (struct arena){.may_grow = arena->may_grow};
}

static void ask_to_grow(struct arena *arena, size_t bytes)
{
    if (!arena->has_failed && arena->may_grow != NULL &&
        !arena->may_grow(arena, arena->size_bytes + bytes)) {
        arena->has_failed = true;
    }
}

/* Each block doubles the arena, up to a limit. AddressSanitizer sees an overflow only if each
 * object has a block of its own. */
static size_t next_capacity(const struct arena *arena, size_t size)
{
    size_t capacity = arena->size_bytes > BLOCK_BYTES_MIN ? arena->size_bytes : BLOCK_BYTES_MIN;
    capacity = capacity < BLOCK_BYTES_MAX ? capacity : BLOCK_BYTES_MAX;
    return POOL_KEEPS_BLOCKS && capacity > size ? capacity : size;
}

static void *take_small(struct arena *arena, size_t size, size_t alignment)
{
    struct arena_block *block = arena->blocks;
    size_t at = block != NULL ? (block->used + alignment - 1) & ~(alignment - 1) : 0;
    if (block == NULL || at + size > block->capacity) {
        const size_t capacity = next_capacity(arena, size);
        ask_to_grow(arena, capacity);
        block = memory_new(sizeof(*block) + capacity);
        block->next = arena->blocks;
        block->capacity = capacity;
        arena->blocks = block;
        arena->size_bytes += capacity;
        at = 0;
    }
    block->used = at + size;
    return block->data + at;
}

/* It gets a block of its own, behind the one that has the free space. */
static void *take_large(struct arena *arena, size_t size)
{
    arena->has_failed |= size > BUF_MAX_BYTES;
    ask_to_grow(arena, size);
    struct arena_block *block = arena->has_failed ? NULL : calloc(1, sizeof(*block) + size);
    if (block == NULL) {
        arena->has_failed = true;
        return NULL;
    }
    struct arena_block **link = arena->blocks != NULL ? &arena->blocks->next : &arena->blocks;
    *block = (struct arena_block){.next = *link, .used = size, .capacity = size};
    *link = block;
    arena->size_bytes += size;
    return block->data;
}

static void *take(struct arena *arena, size_t size, size_t alignment)
{
    return size <= ARENA_SMALL_BYTES_MAX ? take_small(arena, size, alignment)
                                         : take_large(arena, size);
}

void *arena_new(struct arena *arena, size_t size)
{
    CHECK(size <= ARENA_SMALL_BYTES_MAX);
    return take_small(arena, size, alignof(max_align_t));
}

void *arena_array(struct arena *arena, size_t count, size_t element_size)
{
    size_t size;
    return take(arena, ckd_mul(&size, count, element_size) ? SIZE_MAX : size, alignof(max_align_t));
}

struct bytes arena_copy(struct arena *arena, struct bytes bytes)
{
    void *copy = bytes.size > 0 ? take(arena, bytes.size + 1, 1) : NULL;
    if (copy == NULL) {
        return bytes_of_text("");
    }
    return (struct bytes){memcpy(copy, bytes.data, bytes.size), bytes.size};
}

char *arena_text(struct arena *arena, struct bytes text)
{
    return unconst(arena_copy(arena, text).data);
}

char *arena_printf(struct arena *arena, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int size = vsnprintf(NULL, 0, format, arguments);
    va_end(arguments);
    char *text = take(arena, size >= 0 ? (size_t)size + 1 : SIZE_MAX, 1);
    if (text == NULL) {
        return unconst("");
    }
    va_start(arguments, format);
    vsnprintf(text, (size_t)size + 1, format, arguments);
    va_end(arguments);
    return text;
}
