/* The state of a connection, and the loop's lists that follow from it. */
#include "net/net_internal.h"

#include <stdlib.h>

/* Input that the protocol has left is read on up to this size, to notice the client's end. */
#define PAUSED_BYTES_MAX 4096

struct net_connection *net_connection_create(const struct net_listener *listener,
                                             const struct net_peer *peer, uint32_t address_hash)
{
    struct net_connection *connection = calloc(1, sizeof(*connection));
    if (connection == NULL) {
        return NULL;
    }
    net_port_hold(listener->port);
    connection->listener = listener;
    connection->peer = *peer;
    connection->address_hash = address_hash;
    connection->is_idle = true;
    list_init(&connection->dirty_link);
    list_init(&connection->unread_link);
    list_init(&connection->blocked_link);
    list_init(&connection->lifted_link);
    list_init(&connection->eviction_link);
    atomic_fetch_add(&listener->port->connection_count, 1);
    return connection;
}

void net_attach(struct net_connection *connection, const struct net_protocol *protocol, void *state)
{
    connection->protocol = protocol;
    connection->state = state;
}

const struct net_peer *net_peer(const struct net_connection *connection)
{
    return &connection->peer;
}

struct net_loop *net_loop_of(const struct net_connection *connection)
{
    return connection->loop;
}

const struct tls_connection *net_tls(const struct net_connection *connection)
{
    return connection->tls;
}

int net_descriptor(const struct net_connection *connection)
{
    return connection->watcher.fd;
}

void net_set_owner(struct net_connection *connection, uint32_t owner)
{
    connection->owner = owner;
}

uint32_t net_owner(const struct net_connection *connection)
{
    return connection->owner != 0 ? connection->owner : connection->address_hash;
}

bool net_is_closed(const struct net_connection *connection)
{
    return connection->is_closed;
}

bool net_wants_input(const struct net_connection *connection)
{
    return !connection->is_closed && !connection->is_input_over &&
           connection->input.size < PAUSED_BYTES_MAX;
}

void net_watch(struct net_connection *connection)
{
    ev_io *watcher = &connection->watcher;
    bool wants_input = net_wants_input(connection);
    bool wants_output = !list_is_empty(&connection->blocked_link) ||
                        (wants_input && connection->tls != NULL && tls_wants_out(connection->tls));
    int events = (wants_input ? EV_READ : 0) | (wants_output ? EV_WRITE : 0);
    if (events == (ev_is_active(watcher) ? watcher->events & (EV_READ | EV_WRITE) : 0)) {
        return;
    }
    ev_io_stop(connection->loop->ev, watcher);
    if (events != 0) {
        ev_io_set(watcher, watcher->fd, events);
        ev_io_start(connection->loop->ev, watcher);
        connection->loop->is_changed = true;
    }
}

void net_wake(struct net_connection *connection)
{
    if (!connection->is_closed && list_is_empty(&connection->dirty_link)) {
        list_push_back(&connection->loop->dirty, &connection->dirty_link);
    }
}

void net_resume(struct net_connection *connection)
{
    connection->is_paused = false;
    if ((connection->input.size > 0 || connection->is_input_over) && !connection->is_closed &&
        list_is_empty(&connection->unread_link)) {
        list_push_back(&connection->loop->unread, &connection->unread_link);
    }
}

void net_set_deadline(struct net_connection *connection, uint64_t due_ns)
{
    if (!connection->is_closed) {
        net_timer_set(&connection->deadline, due_ns);
    }
}

void net_finish(struct net_connection *connection)
{
    connection->is_finishing = true;
    net_resume(connection);
    net_wake(connection);
}

void net_close(struct net_connection *connection)
{
    if (connection->is_closed) {
        return;
    }
    connection->is_closed = true;
    net_eviction_leave(connection);
    net_timer_set(&connection->deadline, NET_NEVER);
    list_remove(&connection->unread_link);
    list_remove(&connection->blocked_link);
    list_remove(&connection->dirty_link);
    list_push_back(&connection->loop->doomed, &connection->dirty_link);
    net_watch(connection);
}
