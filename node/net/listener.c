/* Accepts connections on the first loop, and deals them out to all loops in turn. */
#include "net/net_internal.h"

#include "base/accept.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/table_hash.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

#define ATTEMPTS_MAX 64
/* With TLS, for each loop. A flood waits in the kernel's queue for its two steps of a handshake. */
#define TLS_ACCEPTS_MAX (TLS_STEPS_MAX / 2)
/* An accept that evicts counts so many times, so that a probe is read before it is pushed out. */
#define EVICTING_WEIGHT 4

static bool begins_too_many_handshakes(struct net_port *port, uint32_t address_hash)
{
    uint32_t most = port->options.policy->handshakes_max;
    if (most == 0) {
        return false;
    }
    if (port->loops[0].now_ns >= port->visits_until_ns) {
        port->visits_until_ns = port->loops[0].now_ns + NS_PER_S;
        memset(port->visits, 0, sizeof(port->visits));
    }
    uint8_t *visits = &port->visits[address_hash % sizeof(port->visits)];
    *visits += *visits <= most;
    return *visits > most;
}

static void free_descriptors(struct net_loop *loop)
{
    net_settle(loop);
    net_destroy_doomed(loop);
}

/* Trades a descriptor that is kept from clients for that of an idle connection, if it can. */
static int trade_descriptor(struct net_port *port, int fd)
{
    if (!net_eviction_shed(port)) {
        return fd;
    }
    free_descriptors(port->loops);
    int lowest = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    close(lowest >= 0 && lowest < fd ? fd : lowest);
    return lowest >= 0 && lowest < fd ? lowest : fd;
}

/* Takes ownership of `fd`. Returns what it counts against the accepts of an iteration. */
static uint32_t welcome(const struct net_listener *listener, int fd,
                        const struct sockaddr_storage *from)
{
    struct net_port *port = listener->port;
    struct net_peer peer = {.port = client_address_port(from)};
    peer.is_local = client_address_write(from, peer.address);
    uint32_t hash = (uint32_t)table_hash(peer.address, strlen(peer.address));
    bool is_refused = listener->is_tls && begins_too_many_handshakes(port, hash);
    struct net_connection *connection =
        is_refused ? NULL : net_connection_create(listener, &peer, hash);
    if (connection == NULL) {
        close(fd);
        return 0;
    }
    const int on = 1;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    net_limit_kernel_queue(port, fd);
    connection->loop = &port->loops[port->next_loop++ % port->options.loop_count];
    if (accept_is_short(fd, ACCEPT_KEPT_BY_CLIENTS)) {
        connection->loop = port->loops; /* where it can be traded in its turn */
        fd = trade_descriptor(port, fd);
        connection->is_short = accept_is_short(fd, ACCEPT_KEPT_BY_CLIENTS);
    }
    connection->watcher.fd = fd;
    connection->born_ns = port->loops[0].now_ns;
    connection->may_divert = port->should_divert != NULL && !listener->is_plain;
    if (!net_eviction_enter(connection)) {
        return 1;
    }
    free_descriptors(port->loops);
    return EVICTING_WEIGHT;
}

static void on_listener(struct ev_loop *ev, ev_io *watcher, int events)
{
    const struct net_listener *listener = CONTAINER_OF(watcher, struct net_listener, watcher);
    const struct net_port *port = listener->port;
    size_t most = port->options.policy->accepts_max;
    if (listener->is_tls && most > TLS_ACCEPTS_MAX * port->options.loop_count) {
        most = TLS_ACCEPTS_MAX * port->options.loop_count;
    }
    size_t count = 0;
    for (int i = 0; i < ATTEMPTS_MAX && count < most && ev_is_active(watcher); i++) {
        struct sockaddr_storage from = {0};
        socklen_t size = sizeof(from);
        int fd =
            accept_keeping(watcher->fd, (struct sockaddr *)&from, &size,
                           SOCK_NONBLOCK | SOCK_CLOEXEC, port->options.policy->descriptors_kept);
        if (fd >= 0) {
            count += welcome(listener, fd, &from);
        } else if (errno != EINTR) {
            return;
        }
    }
}

void net_port_divert(struct net_port *port, bool (*test)(struct bytes first),
                     struct net_port *target,
                     void (*open)(void *context, struct net_connection *connection))
{
    port->should_divert = test;
    port->diversion = (struct net_listener){.port = target, .open = open};
}

int net_port_listen(struct net_port *port, const struct net_listener_options *options,
                    struct listen_fault *fault, int *number)
{
    struct listen_sockets sockets;
    int rc = listen_sockets_open(options->address, LISTEN_BACKLOG, &sockets, fault);
    if (rc != 0) {
        return rc;
    }
    CHECK(port->listener_count + sockets.count <= NET_LISTENERS_MAX);
    for (size_t i = 0; i < sockets.count; i++) {
        struct net_listener *listener = &port->listeners[port->listener_count++];
        listener->port = port;
        listener->is_tls = port->options.tls != NULL && !options->is_plain;
        listener->is_plain = options->is_plain;
        listener->open = options->open;
        ev_io_init(&listener->watcher, on_listener, sockets.list[i], EV_READ);
        ev_io_start(port->loops[0].ev, &listener->watcher);
    }
    struct sockaddr_storage local = {0};
    socklen_t size = sizeof(local);
    if (number != NULL && getsockname(sockets.list[0], (struct sockaddr *)&local, &size) == 0) {
        *number = client_address_port(&local);
    }
    return 0;
}
