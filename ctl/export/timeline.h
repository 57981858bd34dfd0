/* One conversation as an export shows it: its messages in order, each with its replies, edits,
 * reactions and deletion. This is the only code that reads what a hold has preserved.
 *
 * One pass over the rows links each to the message that it is about. The links are in a mapped
 * temporary file, 40 bytes for each row of the longest conversation, and as many again if messages
 * before them are gone.
 *
 * A *stand-in* takes the place of a message that cannot be read, if the export has replies to it,
 * or its edits or reactions. */
#ifndef RAFTOGRAM_CTL_EXPORT_TIMELINE_H
#define RAFTOGRAM_CTL_EXPORT_TIMELINE_H

#include "base/progress.h"
#include "export/source.h"

#define TIMELINE_ROWS_MAX (UINT32_MAX / 2)

struct timeline_entry {
    uint64_t unix_us; /* never descends, and differs between any two messages or notices */
    union {
        struct export_person *author;
        uint64_t gone_sequence; /* is_gone */
    };
    uint32_t parent; /* these four: indexes of entries; 0: none. A reply's is its thread's root. */
    uint32_t first_child;
    uint32_t last_child;
    uint32_t next_sibling;
    uint8_t kind;          /* enum message_kind */
    bool is_shown : 1;     /* it is part of the export */
    bool is_in_range : 1;  /* it was written, edited, reacted to or deleted in the range of time */
    bool is_deleted : 1;   /* not if it only lost its payload because its message expired */
    bool is_expired : 1;   /* retention has trimmed it */
    bool is_preserved : 1; /* it is read from a hold's copy */
    bool is_rewritten : 1; /* what is read has the text of an edit, and its first text is gone */
    bool is_stand_in : 1;  /* it cannot be read */
    bool is_gone : 1;      /* a stand-in without a row, whose time is made up */
    bool is_quote : 1;     /* a reply outside a thread */
    bool is_thread_only : 1;
    bool is_pinned : 1;
    bool has_files : 1;
    bool has_kept_parts : 1; /* a stand-in with edits or reactions */
    bool is_streamed : 1;    /* with -deleted: the pieces of its stream are stored */
};

/* True for a message that only -deleted exports. */
static inline bool timeline_is_removed(const struct timeline_entry *entry)
{
    return entry->is_stand_in ? entry->has_kept_parts : entry->is_deleted || entry->is_expired;
}

static inline bool timeline_shows_files(const struct timeline_entry *entry)
{
    return entry->has_files && entry->is_shown && entry->kind == MESSAGE_PLAIN;
}

struct timeline {
    struct export_source *source;
    const struct export_conversation *conversation;
    struct timeline_entry *entries; /* from index 1 on */
    size_t count;                   /* of the rows */
    size_t gone_count;              /* of the stand-ins without a row, which follow them */
    json_t *gone_places;            /* their sequence -> index */
    size_t mapped_bytes;
    struct progress progress;
    bool has_only_threads; /* set by a format: any other reply is put into its target's thread */
};

/* For the selected conversations, with the file in `directory`. Close it also after a failure. */
void timeline_open(struct timeline *timeline, struct export_source *source, const char *directory);
void timeline_close(struct timeline *timeline);
/* Replaces the entries, counts the messages, and fetches their files from S3. */
void timeline_load(struct timeline *timeline, const struct export_conversation *conversation);

/* These return entries that are shown, or NULL at the end and after a failure. */

/* Returns the next message, or notice of a join or a departure. `after` may be NULL. */
const struct timeline_entry *timeline_next(struct timeline *timeline,
                                           const struct timeline_entry *after);
/* Returns the next entry of a kind that is about `parent`. MESSAGE_PLAIN gives the replies. */
const struct timeline_entry *timeline_next_child(const struct timeline *timeline,
                                                 const struct timeline_entry *parent,
                                                 const struct timeline_entry *after,
                                                 enum message_kind kind);
/* Returns the edit that has the current text of a message, or else the message. */
const struct timeline_entry *timeline_current(const struct timeline *timeline,
                                              const struct timeline_entry *message);
/* True if reading the message itself gives its first text. */
static inline bool timeline_has_original(const struct timeline_entry *message)
{
    return !message->is_stand_in && !message->is_rewritten;
}
/* Appends to a list, as UTF-8, the texts of a streamed answer that none of its rows has. */
void timeline_list_streamed(const struct timeline *timeline, const struct timeline_entry *message,
                            struct buf *out);

/* Also returns an entry that is not shown; NULL if there is none with that sequence. */
const struct timeline_entry *timeline_find(const struct timeline *timeline, uint64_t sequence);
/* Returns a new reference to a shown row, as it was before any deletion or rewriting; NULL after a
 * failure. Not for a stand-in. */
struct message *timeline_read(const struct timeline *timeline, const struct timeline_entry *entry);
uint64_t timeline_sequence(const struct timeline *timeline, const struct timeline_entry *entry);
/* Appends the payload, or what a person has sent to an app, as UTF-8. Returns false if the payload
 * was not. */
bool timeline_append_text(const struct message *row, struct buf *out);

#endif
