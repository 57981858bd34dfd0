/* One incoming call. The port's thread notes what happens to it, and the loop's thread tells the
 * handler, without the lock. Answers go straight to the port. */
#include "base/check.h"
#include "base/errors.h"
#include "base/references.h"
#include "base/table_hash.h"
#include "peer/server_internal.h"

#include <stdlib.h>
#include <string.h>

/* A trusted call is read before its handler asks, so that a message wakes each thread once. */
#define AHEAD_BYTES_MAX (2u << 20)
#define EVENTS_MAX 128 /* of one call between two turns */

struct message {
    struct list link;
    size_t size;
    uint8_t data[];
};

struct rpc_call {
    atomic_uint references;
    struct rpc_server *server; /* until is_closed has been told */
    struct h2_call *h2;        /* a reference */
    struct rpc_proof proof;
    char peer[H2_ENDPOINT_BYTES_MAX];
    struct rpc_due due;
    struct net_task read;
    /* Loop's thread. */
    struct rpc_call_events events;
    bool is_announced;
    bool is_accepted;

    pthread_mutex_t lock; /* guards all below */
    struct list messages; /* read, and not yet given to the handler */
    size_t message_bytes;
    bool is_due;       /* waits for the loop's thread, is being told, or is over */
    bool is_reading;   /* the port was asked for a message, or has no more */
    bool is_receiving; /* the handler has asked for one */
    bool is_trusted;
    bool is_unary;
    bool has_half_close; /* to tell */
    bool has_sent;
    bool is_finishing;
    bool is_closed;
    bool is_cancelled;
};

void rpc_call_ref(struct rpc_call *call)
{
    atomic_fetch_add_explicit(&call->references, 1, memory_order_relaxed);
}

static void drop_messages(struct rpc_call *call)
{
    struct list *link;
    while ((link = list_pop_front(&call->messages)) != NULL) {
        free(LIST_ENTRY(link, struct message, link));
    }
    call->message_bytes = 0;
}

void rpc_call_unref(struct rpc_call *call)
{
    if (references_drop(&call->references)) {
        drop_messages(call);
        h2_call_unref(call->h2);
        pthread_mutex_destroy(&call->lock);
        free(call);
    }
}

/* ---- what is due; all require the lock ---- */

enum event { EVENT_NONE, EVENT_SENT, EVENT_MESSAGE, EVENT_HALF_CLOSE, EVENT_CLOSED };

static enum event next_event(const struct rpc_call *call)
{
    if (!call->is_finishing) {
        if (call->has_sent) {
            return EVENT_SENT;
        }
        bool is_whole = !call->is_unary || call->has_half_close;
        if (call->is_receiving && is_whole && !list_is_empty(&call->messages)) {
            return EVENT_MESSAGE;
        }
        if (call->is_receiving && call->has_half_close) {
            return EVENT_HALF_CLOSE;
        }
    }
    return call->is_closed ? EVENT_CLOSED : EVENT_NONE;
}

/* Returns true if the caller has to hand the call over. */
static bool becomes_due(struct rpc_call *call)
{
    bool is_new = !call->is_due && next_event(call) != EVENT_NONE;
    call->is_due |= is_new;
    return is_new;
}

/* The woken thread finds the lock free. Only for the two threads, which the server waits for. */
static void hand_over_and_unlock(struct rpc_call *call)
{
    bool is_new = becomes_due(call);
    bool is_trusted = call->is_trusted;
    pthread_mutex_unlock(&call->lock);
    if (is_new) {
        rpc_handover_add(&call->server->handover, &call->due, is_trusted);
    }
}

static bool wants_to_read(const struct rpc_call *call)
{
    if (call->is_closed || call->is_finishing) {
        return false;
    }
    return call->is_trusted ? call->message_bytes < AHEAD_BYTES_MAX
                            : call->is_receiving && (call->is_unary || call->message_bytes == 0);
}

static void ask_port(struct rpc_call *call)
{
    if (!call->is_reading && wants_to_read(call) && call->message_bytes < AHEAD_BYTES_MAX / 2) {
        call->is_reading = true;
        rpc_call_ref(call);
        h2_server_post(call->server->h2, &call->read);
    }
}

/* ---- the loop's thread ---- */

