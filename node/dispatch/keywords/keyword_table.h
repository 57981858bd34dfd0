/* Everybody's keywords in one hash table, against which new messages are matched after they are
 * applied. A message costs about one look-up for each of its words, however many people there are.
 * The watchers' thread and the `push` thread each have a table, and may wait for the disk. */
#ifndef RAFTOGRAM_DISPATCH_KEYWORD_TABLE_H
#define RAFTOGRAM_DISPATCH_KEYWORD_TABLE_H

#include "chat/keywords/keyword_queries.h"

#define KEYWORD_TEXT_BYTES_MAX 65536 /* the rest of a message is not searched */

/* Zeroed memory is an empty table. */
struct keyword_table {
    struct keyword_entry *entries;
    struct keyword_owner *owners;
    struct keyword_owner *replaced; /* entries still point to them */
    size_t replaced_count;
    bool is_loaded;
    uint64_t change_count; /* as in struct keyword_changes */
    uint64_t stamp;        /* counts the messages that were matched */
};

void keyword_table_finish(struct keyword_table *table);

/* Replaces one person's words. Errors: ERR_NOMEM. */
[[nodiscard]] int keyword_table_set(struct keyword_table *table, const struct reader_key *reader,
                                    struct bytes words);
/* Follows the store. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int keyword_table_refresh(struct keyword_table *table, struct chat *chat);

/* `entry` is a message of somebody else, or the EDIT that has ended a streamed one. The reader may
 * be no member of the channel. A result other than 0 ends the step. */
typedef int (*keyword_hit_fn)(void *context, const struct reader_key *reader,
                              const struct message *entry);

/* Takes one short step through the entries after `*after`, up to `end`, and advances `*after`, also
 * on error. Calls `each` for the owners of each keyword, at least with the step's newest message
 * that has it. Errors: ERR_NOMEM, those of chat_read_page(). */
[[nodiscard]] int keyword_table_scan(struct keyword_table *table, struct chat *chat,
                                     const struct channel_info *channel, uint64_t *after,
                                     uint64_t end, keyword_hit_fn each, void *context);

/* Returns the sequence of the message that a hit's entry belongs to. */
static inline uint64_t keyword_message_of(const struct message *entry)
{
    return entry->kind == MESSAGE_PLAIN ? entry->sequence : entry->target_sequence;
}

#endif
