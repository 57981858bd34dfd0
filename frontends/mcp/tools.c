/* Starts each tool. Those that are one method of dispatch end here too. */
#include "call.h"

#include "base/random.h"

#include <inttypes.h>
#include <stdio.h>

#define ITEMS_DEFAULT 20
#define ANONYMOUS_ID "agent" /* the caller, in a cluster without logins */

static void end_list(struct mcp_call *call, const char *name, bool has_more, const char *cursor,
                     const char *id_key)
{
    json_t *last = json_array_get(call->items, json_array_size(call->items) - 1);
    mcp_put_list(call, name, has_more);
    mcp_put_text(call, call->result, cursor,
                 has_more ? json_string_value(json_object_get(last, id_key)) : NULL);
    mcp_end(call);
}

static void on_channels(struct mcp_call *call)
{
    const Raftogram__V1__ListChannelsResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_channels; i++) {
        (void)mcp_add_channel(call, call->items, page->channels[i]);
    }
    end_list(call, "channels", page->has_more, "nextAfterChannelId", "channelId");
}

static void on_people(struct mcp_call *call)
{
    const Raftogram__V1__ListUsersResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_users; i++) {
        const Raftogram__V1__User *user = page->users[i];
        json_t *item =
            json_pack("{ss,ss}", "userId", user->user_id, "displayName", user->display_name);
        mcp_put_flag(call, item, "isBot", user->is_bot);
        mcp_put_flag(call, item, "isDisabled", user->is_disabled);
        (void)mcp_append(call, call->items, item);
    }
    end_list(call, "people", page->has_more, "nextAfterUserId", "userId");
}

static void end_write(struct mcp_call *call, uint64_t sequence)
{
    mcp_put_text(call, call->result, "channelId", mcp_text(call, "channelId"));
    mcp_put(call, call->result, "sequence", json_integer((json_int_t)sequence));
    mcp_end(call);
}

static void on_marked(struct mcp_call *call)
{
    end_write(call, ((const Raftogram__V1__MarkReadResponse *)call->exchange.response)->sequence);
}

static void mark_thread(struct mcp_call *call)
{
    mcp_put_number(call, call->arguments, "rootSequence", call->root_sequence);
    mcp_forward(call, DISPATCH_MARK_READ, on_marked);
}

/* A direct conversation is read as a whole, so its own mark moves too. */
static void on_channel_of_reply(struct mcp_call *call)
{
    const Raftogram__V1__Channel *channel = lookup_found_channel(&call->exchange);
    if (channel != NULL && channel->is_direct) {
        mcp_forward(call, DISPATCH_MARK_READ, mark_thread);
    } else {
        mark_thread(call);
    }
}

/* MarkRead would take a sequence past the end, such as another channel's, for the end. */
static void on_channel_without_message(struct mcp_call *call)
{
    if (!mcp_refuse_ahead(call, "sequence", mcp_number(call, "sequence", 0))) {
        mcp_forward(call, DISPATCH_MARK_READ, on_marked);
    }
}

static void on_message_to_mark(struct mcp_call *call)
{
    const Raftogram__V1__StoredMessage *message = lookup_found_target(&call->exchange);
    if (message == NULL) {
        call->next = on_channel_without_message;
        lookup_channel(&call->exchange, mcp_text(call, "channelId"));
        return;
    }
    if (message->kind != RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE || message->place_case == 0) {
        mcp_forward(call, DISPATCH_MARK_READ, on_marked);
        return;
    }
    call->root_sequence = message->thread_sequence;
    call->next = on_channel_of_reply;
    lookup_channel(&call->exchange, mcp_text(call, "channelId"));
}

/* A reply that is only in its thread needs the thread's mark. */
static void mark_read(struct mcp_call *call)
{
    call->exchange.sequence = mcp_number(call, "sequence", 0);
    call->next = on_message_to_mark;
    lookup_before(&call->exchange, mcp_text(call, "channelId"), call->exchange.sequence + 1, 1,
                  NULL);
}

