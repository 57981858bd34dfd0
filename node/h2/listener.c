/* Listens on exactly the configured address and accepts connections up to a limit. At the limit, a
 * new connection replaces the one that is idle longest, so that idle connections cannot lock others
 * out. */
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

#define ACCEPTS_MAX 64 /* in one round of the thread */
#define LOOKED_AT_MAX 256
#define UNTAKEN_NS (5 * NS_PER_S)
/* Least number of connections, however low the limit of descriptors is. */
#define CONNECTIONS_MIN 16u

static int port_of(int fd)
{
    struct sockaddr_storage local;
    socklen_t size = sizeof(local);
    if (getsockname(fd, (struct sockaddr *)&local, &size) != 0) {
        return 0;
    }
    return local.ss_family == AF_INET6
               ? ntohs(((const struct sockaddr_in6 *)(const void *)&local)->sin6_port)
               : ntohs(((const struct sockaddr_in *)(const void *)&local)->sin_port);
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

/* Half of the descriptors for clients. The HTTP frontend has the other half. */
static uint64_t connections_max(const struct h2_server *server)
{
    struct rlimit limit;
    uint64_t most = server->options.connections_max;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) {
        return most;
    }
    uint64_t kept = 2 * (uint64_t)ACCEPT_KEPT_BY_CLIENTS;
    uint64_t allowed = limit.rlim_cur > kept ? (limit.rlim_cur - kept) / 2 : 0;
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
    return !connection->is_doomed;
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
        if (has_no_work(connection)) {
            return connection;
        }
    }
    return NULL;
}

/* Returns false if all connections are in use. */
static bool make_room(struct h2_server *server)
{
    if (atomic_load(&server->connection_count) < connections_max(server)) {
        return true;
    }
    struct h2_connection *longest = choose_idle(server);
    if (longest == NULL) {
        return false;
    }
    if (longest->is_greeted) {
        (void)nghttp2_session_terminate_session(longest->session, NGHTTP2_NO_ERROR);
        h2_connection_flush(longest);
    }
    h2_connection_doom(longest);
    return true;
}

static void accept_from(struct h2_server *server, int listener)
{
    for (int i = 0; i < ACCEPTS_MAX; i++) {
        int fd = accept_keeping(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC,
                                ACCEPT_KEPT_BY_CLIENTS);
        if (fd < 0) {
            if (errno == EINTR) {
                continue;
            }
            return;
        }
        if (!make_room(server)) {
            close(fd);
            continue;
        }
        const int on = 1;
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        (void)h2_connection_create(server, fd);
    }
}

void h2_accept(struct h2_server *server)
{
    for (size_t i = 0; i < server->listeners.count; i++) {
        accept_from(server, server->listeners.list[i]);
    }
}
