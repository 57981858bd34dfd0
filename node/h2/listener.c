/* Listens on exactly the configured address and accepts connections up to a limit. At the limit, a
 * new connection replaces the one that is idle longest, so that idle connections cannot lock others
 * out. If none is idle, it enters the reserve: a few further connections, for probes. There the
 * oldest of the address that has most makes room for the next. The peers' port follows strangers.c
 * instead. */
#include "h2/h2_internal.h"

#include "base/accept.h"
#include "base/clock.h"
#include "base/errors.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define ACCEPTS_MAX 64     /* in one round of the thread */
#define PEER_ACCEPTS_MAX 2 /* a member needs some rounds before it is trusted */
#define LOOKED_AT_MAX 256
#define UNTAKEN_NS (5 * NS_PER_S)
/* Least number of connections, however low the limit of descriptors is. */
#define CONNECTIONS_MIN 16u
#define RESERVE_MAX 32u
#define RESERVE_SHORT_MAX 4u      /* when descriptors run short: HTTP's probes need the others */
#define RESERVE_NS (3 * NS_PER_S) /* from the begin of a connection: its time for a probe */

static int port_of(int fd)
{
    struct sockaddr_storage local;
    socklen_t size = sizeof(local);
    if (getsockname(fd, (struct sockaddr *)&local, &size) != 0) {
        return 0;
    }
    return client_address_port(&local);
}

int h2_listen(struct h2_server *server, struct listen_fault *fault)
{
    int rc =
        listen_sockets_open(server->options.address, LISTEN_BACKLOG, &server->listeners, fault);
    if (rc == 0) {
        server->port = port_of(server->listeners.list[0]);
    }
    return rc;
}

/* Half of the descriptors for clients. The HTTP frontend has the other half. Strangers on the
 * peers' port get an eighth. */
static uint64_t connections_max(const struct h2_server *server)
{
    struct rlimit limit;
    uint64_t most = server->options.connections_max;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) {
        return most;
    }
    uint64_t kept = 2 * (uint64_t)ACCEPT_KEPT_BY_CLIENTS;
    uint64_t share = server->options.is_for_peers ? 8 : 2;
    uint64_t allowed = limit.rlim_cur > kept ? (limit.rlim_cur - kept) / share : 0;
    allowed = allowed < CONNECTIONS_MIN ? CONNECTIONS_MIN : allowed;
    return allowed < most ? allowed : most;
}

/* True if the call waits only for its client: to send the request, or to take the last answer. */
static bool awaits_client(struct h2_call *call)
{
    pthread_mutex_lock(&call->lock);
    bool is_untaken = call->is_finishing && call->unsent_ns != 0 &&
                      call->unsent_ns + UNTAKEN_NS < call->server->now_ns;
    pthread_mutex_unlock(&call->lock);
    return call->is_waiting || call->is_answered || is_untaken;
}

static bool has_no_work(const struct h2_connection *connection)
{
    LIST_FOR_EACH (link, &connection->calls) {
        if (!awaits_client(LIST_ENTRY(link, struct h2_call, link))) {
            return false;
        }
    }
    return true;
}

/* Returns the connection that is idle longest; else one whose calls all wait for its client, since
 * such calls cost a client nothing. NULL: none was found. */
static struct h2_connection *choose_idle(struct h2_server *server)
{
    if (!list_is_empty(&server->idle)) {
        return LIST_ENTRY(server->idle.next, struct h2_connection, idle_link);
    }
    for (int i = 0; i < LOOKED_AT_MAX; i++) {
        struct list *link = list_pop_front(&server->connections);
        list_push_back(&server->connections, link); /* the next search goes on behind it */
        struct h2_connection *connection = LIST_ENTRY(link, struct h2_connection, link);
        if (connection->place == H2_SEATED && has_no_work(connection)) {
            return connection;
        }
    }
    return NULL;
}

static void dismiss(struct h2_connection *connection)
{
    if (connection->is_greeted) {
        (void)nghttp2_session_terminate_session(connection->session, NGHTTP2_NO_ERROR);
        h2_connection_flush(connection);
    }
    h2_connection_doom(connection);
}

static bool is_young(const struct h2_connection *connection)
{
    return connection->server->now_ns < connection->born_ns + RESERVE_NS;
}

/* True for a descriptor that is kept for probes. */
static bool is_short(int fd)
{
    return accept_is_short(fd, ACCEPT_KEPT_BY_CLIENTS);
}

