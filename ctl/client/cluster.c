/* Calls to a cluster: addresses, the search for the leader, repetition of calls. */
#include "client/cluster.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/cluster.h"
#include "base/errors.h"
#include "base/list.h"
#include "base/memory.h"
#include "cli/complain.h"
#include "client/credentials.h"
#include "client/method.h"
#include "google/rpc/error_details.pb-c.h"
#include "google/rpc/status.pb-c.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define TLS_NAME_VARIABLE "RAFTOGRAM_TLS_NAME"
#define BACKOFF_MS_MIN 50
#define BACKOFF_MS_MAX 400
/* NotLeader answers in a row that are followed at once. Later ones wait as any other retry does. */
#define REDIRECTS_AT_ONCE_MAX 3
/* With forwarding: attempts in a row to reach the leader through one address. */
#define BALANCER_ATTEMPTS_MAX (CLUSTER_VOTERS_MAX + CLUSTER_REPLICAS_MAX)
/* With forwarding: Status calls to each address, for each member, to hear from all of them. */
#define SAMPLES_PER_MEMBER 3
/* One attempt of a call that may be repeated gets a part of the whole time, so that a node that
 * hangs does not take all of it. */
#define ATTEMPT_PART 3
#define ATTEMPT_MS_MIN 1000
#define RETRY_MS_MIN 300 /* that must be left for a retry, or a part of a shorter timeout */
#define DISCOVER_MS_MAX 1000
#define DIAGNOSE_MS_MAX 500
/* Limits the look-up of names if another node is asked already, whose answer may be enough. */
#define LOOK_UP_MS_MAX 200
#define TAIL_LOOK_UP_MS_MAX 3000
#define RECONNECT_BACKOFF_MS 200
#define KEEPALIVE_MS 6000 /* the nodes permit one ping each 5 s */

struct endpoint {
    char *address;
    struct rpc_name *name;       /* what `address` stands for: looked up from the beginning */
    struct rpc_channel *channel; /* NULL until first used */
    bool is_stale;               /* the next call needs a new channel */
    bool is_identified;          /* identify() has asked it */
    char cluster_id[CLUSTER_ID_BYTES_MAX]; /* as it last said; "": unknown */
};

struct cluster {
    struct rpc_loop *loop;
    uint64_t timeout_ms;
    uint64_t look_up_until_ns; /* timeout_ms after the start */
    struct credentials *credentials;
    struct endpoint endpoints[CLUSTER_ADDRESSES_MAX];
    size_t endpoint_count;
    size_t given_count; /* the endpoints after these were advertised by nodes */
    size_t current;
    bool is_forwarding;
    bool has_connected; /* a call that failed has reached some node */
    struct answer last_error;
    int (*confirm_login)(struct cluster *cluster);
    struct list pendings; /* whose first attempt has not been waited for */
    size_t window;
    size_t window_successes; /* since it has changed */
};

static uint64_t now_ns(void)
{
    return clock_monotonic_ns(clock_system());
}

/* ---- addresses ---- */

/* The index of `address`, which is added when new; -1 when there is no room. */
static int add_endpoint(struct cluster *cluster, const char *address)
{
    for (size_t i = 0; i < cluster->endpoint_count; i++) {
        if (strcmp(cluster->endpoints[i].address, address) == 0) {
            return (int)i;
        }
    }
    /* It may come from the wire. */
    struct address parsed;
    if (cluster->endpoint_count == CLUSTER_ADDRESSES_MAX ||
        address_split(address, &parsed, NULL) != 0) {
        return -1;
    }
    char *copy = strdup(address);
    if (copy == NULL) {
        return -1;
    }
    struct rpc_name *name;
    if (rpc_name_create(address, NULL, NULL, &name) != 0) {
        free(copy);
        return -1;
    }
    rpc_name_look_up(name);
    cluster->endpoints[cluster->endpoint_count] = (struct endpoint){.address = copy, .name = name};
    return (int)cluster->endpoint_count++;
}

int cluster_create(char *const *addresses, size_t count, uint64_t timeout_ms,
                   struct credentials *credentials, struct cluster **out)
{
    struct cluster *cluster = NEW(struct cluster);
    cluster->timeout_ms = timeout_ms;
    cluster->look_up_until_ns = now_ns() + timeout_ms * NS_PER_MS;
    cluster->credentials = credentials;
    list_init(&cluster->pendings);
    cluster->window = CLUSTER_PENDING_MAX;
    /* What gRPC itself has to say is in the answers. */
    setenv("GRPC_VERBOSITY", "NONE", 0);
    int rc = rpc_loop_create("ctl", &cluster->loop);
    if (rc != 0) {
        free(cluster);
        return rc;
    }
    for (size_t i = 0; i < count; i++) {
        if (add_endpoint(cluster, addresses[i]) < 0) {
            cluster_destroy(cluster);
            return ERR_NOMEM;
        }
    }
    CHECK(cluster->endpoint_count > 0);
    cluster->given_count = cluster->endpoint_count;
    *out = cluster;
    return 0;
}

void cluster_destroy(struct cluster *cluster)
{
    if (cluster == NULL) {
        return;
    }
    for (size_t i = 0; i < cluster->endpoint_count; i++) {
        rpc_channel_destroy(cluster->endpoints[i].channel);
        rpc_name_destroy(cluster->endpoints[i].name);
        free(cluster->endpoints[i].address);
    }
    rpc_loop_destroy(cluster->loop);
    free(cluster);
}

void cluster_set_forwarding(struct cluster *cluster, bool is_forwarding)
{
    cluster->is_forwarding = is_forwarding;
}

void cluster_trust_only_first(struct cluster *cluster)
{
    cluster->given_count = 1;
}

void cluster_set_timeout(struct cluster *cluster, uint64_t timeout_ms)
{
    cluster->timeout_ms = timeout_ms;
}

/* A load balancer may choose a node for each connection, and not for each call. */
static void drop_connection(struct endpoint *endpoint)
{
    endpoint->is_stale = endpoint->channel != NULL;
}

bool cluster_renew_credentials(struct cluster *cluster)
{
    bool has_changed = credentials_reload(cluster->credentials);
    for (size_t i = 0; i < cluster->endpoint_count && has_changed; i++) {
        drop_connection(&cluster->endpoints[i]);
    }
    return has_changed;
}

void cluster_set_token(struct cluster *cluster, const char *token)
{
    credentials_set_token(cluster->credentials, token);
    for (size_t i = 0; i < cluster->endpoint_count; i++) {
        drop_connection(&cluster->endpoints[i]);
    }
}

const struct answer *cluster_last_error(const struct cluster *cluster)
{
    return &cluster->last_error;
}

void cluster_note_error(struct cluster *cluster, const struct answer *answer)
{
    cluster->last_error = *answer;
}

size_t cluster_address_count(const struct cluster *cluster)
{
    return cluster->endpoint_count;
}

const char *cluster_address(const struct cluster *cluster, size_t index)
{
    CHECK(index < cluster->endpoint_count);
    return cluster->endpoints[index].address;
}

size_t cluster_current(const struct cluster *cluster)
{
    return cluster->current;
}

bool cluster_uses_tls(const struct cluster *cluster)
{
    return credentials_tls(cluster->credentials) != NULL;
}

static bool is_known(const struct endpoint *endpoint)
{
    char target[RPC_TARGET_BYTES_MAX];
    char reason[RPC_NAME_REASON_BYTES_MAX];
    return endpoint->channel != NULL || rpc_name_target(endpoint->name, target, reason);
}

static bool is_this_machine(const char *target)
{
    return strncmp(target, "ipv4:127.", 9) == 0 || strncmp(target, "ipv6:[::1]:", 11) == 0 ||
           strncmp(target, "ipv6:%5B::1%5D:", 15) == 0;
}

