/* A command in progress: its calls to dispatch, and its replies.
 *
 * A connection runs one command at a time, so responses are in the order of the commands. A request
 * is a chain of steps. A step may start one call or one wait, whose callback is the next step. The
 * request ends when a step returns without one: its labeled response is then completed, and the
 * next command is read. No step runs once the connection is gone. */
#ifndef RAFTOGRAM_IRC_REQUEST_H
#define RAFTOGRAM_IRC_REQUEST_H

#include "common/session.h"
#include "line.h"
#include "names.h"
#include "raftogram/v1/messaging.pb-c.h"

struct irc_client;
struct irc_request;

typedef void irc_step(struct irc_request *request);
typedef bool irc_condition(const struct irc_request *request);
/* `response` is the method's output, valid during the step. It is NULL unless the status is OK. */
typedef void irc_done(struct irc_request *request, const struct dispatch_status *status,
                      const void *response);

struct irc_command {
    const char *name;
    irc_step *run;
    size_t params_min; /* fewer are refused with 461 */
    bool is_open;      /* allowed before registration */
};

/* Both tables end with a row without a name. Queries look at or manage channels and users. */
extern const struct irc_command irc_commands[];
extern const struct irc_command irc_queries[];

struct irc_request {
    struct irc_client *client;
    struct irc_line *line; /* NULL: the server has started the request */
    /* What the request is about: see irc_resolve(). */
    char channel_id[IRC_ID_SIZE];
    char target[IRC_NAME_SIZE];
    void *state;                       /* the command's own; see irc_state() */
    void (*finish_state)(void *state); /* runs before `state` is freed; may be NULL */
    uint64_t patience_ns;              /* how long each call is repeated; IRC_RETRY_NS at first */

    /* request.c */
    bool is_pending; /* a call or a wait */
    const struct dispatch_method *method;
    struct buf message;
    irc_done *done;
    irc_condition *condition;
    irc_step *then;
    uint64_t sequence; /* awaited */
    uint64_t retry_until_ns;
    struct net_timer timer;
    /* reply.c */
    const char *label; /* NULL: none, or it is sent */
    struct buf held;   /* the first line of a labeled response */
    unsigned label_batch;
    unsigned batch;
};

/* ---- request.c ---- */

/* Returns NULL without memory, and closes the connection. irc_run() must follow. */
struct irc_request *irc_request_create(struct irc_client *client);
/* Runs a step, and ends the request unless the step has started a call or a wait. Accepts a NULL
 * request. */
void irc_run(struct irc_request *request, irc_step *step);
/* Allocates request->state, zeroed. Returns NULL without memory, and closes the connection. */
void *irc_state(struct irc_request *request, size_t size);

/* Calls a method as the client. `message` is copied. The call is repeated while there is no leader
 * or no capacity, for up to patience_ns. `done` never runs inside this function. */
void irc_call(struct irc_request *request, enum dispatch_method_id method,
              const ProtobufCMessage *message, irc_done *done);
/* Returns a copy that dispatch can own, or NULL without memory. */
ProtobufCMessage *irc_copy_message(const ProtobufCMessage *message);
/* True if the same call may succeed later on this node. */
bool irc_is_transient(const struct dispatch_status *status);
bool irc_has_reason(const struct dispatch_status *status, const char *reason);

/* The waits are for commands only. `then` may be NULL, and never runs inside these functions. */

/* Waits until the condition holds, or until the monotonic time `until_ns`. */
void irc_wait(struct irc_request *request, irc_condition *condition, uint64_t until_ns,
              irc_step *then);
/* Waits until the socket has taken all output. For long responses. */
void irc_wait_drained(struct irc_request *request, irc_step *then);
/* Waits, for a few seconds at most, until the client was sent request->channel_id up to this
 * sequence. Does not wait for a channel that the client has not joined. */
void irc_wait_delivered(struct irc_request *request, uint64_t sequence, irc_step *then);
/* Continues the client's command if its wait is over. */
void irc_poll(struct irc_client *client);

/* ---- reply.c ----
 * Lines get their label or batch, and are cut to 512 bytes. A format has no CR LF. */

#define IRC_PRINTF(at) __attribute__((format(printf, (at), (at) + 1)))

/* Returns `param` if it can be repeated as a middle parameter, and else "*". */
const char *irc_word(const char *param);
/* ":server " and the format. */
void irc_reply(struct irc_request *request, const char *format, ...) IRC_PRINTF(2);
/* ":nick!user@host " and the format, with the time if the client wants it. */
void irc_reply_from(struct irc_request *request, const char *nick, const char *format, ...)
    IRC_PRINTF(3);
/* ":server 123 nick " and the format. */
void irc_numeric(struct irc_request *request, int numeric, const char *format, ...) IRC_PRINTF(3);
/* Complete lines, each with its CR LF and possibly with tags. */
void irc_reply_lines(struct irc_request *request, struct bytes lines);
/* Reports a failed call about request->target: as 403 or 401 if that or a user is missing, as
 * `denied` (a numeric, or 0) without permission, and else as FAIL with the status's reason. */
void irc_reply_status(struct irc_request *request, const struct dispatch_status *status,
                      int denied);
/* The 353 lines and the 366 of request->target. */
void irc_reply_names(struct irc_request *request, char *const *user_ids, size_t count);
/* A batch; the format is its type and parameters. Both do nothing without the capability. */
void irc_batch_begin(struct irc_request *request, const char *format, ...) IRC_PRINTF(2);
void irc_batch_end(struct irc_request *request);
/* Completes the labeled response now. Later lines have no label. */
void irc_reply_end(struct irc_request *request);
/* A line that responds to no command. `nick` NULL: from the server. */
void irc_tell(struct irc_client *client, const char *nick, const char *format, ...) IRC_PRINTF(3);

/* ---- channels.c ---- */

/* Sets channel_id and target from a channel's name, or from a nick with which the client has a
 * direct channel. The channel need not exist. Sends nothing.
 * Errors: ERR_INVALID (no valid name), ERR_NOT_FOUND (no direct channel, or an unknown hash);
 * `target` is then irc_word(name), and `channel_id` is empty. */
int irc_resolve(struct irc_request *request, const char *name);
/* True if the client has joined request->channel_id. */
bool irc_is_joined(const struct irc_request *request);
/* The client has set the topic of request->channel_id: sends TOPIC to it and to this node's other
 * clients there. Everybody else learns of it from the server. */
void irc_announce_topic(struct irc_request *request, const char *topic);

/* ---- marks.c ---- */

/* Reads the client's read mark in request->channel_id: `done` gets a ListUnreadResponse. */
void irc_call_unread(struct irc_request *request, irc_done *done);
/* Returns the row of request->channel_id in it. NULL: the client cannot read such a channel. */
const Raftogram__V1__UnreadRow *irc_unread_row(const struct irc_request *request,
                                               const void *response);
/* Replies with MARKREAD for request->target and the time of this message (0: "*"). The client is
 * not told of this mark again. `then` may be NULL, and may run inside this function. */
void irc_reply_mark(struct irc_request *request, uint64_t sequence, irc_step *then);

/* ---- send.c ---- */

/* Deletes a message of request->channel_id, and replies with its REDACT. `failed` reports an
 * error. This ends the request. */
void irc_send_deletion(struct irc_request *request, uint64_t sequence, irc_done *failed);

/* ---- render.c ---- */

/* Replies with a message of request->channel_id and request->target, as it is delivered live. */
void irc_reply_message(struct irc_request *request, const Raftogram__V1__StoredMessage *message);

#endif
