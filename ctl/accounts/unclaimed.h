/* `invite -unclaimed`: a link for each enabled person who has never logged in. */
#ifndef RAFTOGRAM_CTL_UNCLAIMED_H
#define RAFTOGRAM_CTL_UNCLAIMED_H

#include "cli/arguments.h"

/* Prints CSV, or a line of JSON for each person. Returns an exit code. */
[[nodiscard]] int unclaimed_invite(struct cluster *cluster, const struct arguments *arguments);

#endif
