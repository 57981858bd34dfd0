/* Both ends of a request to reload. */
#include "daemon/reload_request.h"

#include "base/errors.h"
#include "config/config.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Unlike SIGHUP, it is never merged with one that is pending. Earlier releases ignore it. */
#define REQUEST_SIGNAL SIGRTMIN
#define NAME_DIGITS 5 /* hexadecimal, after a NUL: see "Autobind feature" in unix(7) */
#define ACCEPT_TIMEOUT_MS 10000
/* The first byte of the response, whose other bytes are text. */
#define APPLIED '+'
#define REJECTED '-'

/* ---- the client ---- */

static int fail(pid_t node, const char *reason, char *text, size_t text_size)
{
    snprintf(text, text_size, "process %d: %s", (int)node, reason);
    return ERR_IO;
}

/* Returns false with errno. */
static bool announce(int listener, pid_t node)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    socklen_t size = sizeof(address);
    if (bind(listener, (struct sockaddr *)&address, sizeof(address.sun_family)) != 0 ||
        listen(listener, SOMAXCONN) != 0 ||
        getsockname(listener, (struct sockaddr *)&address, &size) != 0) {
        return false;
    }
    const union sigval name = {.sival_int = (int)strtol(address.sun_path + 1, NULL, 16)};
    return sigqueue(node, REQUEST_SIGNAL, name) == 0;
}

/* Any local process can connect, but only the node's result counts. Returns -1 at the timeout. */
static int accept_node(int listener, pid_t node)
{
    while (poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, ACCEPT_TIMEOUT_MS) > 0) {
        struct ucred peer;
        socklen_t size = sizeof(peer);
        const int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        if (connection < 0) {
            break;
        }
        if (getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
            peer.pid == node) {
            return connection;
        }
        close(connection);
    }
    return -1;
}

static int receive(int connection, pid_t node, char *text, size_t text_size)
{
    char response[CONFIG_ERROR_BYTES_MAX];
    const ssize_t size = recv(connection, response, sizeof(response), 0);
    if (size <= 0) {
        return fail(node, "the node has stopped before it reloaded", text, text_size);
    }
    const bool is_applied = response[0] == APPLIED;
    snprintf(text, text_size, "%s%.*s",
             is_applied ? "" : "not reloaded, and the node keeps its settings: ", (int)size - 1,
             response + 1);
    return is_applied ? 0 : ERR_INVALID;
}

int reload_request_send(pid_t node, char *text, size_t text_size)
{
    const int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (listener < 0) {
        return fail(node, strerror(errno), text, text_size);
    }
    if (!announce(listener, node)) {
        const int rc = fail(node, strerror(errno), text, text_size);
        close(listener);
        return rc;
    }
    const int connection = accept_node(listener, node);
    close(listener);
    if (connection < 0) {
        /* Between an upgrade and the restart, this is all that the node understands. */
        (void)kill(node, SIGHUP);
        return fail(node,
                    "no response, so it was sent SIGHUP, and only its log has the result. If the "
                    "node still runs 0.2.0 or earlier, restart it",
                    text, text_size);
    }
    const int rc = receive(connection, node, text, text_size);
    close(connection);
    return rc;
}

/* ---- the node ---- */

bool reload_request_is_signal(const struct signalfd_siginfo *signal)
{
    return (int)signal->ssi_signo == REQUEST_SIGNAL && signal->ssi_code == SI_QUEUE;
}

int reload_request_accept(const struct signalfd_siginfo *signal)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const socklen_t size = offsetof(struct sockaddr_un, sun_path) + 1 + NAME_DIGITS;
    snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1, "%0*x", NAME_DIGITS,
             (unsigned)signal->ssi_int);
    const int connection = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (connection >= 0 && connect(connection, (struct sockaddr *)&address, size) != 0) {
        close(connection);
        return -1;
    }
    return connection;
}

void reload_request_respond(int connection, bool is_applied, const char *text)
{
    char response[CONFIG_ERROR_BYTES_MAX];
    snprintf(response, sizeof(response), "%c%s", is_applied ? APPLIED : REJECTED, text);
    /* A client that gets nothing reports a failure. */
    (void)send(connection, response, strlen(response), MSG_NOSIGNAL);
    close(connection);
}
