/* Tells the service `backups` its settings, and how much of the volume it may use. */
#include "daemon/backups.h"

#include "daemon/reserve.h"
#include "services/backups/backups.h"

#include <stdio.h>
#include <stdlib.h>

#define KEPT_BYTES_MAX (UINT64_C(256) << 20) /* for the chat to grow, beyond the reserve, */
#define KEPT_SHARE 16                        /* or this fraction of a small volume */

static uint64_t spare_bytes(void *context)
{
    struct daemon *daemon = context;
    struct node_volume volume;
    if (!daemon_measure_volume(daemon, &volume)) {
        return UINT64_MAX;
    }
    const uint64_t segment = wal_segment_bytes(daemon->boot.wal);
    const uint64_t share = volume.total_bytes / KEPT_SHARE;
    const uint64_t kept = node_volume_reserve(volume.total_bytes, segment) + segment +
                          (share < KEPT_BYTES_MAX ? share : KEPT_BYTES_MAX);
    return volume.free_bytes > kept ? volume.free_bytes - kept : 0;
}

int daemon_start_backups(struct daemon *daemon, char *error, size_t error_size)
{
    const char *fstab = getenv("LIBMOUNT_FSTAB"); /* as for mount(8) */
    const struct backups_schedule_options options = {
        .config = &daemon->config->backups,
        .node_id = daemon->config->cluster.node_id,
        .fstab = fstab != NULL ? fstab : "/etc/fstab",
        .spare_bytes = spare_bytes,
        .context = daemon,
    };
    const int rc = backups_start_schedule(daemon->dispatch, &options);
    if (rc != 0) {
        (void)snprintf(error, error_size, "cannot start: not enough memory or threads");
    }
    return rc;
}
