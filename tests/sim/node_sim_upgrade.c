/* The operator who upgrades the nodes and finalizes the upgrade, and the checks of command formats.
 * The operator asks whoever believes to lead, also too early.
 *
 * All nodes run today's code: one of the previous release differs only in what it announces. The
 * compat stage tests what the releases have really written. */
#include "base/check.h"
#include "chat/admin_events/admin_event.h"
#include "chat/cluster/finalize.h"
#include "driver/node_internal.h"
#include "node_sim.h"

#include <stdlib.h>

#define OLD_FORMAT_MIN 5        /* with less, most clients could do nothing */
#define PAUSE_NS_MAX (150 * MS) /* between two steps of the operator */

struct sim_upgrade {
    struct sim_release installed[SIM_NODES_MAX]; /* what each node runs from its next start on */
    bool has_announced_newest[SIM_NODES_MAX];
    unsigned format;       /* the newest among the committed commands */
    unsigned first_format; /* that of the first committed command */
    bool is_postponed;     /* nobody finalizes until the last checks of the run */
    bool is_asking;
    bool is_confirmed; /* the last request has succeeded */
    struct node_request request;
    struct buf command;
    struct buf event;
};

static bool is_newest(const struct sim_release *release)
{
    return release->max_format == 0;
}

/* ---- installing ---- */

/* The previous release, or this one with cluster.max_format. */
static struct sim_release draw_release_at_floor(struct sim *sim)
{
    return (struct sim_release){.max_format = COMMAND_FORMAT_FLOOR,
                                .reads_newest = sim_one_in(sim, 2)};
}

static void install_first(struct sim *sim, struct sim_release installed[SIM_NODES_MAX])
{
    const struct sim_levels *levels = &sim->levels;
    if (levels->origin == ORIGIN_FLOOR) {
        const int certain = (int)sim_below(sim, (uint64_t)levels->founder_count);
        for (int i = 0; i < levels->node_count; i++) {
            if (i == certain || sim_one_in(sim, 2)) {
                installed[i] = draw_release_at_floor(sim);
            }
        }
    } else if (levels->origin == ORIGIN_OLD_LOG) {
        const unsigned format =
            sim_one_in(sim, 2)
                ? COMMAND_FORMAT_FLOOR - 1
                : COMMAND_FORMAT_FLOOR -
                      (unsigned)sim_below(sim, COMMAND_FORMAT_FLOOR - OLD_FORMAT_MIN + 1);
        for (int i = 0; i < levels->node_count; i++) {
            installed[i] = (struct sim_release){.max_format = format, .is_old = true};
        }
    }
}

/* An old release does not run beside this one, so all nodes stop. */
static void replace_old_release(struct sim *sim)
{
    sim_trace(sim, "all nodes are upgraded from format %u", sim->upgrade->installed[0].max_format);
    for (int i = 0; i < sim->levels.node_count; i++) {
        sim->upgrade->installed[i] = (struct sim_release){0};
    }
    sim_faults_black_out(sim);
}

static void upgrade_node(struct sim_node *node)
{
    node->sim->upgrade->installed[node->id] = (struct sim_release){0};
    if (node->is_up && !node->is_stopping && !is_newest(&node->release)) {
        sim_trace(node->sim, "%s restarts with the newest format", node->name);
        sim_node_stop(node);
    }
}

static bool are_all_upgraded(const struct sim *sim)
{
    for (int i = 0; i < sim->levels.node_count; i++) {
        const struct sim_node *node = &sim->nodes[i];
        if (!is_newest(node->is_up ? &node->release : &sim->upgrade->installed[i])) {
            return false;
        }
    }
    return true;
}

struct sim_release sim_upgrade_installed(const struct sim_node *node)
{
    return node->sim->upgrade->installed[node->id];
}

/* ---- finalizing ---- */

static void on_done(struct node_request *request)
{
    struct sim_upgrade *upgrade = CONTAINER_OF(request, struct sim_upgrade, request);
    upgrade->is_asking = false;
    upgrade->is_confirmed = request->outcome == NODE_OK && request->result.outcome == COMMAND_OK;
}

/* As FinalizeUpgrade does. In the log, the event tells this command from a leader's own. */
static void finalize(struct sim_node *node)
{
    struct sim_upgrade *upgrade = node->sim->upgrade;
    if (upgrade->is_asking || !node->is_up) {
        return;
    }
    upgrade->request = (struct node_request){.kind = NODE_REQUEST_COMMAND,
                                             .deadline_ns = UINT64_MAX,
                                             .raises_format = true,
                                             .command = upgrade->command.data,
                                             .command_size = (uint32_t)upgrade->command.size,
                                             .event = buf_bytes(&upgrade->event),
                                             .done = on_done};
    sim_trace(node->sim, "%s is asked to finalize", node->name);
    upgrade->is_asking = node_submit(node->node, &upgrade->request) == 0;
    sim_node_wake(node);
}

static void ask_leaders(struct sim *sim)
{
    const uint64_t first = sim_below(sim, (uint64_t)sim->levels.node_count);
    for (uint64_t i = 0; i < (uint64_t)sim->levels.node_count; i++) {
        struct sim_node *node = &sim->nodes[(first + i) % (uint64_t)sim->levels.node_count];
        if (node->is_up && node_leads(node->node)) {
            finalize(node);
        }
    }
}

/* ---- the operator ---- */

