/* A command in progress: its calls to dispatch, and its replies.
 *
 * A connection runs one command at a time, so responses are in the order of the commands. A request
 * is a chain of steps. A step may start one call or one wait, whose callback is the next step. The
 * request ends when a step returns without one: its labeled response is then completed, and the
 * next command is read. No step runs once the connection is gone. */
#ifndef RAFTOGRAM_IRC_REQUEST_H
#define RAFTOGRAM_IRC_REQUEST_H

#include "base/memory.h"
#include "common/lookups.h"
#include "line.h"
#include "names.h"

struct irc_client;
struct irc_request;

typedef void irc_step(struct irc_request *request);
typedef bool irc_condition(const struct irc_request *request);

struct irc_command {
    const char *name;
    irc_step *run;
    size_t params_min; /* fewer are refused with 461 */
    bool is_open;      /* allowed before registration */
};

extern const struct irc_command irc_commands[]; /* ends with a row without a name */

struct irc_request {
    struct irc_client *client;
    struct irc_line *line; /* NULL: the server has started the request */
    /* What the request is about: see irc_resolve(). */
    char channel_id[IRC_ID_SIZE];
    char target[IRC_NAME_SIZE];
    void *state;                       /* the command's own; see irc_state() */
    void (*finish_state)(void *state); /* runs before `state` is freed; may be NULL */
    struct exchange call; /* its `status` is also that of the last login or subscription */
    const char *echo_id;  /* the client message id of the message that is the labeled response */
    irc_step *resume;     /* follows a chain of steps in marks.c or login.c */

    /* request.c */
    bool is_pending; /* a call or a wait */
    bool is_waiting;
    irc_condition *condition;
    irc_step *then;
    irc_step *failed;
    struct net_task turn; /* continues a long reply */
    struct net_timer timer;
    uint64_t awaited;          /* channels.c, deliver.c: a sequence */
    uint64_t settled_until_ns; /* marks.c */
    /* reply.c */
    const char *label; /* NULL: none, or it is sent */
    struct buf held;   /* the first line of a labeled response */
    unsigned label_batch;
    unsigned batch;
};

/* ---- request.c ---- */

/* irc_run() must follow. */
[[nodiscard]] struct irc_request *irc_request_create(struct irc_client *client);
/* Runs a step, and ends the request unless the step has started a call or a wait. */
void irc_run(struct irc_request *request, irc_step *step);
/* Takes ownership of the line, and takes its label. */
void irc_set_line(struct irc_request *request, struct irc_line *line);
/* Allocates request->state, as NEW() and memory_new() do. */
#define IRC_STATE(request, object) \
    ((typeof(object) *)irc_state((request), SIZE_WITHIN(object, MEMORY_SMALL_BYTES_MAX)))
[[gnu::returns_nonnull]] void *irc_state(struct irc_request *request, size_t size);

/* Returns the exchange, on which the caller must start a call or a chain of calls. One of the steps
 * follows that, and each may be NULL. Calls are repeated for up to IRC_RETRY_NS. */
struct exchange *irc_then(struct irc_request *request, irc_step *then, irc_step *failed);
/* The same with exchange_call(). */
void irc_call(struct irc_request *request, enum dispatch_method_id method,
              const ProtobufCMessage *message, irc_step *then, irc_step *failed);

/* The waits are for commands only. `then` may be NULL, and never runs inside these functions. */

/* Waits until the condition, if there is one, holds, or until the monotonic time `until_ns`. */
void irc_wait(struct irc_request *request, irc_condition *condition, uint64_t until_ns,
              irc_step *then);
/* Waits until the socket has taken all output. For long responses. */
void irc_wait_drained(struct irc_request *request, irc_step *then);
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
/* The same for one batch of them, which needs no other around it for the label. */
void irc_reply_batch(struct irc_request *request, struct bytes lines);
/* A message of request->channel_id and request->target, as irc_render() writes it. */
void irc_reply_message(struct irc_request *request, const Raftogram__V1__StoredMessage *message,
                       const char *editor_id);
/* Reports request->call.status about request->target: as 403 or 401 if that or a user is missing,
 * as `denied` (a numeric, or 0) without permission or in an archived channel, and else as FAIL with
 * the status's reason. */
void irc_reply_status(struct irc_request *request, int denied);
/* The same as a step, with `denied` 0. */
irc_step irc_fail;
/* A batch; the format is its type and parameters. Both do nothing without the capability. */
void irc_batch_begin(struct irc_request *request, const char *format, ...) IRC_PRINTF(2);
void irc_batch_end(struct irc_request *request);
/* Completes the labeled response now. Later lines have no label. */
void irc_reply_end(struct irc_request *request);
/* A line that responds to no command. `nick` NULL: from the server. */
void irc_tell(struct irc_client *client, const char *nick, const char *format, ...) IRC_PRINTF(3);

/* Queues complete lines, unless the connection is closing. Takes ownership of them. */
void irc_write(struct irc_client *client, struct buf *lines);
/* Appends a line from a user, as irc_tell() sends it to a client with these capabilities. */
void irc_append_line(struct buf *out, unsigned caps, const char *nick, const char *format, ...)
    IRC_PRINTF(4);
/* As irc_text_append_short(). Returns `out`. */
const char *irc_shorten(const char *text, size_t budget, char out[IRC_LINE_BYTES_MAX]);

#endif
