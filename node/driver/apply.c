/* Applies committed entries to the state machine. */
#include "base/errors.h"
#include "base/log.h"
#include "driver/node_internal.h"

static int apply_config(struct node *node, const struct wal_entry *entry)
{
    struct raft_change change;
    node_begin_replay(node, 0);
    int rc = node_change_decode(node, entry->data, &change);
    node_end_replay(node);
    node_forget_renamed(node);
    if (rc != 0) {
        return rc;
    }
    struct raft_config before = node->config;
    raft_config_apply(&node->config, &change);
    buf_reset(&node->encode_scratch);
    node_config_encode(node, &node->config, &node->encode_scratch);
    rc = chat_apply_config(node->chat, entry->index, entry->term, buf_bytes(&node->encode_scratch),
                           node->config.cluster_id);
    if (rc != 0) {
        return rc;
    }
    node_note_applied_members(node, &before);
    if (change.kind == RAFT_CHANGE_GENESIS) {
        node_founded(node);
        node->has_bootstrapped_empty =
            entry->index == 1 &&
            node->config.incarnations[node->self] == wal_hard_state(node->wal)->incarnation;
        log_info("node", "the cluster is founded", LOG_STR("event", "cluster_founded"));
    } else if (change.kind == RAFT_CHANGE_MEMBERS) {
        node_log_change(node, &before);
    } else {
        log_info("node", "a member's new data_dir is admitted",
                 LOG_STR("event", "data_dir_admitted"),
                 LOG_STR("member", node_name(node, change.member)));
    }
    return 0;
}

bool node_has_bootstrapped_empty(const struct node *node)
{
    return node->has_bootstrapped_empty;
}

/* Adds the entry's weight to `parts`. */
static int apply_entry(struct node *node, raft_index index, size_t *parts)
{
    struct wal_entry entry;
    int rc = wal_read(node->wal, index, &entry);
    if (rc != 0) {
        return rc;
    }
    raft_term term = entry.term;
    struct command_result result = {0};
    if (entry.type == RAFT_ENTRY_CONFIG_CHANGE) {
        rc = apply_config(node, &entry);
    } else {
        rc = chat_apply(node->chat, index, term, entry.data, &result);
        if (rc == 0) {
            (void)node_note_format(node, entry.data);
            node_note_stamp(node, entry.data);
            node_note_stored(node, entry.data, term, &result);
            node_note_freed(node, index, entry.data, &result);
        }
    }
    if (rc != 0) {
        return rc;
    }
    if (result.is_verify) {
        node->cut = (struct node_cut){.is_wanted = true, .until_ns = node->now_ns + NODE_CUT_NS};
    }
    *parts += result.cost.weight > 0 ? result.cost.weight : 1;
    node->applied_index = index;
    node_entry_applied(node, index, term, &result);
    return 0;
}

/* A batch ends at each checkpoint, so that the published hash is that of the checkpoint's index. */
static raft_index batch_end(const struct node *node)
{
    raft_index end = node->applied_index + NODE_APPLY_BATCH_MAX;
    raft_index checkpoint =
        (node->applied_index / NODE_CHECKPOINT_ENTRIES + 1) * NODE_CHECKPOINT_ENTRIES;
    if (end > checkpoint) {
        end = checkpoint;
    }
    raft_index limit = node_apply_limit(node);
    return end < limit ? end : limit;
}

/* Applies one batch. The limit of the overlay is checked within the batch too, because the entries
 * of a backlog may be large. The deadline ends the batch early, because reading rows from the disk
 * must not delay heartbeats. */
static int apply_batch(struct node *node, raft_index end, uint64_t deadline_ns)
{
    int rc = 0;
    size_t parts = 0;
    while (rc == 0 && node->applied_index < end && !node->cut.is_wanted &&
           !chat_is_overfull(node->chat)) {
        rc = apply_entry(node, node->applied_index + 1, &parts);
        if (parts < NODE_APPLY_CHECK) {
            continue;
        }
        parts = 0;
        node_look_for_save(node);
        if (clock_monotonic_ns(node->options.clock) > deadline_ns) {
            break;
        }
    }
    return rc;
}

/* Between batches. */
static void cut(struct node *node)
{
    if (!node->cut.is_wanted) {
        return;
    }
    bool is_cut = chat_cut(node->chat);
    node->cut.is_wanted = !is_cut && node->now_ns < node->cut.until_ns;
    if (is_cut && node->options.flush_store != NULL) {
        node->options.flush_store(node->options.flush_store_context);
    }
}

void node_apply(struct node *node)
{
    const uint64_t budget_ns = node->options.heartbeat_interval_ns / 4;
    raft_index turn_end = node->applied_index + NODE_APPLY_TURN_MAX;
    raft_index limit = node_apply_limit(node);
    bool is_behind = node->applied_index < limit;
    uint64_t turn_begin_ns = is_behind ? clock_monotonic_ns(node->options.clock) : 0;
    bool is_late = false;
    cut(node);
    while (!is_late && node->applied_index < limit && node->applied_index < turn_end &&
           !node->cut.is_wanted && !chat_is_overfull(node->chat) && node->fatal[0] == '\0') {
        raft_index end = batch_end(node);
        uint64_t begin_ns = clock_monotonic_ns(node->options.clock);
        chat_apply_begin(node->chat);
        int rc = apply_batch(node, end, turn_begin_ns + budget_ns);
        chat_apply_end(node->chat);
        uint64_t now_ns = clock_monotonic_ns(node->options.clock);
        latency_record(&node->counters.apply_latency, now_ns - begin_ns);
        is_late = now_ns > turn_begin_ns + budget_ns;
        if (rc != 0) {
            node_set_fatal(node, "entry %llu cannot be applied: %s",
                           (unsigned long long)node->applied_index + 1, error_text(rc));
        }
        if (node->applied_index % NODE_CHECKPOINT_ENTRIES == 0) {
            node_take_checkpoint(node);
        }
        cut(node);
        /* Readers see the batch before any of its requests is acknowledged. */
        node_complete(node);
    }
    node_release_answers(node);
}

void node_note_state_replaced(struct node *node, raft_index index, const struct raft_config *config)
{
    node->applied_index = index;
    const struct raft_config before = node->config;
    node->config = *config;
    node_note_applied_members(node, &before);
}
