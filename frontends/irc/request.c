/* The steps of a request: calls with their retries, and waits. */
#include "base/check.h"
#include "client.h"

#include <stdlib.h>
#include <string.h>

#define RETRY_INTERVAL_NS (100 * NS_PER_MS)
#define DELIVERY_WAIT_NS (5 * NS_PER_S)

static void on_timer(struct net_timer *timer);

struct irc_request *irc_request_create(struct irc_client *client)
{
    struct irc_request *request = calloc(1, sizeof(*request));
    if (request == NULL) {
        irc_close(client, "Out of memory");
        return NULL;
    }
    request->client = client;
    request->patience_ns = IRC_RETRY_NS;
    net_timer_init(&request->timer, client->session.loop, on_timer);
    client_session_ref(&client->session);
    return request;
}

static void end_unless_pending(struct irc_request *request)
{
    struct irc_client *client = request->client;
    if (request->is_pending) {
        return;
    }
    bool is_command = client->command == request;
    irc_reply_end(request);
    if (request->finish_state != NULL) {
        request->finish_state(request->state);
    }
    net_timer_set(&request->timer, NET_NEVER);
    buf_finish(&request->message);
    free(request->state);
    free(request->line);
    free(request);
    client->command = is_command ? NULL : client->command;
    if (is_command && client->farewell != NULL) {
        irc_close_soon(client, client->farewell);
    } else if (is_command && !client->is_closing) {
        net_resume(client->net);
    }
    client_session_unref(&client->session);
}

void irc_run(struct irc_request *request, irc_step *step)
{
    if (request == NULL) {
        return;
    }
    request->is_pending = false;
    if (step != NULL && !request->client->is_closing) {
        step(request);
    }
    end_unless_pending(request);
}

void *irc_state(struct irc_request *request, size_t size)
{
    CHECK(request->state == NULL);
    request->state = calloc(1, size);
    if (request->state == NULL) {
        irc_close(request->client, "Out of memory");
    }
    return request->state;
}

/* ---- calls ---- */

struct irc_call {
    struct client_call call; /* first */
    struct irc_request *request;
    struct buf response;
};

bool irc_has_reason(const struct dispatch_status *status, const char *reason)
{
    return status->reason != NULL && strcmp(status->reason, reason) == 0;
}

bool irc_is_transient(const struct dispatch_status *status)
{
    return status->code == DISPATCH_ABORTED || status->code == DISPATCH_DEADLINE_EXCEEDED ||
           status->is_not_leader || irc_has_reason(status, "NO_QUORUM") ||
           irc_has_reason(status, "OVERLOADED");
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

ProtobufCMessage *irc_copy_message(const ProtobufCMessage *message)
{
    struct buf packed = {0};
    pack(message, &packed);
    ProtobufCMessage *copy = unpack(message->descriptor, &packed);
    buf_finish(&packed);
    return copy;
}

static void conclude(struct irc_request *request, const struct dispatch_status *status,
                     const ProtobufCMessage *response)
{
    struct irc_client *client = request->client;
    uint64_t retry_ns = irc_now_ns(client) + RETRY_INTERVAL_NS;
    if (irc_is_transient(status) && retry_ns < request->retry_until_ns && !client->is_closing) {
        net_timer_set(&request->timer, retry_ns);
        return;
    }
    request->is_pending = false;
    if (!client->is_closing) {
        request->done(request, status, response);
    }
    end_unless_pending(request);
}

static void encode_response(struct client_call *base)
{
    if (base->dispatch.response != NULL) {
        pack(base->dispatch.response, &CONTAINER_OF(base, struct irc_call, call)->response);
    }
}

static void finish_call(struct client_call *base)
{
    struct irc_call *call = CONTAINER_OF(base, struct irc_call, call);
    struct dispatch_status *status = &base->dispatch.status;
    ProtobufCMessage *response =
        status->code == DISPATCH_OK ? unpack(base->dispatch.method->output, &call->response) : NULL;
    if (status->code == DISPATCH_OK && response == NULL) {
        client_set_overloaded(status, "out of memory");
    }
    buf_finish(&call->response);
    conclude(call->request, status, response);
    if (response != NULL) {
        protobuf_c_message_free_unpacked(response, NULL);
    }
}

/* Returns false if the node has no capacity for the call. */
static bool submit(struct irc_request *request)
{
    static struct pool pool = POOL(struct irc_call);
    static const struct client_call_kind kind = {
        .pool = &pool, .encode = encode_response, .finish = finish_call};
    struct client_session *session = &request->client->session;
    ProtobufCMessage *message = unpack(request->method->input, &request->message);
    struct client_call *call =
        message != NULL ? client_call_create(session, &kind, request->method, message, false)
                        : NULL;
    if (call == NULL) {
        return false;
    }
    CONTAINER_OF(call, struct irc_call, call)->request = request;
    call->dispatch.connection = request->client;
    call->dispatch.deadline_ns = request->retry_until_ns;
    dispatch_submit(session->host->dispatch, &call->dispatch);
    return true;
}

void irc_call(struct irc_request *request, enum dispatch_method_id method,
              const ProtobufCMessage *message, irc_done *done)
{
    CHECK(!request->is_pending);
    request->is_pending = true;
    request->method = dispatch_method(method);
    request->done = done;
    request->retry_until_ns = irc_now_ns(request->client) + request->patience_ns;
    pack(message, &request->message);
    if (!submit(request)) {
        net_timer_set(&request->timer, irc_now_ns(request->client) + RETRY_INTERVAL_NS);
    }
}

/* ---- waits ---- */

static void end_wait(struct irc_request *request)
{
    request->condition = NULL;
    net_timer_set(&request->timer, NET_NEVER);
    irc_run(request, request->then);
}

static void on_timer(struct net_timer *timer)
{
    struct irc_request *request = CONTAINER_OF(timer, struct irc_request, timer);
    struct dispatch_status status;
    if (request->condition != NULL) {
        end_wait(request);
    } else if (!submit(request)) {
        client_set_overloaded(&status, "too many calls are in flight: try again later");
        conclude(request, &status, NULL);
    }
}

void irc_wait(struct irc_request *request, irc_condition *condition, uint64_t until_ns,
              irc_step *then)
{
    CHECK(!request->is_pending);
    CHECK(request->client->command == request);
    request->is_pending = true;
    request->condition = condition;
    request->then = then;
    net_timer_set(&request->timer, until_ns);
    if (!request->client->is_closing) {
        net_wake(request->client->net); /* the condition may hold already */
    }
}

void irc_poll(struct irc_client *client)
{
    struct irc_request *request = client->command;
    if (request != NULL && request->condition != NULL &&
        (client->is_closing || request->condition(request))) {
        end_wait(request);
    }
}

static bool is_drained(const struct irc_request *request)
{
    return net_unsent(request->client->net) == 0;
}

void irc_wait_drained(struct irc_request *request, irc_step *then)
{
    irc_wait(request, is_drained, NET_NEVER, then);
}

static bool is_delivered(const struct irc_request *request)
{
    const struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    return channel == NULL || !channel->is_wanted || channel->cursor >= request->sequence;
}

void irc_wait_delivered(struct irc_request *request, uint64_t sequence, irc_step *then)
{
    request->sequence = sequence;
    irc_wait(request, is_delivered, irc_now_ns(request->client) + DELIVERY_WAIT_NS, then);
}
