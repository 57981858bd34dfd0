/* A provider's discovery document (OpenID Connect Discovery 1.0). Pure. */
#ifndef RAFTOGRAM_PROVIDER_DISCOVERY_H
#define RAFTOGRAM_PROVIDER_DISCOVERY_H

#include "fetch/fetch.h"

#define DISCOVERY_BYTES_MAX (256u << 10)

/* A URL that the document lacks is "". */
struct discovery {
    char jwks_uri[FETCH_URL_BYTES_MAX + 1];
    char authorization_endpoint[FETCH_URL_BYTES_MAX + 1];
    char token_endpoint[FETCH_URL_BYTES_MAX + 1];
    char userinfo_endpoint[FETCH_URL_BYTES_MAX + 1];
    bool wants_secret_in_body; /* it lists client_secret_post, and not client_secret_basic */
    bool lists_email;          /* among its scopes */
    bool offers_email;         /* it lists that scope, or none: the list is optional */
    bool sends_issuer;         /* its responses have `iss` (RFC 9207) */
};

void discovery_url(const char *issuer, char out[FETCH_URL_BYTES_MAX + 1]);

/* Reads the document of `issuer`. Without `is_for_login` only jwks_uri is read, because an issuer
 * such as Kubernetes has nothing else. `error` is a phrase to follow the document's URL.
 * Errors: ERR_INVALID. */
[[nodiscard]] int discovery_parse(struct bytes text, const char *issuer, bool is_for_login,
                                  struct discovery *out, char *error, size_t error_size);

#endif
