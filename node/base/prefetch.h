/* Asks the processor to fetch memory that will be needed soon. */
#ifndef RAFTOGRAM_BASE_PREFETCH_H
#define RAFTOGRAM_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define CACHE_LINE_BYTES 64

/* Any address is allowed. The empty statement is a side effect: without one, gcc removes calls to a
 * function that only prefetches. */
static inline void prefetch(const void *address)
{
    __builtin_prefetch(address);
    __asm__ volatile("");
}

/* Calls pass through the threads in groups that exceed a core's cache. Fetching an object at once
 * overlaps the misses that its members would cause one after another. Accepts NULL. */
static inline void prefetch_object(const void *object, size_t size)
{
    for (size_t at = 0; object != NULL && at < size; at += CACHE_LINE_BYTES) {
        prefetch((const uint8_t *)object + at);
    }
}

/* For a loop that advances too slowly for the processor to detect it: fetches `size` bytes from
 * `distance` after `at`, which may be beyond its allocation. */
static inline void prefetch_ahead(const void *at, size_t distance, size_t size)
{
    for (size_t offset = distance; offset < distance + size; offset += CACHE_LINE_BYTES) {
        prefetch((const void *)((uintptr_t)at + offset));
    }
}

#endif
