/* A server for other nodes: a port of h2/h2.h, its bounds, and the certificates of its callers. */
#include "base/check.h"
#include "base/errors.h"
#include "base/isolation.h"
#include "peer/server_internal.h"

#include <stdlib.h>

#define STREAMS_MAX 32 /* of a connection */
#define MESSAGE_WAIT_MS 10000
/* A connection's certificate is verified again after this time, and after a reload. */
#define PROOF_NS NS_PER_S

/* The luggage of a connection with TLS. */
struct kept_proof {
    struct rpc_proof proof;
    uint64_t generation; /* of tls_node_files */
    uint64_t until_ns;
};

static const struct h2_status busy = {.code = H2_RESOURCE_EXHAUSTED,
                                      .message = "too many calls or bytes at once"};

/* ---- the port's thread ---- */

/* Returns NULL if out of memory. */
static const struct rpc_proof *prove(const struct rpc_server *server, struct h2_call *call)
{
    static const struct rpc_proof plain = {.is_plain = true,
                                           .reason = "expected TLS; came a plain connection"};
    if (!h2_call_is_encrypted(call)) {
        return &plain;
    }
    void **luggage = h2_call_luggage(call);
    if (*luggage == NULL) {
        *luggage = calloc(1, sizeof(struct kept_proof));
    }
    struct kept_proof *kept = *luggage;
    if (kept == NULL) {
        return NULL;
    }
    const struct tls_node_files *files = tls_nodes_acquire(server->tls);
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns >= kept->until_ns || kept->generation != files->generation) {
        kept->until_ns = now_ns + PROOF_NS;
        kept->generation = files->generation;
        kept->proof.is_good = tls_nodes_verify_caller(server->tls, h2_call_tls(call),
                                                      &kept->proof.names, kept->proof.reason);
    }
    tls_nodes_release(files);
    return &kept->proof;
}

static void on_call(void *context, struct h2_call *call)
{
    struct rpc_server *server = context;
    if (isolation_is_on()) {
        /* Even a response could change the caller's view of its cluster. */
        static const struct h2_status isolated = {.code = GRPC_STATUS_UNAVAILABLE,
                                                  .message = "the peer runs with -isolated"};
        h2_call_finish(call, NULL, &isolated);
        return;
    }
    const struct rpc_proof *proof = prove(server, call);
    if (proof == NULL || rpc_call_begin(server, call, proof) != 0) {
        h2_call_finish(call, NULL, &busy);
    }
}

static void on_too_large(void *context, struct h2_call *call, uint64_t size)
{
    static const struct h2_status status = {.code = H2_RESOURCE_EXHAUSTED,
                                            .message = "message is too large"};
    h2_call_finish(call, NULL, &status);
}

static void on_disconnect(void *context, void *luggage)
{
    free(luggage);
}

/* This thread handles what it has read itself if the loop's thread is asleep. */
static void on_round(void *context, bool is_begin)
{
    struct rpc_server *server = context;
    if (is_begin) {
        rpc_loop_begin_visit(server->handover.loop);
    } else {
        rpc_loop_end_visit(server->handover.loop);
    }
}

/* ---- life ---- */

int rpc_server_create(struct rpc_loop *loop, const struct rpc_server_options *options,
                      const struct rpc_server_handler *handler, struct rpc_server **out)
{
    struct rpc_server *server = calloc(1, sizeof(*server));
    if (server == NULL) {
        return ERR_NOMEM;
    }
    server->handler = *handler;
    server->tls = options->tls;
    budget_init(&server->memory, RPC_STRANGERS_BYTES_MAX);
    rpc_handover_init(&server->handover, loop);
    const struct h2_server_options port = {
        .address = options->address,
        .is_for_peers = true,
        .tls = options->tls != NULL ? tls_nodes_server(options->tls) : NULL,
        .receive_bytes_max = options->receive_bytes_max,
        .inflated_bytes_max = RPC_INFLATED_BYTES_MAX,
        .metadata_bytes_max = options->metadata_bytes_max,
        .streams_max = STREAMS_MAX,
        .waiting_max = UINT32_MAX, /* the reserve bounds it; the oldest may be a member's */
        .message_wait_ms = MESSAGE_WAIT_MS,
        .keepalive_ms = options->keepalive_ms,
        .ping_interval_min_ms = options->ping_interval_min_ms,
        .memory = &server->memory,
        .no_memory = &busy,
    };
    const struct h2_server_handler events = {
        .on_call = on_call,
        .on_too_large = on_too_large,
        .on_disconnect = on_disconnect,
        .on_round = on_round,
        .context = server,
    };
    struct listen_fault unasked;
    int rc = h2_server_create(&port, &events, options->fault != NULL ? options->fault : &unasked,
                              &server->h2);
    if (rc != 0) {
        rpc_handover_finish(&server->handover);
        free(server);
        return rc;
    }
    *out = server;
    return 0;
}

int rpc_server_port(const struct rpc_server *server)
{
    return h2_server_port(server->h2);
}

void rpc_server_close(struct rpc_server *server)
{
    h2_server_close(server->h2);
}

void rpc_server_stop(struct rpc_server *server, uint32_t grace_ms)
{
    CHECK(!rpc_loop_is_current(server->handover.loop));
    h2_server_stop(server->h2, grace_ms);
    rpc_handover_wait(&server->handover);
}

void rpc_server_destroy(struct rpc_server *server)
{
    if (server == NULL) {
        return;
    }
    h2_server_destroy(server->h2);
    rpc_handover_finish(&server->handover);
    free(server);
}
