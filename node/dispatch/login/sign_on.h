/* Identity providers, as logins and frontends see them. Any thread. */
#ifndef RAFTOGRAM_DISPATCH_SIGN_ON_H
#define RAFTOGRAM_DISPATCH_SIGN_ON_H

#include "dispatch/dispatch.h"

#define SIGN_ON_LABEL_BYTES_MAX 256 /* terminated */
#define SIGN_ON_TICKET_BYTES_MAX 96
#define SIGN_ON_IDENTITY_CHARS 43 /* the hash of an issuer and a `sub`, in base64url */

/* The memory is the caller's until done(). */
struct sign_on_waiter {
    /* Runs once, on another thread, possibly before sign_on_await_keys() has returned. Must not
     * block. */
    void (*done)(struct sign_on_waiter *waiter);
};

/* For a bearer JWT with an unknown key: fetches auth.jwt.jwks_url. Returns false if no fetch is
 * allowed now, or too many wait. Otherwise done() follows within 10 s, whatever the outcome. */
[[nodiscard]] bool sign_on_await_keys(struct dispatch *dispatch, struct sign_on_waiter *waiter);

/* Returns auth.oidc.label, which may be empty, in `buffer`; NULL if OpenID Connect is off. */
const char *sign_on_label(struct dispatch *dispatch, char buffer[SIGN_ON_LABEL_BYTES_MAX]);

/* ---- the OpenID Connect code flow ----
 *
 * State, nonce and PKCE bind a callback to the browser that began, but not to who authenticated.
 * Whoever reads the URL of a flow can authenticate there, and send the browser to the callback. A
 * connection therefore takes two flows. The first changes nothing, and finds an identity for the
 * person to confirm. The second connects that identity, and no other. Only the person can refuse
 * somebody else's identity that the first flow offers. */

/* Valid during the callback. */
struct sign_on_result {
    /* DISPATCH_INVALID_ARGUMENT: the browser did not start this login, so its cookie is still
     * good for the one that it did start. The message is a sentence for the person. */
    struct dispatch_status status;
    /* Of sign_on_begin(): where to send the browser, and the value of its cookie. */
    const char *location;
    const char *secrets;
    /* Of sign_on_finish(): the new session; NULL after the first flow of a connection. */
    const char *token;
    const char *user_id;
    int64_t expires_ms;
    const char *offered_email; /* for SetEmail, and may be empty; NULL: do not offer that */
    /* After either flow of a connection, else NULL: who has authenticated, for the second flow and
     * for people. */
    const char *identity;
    const char *identity_name;
};

/* Runs once, on any thread, possibly inside the call. Must not block. */
typedef void (*sign_on_done_fn)(void *context, const struct sign_on_result *result);

/* `redirect_uri` and `address` must stay valid until the callback. */
struct sign_on_request {
    const char *redirect_uri;
    const char *address;   /* the client's */
    struct bytes secrets;  /* the value of the cookie */
    struct bytes ticket;   /* for sign_on_begin(): of ConnectIdentity; empty: an ordinary login */
    struct bytes identity; /* with a ticket: the confirmed one; empty: the first flow */
    bool must_ask;         /* for sign_on_begin(): the provider's own session does not suffice */
    uint16_t device;       /* for sign_on_finish(): see base/device.h */
    /* The decoded arguments of the provider's response. An absent one has data NULL. */
    struct bytes code;
    struct bytes state;
    struct bytes issuer;
    struct bytes error;
    struct bytes error_description;
};

/* Both need sign_on_label() to have returned a label. */

/* Starts a login. Reads only `redirect_uri`, `ticket`, `identity` and `must_ask`. The secrets
 * begin with the state and a dot. */
void sign_on_begin(struct dispatch *dispatch, const struct sign_on_request *request,
                   sign_on_done_fn done, void *context);
/* Redeems the code, and creates a session, with an account for it if there is none. If the
 * provider may have refused an added scope, the result is that of sign_on_begin(). */
void sign_on_finish(struct dispatch *dispatch, const struct sign_on_request *request,
                    sign_on_done_fn done, void *context);

#endif
