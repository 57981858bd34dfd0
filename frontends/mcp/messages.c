/* Reads ranges of messages, of a channel or of a thread. */
#include "call.h"

#define EVENTS_MAX 100

/* What the web UI shows between the messages. The newest ones are kept. */
static void add_event(struct mcp_call *call, const Raftogram__V1__StoredMessage *entry)
{
    if (!mcp_has(call->result, "events")) {
        mcp_put(call, call->result, "events", json_array());
    }
    json_t *events = json_object_get(call->result, "events");
    if (json_array_size(events) == EVENTS_MAX) {
        (void)json_array_remove(events, 0);
        mcp_show_flag(call, call->result, "hasMoreEvents", true);
    }
    bool is_deletion = entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE;
    bool is_join = entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__JOINED;
    json_t *event = mcp_append(call, events, json_object());
    mcp_show_origin(call, event, entry);
    mcp_note_user(call, entry->is_from_hook ? "" : entry->author_id);
    mcp_show_string(call, event, "kind", is_deletion ? "DELETED" : is_join ? "JOINED" : "LEFT");
    mcp_show_time(call, event, "time", entry->timestamp_unix_ms);
    mcp_show_number(call, event, "threadSequence", entry->thread_sequence);
    if (!is_deletion && entry->payload.len > 0) {
        mcp_put(call, event, "userId",
                json_stringn((const char *)entry->payload.data, entry->payload.len));
        mcp_note_user(call, jsonrpc_text(event, "userId"));
    }
}

/* Removes the events that the next page has. */
static void cut_events(struct mcp_call *call)
{
    json_t *events = json_object_get(call->result, "events");
    uint64_t edge = mcp_number(json_array_get(call->items, call->is_backward ? 0 : call->limit - 1),
                               "sequence", 0);
    for (size_t i = json_array_size(events); i > 0; i--) {
        if ((mcp_number(json_array_get(events, i - 1), "sequence", 0) < edge) ==
            call->is_backward) {
            (void)json_array_remove(events, i - 1);
        }
    }
    if (json_array_size(events) == 0) {
        (void)json_object_del(call->result, "events");
    }
}

/* One message more than the limit is read, to learn whether there are more. */
static void end_range(struct mcp_call *call)
{
    if (json_array_size(call->items) == 0 && call->after < call->transcript.root_sequence) {
        dispatch_status_set(&call->exchange.status, DISPATCH_NOT_FOUND, "TARGET_NOT_FOUND",
                            "rootSequence is no message of this channel: see read_messages");
    }
    call->has_more = json_array_size(call->items) > call->limit;
    if (call->has_more) {
        (void)json_array_remove(call->items, call->is_backward ? 0 : call->limit);
        cut_events(call);
    }
    json_t *last = json_array_get(call->items, json_array_size(call->items) - 1);
    uint64_t after = call->has_more || call->is_backward ? mcp_number(last, "sequence", 0)
                                                         : call->transcript.cursor;
    after = after > call->after ? after : call->after;
    mcp_put_number(call, call->result, "nextAfterSequence", after);
    if (call->has_more && call->is_backward) {
        uint64_t first = mcp_number(json_array_get(call->items, 0), "sequence", 0);
        mcp_put_number(call, call->result, "nextBeforeSequence", first);
    }
    call->has_more |= call->transcript.count > call->limit; /* with those that a wait leaves out */
    mcp_end_with_names(call);
}

static void take_entries(struct mcp_call *call)
{
    enum transcript_state state;
    if (!call->is_backward && client_has_reason(&call->exchange.status, "CURSOR_TRIMMED")) {
        mcp_put(call, call->result, "isTrimmed", json_true());
    }
    call->next = take_entries;
    while ((state = transcript_next(&call->transcript)) == TRANSCRIPT_ENTRY) {
        if (call->transcript.entry.is_imported && call->omits_imported) {
            continue;
        }
        if (!transcript_counts(&call->transcript.entry)) {
            add_event(call, &call->transcript.entry);
            continue;
        }
        json_t *item = mcp_add_message(call, NULL, &call->transcript.entry);
        if (call->transcript.editor_id != NULL) {
            mcp_put(call, item, "editorId", json_string(call->transcript.editor_id));
        }
    }
    call->exchange.holds_pages |= call->exchange.kept != NULL;
    if (state == TRANSCRIPT_END) {
        call->then(call);
    } else if (state != TRANSCRIPT_READING) {
        mcp_end(call);
    }
}

/* A `root` of 0 reads the channel. */
static void read_range(struct mcp_call *call, uint64_t root, uint64_t after, uint64_t before,
                       mcp_step *then)
{
    transcript_finish(&call->transcript);
    call->transcript = (struct transcript){
        .exchange = &call->exchange,
        .channel_id = jsonrpc_text(call->arguments, "channelId"),
        .root_sequence = root,
        .lower.sequence = after,
        .upper.sequence = before,
        .limit = call->limit + 1 - json_array_size(call->items),
        .has_events = !call->omits_imported,
    };
    transcript_begin_before(&call->transcript, call->is_backward ? before : after + 1,
                            call->is_backward ? call->limit + 1 : 0);
    call->then = then;
    take_entries(call);
}

static void on_time_found(struct mcp_call *call)
{
    const Raftogram__V1__ReadHistoryResponse *page = call->exchange.response;
    call->after = page->n_messages > 0 ? page->messages[0]->sequence - 1 : call->last_sequence;
    read_range(call, 0, call->after, UINT64_MAX, end_range);
}

static void read_from_time(struct mcp_call *call)
{
    int64_t unix_ms = 0;
    if (!mcp_read_time(call, "fromTime", &unix_ms)) {
        mcp_end(call);
        return;
    }
    call->next = on_time_found;
    lookup_at(&call->exchange, call->exchange.channel_id, unix_ms);
}

void mcp_read_messages(struct mcp_call *call)
{
    if (mcp_has(call->arguments, "fromTime") && !mcp_has(call->arguments, "afterSequence") &&
        !mcp_has(call->arguments, "beforeSequence")) {
        read_from_time(call);
        return;
    }
    uint64_t before = mcp_number(call->arguments, "beforeSequence", 0);
    call->is_backward = !mcp_has(call->arguments, "afterSequence");
    read_range(call, 0, call->after, before != 0 ? before : UINT64_MAX, end_range);
}

/* An agent acts on what a wait returns, so imported history is left out. */
void mcp_read_new_messages(struct mcp_call *call)
{
    call->omits_imported = true;
    read_range(call, 0, call->after, UINT64_MAX, end_range);
}

static void read_replies(struct mcp_call *call)
{
    uint64_t root = mcp_number(call->arguments, "rootSequence", 0);
    if (root == 0 || mcp_has(json_array_get(call->items, 0), "threadSequence")) {
        mcp_refuse(call, "rootSequence is no root: for a reply, pass its threadSequence");
    } else {
        read_range(call, root, call->after > root ? call->after : root, UINT64_MAX, end_range);
    }
}

void mcp_read_thread(struct mcp_call *call)
{
    uint64_t root = mcp_number(call->arguments, "rootSequence", 0);
    if (call->after < root) {
        read_range(call, 0, root - 1, root + 1, read_replies);
    } else {
        read_replies(call);
    }
}
