/* Adding, removing and replacing members: who counts, and when a change is allowed. */
#include "raft_testing.h"

static const struct cluster_member record;

static struct raft_request request(enum raft_request_kind kind, raft_member member)
{
    return (struct raft_request){
        .kind = kind, .member = member, .who = &record, .replaces = RAFT_NO_MEMBER};
}

/* Appends the change, durably here. */
static void change(struct solo *solo, enum raft_request_kind kind, raft_member member)
{
    struct raft_request wanted = request(kind, member);
    assert_int_equal(raft_check_change(solo->raft, &wanted), RAFT_CHANGE_NOW);
    solo_change(solo, wanted);
    solo_persisted(solo);
}

/* Leads in term 2 with everything up to entry 3 committed by all three. */
static struct solo *make_leader(void)
{
    struct solo *solo = make_solo(3, (raft_term[]){1, 1, 0}, 1);
    solo_lead(solo);
    solo_kind(solo, RAFT_EVENT_REPLICATE);
    solo_message(solo, acked(1, 2, 3, 0));
    solo_message(solo, acked(2, 2, 3, 0));
    assert_int_equal(solo_status(solo).commit_index, 3);
    return solo;
}

/* Has everything, says the member. */
static void catch_up(struct solo *solo, raft_member member)
{
    solo_kind(solo, RAFT_EVENT_REPLICATE);
    solo_message(solo, acked(member, 2, solo->last, 0));
    solo_persisted(solo);
}

static void test_nothing_changes_before_an_entry_of_the_own_term_is_committed(void **state)
{
    (void)state;
    struct solo *solo = make_solo(3, (raft_term[]){1, 1, 0}, 1);
    solo_lead(solo);
    struct raft_request wanted = request(RAFT_REMOVE_MEMBER, 2);
    assert_int_equal(raft_check_change(solo->raft, &wanted), RAFT_CHANGE_WAIT);
    const struct raft_effects *effects;
    struct raft_event event = {.kind = RAFT_EVENT_CHANGE, .now_ns = solo->now_ns, .change = wanted};
    assert_int_equal(raft_step(solo->raft, &event, &effects), ERR_BUSY);
    assert_int_equal(effects->append_count, 0);
    solo_kind(solo, RAFT_EVENT_REPLICATE);
    solo_message(solo, acked(1, 2, 3, 0));
    assert_int_equal(raft_check_change(solo->raft, &wanted), RAFT_CHANGE_NOW);
    free_solo(solo);
}

static void test_changes_come_one_at_a_time(void **state)
{
    (void)state;
    struct solo *solo = make_leader();
    change(solo, RAFT_ADD_MEMBER, 3);
    struct raft_request second = request(RAFT_ADD_MEMBER, 4);
    assert_int_equal(raft_check_change(solo->raft, &second), RAFT_CHANGE_WAIT);
    solo_message(solo, acked(1, 2, 4, 0));
    assert_int_equal(raft_check_change(solo->raft, &second), RAFT_CHANGE_NOW);
    free_solo(solo);
}

static void test_learner_counts_for_nothing(void **state)
{
    (void)state;
    struct solo *solo = make_leader();
    change(solo, RAFT_ADD_MEMBER, 3);
    solo_hello(solo, 3, 1, 104);
    catch_up(solo, 3);
    assert_int_equal(solo_status(solo).commit_index, 3);
    solo_message(solo, acked(2, 2, 4, 0));
    assert_int_equal(solo_status(solo).commit_index, 4);
    assert_int_equal(solo_status(solo).learners, 1u << 3);
    assert_false(solo_status(solo).members[3].is_whole);
    free_solo(solo);
}

/* Two learners have caught up: the first of them votes with the entry that says so. */
static struct solo *make_four(void)
{
    struct solo *solo = make_leader();
    for (raft_member i = 3; i < 5; i++) {
        change(solo, RAFT_ADD_MEMBER, i);
        solo_hello(solo, i, 1, 101 + (uint64_t)i);
        solo_message(solo, acked(1, 2, solo->last, 0));
        solo_message(solo, acked(2, 2, solo->last, 0));
    }
    assert_int_equal(solo_status(solo).voters, 7);
    catch_up(solo, 3);
    assert_int_equal(solo_status(solo).voters, 7); /* one alone would make an even number */
    catch_up(solo, 4);
    solo_confirm(solo, 1u << 1 | 1u << 2);
    assert_int_equal(solo_status(solo).voters, 7); /* the learner may be gone by now */
    solo_confirm(solo, 1u << 3);
    solo_persisted(solo);
    assert_int_equal(solo_status(solo).voters, 15);
    assert_int_equal(solo->last, 6);
    return solo;
}

