/* What the nodes' status says of scheduled backups. */
#ifndef RAFTOGRAM_CTL_BACKUP_STATUS_H
#define RAFTOGRAM_CTL_BACKUP_STATUS_H

#include "raftogram/v1/cluster.pb-c.h"
#include "verbs.h"

/* True if the node writes to a bucket, which all nodes share. */
bool backup_status_is_shared(const Raftogram__V1__BackupsStatus *backups);
/* `statuses` are those of the members that have responded. */
void backup_status_print(const Raftogram__V1__StatusResponse *const *statuses, size_t count);
/* The subcommand: prints what -cluster takes for the running cluster. Returns an exit code. */
[[nodiscard]] int backup_series(struct cluster *cluster, const struct arguments *arguments);

#endif
