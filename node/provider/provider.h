/* Talks to identity providers: keeps auth supplied with their keys, and runs the client's side of
 * the OpenID Connect code flow. Any thread may call, unless a function says otherwise.
 *
 * Each key source in use has a thread. It fetches the keys at the start, after a reload, every hour
 * and on demand, and keeps the last good set in the data_dir.
 *
 * Reading order: provider.c, config.c, source.c, discovery.c, cache.c, flow.c, login.c. */
#ifndef RAFTOGRAM_PROVIDER_PROVIDER_H
#define RAFTOGRAM_PROVIDER_PROVIDER_H

#include "auth/provider.h"
#include "base/metric.h"

#define PROVIDER_TIMEOUT_MS 5000 /* of one request */
#define PROVIDER_WAITERS_MAX 4096
/* Logins that wait for the provider. Far below FETCH_REQUESTS_MAX, so keys can still be fetched. */
#define PROVIDER_LOGINS_MAX 32
#define PROVIDER_LOGINS_OF_ADDRESS_MAX 8
#define PROVIDER_ERROR_BYTES_MAX 1024

struct fetch;
struct provider;

/* ---- configuration ---- */

struct provider_config;

/* Copies the settings, and reads auth.ca_file and the client secret. On error `error` is one line
 * that begins with the path or the key.
 * Errors: ERR_INVALID, ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int provider_config_read(const struct auth_settings *settings,
                                       struct provider_config **out, char *error,
                                       size_t error_size);
/* Accepts NULL. */
void provider_config_release(struct provider_config *config);

/* ---- lifetime: one thread at a time ---- */

/* Hands the saved keys to auth. Takes ownership of `config`. `auth`, `fetch` and `data_dir` must
 * outlive the provider. */
[[nodiscard]] struct provider *provider_create(struct auth *auth, struct fetch *fetch,
                                               const char *data_dir,
                                               struct provider_config *config);
/* Starts fetching. Errors: ERR_NOMEM. */
[[nodiscard]] int provider_start(struct provider *provider);
/* Call it after auth_commit() of the same settings. Takes ownership of `config`. */
void provider_reconfigure(struct provider *provider, struct provider_config *config);
/* Call it once, after fetch_stop(). Returns false if a thread hangs on the disk: the provider must
 * then not be destroyed. Accepts NULL. */
bool provider_stop(struct provider *provider);
/* After provider_stop(). Accepts NULL. */
void provider_destroy(struct provider *provider);

struct metric_source *provider_metrics(struct provider *provider);

/* ---- keys ---- */

/* Fetches a source's keys now, or joins a fetch in progress. Returns false if it may not: the
 * source is not in use, was fetched on demand in the last 10 s, or has too many waiters. Otherwise
 * `done` runs once, on another thread, when the fetch has succeeded or failed: within twice
 * PROVIDER_TIMEOUT_MS. It must not block. */
bool provider_await_keys(struct provider *provider, enum auth_key_source source,
                         void (*done)(void *context), void *context);

/* ---- the code flow ---- */

/* Copies auth.oidc.label. Returns false if OpenID Connect is off. */
bool provider_get_label(struct provider *provider, char *out, size_t out_size);

/* False while the provider's endpoints are not known: provider_await_keys() fetches them too. */
bool provider_is_discovered(struct provider *provider);

/* True if the provider offers the scope `email`, and the settings do not ask for it. */
bool provider_can_add_email(struct provider *provider);

/* Starts a login, and stores nothing. Writes the URL of the authentication request to `location`,
 * and the text that the browser must present at the callback to `secrets`. Both are empty before.
 * `wants_email` adds the scope `email` if the provider offers it.
 * Errors: ERR_NOT_FOUND (the provider's endpoints are not known), ERR_NOMEM. */
[[nodiscard]] int provider_begin_login(struct provider *provider, const char *redirect_uri,
                                       bool wants_email, struct buf *location, struct buf *secrets);

/* The provider's response, as a browser delivers it. An absent argument has data NULL. */
struct provider_callback {
    struct bytes code;
    struct bytes state;
    struct bytes issuer;
    struct bytes error;
    struct bytes error_description;
    struct bytes secrets;
    const char *redirect_uri; /* must stay valid until the login ends */
    const char *address;      /* the client's */
    int64_t not_before_ms;    /* not 0: the person must have authenticated since this wall time */
    bool wants_email;         /* a newcomer's address is checked */
    bool needs_email;         /* it could restrict them */
    bool has_addresses;       /* the cluster knows any */
};

/* With rc 0, `person` is the callee's, for principal_drop(). Otherwise `error` is a sentence for
 * the person, valid during the call, and rc is ERR_INVALID (this browser did not start the login),
 * ERR_ACCESS (refused), ERR_FULL (too many logins) or another error (try again later).
 * With rc 0, `error` is empty unless the person must not get a new account now.
 * `email` is the claim, verified or not, or empty. It is valid during the call. */
typedef void (*provider_login_fn)(void *context, int rc, struct principal *person,
                                  const char *email, const char *error);

/* Redeems the code, and validates the ID token. `callback` is only read during the call. `done`
 * runs once, on any thread, possibly inside this call, and within six times PROVIDER_TIMEOUT_MS.
 * It must not block. */
void provider_finish_login(struct provider *provider, const struct provider_callback *callback,
                           provider_login_fn done, void *context);

#endif
