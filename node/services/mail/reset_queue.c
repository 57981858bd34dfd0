/* One thread, which sleeps until the oldest hold is due. */
#include "services/mail/reset_queue.h"

#include "base/clock.h"
#include "base/errors.h"
#include "base/thread.h"

static void *run_thread(void *context)
{
    struct reset_queue *queue = context;
    pthread_mutex_lock(&queue->lock);
    while (queue->count > 0 || !queue->is_stopping) {
        struct list *link = list_pop_front(&queue->requests);
        if (link == NULL) {
            pthread_cond_wait(&queue->changed, &queue->lock);
            continue;
        }
        struct reset_hold *hold = LIST_ENTRY(link, struct reset_hold, link);
        while (!queue->is_stopping && clock_monotonic_ns(clock_system()) < hold->due_ns) {
            (void)thread_wait_until(&queue->changed, &queue->lock, hold->due_ns);
        }
        queue->count--;
        tally_add(&queue->owners, hold->owner, -1);
        pthread_mutex_unlock(&queue->lock);
        hold->release(hold);
        pthread_mutex_lock(&queue->lock);
    }
    pthread_mutex_unlock(&queue->lock);
    return NULL;
}

static int admit(struct reset_queue *queue, struct reset_hold *hold)
{
    if (queue->is_stopping) {
        return ERR_CLOSED;
    }
    if (tally_of(&queue->owners, hold->owner) >= RESET_QUEUE_SHARE_MAX ||
        !tally_has_slot(&queue->owners, hold->owner, queue->count, RESET_QUEUE_MAX)) {
        return ERR_FULL;
    }
    if (!queue->has_thread &&
        thread_start_masked(&queue->thread, "resets", run_thread, queue) != 0) {
        return ERR_NOMEM;
    }
    queue->has_thread = true;
    tally_add(&queue->owners, hold->owner, 1);
    list_push_back(&queue->requests, &hold->link);
    if (queue->count++ == 0) {
        pthread_cond_signal(&queue->changed);
    }
    return 0;
}

int reset_queue_push(struct reset_queue *queue, struct reset_hold *hold)
{
    pthread_mutex_lock(&queue->lock);
    const int rc = admit(queue, hold);
    pthread_mutex_unlock(&queue->lock);
    return rc;
}

void reset_queue_init(struct reset_queue *queue)
{
    pthread_mutex_init(&queue->lock, NULL);
    pthread_cond_init(&queue->changed, NULL);
    list_init(&queue->requests);
}

void reset_queue_stop(struct reset_queue *queue)
{
    pthread_mutex_lock(&queue->lock);
    const bool must_join = queue->has_thread && !queue->is_stopping;
    queue->is_stopping = true;
    pthread_cond_signal(&queue->changed);
    pthread_mutex_unlock(&queue->lock);
    if (must_join) {
        pthread_join(queue->thread, NULL);
    }
}

void reset_queue_finish(struct reset_queue *queue)
{
    pthread_cond_destroy(&queue->changed);
    pthread_mutex_destroy(&queue->lock);
}
