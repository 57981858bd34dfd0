/* Bounds the unsent output that waits in the kernel, where no budget counts it. A socket takes
 * little. For a few that fill up, the limit is lifted until they have drained: a response then
 * outlasts a shutdown, and a ping gets behind a backlog.
 *
 * The rest waits in the node's memory, in its owner's share. Without authentication all clients may
 * be one owner, so there is no limit then. */
#include "net/net_internal.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define SHORT_QUEUE_BYTES 4096

/* 0: the system's default, which is usually the socket's buffer. */
static void set_limit(int fd, int bytes)
{
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof(bytes));
}

static bool has_limit(const struct net_port *port)
{
    return atomic_load(&port->memory->has_subjects);
}

void net_limit_kernel_queue(const struct net_port *port, int fd)
{
    if (has_limit(port)) {
        set_limit(fd, NET_KERNEL_UNSENT_BYTES_MAX);
    }
}

void net_keep_queue_short(struct net_connection *connection)
{
    connection->has_short_queue = true;
    set_limit(connection->watcher.fd, SHORT_QUEUE_BYTES);
}

bool net_lift_kernel_limit(struct net_connection *connection)
{
    struct net_loop *loop = connection->loop;
    if (!has_limit(loop->port) || connection->has_short_queue ||
        !list_is_empty(&connection->lifted_link) || loop->lifted_count == NET_LIFTED_MAX) {
        return false;
    }
    list_push_back(&loop->lifted, &connection->lifted_link);
    loop->lifted_count++;
    set_limit(connection->watcher.fd, 0);
    return true;
}

void net_restore_kernel_limit(struct net_connection *connection)
{
    if (!list_is_empty(&connection->lifted_link)) {
        list_remove(&connection->lifted_link);
        connection->loop->lifted_count--;
        net_limit_kernel_queue(connection->loop->port, connection->watcher.fd);
    }
}

void net_discard_kernel_queue(const struct net_connection *connection)
{
    const struct linger reset = {.l_onoff = 1};
    (void)setsockopt(connection->watcher.fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
}

bool net_is_drained(const struct net_connection *connection)
{
    int queued = 0;
    return !connection->is_closed && connection->unsent_bytes == 0 &&
           ioctl(connection->watcher.fd, SIOCOUTQ, &queued) == 0 && queued == 0;
}

void net_restore_drained(struct net_loop *loop)
{
    for (struct list *link = loop->lifted.next; link != &loop->lifted;) {
        struct net_connection *connection = LIST_ENTRY(link, struct net_connection, lifted_link);
        link = link->next;
        if (net_is_drained(connection)) {
            net_restore_kernel_limit(connection);
        }
    }
}
