/* The operator: writes the nodes' configurations, asks for changes of members, and then starts,
 * moves and empties nodes as docs/operate/nodes.md says. A member that has its data gets no
 * help, unless it joins in vain: it must find the others by itself. */
#include "base/check.h"
#include "driver/node_internal.h"
#include "node_sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PORTS 3
#define ABSENTEE 2 /* the id of the member that is off, if the seed has one */
/* After this time in the healing, a node that cannot know where the cluster is gets a new file. */
#define HELP_NS (10 * NS_PER_S)

static const struct cluster_member *record_at(const struct sim_node *node, unsigned port)
{
    char address[32];
    snprintf(address, sizeof(address), "%s:%u", node->name, port);
    /* A leader refuses a member whose grpc_addr is another's, also if both are empty. */
    const struct cluster_member *who = cluster_member_intern(&(struct cluster_member){
        .node_id = node->name, .raft_addr = address, .grpc_addr = address});
    CHECK(who != NULL);
    return who;
}

int sim_id_of(const char *name)
{
    return name[0] == '\0' ? -1 : name[1] - '0';
}

bool sim_is_member(const struct sim_node *node)
{
    const struct raft_config *config = sim_check_members(node->sim);
    return config->is_founded ? raft_has(raft_config_members(config), node->id)
                              : node->id < node->sim->levels.founder_count;
}

/* ---- configurations ---- */

/* With `peers` as they are now, or with `join`. */
static void write_file(struct sim_node *node, bool is_joining)
{
    struct sim *sim = node->sim;
    struct sim_file *file = &node->file;
    *file = (struct sim_file){.is_joining = is_joining, .written_ns = sim->now_ns};
    for (int i = 0; i < sim->levels.node_count; i++) {
        const struct sim_node *other = &sim->nodes[i];
        if (other == node) {
            file->self = file->member_count;
            file->members[file->member_count++] =
                is_joining ? (struct cluster_member){node->name, "", "", ""} : *node->home;
        } else if (sim_is_member(other)) {
            file->contacts[file->contact_count++] = other->home->raft_addr;
            if (!is_joining) {
                file->members[file->member_count++] = *other->home;
            }
        }
    }
}

void sim_members_init(struct sim *sim)
{
    for (int i = 0; i < sim->levels.node_count; i++) {
        sim->nodes[i].home = record_at(&sim->nodes[i], 0);
        sim->nodes[i].is_spare = i >= sim->levels.founder_count;
    }
    for (int i = 0; i < sim->levels.founder_count; i++) {
        write_file(&sim->nodes[i], false);
    }
}

void sim_members_note_loss(struct sim_node *node)
{
    struct sim *sim = node->sim;
    /* An empty node whose peers are only itself would found another cluster. */
    bool is_due = node->file.member_count == 1;
    /* Until members change only the files have addresses: one node can do without. */
    bool is_possible =
        sim_check_members(sim)->has_addresses || (node->id == 1 && sim_check_committed(sim) > 2);
    if (sim->levels.has_changes && (is_due || (is_possible && sim_one_in(sim, 2)))) {
        int count = __builtin_popcount(raft_config_members(sim_check_members(sim)));
        write_file(node, count % 2 == 0 || !sim_is_member(node) || sim_one_in(sim, 2));
    }
}

/* ---- how much may be lost ---- */

static int staying_voters(const struct raft_config *config)
{
    int count = __builtin_popcount(config->voters);
    for (int i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        count -= config->replaces[i] != 0;
    }
    return count;
}

void sim_members_note_entry(struct sim *sim, raft_index index, const struct raft_config *config)
{
    int count = staying_voters(config);
    raft_index *last = &sim->members.last_entries[count < 0 ? 0 : count];
    *last = index > *last ? index : *last;
}

