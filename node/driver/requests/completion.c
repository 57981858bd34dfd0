/* Completes requests: outcomes, and calls of done(). */
#include "base/check.h"
#include "base/mailbox.h"
#include "driver/node_internal.h"

void node_requests_init(struct node *node)
{
    struct node_requests *requests = &node->requests;
    struct list *lists[] = {&requests->waiting,  &requests->pending,   &requests->forwarded,
                            &requests->answered, &requests->transfers, &requests->changes,
                            &requests->released, &requests->finished,  &requests->behind_stranded};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        list_init(lists[i]);
    }
    requests->expire_at_ns = UINT64_MAX;
    node_windows_init(node);
}

void node_requests_finish(struct node *node)
{
    CHECK(list_is_empty(&node->requests.pending));
    CHECK(list_is_empty(&node->requests.waiting));
    CHECK(list_is_empty(&node->requests.released));
    CHECK(list_is_empty(&node->requests.behind_stranded));
    node_windows_finish(node);
}

void node_begin_completions(struct node *node)
{
    node->requests.completions = 0;
    node->requests.completing_ns = 0;
}

/* True if the failure is the result of a full disk. */
static bool is_due_to_disk(const struct node *node, enum node_outcome outcome)
{
    if (outcome == NODE_STANDS_STILL) {
        return !node->snapshots.receiving.is_active &&
               (node->space.is_full || node->log_room.is_full);
    }
    return outcome == NODE_NO_QUORUM && node->space.is_blocked;
}

/* A sender who has lost access, or its membership, is told that nothing was written. But the
 * attempt before may have come in time. */
static bool may_have_passed_guard(const struct node_request *request, enum node_outcome outcome)
{
    if (!request->is_unsure || outcome != NODE_OK) {
        return false;
    }
    enum command_outcome refusal = request->result.outcome;
    const struct bytes command = {request->command, request->command_size};
    return refusal == COMMAND_ACCOUNT_CHANGED ||
           (command_format(command) >= COMMAND_PRIVATE_FORMAT &&
            (refusal == COMMAND_CHANNEL_NOT_FOUND || refusal == COMMAND_FORBIDDEN));
}

/* A repetition was refused, and this node cannot rule out that the first attempt succeeded. */
static bool is_refusal_unconfirmed(const struct node *node, const struct node_request *request,
                                   enum node_outcome outcome)
{
    return request->is_unsure && outcome == NODE_OK && request->result.outcome != COMMAND_OK &&
           (request->index > node->applied_index || request->has_missed_entries ||
            request->has_succeeded);
}

void node_finish_request(struct node *node, struct node_request *request, enum node_outcome outcome)
{
    if (may_have_passed_guard(request, outcome) || is_refusal_unconfirmed(node, request, outcome)) {
        outcome = NODE_COMMIT_UNKNOWN;
    }
    if (request->kind == NODE_REQUEST_READ && outcome == NODE_OK &&
        node_is_credential_in_doubt(node, request)) {
        outcome = NODE_NO_QUORUM;
    }
    request->is_time_in_doubt =
        outcome == NODE_NO_QUORUM && node_is_credential_in_doubt(node, request);
    outcome = is_due_to_disk(node, outcome) ? NODE_DISK_FULL : outcome;
    /* An outcome that says "nothing was proposed" is true only for the last attempt. */
    bool is_unknown = request->is_unsure && outcome != NODE_OK && outcome != NODE_DEADLINE;
    request->outcome = is_unknown ? NODE_COMMIT_UNKNOWN : outcome;
    request->leader = node->leadership.leader;
    node_chain_note_finished(node, request);
    node_window_leave(node, request);
    node_unwatch_forward(node, request);
    if (request->kind == NODE_REQUEST_COMMAND) {
        node->counters.proposals_pending--;
        node->counters.proposals_failed += outcome != NODE_OK;
    }
    node->counters.reads_total += request->kind == NODE_REQUEST_READ && outcome == NODE_OK;
    list_remove(&request->link);
    list_push_back(&node->requests.finished, &request->link);
}

static void complete(struct node *node, struct node_request *request, uint64_t now_ns)
{
    if (request->kind == NODE_REQUEST_COMMAND && request->outcome == NODE_OK) {
        /* now_ns of a turn may be ahead of the clock. */
        bool is_behind = now_ns > request->submitted_ns;
        latency_record(&node->counters.proposal_latency,
                       is_behind ? now_ns - request->submitted_ns : 0);
    }
    /* done() may free the request, so its buffer is taken out first. */
    struct buf text = request->result_text;
    struct buf stored = request->stored_result;
    request->result_text = (struct buf){0};
    request->stored_result = (struct buf){0};
    struct buf command = request->own_command;
    request->own_command = (struct buf){0};
    node_give_room(node, request->command_size);
    request->done(request);
    buf_finish(&text);
    buf_finish(&stored);
    buf_finish(&command);
}

void node_complete_all(struct node *node)
{
    uint64_t now_ns = clock_monotonic_ns(node->options.clock);
    struct list *link;
    while ((link = list_pop_front(&node->requests.finished)) != NULL) {
        complete(node, LIST_ENTRY(link, struct node_request, link), now_ns);
    }
}

void node_complete(struct node *node)
{
    const uint64_t budget_ns = node->options.heartbeat_interval_ns / 4;
    uint64_t now_ns =
        list_is_empty(&node->requests.finished) ? 0 : clock_monotonic_ns(node->options.clock);
    mailbox_begin_burst(); /* who answers the calls takes many at a time */
    while (!list_is_empty(&node->requests.finished) &&
           node->requests.completions < NODE_COMPLETE_TURN_MAX &&
           node->requests.completing_ns <= budget_ns) {
        complete(node,
                 LIST_ENTRY(list_pop_front(&node->requests.finished), struct node_request, link),
                 now_ns);
        if (++node->requests.completions % NODE_COMPLETE_CHECK == 0) {
            uint64_t end_ns = clock_monotonic_ns(node->options.clock);
            node->requests.completing_ns += end_ns - now_ns;
            now_ns = end_ns;
        }
    }
    mailbox_end_burst();
}

void node_finish_requests(struct node *node, struct list *requests, enum node_outcome outcome)
{
    while (!list_is_empty(requests)) {
        node_finish_request(node, LIST_ENTRY(requests->next, struct node_request, link), outcome);
    }
}

void node_note_expiry(struct node *node, uint64_t expires_ns)
{
    if (expires_ns < node->requests.expire_at_ns) {
        node->requests.expire_at_ns = expires_ns;
    }
}

void node_reset_expiry(struct node *node)
{
    node->requests.expire_at_ns = UINT64_MAX;
}

uint64_t node_take_order(struct node *node)
{
    return node->requests.next_order++;
}
