/* The API that frontends use. A frontend decodes a request message, submits it here and gets the
 * answer message or a status. Dispatch decides who serves, forwards or refuses, the same for every
 * protocol.
 *
 * Threads: every function may be called on any thread unless its comment says otherwise. Callbacks
 * run on the node's thread or a reader's thread. A callback must not block, and may submit again.
 */
#ifndef RAFTOGRAM_DISPATCH_H
#define RAFTOGRAM_DISPATCH_H

#include "base/buf.h"
#include "base/client_address.h"
#include "base/cluster.h"
#include "base/latency.h"
#include "base/list.h"
#include "base/metric.h"

#include <protobuf-c/protobuf-c.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct command;
struct dispatch;
struct dispatch_download;

/* ---- methods ---- */

enum dispatch_method_id {
    DISPATCH_CREATE_CHANNEL,
    DISPATCH_SEND_MESSAGE,
    DISPATCH_SEND_MESSAGES,
    DISPATCH_PUBLISH, /* streaming: services/messages/messages.h */
    DISPATCH_READ_HISTORY,
    DISPATCH_LIST_CHANNELS,
    DISPATCH_SUBSCRIBE, /* streaming: dispatch_subscribe() */
    DISPATCH_PROPOSE,
    DISPATCH_READ,
    DISPATCH_STATUS,
    DISPATCH_TRANSFER_LEADERSHIP,
    DISPATCH_LIST_KEYS,
    DISPATCH_GET_PRESENCE,
    DISPATCH_SEND_SIGNAL,
    DISPATCH_BACKUP,       /* streaming: dispatch_stream_open() */
    DISPATCH_BACKUP_FILES, /* the same */
    DISPATCH_EXPORT,
    DISPATCH_VERIFY,
    DISPATCH_UPDATE_CHANNEL,
    DISPATCH_PURGE_CHANNEL,
    DISPATCH_DELETE_CHANNEL,
    DISPATCH_COMPACT,
    DISPATCH_MARK_READ,
    DISPATCH_LIST_UNREAD,
    DISPATCH_READ_RELATED,
    DISPATCH_JOIN_CHANNEL,
    DISPATCH_LEAVE_CHANNEL,
    DISPATCH_SET_CHANNEL_SETTINGS,
    DISPATCH_SET_CHANNEL_DEFAULT,
    DISPATCH_ARCHIVE_CHANNEL,
    DISPATCH_READ_THREAD,
    DISPATCH_GET_THREADS,
    DISPATCH_LIST_THREADS,
    DISPATCH_FOLLOW_THREAD,
    DISPATCH_LIST_INBOX,
    DISPATCH_SET_PINNED,
    DISPATCH_LIST_PINS,
    DISPATCH_ADD_MEMBER,
    DISPATCH_REMOVE_MEMBER,
    DISPATCH_REPLACE_MEMBER,
    DISPATCH_UPDATE_MEMBER,
    DISPATCH_ADD_REPLICA,
    DISPATCH_PROMOTE_MEMBER,
    DISPATCH_DEMOTE_MEMBER,
    DISPATCH_REGISTER,
    DISPATCH_LOGIN,
    DISPATCH_LOGOUT,
    DISPATCH_WHO_AM_I,
    DISPATCH_SET_PROFILE,
    DISPATCH_CHANGE_PASSWORD,
    DISPATCH_CONFIRM_LOGIN,
    DISPATCH_GET_USERS,
    DISPATCH_LIST_USERS,
    DISPATCH_CREATE_INVITE,
    DISPATCH_CREATE_BOT,
    DISPATCH_SET_ROLES,
    DISPATCH_SET_DISABLED,
    DISPATCH_CREATE_TOKEN,
    DISPATCH_LIST_TOKENS,
    DISPATCH_REVOKE_TOKEN,
    DISPATCH_ADOPT_TOKEN,
    DISPATCH_CREATE_PRIVATE_CHANNEL,
    DISPATCH_OPEN_DIRECT,
    DISPATCH_ADD_CHANNEL_MEMBERS,
    DISPATCH_REMOVE_CHANNEL_MEMBER,
    DISPATCH_LIST_CHANNEL_MEMBERS,
    DISPATCH_SET_CHANNEL_OWNER,
    DISPATCH_SET_TOPIC,
    DISPATCH_WATCH_CHANNELS, /* streaming: dispatch_subscribe() */
    DISPATCH_READ_REPLIES,
    DISPATCH_DISCARD_UPLOAD,
    DISPATCH_SEARCH_MESSAGES,
    DISPATCH_UPLOAD_FILE,   /* streaming: services/files/files.h */
    DISPATCH_DOWNLOAD_FILE, /* streaming: services/files/files.h */
    DISPATCH_CREATE_INCOMING_HOOK,
    DISPATCH_CREATE_OUTGOING_HOOK,
    DISPATCH_LIST_HOOKS,
    DISPATCH_DELETE_HOOK,
    DISPATCH_ADOPT_HOOK,
    DISPATCH_POST_TO_HOOK,
    DISPATCH_LIST_HANDOVERS,
    DISPATCH_ERASE_USER,
    DISPATCH_DISCOVER,
    DISPATCH_LIST_FILE_USAGE,
    DISPATCH_DELETE_USER_FILES,
    DISPATCH_MOVE_FILES,
    DISPATCH_OWN_FILES,
    DISPATCH_VERIFY_FILES,
    DISPATCH_SET_PREFERENCE,
    DISPATCH_LIST_PREFERENCES,
    DISPATCH_SUGGEST_USER_ID,
    DISPATCH_GET_LOGIN_OPTIONS,
    DISPATCH_CREATE_USER,
    DISPATCH_LINK_IDENTITY,
    DISPATCH_CONNECT_IDENTITY,
    DISPATCH_SET_STATUS,
    DISPATCH_SET_AVATAR,
    DISPATCH_GET_AVATAR,
    DISPATCH_GET_ONLINE,
    DISPATCH_GET_PUSH_KEY,
    DISPATCH_REGISTER_PUSH,
    DISPATCH_UNREGISTER_PUSH,
    DISPATCH_TEST_PUSH,
    DISPATCH_IMPORT_USER,
    DISPATCH_IMPORT_CHANNEL,
    DISPATCH_IMPORT_MESSAGES,
    DISPATCH_FIND_IMPORTED,
    DISPATCH_FINALIZE_UPGRADE,
    DISPATCH_SET_CHANNEL_POLICY,
    DISPATCH_MAKE_CHANNEL_PRIVATE,
    DISPATCH_TRASH_CHANNEL,
    DISPATCH_RESTORE_CHANNEL,
    DISPATCH_LIST_TRASH,
    DISPATCH_SET_GUEST,
    DISPATCH_SET_GROUP,
    DISPATCH_DELETE_GROUP,
    DISPATCH_LIST_GROUPS,
    DISPATCH_SET_GROUP_CHANNELS,
    DISPATCH_PROVISION_USER,
    DISPATCH_DEPROVISION_USER,
    DISPATCH_LIST_PROVISIONED_USERS,
    DISPATCH_PROVISION_GROUP,
    DISPATCH_LIST_PROVISIONED_GROUPS,
    DISPATCH_GET_PROVISIONING_STATUS,
    DISPATCH_GET_ACTIVITY,
    DISPATCH_SET_ORGANIZATION,
    DISPATCH_SET_LINKS,
    DISPATCH_SET_RETENTION_POLICY,
    DISPATCH_GET_RETENTION_POLICY,
    DISPATCH_PREVIEW_RETENTION_POLICY,
    DISPATCH_SET_HOLD,
    DISPATCH_RELEASE_HOLD,
    DISPATCH_LIST_HOLDS,
    DISPATCH_GET_HOLD,
    DISPATCH_GET_ORGANIZATION,
    DISPATCH_GET_LOGO,
    DISPATCH_LIST_ADMIN_EVENTS,
    DISPATCH_TAKE_BACKUP,
    DISPATCH_REQUEST_PASSWORD_RESET,
    DISPATCH_SET_EMAIL,
    DISPATCH_CONFIRM_EMAIL,
    DISPATCH_TEST_MAIL,
    DISPATCH_GET_MAIL_STATUS,
    DISPATCH_SET_NOTIFICATIONS,
    DISPATCH_GET_NOTIFICATIONS,
    DISPATCH_STOP_MAIL,
    DISPATCH_BEGIN_TOTP,
    DISPATCH_CONFIRM_TOTP,
    DISPATCH_REMOVE_TOTP,
    DISPATCH_RENEW_SESSION,
    DISPATCH_SET_COMMANDS,
    DISPATCH_LIST_COMMANDS,
    DISPATCH_RUN_COMMAND,
    DISPATCH_PRESS_BUTTON,
    DISPATCH_GET_INTERACTION,
    DISPATCH_SCHEDULE_MESSAGE,
    DISPATCH_LIST_SCHEDULED,
    DISPATCH_CANCEL_SCHEDULED,
    DISPATCH_SET_EMOJI,
    DISPATCH_DELETE_EMOJI,
    DISPATCH_LIST_EMOJI,
    DISPATCH_GET_EMOJI,
    DISPATCH_SET_APP_FEATURES,
    DISPATCH_LIST_APPS,
    DISPATCH_USE_ELEMENT,
    DISPATCH_RUN_SHORTCUT,
    DISPATCH_OPEN_HOME,
    DISPATCH_SET_VIEW,
    DISPATCH_GET_VIEWS,
    DISPATCH_USE_VIEW,
    DISPATCH_READ_INTERACTION,
    DISPATCH_APPEND_STREAM,
    DISPATCH_STOP_STREAM,
    DISPATCH_READ_STREAMS,
    DISPATCH_START_ASSISTANT_THREAD,
    DISPATCH_SET_ASSISTANT_THREAD,
    DISPATCH_GET_ASSISTANT_THREADS,
    DISPATCH_FIND_CHANNEL_NAME,
    DISPATCH_BIND_CHANNEL_NAME,
    DISPATCH_SET_END_USER,
    DISPATCH_GET_END_USER,
    DISPATCH_SET_CHANNEL_METADATA,
    DISPATCH_LIST_CONVERSATIONS,
    DISPATCH_GET_CALL,
    DISPATCH_READ_CALLS,
    DISPATCH_JOIN_CALL,
    DISPATCH_LEAVE_CALL,
    DISPATCH_DECLINE_CALL,
    DISPATCH_SET_CALL_MEDIA,
    DISPATCH_SEND_CALL_SIGNAL,
    DISPATCH_WAIT_FOR_CALL,
    DISPATCH_TEST_CALLS,
    DISPATCH_SET_LINK_PREVIEWS,
    DISPATCH_PREVIEW_LINK,
    DISPATCH_METHOD_COUNT,
};

