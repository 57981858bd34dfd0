/* Opens the cluster from the flags, the environment and the stored login, in that order.
 *
 * The stored login applies only if no address is given, or if it has every address that is given.
 * For any other address, a command runs as if there were no stored login. */
#ifndef RAFTOGRAM_CTL_CONNECTION_H
#define RAFTOGRAM_CTL_CONNECTION_H

#include "cli/arguments.h"
#include "client/cluster.h"
#include "client/credentials.h"
#include "client/stored_login.h"

enum connection_purpose {
    CONNECTION_AS_CALLER, /* calls carry the caller's token, if there is one */
    CONNECTION_FOR_LOGIN, /* calls carry a password, and no token */
};

/* Must not move while it is open. */
struct connection {
    struct cluster *cluster;
    struct credentials credentials;
    struct stored_login login;   /* zeroed if there is none */
    bool uses_login;             /* it applies */
    const char *foreign_address; /* the first one given that it does not have; may be NULL */
    const struct arguments *arguments;
};

/* Completes `arguments` from the stored login; they are valid until connection_close(). Returns 0,
 * or an exit code after a line on stderr. */
[[nodiscard]] int connection_open(struct connection *connection, struct arguments *arguments,
                                  enum connection_purpose purpose);
void connection_close(struct connection *connection);

/* After a command that failed with `code`, says on stderr what the stored login has to do with it.
 */
void connection_explain(const struct connection *connection, int code);

#endif
