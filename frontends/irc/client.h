/* An IRC connection, as a protocol of node/net. The port has one loop, which runs everything.
 *
 * The memory of each connection is bounded:
 * - one line and one multiline batch that are being received, and one command (request.h);
 * - unsent replies; reading stops while they have IRC_BACKLOG_BYTES_MAX;
 * - an entry for each joined or private channel, and one page for all of them (common/feed.h).
 *
 * Reading order: irc.c (the port), connection.c (events and deadlines), input.c, commands.c, whose
 * table leads to each command's file, and request.h. channels.c (subscriptions), deliver.c, marks.c
 * and room.c (presence) send what no command has asked for. client.c has what all of them use. */
#ifndef RAFTOGRAM_IRC_CLIENT_H
#define RAFTOGRAM_IRC_CLIENT_H

#include "base/clock.h"
#include "common/feed.h"
#include "common/namesakes.h"
#include "common/roster.h"
#include "common/sent.h"
#include "common/transcript.h"
#include "request.h"

/* The part of a source after the nick. It is the same for everybody: addresses are not shown. */
#define IRC_USER "u"
#define IRC_HOST "raftogram"
#define IRC_MASK "!" IRC_USER "@" IRC_HOST
#define IRC_TOPIC_BYTES_MAX 300
#define IRC_BACKLOG_BYTES_MAX (64u << 10) /* of unsent output, without the page */
#define IRC_RETRY_NS (15 * NS_PER_S)      /* of a command, while the node cannot serve it */
#define IRC_REPLAY_MAX 100                /* messages past both marks, for a plain client */
#define IRC_REPLAY_ENTRIES_MAX \
    1000 /* with edits and reactions; the only limit of a direct channel */
#define IRC_REPLAYED_GROUPS_MAX 20              /* direct channels of three or more, at connect */
#define IRC_HISTORY_MAX TRANSCRIPT_MESSAGES_MAX /* messages or targets in one CHATHISTORY */
#define IRC_MULTILINE_BYTES_MAX 16384
#define IRC_MULTILINE_LINES_MAX 500
#define IRC_REASON_BYTES_MAX 200
#define IRC_REAL_NAME_BYTES_MAX 128
#define IRC_ID_PREFIX "irc-"        /* of client message ids */
#define IRC_NOTICE_SUFFIX "-notice" /* of the id of a NOTICE */

/* These return a text that is valid until the end of the enclosing block. */
#define IRC_BUFFER(size) ((char[size]){0})
#define IRC_NICK(user_id) irc_name_of_user(bytes_of_text(user_id), IRC_BUFFER(IRC_NAME_SIZE))
#define IRC_CHANNEL(id) irc_name_of_channel(bytes_of_text(id), IRC_BUFFER(IRC_NAME_SIZE))
#define IRC_NAME(channel) irc_channel_name(channel, IRC_BUFFER(IRC_NAME_SIZE))
#define IRC_TIME(unix_ms) timestamp_format(unix_ms, IRC_BUFFER(TIMESTAMP_SIZE))
#define IRC_SHORT(text, budget) irc_shorten(text, budget, IRC_BUFFER(IRC_LINE_BYTES_MAX))

enum irc_cap {
    IRC_CAP_SERVER_TIME = 1 << 0,
    IRC_CAP_MESSAGE_TAGS = 1 << 1,
    IRC_CAP_REDACTION = 1 << 2,
    IRC_CAP_BATCH = 1 << 3,
    IRC_CAP_MULTILINE = 1 << 4,
    IRC_CAPS_OF_RENDERING = (1 << 5) - 1, /* those above decide how a message is rendered */
    IRC_CAP_LABELED_RESPONSE = 1 << 5,
    IRC_CAP_CHATHISTORY = 1 << 6,
    IRC_CAP_READ_MARKER = 1 << 7,
    IRC_CAP_SASL = 1 << 8,
    IRC_CAP_MULTI_PREFIX = 1 << 9,
    IRC_CAP_NOTIFY = 1 << 10,
    IRC_CAP_ECHO_MESSAGE = 1 << 11,
    IRC_CAP_USERHOST_IN_NAMES = 1 << 12,
};