/* What limits the size of a method's request. */
enum dispatch_request_size {
    DISPATCH_REQUEST_PLAIN, /* short fields, and at most one payload */
    DISPATCH_REQUEST_BATCH, /* messages, up to DISPATCH_BATCH_BYTES_MAX */
    DISPATCH_REQUEST_FILE,  /* a piece of a file */
    DISPATCH_REQUEST_LARGE, /* a list or a picture, whatever limits.max_payload_bytes is */
};

/* One method, described by the service descriptors of proto/. */
struct dispatch_method {
    enum dispatch_method_id id;
    const char *name; /* "SendMessage": unique over all services */
    const char *path; /* "/raftogram.v1.Messenger/SendMessage" */
    const ProtobufCMessageDescriptor *input;
    const ProtobufCMessageDescriptor *output;
    bool is_streaming;
    bool is_client_streaming; /* requests are a stream as well; only gRPC serves it */
    bool is_mutation;         /* changes state; a follower may forward it */
    bool is_snake_case;       /* JSON names over gRPC (phalanx.*) */
    uint32_t right;  /* what a caller needs: one of these bits of enum auth_right; 0: nothing */
    bool is_listing; /* the caller sees only what it has the right on */
    bool is_open;    /* needs no credential; frontends ignore one that is sent */
    bool sees_login; /* open, but frontends verify a credential, and go on without it if it fails */
    bool is_of_accounts;
    bool names_others;    /* its user_id is whom it is about, not whom the caller acts as */
    bool is_subscription; /* served by dispatch_subscribe() */
    bool has_effects;     /* a mutation, or a change to the cluster: it cannot simply be repeated */
    bool is_probe;        /* served at every capacity limit */
    bool has_text_encoding; /* its JSON request may have `encoding` */
    bool is_compressible;   /* a frontend may compress its response */
    bool is_cancellable;    /* it ends early when its client has gone */
    enum dispatch_request_size request_size;
    const char *http_hint;        /* the error that names its own HTTP route; NULL: it has none */
    const struct method_row *row; /* private to dispatch and the services */
};

