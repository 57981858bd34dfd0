/* Makes a node write its log as an old release did: without a first command, and with no command
 * or option above that release's format. The linker puts these functions between the driver's
 * files; CMakeLists.txt lists them. */
#include "driver/node_internal.h"
#include "driver/requests/events.h"
#include "driver/requests/leavers.h"
#include "node_sim.h"

#define WRAP(name)                                         \
    __typeof__(name) real_##name __asm__("__real_" #name); \
    __typeof__(name) wrap_##name __asm__("__wrap_" #name)

WRAP(node_first_command_due_ns);
WRAP(node_push_first_command);
WRAP(node_awaits_first_command);
WRAP(node_is_too_new);
WRAP(node_add_event);
WRAP(node_mind_leavers);

static struct sim_node *of(const struct node *node)
{
    return node->options.job_context;
}

static bool is_old(const struct node *node)
{
    return of(node)->release.is_old;
}

static bool lacks_format(const struct node *node, unsigned format)
{
    return is_old(node) && of(node)->release.max_format < format;
}

uint64_t wrap_node_first_command_due_ns(const struct node *node)
{
    return is_old(node) ? UINT64_MAX : real_node_first_command_due_ns(node);
}

void wrap_node_push_first_command(struct node *node)
{
    if (!is_old(node)) {
        real_node_push_first_command(node);
    }
}

/* Only a leader asks this, before it proposes the command. */
bool wrap_node_awaits_first_command(const struct node *node, const struct node_request *request)
{
    if (!is_old(node)) {
        return real_node_awaits_first_command(node, request);
    }
    struct sim *sim = of(node)->sim;
    const raft_term term = wal_hard_state(node->wal)->term;
    sim->old_release_term = term > sim->old_release_term ? term : sim->old_release_term;
    return false;
}

bool wrap_node_is_too_new(const struct node *node, struct node_request *request)
{
    const struct bytes command = {request->command, request->command_size};
    if (request->kind == NODE_REQUEST_COMMAND && lacks_format(node, command_format(command))) {
        request->lagging = node->self;
        return true;
    }
    return real_node_is_too_new(node, request);
}

bool wrap_node_add_event(struct node *node, struct node_request *request)
{
    return lacks_format(node, COMMAND_TEAM_FORMAT) || real_node_add_event(node, request);
}

void wrap_node_mind_leavers(struct node *node, struct node_request *request)
{
    if (!lacks_format(node, COMMAND_ATTENTION_FORMAT)) {
        real_node_mind_leavers(node, request);
    }
}
