/* Calls a cluster: knows the addresses of nodes, finds and follows the leader, and repeats a call
 * when that is safe.
 *
 * Only one thread may call. It blocks until the answer arrives or the time is up. */
#ifndef RAFTOGRAM_CTL_CLUSTER_H
#define RAFTOGRAM_CTL_CLUSTER_H

#include "base/address.h"
#include "base/buf.h"
#include "base/proto_builder.h"
#include "raftogram/v1/cluster.pb-c.h"
#include "rpc/name.h"
#include "rpc/rpc.h"

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>

#define CLUSTER_ADDRESSES_MAX 64 /* given, or learnt from the nodes */
#define CLUSTER_MESSAGE_BYTES_MAX 512
#define CLUSTER_REASON_BYTES_MAX 64
#define CLUSTER_ID_BYTES_MAX 256
/* An answer: 1 MiB of messages, or one message of 3 MiB, and what surrounds it. */
#define CLUSTER_ANSWER_BYTES_MAX (8 << 20)

struct cluster;
struct credentials;

/* How one call to one node ended. */
struct answer {
    int code; /* GRPC_STATUS_* */
    char message[CLUSTER_MESSAGE_BYTES_MAX];
    char reason[CLUSTER_REASON_BYTES_MAX]; /* of google.rpc.ErrorInfo; "" when the node gave none */
    bool is_unconnected;                   /* nothing was sent: no connection could be made */
    bool is_wrong_port;                    /* the port does not serve such clients: see `message` */
    bool is_misdirected;                   /* an advertised address leads to another node */
    bool is_token_withheld;                /* nothing was sent: the connection would be plaintext */
    bool has_item;                         /* it is about one message of a batch: */
    uint32_t item;                         /* its position */
    uint32_t retry_after_s;                /* 0: the node gave none */
    bool is_not_leader;
    char leader[ADDRESS_BYTES_MAX + 1]; /* with is_not_leader: its address; "" when unknown */
};

/* What to do after an answer that is not OK. */
enum answer_class {
    ANSWER_REFUSED,  /* give up: the cluster refuses */
    ANSWER_REDIRECT, /* repeat the call at the leader */
    ANSWER_RETRY,    /* repeat it at any node: nothing was done */
    ANSWER_UNKNOWN,  /* the call may have been done */
};

/* True for a node that works but does not serve this caller: no token, or no right. */
bool answer_is_of_caller(const struct answer *answer);

/* True if the call had no token, or one that has ended. */
bool answer_needs_login(const struct answer *answer);

/* Copies `addresses`, which address_split() has checked. `timeout_ms` bounds each cluster_call()
 * with all its attempts. `credentials` must outlive the cluster, which reloads them.
 * Errors: ERR_NOMEM, ERR_IO. */
int cluster_create(char *const *addresses, size_t count, uint64_t timeout_ms,
                   struct credentials *credentials, struct cluster **out);
/* Requires that calls and streams have ended. Accepts NULL. */
void cluster_destroy(struct cluster *cluster);

/* With forwarding, only the given addresses are dialled, and followers pass writes to the leader.
 * An address may then be a load balancer: each call may reach another node. Set it before the first
 * call. */
void cluster_set_forwarding(struct cluster *cluster, bool is_forwarding);

/* Treats all addresses but the first as advertised by nodes, as those of a stored login are. */
void cluster_trust_only_first(struct cluster *cluster);

/* Replaces the timeout of cluster_create(), for later calls. */
void cluster_set_timeout(struct cluster *cluster, uint64_t timeout_ms);

/* Reads the files of the credentials again, for later calls. Returns whether they have changed.
 * cluster_call(), cluster_call_at() and cluster_ask_all() do this themselves. */
bool cluster_renew_credentials(struct cluster *cluster);
/* Whether the nodes are called with TLS, by a flag or by the stored login. */
bool cluster_uses_tls(const struct cluster *cluster);

/* Makes later calls carry this token. */
void cluster_set_token(struct cluster *cluster, const char *token);

