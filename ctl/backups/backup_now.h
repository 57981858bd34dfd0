/* backup now and backup own. Both return an exit code. */
#ifndef RAFTOGRAM_CTL_BACKUP_NOW_H
#define RAFTOGRAM_CTL_BACKUP_NOW_H

#include "verbs.h"

/* Asks for one backup in each series: of one node for a bucket, and of every node with a folder. */
[[nodiscard]] int backup_now(struct cluster *cluster, const struct arguments *arguments);
/* Makes every node the owner of its series, and takes a backup. */
[[nodiscard]] int backup_own(struct cluster *cluster, const struct arguments *arguments);

#endif
