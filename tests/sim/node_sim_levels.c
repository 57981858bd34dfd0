/* Each seed has its own mixture of faults and speeds: a run in which everything goes wrong all the
 * time finds less than many runs in each of which a few things do ("swarm testing", Groce et al.,
 * ISSTA 2012). */
#include "node_sim.h"

#include <string.h>

/* Lower seeds have no replicas. */
#define REPLICAS_SEED_MIN 5000000000
/* Lower seeds have no uploads: the kept ones, and those that catch rare mutants, are among them. */
#define FILES_SEED_MIN 1000000000
/* The same for webhooks. */
#define HOOKS_SEED_MIN 2000000000
/* And for large stores. */
#define LARGE_SEED_MIN 4000000000
/* From this seed on, frequent read rounds ask only a majority. */
#define PATIENCE_SEED_MIN 6000000000
/* Lower seeds have no team, no absent member, and no flush at the end of a compaction. */
#define TEAM_SEED_MIN 8000000000

static void choose_speeds(struct sim *sim, struct sim_levels *levels)
{
    levels->election_timeout_ns = sim_between(sim, 100 * MS, 500 * MS);
    levels->heartbeat_ns = levels->election_timeout_ns / (3 + sim_below(sim, 4));
    levels->latency_min_ns = sim_between(sim, 50 * US, 2 * MS);
    levels->latency_max_ns = levels->latency_min_ns + sim_between(sim, 100 * US, 20 * MS);
    levels->keepalive_ns = sim_between(sim, 200 * MS, 1500 * MS);
    levels->sync_min_ns = sim_between(sim, 20 * US, 2 * MS);
    levels->sync_max_ns = levels->sync_min_ns + sim_between(sim, 50 * US, 10 * MS);
    levels->stall_permille = sim_one_in(sim, 3) ? (unsigned)sim_below(sim, 30) : 0;
    levels->skew_ppm_max = sim_one_in(sim, 2) ? (int64_t)sim_below(sim, 100000) : 100;
    levels->nested_permille = sim_one_in(sim, 2) ? 500 : 0;
    if (sim_one_in(sim, 4)) {
        levels->drop_permille = (unsigned)sim_below(sim, 100);
        levels->duplicate_permille = (unsigned)sim_below(sim, 100);
        levels->reorder_permille = (unsigned)sim_below(sim, 100);
    }
}

static void choose_sizes(struct sim *sim, struct sim_levels *levels)
{
    unsigned dice = (unsigned)sim_below(sim, 10);
    levels->node_count = dice == 0 ? 1 : dice <= 2 ? 5 : 3;
    levels->segment_bytes = (uint32_t)sim_between(sim, 16 << 10, 64 << 10);
    levels->snapshot_interval_ns = sim_between(sim, 50 * MS, 1500 * MS);
    levels->snapshot_threshold = sim_between(sim, 1, 60);
    levels->trailing_logs = sim_one_in(sim, 2) ? 0 : sim_below(sim, 50);
    levels->requests_max = sim_one_in(sim, 5) ? 3 : 1000;
    levels->client_count = 1 + (unsigned)sim_below(sim, 6);
    levels->subscriber_count = (unsigned)sim_below(sim, 4);
    levels->channel_count = 1 + (unsigned)sim_below(sim, 3);
    levels->key_count = 1 + (unsigned)sim_below(sim, 3);
    levels->think_ns = sim_between(sim, 1 * MS, 60 * MS);
    levels->payload_bytes_max = sim_one_in(sim, 4) ? 2500 : 64;
    levels->operations_max = 60 + (unsigned)sim_below(sim, 240);
}

static void choose_faults(struct sim *sim, struct sim_levels *levels)
{
    for (int i = 0; i < FAULT_KINDS; i++) {
        levels->fault_weights[i] = sim_one_in(sim, 2) ? 1 + (unsigned)sim_below(sim, 8) : 0;
        levels->fault_weight_sum += levels->fault_weights[i];
    }
    levels->faults_ns = sim_between(sim, 1000 * MS, 5000 * MS);
    levels->fault_interval_ns = sim_between(sim, 20 * MS, 500 * MS);
}

