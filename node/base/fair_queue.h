/* A queue in which owners take turns (deficit round robin). Each owner's items stay in order. An
 * owner keeps its turn until it has been charged FAIR_TURN_NS, and sits out further turns for what
 * it has overdrawn. So an owner with many or slow items delays another by one item.
 *
 * Items are intrusive links, and list_remove() takes one out. The queue has no lock and no limit:
 * its users limit what they admit. */
#ifndef RAFTOGRAM_BASE_FAIR_QUEUE_H
#define RAFTOGRAM_BASE_FAIR_QUEUE_H

#include "base/list.h"

#include <stddef.h>
#include <stdint.h>

#define FAIR_TURN_NS UINT64_C(250000)
#define FAIR_BUCKETS 1024

struct fair_lane {
    struct list link; /* in `turns` */
    struct list items;
    struct fair_lane *next; /* of its bucket, or of the spare ones */
    uint64_t used_ns;
    uint32_t owner;
};

struct fair_queue {
    struct list turns;
    struct fair_lane *buckets[FAIR_BUCKETS];
    struct fair_lane *served; /* of the last item */
    struct fair_lane *spares;
    size_t spare_count;
    struct fair_lane common; /* of owner 0, and of all others while memory is lacking */
};

void fair_queue_init(struct fair_queue *queue);
/* Forgets the items. Accepts zeroed memory. */
void fair_queue_finish(struct fair_queue *queue);

/* `owner` is a hash, such as table_hash() of a name. */
void fair_queue_push(struct fair_queue *queue, uint32_t owner, struct list *item);
/* Returns NULL if there is no item. */
struct list *fair_queue_pop(struct fair_queue *queue);
/* Charges the owner of the item that the last fair_queue_pop() has returned. */
void fair_queue_charge(struct fair_queue *queue, uint64_t cost_ns);
bool fair_queue_is_empty(const struct fair_queue *queue);

/* Pops and runs items, and charges each its time, until `slice_ns` have passed or none is left.
 * Runs at least one. `run` may push and remove items. */
void fair_queue_serve(struct fair_queue *queue, uint64_t slice_ns,
                      void (*run)(struct list *item, void *context), void *context);

#endif