/* Has a call that gets LOGIN_NOT_RECENT run this function, and go on if it returns 0. */
void cluster_set_confirmer(struct cluster *cluster, int (*confirm_login)(struct cluster *cluster));
/* The same for a stream. True: it has got that error, and may now be repeated. */
bool cluster_confirm_login(struct cluster *cluster, const struct answer *answer);

/* Waits until a node responds. Returns 0, or an exit code as cluster_call() does. */
int cluster_reach(struct cluster *cluster);

/* Returns the error that was reported last; its code is OK if there was none. A caller that reports
 * an error of its own stream records it with cluster_note_error(). */
const struct answer *cluster_last_error(const struct cluster *cluster);
void cluster_note_error(struct cluster *cluster, const struct answer *answer);

enum call_kind {
    CALL_READ,       /* changes nothing */
    CALL_REPEATABLE, /* idempotent */
    CALL_ONCE,       /* not repeated after an unknown outcome; sent only to a node that answers */
};

/* A call that was certainly not done is repeated, whatever its kind. */
struct cluster_call {
    enum call_kind kind;
    const char *method; /* "ListHolds". No two services have a method of the same name. */
    const char *what;   /* subject in the error text: "channel"; NULL: the cluster itself */
    const char *name;   /* the subject's id */
    /* The lines of input that the messages of the request came from; 0: none. */
    uint64_t first_line;
    uint64_t last_line;
    bool may_be_forbidden;   /* PERMISSION_DENIED is no error, and the response is NULL */
    bool may_be_logged_out;  /* the same for a token that has ended */
    bool may_need_code;      /* the same for SECOND_FACTOR_REQUIRED */
    bool reports_retries;    /* a line on stderr says why, each time that the reason changes */
    uint64_t attempt_ms_min; /* for a method that may take long; 0: the default */
    /* If set, a refusal of the request, but not of its caller, is no error: it is written here, and
     * the response is NULL. */
    struct answer *refusal;
    const ProtobufCMessage *request; /* of the method's type (CHECKed); NULL: an empty one */
    /* Finds the error inside an answer that gRPC calls OK, and writes it to `answer`; may be
     * NULL. */
    void (*judge)(const ProtobufCMessage *response, struct answer *answer);
};

/* Returns 0, or EXIT_REFUSED, EXIT_USAGE (an address is of a wrong port) or EXIT_UNAVAILABLE
 * (complain.h) after one line on stderr that says why. `out` is the address of a pointer to the
 * method's response, which the caller frees (SCOPED_PROTO), or NULL to discard the response. */
int cluster_call(struct cluster *cluster, const struct cluster_call *call, void *out);
/* The same in one expression. Any other fields of the call come last:
 *
 *     CLUSTER_CALL(cluster, CALL_READ, "GetHold", &request.base, &hold, .what = "hold", .name = id)
 */
#define CLUSTER_CALL(cluster, call_kind, method_name, message, out, ...)                      \
    cluster_call(                                                                             \
        (cluster),                                                                            \
        &(const struct cluster_call){                                                         \
            .kind = (call_kind), .method = (method_name), .request = (message), __VA_ARGS__}, \
        (out))

/* A call that runs while the caller does other things, and makes other calls. */
struct cluster_pending;

/* Returns how many such calls to have at once. It falls when the node is overloaded. */
#define CLUSTER_PENDING_MAX 128 /* half of the default of limits.per_client.calls */
size_t cluster_window(const struct cluster *cluster);

/* Starts the first attempt of a call that is not CALL_ONCE. `request` is packed, and is used in
 * place of call->request. Both must stay valid until the call has ended. */
struct cluster_pending *cluster_start(struct cluster *cluster, const struct cluster_call *call,
                                      struct bytes request);
/* Waits for that attempt, and goes on as cluster_call() does if it has failed. Frees `pending`. */
int cluster_await(struct cluster *cluster, struct cluster_pending *pending, void *out);
/* Ends a call with an unknown outcome, and frees it. Accepts NULL. */
void cluster_abandon(struct cluster_pending *pending);

