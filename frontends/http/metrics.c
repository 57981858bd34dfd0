/* /metrics: the Prometheus text format, version 0.0.4. Counters end in _total, sizes are bytes,
 * times seconds; the exception is raftogram_election_count, whose name is the reference document's.
 * No label holds a channel, a key or a user, so the number of series is fixed by the cluster. */
#include "base/clock.h"
#include "base/latency.h"
#include "base/log.h"
#include "base/version.h"
#include "http_internal.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

static void append_head(struct buf *out, const char *name, const char *type, const char *help)
{
    buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void append_counter(struct buf *out, const char *name, uint64_t value, const char *help)
{
    append_head(out, name, "counter", help);
    buf_printf(out, "%s %" PRIu64 "\n", name, value);
}

static void append_gauge(struct buf *out, const char *name, uint64_t value, const char *help)
{
    append_head(out, name, "gauge", help);
    buf_printf(out, "%s %" PRIu64 "\n", name, value);
}

/* Appends a label. Node ids come from the configuration and may be any text. */
static void append_label(struct buf *out, const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        switch (*at) {
        case '\\':
            buf_append_text(out, "\\\\");
            break;
        case '"':
            buf_append_text(out, "\\\"");
            break;
        case '\n':
            buf_append_text(out, "\\n");
            break;
        default:
            buf_append_byte(out, (uint8_t)*at);
            break;
        }
    }
}

/* Prints a number such as "0.0025", without superfluous digits. */
static void append_seconds(struct buf *out, uint64_t ns)
{
    char text[32];
    int size = snprintf(text, sizeof(text), "%" PRIu64 ".%09" PRIu64, ns / NS_PER_S, ns % NS_PER_S);
    while (text[size - 1] == '0') {
        size--;
    }
    if (text[size - 1] == '.') {
        size--;
    }
    buf_append(out, text, (size_t)size);
}

/* `label`: "" or one label, such as method="Read". */
static void append_durations(struct buf *out, const char *name, const char *label,
                             const struct latency_counts *counts)
{
    const char *comma = label[0] != '\0' ? "," : "";
    char braces[64] = "";
    if (label[0] != '\0') {
        snprintf(braces, sizeof(braces), "{%s}", label);
    }
    uint64_t below = 0;
    for (size_t i = 0; i < LATENCY_BOUNDS; i++) {
        below += counts->buckets[i];
        buf_printf(out, "%s_bucket{%s%sle=\"", name, label, comma);
        append_seconds(out, latency_bounds_ns[i]);
        buf_printf(out, "\"} %" PRIu64 "\n", below);
    }
    buf_printf(out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n%s_sum%s ", name, label, comma,
               counts->count, name, braces);
    append_seconds(out, counts->sum_ns);
    buf_printf(out, "\n%s_count%s %" PRIu64 "\n", name, braces, counts->count);
}

static void append_histogram(struct buf *out, const char *name, const struct latency_counts *counts,
                             const char *help)
{
    append_head(out, name, "histogram", help);
    append_durations(out, name, "", counts);
}

/* ---- tables ---- */

static void append_rows(struct buf *out, const struct metric *rows, size_t count,
                        const void *figures)
{
    for (size_t i = 0; i < count; i++) {
        const struct metric *row = &rows[i];
        switch (row->type) {
        case METRIC_COUNTER:
            append_counter(out, row->name, metric_value(row, figures), row->help);
            break;
        case METRIC_GAUGE:
        case METRIC_FLAG:
            append_gauge(out, row->name, metric_value(row, figures), row->help);
            break;
        case METRIC_OFFSET:
            append_head(out, row->name, "gauge", row->help);
            buf_printf(out, "%s %.3f\n", row->name,
                       (double)(int64_t)metric_value(row, figures) / 1000);
            break;
        case METRIC_HISTOGRAM:
            append_histogram(
                out, row->name,
                (const struct latency_counts *)(const void *)((const char *)figures + row->offset),
                row->help);
            break;
        }
    }
}

static void append_source(void *out, const struct metric_source *source, const void *figures)
{
    append_rows(out, source->rows, source->row_count, figures);
}

/* ---- raft ---- */

static void append_states(struct buf *out, const char *state)
{
    static const char *const states[] = {"FOLLOWER", "CANDIDATE", "LEADER"};
    append_head(out, "raftogram_current_state", "gauge", "1 for the state that the node is in.");
    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
        buf_printf(out, "raftogram_current_state{state=\"%s\"} %d\n", states[i],
                   strcmp(states[i], state) == 0);
    }
}

/* ---- calls ---- */

/* Calls by method and status. OK is always present, so that a rate can be computed from the first
 * call on. */