static void on_sent(struct mcp_call *call)
{
    const Raftogram__V1__SendMessageResponse *sent = call->exchange.response;
    mcp_put(call, call->result, "deduplicated", json_boolean(sent->deduplicated));
    end_write(call, sent->sequence);
}

static void on_direct(struct mcp_call *call)
{
    const Raftogram__V1__OpenDirectResponse *opened = call->exchange.response;
    mcp_put_text(call, call->arguments, "channelId", opened->channel->channel_id);
    mcp_forward(call, DISPATCH_SEND_MESSAGE, on_sent);
}

/* The exchange repeats a send after a change of leader, which is safe only with an id. */
static void put_client_message_id(struct mcp_call *call)
{
    static _Thread_local uint64_t prefix;
    static _Thread_local uint64_t count;
    char id[48];
    if (count == 0) {
        random_bytes(&prefix, sizeof(prefix));
    }
    (void)snprintf(id, sizeof(id), "mcp-%016" PRIx64 "-%08" PRIx64, prefix, ++count);
    mcp_put_text(call, call->arguments, "clientMessageId", id);
}

static void send_message(struct mcp_call *call)
{
    const char *user_id = mcp_text(call, "userId");
    if ((user_id[0] == '\0') == (mcp_text(call, "channelId")[0] == '\0')) {
        mcp_refuse(call, "give either channelId, or userId for a direct message");
        return;
    }
    if (call->request.tool->effect == MCP_SETS) {
        mcp_put_text(call, call->arguments, "kind", "REACTION");
    } else if (mcp_text(call, "clientMessageId")[0] == '\0') {
        put_client_message_id(call);
    }
    if (user_id[0] != '\0') {
        mcp_put(call, call->arguments, "userIds", json_pack("[s]", user_id));
        mcp_forward(call, DISPATCH_OPEN_DIRECT, on_direct);
    } else {
        mcp_forward(call, DISPATCH_SEND_MESSAGE, on_sent);
    }
}

void mcp_run_tool(struct mcp_call *call)
{
    /* A tool with `then` is one call of its method. */
    static const struct {
        mcp_step *start;
        mcp_step *then;
    } steps[DISPATCH_METHOD_COUNT] = {
        [DISPATCH_LIST_CHANNELS].then = on_channels,
        [DISPATCH_READ_HISTORY].start = mcp_read_messages,
        [DISPATCH_READ_THREAD].start = mcp_read_thread,
        [DISPATCH_SEARCH_MESSAGES].then = mcp_on_hits,
        [DISPATCH_LIST_INBOX].then = mcp_on_inbox,
        [DISPATCH_LIST_USERS].then = on_people,
        [DISPATCH_SUBSCRIBE].start = mcp_wait,
        [DISPATCH_SEND_MESSAGE].start = send_message,
        [DISPATCH_MARK_READ].start = mark_read,
    };
    enum dispatch_method_id method = call->request.tool->method;
    const char *self = method == DISPATCH_SEND_MESSAGE ? "authorId" : "readerId";
    if (call->exchange.session->caller.principal == NULL && mcp_text(call, self)[0] == '\0') {
        mcp_put_text(call, call->arguments, self, ANONYMOUS_ID);
    }
    call->result = json_object();
    if (call->request.tool->effect == MCP_READS) {
        uint64_t limit = mcp_number(call, "limit", 0);
        call->limit = limit == 0 ? ITEMS_DEFAULT : limit < MCP_ITEMS_MAX ? limit : MCP_ITEMS_MAX;
        mcp_put_number(call, call->arguments, "limit", call->limit);
        call->after = mcp_number(call, "afterSequence", 0);
        call->items = json_array();
    }
    if (steps[method].start != NULL) {
        steps[method].start(call);
    } else {
        mcp_forward(call, method, steps[method].then);
    }
}