/* Behind a tunnel or in a container, an advertised address may lead to another cluster. */
static bool is_foreign(const struct cluster *cluster, size_t index)
{
    const char *id = cluster->endpoints[index].cluster_id;
    bool differs = false;
    for (size_t i = 0; i < cluster->given_count && id[0] != '\0'; i++) {
        const char *given = cluster->endpoints[i].cluster_id;
        if (strcmp(given, id) == 0) {
            return false;
        }
        differs = differs || given[0] != '\0';
    }
    return differs;
}

static const struct answer foreign_answer = {
    .code = GRPC_STATUS_UNAVAILABLE,
    .message = "a node of another cluster responds at this advertised address; behind a tunnel, "
               "add -forward",
    .is_unconnected = true,
    .is_misdirected = true,
};

/* The name that the endpoint's certificate must have. */
static const char *server_name(struct cluster *cluster, const struct endpoint *endpoint)
{
    const char *name = getenv(TLS_NAME_VARIABLE);
    return cluster_uses_tls(cluster) && name != NULL && name[0] != '\0' ? name : endpoint->address;
}

/* Waits for the look-up of a name until `until_ns`. NULL: `fault` says why. */
static struct rpc_channel *open_any_channel(struct cluster *cluster, size_t index,
                                            uint64_t until_ns, struct answer *fault)
{
    CHECK(index < cluster->endpoint_count);
    struct endpoint *endpoint = &cluster->endpoints[index];
    if (endpoint->is_stale && rpc_channel_is_idle(endpoint->channel)) {
        rpc_channel_destroy(endpoint->channel);
        endpoint->channel = NULL;
        endpoint->is_stale = false;
    }
    if (endpoint->channel != NULL) {
        rpc_channel_reset_backoff(endpoint->channel);
        return endpoint->channel;
    }
    char target[RPC_TARGET_BYTES_MAX];
    char reason[RPC_NAME_REASON_BYTES_MAX];
    rpc_name_look_up(endpoint->name);
    rpc_name_wait(endpoint->name, until_ns);
    if (!rpc_name_target(endpoint->name, target, reason)) {
        *fault = (struct answer){.code = GRPC_STATUS_UNAVAILABLE, .is_unconnected = true};
        snprintf(fault->message, sizeof(fault->message), "cannot connect: %s", reason);
        return NULL;
    }
    const char *authorization = credentials_authorization(cluster->credentials);
    const struct rpc_client_tls *tls = credentials_tls(cluster->credentials);
    bool sends_password = cluster->credentials->sends_password;
    if ((authorization != NULL || sends_password) && tls == NULL && !is_this_machine(target)) {
        *fault =
            (struct answer){.code = GRPC_STATUS_FAILED_PRECONDITION, .is_token_withheld = true};
        snprintf(fault->message, sizeof(fault->message),
                 "is on another machine: the %s was not sent, because anybody on the way could "
                 "read it; use -ca",
                 sends_password ? "password" : "token");
        return NULL;
    }
    const struct rpc_channel_options options = {
        .authorization = authorization,
        .address = server_name(cluster, endpoint),
        .target = target,
        .tls = tls,
        .backoff_max_ms = RECONNECT_BACKOFF_MS,
        .keepalive_ms = KEEPALIVE_MS,
        .receive_bytes_max = CLUSTER_ANSWER_BYTES_MAX,
    };
    int rc = rpc_channel_create(cluster->loop, &options, &endpoint->channel);
    if (rc != 0) {
        *fault = (struct answer){.code = GRPC_STATUS_RESOURCE_EXHAUSTED};
        snprintf(fault->message, sizeof(fault->message), "cannot call: %s", error_text(rc));
        return NULL;
    }
    return endpoint->channel;
}

/* As open_any_channel(), but never to a node of another cluster. */
static struct rpc_channel *open_channel(struct cluster *cluster, size_t index, uint64_t until_ns,
                                        struct answer *fault)
{
    CHECK(index < cluster->endpoint_count);
    if (is_foreign(cluster, index)) {
        *fault = foreign_answer;
        return NULL;
    }
    return open_any_channel(cluster, index, until_ns, fault);
}

struct rpc_channel *cluster_channel(struct cluster *cluster, size_t index, struct answer *fault)
{
    return open_channel(cluster, index, now_ns() + TAIL_LOOK_UP_MS_MAX * NS_PER_MS, fault);
}

/* ---- one call to one node, waited for ---- */

/* Shared by the loop's thread and the caller. */
struct crowd {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    size_t over; /* calls that have ended */
};

struct exchange {
    struct crowd *crowd;
    struct rpc_client_call *call;
    const ProtobufCMessageDescriptor *descriptor;
    bool may_forward;
    struct answer answer;
    ProtobufCMessage *response; /* NULL unless the answer is OK */
    bool is_over; /* under the crowd's lock; once set, the caller owns all other fields */
};

static void end_exchange(struct exchange *exchange)
{
    struct crowd *crowd = exchange->crowd;
    pthread_mutex_lock(&crowd->lock);
    exchange->is_over = true;
    crowd->over++;
    pthread_cond_signal(&crowd->changed);
    pthread_mutex_unlock(&crowd->lock);
}

/* Marks an answer that cannot be from a gRPC port of a node: every such port serves Status. A Raft
 * port also speaks gRPC, but only to other nodes. */
static void note_wrong_port(struct answer *answer)
{
    if (answer->code == GRPC_STATUS_UNIMPLEMENTED) {
        answer->is_wrong_port = true;
        snprintf(answer->message, sizeof(answer->message), "%s",
                 "is the Raft port of a node (raft_bind_addr: node to node), or no raftogram; give "
                 "the gRPC port (grpc_bind_addr), such as 127.0.0.1:9000");
    }
}

static void on_closed(void *context, const struct rpc_result *result)
{
    struct exchange *exchange = context;
    answer_of_result(result, &exchange->answer);
    if (result->code == GRPC_STATUS_OK) {
        exchange->response = protobuf_c_message_unpack(
            exchange->descriptor, NULL, result->response.size, result->response.data);
        if (exchange->response == NULL) {
            exchange->answer.code = GRPC_STATUS_INTERNAL;
            snprintf(exchange->answer.message, sizeof(exchange->answer.message),
                     "the answer is no %s", exchange->descriptor->name);
        }
    }
    end_exchange(exchange);
}

static void fail_exchange(struct exchange *exchange, int error)
{
    exchange->answer.code = GRPC_STATUS_RESOURCE_EXHAUSTED;
    snprintf(exchange->answer.message, sizeof(exchange->answer.message), "cannot call: %s",
             error_text(error));
    end_exchange(exchange);
}

/* Starts a call. `exchange` is zeroed, except for may_forward, and for its answer if there is no
 * channel. If the call cannot start, its answer says so. */
static void exchange_start(struct exchange *exchange, struct crowd *crowd,
                           struct rpc_channel *channel, const struct cluster_call *call,
                           struct bytes request, uint64_t deadline_ns)
{
    char path[METHOD_PATH_BYTES_MAX];
    const ProtobufCMethodDescriptor *method = method_find(call->method, path);
    CHECK(call->request == NULL || call->request->descriptor == method->input);
    exchange->crowd = crowd;
    exchange->descriptor = method->output;
    static const struct rpc_metadata forward = {"raftogram-forward", {"1", 1}};
    const struct rpc_client_options options = {.path = path,
                                               .deadline_ns = deadline_ns,
                                               .metadata = &forward,
                                               .metadata_count = exchange->may_forward ? 1 : 0};
    const struct rpc_client_events events = {.on_closed = on_closed, .context = exchange};
    if (channel == NULL) {
        end_exchange(exchange); /* its answer says why */
        return;
    }
    int rc = rpc_unary(channel, &options, request, &events, &exchange->call);
    if (rc != 0) {
        fail_exchange(exchange, rc);
    }
}

static void crowd_init(struct crowd *crowd)
{
    pthread_mutex_init(&crowd->lock, NULL);
    pthread_cond_init(&crowd->changed, NULL);
    crowd->over = 0;
}