static void append_calls(struct buf *out, const struct dispatch_metrics *metrics)
{
    append_head(out, "raftogram_calls_total", "counter",
                "Calls answered, of all protocols; for Subscribe the opening.");
    for (size_t method = 0; method < DISPATCH_METHOD_COUNT; method++) {
        for (int code = 0; code < DISPATCH_CODES; code++) {
            if (code == DISPATCH_OK || metrics->calls[method][code] > 0) {
                buf_printf(out, "raftogram_calls_total{method=\"%s\",code=\"%s\"} %" PRIu64 "\n",
                           dispatch_method((enum dispatch_method_id)method)->name,
                           dispatch_code_name(code), metrics->calls[method][code]);
            }
        }
    }
}

/* How long calls took, of the methods that were called. SendMessage is always present, so that the
 * family is never empty. */
static void append_call_durations(struct buf *out, const struct dispatch_metrics *metrics)
{
    static const char name[] = "raftogram_call_duration_seconds";
    append_head(out, name, "histogram",
                "From a unary call's arrival to its answer, of all protocols and statuses.");
    for (size_t method = 0; method < DISPATCH_METHOD_COUNT; method++) {
        if (metrics->durations[method].count > 0 || method == DISPATCH_SEND_MESSAGE) {
            char label[48];
            snprintf(label, sizeof(label), "method=\"%s\"",
                     dispatch_method((enum dispatch_method_id)method)->name);
            append_durations(out, name, label, &metrics->durations[method]);
        }
    }
}

/* Callers that were refused, by the reason of the error. */
static void append_refusals(struct buf *out, const struct dispatch_metrics *metrics)
{
    append_head(out, "raftogram_auth_failures_total", "counter",
                "Credentials and calls that were refused because of who called.");
    for (size_t i = 0; i < DISPATCH_REFUSALS; i++) {
        buf_printf(out, "raftogram_auth_failures_total{reason=\"%s\"} %" PRIu64 "\n",
                   dispatch_refusal_reasons[i], metrics->refusals[i]);
    }
}

/* ---- peers ---- */

enum peer_metric { PEER_CONNECTED, PEER_MATCH_INDEX, PEER_LAG, PEER_LAST_CONTACT };

static void append_peer_value(struct buf *out, const struct dispatch_node_status *node,
                              const struct dispatch_member *member, enum peer_metric metric)
{
    switch (metric) {
    case PEER_CONNECTED:
        buf_printf(out, "%d\n", member->is_connected);
        break;
    case PEER_MATCH_INDEX:
        buf_printf(out, "%" PRIu64 "\n", member->match_index);
        break;
    case PEER_LAG:
        buf_printf(out, "%" PRIu64 "\n",
                   node->last_index > member->match_index ? node->last_index - member->match_index
                                                          : 0);
        break;
    case PEER_LAST_CONTACT:
        if (member->last_contact_ms == UINT64_MAX) {
            buf_append_text(out, "+Inf\n");
        } else {
            buf_printf(out, "%" PRIu64 ".%03" PRIu64 "\n", member->last_contact_ms / 1000,
                       member->last_contact_ms % 1000);
        }
        break;
    }
}

static void append_peer_metric(struct buf *out, const struct dispatch_node_status *node,
                               enum peer_metric metric, const char *name, const char *help)
{
    append_head(out, name, "gauge", help);
    for (size_t i = 0; i < node->member_count; i++) {
        if (!node->members[i].is_self) {
            buf_printf(out, "%s{peer=\"", name);
            append_label(out, node->members[i].node_id);
            buf_append_text(out, "\"} ");
            append_peer_value(out, node, &node->members[i], metric);
        }
    }
}

static void append_peers(struct buf *out, const struct dispatch_node_status *node)
{
    if (node->member_count < 2) {
        return;
    }
    append_peer_metric(out, node, PEER_CONNECTED, "raftogram_peer_connected",
                       "1 while the connection to the peer is established.");
    if (node->is_leader) {
        append_peer_metric(out, node, PEER_MATCH_INDEX, "raftogram_peer_match_index",
                           "Highest log index known to be on the peer.");
        append_peer_metric(out, node, PEER_LAG, "raftogram_peer_lag_entries",
                           "Entries of the log that the peer is not known to have.");
        append_peer_metric(out, node, PEER_LAST_CONTACT, "raftogram_peer_last_contact_seconds",
                           "Time since the peer was heard.");
    }
}

/* ---- jobs ---- */

/* The label is not `job`, which Prometheus sets for the scrape target. */
static void append_jobs(struct buf *out, struct dispatch *dispatch)
{
    struct dispatch_job_metrics jobs[DISPATCH_JOBS_MAX];
    size_t count = dispatch_get_job_metrics(dispatch, jobs);
    append_head(out, "raftogram_job_failures_total", "counter",
                "Failed steps of a background job of the leader.");
    for (size_t i = 0; i < count; i++) {
        buf_printf(out, "raftogram_job_failures_total{name=\"%s\"} %" PRIu64 "\n", jobs[i].name,
                   jobs[i].failures);
    }
    append_head(out, "raftogram_job_last_success_timestamp_seconds", "gauge",
                "When the job last finished its work on this node; 0: not since the start.");
    for (size_t i = 0; i < count; i++) {
        buf_printf(out, "raftogram_job_last_success_timestamp_seconds{name=\"%s\"} %" PRIu64 "\n",
                   jobs[i].name, jobs[i].success_s);
    }
}

