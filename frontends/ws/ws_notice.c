/* Notifications that a client does not ask for: hello, leader, heartbeat. */
#include "base/cluster_time.h"
#include "base/version.h"
#include "ws_internal.h"
#include "json/json.h"

#include <string.h>

static void append_member(struct buf *out, const char *name, const char *text)
{
    buf_printf(out, "\"%s\":", name);
    json_append_string(out, bytes_of_text(text));
}

static void append_state(struct buf *out, const struct dispatch_node_status *node)
{
    append_member(out, "role", node->role);
    buf_append_byte(out, ',');
    append_member(out, "leaderId", node->leader_id);
    buf_printf(out, ",\"hasQuorum\":%s", node->has_quorum ? "true" : "false");
}

static void append_logins(struct dispatch *dispatch, struct buf *out)
{
    char buffer[SIGN_ON_LABEL_BYTES_MAX];
    const char *label = sign_on_label(dispatch, buffer);
    if (dispatch_has_accounts(dispatch)) {
        buf_append_text(out, ",\"hasAccounts\":true");
    }
    if (label != NULL) {
        buf_append_text(out, ",\"hasSignOn\":true,");
        append_member(out, "signOnLabel", label);
    }
}

void ws_append_hello(const struct client_host *host, struct buf *out)
{
    const struct frontend_options *options = host->options;
    struct dispatch_node_status node;
    dispatch_get_node_status(host->dispatch, &node);
    jsonrpc_open_notification(out, "hello");
    buf_append_byte(out, '{');
    append_member(out, "nodeId", node.node_id);
    buf_append_byte(out, ',');
    append_state(out, &node);
    buf_append_byte(out, ',');
    append_member(out, "clusterId", node.cluster_id);
    buf_append_byte(out, ',');
    append_member(out, "version", RAFTOGRAM_VERSION);
    buf_printf(out, ",\"heartbeatMs\":%u,\"maxPayloadBytes\":%u,\"maxFrameBytes\":%u",
               options->heartbeat_ms, options->max_payload_bytes, options->max_frame_bytes);
    buf_printf(out, ",\"maxFileBytes\":%llu,\"peers\":[",
               (unsigned long long)options->max_file_bytes);
    for (size_t i = 0; i < node.member_count; i++) {
        buf_append_text(out, i == 0 ? "{" : ",{");
        append_member(out, "nodeId", node.members[i].node_id);
        buf_append_byte(out, ',');
        append_member(out, "httpAddr", node.members[i].http_addr);
        buf_append_text(out, node.members[i].is_replica ? ",\"isReplica\":true}" : "}");
    }
    buf_append_text(out, "],\"hasCompression\":true,\"hasTags\":true");
    buf_printf(out, ",\"unixMs\":%lld", (long long)cluster_time_ms());
    if (options->tls != NULL) {
        buf_append_text(out, ",\"hasTls\":true");
    }
    if (options->forbids_offline_copy) {
        buf_append_text(out, ",\"forbidsOfflineCopy\":true");
    }
    if (options->has_slack) {
        buf_append_text(out, ",\"hasSlack\":true");
    }
    if (options->public_url != NULL && options->public_url[0] != '\0') {
        buf_append_byte(out, ',');
        append_member(out, "publicUrl", options->public_url);
    }
    if (dispatch_wants_login(host->dispatch)) {
        buf_append_text(out, ",\"wantsToken\":true,");
        append_member(out, "tokenUrl", options->token_url);
        append_logins(host->dispatch, out);
    }
    buf_append_text(out, "}}");
}

void ws_append_leader(const struct client_host *host, struct buf *out)
{
    struct dispatch_node_status node;
    dispatch_get_node_status(host->dispatch, &node);
    jsonrpc_open_notification(out, "leader");
    buf_append_byte(out, '{');
    append_state(out, &node);
    buf_append_text(out, "}}");
}

void ws_append_heartbeat(struct buf *out)
{
    jsonrpc_open_notification(out, "heartbeat");
    buf_append_text(out, "{}}");
}

/* Notifies all connections of a changed state of the node or of the accounts, if the change
 * concerns them. */
static void announce(struct net_task *task)
{
    struct ws_service *service = CONTAINER_OF(task, struct ws_service, watch_task);
    struct dispatch_node_status node;
    dispatch_get_node_status(service->host->dispatch, &node);
    /* Roles and ids are static texts of dispatch's. */
    bool is_same = node.role == service->told_role && node.leader_id == service->told_leader_id &&
                   node.has_quorum == service->told_quorum;
    uint64_t accounts = dispatch_accounts_version(service->host->dispatch);
    if (is_same && accounts == service->told_accounts) {
        return;
    }
    atomic_fetch_add(&service->changes, !is_same);
    service->told_accounts = accounts;
    service->told_role = node.role;
    service->told_leader_id = node.leader_id;
    service->told_quorum = node.has_quorum;
    net_port_notify(service->host->port);
}

/* Any thread. */
static void on_change(struct dispatch_watcher *watcher)
{
    struct ws_service *service = CONTAINER_OF(watcher, struct ws_service, watcher);
    net_post(net_port_loop(service->host->port, 0), &service->watch_task);
}

void ws_service_watch(struct ws_service *service)
{
    service->watch_task.run = announce;
    service->watcher.changed = on_change;
    dispatch_watch(service->host->dispatch, &service->watcher);
}

void ws_service_unwatch(struct ws_service *service)
{
    dispatch_unwatch(service->host->dispatch, &service->watcher);
}
