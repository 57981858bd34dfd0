/* An IRC connection, as a protocol of node/net. The port has one loop, which runs everything.
 *
 * The memory of each connection is bounded:
 * - one line that is being received, and one command (request.h) with at most a batch of sends;
 * - unsent replies; reading stops while they have IRC_BACKLOG_BYTES_MAX;
 * - an entry for each joined or private channel, and one page for all of them (common/feed.h).
 *
 * Reading order: irc.c (the port), client.c (life and deadlines), input.c, commands.c, request.c,
 * reply.c, register.c, login.c, join.c, channels.c (subscriptions), send.c, deliver.c, render.c,
 * marks.c, room.c (presence). queries.h has the other commands. */
#ifndef RAFTOGRAM_IRC_CLIENT_H
#define RAFTOGRAM_IRC_CLIENT_H

#include "base/clock.h"
#include "common/feed.h"
#include "request.h"

/* The part of a source after the nick. It is the same for everybody: addresses are not shown. */
#define IRC_USER "u"
#define IRC_HOST "raftogram"
#define IRC_MASK "!" IRC_USER "@" IRC_HOST
#define IRC_TOPIC_BYTES_MAX 300
#define IRC_BACKLOG_BYTES_MAX (64u << 10) /* of unsent output, without the page */
#define IRC_RETRY_NS (15 * NS_PER_S)      /* of a command, while the node cannot serve it */
#define IRC_REPLAY_MAX 100                /* messages past the read mark, for a plain client */
#define IRC_ID_PREFIX "irc-"              /* of client message ids */
#define IRC_NOTICE_SUFFIX "-notice"       /* of the id of a NOTICE */

enum irc_cap {
    IRC_CAP_SERVER_TIME = 1 << 0,
    IRC_CAP_MESSAGE_TAGS = 1 << 1,
    IRC_CAP_REDACTION = 1 << 2,
    IRC_CAPS_OF_RENDERING = (1 << 3) - 1, /* those above decide how a message is rendered */
    IRC_CAP_ECHO_MESSAGE = 1 << 3,
    IRC_CAP_BATCH = 1 << 4,
    IRC_CAP_LABELED_RESPONSE = 1 << 5,
    IRC_CAP_CHATHISTORY = 1 << 6,
    IRC_CAP_READ_MARKER = 1 << 7,
    IRC_CAP_SASL = 1 << 8,
    IRC_CAP_MULTI_PREFIX = 1 << 9,
    IRC_CAP_NOTIFY = 1 << 10,
};

struct irc_service {
    struct frontend_options options;
    struct client_host host;
    const char *name; /* of the server and of the network */
    const struct irc_command *commands;
    const struct irc_command *queries;
    int64_t started_ms;
    void *rooms;   /* a tree of search.h */
    void *clients; /* the same, of the registered ones */
    size_t client_count;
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
    char *nick;                      /* as the client is addressed; NULL until it has one */
    char *user_id;                   /* its author, reader and presence */
    char *away;                      /* NULL: it is not away */
    struct irc_history_edges *edges; /* history.c */
    bool is_registered;
    bool is_closing;      /* ERROR is sent, or the connection is gone */
    const char *farewell; /* why it is closed after its command; NULL: it stays */
    struct irc_handshake *handshake;

    struct buf partial; /* the beginning of a line */
    bool has_spoken;
    bool is_gathering;           /* `command` is a send that further lines may join */
    struct irc_request *command; /* NULL: the next line may run */
    unsigned batch_count;
    uint64_t send_count;
    char send_prefix[24]; /* of its client message ids; "" until its first send */

    bool is_pinged;
    uint64_t heard_ns; /* its last line; before registration, its arrival */
    uint64_t tick_ns;  /* when subscriptions or marks need a look */

