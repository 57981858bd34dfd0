/* One lane for each owner that has items or a debt. */
#include "base/fair_queue.h"

#include "base/clock.h"

#include <stdlib.h>

#define SPARES_MAX 1024
/* A slow disk or a stopped process is not the owner's doing. */
#define DEBT_NS_MAX (NS_PER_S / 4)

void fair_queue_init(struct fair_queue *queue)
{
    *queue = (struct fair_queue){0};
    list_init(&queue->turns);
    list_init(&queue->common.link);
    list_init(&queue->common.items);
}

static struct fair_lane **place_of(struct fair_queue *queue, uint32_t owner)
{
    struct fair_lane **place = &queue->buckets[owner % FAIR_BUCKETS];
    while (*place != NULL && (*place)->owner != owner) {
        place = &(*place)->next;
    }
    return place;
}

static void close_lane(struct fair_queue *queue, struct fair_lane *lane)
{
    list_remove(&lane->link);
    lane->used_ns = 0;
    if (lane == &queue->common) {
        return;
    }
    *place_of(queue, lane->owner) = lane->next;
    if (queue->spare_count == SPARES_MAX) {
        free(lane);
        return;
    }
    lane->next = queue->spares;
    queue->spares = lane;
    queue->spare_count++;
}

void fair_queue_finish(struct fair_queue *queue)
{
    struct list *link;
    while (queue->turns.next != NULL && (link = list_pop_front(&queue->turns)) != NULL) {
        close_lane(queue, LIST_ENTRY(link, struct fair_lane, link));
    }
    while (queue->spares != NULL) {
        struct fair_lane *lane = queue->spares;
        queue->spares = lane->next;
        free(lane);
    }
    queue->spare_count = 0;
}

static struct fair_lane *open_lane(struct fair_queue *queue, uint32_t owner)
{
    struct fair_lane **place = place_of(queue, owner);
    if (*place != NULL) {
        return *place;
    }
    struct fair_lane *lane = queue->spares;
    if (lane != NULL) {
        queue->spares = lane->next;
        queue->spare_count--;
    } else {
        lane = malloc(sizeof(*lane));
    }
    if (lane == NULL) {
        return &queue->common;
    }
    *lane = (struct fair_lane){.owner = owner};
    list_init(&lane->link);
    list_init(&lane->items);
    *place = lane;
    return lane;
}

void fair_queue_push(struct fair_queue *queue, uint32_t owner, struct list *item)
{
    struct fair_lane *lane = owner == 0 ? &queue->common : open_lane(queue, owner);
    if (list_is_empty(&lane->link)) {
        list_push_back(&queue->turns, &lane->link);
    }
    list_push_back(&lane->items, item);
}

struct list *fair_queue_pop(struct fair_queue *queue)
{
    queue->served = NULL;
    while (!list_is_empty(&queue->turns)) {
        struct fair_lane *lane = LIST_ENTRY(queue->turns.next, struct fair_lane, link);
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a closed lane has left the list */
        if (lane->used_ns >= FAIR_TURN_NS) {
            lane->used_ns -= FAIR_TURN_NS;
            list_remove(&lane->link);
            list_push_back(&queue->turns, &lane->link);
        } else if (list_is_empty(&lane->items)) {
            close_lane(queue, lane);
        } else {
            queue->served = lane;
            return list_pop_front(&lane->items);
        }
    }
    return NULL;
}

void fair_queue_charge(struct fair_queue *queue, uint64_t cost_ns)
{
    queue->served->used_ns += cost_ns < DEBT_NS_MAX ? cost_ns : DEBT_NS_MAX;
}

bool fair_queue_is_empty(const struct fair_queue *queue)
{
    LIST_FOR_EACH (link, &queue->turns) {
        if (!list_is_empty(&LIST_ENTRY(link, struct fair_lane, link)->items)) {
            return false;
        }
    }
    return true;
}

void fair_queue_serve(struct fair_queue *queue, uint64_t slice_ns,
                      void (*run)(struct list *item, void *context), void *context)
{
    struct list *item = fair_queue_pop(queue);
    uint64_t begin_ns = item != NULL ? clock_monotonic_ns(clock_system()) : 0;
    for (uint64_t before_ns = begin_ns; item != NULL;) {
        run(item, context);
        uint64_t now_ns = clock_monotonic_ns(clock_system());
        fair_queue_charge(queue, now_ns - before_ns);
        before_ns = now_ns;
        item = now_ns - begin_ns < slice_ns ? fair_queue_pop(queue) : NULL;
    }
}
