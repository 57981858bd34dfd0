/* Adds, removes, replaces, updates, promotes and demotes members for operators. */
#include "driver/membership/changes.h"

#include "base/log.h"
#include "driver/node_internal.h"

#include <string.h>
#include <strings.h>

void node_admit_change(struct node *node, struct node_request *request)
{
    if (!node_leads(node)) {
        node_finish_request(node, request, NODE_NOT_LEADER);
        return;
    }
    request->index = 0;
    request->change.round = 0;
    request->expires_ns = request->deadline_ns;
    node_note_expiry(node, request->expires_ns);
    list_push_back(&node->requests.changes, &request->link);
}

/* ---- appending ---- */

static raft_member find(const struct node *node, const char *node_id)
{
    return node_find_member(node, bytes_of_text(node_id));
}

/* Whether the membership with one more record can be stored. */
static bool has_room(struct node *node, const struct cluster_member *who)
{
    struct raft_config config = *raft_newest_config(node->raft);
    config.has_addresses = true;
    buf_reset(&node->encode_scratch);
    node_config_encode(node, &config, &node->encode_scratch);
    size_t size = strlen(who->node_id) + strlen(who->raft_addr) + strlen(who->grpc_addr) +
                  strlen(who->http_addr) + CLUSTER_NODE_ID_BYTES_MAX + 32;
    return node->encode_scratch.size + size <= NODE_CONFIG_BYTES_MAX;
}

/* Two nodes at one address would hide each other. One certificate would prove two ids that differ
 * only in case. `old` gives up its addresses. */
static enum node_outcome compare_with_others(const struct node *node,
                                             const struct node_change *change, raft_member old)
{
    const struct raft_config *newest = raft_newest_config(node->raft);
    const struct cluster_member *who = &change->who;
    RAFT_FOR_EACH (i, raft_config_members(newest)) {
        const struct cluster_member *other = node_record(node, newest, i);
        if (change->kind != NODE_UPDATE_MEMBER && strcasecmp(other->node_id, who->node_id) == 0) {
            return NODE_ID_TOO_SIMILAR;
        }
        if (i != old && (strcmp(other->raft_addr, who->raft_addr) == 0 ||
                         strcmp(other->grpc_addr, who->grpc_addr) == 0)) {
            return NODE_ADDRESS_TAKEN;
        }
    }
    return NODE_OK;
}

/* While this holds, the newest membership may still be undone, so no answer may rest on it. */
static bool must_wait(const struct node *node)
{
    const struct raft_request any = {.kind = RAFT_UPDATE_MEMBER, .member = node->self};
    return raft_check_change(node->raft, &any) == RAFT_CHANGE_WAIT;
}

static enum node_outcome outcome_of(enum raft_change_answer answer)
{
    switch (answer) {
    case RAFT_CHANGE_NOW:
        return NODE_OK;
    case RAFT_CHANGE_NOT_LEADER:
        return NODE_NOT_LEADER;
    case RAFT_CHANGE_WAIT:
    case RAFT_CHANGE_RUNNING:
        return NODE_CHANGE_IN_PROGRESS;
    case RAFT_CHANGE_EXISTS:
        return NODE_MEMBER_EXISTS;
    case RAFT_CHANGE_UNKNOWN:
        return NODE_MEMBER_UNKNOWN;
    case RAFT_CHANGE_LOSES_QUORUM:
        return NODE_WOULD_LOSE_QUORUM;
    case RAFT_CHANGE_TOO_MANY:
        return NODE_TOO_MANY_MEMBERS;
    case RAFT_CHANGE_UNFIT:
        return NODE_MEMBER_UNFIT;
    }
    return NODE_MEMBER_UNKNOWN;
}

static const struct {
    enum raft_request_kind kind;
    bool is_addition;
    bool has_addresses;
} kinds[] = {
    [NODE_ADD_MEMBER] = {RAFT_ADD_MEMBER, true, true},
    [NODE_REMOVE_MEMBER] = {RAFT_REMOVE_MEMBER, false, false},
    [NODE_REPLACE_MEMBER] = {RAFT_ADD_MEMBER, true, true},
    [NODE_UPDATE_MEMBER] = {RAFT_UPDATE_MEMBER, false, true},
    [NODE_ADD_REPLICA] = {RAFT_ADD_REPLICA, true, true},
    [NODE_PROMOTE_MEMBER] = {RAFT_PROMOTE_MEMBER, false, false},
    [NODE_DEMOTE_MEMBER] = {RAFT_DEMOTE_MEMBER, false, false},
};

