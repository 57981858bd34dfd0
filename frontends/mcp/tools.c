/* The table of the tools, and the steps of those that return no messages. */
#include "call.h"

#include "base/hex.h"
#include "base/random.h"

static void on_channels(struct mcp_call *call)
{
    const Raftogram__V1__ListChannelsResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_channels; i++) {
        (void)mcp_add_channel(call, call->items, page->channels[i]);
    }
    call->has_more = page->has_more && page->n_channels > 0;
    if (call->has_more) {
        const char *last_id = page->channels[page->n_channels - 1]->channel_id;
        mcp_put(call, call->result, "nextAfterChannelId", json_string(last_id));
    }
    mcp_end(call);
}

static void on_people(struct mcp_call *call)
{
    const Raftogram__V1__ListUsersResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_users; i++) {
        const Raftogram__V1__User *user = page->users[i];
        json_t *item = mcp_append(
            call, call->items,
            json_pack("{ss,ss}", "userId", user->user_id, "displayName", user->display_name));
        mcp_put_unless_empty(call, item, "isBot", json_boolean(user->is_bot));
        mcp_put_unless_empty(call, item, "isDisabled", json_boolean(user->is_disabled));
    }
    call->has_more = page->has_more && page->n_users > 0;
    if (call->has_more) {
        const char *last_id = page->users[page->n_users - 1]->user_id;
        mcp_put(call, call->result, "nextAfterUserId", json_string(last_id));
    }
    mcp_end(call);
}

static void end_write(struct mcp_call *call, uint64_t sequence)
{
    mcp_put(call, call->result, "channelId",
            json_incref(json_object_get(call->arguments, "channelId")));
    mcp_put(call, call->result, "sequence", json_integer((json_int_t)sequence));
    mcp_end(call);
}

static void on_marked(struct mcp_call *call)
{
    end_write(call, ((const Raftogram__V1__MarkReadResponse *)call->exchange.response)->sequence);
}

static void set_mark(struct mcp_call *call)
{
    mcp_put(call, call->arguments, "rootSequence", json_integer((json_int_t)call->root_sequence));
    mcp_forward(call, DISPATCH_MARK_READ, on_marked);
}

/* A reply that is only in its thread needs the thread's mark. A direct conversation is read as a
 * whole, so its own mark moves too. */
static void on_message_to_mark(struct mcp_call *call)
{
    const Raftogram__V1__StoredMessage *message = lookup_found_target(&call->exchange);
    bool is_reply = message != NULL && message->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE &&
                    message->place_case != 0;
    call->root_sequence = is_reply ? message->thread_sequence : 0;
    if (is_reply && call->is_direct) {
        mcp_forward(call, DISPATCH_MARK_READ, set_mark);
    } else {
        set_mark(call);
    }
}

/* MarkRead would take a sequence past the end, such as another channel's, for the end. */
static void on_channel_to_mark(struct mcp_call *call)
{
    const Raftogram__V1__Channel *channel = lookup_found_channel(&call->exchange);
    call->is_direct = channel != NULL && channel->is_direct;
    if (!mcp_refuse_ahead(call, "sequence")) {
        call->exchange.sequence = mcp_number(call->arguments, "sequence", 0);
        call->next = on_message_to_mark;
        lookup_before(&call->exchange, call->exchange.channel_id, call->exchange.sequence + 1, 1,
                      NULL);
    }
}

static void mark_read(struct mcp_call *call)
{
    call->next = on_channel_to_mark;
    lookup_channel(&call->exchange, jsonrpc_text(call->arguments, "channelId"));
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
    mcp_put(call, call->arguments, "channelId", json_string(opened->channel->channel_id));
    mcp_forward(call, DISPATCH_SEND_MESSAGE, on_sent);
}

/* The exchange repeats a send after a change of leader, which is safe only with an id. */
static json_t *new_client_message_id(void)
{
    static _Thread_local uint8_t unique[16]; /* 8 random bytes, and a counter */
    char id[sizeof("mcp-") + 2 * sizeof(unique)] = "mcp-";
    if (load_u64(unique) == 0) {
        random_bytes(unique, 8);
    }
    store_u64_be(unique + 8, load_u64_be(unique + 8) + 1);
    (void)hex_write(unique, sizeof(unique), id + strlen(id));
    return json_string(id);
}

