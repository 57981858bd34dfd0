/* The actions of `channel` that decide who follows it. The operands are the action's name and the
 * channel's id. Each returns an exit code. */
#ifndef RAFTOGRAM_CTL_JOINING_H
#define RAFTOGRAM_CTL_JOINING_H

#include "cli/arguments.h"

[[nodiscard]] int joining_join(struct cluster *cluster, const struct arguments *arguments);
/* Of a private channel, this ends the caller's membership. */
[[nodiscard]] int joining_leave(struct cluster *cluster, const struct arguments *arguments);
/* archive and unarchive. */
[[nodiscard]] int joining_set_archived(struct cluster *cluster, const struct arguments *arguments);
/* default and undefault. */
[[nodiscard]] int joining_set_default(struct cluster *cluster, const struct arguments *arguments);

#endif
