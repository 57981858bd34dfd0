/* A call that another node began: its place in the peer's list, its lock and its references. */
#include "base/clock.h"
#include "peer/peer_internal.h"

#include <stdlib.h>

void peer_call_refuse(struct rpc_call *call, int code, const char *reason)
{
    const struct h2_status status = {.code = code, .message = reason};
    rpc_call_finish(call, NULL, &status);
}

void peer_call_answer(struct rpc_call *call, const struct buf *body)
{
    if (buf_failed(body)) {
        peer_call_refuse(call, GRPC_STATUS_RESOURCE_EXHAUSTED, "out of memory");
        return;
    }
    const struct bytes message = buf_bytes(body);
    const struct h2_status status = {.code = GRPC_STATUS_OK};
    rpc_call_finish(call, &message, &status);
}

static void refuse_empty(struct rpc_call *call, void *context)
{
    peer_call_refuse(call, GRPC_STATUS_INVALID_ARGUMENT, "no request message");
}

static void end(struct rpc_call *call, bool is_cancelled, void *context)
{
    peer_incoming_end(context);
}

void *peer_incoming_accept(struct peer *peer, struct rpc_call *call, size_t size,
                           uint64_t greeting_ns_max, struct rpc_call_events events)
{
    struct peer_incoming *incoming = calloc(1, size);
    if (incoming == NULL) {
        peer_call_refuse(call, GRPC_STATUS_RESOURCE_EXHAUSTED, "out of memory");
        return NULL;
    }
    incoming->greeting_ns_max = greeting_ns_max;
    incoming->peer = peer;
    incoming->call = call;
    incoming->begun_ns = clock_monotonic_ns(clock_system());
    atomic_init(&incoming->references, 1);
    atomic_init(&incoming->has_greeted, false);
    pthread_mutex_init(&incoming->lock, NULL);
    pthread_mutex_lock(&peer->lock);
    list_push_back(&peer->incoming, &incoming->link);
    pthread_mutex_unlock(&peer->lock);
    events.context = incoming;
    events.on_half_close = events.on_half_close != NULL ? events.on_half_close : refuse_empty;
    events.on_closed = events.on_closed != NULL ? events.on_closed : end;
    rpc_call_accept(call, &events);
    rpc_call_receive(call);
    return incoming;
}

void peer_incoming_trust(struct peer_incoming *incoming)
{
    atomic_store(&incoming->has_greeted, true);
    rpc_call_trust(incoming->call);
}

void peer_incoming_end(struct peer_incoming *incoming)
{
    struct peer *peer = incoming->peer;
    pthread_mutex_lock(&peer->lock);
    list_remove(&incoming->link);
    pthread_mutex_unlock(&peer->lock);
    pthread_mutex_lock(&incoming->lock);
    incoming->call = NULL;
    pthread_mutex_unlock(&incoming->lock);
    peer_incoming_unref(incoming);
}

void peer_incoming_ref(struct peer_incoming *incoming)
{
    atomic_fetch_add_explicit(&incoming->references, 1, memory_order_relaxed);
}

void peer_incoming_unref(struct peer_incoming *incoming)
{
    if (atomic_fetch_sub_explicit(&incoming->references, 1, memory_order_acq_rel) == 1) {
        pthread_mutex_destroy(&incoming->lock);
        if (incoming->finish != NULL) {
            incoming->finish(incoming);
        }
        free(incoming);
    }
}
