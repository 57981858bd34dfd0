/* WatchChannels: a subscription whose pages are changes of channels. All watchers belong to one
 * reader, whose thread runs all functions here. Four times a second it takes the chat's news, and
 * notes each changed channel at the watchers that may read it, or that have joined it. A watcher
 * holds only that set, and reads the channels' current state when its client takes the next page.
 */
#ifndef RAFTOGRAM_DISPATCH_WATCH_H
#define RAFTOGRAM_DISPATCH_WATCH_H

#include "auth/sealed.h"
#include "chat/attention/inbox.h"
#include "chat/channels/channel_news.h"
#include "dispatch/keywords/keyword_table.h"
#include "dispatch/subscriptions/channel_rows.h"
#include "dispatch/subscriptions/subscription.h"
#include "dispatch/subscriptions/watch_journal.h"

/* Of the ids that one watcher holds. Beyond it, all its channels are sent again. */
#define WATCH_CHANGED_BYTES_MAX (32u << 10)
#define WATCH_INTERVAL_NS (NS_PER_S / 4) /* at least, between two pages of changes */
/* Of counting one channel's unread messages; it is then sent without them, so that it holds up
 * the watcher's other channels no longer. */
#define WATCH_COUNTING_NS_MAX (2 * NS_PER_S)

#define WATCH_INTERESTS_MAX 1024 /* of one watcher, beside the channels that it has joined */
#define WATCH_INBOX_REST_NS_MAX (2 * NS_PER_S)

enum watch_phase {
    WATCH_FORMER,  /* lists what the reader could read before its rights changed */
    WATCH_LISTING, /* lists all its channels */
    WATCH_CHANGES,
};

/* A watcher under one of the two keys that news may name its reader by. */
struct watch_name {
    struct ordered_node by_reader;
    struct watch *watch;
    uint8_t key[ACCOUNT_KEY_BYTES + sizeof(uint64_t)]; /* the reader's, and this address */
};

/* A channel that a watcher has joined, has inbox items in, or keeps a long count of. */
struct watch_interest {
    struct ordered_node by_id; /* among its watcher's */
    struct list link;
    struct watch_channel *channel;
    struct list channel_link;
    struct watch *watch;
    struct unread_tally tally;
    uint64_t oldest_item; /* the sequence of the oldest that the inbox has counted; 0: none */
    uint64_t keyword_life;
    uint64_t keyword_entry;    /* the newest that has one of the reader's keywords; 0: none */
    uint64_t keyword_sequence; /* of that entry's message */
    bool is_joined;            /* only with joined_only, as the next one */
    bool is_shown;             /* the client has it */
    bool has_changed;          /* since the watcher began; only with defers_end_users too */
};

/* How far a channel's messages have been matched against the keywords. */
struct watch_scan {
    struct list link; /* in watch_keywords.pending */
    struct bytes stored_id;
    uint64_t life; /* 0: no watcher has joined it */
    uint64_t after;
};

struct watch_keywords {
    struct keyword_table table;
    const struct ordered *by_reader; /* all watchers' names */
    void (*repeat)(struct watch *watch, struct bytes stored_id);
    struct list pending;
    struct reader_job job;
    bool is_posted;
};

struct watch_inbox {
    uint32_t unread;
    bool is_stale;
    bool reads_crowded;
    bool skips_everyone;          /* see struct inbox_walk */
    struct inbox_position newest; /* of the unread items */
    uint64_t rest_until_ns;
};

/* What a cursor holds. */
struct watch_position {
    uint64_t index; /* the client has the changes up to this entry; 0: not known yet */
    uint64_t begun; /* the last entry before its stream began */
    uint32_t inbox_unread;
    bool has_deferred;
};

enum watch_resume_state {
    RESUME_NONE,
    RESUME_ASKED,   /* the request's cursor is valid */
    RESUME_ADOPTED, /* it has its interests, and waits for the journal */
    RESUME_DONE,
};

struct watch_resume {
    enum watch_resume_state state;
    bool has_key; /* it gets cursors */
    bool has_inbox_changed;
    bool has_rest_changed;
    uint8_t key[SEALED_KEY_BYTES];
    uint64_t adopted_index;
    struct watch_position from;
    struct watch_position position;
};

struct watch {
    struct dispatch_subscription *subscription;
    struct watch_name names[2];
    struct watch_channel **by_channel; /* the table of all watchers' interests */
    struct ordered interests_by_id;
    struct list interests;
    size_t other_interest_count; /* of those that are not joined */
    struct watch_inbox inbox;
    struct watch_resume resume;
    struct list link;     /* in one list of the watches */
    struct list due_link; /* in watches.due */
    struct channel_lister lister;
    struct channel_lister former; /* during WATCH_FORMER */
    uint64_t former_index;        /* the last entry that was applied under those rights */
    enum watch_phase phase;
    struct buf cursor; /* of a listing */
    /* A list (chat/accounts/account.h) of stored ids, each followed by WATCH_CHANGED or
     * WATCH_MAY_BE_GONE.
     */
    struct buf changed;
    size_t merged_bytes; /* its size when duplicates were last removed */
    uint64_t sent_ns;
    struct unread_progress progress;
    uint64_t counted_life; /* of the last channel whose count took more than one turn */
    uint64_t counting_ns;  /* spent on it so far */
    bool is_counting;      /* the first of `changed` waits for its count */
    bool must_list;        /* changes were dropped: a listing follows the next page of changes */
    bool is_complete;      /* the client was told so */
    bool has_deferred;     /* a listing has left out a channel with end users */
    bool has_failed;       /* it has missed a change, and must end */
    bool has_retention_changed; /* the organization's policy, and the client is yet to be told */
};