static void send_message(struct mcp_call *call)
{
    json_t *user_id = json_object_get(call->arguments, "userId");
    if ((user_id == NULL) == (json_object_get(call->arguments, "channelId") == NULL)) {
        mcp_refuse(call, "give either channelId, or userId for a direct message");
        return;
    }
    if (json_object_get(call->arguments, "clientMessageId") == NULL) {
        mcp_put(call, call->arguments, "clientMessageId", new_client_message_id());
    }
    if (user_id != NULL) {
        mcp_put(call, call->arguments, "userIds", json_pack("[O]", user_id));
        mcp_forward(call, DISPATCH_OPEN_DIRECT, on_direct);
    } else {
        mcp_forward(call, DISPATCH_SEND_MESSAGE, on_sent);
    }
}

static void react(struct mcp_call *call)
{
    mcp_put(call, call->arguments, "kind", json_string("REACTION"));
    mcp_forward(call, DISPATCH_SEND_MESSAGE, on_sent);
}

/* The texts go into JSON as they are, so they have no double quotes. */
const struct mcp_tool mcp_tools[] = {
    {"list_channels", DISPATCH_LIST_CHANNELS, MCP_READS, NULL, on_channels, "channels",
     "query, joinedOnly, afterChannelId, limit",
     "Lists the channels and direct conversations that you can read."},
    {"read_messages", DISPATCH_READ_HISTORY, MCP_READS, mcp_read_messages, NULL, "messages",
     "channelId (required), afterSequence, beforeSequence, limit",
     "Reads a channel, oldest first. Without afterSequence, it returns the latest messages, and "
     "hasMore means older ones. A reply in a thread has threadSequence. To get more of message N "
     "with isTruncated, pass afterSequence N-1 and limit 1."},
    {"read_thread", DISPATCH_READ_THREAD, MCP_READS, mcp_read_thread, NULL, "messages",
     "channelId (required), rootSequence (required), afterSequence, limit",
     "Reads a thread, oldest first: its first message, then the replies."},
    {"search_messages", DISPATCH_SEARCH_MESSAGES, MCP_READS, NULL, mcp_on_hits, "messages",
     "query, channelId, authorId, pageToken, limit",
     "Finds messages, newest first. All words of the query must occur, and word* is a prefix. "
     "There are no operators such as OR or from:, so use channelId and authorId."},
    {"list_inbox", DISPATCH_LIST_INBOX, MCP_READS, NULL, mcp_on_inbox, "messages",
     "unreadOnly, pageToken, limit, readerId",
     "Lists mentions of you and replies to you, newest first."},
    {"find_people", DISPATCH_LIST_USERS, MCP_READS, NULL, on_people, "people",
     "query, afterUserId, limit", "Finds people and bots by name or id."},
    {"wait_for_messages", DISPATCH_SUBSCRIBE, MCP_READS, mcp_wait, NULL, "messages",
     "channelId, afterSequence, timeoutMs, limit, readerId",
     "With channelId, waits for messages after afterSequence, or else from now on, including your "
     "own, but not for edits. Pass on nextAfterSequence to miss nothing. Without channelId, waits "
     "for unread mentions and replies, oldest first, and direct conversations. They come again "
     "until you call mark_read, so handle and mark them in order."},
    {"send_message", DISPATCH_SEND_MESSAGE, MCP_ADDS, send_message, NULL, NULL,
     "channelId, userId, text (required), targetSequence, inThread, alsoInChannel, "
     "clientMessageId, authorId",
     "Sends Markdown to a channel (channelId) or to one person (userId). @userId mentions someone. "
     "To answer in a thread, set targetSequence and inThread."},
    {"react", DISPATCH_SEND_MESSAGE, MCP_SETS, react, NULL, NULL,
     "channelId (required), targetSequence (required), text (required), authorId",
     "Adds a reaction to a message. The text is an emoji."},
    {"mark_read", DISPATCH_MARK_READ, MCP_SETS, mark_read, NULL, NULL,
     "channelId (required), sequence (required), readerId",
     "Marks a message as read, and all before it in its channel, or in its thread if it is only "
     "there. A mark never moves back."},
    {0},
};