    struct feed feed;
    size_t page_at;       /* the next message of the feed's page */
    size_t page_bytes;    /* what pages have added to the unsent output */
    struct list channels; /* the most recently used first */
    struct irc_source *watch;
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
    struct irc_source *source;       /* NULL: not subscribed now */
    struct dispatch_status *refusal; /* during a JOIN: gets the subscription's error */
    struct irc_room *room;           /* set while the client is in the channel */
    struct list room_link;
    struct dispatch_presence *presence;
    char *peer; /* of a direct channel that is addressed by a nick: the other user, or oneself */
    /* Sequences. */
    uint64_t cursor;    /* queued for the client */
    uint64_t written;   /* taken by the socket */
    uint64_t received;  /* acknowledged by the client's TCP */
    uint64_t last;      /* the channel's end, as far as it is known */
    uint64_t joined_at; /* its end when the client came in: what follows is live */
    uint64_t mark;      /* the read mark */
    uint64_t told_mark;
    uint32_t topic_hash;
    bool is_private;
    bool is_direct;
    bool is_wanted;       /* it is subscribed, or will be again */
    bool is_live_only;    /* `cursor` is not known before the subscription opens */
    bool has_stale_names; /* JOIN and PART lines were dropped, since the client does not read */
    char id[];
};

static inline uint64_t irc_now_ns(const struct irc_client *client)
{
    return net_now_ns(client->session.loop);
}

/* A plain client does not ask for history: it gets a replay, and its read mark follows. */
static inline bool irc_is_plain(const struct irc_client *client)
{
    return (client->caps & IRC_CAP_CHATHISTORY) == 0;
}