/* Limit of the encoded request of an open method. */
#define DISPATCH_OPEN_BYTES_MAX (16u << 10)

/* Find a method. Return NULL if the method is unknown. The objects are static. */
const struct dispatch_method *dispatch_method_by_path(const char *path);
const struct dispatch_method *dispatch_method_by_name(const char *name);
const struct dispatch_method *dispatch_method(enum dispatch_method_id id);

/* Whether `path` begins with "/SERVICE/" for a service of the table. */
bool dispatch_has_service(const char *path);

/* ---- status of a call ---- */

/* Numbers of gRPC status codes. */
enum dispatch_code {
    DISPATCH_OK = 0,
    DISPATCH_CANCELLED = 1, /* never delivered: the client has gone */
    DISPATCH_INVALID_ARGUMENT = 3,
    DISPATCH_DEADLINE_EXCEEDED = 4,
    DISPATCH_NOT_FOUND = 5,
    DISPATCH_ALREADY_EXISTS = 6,
    DISPATCH_PERMISSION_DENIED = 7,
    DISPATCH_RESOURCE_EXHAUSTED = 8,
    DISPATCH_FAILED_PRECONDITION = 9,
    DISPATCH_ABORTED = 10,
    DISPATCH_OUT_OF_RANGE = 11,
    DISPATCH_UNIMPLEMENTED = 12,
    DISPATCH_INTERNAL = 13,
    DISPATCH_UNAVAILABLE = 14,
    DISPATCH_DATA_LOSS = 15,
    DISPATCH_UNAUTHENTICATED = 16,
};

