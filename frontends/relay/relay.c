/* The relay's ports, its metrics, its start and its end. */
#include "relay/relay.h"

#include "base/errors.h"
#include "base/log.h"
#include "base/random.h"
#include "relay/relay_internal.h"

#include <stdlib.h>

#define CONNECTION_BYTES 6144 /* a stream with an allocation */
/* A wake-up costs more than relaying a packet, and nobody hears this delay. */
#define POLL_INTERVAL_US 1000
#define ERROR_BYTES_MAX 512

#define ROW(type_, figure, name_, help_)          \
    {.type = METRIC_##type_,                      \
     .offset = RELAY_##figure * sizeof(uint64_t), \
     .name = "raftogram_relay_" name_,            \
     .help = (help_)}

static const struct metric metric_rows[] = {
    ROW(GAUGE, ALLOCATIONS, "allocations", "Allocations of the relay of calls."),
    ROW(COUNTER, PACKETS, "packets_total", "Packets relayed between participants of calls."),
    ROW(COUNTER, BYTES, "bytes_total", "Bytes relayed between participants of calls."),
    ROW(COUNTER, DROPPED_MALFORMED, "dropped_malformed_total", "Malformed packets."),
    ROW(COUNTER, DROPPED_UNAUTHENTICATED, "dropped_unauthenticated_total",
        "Packets without credentials that got no response."),
    ROW(COUNTER, DROPPED_NO_PEER, "dropped_no_peer_total",
        "Packets for an address that is not in the sender's call on this relay."),
    ROW(COUNTER, DROPPED_RATE, "dropped_rate_total", "Packets over a participant's rate limit."),
    ROW(COUNTER, DROPPED_QUEUE, "dropped_queue_total", "Packets that found a full output queue."),
};

static void read_figures(void *context, void *out)
{
    const struct relay *relay = context;
    uint64_t *figures = out;
    for (size_t i = 0; i < RELAY_FIGURES; i++) {
        figures[i] = relay->figures[i];
    }
    if (relay->datagrams != NULL) {
        figures[RELAY_DROPPED_QUEUE] += net_datagrams_dropped(relay->datagrams);
    }
}

/* An address in 240.0.0.0/5, which is reserved and never routed. It is random, so that no other
 * node has it, nor this one after a restart. */
static struct in6_addr make_up_ip(void)
{
    struct in6_addr ip = {.s6_addr = {[10] = 0xff, 0xff}};
    random_bytes(&ip.s6_addr[12], sizeof(struct in_addr));
    ip.s6_addr[12] = 240 + ip.s6_addr[12] % 8;
    return ip;
}

static int create(const struct frontend_options *options, struct relay **out)
{
    struct relay *relay = calloc(1, sizeof(*relay));
    const struct net_port_options port = {
        .name = "relay",
        .loop_count = 1,
        .tls = options->tls,
        .tls_protocol = TLS_HTTP1, /* all of its TLS connections come from that port */
        .policy = &net_policy_for_clients,
        .connections_max = options->max_connections,
        .is_limited_to_half = true,
        .connection_bytes = CONNECTION_BYTES,
        .memory = options->memory,
        .context = relay,
    };
    int rc = relay != NULL ? net_port_create(&port, &relay->port) : ERR_NOMEM;
    if (rc != 0) {
        free(relay);
        return rc;
    }
    relay->dispatch = options->dispatch;
    relay->loop = net_port_loop(relay->port, 0);
    net_datagrams_pace(relay->loop, POLL_INTERVAL_US);
    relay->ip = make_up_ip();
    random_bytes(relay->secret, sizeof(relay->secret));
    relay->metrics = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(relay->figures),
        .read = read_figures,
        .context = relay,
    };
    relay_allocations_init(relay);
    relay_requests_init(relay);
    *out = relay;
    return 0;
}

static void destroy(struct relay *relay)
{
    net_port_destroy(relay->port);
    net_datagrams_close(relay->datagrams);
    relay_drop_waiting(relay, NULL);
    relay_allocations_finish(relay);
    free(relay);
}

/* Calls still work over TCP, so a failure is only reported. */
static void listen_on_udp(struct relay *relay, const char *address, const char *key)
{
    static_assert(NET_DATAGRAM_BYTES_MAX == STUN_PACKET_BYTES_MAX);
    const struct net_datagram_options options = {address, relay_receive_datagram, relay};
    struct listen_fault fault;
    char error[ERROR_BYTES_MAX];
    if (net_datagrams_open(relay->loop, &options, &fault, &relay->datagrams) != 0) {
        listen_explain(&fault, address, "calls over UDP", key, error, sizeof(error));
        log_warn("relay", "calls are relayed only over TCP", LOG_STR("event", "relay_udp_failed"),
                 LOG_STR("error", error));
        calls_report_udp_error(relay->dispatch, error);
    }
}

int frontend_relay_start(const struct frontend_options *options, struct net_port *http,
                         struct relay **out, char *error, size_t error_size)
{
    if (!options->has_relay) {
        return 0;
    }
    const bool has_own_port =
        options->relay_bind_addr != NULL && options->relay_bind_addr[0] != '\0';
    const char *key = has_own_port ? "calls.relay_bind_addr" : "cluster.health_bind_addr";
    const struct net_listener_options listener = {
        .address = has_own_port ? options->relay_bind_addr : options->http_bind_addr,
        .is_plain = true, /* the host behind which it is reached is rarely in the certificate */
        .open = relay_open_stream};
    struct listen_fault fault;
    struct relay *relay;
    int rc = create(options, &relay);
    if (rc != 0) {
        return rc;
    }
    if (!has_own_port) {
        net_port_divert(http, stun_begins_request, relay->port, relay_open_stream);
    } else {
        rc = net_port_listen(relay->port, &listener, &fault, NULL);
    }
    if (rc != 0) {
        listen_explain(&fault, listener.address, "calls", key, error, error_size);
        goto destroy;
    }
    listen_on_udp(relay, listener.address, key);
    rc = net_port_start(relay->port);
    if (rc != 0) {
        goto destroy;
    }
    dispatch_add_metrics(relay->dispatch, &relay->metrics);
    log_info("relay", "relaying calls", LOG_STR("event", "relay_started"),
             LOG_STR("address", listener.address));
    *out = relay;
    return 0;
destroy:
    destroy(relay);
    return rc;
}

void frontend_relay_close(struct relay *relay)
{
    if (relay != NULL) {
        relay->is_closing = true;
        net_port_close(relay->port);
    }
}

void frontend_relay_stop(struct relay *relay)
{
    if (relay != NULL) {
        net_port_stop(relay->port, 0);
        dispatch_remove_metrics(relay->dispatch, &relay->metrics);
        destroy(relay);
    }
}
