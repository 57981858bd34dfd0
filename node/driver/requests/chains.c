/* Chains of commands: their gates, and the deletions that make a gate necessary. */
#include "base/checksum.h"
#include "chat/attention/mention_list.h"
#include "chat/channels/claims.h"
#include "chat/channels/conversation_queries.h"
#include "chat/command_type.h"
#include "chat/groups/group_queries.h"
#include "chat/policy/policy_queries.h"
#include "driver/node_internal.h"

static raft_index *bucket_of(struct node *node, struct bytes channel_id)
{
    uint64_t hash = checksum64(channel_id.data, channel_id.size);
    return &node->deletions.indexes[hash % NODE_DELETION_BUCKETS];
}

static bool decode(const struct node_request *request, struct command *out)
{
    return command_decode((struct bytes){request->command, request->command_size}, out) == 0;
}

static void note_deletions(struct node *node, const struct node_request *request, raft_index index)
{
    raft_term term = wal_hard_state(node->wal)->term;
    if (node->deletions.term != term) {
        node->deletions = (struct node_deletions){.term = term,
                                                  .foreign_index = index - 1,
                                                  .group_index = index - 1,
                                                  .last_index = index - 1};
    }
    struct command command;
    const struct command_type *type =
        command_type_of((struct bytes){request->command, request->command_size});
    const struct bytes closed =
        type != NULL && type->closes_channel != NULL && decode(request, &command)
            ? type->closes_channel(&command)
            : (struct bytes){0};
    if (closed.size > 0) {
        *bucket_of(node, closed) = index;
        node->deletions.last_index = index;
    } else if (type != NULL && type->widens_mentions) {
        node->deletions.group_index = node->deletions.last_index = index;
    }
}

static bool may_be_closed(struct node *node, const struct channel_info *channel,
                          const struct command *message)
{
    bool is_closed = false;
    return chat_find_closed(node->chat, channel, message->claims != 0, &is_closed) != 0 ||
           is_closed;
}

/* True if a channel that was there at `since_index` may not be there at the end of the log. */
static bool may_be_deleted(struct node *node, const struct command *message,
                           const struct command_guard *sender, raft_index since_index)
{
    const struct bytes channel_id = message->channel_id;
    raft_index index = *bucket_of(node, channel_id);
    index = index != 0 ? index : node->deletions.foreign_index;
    if (index <= since_index) {
        return false;
    }
    if (index > node->applied_index) {
        return true;
    }
    struct channel_info channel;
    if (message->reach != 0 &&
        chat_find_private(node->chat, channel_id, sender->subject, &channel) == 0) {
        return !claims_allow_in_private(message, channel.is_member, 0, CHANNEL_WRITE) ||
               may_be_closed(node, &channel, message);
    }
    chat_begin_memory_reads();
    int rc = chat_find_channel(node->chat, channel_id, &channel);
    chat_end_memory_reads();
    return rc != 0 || may_be_closed(node, &channel, message);
}

static bool may_name_too_many(struct bytes mentions)
{
    size_t naming = 0;
    for (struct mention_entry entry; mention_list_next(&mentions, &entry);) {
        naming += entry.count > 0;
    }
    return naming > GROUP_NAMING_MESSAGES_MAX;
}

static bool may_be_refused(struct node *node, const struct node_request *request)
{
    raft_index since_index = request->chain->since_index;
    if (node->deletions.last_index <= since_index) {
        return false;
    }
    struct command command;
    if (!decode(request, &command)) {
        return true;
    }
    if (command.kind != COMMAND_SEND_MESSAGES) {
        return may_be_deleted(node, &command, &command.guard, since_index);
    }
    if (node->deletions.group_index > since_index && may_name_too_many(command.mentions)) {
        return true;
    }
    struct command_messages messages = command_messages_of(&command);
    struct command message;
    struct bytes checked = {0};
    while (command_messages_next(&messages, &message)) {
        if (!bytes_equal(message.channel_id, checked) &&
            may_be_deleted(node, &message, &command.guard, since_index)) {
            return true;
        }
        checked = message.channel_id;
    }
    return false;
}

static uint64_t order_of(struct list *link)
{
    return LIST_ENTRY(link, struct node_request, link)->order;
}

void node_insert_in_order(struct list *requests, struct node_request *request)
{
    struct list *front = requests;
    struct list *back = requests->prev;
    while (back != requests && order_of(back) > request->order) {
        if (order_of(front->next) > request->order) {
            back = front;
            break;
        }
        front = front->next;
        back = back->prev;
    }
    list_insert_after(&request->link, back);
}

void node_chain_note_admitted(const struct node *node, struct node_request *request)
{
    struct node_chain *chain = request->chain;
    if (chain != NULL && !chain->has_begun) {
        chain->has_begun = true;
        chain->since_index = node->applied_index;
        list_init(&chain->held);
    }
}

/* A command in front of the gate waits again if its entry was overwritten. */
bool node_chain_hold(struct node_request *request)
{
    struct node_chain *chain = request->chain;
    if (chain == NULL || chain->gate == NULL || request->order <= chain->gate->order) {
        return false;
    }
    list_remove(&request->link);
    node_insert_in_order(&chain->held, request);
    return true;
}

/* Releases one command, not all: each may hold the others again. */
static void pass_gate_on(struct node *node, struct node_chain *chain)
{
    struct list *link = list_pop_front(&chain->held);
    chain->gate = NULL;
    if (link != NULL) {
        chain->gate = LIST_ENTRY(link, struct node_request, link);
        list_push_back(&node->requests.released, link);
    }
}

void node_chain_note_proposed(struct node *node, struct node_request *request, raft_index index)
{
    note_deletions(node, request, index);
    struct node_chain *chain = request->chain;
    if (chain != NULL && may_be_refused(node, request)) {
        chain->gate = request;
    } else if (chain != NULL && chain->gate == request) {
        pass_gate_on(node, chain);
    }
}

void node_chain_note_forwarded(struct node_request *request)
{
    if (request->chain != NULL) {
        request->chain->gate = request;
    }
}

void node_chain_note_finished(struct node *node, struct node_request *request)
{
    struct node_chain *chain = request->chain;
    if (chain == NULL) {
        return;
    }
    bool has_failed = request->outcome != NODE_OK || request->result.outcome != COMMAND_OK;
    if (has_failed && !node_is_chain_broken(request)) {
        chain->is_broken = true;
        chain->broken_order = request->order;
    }
    if (chain->gate == request) {
        pass_gate_on(node, chain);
    }
}
