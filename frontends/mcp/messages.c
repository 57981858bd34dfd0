/* The tools that return messages. */
#include "call.h"

#include <inttypes.h>

#define INBOX_PAGE_ITEMS 1000
#define INBOX_PAGES_MAX 1000

/* ---- channels and threads ---- */

/* One message more than the limit is read, to learn whether there are more. */
static void end_range(struct mcp_call *call)
{
    call->has_more = json_array_size(call->items) > call->limit;
    if (call->has_more) {
        (void)json_array_remove(call->items, call->is_backward ? 0 : call->limit);
    }
    json_t *last = json_array_get(call->items, json_array_size(call->items) - 1);
    uint64_t after = call->has_more || call->is_backward ? mcp_number(last, "sequence", 0)
                                                         : call->transcript.cursor;
    after = after > call->after ? after : call->after;
    mcp_put(call, call->result, "nextAfterSequence", json_integer((json_int_t)after));
    if (call->has_more && call->is_backward) {
        uint64_t first = mcp_number(json_array_get(call->items, 0), "sequence", 0);
        mcp_put(call, call->result, "nextBeforeSequence", json_integer((json_int_t)first));
    }
    mcp_end_with_names(call);
}

/* A `root` of 0 reads the channel. */
static void begin(struct mcp_call *call, uint64_t root, uint64_t after, uint64_t before)
{
    transcript_finish(&call->transcript);
    call->transcript = (struct transcript){
        .exchange = &call->exchange,
        .channel_id = jsonrpc_text(call->arguments, "channelId"),
        .root_sequence = root,
        .lower.sequence = after,
        .upper.sequence = before != 0 ? before : UINT64_MAX,
        .limit = call->limit + 1 - json_array_size(call->items),
    };
    transcript_begin_before(&call->transcript, after + 1, 0);
}

/* Returns true at the transcript's end. Otherwise `again` follows, or the call has ended. */
static bool take_entries(struct mcp_call *call, mcp_step *again)
{
    const Raftogram__V1__StoredMessage *entry = &call->transcript.entry;
    enum transcript_state state;
    bool is_trimmed =
        !call->is_backward && client_has_reason(&call->exchange.status, "CURSOR_TRIMMED");
    mcp_put_unless_empty(call, call->result, "isTrimmed", json_boolean(is_trimmed));
    call->next = again;
    while ((state = transcript_next(&call->transcript)) == TRANSCRIPT_ENTRY) {
        struct bytes text = {entry->payload.data, entry->payload.len};
        (void)mcp_add_message(call, NULL, entry, text, call->transcript.editor_id);
    }
    if (state == TRANSCRIPT_FAILED) {
        mcp_end(call);
    }
    return state == TRANSCRIPT_END;
}

bool mcp_refuse_ahead(struct mcp_call *call, const char *name)
{
    const Raftogram__V1__Channel *channel = lookup_found_channel(&call->exchange);
    if (channel == NULL || mcp_number(call->arguments, name, 0) <= channel->last_sequence) {
        return false;
    }
    dispatch_status_set(&call->exchange.status, DISPATCH_OUT_OF_RANGE, "CURSOR_AHEAD",
                        "%s is past the channel's last sequence, %" PRIu64, name,
                        channel->last_sequence);
    mcp_end(call);
    return true;
}

/* After a restore, a client's cursor may be past the end, where it would miss messages. */
static void check_cursor(struct mcp_call *call)
{
    if (!mcp_refuse_ahead(call, "afterSequence")) {
        end_range(call);
    }
}

static void read_range(struct mcp_call *call)
{
    if (!take_entries(call, read_range)) {
        return;
    }
    bool is_empty = json_array_size(call->items) == 0;
    if (is_empty && call->after < call->transcript.root_sequence) {
        dispatch_status_set(&call->exchange.status, DISPATCH_NOT_FOUND, "TARGET_NOT_FOUND",
                            "rootSequence is no message of this channel: see read_messages");
        mcp_end(call);
    } else if (is_empty && call->after > 0) {
        call->next = check_cursor;
        lookup_channel(&call->exchange, call->transcript.channel_id);
    } else {
        end_range(call);
    }
}

