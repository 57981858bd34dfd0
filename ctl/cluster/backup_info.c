/* Describes a backup file as the cluster describes a backup that it sends. */
#include "cluster/backup_info.h"

#include "cluster/backup_files.h"
#include "cluster/backup_save.h"

#include <inttypes.h>
#include <stdio.h>

/* `backup info` verifies nothing, so a store that cannot be read has no files in S3 for it. */
static void read_bucket(struct backup_file *backup, struct backup_bucket *out)
{
    char error[BACKUP_ERROR_BYTES_MAX];
    struct store *store;
    struct store_read *read;
    if (backup_open_store(backup, &store, error, sizeof(error)) != 0) {
        return;
    }
    if (store->ops->read_begin(store, &read) == 0) {
        (void)backup_files_read_bucket(store, read, out);
        store->ops->read_end(read);
    }
    store->ops->close(store);
}

void backup_print_info(struct backup_file *backup, bool is_json, const char *members)
{
    const struct backup_info *info = &backup->info;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    char hash[17];
    cluster_id_to_hex(info->cluster_id, cluster_id);
    snprintf(hash, sizeof(hash), "%016" PRIx64, info->state_hash);
    Raftogram__V1__BackupHeader header = RAFTOGRAM__V1__BACKUP_HEADER__INIT;
    header.format = info->format;
    header.cluster_id = cluster_id;
    header.index = info->index;
    header.term = info->term;
    header.taken_unix_ms = (uint64_t)info->taken_ms;
    header.channel_count = info->channel_count;
    header.message_count = info->message_count;
    header.value_count = info->value_count;
    header.state_hash = hash;
    header.size_bytes = backup->bytes;
    struct backup_bucket bucket = {0};
    read_bucket(backup, &bucket);
    header.bucket_files = bucket.message.file_count > 0 ? &bucket.message : NULL;
    backup_print(&header, backup->object_count, backup->path, is_json, members, stdout);
    if (header.bucket_files != NULL && backup->object_count == 0 && !is_json) {
        puts("            not checked here: after a restore, run raftogramctl file verify");
    }
}
