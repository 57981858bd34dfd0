/* Founding a cluster, admitting incarnations, and changing who the members are.
 *
 * Why at most one cluster is ever founded:
 *  - A founding election is unanimous, among members that have all said that they are fresh, each
 *    with an empty log. So when a second one is won, every holder of a first GENESIS has lost it
 *    by a wipe: whoever still holds it does not vote for a candidate whose log is empty.
 *  - Entry 2 exists only after every member held GENESIS. So a wiped node finds someone who is not
 *    fresh, and it never votes for a candidate whose log goes beyond GENESIS.
 *  - A fresh node votes for a candidate whose log is just GENESIS: otherwise a founder that crashes
 *    before its first message arrives would wait for ever for nodes that wait for it.
 *
 * A backup may stand before the first entry: the state at `origin`, the same on all members, or
 * they refuse each other. "Empty" means a log that ends there, and GENESIS is the entry behind it.
 *
 * Why votes and acknowledgements count by what is known to be committed, GENESIS excepted: ADMIT
 * replaces one incarnation by another, and a majority with the old one and a majority with the new
 * one may have only that member in common, which forgot what it promised. Once ADMIT is committed,
 * without that member, a majority of all holds it, so no candidate can win any more that counts
 * the old one. While it is pending the member counts for nothing. GENESIS has no config before it,
 * and nothing is committed that it could contradict, so it counts as soon as it is in the log.
 *
 * Why each ADMIT is appended twice: a restart forgets the commit index. Changes are made one at a
 * time, so whoever appended a change knew that those before it were committed: all changes in a log
 * but the last are. The second ADMIT is the durable proof that the first was committed; without it
 * a cluster that loses power, and then another node, could not tell that this one counts.
 *
 * Why a change of members is in force at once: a change adds or removes one voter, so a majority
 * before it and a majority after it share a voter of both (thesis 4.1). For that each change waits
 * until the one before is committed, and an entry of the leader's own term is, too (the correction
 * of 2015 on the raft-dev list): otherwise two leaders could each go one step from the same config,
 * to two whose majorities share nobody.
 *  - No change replaces a voter's incarnation in passing: MEMBERS keeps those of the voters, and
 *    records that of a learner when it makes it one. A node that was removed and comes back with
 *    nothing left is another voter: the removal was committed in between, by a majority without it.
 *  - Whoever is no voter by its own log votes all the same: it may lack the entry that made it one,
 *    and the vote may be needed to commit just that. The candidate counts it only if its own log
 *    says that this incarnation is a voter.
 *  - Who is removed by an entry that is not committed still campaigns, without counting itself: it
 *    may be the only one that has the entry. Once the entry is committed it hands over and stops.
 *  - Making a voter a replica is a removal as far as quorums go: its incarnation is dropped. A
 *    promotion records the one that it has then.
 *
 * Why a change of the voters waits for a read round: a node that was just wiped still counts as
 * heard for an election timeout. If the new majority needs it, the entry is never committed, and
 * nobody who holds the entry can be elected to admit that node again. So the new majority must have
 * responded to a message that was sent after the change became due.
 */
#include "raft_internal.h"

#include <string.h>

static const int spare_numbers = 4;

void raft_config_apply(struct raft_config *config, const struct raft_change *change)
{
    switch (change->kind) {
    case RAFT_CHANGE_GENESIS:
        *config = change->config;
        config->is_founded = true;
        config->voters = 0;
        config->learners = 0;
        config->replicas = 0;
        for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
            bool is_voter = config->incarnations[i] != 0;
            config->voters |= (uint32_t)is_voter << i;
            config->joined[i] = is_voter;
        }
        return;
    case RAFT_CHANGE_ADMIT:
        CHECK(change->member >= 0);
        CHECK(change->member < CLUSTER_MEMBERS_MAX);
        config->incarnations[change->member] = change->incarnation;
        return;
    case RAFT_CHANGE_MEMBERS:
        *config = change->config;
        config->is_founded = true;
        config->has_addresses = true;
        return;
    }
    CHECK(!"a known kind of change");
}

const struct raft_config *raft_newest_config(const struct raft *raft)
{
    return &raft->newest;
}

