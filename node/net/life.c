/* The life of a connection on its loop: adoption, events, goodbye and end. */
#include "net/net_internal.h"

#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

static void on_socket(struct ev_loop *ev, ev_io *watcher, int events)
{
    struct net_connection *connection = CONTAINER_OF(watcher, struct net_connection, watcher);
    if ((events & EV_ERROR) != 0) {
        net_close(connection);
        return;
    }
    if ((events & EV_WRITE) != 0 && !list_is_empty(&connection->blocked_link)) {
        list_remove(&connection->blocked_link);
        net_wake(connection);
    }
    if ((events & EV_READ) != 0 || (connection->tls != NULL && tls_wants_out(connection->tls))) {
        net_read(connection);
    }
}

static void on_deadline(struct net_timer *timer)
{
    struct net_connection *connection = CONTAINER_OF(timer, struct net_connection, deadline);
    if (connection->is_finishing) {
        net_close(connection);
    } else {
        connection->protocol->timeout(connection->state);
    }
}

static void say_goodbye(struct net_connection *connection, enum net_goodbye why)
{
    if (!connection->is_closed && !connection->is_finishing) {
        connection->protocol->goodbye(connection->state, why);
    }
}

/* Carries out what was asked of the port. */
static void obey(struct net_connection *connection, bool is_draining)
{
    struct net_port *port = connection->loop->port;
    if (atomic_load(&port->is_hanging_up)) {
        net_mute(connection);
    }
    if (is_draining) {
        say_goodbye(connection, NET_DRAIN);
    }
    if (atomic_load(&port->is_stopping)) {
        net_close(connection);
    }
}

static void adopt(struct net_connection *connection)
{
    struct net_loop *loop = connection->loop;
    const struct net_listener *listener = connection->listener;
    list_push_back(&loop->connections, &connection->link);
    ev_init(&connection->watcher, on_socket);
    net_timer_init(&connection->deadline, loop, on_deadline);
    if (listener->is_tls) {
        connection->tls = tls_connection_create(loop->tls, connection->watcher.fd);
    }
    listener->open(loop->port->options.context, connection);
    if (connection->protocol == NULL) {
        net_close(connection);
    }
    net_resume(connection); /* one that was diverted brings input */
    net_watch(connection);
    obey(connection, loop->is_drained);
}

static void close_listeners(struct net_port *port)
{
    for (size_t i = 0; i < port->listener_count; i++) {
        ev_io_stop(port->loops[0].ev, &port->listeners[i].watcher);
        close(port->listeners[i].watcher.fd);
    }
    port->listener_count = 0;
    net_port_release(port);
}

void net_settle(struct net_loop *loop)
{
    struct net_port *port = loop->port;
    for (;;) {
        pthread_mutex_lock(&port->lock);
        struct list *arrival = list_pop_front(&loop->arrivals);
        struct list *evicted = arrival == NULL ? list_pop_front(&loop->evicted) : NULL;
        pthread_mutex_unlock(&port->lock);
        if (arrival != NULL) {
            adopt(LIST_ENTRY(arrival, struct net_connection, link));
        } else if (evicted != NULL) {
            struct net_connection *victim =
                LIST_ENTRY(evicted, struct net_connection, eviction_link);
            say_goodbye(victim, NET_EVICTED);
            net_close(victim);
        } else {
            break;
        }
    }
    bool is_draining = atomic_load(&port->is_closing) && !loop->is_drained;
    loop->is_drained = loop->is_drained || is_draining;
    if (is_draining && loop == port->loops) {
        close_listeners(port);
    }
    if (is_draining || atomic_load(&port->is_hanging_up) || atomic_load(&port->is_stopping)) {
        LIST_FOR_EACH (link, &loop->connections) {
            obey(LIST_ENTRY(link, struct net_connection, link), is_draining);
        }
    }
}

/* libev leaves a stopped watcher's socket in its epoll set until the next event, and rebuilds the
 * whole set if another thread has just closed it. Only an embed watcher reveals that set. */
static void remove_from_epoll(struct ev_loop *ev, int fd)
{
    ev_embed embed;
    ev_embed_init(&embed, NULL, ev);
    ev_embed_start(ev, &embed);
    ev_embed_stop(ev, &embed);
    (void)epoll_ctl(embed.io.fd, EPOLL_CTL_DEL, fd, NULL);
}

/* Gives the socket, TLS and input to a new connection of the target port. False: no memory. */
static bool pass_on(struct net_connection *connection)
{
    const struct net_listener *diversion = &connection->loop->port->diversion;
    struct net_connection *heir =
        net_connection_create(diversion, &connection->peer, connection->address_hash);
    if (heir == NULL) {
        return false;
    }
    remove_from_epoll(connection->loop->ev, connection->watcher.fd);
    heir->loop = diversion->port->loops;
    heir->watcher.fd = connection->watcher.fd;
    heir->born_ns = connection->born_ns;
    heir->is_short = connection->is_short;
    heir->input = connection->input;
    heir->tls = connection->tls;
    connection->input = (struct buf){0};
    connection->tls = NULL;
    if (heir->tls != NULL) {
        tls_connection_move(heir->tls, heir->loop->tls);
    }
    (void)net_eviction_enter(heir);
    return true;
}

static void destroy(struct net_connection *connection)
{
    struct net_port *port = connection->loop->port;
    net_restore_kernel_limit(connection);
    net_drop_output(connection);
    const bool is_passed_on = connection->is_diverted && pass_on(connection);
    net_drop_input(connection);
    net_attribute_input(connection, 0);
    if (connection->protocol != NULL) {
        connection->protocol->closed(connection->state);
    }
    if (connection->tls != NULL) {
        tls_end(connection->tls);
        tls_connection_destroy(connection->tls);
    }
    atomic_fetch_sub(&port->connection_count, 1);
    if (!is_passed_on) {
        close(connection->watcher.fd);
    }
    list_remove(&connection->link);
    free(connection);
    net_port_release(port);
}

void net_destroy_doomed(struct net_loop *loop)
{
    struct list *link;
    while ((link = list_pop_front(&loop->doomed)) != NULL) {
        destroy(LIST_ENTRY(link, struct net_connection, dirty_link));
    }
}