struct irc_service {
    struct frontend_options options;
    struct client_host host;
    const char *name; /* of the server and of the network */
    struct buf web_url;
    int64_t started_ms;
    void *rooms;   /* a tree of search.h */
    void *clients; /* the same, of the registered ones */
    size_t client_count;
    size_t client_count_max;
    unsigned announcement; /* counts the NICK lines that went to several rooms */
    struct metric_source metrics;
    atomic_uint_fast64_t connections_total;
    atomic_uint_fast64_t lines_total;
    atomic_uint_fast64_t messages_total;
};

struct irc_client {
    struct client_session session; /* referenced by requests and subscriptions */
    struct irc_service *service;
    struct net_connection *net; /* NULL once the connection is gone */
    unsigned caps;
    char *nick;      /* as the client is addressed; NULL until it has one */
    char *user_id;   /* its author, reader and presence */
    char *away;      /* NULL: it is not away */
    char *user_name; /* from USER, as is real_name; NULL with logins */
    char *real_name;
    struct irc_history_edges *edges; /* history.c */
    bool is_registered;
    bool has_account;
    bool is_bot;
    bool is_invisible;    /* the user mode i, which changes nothing */
    bool is_closing;      /* ERROR is sent, or the connection is gone */
    const char *farewell; /* why it is closed after its command; NULL: it stays */
    struct irc_handshake *handshake;

    struct buf partial;              /* the beginning of a line */
    struct irc_multiline *multiline; /* the open batch; NULL: none */
    bool has_spoken;
    struct irc_request *command; /* NULL: the next line may run */
    /* Adds a line to `command`, or returns false. NULL unless that is a send which takes more. */
    bool (*gather)(struct irc_client *client, const struct irc_line *line);
    unsigned batch_count;
    uint64_t send_count;
    char send_prefix[24]; /* of its client message ids; "" until its first send */

    bool is_pinged;
    uint64_t heard_ns; /* its last line or progress; before registration, its arrival */
    uint64_t tick_ns;  /* when subscriptions or marks need a look */

    struct feed feed;
    struct net_task delivery; /* renders the feed's page; holds a reference while it is posted */
    size_t page_at;           /* the next message of the feed's page */
    size_t page_bytes;        /* what pages have added to the unsent output */
    uint64_t quoted;          /* the target in that page that `quote` describes; 0: none */
    struct buf quote;
    bool is_quoting; /* the page waits for `quote` */
    struct sent_marks sent;
    uint64_t sent_due_ns;  /* they are not stored before */
    uint64_t former_names; /* a bit for the likeness of each "&" name that has lost its channel */
    struct list channels;  /* the most recently used first */
    void *channels_by_id;  /* the same, as a tree of search.h */
    void *sidebar; /* such a tree of the ids of the public channels that the user has joined */
    size_t unread_groups; /* at connect; see IRC_REPLAYED_GROUPS_MAX */
    struct irc_source *watch;
    bool is_paused;            /* nothing is delivered until `command` ends */
    bool is_listed;            /* `channels` has all its private channels */
    bool is_marking;           /* a request of marks.c is running */
    bool has_stale_names;      /* see irc_channel.has_stale_names */
    unsigned announcement;     /* the last one of the service that it was sent */
    uint64_t failing_since_ns; /* subscriptions end for lack of a leader; 0: they do not */
};

struct irc_source {
    struct feed_source source;
    struct irc_channel *channel; /* NULL: WatchChannels */
};

