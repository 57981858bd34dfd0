/* Finds the last message of a private channel, and remembers it in a cache of this node.
 *
 * The *last message* is the newest MESSAGE that is neither deleted nor thread-only. It is searched
 * backward from the channel's end, in steps, and only when a caller needs it. Nothing is stored, so
 * a send does no work for it. A cached summary of an unchanged channel costs no look-up.
 *
 * Budgets are those of channel_walk.h. Any thread. Errors: ERR_NOT_FOUND (the channel is deleted or
 * in the trash), those of the store. */
#ifndef RAFTOGRAM_CHAT_CONVERSATIONS_SUMMARIES_H
#define RAFTOGRAM_CHAT_CONVERSATIONS_SUMMARIES_H

#include "chat/channels/conversation.h"
#include "chat/chat.h"

/* A channel as of one moment, without any member's limits. */
struct conversation_summary {
    char id[PRIVATE_ID_BYTES + 1]; /* as clients know it */
    bool is_found;                 /* `sequence` and `time_ms` are those of the last message */
    bool has_flags;
    uint32_t flags; /* enum conversation_flag */
    uint64_t index; /* it has every change up to this log index */
    uint64_t number;
    uint64_t life;
    uint64_t first_sequence;
    uint64_t last_sequence;
    /* The last message is not later than these. Below first_sequence: there is none. */
    uint64_t sequence;
    int64_t time_ms;
    /* An earlier search has ruled out the sequences in (skip_after, skip_last]. */
    uint64_t skip_after;
    uint64_t skip_last;
};

struct summaries;

/* Errors: ERR_NOMEM. */
[[nodiscard]] int summaries_create(struct chat *chat, struct summaries **out);
void summaries_destroy(struct summaries *summaries); /* accepts NULL */

/* Returns the current summary, whose search may not have begun. `id` has PRIVATE_ID_BYTES. */
[[nodiscard]] int summaries_get(struct summaries *summaries, struct bytes id, size_t *budget,
                                struct conversation_summary *out);
/* Searches until the last message is found, or is known to be before the sequence `floor`.
 * Errors: also ERR_BUSY (the budget is spent; call it again). */
[[nodiscard]] int summaries_search(struct summaries *summaries,
                                   struct conversation_summary *summary, uint64_t floor,
                                   size_t *budget);
/* Records the channel's flags, which were read after the summary. */
void summaries_set_flags(struct summaries *summaries, struct conversation_summary *summary,
                         uint64_t flags);

/* For apply: the entry at `index` has changed the messages or the flags of a private channel. */
void summaries_note_change(struct chat *chat, uint64_t channel_number, uint64_t index);

/* False if the channel is known to have no last message from the sequence `floor` on. */
static inline bool summary_may_have_message(const struct conversation_summary *summary,
                                            uint64_t floor)
{
    return summary->sequence >= summary->first_sequence && summary->sequence >= floor;
}

#endif
