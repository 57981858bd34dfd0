/* Parks reads as subscriptions of the hub, and resumes them. */
#include "dispatch/waits.h"

#include "base/check.h"
#include "base/memory.h"
#include "dispatch/dispatch_internal.h"

#include <stdlib.h>
#include <sys/param.h>

#define DEADLINE_MARGIN_NS (2 * READER_TICK_NS)
#define BUCKET_COUNT 1021

struct waits {
    struct dispatch *dispatch;
    struct hub_listener listener;
    atomic_size_t count;  /* changed under the lock */
    pthread_mutex_t lock; /* guards the rest; taken before the hub's */
    struct list all;
    struct list by_owner[BUCKET_COUNT]; /* the oldest first */
    uint64_t due_ns;                    /* no parked one is due before */
};

struct wait {
    struct list link;
    struct list owner_link;
    struct hub_subscription subscription;
    struct work *work;
    uint32_t owner;
    uint64_t until_ns;
    uint64_t parked_ns; /* since when; 0: its read is queued or runs */
    bool is_evicted;
};

static void wake_reader(struct hub_listener *listener)
{
    mailbox_wake(
        &CONTAINER_OF(listener, struct waits, listener)->dispatch->core->readers[0].mailbox);
}

struct waits *waits_create(struct dispatch *dispatch)
{
    struct waits *waits = NEW(struct waits);
    waits->dispatch = dispatch;
    hub_listener_init(chat_hub(dispatch->chat), &waits->listener, wake_reader);
    waits->listener.is_internal = true;
    pthread_mutex_init(&waits->lock, NULL);
    list_init(&waits->all);
    for (size_t i = 0; i < BUCKET_COUNT; i++) {
        list_init(&waits->by_owner[i]);
    }
    return waits;
}

void waits_destroy(struct waits *waits)
{
    if (waits != NULL) {
        CHECK(list_is_empty(&waits->all));
        pthread_mutex_destroy(&waits->lock);
        free(waits);
    }
}

static void read_again(struct reader_job *job, struct reader *reader)
{
    (void)reader;
    struct work *work = CONTAINER_OF(job, struct work, job);
    if (work_confirm_caller(work)) {
        work->call->method->row->read(work);
    }
}

/* Under the lock. */
static void wake_due(struct waits *waits, uint64_t now_ns)
{
    waits->due_ns = UINT64_MAX;
    LIST_FOR_EACH (link, &waits->all) {
        struct wait *wait = LIST_ENTRY(link, struct wait, link);
        if (wait->until_ns > now_ns) {
            waits->due_ns = MIN(waits->due_ns, wait->until_ns);
        } else if (wait->parked_ns != 0) {
            hub_make_ready(&wait->subscription);
        }
    }
}

void waits_serve(struct waits *waits)
{
    if (atomic_load(&waits->count) == 0) {
        return;
    }
    struct list ready;
    list_init(&ready);
    pthread_mutex_lock(&waits->lock);
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (atomic_load(&waits->dispatch->is_ending)) {
        wake_due(waits, UINT64_MAX);
    } else if (now_ns >= waits->due_ns) {
        wake_due(waits, now_ns);
    }
    (void)hub_take_ready(&waits->listener, &ready, READER_BATCH_MAX);
    for (struct list *link; (link = list_pop_front(&ready)) != NULL;) {
        struct wait *wait = LIST_ENTRY(link, struct wait, subscription.ready_link);
        if (wait->work->begin_ns != 0) {
            wait->work->begin_ns += now_ns - wait->parked_ns; /* waiting does not make it slow */
        }
        wait->parked_ns = 0;
        work_post(wait->work, read_again);
    }
    pthread_mutex_unlock(&waits->lock);
}

static void destroy_wait(void *kept)
{
    struct wait *wait = kept;
    struct waits *waits = wait->work->dispatch->core->waits;
    pthread_mutex_lock(&waits->lock);
    hub_remove(&wait->subscription);
    list_remove(&wait->link);
    list_remove(&wait->owner_link);
    waits->count--;
    pthread_mutex_unlock(&waits->lock);
    free(wait);
}

/* Under the lock. */
static bool admit(struct waits *waits, uint32_t owner)
{
    struct wait *oldest = NULL;
    size_t count = 0;
    LIST_FOR_EACH (link, &waits->by_owner[owner % BUCKET_COUNT]) {
        struct wait *wait = LIST_ENTRY(link, struct wait, owner_link);
        if (wait->owner == owner && !wait->is_evicted && count++ == 0) {
            oldest = wait;
        }
    }
    if (oldest != NULL &&
        (count >= WAITS_PER_CALLER_MAX || waits->count >= WAITS_MAX - WAITS_MAX / 4)) {
        oldest->is_evicted = true;
        if (oldest->parked_ns != 0) {
            hub_make_ready(&oldest->subscription);
        }
    }
    return waits->count < WAITS_MAX;
}

static bool add_wait(struct work *work, uint64_t topic, uint64_t until_ns)
{
    struct waits *waits = work->dispatch->core->waits;
    struct wait *wait = NEW(struct wait);
    wait->work = work;
    wait->owner = dispatch_owner_of(&work->call->caller);
    wait->until_ns = until_ns;
    pthread_mutex_lock(&waits->lock);
    const bool is_added =
        admit(waits, wait->owner) && hub_add(&waits->listener, &wait->subscription, topic, 0) == 0;
    if (is_added) {
        list_push_back(&waits->all, &wait->link);
        list_push_back(&waits->by_owner[wait->owner % BUCKET_COUNT], &wait->owner_link);
        waits->count++;
    }
    pthread_mutex_unlock(&waits->lock);
    if (is_added) {
        work_keep(work, wait, destroy_wait);
    } else {
        free(wait);
    }
    return is_added;
}

static bool park(struct wait *wait, uint64_t now_ns)
{
    struct waits *waits = wait->work->dispatch->core->waits;
    pthread_mutex_lock(&waits->lock);
    const bool is_parked = !wait->is_evicted;
    if (is_parked) {
        wait->parked_ns = now_ns;
        waits->due_ns = MIN(waits->due_ns, wait->until_ns);
        hub_wait(&wait->subscription);
    }
    pthread_mutex_unlock(&waits->lock);
    return is_parked;
}

bool work_wait(struct work *work, uint64_t topic, uint32_t wait_ms)
{
    struct dispatch_call *call = work->call;
    struct wait *wait = work->destroy_kept == destroy_wait ? work->kept : NULL;
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    const uint64_t latest_ns = call->deadline_ns - MIN(call->deadline_ns, DEADLINE_MARGIN_NS);
    const uint64_t until_ns = wait != NULL
                                  ? wait->until_ns
                                  : MIN(now_ns + MIN(wait_ms, WAIT_MS_MAX) * NS_PER_MS, latest_ns);
    if (now_ns >= until_ns) {
        return false;
    }
    if (atomic_load(&work->dispatch->is_ending)) {
        work_fail(work, DISPATCH_UNAVAILABLE, "DRAINING",
                  "this node is shutting down: call another");
    } else if (wait == NULL && add_wait(work, topic, until_ns)) {
        work_post(work, read_again); /* the hub knows nothing of a change since the first read */
    } else if (wait == NULL || !park(wait, now_ns)) {
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                  "too many reads wait for a change: try again later");
    }
    return true;
}
