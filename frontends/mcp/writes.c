/* The tools that write: sends, reactions and marks. */
#include "call.h"

#include "base/hex.h"
#include "base/random.h"
#include "markup/markup.h"

#include <inttypes.h>

static void end_write(struct mcp_call *call)
{
    mcp_put(call, call->result, "channelId",
            json_incref(json_object_get(call->arguments, "channelId")));
    mcp_end(call);
}

/* ---- sends ---- */

static bool is_rewritten(const Raftogram__V1__StoredMessage *stored)
{
    return stored->revision_case == RAFTOGRAM__V1__STORED_MESSAGE__REVISION_IS_REWRITTEN;
}

static struct bytes payload_of(const Raftogram__V1__StoredMessage *entry)
{
    return (struct bytes){entry->payload.data, entry->payload.len};
}

/* A deleted message has lost its text. */
static bool is_repeat_of(const struct mcp_call *call, const Raftogram__V1__StoredMessage *stored)
{
    struct bytes text = bytes_of_text(jsonrpc_text(call->arguments, "text"));
    return stored->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE &&
           strcmp(stored->author_id, mcp_caller_id(call)) == 0 &&
           stored->target_sequence == mcp_number(call->arguments, "targetSequence", 0) &&
           (stored->is_deleted || is_rewritten(stored) || bytes_equal(payload_of(stored), text));
}

static void on_first_found(struct mcp_call *call)
{
    const Raftogram__V1__StoredMessage *stored = lookup_found_target(&call->exchange);
    if (stored != NULL && !is_repeat_of(call, stored)) {
        dispatch_status_set(
            &call->exchange.status, DISPATCH_ALREADY_EXISTS, "CLIENT_MESSAGE_ID_USED",
            "this message was not sent: its clientMessageId belongs to another one, "
            "sequence %" PRIu64 ". Send it again with a new id, or with none",
            stored->sequence);
    } else if (stored == NULL || stored->is_deleted || is_rewritten(stored)) {
        mcp_show_string(call, call->result, "hint",
                        "Not sent now: this clientMessageId was used before, for a message that "
                        "cannot be read. If that was another text, send this one with a new id");
    }
    end_write(call);
}

/* The API deduplicates by the id alone, and models reuse ids. */
static void on_sent(struct mcp_call *call)
{
    const Raftogram__V1__SendMessageResponse *sent = call->exchange.response;
    mcp_show_number(call, call->result, "sequence", sent->sequence);
    mcp_show_flag(call, call->result, "deduplicated", sent->deduplicated);
    if (!sent->deduplicated || !call->has_callers_id) {
        end_write(call);
        return;
    }
    call->exchange.sequence = sent->sequence;
    call->next = on_first_found;
    call->may_fail = true; /* a sender may lack the permission to read */
    lookup_before(&call->exchange, jsonrpc_text(call->arguments, "channelId"), sent->sequence + 1,
                  1, NULL);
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
    uint8_t unique[16];
    char id[sizeof("mcp-") + 2 * sizeof(unique)] = "mcp-";
    random_bytes(unique, sizeof(unique));
    (void)hex_write(unique, sizeof(unique), id + strlen(id));
    return json_string(id);
}

void mcp_send_message(struct mcp_call *call)
{
    json_t *user_id = json_object_get(call->arguments, "userId");
    if ((user_id != NULL) == mcp_has(call->arguments, "channelId")) {
        mcp_refuse(call, "give either channelId, or userId for a direct message");
        return;
    }
    call->has_callers_id = mcp_has(call->arguments, "clientMessageId");
    if (!call->has_callers_id) {
        mcp_put(call, call->arguments, "clientMessageId", new_client_message_id());
    }
    if (user_id != NULL) {
        mcp_put(call, call->arguments, "userIds", json_pack("[O]", user_id));
        mcp_forward(call, DISPATCH_OPEN_DIRECT, on_direct);
    } else {
        mcp_forward(call, DISPATCH_SEND_MESSAGE, on_sent);
    }
}

/* ---- reactions ---- */

/* Sets the result's `text` to the reaction as the web UI stores it. Returns false for a text that
 * is no emoji, which stays as it is. */
