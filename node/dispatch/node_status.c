/* The state of this node as it is reported to clients, and its watchers. */
#include "base/log.h"
#include "dispatch/dispatch_internal.h"

#include <stdio.h>
#include <string.h>

/* ---- the node ---- */

static void set_role(const struct node_status *node, struct dispatch_node_status *out)
{
    switch (node->raft.role) {
    case RAFT_LEADER:
        out->role = "leader";
        out->state = "LEADER";
        out->is_leader = true;
        break;
    case RAFT_CANDIDATE:
    case RAFT_PRE_CANDIDATE:
        out->role = "candidate";
        out->state = "CANDIDATE";
        break;
    case RAFT_FOLLOWER:
        out->role = "follower";
        out->state = "FOLLOWER";
        break;
    }
}

const struct cluster_member *dispatch_member_record(const struct dispatch *dispatch,
                                                    raft_member member)
{
    static const struct cluster_member nobody = {"", "", "", ""};
    struct node_status node;
    node_get_status(dispatch->node, &node);
    return member < 0 || node.who[member] == NULL ? &nobody : node.who[member];
}

/* How much of the log a member has, as far as this node knows: on the leader of all, else of
 * itself.
 */
static uint32_t progress_of(const struct node_status *node, raft_member member, bool is_self)
{
    uint64_t has = node->raft.members[member].match_index;
    uint64_t all = node->raft.last_index;
    if (is_self) {
        has = node->applied_index;
        all = node->known_commit;
    } else if (node->raft.role != RAFT_LEADER) {
        return (node->raft.voters >> member & 1u) != 0 ? 100 : 0;
    }
    bool is_there = has > 0 && has + RAFT_PROMOTE_LAG >= all;
    return is_there ? 100 : all == 0 ? 0 : (uint32_t)(has * 100 / all);
}

static void set_member(const struct dispatch *dispatch, const struct node_status *node,
                       raft_member i, struct dispatch_member *out)
{
    const struct cluster_member *address = node->who[i];
    const struct raft_member_status *member = &node->raft.members[i];
    bool is_self = i == dispatch->options.self;
    uint64_t silence_ns =
        node->taken_ns > member->last_contact_ns ? node->taken_ns - member->last_contact_ns : 0;
    *out = (struct dispatch_member){
        .node_id = address->node_id,
        .raft_addr = address->raft_addr,
        .grpc_addr = address->grpc_addr,
        .http_addr = address->http_addr,
        .is_self = is_self,
        .is_leader = node->raft.leader == i,
        .is_voter = (node->raft.voters >> i & 1u) != 0,
        .is_replica = raft_has(node->raft.replicas, i),
        .is_connected = is_self || member->is_connected,
        .is_whole = is_self ? node->raft.is_whole : member->is_whole,
        .progress = progress_of(node, i, is_self),
        .match_index = is_self ? node->raft.last_index : member->match_index,
        .last_contact_ms = is_self                        ? 0
                           : member->last_contact_ns == 0 ? UINT64_MAX
                                                          : silence_ns / NS_PER_MS,
    };
}

/* Sorted by node id. */
static void set_members(const struct dispatch *dispatch, const struct node_status *node,
                        struct dispatch_node_status *out)
{
    raft_member sorted[CLUSTER_MEMBERS_MAX];
    RAFT_FOR_EACH (i, node->raft.voters | node->raft.learners) {
        size_t at = node->who[i] == NULL ? 0 : out->member_count++;
        for (; at > 0 && strcmp(node->who[sorted[at - 1]]->node_id, node->who[i]->node_id) > 0;
             at--) {
            sorted[at] = sorted[at - 1];
        }
        if (node->who[i] != NULL) {
            sorted[at] = i;
        }
    }
    for (size_t i = 0; i < out->member_count; i++) {
        set_member(dispatch, node, sorted[i], &out->members[i]);
    }
}

static void set_cluster_id(const uint8_t *cluster_id, char *out)
{
    if (cluster_id_is_set(cluster_id)) {
        cluster_id_to_hex(cluster_id, out);
    } else {
        out[0] = '\0';
    }
}

void dispatch_get_cluster_id(const struct dispatch *dispatch, char out[CLUSTER_ID_HEX_BYTES + 1])
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    set_cluster_id(node.cluster_id, out);
}

/* ---- age ---- */

/* True after 2.5 election timeouts without a turn. The documented limit is 3; the rest is time for
 * watchers to see the change. A leader without a turn for so long has lost its followers. */
static bool is_stale(const struct dispatch *dispatch, const struct node_status *node,
                     uint64_t now_ns)
{
    return node->has_hung ||
           now_ns > node->taken_ns + dispatch->options.election_timeout_ns * 5 / 2;
}

