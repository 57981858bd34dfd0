/* Counts messages after a position: without those that are deleted, imported, thread-only or no
 * messages to read (edits, reactions), and that are by one author.
 *
 * A node counts for itself, from what it has stored: writing costs nothing. A cache
 * (unread_blocks.h) remembers whose each message is, so that a message is read once, however often
 * and by whomever it is counted. A count goes on in slices and keeps its own progress, so it ends
 * whatever the cache evicts meanwhile. Any thread.
 *
 * Imported history is not read: its import has recorded how long it is, so a count knows when it
 * has passed the last entry that is not imported. */
#ifndef RAFTOGRAM_CHAT_UNREAD_H
#define RAFTOGRAM_CHAT_UNREAD_H

#include "chat/chat.h"
#include "chat/import/import_queries.h"

#define UNREAD_BYTES_MAX (100u << 20) /* of the cache */

/* A budget for a few milliseconds. Its unit is the cost of reading one short message. */
#define UNREAD_SLICE_COST ((size_t)6 * PAGE_MESSAGES_MAX)

struct unread_counts {
    uint64_t messages;
    uint64_t mentions;      /* those among them whose latest text mentions the reader: mentions.h */
    uint64_t last_sequence; /* of the channel when the count began */
    /* The latest message before the counted ones that one of them edits or deletes; 0: none. */
    uint64_t changed_sequence;
};

/* One reader's count between its slices, from the newest message back. Zeroed: none has begun. */
struct unread_progress {
    uint64_t life;  /* of the channel */
    uint64_t first; /* the first sequence that was to be counted */
    uint64_t next;  /* the sequences from here on are counted; 0: not begun */
    uint64_t after_sequence;
    struct unread_counts counts;
    struct import_span import; /* of the sequences before `next` */
    bool has_met_imported;
    bool has_account;
    uint8_t *edited; /* two bits for each sequence; NULL until an edit is met */
};
void unread_progress_finish(struct unread_progress *progress);

struct unread_reader {
    struct bytes id;
    bool has_account; /* then stored mentions count; otherwise only the text does */
};

struct unread;

/* Errors: ERR_NOMEM. */
int unread_create(struct chat *chat, size_t bytes_max, struct unread **out);
void unread_destroy(struct unread *unread); /* accepts NULL */
/* Takes over the latest deletions. Without regular calls, many of them empty the cache. */
void unread_refresh(struct unread *unread);

/* True if a count that began at this log index may cover a message that was erased since, and that
 * no later message of its channel tells of. */
bool unread_is_outdated(const struct unread *unread, uint64_t index);

/* Counts the channel's messages with a sequence > `after_sequence` that are not by the reader,
 * while `budget` lasts, and subtracts the cost. It goes on with `progress` if that is of the same
 * channel and position, and finishes it on success.
 * Errors: ERR_BUSY (`budget` is spent), and those of chat_read_page(). */
int unread_count(struct unread *unread, const struct channel_info *channel, uint64_t after_sequence,
                 struct unread_reader reader, struct unread_progress *progress, size_t *budget,
                 struct unread_counts *out);

#endif
