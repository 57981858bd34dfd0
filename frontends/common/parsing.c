/* Calls whose bodies are parsed away from the event loop. */
#include "common/session.h"

#include "dispatch/jobs.h"

#include <stdlib.h>

struct parsing {
    struct reader_job job;
    struct client_call *call;
    struct buf body;
    size_t arriving_bytes;
    struct principal *principal; /* the session may get another one meanwhile */
};

static size_t request_bytes(const struct client_call *call)
{
    const ProtobufCMessage *request = call->dispatch.request;
    return request != NULL ? 2 * protobuf_c_message_get_packed_size(request) : 0;
}

static void parse_and_submit(struct parsing *parsing)
{
    struct client_call *call = parsing->call;
    struct client_host *host = call->session->host;
    size_t before_bytes = request_bytes(call);
    bool is_parsed = call->kind->parse(call, buf_bytes(&parsing->body));
    buf_finish(&parsing->body);
    net_give_arriving(host->port, NET_BODIES, parsing->arriving_bytes);
    size_t bytes = request_bytes(call) - before_bytes;
    if (is_parsed && budget_take(host->memory, bytes)) {
        call->bytes += bytes;
        dispatch_submit(host->dispatch, &call->dispatch);
    } else {
        if (is_parsed) {
            client_set_overloaded(&call->dispatch.status,
                                  "this node has no memory left for the call: try again later");
        }
        protobuf_c_message_free_unpacked(call->dispatch.request, NULL);
        call->dispatch.request = NULL;
        call->dispatch.done(&call->dispatch);
    }
    dispatch_drop_principal(parsing->principal);
}

static void run_job(struct reader_job *job, struct reader *reader)
{
    struct parsing *parsing = CONTAINER_OF(job, struct parsing, job);
    parse_and_submit(parsing);
    free(parsing);
}

void client_call_parse(struct client_call *call, struct client_body body)
{
    struct parsing here = {
        .job = {.run = run_job, .owner = body.owner},
        .call = call,
        .body = body.content,
        .arriving_bytes = body.arriving_bytes,
        .principal = call->dispatch.caller.principal,
    };
    dispatch_keep_principal(here.principal);
    struct parsing *parsing = body.is_large ? malloc(sizeof(*parsing)) : NULL;
    if (parsing == NULL) {
        parse_and_submit(&here);
        return;
    }
    *parsing = here;
    dispatch_post_parsing(call->session->host->dispatch, &parsing->job);
}
