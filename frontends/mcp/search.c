/* search_messages. The web UI's filters are arguments, because a query means what it does in
 * SearchMessages. */
#include "call.h"

static void on_hits(struct mcp_call *call)
{
    const Raftogram__V1__SearchMessagesResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_hits; i++) {
        const Raftogram__V1__SearchHit *hit = page->hits[i];
        (void)mcp_add_current(call, hit->channel_id, hit->message, hit->text, hit->editor_id);
    }
    mcp_show_page_token(call, page->next_page_token);
    mcp_show_flag(call, call->result, "isPartial", page->is_partial);
    if (page->n_hits == 0 && !call->has_more && !mcp_has(call->arguments, "pageToken")) {
        mcp_show_string(call, call->result, "hint",
                        "All words of the query must occur, and filters are "
                        "arguments. Try fewer words, a OR b, prefix* or matchForms");
    }
    mcp_end_with_names(call);
}

/* The request's limits are exclusive, and 0 is none. */
void mcp_search_messages(struct mcp_call *call)
{
    int64_t from_ms = 0;
    int64_t before_ms = INT64_MAX;
    if (!mcp_read_time(call, "fromTime", &from_ms) ||
        !mcp_read_time(call, "beforeTime", &before_ms)) {
        mcp_end(call);
        return;
    }
    if (from_ms >= before_ms) {
        mcp_refuse(call, "beforeTime must be later than fromTime: for one day, pass the next day");
        return;
    }
    if (from_ms > 0) {
        mcp_put_number(call, call->arguments, "afterUnixMs", (uint64_t)from_ms - 1);
    }
    if (before_ms != INT64_MAX) {
        mcp_put_number(call, call->arguments, "beforeUnixMs", (uint64_t)before_ms);
    }
    http1_detect_close(call->http);
    mcp_forward(call, DISPATCH_SEARCH_MESSAGES, on_hits);
}
