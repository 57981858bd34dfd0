/* Applies a log without a node: one thread applies, flushes and sweeps in turn. */
#include "driver/replay.h"

#include "base/errors.h"
#include "chat/records/log_screen.h"
#include "driver/membership/membership_codec.h"
#include "raft/raft.h"

#define BATCH_ENTRIES_MAX 4096
#define SWEEP_ROWS 65536

/* The first entry counts: it has the cluster's id, and the key of the client ids derives from it.
 */
static int apply_config(struct chat *chat, const struct wal_entry *entry, struct store_meta *meta)
{
    struct buf first = {0};
    struct bytes config = {meta->config, meta->config_size};
    int rc = 0;
    if (entry->index == 1) {
        rc = node_config_of_genesis(entry->data, &first, meta->cluster_id);
        config = buf_bytes(&first);
    }
    if (rc == 0) {
        rc = chat_apply_config(chat, entry->index, entry->term, config, meta->cluster_id);
    }
    buf_finish(&first);
    return rc;
}

static int apply_command(struct chat *chat, struct wal_entry *entry, struct log_screen *screen)
{
    struct command_result result;
    if (screen == NULL) {
        return chat_apply(chat, entry->index, entry->term, entry->data, &result);
    }
    int rc = log_screen_entry(screen, chat, &entry->data);
    if (rc == 0) {
        rc = chat_apply(chat, entry->index, entry->term, entry->data, &result);
    }
    chat_apply_end(chat); /* publishes the entry */
    if (rc == 0) {
        rc = log_screen_take_result(screen, entry->data, &result);
    }
    chat_apply_begin(chat);
    return rc;
}

static int apply_batch(struct wal *wal, struct chat *chat, struct log_screen *screen)
{
    struct store_meta meta;
    chat_get_meta(chat, &meta);
    uint64_t last = meta.applied_index == 0 ? 1 : meta.applied_index + BATCH_ENTRIES_MAX;
    last = last < wal_last_index(wal) ? last : wal_last_index(wal);
    int rc = 0;
    chat_apply_begin(chat);
    for (uint64_t index = meta.applied_index + 1; rc == 0 && index <= last && !chat_is_full(chat);
         index++) {
        struct wal_entry entry;
        rc = wal_read(wal, index, &entry);
        if (rc == 0) {
            rc = entry.type == RAFT_ENTRY_CONFIG_CHANGE ? apply_config(chat, &entry, &meta)
                                                        : apply_command(chat, &entry, screen);
        }
    }
    chat_apply_end(chat);
    return rc;
}

int replay_whole_log(struct wal *wal, struct chat *chat, struct log_screen *screen,
                     const struct backup_watch *watch)
{
    int rc = 0;
    while (rc == 0 && chat_durable_applied(chat) < wal_last_index(wal)) {
        rc = apply_batch(wal, chat, screen);
        if (rc == 0) {
            rc = chat_flush(chat, CHAT_FLUSH_NOW, 0);
        }
        if (rc == 0) {
            rc = watch->look(watch->context);
        }
    }
    /* Rows of trimmed and purged messages would be copied into the backup. */
    for (bool is_swept = false; rc == 0 && !is_swept;) {
        rc = chat_sweep(chat, SWEEP_ROWS, &is_swept);
        if (rc == 0) {
            rc = watch->look(watch->context);
        }
    }
    return rc;
}
