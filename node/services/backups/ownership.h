/* Decides whether this node may prune. A restored cluster has a new id, and so a series of its own.
 * What remains is a copy of a data_dir, which has the original's ids.
 *
 * Each node has a note in the destination with its location and a token, which it also keeps in its
 * data_dir. A node elsewhere, or without the token, is no owner. A starting process replaces the
 * token, and prunes only after two polls. If the original still runs, it sees at its next poll that
 * its own token was replaced, and writes one that the copy does not know.
 *
 * A node that is no owner still takes backups, but marks them as foreign. A copy at the same
 * location is the owner while the original is down, but has its own history (backups/history.h). */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_OWNERSHIP_H
#define RAFTOGRAM_SERVICES_BACKUPS_OWNERSHIP_H

#include "services/backups/notes.h"

enum ownership_state {
    OWNERSHIP_UNKNOWN,
    OWNERSHIP_ON_TRIAL,
    OWNERSHIP_HELD,
    OWNERSHIP_DENIED,
};

struct ownership {
    struct dispatch *dispatch;
    struct backup_memory *memory;
    uint64_t node;         /* a hash of its id */
    struct owner_note own; /* without a token until this process has written one */
    enum ownership_state state;
    uint64_t trial_end_ns;
    bool was_contested; /* a clone has acted as the owner; the caller clears it */
};

void ownership_init(struct ownership *ownership, const struct board *board,
                    struct backup_memory *memory, uint64_t poll_ms);
/* Reads the note, and updates `state`. Errors: ERR_NOT_FOUND (a folder that has held the series is
 * empty), the destination's. */
[[nodiscard]] int ownership_check(struct ownership *ownership, struct backups *notes);
/* Makes this node the owner. Errors: the destination's; ERR_BUSY (the data_dir cannot be written).
 */
[[nodiscard]] int ownership_take(struct ownership *ownership, struct backups *notes);

#endif
