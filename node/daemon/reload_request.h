/* -reload PID: asks a running node to reload, and receives the result.
 *
 * The client listens on an abstract Unix socket whose name the kernel has chosen, and queues a
 * signal that carries the name. The node connects at once, and after its reload sends the result,
 * and the path of its configuration. So the node has no socket to protect, and whoever may send it
 * SIGHUP may ask. */
#ifndef RAFTOGRAM_DAEMON_RELOAD_REQUEST_H
#define RAFTOGRAM_DAEMON_RELOAD_REQUEST_H

#include "config/config.h"

#include <limits.h>
#include <signal.h>
#include <stddef.h>
#include <sys/signalfd.h>
#include <sys/types.h>

/* A process ignores it by default, so it harms none that is not a node. */
#define RELOAD_REQUEST_SIGNAL SIGURG
#define RELOAD_REQUESTS_MAX 16 /* that wait for the next reload */
#define RELOAD_RESULT_BYTES_MAX (CONFIG_ERROR_BYTES_MAX + 128)

/* Blocks until the node has reloaded. `text` gets a line for the operator, also on error.
 * `config_path` gets the node's -config, or "" if it has none.
 * Errors: ERR_INVALID (the node has rejected a file, or would not start again), ERR_IO (there is no
 * result). */
[[nodiscard]] int reload_request_send(pid_t node, char config_path[static PATH_MAX], char *text,
                                      size_t text_size);

/* True if the signal is such a request. */
bool reload_request_is_signal(const struct signalfd_siginfo *signal);
/* Returns the connection to the signal's client, or -1 if that is gone. Never blocks. */
[[nodiscard]] int reload_request_accept(const struct signalfd_siginfo *signal);
/* Sends what reload_request_send() returns, and closes the connection. Never blocks. */
void reload_request_respond(int connection, bool is_success, const char *text,
                            const char *config_path);

#endif