/* Waits until `count` calls have ended, and returns how many have. Every call has a deadline, so
 * the wait is bounded. */
static size_t crowd_wait(struct crowd *crowd, size_t count)
{
    pthread_mutex_lock(&crowd->lock);
    while (crowd->over < count) {
        pthread_cond_wait(&crowd->changed, &crowd->lock);
    }
    size_t over = crowd->over;
    pthread_mutex_unlock(&crowd->lock);
    return over;
}

/* Requires that all calls have ended. */
static void crowd_finish(struct crowd *crowd)
{
    pthread_cond_destroy(&crowd->changed);
    pthread_mutex_destroy(&crowd->lock);
}

/* Returns NULL unless the call has ended with OK. */
static const ProtobufCMessage *exchange_response(struct exchange *exchange)
{
    pthread_mutex_lock(&exchange->crowd->lock);
    const ProtobufCMessage *response = exchange->is_over ? exchange->response : NULL;
    pthread_mutex_unlock(&exchange->crowd->lock);
    return response;
}

static void exchange_release(struct exchange *exchange)
{
    if (exchange->call != NULL) {
        rpc_client_release(exchange->call);
    }
}

/* ---- answers ---- */

const char *answer_code_name(int code)
{
    static const char *const names[] = {
        "OK",
        "CANCELLED",
        "UNKNOWN",
        "INVALID_ARGUMENT",
        "DEADLINE_EXCEEDED",
        "NOT_FOUND",
        "ALREADY_EXISTS",
        "PERMISSION_DENIED",
        "RESOURCE_EXHAUSTED",
        "FAILED_PRECONDITION",
        "ABORTED",
        "OUT_OF_RANGE",
        "UNIMPLEMENTED",
        "INTERNAL",
        "UNAVAILABLE",
        "DATA_LOSS",
        "UNAUTHENTICATED",
    };
    size_t count = sizeof(names) / sizeof(names[0]);
    return code >= 0 && (size_t)code < count ? names[code] : "UNKNOWN";
}

static void copy_text(char *out, size_t size, const char *text)
{
    snprintf(out, size, "%s", text);
}

static bool is_any_of(const Google__Protobuf__Any *any, const char *type)
{
    const char *slash = strrchr(any->type_url, '/');
    return slash != NULL && strcmp(slash + 1, type) == 0;
}

static void read_detail(const Google__Protobuf__Any *any, struct answer *out)
{
    if (is_any_of(any, "raftogram.v1.NotLeader")) {
        SCOPED_PROTO Raftogram__V1__NotLeader *detail =
            raftogram__v1__not_leader__unpack(NULL, any->value.len, any->value.data);
        if (detail != NULL) {
            out->is_not_leader = true;
            copy_text(out->leader, sizeof(out->leader), detail->leader_grpc_target);
        }
    } else if (is_any_of(any, "google.rpc.ErrorInfo")) {
        SCOPED_PROTO Google__Rpc__ErrorInfo *detail =
            google__rpc__error_info__unpack(NULL, any->value.len, any->value.data);
        if (detail != NULL) {
            copy_text(out->reason, sizeof(out->reason), detail->reason);
            for (size_t i = 0; i < detail->n_metadata; i++) {
                if (strcmp(detail->metadata[i]->key, "item") == 0) {
                    out->has_item = true;
                    out->item = (uint32_t)strtoul(detail->metadata[i]->value, NULL, 10);
                } else if (strcmp(detail->metadata[i]->key, "retry_after_s") == 0) {
                    out->retry_after_s = (uint32_t)strtoul(detail->metadata[i]->value, NULL, 10);
                }
            }
        }
    }
}

/* Part of gRPC's message (1.51) when the port speaks HTTP/1.1. */
#define HTTP_TEXT "http1.x server"

/* Recognises gRPC's messages for a call that had no connection. */
static bool is_dial_text(const char *text)
{
    static const char *const beginnings[] = {"failed to connect", "DNS resolution failed"};
    for (size_t i = 0; i < sizeof(beginnings) / sizeof(beginnings[0]); i++) {
        if (strncmp(text, beginnings[i], strlen(beginnings[i])) == 0) {
            return true;
        }
    }
    return false;
}

static const char http_port_text[] =
    "is an HTTP port (health_bind_addr: the page, health, metrics); give the gRPC port "
    "(grpc_bind_addr), such as 127.0.0.1:9000";

/* What a node's or gRPC's message (1.51) means for whoever typed the command. */
static const struct {
    int code;
    const char *part;
    const char *text;
} mistakes[] = {
    {GRPC_STATUS_UNAVAILABLE, HTTP_TEXT, http_port_text},
    {GRPC_STATUS_UNAVAILABLE, "alert no application protocol", http_port_text},
    {GRPC_STATUS_FAILED_PRECONDITION, "this port speaks TLS",
     "speaks TLS: use -ca with the file of the CA that signed its certificate"},
    {GRPC_STATUS_UNAVAILABLE, "wrong version number", "does not speak TLS: leave out -ca"},
    {GRPC_STATUS_UNAVAILABLE, "certificate verify failed",
     "shows a certificate that has expired, or that no CA of -ca has signed"},
    {GRPC_STATUS_UNAVAILABLE, "is not in peer certificate",
     "shows a certificate for other names; use one of them in -addr, or in $" TLS_NAME_VARIABLE},
};

static const char *find_mistake(int code, const char *text)
{
    for (size_t i = 0; i < sizeof(mistakes) / sizeof(mistakes[0]); i++) {
        if (mistakes[i].code == code && strstr(text, mistakes[i].part) != NULL) {
            return mistakes[i].text;
        }
    }
    return NULL;
}

/* Shortens gRPC's message of a failed dial to the cause at its end. */
static void copy_message(const char *text, struct answer *out)
{
    const char *mistake = find_mistake(out->code, text);
    if (mistake != NULL) {
        out->is_wrong_port = true;
        copy_text(out->message, sizeof(out->message), mistake);
    } else if (out->code == GRPC_STATUS_UNAVAILABLE && is_dial_text(text)) {
        const char *cause = strrchr(text, ':');
        out->is_unconnected = true;
        snprintf(out->message, sizeof(out->message), "cannot connect%s",
                 cause == NULL ? "" : cause);
    } else {
        copy_text(out->message, sizeof(out->message), text);
    }
}

void answer_of_result(const struct rpc_result *result, struct answer *out)
{
    *out = (struct answer){.code = result->code};
    copy_message(result->message == NULL ? "" : result->message, out);
    if (result->details.size == 0) {
        return;
    }
    SCOPED_PROTO Google__Rpc__Status *status =
        google__rpc__status__unpack(NULL, result->details.size, result->details.data);
    if (status == NULL) {
        return;
    }
    for (size_t i = 0; i < status->n_details; i++) {
        read_detail(status->details[i], out);
    }
}

enum answer_class answer_classify(const struct answer *answer)
{
    if (answer->is_wrong_port) {
        return ANSWER_RETRY;
    }
    if (strcmp(answer->reason, "MAIL_FAILED") == 0) {
        return ANSWER_REFUSED; /* a repeat could send the mail twice */
    }
    switch (answer->code) {
    case GRPC_STATUS_UNAVAILABLE:
        /* A node's UNAVAILABLE has a reason and means that nothing was proposed. gRPC's own has
         * none, and may mean that the connection broke during the call. */
        return answer->reason[0] != '\0' || answer->is_unconnected ? ANSWER_RETRY : ANSWER_UNKNOWN;
    case GRPC_STATUS_FAILED_PRECONDITION:
        if (strcmp(answer->reason, "CHANGE_IN_PROGRESS") == 0) {
            return ANSWER_RETRY; /* of the members: the leader finishes it soon */
        }
        return answer->is_not_leader ? ANSWER_REDIRECT : ANSWER_REFUSED;
    case GRPC_STATUS_RESOURCE_EXHAUSTED:
        return strcmp(answer->reason, "OVERLOADED") == 0 ? ANSWER_RETRY : ANSWER_REFUSED;
    case GRPC_STATUS_ABORTED:
        return strcmp(answer->reason, "ACCOUNT_CHANGED") == 0 ? ANSWER_RETRY : ANSWER_UNKNOWN;
    case GRPC_STATUS_CANCELLED:
    case GRPC_STATUS_DEADLINE_EXCEEDED:
    case GRPC_STATUS_UNKNOWN:
    case GRPC_STATUS_INTERNAL:
    /* One node is damaged: another may serve a read. */
    case GRPC_STATUS_DATA_LOSS:
        return ANSWER_UNKNOWN;
    default:
        return ANSWER_REFUSED;
    }
}