static void announce(struct rpc_call *call)
{
    call->is_announced = true;
    call->server->handler.on_call(call->server->handler.context, call);
    pthread_mutex_lock(&call->lock);
    CHECK(call->is_accepted || call->is_finishing);
    pthread_mutex_unlock(&call->lock);
}

/* The caller frees `*message`. After EVENT_NONE the call is not due any more. */
static enum event take_event(struct rpc_call *call, struct message **message)
{
    pthread_mutex_lock(&call->lock);
    enum event event = next_event(call);
    call->is_due = event != EVENT_NONE;
    call->has_sent = false;
    if (event == EVENT_MESSAGE) {
        struct list *link = list_pop_front(&call->messages);
        *message = LIST_ENTRY(link, struct message, link);
        call->message_bytes -= sizeof(**message) + (*message)->size;
        call->is_receiving = false;
    } else if (event == EVENT_HALF_CLOSE) {
        call->has_half_close = false;
        call->is_receiving = false;
    }
    pthread_mutex_unlock(&call->lock);
    return event;
}

/* Returns false if there is no more to tell. The call may be freed then. */
static bool tell_one(struct rpc_call *call)
{
    const struct rpc_call_events *events = &call->events;
    struct message *message = NULL;
    switch (take_event(call, &message)) {
    case EVENT_SENT:
        if (events->on_sent != NULL) {
            events->on_sent(call, events->context);
        }
        return true;
    case EVENT_MESSAGE:
        events->on_message(call, (struct bytes){message->data, message->size}, events->context);
        free(message);
        return true;
    case EVENT_HALF_CLOSE:
        events->on_half_close(call, events->context);
        return true;
    case EVENT_CLOSED:
        if (call->is_accepted) {
            events->on_closed(call, call->is_cancelled, events->context);
        }
        rpc_call_unref(call);
        break;
    case EVENT_NONE:
        break;
    }
    return false;
}

static void tell(struct rpc_due *due)
{
    struct rpc_call *call = CONTAINER_OF(due, struct rpc_call, due);
    if (!call->is_announced) {
        announce(call);
    }
    for (int i = 0; i < EVENTS_MAX; i++) {
        if (!tell_one(call)) {
            return;
        }
    }
    pthread_mutex_lock(&call->lock);
    call->is_due = false;
    hand_over_and_unlock(call);
}

/* ---- the port's thread ---- */

/* Requires the lock, and that the port has no receive outstanding. */
static void read_on_and_unlock(struct rpc_call *call)
{
    bool is_wanted = wants_to_read(call);
    bool is_trusted = call->is_trusted;
    call->is_reading = is_wanted;
    hand_over_and_unlock(call);
    if (is_wanted && is_trusted) {
        h2_call_trust(call->h2);
    }
    if (is_wanted) {
        h2_call_receive(call->h2);
    }
}

static void on_read(struct net_task *post)
{
    struct rpc_call *call = CONTAINER_OF(post, struct rpc_call, read);
    pthread_mutex_lock(&call->lock);
    read_on_and_unlock(call);
    rpc_call_unref(call);
}

static void on_message(struct h2_call *h2, struct bytes bytes, void *context)
{
    static const struct h2_status second = {.code = GRPC_STATUS_INTERNAL,
                                            .message = "a unary call has one request message"};
    struct rpc_call *call = context;
    pthread_mutex_lock(&call->lock);
    bool is_second = call->is_unary && call->message_bytes > 0;
    pthread_mutex_unlock(&call->lock);
    if (is_second) {
        rpc_call_finish(call, NULL, &second);
        return;
    }
    struct message *message = malloc(sizeof(*message) + bytes.size);
    if (message == NULL) {
        static const struct h2_status status = {.code = GRPC_STATUS_RESOURCE_EXHAUSTED,
                                                .message = "out of memory for the message"};
        rpc_call_finish(call, NULL, &status);
        return;
    }
    message->size = bytes.size;
    memcpy(message->data, bytes.data, bytes.size);
    pthread_mutex_lock(&call->lock);
    list_push_back(&call->messages, &message->link);
    call->message_bytes += sizeof(*message) + bytes.size;
    read_on_and_unlock(call);
}