#define DISPATCH_CODES 17 /* gRPC has the codes 0 to 16 */

/* Returns the name, such as "NOT_FOUND", as a static string. */
const char *dispatch_code_name(int code);

#define DISPATCH_ERROR_DOMAIN "raftogram"

/* Of one SendMessages: encoded in protobuf, whatever the encoding of the call. */
#define DISPATCH_BATCH_BYTES_MAX (1u << 20)
#define DISPATCH_BATCH_TOO_LARGE "BATCH_TOO_LARGE"

struct dispatch_status {
    int code;           /* enum dispatch_code */
    const char *reason; /* ErrorInfo.reason, such as "CHANNEL_NOT_FOUND"; NULL: no ErrorInfo */
    char message[256];
    uint32_t retry_after_s; /* an earlier retry is refused again; 0: not known */
    /* Adds a NotLeader detail. Its fields are empty while no leader is known. */
    bool is_not_leader;
    const char *leader_grpc_target; /* static for the life of dispatch; "" if unknown */
    const char *leader_id;
    bool has_item;  /* the status is that of one message of a batch: */
    uint32_t item;  /* its position, for ErrorInfo.metadata */
    bool has_range; /* the cursor's next message was trimmed; the channel now has, for the metadata:
                     */
    uint64_t first_sequence;
    uint64_t last_sequence;
    /* With CHANNEL_MOVED: the channel's new id, for the metadata. Otherwise empty. */
    char moved_to[40];
    bool is_unclaimed;  /* with USER_EXISTS: the account waits for its person, for the metadata */
    bool clocks_differ; /* with NO_QUORUM: that is its cause, for the metadata */
};

/* Sets a status that a frontend decided on, such as INVALID_FIELD for a body that does not decode.
 */
