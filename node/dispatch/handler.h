/* The interface between dispatch and the services (node/services/): what you need to write a
 * method.
 *
 * A method is an id in dispatch.h and one row in its service's table, which names its functions:
 *
 *     METHOD(SET_TOPIC, "SetTopic", AUTH_SEND, METHOD_WRITES, set_topic_prepare, respond_channel,
 *            .action = CHANNEL_CURATE),
 *
 * That is enough for gRPC, HTTP and the WebSocket to serve a unary method. Each call is a `struct
 * work`, and goes through these steps:
 *
 * 1. Dispatch identifies the caller. If the request's author_id, reader_id or user_id is empty, it
 *    fills in the caller's name.
 * 2. prepare() validates the fields. For a write it encodes a command (work_prepare_command()). For
 *    a read it sets request.kind to NODE_REQUEST_READ.
 * 3. Dispatch checks the row's permission on the request's channel_id or key. If the id may be a
 *    private channel's, the check comes later: in apply for a write, and in work_find_channel(),
 *    which read() must call, for a read.
 * 4. A write goes through the log, and applied() responds. It first calls work_refuse_result(),
 *    which handles every failure. A read waits for a read barrier, and read() responds; if the
 *    barrier fails, applied() does.
 *
 * Build the response in work->arena with base/proto_builder.h, and send it with work_respond().
 * There is then nothing to free, and no check for each field. services/holds/service.c is an
 * example.
 *
 * Every path must end in exactly one dispatch_finish_work(), which frees the work. prepare() runs
 * again if the caller's account has changed meanwhile. docs/design/extending.md lists what else a
 * new method touches. Helpers for some features: shares.h, awaited.h,
 * subscriptions/channel_rows.h. */
#ifndef RAFTOGRAM_DISPATCH_HANDLER_H
#define RAFTOGRAM_DISPATCH_HANDLER_H

#include "auth/account.h"
#include "base/budget.h"
#include "base/mailbox.h"
#include "base/proto_builder.h"
#include "chat/admin_events/admin_event.h"
#include "dispatch/access/access.h"
#include "dispatch/access/catch_up.h"
#include "dispatch/access/channel_access.h"
#include "dispatch/access/trail.h"
#include "dispatch/jobs.h"
#include "dispatch/login/login.h"
#include "dispatch/quotas/allowances.h"
#include "dispatch/quotas/clients.h"
#include "dispatch/service.h"
#include "raftogram/v1/cluster.pb-c.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <pthread.h>
#include <stdatomic.h>

/* How many messages, channels or keys one response may list. */
#define PAGE_LIMIT_DEFAULT 100
#define PAGE_LIMIT_MAX 1000
#define DISPATCH_NOT_PRIVATE "everybody could read it on its way: use TLS, and take another one"
#define NOT_LEADER_MESSAGE "not leader: retry on suggested leader client endpoint"

struct dispatch {
    struct dispatch_options options;
    struct node *node;
    struct chat *chat;
    struct clients *clients;
    struct passwords *passwords;
    struct attempts *attempts;
    atomic_bool is_ending;      /* streams end with DRAINING */
    struct dispatch_core *core; /* private to dispatch */
};

