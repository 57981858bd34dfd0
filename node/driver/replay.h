/* Applies a log without a node, for salvage. */
#ifndef RAFTOGRAM_DRIVER_REPLAY_H
#define RAFTOGRAM_DRIVER_REPLAY_H

#include "backup/backup.h"
#include "chat/chat.h"
#include "storage/wal.h"

struct log_screen;

/* Applies every entry after chat_applied(), committed or not, and writes the result to the store.
 * Changes of members are skipped, so the result is only fit for a backup: a restore drops the
 * members. No other thread may use `wal` or `chat`. `screen` may be NULL.
 * Errors: those of wal_read(), chat_apply(), chat_flush(), the screen and the watch. */
[[nodiscard]] int replay_whole_log(struct wal *wal, struct chat *chat, struct log_screen *screen,
                                   const struct backup_watch *watch);

#endif
