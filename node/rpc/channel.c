/* A channel: gRPC's connection to one address, and how it dials again. */
#include "base/check.h"
#include "base/errors.h"
#include "base/isolation.h"
#include "base/memory.h"
#include "base/unconst.h"
#include "rpc/rpc_internal.h"

#include <arpa/inet.h>
#include <grpc/grpc_security.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BACKOFF_MIN_MS_DEFAULT 50
#define BACKOFF_MAX_MS_DEFAULT 1000
/* Time limit of one dial. gRPC derives it from MIN_RECONNECT_BACKOFF_MS, which does not delay the
 * next dial after a refused one. */
#define DIAL_MS_MIN 1000
/* Time after a ping without an answer until the peer is considered gone. */
#define KEEPALIVE_TIMEOUT_MS_MIN 500
#define RPC_ARGS_MAX 20

struct rpc_args {
    grpc_arg list[RPC_ARGS_MAX];
    size_t count;
};

struct rpc_channel {
    struct rpc_loop *loop;
    grpc_channel *grpc;
    uint32_t receive_bytes_max;
    char *authorization; /* NULL: none */
    atomic_size_t calls;
};

/* Names an IPv4 address as such, since gRPC throttles repeated look-ups. Other addresses go to
 * DNS. */
static const char *target_scheme(const char *address)
{
    const char *colon = strrchr(address, ':');
    char host[INET_ADDRSTRLEN];
    if (colon == NULL || (size_t)(colon - address) >= sizeof(host)) {
        return "";
    }
    memcpy(host, address, (size_t)(colon - address));
    host[colon - address] = '\0';
    struct in_addr parsed;
    return inet_pton(AF_INET, host, &parsed) == 1 ? "ipv4:" : "";
}

/* Keys and texts must outlive `args`. */
static void rpc_args_add(struct rpc_args *args, const char *key, uint32_t value)
{
    CHECK(args->count < RPC_ARGS_MAX);
    grpc_arg *arg = &args->list[args->count++];
    arg->type = GRPC_ARG_INTEGER;
    arg->key = unconst(key); /* gRPC only reads it */
    arg->value.integer = value > INT32_MAX ? INT32_MAX : (int)value;
}

static void rpc_args_add_text(struct rpc_args *args, const char *key, const char *value)
{
    CHECK(args->count < RPC_ARGS_MAX);
    grpc_arg *arg = &args->list[args->count++];
    arg->type = GRPC_ARG_STRING;
    arg->key = unconst(key); /* gRPC only reads them */
    arg->value.string = unconst(value);
}

