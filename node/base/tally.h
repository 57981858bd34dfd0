/* How much each owner holds of something, in fixed memory and without a lock: a count-min sketch.
 * An owner is a keyed hash (table_hash.h). Its amount is never too low, and too high only while
 * both of its counters are shared with others.
 *
 * Zeroed memory is empty. Owner 0 is nobody, and holds nothing. Any thread may call. */
#ifndef RAFTOGRAM_BASE_TALLY_H
#define RAFTOGRAM_BASE_TALLY_H

#include <stdatomic.h>
#include <stdint.h>

#define TALLY_COUNTERS 4096

struct tally {
    _Atomic int64_t counters[2][TALLY_COUNTERS];
};

/* A negative amount takes back what was added. */
void tally_add(struct tally *tally, uint32_t owner, int64_t amount);
uint64_t tally_of(const struct tally *tally, uint32_t owner);
/* For a tally of slots, of which `used` are taken: true if the owner may have one more. The last
 * eighth is for owners who hold few, and the fewer are left, the fewer that must be. */
bool tally_has_slot(const struct tally *tally, uint32_t owner, uint64_t used, uint64_t limit);

#endif