/* One unary call in progress. Freed by dispatch_finish_work(). */
struct work {
    struct node_request request; /* first: node callbacks find the work by it */
    struct reader_job job;
    struct dispatch *dispatch;
    struct dispatch_call *call;
    struct client *client; /* whose limits the call counts toward; may be NULL */
    /* The rules that have just verified the caller, so that steps 2 and 3 need not do it again.
     * Cleared before the call waits for anything: the caller's account may change meanwhile. */
    struct auth_rules *admission_rules;
    struct allowance_charge charge;
    /* Memory for the response, and for whatever else lives until the call ends. It counts toward
     * limits.memory. If an allocation fails, dispatch responds with an error instead of submitting
     * the command or sending the response. */
    struct arena arena;
    uint64_t arena_charged_bytes;
    struct buf caller;  /* the encoded caller, for forwarding; then the admin event */
    struct buf command; /* the encoded command or scratch memory of a read, then result items */
    /* Set by prepare() if the call needs neither the log nor a read barrier. applied() then
     * responds right after the permission check. */
    bool is_local;
    /* Optional, set by prepare() of a read: responds from memory alone, in dispatch_complete(),
     * which saves the trip to a reader thread. Returns false if it needs the store. */
    bool (*read_memory)(struct work *work);
    bool is_admitted;     /* it has passed validation and the permission check */
    bool has_login;       /* of a METHOD_SEES_LOGIN: it came with a valid credential */
    bool is_denied;       /* the caller is unauthenticated, or lacks the permission */
    bool is_privileged;   /* it uses `manage` or `access` of `conversations`, and is audited */
    bool is_stranger;     /* the caller is in no private channel, so only roles count */
    bool may_lack_claims; /* its command has no claims, as no posting policy was known */
    void *progress;       /* the handler's state between its steps; NULL at first */
    bool has_item;        /* the error is about one message of a batch */
    uint32_t item;        /* that message's position */
    uint64_t begin_ns;    /* when the call began, for slow.c */
    /* Optional, set by prepare(): an estimate of the messages and records that its command writes.
     * It lets more of a caller's commands be in flight. The caller is charged what apply
     * measures. */
    uint32_t expected_rows;
    /* Set by prepare(): a cluster-wide permission that this request needs besides the method's. */
    uint32_t further_right;
    /* Set by prepare() of a METHOD_RECENT_LOGIN to skip that check, for a request from which
     * somebody with a stolen session would gain nothing lasting. */
    bool waives_recent_login;
    /* Optional, set by prepare(): runs after the permission check, for a call that has more to do
     * before its request is ready. It must end the call or call work_submit(), on any thread. */
    void (*start)(struct work *work);
    void *kept; /* work_keep() */
    void (*destroy_kept)(void *kept);
    bool has_failed;          /* audit it as failed, although its status is OK */
    uint64_t *chain_as_of;    /* see dispatch_submit_in_chain(); may be NULL */
    unsigned tries;           /* retries so far, as after a change of the account */
    struct catch_up catch_up; /* for work_catch_up(), and before a retry */
    void (*caught_up)(struct work *work);
};

/* ---- rows ---- */

/* In place of a permission: every caller has it. */
#define ANY_CALLER (1u << 30)

enum method_flag {
    METHOD_WRITES = 1 << 0,       /* a follower may forward it */
    METHOD_STREAMS = 1 << 1,      /* its responses */
    METHOD_STREAMS_BOTH = 1 << 2, /* its requests too */
    METHOD_OPEN = 1 << 3,         /* needs no credential */
    METHOD_AUDITED = 1 << 4,      /* also when it succeeds; denials always are */
    /* Every caller may call it, so the handler must list only what the caller has the permission
     * on. */
    METHOD_LISTS = 1 << 5,
    METHOD_NAMES_OTHERS = 1 << 6, /* its user_id names the target, not the caller */
    /* Without a channel_id the permission is not checked: the handler decides. */
    METHOD_CHANNEL_OPTIONAL = 1 << 7,
    METHOD_SEES_LOGIN = 1 << 8, /* with METHOD_OPEN: its response depends on work->has_login */
    /* It writes on behalf of a person who did not send the request. Its writes are paced
     * separately, so that they do not delay that person's own. */
    METHOD_OWN_WINDOW = 1 << 9,
    METHOD_FOR_APPS = 1 << 10, /* an app may call it without the permission (access/apps.h) */
    /* These three are for the web UI, which queues calls while it is offline. After a long wait, it
     * asks the user to confirm a call that cannot be undone, or that adds or removes members. */
    METHOD_IRREVERSIBLE = 1 << 11,
    METHOD_CHANGES_MEMBERS = 1 << 12,
    METHOD_ASKS_APP = 1 << 13,  /* it waits for an app, and its id makes a repeat safe */
    METHOD_NO_GUESTS = 1 << 14, /* guests are refused; a row's `action` may imply this */
    /* Its admin event may have no target. For other methods, a missing target means that the reader
     * may not see it. */
    METHOD_TARGET_OPTIONAL = 1 << 15,
    METHOD_PROBE = 1 << 16,           /* served at every capacity limit */
    METHOD_CHANGES_CLUSTER = 1 << 17, /* has effects, but is never forwarded as a command */
    METHOD_SUBSCRIBES = 1 << 18,      /* its stream is served by dispatch_subscribe() */
    METHOD_TEXT_ENCODING = 1 << 19,   /* its JSON request may have `encoding` */
    METHOD_FOR_END_USERS = 1 << 20,   /* without it, end users are refused */
    /* It does not count toward bytes_per_day: it has another limit, or must always work. */
    METHOD_NO_ALLOWANCE = 1 << 24,
    /* A read whose response may be compressed. The compressed size reveals how much one part of a
     * text resembles another, so no response may have a credential, or messages of more than one
     * channel. */
    METHOD_COMPRESSIBLE = 1 << 25,
    METHOD_CANCELLABLE = 1 << 26, /* a long read that heeds dispatch_call.is_abandoned */
    /* A session needs a recent login (login/recent.h), unless prepare() waives that. */
    METHOD_RECENT_LOGIN = 1 << 27,
    /* A session may call it although it must first set up a second factor, or single sign-on. */
    METHOD_BEFORE_FACTOR = 1 << 28,
    METHOD_BEFORE_SIGN_ON = 1 << 29,
};

