/* backup list, fetch, verify and prune: they work on the destination that a node's configuration
 * names, and need no cluster. */
#ifndef RAFTOGRAM_CTL_BACKUPS_SERIES_ACTIONS_H
#define RAFTOGRAM_CTL_BACKUPS_SERIES_ACTIONS_H

#include "cli/action.h"

/* Returns NULL for the other operands of `backup`, also for `verify FILE`. */
const struct action *series_find_action(const struct arguments *arguments);

struct series_session;
/* Prints its summary on stdout, and returns an exit code. Root may lose its privileges. */
[[nodiscard]] int series_verify(struct series_session *session);

#endif