void dispatch_status_set(struct dispatch_status *status, int code, const char *reason,
                         const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Appends the encoded google.rpc.Status with its details, for grpc-status-details-bin. Appends
 * nothing if the status has no reason. */
void dispatch_status_encode(const struct dispatch_status *status, struct buf *out);

/* Sets the status of a request whose JSON was refused with this text (struct json_error). `method`
 * may be NULL. */
void dispatch_status_of_json(const struct dispatch_method *method, const char *text,
                             struct dispatch_status *status);

/* Decodes a request body, JSON (see json_is_body()) or protobuf, and checks that its strings are
 * UTF-8 without NUL. The caller owns `*out`.
 * Errors: ERR_INVALID (`status` is INVALID_ARGUMENT, INVALID_FIELD), ERR_NOMEM (`status` is
 * RESOURCE_EXHAUSTED, OVERLOADED). */
int dispatch_decode(const struct dispatch_method *method, struct bytes body, ProtobufCMessage **out,
                    struct dispatch_status *status);

/* ---- who calls, and what it may do ---- */

struct principal; /* what a credential proved; see auth/auth.h */

/* All zero: a caller without a credential. It may do everything while auth.mode is off, and nothing
 * while it is not. */
struct dispatch_caller {
    struct principal *principal;
    const char *address; /* the client's, without a port; NULL: unknown */
    bool is_private;     /* as in struct dispatch_credential: a request may hold a password */
    uint16_t device;     /* for a login: see base/device.h */
};

/* Names the caller where callers take turns: a hash of its subject, or else of its address (IPv6:
 * of the /64). */
uint32_t dispatch_owner_of(const struct dispatch_caller *caller);

/* Decides whether the caller may use the method on `target`: a channel's id or a key, unused for
 * rights on the cluster. False: `status` says why, UNAUTHENTICATED, PERMISSION_DENIED, or NOT_FOUND
 * for a channel on which the caller has no right. Unary calls, subscriptions and publishes ask by
 * themselves: this is for streams and pages that dispatch does not run. */
bool dispatch_authorize(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        const struct dispatch_method *method, struct bytes target,
                        struct dispatch_status *status);

/* ---- unary calls ---- */

#define DISPATCH_DEADLINE_MAX_MS 10000
#define DISPATCH_TRACE_BYTES 55 /* of a traceparent (W3C Trace Context, section 3.2) */

struct budget;

/* One unary call. The memory is the caller's, usually part of a larger object. The caller leaves it
 * untouched from dispatch_submit() until done(). */
struct dispatch_call {
    /* In. */
    const struct dispatch_method *method;
    ProtobufCMessage *request; /* of method->input; dispatch frees it in every case */
    /* Its address is valid until done() has returned; dispatch keeps the principal. */
    struct dispatch_caller caller;
    uint64_t deadline_ns; /* monotonic; UINT64_MAX: DISPATCH_DEADLINE_MAX_MS from now */
    bool may_forward;     /* a follower forwards mutations to the leader */
    /* A later part of a stream (files.h): it is not counted as a call, and a read does not wait for
     * a barrier. */
    bool is_continued;
    bool reads_addressee; /* in a message's text, "ann: hello" mentions ann, as is usual in IRC */
    bool reads_here;      /* a person has typed the text, so its "@here" is mentioned.is_here */
    const struct command *command;      /* of an upload, set by dispatch; frontends leave it NULL */
    struct dispatch_download *download; /* of which it reads a piece (files.h) */
    const void *connection;             /* identifies the client's connection; NULL: none */
    char trace[DISPATCH_TRACE_BYTES + 1]; /* dispatch_call_set_trace(); "": none */
    /* Becomes true when the response can no longer be delivered. A long read may then end early, a
     * write never does. Valid until done(); may be NULL. */
    const atomic_bool *is_abandoned;
    /* If the caller has no share of this left for a read's response, the read fails before done()
     * encodes it. NULL: the response is not for a client. */
    struct budget *memory;
    bool is_json; /* done() encodes the response as JSON, which may be many times larger */
    /* Runs exactly once, possibly before dispatch_submit() returns. The call is then the caller's
     * again. */
    void (*done)(struct dispatch_call *call);
    /* Runs on the node's thread when the call's outcome is known. It must not do the work of the
     * answer there: it has dispatch_complete() called on a thread of the frontend. done() runs
     * inside that call or, for a read that needs the store, later on a reader's thread. NULL:
     * done() runs on the node's or a reader's thread. */
    void (*ready)(struct dispatch_call *call);
    /* Results, valid during done(). */
    struct dispatch_status status;
    const ProtobufCMessage *response; /* of method->output; NULL if status.code is not 0 */
    bool is_response_refused;         /* for lack of `memory` */
    struct work *work;                /* private to dispatch */
};

/* Names the trace that the call belongs to, for log lines: the value of `traceparent`, as the
 * client sent it. One that is malformed is ignored. */
void dispatch_call_set_trace(struct dispatch_call *call, struct bytes traceparent);

/* Writes the cluster id in hex, as of the last turn; "" until the cluster is founded. */
void dispatch_get_cluster_id(const struct dispatch *dispatch, char out[CLUSTER_ID_HEX_BYTES + 1]);

/* Submits a call. Calls that one thread submits one after the other are proposed in that order. */
void dispatch_submit(struct dispatch *dispatch, struct dispatch_call *call);
/* Around many calls of dispatch_submit() on this thread, for example all requests that one look at
 * the sockets has found: the node is woken for many at a time, and their credentials are all judged
 * by the time of the first. */
void dispatch_begin_burst(void);
void dispatch_end_burst(struct dispatch *dispatch);
/* Completes a call. Must be called once after each ready(). */
void dispatch_complete(struct dispatch_call *call);

/* ---- subscriptions ---- */

struct dispatch_subscription;
struct message_page; /* messages, shared between readers; counted references */

enum dispatch_page_format {
    DISPATCH_PAGE_PROTOBUF, /* an encoded SubscribeChunk */
    DISPATCH_PAGE_JSON,     /* {"messages":[…]} */
    /* The same, with `text` in place of `payload` where the payload is UTF-8. */
    DISPATCH_PAGE_JSON_TEXT,
    /* These two as [[…]], with each message as json_encode_sparse(). Not for WatchChannels. */
    DISPATCH_PAGE_SPARSE,
    DISPATCH_PAGE_SPARSE_TEXT,
    /* For a frontend with a format of its own: dispatch_page_rows(). The "encoded" page has only a
     * size. Not for WatchChannels. */
    DISPATCH_PAGE_ROWS,
};

static inline bool dispatch_is_sparse(enum dispatch_page_format format)
{
    return format == DISPATCH_PAGE_SPARSE || format == DISPATCH_PAGE_SPARSE_TEXT;
}

/* Callbacks of a subscription. They run on the thread of one reader, one at a time:
 * `opened`, then any number of `page` or `idle`, then possibly `ended`, and finally `closed`. */
struct dispatch_subscription_events {
    /* Runs once and first. Status OK: the cursor is in place. Otherwise the subscription is
     * refused. `last_sequence` is the end of the channel. `cluster_id` is hex. */
    void (*opened)(void *context, const struct dispatch_status *status, uint64_t last_sequence,
                   const char *cluster_id);
    /* Delivers the page that dispatch_subscription_next() asked for: at least one message, encoded
     * in `format`. The page is valid during the call; dispatch_page_ref() keeps it. */
    void (*page)(void *context, struct message_page *page);
    /* Runs in place of `page` if there is no message after the cursor. The page follows when there
     * is one. May be NULL. */
    void (*idle)(void *context);
    /* Runs just before a page is read. NULL: every page may be read.
     * True: `page`, `idle` or `ended` follows at once.
     * False: the page is not read, and dispatch_subscription_next() must ask for it again. So a
     * frontend bounds the memory of many subscriptions, each of which has asked for its next page.
     * If it sets `*wants_small_page`, the page has about 16 KiB, or one message. */
    bool (*may_read)(void *context, bool *wants_small_page);
    /* Runs when dispatch ends the subscription: no leader for 10 s, damage, shutdown, or a caller
     * whose credential or right has ended. Only `closed` follows. */
    void (*ended)(void *context, const struct dispatch_status *status);
    /* Runs last, after dispatch_subscription_close(). The context may be freed. */
    void (*closed)(void *context);
    void *context;
    enum dispatch_page_format format;
    /* For WatchChannels: a watcher that public messages do not wake. It lists the private channels
     * of which the reader is a member. Of a public channel it tells only when the topic or the
     * reader's mark is set. Its rows have the mark, but no counts. */
    bool is_personal;
};

/* Opens a subscription. Takes ownership of `request`, also on error. It is a SubscribeRequest, or a
 * WatchChannelsRequest, whose pages are encoded WatchChannelsResponses without messages. `*out` is
 * set before any callback runs. It is valid until dispatch_subscription_close() is called, which
 * must happen exactly once, also after a refusal or `ended`. The deadline limits the opening only.
 * `caller` is copied. Errors: ERR_NOMEM (no callback runs). */
int dispatch_subscribe(struct dispatch *dispatch, const struct dispatch_caller *caller,
                       ProtobufCMessage *request, uint64_t deadline_ns,
                       const struct dispatch_subscription_events *events,
                       struct dispatch_subscription **out);
/* Asks for one page. It is delivered as soon as there are messages after the cursor. Must be called
 * once after `opened`, and once after each page has been handled: this is the backpressure. Does
 * nothing after `ended`, which may be running on the reader's thread at that moment.
 * Returns true if a page is being read: `page`, `idle` or `ended` follows soon. Returns false if
 * the subscription waits for a new message. */
bool dispatch_subscription_next(struct dispatch_subscription *subscription);
/* Replaces the principal of the caller, for a client that has logged in again. Not after
 * dispatch_subscription_close(). */
void dispatch_subscription_renew(struct dispatch_subscription *subscription,
                                 struct principal *principal);
/* Closes the subscription. `closed` runs later on a reader's thread, never inside this call. */
void dispatch_subscription_close(struct dispatch_subscription *subscription);

/* Appends the messages as a JSON array in the format of the pages, for other answers that hold a
 * list of messages. */
struct Raftogram__V1__StoredMessage;
void dispatch_messages_json(struct Raftogram__V1__StoredMessage *const *messages, size_t count,
                            bool as_text, struct buf *out);
/* Returns the encoded page that a subscription of this format was given: at most 1 MiB, or one
 * message. It is encoded once and shared by all readers. Valid as long as a reference is held. */
struct bytes dispatch_page_encoded(struct message_page *page, enum dispatch_page_format format);
/* Returns the number of messages in the encoded page. */
size_t dispatch_page_count(struct message_page *page, enum dispatch_page_format format);
/* The messages of a page in DISPATCH_PAGE_ROWS, which all its readers share. */
struct dispatch_rows {
    size_t count;
    struct Raftogram__V1__StoredMessage *const *list;
    /* What one thread of the frontend has made of them, for the page's other readers. NULL at
     * first. `free_memo` runs with the page's last reference, on any thread. */
    void *memo;
    void (*free_memo)(void *memo);
};
struct dispatch_rows *dispatch_page_rows(struct message_page *page);
struct message_page *dispatch_page_ref(struct message_page *page);
void dispatch_page_unref(struct message_page *page);

/* ---- other streams of answers ---- */

/* A call of a method that answers with a stream and has no functions of its own above: Backup. One
 * answer at a time is made, when it is asked for. */
struct dispatch_stream;

/* The callbacks run on a thread of the stream, one at a time. */
struct dispatch_stream_events {
    /* Delivers the answer that dispatch_stream_next() asked for; valid during the call. */
    void (*answer)(void *context, const ProtobufCMessage *answer);
    /* Runs after the last answer, with the status of the call. Only `closed` follows. */
    void (*ended)(void *context, const struct dispatch_status *status);
    /* Runs last, after dispatch_stream_close(). The context may be freed. */
    void (*closed)(void *context);
    void *context;
};

/* Opens a stream. Takes ownership of `request`, also on error. `*out` is valid until
 * dispatch_stream_close(), which must be called once.
 * Errors: ERR_CLOSED (refused: `status` says why; no callback runs). */
int dispatch_stream_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         const struct dispatch_method *method, ProtobufCMessage *request,
                         uint64_t deadline_ns, const struct dispatch_stream_events *events,
                         struct dispatch_stream **out, struct dispatch_status *status);