static bool show_reaction(struct mcp_call *call)
{
    enum { CODE_BYTES_MAX = 128 };
    struct bytes text = bytes_of_text(jsonrpc_text(call->arguments, "text"));
    struct bytes emoji = text.size <= CODE_BYTES_MAX ? markup_guess_emoji(text) : (struct bytes){0};
    text = emoji.size > 0 ? emoji : text;
    mcp_put(call, call->result, "text", json_stringn(text.data, text.size));
    return emoji.size > 0;
}

void mcp_react(struct mcp_call *call)
{
    if (!show_reaction(call)) {
        mcp_show_string(call, call->result, "hint",
                        "No emoji has this code, so people see the text itself, unless it is the "
                        ":name: of a custom one. To replace it, "
                        "call remove_reaction, and react with the emoji's character");
    }
    mcp_put(call, call->arguments, "text", json_incref(json_object_get(call->result, "text")));
    mcp_put(call, call->arguments, "kind", json_string("REACTION"));
    mcp_forward(call, DISPATCH_SEND_MESSAGE, on_sent);
}

static void on_removed(struct mcp_call *call)
{
    mcp_put(call, call->result, "isRemoved", json_true());
    end_write(call);
}

/* Another client may have stored the code itself. */
static bool is_to_remove(const struct mcp_call *call, const Raftogram__V1__StoredMessage *entry)
{
    return entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__REACTION && !entry->is_deleted &&
           strcmp(entry->author_id, mcp_caller_id(call)) == 0 &&
           (bytes_equal(payload_of(entry), bytes_of_text(jsonrpc_text(call->result, "text"))) ||
            bytes_equal(payload_of(entry), bytes_of_text(jsonrpc_text(call->arguments, "text"))));
}

static void on_reactions(struct mcp_call *call)
{
    const Raftogram__V1__ReadRelatedResponse *page = call->exchange.response;
    for (size_t i = 0; i < page->n_messages; i++) {
        if (is_to_remove(call, page->messages[i])) {
            (void)json_object_del(call->arguments, "text");
            mcp_put(call, call->arguments, "kind", json_string("DELETE"));
            mcp_put_number(call, call->arguments, "targetSequence", page->messages[i]->sequence);
            mcp_put(call, call->arguments, "clientMessageId", new_client_message_id());
            mcp_forward(call, DISPATCH_SEND_MESSAGE, on_removed);
            return;
        }
    }
    if (page->has_more && mcp_count_page(call, "this message has too many edits and reactions")) {
        mcp_show_string(call, call->arguments, "pageToken", page->next_page_token);
        mcp_forward(call, DISPATCH_READ_RELATED, on_reactions);
        return;
    }
    mcp_put(call, call->result, "isRemoved", json_false());
    mcp_show_string(call, call->result, "hint", "You have no such reaction to this message");
    end_write(call);
}

void mcp_remove_reaction(struct mcp_call *call)
{
    (void)show_reaction(call);
    mcp_put(call, call->arguments, "targetSequences",
            json_pack("[O]", json_object_get(call->arguments, "targetSequence")));
    mcp_forward(call, DISPATCH_READ_RELATED, on_reactions);
}

/* ---- marks ---- */

static void on_marked(struct mcp_call *call)
{
    const Raftogram__V1__MarkReadResponse *marked = call->exchange.response;
    mcp_show_number(call, call->result, "sequence", marked->sequence);
    end_write(call);
}

/* A direct conversation is read as a whole, so its own mark follows that of its thread. */
static void on_thread_marked(struct mcp_call *call)
{
    if (call->is_direct) {
        (void)json_object_del(call->arguments, "rootSequence");
        mcp_forward(call, DISPATCH_MARK_READ, on_marked);
    } else {
        on_marked(call);
    }
}

/* A reply that is only in its thread needs the thread's mark. */
static void on_message_to_mark(struct mcp_call *call)
{
    const Raftogram__V1__StoredMessage *found = lookup_found_target(&call->exchange);
    if (found != NULL && found->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE &&
        found->place_case == RAFTOGRAM__V1__STORED_MESSAGE__PLACE_IS_THREAD_ONLY) {
        mcp_put_number(call, call->arguments, "rootSequence", found->thread_sequence);
        mcp_forward(call, DISPATCH_MARK_READ, on_thread_marked);
    } else {
        mcp_forward(call, DISPATCH_MARK_READ, on_marked);
    }
}

void mcp_mark_read(struct mcp_call *call)
{
    call->next = on_message_to_mark;
    lookup_before(&call->exchange, call->exchange.channel_id, call->exchange.sequence + 1, 1, NULL);
}
