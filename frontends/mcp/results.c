/* Messages and channels as short JSON: with names beside ids, readable times, nothing that is
 * empty, and a limit on the size of the texts. */
#include "call.h"

#include "base/check.h"
#include "base/unconst.h"
#include "common/timestamp.h"

#define TEXTS_BYTES_MAX (64u << 10) /* of all messages together, as JSON */
#define ESCAPE_BYTES 6              /* of a control character */
#define ITEM_BYTES 2048             /* the charge for a message, without its text */

/* Each text has the same share, so that nobody's displaces another's. Cutting the texts, and not
 * the list, keeps every cursor valid. */
static void put_text(struct mcp_call *call, json_t *item, struct bytes text)
{
    const uint8_t *data = text.size > 0 ? text.data : (const void *)"";
    size_t at = 0;
    for (size_t json_bytes = 0, size; at < text.size; at += size) {
        size = bytes_utf8_character((struct bytes){data + at, text.size - at});
        bool has_backslash = data[at] == '"' || data[at] == '\\' || data[at] == '\n';
        json_bytes += has_backslash ? 2 : data[at] < ' ' ? ESCAPE_BYTES : size;
        if (size == 0 || json_bytes > TEXTS_BYTES_MAX / call->limit) {
            mcp_put(call, item, size == 0 ? "isBinary" : "isTruncated", json_true());
            break;
        }
    }
    mcp_put(call, item, "text", json_stringn_nocheck((const char *)data, at));
    mcp_charge(call, ITEM_BYTES + at);
}

json_t *mcp_add_message(struct mcp_call *call, const char *channel_id,
                        const Raftogram__V1__StoredMessage *message, struct bytes text,
                        const char *editor_id)
{
    char time[TIMESTAMP_SIZE];
    json_t *item = mcp_append(call, call->items,
                              json_pack("{ss*,sI,ss,ss,ss*,ss*}", "channelId", channel_id,
                                        "sequence", (json_int_t)message->sequence, "time",
                                        timestamp_format(message->timestamp_unix_ms, time),
                                        "authorId", message->author_id, "senderId",
                                        message->sender_case != 0 ? message->sender_id : NULL,
                                        "editorId", editor_id));
    mcp_put_unless_empty(call, item, "isFromHook", json_boolean(message->is_from_hook));
    mcp_put_unless_empty(call, item, "targetSequence",
                         json_integer((json_int_t)message->target_sequence));
    mcp_put_unless_empty(call, item, "threadSequence",
                         json_integer((json_int_t)message->thread_sequence));
    put_text(call, item, text);
    json_t *files = json_array();
    for (size_t i = 0; i < message->n_files; i++) {
        const Raftogram__V1__File *file = message->files[i];
        (void)mcp_append(call, files,
                         json_pack("{ss,ss,sI}", "fileId", file->file_id, "name", file->name,
                                   "size", (json_int_t)file->size));
    }
    mcp_put_unless_empty(call, item, "files", files);
    return item;
}

json_t *mcp_add_channel(struct mcp_call *call, json_t *list, const Raftogram__V1__Channel *channel)
{
    json_t *item =
        mcp_append(call, list,
                   json_pack("{ss,ss,sI}", "channelId", channel->channel_id, "name", channel->name,
                             "lastSequence", (json_int_t)channel->last_sequence));
    mcp_put_unless_empty(call, item, "topic", json_string(channel->topic));
    mcp_put_unless_empty(call, item, "isPrivate", json_boolean(channel->is_private));
    mcp_put_unless_empty(call, item, "isDirect", json_boolean(channel->is_direct));
    mcp_put_unless_empty(call, item, "isArchived", json_boolean(channel->is_archived));
    json_t *member_ids = json_array();
    for (size_t i = 0; i < channel->n_member_ids; i++) {
        (void)mcp_append(call, member_ids, json_string(channel->member_ids[i]));
    }
    mcp_put_unless_empty(call, item, "memberIds", member_ids);
    return item;
}

static void on_users(struct mcp_call *call)
{
    const Raftogram__V1__GetUsersResponse *found = call->exchange.response;
    for (size_t i = 0; i < json_array_size(call->items); i++) {
        json_t *item = json_array_get(call->items, i);
        /* A hook chooses its author freely, so it must not borrow an account's name. */
        for (size_t j = 0; j < found->n_users && json_object_get(item, "isFromHook") == NULL; j++) {
            if (strcmp(jsonrpc_text(item, "authorId"), found->users[j]->user_id) == 0) {
                mcp_put(call, item, "authorName", json_string(found->users[j]->display_name));
            }
        }
    }
    mcp_end(call);
}

/* A channel that is no longer listed may have been private. */
static void on_channel(struct mcp_call *call)
{
    const Raftogram__V1__Channel *channel = lookup_found_channel(&call->exchange);
    bool is_private = channel == NULL || channel->is_private;
    bool is_direct = channel != NULL && channel->is_direct;
    for (size_t i = 0; i < json_array_size(call->items); i++) {
        json_t *item = json_array_get(call->items, i);
        if (strcmp(jsonrpc_text(item, "channelId"), call->exchange.channel_id) == 0) {
            mcp_put(call, item, "channelName", json_string(channel != NULL ? channel->name : ""));
            mcp_put_unless_empty(call, item, "isPrivate", json_boolean(is_private));
            mcp_put_unless_empty(call, item, "isDirect", json_boolean(is_direct));
        }
    }
    (call->lacks_memory ? mcp_end : mcp_end_with_names)(call);
}

void mcp_end_with_names(struct mcp_call *call)
{
    char *ids[MCP_ITEMS_MAX];
    size_t count = json_array_size(call->items);
    CHECK(count <= MCP_ITEMS_MAX);
    for (size_t i = 0; i < count; i++) {
        const json_t *item = json_array_get(call->items, i);
        if (json_object_get(item, "channelId") != NULL &&
            json_object_get(item, "channelName") == NULL) {
            call->next = on_channel;
            lookup_channel(&call->exchange, jsonrpc_text(item, "channelId"));
            return;
        }
        ids[i] = unconst(jsonrpc_text(item, "authorId"));
    }
    if (count > 0 && dispatch_has_accounts(call->input.host->dispatch)) {
        call->next = on_users;
        lookup_users(&call->exchange, ids, count);
    } else {
        mcp_end(call);
    }
}
