/* Decides when a leader raises its cluster's format unasked, and to which. */
#include "base/log.h"
#include "chat/cluster/finalize.h"
#include "driver/node_internal.h"

void node_first_command_init(struct node *node)
{
    node->first_command.has_started_empty =
        chat_applied(node->chat) == 0 && wal_last_index(node->wal) == 0;
}

void node_first_command_finish(struct node *node)
{
    buf_finish(&node->first_command.command);
}

static bool is_below_floor(const struct node *node)
{
    return chat_command_format(node->chat) < COMMAND_FORMAT_FLOOR;
}

bool node_awaits_first_command(const struct node *node, const struct node_request *request)
{
    return is_below_floor(node) && request != &node->first_command.request;
}

uint64_t node_first_command_due_ns(const struct node *node)
{
    const struct node_first_command *first = &node->first_command;
    if (!is_below_floor(node) || !node_leads(node) || node->drain.is_active ||
        first->command.size > 0) {
        return UINT64_MAX;
    }
    /* Until an entry of its own term is applied, the leader does not know its log's format. */
    const bool knows_format =
        wal_term(node->wal, node->applied_index) == wal_hard_state(node->wal)->term;
    return knows_format ? first->retry_ns : UINT64_MAX;
}

/* Only a process that has taken part in the bootstrap can tell a new cluster from an old one
 * without commands. Any other chooses the floor, which leaves the decision to the operator. */
static unsigned choose_format(const struct node *node)
{
    const bool is_new = node->first_command.has_started_empty && node->has_bootstrapped_empty &&
                        chat_command_format(node->chat) == 0;
    return is_new && node_find_lagging(node) == RAFT_NO_MEMBER ? COMMAND_FORMAT_VERSION
                                                               : COMMAND_FORMAT_FLOOR;
}

static void retry_later(struct node *node)
{
    buf_finish(&node->first_command.command);
    node->first_command.retry_ns = node->now_ns + node->options.heartbeat_interval_ns;
}

/* After a success the command is not due again. */
static void on_done(struct node_request *request)
{
    struct node *node = CONTAINER_OF(request, struct node, first_command.request);
    static const char text[] = "no write can succeed: a majority lacks the space for one log "
                               "entry that the upgrade needs; add disk space";
    uint64_t suppressed;
    if (request->outcome == NODE_DISK_FULL &&
        log_limit_passes(&node->first_command.failures, node->now_ns, text, &suppressed)) {
        log_error("node", text, LOG_STR("event", "format_not_raised"));
    }
    retry_later(node);
}

void node_push_first_command(struct node *node)
{
    if (node->now_ns < node_first_command_due_ns(node)) {
        return;
    }
    struct buf *command = &node->first_command.command;
    finalize_encode_command(choose_format(node), command);
    if (buf_failed(command)) {
        retry_later(node);
        return;
    }
    struct node_request *request = &node->first_command.request;
    *request = (struct node_request){.kind = NODE_REQUEST_COMMAND,
                                     .deadline_ns = UINT64_MAX,
                                     .raises_format = true,
                                     .command = command->data,
                                     .command_size = (uint32_t)command->size,
                                     .done = on_done};
    node_force_room(node, request->command_size);
    node_admit(node, request);
    request->order = 0;
    list_remove(&request->link);
    list_insert_after(&request->link, &node->requests.waiting);
}
