/* Reads and writes the notes through which nodes coordinate, and the node's own file
 * `backups.state`. Both are lists of numbers. A later release may append to them.
 *
 * The notes are node-HASH (struct owner_note), last-HASH (struct backup_success), former (struct
 * former_note), and schedule or schedule-unowned (struct schedule_note). HASH is that of the node's
 * id, in hex. Each has its numbers as little-endian u64s, a backup's id as text, and then a
 * checksum. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_NOTES_H
#define RAFTOGRAM_SERVICES_BACKUPS_NOTES_H

#include "services/backups/board.h"
#include "services/backups/verification.h"

/* What a node keeps across restarts. */
struct backup_memory {
    uint64_t series;    /* a hash of the destination and the cluster's id */
    uint64_t tokens[2]; /* that its owner's note may hold: the newest first; 0: none */
    bool is_confirmed;  /* the process that wrote the token has seen it stay */
    int64_t attempt_ms; /* when a run began that has not ended; 0: none */
    struct backup_success success;
    /* 0.2.0 drops the rest. */
    struct verification verification;
    uint64_t key; /* tells the series of different keys apart; 0: it is not encrypted */
    /* The last success of this very node, and the tag of its runs since: see backups_author. */
    struct backup_success own;
    uint64_t tag;
    bool has_former_series; /* of another key, in the same destination */
};
/* Leaves `out` zeroed if the file is missing or damaged. */
void notes_load_memory(struct dispatch *dispatch, struct backup_memory *out);
/* Errors: those of fs. */
[[nodiscard]] int notes_save_memory(struct dispatch *dispatch, const struct backup_memory *memory);

/* One for each node: see ownership.h. */
struct owner_note {
    uint64_t token;
    uint64_t parent; /* the token that a starting process has replaced; otherwise 0 */
    uint64_t path;   /* these two: hashes of where the node is; 0: unknown */
    uint64_t address;
    uint64_t poll_ms;
};
/* One for a cluster with a bucket: see lease.h. */
struct schedule_note {
    uint64_t holder; /* 0: nobody takes a backup */
    uint64_t beat;   /* changes with each renewal */
    uint64_t lease_ms;
    struct backup_success success;
    struct verification verification; /* zeroed by 0.2.0 */
};
/* In a series that has been left behind: see former.h. */
struct former_note {
    uint64_t lineage; /* backups_read_lineage() */
    int64_t marked_ms;
};

/* Errors: ERR_NOT_FOUND (of a read; also for a damaged note, and `out` is then zeroed), the
 * destination's. */
[[nodiscard]] int notes_read_owner(struct backups *notes, uint64_t node, struct owner_note *out);
[[nodiscard]] int notes_write_owner(struct backups *notes, uint64_t node,
                                    const struct owner_note *note);
/* In a folder: the node's last backup on this very disk. */
[[nodiscard]] int notes_read_last(struct backups *notes, uint64_t node, struct backup_success *out);
[[nodiscard]] int notes_write_last(struct backups *notes, uint64_t node,
                                   const struct backup_success *last);
/* Nodes that do not own the series have their own note, and so never delay the owner's backups. */
[[nodiscard]] int notes_read_schedule(struct backups *notes, bool is_unowned,
                                      struct schedule_note *out);
[[nodiscard]] int notes_write_schedule(struct backups *notes, bool is_unowned,
                                       const struct schedule_note *note);
[[nodiscard]] int notes_read_former(struct backups *notes, struct former_note *out);
[[nodiscard]] int notes_write_former(struct backups *notes, const struct former_note *note);
/* For a cluster that has taken the ownership. */
[[nodiscard]] int notes_remove_unowned_schedule(struct backups *notes);

#endif
