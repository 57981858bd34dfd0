/* The server: a port of node/net with one loop, and the time limits of its calls. */
#include "h2/h2_internal.h"

#include "base/clock.h"
#include "base/errors.h"

#include <stdlib.h>

/* Most open calls at which another thread may do the server's work while its thread sleeps. */
#define LONELY_CALLS_MAX 4
/* Least time between checks of deadlines. */
#define TIMED_STEP_NS (20 * NS_PER_MS)
#define CONNECTION_BYTES (32u << 10) /* mostly nghttp2's */

struct net_port *h2_server_net(const struct h2_server *server)
{
    return server->net;
}

void h2_server_post(struct h2_server *server, struct net_task *post)
{
    net_post(server->loop, post);
}

void h2_server_run(struct h2_server *server, struct net_task *post)
{
    if (atomic_load(&server->call_count) > LONELY_CALLS_MAX) {
        net_post(server->loop, post);
    } else {
        net_run(server->loop, post);
    }
}

/* ---- time ---- */

static void end_waiting(struct h2_server *server, uint64_t now_ns)
{
    uint64_t wait_ns = server->options.message_wait_ms * NS_PER_MS;
    while (!list_is_empty(&server->waiting)) {
        struct h2_call *call = LIST_ENTRY(server->waiting.next, struct h2_call, waiting_link);
        if (now_ns < call->begin_ns + wait_ns) {
            h2_check_at(server, call->begin_ns + wait_ns);
            return;
        }
        if (call->extra_waits < call->events.extra_waits) {
            call->extra_waits++;
            call->begin_ns = now_ns;
            list_remove(&call->waiting_link);
            list_push_back(&server->waiting, &call->waiting_link);
            continue;
        }
        h2_call_end(call, H2_DEADLINE_EXCEEDED, "the request's message did not come in time");
        h2_call_stop_waiting(call);
    }
}

static void end_lingering(struct h2_server *server, uint64_t now_ns)
{
    while (!list_is_empty(&server->lingering)) {
        struct h2_call *call = LIST_ENTRY(server->lingering.next, struct h2_call, linger_link);
        if (now_ns < call->linger_ns + LINGER_NS && !atomic_load(&server->is_closing)) {
            h2_check_at(server, call->linger_ns + LINGER_NS);
            return;
        }
        h2_call_reset(call);
    }
}

static void end_timed(struct h2_server *server, uint64_t now_ns)
{
    uint64_t next_ns = NET_NEVER;
    struct list *link = server->timed.next;
    while (link != &server->timed) {
        struct h2_call *call = LIST_ENTRY(link, struct h2_call, timed_link);
        link = link->next;
        if (call->deadline_ns <= now_ns) {
            list_remove(&call->timed_link);
            h2_call_end(call, H2_DEADLINE_EXCEEDED, "the call's deadline has passed");
        } else if (call->deadline_ns < next_ns) {
            next_ns = call->deadline_ns;
        }
    }
    h2_check_at(server, next_ns < now_ns + TIMED_STEP_NS ? now_ns + TIMED_STEP_NS : next_ns);
}

static void on_timer(struct net_timer *timer)
{
    struct h2_server *server = CONTAINER_OF(timer, struct h2_server, timer);
    uint64_t now_ns = net_now_ns(server->loop);
    end_waiting(server, now_ns);
    end_lingering(server, now_ns);
    end_timed(server, now_ns);
}

static void on_round(void *context, bool is_begin)
{
    struct h2_server *server = context;
    server->inflated_bytes = 0;
    if (server->handler.on_round != NULL) {
        server->handler.on_round(server->handler.context, is_begin);
    }
}

/* ---- life ---- */

int h2_server_create(const struct h2_server_options *options,
                     const struct h2_server_handler *handler, struct listen_fault *fault,
                     struct h2_server **out)
{
    struct h2_server *server = calloc(1, sizeof(*server));
    *fault = (struct listen_fault){.number = 0};
    if (server == NULL) {
        return ERR_NOMEM;
    }
    server->options = *options;
    server->handler = *handler;
    list_init(&server->connections);
    list_init(&server->waiting);
    list_init(&server->timed);
    list_init(&server->lingering);
    bool is_for_peers = options->is_for_peers;
    const struct net_port_options port = {
        .name = is_for_peers ? "peers" : "grpc",
        .loop_count = 1,
        .tls = options->tls,
        .tls_protocol = is_for_peers ? TLS_NODES : TLS_HTTP2,
        .policy = is_for_peers ? &net_policy_for_peers : &net_policy_for_clients,
        .connections_max = options->connections_max,
        .is_limited_to_half = true, /* its clients multiplex; browsers need more */
        .connection_bytes = CONNECTION_BYTES,
        .memory = options->memory,
        .on_round = on_round,
        .context = server,
    };
    const struct net_listener_options listener = {.address = options->address,
                                                  .open = h2_connection_open};
    int rc = net_port_create(&port, &server->net);
    if (rc == 0) {
        server->loop = net_port_loop(server->net, 0);
        server->options.memory = net_memory(server->net);
        net_timer_init(&server->timer, server->loop, on_timer);
        rc = net_port_listen(server->net, &listener, fault, &server->port);
    }
    if (rc == 0) {
        *out = server; /* before the first call, since the handler may use it */
        rc = net_port_start(server->net);
    }
    if (rc != 0) {
        h2_server_destroy(server);
    }
    return rc;
}

int h2_server_port(const struct h2_server *server)
{
    return server->port;
}

void h2_server_close(struct h2_server *server)
{
    atomic_store(&server->is_closing, true);
    net_port_close(server->net);
}

void h2_server_hang_up(struct h2_server *server)
{
    net_port_hang_up(server->net);
}

void h2_server_stop(struct h2_server *server, uint32_t grace_ms)
{
    h2_server_close(server);
    net_port_stop(server->net, grace_ms);
}

void h2_server_destroy(struct h2_server *server)
{
    if (server != NULL) {
        net_port_destroy(server->net);
        h2_blocks_finish(&server->blocks);
        free(server);
    }
}
