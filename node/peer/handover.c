/* Hands calls from the port's thread to the loop's. Trusted calls come first, and strangers get a
 * bounded time between two turns. Their addresses take turns, since a member's first message is a
 * stranger's too. */
#include "base/check.h"
#include "peer/server_internal.h"

#define STRANGERS_NS_MAX NS_PER_MS

void rpc_handover_init(struct rpc_handover *handover, struct rpc_loop *loop)
{
    *handover = (struct rpc_handover){.loop = loop};
    pthread_mutex_init(&handover->lock, NULL);
    pthread_cond_init(&handover->emptied, NULL);
    list_init(&handover->trusted);
    list_init(&handover->waiting);
    for (size_t i = 0; i < RPC_LANES; i++) {
        list_init(&handover->lanes[i].link);
        list_init(&handover->lanes[i].dues);
    }
}

void rpc_handover_finish(struct rpc_handover *handover)
{
    CHECK(!handover->is_posted);
    pthread_cond_destroy(&handover->emptied);
    pthread_mutex_destroy(&handover->lock);
}

/* Requires the lock, and releases it meanwhile. */
static void run_first(struct rpc_handover *handover, struct list *list)
{
    struct list *link = list_pop_front(list);
    struct rpc_due *due = LIST_ENTRY(link, struct rpc_due, link);
    due->has_run = true;
    pthread_mutex_unlock(&handover->lock);
    due->run(due);
    pthread_mutex_lock(&handover->lock);
}

/* Requires the lock, and releases it meanwhile. */
static void run_next_lane(struct rpc_handover *handover)
{
    struct list *link = list_pop_front(&handover->waiting);
    struct rpc_lane *lane = LIST_ENTRY(link, struct rpc_lane, link);
    if (!list_is_empty(&lane->dues)) {
        list_push_back(&handover->waiting, link);
        run_first(handover, &lane->dues);
    }
}

static void post(struct rpc_handover *handover);

static void run(void *context)
{
    struct rpc_handover *handover = context;
    struct list trusted;
    list_init(&trusted);
    pthread_mutex_lock(&handover->lock);
    list_splice_back(&trusted, &handover->trusted);
    while (!list_is_empty(&trusted)) {
        run_first(handover, &trusted);
    }
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + STRANGERS_NS_MAX;
    while (!list_is_empty(&handover->waiting) && clock_monotonic_ns(clock_system()) < until_ns) {
        run_next_lane(handover);
    }
    handover->is_posted = !list_is_empty(&handover->waiting) || !list_is_empty(&handover->trusted);
    if (handover->is_posted) {
        post(handover);
    } else {
        pthread_cond_broadcast(&handover->emptied);
    }
    pthread_mutex_unlock(&handover->lock);
}

static void post(struct rpc_handover *handover)
{
    int rc = rpc_loop_post(handover->loop, 0, run, handover);
    CHECK(rc == 0); /* the loop outlives its servers */
}

void rpc_handover_add(struct rpc_handover *handover, struct rpc_due *due, bool is_trusted)
{
    struct rpc_lane *lane = &handover->lanes[due->address_hash % RPC_LANES];
    pthread_mutex_lock(&handover->lock);
    list_push_back(is_trusted ? &handover->trusted : &lane->dues, &due->link);
    if (!is_trusted && list_is_empty(&lane->link)) {
        list_push_back(&handover->waiting, &lane->link);
    }
    bool was_posted = handover->is_posted;
    handover->is_posted = true;
    pthread_mutex_unlock(&handover->lock);
    if (!was_posted) {
        post(handover);
    }
}

bool rpc_handover_take_back(struct rpc_handover *handover, struct rpc_due *due)
{
    pthread_mutex_lock(&handover->lock);
    bool is_new = !due->has_run;
    if (is_new) {
        list_remove(&due->link);
    }
    pthread_mutex_unlock(&handover->lock);
    return is_new;
}

void rpc_handover_wait(struct rpc_handover *handover)
{
    pthread_mutex_lock(&handover->lock);
    while (handover->is_posted) {
        pthread_cond_wait(&handover->emptied, &handover->lock);
    }
    pthread_mutex_unlock(&handover->lock);
}