int sim_members_fewest_voters(const struct sim *sim)
{
    int fewest = staying_voters(sim_check_members(sim));
    for (int count = 0; count < fewest; count++) {
        fewest = sim->members.last_entries[count] > sim_check_committed(sim) ? count : fewest;
    }
    for (int i = 0; i < sim->levels.node_count; i++) {
        const struct node *node = sim->nodes[i].node;
        if (node != NULL && wal_last_index(node->wal) > sim_check_committed(sim)) {
            int count = staying_voters(raft_newest_config(node->raft));
            fewest = count < fewest ? count : fewest;
        }
    }
    return fewest - sim->members.open_removals;
}

/* ---- replicas ---- */

bool sim_members_is_promotion_asked(const struct sim *sim, int id, raft_index index)
{
    return sim->members.open_promotions[id] > 0 || sim->members.promoted_by[id] >= index;
}

void sim_members_check_replicas(struct sim_node *node, const struct raft_status *status)
{
    struct raft_config previous;
    raft_get_previous_config(node->node->raft, &previous);
    bool is_campaigning = status->role == RAFT_PRE_CANDIDATE || status->role == RAFT_CANDIDATE;
    if (is_campaigning && raft_has(status->replicas & previous.replicas, node->file.self)) {
        sim_violation(node->sim, "%s campaigns, and knows that it is a replica", node->name);
    }
}

/* ---- changes ---- */

struct change {
    struct node_request request; /* first */
    struct sim *sim;
    struct sim_node *leader;
    bool is_removal; /* of a voter, perhaps */
    bool is_promotion;
};

static void check_role(const struct change *change)
{
    const struct node_request *request = &change->request;
    const struct node *node = change->leader->node;
    bool wants_replica =
        request->change.kind == NODE_ADD_REPLICA || request->change.kind == NODE_DEMOTE_MEMBER;
    /* In a later term, another leader's changes may have been applied too. A single voter may have
     * applied its own next change before it completes this one. */
    if (!wants_replica || request->outcome != NODE_OK ||
        wal_hard_state(node->wal)->term != request->term ||
        (__builtin_popcount(node->config.voters) == 1 &&
         node->members.changed_index > request->index)) {
        return;
    }
    raft_member member = node_find_member(node, bytes_of_text(request->change.who.node_id));
    if (!raft_has(node->config.replicas, member)) {
        sim_violation(change->sim, "%s was made a replica, and is none",
                      request->change.who.node_id);
    }
}

static void change_done(struct node_request *request)
{
    struct change *change = (struct change *)(void *)request;
    sim_trace(change->sim, "the change of %s ends: outcome %d", request->change.who.node_id,
              (int)request->outcome);
    if (request->index != 0) { /* a leader that dies may have written it unseen */
        sim_members_note_entry(change->sim, request->index,
                               raft_newest_config(change->leader->node->raft));
    }
    check_role(change);
    struct sim_members *members = &change->sim->members;
    int id = sim_id_of(request->change.who.node_id);
    members->open_removals -= change->is_removal;
    members->open_promotions[id] -= change->is_promotion;
    if (change->is_promotion && request->index > members->promoted_by[id]) {
        members->promoted_by[id] = request->index;
    }
    free(change);
}

static void enlist(struct sim_node *node)
{
    sim_trace(node->sim, "%s is set up to join", node->name);
    node->is_spare = false;
    write_file(node, true);
    sim_node_start(node);
}

/* Mostly one that is a member, or mostly one that is none. */
static struct sim_node *choose_node(struct sim *sim, bool is_member)
{
    struct sim_node *node = sim_any_node(sim);
    for (int i = 0; i < 4 && sim_is_member(node) != is_member; i++) {
        node = sim_any_node(sim);
    }
    return node;
}

static enum node_change_kind choose_kind(struct sim *sim)
{
    static const enum node_change_kind roles[] = {NODE_ADD_REPLICA, NODE_ADD_REPLICA,
                                                  NODE_PROMOTE_MEMBER, NODE_PROMOTE_MEMBER,
                                                  NODE_DEMOTE_MEMBER};
    static const enum node_change_kind kinds[] = {NODE_ADD_MEMBER, NODE_ADD_MEMBER,
                                                  NODE_REMOVE_MEMBER, NODE_REPLACE_MEMBER,
                                                  NODE_UPDATE_MEMBER};
    if (sim->levels.has_absentee && !sim_one_in(sim, 8)) {
        return NODE_UPDATE_MEMBER;
    }
    if (sim->levels.has_replicas && sim_one_in(sim, 2)) {
        return roles[sim_below(sim, sizeof(roles) / sizeof(roles[0]))];
    }
    return kinds[sim_below(sim, sizeof(kinds) / sizeof(kinds[0]))];
}

