/* The *relay* is the thread that turns channels into the events of the bots that have sockets on
 * this node. Unless it is marked otherwise, everything here belongs to that thread.
 *
 * Reading order: relay.c (the thread), leases.c, arrivals.c (which channels to read), cursors.c
 * (windows and retries), batches.c (which entries are events), reports.c, streams.c. */
#ifndef RAFTOGRAM_SERVICES_SLACK_RELAY_INTERNAL_H
#define RAFTOGRAM_SERVICES_SLACK_RELAY_INTERNAL_H

#include "base/log_limit.h"
#include "chat/attention/attention_queries.h"
#include "chat/ordered.h"
#include "chat/slack/slack.h"
#include "dispatch/handler.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "services/slack/streams.h"

#define RELAY_CURSORS_MAX 2048  /* of one bot in one lane; further channels wait for a survey */
#define RELAY_WINDOW_MAX 100    /* events in one lane of a channel that await their first repeat */
#define RELAY_PENDING_MAX 65536 /* of one bot; then each cursor has only its window */
#define RELAY_ACKS_MAX 4096     /* that wait for the thread, from one socket */
#define RELAY_RETRY_NS (5 * NS_PER_S) /* until the first repeat */
#define RELAY_TIMEOUTS_MAX 3          /* as Slack's retries; then an event may leave a full list */

/* An event that was sent and is not acknowledged. */
struct pending {
    uint64_t sequence;
    uint64_t due_ns; /* UINT64_MAX: an interaction that its stream holds */
    uint64_t sent_ms;
    struct slack_stream *stream; /* that has got it; NULL: that one is gone */
    uint64_t serial;             /* its number in that stream */
    uint32_t attempts;
    uint32_t timeouts; /* repeats in a row while the stream that had got it was open */
};

/* Events that have left a full list while it is unknown whether the bot ignores them or has
 * stalled. None in this range is acknowledged, and the position is not stored meanwhile. */
struct parked {
    uint64_t count; /* 0: there are none */
    uint64_t after;
    uint64_t last;
    uint64_t last_ms; /* when that one was parked */
};

/* One lane of one channel for one bot, while there is something to send, await or store. */
struct cursor {
    struct ordered_node node; /* in its bot's `cursors` */
    uint8_t key[sizeof(uint64_t) + 1];
    struct bot *bot;
    uint64_t life;
    enum slack_lane lane;
    char stored_id[COMMAND_ID_BYTES_MAX + 1];
    uint64_t after;          /* the last entry that was looked at */
    uint64_t checked;        /* the same in the search for the bot's JOINED */
    struct pending *pending; /* ascending */
    size_t pending_count;
    size_t pending_capacity;
    size_t fresh_count; /* those that have not been repeated */
    uint64_t due_ns;    /* no later than any of theirs */
    uint64_t acked;     /* the highest sequence that was acknowledged */
    struct parked parked;
    bool is_at_end;
    bool has_begun;
    struct list ready_link;
    struct list report_link; /* while its position differs from the last reported one */
    uint64_t report;         /* the number of the command with that one */
};

/* Events that were given up for one reason. */
struct dropped {
    uint64_t count; /* since the last line in the log */
    struct log_limit log;
};

enum survey_stage { SURVEY_NONE, SURVEY_PUBLIC, SURVEY_PRIVATE, SURVEY_INBOX };

/* A look at all channels of a bot, for what has happened while the activity was not followed. */
struct survey {
    enum survey_stage stage;
    bool is_needed; /* another one, after this */
    char after_id[COMMAND_ID_BYTES_MAX + 1];
    struct record_key after_item;
    size_t old_count; /* of inbox items */
};

struct bot {
    struct ordered_node node; /* in the relay's `bots`, by `key` */
    struct relay *relay;
    struct reader_key key;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    struct list streams;
    struct list hungry; /* those that have asked for a batch */
    uint32_t stream_count;
    uint64_t left_ns; /* when the last one closed */

    /* leases.c */
    uint64_t holder; /* this node's name in the lease */
    struct presence_user *sign;
    bool has_lease;
    uint64_t first_ms; /* these three of the stored lease; 0: there is none */
    uint64_t seen_holder;
    uint64_t acquired_ms;
    char seen_node_id[SLACK_NODE_ID_BYTES_MAX + 1];
    uint64_t seen_ns;    /* since when it has that holder */
    uint64_t read_index; /* applied when it was read */
    uint64_t read_ns;
    uint64_t patient_until_ns; /* after it was taken from this node */
    struct list claim_link;    /* in the relay's `claims` or `claimed` */

