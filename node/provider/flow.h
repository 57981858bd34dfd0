/* The messages of the authorization code flow (OpenID Connect Core 3.1, RFC 7636). No I/O. Output
 * is appended to buffers, which keep any error. */
#ifndef RAFTOGRAM_PROVIDER_FLOW_H
#define RAFTOGRAM_PROVIDER_FLOW_H

#include "provider/config.h"
#include "provider/discovery.h"

#define FLOW_SECRET_CHARS 43 /* 256 bits in base64url */
#define FLOW_CODE_BYTES_MAX 8192

/* Independent random values, which bind a login to the browser that started it. */
struct flow_secrets {
    char state[FLOW_SECRET_CHARS + 1];
    char nonce[FLOW_SECRET_CHARS + 1];
    char verifier[FLOW_SECRET_CHARS + 1];
};

/* Appends new secrets, as text that is valid in a cookie. */
void flow_create_secrets(struct buf *out);
/* Returns false unless `text` has the form that flow_create_secrets() writes. */
bool flow_read_secrets(struct bytes text, struct flow_secrets *out);

/* `wants_email` adds the scope `email` if the provider offers it. */
void flow_append_authentication_url(const struct auth_oidc *oidc, const struct discovery *discovery,
                                    const char *redirect_uri, const struct flow_secrets *secrets,
                                    bool wants_email, struct buf *out);

/* Decides whether the code of a callback may be redeemed. `error` is a sentence for the person.
 * Errors: ERR_INVALID (the browser did not start this login), ERR_ACCESS. */
[[nodiscard]] int flow_check_callback(const struct provider_callback *callback, const char *issuer,
                                      struct flow_secrets *secrets,
                                      char error[PROVIDER_ERROR_BYTES_MAX]);

/* `header` stays empty unless the client authenticates with client_secret_basic. */
void flow_append_token_request(const struct provider_config *config,
                               const struct discovery *discovery, struct bytes code,
                               const char *redirect_uri, const struct flow_secrets *secrets,
                               struct buf *header, struct buf *body);

/* `access_token` stays empty if there is none. `error` is a sentence for the person.
 * Errors: ERR_ACCESS (refused), ERR_IO (any other response). */
[[nodiscard]] int flow_read_token_response(int status, struct bytes body, struct buf *id_token,
                                           struct buf *access_token,
                                           char error[PROVIDER_ERROR_BYTES_MAX]);
/* What a token response says of the scopes that show an address: `email`, and `profile` if it is
 * configured, because a user name can be one. */
enum flow_grant { FLOW_GRANT_UNSTATED, FLOW_GRANT_PARTIAL, FLOW_GRANT_FULL };
enum flow_grant flow_read_grant(const struct auth_oidc *oidc, struct bytes body);

#endif