/* The functions of a method that responds with a stream (streams.c). Each call has its own thread,
 * so it may block. */
struct stream_handler {
    /* Frontend's thread. False: refused with `status`. */
    bool (*begin)(struct dispatch *dispatch, struct dispatch_status *status);
    /* The stream's thread: sends responses with stream_answer(), and sets the call's final
     * status. */
    void (*run)(struct dispatch_stream *stream, const ProtobufCMessage *request,
                struct dispatch_status *status);
    /* Undoes begin(). */
    void (*end)(struct dispatch *dispatch);
};

struct method_row {
    enum dispatch_method_id id;
    const char *name; /* as in proto/ */
    uint32_t right;   /* the caller needs one of these bits of enum auth_right; or ANY_CALLER */
    unsigned flags;   /* of enum method_flag */
    /* Validates the fields and fills in work->request, on the frontend's thread. Returns true to go
     * on, or false after it has ended the call with dispatch_finish_work(). It must have no other
     * effect, because the caller's permission has not been checked yet. */
    bool (*prepare)(struct work *work);
    /* Responds after a command or a failed barrier. Node's thread, or the frontend's in
     * dispatch_complete(). */
    void (*applied)(struct work *work);
    /* Responds after the barrier of a read. Reader's thread. */
    void (*read)(struct work *work);
    /* Optional: passes a read to a thread of the service without waking a reader. Node's thread,
     * so it must not wait. Returns false to leave the call to read(). */
    bool (*hand_off)(struct work *work);
    const struct stream_handler *stream; /* replaces those for dispatch_stream_open() */
    const char *forbidden;               /* error text for apply's FORBIDDEN: who may call it */
    enum channel_action action;          /* what it does in a channel, at the least */
    const char *judged_as;               /* if forwarded, the leader checks it as this method */
    /* The method that a forwarded command names instead, if the previous release lacks this one. */
    const char *forwarded_as;
    enum dispatch_request_size request_size;
    /* The command format that a unary method needs, if that is above the floor. Until the cluster
     * uses it, calls fail with MEMBER_TOO_OLD. */
    uint8_t format;
    /* If set, the web UI queues the call while offline, with this label: "Changing a group". */
    const char *activity;
    const char *http_hint; /* see struct dispatch_method */
    /* For a method whose success is an admin event. If the command is one that this method records,
     * sets the event's target and returns true. It must cope with unvalidated commands of any
     * kind. */
    bool (*event)(const struct command *command, struct admin_event *out);
};

static inline bool method_refuses_guests(const struct method_row *row)
{
    return (row->flags & METHOD_NO_GUESTS) != 0 || channel_action_refuses_guests(row->action);
}

/* After the flags come prepare, applied and, for a read, read; then other fields by their names. */
#define METHOD(id_, name_, right_, flags_, ...) \
    {.id = DISPATCH_##id_,                      \
     .name = (name_),                           \
     .right = (right_),                         \
     .flags = (flags_),                         \
     .prepare = __VA_ARGS__}

/* ---- services ---- */

#define SERVICES_MAX 64
#define SERVICE_TABLES_MAX 8

