/* Turns what a client shows into a principal. For frontends.
 *
 * A credential is the value of an `authorization` header, or a certificate that TLS has verified.
 * With both, the header counts. Passwords cost tens of milliseconds each: they are checked one
 * after the other on a thread of dispatch, and at most DISPATCH_LOGINS_MAX wait. A token can take a
 * while too, the first time that this node sees it. */
#ifndef RAFTOGRAM_DISPATCH_LOGIN_H
#define RAFTOGRAM_DISPATCH_LOGIN_H

#include "dispatch/dispatch.h"

/* Passwords that wait for that thread, of all clients and of one address (IPv6: of its /64).
 * Further ones are RESOURCE_EXHAUSTED. Equal ones of one address count once. */
#define DISPATCH_LOGINS_MAX 128
#define DISPATCH_LOGINS_OF_ADDRESS_MAX 32
#define DISPATCH_LOGINS_WAITING_MAX 4096

/* True if callers need a credential. At no cost: to be asked before headers are looked for. */
bool dispatch_wants_login(const struct dispatch *dispatch);

/* True if auth.accounts is enabled. */
bool dispatch_has_accounts(const struct dispatch *dispatch);
/* Grows soon after an account or a token has changed; watchers are then called. */
uint64_t dispatch_accounts_version(const struct dispatch *dispatch);

/* True for an authorization header that takes a while to verify: a name and a password. */
bool dispatch_is_password(struct bytes authorization);
/* True if a secret has the form of a token: for protocols with one field for it or a password. */
bool dispatch_is_token(struct bytes secret);

/* What a client shows. Only read during the call of dispatch_login(). */
struct dispatch_credential {
    struct bytes authorization; /* data NULL: no such header */
    struct bytes token;         /* data not NULL: a bearer token, in place of the header */
    const char *certificate;    /* the first name of its certificate; NULL or "": none */
    int64_t certificate_expires_ms;
    const char *address; /* the client's, without a port */
    /* Nobody can listen: TLS, also up to a trusted proxy, or a client on this machine. Elsewhere a
     * header is refused. */
    bool is_private;
};

/* The memory is the caller's, usually part of a larger object. */
struct dispatch_login {
    /* In: runs once if dispatch_login() returned false, on a thread of dispatch. Must only signal.
     */
    void (*done)(struct dispatch_login *login);
    /* Out. `principal` is the caller's, for dispatch_drop_principal(); NULL: `status` says why. */
    struct principal *principal;
    struct dispatch_status status;
};

/* Returns true when `login` has the result, and false when done() will follow. A client without any
 * credential is UNAUTHENTICATED, TOKEN_MISSING. */
bool dispatch_login(struct dispatch *dispatch, const struct dispatch_credential *credential,
                    struct dispatch_login *login);

/* Looks at a principal again, for a connection that has kept it: replaced if the rules have
 * changed. False: its credential has expired or is not valid any more. */
bool dispatch_refresh_principal(struct dispatch *dispatch, struct principal **principal);
/* True if its account may have changed, so that it should be refreshed. At no cost. Accepts NULL.
 */
bool dispatch_is_outdated(const struct dispatch *dispatch, const struct principal *principal);
/* Both accept NULL. */
struct principal *dispatch_keep_principal(struct principal *principal);
void dispatch_drop_principal(struct principal *principal);

/* ---- connections ---- */

struct client;
struct proxies;

/* http.trusted_proxies, for all frontends. May be NULL. */
const struct proxies *dispatch_trusted_proxies(const struct dispatch *dispatch);

/* The place of a connection among those of its client (limits.per_client.connections). Zeroed:
 * none. One thread at a time. */
struct dispatch_seat {
    struct client *client;
    struct principal *principal;
    bool is_taken;
};

/* False: connections are not limited, and nobody needs a seat. */
bool dispatch_counts_connections(const struct dispatch *dispatch);
/* Counts the connection for its caller, or for another one than before. False: that one has too
 * many, and `status` is RESOURCE_EXHAUSTED. */
bool dispatch_take_seat(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct dispatch_seat *seat, struct dispatch_status *status);
/* Must be called when the connection ends. Accepts a zeroed one. */
void dispatch_leave_seat(struct dispatch *dispatch, struct dispatch_seat *seat);

/* What a client is told of itself. Views; valid as long as the principal. */
struct dispatch_identity {
    const char *subject;
    const char *const *roles;
    size_t role_count;
    int64_t expires_ms; /* wall time; INT64_MAX: never */
    bool is_guest;
};
struct dispatch_identity dispatch_identify(const struct principal *principal);
/* False if only one is a guest, or both are guests of different channels. */
bool dispatch_have_same_channels(const struct principal *a, const struct principal *b);
/* Appends what its roles allow as JSON: a list with an object for each, as auth.roles has it. */
void dispatch_append_grants(struct dispatch *dispatch, const struct principal *principal,
                            struct buf *out);
/* True if a list of what the caller can do should have the method: a role allows it somewhere.
 * Reading always counts, because anyone may become a member of a private channel. It decides no
 * call and audits nothing. `principal` may be NULL. */
bool dispatch_offers(struct dispatch *dispatch, const struct principal *principal,
                     const struct dispatch_method *method);
/* Appends `,"allRoles":[…],"roleGrants":{…}`, the names of auth.roles and what each allows, if the
 * principal may grant them. */
void dispatch_append_all_roles(struct dispatch *dispatch, const struct principal *principal,
                               struct buf *out);

#endif
