/* A frontend's own calls: their retries, and their responses as messages. */
#include "common/exchange.h"

#include "base/clock.h"

#include <string.h>

#define RETRY_INTERVAL_NS (100 * NS_PER_MS)

struct attempt {
    struct client_call call; /* first */
    struct exchange *exchange;
    struct buf response;
    bool is_page;
};

bool client_has_reason(const struct dispatch_status *status, const char *reason)
{
    return status->reason != NULL && strcmp(status->reason, reason) == 0;
}

bool client_is_transient(const struct dispatch_status *status)
{
    return status->code == DISPATCH_ABORTED || status->code == DISPATCH_DEADLINE_EXCEEDED ||
           status->is_not_leader || client_has_reason(status, "NO_QUORUM") ||
           client_has_reason(status, "OVERLOADED") || client_has_reason(status, "DRAINING");
}

static void pack(const ProtobufCMessage *message, struct buf *out)
{
    buf_reset(out);
    uint8_t *data = buf_extend(out, protobuf_c_message_get_packed_size(message));
    if (data != NULL) {
        (void)protobuf_c_message_pack(message, data);
    }
}

static ProtobufCMessage *unpack(const ProtobufCMessageDescriptor *type, const struct buf *packed)
{
    return buf_failed(packed) ? NULL
                              : protobuf_c_message_unpack(type, NULL, packed->size, packed->data);
}

ProtobufCMessage *client_copy_message(const ProtobufCMessage *message)
{
    SCOPED(buf) packed = {};
    pack(message, &packed);
    return unpack(message->descriptor, &packed);
}

static void drop(struct exchange *exchange, void **response, struct budget_claim *claim)
{
    protobuf_c_message_free_unpacked(*response, NULL);
    budget_release(exchange->session->host->memory, claim);
    *response = NULL;
}

void *exchange_keep(struct exchange *exchange)
{
    drop(exchange, &exchange->kept, &exchange->kept_claim);
    exchange->kept = exchange->response;
    exchange->kept_claim = exchange->response_claim;
    exchange->response = NULL;
    exchange->response_claim = (struct budget_claim){0};
    return exchange->kept;
}

void exchange_end(struct exchange *exchange)
{
    exchange_step *then = exchange->then;
    exchange->then = NULL;
    (then != NULL && !*exchange->is_abandoned ? then : exchange->done)(exchange);
}

void exchange_then(struct exchange *exchange, exchange_step *then)
{
    exchange->then = then;
}

/* The first attempt may have taken effect. Another would fail because the new person or group
 * exists. */
static bool would_duplicate(const struct exchange *exchange)
{
    const enum dispatch_method_id id = exchange->method->id;
    return (id == DISPATCH_PROVISION_USER || id == DISPATCH_PROVISION_GROUP) &&
           (exchange->status.code == DISPATCH_ABORTED ||
            exchange->status.code == DISPATCH_DEADLINE_EXCEEDED);
}

static void conclude(struct exchange *exchange)
{
    uint64_t retry_ns = net_now_ns(exchange->session->loop) + RETRY_INTERVAL_NS;
    bool is_wanted = !*exchange->is_abandoned;
    bool may_pass =
        (client_is_transient(&exchange->status) && !would_duplicate(exchange)) ||
        (exchange->waits_for_rate && client_has_reason(&exchange->status, "RATE_LIMITED"));
    may_pass &= !(exchange->needs_capacity && client_has_reason(&exchange->status, "OVERLOADED"));
    exchange->needs_capacity = false;
    if (is_wanted && may_pass && retry_ns < exchange->retry_until_ns) {
        net_timer_set(&exchange->timer, retry_ns);
    } else if (is_wanted && exchange->next != NULL) {
        exchange->next(exchange);
    } else {
        exchange_end(exchange);
    }
}

static size_t encode_response(struct client_call *call)
{
    struct attempt *attempt = CONTAINER_OF(call, struct attempt, call);
    struct buf *packed = &attempt->response;
    if (call->dispatch.response != NULL) {
        pack(call->dispatch.response, packed);
    }
    /* A page is unpacked and copied later, when it can no longer be refused. */
    return attempt->is_page ? 3 * packed->size : packed->capacity;
}

static void finish_call(struct client_call *call)
{
    struct attempt *attempt = CONTAINER_OF(call, struct attempt, call);
    struct exchange *exchange = attempt->exchange;
    exchange->status = call->dispatch.status;
    exchange->holds_pages &= !exchange->method->has_effects;
    exchange->needs_capacity |= exchange->holds_pages && call->dispatch.is_response_refused;
    if (exchange->status.code == DISPATCH_OK) {
        exchange->response = unpack(exchange->method->output, &attempt->response);
        budget_charge(call->session->host->memory, &exchange->response_claim,
                      client_owner(call->session), 2 * attempt->response.size);
        if (exchange->response == NULL) {
            client_set_overloaded(&exchange->status, "out of memory");
        }
    }
    buf_finish(&attempt->response);
    conclude(exchange);
}

/* Returns false if the node has no capacity for the call. */
static bool submit(struct exchange *exchange)
{
    static struct pool pool = POOL(struct attempt);
    static const struct client_call_kind kind = {
        .pool = &pool, .encode = encode_response, .finish = finish_call, .is_converting = true};
    struct client_session *session = exchange->session;
    drop(exchange, &exchange->response, &exchange->response_claim);
    ProtobufCMessage *message = unpack(exchange->method->input, &exchange->message);
    struct client_call *call =
        message != NULL ? client_call_create(session, &kind, exchange->method, message, false)
                        : NULL;
    if (call == NULL) {
        return false;
    }
    CONTAINER_OF(call, struct attempt, call)->exchange = exchange;
    CONTAINER_OF(call, struct attempt, call)->is_page = exchange->holds_pages;
    call->dispatch.connection = session;
    call->dispatch.reads_addressee = exchange->reads_addressee;
    call->dispatch.reads_here = exchange->reads_here;
    call->dispatch.deadline_ns = exchange->retry_until_ns;
    dispatch_submit(session->host->dispatch, &call->dispatch);
    return true;
}

static void on_timer(struct net_timer *timer)
{
    struct exchange *exchange = CONTAINER_OF(timer, struct exchange, timer);
    if (!submit(exchange)) {
        client_set_overloaded(&exchange->status, "too many calls are in flight: try again later");
        conclude(exchange);
    }
}

void exchange_call(struct exchange *exchange, enum dispatch_method_id method,
                   const ProtobufCMessage *message, exchange_step *next)
{
    uint64_t now_ns = net_now_ns(exchange->session->loop);
    exchange->method = dispatch_method(method);
    exchange->next = next;
    exchange->retry_until_ns = now_ns + exchange->patience_ns;
    pack(message, &exchange->message);
    if (!submit(exchange)) {
        net_timer_set(&exchange->timer, now_ns + RETRY_INTERVAL_NS);
    }
}

void exchange_init(struct exchange *exchange, struct client_session *session,
                   const bool *is_abandoned, exchange_step *done)
{
    exchange->session = session;
    exchange->is_abandoned = is_abandoned;
    exchange->done = done;
    net_timer_init(&exchange->timer, session->loop, on_timer);
}

void exchange_finish(struct exchange *exchange)
{
    net_timer_set(&exchange->timer, NET_NEVER);
    buf_finish(&exchange->message);
    drop(exchange, &exchange->response, &exchange->response_claim);
    drop(exchange, &exchange->kept, &exchange->kept_claim);
}