/* A feature, as dispatch sees it. Every function is optional, and gets the service's state. */
struct service {
    const struct method_row *methods[SERVICE_TABLES_MAX]; /* each ends with {0} */
    const struct command_rule *rules;                     /* command_rows.h; optional */
    const struct refusal_row *refusals;                   /* the same */
    size_t state_size;                                    /* dispatch allocates it, zeroed */
    /* Before the readers start and the node is attached. After an error, nothing else is called. */
    int (*start)(struct dispatch *dispatch, void *state);
    /* At a shutdown, after dispatch->is_ending is set. May run more than once. */
    void (*end_streams)(void *state);
    /* Stops the service's background work. The readers and dispatch_run_apart() still work. */
    void (*stop)(void *state);
    /* Releases its resources, after the readers and those threads have ended. */
    void (*finish)(void *state);
    /* Fills in its fields. A service with metrics of its own uses dispatch_add_metrics(). */
    void (*read_metrics)(void *state, struct dispatch_metrics *out);
};

/* Defined in services/list.c, and ends with NULL. They start in this order, and stop in reverse. */
extern const struct service *const services[];

void *dispatch_state_of(const struct dispatch *dispatch, const struct service *service);

/* ---- calls.c ---- */

/* As dispatch_submit(), for a call in a chain of ordered commands. `chain` may be NULL. Otherwise
 * `*as_of` is the log index in the guards of all the chain's commands, and is set if it is 0.
 * Because they share it, once a guard fails in apply, all later ones fail too. */
void dispatch_submit_in_chain(struct dispatch *dispatch, struct dispatch_call *call,
                              struct node_chain *chain, uint64_t *as_of);
/* Replaces the call's principal with the current one. False: the call has been ended. */
bool work_identify_caller(struct work *work);
/* access_is_granted() for the work's caller and a permission on the cluster. */
bool work_is_granted(const struct work *work, enum auth_right right);
void work_finish_denied(struct work *work);
/* Writes the caller into the command's guard, from which apply learns who owns a file. */
void work_name_sender(const struct work *work, struct command *command);
/* Hands the request of an admitted call to the node. */
void work_submit(struct work *work);
/* After a read barrier: checks the caller's credential and permission again, since its account may
 * have changed. May read the store. False: the call has been ended. */
bool work_confirm_caller(struct work *work);

/* ---- listing.c: lists that are filtered by the caller's permission ---- */

struct value_page {
    struct bytes after;
    struct bytes prefix;
    size_t limit;
};
/* As chat_walk_values(), over the keys that the caller may read. */
[[nodiscard]] int dispatch_list_values(struct dispatch *dispatch,
                                       const struct dispatch_caller *caller,
                                       const struct value_page *page, chat_value_fn each,
                                       void *context);

/* ---- streams.c, stream_answers.c ---- */

/* Runs `fn(context)` on a new thread, where it may block. The caller must limit the number of these
 * threads.
 * Errors: ERR_NOMEM. */
[[nodiscard]] int dispatch_run_apart(struct dispatch *dispatch, void (*fn)(void *context),
                                     void *context);

/* These run on the stream's thread. */
struct dispatch *stream_dispatch(const struct dispatch_stream *stream);
/* True when nobody wants the responses any more, or the node is shutting down. */
bool stream_is_over(const struct dispatch_stream *stream);
/* Waits until the client is ready for the next response, and delivers it. False: the stream is
 * over, or the client has not been ready for two minutes. */
bool stream_answer(struct dispatch_stream *stream, const ProtobufCMessage *answer);
/* Waits for a linearizable read. Afterwards chat_applied() covers everything that was acknowledged
 * before. False: `status` says why not. */
bool stream_await_read(struct dispatch_stream *stream, struct dispatch_status *status);
/* Stores the admin event of the stream's row, if accounts are on. False: `status` says why not. */
bool stream_store_event(struct dispatch_stream *stream, struct dispatch_status *status);

/* ---- work.c: steps and refusals ---- */

/* Counts a response with this status in the metrics. */
void dispatch_count_call(struct dispatch *dispatch, enum dispatch_method_id id, int code);
/* Ends the call: runs done(), then frees the request message and the work. `response` is NULL
 * unless the status is OK; it must be valid during done() only. */
void dispatch_finish_work(struct work *work, const ProtobufCMessage *response);
/* Ends the call with the response if `rc` is 0, and otherwise as work_finish_with_error() does. */
void work_respond(struct work *work, int rc, const ProtobufCMessage *response);
/* The applied() of a write whose response has no fields. */
void work_respond_empty(struct work *work);
/* Ends the call with this status. Returns false, for prepare() to return. */
[[gnu::format(printf, 4, 5)]] bool work_fail(struct work *work, int code, const char *reason,
                                             const char *format, ...);