/* A stream that any node serves, and that may be repeated. */
struct cluster_stream {
    const char *what; /* these three: as in struct cluster_call */
    const char *name;
    struct answer *refusal;
    /* Runs it on one node, and writes how it ended. Returns 0, or an exit code after a line on
     * stderr, which ends all attempts. */
    int (*attempt)(void *context, struct rpc_channel *channel, struct answer *answer);
    /* An attempt that gets further than all before it restarts the timeout. */
    const uint64_t *offset;
    void *context;
};

/* Repeats the stream at one node after the other. Returns as cluster_call() does. */
int cluster_stream(struct cluster *cluster, const struct cluster_stream *stream);

/* Writes the beginning of a complaint: "channel "general": ". */
#define CLUSTER_SUBJECT_BYTES_MAX 320
void cluster_describe(const char *what, const char *name, char out[CLUSTER_SUBJECT_BYTES_MAX]);
/* Asks all nodes for half a second. Returns true when a node answers and none has a quorum. */
bool cluster_lacks_quorum(struct cluster *cluster);
#define NO_QUORUM_TEXT "NO QUORUM: "

/* ---- all nodes ---- */

/* One node's own Status. */
struct node_answer {
    const char *address; /* lives as long as the cluster */
    struct answer answer;
    Raftogram__V1__StatusResponse *status; /* NULL unless the answer is OK */
};

/* Asks all known addresses at once, each for its own Status, and learns the addresses of their
 * members. Returns how many entries of `out` (CLUSTER_ADDRESSES_MAX) are set; free them by
 * cluster_free_answers(). An advertised address that leads to another cluster gives no status, and
 * gets no other calls. */
size_t cluster_ask_all(struct cluster *cluster, uint64_t timeout_ms, struct node_answer *out);
/* As cluster_ask_all(). With forwarding it asks again for members that have not responded, and
 * appends their answers: the index of an answer is then not that of an address. */
size_t cluster_ask_members(struct cluster *cluster, uint64_t timeout_ms, struct node_answer *out);
/* Adds the members' addresses to the known ones, up to CLUSTER_ADDRESSES_MAX, unless forwarding. */
void cluster_learn_members(struct cluster *cluster, const Raftogram__V1__StatusResponse *status);
/* Reports for each address why it gave no status, and returns the exit code for that cause. */
int cluster_report_failures(struct cluster *cluster, const struct node_answer *answers,
                            size_t count);
void cluster_free_answers(struct node_answer *answers, size_t count);
/* Returns the answer of the leader that has a quorum; NULL when there is none. */
const struct node_answer *cluster_find_leader(const struct node_answer *answers, size_t count);

/* ---- one node, for streams ---- */

size_t cluster_address_count(const struct cluster *cluster);
const char *cluster_address(const struct cluster *cluster, size_t index);
/* Calls that node alone, once. Returns the response, or NULL on failure: `answer` says why. */
void *cluster_call_at(struct cluster *cluster, size_t index, const struct cluster_call *call,
                      uint64_t timeout_ms, struct answer *answer);
/* The same at the node that answered last, for a call whose failure must not stop the command. */
[[nodiscard]] void *cluster_try(struct cluster *cluster, const char *method,
                                const ProtobufCMessage *request, uint64_t timeout_ms,
                                struct answer *answer);
/* Returns the index of the address that answered last. */
size_t cluster_current(const struct cluster *cluster);
/* The cluster's to keep; NULL: `fault` says why. Forgets the backoff of earlier dials, and waits
 * some seconds for the look-up of a name. */
struct rpc_channel *cluster_channel(struct cluster *cluster, size_t index, struct answer *fault);

void answer_of_result(const struct rpc_result *result, struct answer *out);
enum answer_class answer_classify(const struct answer *answer);
/* Returns the name of a status code: "NOT_FOUND". */
const char *answer_code_name(int code);

#endif
