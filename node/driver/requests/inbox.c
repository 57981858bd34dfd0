/* The inbox: events, jobs and requests from other threads, and the limits of requests. */
#include "base/check.h"
#include "base/errors.h"
#include "driver/node_internal.h"

void node_inbox_init(struct node *node)
{
    struct node_inbox *inbox = &node->inbox;
    pthread_mutex_init(&inbox->lock, NULL);
    list_init(&inbox->requests);
    list_init(&inbox->gathered);
    list_init(&inbox->events);
    list_init(&inbox->jobs);
}

void node_inbox_finish(struct node *node)
{
    struct node_inbox *inbox = &node->inbox;
    CHECK(list_is_empty(&inbox->requests));
    CHECK(list_is_empty(&inbox->gathered));
    struct list *link;
    while ((link = list_pop_front(&inbox->events)) != NULL) {
        struct peer_event *event = LIST_ENTRY(link, struct peer_event, link);
        event->release(event);
    }
    while ((link = list_pop_front(&inbox->jobs)) != NULL) {
        node_job_destroy(LIST_ENTRY(link, struct node_job, link));
    }
    pthread_mutex_destroy(&inbox->lock);
}

/* Requires the lock. */
static void release_gathered(struct node_inbox *inbox)
{
    list_splice_back(&inbox->requests, &inbox->gathered);
    inbox->gathered_until_ns = 0;
}

void node_inbox_take(struct node *node, struct list *events, struct list *jobs,
                     struct list *requests)
{
    struct node_inbox *inbox = &node->inbox;
    pthread_mutex_lock(&inbox->lock);
    if (inbox->gathered_until_ns == 0 && !list_is_empty(&inbox->gathered)) {
        inbox->gathered_until_ns = node->now_ns + NODE_GATHER_NS;
    } else if (node->now_ns >= inbox->gathered_until_ns) {
        release_gathered(inbox);
    }
    list_splice_back(events, &inbox->events);
    list_splice_back(jobs, &inbox->jobs);
    list_splice_back(requests, &inbox->requests);
    pthread_mutex_unlock(&inbox->lock);
}

void node_inbox_close(struct node *node, struct list *last)
{
    struct node_inbox *inbox = &node->inbox;
    pthread_mutex_lock(&inbox->lock);
    inbox->is_closed = true;
    release_gathered(inbox);
    list_splice_back(last, &inbox->requests);
    pthread_mutex_unlock(&inbox->lock);
}

void node_force_room(struct node *node, uint32_t command_size)
{
    atomic_fetch_add(&node->inbox.requests_live, 1);
    atomic_fetch_add(&node->inbox.requests_bytes, command_size);
}

bool node_take_room(struct node *node, uint32_t command_size)
{
    uint64_t live = atomic_fetch_add(&node->inbox.requests_live, 1) + 1;
    uint64_t bytes = atomic_fetch_add(&node->inbox.requests_bytes, command_size) + command_size;
    if (live <= node->options.requests_max && bytes <= NODE_REQUESTS_BYTES_MAX) {
        return true;
    }
    node_give_room(node, command_size);
    return false;
}

void node_replace_command(struct node *node, struct node_request *request,
                          const struct command *command)
{
    struct buf own = {0};
    command_encode(command, &own);
    if (buf_failed(&own)) {
        buf_finish(&own);
        return;
    }
    atomic_fetch_add(&node->inbox.requests_bytes, own.size);
    atomic_fetch_sub(&node->inbox.requests_bytes, request->command_size);
    buf_finish(&request->own_command);
    request->own_command = own;
    request->command = own.data;
    request->command_size = (uint32_t)own.size;
}

void node_give_room(struct node *node, uint32_t command_size)
{
    atomic_fetch_sub(&node->inbox.requests_bytes, command_size);
    atomic_fetch_sub(&node->inbox.requests_live, 1);
}

/* What this thread has submitted since node_begin_burst() without asking for a turn. */
static __thread struct {
    bool has_begun;
    unsigned held;
} burst;

void node_begin_burst(void)
{
    burst.has_begun = true;
}

void node_end_burst(struct node *node)
{
    bool is_wanted = burst.held > 0;
    burst.has_begun = false;
    burst.held = 0;
    if (is_wanted) {
        pthread_mutex_lock(&node->inbox.lock);
        release_gathered(&node->inbox);
        pthread_mutex_unlock(&node->inbox.lock);
        node_wake(node);
    }
}

int node_submit(struct node *node, struct node_request *request)
{
    if (!node_take_room(node, request->command_size)) {
        return ERR_FULL;
    }
    const bool is_small =
        request->kind == NODE_REQUEST_COMMAND && request->command_size <= NODE_GATHER_BYTES_MAX;
    const bool is_held =
        burst.has_begun && burst.held + 1 < (is_small ? NODE_GATHER_MAX : NODE_BURST_MAX);
    pthread_mutex_lock(&node->inbox.lock);
    bool is_closed = node->inbox.is_closed;
    if (!is_closed) {
        list_push_back(&node->inbox.gathered, &request->link);
    }
    if (!is_held || !is_small) {
        release_gathered(&node->inbox);
    }
    pthread_mutex_unlock(&node->inbox.lock);
    if (is_closed) {
        node_give_room(node, request->command_size);
        return ERR_CLOSED;
    }
    if (is_held) {
        burst.held++;
        return 0;
    }
    burst.held = 0;
    node_wake(node);
    return 0;
}

void node_post_event(struct node *node, struct peer_event *event)
{
    pthread_mutex_lock(&node->inbox.lock);
    list_push_back(&node->inbox.events, &event->link);
    pthread_mutex_unlock(&node->inbox.lock);
    node_wake(node);
}

void node_post_job(struct node *node, struct node_job *job)
{
    pthread_mutex_lock(&node->inbox.lock);
    list_push_back(&node->inbox.jobs, &job->link);
    pthread_mutex_unlock(&node->inbox.lock);
    node_wake(node);
}

void node_set_store_full(struct node *node, bool is_full)
{
    atomic_store(&node->inbox.is_store_full, is_full);
}

void node_wake(struct node *node)
{
    if (node->options.wake != NULL) {
        node->options.wake(node->options.wake_context);
    }
}
