/* Subcommands whose first operand says what to do. */
#ifndef RAFTOGRAM_CTL_ACTION_H
#define RAFTOGRAM_CTL_ACTION_H

#include "cli/arguments.h"

/* The first operand of a verb, such as `list` in `user list`. */
struct action {
    const char *name;
    const char *synopsis; /* of the operands after the name */
    size_t operands_min;  /* after the name */
    size_t operands_max;
    option_set options;
    int (*run)(struct cluster *cluster, const struct arguments *arguments);
};

/* Returns NULL if the first operand names none of the actions. */
const struct action *action_find(const struct action *actions, size_t count,
                                 const struct arguments *arguments);
/* Checks the operands and flags, and runs the action. Returns an exit code. */
[[nodiscard]] int action_run(const struct action *action, struct cluster *cluster,
                             const struct arguments *arguments);

/* Runs the action that the first operand names, or else lists the names in a complaint. */
[[nodiscard]] int action_dispatch(const struct action *actions, size_t count,
                                  struct cluster *cluster, const struct arguments *arguments);

#endif
