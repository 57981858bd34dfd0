/* The shared read barrier of logins and doubtful denials. */
#include "dispatch/access/catch_up.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "dispatch/dispatch_internal.h"

#include <stdlib.h>

struct catch_ups {
    struct dispatch *dispatch;
    struct node_request request;
    struct reader_job job;
    struct list covered; /* the waiters of `request` */
    pthread_mutex_t lock;
    /* Under the lock. */
    struct list waiting;
    size_t count; /* in both lists */
    bool is_asking;
};

/* The node's thread. */
static void on_barrier(struct node_request *request)
{
    struct catch_ups *catch_ups = CONTAINER_OF(request, struct catch_ups, request);
    reader_post(reader_pick_idle(catch_ups->dispatch), &catch_ups->job);
}

/* Releases the lock. */
static void ask_if_needed(struct catch_ups *catch_ups)
{
    bool is_needed = !catch_ups->is_asking && !list_is_empty(&catch_ups->waiting);
    if (is_needed) {
        catch_ups->is_asking = true;
        list_splice_back(&catch_ups->covered, &catch_ups->waiting);
    }
    pthread_mutex_unlock(&catch_ups->lock);
    if (!is_needed) {
        return;
    }
    catch_ups->request = (struct node_request){
        .kind = NODE_REQUEST_READ, .deadline_ns = UINT64_MAX, .done = on_barrier};
    int rc = node_submit(catch_ups->dispatch->node, &catch_ups->request);
    if (rc != 0) {
        catch_ups->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        on_barrier(&catch_ups->request);
    }
}

static void release(struct reader_job *job, struct reader *reader)
{
    struct catch_ups *catch_ups = CONTAINER_OF(job, struct catch_ups, job);
    struct dispatch_status status = {0};
    struct list released;
    dispatch_status_of_outcome(reader->dispatch, &catch_ups->request, &status);
    list_init(&released);
    list_splice_back(&released, &catch_ups->covered);
    pthread_mutex_lock(&catch_ups->lock);
    if (catch_ups->request.outcome == NODE_NO_QUORUM) {
        /* Later waiters fail with it. A second barrier could outlast their deadlines. */
        list_splice_back(&released, &catch_ups->waiting);
    }
    LIST_FOR_EACH (link, &released) {
        catch_ups->count--;
    }
    pthread_mutex_unlock(&catch_ups->lock);
    struct list *link;
    while ((link = list_pop_front(&released)) != NULL) {
        struct catch_up *waiter = LIST_ENTRY(link, struct catch_up, link);
        waiter->done(waiter, &status);
    }
    /* Only now, so that later waiters cannot overtake these on another reader. */
    pthread_mutex_lock(&catch_ups->lock);
    catch_ups->is_asking = false;
    ask_if_needed(catch_ups);
}

bool catch_up_await(struct dispatch *dispatch, struct catch_up *waiter)
{
    struct catch_ups *catch_ups = dispatch->core->catch_ups;
    pthread_mutex_lock(&catch_ups->lock);
    bool has_room = catch_ups->count < CATCH_UP_WAITERS_MAX;
    if (has_room) {
        catch_ups->count++;
        list_push_back(&catch_ups->waiting, &waiter->link);
    }
    ask_if_needed(catch_ups);
    return has_room;
}

struct catch_ups *catch_ups_create(struct dispatch *dispatch)
{
    struct catch_ups *catch_ups = NEW(struct catch_ups);
    catch_ups->dispatch = dispatch;
    catch_ups->job.run = release;
    list_init(&catch_ups->covered);
    list_init(&catch_ups->waiting);
    pthread_mutex_init(&catch_ups->lock, NULL);
    return catch_ups;
}

void catch_ups_destroy(struct catch_ups *catch_ups)
{
    if (catch_ups != NULL) {
        CHECK(catch_ups->count == 0);
        pthread_mutex_destroy(&catch_ups->lock);
        free(catch_ups);
    }
}
