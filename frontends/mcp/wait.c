/* wait_for_messages: a subscription that ends with its first news or with a timer, and then the
 * same read as in read_messages or list_inbox. Nothing is kept between two calls. */
#include "call.h"

#include "base/clock.h"
#include "base/proto_builder.h"

/* on_closed() follows. */
void mcp_stop_waiting(struct mcp_call *call)
{
    if (call->is_waiting) {
        call->is_waiting = false;
        net_timer_set(&call->timer, NET_NEVER);
        feed_close(&call->feed);
    }
}

static void on_drain(struct http1_responder *responder)
{
    struct mcp_call *call = CONTAINER_OF(responder, struct mcp_call, responder);
    if (call->is_waiting && !call->source.is_open) { /* there is no cursor to return */
        dispatch_status_set(&call->exchange.status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "this node is shutting down: use another");
    }
    mcp_stop_waiting(call);
}

static void on_timeout(struct net_timer *timer)
{
    mcp_stop_waiting(CONTAINER_OF(timer, struct mcp_call, timer));
}

static void start_timer(struct mcp_call *call)
{
    uint64_t wait_ms = mcp_number(call->arguments, "timeoutMs", MCP_WAIT_MS_DEFAULT);
    wait_ms = wait_ms < MCP_WAIT_MS_MAX ? wait_ms : MCP_WAIT_MS_MAX;
    net_timer_set(&call->timer, net_now_ns(call->timer.loop) + wait_ms * NS_PER_MS);
}

static void on_opened(struct feed_source *source)
{
    struct mcp_call *call = CONTAINER_OF(source, struct mcp_call, source);
    if (!call->is_watch) {
        call->after = mcp_number(call->arguments, "afterSequence", source->last_sequence);
        call->has_news = call->after < source->last_sequence; /* if the timer beats the page */
        call->is_fresh = !call->has_news;
        if (call->ignores_zero && call->after > 0 && !mcp_has(call->arguments, "afterSequence")) {
            mcp_show_string(call, call->result, "hint",
                            "This wait began at the channel's end. To get the earlier messages, "
                            "pass afterSequence -1");
        }
        start_timer(call);
    }
    feed_start(source);
}

/* These two return true if the wait is over. An edit, a reaction or imported history only moves the
 * cursor. */
static bool take_rows(struct mcp_call *call, const struct dispatch_rows *rows)
{
    size_t i = 0;
    while (i < rows->count && (!transcript_counts(rows->list[i]) || rows->list[i]->is_imported)) {
        call->after = rows->list[i++]->sequence;
    }
    call->has_news |= i < rows->count;
    return i < rows->count;
}

static bool take_changes(struct mcp_call *call, struct bytes encoded)
{
    json_t *direct = json_object_get(call->result, "directChannels");
    SCOPED_PROTO Raftogram__V1__WatchChannelsResponse *page =
        raftogram__v1__watch_channels_response__unpack(NULL, encoded.size, encoded.data);
    if (page == NULL) {
        call->lacks_memory = true;
        return true;
    }
    for (size_t i = 0; i < page->n_changes; i++) {
        const Raftogram__V1__UnreadRow *row = page->changes[i]->unread;
        /* Without a row, so much follows the mark that the node has given up counting. */
        bool is_unread = page->changes[i]->channel->is_direct && (row == NULL || row->unread > 0);
        call->has_more |= is_unread && json_array_size(direct) == call->limit;
        if (!is_unread || call->has_more) {
            continue;
        }
        json_t *item = mcp_add_channel(call, direct, page->changes[i]->channel);
        if (row != NULL) {
            mcp_put_number(call, item, "unread", row->unread);
            mcp_put_number(call, item, "afterSequence", row->read_sequence);
        }
    }
    if (page->is_complete) {
        call->is_listed = true;
        start_timer(call);
    }
    call->has_news = page->inbox_unread > 0;
    return call->is_listed && (call->has_news || json_array_size(direct) > 0);
}

static void on_page(struct feed_source *source, struct bytes encoded, size_t message_count)
{
    struct mcp_call *call = CONTAINER_OF(source, struct mcp_call, source);
    if (call->is_watch ? take_changes(call, encoded)
                       : take_rows(call, dispatch_page_rows(call->feed.page))) {
        mcp_stop_waiting(call);
    } else {
        feed_next(&call->feed);
    }
}

static void on_ended(struct feed_source *source, const struct dispatch_status *status)
{
    struct mcp_call *call = CONTAINER_OF(source, struct mcp_call, source);
    call->has_news = client_has_reason(status, "CURSOR_TRIMMED");
    if (!call->has_news) {
        call->exchange.status = *status;
    }
    mcp_stop_waiting(call);
}

static void on_closed(struct feed_source *source)
{
    struct mcp_call *call = CONTAINER_OF(source, struct mcp_call, source);
    call->service->waiting_count--;
    if (!call->is_watch) {
        json_int_t next = call->after == 0 && call->ignores_zero ? -1 : (json_int_t)call->after;
        mcp_put(call, call->result, "nextAfterSequence", json_integer(next));
    }
    if (call->is_abandoned || call->exchange.status.code != DISPATCH_OK) {
        mcp_end(call);
    } else if (!call->has_news) {
        mcp_end_with_people(call);
    } else if (call->is_watch) {
        mcp_read_oldest_unread(call);
    } else {
        mcp_read_new_messages(call);
    }
}

void mcp_wait(struct mcp_call *call)
{
    static const struct feed_events events = {
        .opened = on_opened, .page = on_page, .ended = on_ended, .closed = on_closed};
    bool has_cursor = mcp_has(call->arguments, "afterSequence");
    call->is_watch = jsonrpc_text(call->arguments, "channelId")[0] == '\0';
    if (has_cursor && call->is_watch) {
        mcp_refuse(call, "afterSequence needs channelId: each channel has its own sequences");
        return;
    }
    if (call->is_watch) {
        mcp_put(call, call->result, "directChannels", json_array());
    }
    const char *option = call->is_watch ? "joinedOnly" : "liveOnly";
    mcp_put(call, call->arguments, option, json_boolean(!has_cursor));
    enum dispatch_method_id id = call->is_watch ? DISPATCH_WATCH_CHANNELS : DISPATCH_SUBSCRIBE;
    ProtobufCMessage *request;
    net_timer_init(&call->timer, call->exchange.session->loop, on_timeout);
    feed_init(&call->feed, call->exchange.session, call->http->net, &events);
    if (call->lacks_memory ||
        json_decode_value(dispatch_method(id)->input, call->arguments, &request, NULL) != 0 ||
        feed_add(&call->feed, &call->source, request,
                 call->is_watch ? DISPATCH_PAGE_PROTOBUF : DISPATCH_PAGE_ROWS) != 0) {
        call->lacks_memory = true;
        mcp_end(call);
        return;
    }
    call->is_waiting = true;
    call->service->waiting_count++;
    /* With `drain`, a client cancels the call by closing its side, which it may have done. */
    call->responder.drain = on_drain;
    net_resume(call->http->net);
}