enum { WATCH_CHANGED = '\1', WATCH_MAY_BE_GONE = '\2' };

static inline const char *watch_reader_id(const struct watch *watch)
{
    return watch->subscription->channel_id;
}

static inline const char *watch_prefix(const struct watch *watch)
{
    return watch_reader_id(watch) + strlen(watch_reader_id(watch)) + 1;
}

/* Those with badges_only are last in every list, so that minor news ends before them. */
static inline void watch_enlist(const struct watch *watch, struct list *list, struct list *link)
{
    if (watch->subscription->is_badges_only) {
        list_push_back(list, link);
    } else {
        list_push_front(list, link);
    }
}

/* ---- watch.c: who is told of what ---- */

[[nodiscard]] struct watches *watches_create(void);
/* All watchers must have left. Accepts NULL. */
void watches_destroy(struct watches *watches);

/* Makes an admitted subscription a watcher. */
void watch_open(struct dispatch_subscription *subscription, const struct dispatch_caller *caller);
/* After a check of the caller. Returns whether its rights have changed. */
bool watch_renew(struct watch *watch, const struct dispatch_caller *caller);
/* Accepts NULL. */
void watch_close(struct watch *watch);
/* Takes the news, and makes the watchers ready whose turn has come. */
void watches_sweep(struct reader *reader, uint64_t now_ns);
/* Has the watcher read its next page, once its interval has passed. */
void watch_make_due(struct watch *watch);
/* Tells the watcher of an item that concerns it. */
void watch_note(struct watch *watch, const struct channel_news_item *item);
/* True if it has been told all that the journal has. */
bool watch_has_heard_all(const struct watch *watch);
const struct watch_journal *watch_journal_of(const struct watch *watch);
/* Has the channel sent once more. */
void watch_repeat(struct watch *watch, struct bytes stored_id);
/* Sorts `changed`, and keeps each id once. With `must_list`, only those that may be gone. */
void watch_merge(struct watch *watch);

/* ---- watch_interests.c ---- */

/* Returns NULL if there is none. */
struct watch_interest *watch_find_interest(const struct watch *watch, struct bytes stored_id);
/* Finds or adds one. Returns NULL without memory, and beyond WATCH_INTERESTS_MAX. */
struct watch_interest *watch_add_interest(struct watch *watch, struct bytes stored_id,
                                          bool is_joined);
void watch_drop_interest(struct watch_interest *interest);
/* Returns the channel's first interest, or with `before` the next; NULL at the end. */
struct watch_interest *watch_next_interest(struct watch_channel *const *by_channel,
                                           struct bytes stored_id,
                                           const struct watch_interest *before);
struct watch_scan *watch_scan_of(const struct watch_interest *interest);

/* ---- watch_keywords.c ---- */

void watch_keywords_init(struct watch_keywords *keywords, const struct ordered *by_reader,
                         void (*repeat)(struct watch *watch, struct bytes stored_id));
/* Has the channel's new messages matched soon. Each hit calls `repeat`. */
void watch_keywords_note(struct watch_keywords *keywords, struct dispatch *dispatch,
                         struct watch_scan *scan);
/* Begins the scan of a joined channel that is not sent. */
void watch_keywords_adopt(struct watch_interest *interest, struct chat *chat);
/* For a joined channel, before it is sent: begins its scan, and drops a hit that does not count. */
void watch_keywords_follow(struct watch_interest *interest, const struct channel_info *channel,
                           const struct reader_state *state);

/* ---- watch_inbox.c ---- */

/* Counts again if the inbox is stale. `*has_changed`: the client is to be told.
 * Errors: those of the store. */
[[nodiscard]] int watch_count_inbox(struct watch *watch, const struct chat_reader *reader,
                                    bool *has_changed);

/* ---- watch_cursor.c ---- */

/* Sets resume.key. False: this watcher gets no cursors. */
bool watch_cursor_derive_key(struct watch *watch);
/* Appends the cursor of resume.position, terminated. Errors: ERR_NOMEM. */
[[nodiscard]] int watch_cursor_write(const struct watch *watch, struct buf *out);
/* False: it is of another cluster, release, reader or request, of other permissions, or none. */
bool watch_cursor_read(const struct watch *watch, struct bytes text, struct watch_position *out);

/* ---- watch_resume.c ---- */

/* Reads the request's cursor. */
void watch_resume_open(struct watch *watch);
/* After the watcher's rights have changed. */
void watch_resume_renew(struct watch *watch);
/* Comes before each page. It ends in WATCH_CHANGES if the cursor can be used.
 * Errors: ERR_BUSY (call again after the next sweep), those of the store. */
[[nodiscard]] int watch_resume_step(struct watch *watch, const struct chat_reader *reader);
/* Moves the position behind the page that has just been built. False: that has no cursor. */
bool watch_resume_advance(struct watch *watch);

/* ---- watch_pages.c ---- */

/* Makes the next page in this format; `*out` is NULL if there is nothing to send. `*has_more`: call
 * again soon. Errors: ERR_FULL (has_failed), those of the store. */
[[nodiscard]] int watch_read(struct watch *watch, enum dispatch_page_format format,
                             struct message_page **out, bool *has_more);

#endif