/* Asks for one answer. To be called first, and after each answer has been handled. */
void dispatch_stream_next(struct dispatch_stream *stream);
/* Ends the stream soon: what it was doing is given up. */
void dispatch_stream_close(struct dispatch_stream *stream);

/* ---- state of this node ---- */

struct dispatch_member {
    const char *node_id; /* valid as long as the process, like the addresses */
    const char *raft_addr;
    const char *grpc_addr;
    const char *http_addr; /* "" when not configured */
    bool is_self;
    bool is_leader;
    bool is_voter;   /* else a learner, which does not count for a quorum */
    bool is_replica; /* a learner that stays one */
    bool is_connected;
    bool is_whole;
    uint32_t progress;    /* percent of the log that it has, as far as this node knows */
    uint64_t match_index; /* highest index known to be in its log; on the leader */
    /* On the leader: time since its last message; UINT64_MAX: never heard. */
    uint64_t last_contact_ms;
};

struct dispatch_node_status {
    const char *node_id;
    const char *role;  /* "leader", "follower", "candidate" */
    const char *state; /* "LEADER", "FOLLOWER", "CANDIDATE" */
    bool is_leader;
    bool has_leader;
    const char *leader_id; /* "" if unknown, like the addresses */
    const char *leader_raft_addr;
    const char *leader_grpc_addr;
    bool has_quorum;
    bool is_ready; /* it knows a leader, has caught up, and is neither draining nor far ahead */
    bool is_caught_up;
    /* Reasons why the node is not ready. */
    bool is_learner;            /* it does not vote, or not yet; it may be ready */
    bool is_replica;            /* a learner that stays one */
    bool is_upgrade_unfinished; /* all members are upgraded, and it is not finalized */
    bool is_config_other;       /* the configuration's peers are not the members */
    bool is_recovering;     /* its data_dir is not admitted yet; it does not count for a quorum */
    bool is_diverged;       /* it applied something other than the majority */
    bool is_damaged;        /* its store is damaged */
    bool is_standing_still; /* it applies nothing although more is committed */
    bool is_far_ahead;      /* by its unconfirmed clock, many credentials have expired */
    /* Reasons why it applies nothing; if neither is set, it lacks the entries. */
    bool is_log_without_room;
    bool is_store_without_room;
    uint64_t known_commit; /* highest commit index that this node has heard of */
    bool is_draining;
    bool is_stale; /* no turn for 2.5 election timeouts: role, leader and quorum are unknown */
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t first_index;
    uint64_t last_index;
    uint64_t snapshot_index;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1]; /* hex; "" until founded */
    uint64_t uptime_seconds;
    /* Since the node's last turn; more than a few seconds: its thread is stuck. */
    uint64_t turn_age_ms;
    size_t member_count;
    struct dispatch_member members[CLUSTER_MEMBERS_MAX];
};
/* Copies what the node published in its last turn, if that is recent. While the node's thread hangs
 * (a disk that does not respond, a stopped process), the other nodes may have elected a leader. The
 * status then shows a follower without a leader and a quorum, not ready. All reports of role,
 * leader, quorum and readiness come from here. Never waits. */
