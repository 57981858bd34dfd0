/* Commands that were forwarded to a former leader, and those that wait behind them. */
#include "chat/command_type.h"
#include "driver/node_internal.h"

#include <string.h>

static struct stranded_owner *owner_of(struct node *node, const struct node_request *request)
{
    return &node->stranded.owners[request->charge.owner % NODE_STRANDED_BUCKETS];
}

static bool is_stranded(const struct node *node, const struct node_request *request)
{
    return request->forward_peer != node->leadership.leader;
}

/* Other commands that may be repeated would take effect again. */
static bool is_deduplicated_send(const struct node_request *request)
{
    const struct command_type *type =
        command_type_of((struct bytes){request->command, request->command_size});
    return request->may_repeat && type != NULL &&
           (type->number == COMMAND_SEND_MESSAGE || type->number == COMMAND_SEND_MESSAGES);
}

static void classify_owners(struct node *node)
{
    memset(node->stranded.owners, 0, sizeof(node->stranded.owners));
    LIST_FOR_EACH (link, &node->requests.forwarded) {
        const struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        if (is_stranded(node, request) && !is_deduplicated_send(request)) {
            owner_of(node, request)->has_other_than_sends = true;
        }
    }
}

/* Once an entry of the new term is applied, is_stored is final. */
static bool are_sends_due(const struct node *node)
{
    return node->now_ns >= node->core.order_until_ns &&
           wal_term(node->wal, node->applied_index) == node->leadership.term;
}

static bool are_all_due(const struct node *node)
{
    const uint64_t waited_ns = node->now_ns + NODE_ORDER_WAIT_NS - node->core.order_until_ns;
    return waited_ns >= NODE_STRANDED_WAIT_NS && waited_ns >= node->options.election_timeout_ns;
}

/* Returns false if the command stays stranded. Called for the latest command first. */
static bool recall(struct node *node, struct node_request *request)
{
    struct stranded_owner *owner = owner_of(node, request);
    const bool is_last_chance = are_all_due(node);
    if (!is_last_chance && (owner->has_other_than_sends || !are_sends_due(node))) {
        return false;
    }
    if (request->is_stored) {
        owner->has_later_stored = true;
        node_finish_stored(node, request);
        return true;
    }
    /* It has had its turn. Repeating a redundant reaction, for example, could undo its removal. */
    request->may_repeat = request->may_repeat && !owner->has_later_stored;
    if (request->may_repeat) {
        request->is_unsure = true;
        list_remove(&request->link);
        node_insert_in_order(&node->requests.waiting, request); /* it keeps its deadline */
        return true;
    }
    if (is_last_chance) {
        node_finish_request(node, request, NODE_COMMIT_UNKNOWN);
    }
    return is_last_chance;
}

static void release_held(struct node *node)
{
    struct list *link = node->requests.behind_stranded.prev;
    while (link != &node->requests.behind_stranded) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        link = link->prev;
        if (!owner_of(node, request)->is_held) {
            list_remove(&request->link);
            node_insert_in_order(&node->requests.waiting, request);
        }
    }
}

void node_settle_stranded(struct node *node)
{
    if (node->stranded.settled_term == node->leadership.term ||
        node->leadership.leader == RAFT_NO_MEMBER) {
        return;
    }
    classify_owners(node);
    bool is_settled = true;
    struct list *link = node->requests.forwarded.prev;
    while (link != &node->requests.forwarded) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        link = link->prev;
        if (is_stranded(node, request) && !recall(node, request)) {
            owner_of(node, request)->is_held = true;
            is_settled = false;
        }
    }
    release_held(node);
    if (is_settled) {
        node->stranded.settled_term = node->leadership.term;
    }
}

bool node_hold_behind_stranded(struct node *node, struct node_request *request)
{
    if (node->stranded.settled_term == node->leadership.term || !owner_of(node, request)->is_held) {
        return false;
    }
    list_remove(&request->link);
    list_push_back(&node->requests.behind_stranded, &request->link);
    return true;
}
