/* nghttp2's allocator. The calls of one read allocate together and free together, far more blocks
 * than the C library keeps at hand, so a server keeps its own. */
#include "base/prefetch.h"
#include "h2/h2_internal.h"

#include <malloc.h>
#include <stdlib.h>

#define STEP_BYTES 32u
#define KEPT_MAX (POOL_KEEPS_BLOCKS ? 256u : 0u) /* of one size */

struct h2_block {
    struct h2_block *next;
};

static void *take(size_t size, void *context)
{
    struct h2_blocks *blocks = context;
    if (size == 0 || size > (size_t)H2_BLOCK_SIZES * STEP_BYTES) {
        return malloc(size > 0 ? size : 1);
    }
    size_t index = (size - 1) / STEP_BYTES;
    struct h2_block *block = blocks->kept[index];
    if (block == NULL) {
        return malloc(POOL_KEEPS_BLOCKS ? (index + 1) * STEP_BYTES : size);
    }
    blocks->kept[index] = block->next;
    blocks->counts[index]--;
    prefetch_object(block->next, size);
    return block;
}

static void give(void *memory, void *context)
{
    struct h2_blocks *blocks = context;
    size_t steps = memory != NULL ? malloc_usable_size(memory) / STEP_BYTES : 0;
    if (steps == 0 || steps > H2_BLOCK_SIZES || blocks->counts[steps - 1] == KEPT_MAX) {
        free(memory);
        return;
    }
    struct h2_block *block = memory;
    block->next = blocks->kept[steps - 1];
    blocks->kept[steps - 1] = block;
    blocks->counts[steps - 1]++;
}

static void *take_zeroed(size_t count, size_t size, void *context)
{
    return calloc(count, size);
}

static void *resize(void *memory, size_t size, void *context)
{
    return realloc(memory, size);
}

nghttp2_mem h2_blocks_allocator(struct h2_blocks *blocks)
{
    return (nghttp2_mem){blocks, take, give, take_zeroed, resize};
}

void h2_blocks_finish(struct h2_blocks *blocks)
{
    for (size_t i = 0; i < H2_BLOCK_SIZES; i++) {
        while (blocks->kept[i] != NULL) {
            struct h2_block *block = blocks->kept[i];
            blocks->kept[i] = block->next;
            free(block);
        }
    }
}
