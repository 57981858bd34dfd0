/* Commands that were forwarded to a former leader, and those that wait behind them. */
#include "chat/command_type.h"
#include "driver/node_internal.h"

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

static bool is_held(const struct node *node, const struct node_request *request)
{
    return request->window != NULL && request->window->stranded.held_pass == node->stranded.pass;
}

/* Then it has had its turn. Repeating a redundant reaction, for example, could undo its removal. */
static bool precedes_stored(const struct node_request *request)
{
    const struct node_window *window = request->window;
    return window != NULL && window->stranded.has_stored &&
           (int64_t)(window->stranded.stored_id - request->forward_id) > 0;
}

static void mark_unsafe_owners(struct node *node)
{
    LIST_FOR_EACH (link, &node->requests.forwarded) {
        const struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        if (is_stranded(node, request) && request->window != NULL && !request->is_stored &&
            !precedes_stored(request) && !is_deduplicated_send(request)) {
            request->window->stranded.unsafe_pass = node->stranded.pass;
        }
    }
}

static bool is_overdue(const struct node *node)
{
    const uint64_t waited_ns = node->now_ns + NODE_ORDER_WAIT_NS - node->core.order_until_ns;
    return waited_ns >= NODE_STRANDED_WAIT_NS && waited_ns >= 2 * node->options.election_timeout_ns;
}

static bool may_recall(struct node *node, const struct node_request *request)
{
    const bool has_unsafe =
        request->window != NULL && request->window->stranded.unsafe_pass == node->stranded.pass;
    /* Only once an entry of the new term is applied is it known what the former leader stored. */
    return is_deduplicated_send(request) && !precedes_stored(request) &&
           (!has_unsafe || is_overdue(node)) &&
           wal_term(node->wal, node->applied_index) == node->leadership.term;
}

/* Returns false if the command stays stranded. */
static bool settle(struct node *node, struct node_request *request)
{
    if (node->now_ns < node->core.order_until_ns) {
        return false;
    }
    if (request->is_stored) {
        node_finish_stored(node, request);
    } else if (may_recall(node, request)) {
        request->is_unsure = true;
        list_remove(&request->link);
        node_insert_in_order(&node->requests.waiting, request); /* it keeps its deadline */
    } else if (is_overdue(node)) {
        node_finish_request(node, request, NODE_COMMIT_UNKNOWN);
    } else {
        return false;
    }
    return true;
}

static void release_held(struct node *node)
{
    struct list *link = node->requests.behind_stranded.next;
    while (link != &node->requests.behind_stranded) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        link = link->next;
        if (!is_held(node, request)) {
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
    node->stranded.pass++;
    mark_unsafe_owners(node);
    bool is_settled = true;
    struct list *link = node->requests.forwarded.prev;
    while (link != &node->requests.forwarded) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        link = link->prev;
        if (!is_stranded(node, request) || settle(node, request)) {
            continue;
        }
        is_settled = false;
        if (request->window != NULL && !precedes_stored(request)) {
            request->window->stranded.held_pass = node->stranded.pass;
        }
    }
    release_held(node);
    if (is_settled) {
        node->stranded.settled_term = node->leadership.term;
    }
}

bool node_hold_behind_stranded(struct node *node, struct node_request *request)
{
    if (node->stranded.settled_term == node->leadership.term || !is_held(node, request)) {
        return false;
    }
    list_remove(&request->link);
    list_push_back(&node->requests.behind_stranded, &request->link);
    return true;
}