bool answer_is_of_caller(const struct answer *answer)
{
    return answer->code == GRPC_STATUS_UNAUTHENTICATED ||
           answer->code == GRPC_STATUS_PERMISSION_DENIED;
}

bool answer_needs_login(const struct answer *answer)
{
    return answer->code == GRPC_STATUS_UNAUTHENTICATED &&
           strcmp(answer->reason, "LOGIN_FAILED") != 0 &&
           strcmp(answer->reason, "SECOND_FACTOR_REQUIRED") != 0 &&
           strcmp(answer->reason, "PASSWORDS_DISABLED") != 0 &&
           strcmp(answer->reason, "USER_DISABLED") != 0;
}

/* Returns whether the answer to Status shows that the node serves calls. Who may not ask for the
 * status may still be allowed to do other things. */
static bool is_alive(const struct answer *answer)
{
    return answer->code == GRPC_STATUS_OK || answer_is_of_caller(answer);
}

/* ---- all nodes ---- */

void cluster_learn_members(struct cluster *cluster, const Raftogram__V1__StatusResponse *status)
{
    for (size_t i = 0; i < status->n_members && !cluster->is_forwarding; i++) {
        (void)add_endpoint(cluster, status->members[i]->grpc_addr);
    }
}

static void start_status(struct rpc_channel *channel, struct crowd *crowd,
                         struct exchange *exchange, uint64_t deadline_ns)
{
    static const struct cluster_call call = {.method = "Status"};
    exchange_start(exchange, crowd, channel, &call, (struct bytes){"", 0}, deadline_ns);
}

/* Starts those from `first` on: at once where the address is known, then the others. If all answers
 * are wanted, look-ups may take all of -timeout. Returns the deadline, later by their time. */
static uint64_t start_all(struct cluster *cluster, size_t first, bool is_one_enough,
                          struct crowd *crowd, struct exchange *exchanges, uint64_t deadline_ns)
{
    bool is_started[CLUSTER_ADDRESSES_MAX] = {false};
    size_t count = cluster->endpoint_count;
    bool has_started = first > 0;
    for (size_t i = first; i < count; i++) {
        exchanges[i] = (struct exchange){0};
        is_started[i] = is_known(&cluster->endpoints[i]);
        if (is_started[i]) {
            struct rpc_channel *channel = open_any_channel(cluster, i, 0, &exchanges[i].answer);
            start_status(channel, crowd, &exchanges[i], deadline_ns);
            has_started = true;
        }
    }
    uint64_t now = now_ns();
    uint64_t left_ns = deadline_ns > now ? deadline_ns - now : 0;
    uint64_t wait_ns = left_ns - left_ns / 8;
    if (is_one_enough && has_started) {
        wait_ns =
            left_ns / 2 < LOOK_UP_MS_MAX * NS_PER_MS ? left_ns / 2 : LOOK_UP_MS_MAX * NS_PER_MS;
    }
    if (!is_one_enough && cluster->look_up_until_ns > now + wait_ns) {
        wait_ns = cluster->look_up_until_ns - now;
    }
    for (size_t i = first; i < count; i++) {
        if (!is_started[i]) {
            struct rpc_channel *channel =
                open_any_channel(cluster, i, now + wait_ns, &exchanges[i].answer);
            deadline_ns = is_one_enough ? deadline_ns : now_ns() + left_ns;
            start_status(channel, crowd, &exchanges[i], deadline_ns);
        }
    }
    return deadline_ns;
}

static bool is_leader(const Raftogram__V1__StatusResponse *status)
{
    return status != NULL && status->has_quorum && strcmp(status->role, "leader") == 0;
}

static void note_cluster_id(struct endpoint *endpoint, const ProtobufCMessage *response)
{
    if (response != NULL) {
        copy_text(endpoint->cluster_id, sizeof(endpoint->cluster_id),
                  ((const Raftogram__V1__StatusResponse *)response)->cluster_id);
    }
}

/* Learns the members from the answers so far. Returns whether the leader is among them. */
static bool learn_so_far(struct cluster *cluster, struct exchange *exchanges, size_t count)
{
    bool has_leader = false;
    for (size_t i = 0; i < count; i++) {
        const ProtobufCMessage *response = exchange_response(&exchanges[i]);
        note_cluster_id(&cluster->endpoints[i], response);
        if (response != NULL && !is_foreign(cluster, i)) {
            const Raftogram__V1__StatusResponse *status = (const void *)response;
            cluster_learn_members(cluster, status);
            has_leader = has_leader || is_leader(status);
        }
    }
    return has_leader;
}

/* Returns how a call of Status without a token ends on a new connection. */
static struct answer probe(struct cluster *cluster, size_t index, const struct rpc_client_tls *tls)
{
    const struct endpoint *endpoint = &cluster->endpoints[index];
    char target[RPC_TARGET_BYTES_MAX];
    char reason[RPC_NAME_REASON_BYTES_MAX];
    const struct rpc_channel_options options = {
        .address = server_name(cluster, endpoint),
        .target = target,
        .tls = tls,
        .receive_bytes_max = CLUSTER_ANSWER_BYTES_MAX,
    };
    struct rpc_channel *channel;
    if (!rpc_name_target(endpoint->name, target, reason) ||
        rpc_channel_create(cluster->loop, &options, &channel) != 0) {
        return (struct answer){.code = GRPC_STATUS_INTERNAL};
    }
    struct crowd crowd;
    struct exchange exchange = {0};
    crowd_init(&crowd);
    start_status(channel, &crowd, &exchange, now_ns() + DISCOVER_MS_MAX * NS_PER_MS);
    crowd_wait(&crowd, 1);
    crowd_finish(&crowd);
    exchange_release(&exchange);
    protobuf_c_message_free_unpacked(exchange.response, NULL);
    rpc_channel_destroy(channel);
    return exchange.answer;
}

static bool is_broken_connection(const struct answer *answer)
{
    return answer->code == GRPC_STATUS_UNAVAILABLE && answer->reason[0] == '\0' &&
           !answer->is_wrong_port;
}

/* A node refuses a client certificate with a TLS alert, which gRPC reports as any broken
 * connection. The certificate is the cause if the node responds without it, and then again does not
 * respond with it. */
static void note_refused_certificates(struct cluster *cluster, struct node_answer *answers,
                                      size_t count)
{
    const struct rpc_client_tls *tls = credentials_tls(cluster->credentials);
    bool is_suspect = tls != NULL && tls->cert != NULL;
    for (size_t i = 0; i < count; i++) {
        is_suspect = is_suspect && !is_alive(&answers[i].answer);
    }
    for (size_t i = 0; i < count && is_suspect; i++) {
        struct answer *answer = &answers[i].answer;
        if (!is_broken_connection(answer)) {
            continue;
        }
        struct answer found = probe(cluster, i, &(struct rpc_client_tls){.ca = tls->ca});
        if (!is_alive(&found)) {
            continue;
        }
        found = probe(cluster, i, tls);
        if (is_broken_connection(&found)) {
            answer->is_wrong_port = true;
            copy_text(answer->message, sizeof(answer->message),
                      "refuses the certificate of -cert; it must be unexpired, allow clientAuth, "
                      "and be signed by a CA in the node's tls.client_ca_file");
        }
    }
}