    struct survey survey;
    struct ordered cursors;
    size_t cursor_counts[SLACK_LANES];
    size_t pending_count; /* of all its cursors */
    struct list ready[SLACK_LANES];
    enum slack_lane lane; /* that was served last */
    struct list busy_link;
    struct dropped expired;
    struct dropped ignored;
};

struct slack_stream {
    struct relay *relay;
    void (*wake)(void *context);
    void *context;
    /* Under the relay's lock. */
    struct list changed_link;
    struct slack_stream_news news;
    struct buf acks;                 /* struct slack_event_key */
    struct slack_event_key returned; /* its sequence is 0 if there is none */
    bool is_asked;
    bool is_closed;
    /* The thread's. */
    struct kept_caller caller;
    struct bot *bot; /* NULL: it is new, or has ended */
    bool has_ended;
    bool is_ready;
    uint64_t opened_ns;
    struct list link;
    struct list hungry_link;
    uint64_t serial;       /* of the last event */
    uint64_t acked_serial; /* the highest */
    uint64_t acked_ns;
};

/* Any thread. */
struct relay_counts {
    atomic_uint_fast64_t sockets;
    atomic_uint_fast64_t leases;
    atomic_uint_fast64_t sent;
    atomic_uint_fast64_t repeated;
    atomic_uint_fast64_t acknowledged;
    atomic_uint_fast64_t expired;
    atomic_uint_fast64_t ignored;
};

enum report_state { REPORT_NONE, REPORT_SUBMITTED, REPORT_ENDED };

struct reports {
    struct list claims;  /* bots that are to acquire their lease */
    struct list claimed; /* those in the current command */
    struct list changed; /* cursors for the next round */
    struct list due;     /* those of this round */
    uint64_t round_ns;   /* the earliest time for the next one */
    uint64_t pause_ns;   /* the end of the pause after a failure */
    uint64_t number;     /* of the last command */
    uint64_t settled;    /* the same, once this node has applied it or it has failed */
    _Atomic(enum report_state) state;
    struct node_request request;
    struct buf command;
};

struct relay {
    struct dispatch *dispatch;
    struct relay_counts counts;
    struct metric_source metrics;
    struct dispatch_watcher watcher;
    struct mailbox bell;
    pthread_t thread;
    atomic_bool has_changes; /* of the node's state */
    atomic_bool is_closing;

    pthread_mutex_t lock;
    /* Under the lock. */
    bool has_thread; /* and the bell, and the watcher */
    struct list changed;