static void test_change_is_in_force_when_it_is_appended(void **state)
{
    (void)state;
    struct solo *solo = make_four();
    solo_message(solo, acked(1, 2, 6, 0));
    assert_int_equal(solo_status(solo).commit_index, 5); /* two of four are no majority */
    solo_message(solo, acked(3, 2, 6, 0)); /* the new voter counts for its own entry */
    assert_int_equal(solo_status(solo).commit_index, 6);
    free_solo(solo);
}

static void test_second_learner_of_a_pair_follows(void **state)
{
    (void)state;
    struct solo *solo = make_four();
    solo_message(solo, acked(1, 2, 6, 0));
    solo_message(solo, acked(3, 2, 6, 0));
    solo_message(solo, acked(4, 2, 6, 0));
    solo_confirm(solo, 1u << 1 | 1u << 4);
    assert_int_equal(solo_status(solo).voters, 31);
    assert_int_equal(solo_status(solo).learners, 0);
    free_solo(solo);
}

static void test_change_is_undone_when_it_is_cut_off(void **state)
{
    (void)state;
    struct solo *solo = make_leader();
    change(solo, RAFT_REMOVE_MEMBER, 2);
    assert_int_equal(solo_status(solo).voters, 3);
    struct raft_entry other = {.term = 3};
    struct raft_message append = append_of(2, 3, 3, 2, 3);
    append.append_request.entries = &other;
    append.append_request.count = 1;
    solo_message(solo, append);
    assert_int_equal(solo_status(solo).voters, 7);
    assert_true(solo->effects->is_config_changed);
    free_solo(solo);
}

static void test_removal_that_would_lose_the_quorum_is_refused(void **state)
{
    (void)state;
    struct solo *solo = make_leader();
    struct raft_event lost = {.kind = RAFT_EVENT_STREAM_LOST};
    lost.stream.peer = 2;
    lost.stream.epoch = 1;
    solo_step(solo, lost);
    struct raft_request living = request(RAFT_REMOVE_MEMBER, 1);
    struct raft_request dead = request(RAFT_REMOVE_MEMBER, 2);
    assert_int_equal(raft_check_change(solo->raft, &living), RAFT_CHANGE_LOSES_QUORUM);
    assert_int_equal(raft_check_change(solo->raft, &dead), RAFT_CHANGE_NOW);
    free_solo(solo);
}

static void test_removal_waits_for_new_responses_of_the_remaining_voters(void **state)
{
    struct solo *solo = make_leader();
    struct raft_request wanted = request(RAFT_REMOVE_MEMBER, 1);
    assert_false(raft_is_change_confirmed(solo->raft, &wanted));
    solo_step(solo, (struct raft_event){.kind = RAFT_EVENT_CONFIRM, .change = wanted});
    wanted.round = raft_newest_round(solo->raft);
    solo_message(solo, acked(1, 2, 3, wanted.round));
    solo_message(solo, acked(2, 2, 3, wanted.round - 1)); /* it was on its way */
    const struct raft_effects *effects;
    struct raft_event event = {.kind = RAFT_EVENT_CHANGE, .now_ns = solo->now_ns, .change = wanted};
    assert_int_equal(raft_step(solo->raft, &event, &effects), ERR_BUSY);
    solo_message(solo, acked(2, 2, 3, wanted.round));
    assert_true(raft_is_change_confirmed(solo->raft, &wanted));
    free_solo(solo);
}

static void test_replaced_voter_stays_until_the_remaining_voters_have_responded(void **state)
{
    struct solo *solo = make_leader();
    struct raft_request wanted = request(RAFT_ADD_MEMBER, 3);
    wanted.replaces = 2;
    solo_change(solo, wanted);
    solo_persisted(solo);
    catch_up(solo, 1);
    solo_step(solo, (struct raft_event){.kind = RAFT_EVENT_STREAM_LOST,
                                        .stream = {.peer = 2, .epoch = 1}});
    solo_hello(solo, 3, 1, 104);
    catch_up(solo, 3);
    solo_confirm(solo, 1u << 3);
    assert_int_equal(solo_status(solo).voters, 7);
    solo_confirm(solo, 1u << 1);
    assert_int_equal(solo_status(solo).voters, 3);
    free_solo(solo);
}