static void rpc_args_add_keepalive(struct rpc_args *args, uint32_t keepalive_ms)
{
    rpc_args_add(args, GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
    if (keepalive_ms == 0) {
        return;
    }
    rpc_args_add(args, GRPC_ARG_KEEPALIVE_TIME_MS, keepalive_ms);
    rpc_args_add(args, GRPC_ARG_KEEPALIVE_TIMEOUT_MS,
                 keepalive_ms < KEEPALIVE_TIMEOUT_MS_MIN ? KEEPALIVE_TIMEOUT_MS_MIN : keepalive_ms);
    rpc_args_add(args, GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
}

static void add_args(struct rpc_args *args, const struct rpc_channel_options *options)
{
    uint32_t backoff_min_ms =
        options->backoff_min_ms > 0 ? options->backoff_min_ms : BACKOFF_MIN_MS_DEFAULT;
    uint32_t backoff_max_ms =
        options->backoff_max_ms > 0 ? options->backoff_max_ms : BACKOFF_MAX_MS_DEFAULT;
    rpc_args_add(args, GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    rpc_args_add(args, GRPC_ARG_ENABLE_RETRIES, 0);
    rpc_args_add(args, GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    rpc_args_add(args, GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
    rpc_args_add(args, GRPC_ARG_ENABLE_CHANNELZ, 0);
    rpc_args_add(args, GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, options->receive_bytes_max);
    /* rpc_message_init() decompresses, within bounds. */
    rpc_args_add(args, GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
    rpc_args_add(args, GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, backoff_min_ms);
    rpc_args_add(args, GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, backoff_max_ms);
    rpc_args_add(args, GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
                 backoff_max_ms > DIAL_MS_MIN ? backoff_max_ms : DIAL_MS_MIN);
    rpc_args_add(args, GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, backoff_max_ms);
    rpc_args_add_keepalive(args, options->keepalive_ms);
}

static grpc_channel_credentials *create_credentials(const struct rpc_channel_options *options)
{
    const struct rpc_client_tls *tls = options->tls;
    if (options->nodes != NULL) {
        return rpc_node_credentials(options->nodes, options->node_name);
    }
    if (tls == NULL) {
        return grpc_insecure_credentials_create();
    }
    grpc_ssl_pem_key_cert_pair pair = {.private_key = tls->key, .cert_chain = tls->cert};
    return grpc_ssl_credentials_create_ex(tls->ca, tls->cert != NULL ? &pair : NULL, NULL, NULL);
}

int rpc_channel_create(struct rpc_loop *loop, const struct rpc_channel_options *options,
                       struct rpc_channel **out)
{
    if (isolation_is_on()) {
        return ERR_ACCESS;
    }
    SCOPED(buf) target = {};
    struct rpc_args args = {.count = 0};
    add_args(&args, options);
    if (options->target != NULL) {
        rpc_args_add_text(&args, GRPC_ARG_DEFAULT_AUTHORITY, options->address);
        buf_append_text(&target, options->target);
    } else {
        buf_printf(&target, "%s%s", target_scheme(options->address), options->address);
    }
    const char *target_text = buf_text(&target);
    char *authorization = options->authorization != NULL ? strdup(options->authorization) : NULL;
    const bool has_memory =
        !buf_failed(&target) && (authorization != NULL || options->authorization == NULL);
    grpc_channel_credentials *credentials = has_memory ? create_credentials(options) : NULL;
    if (credentials == NULL) {
        free(authorization);
        return ERR_NOMEM;
    }
    const grpc_channel_args grpc_args = {args.count, args.list};
    struct rpc_channel *channel = NEW(struct rpc_channel);
    channel->loop = loop;
    channel->receive_bytes_max = options->receive_bytes_max;
    channel->authorization = authorization;
    atomic_init(&channel->calls, 0);
    channel->grpc = grpc_channel_create(target_text, credentials, &grpc_args);
    grpc_channel_credentials_release(credentials);
    *out = channel;
    return 0;
}

void rpc_channel_destroy(struct rpc_channel *channel)
{
    if (channel == NULL) {
        return;
    }
    CHECK(atomic_load(&channel->calls) == 0);
    grpc_channel_destroy(channel->grpc);
    free(channel->authorization);
    free(channel);
}

bool rpc_channel_is_idle(const struct rpc_channel *channel)
{
    return atomic_load(&channel->calls) == 0;
}

void rpc_channel_reset_backoff(struct rpc_channel *channel)
{
    grpc_channel_reset_connect_backoff(channel->grpc);
}

struct rpc_loop *rpc_channel_loop(const struct rpc_channel *channel)
{
    return channel->loop;
}

uint32_t rpc_channel_receive_bytes_max(const struct rpc_channel *channel)
{
    return channel->receive_bytes_max;
}

const char *rpc_channel_authorization(const struct rpc_channel *channel)
{
    return channel->authorization;
}

grpc_call *rpc_channel_call_begin(struct rpc_channel *channel, const char *path,
                                  uint64_t deadline_ns)
{
    grpc_slice method = grpc_slice_from_copied_string(path);
    grpc_call *call = grpc_channel_create_call(channel->grpc, NULL, GRPC_PROPAGATE_DEFAULTS,
                                               rpc_loop_queue(channel->loop), method, NULL,
                                               rpc_timespec(deadline_ns), NULL);
    grpc_slice_unref(method);
    atomic_fetch_add(&channel->calls, 1);
    return call;
}

void rpc_channel_call_over(struct rpc_channel *channel)
{
    size_t before = atomic_fetch_sub(&channel->calls, 1);
    CHECK(before > 0);
}
