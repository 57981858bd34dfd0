/* Sends presence, signals and read marks between the pages of a subscription. */
#include "notices.h"

#include "base/memory.h"
#include "common/presence_feed.h"

#include <stdlib.h>

struct chunk {
    struct list link;
    struct buf encoded;
};

struct notices {
    struct call *call;
    struct dispatch_subscription *const *subscription;
    atomic_uint references; /* the call's, and one while `wake` is posted */
    struct net_task wake;
    atomic_bool is_wake_posted;
    atomic_bool is_claimed;     /* a page is being read or sent, or a notice is being sent */
    atomic_bool is_page_parked; /* its claim has failed, and it must be requested again */
    atomic_bool is_page_next;   /* it was requested again, and notices wait for its claim */
    /* The server's thread. */
    struct presence_feed *feed; /* NULL after the stop */
    struct list waiting;        /* for presence_feeds_resume() */
    struct list chunks;
    size_t queued_bytes; /* limited by the feed, and charged to the port's memory */
    bool is_sending;
};

static struct budget *memory_of(const struct notices *notices)
{
    return net_memory(h2_server_net(notices->call->frontend->server));
}

static size_t bytes_of(const struct chunk *chunk)
{
    return sizeof(*chunk) + chunk->encoded.size;
}

static void destroy_chunk(struct notices *notices, struct chunk *chunk)
{
    list_remove(&chunk->link);
    notices->queued_bytes -= bytes_of(chunk);
    budget_give(memory_of(notices), bytes_of(chunk));
    buf_finish(&chunk->encoded);
    free(chunk);
}

/* Gives the stream to a parked page, or else to the oldest notice. */
static void advance(struct notices *notices)
{
    if (notices->feed == NULL || notices->is_sending) {
        return;
    }
    if (atomic_exchange(&notices->is_page_parked, false)) {
        atomic_store(&notices->is_page_next, true);
        (void)dispatch_subscription_next(*notices->subscription);
    }
    if (list_is_empty(&notices->chunks) || atomic_load(&notices->is_page_next) ||
        atomic_exchange(&notices->is_claimed, true)) {
        return;
    }
    struct chunk *chunk = LIST_ENTRY(notices->chunks.next, struct chunk, link);
    notices->is_sending = true;
    if (h2_call_send(notices->call->stream, buf_bytes(&chunk->encoded)) != 0) {
        call_fail_for_memory(notices->call);
    }
    destroy_chunk(notices, chunk);
}

/* ---- the feed ---- */

static size_t backlog(void *context)
{
    const struct notices *notices = context;
    return notices->queued_bytes;
}

static void on_notice(void *context, struct presence_notice *notice)
{
    struct notices *notices = context;
    struct chunk *chunk = NEW(struct chunk);
    dispatch_notice_append_chunk(notice, notices->call->is_json, &chunk->encoded);
    if (buf_failed(&chunk->encoded) || !budget_take(memory_of(notices), bytes_of(chunk))) {
        buf_finish(&chunk->encoded);
        free(chunk);
        call_fail_for_memory(notices->call);
        return;
    }
    notices->queued_bytes += bytes_of(chunk);
    list_push_back(&notices->chunks, &chunk->link);
    advance(notices);
}

static void on_failed(void *context, const struct dispatch_status *status)
{
    const struct notices *notices = context;
    call_fail(notices->call, status);
}

static const struct presence_feed_events feed_events = {
    .backlog = backlog, .notice = on_notice, .failed = on_failed};

/* ---- a reader's thread ---- */

void notices_destroy(struct notices *notices)
{
    if (notices != NULL && --notices->references == 0) {
        free(notices);
    }
}

static void run_wake(struct net_task *task)
{
    struct notices *notices = CONTAINER_OF(task, struct notices, wake);
    struct call *call = notices->call;
    atomic_store(&notices->is_wake_posted, false);
    advance(notices);
    notices_destroy(notices);
    call_unref(call);
}

static void wake(struct notices *notices)
{
    if (!atomic_exchange(&notices->is_wake_posted, true)) {
        call_ref(notices->call);
        notices->references++;
        h2_server_post(notices->call->frontend->server, &notices->wake);
    }
}

bool notices_claim_stream(struct notices *notices)
{
    if (notices == NULL) {
        return true;
    }
    if (atomic_exchange(&notices->is_claimed, true)) {
        atomic_store(&notices->is_page_parked, true);
        wake(notices);
        return false;
    }
    atomic_store(&notices->is_page_next, false);
    return true;
}

void notices_release_stream(struct notices *notices)
{
    if (notices != NULL) {
        atomic_store(&notices->is_claimed, false);
        wake(notices);
    }
}

/* ---- the server's thread ---- */

struct notices *notices_create(struct call *call, const ProtobufCMessage *request,
                               struct dispatch_subscription *const *subscription)
{
    if (!presence_feed_is_wanted(request)) {
        return NULL;
    }
    struct notices *notices = NEW(struct notices);
    const struct presence_feed_options options = {
        .dispatch = call->frontend->dispatch,
        .loop = net_port_loop(h2_server_net(call->frontend->server), 0),
        .caller = &call->caller,
        .waiting = &notices->waiting,
        .events = &feed_events,
        .context = notices,
    };
    notices->call = call;
    notices->subscription = subscription;
    notices->references = 1;
    notices->wake.run = run_wake;
    list_init(&notices->waiting);
    list_init(&notices->chunks);
    notices->feed = presence_feed_create(request, &options);
    return notices;
}

void notices_start(struct notices *notices)
{
    if (notices != NULL) {
        presence_feed_start(notices->feed);
    }
}

bool notices_sent(struct notices *notices)
{
    if (notices == NULL) {
        return false;
    }
    const bool was_notice = notices->is_sending;
    notices->is_sending = false;
    atomic_store(&notices->is_claimed, false);
    advance(notices);
    presence_feeds_resume(&notices->waiting);
    return was_notice;
}

void notices_stop(struct notices *notices)
{
    if (notices == NULL) {
        return;
    }
    presence_feed_destroy(notices->feed);
    notices->feed = NULL;
    while (!list_is_empty(&notices->chunks)) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a destroyed chunk has left the list */
        destroy_chunk(notices, LIST_ENTRY(notices->chunks.next, struct chunk, link));
    }
}