static void on_half_close(struct h2_call *h2, void *context)
{
    struct rpc_call *call = context;
    pthread_mutex_lock(&call->lock);
    call->has_half_close = true;
    hand_over_and_unlock(call);
}

static void on_sent(struct h2_call *h2, void *context)
{
    struct rpc_call *call = context;
    pthread_mutex_lock(&call->lock);
    call->has_sent = true;
    hand_over_and_unlock(call);
}

static void on_closed(struct h2_call *h2, bool is_cancelled, void *context)
{
    struct rpc_call *call = context;
    if (rpc_handover_take_back(&call->server->handover, &call->due)) {
        rpc_call_unref(call);
        return;
    }
    pthread_mutex_lock(&call->lock);
    call->is_closed = true;
    call->is_cancelled = is_cancelled || !call->is_finishing;
    if (!call->is_trusted) {
        drop_messages(call); /* the port's budget covers them no longer */
        call->has_half_close = false;
    }
    hand_over_and_unlock(call);
}

int rpc_call_begin(struct rpc_server *server, struct h2_call *h2, const struct rpc_proof *proof)
{
    struct rpc_call *call = calloc(1, sizeof(*call));
    if (call == NULL) {
        return ERR_NOMEM;
    }
    atomic_init(&call->references, 1); /* until on_closed was told */
    call->server = server;
    call->h2 = h2;
    h2_call_ref(h2);
    call->proof = *proof;
    h2_call_endpoint(h2, call->peer);
    call->due.run = tell;
    call->due.address_hash = table_hash(h2_call_address(h2), strlen(h2_call_address(h2)));
    call->read.run = on_read;
    pthread_mutex_init(&call->lock, NULL);
    list_init(&call->messages);
    const struct h2_call_events events = {
        .on_message = on_message,
        .on_half_close = on_half_close,
        .on_sent = on_sent,
        .on_closed = on_closed,
        .context = call,
    };
    h2_call_accept(h2, &events);
    call->is_due = true;
    rpc_handover_add(&server->handover, &call->due, false);
    return 0;
}

/* ---- public ---- */

const struct h2_call *rpc_call_request(const struct rpc_call *call)
{
    return call->h2;
}

const char *rpc_call_peer(const struct rpc_call *call)
{
    return call->peer;
}

bool rpc_call_verify(const struct rpc_call *call, char reason[TLS_REASON_BYTES_MAX])
{
    memcpy(reason, call->proof.reason, TLS_REASON_BYTES_MAX);
    return call->proof.is_good;
}

bool rpc_call_is_plain(const struct rpc_call *call)
{
    return call->proof.is_plain;
}

const struct tls_names *rpc_call_names(const struct rpc_call *call)
{
    return call->proof.is_good ? &call->proof.names : NULL;
}

void rpc_call_accept(struct rpc_call *call, const struct rpc_call_events *events)
{
    CHECK(rpc_loop_is_current(call->server->handover.loop));
    CHECK(!call->is_accepted);
    call->events = *events;
    call->is_accepted = true;
    pthread_mutex_lock(&call->lock);
    call->is_unary = events->is_unary;
    pthread_mutex_unlock(&call->lock);
}

void rpc_call_trust(struct rpc_call *call)
{
    pthread_mutex_lock(&call->lock);
    call->is_trusted = true;
    ask_port(call);
    pthread_mutex_unlock(&call->lock);
}

void rpc_call_receive(struct rpc_call *call)
{
    pthread_mutex_lock(&call->lock);
    CHECK(!call->is_receiving || call->is_finishing || call->is_closed);
    call->is_receiving = true;
    ask_port(call);
    if (becomes_due(call)) {
        rpc_handover_add(&call->server->handover, &call->due, call->is_trusted);
    }
    pthread_mutex_unlock(&call->lock);
}

void rpc_call_send_headers(struct rpc_call *call)
{
    h2_call_send_headers(call->h2);
}

int rpc_call_send(struct rpc_call *call, struct bytes message)
{
    return h2_call_send(call->h2, message);
}

void rpc_call_finish(struct rpc_call *call, const struct bytes *message,
                     const struct h2_status *status)
{
    pthread_mutex_lock(&call->lock);
    call->is_finishing = true;
    drop_messages(call);
    pthread_mutex_unlock(&call->lock);
    h2_call_finish(call->h2, message, status);
}
