/* The IRC frontend: its port and its metrics. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/log.h"
#include "client.h"
#include "common/port.h"
#include "common/web_url.h"

#include <stdio.h>
#include <stdlib.h>

#define CONNECTION_BYTES 4096 /* an idle client in one channel */

struct irc_stats {
    uint64_t irc_connections;
    uint64_t irc_connections_opened_total;
    uint64_t irc_lines_received_total;
    uint64_t irc_messages_sent_total;
};

#define ROW(type, field, help) METRIC_ROW(METRIC_##type, irc_stats, field, #field, help)

static const struct metric metric_rows[] = {
    ROW(GAUGE, irc_connections, "Connections to the IRC port."),
    ROW(COUNTER, irc_connections_opened_total, "IRC connections ever opened."),
    ROW(COUNTER, irc_lines_received_total, "Lines received from IRC clients."),
    ROW(COUNTER, irc_messages_sent_total, "Chat messages delivered to IRC clients."),
};

static void read_stats(void *context, void *figures)
{
    const struct irc_service *service = context;
    *(struct irc_stats *)figures = (struct irc_stats){
        .irc_connections = net_port_connections(service->host.port),
        .irc_connections_opened_total = service->connections_total,
        .irc_lines_received_total = service->lines_total,
        .irc_messages_sent_total = service->messages_total,
    };
}

static int start(const struct frontend_options *options, void **out, char *error, size_t error_size)
{
    if (options->irc_bind_addr[0] == '\0') {
        *out = NULL;
        return 0;
    }
    snprintf(error, error_size, "%s: cannot serve IRC: out of memory or descriptors; free some",
             options->irc_bind_addr);
    struct irc_service *service = calloc(1, sizeof(*service));
    if (service == NULL) {
        return ERR_NOMEM;
    }
    service->options = *options;
    service->name = options->irc_network_name;
    service->started_ms = cluster_time_ms();
    client_append_web_url(options, &service->web_url);
    const struct client_port port = {
        .name = "irc",
        .title = "IRC",
        .key = "irc.bind_addr",
        .tls_protocol = TLS_IRC,
        .connection_bytes = CONNECTION_BYTES,
        .listener = {.address = options->irc_bind_addr, .open = irc_client_open},
    };
    int rc = client_port_open(&service->host, &service->options, &port, error, error_size);
    if (rc != 0) {
        buf_finish(&service->web_url);
        free(service);
        return rc;
    }
    service->metrics = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(struct irc_stats),
        .read = read_stats,
        .context = service,
    };
    dispatch_add_metrics(options->dispatch, &service->metrics);
    log_info("irc", "listening", LOG_STR("event", "listening"),
             LOG_STR("address", options->irc_bind_addr),
             LOG_STR("tls", options->tls != NULL ? "on" : "off"));
    *out = service;
    return 0;
}

static void close_frontend(void *instance)
{
    net_port_close(((struct irc_service *)instance)->host.port);
}

static void stop(void *instance, uint32_t grace_ms)
{
    struct irc_service *service = instance;
    net_port_stop(service->host.port, grace_ms);
    dispatch_remove_metrics(service->host.dispatch, &service->metrics);
    net_port_destroy(service->host.port);
    buf_finish(&service->web_url);
    free(service);
}

const struct frontend frontend_irc = {.start = start, .close = close_frontend, .stop = stop};
