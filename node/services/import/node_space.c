/* Measures the volume and the store, for a dry run of ImportChannel. */
#include "services/import/node_space.h"

#include "driver/snapshots/backup_source.h"
#include "services/backups/backups.h"

#include <sys/param.h>
#include <sys/statvfs.h>

#define KEPT_STORE_BYTES_MAX (UINT64_C(64) << 20) /* the reserve of driver/space/space.c */

void import_fill_space(struct work *work, Raftogram__V1__ImportChannelResponse *out)
{
    struct dispatch *dispatch = work->dispatch;
    const struct dispatch_options *options = &dispatch->options;
    struct statvfs volume;
    if (options->backups == NULL || statvfs(options->backups->dir->path, &volume) != 0 ||
        volume.f_blocks == 0) {
        return;
    }
    struct store_stats stats;
    struct chat_backing *backing = chat_hold_store(dispatch->chat);
    struct store *store = chat_backing_store(backing);
    store->ops->get_stats(store, &stats);
    chat_release_store(dispatch->chat, backing);
    const uint64_t taken_bytes =
        stats.bytes_used - stats.bytes_free + MIN(stats.bytes_max / 8, KEPT_STORE_BYTES_MAX);

    struct backups_report report;
    const Raftogram__V1__BackupsStatus *backups = backups_fill_report(dispatch, true, &report);
    struct dispatch_node_status node;
    dispatch_get_node_status(dispatch, &node);
    Raftogram__V1__NodeSpace *space = PROTO_SET(&work->arena, out, space);
    space->node_id = arena_text(&work->arena, bytes_of_text(node.node_id));
    /* The volume's reserve is a file, so it is not among the free blocks. */
    space->free_bytes = (uint64_t)volume.f_bavail * volume.f_frsize + stats.bytes_free;
    space->store_free_bytes = stats.bytes_max - MIN(stats.bytes_max, taken_bytes);
    space->unused_bytes = stats.bytes_free;
    space->has_search = options->search != NULL;
    space->has_files_in_s3 = options->s3 != NULL;
    space->has_backups = backups != NULL;
    space->has_backups_on_data_disk = backups != NULL && backups->is_on_data_disk;
}