static void disclaim(struct dispatch_node_status *out)
{
    out->is_stale = true;
    out->role = "follower";
    out->state = "FOLLOWER";
    out->is_leader = false;
    out->has_leader = false;
    out->leader_id = "";
    out->leader_raft_addr = "";
    out->leader_grpc_addr = "";
    out->has_quorum = false;
    out->is_ready = false;
    out->is_caught_up = false;
    for (size_t i = 0; i < out->member_count; i++) {
        out->members[i].is_leader = false;
    }
}

void dispatch_look_at_age(struct dispatch *dispatch)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    bool is_old = is_stale(dispatch, &node, clock_monotonic_ns(clock_system()));
    if (is_old != dispatch->core->was_stale) {
        dispatch->core->was_stale = is_old;
        if (is_old) {
            log_warn("dispatch",
                     "the node's thread hangs, in a write to the disk or for want of a processor: "
                     "until it is back this node is not ready and claims no role",
                     LOG_STR("event", "event_loop_hangs"));
        } else {
            log_info("dispatch", "the node's thread is back",
                     LOG_STR("event", "event_loop_resumed"));
        }
        dispatch_on_change(dispatch);
    }
}

uint64_t dispatch_leaderless_since(const struct dispatch *dispatch, const struct node_status *node,
                                   uint64_t now_ns)
{
    bool is_hidden = node->leaderless_since_ns == 0 && is_stale(dispatch, node, now_ns);
    return is_hidden ? node->taken_ns : node->leaderless_since_ns;
}

void dispatch_get_node_status(struct dispatch *dispatch, struct dispatch_node_status *out)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    const struct cluster_member *self = node.who[dispatch->options.self];
    bool has_leader = node.raft.leader != RAFT_NO_MEMBER && node.who[node.raft.leader] != NULL;
    const struct cluster_member *leader = has_leader ? node.who[node.raft.leader] : NULL;
    const bool is_far_ahead = node.is_far_ahead && dispatch->options.auth != NULL;
    *out = (struct dispatch_node_status){
        .node_id = self->node_id,
        .has_leader = has_leader,
        .leader_id = has_leader ? leader->node_id : "",
        .leader_raft_addr = has_leader ? leader->raft_addr : "",
        .leader_grpc_addr = has_leader ? leader->grpc_addr : "",
        .has_quorum = node.raft.has_quorum,
        .is_ready = node.is_ready && !is_far_ahead,
        .is_far_ahead = is_far_ahead,
        .is_caught_up = node.is_caught_up,
        .is_recovering =
            node.raft.config.is_founded && !node.raft.is_whole && !node.raft.is_learner,
        .is_learner = node.raft.is_learner,
        .is_replica = raft_has(node.raft.replicas, dispatch->options.self),
        .is_upgrade_unfinished = node.is_upgrade_unfinished,
        .is_config_other = node.is_config_other,
        .is_diverged = node.is_diverged,
        .is_damaged = node.is_store_damaged,
        .is_standing_still = node.is_standing_still,
        .is_log_without_room = node.is_log_full,
        .is_store_without_room = node.is_store_full,
        .known_commit = node.known_commit,
        .is_draining = node.is_draining,
        .term = node.raft.term,
        .commit_index = node.raft.commit_index,
        .applied_index = node.applied_index,
        .first_index = node.first_index,
        .last_index = node.raft.last_index,
        .snapshot_index = node.snapshot_index,
        .uptime_seconds = (now_ns - dispatch->core->started_ns) / NS_PER_S,
        .turn_age_ms = now_ns > node.taken_ns ? (now_ns - node.taken_ns) / NS_PER_MS : 0,
    };
    set_role(&node, out);
    set_members(dispatch, &node, out);
    set_cluster_id(node.cluster_id, out->cluster_id);
    if (is_stale(dispatch, &node, now_ns)) {
        disclaim(out);
    }
}

/* ---- watchers ---- */

void dispatch_watch(struct dispatch *dispatch, struct dispatch_watcher *watcher)
{
    pthread_mutex_lock(&dispatch->core->watch_lock);
    list_push_back(&dispatch->core->watchers, &watcher->link);
    pthread_mutex_unlock(&dispatch->core->watch_lock);
}

void dispatch_unwatch(struct dispatch *dispatch, struct dispatch_watcher *watcher)
{
    pthread_mutex_lock(&dispatch->core->watch_lock);
    list_remove(&watcher->link);
    pthread_mutex_unlock(&dispatch->core->watch_lock);
}

void dispatch_on_change(void *context)
{
    struct dispatch *dispatch = context;
    pthread_mutex_lock(&dispatch->core->watch_lock);
    /* The readers notice the stored accounts before there is a node that a watcher could ask. */
    if (dispatch->node != NULL) {
        LIST_FOR_EACH (link, &dispatch->core->watchers) {
            struct dispatch_watcher *watcher = LIST_ENTRY(link, struct dispatch_watcher, link);
            watcher->changed(watcher);
        }
    }
    pthread_mutex_unlock(&dispatch->core->watch_lock);
}