static inline uint64_t irc_max(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* ---- client.c ---- */

/* The listener's `open`. */
void irc_client_open(void *service, struct net_connection *net);
/* Sends ERROR and closes the connection. Its channels stay until it is gone. */
void irc_close(struct irc_client *client, const char *reason);
/* Closes the connection after its command, and after its read marks are stored. */
void irc_close_soon(struct irc_client *client, const char *reason);
void irc_quit(struct irc_request *request);
/* Has irc_channels_tick() and irc_marks_tick() run within this time. */
void irc_tick_within(struct irc_client *client, uint64_t ns);
bool irc_is_backlogged(const struct irc_client *client);
/* Adds a registered client to those that can be found by their user id, or removes it. */
void irc_index_client(struct irc_client *client, bool is_indexed);
/* Returns one of this user's connections to this node, or NULL. */
struct irc_client *irc_find_client(struct irc_service *service, const char *user_id);

/* ---- input.c ---- */

size_t irc_on_data(void *state, struct bytes bytes);
void irc_drop_partial(struct irc_client *client);

/* ---- reply.c ---- */

/* Queues complete lines, unless the connection is closing. Takes ownership of them. */
void irc_write(struct irc_client *client, struct buf *lines);
/* Appends a line from a user, as irc_tell() sends it to a client with these capabilities. */
void irc_append_line(struct buf *out, unsigned caps, const char *nick, const char *format, ...)
    IRC_PRINTF(4);

/* ---- register.c, login.c ---- */

/* What a client has said before its registration. */
struct irc_handshake {
    bool is_negotiating; /* until CAP END */
    bool has_nick;
    bool has_user;
    bool is_in_sasl;
    unsigned failed_logins;
    struct buf sasl;   /* the pieces of AUTHENTICATE */
    size_t sasl_bytes; /* taken from the budget for them */
    struct buf pass;
    struct dispatch_status status; /* of the last login */
    irc_step *then;                /* of irc_log_in() */
};

irc_step irc_cap, irc_nick, irc_user, irc_motd, irc_reply_isupport, irc_pass, irc_authenticate;
/* Sets the user id, and the nick: `spelling` if that differs from the user's name only in case. */
bool irc_set_user(struct irc_client *client, const char *user_id, const char *spelling);
/* Counts the connection against the port's limit, or closes it. */
bool irc_admit(struct irc_client *client);
/* Logs in with PASS or a certificate if that is still needed. `then` runs only on success. */
void irc_log_in(struct irc_request *request, irc_step *then);
void irc_logged_in(struct client_session *session, const struct dispatch_status *status);
void irc_end_handshake(struct irc_client *client);

/* ---- join.c ---- */

irc_step irc_join, irc_part;

/* ---- channels.c ---- */

extern const struct feed_events irc_feed_events;

struct irc_channel *irc_find_channel(struct irc_client *client, const char *id);
/* Returns the id of one of the joined channels, or NULL past the last. */
const char *irc_joined_id(const struct irc_client *client, size_t index);
/* Finds or adds the entry. Returns NULL without memory, and closes the connection. */
struct irc_channel *irc_add_channel(struct irc_client *client, const char *id);
/* The same for a private channel. */
struct irc_channel *irc_add_private(struct irc_client *client,
                                    const Raftogram__V1__Channel *described);
/* Returns the other person of a direct channel of two, `user_id` for its notes, and else NULL. */
const char *irc_peer_of(const Raftogram__V1__Channel *channel, const char *user_id);
/* The name under which the client knows the channel. */
const char *irc_channel_name(const struct irc_channel *channel, char out[IRC_NAME_SIZE]);
/* Subscribes after `cursor`, and again whenever the subscription ends for a temporary reason. */
void irc_subscribe(struct irc_channel *channel);
/* Takes the client out of the channel. Frees the entry unless the channel is private. */
void irc_unsubscribe(struct irc_channel *channel);
/* Places the cursor of a plain client: at its mark, but at most IRC_REPLAY_MAX before the end. */
void irc_place_replay(struct irc_channel *channel);
/* Subscribes to a direct channel. One with more than two members is joined. */
void irc_open_direct(struct irc_channel *channel);
/* Opens the watch anew, for the client's user id. */
void irc_watch(struct irc_client *client);
/* After the welcome, and then on ticks: opens what is missing. */
void irc_channels_tick(struct irc_client *client);
void irc_channels_close(struct irc_client *client);
/* Notes the topic. Returns true if it differs from the one that the client knows. */
bool irc_note_topic(struct irc_channel *channel, const char *topic);
/* Sends TOPIC if it has changed. `nick` NULL: from the server. */
void irc_tell_topic(struct irc_channel *channel, const char *nick, const char *topic);

/* ---- send.c ---- */

irc_step irc_send;
/* Adds the line to the send that is gathering. False: it has to run as a command of its own. */
bool irc_gather(struct irc_client *client, const struct irc_line *line);
/* True if this connection has sent the message. */
bool irc_is_own(const struct irc_client *client, const Raftogram__V1__StoredMessage *message);
/* Returns the labeled command to which this own message is the response, or NULL. */
struct irc_request *irc_echoed_command(const struct irc_client *client,
                                       const Raftogram__V1__StoredMessage *message);
/* Returns the value of +typing for the kind of a signal, or NULL. */
const char *irc_typing_of_signal(const char *kind);
/* Appends a TAGMSG with +typing, for this client. */
void irc_append_typing(struct buf *out, const struct irc_client *client, const char *nick,
                       const char *target, const char *state);

/* ---- deliver.c, render.c ---- */

/* Queues the feed's page, or its next part. */
void irc_deliver(struct irc_client *client);
/* The socket has taken all output. */
void irc_deliver_more(struct irc_client *client);
/* Appends the lines of a message. With `is_shared` they depend on the client only through
 * IRC_CAPS_OF_RENDERING, and `target` must be a channel. */
void irc_render(struct buf *out, const struct irc_client *client, const char *channel_id,
                const char *target, const Raftogram__V1__StoredMessage *message, bool is_shared);

/* ---- marks.c ---- */

/* Notes that the socket has taken the channel up to its cursor. */
void irc_note_written(struct irc_channel *channel);
/* Stores the marks of a plain client, and tells a client of marks that have moved. */
void irc_marks_tick(struct irc_client *client);
/* Stores the mark of request->channel_id at what was written, or with an empty id all marks. `then`
 * may run inside this function. */
void irc_store_marks(struct irc_request *request, irc_step *then);

/* ---- room.c ---- */

/* Shows the user in the channel, and begins to tell the client of others. False: see `status`. */
bool irc_room_enter(struct irc_channel *channel, struct dispatch_status *status);
enum irc_departure { IRC_PARTED, IRC_QUIT, IRC_KICKED };
/* Does nothing if the client is not in the channel. */
void irc_room_leave(struct irc_channel *channel, enum irc_departure how, const char *reason);
/* After a change of the nick: shows the client under its user id in all its channels. */
void irc_rooms_rename(struct irc_client *client, const char *old_id);
/* Replies with the users that later JOIN and PART lines start from. */
void irc_room_names(struct irc_request *request, const struct irc_channel *channel);
void irc_refresh_names(struct irc_client *client);
/* The highest sequence that a client of this node has been told is stored. */
uint64_t irc_room_sequence(const struct irc_room *room);
void irc_room_note_sequence(struct irc_room *room, uint64_t sequence);
size_t irc_room_size(const struct irc_room *room);

#endif
