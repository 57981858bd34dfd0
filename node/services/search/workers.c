/* Hands a search to an idle thread, or starts one. */
#include "services/search/workers.h"

#include "base/errors.h"
#include "base/memory.h"
#include "base/thread.h"
#include "dispatch/handler.h"

#include <stdlib.h>

#define SEARCH_NICENESS 5

struct worker {
    struct list link;
    struct search_workers *workers;
    pthread_cond_t woken;
    void (*run)(void *context); /* NULL: it is idle */
    void *context;
};

void search_workers_init(struct search_workers *workers, struct dispatch *dispatch)
{
    *workers = (struct search_workers){.dispatch = dispatch};
    pthread_mutex_init(&workers->lock, NULL);
    list_init(&workers->idle);
}

void search_workers_stop(struct search_workers *workers)
{
    pthread_mutex_lock(&workers->lock);
    workers->is_stopping = true;
    for (struct list *link; (link = list_pop_front(&workers->idle)) != NULL;) {
        pthread_cond_signal(&LIST_ENTRY(link, struct worker, link)->woken);
    }
    workers->idle_count = 0;
    pthread_mutex_unlock(&workers->lock);
}

void search_workers_finish(struct search_workers *workers)
{
    pthread_mutex_destroy(&workers->lock);
}

static void destroy_worker(struct worker *worker)
{
    pthread_cond_destroy(&worker->woken);
    free(worker);
}

/* Returns false if the thread is to end. */
static bool await_search(struct worker *worker)
{
    struct search_workers *workers = worker->workers;
    pthread_mutex_lock(&workers->lock);
    worker->run = NULL;
    workers->busy_count--;
    if (!workers->is_stopping && workers->idle_count < SEARCH_WORKERS_IDLE_MAX) {
        workers->idle_count++;
        list_push_front(&workers->idle, &worker->link);
        while (worker->run == NULL && !workers->is_stopping) {
            pthread_cond_wait(&worker->woken, &workers->lock);
        }
    }
    const bool has_search = worker->run != NULL;
    pthread_mutex_unlock(&workers->lock);
    return has_search;
}

static void run_worker(void *context)
{
    struct worker *worker = context;
    thread_lower_priority(SEARCH_NICENESS);
    do {
        (void)pthread_setname_np(pthread_self(), "search");
        worker->run(worker->context);
        (void)pthread_setname_np(pthread_self(), "search-idle");
    } while (await_search(worker));
    destroy_worker(worker);
}

/* Under the lock. */
static int start_worker(struct search_workers *workers, void (*run)(void *context), void *context)
{
    struct worker *worker = NEW(struct worker);
    *worker = (struct worker){.workers = workers, .run = run, .context = context};
    pthread_cond_init(&worker->woken, NULL);
    const int rc = dispatch_run_apart(workers->dispatch, run_worker, worker);
    if (rc != 0) {
        destroy_worker(worker);
    }
    return rc;
}

/* Under the lock. */
static int assign(struct search_workers *workers, void (*run)(void *context), void *context)
{
    struct list *link = list_pop_front(&workers->idle);
    if (link == NULL) {
        return start_worker(workers, run, context);
    }
    struct worker *worker = LIST_ENTRY(link, struct worker, link);
    workers->idle_count--;
    worker->run = run;
    worker->context = context;
    pthread_cond_signal(&worker->woken);
    return 0;
}

bool search_workers_have_idle(struct search_workers *workers)
{
    /* Whoever holds the lock may be starting a thread, and the caller must not wait for that. */
    if (pthread_mutex_trylock(&workers->lock) != 0) {
        return false;
    }
    const bool has_idle = workers->idle_count > 0;
    pthread_mutex_unlock(&workers->lock);
    return has_idle;
}

int search_workers_run(struct search_workers *workers, unsigned busy_max,
                       void (*run)(void *context), void *context)
{
    pthread_mutex_lock(&workers->lock);
    const int rc = workers->busy_count < busy_max ? assign(workers, run, context) : ERR_FULL;
    workers->busy_count += rc == 0;
    pthread_mutex_unlock(&workers->lock);
    return rc;
}
