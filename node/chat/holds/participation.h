/* Decides whether a person has taken part in a channel, which makes it their *conversation* for
 * legal holds and exports. They have if the store shows that they are or were a member or joined,
 * or have written, edited or reacted there. Deleted messages count, and so do the messages that a
 * hold keeps and the traces that it has found (hold.h).
 *
 * Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_HOLDS_PARTICIPATION_H
#define RAFTOGRAM_CHAT_HOLDS_PARTICIPATION_H

#include "chat/channels/channel_walk.h"
#include "chat/holds/hold.h"

#define PARTICIPANTS_MAX 2048

/* A set of people. It owns no memory, and is empty while `entry_count` is 0. */
struct participants {
    size_t entry_count;
    /* Sorted. Records name a person by one of two digests, so each person has two entries. */
    struct participant {
        struct reader_key digest; /* a subject key is padded with zeros */
        struct reader_key reader;
        uint64_t found_life; /* the last channel in which a scan has found them */
    } entries[2 * PARTICIPANTS_MAX];
};

static inline size_t participants_count(const struct participants *people)
{
    return people->entry_count / 2;
}

/* Returns false if the set is full. */
bool participants_add(struct participants *people, struct bytes user_id);
bool participants_has(const struct participants *people, const struct reader_key *reader);

/* The position of a scan in one channel. Zeroed: at the beginning. */
struct participation_scan {
    size_t source;           /* the type of record that it reads; messages come last */
    struct record_key after; /* among those records */
    struct walk_range messages;
    size_t found_count;
    bool is_done;
};

#define PARTICIPATION_FIND_COST (WALK_STEP_BUDGET / COVERAGE_TRACES_MAX + 1)
/* Continues the scan until the budget is used up. For each person who turns out to have taken part,
 * it appends a trace to `traces`, as in struct coverage_change. */
[[nodiscard]] int participation_scan(struct chat *chat, struct participants *people,
                                     const struct channel_info *channel,
                                     struct participation_scan *scan, size_t *budget,
                                     struct buf *traces);

/* Whether the channel is a conversation of any of the people. It may read all its messages. */
[[nodiscard]] int participation_check(struct chat *chat, struct participants *people,
                                      const struct channel_info *channel, bool *out);

#endif
