/* Commands that were forwarded to a former leader, and those that wait behind them. */
#include "driver/node_internal.h"

static bool is_stranded(const struct node *node, const struct node_request *request)
{
    return request->forward_peer != node->leadership.leader;
}

/* A redundant reaction leaves no id behind, so its repetition could undo a later removal. */
static bool has_only_messages(const struct node_request *request)
{
    struct command command;
    if (command_decode((struct bytes){request->command, request->command_size}, &command) != 0) {
        return false;
    }
    if (command.kind != COMMAND_SEND_MESSAGES) {
        return command.kind == COMMAND_SEND_MESSAGE && command.message_kind == MESSAGE_PLAIN;
    }
    struct command_messages messages = command_messages_of(&command);
    for (struct command message; command_messages_next(&messages, &message);) {
        if (message.message_kind != MESSAGE_PLAIN) {
            return false;
        }
    }
    return true;
}

static bool is_held(const struct node *node, const struct node_request *request)
{
    return request->window != NULL && request->window->stranded.held_pass == node->stranded.pass;
}

static void classify(struct node *node)
{
    const bool is_new_term = node->stranded.classified_term != node->leadership.term;
    node->stranded.classified_term = node->leadership.term;
    LIST_FOR_EACH (link, &node->requests.forwarded) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        if (!is_stranded(node, request)) {
            continue;
        }
        if (is_new_term) {
            request->may_recall = request->may_repeat && has_only_messages(request);
        }
        if (request->window != NULL && !request->is_stored && !request->may_recall) {
            request->window->stranded.unsafe_pass = node->stranded.pass;
        }
    }
}

static bool is_overdue(const struct node *node)
{
    const uint64_t waited_ns = node->now_ns + NODE_ORDER_WAIT_NS - node->core.order_until_ns;
    return waited_ns >= NODE_STRANDED_WAIT_NS && waited_ns >= 2 * node->options.election_timeout_ns;
}

static bool has_unsafe_owner(const struct node *node, const struct node_request *request)
{
    return request->window != NULL && request->window->stranded.unsafe_pass == node->stranded.pass;
}

/* Returns false if the command stays stranded. */
static bool settle(struct node *node, struct node_request *request)
{
    if (node->now_ns < node->core.order_until_ns) {
        return false;
    }
    if (request->is_stored) {
        node_finish_stored(node, request);
    } else if (request->may_recall && (!has_unsafe_owner(node, request) || is_overdue(node))) {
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
    classify(node);
    bool is_settled = true;
    struct list *link = node->requests.forwarded.prev;
    while (link != &node->requests.forwarded) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        link = link->prev;
        if (!is_stranded(node, request) || settle(node, request)) {
            continue;
        }
        is_settled = false;
        if (request->window != NULL) {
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
