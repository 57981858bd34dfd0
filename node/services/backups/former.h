/* Removes former series: those that a restore or a new key has left behind.
 *
 * Either event names the series in the file BACKUPS_FORMER_NAME. After its next backup, the node
 * puts a note into that series, where it outlasts the data_dir. A series without the note stays.
 * One with it goes once all backups that backups.keep names are later than its last sign of life.
 *
 * The original of a restored copy may still be running, and would lose all its backups. So an idle
 * run counts as a sign of life, and the series must have been quiet for three of its intervals, or
 * for a week if it has outlived the note. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_FORMER_H
#define RAFTOGRAM_SERVICES_BACKUPS_FORMER_H

#include "services/backups/board.h"

/* After a failure the series just stays. */
void former_remember(const struct board *board, const struct backups_series *series);
/* `node` is the hash of the node's id. Leaves any series selected. Errors: the destination's. */
[[nodiscard]] int former_remove(const struct board *board, struct backups *backups,
                                const struct backups_series *present, uint64_t node,
                                const struct backups_keep *keep);

#endif