void raft_get_previous_config(const struct raft *raft, struct raft_config *out)
{
    *out = raft->config;
    for (size_t i = 0; i + 1 < raft->change_count; i++) {
        raft_config_apply(out, &raft->changes[i].change);
    }
}

uint32_t raft_known_members(const struct raft *raft)
{
    uint32_t known = raft_config_members(&raft->config) | raft->leaving |
                     raft_config_members(&raft->newest) | 1u << raft->self;
    for (size_t i = 0; i < raft->change_count; i++) {
        known |= raft_config_members(&raft->changes[i].change.config);
    }
    return raft->leader >= 0 ? known | 1u << raft->leader : known;
}

void raft_membership_refresh(struct raft *raft)
{
    struct raft_config *newest = &raft->newest;
    const struct cluster_member *who[CLUSTER_MEMBERS_MAX];
    memcpy(who, newest->who, sizeof(who));
    *newest = raft->config;
    raft->admitting = RAFT_NO_MEMBER;
    raft->own_before = 0;
    for (size_t i = 0; i < raft->change_count; i++) {
        const struct raft_change *change = &raft->changes[i].change;
        if (i + 1 == raft->change_count) {
            raft->own_before = newest->incarnations[raft->self];
        }
        if (i + 1 == raft->change_count && change->kind == RAFT_CHANGE_ADMIT) {
            raft->admitting = change->member;
            raft->admitted_before = newest->incarnations[change->member];
        }
        raft_config_apply(newest, change);
    }
    if (!newest->is_founded) {
        newest->voters = raft->founders;
        memcpy(newest->who, who, sizeof(who));
    }
    raft->effects.is_config_changed = true;
}

static uint64_t said_incarnation(const struct raft *raft, raft_member member)
{
    return member == raft->self ? raft->incarnation : raft->members[member].incarnation;
}

bool raft_member_counts(const struct raft *raft, raft_member member)
{
    uint64_t said = said_incarnation(raft, member);
    return raft_has(raft->newest.voters, member) && said != 0 &&
           said == raft->newest.incarnations[member] &&
           (raft->admitting != member || said == raft->admitted_before) &&
           !raft->members[member].has_forgotten;
}

/* A voter may trust an ADMIT that is not committed: its vote is counted by the candidate, which
 * may not. */
bool raft_membership_is_whole(const struct raft *raft)
{
    return raft_has(raft->newest.voters, raft->self) &&
           raft->newest.incarnations[raft->self] == raft->incarnation;
}

bool raft_membership_is_learner(const struct raft *raft)
{
    return raft->newest.is_founded && !raft_has(raft->newest.voters, raft->self);
}

bool raft_membership_may_campaign(const struct raft *raft)
{
    /* All changes but the last are committed: only that one may be in need of a leader. */
    bool is_being_removed =
        raft_membership_is_learner(raft) && raft->own_before == raft->incarnation;
    if (raft_has(raft->newest.replicas, raft->self) && raft->now_ns < raft->resort_ns) {
        return false; /* the voters elect one of their own if they can */
    }
    return is_being_removed || raft_member_counts(raft, raft->self);
}

bool raft_membership_is_removed(const struct raft *raft)
{
    /* After a restart `config` may be an old one. */
    return raft->change_count == 0 && raft->newest.is_founded &&
           !raft_has(raft->newest.voters, raft->self);
}

bool raft_membership_can_found(const struct raft *raft)
{
    if (!raft->is_fresh || raft->last_index != raft->origin || raft->founders == 0 ||
        raft->refuses_founding) {
        return false;
    }
    RAFT_FOR_EACH (i, raft->founders) {
        const struct member *member = &raft->members[i];
        if (i != raft->self && (member->incarnation == 0 || !member->is_fresh)) {
            return false;
        }
    }
    return true;
}

