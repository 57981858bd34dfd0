/* The first command of a newer format, which ends the rollback to releases that lack it. A new
 * cluster begins with one. In any other, the leader proposes one only if it will succeed. */
#ifndef RAFTOGRAM_DRIVER_FIRST_USE_H
#define RAFTOGRAM_DRIVER_FIRST_USE_H

#include "driver/node.h"

/* The weight of log entries that a forecast applies in one iteration of the event loop. */
#ifndef NODE_FORECAST_WEIGHT_MAX
#define NODE_FORECAST_WEIGHT_MAX 4096u
#endif
/* How long a forecast serves further commands, once it has caught up with the log. */
#define NODE_FORECAST_NS (500 * NS_PER_MS)

struct forecast;

/* Written by first_use.c alone. */
struct node_first_use {
    struct forecast *forecast; /* NULL: none */
    raft_term forecast_term;
    uint64_t forecast_until_ns;
    bool has_caught_up;

    struct node_request finalize;
    struct buf finalize_command; /* empty unless `finalize` is in flight */
    uint64_t finalize_retry_ns;
};

enum node_trial {
    NODE_TRIAL_NEEDLESS, /* the command's format is in use */
    NODE_TRIAL_PASSED,
    NODE_TRIAL_REFUSED, /* the caller proposes an empty entry in its place */
    NODE_TRIAL_LATER,   /* the forecast is catching up: try again in the next iteration */
    NODE_TRIAL_FAILED,
};

void node_first_use_finish(struct node *node);
/* Frees a forecast that is outdated. */
void node_first_use_turn(struct node *node);
/* Returns when there is something to do without a request; UINT64_MAX: never. */
uint64_t node_first_use_due_ns(const struct node *node);

/* In a new cluster, puts the command that finalizes in front of all waiting ones. */
void node_finalize_new_cluster(struct node *node);

/* Predicts the result of the stamped command as the entry after the log and the `count` entries of
 * `batch`, all of which the caller then proposes. `*refusal` is set with NODE_TRIAL_REFUSED, and
 * its views are valid until the next call. */
enum node_trial node_try_first_use(struct node *node, struct bytes command,
                                   const struct raft_entry *batch, uint32_t count,
                                   struct command_result *refusal);

#endif
