/* Writes a backup from the data_dir of a stopped node. */
#ifndef RAFTOGRAM_DAEMON_SALVAGE_H
#define RAFTOGRAM_DAEMON_SALVAGE_H

#include "backup/backup.h"
#include "config/config.h"

#include <stddef.h>

/* Lets a salvage go on without what is damaged. */
struct salvage_damage {
    /* Takes one printable line for each finding. */
    void (*report)(const char *line);
    /* Takes a line every few seconds while the records are repaired. */
    void (*show_progress)(const char *line);
    uint64_t findings; /* counted by daemon_salvage() */
};

/* Applies the whole log, committed or not, and only reads the data_dir. The work is done in a
 * temporary directory beside `path`. After an error neither is left, and `error` has one line. With
 * `damage` NULL, any damage is an error.
 *
 * Requires daemon_hold_signals(): a pending SIGINT or SIGTERM ends it with ERR_CLOSED.
 * Errors: ERR_LOCKED (the node is running), ERR_EXISTS, ERR_CORRUPT, ERR_NOT_FOUND (no data), and
 * those of boot_open(). */
[[nodiscard]] int daemon_salvage(const struct config *config, const char *path,
                                 struct salvage_damage *damage, struct backup_info *out,
                                 char *error, size_t error_size);

#endif