/* A channel that the client has joined, or a private one of which it is a member. */
struct irc_channel {
    struct list link;
    struct irc_client *client;
    struct irc_source *source; /* NULL: not subscribed now */
    struct irc_room *room;     /* set while the client is in the channel */
    struct list room_link;
    struct dispatch_presence *presence;
    char *peer;  /* of a direct channel that is addressed by a nick: the other user, or oneself */
    char *name;  /* of a private channel that is not direct */
    char *alias; /* the "&" name under which it was joined; NULL: none */
    /* Sequences. */
    uint64_t cursor;    /* queued for the client */
    uint64_t written;   /* taken by the socket */
    uint64_t received;  /* acknowledged by the client's TCP */
    uint64_t last;      /* the channel's end, as far as it is known */
    uint64_t joined_at; /* its end when the client came in: what follows is live */
    uint64_t replay_end;
    uint64_t sent;   /* the sent mark */
    uint64_t spoken; /* where the read mark is to be */
    uint64_t mark;   /* the read mark */
    uint64_t told_mark;
    int64_t cursor_ms; /* the time of the message at `cursor` */
    uint32_t topic_hash;
    uint32_t likeness; /* of `name`; else 0 */
    uint32_t alias_likeness;
    bool is_automatic; /* the server has joined it at connect */
    bool is_invited;   /* since it was last joined */
    bool is_private;
    bool is_direct;
    bool is_joining; /* a JOIN is running, and gets the subscription's error */
    bool is_wanted;  /* it is subscribed, or will be again */
    bool is_chosen;  /* direct: the client has joined it or written to it, so it stays subscribed */
    bool is_live_only;    /* `cursor` is not known before the subscription opens */
    bool has_stale_names; /* JOIN and PART lines were dropped, since the client does not read */
    char id[];
};

/* The clients of this node that are in one channel. See room.c. */
struct irc_room {
    struct roster roster; /* first */
    /* What is not stored, and known only if a client of this node has done it. 0: unknown. */
    int64_t created_ms;
    int64_t topic_ms;
    uint32_t topic_hash;
    char topic_setter[IRC_NAME_SIZE];
    uint64_t sequence; /* the highest that a client of this node has been told is stored */
};

static inline uint64_t irc_now_ns(const struct irc_client *client)
{
    return net_now_ns(client->session.loop);
}

/* A plain client does not ask for history: it gets a replay, and its sent mark follows. */
static inline bool irc_is_plain(const struct irc_client *client)
{
    return (client->caps & IRC_CAP_CHATHISTORY) == 0;
}

