/* Commands that were forwarded to a former leader, and those that wait behind them. */
#include "driver/node_internal.h"

static bool is_stranded(const struct node *node, const struct node_request *request)
{
    return request->forward_peer != node->leadership.leader;
}

static uint32_t bit_of(unsigned message_kind)
{
    return UINT32_C(1) << message_kind % 32;
}

/* Returns a bit for the kind of each of its messages; 0 if it is no send. */
static uint32_t kinds_of(const struct node_request *request)
{
    struct command command;
    if (command_decode((struct bytes){request->command, request->command_size}, &command) != 0) {
        return 0;
    }
    if (command.kind != COMMAND_SEND_MESSAGES) {
        return command.kind == COMMAND_SEND_MESSAGE ? bit_of(command.message_kind) : 0;
    }
    uint32_t kinds = 0;
    struct command_messages messages = command_messages_of(&command);
    for (struct command message; command_messages_next(&messages, &message);) {
        kinds |= bit_of(message.message_kind);
    }
    return kinds;
}

static void note_deletion(const struct node_request *request, uint32_t kinds)
{
    struct node_window *window = request->window;
    if (window != NULL && (kinds & bit_of(MESSAGE_DELETE)) != 0 &&
        request->order >= window->stranded.after_deletion) {
        window->stranded.after_deletion = request->order + 1;
    }
}

bool node_may_repeat_lost(const struct node_request *request)
{
    const uint32_t kinds = kinds_of(request);
    note_deletion(request, kinds);
    const bool may_undo = (kinds & bit_of(MESSAGE_REACTION)) != 0 && request->window != NULL &&
                          request->order < request->window->stranded.after_deletion;
    return request->may_repeat && (request->is_stored || !may_undo);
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
            const uint32_t kinds = kinds_of(request);
            note_deletion(request, kinds);
            request->may_recall = request->may_repeat && kinds == bit_of(MESSAGE_PLAIN);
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

/* A send that may have been refused, and was followed by another command of its owner. */
static bool may_be_overtaken(const struct node_request *request)
{
    return request->is_unsure && !request->has_succeeded && request->window != NULL &&
           request->order < request->window->stranded.last_watched &&
           (command_is_of_kind(request->command, request->command_size, COMMAND_SEND_MESSAGE) ||
            command_is_of_kind(request->command, request->command_size, COMMAND_SEND_MESSAGES));
}

/* True while this node has yet to apply what became of the earlier attempts. */
static bool awaits_entries(const struct node *node, const struct node_request *request)
{
    return may_be_overtaken(request) &&
           (wal_term(node->wal, node->applied_index) < node->leadership.term ||
            (request->forward_peer == node->leadership.leader &&
             node->now_ns < node->stranded.caught_up_ns));
}

static void release_held(struct node *node)
{
    struct list *link = node->requests.behind_stranded.next;
    while (link != &node->requests.behind_stranded) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        link = link->next;
        if (awaits_entries(node, request)) {
            request->window->stranded.held_pass = node->stranded.pass;
        } else if (!is_held(node, request)) {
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
    if (is_settled && list_is_empty(&node->requests.behind_stranded)) {
        node->stranded.settled_term = node->leadership.term;
    }
}

uint64_t node_stranded_due_ns(const struct node *node)
{
    const bool is_awaited = !list_is_empty(&node->requests.behind_stranded) &&
                            node->now_ns < node->stranded.caught_up_ns;
    return is_awaited ? node->stranded.caught_up_ns : UINT64_MAX;
}

bool node_hold_behind_stranded(struct node *node, struct node_request *request)
{
    if (awaits_entries(node, request)) {
        request->window->stranded.held_pass = node->stranded.pass;
        node->stranded.settled_term = 0;
    } else if (may_be_overtaken(request) &&
               (request->order < request->window->stranded.last_stored ||
                request->has_missed_entries)) {
        node_finish_request(node, request, NODE_COMMIT_UNKNOWN);
        return true;
    }
    if (node->stranded.settled_term == node->leadership.term || !is_held(node, request)) {
        return false;
    }
    list_remove(&request->link);
    list_push_back(&node->requests.behind_stranded, &request->link);
    return true;
}