void raft_membership_on_hello(struct raft *raft, raft_member peer, uint64_t epoch,
                              uint64_t incarnation, bool is_fresh)
{
    struct member *member = &raft->members[peer];
    if (epoch <= member->epoch) {
        return; /* a stream that was replaced already */
    }
    bool is_other = member->incarnation != incarnation;
    member->epoch = epoch;
    member->incarnation = incarnation;
    member->is_fresh = is_fresh;
    member->is_connected = true;
    member->is_dial_refused = false;
    member->cannot_lead = false;
    member->is_full = false;
    raft_reads_forget_peer(raft, peer);
    if (is_other) {
        /* What the old incarnation answered says nothing of the new one. */
        raft->granted &= ~(1u << peer);
        raft->refused &= ~(1u << peer);
        member->has_forgotten = false;
        raft_replication_forget(raft, peer);
    }
    if (is_leader(raft)) {
        raft_replication_reset(raft, peer);
        return;
    }
    if (raft_membership_can_found(raft)) {
        raft_election_hasten_founding(raft);
    }
}

static bool has_founder(const struct raft_config *config)
{
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        if (config->incarnations[i] != 0) {
            return true;
        }
    }
    return false;
}

static bool is_replacement_valid(const struct raft_config *config)
{
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        if (config->replaces[i] > CLUSTER_MEMBERS_MAX) {
            return false;
        }
    }
    return true;
}

bool raft_membership_is_change_valid(const struct raft *raft, const struct raft_change *change,
                                     raft_index index, bool is_first)
{
    const struct raft_config *config = &change->config;
    switch (change->kind) {
    case RAFT_CHANGE_GENESIS:
        /* Not compared with `founders`: a wiped node may be configured with later members. */
        if (!has_founder(config)) {
            return false;
        }
        /* An empty node cannot know where a restored cluster's log begins. It stores nothing
         * beyond index 1 before a snapshot has told it. */
        if (raft->last_index == 0 && is_first) {
            return true;
        }
        /* One that is committed here comes again when the leader looks for our end. */
        return index == raft->origin + 1 || (index > 1 && index <= raft->commit_index);
    case RAFT_CHANGE_ADMIT:
        return change->member >= 0 && change->member < CLUSTER_MEMBERS_MAX &&
               change->incarnation != 0 && index > 1;
    case RAFT_CHANGE_MEMBERS:
        RAFT_FOR_EACH (i, config->voters) {
            if (config->incarnations[i] == 0) {
                return false;
            }
        }
        return index > 1 && config->voters != 0 && (config->voters & config->learners) == 0 &&
               (config->replicas & ~config->learners) == 0 && is_replacement_valid(config);
    }
    return false;
}

void raft_membership_append(struct raft *raft, raft_index index, const struct raft_change *change)
{
    CHECK(raft->change_count < RAFT_CONFIGS_MAX);
    struct pending_change *pending = &raft->changes[raft->change_count++];
    pending->index = index;
    pending->change = *change;
}

void raft_membership_truncate(struct raft *raft, raft_index first)
{
    while (raft->change_count > 0 && raft->changes[raft->change_count - 1].index >= first) {
        raft->change_count--;
    }
}

static void forget_first(struct raft *raft, size_t count)
{
    raft->change_count -= count;
    memmove(raft->changes, raft->changes + count, raft->change_count * sizeof(raft->changes[0]));
}

void raft_membership_install(struct raft *raft, raft_index index, const struct raft_config *config)
{
    size_t done = 0;
    while (done < raft->change_count && raft->changes[done].index <= index) {
        done++; /* contained in `config`, with what came between */
    }
    forget_first(raft, done);
    raft->config = *config;
    raft_membership_refresh(raft);
}

void raft_membership_commit(struct raft *raft)
{
    size_t done = 0;
    uint32_t before = raft_config_members(&raft->config);
    while (done < raft->change_count && raft->changes[done].index <= raft->commit_index) {
        const struct raft_change *change = &raft->changes[done].change;
        if (change->kind == RAFT_CHANGE_ADMIT) {
            uint32_t bit = 1u << change->member;
            bool is_first = raft->config.incarnations[change->member] != change->incarnation;
            raft->unsealed = is_first ? raft->unsealed | bit : raft->unsealed & ~bit;
        } else {
            raft->unsealed = 0; /* a later change proves as much as a second ADMIT */
        }
        raft_config_apply(&raft->config, change);
        done++;
    }
    if (done == 0) {
        return;
    }
    forget_first(raft, done);
    raft_membership_refresh(raft);
    uint32_t removed = before & ~raft_config_members(&raft->config) & ~(1u << raft->self);
    if (is_leader(raft) && removed != 0) {
        raft->leaving |= removed;
        raft->leaving_ns = raft->now_ns + raft->election_timeout_ns;
    }
}

