/* For -check-config and -reload: checks what the configuration names. */
#ifndef RAFTOGRAM_DAEMON_CHECK_H
#define RAFTOGRAM_DAEMON_CHECK_H

#include "config/config.h"

#include <stddef.h>

/* Fails where a start or a reload would, in the same order, with one line in `error`. Creates,
 * changes and locks nothing, so the node may be running. Does not read the log or the store.
 * Touches no destination of backups, and no network. */
int daemon_check_files(const struct config *config, char *error, size_t error_size);
/* Writes, reads and deletes an object in each bucket, which a start does not. */
int daemon_check_buckets(const struct config *config, char *error, size_t error_size);
/* Tries to listen on the addresses whose keys occur in `keys`. One that is in use passes, since
 * the running node may hold its port. */
int daemon_check_addresses(const struct config *config, const char *keys, char *error,
                           size_t error_size);

#endif
