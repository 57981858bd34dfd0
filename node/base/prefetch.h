/* Asks the processor to fetch memory that will be needed soon. */
#ifndef RAFTOGRAM_BASE_PREFETCH_H
#define RAFTOGRAM_BASE_PREFETCH_H

/* Any address is allowed. The empty statement is a side effect: without one, gcc removes calls to a
 * function that only prefetches. */
static inline void prefetch(const void *address)
{
    __builtin_prefetch(address);
    __asm__ volatile("");
}

#endif
