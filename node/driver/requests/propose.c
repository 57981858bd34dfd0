/* Proposes commands, and keeps the requests that wait for their entries. */
#include "base/check.h"
#include "chat/command_type.h"
#include "driver/node_internal.h"
#include "driver/requests/events.h"
#include "driver/requests/file_admission.h"
#include "driver/requests/leavers.h"

/* ---- proposing ---- */

static uint64_t cost_of(const struct node_request *request)
{
    return request->command_size + NODE_PENDING_ENTRY_BYTES;
}

static const struct command_type *type_of(const struct node_request *request)
{
    return command_type_of((struct bytes){request->command, request->command_size});
}

static uint64_t file_cost_of(const struct node_request *request)
{
    const struct command_type *type = type_of(request);
    return type != NULL && type->is_of_files ? cost_of(request) : 0;
}

/* Returns the cost of what this node has proposed in its term and not applied, whether a request
 * still waits for it or not. */
static uint64_t outstanding_cost(const struct node *node)
{
    bool is_over = node->proposals.term != wal_hard_state(node->wal)->term ||
                   node->applied_index >= node->proposals.index;
    return is_over ? 0 : node->proposals.cost - node->proposals.applied_cost;
}

/* Limits the cost in flight, so that it fits on disks that have just become full and in the
 * overlay. A larger command goes alone. */
static bool may_be_outstanding(const struct node *node, uint64_t cost)
{
    uint64_t outstanding = outstanding_cost(node);
    return outstanding == 0 || outstanding + cost <= NODE_PENDING_BYTES_MAX;
}

/* Inserts by index. Indexes may repeat in a later term while the outcome of older entries is
 * unknown. */
static void add_pending(struct node *node, struct node_request *request)
{
    struct list *position = node->requests.pending.prev;
    while (position != &node->requests.pending &&
           LIST_ENTRY(position, struct node_request, link)->index > request->index) {
        position = position->prev;
    }
    list_insert_after(&request->link, position);
}

/* Copies the result: its views do not outlive the next apply. Fails as request->result_text does.
 */
static void keep_result(struct node_request *request, const struct command_result *result)
{
    request->result = *result;
    struct bytes *views[] = {&request->result.channel_id, &request->result.name,
                             &request->result.items};
    struct buf *text = &request->result_text;
    buf_reset(text);
    for (size_t i = 0; i < sizeof(views) / sizeof(views[0]); i++) {
        buf_append(text, views[i]->data, views[i]->size);
    }
    size_t at = 0;
    for (size_t i = 0; i < sizeof(views) / sizeof(views[0]); i++) {
        views[i]->data = text->data == NULL ? NULL : text->data + at;
        at += views[i]->size;
    }
}

/* Stamps the command, and makes it entry `count` of the batch. */
static void make_entry(struct node *node, struct node_request *request, uint32_t count,
                       int64_t wall_ms)
{
    int rc = command_stamp(request->command, request->command_size, wall_ms);
    CHECK(rc == 0);
    node->entry_scratch[count] = (struct raft_entry){
        .type = RAFT_ENTRY_COMMAND,
        .data = request->command,
        .size = request->command_size,
    };
}

/* Takes as many commands from `waiting` as fit in one batch, in order. */
static uint32_t fill_batch(struct node *node, raft_index first, int64_t wall_ms, struct list *batch)
{
    uint32_t count = 0;
    uint64_t bytes = 0;
    uint64_t cost = outstanding_cost(node);
    uint64_t file_cost =
        cost == 0 ? 0 : node->proposals.file_cost - node->proposals.applied_file_cost;
    while (!list_is_empty(&node->requests.waiting) && count < RAFT_APPEND_ENTRIES_MAX) {
        struct node_request *request =
            LIST_ENTRY(node->requests.waiting.next, struct node_request, link);
        if (node_awaits_first_command(node, request)) {
            break;
        }
        if (node_hold_behind_stranded(node, request)) {
            continue;
        }
        if (node_is_credential_in_doubt(node, request)) {
            node_finish_request(node, request, NODE_NO_QUORUM);
            continue;
        }
        if (request->event.size > 0 && !node_add_event(node, request)) {
            node_finish_request(node, request, NODE_OVERLOADED);
            continue;
        }
        node_mind_leavers(node, request);
        if (node_stop_in_chain(node, request)) {
            continue;
        }
        if (node_is_too_new(node, request)) {
            node_finish_request(node, request, NODE_FORMAT_TOO_NEW);
            continue;
        }
        if (node_is_forward_too_heavy(node, request)) {
            node_finish_request(node, request, NODE_OVERLOADED);
            continue;
        }
        uint64_t own_file_cost = file_cost_of(request);
        enum node_outcome outcome = own_file_cost == 0
                                        ? NODE_OK
                                        : node_admit_file(node, request, file_cost + own_file_cost);
        if (outcome != NODE_OK) {
            node_finish_request(node, request, outcome);
            continue;
        }
        enum node_space_verdict verdict = node_judge_space(node, request, cost);
        if (verdict == NODE_SPACE_REFUSE) {
            node_finish_request(node, request, NODE_DISK_FULL);
            continue;
        }
        if (verdict == NODE_SPACE_WAIT) {
            break;
        }
        const struct command_type *type = type_of(request);
        if (type != NULL && type->creates != COMMAND_CREATES_NOTHING) {
            node_complete_creation(node, request, wall_ms);
        }
        bytes += request->command_size;
        cost += cost_of(request);
        file_cost += own_file_cost;
        if (count > 0 && (bytes > NODE_PROPOSE_BYTES_MAX || cost > NODE_PENDING_BYTES_MAX)) {
            break;
        }
        make_entry(node, request, count, wall_ms);
        node_chain_note_proposed(node, request, first + count++);
        list_remove(&request->link);
        list_push_back(batch, &request->link);
        node_admit_released(node);
    }
    return count;
}