    uint64_t now_ns;
    uint64_t now_ms; /* log time as of the last tick, or this node's while that is unknown */
    struct dispatch_node_status node; /* as of the last tick */
    uint64_t serving_ns;              /* the last tick at which it was of use to clients */
    uint64_t tick_ns;
    uint64_t take_ns;
    uint64_t last_change;       /* of members, */
    uint64_t last_change_index; /* as of this applied index */
    struct ordered bots;
    struct list busy; /* bots that have something to do now */
    struct reports reports;
    struct log_limit error_log;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is declared */
#define RELAY_EACH_BOT(relay, bot_)                                                \
    for (struct bot *bot_ = bot_of(ordered_first(&(relay)->bots)); (bot_) != NULL; \
         (bot_) = bot_of(ordered_next(&(bot_)->node)))
/* NOLINTEND(bugprone-macro-parentheses) */

static inline struct bot *bot_of(struct ordered_node *node)
{
    return node != NULL ? CONTAINER_OF(node, struct bot, node) : NULL;
}

static inline struct chat *bot_chat(const struct bot *bot)
{
    return bot->relay->dispatch->chat;
}

static inline struct chat_reader bot_reader(const struct bot *bot)
{
    return (struct chat_reader){.id = bytes_of_text(bot->id), .key = bot->key, .has_account = true};
}

static inline void bot_make_busy(struct bot *bot)
{
    if (list_is_empty(&bot->busy_link)) {
        list_push_back(&bot->relay->busy, &bot->busy_link);
    }
}

/* ---- streams.c: the thread's side ---- */

void stream_tell_ready(struct slack_stream *stream);
/* Takes ownership. */
void stream_give(struct slack_stream *stream, struct slack_batch *batch);
/* It gets nothing more, and stays with its bot until the frontend closes it. */
void stream_end(struct slack_stream *stream, const struct dispatch_status *status);
void stream_destroy(struct slack_stream *stream);
/* Logs an error of the store, at a limited rate. */
void slack_relay_note_error(struct relay *relay, int error);

/* ---- batches.c ---- */

/* A channel that one step reads, and the batch that it fills. */
struct reading {
    struct bot *bot;
    enum slack_lane lane;
    const struct channel_lister *lister;
    struct channel_info channel;
    struct draft *draft;              /* NULL: no event yet */
    struct slack_batch *member_batch; /* in its place, in SLACK_LANE_MEMBERS */
};

enum verdict { VERDICT_NO_EVENT, VERDICT_EXPIRED, VERDICT_ADDED };

/* Errors: ERR_NOT_FOUND (the bot does not get Slack's event of this name), those of the store. */
[[nodiscard]] int bot_check_event(const struct bot *bot, const char *name);
/* Adds the entry to the batch if it is an event now. Errors: those of the store. */
[[nodiscard]] int reading_consider(struct reading *reading, struct message *entry, uint32_t attempt,
                                   enum verdict *out);
/* In member_events.c: the same for a change of members. */
[[nodiscard]] int reading_consider_member(struct reading *reading, uint64_t number,
                                          uint32_t attempt, enum verdict *out);
bool reading_is_full(const struct reading *reading);
/* Ends the reading. `*out` is NULL if it has no event. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int reading_complete(struct reading *reading, struct slack_batch **out);

/* ---- cursors.c ---- */

/* Has a lane read if its position is before `needed`, or has unacknowledged events. The caller may
 * know that nothing up to `skipped` is a new event; otherwise that is 0.
 * Errors: ERR_FULL (RELAY_CURSORS_MAX), ERR_NOMEM, those of the store. */
[[nodiscard]] int cursors_open(struct bot *bot, const struct channel_info *channel,
                               enum slack_lane lane, uint64_t needed, uint64_t skipped);
/* Reads a part of one channel for one hungry stream. False: there was nothing to do. */
bool cursors_serve(struct bot *bot);
void cursors_acknowledge(struct slack_stream *stream, const struct slack_event_key *key);
void cursors_return(struct slack_stream *stream, const struct slack_event_key *key);
/* Makes what the stream has not acknowledged due. */
void cursors_take_back(struct slack_stream *stream);
/* Starts the repeats that are due, makes space in full lists, and frees the cursors that are done.
 */
void cursors_tick(struct bot *bot);
void cursors_drop_all(struct bot *bot);
/* Has the position stored with the next round. */
void cursor_note_change(struct cursor *cursor);

static inline struct cursor *cursor_of(struct ordered_node *node)
{
    return node != NULL ? CONTAINER_OF(node, struct cursor, node) : NULL;
}

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is declared */
#define BOT_EACH_CURSOR(bot, cursor_)                                                           \
    for (struct cursor *cursor_ = cursor_of(ordered_first(&(bot)->cursors)); (cursor_) != NULL; \
         (cursor_) = cursor_of(ordered_next(&(cursor_)->node)))
/* NOLINTEND(bugprone-macro-parentheses) */

/* ---- arrivals.c ---- */

/* Opens the cursors that the chat's activity concerns. */
void arrivals_take(struct relay *relay);
/* Begins the survey that is needed, unless one is running. */
void survey_begin(struct bot *bot);
/* Takes one step of a running one. */
void survey_continue(struct bot *bot);

/* ---- leases.c ---- */

/* Shows the other nodes that the bot's `holder` is alive, until lease_end(). */
void lease_begin(struct bot *bot);
void lease_end(struct bot *bot);
/* Follows the stored lease, and claims one that is abandoned. `must_read`: it may have changed. */
void lease_follow(struct bot *bot, bool must_read);

/* ---- reports.c ---- */

void reports_init(struct reports *reports);
/* Takes a command's result, and submits the next. Returns when to call it again. */
uint64_t reports_serve(struct relay *relay);
/* Has the bot's positions stored without waiting for the next round. */
void reports_hurry(struct bot *bot);
/* True if a position of the bot is not stored yet. */
bool reports_are_open(const struct bot *bot);

#endif
