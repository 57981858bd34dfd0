/* The threads on which searches run. Each search has one to itself, since it may wait for the
 * index. A few are kept for later searches, because starting one costs as much as a short search.
 */
#ifndef RAFTOGRAM_SERVICES_SEARCH_WORKERS_H
#define RAFTOGRAM_SERVICES_SEARCH_WORKERS_H

#include "base/list.h"

#include <pthread.h>

#define SEARCH_WORKERS_IDLE_MAX 4

struct dispatch;

struct search_workers {
    struct dispatch *dispatch;
    pthread_mutex_t lock;
    struct list idle; /* the last to have worked is first, since its caches are warm */
    unsigned idle_count;
    unsigned busy_count;
    bool is_stopping;
};

void search_workers_init(struct search_workers *workers, struct dispatch *dispatch);
/* Ends the idle threads, and the others once they are idle. Dispatch waits for them. */
void search_workers_stop(struct search_workers *workers);
void search_workers_finish(struct search_workers *workers);
/* Another thread may change that at once. */
bool search_workers_have_idle(struct search_workers *workers);
/* Runs `run(context)` at a low priority. Errors: ERR_FULL (`busy_max` are busy), ERR_NOMEM. */
[[nodiscard]] int search_workers_run(struct search_workers *workers, unsigned busy_max,
                                     void (*run)(void *context), void *context);

#endif