static void propose_batch(struct node *node, int64_t wall_ms)
{
    struct list batch;
    list_init(&batch);
    raft_index first = wal_last_index(node->wal) + 1;
    struct raft_event event = {.kind = RAFT_EVENT_PROPOSE};
    event.propose.entries = node->entry_scratch;
    event.propose.count = fill_batch(node, first, wall_ms, &batch);
    if (event.propose.count == 0) {
        return; /* all that waited was refused or held */
    }
    int rc = node_step(node, &event);
    CHECK(rc == 0);
    raft_term term = wal_term(node->wal, first);
    if (outstanding_cost(node) == 0) {
        node->proposals.applied_cost = node->proposals.cost;
        node->proposals.applied_file_cost = node->proposals.file_cost;
    }
    node->proposals.term = term;
    struct list *link;
    while ((link = list_pop_front(&batch)) != NULL) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        request->index = first++;
        request->term = term;
        node->proposals.index = request->index;
        node->proposals.cost += cost_of(request);
        request->proposed_cost = node->proposals.cost;
        node->proposals.file_cost += file_cost_of(request);
        request->proposed_file_cost = node->proposals.file_cost;
        /* A follower keeps the deadline itself, and wants to know the cost even after it. */
        bool is_cost_awaited = request->window == NULL && request->usage_bytes != 0;
        request->expires_ns = request->deadline_ns + (is_cost_awaited ? NODE_LATE_COST_NS : 0);
        node_note_expiry(node, request->expires_ns);
        add_pending(node, request);
    }
}

static bool awaits_flush(const struct node *node)
{
    return chat_is_full(node->chat) && !atomic_load(&node->inbox.is_store_full);
}

static void propose(struct node *node)
{
    if (awaits_flush(node)) {
        if (node->leadership.is_stalled) {
            node_finish_requests(node, &node->requests.waiting, NODE_OVERLOADED);
        }
        return;
    }
    if (node_hasten_spare(node)) {
        return;
    }
    const struct node_request *first =
        LIST_ENTRY(node->requests.waiting.next, struct node_request, link);
    node_begin_admitting(node, node_has_room_for_batch(node, first->command_size) &&
                                   node_has_majority_room(node));
    /* The check of the room may change it. */
    bool may_propose = raft_can_propose(node->raft) == RAFT_PROPOSE_NOW;
    /* While it refuses, it admits a command only if none is outstanding. */
    bool may_go = node->space.is_refusing || may_be_outstanding(node, cost_of(first));
    int64_t wall_ms;
    if (may_propose && may_go && node_log_time(node, &wall_ms)) {
        propose_batch(node, wall_ms);
    }
}

/* Terms never decrease along a log: an entry of an earlier term at or behind a committed one of
 * `term` was overwritten, or will be. It was certainly not applied. */
static void readmit_overwritten(struct node *node, raft_term term)
{
    struct list *link = node->requests.pending.prev;
    while (link != &node->requests.pending) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        link = link->prev;
        if (request->term < term) {
            list_remove(&request->link);
            node_admit_command(node, request);
        }
    }
}

void node_entry_applied(struct node *node, raft_index index, raft_term term,
                        const struct command_result *result)
{
    node_window_charge_late(node, false, index, &result->cost);
    if (!list_is_empty(&node->requests.pending) &&
        LIST_ENTRY(node->requests.pending.prev, struct node_request, link)->term < term) {
        readmit_overwritten(node, term);
    }
    while (!list_is_empty(&node->requests.pending)) {
        struct node_request *request =
            LIST_ENTRY(node->requests.pending.next, struct node_request, link);
        if (request->index > index) {
            return;
        }
        if (request->term != term) {
            /* An entry of an even earlier term has its place: the command was certainly not
             * applied. */
            list_remove(&request->link);
            node_admit_command(node, request);
            continue;
        }
        if (request->proposed_cost > node->proposals.applied_cost) {
            node->proposals.applied_cost = request->proposed_cost;
            node->proposals.applied_file_cost = request->proposed_file_cost;
        }
        node_prefetch_request(&node->requests.pending, request->link.next);
        keep_result(request, result);
        node_finish_request(node, request,
                            buf_failed(&request->result_text) ? NODE_COMMIT_UNKNOWN : NODE_OK);
    }
}

