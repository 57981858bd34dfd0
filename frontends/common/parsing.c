/* Calls whose bodies are parsed away from the event loop. */
#include "common/session.h"

#include "base/memory.h"
#include "dispatch/jobs.h"

#include <stdlib.h>

/* A compressed body is small and outlasts its connection, so nothing else keeps one owner's bodies
 * from taking all of limits.max_calls. */
#define WAITING_PART 32
#define WAITING_MIN 8

struct parsing {
    struct reader_job job;
    struct client_call *call;
    struct buf body;
    size_t arriving_bytes;
    struct budget_claim claim;   /* of those bytes, while they wait */
    struct principal *principal; /* the session may get another one meanwhile */
};

static size_t request_bytes(const struct client_call *call)
{
    const ProtobufCMessage *request = call->dispatch.request;
    return request != NULL ? 2 * protobuf_c_message_get_packed_size(request) : 0;
}

static atomic_uint *waiting_of(const struct parsing *parsing)
{
    struct client_host *host = parsing->call->session->host;
    return &host->parsing[parsing->job.owner % (sizeof(host->parsing) / sizeof(host->parsing[0]))];
}

/* False: the call's status says why not. */
static bool parse(struct client_call *call, struct bytes body)
{
    size_t before_bytes = request_bytes(call);
    if (!call->kind->parse(call, body)) {
        return false;
    }
    size_t bytes = request_bytes(call) - before_bytes;
    if (!client_call_take(call, bytes)) {
        client_set_overloaded(&call->dispatch.status,
                              "this node has no memory left for the call: try again later");
        return false;
    }
    return true;
}

/* `refusal` ends the call unparsed; may be NULL. */
static void submit(struct parsing *parsing, const char *refusal)
{
    struct client_call *call = parsing->call;
    struct client_host *host = call->session->host;
    bool is_parsed = refusal == NULL && parse(call, buf_bytes(&parsing->body));
    if (refusal != NULL) {
        client_set_overloaded(&call->dispatch.status, refusal);
    }
    buf_finish(&parsing->body);
    budget_attribute(host->memory, &parsing->claim, 0, 0);
    net_give_arriving(host->port, NET_BODIES, parsing->arriving_bytes);
    if (is_parsed) {
        dispatch_submit(host->dispatch, &call->dispatch);
    } else {
        protobuf_c_message_free_unpacked(call->dispatch.request, NULL);
        call->dispatch.request = NULL;
        call->dispatch.done(&call->dispatch);
    }
    dispatch_drop_principal(parsing->principal);
}

static void run_job(struct reader_job *job, struct reader *reader)
{
    struct parsing *parsing = CONTAINER_OF(job, struct parsing, job);
    bool is_stopping = net_port_is_stopping(parsing->call->session->host->port);
    atomic_fetch_sub(waiting_of(parsing), 1);
    submit(parsing, is_stopping ? "this node is shutting down: use another" : NULL);
    free(parsing);
}

void client_call_parse(struct client_call *call, struct client_body body)
{
    struct client_host *host = call->session->host;
    struct parsing here = {
        .job = {.run = run_job, .owner = body.owner},
        .call = call,
        .body = body.content,
        .arriving_bytes = body.arriving_bytes,
        .principal = call->dispatch.caller.principal,
    };
    dispatch_keep_principal(here.principal);
    unsigned waiting = body.is_large ? atomic_load(waiting_of(&here)) : 0;
    if (waiting >= WAITING_MIN && waiting >= host->options->max_calls / WAITING_PART) {
        submit(&here, "too many large or compressed requests of this client are waiting: try again "
                      "later");
        return;
    }
    if (!body.is_large) {
        submit(&here, NULL);
        return;
    }
    struct parsing *parsing = NEW(*parsing);
    *parsing = here;
    budget_attribute(host->memory, &parsing->claim, body.owner, body.arriving_bytes);
    atomic_fetch_add(waiting_of(parsing), 1);
    dispatch_post_parsing(host->dispatch, &parsing->job);
}