void dispatch_get_node_status(struct dispatch *dispatch, struct dispatch_node_status *out);

/* A callback for changes of role, leader, quorum or readiness, including those that follow from the
 * age of the status, and of dispatch_accounts_version(). It runs on any thread, and may only signal
 * another thread. The memory is the caller's until dispatch_unwatch(). */
struct dispatch_watcher {
    struct list link;
    void (*changed)(struct dispatch_watcher *watcher);
};
void dispatch_watch(struct dispatch *dispatch, struct dispatch_watcher *watcher);
/* Removes the watcher. The callback does not run after this returns. */
void dispatch_unwatch(struct dispatch *dispatch, struct dispatch_watcher *watcher);

/* Walks the key-value map for the status document, at most `limit` keys that the caller may read. A
 * value other than 0 from `each` ends the walk. */
int dispatch_walk_values(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         size_t limit,
                         int (*each)(void *context, struct bytes key, struct bytes value),
                         void *context);

/* Figures of this node for /metrics and /status. dispatch_metric_rows describes them; counters
 * count since the start. */
#define DISPATCH_REFUSALS 9
extern const char *const dispatch_refusal_reasons[DISPATCH_REFUSALS];
struct dispatch_metrics {
    struct dispatch_node_status node;
    uint64_t messages_sent_total;         /* raft messages to peers */
    uint64_t peer_messages_dropped_total; /* of any kind, because a peer reads too slowly */
    uint64_t peer_connects_total;         /* streams to peers that were established */
    uint64_t election_count;
    uint64_t last_commit_index;
    uint64_t proposals_total;
    uint64_t proposals_failed_total;
    uint64_t reads_total;
    uint64_t applied_index;
    uint64_t leader_changes_total;
    uint64_t forwards_total;
    uint64_t requests_pending;
    uint64_t subscriptions;
    uint64_t dedupe_hits_total;
    uint64_t log_entries;
    uint64_t log_bytes;
    uint64_t log_kept_entries;
    uint64_t snapshot_sent_bytes_total;
    uint64_t store_bytes;
    uint64_t store_free_bytes;
    uint64_t channel_count;
    uint64_t message_count;
    uint64_t value_count;
    uint64_t file_count;
    uint64_t file_bytes;
    uint64_t file_quota_bytes;
    uint64_t log_commits_total;
    uint64_t overlay_bytes;
    int64_t clock_offset_ms;
    bool is_log_full;
    bool is_store_full;
    uint64_t proposals_pending;
    uint64_t durable_applied_index; /* highest index that the store has on disk */
    uint64_t log_written_bytes_total;
    uint64_t store_flushes_total;
    uint64_t messages_applied_total;
    uint64_t presence_users;       /* users in channels, over all nodes */
    uint64_t signals_total;        /* delivered to subscribers of this node */
    uint64_t subscription_lag_max; /* in messages, over all subscriptions; measured every 250 ms */
    struct latency_counts log_sync;
    struct latency_counts apply;
    struct latency_counts proposal;
    struct latency_counts turn_delay; /* from the time a turn was due to its begin */
    uint64_t calls[DISPATCH_METHOD_COUNT][DISPATCH_CODES];  /* calls answered, by method and code */
    struct latency_counts durations[DISPATCH_METHOD_COUNT]; /* of unary calls, by method */
    uint64_t refusals[DISPATCH_REFUSALS]; /* of callers, by dispatch_refusal_reasons */
    uint64_t audit_lines_dropped_total;
};
void dispatch_get_metrics(struct dispatch *dispatch, struct dispatch_metrics *out);
extern const struct metric dispatch_metric_rows[];
extern const size_t dispatch_metric_row_count;

/* Adds the figures of a frontend, so that every frontend can show them. The source is the caller's
 * and must stay valid until dispatch_remove_metrics(). */
void dispatch_add_metrics(struct dispatch *dispatch, struct metric_source *source);
/* Removes the source. Its read() does not run after this returns. */
void dispatch_remove_metrics(struct dispatch *dispatch, struct metric_source *source);
/* Calls `each` for every source, with the current figures. */
void dispatch_walk_metrics(struct dispatch *dispatch,
                           void (*each)(void *context, const struct metric_source *source,
                                        const void *figures),
                           void *context);

#endif