/* ---- this frontend ---- */

struct http_stats {
    uint64_t requests_total;
    uint64_t session_count;
    uint64_t socket_count;
    uint64_t sockets_total;
    uint64_t closed_for_fault_total;
    uint64_t calls;
    uint64_t frames_received_total;
    uint64_t frames_sent_total;
    uint64_t messages_sent_total;
    uint64_t stream_count;
    uint64_t streamed_messages_total;
    uint64_t hook_bodies_parsed_total;
    uint64_t mcp_calls_total;
    uint64_t mcp_errors_total;
    uint64_t mcp_waiting_count;
    uint64_t slack_calls_total;
    uint64_t slack_errors_total;
    uint64_t slack_rate_limited_total;
    uint64_t slack_unknown_methods_total;
};

#define ROW(type, field, name, status_name, help) \
    METRIC_ROW_AS(METRIC_##type, http_stats, field, name, status_name, help)

static const struct metric http_metric_rows[] = {
    ROW(COUNTER, requests_total, "http_requests_total", "http_requests_total",
        "HTTP requests answered."),
    ROW(GAUGE, session_count, "http_connections", "http_connections",
        "Connections to the HTTP port, WebSockets among them."),
    ROW(GAUGE, socket_count, "websocket_connections", "websocket_connections",
        "WebSocket connections."),
    ROW(COUNTER, sockets_total, "websocket_connections_opened_total",
        "websocket_connections_opened_total", "WebSocket connections ever opened."),
    ROW(COUNTER, closed_for_fault_total, "websocket_closed_for_fault_total",
        "websocket_closed_for_fault_total",
        "WebSocket connections closed by this node for a fault of the client's, or for its own "
        "overload."),
    ROW(GAUGE, calls, "websocket_calls", "websocket_calls",
        "Calls by WebSocket or HTTP that wait for their answer."),
    ROW(COUNTER, frames_received_total, "websocket_frames_received_total",
        "websocket_frames_received_total", "WebSocket messages received."),
    ROW(COUNTER, frames_sent_total, "websocket_frames_sent_total", "websocket_frames_sent_total",
        "WebSocket messages sent."),
    ROW(COUNTER, messages_sent_total, "websocket_messages_sent_total",
        "websocket_messages_sent_total", "Chat messages delivered to WebSocket subscriptions."),
    ROW(GAUGE, stream_count, "http_streams", "http_streams",
        "Open streams of messages over HTTP: /v1/events and Connect."),
    ROW(COUNTER, streamed_messages_total, "http_streamed_messages_total",
        "http_streamed_messages_total", "Chat messages sent in such streams."),
    ROW(COUNTER, hook_bodies_parsed_total, "http_hook_bodies_parsed_total",
        "http_hook_bodies_parsed_total", "Posts to incoming hooks whose bodies were parsed."),
    ROW(COUNTER, mcp_calls_total, "mcp_tool_calls_total", "mcp_tool_calls_total",
        "Calls of MCP tools."),
    ROW(COUNTER, mcp_errors_total, "mcp_tool_errors_total", "mcp_tool_errors_total",
        "Calls of MCP tools that ended with a tool error."),
    ROW(GAUGE, mcp_waiting_count, "mcp_waiting_calls", "mcp_waiting_calls",
        "Calls of wait_for_messages that are waiting."),
    ROW(COUNTER, slack_calls_total, "slack_calls_total", "slack_calls_total",
        "Calls of Slack's API."),
    ROW(COUNTER, slack_errors_total, "slack_errors_total", "slack_errors_total",
        "Calls of Slack's API that ended with an error."),
    ROW(COUNTER, slack_rate_limited_total, "slack_rate_limited_total", "slack_rate_limited_total",
        "Calls of Slack's API that got status 429."),
    ROW(COUNTER, slack_unknown_methods_total, "slack_unknown_methods_total",
        "slack_unknown_methods_total", "Calls of methods of Slack's API that are not served."),
};

static void get_stats(void *context, void *figures)
{
    const struct http_frontend *frontend = context;
    *(struct http_stats *)figures = (struct http_stats){
        .requests_total = frontend->requests_total,
        .session_count = net_port_connections(frontend->port),
        .socket_count = frontend->ws.socket_count,
        .sockets_total = frontend->ws.sockets_total,
        .closed_for_fault_total = frontend->ws.closed_for_fault_total,
        .calls = frontend->host.calls,
        .frames_received_total = frontend->ws.frames_received_total,
        .frames_sent_total = frontend->ws.frames_sent_total,
        .messages_sent_total = frontend->ws.messages_sent_total,
        .stream_count = frontend->stream_count,
        .streamed_messages_total = frontend->streamed_messages_total,
        .hook_bodies_parsed_total = frontend->hook_bodies_parsed_total,
        .mcp_calls_total = frontend->mcp.calls_total,
        .mcp_errors_total = frontend->mcp.errors_total,
        .mcp_waiting_count = frontend->mcp.waiting_count,
        .slack_calls_total = frontend->slack.calls_total,
        .slack_errors_total = frontend->slack.errors_total,
        .slack_rate_limited_total = frontend->slack.rate_limited_total,
        .slack_unknown_methods_total = frontend->slack.unknown_methods_total,
    };
}

void http_metrics_init(struct http_frontend *frontend)
{
    frontend->metrics = (struct metric_source){
        .rows = http_metric_rows,
        .row_count = sizeof(http_metric_rows) / sizeof(http_metric_rows[0]),
        .size = sizeof(struct http_stats),
        .read = get_stats,
        .context = frontend,
    };
}

/* ---- the process ---- */

static size_t count_fds(void)
{
    size_t count = 0;
    DIR *folder = opendir("/proc/self/fd");
    if (folder == NULL) {
        return 0;
    }
    while (readdir(folder) != NULL) {
        count++;
    }
    closedir(folder);
    return count > 3 ? count - 3 : 0; /* ., .. and the folder itself */
}

/* Pages of memory, virtual and resident. */
static bool read_memory(unsigned long *virtual_pages, unsigned long *resident_pages)
{
    FILE *file = fopen("/proc/self/statm", "re");
    if (file == NULL) {
        return false;
    }
    int count = fscanf(file, "%lu %lu", virtual_pages, resident_pages);
    fclose(file);
    return count == 2;
}

static void append_process(struct buf *out, struct http_frontend *frontend, uint64_t uptime_seconds)
{
    struct rusage usage;
    struct rlimit limit;
    unsigned long virtual_pages;
    unsigned long resident_pages;
    uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
    if (getrusage(RUSAGE_SELF, &usage) == 0) {
        append_head(out, "process_cpu_seconds_total", "counter", "CPU time, user and system.");
        uint64_t us = (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
                      (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
        buf_printf(out, "process_cpu_seconds_total %" PRIu64 ".%06" PRIu64 "\n", us / 1000000,
                   us % 1000000);
    }
    if (read_memory(&virtual_pages, &resident_pages)) {
        append_gauge(out, "process_resident_memory_bytes", resident_pages * page_bytes,
                     "Resident memory.");
        append_gauge(out, "process_virtual_memory_bytes", virtual_pages * page_bytes,
                     "Virtual memory.");
    }
    append_gauge(out, "process_open_fds", count_fds(), "Open file descriptors.");
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        append_gauge(out, "process_max_fds", limit.rlim_cur, "Limit of open file descriptors.");
    }
    if (frontend->process_start_s == 0) {
        frontend->process_start_s = (uint64_t)time(NULL) - uptime_seconds;
    }
    append_counter(out, "raftogram_log_lines_dropped_total", log_dropped_total(),
                   "Log lines that were dropped, since nobody read them in time.");
    append_gauge(out, "process_start_time_seconds", frontend->process_start_s,
                 "Start of the process, in seconds since 1970.");
}

void serve_metrics(struct http_frontend *frontend, const struct request *request,
                   struct answer *answer)
{
    struct dispatch_metrics metrics;
    dispatch_get_metrics(frontend->dispatch, &metrics);
    struct buf *out = &answer->body;
    answer->content_type = "text/plain; version=0.0.4; charset=utf-8";
    answer->is_urgent = true; /* they are needed most when memory is short */
    append_head(out, "raftogram_build_info", "gauge", "1, with the version as a label.");
    buf_append_text(out, "raftogram_build_info{version=\"" RAFTOGRAM_VERSION "\"} 1\n");
    /* A released metric keeps its set of labels. */
    append_head(out, "raftogram_commit_info", "gauge", "1, with the commit as a label.");
    buf_printf(out, "raftogram_commit_info{commit=\"%s\"} 1\n", version_commit);
    append_states(out, metrics.node.state);
    append_rows(out, dispatch_metric_rows, dispatch_metric_row_count, &metrics);
    append_calls(out, &metrics);
    append_call_durations(out, &metrics);
    append_refusals(out, &metrics);
    append_peers(out, &metrics.node);
    append_jobs(out, frontend->dispatch);
    dispatch_walk_metrics(frontend->dispatch, append_source, out);
    append_process(out, frontend, metrics.node.uptime_seconds);
}