void raft_membership_reborn(struct raft *raft, uint64_t incarnation)
{
    CHECK(incarnation != 0);
    CHECK(incarnation != raft->incarnation);
    raft->incarnation = incarnation;
    raft->is_fresh = false;
    if (raft->role != RAFT_FOLLOWER) {
        raft_election_become_follower(raft, raft->term, RAFT_NO_MEMBER);
    }
}

void raft_membership_rename(struct raft *raft, raft_member peer)
{
    CHECK(!raft_has(raft_config_members(&raft->newest) | raft_config_members(&raft->config), peer));
    raft->granted &= ~(1u << peer);
    raft->refused &= ~(1u << peer);
    raft->leaving &= ~(1u << peer);
    raft_reads_forget_peer(raft, peer);
    if (raft->leader == peer) {
        raft_election_become_follower(raft, raft->term, RAFT_NO_MEMBER);
    }
    if (raft->voted_for == peer) {
        raft->voted_for = RAFT_GONE_MEMBER;
    }
    memset(&raft->members[peer], 0, sizeof(raft->members[peer]));
    raft_replication_forget(raft, peer);
}

void raft_membership_found(struct raft *raft)
{
    CHECK(raft_membership_can_found(raft));
    struct raft_change genesis = {.kind = RAFT_CHANGE_GENESIS, .member = RAFT_NO_MEMBER};
    memcpy(genesis.config.cluster_id, raft->new_cluster_id, sizeof(genesis.config.cluster_id));
    memcpy(genesis.config.who, raft->newest.who, sizeof(genesis.config.who));
    RAFT_FOR_EACH (i, raft->founders) {
        genesis.config.incarnations[i] = said_incarnation(raft, i);
    }
    raft_stage_own(raft, &genesis);
}

/* ---- changes ---- */

/* One change at a time, and only in a term that is open: see above. */
static bool may_change(const struct raft *raft)
{
    return is_leader(raft) && raft->commit_index >= raft->term_start && raft->change_count == 0 &&
           !raft->is_transferring && !raft_membership_is_removed(raft);
}

static bool is_heard(const struct raft *raft, raft_member i)
{
    const struct member *member = &raft->members[i];
    return i == raft->self ||
           (member->is_connected && member->incarnation != 0 && !member->has_forgotten &&
            raft->now_ns - member->contact_ns < raft->election_timeout_ns);
}

/* A full member is sent one entry at a time, and takes small ones into its reserve. */
static bool is_full_but_level(const struct raft *raft, const struct member *member)
{
    return member->is_full && member->progress == PROGRESS_PROBE &&
           member->match_index >= raft->commit_index;
}

/* A full member counts only where growth is refused already, so that the change makes nothing
 * worse. */
static bool takes_entries(const struct raft *raft, raft_member i)
{
    const struct member *member = &raft->members[i];
    bool is_cluster_full = raft->is_full || raft_is_majority_full(raft);
    return i == raft->self || (!member->is_full && member->progress != PROGRESS_SNAPSHOT) ||
           (is_cluster_full && is_full_but_level(raft, member));
}

static bool can_acknowledge(const struct raft *raft, raft_member i)
{
    return is_heard(raft, i) && takes_entries(raft, i) && raft_member_counts(raft, i);
}

/* Whether a majority of `voters` could commit an entry now. */
static bool is_quorum_heard(const struct raft *raft, uint32_t voters)
{
    int heard = 0;
    RAFT_FOR_EACH (i, voters) {
        heard += can_acknowledge(raft, i);
    }
    return heard > raft_count(voters) / 2;
}

/* Whether a majority of `voters`, including the one that is new, has responded to `round`. */
static bool is_quorum_confirmed(const struct raft *raft, uint32_t voters, uint64_t round)
{
    uint32_t promoted = voters & ~raft->newest.voters;
    uint32_t confirmed = 0;
    RAFT_FOR_EACH (i, voters) {
        bool has_responded =
            i == raft->self || (round != 0 && raft->members[i].acked_round >= round);
        if (has_responded && (raft_has(promoted, i) || can_acknowledge(raft, i))) {
            confirmed |= 1u << i;
        }
    }
    return (promoted & ~confirmed) == 0 && raft_count(confirmed) > raft_count(voters) / 2;
}

