/* Whoever frees a slot grants it, so only the search that runs next wakes up. */
#include "search/scheduler.h"

#include "base/clock.h"
#include "base/errors.h"
#include "search/patience.h"

#define SLICE_NS (20 * NS_PER_MS)

static struct scheduler_entry *entry_of(struct list *link)
{
    return LIST_ENTRY(link, struct scheduler_entry, link);
}

static bool may_activate(struct scheduler *scheduler, const void *client)
{
    if (client == NULL || scheduler->active_count < SCHEDULER_SHARED_MAX) {
        return true;
    }
    LIST_FOR_EACH (link, &scheduler->active) {
        if (entry_of(link)->client == client) {
            return false;
        }
    }
    return true;
}

static void make_ready(struct scheduler *scheduler, struct scheduler_entry *entry)
{
    entry->state = SCHEDULER_READY;
    list_remove(&entry->link);
    list_push_back(&scheduler->active, &entry->link);
}

static void activate_if_allowed(struct scheduler *scheduler, struct scheduler_entry *entry)
{
    if (may_activate(scheduler, entry->client)) {
        scheduler->active_count++;
        entry->activation = scheduler->activation_count++;
        make_ready(scheduler, entry);
    }
}

static size_t count_older(struct scheduler *scheduler, const struct scheduler_entry *entry)
{
    size_t count = 0;
    LIST_FOR_EACH (link, &scheduler->active) {
        count += entry_of(link)->activation < entry->activation;
    }
    return count;
}

static void grant_slots(struct scheduler *scheduler)
{
    LIST_FOR_EACH (link, &scheduler->active) {
        struct scheduler_entry *entry = entry_of(link);
        if (scheduler->running_count == SCHEDULER_SLOTS) {
            return;
        }
        if (entry->state == SCHEDULER_READY) {
            entry->state = SCHEDULER_RUNNING;
            scheduler->running_count++;
            pthread_cond_signal(&entry->granted);
        }
    }
}

static int await_slot(struct scheduler *scheduler, struct scheduler_entry *entry)
{
    grant_slots(scheduler);
    while (entry->state != SCHEDULER_RUNNING) {
        if (!patience_wait(&entry->granted, &scheduler->lock, entry->deadline_ns,
                           entry->is_abandoned)) {
            return ERR_TIMEOUT;
        }
    }
    entry->slice_end_ns = clock_monotonic_ns(clock_system()) + scheduler->slice_ns;
    return 0;
}

void scheduler_init(struct scheduler *scheduler)
{
    *scheduler = (struct scheduler){.slice_ns = SLICE_NS};
    pthread_mutex_init(&scheduler->lock, NULL);
    list_init(&scheduler->deferred);
    list_init(&scheduler->active);
}

void scheduler_finish(struct scheduler *scheduler)
{
    pthread_mutex_destroy(&scheduler->lock);
}

int scheduler_enter(struct scheduler *scheduler, struct scheduler_entry *entry)
{
    pthread_cond_init(&entry->granted, NULL);
    pthread_mutex_lock(&scheduler->lock);
    entry->state = SCHEDULER_DEFERRED;
    list_push_back(&scheduler->deferred, &entry->link);
    activate_if_allowed(scheduler, entry);
    int rc = await_slot(scheduler, entry);
    pthread_mutex_unlock(&scheduler->lock);
    return rc;
}

bool scheduler_is_among_oldest(struct scheduler *scheduler, const struct scheduler_entry *entry)
{
    pthread_mutex_lock(&scheduler->lock);
    const size_t older_count = count_older(scheduler, entry);
    pthread_mutex_unlock(&scheduler->lock);
    return older_count < SCHEDULER_OLDEST_KEPT;
}

int scheduler_yield(struct scheduler *scheduler, struct scheduler_entry *entry, uint64_t now_ns)
{
    if (now_ns < entry->slice_end_ns) {
        return 0;
    }
    pthread_mutex_lock(&scheduler->lock);
    if (count_older(scheduler, entry) >= SCHEDULER_OLDEST_KEPT) {
        scheduler->running_count--;
        make_ready(scheduler, entry);
    }
    int rc = await_slot(scheduler, entry);
    pthread_mutex_unlock(&scheduler->lock);
    return rc;
}

void scheduler_leave(struct scheduler *scheduler, struct scheduler_entry *entry)
{
    pthread_mutex_lock(&scheduler->lock);
    list_remove(&entry->link);
    scheduler->active_count -= entry->state != SCHEDULER_DEFERRED;
    scheduler->running_count -= entry->state == SCHEDULER_RUNNING;
    for (struct list *link = scheduler->deferred.next; link != &scheduler->deferred;) {
        struct scheduler_entry *deferred = entry_of(link);
        link = link->next;
        activate_if_allowed(scheduler, deferred);
    }
    grant_slots(scheduler);
    pthread_mutex_unlock(&scheduler->lock);
    pthread_cond_destroy(&entry->granted);
}
