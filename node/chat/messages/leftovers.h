/* Erases *leftovers*: the edits and reactions of messages that were trimmed, whose text would
 * otherwise outlive them. A trim takes constant time, so it cannot erase them itself. Readers see a
 * leftover as deleted at once (masks.h), and the leader then has it erased in the store.
 *
 * The records about a trimmed message name its leftovers, and are removed together with them.
 * Formats before 14 remove only the records, so the first command of format 14 starts a *scan* of
 * all channels for leftovers that no record names. */
#ifndef RAFTOGRAM_CHAT_LEFTOVERS_H
#define RAFTOGRAM_CHAT_LEFTOVERS_H

#include "chat/command.h"
#include "chat/messages/records.h"

/* Limits on what one command erases. It may exceed the bytes by one message. */
#define LEFTOVERS_ERASED_MAX 512
#define LEFTOVERS_BYTES_MAX (8u << 20)

/* Exists until the scan has ended. */
struct leftover_scan {
    struct bytes channel_id; /* as it is stored; empty: before the first one */
    uint64_t sequence;       /* the last one of that channel that is done */
};
RECORD_TYPE(leftover_scan_record, struct leftover_scan, void);

/* The numbers are stored. */
enum leftovers_operation {
    /* channels, items: lists of stored ids and of record keys, as in TRIM_CHANNELS. Drops those
     * records that are about trimmed messages of these channels. */
    LEFTOVERS_DROP = 1,
    /* channels: one stored id; items: sequences, 8 bytes each. Erases those that are leftovers, and
     * moves the scan to `sequence`. */
    LEFTOVERS_SCAN = 2,
    LEFTOVERS_END_SCAN = 3,
};

/* The value of a COMMAND_LEFTOVERS. */
struct leftovers_change {
    uint64_t operation;
    struct bytes channels;
    struct bytes items;
    uint64_t sequence;
};
#define LEFTOVERS_LIST_BYTES_MAX (64u << 10)
#define LEFTOVERS_CHANGE_BYTES_MAX (2 * LEFTOVERS_LIST_BYTES_MAX + 64)

/* Appends the whole command. */
void leftovers_append_command(const struct leftovers_change *change, struct buf *out);
void leftovers_change_encode(const struct leftovers_change *change, struct buf *out);
/* Also checks the fields. Errors: ERR_CORRUPT. */
[[nodiscard]] int leftovers_change_decode(struct bytes data, struct leftovers_change *out);

/* Appends the command for the next step of the scan. Any thread.
 * Errors: ERR_NOT_FOUND (no scan is running), ERR_NOMEM, those of the store. */
[[nodiscard]] int leftovers_scan_step(struct chat *chat, struct buf *command);

#endif
