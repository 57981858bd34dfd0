/* Blocks of one size that are used again and again, such as those of a call: a free one is taken
 * before the allocator is asked. Static, for the life of the process: static struct pool calls =
 * POOL(struct call); Any thread. At most POOL_FREE_MAX free blocks are kept. */
#ifndef RAFTOGRAM_BASE_POOL_H
#define RAFTOGRAM_BASE_POOL_H

#include <pthread.h>
#include <stddef.h>

#define POOL_FREE_MAX 512

/* AddressSanitizer finds what uses a block after its end only if that is freed. */
#if defined(__SANITIZE_ADDRESS__)
#define POOL_KEEPS_BLOCKS 0
#elif defined(__has_feature)
#define POOL_KEEPS_BLOCKS (!__has_feature(address_sanitizer))
#else
#define POOL_KEEPS_BLOCKS 1
#endif

struct pool_block;

struct pool {
    pthread_mutex_t lock;
    size_t size;
    size_t free_count;
    struct pool_block *free;
};

#define POOL(type)                         \
    {                                      \
        .lock = PTHREAD_MUTEX_INITIALIZER, \
        .size = sizeof(type),              \
    }

/* Zeroed. NULL: no memory. */
void *pool_take(struct pool *pool);
void pool_give(struct pool *pool, void *block); /* accepts NULL */

#endif
