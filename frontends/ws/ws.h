/* JSON-RPC over a WebSocket: what the HTTP frontend needs to hand a connection over. */
#ifndef RAFTOGRAM_WS_WS_H
#define RAFTOGRAM_WS_WS_H

#include "common/session.h"
#include "http1/http_head.h"

/* What the WebSockets of one port share. Zeroed. Any thread may read the figures. */
struct ws_service {
    struct client_host *host;
    struct lws_vhost *engines[NET_LOOPS_MAX]; /* one for each loop */
    struct dispatch_watcher watcher;
    struct net_task watch_task;
    const char *told_role; /* last state sent to connections */
    const char *told_leader_id;
    bool told_quorum;
    atomic_uint_fast64_t socket_count; /* also those that are gone, while dispatch works for them */
    atomic_uint_fast64_t sockets_total;
    atomic_uint_fast64_t closed_for_fault_total;
    uint64_t told_accounts; /* dispatch_accounts_version() */
    atomic_uint changes;    /* of role, leader and quorum */
    atomic_uint_fast64_t frames_received_total;
    atomic_uint_fast64_t frames_sent_total;
    atomic_uint_fast64_t messages_sent_total;
};

/* Before the port starts. A failed init owes a finish too. Errors: ERR_NOMEM. */
[[nodiscard]] int ws_service_init(struct ws_service *service, struct client_host *host,
                                  size_t loop_count);
/* Begins and ends the notifications about the leader, while the port runs. */
void ws_service_watch(struct ws_service *service);
void ws_service_unwatch(struct ws_service *service);
/* After the port is destroyed. Accepts a zeroed one. */
void ws_service_finish(struct ws_service *service);

/* Responds to a valid handshake, upgrades the connection and takes the client out of `from`.
 * `password` is the credential that is still to be checked, or NULL.
 * Errors: ERR_NOMEM (the connection is unchanged). */
[[nodiscard]] int ws_open(struct ws_service *service, struct net_connection *net,
                          struct client_session *from, const struct http_head *head,
                          const struct dispatch_credential *password);

#endif
