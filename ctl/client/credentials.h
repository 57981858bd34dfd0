/* The files of -ca, -cert, -key and -token-file. A long-running subcommand outlives its token or
 * certificate, so they can be read again. */
#ifndef RAFTOGRAM_CTL_CREDENTIALS_H
#define RAFTOGRAM_CTL_CREDENTIALS_H

#include "base/buf.h"
#include "client/stored_login.h"
#include "rpc/rpc.h"

/* Twice the largest token, as UTF-16. */
#define CREDENTIALS_TOKEN_FILE_BYTES_MAX 32768

/* Paths; NULL where the flag is absent. */
struct credential_files {
    const char *ca; /* or "system" */
    const char *cert;
    const char *key;
    const char *token;
};

struct credentials {
    struct credential_files files;
    const char *stored_ca;            /* PEM, in place of files.ca; may be NULL */
    const struct stored_login *login; /* has the token, in place of files.token; may be NULL */
    bool sends_password;              /* requests need the same protection as a token */
    struct buf ca;
    struct buf cert;
    struct buf key;
    struct buf authorization;
    struct rpc_client_tls tls;
};

/* Reads `files`. The buffers must be zeroed. Returns 0, or EXIT_USAGE after a line on stderr. */
[[nodiscard]] int credentials_load(struct credentials *credentials);
void credentials_finish(struct credentials *credentials);

/* Reads the files again, and returns whether any has changed. An invalid file may be in the middle
 * of being replaced, so the earlier credentials then stay in use. */
bool credentials_reload(struct credentials *credentials);

/* Replaces the token. */
void credentials_set_token(struct credentials *credentials, const char *token);

/* Both results are valid until the next reload, and NULL without TLS or without a token. */
const struct rpc_client_tls *credentials_tls(struct credentials *credentials);
const char *credentials_authorization(struct credentials *credentials);

/* Returns the token in saved text, without white space, quotes, "Authorization:" and "Bearer". */
struct bytes credentials_find_token(struct bytes text);

#endif