static void ask_for_change(struct sim *sim, struct sim_node *leader)
{
    enum node_change_kind kind = choose_kind(sim);
    bool is_addition =
        kind == NODE_ADD_MEMBER || kind == NODE_REPLACE_MEMBER || kind == NODE_ADD_REPLICA;
    bool is_removal =
        kind == NODE_REMOVE_MEMBER || kind == NODE_REPLACE_MEMBER || kind == NODE_DEMOTE_MEMBER;
    bool is_promotion = kind == NODE_PROMOTE_MEMBER;
    struct sim_node *old = choose_node(sim, true);
    struct sim_node *node = is_addition ? choose_node(sim, false) : old;
    int lost = sim_faults_lost(sim, old);
    if (is_removal && lost > 0 && lost > (sim_members_fewest_voters(sim) - 2) / 2) {
        return;
    }
    /* The leader may not know yet that it has lost its data. */
    if (is_promotion && node->is_damaged && 1 + lost > (sim_members_fewest_voters(sim) - 1) / 2) {
        return;
    }
    if (is_addition && node->is_spare && sim_one_in(sim, 2)) {
        enlist(node);
    }
    const struct cluster_member *who =
        kind == NODE_UPDATE_MEMBER ? record_at(node, (unsigned)sim_below(sim, PORTS)) : node->home;
    struct change *change = calloc(1, sizeof(*change));
    CHECK(change != NULL);
    *change = (struct change){
        .request = {.kind = NODE_REQUEST_CHANGE,
                    .deadline_ns = sim_node_local_ns(leader) + sim_between(sim, 20 * MS, 3000 * MS),
                    .change = {.kind = kind, .who = *who, .old_node_id = old->name},
                    .done = change_done},
        .sim = sim,
        .leader = leader,
        .is_removal = is_removal,
        .is_promotion = is_promotion,
    };
    static const char *const verbs[] = {"add",         "remove",  "put in", "move",
                                        "add replica", "promote", "demote"};
    sim_trace(sim, "%s is to %s %s %s", leader->name, verbs[kind], who->raft_addr,
              kind == NODE_REPLACE_MEMBER ? old->name : "");
    sim->members.open_removals += is_removal;
    sim->members.open_promotions[node->id] += is_promotion;
    if (node_submit(leader->node, &change->request) != 0) {
        change->request.outcome = NODE_OVERLOADED;
        change_done(&change->request);
    }
    sim_node_wake(leader);
}

/* ---- the machines ---- */

static void switch_off(struct sim_node *node)
{
    if (node->is_up) {
        node->is_stopping = false;
        sim_node_die(node, false, false);
    }
    node->life++; /* starts that were planned are dropped */
}

static void put_away(struct sim_node *node)
{
    sim_trace(node->sim, "%s is emptied and put away", node->name);
    switch_off(node);
    sim_disk_wipe(&node->disk);
    sim_check_forget(node);
    node->is_spare = true;
    node->is_removed = false;
    node->is_damaged = sim_is_member(node);
}

void sim_members_note_removed(struct sim_node *node)
{
    const struct raft_config *config = sim_check_members(node->sim);
    /* What was removed and added again may still hear of the removal. A voter's data may not. */
    if (!node->was_removed || config->incarnations[node->id] == node->incarnation) {
        sim_violation(node->sim, "%s takes itself for removed, but is a member", node->name);
    }
    sim_trace(node->sim, "%s knows that it was removed", node->name);
    node->is_removed = true;
}

/* While only the files have addresses, a node with `join` needs a member that has the cluster's
 * id. */