static void test_removal_that_leaves_the_quorum_to_a_full_disk_is_refused(void **state)
{
    struct solo *solo = make_leader();
    struct raft_message answer = acked(2, 2, 3, 0);
    answer.append_response.is_full = true;
    solo_message(solo, answer);
    struct raft_request healthy = request(RAFT_REMOVE_MEMBER, 1);
    struct raft_request full = request(RAFT_REMOVE_MEMBER, 2);
    assert_int_equal(raft_check_change(solo->raft, &healthy), RAFT_CHANGE_LOSES_QUORUM);
    assert_int_equal(raft_check_change(solo->raft, &full), RAFT_CHANGE_NOW);
    free_solo(solo);
}

/* The only voter, with a learner, which is number 1. */
static struct solo *make_lone_voter(void)
{
    static const raft_index index = 1;
    static const struct raft_change members = {
        .kind = RAFT_CHANGE_MEMBERS,
        .member = RAFT_NO_MEMBER,
        .config = {.voters = 1, .learners = 2, .incarnations = {101}}};
    struct solo *solo = make_solo(1, (raft_term[]){1, 1, 0}, 1);
    solo->options.changes = &members;
    solo->options.change_indexes = &index;
    raft_destroy(solo->raft);
    assert_int_equal(raft_create(&solo->options, &solo->raft), 0);
    solo_hello(solo, 1, 1, 102);
    solo->now_ns += MS;
    solo_kind(solo, RAFT_EVENT_TICK);
    assert_int_equal(solo_status(solo).role, RAFT_LEADER);
    return solo;
}

static void test_the_last_voter_stays(void **state)
{
    (void)state;
    struct solo *solo = make_lone_voter();
    solo_persisted(solo);
    struct raft_request wanted = request(RAFT_REMOVE_MEMBER, 0);
    assert_int_equal(raft_check_change(solo->raft, &wanted), RAFT_CHANGE_LOSES_QUORUM);
    free_solo(solo);
}

static void test_removed_leader_does_not_count_itself(void **state)
{
    (void)state;
    struct solo *solo = make_leader();
    change(solo, RAFT_REMOVE_MEMBER, 0);
    solo_message(solo, acked(1, 2, 4, 0));
    assert_int_equal(solo_status(solo).commit_index, 3);
    solo_message(solo, acked(2, 2, 4, 0));
    assert_int_equal(solo_status(solo).commit_index, 4);
    solo_kind(solo, RAFT_EVENT_TICK); /* it hands over, */
    assert_non_null(solo_sent(solo, RAFT_TIMEOUT_NOW, 0));
    solo->now_ns += 2 * ELECTION_NS;
    solo_kind(solo, RAFT_EVENT_TICK);
    solo_kind(solo, RAFT_EVENT_TICK);
    assert_int_equal(solo_status(solo).role, RAFT_FOLLOWER); /* and does not stay in any case */
    solo->now_ns += 4 * ELECTION_NS;
    solo_kind(solo, RAFT_EVENT_TICK);
    assert_int_equal(solo_status(solo).role, RAFT_FOLLOWER);
    free_solo(solo);
}

/* It may be the only one that has the entry which removes it. */
static void test_who_is_removed_by_an_entry_that_is_not_committed_still_campaigns(void **state)
{
    (void)state;
    struct raft_change removal = {.kind = RAFT_CHANGE_MEMBERS, .member = RAFT_NO_MEMBER};
    raft_config_apply(&removal.config, &solo_genesis);
    removal.config.voters = 6;
    removal.config.incarnations[0] = 0;
    const struct raft_change changes[] = {solo_genesis, removal};
    const raft_index indexes[] = {1, 2};
    struct solo *solo = make_solo(3, (raft_term[]){1, 1, 0}, 1);
    solo->options.changes = changes;
    solo->options.change_indexes = indexes;
    solo->options.change_count = 2;
    raft_destroy(solo->raft);
    assert_int_equal(raft_create(&solo->options, &solo->raft), 0);
    solo_hellos(solo);
    solo->now_ns += 2 * ELECTION_NS;
    solo_kind(solo, RAFT_EVENT_TICK);
    assert_int_equal(solo_status(solo).role, RAFT_PRE_CANDIDATE);
    solo_message(solo, vote_response(1, 2, true)); /* its own vote is none: one of two */
    assert_int_equal(solo_status(solo).role, RAFT_PRE_CANDIDATE);
    solo_message(solo, vote_response(2, 2, true));
    assert_int_equal(solo_status(solo).role, RAFT_CANDIDATE);
    free_solo(solo);
}