void mcp_read_messages(struct mcp_call *call)
{
    call->is_backward = json_object_get(call->arguments, "afterSequence") == NULL;
    begin(call, 0, call->after, mcp_number(call->arguments, "beforeSequence", 0));
    if (call->is_backward) {
        transcript_begin_before(&call->transcript, call->transcript.upper.sequence,
                                call->limit + 1);
    }
    read_range(call);
}

static void read_root(struct mcp_call *call)
{
    if (!take_entries(call, read_root)) {
        return;
    }
    if (json_object_get(json_array_get(call->items, 0), "threadSequence") != NULL) {
        mcp_refuse(call, "rootSequence is a reply: pass its threadSequence instead");
        return;
    }
    uint64_t root = mcp_number(call->arguments, "rootSequence", 0);
    begin(call, root, call->after > root ? call->after : root, 0);
    read_range(call);
}

void mcp_read_thread(struct mcp_call *call)
{
    uint64_t root = mcp_number(call->arguments, "rootSequence", 0);
    if (root == 0) {
        mcp_refuse(call, "rootSequence must be a message's sequence, which is at least 1");
    } else if (call->after < root) {
        begin(call, 0, root - 1, root + 1);
        read_root(call);
    } else {
        begin(call, root, call->after, 0);
        read_range(call);
    }
}

/* ---- search and the inbox ---- */

static void end_page(struct mcp_call *call, const char *next_page_token)
{
    call->has_more = next_page_token[0] != '\0';
    mcp_put_unless_empty(call, call->result, "nextPageToken", json_string(next_page_token));
    mcp_end_with_names(call);
}

void mcp_on_hits(struct mcp_call *call)
{
    const Raftogram__V1__SearchMessagesResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_hits; i++) {
        const Raftogram__V1__SearchHit *hit = page->hits[i];
        (void)mcp_add_message(call, hit->channel_id, hit->message, bytes_of_text(hit->text),
                              hit->editor_case != 0 ? hit->editor_id : NULL);
    }
    mcp_put_unless_empty(call, call->result, "isPartial", json_boolean(page->is_partial));
    end_page(call, page->next_page_token);
}

static void add_inbox_item(struct mcp_call *call, const Raftogram__V1__InboxItem *found)
{
    const ProtobufCEnumValue *reason = protobuf_c_enum_descriptor_get_value(
        &raftogram__v1__inbox_item__reason__descriptor, (int)found->reason);
    json_t *item =
        mcp_add_message(call, found->channel_id, found->message, bytes_of_text(found->text),
                        found->editor_case != 0 ? found->editor_id : NULL);
    mcp_put_unless_empty(call, item, "reason", json_string(reason != NULL ? reason->name : ""));
    mcp_put(call, item, "isRead", json_boolean(found->is_read));
}

void mcp_on_inbox(struct mcp_call *call)
{
    const Raftogram__V1__ListInboxResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_items; i++) {
        add_inbox_item(call, page->items[i]);
    }
    end_page(call, page->next_page_token);
}

/* The inbox is newest first, so the oldest items end its last page that has any. */
static void on_unread(struct mcp_call *call)
{
    const Raftogram__V1__ListInboxResponse *page = call->exchange.response;
    if (page->n_items > 0) {
        call->has_more |= call->exchange.kept != NULL || page->n_items > call->limit;
        (void)exchange_keep(&call->exchange);
    }
    if (page->next_page_token[0] != '\0') {
        mcp_put(call, call->arguments, "pageToken", json_string(page->next_page_token));
        mcp_read_oldest_unread(call);
        return;
    }
    page = call->exchange.kept;
    for (size_t i = 0; page != NULL && i < page->n_items && i < call->limit; i++) {
        add_inbox_item(call, page->items[page->n_items - 1 - i]);
    }
    mcp_end_with_names(call);
}

void mcp_read_oldest_unread(struct mcp_call *call)
{
    if (++call->page_count > INBOX_PAGES_MAX) {
        client_set_overloaded(&call->exchange.status,
                              "too much is unread: use list_inbox and mark_read first");
        mcp_end(call);
        return;
    }
    mcp_put(call, call->arguments, "unreadOnly", json_true());
    mcp_put(call, call->arguments, "limit", json_integer(INBOX_PAGE_ITEMS));
    mcp_forward(call, DISPATCH_LIST_INBOX, on_unread);
}
