/* Tells a client that is slowly receiving a backlog from one that is gone. */
#include "net/net_internal.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

bool net_check_backlog(struct net_connection *connection)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof(info);
    if (connection->is_closed ||
        getsockopt(connection->watcher.fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) {
        return false;
    }
    /* The end of a backlog may be short. */
    const uint64_t needed_bytes = info.tcpi_notsent_bytes > 0 ? NET_DRAINED_BYTES_MIN : 1;
    const bool has_advanced =
        connection->had_backlog && info.tcpi_bytes_acked >= connection->acked_bytes + needed_bytes;
    connection->had_backlog = info.tcpi_notsent_bytes > 0;
    connection->acked_bytes = info.tcpi_bytes_acked;
    return has_advanced;
}
