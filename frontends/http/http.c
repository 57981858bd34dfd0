/* The HTTP frontend: its start and its end. */
#include "base/errors.h"
#include "base/log.h"
#include "http_internal.h"
#include "relay/relay.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

#define CONNECTION_BYTES 4096 /* an idle WebSocket with one subscription */
#define CHOSEN_LOOPS_MAX 4

/* Half of the processors: the node's own threads and the readers need the others. */
static size_t count_loops(const struct frontend_options *options)
{
    cpu_set_t processors;
    if (options->http_threads > 0) {
        return options->http_threads;
    }
    int half = sched_getaffinity(0, sizeof(processors), &processors) == 0
                   ? CPU_COUNT(&processors) / 2
                   : CHOSEN_LOOPS_MAX; /* there are more than the set holds */
    return half < 1 ? 1 : half < CHOSEN_LOOPS_MAX ? (size_t)half : CHOSEN_LOOPS_MAX;
}

static void on_round(void *context, bool is_begin)
{
    client_host_round(&((struct http_frontend *)context)->host, is_begin);
}

static void open_client(void *context, struct net_connection *net)
{
    session_create(context, net, HTTP_PORT_CLIENTS);
}

static void open_probe(void *context, struct net_connection *net)
{
    session_create(context, net, HTTP_PORT_PROBES);
}

static void open_redirect(void *context, struct net_connection *net)
{
    redirect_open(&((struct http_frontend *)context)->redirects, net);
}

static int create_port(struct http_frontend *frontend)
{
    const struct frontend_options *options = &frontend->options;
    const struct net_port_options port = {
        .name = "http",
        .loop_count = count_loops(options),
        .tls = options->tls,
        .tls_protocol = TLS_HTTP1,
        .policy = &net_policy_for_clients,
        .connections_max = options->max_connections,
        .connection_bytes = CONNECTION_BYTES,
        .memory = options->memory,
        .on_round = on_round,
        .context = frontend,
    };
    int rc = net_port_create(&port, &frontend->port);
    if (rc != 0) {
        return rc;
    }
    client_host_init(&frontend->host, options, frontend->port);
    frontend->server = (struct http1_server){.handler = &requests_handler,
                                             .port = frontend->port,
                                             .head_bytes_max = options->max_header_bytes,
                                             .idle_ms = options->idle_timeout_ms};
    redirect_server_init(&frontend->redirects, &frontend->server, options->public_url,
                         options->acme_thumbprint);
    return ws_service_init(&frontend->ws, &frontend->host, port.loop_count);
}

static int listen_at(struct http_frontend *frontend, const struct net_listener_options *listener,
                     const char *key, char *error, size_t error_size)
{
    struct listen_fault fault;
    int rc = net_port_listen(frontend->port, listener, &fault, NULL);
    if (rc != 0) {
        listen_explain(&fault, listener->address, "HTTP", key, error, error_size);
    }
    return rc;
}

static void free_frontend(struct http_frontend *frontend)
{
    net_port_destroy(frontend->port);
    frontend_relay_stop(frontend->relay);
    ws_service_finish(&frontend->ws);
    free(frontend);
}

static int start(const struct frontend_options *options, void **out, char *error, size_t error_size)
{
    const struct net_listener_options clients = {.address = options->http_bind_addr,
                                                 .open = open_client};
    const struct net_listener_options probes = {
        .address = options->probe_bind_addr, .is_plain = true, .open = open_probe};
    const struct net_listener_options redirects = {
        .address = options->redirect_bind_addr, .is_plain = true, .open = open_redirect};
    struct http_frontend *frontend = calloc(1, sizeof(*frontend));
    snprintf(
        error, error_size,
        "%s: cannot serve HTTP: out of memory or descriptors; free some, or lower http.threads",
        options->http_bind_addr);
    if (frontend == NULL) {
        return ERR_NOMEM;
    }
    frontend->options = *options;
    frontend->dispatch = options->dispatch;
    frontend->tls = options->tls;
    int rc = create_port(frontend);
    if (rc == 0) {
        rc = listen_at(frontend, &clients, "cluster.health_bind_addr", error, error_size);
    }
    if (rc == 0 && probes.address[0] != '\0') {
        rc = listen_at(frontend, &probes, "http.probe_bind_addr", error, error_size);
    }
    if (rc == 0 && redirects.address != NULL && redirects.address[0] != '\0') {
        rc = listen_at(frontend, &redirects, "http.redirect_bind_addr", error, error_size);
    }
    if (rc == 0) {
        rc = frontend_relay_start(&frontend->options, frontend->port, &frontend->relay, error,
                                  error_size);
    }
    if (rc == 0) {
        rc = net_port_start(frontend->port);
    }
    if (rc != 0) {
        free_frontend(frontend);
        return rc;
    }
    ws_service_watch(&frontend->ws);
    http_metrics_init(frontend);
    dispatch_add_metrics(frontend->dispatch, &frontend->metrics);
    log_info("http", "listening", LOG_STR("event", "listening"),
             LOG_STR("address", options->http_bind_addr),
             LOG_STR("tls", options->tls != NULL ? "on" : "off"));
    *out = frontend;
    return 0;
}

static void set_allowed(void *instance, const struct frontend_allowed *allowed)
{
    struct http_frontend *frontend = instance;
    net_port_pause(frontend->port);
    frontend->options.allowed = *allowed;
    net_port_continue(frontend->port);
}

static void close_frontend(void *instance)
{
    struct http_frontend *frontend = instance;
    if (frontend->phase == HTTP_SERVING) {
        frontend->phase = HTTP_CLOSING;
    }
    net_port_close(frontend->port);
    frontend_relay_close(frontend->relay);
}

static void stop(void *instance, uint32_t grace_ms)
{
    struct http_frontend *frontend = instance;
    frontend->phase = HTTP_STOPPING;
    frontend_relay_close(frontend->relay);
    net_port_stop(frontend->port, grace_ms);
    ws_service_unwatch(&frontend->ws);
    dispatch_remove_metrics(frontend->dispatch, &frontend->metrics);
    free_frontend(frontend);
}

const struct frontend frontend_http = {
    .start = start,
    .set_allowed = set_allowed,
    .close = close_frontend,
    .stop = stop,
};