static bool is_joining_in_vain(struct sim *sim, const struct sim_node *node)
{
    bool is_in_vain = node->file.is_joining && sim_is_member(node) &&
                      !sim_check_members(sim)->has_addresses && cluster_id_is_set(node->cluster_id);
    for (int i = 0; i < sim->levels.founder_count; i++) {
        is_in_vain &= i == node->id || !cluster_id_is_set(sim->nodes[i].cluster_id);
    }
    return is_in_vain;
}

static void look_after(struct sim *sim, struct sim_node *node)
{
    const struct cluster_member *home = sim_check_members(sim)->who[node->id];
    bool is_member = sim_is_member(node);
    bool is_empty = node->is_up && !cluster_id_is_set(node->cluster_id);
    /* Without the cluster's id it believes nobody that it was removed. The others say so. */
    uint64_t joined = node->links[node->id].joined;
    bool is_refused =
        !is_member || (joined != 0 && joined < sim_check_members(sim)->joined[node->id]);
    if (node->is_removed || (sim->is_healing && is_refused && is_empty)) {
        put_away(node);
    } else if (is_member && home != NULL && home != node->home) {
        sim_trace(sim, "%s moves to %s", node->name, home->raft_addr);
        switch_off(node);
        node->home = home;
        sim_node_start(node);
    } else if (is_member && node->is_spare) {
        enlist(node);
    } else if (sim->is_healing && node->is_up && is_joining_in_vain(sim, node) &&
               sim->now_ns > node->file.written_ns + HELP_NS) {
        sim_trace(sim, "%s gets its peers back", node->name);
        switch_off(node);
        write_file(node, false);
        sim_node_start(node);
    } else if (sim->is_healing && node->is_up && (is_empty || node->was_removed) &&
               sim->now_ns > node->file.written_ns + HELP_NS) {
        sim_trace(sim, "%s gets a new file", node->name);
        /* A founder with a log, but without the cluster's id, believes only its `peers`. So the
         * operator first brings those up to date, unless they are an even number, which the
         * configuration rejects. */
        bool is_founder =
            node->file.written_ns == 0 && !node->was_removed && wal_last_index(node->boot.wal) > 0;
        switch_off(node);
        write_file(node, !is_founder);
        if (node->file.member_count % 2 == 0) {
            write_file(node, true);
        }
        sim_node_start(node);
    }
}

static void run_operator(struct sim *sim, struct sim_event *event)
{
    for (int i = 0; i < sim->levels.node_count && sim_check_committed(sim) > 1; i++) {
        struct sim_node *node = &sim->nodes[i];
        if (!sim_one_in(sim, 4)) {
            look_after(sim, node);
        }
        if (sim->levels.has_absentee && i == ABSENTEE && !sim->is_healing &&
            sim_check_members(sim)->has_addresses) {
            switch_off(node);
        }
        /* Whoever believes to lead. */
        if (!sim->is_healing && node->is_up && node_leads(node->node) && sim_one_in(sim, 2)) {
            ask_for_change(sim, node);
        }
    }
    sim_requeue(sim, event, sim_between(sim, 1 * MS, 300 * MS));
    event->is_kept = true;
}

void sim_members_start(struct sim *sim)
{
    if (sim->levels.has_changes) {
        sim_after(sim, 100 * MS, NULL, sizeof(struct sim_event), run_operator);
    }
}

const char *sim_members_open(const struct sim *sim)
{
    const struct raft_config *config = sim_check_members(sim);
    for (int i = 0; i < sim->levels.node_count; i++) {
        const struct sim_node *node = &sim->nodes[i];
        if (!sim_is_member(node) && !node->is_spare) {
            return "a node does not know that it was removed";
        }
        if (config->who[i] != NULL && config->who[i] != node->home) {
            return "a node has not moved";
        }
        if (config->replaces[i] != 0) {
            return "a node is not replaced";
        }
    }
    int waiting = __builtin_popcount(config->voters) % 2;
    int learners = __builtin_popcount(config->learners & ~config->replicas);
    return learners > waiting ? "a learner is not made a voter" : NULL;
}
