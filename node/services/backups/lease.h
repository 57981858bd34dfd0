/* Lets one node at a time write to a bucket, and tells all nodes of the last success.
 *
 * The holder renews the note. Others take over once they have seen it unchanged for the lease's
 * length, so no clocks are compared. Not every store has a conditional PUT: a node writes the note,
 * waits, and goes on if it still finds its own. Should two ever run at once, that only costs work.
 */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_LEASE_H
#define RAFTOGRAM_SERVICES_BACKUPS_LEASE_H

#include "services/backups/notes.h"

struct lease {
    uint64_t self;
    uint64_t length_ms;
    bool is_unowned; /* which note it uses; constant while it is held */
    bool is_held;
    struct schedule_note note; /* as last read or written */
    uint64_t changed_ns;       /* when this node first saw that, or wrote it */
    uint64_t read_ns;
};

/* Errors of all: the destination's. */

/* Clears `is_held` if another node has taken over. */
[[nodiscard]] int lease_read(struct lease *lease, struct backups *notes);
/* As of the last read. */
bool lease_is_free(const struct lease *lease);
/* Acquires or renews it, for its length and `extra_ms`. A following lease_read() tells whether that
 * has worked. */
[[nodiscard]] int lease_write(struct lease *lease, struct backups *notes, uint64_t extra_ms);
/* Passes on the last success and the verification's progress. */
[[nodiscard]] int lease_release(struct lease *lease, struct backups *notes,
                                const struct backup_memory *memory);

#endif