/* By the candidate's log it may be a voter already. */
static void test_learner_votes_but_never_campaigns(void **state)
{
    (void)state;
    struct raft_change members = {.kind = RAFT_CHANGE_MEMBERS, .member = RAFT_NO_MEMBER};
    raft_config_apply(&members.config, &solo_genesis);
    members.config.voters = 6;
    members.config.learners = 1;
    members.config.incarnations[0] = 0;
    const raft_index index = 1;
    struct solo *solo = make_solo(3, (raft_term[]){1, 1, 0}, 1);
    solo->options.member_count = 0;
    solo->options.changes = &members;
    solo->options.change_indexes = &index;
    raft_destroy(solo->raft);
    assert_int_equal(raft_create(&solo->options, &solo->raft), 0);
    solo->now_ns += 4 * ELECTION_NS;
    solo_kind(solo, RAFT_EVENT_TICK);
    assert_int_equal(solo_status(solo).role, RAFT_FOLLOWER);
    struct raft_message vote = {.kind = RAFT_VOTE_REQUEST, .peer = 1, .term = 5};
    vote.vote_request.for_term = 5;
    vote.vote_request.last_index = 20;
    vote.vote_request.last_term = 4;
    assert_true(raft_would_grant(solo->raft, &vote, solo->now_ns));
    free_solo(solo);
}

static void test_vote_is_not_given_again_when_its_number_is(void **state)
{
    (void)state;
    struct solo *solo = make_solo(3, (raft_term[]){1, 1, 0}, 1);
    solo_hellos(solo);
    solo->now_ns += 2 * ELECTION_NS - MS;
    struct raft_message vote = {.kind = RAFT_VOTE_REQUEST, .peer = 7, .term = 5};
    vote.vote_request.for_term = 5;
    vote.vote_request.last_index = 20;
    vote.vote_request.last_term = 4;
    solo_message(solo, vote);
    assert_int_equal(solo_status(solo).voted_for, 7);
    struct raft_event renamed = {.kind = RAFT_EVENT_PEER_RENAMED};
    renamed.stream.peer = 7;
    solo_step(solo, renamed);
    assert_false(raft_would_grant(solo->raft, &vote, solo->now_ns));
    assert_int_equal(solo->effects->voted_for, RAFT_GONE_MEMBER);
    free_solo(solo);
}

static void test_lone_voter_leads_in_silence_until_its_vote_is_durable(void **state)
{
    (void)state;
    struct solo *solo = make_lone_voter();
    solo_kind(solo, RAFT_EVENT_REPLICATE);
    assert_null(solo_sent(solo, RAFT_APPEND_REQUEST, 0));
    solo_persisted(solo);
    solo_kind(solo, RAFT_EVENT_REPLICATE);
    assert_non_null(solo_sent(solo, RAFT_APPEND_REQUEST, 0));
    free_solo(solo);
}

/* ---- whole clusters ---- */

static bool has_voters(struct cluster *cluster, uint32_t voters)
{
    raft_member leader = cluster_leader(cluster);
    return leader != RAFT_NO_MEMBER && cluster_status(cluster, leader).voters == voters &&
           cluster_is_converged(cluster);
}

static bool has_all_five(struct cluster *cluster)
{
    return has_voters(cluster, 31);
}

static bool has_the_last_three(struct cluster *cluster)
{
    return has_voters(cluster, 28);
}

/* Asked again while an earlier change is not done. */
static void ask_until(struct cluster *cluster, enum raft_request_kind kind, raft_member member,
                      bool is_wanted)
{
    for (int i = 0; i < 1000; i++) {
        raft_member leader = cluster_leader(cluster);
        if (leader != RAFT_NO_MEMBER) {
            struct raft_status status = cluster_status(cluster, leader);
            if (((status.voters | status.learners) >> member & 1u) == is_wanted) {
                return;
            }
            cluster_change(cluster, leader, kind, member, RAFT_NO_MEMBER);
        }
        cluster_run(cluster, 10 * MS);
    }
    fail_msg("member %d cannot be changed", member);
}

/* The first leader's first probe of a new member carries GENESIS, which follows the backup. */
static void test_empty_nodes_join_a_restored_cluster(void **state)
{
    (void)state;
    static const enum raft_request_kind kinds[] = {RAFT_ADD_MEMBER, RAFT_ADD_REPLICA};
    for (int founders = 1; founders <= 3; founders += 2) {
        for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
            struct cluster *cluster = cluster_create(&(struct cluster_options){
                .count = founders + 1, .founders = founders, .seed = 1, .origin = 70});
            cluster_run(cluster, 3000 * MS);
            commit_some(cluster, 3);
            ask_until(cluster, kinds[i], founders, true);
            cluster_run(cluster, 3000 * MS);
            assert_true(cluster_status(cluster, founders).commit_index > 74);
            cluster_destroy(cluster);
        }
    }
}

