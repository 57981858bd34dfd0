/* The login that `raftogramctl login` keeps in $XDG_CONFIG_HOME/raftogram/login.json, or under
 * ~/.config. Each `error` gets one line with the path, the cause and the remedy. */
#ifndef RAFTOGRAM_CTL_STORED_LOGIN_H
#define RAFTOGRAM_CTL_STORED_LOGIN_H

#include "client/cluster.h"

#include <limits.h>
#include <stddef.h>

#define STORED_LOGIN_ERROR_BYTES (2 * PATH_MAX + 512)

struct json_t;

struct stored_login {
    const char *addresses[CLUSTER_ADDRESSES_MAX];
    size_t address_count;
    bool is_forwarding;
    const char *ca; /* PEM, or "system"; NULL: no TLS */
    const char *user_id;
    const char *token;
    bool is_session;     /* login created the token, so logout revokes it */
    char path[PATH_MAX]; /* of the file that was read */
    struct json_t *json; /* owns the strings that were read */
};

/* Errors: ERR_NOT_FOUND (there is no login), ERR_ACCESS (others can read it), ERR_INVALID, ERR_IO,
 * ERR_NOMEM. `out` is zeroed then. */
[[nodiscard]] int stored_login_read(struct stored_login *out, char error[STORED_LOGIN_ERROR_BYTES]);
void stored_login_finish(struct stored_login *login);

/* Creates the directory, and checks that a login can be written. Errors: ERR_IO. */
[[nodiscard]] int stored_login_prepare(char error[STORED_LOGIN_ERROR_BYTES]);
/* Replaces the file in one step, and sets `login->path`. Errors: ERR_IO. */
[[nodiscard]] int stored_login_write(struct stored_login *login,
                                     char error[STORED_LOGIN_ERROR_BYTES]);

bool stored_login_has_address(const struct stored_login *login, const char *address);
/* True if the token of `later` is of the same user, and may go wherever that of `earlier` went. */
bool stored_login_renews(const struct stored_login *later, const struct stored_login *earlier);

#endif
