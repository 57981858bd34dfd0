/* From the body of a POST to its tool. */
#include "call.h"

#include "base/clock.h"
#include "base/errors.h"
#include "base/memory.h"

#include <inttypes.h>

#define PATIENCE_NS (DISPATCH_DEADLINE_MAX_MS * NS_PER_MS) /* of each call to dispatch */
#define LATE_NS (MCP_WAIT_MS_MAX * NS_PER_MS + 2 * PATIENCE_NS)
#define ITEMS_DEFAULT 20

static void list_tools(struct mcp_call *call, const struct client_session *session)
{
    call->items = json_array();
    for (const struct mcp_tool *tool = mcp_tools; tool->name != NULL; tool++) {
        if ((!tool->needs_search || session->host->options->has_search) &&
            dispatch_offers(session->host->dispatch, session->caller.principal,
                            dispatch_method(tool->method))) {
            (void)mcp_append(call, call->items, mcp_describe_tool(call, tool));
        }
    }
    buf_append_text(&call->response, "\"tools\":");
    json_append_value(&call->response, call->lacks_memory ? NULL : call->items);
    buf_append_text(&call->response, "}}");
    mcp_respond(call, 200);
}

/* After a restore, a cursor may be past the end, where it would miss messages. MarkRead would take
 * such a sequence, perhaps another channel's, for the end. */
static void on_channel(struct mcp_call *call)
{
    const Raftogram__V1__Channel *channel = lookup_found_channel(&call->exchange);
    call->is_direct = channel != NULL && channel->is_direct;
    call->last_sequence = channel != NULL ? channel->last_sequence : 0;
    if ((channel == NULL || channel->is_private) && call->items != NULL) {
        mcp_put(call, call->result, "isPrivate", json_true());
    }
    if (channel != NULL && call->exchange.sequence > channel->last_sequence) {
        dispatch_status_set(&call->exchange.status, DISPATCH_OUT_OF_RANGE, "CURSOR_AHEAD",
                            "that sequence is past the channel's last one, %" PRIu64,
                            channel->last_sequence);
    }
    if (call->exchange.status.code == DISPATCH_OK) {
        call->tool->start(call);
    } else {
        mcp_end(call);
    }
}

static void begin_list(struct mcp_call *call)
{
    uint64_t limit = mcp_number(call->arguments, "limit", 0);
    if (limit == 0) {
        limit = ITEMS_DEFAULT;
    }
    call->limit = limit < MCP_ITEMS_MAX ? limit : MCP_ITEMS_MAX;
    call->after = mcp_number(call->arguments, "afterSequence", 0);
    call->items = json_array();
    mcp_put_number(call, call->arguments, "limit", call->limit);
    mcp_put(call, call->result, call->tool->list, json_incref(call->items));
}

static void run_tool(struct mcp_call *call)
{
    call->service->calls_total++;
    if (!mcp_check_arguments(call)) {
        mcp_end(call);
        return;
    }
    const char *caller = mcp_arguments[call->tool->caller].name;
    if (call->exchange.session->caller.principal == NULL && caller != NULL &&
        !mcp_has(call->arguments, caller)) {
        mcp_put(call, call->arguments, caller, json_string(MCP_ANONYMOUS_ID));
    }
    call->result = json_object();
    if (call->tool->list != NULL) {
        begin_list(call);
    }
    call->exchange.sequence = mcp_number(call->arguments, "sequence", call->after);
    call->exchange.channel_id = jsonrpc_text(call->arguments, "channelId");
    size_t id_bytes = strlen(call->exchange.channel_id);
    if (call->tool->checks_channel && id_bytes > 0 && id_bytes <= LOOKUP_ID_BYTES_MAX) {
        call->next = on_channel;
        lookup_channel(&call->exchange, call->exchange.channel_id);
    } else {
        call->tool->start(call);
    }
}

static void on_parsed(struct errand *errand)
{
    struct mcp_call *call = CONTAINER_OF(errand, struct mcp_call, input.errand);
    int http_status =
        call->is_abandoned ? 400 : mcp_read_request(call, call->http->filter.head.fields);
    /* A wait is long, so only the arguments stay in memory. */
    jsonrpc_finish(&call->input.message);
    budget_give(call->input.host->memory, call->input.tree_bytes);
    if (http_status != 0) {
        mcp_respond(call, http_status);
    } else if (call->tool == NULL) {
        list_tools(call, call->exchange.session);
    } else {
        run_tool(call);
    }
}

static void on_exchanged(struct exchange *exchange)
{
    struct mcp_call *call = CONTAINER_OF(exchange, struct mcp_call, exchange);
    budget_attribute(exchange->session->host->memory, &call->claim, client_owner(exchange->session),
                     call->charged_bytes);
    /* A transcript decides itself what a failure means. */
    bool has_failed = exchange->response == NULL && call->transcript.call == TRANSCRIPT_NO_CALL;
    if (has_failed && call->may_fail) {
        exchange->status = (struct dispatch_status){0};
        has_failed = false;
    }
    call->may_fail = false;
    if (call->is_abandoned || has_failed) {
        mcp_end(call);
    } else {
        call->next(call);
    }
}

static void on_gone(struct http1_responder *responder)
{
    struct mcp_call *call = CONTAINER_OF(responder, struct mcp_call, responder);
    call->is_abandoned = true;
    mcp_stop_preview(call);
    mcp_stop_waiting(call);
}

static void on_late(struct http1_responder *responder)
{
    struct mcp_call *call = CONTAINER_OF(responder, struct mcp_call, responder);
    on_gone(responder);
    call->respond(call->exchange.session, 504, (struct buf){0});
}

int mcp_serve(struct mcp_service *service, struct client_session *session, struct http1 *http,
              mcp_responder *respond)
{
    if (!budget_take_for(session->host->memory, client_owner(session), BUDGET_CALL,
                         sizeof(struct mcp_call))) {
        return ERR_NOMEM;
    }
    struct mcp_call *call = NEW(*call);
    call->service = service;
    call->http = http;
    call->respond = respond;
    call->charged_bytes = sizeof(*call);
    call->responder = (struct http1_responder){.late = on_late, .gone = on_gone};
    call->input.text = http1_take_body(http, &call->input.arriving_bytes);
    call->input.arriving_kind = NET_BODIES;
    call->exchange.patience_ns = PATIENCE_NS;
    exchange_init(&call->exchange, session, &call->is_abandoned, on_exchanged);
    client_session_ref(session);
    http1_defer(http, &call->responder, net_now_ns(session->loop) + LATE_NS);
    jsonrpc_input_parse(&call->input, session, on_parsed);
    return 0;
}
