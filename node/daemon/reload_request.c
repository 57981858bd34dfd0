/* Both ends of a request to reload. */
#include "daemon/reload_request.h"

#include "base/clock.h"
#include "base/errors.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define NAME_DIGITS 5 /* hexadecimal, after a NUL: see "Autobind feature" in unix(7) */
#define ACCEPT_TIMEOUT_NS (10 * NS_PER_S)
#define REPEAT_MS 250
/* The first byte of the response, whose other bytes are text. */
#define SUCCESS '+'
#define FAILURE '-'

static bool is_peer(int connection, pid_t process)
{
    struct ucred peer;
    socklen_t size = sizeof(peer);
    return getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
           peer.pid == process;
}

/* ---- the client ---- */

static int fail(pid_t node, const char *reason, char *text, size_t text_size)
{
    snprintf(text, text_size, "process %d: %s", (int)node, reason);
    return ERR_IO;
}

/* Returns the name, or -1 with errno. */
static int start_listening(int listener)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    socklen_t size = sizeof(address);
    if (bind(listener, (struct sockaddr *)&address, sizeof(address.sun_family)) != 0 ||
        listen(listener, SOMAXCONN) != 0 ||
        getsockname(listener, (struct sockaddr *)&address, &size) != 0) {
        return -1;
    }
    return (int)strtol(address.sun_path + 1, NULL, 16);
}

/* The signal is repeated, because it merges with another client's that is pending. Any local
 * process can connect, but only the node's result counts. Returns the connection, or -1 with errno.
 */
static int call_node(int listener, pid_t node)
{
    const union sigval name = {.sival_int = start_listening(listener)};
    const uint64_t end_ns = clock_monotonic_ns(clock_system()) + ACCEPT_TIMEOUT_NS;
    while (name.sival_int >= 0 && sigqueue(node, RELOAD_REQUEST_SIGNAL, name) == 0) {
        (void)poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, REPEAT_MS);
        const int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        if (connection >= 0 && is_peer(connection, node)) {
            return connection;
        }
        if (connection >= 0) {
            close(connection);
        }
        if (clock_monotonic_ns(clock_system()) >= end_ns) {
            errno = ETIMEDOUT;
            break;
        }
    }
    return -1;
}

static int receive(int connection, pid_t node, char *text, size_t text_size)
{
    char response[RELOAD_RESULT_BYTES_MAX];
    const ssize_t size = recv(connection, response, sizeof(response), 0);
    if (size <= 0) {
        return fail(node, "the node has stopped before it reloaded", text, text_size);
    }
    snprintf(text, text_size, "%.*s", (int)size - 1, response + 1);
    return response[0] == SUCCESS ? 0 : ERR_INVALID;
}

int reload_request_send(pid_t node, char config_path[static PATH_MAX], char *text, size_t text_size)
{
    const int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (listener < 0) {
        return fail(node, strerror(errno), text, text_size);
    }
    const int connection = call_node(listener, node);
    const int number = errno;
    close(listener);
    if (connection < 0) {
        const char *reason =
            number == ETIMEDOUT ? "no response; check that it is not stopped" : strerror(number);
        return fail(node, reason, text, text_size);
    }
    const int rc = receive(connection, node, text, text_size);
    const ssize_t size = recv(connection, config_path, PATH_MAX - 1, 0);
    config_path[size > 0 ? size : 0] = '\0';
    close(connection);
    return rc;
}

/* ---- the node ---- */

bool reload_request_is_signal(const struct signalfd_siginfo *signal)
{
    return (int)signal->ssi_signo == RELOAD_REQUEST_SIGNAL && signal->ssi_code == SI_QUEUE;
}

int reload_request_accept(const struct signalfd_siginfo *signal)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const socklen_t size = offsetof(struct sockaddr_un, sun_path) + 1 + NAME_DIGITS;
    snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1, "%0*x", NAME_DIGITS,
             (unsigned)signal->ssi_int);
    const int connection = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    /* If the client has given up, any user may have taken its name. Errors can quote the files. */
    if (connection >= 0 && (connect(connection, (struct sockaddr *)&address, size) != 0 ||
                            !is_peer(connection, (pid_t)signal->ssi_pid))) {
        close(connection);
        return -1;
    }
    return connection;
}

void reload_request_respond(int connection, bool is_success, const char *text,
                            const char *config_path)
{
    char response[RELOAD_RESULT_BYTES_MAX];
    snprintf(response, sizeof(response), "%c%s", is_success ? SUCCESS : FAILURE, text);
    /* A client that gets nothing reports a failure. */
    (void)send(connection, response, strlen(response), MSG_NOSIGNAL);
    if (config_path != NULL) {
        (void)send(connection, config_path, strlen(config_path), MSG_NOSIGNAL);
    }
    close(connection);
}