static void append_members(struct raft *raft, const struct raft_config *next)
{
    /* Thesis 4.1: majorities of both share a voter. */
    CHECK(raft_count(next->voters ^ raft->newest.voters) <= 1);
    struct raft_change change = {
        .kind = RAFT_CHANGE_MEMBERS, .member = RAFT_NO_MEMBER, .config = *next};
    change.config.has_addresses = true;
    raft->due_voters = 0;
    raft_stage_own(raft, &change);
}

/* For the changes that the leader makes by itself. Called again at each response. */
static void append_when_confirmed(struct raft *raft, const struct raft_config *next)
{
    if (raft->due_voters != next->voters) {
        raft_reads_probe(raft, next->voters);
        raft->due_voters = next->voters;
        raft->due_round = raft->round_newest;
    }
    if (is_quorum_confirmed(raft, next->voters, raft->due_round)) {
        append_members(raft, next);
    }
}

static void take_out(struct raft_config *config, raft_member member)
{
    config->voters &= ~(1u << member);
    config->learners &= ~(1u << member);
    config->replicas &= ~(1u << member);
    config->incarnations[member] = 0;
    config->joined[member] = 0;
    config->replaces[member] = 0;
    config->who[member] = NULL;
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        if (config->replaces[i] == member + 1) {
            config->replaces[i] = 0;
        }
    }
}

/* Appends an ADMIT if one is due. */
static bool admit(struct raft *raft)
{
    RAFT_FOR_EACH (i, raft->config.voters & ~(1u << raft->self)) {
        const struct member *member = &raft->members[i];
        bool is_due =
            member->incarnation != raft->config.incarnations[i] || raft_has(raft->unsealed, i);
        if (!member->is_connected || member->incarnation == 0 || !is_due) {
            continue;
        }
        /* It holds, durably, all that may ever have counted on the old incarnation; the second
         * time also the first ADMIT, so that it knows that it may vote. */
        if ((member->progress == PROGRESS_REPLICATE && member->match_index >= raft->commit_index) ||
            is_full_but_level(raft, member)) {
            struct raft_change change = {
                .kind = RAFT_CHANGE_ADMIT, .member = i, .incarnation = member->incarnation};
            raft_stage_own(raft, &change);
            return true;
        }
    }
    return false;
}

/* It has caught up, so that the entries which need it can be committed (thesis 4.2.1). What it
 * acknowledged before it was added may be from a life that has ended with a removal. */
static bool is_ready_to_vote(const struct raft *raft, raft_member i)
{
    const struct member *member = &raft->members[i];
    bool is_fit =
        member->progress == PROGRESS_REPLICATE && !member->is_full && !member->cannot_lead;
    /* Where the data fills the leader too, a full successor is as good as any. */
    return is_heard(raft, i) && (is_fit || (raft->is_full && is_full_but_level(raft, member))) &&
           member->match_index >= raft->newest.joined[i] &&
           member->match_index + RAFT_PROMOTE_LAG >= raft->commit_index;
}

/* Removes a voter once its successor is one. A voter that is gone already only raises the majority
 * that is needed: it is removed first, when its successor is ready. */
static bool retire(struct raft *raft)
{
    RAFT_FOR_EACH (i, raft_config_members(&raft->newest)) {
        raft_member old = (raft_member)raft->newest.replaces[i] - 1;
        if (old == RAFT_NO_MEMBER) {
            continue;
        }
        bool is_gone = !is_heard(raft, old) || !raft_member_counts(raft, old);
        bool is_due = raft_has(raft->newest.voters, i) || (is_gone && is_ready_to_vote(raft, i));
        if (is_due && is_quorum_heard(raft, raft->newest.voters & ~(1u << old))) {
            struct raft_config next = raft->newest;
            take_out(&next, old);
            append_when_confirmed(raft, &next);
            return true;
        }
    }
    return false;
}

static void make_voter(const struct raft *raft, struct raft_config *config, raft_member member)
{
    config->learners &= ~(1u << member);
    config->replicas &= ~(1u << member);
    config->voters |= 1u << member;
    config->incarnations[member] = raft->members[member].incarnation;
}