static void run_operator(struct sim *sim, struct sim_event *event)
{
    struct sim_upgrade *upgrade = sim->upgrade;
    if (upgrade->installed[0].is_old) {
        if (upgrade->format != 0 || sim->is_healing) {
            replace_old_release(sim);
        }
    } else if (upgrade->format >= COMMAND_FORMAT_FLOOR) {
        for (int i = 0; i < sim->levels.node_count; i++) {
            if (sim_one_in(sim, 2)) {
                upgrade_node(&sim->nodes[i]);
            }
        }
        if (upgrade->format < COMMAND_FORMAT_VERSION && !upgrade->is_postponed) {
            ask_leaders(sim);
        }
    }
    sim_requeue(sim, event, 1 * MS + sim_below(sim, PAUSE_NS_MAX));
    event->is_kept = true;
}

void sim_upgrade_create(struct sim *sim)
{
    struct sim_upgrade *upgrade = calloc(1, sizeof(*upgrade));
    CHECK(upgrade != NULL);
    sim->upgrade = upgrade;
    finalize_encode_command(COMMAND_FORMAT_VERSION, &upgrade->command);
    admin_event_encode(
        &(struct admin_event){.method = bytes_of_text("FinalizeUpgrade"), .list = EVENTS_OF_ADMINS},
        &upgrade->event);
    CHECK(!buf_failed(&upgrade->command));
    CHECK(!buf_failed(&upgrade->event));
    install_first(sim, upgrade->installed);
    upgrade->is_postponed = sim_one_in(sim, 6);
    (void)sim_after(sim, 500 * MS + sim_below(sim, sim->levels.faults_ns / 2), NULL,
                    sizeof(struct sim_event), run_operator);
}

void sim_upgrade_destroy(struct sim *sim)
{
    buf_finish(&sim->upgrade->command);
    buf_finish(&sim->upgrade->event);
    free(sim->upgrade);
}

const char *sim_upgrade_open(const struct sim *sim)
{
    if (!are_all_upgraded(sim)) {
        return "a node is not upgraded";
    }
    const struct sim_upgrade *upgrade = sim->upgrade;
    const bool is_due = upgrade->format < COMMAND_FORMAT_VERSION && !upgrade->is_postponed;
    return is_due || upgrade->is_asking ? "the upgrade is not finalized" : NULL;
}

void sim_upgrade_resume(struct sim *sim)
{
    sim->upgrade->is_postponed = false;
    sim->upgrade->is_confirmed = false;
}

const char *sim_upgrade_confirm(struct sim *sim)
{
    if (sim->upgrade->is_confirmed) {
        return NULL;
    }
    ask_leaders(sim);
    return "a restarted majority does not finalize";
}

unsigned sim_upgrade_format(const struct sim *sim)
{
    return sim->upgrade->format;
}

unsigned sim_upgrade_first_format(const struct sim *sim)
{
    return sim->upgrade->first_format;
}

/* ---- checks ---- */

void sim_upgrade_note_start(struct sim_node *node)
{
    struct node_status status;
    node_report_formats(node->node, &status);
    node->announced_format = status.announced_format;
    node->sim->upgrade->has_announced_newest[node->id] |=
        status.announced_format == COMMAND_FORMAT_VERSION;
}

void sim_upgrade_check_fence(struct sim_node *node, unsigned stored_format)
{
    if (stored_format >= COMMAND_FORMAT_FLOOR && node->boot.dir.fence < stored_format) {
        sim_violation(node->sim, "%s stores format %u, and is not fenced", node->name,
                      stored_format);
    }
}

static void check_raise_to_newest(struct sim *sim, raft_index index, const struct command *command)
{
    const struct sim_upgrade *upgrade = sim->upgrade;
    if (command->kind != COMMAND_FINALIZE_14 ||
        (upgrade->format != 0 && command->event.size == 0)) {
        sim_violation(sim, "entry %llu raises format %u to the newest, and nobody has finalized",
                      (unsigned long long)index, upgrade->format);
    }
    RAFT_FOR_EACH (i, raft_config_members(sim_check_members(sim))) {
        if (!upgrade->has_announced_newest[i]) {
            sim_violation(sim, "entry %llu has a format that n%d has never announced",
                          (unsigned long long)index, i);
        }
    }
}

static void check_first_command(struct sim *sim, raft_index index, const struct command *command)
{
    const bool raises =
        command->kind == COMMAND_FINALIZE_13 || command->kind == COMMAND_FINALIZE_14;
    if (!raises || command->event.size > 0) {
        sim_violation(sim, "entry %llu precedes the leader's first command",
                      (unsigned long long)index);
    }
}

void sim_upgrade_apply(struct sim *sim, raft_index index, raft_term term, struct bytes data)
{
    struct sim_upgrade *upgrade = sim->upgrade;
    const unsigned format = command_format(data);
    struct command command;
    CHECK(command_decode(data, &command) == 0);
    if (upgrade->format < COMMAND_FORMAT_FLOOR && term > sim->old_release_term) {
        check_first_command(sim, index, &command);
    }
    if (format <= upgrade->format) {
        return;
    }
    if (format > COMMAND_FORMAT_FLOOR) {
        check_raise_to_newest(sim, index, &command);
    }
    if (upgrade->format == 0) {
        upgrade->first_format = format;
    } else if (format >= COMMAND_FORMAT_FLOOR && sim_one_in(sim, 2)) {
        sim_faults_interrupt_leader(sim); /* the next one takes over the jobs that start now */
    }
    sim_trace(sim, "entry %llu raises the format to %u", (unsigned long long)index, format);
    upgrade->format = format;
}
