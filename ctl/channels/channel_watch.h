/* channels -watch. */
#ifndef RAFTOGRAM_CTL_CHANNEL_WATCH_H
#define RAFTOGRAM_CTL_CHANNEL_WATCH_H

#include "cli/arguments.h"

/* Prints every channel, then each one that changes, until Ctrl-C. Returns an exit code. */
[[nodiscard]] int channel_watch(struct cluster *cluster, const struct arguments *arguments);

#endif
