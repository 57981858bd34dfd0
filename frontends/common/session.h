/* What a protocol on node/net needs to serve a client through dispatch: who the client is, its
 * login, and its unary calls. Subscriptions are in feed.h. Everything runs on the connection's loop
 * unless it says otherwise. */
#ifndef RAFTOGRAM_COMMON_SESSION_H
#define RAFTOGRAM_COMMON_SESSION_H

#include "base/pool.h"
#include "dispatch/frontend.h"
#include "dispatch/login/login.h"
#include "dispatch/login/sign_on.h"
#include "net/net.h"

/* What the sessions of one port share. Any thread. */
struct client_host {
    const struct frontend_options *options;
    struct dispatch *dispatch;
    struct net_port *port;
    struct budget *memory;
    atomic_size_t calls;        /* in flight */
    struct tally subject_calls; /* the same, of those who have logged in */
    char too_large_text[124];   /* the error for input over limits.max_frame_bytes */
    /* Calls that wait to be parsed, by a hash of their owner. */
    atomic_uint parsing[1024];
};

void client_host_init(struct client_host *host, const struct frontend_options *options,
                      struct net_port *port);
/* The charge for the tree of a JSON text, which is many times larger than the text. */
size_t client_tree_bytes(const struct client_host *host, size_t text_bytes);
/* For net_port_options.on_round: wakes the node once for all calls of an iteration. */
void client_host_round(struct client_host *host, bool is_begin);

/* Sets RESOURCE_EXHAUSTED, OVERLOADED. */
void client_set_overloaded(struct dispatch_status *status, const char *message);

/* ---- sessions ---- */

struct client_session;

struct client_session_kind {
    /* The result of a client_login() that returned false. */
    void (*logged_in)(struct client_session *session, const struct dispatch_status *status);
    /* Frees the object, after its last reference. */
    void (*destroy)(struct client_session *session);
};

/* Embedded in the protocol's object, which it keeps alive while dispatch works for it. */
struct client_session {
    const struct client_session_kind *kind;
    struct client_host *host;
    struct net_loop *loop;
    size_t references;
    struct dispatch_caller caller; /* without a principal until the client has logged in */
    uint32_t owner;                /* cached by client_owner(); set to 0 when the caller changes */
    struct dispatch_seat seat;
    struct client_login *login; /* the credential that is being checked; NULL: none */
    char address[CLIENT_ADDRESS_BYTES_MAX];
    bool shows_online; /* client_show_online() */
    struct presence_user *online;
    bool is_private;       /* nobody can listen: credentials are accepted */
    atomic_bool is_closed; /* set by a protocol that can search, to end its searches */
};

/* The first reference is the connection's. `session` is zeroed. */
void client_session_init(struct client_session *session, const struct client_session_kind *kind,
                         struct client_host *host, const struct net_connection *net);
/* Moves the client from one protocol's session to another's. */
void client_session_move(struct client_session *to, struct client_session *from);
void client_session_ref(struct client_session *session);
void client_session_unref(struct client_session *session);
/* Replaces the principal, and takes ownership of it. Accepts NULL. */
void client_set_principal(struct client_session *session, struct principal *principal);
/* Returns dispatch_owner_of() its caller. */
uint32_t client_owner(struct client_session *session);

/* From now on, GetOnline names the session's account. For a connection that a person keeps open. */
void client_show_online(struct client_session *session);

/* Returns a credential with what the connection itself shows: its address and its certificate. */
struct dispatch_credential client_credential(const struct client_session *session,
                                             const struct net_connection *net);
/* Checks a credential, and makes its principal the session's. Returns true if `status` has the
 * result. Otherwise `logged_in` follows, unless the login is cancelled. */
[[nodiscard]] bool client_login(struct client_session *session,
                                const struct dispatch_credential *credential,
                                struct dispatch_status *status);
void client_cancel_login(struct client_session *session);

/* ---- unary calls: call.c ---- */

struct client_call;

struct client_call_kind {
    struct pool *pool; /* of objects that begin with a struct client_call */
    /* Encodes dispatch.status or dispatch.response. On the loop or on a reader's thread, never on
     * the node's. Returns the bytes that it has allocated: the caller is charged for them until
     * `finish` begins. */
    size_t (*encode)(struct client_call *call);
    /* Sends what was encoded. The call is freed afterwards. */
    void (*finish)(struct client_call *call);
    /* For client_call_parse(): sets or completes dispatch.request. False: dispatch.status says why
     * not. On the loop or on the parser's thread. */
    bool (*parse)(struct client_call *call, struct bytes body);
    /* `finish` converts the response, so after a read it runs in the caller's turn. */
    bool is_converting;
};

struct client_call {
    struct dispatch_call dispatch;
    const struct client_call_kind *kind;
    struct client_session *session;
    struct net_task task;
    struct budget_claim claim; /* the call, its request and its response */
    uint32_t subject;          /* in the host's subject_calls */
    bool is_text;              /* messages in the response have `text` */
    char address[CLIENT_ADDRESS_BYTES_MAX];
};

/* Returns a method's request with default values, on the heap. Its texts must be there too. */
[[nodiscard, gnu::returns_nonnull]] void *client_new_request(enum dispatch_method_id method);
/* Takes ownership of `request`, which may be NULL before client_call_parse(). The caller fills in
 * the rest of `dispatch`, and submits it. Returns NULL beyond limits.max_calls or limits.memory,
 * where only a probe has room. */
[[nodiscard]] struct client_call *client_call_create(struct client_session *session,
                                                     const struct client_call_kind *kind,
                                                     const struct dispatch_method *method,
                                                     ProtobufCMessage *request, bool is_probe);
/* Charges the caller `bytes` more until the call ends. False: it has no share left for them. */
[[nodiscard]] bool client_call_take(struct client_call *call, size_t bytes);
/* The same, even beyond its share. */
void client_call_take_over(struct client_call *call, size_t bytes);
/* In `encode`: appends the response as JSON. */
void client_call_append_json(const struct client_call *call, struct buf *out);

/* ---- large requests: parsing.c ---- */

struct client_body {
    struct buf content;
    size_t arriving_bytes; /* its charge, as NET_BODIES */
    uint32_t owner;        /* in whose turn it is parsed */
    bool is_large;         /* it would hold the loop up */
};

/* Takes ownership of the body, has kind->parse() read it, and submits the call or ends it. An owner
 * who has many large bodies waiting gets OVERLOADED. */
void client_call_parse(struct client_call *call, struct client_body body);

#endif
