/* Taking turns delays others by one read at each step of their own calls, which is too much if that
 * read takes 30 ms. So the reads of an owner who has lately had such a one run on the `bulk`
 * thread, where they delay only the other costly owners. */
#ifndef RAFTOGRAM_DISPATCH_COSTLY_READS_H
#define RAFTOGRAM_DISPATCH_COSTLY_READS_H

#include "base/clock.h"

#include <stdatomic.h>

#define COSTLY_READ_NS (4 * NS_PER_MS) /* of CPU time */
#define COSTLY_OWNER_SECONDS 3
#define COSTLY_OWNERS_MAX 1024

/* By the owner's hash: the owner, and the second until which it is costly. Any thread. */
struct costly_owners {
    atomic_uint_fast64_t slots[COSTLY_OWNERS_MAX];
};

static inline void costly_owners_add(struct costly_owners *owners, uint32_t owner, uint64_t now_ns)
{
    atomic_store(&owners->slots[owner % COSTLY_OWNERS_MAX],
                 (now_ns / NS_PER_S + COSTLY_OWNER_SECONDS) << 32 | owner);
}

static inline bool costly_owners_has(struct costly_owners *owners, uint32_t owner, uint64_t now_ns)
{
    const uint64_t slot = atomic_load(&owners->slots[owner % COSTLY_OWNERS_MAX]);
    return (uint32_t)slot == owner && now_ns / NS_PER_S < slot >> 32;
}

#endif
