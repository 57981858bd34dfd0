/* A range of a channel's messages as they read now: with their latest edits, and without reactions
 * and deleted messages. For protocols whose history has only messages. */
#ifndef RAFTOGRAM_COMMON_TRANSCRIPT_H
#define RAFTOGRAM_COMMON_TRANSCRIPT_H

#include "common/lookups.h"

#define TRANSCRIPT_MESSAGES_MAX 100

struct transcript_bound {
    bool is_time;
    int64_t time_ms;
    uint64_t sequence; /* for a time: of the first entry that is not earlier */
};

enum transcript_state {
    TRANSCRIPT_ENTRY,   /* see `entry` */
    TRANSCRIPT_READING, /* a call has begun: ask again after it, also if it fails */
    TRANSCRIPT_END,
    TRANSCRIPT_FAILED, /* see the exchange's status */
};

/* Zeroed at first. It uses the exchange's `response` and `kept`. */
struct transcript {
    /* The owner's. */
    struct exchange *exchange;
    const char *channel_id;
    uint64_t root_sequence;        /* only the replies in this thread, read forward; 0: all */
    struct transcript_bound lower; /* both are exclusive */
    struct transcript_bound upper;
    size_t limit;    /* of messages; at most TRANSCRIPT_MESSAGES_MAX, and one to look ahead */
    bool has_events; /* deleted messages, joins and leaves are entries too, and do not count */
    /* The result of transcript_next(), until the next one. */
    Raftogram__V1__StoredMessage entry;
    const char *editor_id; /* who has written its payload; NULL: it is as it was stored */
    size_t count;          /* of messages so far */

    enum { TRANSCRIPT_NO_CALL, TRANSCRIPT_OLDER, TRANSCRIPT_PAGE, TRANSCRIPT_RELATED } call;
    uint32_t call_count;
    size_t to_seek;
    uint64_t cursor;  /* the oldest entry while seeking, and then the last one that was selected */
    uint64_t earlier; /* the edits and deletions of messages up to this one are entries too */
    bool has_changes;
    bool is_at_end;
    size_t at; /* in the kept page */
    size_t end;
    uint64_t targets[TRANSCRIPT_MESSAGES_MAX + 1]; /* the selected messages of that page */
    size_t target_count;
    size_t target_at;
    size_t related_at;
    struct buf edit; /* the latest text so far of the current target */
    /* Its buttons, in a copy that has nothing else. NULL: it has none. */
    Raftogram__V1__StoredMessage *edit_buttons;
    char editor[LOOKUP_ID_BYTES_MAX + 1];
    bool is_edited;
};

/* Begins after `lower`, for a client that catches up: the edits and deletions of earlier messages
 * come too, in their places, and do not count. */
void transcript_begin_after(struct transcript *transcript);
/* Begins `count` messages before a sequence. */
void transcript_begin_before(struct transcript *transcript, uint64_t sequence, size_t count);
/* Entries come in ascending order. */
enum transcript_state transcript_next(struct transcript *transcript);
void transcript_finish(struct transcript *transcript);

/* Starts a chain of calls that finds a channel's latest message. */
void transcript_look_up_latest(struct exchange *exchange, const char *channel_id);
/* NULL: there is none. After very many other entries, the oldest that was read stands in. */
const Raftogram__V1__StoredMessage *transcript_found_latest(const struct exchange *exchange);

/* True for an interaction with a type, which has no text. */
bool transcript_is_hidden(const Raftogram__V1__StoredMessage *entry);
/* True for what a transcript counts. */
bool transcript_counts(const Raftogram__V1__StoredMessage *entry);
/* The user who has really written the entry, whatever its author. */
const char *transcript_writer(const Raftogram__V1__StoredMessage *entry);
/* True if it mentions this user by name. Where that was not decided, its text has "@" and the id.
 */
bool transcript_mentions(const Raftogram__V1__StoredMessage *entry, const char *user_id);
/* Returns the size of "@" and the id, in any case, if the text begins with that word; else 0. */
size_t transcript_mention_size(struct bytes text, const char *user_id);

#endif