void node_drop_pending(struct node *node, raft_index index, raft_term term)
{
    node_note_missed_entries(node);
    while (!list_is_empty(&node->requests.pending)) {
        struct node_request *request =
            LIST_ENTRY(node->requests.pending.next, struct node_request, link);
        if (request->index > index) {
            break;
        }
        node_finish_request(node, request, NODE_COMMIT_UNKNOWN);
    }
    readmit_overwritten(node, term);
}

/* ---- every turn ---- */

/* Earlier commands may have to be sent again while their fate is not known. The fate of an earlier
 * proposal is known once an entry of the current term is applied. The fate of a forwarded command
 * is known when the earlier leader answers or its stream is lost; see also
 * stranded.h. */
static uint64_t held_until_ns(const struct node *node)
{
    if (!list_is_empty(&node->requests.pending)) {
        const struct node_request *first =
            LIST_ENTRY(node->requests.pending.next, struct node_request, link);
        if (first->term < wal_hard_state(node->wal)->term) {
            return UINT64_MAX;
        }
    }
    if (!list_is_empty(&node->requests.forwarded)) {
        const struct node_request *first =
            LIST_ENTRY(node->requests.forwarded.next, struct node_request, link);
        if (first->forward_peer != node->leadership.leader) {
            return node->core.order_until_ns;
        }
    }
    return 0;
}

uint64_t node_push_ns(const struct node *node)
{
    if (!list_is_empty(&node->requests.released)) {
        return 0;
    }
    if (list_is_empty(&node->requests.waiting)) {
        return UINT64_MAX;
    }
    uint64_t held_ns = held_until_ns(node);
    const struct node_request *first =
        LIST_ENTRY(node->requests.waiting.next, struct node_request, link);
    if (raft_can_propose(node->raft) == RAFT_PROPOSE_NOW) {
        if (awaits_flush(node) || node_awaits_first_command(node, first)) {
            return node->now_ns + NODE_RETRY_NS;
        }
        if (node->space.is_holding) {
            return node->now_ns + NODE_SPACE_RETRY_NS;
        }
        int64_t wall_ms;
        bool may_go = !node->log_room.is_awaited && may_be_outstanding(node, cost_of(first)) &&
                      node_log_time(node, &wall_ms);
        return may_go ? held_ns : UINT64_MAX;
    }
    if (node_is_name_due(node)) {
        return node->leadership.name_until_ns;
    }
    if (node->leadership.leader == RAFT_NO_MEMBER || node->leadership.leader == node->self ||
        !node->forwarding.streams[node->leadership.leader].is_up) {
        return UINT64_MAX; /* no leader to forward to, or one that could not answer */
    }
    if (node_awaits_leader_clock(node, first)) {
        return UINT64_MAX;
    }
    return held_ns > node->core.forward_retry_ns ? held_ns : node->core.forward_retry_ns;
}

static void refuse_waiting(struct node *node)
{
    struct list *link = node->requests.waiting.next;
    while (link != &node->requests.waiting) {
        struct node_request *request = LIST_ENTRY(link, struct node_request, link);
        link = link->next;
        if (!request->may_forward) {
            node_finish_request(node, request, NODE_NOT_LEADER);
        }
    }
}

static void push_commands(struct node *node)
{
    enum raft_propose_answer answer = raft_can_propose(node->raft);
    if (answer == RAFT_PROPOSE_NOW) {
        if (node->now_ns >= held_until_ns(node)) {
            propose(node);
        }
        return;
    }
    bool is_due = node->now_ns >= node_push_ns(node);
    if (answer == RAFT_PROPOSE_NOT_LEADER && is_due) {
        node_forward_waiting(node);
    } else if (answer == RAFT_PROPOSE_NOT_LEADER && !node_is_name_due(node)) {
        refuse_waiting(node);
    }
}

void node_push_requests(struct node *node)
{
    node_take_ready_reads(node);
    node_check_windows(node);
    node_admit_released(node);
    node_push_first_command(node);
    if (!list_is_empty(&node->requests.waiting)) {
        push_commands(node);
    }
    if (!list_is_empty(&node->reads.waiting) && node->leadership.leader != RAFT_NO_MEMBER &&
        node->now_ns >= node->core.read_retry_ns) {
        node_ask_read_index(node);
    }
}