/* The prepare() of a read that has no fields to check. */
bool work_prepare_read(struct work *work);
/* Keeps something between the steps of the call as work->kept, and destroys what was kept before.
 * `destroy` runs when the call has ended. Both may be NULL, and `kept` may be in the arena. */
void work_keep(struct work *work, void *kept, void (*destroy)(void *kept));
/* Runs `then` on a reader thread once this node has applied every acknowledged write. If the node
 * cannot catch up, it ends the call instead. */
void work_catch_up(struct work *work, void (*then)(struct work *work));
/* The prepare() of a streaming method: rejects a unary call of it. */
bool work_refuse_unary(struct work *work);
/* Ends the call with the status of its request, which was not NODE_OK. */
void work_finish_with_outcome(struct work *work);
/* Ends the call with the status of a failed query. */
void work_finish_with_error(struct work *work, int error);
/* Ends the call as if apply had refused its command. Returns false. */
bool work_refuse(struct work *work, enum command_outcome outcome);
/* Validates the channel id and the number of target_sequences of a request. False: the call has
 * been ended. */
bool work_check_targets(struct work *work, const char *channel_id, size_t target_count);
/* Ends the call with INVALID_ARGUMENT. Returns false, for prepare() to return. */
bool work_refuse_field(struct work *work, const char *reason, const char *text);
/* Checks the command's fields. False: the call has been ended. */
bool work_refuse_command(struct work *work, const struct command *command);
/* Encodes the command into the work and makes it the request. False: the call has been ended. */
bool work_prepare_command(struct work *work, const struct command *command);
/* Makes the command that work->command holds the request. False: the call has been ended, because
 * there was no memory for it. */
bool work_prepare_encoded(struct work *work);
/* Charges the call to channels_per_day, after its command is prepared. False: the call has been
 * ended. */
bool work_take_channel(struct work *work);
/* If the request failed or apply refused its command, ends the call with that error and returns
 * true. */
bool work_refuse_result(struct work *work);
/* Returns the page size for a client's `limit`: the default for 0, and at most PAGE_LIMIT_MAX. */
size_t work_clamp_limit(uint32_t limit);
/* False if files are off, and have always been. */
bool dispatch_may_have_files(const struct dispatch *dispatch);
/* Returns NULL, or one line that says why the id is refused. */
const char *dispatch_channel_id_fault(const char *id);
/* Queues `run` on a reader thread, where it counts toward the caller's fair share. */
void work_post(struct work *work, void (*run)(struct reader_job *job, struct reader *reader));

/* ---- call_status.c ---- */

/* Sets the status of a command that apply has refused for its sender or its accounts. */
void dispatch_status_of_refusal(enum command_outcome outcome, struct dispatch_status *status);
/* Sets the status of a request that did not end with NODE_OK. */
void dispatch_status_of_outcome(struct dispatch *dispatch, const struct node_request *request,
                                struct dispatch_status *status);
/* Sets the status of a failed query. */
void dispatch_status_of_error(int error, struct dispatch_status *status);
/* Sets CURSOR_TRIMMED, with what the reader can see of the channel. */
void dispatch_status_of_trim(const struct channel_info *channel, struct dispatch_status *status);
/* Sets the status of a credential that was refused, or is missing. `reason` may be NULL. */
void dispatch_status_of_login(const struct dispatch *dispatch, enum auth_result result,
                              const char *reason, struct dispatch_status *status);

/* ---- parts of responses ---- */

/* Returns the member's record, or one with empty texts if there is no such member. It stays valid
 * until the process ends. */
const struct cluster_member *dispatch_member_record(const struct dispatch *dispatch,
                                                    raft_member member);

/* The messages of a page as protobuf-c messages, in one allocation. Texts are copied; payloads and
 * mentions are views into the page, which must outlive them. */
struct stored_messages {
    size_t count;
    Raftogram__V1__StoredMessage **list;
};
/* Returns NULL if there is no memory. */
struct stored_messages *stored_messages_create(const struct message_page *page);
void stored_messages_destroy(struct stored_messages *messages);

#endif
