/* A bot's events, for one socket.
 *
 * The frontend opens a stream, and calls slack_stream_take() after each `wake`. It asks for one
 * batch at a time, and reports acknowledgements. What is not acknowledged comes again, in any
 * stream of the bot. One thread at a time may use a stream. */
#ifndef RAFTOGRAM_SERVICES_SLACK_STREAMS_H
#define RAFTOGRAM_SERVICES_SLACK_STREAMS_H

#include "dispatch/dispatch.h"

#define SLACK_BATCH_EVENTS_MAX 32

enum slack_event_type {
    SLACK_EVENT_MESSAGE,
    SLACK_EVENT_CHANGE,
    SLACK_EVENT_DELETION,
    SLACK_EVENT_REACTION,
    SLACK_EVENT_REMOVED_REACTION,
    SLACK_EVENT_MENTION,
    /* Each of these five is alone in its batch. Its entry has only a time, and a user as author. */
    SLACK_EVENT_JOINED,
    SLACK_EVENT_LEFT,
    SLACK_EVENT_CHANNEL,    /* `origin_name` is its name */
    SLACK_EVENT_NEW_PERSON, /* of these two, the frontend checks that the bot may see the user */
    SLACK_EVENT_ACCOUNT,
    SLACK_EVENT_THREAD_START, /* only the frontend makes one, for `starts_thread` */
    SLACK_EVENT_COMMAND,
    SLACK_EVENT_PRESS, /* also the use of an element of a message */
    SLACK_EVENT_TYPED, /* any other interaction with a type */
};

/* Names one of a bot's events, on every node. */
struct slack_event_key {
    uint64_t life; /* of the channel */
    uint64_t sequence;
    uint64_t lane;
};

/* True for the key of a command or a press. */
bool slack_is_interaction(const struct slack_event_key *key);

struct slack_event {
    enum slack_event_type type;
    struct slack_event_key key;
    uint32_t attempt;     /* 0 at first; a node that takes over may count again */
    bool is_to_assistant; /* a person's direct message */
    bool is_start_only;   /* the bot does not get this message, but the thread that it starts */
    bool starts_thread;   /* of an assistant that gets assistant_thread_started */
    struct Raftogram__V1__StoredMessage *entry;
    const struct Raftogram__V1__Channel *context; /* of a new chat, with only its id; or NULL */
    /* The message that was changed, deleted or reacted to. For a press, the one with the button,
     * unless that is gone or the bot may not read it. For a mention, the answer whose stream the
     * entry ends. Otherwise NULL. */
    struct Raftogram__V1__StoredMessage *target;
    /* Of both events about reactions. */
    struct bytes reaction;
    struct bytes reactor_id;
    const char *name;       /* Slack's type of a SLACK_EVENT_CHANNEL */
    const char *inviter_id; /* of both events about members; empty: none */
};

/* Events of one channel, which the bot may read at this moment. Either all are of the type
 * SLACK_EVENT_MENTION or none is, and a command or a press is alone. */
struct slack_batch {
    const struct Raftogram__V1__Channel *channel;
    uint32_t ts_offset;
    size_t count;
    struct slack_event events[SLACK_BATCH_EVENTS_MAX];
    size_t bytes; /* about what it holds */
    /* Where a command or a press has happened, or for a button of a private answer, where that is
     * shown. Unless `is_origin_readable`, it has only its id and what decides Slack's letter. */
    const struct Raftogram__V1__Channel *origin;
    uint32_t origin_ts_offset;
    const char *origin_name; /* if it is readable; empty: it has none for this bot */
    bool is_origin_readable;
    int64_t pressed_ms; /* the time of the message with the button; 0: it is gone */
    uint32_t pressed_ts_offset;
    int64_t root_ms; /* the time of the root of a command's thread; 0: none, or it is gone */
    /* Those that the press's `target` has now. */
    struct Raftogram__V1__Button *const *buttons;
    size_t button_count;
};

/* Accepts NULL. Any thread. */
void slack_batch_destroy(struct slack_batch *batch);

struct slack_stream;

struct slack_stream_news {
    /* The bot's first connection is on record, so nothing that is sent from now on is lost. */
    bool is_ready;
    uint32_t socket_count;         /* the bot's, on this node, when it became ready */
    struct slack_batch *batch;     /* the caller's; NULL: none */
    struct dispatch_status status; /* other than DISPATCH_OK: the stream has ended */
};

/* `wake` runs on another thread, and must only signal.
 * Errors: ERR_ACCESS (the caller is no bot), ERR_CLOSED (the node is stopping or isolated),
 * ERR_NOMEM. */
[[nodiscard]] int slack_stream_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                                    void (*wake)(void *context), void *context,
                                    struct slack_stream **out);
void slack_stream_take(struct slack_stream *stream, struct slack_stream_news *out);
/* Asks for a batch, after the previous one was taken. */
void slack_stream_next(struct slack_stream *stream);
/* A key that is unknown, or acknowledged already, is ignored. */
void slack_stream_acknowledge(struct slack_stream *stream, const struct slack_event_key *key);
/* An interaction comes again only once its stream has closed, or after this, which says that the
 * one of the last batch could not be sent. */
void slack_stream_return(struct slack_stream *stream, const struct slack_event_key *key);
/* `wake` does not run after this. */
void slack_stream_close(struct slack_stream *stream);

#endif
