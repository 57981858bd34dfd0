/* Detects a node that lags behind and applies nothing, and members that are recovering. */
#include "base/log.h"
#include "driver/node_internal.h"

void node_progress_init(struct node *node)
{
    node->progress.heard_leader = RAFT_NO_MEMBER;
}

static bool was_away(const struct node *node)
{
    const struct node_progress *progress = &node->progress;
    return progress->is_unmatched || progress->heard_leader == RAFT_NO_MEMBER ||
           node->now_ns > progress->heard_ns + node->options.election_timeout_ns;
}

/* While a member needs a snapshot, its heartbeats name no entry. After a silence it may need one,
 * unless its log reaches the leader's request. */
static bool is_unmatched(const struct node *node, const struct raft_message *message)
{
    raft_index prev_index = message->append_request.prev_index;
    return (prev_index == 0 && message->append_request.count == 0) ||
           (was_away(node) && prev_index > wal_last_index(node->wal));
}

void node_note_heard(struct node *node, raft_member from, const struct raft_message *message)
{
    if (message->term >= node->progress.heard_term) {
        /* After a pause, the first messages are old ones from the socket's buffer. */
        if (was_away(node)) {
            node->progress.returned_ns = node->now_ns;
        }
        if (node->now_ns < node->progress.returned_ns + node->options.election_timeout_ns &&
            (was_away(node) ||
             message->append_request.commit >
                 message->append_request.prev_index + message->append_request.count)) {
            node->progress.missed_index = message->append_request.commit;
        }
        node->progress.is_unmatched = is_unmatched(node, message);
        node->progress.heard_leader = from;
        node->progress.heard_term = message->term;
        node->progress.heard_commit = message->append_request.commit;
        node->progress.heard_ns = node->now_ns;
    }
}

raft_index node_known_commit(const struct node *node)
{
    bool is_more = node->leadership.leader != node->self &&
                   node->progress.heard_commit > node->core.commit_index;
    return is_more ? node->progress.heard_commit : node->core.commit_index;
}

/* Returns the reason, as far as this node knows it. */
static const char *why_still(const struct node *node)
{
    if (node->log_room.is_full) {
        return "its disk has no room for the log";
    }
    if (node->leadership.is_log_hanging) {
        return "its disk does not finish a write of the log";
    }
    if (chat_is_overfull(node->chat)) {
        return atomic_load(&node->inbox.is_store_full) ? "the store is full"
                                                       : "the store does not accept writes";
    }
    return node->snapshots.receiving.is_active ? "a snapshot is being received"
                                               : "the missing entries do not arrive";
}

/* Marks a node that lags without progress as standing still: it is not ready, and its clients
 * should use another node. */
void node_look_for_progress(struct node *node)
{
    bool is_level = node->applied_index >= node_known_commit(node);
    if (is_level || node->progress.still_since_ns == 0 ||
        node->applied_index != node->progress.still_index) {
        node->progress.still_index = node->applied_index;
        node->progress.still_since_ns = is_level ? 0 : node->now_ns;
    }
    uint64_t limit_ns = NODE_STILL_TIMEOUTS * node->options.election_timeout_ns;
    bool is_still = !is_level && node->now_ns >= node->progress.still_since_ns + limit_ns;
    if (is_still == node->progress.is_still) {
        return;
    }
    node->progress.is_still = is_still;
    node->is_changed = true;
    if (is_still) {
        log_warn("node", "this node applies nothing while the other nodes do",
                 LOG_STR("event", "apply_stalled"), LOG_STR("reason", why_still(node)),
                 LOG_U64("applied_index", node->applied_index),
                 LOG_U64("commit_index", node_known_commit(node)));
    } else {
        log_info("node", "this node applies entries again", LOG_STR("event", "apply_resumed"),
                 LOG_U64("applied_index", node->applied_index));
    }
}

static void log_recovery(const struct node *node, raft_member member, bool is_over)
{
    bool is_self = member == node->self;
    if (is_over) {
        log_info("node", is_self ? "this node has recovered" : "a member has recovered",
                 LOG_STR("event", is_self ? "recovered" : "member_recovered"),
                 LOG_STR("member", node_name(node, member)));
        return;
    }
    log_warn("node", is_self ? "this node is recovering" : "a member is recovering",
             LOG_STR("event", is_self ? "recovering" : "member_recovering"),
             LOG_STR("member", node_name(node, member)),
             LOG_STR("reason", "its data_dir is new, damaged or an old copy: it does not count for "
                               "a quorum until it has all entries"));
}

void node_look_for_recovery(struct node *node, const struct raft_status *status)
{
    uint32_t watched = status->role == RAFT_LEADER ? UINT32_MAX : 1u << node->self;
    watched &= status->config.is_founded ? status->voters : 0;
    node->progress.recovering &= watched;
    RAFT_FOR_EACH (i, watched) {
        bool is_whole = i == node->self ? status->is_whole : status->members[i].is_whole;
        bool is_known = i == node->self || status->members[i].is_connected;
        if (is_known && is_whole == raft_has(node->progress.recovering, i)) {
            node->progress.recovering ^= 1u << i;
            log_recovery(node, i, is_whole);
        }
    }
}