/* Asks all nodes. With `is_leader_enough`, the leader's answer ends the wait for the others. */
static size_t ask_all(struct cluster *cluster, uint64_t timeout_ms, bool is_leader_enough,
                      struct node_answer *out)
{
    uint64_t deadline_ns = now_ns() + timeout_ms * NS_PER_MS;
    struct exchange exchanges[CLUSTER_ADDRESSES_MAX];
    struct crowd crowd;
    crowd_init(&crowd);
    size_t count = 0;
    size_t over = 0;
    /* The members are asked as soon as one answer names them: an address that keeps silent may take
     * all the time, and would leave them none. */
    while (count < cluster->endpoint_count || over < count) {
        deadline_ns = start_all(cluster, count, is_leader_enough, &crowd, exchanges, deadline_ns);
        count = cluster->endpoint_count;
        over = crowd_wait(&crowd, over + 1);
        if (learn_so_far(cluster, exchanges, count) && is_leader_enough) {
            break;
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (exchanges[i].call != NULL) {
            rpc_client_cancel(exchanges[i].call);
        }
    }
    crowd_wait(&crowd, count);
    crowd_finish(&crowd);
    for (size_t i = 0; i < count; i++) {
        note_wrong_port(&exchanges[i].answer);
        note_cluster_id(&cluster->endpoints[i], exchanges[i].response);
        if (exchanges[i].response != NULL && is_foreign(cluster, i)) {
            protobuf_c_message_free_unpacked(exchanges[i].response, NULL);
            exchanges[i].response = NULL;
            exchanges[i].answer = foreign_answer;
        }
        out[i] = (struct node_answer){
            .address = cluster->endpoints[i].address,
            .answer = exchanges[i].answer,
            .status = (Raftogram__V1__StatusResponse *)exchanges[i].response,
        };
        exchange_release(&exchanges[i]);
    }
    note_refused_certificates(cluster, out, count);
    return count;
}

size_t cluster_ask_all(struct cluster *cluster, uint64_t timeout_ms, struct node_answer *out)
{
    cluster_renew_credentials(cluster);
    return ask_all(cluster, timeout_ms, false, out);
}

static bool has_status_of(const struct node_answer *answers, size_t count, const char *node_id)
{
    for (size_t i = 0; i < count; i++) {
        if (answers[i].status != NULL && strcmp(answers[i].status->node_id, node_id) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns how often each address may be asked in total; 0 if every reachable member has responded.
 */
static size_t rounds_allowed(const struct node_answer *answers, size_t count)
{
    bool has_status = false;
    for (size_t i = 0; i < count; i++) {
        const Raftogram__V1__StatusResponse *status = answers[i].status;
        has_status = has_status || status != NULL;
        for (size_t j = 0; status != NULL && j < status->n_members; j++) {
            const Raftogram__V1__Member *member = status->members[j];
            if (strcmp(member->state, "unreachable") != 0 &&
                !has_status_of(answers, count, member->node_id)) {
                return SAMPLES_PER_MEMBER * status->n_members;
            }
        }
    }
    return has_status ? 0 : SAMPLES_PER_MEMBER;
}

/* Asks each address on a new connection, and appends the answers of nodes that are new. */
static size_t sample(struct cluster *cluster, uint64_t timeout_ms, struct node_answer *answers,
                     size_t count)
{
    struct node_answer more[CLUSTER_ADDRESSES_MAX];
    for (size_t i = 0; i < cluster->endpoint_count; i++) {
        drop_connection(&cluster->endpoints[i]);
    }
    size_t more_count = ask_all(cluster, timeout_ms, false, more);
    for (size_t i = 0; i < more_count && count < CLUSTER_ADDRESSES_MAX; i++) {
        if (more[i].status != NULL && !has_status_of(answers, count, more[i].status->node_id)) {
            answers[count++] = more[i];
            more[i].status = NULL;
        }
    }
    cluster_free_answers(more, more_count);
    return count;
}

size_t cluster_ask_members(struct cluster *cluster, uint64_t timeout_ms, struct node_answer *out)
{
    if (!cluster->is_forwarding) {
        return cluster_ask_all(cluster, timeout_ms, out);
    }
    /* A load balancer may choose a node that hangs, so no round gets all the time. */
    uint64_t round_ms = timeout_ms / 2;
    uint64_t deadline_ns = now_ns() + timeout_ms * NS_PER_MS;
    size_t count = cluster_ask_all(cluster, round_ms, out);
    for (size_t round = 1; round < rounds_allowed(out, count); round++) {
        uint64_t now = now_ns();
        uint64_t left_ms = deadline_ns > now ? (deadline_ns - now) / NS_PER_MS : 0;
        if (left_ms == 0) {
            break;
        }
        count = sample(cluster, left_ms < round_ms ? left_ms : round_ms, out, count);
    }
    return count;
}

int cluster_report_failures(struct cluster *cluster, const struct node_answer *answers,
                            size_t count)
{
    size_t wrong_ports = 0;
    size_t refusals = 0;
    bool has_response = false;
    fflush(stdout);
    for (size_t i = 0; i < count; i++) {
        const struct answer *answer = &answers[i].answer;
        if (refusals == 0) {
            cluster_note_error(cluster, answer);
        }
        wrong_ports += answer->is_wrong_port;
        has_response = has_response || answer->reason[0] != '\0';
        refusals += answer_is_of_caller(answer) || answer->is_token_withheld;
        complain("%s%s %s", answers[i].address, answer->is_wrong_port ? "" : ":", answer->message);
    }
    if (wrong_ports == count) {
        return EXIT_USAGE;
    }
    if (refusals > 0) {
        return EXIT_REFUSED;
    }
    complain("the cluster is unavailable%s", has_response ? "" : ": no node answers");
    return EXIT_UNAVAILABLE;
}

void cluster_free_answers(struct node_answer *answers, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        raftogram__v1__status_response__free_unpacked(answers[i].status, NULL);
    }
}

const struct node_answer *cluster_find_leader(const struct node_answer *answers, size_t count)
{
    const struct node_answer *leader = NULL;
    for (size_t i = 0; i < count; i++) {
        const Raftogram__V1__StatusResponse *status = answers[i].status;
        if (is_leader(status) && (leader == NULL || status->term > leader->status->term)) {
            leader = &answers[i];
        }
    }
    return leader;
}

/* Returns the first node from `first` on that answers, else one that is not a wrong port. */
static size_t choose(const struct node_answer *answers, size_t count, size_t first)
{
    size_t chosen = first % count;
    for (size_t i = 0; i < count; i++) {
        size_t index = (first + i) % count;
        if (is_alive(&answers[index].answer)) {
            return index;
        }
        if (answers[chosen].answer.is_wrong_port) {
            chosen = index;
        }
    }
    return chosen;
}

/* Chooses the node to ask: the leader, else a node that answers, from `first` on, else `first`.
 * Returns its answer. That is not OK when no node answers. It is a wrong port's when there are only
 * wrong ports. */
static struct answer discover(struct cluster *cluster, size_t first, uint64_t deadline_ns)
{
    uint64_t now = now_ns();
    uint64_t left_ms = deadline_ns > now ? (deadline_ns - now) / NS_PER_MS : 0;
    /* A silent address must leave time for the call itself. */
    uint64_t part_ms = left_ms / ATTEMPT_PART;
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    size_t count =
        ask_all(cluster, part_ms < DISCOVER_MS_MAX ? part_ms : DISCOVER_MS_MAX, true, answers);
    const struct node_answer *leader = cluster_find_leader(answers, count);
    size_t chosen = leader != NULL ? (size_t)(leader - answers) : choose(answers, count, first);
    cluster->current = chosen;
    struct answer answer = answers[chosen].answer;
    cluster_free_answers(answers, count);
    return answer;
}

/* ---- calls ---- */

struct attempts {
    uint64_t deadline_ns;
    uint64_t backoff_ms;
    unsigned redirects; /* in a row */
    bool is_unknown;    /* an attempt may have been done */
    bool is_checked;    /* the node that is asked has answered Status */
    char reported[CLUSTER_REASON_BYTES_MAX];
};

/* Sleeps, longer each time. Returns false when the time is up. */
static bool back_off(struct attempts *attempts)
{
    uint64_t now = now_ns();
    uint64_t wait_ns = attempts->backoff_ms * NS_PER_MS;
    if (now + wait_ns >= attempts->deadline_ns) {
        return false;
    }
    struct timespec left = {(time_t)(wait_ns / NS_PER_S), (long)(wait_ns % NS_PER_S)};
    while (nanosleep(&left, &left) != 0 && errno == EINTR) {
    }
    attempts->backoff_ms =
        attempts->backoff_ms * 2 < BACKOFF_MS_MAX ? attempts->backoff_ms * 2 : BACKOFF_MS_MAX;
    return true;
}

static uint64_t attempt_deadline_ns(const struct cluster *cluster, const struct cluster_call *call,
                                    const struct attempts *attempts)
{
    if (call->kind == CALL_ONCE) {
        return attempts->deadline_ns;
    }
    uint64_t part_ms = cluster->timeout_ms / ATTEMPT_PART;
    part_ms = part_ms > call->attempt_ms_min ? part_ms : call->attempt_ms_min;
    uint64_t part_ns = (part_ms > ATTEMPT_MS_MIN ? part_ms : ATTEMPT_MS_MIN) * NS_PER_MS;
    uint64_t deadline_ns = now_ns() + part_ns;
    return deadline_ns < attempts->deadline_ns ? deadline_ns : attempts->deadline_ns;
}

static ProtobufCMessage *attempt(struct cluster *cluster, const struct cluster_call *call,
                                 struct bytes request, uint64_t deadline_ns, struct answer *answer)
{
    struct crowd crowd;
    crowd_init(&crowd);
    struct exchange exchange = {.may_forward = cluster->is_forwarding};
    struct rpc_channel *channel =
        open_channel(cluster, cluster->current, deadline_ns, &exchange.answer);
    exchange_start(&exchange, &crowd, channel, call, request, deadline_ns);
    crowd_wait(&crowd, 1);
    crowd_finish(&crowd);
    exchange_release(&exchange);
    ProtobufCMessage *response = exchange.response;
    if (response != NULL && call->judge != NULL) {
        call->judge(response, &exchange.answer);
        if (exchange.answer.code != GRPC_STATUS_OK) {
            protobuf_c_message_free_unpacked(response, NULL);
            response = NULL;
        }
    }
    *answer = exchange.answer;
    return response;
}

static bool pack(const ProtobufCMessage *request, struct buf *out)
{
    if (request != NULL) {
        json_pack_protobuf(request, out);
    }
    (void)buf_text(out); /* an empty request also needs an address */
    return !buf_failed(out);
}

void *cluster_call_at(struct cluster *cluster, size_t index, const struct cluster_call *call,
                      uint64_t timeout_ms, struct answer *answer)
{
    SCOPED(buf) request = {};
    if (!pack(call->request, &request)) {
        *answer =
            (struct answer){.code = GRPC_STATUS_RESOURCE_EXHAUSTED, .message = "out of memory"};
        return NULL;
    }
    cluster_renew_credentials(cluster);
    cluster->current = index;
    return attempt(cluster, call, buf_bytes(&request), now_ns() + timeout_ms * NS_PER_MS, answer);
}

void *cluster_try(struct cluster *cluster, const char *method, const ProtobufCMessage *request,
                  uint64_t timeout_ms, struct answer *answer)
{
    const struct cluster_call call = {.method = method, .request = request};
    return cluster_call_at(cluster, cluster->current, &call, timeout_ms, answer);
}

/* Finds out which nodes answer. Returns false, with the answer, when there are only wrong ports. */
static bool look_around(struct cluster *cluster, size_t first, struct attempts *attempts,
                        struct answer *answer)
{
    struct answer found = discover(cluster, first, attempts->deadline_ns);
    attempts->is_checked = is_alive(&found);
    if (found.is_wrong_port) {
        *answer = found;
    }
    return !found.is_wrong_port;
}

static bool names_leader(const struct answer *answer)
{
    return answer->is_not_leader && answer->leader[0] != '\0';
}

/* Asks a node for its cluster, once. Unlike Status, Discover needs no permission. */
static void identify(struct cluster *cluster, size_t index)
{
    struct endpoint *endpoint = &cluster->endpoints[index];
    if (endpoint->is_identified || endpoint->cluster_id[0] != '\0') {
        return;
    }
    endpoint->is_identified = true;
    const uint64_t part_ms = cluster->timeout_ms / ATTEMPT_PART;
    const uint64_t deadline_ns =
        now_ns() + (part_ms < DISCOVER_MS_MAX ? part_ms : DISCOVER_MS_MAX) * NS_PER_MS;
    struct crowd crowd;
    struct exchange exchange = {0};
    crowd_init(&crowd);
    struct rpc_channel *channel = open_any_channel(cluster, index, deadline_ns, &exchange.answer);
    static const struct cluster_call call = {.method = "Discover"};
    exchange_start(&exchange, &crowd, channel, &call, (struct bytes){"", 0}, deadline_ns);
    crowd_wait(&crowd, 1);
    crowd_finish(&crowd);
    exchange_release(&exchange);
    const Raftogram__V1__DiscoverResponse *found = (const void *)exchange.response;
    if (found != NULL) {
        copy_text(endpoint->cluster_id, sizeof(endpoint->cluster_id), found->cluster_id);
    }
    protobuf_c_message_free_unpacked(exchange.response, NULL);
}

/* Returns the index of the address that may lead to the leader; -1 if there is none. Nodes do not
 * forward changes of leadership or membership, but a load balancer picks the leader in turn. */
static int route_to_leader(struct cluster *cluster, const struct answer *answer)
{
    if (!cluster->is_forwarding) {
        const int index = add_endpoint(cluster, answer->leader);
        if (index >= 0 && (size_t)index >= cluster->given_count) {
            identify(cluster, cluster->current);
            identify(cluster, (size_t)index);
        }
        return index;
    }
    drop_connection(&cluster->endpoints[cluster->current]);
    return (int)cluster->current;
}

/* In the last moments, the leader's Status would come too late and the retry go to another node, or
 * the deadline would end it. Either would replace the reason that the previous attempt has got. */
static bool has_time_to_retry(const struct cluster *cluster, const struct attempts *attempts)
{
    uint64_t part_ms = cluster->timeout_ms / ATTEMPT_PART;
    uint64_t needed_ms = part_ms < RETRY_MS_MIN ? part_ms : RETRY_MS_MIN;
    return now_ns() + needed_ms * NS_PER_MS < attempts->deadline_ns;
}

/* Prepares the next attempt. Returns false when the time is up or no attempt can help. */
static bool follow(struct cluster *cluster, struct answer *answer, struct attempts *attempts)
{
    int leader = names_leader(answer) ? route_to_leader(cluster, answer) : -1;
    unsigned redirects_max = cluster->is_forwarding ? BALANCER_ATTEMPTS_MAX : REDIRECTS_AT_ONCE_MAX;
    /* An attempt that the deadline cuts short would turn a certain refusal into an unknown outcome.
     */
    uint64_t margin_ns =
        cluster->is_forwarding && leader >= 0 ? cluster->timeout_ms * NS_PER_MS / ATTEMPT_PART : 0;
    if (leader >= 0 && attempts->redirects < redirects_max) {
        attempts->redirects++;
        attempts->is_checked = false;
        cluster->current = (size_t)leader;
        return now_ns() + margin_ns < attempts->deadline_ns;
    }
    attempts->redirects = 0;
    return back_off(attempts) && has_time_to_retry(cluster, attempts) &&
           look_around(cluster, cluster->current + 1, attempts, answer) &&
           (margin_ns == 0 || now_ns() + margin_ns < attempts->deadline_ns);
}

/* Finds a node that answers. Returns false, with the last answer, when there is none in time. */
static bool find_node(struct cluster *cluster, struct attempts *attempts, struct answer *answer)
{
    do {
        cluster_renew_credentials(cluster);
        *answer = discover(cluster, cluster->current, attempts->deadline_ns);
        if (is_alive(answer)) {
            attempts->is_checked = true;
            return true;
        }
    } while (!answer->is_wrong_port && !answer->is_token_withheld && back_off(attempts));
    return false;
}

void cluster_describe(const char *what, const char *name, char out[CLUSTER_SUBJECT_BYTES_MAX])
{
    out[0] = '\0';
    if (what != NULL) {
        snprintf(out, CLUSTER_SUBJECT_BYTES_MAX, "%s \"%.256s\": ", what, name);
    }
}

bool cluster_lacks_quorum(struct cluster *cluster)
{
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    size_t count = ask_all(cluster, DIAGNOSE_MS_MAX, true, answers);
    bool has_quorum = false;
    bool is_any_there = false;
    for (size_t i = 0; i < count; i++) {
        is_any_there = is_any_there || answers[i].status != NULL;
        has_quorum = has_quorum || (answers[i].status != NULL && answers[i].status->has_quorum);
    }
    cluster_free_answers(answers, count);
    return is_any_there && !has_quorum;
}

static bool says_no_quorum(const struct answer *answer)
{
    return strcmp(answer->reason, "NO_QUORUM") == 0 ||
           (answer->is_not_leader && answer->leader[0] == '\0');
}

static bool is_of_file_store(const struct answer *answer)
{
    return strcmp(answer->reason, "FILE_STORE_UNAVAILABLE") == 0;
}

#define LINE_BYTES_MAX 32 /* "line N: " */

/* Reports why the call ended without a response, and returns the exit code. */
static int give_up(struct cluster *cluster, const struct cluster_call *call,
                   const struct answer *answer, bool is_refused, bool is_unknown)
{
    const char *address = cluster->endpoints[cluster->current].address;
    const char *reason =
        answer->reason[0] != '\0' ? answer->reason : answer_code_name(answer->code);
    if (is_refused && call->refusal != NULL && !answer_is_of_caller(answer) &&
        !answer->is_token_withheld) {
        *call->refusal = *answer;
        return 0;
    }
    char subject[CLUSTER_SUBJECT_BYTES_MAX];
    cluster_describe(call->what, call->name, subject);
    cluster_note_error(cluster, answer);
    if (answer->is_wrong_port) {
        complain("%s %s", address, answer->message);
        return EXIT_USAGE;
    }
    if (answer->is_token_withheld) {
        complain("%s %s", address, answer->message);
        return EXIT_REFUSED;
    }
    if (is_refused) {
        char line[LINE_BYTES_MAX] = "";
        bool is_single = call->first_line == call->last_line;
        if (call->first_line != 0 && (answer->has_item || is_single)) {
            snprintf(line, sizeof(line), "line %" PRIu64 ": ", call->first_line + answer->item);
        }
        complain("%s%s%s (%s)", line, subject, answer->message, reason);
        return EXIT_REFUSED;
    }
    if (cluster->is_forwarding && names_leader(answer) && !is_unknown) {
        complain("%sonly the leader accepts this request, and -addr does not reach it; add an "
                 "address of the leader (%s), or leave out -forward (%s)",
                 subject, answer->leader, reason);
        return EXIT_UNAVAILABLE;
    }
    if (is_of_file_store(answer)) {
        complain("%s%s%s: %s (%s)", subject,
                 is_unknown ? "outcome unknown, it may have been done; " : "", address,
                 answer->message, reason);
        return EXIT_UNAVAILABLE;
    }
    /* The last node that was tried may be down while another one runs. */
    bool is_any_there = !answer->is_unconnected || cluster->has_connected;
    bool lacks_quorum = says_no_quorum(answer) || (is_any_there && cluster_lacks_quorum(cluster));
    complain("%s%s%sthe cluster is unavailable; %s: %s (%s)", subject,
             is_unknown ? "outcome unknown, it may have been done; " : "",
             lacks_quorum ? NO_QUORUM_TEXT : "", address, answer->message, reason);
    return EXIT_UNAVAILABLE;
}

int cluster_reach(struct cluster *cluster)
{
    struct attempts attempts = {
        .deadline_ns = now_ns() + cluster->timeout_ms * NS_PER_MS,
        .backoff_ms = BACKOFF_MS_MIN,
    };
    struct answer answer;
    return find_node(cluster, &attempts, &answer)
               ? 0
               : give_up(cluster, &(struct cluster_call){0}, &answer, false, false);
}

/* Returns whether every other attempt would get the same answer. */
static bool is_refusal(const struct answer *answer, const struct attempts *attempts)
{
    /* The method is unknown there. Unless the port has answered Status, it may be a wrong one. */
    if (answer->code == GRPC_STATUS_UNIMPLEMENTED) {
        return attempts->is_checked;
    }
    return answer_classify(answer) == ANSWER_REFUSED;
}

static void report_retry(const struct cluster *cluster, size_t asked, const struct answer *answer,
                         struct attempts *attempts)
{
    const char *reason =
        answer->reason[0] != '\0' ? answer->reason : answer_code_name(answer->code);
    if (!names_leader(answer) && strcmp(reason, attempts->reported) != 0) {
        copy_text(attempts->reported, sizeof(attempts->reported), reason);
        complain("%s: %s (%s); retrying for up to %" PRIu64 " s", cluster->endpoints[asked].address,
                 answer->message, reason, cluster->timeout_ms / 1000);
    }
}

void cluster_set_confirmer(struct cluster *cluster, int (*confirm_login)(struct cluster *cluster))
{
    cluster->confirm_login = confirm_login;
}

bool cluster_confirm_login(struct cluster *cluster, const struct answer *answer)
{
    return strcmp(answer->reason, "LOGIN_NOT_RECENT") == 0 && cluster->confirm_login != NULL &&
           cluster->confirm_login(cluster) == 0;
}

struct cluster_pending {
    struct cluster *cluster;
    struct list link; /* in cluster.pendings, until it is settled */
    bool is_settled;
    const struct cluster_call *call;
    struct bytes request;
    struct crowd crowd;
    struct exchange exchange;
};

size_t cluster_window(const struct cluster *cluster)
{
    return cluster->window;
}

/* As TCP's window, it halves under overload, and grows by one for each window that succeeds. */
static void adapt_window(struct cluster *cluster, const struct answer *answer)
{
    if (answer->code == GRPC_STATUS_RESOURCE_EXHAUSTED ||
        answer->code == GRPC_STATUS_DEADLINE_EXCEEDED) {
        cluster->window = (cluster->window + 1) / 2;
        cluster->window_successes = 0;
    } else if (answer->code == GRPC_STATUS_OK && cluster->window < CLUSTER_PENDING_MAX &&
               ++cluster->window_successes == cluster->window) {
        cluster->window++;
        cluster->window_successes = 0;
    }
}

/* Waits for the first attempt, and keeps its response. */
static void settle(struct cluster_pending *pending)
{
    if (pending->is_settled) {
        return;
    }
    crowd_wait(&pending->crowd, 1);
    crowd_finish(&pending->crowd);
    exchange_release(&pending->exchange);
    list_remove(&pending->link);
    pending->is_settled = true;
    adapt_window(pending->cluster, &pending->exchange.answer);
}

/* A call is repeated alone: the others may be what overloads the node, and a connection is replaced
 * only while it has no calls. */
static void settle_all(struct cluster *cluster)
{
    while (!list_is_empty(&cluster->pendings)) {
        settle(LIST_ENTRY(cluster->pendings.next, struct cluster_pending, link));
    }
}

static int call_until_done(struct cluster *cluster, const struct cluster_call *call,
                           struct bytes request, ProtobufCMessage **out)
{
    struct attempts attempts = {
        .deadline_ns = now_ns() + cluster->timeout_ms * NS_PER_MS,
        .backoff_ms = BACKOFF_MS_MIN,
    };
    struct answer answer;
    struct answer previous = {0};
    /* A call that is sent only once goes to a node that has just answered. With any other node it
     * would be unknown whether the call arrived, and a silent one could use up the time. */
    if (call->kind == CALL_ONCE && !find_node(cluster, &attempts, &answer)) {
        return give_up(cluster, call, &answer, false, false);
    }
    for (;;) {
        uint64_t deadline_ns = attempt_deadline_ns(cluster, call, &attempts);
        *out = attempt(cluster, call, request, deadline_ns, &answer);
        if (*out != NULL || (call->may_be_logged_out && answer_needs_login(&answer)) ||
            (call->may_need_code && strcmp(answer.reason, "SECOND_FACTOR_REQUIRED") == 0) ||
            (call->may_be_forbidden && answer.code == GRPC_STATUS_PERMISSION_DENIED)) {
            return 0;
        }
        settle_all(cluster);
        if (cluster_confirm_login(cluster, &answer)) {
            attempts.deadline_ns = now_ns() + cluster->timeout_ms * NS_PER_MS;
            continue;
        }
        /* A call that was not authenticated has done nothing, so any kind may be repeated. */
        if (cluster_renew_credentials(cluster) && answer.code == GRPC_STATUS_UNAUTHENTICATED &&
            strcmp(answer.reason, "LOGIN_FAILED") != 0 && now_ns() < attempts.deadline_ns) {
            continue;
        }
        cluster->has_connected |= !answer.is_unconnected;
        bool is_unknown = answer_classify(&answer) == ANSWER_UNKNOWN;
        if (is_unknown && call->kind != CALL_READ) {
            attempts.is_unknown = true;
        }
        bool is_refused = is_refusal(&answer, &attempts) ||
                          (call->refusal != NULL && strcmp(answer.reason, "MEMBER_TOO_OLD") == 0);
        bool is_final = is_refused || (is_unknown && call->kind == CALL_ONCE);
        size_t asked = cluster->current;
        if (is_final || !follow(cluster, &answer, &attempts)) {
            cluster->current = answer.is_wrong_port ? cluster->current : asked;
            /* A node takes long to give up on S3, so the deadline usually ends the last attempt. */
            bool is_cut_short =
                answer.code == GRPC_STATUS_DEADLINE_EXCEEDED && is_of_file_store(&previous);
            return give_up(cluster, call, is_cut_short ? &previous : &answer, is_refused,
                           attempts.is_unknown);
        }
        previous = answer;
        if (call->reports_retries) {
            report_retry(cluster, asked, &answer, &attempts);
        }
    }
}

static void give_response(ProtobufCMessage *response, void *out)
{
    if (out == NULL) {
        protobuf_c_message_free_unpacked(response, NULL);
    } else {
        memcpy(out, (const void *)&response, sizeof(void *));
    }
}

int cluster_call(struct cluster *cluster, const struct cluster_call *call, void *out)
{
    SCOPED(buf) request = {};
    if (!pack(call->request, &request)) {
        complain("out of memory for the request");
        return EXIT_REFUSED;
    }
    ProtobufCMessage *response = NULL;
    int code = call_until_done(cluster, call, buf_bytes(&request), &response);
    if (code == 0) {
        give_response(response, out);
    }
    return code;
}

struct cluster_pending *cluster_start(struct cluster *cluster, const struct cluster_call *call,
                                      struct bytes request)
{
    CHECK(call->kind != CALL_ONCE);
    CHECK(call->judge == NULL);
    struct cluster_pending *pending = NEW(struct cluster_pending);
    *pending = (struct cluster_pending){.cluster = cluster,
                                        .call = call,
                                        .request = request,
                                        .exchange.may_forward = cluster->is_forwarding};
    uint64_t deadline_ns =
        attempt_deadline_ns(cluster, call, &(struct attempts){.deadline_ns = UINT64_MAX});
    struct rpc_channel *channel =
        open_channel(cluster, cluster->current, deadline_ns, &pending->exchange.answer);
    crowd_init(&pending->crowd);
    exchange_start(&pending->exchange, &pending->crowd, channel, call, request, deadline_ns);
    list_push_back(&cluster->pendings, &pending->link);
    return pending;
}

/* Frees it, and returns its response; NULL if there is none. */
static ProtobufCMessage *end_pending(struct cluster_pending *pending)
{
    settle(pending);
    ProtobufCMessage *response = pending->exchange.response;
    free(pending);
    return response;
}

int cluster_await(struct cluster *cluster, struct cluster_pending *pending, void *out)
{
    const struct cluster_call *call = pending->call;
    struct bytes request = pending->request;
    ProtobufCMessage *response = end_pending(pending);
    int code = 0;
    if (response == NULL) {
        settle_all(cluster);
        code = call_until_done(cluster, call, request, &response);
    }
    give_response(response, out);
    return code;
}

void cluster_abandon(struct cluster_pending *pending)
{
    if (pending == NULL) {
        return;
    }
    if (!pending->is_settled && pending->exchange.call != NULL) {
        rpc_client_cancel(pending->exchange.call);
    }
    protobuf_c_message_free_unpacked(end_pending(pending), NULL);
}

/* Unlike discover(), it does not prefer the leader, which may be the node that has failed. */
static void turn_to_next_node(struct cluster *cluster)
{
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    drop_connection(&cluster->endpoints[cluster->current]);
    size_t count = ask_all(cluster, DIAGNOSE_MS_MAX, false, answers);
    cluster->current = choose(answers, count, cluster->current + 1);
    cluster_free_answers(answers, count);
}

int cluster_stream(struct cluster *cluster, const struct cluster_stream *stream)
{
    const struct cluster_call call = {
        .what = stream->what, .name = stream->name, .refusal = stream->refusal};
    uint64_t timeout_ns = cluster->timeout_ms * NS_PER_MS;
    struct attempts attempts = {.deadline_ns = now_ns() + timeout_ns, .backoff_ms = BACKOFF_MS_MIN};
    struct answer answer;
    /* This also learns the other members, while the first node still responds. */
    if (!find_node(cluster, &attempts, &answer)) {
        return give_up(cluster, &call, &answer, false, false);
    }
    for (uint64_t furthest = 0;;) {
        struct rpc_channel *channel =
            open_channel(cluster, cluster->current, attempts.deadline_ns, &answer);
        int code = channel == NULL ? 0 : stream->attempt(stream->context, channel, &answer);
        if (code != 0 || answer.code == GRPC_STATUS_OK) {
            return code;
        }
        cluster->has_connected |= !answer.is_unconnected;
        if (*stream->offset > furthest) {
            furthest = *stream->offset;
            attempts.deadline_ns = now_ns() + timeout_ns;
            attempts.backoff_ms = BACKOFF_MS_MIN;
        }
        bool is_renewed =
            cluster_renew_credentials(cluster) && answer.code == GRPC_STATUS_UNAUTHENTICATED;
        bool is_refused = !is_renewed && is_refusal(&answer, &attempts);
        if (is_refused || !back_off(&attempts)) {
            /* Damage that has outlasted the retries is no outage. */
            is_refused |= answer.code == GRPC_STATUS_DATA_LOSS;
            return give_up(cluster, &call, &answer, is_refused, false);
        }
        settle_all(cluster);
        turn_to_next_node(cluster);
    }
}