/* Translates what was asked for into what the core does. */
static enum node_outcome prepare(struct node *node, const struct node_change *change,
                                 struct raft_request *out)
{
    const struct raft_config *newest = raft_newest_config(node->raft);
    uint32_t members = raft_config_members(newest);
    bool is_addition = kinds[change->kind].is_addition;
    raft_member old =
        change->kind == NODE_REPLACE_MEMBER ? find(node, change->old_node_id) : RAFT_NO_MEMBER;
    if (change->kind == NODE_REPLACE_MEMBER && !raft_has(members, old)) {
        return NODE_MEMBER_UNKNOWN;
    }
    raft_member member = find(node, change->who.node_id);
    if (is_addition && raft_has(members, member)) {
        return NODE_MEMBER_EXISTS;
    }
    if (!is_addition && !raft_has(members, member)) {
        return NODE_MEMBER_UNKNOWN;
    }
    if (kinds[change->kind].has_addresses) {
        enum node_outcome outcome = compare_with_others(node, change, is_addition ? old : member);
        if (outcome != NODE_OK) {
            return outcome;
        }
        if (!has_room(node, &change->who)) {
            return NODE_TOO_MANY_MEMBERS;
        }
    }
    if (is_addition) {
        member = node_seat_member(node, bytes_of_text(change->who.node_id));
        if (member == RAFT_NO_MEMBER) {
            return NODE_CHANGE_IN_PROGRESS; /* numbers of former members will be free soon */
        }
        node_forget_renamed(node);
    }
    *out = (struct raft_request){
        .kind = kinds[change->kind].kind,
        .member = member,
        .replaces = old,
        .round = change->round,
    };
    return NODE_OK;
}

/* The wait for this round ends by itself: the core refuses the change once a member that it needs
 * has been silent for an election timeout. */
static void open_round(struct node *node, struct node_change *change,
                       const struct raft_request *prepared)
{
    if (change->round == 0) {
        struct raft_event event = {.kind = RAFT_EVENT_CONFIRM, .change = *prepared};
        (void)node_step(node, &event);
        change->round = raft_newest_round(node->raft);
    }
}

/* Returns whether the request stays in the list. */
static bool push(struct node *node, struct node_request *request)
{
    struct raft_event event = {.kind = RAFT_EVENT_CHANGE};
    enum node_outcome outcome =
        must_wait(node) ? NODE_CHANGE_IN_PROGRESS : prepare(node, &request->change, &event.change);
    if (outcome == NODE_OK) {
        outcome = outcome_of(raft_check_change(node->raft, &event.change));
    }
    if (outcome == NODE_OK && !raft_is_change_confirmed(node->raft, &event.change)) {
        open_round(node, &request->change, &event.change);
        return true;
    }
    request->change.round = 0; /* stale after any other wait */
    if (outcome == NODE_OK) {
        /* Only now, since a record is never freed. */
        event.change.who = cluster_member_intern(&request->change.who);
        outcome = event.change.who != NULL ? NODE_OK : NODE_OVERLOADED;
    }
    if (outcome == NODE_OK) {
        outcome = node_step(node, &event) == 0 ? NODE_OK : NODE_CHANGE_IN_PROGRESS;
    }
    if (outcome == NODE_OK) {
        request->index = wal_last_index(node->wal);
        request->term = wal_term(node->wal, request->index);
        return true;
    }
    uint64_t patience_ns = NODE_CHANGE_TIMEOUTS * node->options.election_timeout_ns;
    bool may_pass = outcome == NODE_CHANGE_IN_PROGRESS || outcome == NODE_MEMBER_UNFIT;
    if (may_pass && node->now_ns < request->submitted_ns + patience_ns) {
        return true;
    }
    node_finish_request(node, request, outcome);
    return false;
}

void node_push_changes(struct node *node)
{
    while (!list_is_empty(&node->requests.changes)) {
        struct node_request *request =
            LIST_ENTRY(node->requests.changes.next, struct node_request, link);
        if (request->index != 0) {
            return; /* one at a time */
        }
        if (!node_leads(node)) {
            node_finish_request(node, request, NODE_NOT_LEADER);
        } else if (push(node, request)) {
            return;
        }
    }
}

/* ---- the end ---- */

void node_settle_changes(struct node *node)
{
    if (list_is_empty(&node->requests.changes)) {
        return;
    }
    struct node_request *request =
        LIST_ENTRY(node->requests.changes.next, struct node_request, link);
    if (request->index != 0 && node->applied_index >= request->index) {
        raft_term term = wal_term(node->wal, request->index); /* 0: a snapshot took its place */
        enum node_outcome failure = term == 0 ? NODE_COMMIT_UNKNOWN : NODE_NOT_LEADER;
        node_finish_request(node, request, term == request->term ? NODE_OK : failure);
    }
}

void node_log_change(const struct node *node, const struct raft_config *before)
{
    const struct raft_config *now = &node->config;
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        bool was_member = raft_has(raft_config_members(before), i);
        bool is_member = raft_has(raft_config_members(now), i);
        const char *text = NULL;
        const char *event = NULL;
        if (raft_has(now->replicas & ~before->replicas, i)) {
            text = was_member ? "a member is a replica now" : "a replica was added";
            event = was_member ? "member_demoted" : "replica_added";
        } else if (!was_member && is_member) {
            text = "a member was added: it votes once it has caught up";
            event = "member_added";
        } else if (was_member && !is_member) {
            text = "a member was removed";
            event = "member_removed";
        } else if (raft_has(now->voters, i) && !raft_has(before->voters, i)) {
            text = "a member has caught up, and votes";
            event = "member_promoted";
        } else if (is_member && before->has_addresses && now->who[i] != before->who[i]) {
            text = "a member has other addresses";
            event = "member_moved";
        }
        if (text != NULL) {
            log_info("node", text, LOG_STR("event", event), LOG_STR("member", node_name(node, i)),
                     LOG_STR("raft_addr", is_member ? now->who[i]->raft_addr : NULL),
                     LOG_I64("voters", __builtin_popcount(now->voters)));
        }
    }
}