/* Dismisses a connection if the reserve has `most`. With `is_of_short`, only those on descriptors
 * for probes count. */
static void trim_reserve(struct h2_server *server, size_t most, bool is_of_short)
{
    struct h2_connection *reserved[RESERVE_MAX]; /* oldest first */
    size_t count = 0;
    LIST_FOR_EACH (link, &server->reserve) {
        struct h2_connection *connection = LIST_ENTRY(link, struct h2_connection, reserve_link);
        if (count < RESERVE_MAX && (!is_of_short || is_short(connection->fd))) {
            reserved[count++] = connection;
        }
    }
    if (count >= most) {
        dismiss(h2_first_of_largest_crowd(reserved, count));
    }
}

static void make_room_in_reserve(struct h2_server *server)
{
    trim_reserve(server, RESERVE_MAX, false);
}

/* Returns where a new connection goes, and makes room there. */
static enum h2_place make_room(struct h2_server *server, int fd)
{
    if (server->options.is_for_peers) {
        struct h2_connection *stranger =
            h2_stranger_to_replace(server, fd, connections_max(server));
        if (stranger != NULL) {
            dismiss(stranger);
        }
        return H2_SEATED;
    }
    if (is_short(fd)) {
        trim_reserve(server, RESERVE_SHORT_MAX, true);
        make_room_in_reserve(server);
        return H2_RESERVED;
    }
    if (server->seated_count < connections_max(server)) {
        return H2_SEATED;
    }
    struct h2_connection *longest = choose_idle(server);
    if (longest == NULL) {
        make_room_in_reserve(server);
        return H2_RESERVED;
    }
    if (is_young(longest)) { /* it may be a probe whose call is on its way */
        make_room_in_reserve(server);
        h2_connection_move(longest, H2_RESERVED);
    } else {
        dismiss(longest);
    }
    return H2_SEATED;
}

/* Returns false if the connection stays in the reserve. */
static bool take_seat(struct h2_connection *connection)
{
    const struct h2_server *server = connection->server;
    if (connection->place == H2_RESERVED && server->seated_count < connections_max(server) &&
        !is_short(connection->fd)) {
        h2_connection_move(connection, H2_SEATED);
    }
    return connection->place != H2_RESERVED;
}

bool h2_call_leave_reserve(struct h2_call *call)
{
    struct h2_connection *connection = call->connection;
    if (take_seat(connection)) {
        return true;
    }
    struct h2_connection *idle = is_short(connection->fd) ? NULL : choose_idle(call->server);
    if (idle != NULL) {
        h2_connection_move(idle, H2_RESERVED);
        h2_connection_move(connection, H2_SEATED);
    }
    return idle != NULL;
}

void h2_tick_reserve(struct h2_server *server)
{
    struct list *link = server->reserve.next;
    while (link != &server->reserve) {
        struct h2_connection *connection = LIST_ENTRY(link, struct h2_connection, reserve_link);
        link = link->next;
        if (is_young(connection) || take_seat(connection)) {
            continue;
        }
        if (connection->is_warned || !connection->is_greeted) {
            dismiss(connection);
        } else {
            connection->is_warned = true;
            h2_connection_goaway(connection);
        }
    }
}

static void accept_from(struct h2_server *server, int listener)
{
    bool is_for_peers = server->options.is_for_peers;
    int room = is_for_peers ? PEER_ACCEPTS_MAX : ACCEPTS_MAX;
    for (int i = 0; i < ACCEPTS_MAX && room > 0; i++) {
        struct sockaddr_storage from = {0};
        socklen_t size = sizeof(from);
        int fd =
            accept_keeping(listener, (struct sockaddr *)&from, &size, SOCK_NONBLOCK | SOCK_CLOEXEC,
                           is_for_peers ? ACCEPT_KEPT_BY_PEERS : ACCEPT_KEPT_BY_PROBES);
        if (fd < 0) {
            if (errno == EINTR) {
                continue;
            }
            return;
        }
        if (is_for_peers && !h2_stranger_may_enter(server, &from)) {
            close(fd);
            continue;
        }
        room--;
        const int on = 1;
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        (void)h2_connection_create(server, fd, &from, make_room(server, fd));
        if (is_short(fd)) {
            return; /* dismissed connections have their descriptors until the end of the round */
        }
    }
}

void h2_accept(struct h2_server *server)
{
    for (size_t i = 0; i < server->listeners.count; i++) {
        accept_from(server, server->listeners.list[i]);
    }
}
