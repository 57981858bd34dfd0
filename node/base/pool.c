/* A list of free blocks under a lock. */
#include "base/pool.h"

#include "base/prefetch.h"

#include <stdlib.h>
#include <string.h>

enum { FREE_MAX = POOL_KEEPS_BLOCKS ? POOL_FREE_MAX : 0 };

struct pool_block {
    struct pool_block *next;
};

void *pool_take(struct pool *pool)
{
    pthread_mutex_lock(&pool->lock);
    struct pool_block *block = pool->free;
    if (block != NULL) {
        pool->free = block->next;
        pool->free_count--;
    }
    const struct pool_block *next = pool->free;
    pthread_mutex_unlock(&pool->lock);
    prefetch_object(next, pool->size);
    return block != NULL ? memset(block, 0, pool->size) : calloc(1, pool->size);
}

void pool_give(struct pool *pool, void *memory)
{
    struct pool_block *block = memory;
    if (block == NULL) {
        return;
    }
    pthread_mutex_lock(&pool->lock);
    if (pool->free_count < FREE_MAX) {
        block->next = pool->free;
        pool->free = block;
        pool->free_count++;
        block = NULL;
    }
    pthread_mutex_unlock(&pool->lock);
    free(block);
}
