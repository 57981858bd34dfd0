/* Finds the oldest unread items of the inbox. It is listed newest first, so they end its last page
 * that has any. */
#include "call.h"

#define INBOX_PAGE_ITEMS 1000

static void end_with_oldest(struct mcp_call *call)
{
    const Raftogram__V1__ListInboxResponse *page = call->exchange.kept;
    for (size_t i = 0; page != NULL && i < page->n_items && i < call->limit; i++) {
        mcp_add_inbox_item(call, page->items[page->n_items - 1 - i]);
    }
    mcp_end_with_names(call);
}

static void on_page(struct mcp_call *call)
{
    const Raftogram__V1__ListInboxResponse *page = call->exchange.response;
    if (page->n_items > 0) {
        call->has_more |= call->exchange.kept != NULL || page->n_items > call->limit;
        (void)exchange_keep(&call->exchange);
        call->exchange.holds_pages = true;
    }
    if (page->next_page_token[0] == '\0') {
        end_with_oldest(call);
    } else if (!mcp_count_page(call, "too much is unread: use list_inbox and mark_read first")) {
        mcp_end(call);
    } else {
        mcp_put(call, call->arguments, "pageToken", json_string(page->next_page_token));
        mcp_forward(call, DISPATCH_LIST_INBOX, on_page);
    }
}

void mcp_read_oldest_unread(struct mcp_call *call)
{
    mcp_put(call, call->arguments, "unreadOnly", json_true());
    mcp_put_number(call, call->arguments, "limit", INBOX_PAGE_ITEMS);
    mcp_forward(call, DISPATCH_LIST_INBOX, on_page);
}