static inline uint64_t irc_max(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static inline bool irc_is_channel(const char *name)
{
    return name[0] == '#' || name[0] == '&';
}

/* ---- connection.c, input.c ---- */

/* The listener's `open`. */
void irc_client_open(void *host, struct net_connection *net);
size_t irc_on_data(void *state, struct bytes bytes);

/* ---- the commands ---- */

irc_step irc_cap, irc_nick, irc_user, irc_motd, irc_version; /* register.c */
irc_step irc_pass, irc_authenticate;                         /* login.c */
irc_step irc_batch;                                          /* multiline.c */
irc_step irc_join, irc_autojoin, irc_part, irc_quit;         /* join.c */
irc_step irc_send;                                           /* send.c */
irc_step irc_list, irc_names;                                /* listing.c */
irc_step irc_who, irc_whois, irc_ison, irc_userhost;         /* people.c */
irc_step irc_topic, irc_mode, irc_invite, irc_kick;          /* manage.c */
irc_step irc_chathistory;                                    /* history.c */
irc_step irc_markread, irc_redact;                           /* message_commands.c */

/* Takes a line with a batch tag, or one that could not be read, into the open batch. */
void irc_add_to_batch(struct irc_request *request, bool is_readable);
void irc_drop_batch(struct irc_client *client);
/* CHATHISTORY TARGETS, from the first time towards the second. */
void irc_list_targets(struct irc_request *request, int64_t from_ms, int64_t to_ms, size_t limit);
/* Deletes a message of request->channel_id, and replies with its REDACT. `failed` reports an
 * error. This ends the request, which must have no state. */
void irc_send_deletion(struct irc_request *request, uint64_t sequence, irc_step *failed);

/* ---- client.c ---- */

/* Sends ERROR and closes the connection. Its channels stay until it is gone. */
void irc_close(struct irc_client *client, const char *reason);
/* Closes the connection after its command, and after its marks are stored. */
void irc_close_soon(struct irc_client *client, const char *reason);
/* Has irc_channels_tick() and irc_marks_tick() run within this time. */
void irc_tick_within(struct irc_client *client, uint64_t ns);
uint64_t irc_silent_until_ns(const struct irc_client *client);
void irc_set_deadline(struct irc_client *client);
bool irc_is_backlogged(const struct irc_client *client);
/* Sets the user id, and the nick: `spelling` if that differs from the user's name only in case. */
bool irc_set_user(struct irc_client *client, const char *user_id, const char *spelling);
/* Adds a registered client to those that can be found by their user id, or removes it. */
void irc_index_client(struct irc_client *client, bool is_indexed);
/* Returns one of this user's connections to this node, or NULL. */
struct irc_client *irc_find_client(struct irc_service *service, const char *user_id);
/* The same for an entry, by its id. Returns false without memory. */
bool irc_index_channel(struct irc_channel *channel, bool is_indexed);
struct irc_channel *irc_find_channel(struct irc_client *client, const char *id);
/* The name under which the client knows the channel. */
const char *irc_channel_name(const struct irc_channel *channel, char out[IRC_NAME_SIZE]);
/* The same, but the "&" name for one that is not joined, if no other channel has a similar one. */
const char *irc_announced_name(const struct irc_channel *channel, char out[IRC_NAME_SIZE]);
/* Counts the private channels that have, or are joined under, a name of this likeness. `*out` is
 * the one that is joined under it, or else the last. */
size_t irc_find_namesakes(const struct irc_client *client, uint32_t likeness,
                          struct irc_channel **out);
/* Makes the channel the request's channel_id and target. */
void irc_select(struct irc_request *request, const struct irc_channel *channel);
/* Selects the entry whose id follows request->channel_id. Returns false after the last. */
bool irc_select_next(struct irc_request *request, bool is_joined_only);
/* Sets channel_id and target from a channel's name, or from a nick with which the client has a
 * direct channel. The channel need not exist. Sends nothing.
 * Errors: ERR_INVALID (no valid name), ERR_NOT_FOUND (no such direct channel, "&" name or hash);
 * `target` is then irc_word(name), and `channel_id` is empty. */
[[nodiscard]] int irc_resolve(struct irc_request *request, const char *name);
/* True if the client is in this channel, and knows it by a channel's name. Accepts NULL. */
bool irc_is_joined(const struct irc_channel *channel);

/* ---- login.c ---- */

/* What a client has said before its registration. */
struct irc_handshake {
    bool is_negotiating; /* until CAP END */
    bool has_nick;
    bool has_user;
    bool is_in_sasl;
    bool may_retry_login; /* the last SASL login has failed for a reason that may pass */
    unsigned failed_logins;
    struct buf sasl;   /* the pieces of AUTHENTICATE */
    size_t sasl_bytes; /* taken from the budget for them */
    struct buf pass;
};

/* Logs in with PASS or a certificate if that is still needed, and counts the connection against its
 * limits. `then` runs only on success. */
void irc_log_in(struct irc_request *request, irc_step *then);
void irc_logged_in(struct client_session *session, const struct dispatch_status *status);
void irc_end_handshake(struct irc_client *client);

/* ---- channels.c ---- */

extern const struct feed_events irc_feed_events;

/* Finds or adds the entry. Returns NULL without memory, and closes the connection. */
struct irc_channel *irc_add_channel(struct irc_client *client, const char *id);
/* The same for a private channel. */
struct irc_channel *irc_add_private(struct irc_client *client,
                                    const Raftogram__V1__Channel *described);
/* Subscribes after `cursor`, and again whenever the subscription ends for a temporary reason. */
void irc_subscribe(struct irc_channel *channel);
/* Takes the client out of the channel. Frees the entry unless the channel is private. */
void irc_unsubscribe(struct irc_channel *channel);
/* Has a direct channel delivered up to `last`. One with more than two members is joined. */
void irc_open_direct(struct irc_channel *channel, bool is_chosen);
/* Invites the client to a private channel, or tells it who is in a group. */
void irc_introduce(struct irc_channel *channel, const char *title);
/* Notes whether the user has joined a public channel. Returns true if they newly have. */
bool irc_note_sidebar(struct irc_client *client, const char *id, bool is_joined);
/* Opens the watch anew, for the client's user id. */
void irc_watch(struct irc_client *client);
/* Waits, for a few seconds at most, until the client was sent request->channel_id up to this
 * sequence. Does not wait for a channel that the client has not joined. */
void irc_wait_delivered(struct irc_request *request, uint64_t sequence, irc_step *then);
/* After the welcome, and then on ticks: opens what is missing. */
void irc_channels_tick(struct irc_client *client);
/* The socket has taken all output. */
void irc_channels_written(struct irc_client *client);
void irc_channels_close(struct irc_client *client);

/* ---- deliver.c, render.c ---- */

/* Queues the feed's page, or its next part. Stops at the client's removal from the channel. */
void irc_deliver(struct irc_channel *channel);

struct irc_view {
    const struct irc_client *client;
    const char *channel_id;
    const char *target;
    const char *editor_id; /* has written the payload; NULL: the message is as it was stored */
    const char *quote;     /* from irc_render_quote(); may be NULL */
    unsigned batch;        /* 0: none */
    bool is_shared; /* only IRC_CAPS_OF_RENDERING of the client count; `target` is a channel */
};

void irc_render(struct buf *out, const struct irc_view *view,
                const Raftogram__V1__StoredMessage *message);
/* True if the message is to name its target in words, for this client. */
bool irc_needs_quote(const struct irc_client *client, const Raftogram__V1__StoredMessage *message);
/* True if it is to begin with the client's nick, which stock clients highlight. */
bool irc_highlights(const struct irc_client *client, const Raftogram__V1__StoredMessage *message);
/* Appends those words. `target` NULL: only its sequence is known. */
void irc_render_quote(struct buf *out, const Raftogram__V1__StoredMessage *target,
                      uint64_t sequence);
/* Appends the name of a private channel, or the members of a direct one. */
void irc_render_title(struct buf *out, const Raftogram__V1__Channel *channel);
/* Returns the kind of the signal for a value of +typing, or NULL. */
const char *irc_signal_of_typing(const char *state);
/* Appends a TAGMSG for this client, if the signal is one of typing. */
void irc_render_signal(struct buf *out, const struct irc_client *client, const char *nick,
                       const char *target, const char *kind);

/* ---- marks.c; `then` may run inside these functions ---- */

/* Notes that the socket has taken the channel up to its cursor. */
void irc_note_written(struct irc_channel *channel);
/* Stores the marks that are behind, and tells a client of marks that have moved. */
void irc_marks_tick(struct irc_client *client);
/* For a command that ends deliveries: pauses them, and stores the marks. */
void irc_store_marks(struct irc_request *request, irc_step *then);
/* Replies with MARKREAD for request->target and the time of this message (0: "*"). The client is
 * not told of this mark again. `then` may be NULL. */
void irc_reply_mark(struct irc_request *request, uint64_t sequence, irc_step *then);

/* ---- room.c ---- */

/* Shows the user in the channel, and begins to tell the client of others. False: see `status`. */
[[nodiscard]] bool irc_room_enter(struct irc_channel *channel, struct dispatch_status *status);
enum irc_departure { IRC_PARTED, IRC_QUIT, IRC_KICKED };
/* Does nothing if the client is not in the channel. */
void irc_room_leave(struct irc_channel *channel, enum irc_departure how, const char *reason);
void irc_rooms_quit(struct irc_client *client, const char *reason);
/* After a change of the nick: shows the client under its user id in all its channels. */
void irc_rooms_rename(struct irc_client *client, const char *old_id);
/* Notes the topic. Returns true if it differs from the one that the client knows. */
bool irc_note_topic(struct irc_channel *channel, const char *topic);
/* Sends TOPIC if it has changed. `nick` NULL: from the server. */
void irc_tell_topic(struct irc_channel *channel, const char *nick, const char *topic);
/* The client has set the topic of request->channel_id: sends TOPIC to it and to this node's other
 * clients there. Everybody else learns of it from the server. */
void irc_announce_topic(struct irc_request *request, const char *topic);
/* Replies with 332 for request->target, and with 333 if the room knows who has set this topic. */
void irc_reply_topic(struct irc_request *request, const char *topic);
/* Returns the room of request->channel_id if the client is in it, and else NULL. */
struct irc_room *irc_room_of(const struct irc_request *request);
/* Announces now who has come or gone, unless the room is large. */
void irc_room_refresh(struct irc_room *room);
/* The 353 lines and the 366 of request->target. */
void irc_reply_names(struct irc_request *request, char *const *user_ids, size_t count);
/* Replies with the users that later JOIN and PART lines start from. */
void irc_room_names(struct irc_request *request, const struct irc_channel *channel);
void irc_refresh_names(struct irc_client *client);

#endif
