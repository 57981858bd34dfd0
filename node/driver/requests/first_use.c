/* A command raises the format as soon as it is in the log, before apply can refuse it. So the
 * leader applies it to a forecast first. Apply is deterministic, so that gives the very result that
 * the entry would have. An empty entry takes the place of a refused command: once it is committed,
 * the refusal is as certain, and in the same order, as if the command had been there. */
#include "base/errors.h"
#include "base/log.h"
#include "chat/cluster/finalize.h"
#include "chat/forecast.h"
#include "driver/node_internal.h"

/* ---- a new cluster ---- */

static void finalize_done(struct node_request *request)
{
    struct node *node = CONTAINER_OF(request, struct node, first_use.finalize);
    buf_finish(&node->first_use.finalize_command);
    node->first_use.finalize_retry_ns = node->now_ns + node->options.heartbeat_interval_ns;
}

/* A node that was emptied can take an old cluster for a new one, if it hears only from another such
 * node. But it has not bootstrapped that cluster, whose log has commands. */
static bool is_new(const struct node *node)
{
    return node->formats.file.native_format == COMMAND_FORMAT_VERSION &&
           (node->has_bootstrapped_empty || node->formats.log == 0);
}

static bool is_finalize_due(struct node *node)
{
    return node->options.starts_finalized && node->formats.log < COMMAND_FORMAT_VERSION &&
           is_new(node) && node->first_use.finalize_command.size == 0 &&
           node->now_ns >= node->first_use.finalize_retry_ns && node_leads(node) &&
           !node->drain.is_active && node_members_understand(node, COMMAND_FORMAT_VERSION);
}

void node_finalize_new_cluster(struct node *node)
{
    if (!is_finalize_due(node)) {
        return;
    }
    struct buf *command = &node->first_use.finalize_command;
    finalize_encode_command(COMMAND_FORMAT_VERSION, command);
    if (buf_failed(command) || !node_take_room(node, (uint32_t)command->size)) {
        buf_finish(command);
        return;
    }
    struct node_request *request = &node->first_use.finalize;
    *request = (struct node_request){.kind = NODE_REQUEST_COMMAND,
                                     .deadline_ns = UINT64_MAX,
                                     .command = command->data,
                                     .command_size = (uint32_t)command->size,
                                     .done = finalize_done};
    node_admit(node, request);
    request->order = 0;
    list_remove(&request->link);
    list_insert_after(&request->link, &node->requests.waiting);
}

/* ---- the trial of a command ---- */

static void drop_forecast(struct node_first_use *first_use)
{
    forecast_destroy(first_use->forecast);
    first_use->forecast = NULL;
}

/* Within its term, a leader only appends to its log. */
static bool is_outdated(const struct node *node)
{
    const struct node_first_use *first_use = &node->first_use;
    return first_use->forecast_term != wal_hard_state(node->wal)->term ||
           node->now_ns >= first_use->forecast_until_ns ||
           forecast_applied(first_use->forecast) + 1 < wal_first_index(node->wal) ||
           (first_use->has_caught_up && forecast_is_full(first_use->forecast));
}

void node_first_use_turn(struct node *node)
{
    if (node->first_use.forecast != NULL && is_outdated(node)) {
        drop_forecast(&node->first_use);
    }
}

uint64_t node_first_use_due_ns(const struct node *node)
{
    return node->first_use.forecast != NULL ? node->first_use.forecast_until_ns : UINT64_MAX;
}

void node_first_use_finish(struct node *node)
{
    drop_forecast(&node->first_use);
    buf_finish(&node->first_use.finalize_command);
}

/* Applies the entry at `index`, of the log or of the batch behind it, and adds its weight. */
static int apply_entry(struct node *node, raft_index index, const struct raft_entry *batch,
                       uint64_t *weight)
{
    struct forecast *forecast = node->first_use.forecast;
    const raft_index logged = wal_last_index(node->wal);
    struct wal_entry entry = {.term = node->first_use.forecast_term, .type = RAFT_ENTRY_COMMAND};
    if (index > logged) {
        const struct raft_entry *proposed = &batch[index - logged - 1];
        entry.data = (struct bytes){proposed->data, proposed->size};
    }
    int rc = index > logged ? 0 : wal_read(node->wal, index, &entry);
    if (rc != 0) {
        return rc;
    }
    if (entry.type != RAFT_ENTRY_COMMAND) {
        return forecast_apply_config(forecast, entry.term);
    }
    struct command_result result;
    rc = forecast_apply(forecast, entry.term, entry.data, &result);
    *weight += rc == 0 ? 1 + (uint64_t)result.cost.weight : 0;
    return rc;
}

/* Errors: ERR_BUSY (there is more to apply), those of the log and the forecast. */
static int catch_up(struct node *node, const struct raft_entry *batch, uint32_t count)
{
    struct node_first_use *first_use = &node->first_use;
    const raft_index logged = wal_last_index(node->wal);
    uint64_t weight = 0;
    for (raft_index index = forecast_applied(first_use->forecast) + 1; index <= logged + count;
         index++) {
        if (weight >= NODE_FORECAST_WEIGHT_MAX) {
            return ERR_BUSY;
        }
        int rc = apply_entry(node, index, batch, &weight);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static int predict(struct node *node, struct bytes command, const struct raft_entry *batch,
                   uint32_t count, struct command_result *out)
{
    struct node_first_use *first_use = &node->first_use;
    node_first_use_turn(node);
    if (first_use->forecast == NULL) {
        int rc = forecast_create(node->chat, &first_use->forecast);
        if (rc != 0) {
            return rc;
        }
        first_use->forecast_term = wal_hard_state(node->wal)->term;
        first_use->has_caught_up = false;
    }
    int rc = catch_up(node, batch, count);
    if (!first_use->has_caught_up) {
        first_use->forecast_until_ns = node->now_ns + NODE_FORECAST_NS;
        first_use->has_caught_up = rc == 0;
    }
    return rc != 0 ? rc : forecast_try(first_use->forecast, first_use->forecast_term, command, out);
}

enum node_trial node_try_first_use(struct node *node, struct bytes command,
                                   const struct raft_entry *batch, uint32_t count,
                                   struct command_result *refusal)
{
    if (!node->options.tries_first_use || command_format(command) <= node->formats.log ||
        command_format(command) <= node_used_format(node)) {
        return NODE_TRIAL_NEEDLESS;
    }
    int rc = predict(node, command, batch, count, refusal);
    if (rc == ERR_BUSY) {
        return NODE_TRIAL_LATER;
    }
    if (rc == 0 && refusal->outcome != COMMAND_OK) {
        return NODE_TRIAL_REFUSED;
    }
    drop_forecast(&node->first_use);
    if (rc != 0) {
        log_warn("node", "a command that would raise the format cannot be checked, and is refused",
                 LOG_STR("event", "first_use_not_checked"), LOG_STR("reason", error_text(rc)));
    }
    return rc == 0 ? NODE_TRIAL_PASSED : NODE_TRIAL_FAILED;
}
