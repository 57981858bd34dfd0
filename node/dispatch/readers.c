/* Reader threads: they serve all reads that may wait for the disk. */
#include "base/check.h"
#include "base/errors.h"
#include "base/thread.h"
#include "dispatch/login/active_people.h"
#include "dispatch/subscriptions/watch.h"
#include "dispatch/waits.h"

#include <stdio.h>

#define PARSER_NICENESS 5 /* a flood of large requests must not take a core from the small ones */

static void wake_reader(struct hub_listener *listener)
{
    struct reader *reader = CONTAINER_OF(listener, struct reader, listener);
    mailbox_wake(&reader->mailbox);
}

static struct reader *parser_of(struct dispatch *dispatch)
{
    return reader_of_watchers(dispatch) + 1;
}

void dispatch_post_parsing(struct dispatch *dispatch, struct reader_job *job)
{
    job->is_movable = false;
    reader_post(parser_of(dispatch), job);
}

static struct reader *bulk_of(struct dispatch *dispatch)
{
    return parser_of(dispatch) + 1;
}

static void run_movable(struct reader *reader, struct reader_job *job)
{
    struct costly_owners *costly = &reader->dispatch->core->costly_owners;
    const uint32_t owner = job->owner;
    const uint64_t begin_ns = clock_monotonic_ns(clock_system());
    if (reader != bulk_of(reader->dispatch) && costly_owners_has(costly, owner, begin_ns)) {
        reader_post(bulk_of(reader->dispatch), job);
        return;
    }
    job->run(job, reader);
    /* CPU time takes a system call. The slice's earlier jobs have used READER_SLICE_NS at most. */
    const uint64_t end_ns = clock_monotonic_ns(clock_system());
    if (end_ns - begin_ns >= COSTLY_READ_NS &&
        thread_cpu_ns() - reader->slice_cpu_ns >= COSTLY_READ_NS) {
        costly_owners_add(costly, owner, end_ns);
    }
}

static void run_job(struct list *link, void *context)
{
    struct reader *reader = context;
    struct reader_job *job = LIST_ENTRY(link, struct reader_job, link);
    if (job->is_movable) {
        run_movable(reader, job);
    } else {
        job->run(job, reader);
    }
    atomic_fetch_sub(&reader->jobs, 1);
}

/* Returns true if some are left. */
static bool run_jobs(struct reader *reader)
{
    struct list jobs;
    list_init(&jobs);
    (void)mailbox_drain(&reader->mailbox, &jobs);
    struct list *link;
    while ((link = list_pop_front(&jobs)) != NULL) {
        fair_queue_push(&reader->queued, LIST_ENTRY(link, struct reader_job, link)->owner, link);
    }
    if (!fair_queue_is_empty(&reader->queued)) {
        reader->slice_cpu_ns = thread_cpu_ns();
    }
    fair_queue_serve(&reader->queued, READER_SLICE_NS, run_job, reader);
    return !fair_queue_is_empty(&reader->queued);
}

static void *run_reader(void *context)
{
    struct reader *reader = context;
    uint64_t sweep_ns = 0;
    bool has_more = false;
    if (reader == parser_of(reader->dispatch) || reader == bulk_of(reader->dispatch)) {
        thread_lower_priority(PARSER_NICENESS);
    }
    while (!atomic_load(&reader->is_stopping) || atomic_load(&reader->jobs) > 0) {
        uint64_t now_ns = clock_monotonic_ns(clock_system());
        if (now_ns >= sweep_ns) {
            subscriptions_sweep(reader, now_ns);
            if (reader == reader_of_watchers(reader->dispatch)) {
                watches_sweep(reader, now_ns);
                unread_refresh(reader->dispatch->core->unread);
                active_people_report(reader->dispatch->core->active_people);
            } else {
                /* Watchers have no lag, and this would visit all of them, idle or not. */
                atomic_store_explicit(&reader->lag_max, hub_lag_max(&reader->listener),
                                      memory_order_relaxed);
            }
            sweep_ns = now_ns + READER_TICK_NS;
        }
        if (!has_more && list_is_empty(&reader->unchecked)) {
            bool is_pacing = !list_is_empty(&reader->paced) && reader->paced_until_ns < sweep_ns;
            uint64_t until_ns = is_pacing ? reader->paced_until_ns : sweep_ns;
            mailbox_wait(&reader->mailbox, until_ns > now_ns ? until_ns - now_ns : 0);
        }
        has_more = run_jobs(reader);
        if (reader == &reader->dispatch->core->readers[0]) {
            waits_serve(reader->dispatch->core->waits);
        }
        subscriptions_open(reader);
        subscriptions_check(reader);
        has_more |= subscriptions_serve(reader);
    }
    return NULL;
}

int readers_start(struct dispatch *dispatch, size_t count)
{
    dispatch->core->reader_count = count;
    dispatch->core->watches = watches_create();
    for (size_t i = 0; i < count + 3; i++) {
        struct reader *reader = &dispatch->core->readers[i];
        reader->dispatch = dispatch;
        fair_queue_init(&reader->queued);
        fair_queue_init(&reader->ready);
        fair_queue_init(&reader->listings);
        list_init(&reader->paced);
        list_init(&reader->opening);
        list_init(&reader->unchecked);
        list_init(&reader->subscriptions);
        hub_listener_init(chat_hub(dispatch->chat), &reader->listener, wake_reader);
        int rc = mailbox_init(&reader->mailbox);
        if (rc != 0) {
            readers_stop(dispatch);
            return rc;
        }
        char name[THREAD_NAME_BYTES_MAX + 1];
        snprintf(name, sizeof(name), "reader%u", (uint8_t)i);
        const char *role = i == count ? "watcher" : i == count + 1 ? "parser" : "bulk";
        if (thread_start(&reader->thread, i < count ? name : role, run_reader, reader) != 0) {
            mailbox_finish(&reader->mailbox);
            readers_stop(dispatch);
            return ERR_NOMEM;
        }
        dispatch->core->thread_count++;
    }
    return 0;
}

void readers_stop(struct dispatch *dispatch)
{
    for (size_t i = 0; i < dispatch->core->thread_count; i++) {
        struct reader *reader = &dispatch->core->readers[i];
        atomic_store(&reader->is_stopping, true);
        mailbox_wake(&reader->mailbox);
        pthread_join(reader->thread, NULL);
        CHECK(list_is_empty(&reader->unchecked));
        CHECK(list_is_empty(&reader->subscriptions));
        mailbox_finish(&reader->mailbox);
        fair_queue_finish(&reader->queued);
        fair_queue_finish(&reader->ready);
        fair_queue_finish(&reader->listings);
    }
    dispatch->core->thread_count = 0;
    watches_destroy(dispatch->core->watches);
}
