/* Starts the scheduled backups (services/backups/backups.h). */
#ifndef RAFTOGRAM_DAEMON_BACKUPS_H
#define RAFTOGRAM_DAEMON_BACKUPS_H

#include "daemon/daemon_internal.h"

/* After dispatch_attach(). Errors: ERR_NOMEM. */
[[nodiscard]] int daemon_start_backups(struct daemon *daemon, char *error, size_t error_size);

#endif