static void make_replica(struct raft_config *config, raft_member member)
{
    config->voters &= ~(1u << member);
    config->learners |= 1u << member;
    config->replicas |= 1u << member;
    config->incarnations[member] = 0;
}

/* Makes a learner a voter. Even numbers of voters bear no more failures than the odd ones below, so
 * a learner waits for a second one while the number is odd, unless it replaces somebody. */
static bool promote(struct raft *raft)
{
    raft_member chosen = RAFT_NO_MEMBER;
    int ready = 0;
    bool is_odd = raft_count(raft->newest.voters) % 2 == 1;
    RAFT_FOR_EACH (i, raft->newest.learners & ~raft->newest.replicas) {
        if (!is_ready_to_vote(raft, i)) {
            continue;
        }
        bool is_successor = raft->newest.replaces[i] != 0;
        ready += is_successor ? 2 : 1;
        /* The successor of a voter that was removed first has lost its mark. It is the newest. */
        if (chosen == RAFT_NO_MEMBER || is_successor ||
            (!is_odd && raft->newest.joined[i] > raft->newest.joined[chosen])) {
            chosen = i;
        }
    }
    if (ready < (is_odd ? 2 : 1) || !is_quorum_heard(raft, raft->newest.voters)) {
        return false;
    }
    struct raft_config next = raft->newest;
    make_voter(raft, &next, chosen);
    append_when_confirmed(raft, &next);
    return true;
}

void raft_membership_advance(struct raft *raft)
{
    bool is_due = may_change(raft) && !admit(raft) &&
                  (retire(raft) || (raft->newest.learners != 0 && promote(raft)));
    if (!is_due) {
        raft->due_voters = 0;
    }
}

static bool has_room_for_voter(const struct raft_config *config)
{
    int staying = raft_count(raft_config_members(config) & ~config->replicas);
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        staying -= config->replaces[i] != 0;
    }
    return staying < CLUSTER_VOTERS_MAX;
}

static bool has_room_for_replica(const struct raft_config *config)
{
    return raft_count(config->replicas) < CLUSTER_REPLICAS_MAX;
}

static bool is_being_replaced(const struct raft_config *config, raft_member member)
{
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        if (config->replaces[i] == member + 1) {
            return true;
        }
    }
    return false;
}

static enum raft_change_answer check_addition(const struct raft *raft,
                                              const struct raft_request *request)
{
    const struct raft_config *config = &raft->newest;
    raft_member old = request->replaces;
    if (raft_has(raft_config_members(config), request->member)) {
        return RAFT_CHANGE_EXISTS;
    }
    if (old != RAFT_NO_MEMBER && !raft_has(raft_config_members(config), old)) {
        return RAFT_CHANGE_UNKNOWN;
    }
    /* Only replacements lead to so many members. Some numbers are kept for those that have left. */
    if (raft_count(raft_config_members(config)) >= CLUSTER_MEMBERS_MAX - spare_numbers) {
        return RAFT_CHANGE_RUNNING;
    }
    if (old != RAFT_NO_MEMBER) {
        return is_being_replaced(config, old) ? RAFT_CHANGE_RUNNING : RAFT_CHANGE_NOW;
    }
    bool has_room = request->kind == RAFT_ADD_REPLICA ? has_room_for_replica(config)
                                                      : has_room_for_voter(config);
    return has_room ? RAFT_CHANGE_NOW : RAFT_CHANGE_TOO_MANY;
}

static enum raft_change_answer check_promotion(const struct raft *raft, raft_member member)
{
    const struct raft_config *config = &raft->newest;
    if (raft_has(config->voters, member)) {
        return RAFT_CHANGE_NOW;
    }
    if (raft_has(config->replicas, member) && !has_room_for_voter(config)) {
        return RAFT_CHANGE_TOO_MANY;
    }
    if (!is_ready_to_vote(raft, member)) {
        return RAFT_CHANGE_UNFIT;
    }
    return is_quorum_heard(raft, config->voters) ? RAFT_CHANGE_NOW : RAFT_CHANGE_LOSES_QUORUM;
}