static void test_three_become_five_and_three_others(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct cluster *cluster = make_growing(5, 3, seed);
        commit_some(cluster, 20);
        ask_until(cluster, RAFT_ADD_MEMBER, 3, true);
        ask_until(cluster, RAFT_ADD_MEMBER, 4, true);
        assert_true(cluster_run_until(cluster, has_all_five, 5000 * MS));
        commit_some(cluster, 20);
        ask_until(cluster, RAFT_REMOVE_MEMBER, 0, false);
        ask_until(cluster, RAFT_REMOVE_MEMBER, 1, false);
        assert_true(cluster_run_until(cluster, has_the_last_three, 5000 * MS));
        commit_some(cluster, 20);
        cluster_destroy(cluster);
    }
}

static void test_learner_that_never_started_stays_one(void **state)
{
    (void)state;
    struct cluster *cluster = make_growing(5, 3, 3);
    cluster_crash(cluster, 4, true, false);
    ask_until(cluster, RAFT_ADD_MEMBER, 3, true);
    ask_until(cluster, RAFT_ADD_MEMBER, 4, true);
    cluster_run(cluster, 5000 * MS);
    struct raft_status status = cluster_status(cluster, cluster_leader(cluster));
    assert_int_equal(status.voters, 7);
    assert_int_equal(status.learners, 24);
    ask_until(cluster, RAFT_REMOVE_MEMBER, 4, false); /* a slip can be undone */
    cluster_destroy(cluster);
}

static void replace(struct cluster *cluster, raft_member old, raft_member successor)
{
    cluster_run(cluster, 3000 * MS);
    cluster_change(cluster, cluster_leader(cluster), RAFT_ADD_MEMBER, successor, old);
    cluster_run(cluster, 3000 * MS);
}

static void test_who_replaces_a_successor_takes_over_its_task(void **state)
{
    struct cluster *cluster = make_growing(5, 3, 3);
    cluster_crash(cluster, 3, true, false);
    replace(cluster, 0, 3);
    replace(cluster, 3, 4);
    assert_int_equal(cluster_status(cluster, 4).voters, 1u << 1 | 1u << 2 | 1u << 4);
    cluster_destroy(cluster);
}

static void test_the_successor_of_a_dead_voter_goes_before_a_learner_that_waits(void **state)
{
    struct cluster *cluster = make_growing(5, 3, 3);
    ask_until(cluster, RAFT_ADD_MEMBER, 3, true);
    commit_some(cluster, 3);
    cluster_crash(cluster, 0, true, false);
    replace(cluster, 0, 4);
    assert_int_equal(cluster_status(cluster, 4).voters, 1u << 1 | 1u << 2 | 1u << 4);
    cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nothing_changes_before_an_entry_of_the_own_term_is_committed),
        cmocka_unit_test(test_changes_come_one_at_a_time),
        cmocka_unit_test(test_learner_counts_for_nothing),
        cmocka_unit_test(test_change_is_in_force_when_it_is_appended),
        cmocka_unit_test(test_second_learner_of_a_pair_follows),
        cmocka_unit_test(test_change_is_undone_when_it_is_cut_off),
        cmocka_unit_test(test_removal_that_would_lose_the_quorum_is_refused),
        cmocka_unit_test(test_removal_that_leaves_the_quorum_to_a_full_disk_is_refused),
        cmocka_unit_test(test_removal_waits_for_new_responses_of_the_remaining_voters),
        cmocka_unit_test(test_replaced_voter_stays_until_the_remaining_voters_have_responded),
        cmocka_unit_test(test_the_last_voter_stays),
        cmocka_unit_test(test_removed_leader_does_not_count_itself),
        cmocka_unit_test(test_who_is_removed_by_an_entry_that_is_not_committed_still_campaigns),
        cmocka_unit_test(test_learner_votes_but_never_campaigns),
        cmocka_unit_test(test_vote_is_not_given_again_when_its_number_is),
        cmocka_unit_test(test_lone_voter_leads_in_silence_until_its_vote_is_durable),
        cmocka_unit_test(test_empty_nodes_join_a_restored_cluster),
        cmocka_unit_test(test_three_become_five_and_three_others),
        cmocka_unit_test(test_learner_that_never_started_stays_one),
        cmocka_unit_test(test_who_replaces_a_successor_takes_over_its_task),
        cmocka_unit_test(test_the_successor_of_a_dead_voter_goes_before_a_learner_that_waits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
