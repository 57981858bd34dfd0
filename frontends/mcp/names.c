/* Adds the names of channels and people to a result. */
#include "call.h"

#include "base/check.h"
#include "base/unconst.h"

#define USERS_MAX 1000 /* of GetUsers */

/* A hook chooses its author freely, so it must not borrow an account's name. */
static const char *author_of(const json_t *item)
{
    return mcp_has(item, "isFromHook") ? "" : jsonrpc_text(item, "authorId");
}

static void on_users(struct mcp_call *call)
{
    const Raftogram__V1__GetUsersResponse *found = call->exchange.response;
    json_auto_t *names = json_object();
    mcp_show_flag(call, call->result, "lacksDetails", found == NULL);
    for (size_t j = 0; found != NULL && j < found->n_users; j++) {
        const Raftogram__V1__User *user = found->users[j];
        if (mcp_has(call->user_ids, user->user_id)) {
            mcp_show_string(call, names, user->user_id, user->display_name);
        }
        for (size_t i = 0; i < json_array_size(call->items); i++) {
            json_t *item = json_array_get(call->items, i);
            if (strcmp(author_of(item), user->user_id) == 0) {
                mcp_put(call, item, "authorName", json_string(user->display_name));
                mcp_show_flag(call, item, "isFromBot", user->is_bot);
                mcp_show_flag(call, item, "isFromGuest", user->is_guest);
            }
        }
    }
    if (json_object_size(names) > 0) {
        mcp_put(call, call->result, "names", json_incref(names));
    }
    mcp_end(call);
}

void mcp_end_with_people(struct mcp_call *call)
{
    char *ids[USERS_MAX];
    uint64_t sequences[USERS_MAX]; /* a guest knows those who have left only as authors */
    size_t count = 0;
    CHECK(json_array_size(call->items) + json_object_size(call->user_ids) <= USERS_MAX);
    for (size_t i = 0; i < json_array_size(call->items); i++) {
        ids[count] = unconst(author_of(json_array_get(call->items, i)));
        sequences[count] = mcp_number(json_array_get(call->items, i), "sequence", 0);
        count += ids[count][0] != '\0';
    }
    Raftogram__V1__GetUsersRequest get = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    get.channel_id = unconst(jsonrpc_text(call->arguments, "channelId"));
    get.sequences = sequences;
    get.n_sequences = count;
    for (void *at = json_object_iter(call->user_ids); at != NULL;
         at = json_object_iter_next(call->user_ids, at)) {
        ids[count++] = unconst(json_object_iter_key(at));
    }
    if (count == 0 || !dispatch_has_accounts(call->input.host->dispatch)) {
        mcp_end(call);
        return;
    }
    call->next = on_users;
    call->may_fail = true; /* the details may have used up the caller's rate limit */
    get.user_ids = ids;
    get.n_user_ids = count;
    exchange_call(&call->exchange, DISPATCH_GET_USERS, &get.base, NULL);
}

/* A channel that is no longer listed may have been private. */
static void on_channel(struct mcp_call *call)
{
    const Raftogram__V1__Channel *channel = lookup_found_channel(&call->exchange);
    for (size_t i = 0; i < json_array_size(call->items); i++) {
        json_t *item = json_array_get(call->items, i);
        if (strcmp(jsonrpc_text(item, "channelId"), call->exchange.channel_id) == 0) {
            mcp_put(call, item, "channelName", json_string(channel != NULL ? channel->name : ""));
            mcp_show_flag(call, item, "isPrivate", channel == NULL || channel->is_private);
            mcp_show_flag(call, item, "isDirect", channel != NULL && channel->is_direct);
            if (channel != NULL) {
                mcp_show_members(call, item, channel);
            }
        }
    }
    if (call->lacks_memory) {
        mcp_end(call);
    } else {
        mcp_end_with_names(call);
    }
}

/* Looks up the first channel that has no name yet. */
void mcp_end_with_names(struct mcp_call *call)
{
    if (call->exchange.status.code != DISPATCH_OK) {
        mcp_end(call);
        return;
    }
    for (size_t i = 0; i < json_array_size(call->items); i++) {
        const json_t *item = json_array_get(call->items, i);
        if (mcp_has(item, "channelId") && !mcp_has(item, "channelName")) {
            call->next = on_channel;
            lookup_channel(&call->exchange, jsonrpc_text(item, "channelId"));
            return;
        }
    }
    mcp_share_texts(call);
    mcp_add_details(call, mcp_end_with_people);
}