static enum sim_origin origin_of(uint64_t seed)
{
    const uint64_t dice = seed % 43;
    return dice < 6 ? ORIGIN_FLOOR : dice < 13 ? ORIGIN_OLD_LOG : ORIGIN_NEW;
}

bool sim_levels_has_changes(uint64_t seed)
{
    return seed % 11 >= 8;
}

bool sim_levels_has_team(uint64_t seed)
{
    return seed >= TEAM_SEED_MIN && seed % 31 < 10;
}

bool sim_levels_has_files(uint64_t seed)
{
    return seed >= FILES_SEED_MIN && seed % 23 < 8 && !sim_levels_has_team(seed);
}

bool sim_levels_has_hooks(uint64_t seed)
{
    return seed >= HOOKS_SEED_MIN && seed % 29 < 10 && !sim_levels_has_team(seed);
}

void sim_levels_choose(struct sim *sim, struct sim_levels *levels)
{
    memset(levels, 0, sizeof(*levels));
    choose_speeds(sim, levels);
    choose_sizes(sim, levels);
    choose_faults(sim, levels);
    /* By the seed itself: the runs of all other seeds, kept ones among them, stay as they were. */
    levels->origin = origin_of(sim->seed);
    if (levels->origin != ORIGIN_NEW) {
        /* The upgrade takes a few restarts, and faults and clients must outlast it. */
        levels->faults_ns += 2 * NS_PER_S;
        levels->operations_max *= 2;
    }
    levels->has_batches = sim->seed % 5 < 2;
    levels->has_lives =
        sim->seed % 7 == 3 || (sim->seed % 7 > 4 && sim_levels_has_hooks(sim->seed));
    levels->has_trims = sim->seed % 3 == 0 || levels->has_lives;
    levels->has_team = sim_levels_has_team(sim->seed);
    levels->has_accounts = sim->seed % 19 < 6 && !levels->has_team;
    levels->has_private_channels = sim->seed % 17 >= 4 && sim->seed % 17 < 7 && !levels->has_team;
    levels->has_compactions = sim->seed % 5 == 3;
    levels->has_late_flushes = sim->seed >= TEAM_SEED_MIN;
    levels->has_large_stores = sim->seed >= LARGE_SEED_MIN && sim->seed % 37 < 25;
    levels->read_patience_ns = sim->seed >= PATIENCE_SEED_MIN ? (1 + sim->seed % 97) * MS : 0;
    levels->has_log_threads = sim->seed % 2 == 0;
    levels->has_close_clocks = sim->seed % 13 < 9;
    levels->has_broken_clock = sim->seed % 4 == 1;
    if (levels->has_broken_clock) {
        levels->fault_weights[FAULT_CLOCK] += 4;
        levels->fault_weight_sum += 4;
    }
    levels->published = sim->seed % 7 < 2 ? 40 : 0;
    if (sim_levels_has_files(sim->seed) || levels->has_team) {
        levels->file_quota_bytes =
            FILE_CHUNK_BYTES * (sim_one_in(sim, 2) ? 1000 : 4 + sim_below(sim, 20));
    }
    levels->founder_count = levels->node_count;
    levels->has_changes = sim_levels_has_changes(sim->seed);
    levels->has_replicas = levels->has_changes && sim->seed >= REPLICAS_SEED_MIN;
    levels->has_absentee = levels->has_changes && levels->founder_count > 1 &&
                           sim->seed >= TEAM_SEED_MIN && sim->seed % 41 < 10;
    if (levels->has_changes) {
        levels->node_count += 2;
        /* Links to former members last for seconds: some runs go beyond that. */
        uint64_t stretch = sim_one_in(sim, 4) ? 5 : 1;
        levels->faults_ns *= stretch;
        levels->think_ns *= stretch;
    }
}