static enum raft_change_answer check_demotion(const struct raft *raft, raft_member member)
{
    const struct raft_config *config = &raft->newest;
    if (raft_has(config->replicas, member)) {
        return RAFT_CHANGE_NOW;
    }
    if (config->replaces[member] != 0 || is_being_replaced(config, member)) {
        return RAFT_CHANGE_RUNNING;
    }
    if (!has_room_for_replica(config)) {
        return RAFT_CHANGE_TOO_MANY;
    }
    bool keeps_quorum = !raft_has(config->voters, member) ||
                        is_quorum_heard(raft, config->voters & ~(1u << member));
    return keeps_quorum ? RAFT_CHANGE_NOW : RAFT_CHANGE_LOSES_QUORUM;
}

enum raft_change_answer raft_check_change(const struct raft *raft,
                                          const struct raft_request *request)
{
    if (!is_leader(raft)) {
        return RAFT_CHANGE_NOT_LEADER;
    }
    if (!may_change(raft)) {
        return RAFT_CHANGE_WAIT;
    }
    if (request->kind == RAFT_ADD_MEMBER || request->kind == RAFT_ADD_REPLICA) {
        return check_addition(raft, request);
    }
    if (!raft_has(raft_config_members(&raft->newest), request->member)) {
        return RAFT_CHANGE_UNKNOWN;
    }
    if (request->kind == RAFT_PROMOTE_MEMBER) {
        return check_promotion(raft, request->member);
    }
    if (request->kind == RAFT_DEMOTE_MEMBER) {
        return check_demotion(raft, request->member);
    }
    uint32_t left = raft->newest.voters & ~(1u << request->member);
    if (request->kind == RAFT_REMOVE_MEMBER && left != raft->newest.voters &&
        !is_quorum_heard(raft, left)) {
        return RAFT_CHANGE_LOSES_QUORUM;
    }
    return RAFT_CHANGE_NOW;
}

static uint32_t voters_after(const struct raft *raft, const struct raft_request *request)
{
    switch (request->kind) {
    case RAFT_REMOVE_MEMBER:
    case RAFT_DEMOTE_MEMBER:
        return raft->newest.voters & ~(1u << request->member);
    case RAFT_PROMOTE_MEMBER:
        return raft->newest.voters | 1u << request->member;
    case RAFT_ADD_MEMBER:
    case RAFT_ADD_REPLICA:
    case RAFT_UPDATE_MEMBER:
        break;
    }
    return raft->newest.voters;
}

bool raft_is_change_confirmed(const struct raft *raft, const struct raft_request *request)
{
    uint32_t voters = voters_after(raft, request);
    return voters == raft->newest.voters || is_quorum_confirmed(raft, voters, request->round);
}

void raft_membership_confirm(struct raft *raft, const struct raft_request *request)
{
    CHECK(is_leader(raft));
    raft_reads_probe(raft, voters_after(raft, request));
}

int raft_membership_change(struct raft *raft, const struct raft_request *request)
{
    if (raft_check_change(raft, request) != RAFT_CHANGE_NOW ||
        !raft_is_change_confirmed(raft, request)) {
        return ERR_BUSY;
    }
    struct raft_config next = raft->newest;
    raft_member member = request->member;
    switch (request->kind) {
    case RAFT_ADD_MEMBER:
    case RAFT_ADD_REPLICA:
        if (request->kind == RAFT_ADD_REPLICA || raft_has(next.replicas, request->replaces)) {
            make_replica(&next, member);
        }
        if (raft_has(next.learners, request->replaces)) {
            next.replaces[member] = next.replaces[request->replaces];
            take_out(&next, request->replaces);
        } else if (request->replaces != RAFT_NO_MEMBER) {
            next.replaces[member] = (uint8_t)(request->replaces + 1);
        }
        next.learners |= 1u << member;
        next.joined[member] = raft->last_index + 1;
        next.who[member] = request->who;
        break;
    case RAFT_REMOVE_MEMBER:
        take_out(&next, member);
        break;
    case RAFT_UPDATE_MEMBER:
        next.who[member] = request->who;
        break;
    case RAFT_PROMOTE_MEMBER:
        if (!raft_has(next.voters, member)) { /* a voter's incarnation changes only by ADMIT */
            make_voter(raft, &next, member);
        }
        break;
    case RAFT_DEMOTE_MEMBER:
        make_replica(&next, member);
        break;
    }
    append_members(raft, &next);
    return 0;
}
