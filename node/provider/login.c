/* One login: from the callback through the token endpoint, the keys and userinfo to a person. Each
 * step runs on the thread that ended the one before it. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text_file.h"
#include "provider/flow.h"
#include "provider/provider_internal.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESPONSE_BYTES_MAX (128u << 10)

static_assert(PROVIDER_LOGINS_MAX + AUTH_KEY_SOURCE_COUNT <= FETCH_REQUESTS_MAX,
              "logins must leave requests for the keys");

struct login {
    struct list link; /* of provider->logins, once it is admitted */
    struct in6_addr network;
    struct provider *provider;
    struct provider_config *config;
    struct discovery discovery;
    struct flow_secrets secrets;
    struct buf code;
    const char *redirect_uri;
    int64_t not_before_ms;
    bool has_issuer; /* the callback named it */
    struct buf id_token;
    struct buf access_token;
    struct buf userinfo;
    bool has_awaited_keys;
    bool has_asked_userinfo;
    bool misses_email; /* because of an outage of userinfo */
    bool wants_email;
    bool needs_email;
    bool has_addresses;
    enum flow_grant grant;
    struct auth_claims claims;
    char error[PROVIDER_ERROR_BYTES_MAX];
    provider_login_fn done;
    void *context;
};

bool provider_can_add_email(struct provider *provider)
{
    pthread_mutex_lock(&provider->lock);
    const bool can_add = provider->sources[AUTH_KEYS_OIDC].discovery.offers_email &&
                         !auth_requests_email(&provider->config->oidc);
    pthread_mutex_unlock(&provider->lock);
    return can_add;
}

int provider_begin_login(struct provider *provider, const char *redirect_uri, bool wants_email,
                         struct buf *location, struct buf *secrets)
{
    struct flow_secrets parts;
    flow_create_secrets(secrets);
    if (!flow_read_secrets(buf_bytes(secrets), &parts)) {
        return ERR_NOMEM;
    }
    pthread_mutex_lock(&provider->lock);
    const struct discovery *discovery = &provider->sources[AUTH_KEYS_OIDC].discovery;
    bool is_known = discovery->authorization_endpoint[0] != '\0';
    if (is_known) {
        flow_append_authentication_url(&provider->config->oidc, discovery, redirect_uri, &parts,
                                       wants_email, location);
    }
    pthread_mutex_unlock(&provider->lock);
    return !is_known ? ERR_NOT_FOUND : buf_failed(location) ? ERR_NOMEM : 0;
}

/* ---- the end ---- */

/* `detail` is for the log alone, and may be NULL. */
static void end(struct login *login, int rc, struct principal *person, const char *detail)
{
    struct provider *provider = login->provider;
    uint64_t suppressed = 0;
    pthread_mutex_lock(&provider->lock);
    list_remove(&login->link);
    provider->counts.logins++;
    provider->counts.logins_failed += rc != 0;
    bool is_logged =
        rc != 0 && log_limit_passes(&provider->login_log, clock_monotonic_ns(clock_system()),
                                    login->error, &suppressed);
    pthread_mutex_unlock(&provider->lock);
    if (is_logged) {
        log_warn("provider", "a single sign-on failed", LOG_STR("event", "oidc_login_failed"),
                 LOG_STR("reason", login->error), LOG_STR("detail", detail),
                 LOG_U64("suppressed", suppressed));
    }
    login->done(login->context, rc, person, login->claims.email, login->error);
    provider_config_release(login->config);
    buf_finish(&login->code);
    buf_finish(&login->id_token);
    buf_finish(&login->access_token);
    buf_finish(&login->userinfo);
    free(login);
}

static void fail(struct login *login, int rc, const char *text, const char *detail)
{
    snprintf(login->error, sizeof(login->error), "%s", text);
    end(login, rc, NULL, detail);
}

static void fail_to_reach(struct login *login, const char *detail)
{
    fail(login, ERR_IO, "The identity provider cannot be reached. Try again later.", detail);
}

/* ---- the steps, last first ---- */

static void verify(void *context);

static void send_request(struct login *login, const char *url, struct buf *authorization,
                         const struct buf *body, fetch_done_fn done)
{
    const struct fetch_request request = {
        .url = url,
        .headers = {"Accept: application/json",
                    authorization->size > 0 ? buf_text(authorization) : NULL},
        .body = body != NULL ? buf_bytes(body) : (struct bytes){0},
        .ca = buf_bytes(&login->config->ca),
        .response_bytes_max = RESPONSE_BYTES_MAX,
        .timeout_ms = PROVIDER_TIMEOUT_MS,
    };
    int rc = buf_failed(authorization) || (body != NULL && buf_failed(body))
                 ? ERR_NOMEM
                 : fetch_start(login->provider->fetch, &request, done, login);
    if (rc != 0) {
        fail_to_reach(login, error_text(rc));
    }
}

/* Going on without a configured claim would take the person's roles away, or create an account that
 * is wrong for good. */
static void on_userinfo(void *context, const struct fetch_response *response)
{
    struct login *login = context;
    if (response->rc == 0 && response->status == 200 &&
        bytes_has_prefix(text_trim(response->body), bytes_of_text("{"))) {
        buf_append(&login->userinfo, response->body.data, response->body.size);
    }
    /* Without the address, a guest would get a member's account, which outlasts the outage. */
    const bool is_outage = response->rc != 0 || response->status == 429 || response->status >= 500;
    login->misses_email = is_outage && login->claims.lacks_requested_email;
    if (login->userinfo.size > 0 || !login->claims.lacks_configured) {
        verify(login);
    } else if (response->rc != 0) {
        fail_to_reach(login, response->error);
    } else {
        snprintf(login->error, sizeof(login->error),
                 "The identity provider sent no user information as JSON (HTTP status %d). Try "
                 "again later.",
                 response->status);
        /* RFC 6750, 3: the reason of a refusal is in this header. */
        char challenge[PROVIDER_ERROR_BYTES_MAX];
        fetch_copy_header(response, "WWW-Authenticate", challenge, sizeof(challenge));
        /* Some providers quote the token there, and the copy may end within it. */
        char beginning[16];
        snprintf(beginning, sizeof(beginning), "%s", buf_text(&login->access_token));
        char *token = strstr(challenge, beginning);
        if (token != NULL) {
            *token = '\0';
        }
        end(login, ERR_IO, NULL, challenge[0] != '\0' ? challenge : login->claims.names);
    }
}

static void request_userinfo(struct login *login)
{
    SCOPED(buf) header = {};
    login->has_asked_userinfo = true;
    buf_printf(&header, "Authorization: Bearer %s", buf_text(&login->access_token));
    send_request(login, login->discovery.userinfo_endpoint, &header, NULL, on_userinfo);
}

static enum auth_result check_id_token(struct login *login, struct principal **person,
                                       struct auth_login *attempt)
{
    const struct auth_id_token id = {.text = buf_bytes(&login->id_token),
                                     .nonce = bytes_of_text(login->secrets.nonce),
                                     .userinfo = buf_bytes(&login->userinfo),
                                     .not_before_ms = login->not_before_ms,
                                     .has_added_email =
                                         login->wants_email && login->discovery.offers_email};
    struct auth_rules *rules = auth_acquire(login->provider->auth);
    enum auth_result result =
        auth_verify_id_token(rules, &id, cluster_time_ms(), person, &login->claims, attempt);
    /* It comes straight from the provider, so it is enough that one of two clocks accepts it. */
    const int64_t rival_ms = cluster_time_rival_ms();
    if (rival_ms != 0 && auth_depends_on_clock(result, attempt)) {
        result = auth_verify_id_token(rules, &id, rival_ms, person, &login->claims, attempt);
    }
    auth_release(rules);
    return result;
}

static void log_no_roles(const struct login *login, const struct principal *person)
{
    struct provider *provider = login->provider;
    uint64_t suppressed = 0;
    pthread_mutex_lock(&provider->lock);
    bool is_logged = log_limit_passes(&provider->roles_log, clock_monotonic_ns(clock_system()),
                                      person->subject, &suppressed);
    pthread_mutex_unlock(&provider->lock);
    if (is_logged) {
        log_warn("provider",
                 "a single sign-on yields no role: check auth.roles_claim and auth.role_map, and "
                 "that the provider puts the claim into the ID token or userinfo",
                 LOG_STR("event", "oidc_no_roles"), LOG_STR("sub", person->subject),
                 LOG_STR("claims", login->claims.names), LOG_U64("suppressed", suppressed));
    }
}

static void warn(const struct login *login, const char *event, const char *text)
{
    struct provider *provider = login->provider;
    uint64_t suppressed = 0;
    pthread_mutex_lock(&provider->lock);
    bool is_logged = log_limit_passes(&provider->login_log, clock_monotonic_ns(clock_system()),
                                      event, &suppressed);
    pthread_mutex_unlock(&provider->lock);
    if (is_logged) {
        log_warn("provider", text, LOG_STR("event", event), LOG_U64("suppressed", suppressed));
    }
}

/* A person can remove a scope from the request, which looks like a provider that drops it. So only
 * the operator can excuse it. */
static bool is_email_withheld(const struct login *login)
{
    if (!login->needs_email || !login->claims.lacks_requested_email ||
        login->config->oidc.allows_missing_email) {
        return false;
    }
    if (login->grant != FLOW_GRANT_UNSTATED) {
        return login->grant == FLOW_GRANT_PARTIAL;
    }
    /* RFC 6749, 5.1: an unstated scope is the one that reached the provider. A team that uses no
     * addresses is not locked out just because somebody was erased. */
    return login->discovery.lists_email || (login->discovery.offers_email && login->has_addresses);
}

/* Without any address, a guest or a leaver cannot be told from a new member. A user name may be
 * one. */
static bool is_email_absent(const struct login *login, const struct principal *person)
{
    const bool has_email =
        strchr(login->claims.email, '@') != NULL || strchr(person->profile.usernames, '@') != NULL;
    return !has_email && login->needs_email && login->has_addresses &&
           !login->config->oidc.allows_missing_email;
}

/* Returns why the person must not get a new account, or "". */
static const char *check_email(const struct login *login, const struct principal *person)
{
    if (login->misses_email) {
        warn(login, "oidc_userinfo_failed",
             "userinfo is unavailable, so single sign-on creates no accounts");
        return "The identity provider cannot send your mail address now. Try again later. If this "
               "lasts, your administrator must make its userinfo endpoint reachable, or add the "
               "claim email to the ID token.";
    }
    if (is_email_withheld(login)) {
        warn(login, "oidc_email_withheld",
             "the scope email was not granted, and such a login creates no account: allow it for "
             "this client, or set auth.oidc.allow_missing_email and block guests "
             "and leavers at the provider");
        return "Your first login needs your mail address. Log in again and agree to share it. "
               "Otherwise your administrator must allow the scope email at the provider, or "
               "set auth.oidc.allow_missing_email.";
    }
    if (is_email_absent(login, person)) {
        warn(login, "oidc_email_missing",
             "the provider sent no address, and such a login creates no account: have it send the "
             "claim email, or set auth.oidc.allow_missing_email and block guests and leavers at "
             "the provider");
        return "Your first login needs your mail address, and the identity provider sent none. "
               "Your administrator must add it there, or set auth.oidc.allow_missing_email.";
    }
    return "";
}

static void verify(void *context)
{
    struct login *login = context;
    struct principal *person = NULL;
    struct auth_login attempt = {.reason = ""};
    enum auth_result result = check_id_token(login, &person, &attempt);
    if (result == AUTH_KEY_UNKNOWN && !login->has_awaited_keys) {
        login->has_awaited_keys = true;
        if (provider_await_keys(login->provider, AUTH_KEYS_OIDC, verify, login)) {
            return;
        }
        /* A fetch may have ended just now. */
        result = check_id_token(login, &person, &attempt);
    }
    if (result == AUTH_KEY_UNKNOWN) {
        fail(login, ERR_IO,
             "The identity provider's signing key is not known yet. Try again in a few seconds.",
             attempt.label);
    } else if (cluster_time_is_unconfirmed() && auth_depends_on_clock(result, &attempt)) {
        fail(login, ERR_IO, "The server's clock is not confirmed yet. Try again later.",
             attempt.label);
    } else if (result != AUTH_OK) {
        snprintf(login->error, sizeof(login->error),
                 "The identity provider's response is not valid: %s. Tell your administrator.",
                 attempt.reason);
        end(login, result == AUTH_NO_MEMORY ? ERR_NOMEM : ERR_ACCESS, NULL, attempt.label);
    } else if (login->claims.is_incomplete && !login->has_asked_userinfo &&
               login->access_token.size > 0 && login->discovery.userinfo_endpoint[0] != '\0') {
        principal_drop(person);
        request_userinfo(login);
    } else {
        if (person->role_count == 0) {
            log_no_roles(login, person);
        }
        snprintf(login->error, sizeof(login->error), "%s", check_email(login, person));
        end(login, 0, person, NULL);
    }
}

static void on_tokens(void *context, const struct fetch_response *response)
{
    struct login *login = context;
    if (response->rc != 0) {
        fail_to_reach(login, response->error);
        return;
    }
    int rc = flow_read_token_response(response->status, response->body, &login->id_token,
                                      &login->access_token, login->error);
    if (rc != 0) {
        end(login, rc, NULL, NULL);
    } else if (buf_failed(&login->id_token) || buf_failed(&login->access_token)) {
        fail_to_reach(login, error_text(ERR_NOMEM));
    } else {
        login->grant = flow_read_grant(&login->config->oidc, response->body);
        verify(login);
    }
}

static void request_tokens(void *context)
{
    struct login *login = context;
    struct provider *provider = login->provider;
    pthread_mutex_lock(&provider->lock);
    /* After a reload, the code and the secret must not go to another issuer. */
    if (strcmp(login->config->oidc.issuer, provider->config->oidc.issuer) == 0) {
        login->discovery = provider->sources[AUTH_KEYS_OIDC].discovery;
    }
    pthread_mutex_unlock(&provider->lock);
    if (login->discovery.token_endpoint[0] == '\0') {
        fail_to_reach(login, "its discovery document has not been fetched");
        return;
    }
    if (login->discovery.sends_issuer && !login->has_issuer) { /* RFC 9207, 2.4 */
        fail(login, ERR_ACCESS, "The response does not name its issuer. Log in again.", NULL);
        return;
    }
    SCOPED(buf) header = {}, body = {.failed = buf_failed(&login->code)};
    flow_append_token_request(login->config, &login->discovery, buf_bytes(&login->code),
                              login->redirect_uri, &login->secrets, &header, &body);
    send_request(login, login->discovery.token_endpoint, &header, &body, on_tokens);
}

/* ---- admission ---- */

/* One client has a whole /64 of IPv6. An IPv4 address goes into the other half. */
static struct in6_addr network_of(const char *address)
{
    struct in6_addr network = {0};
    if (inet_pton(AF_INET6, address, &network) == 1) {
        memset(network.s6_addr + 8, 0, 8);
    } else {
        (void)inet_pton(AF_INET, address, network.s6_addr + 12);
    }
    return network;
}

/* Anyone can make up a cookie and a state that match, so the callback itself is limited. */
static bool admit(struct login *login, const char *address)
{
    struct provider *provider = login->provider;
    size_t count = 0;
    size_t count_of_network = 0;
    login->network = network_of(address);
    pthread_mutex_lock(&provider->lock);
    LIST_FOR_EACH (link, &provider->logins) {
        const struct login *other = LIST_ENTRY(link, struct login, link);
        count++;
        count_of_network += IN6_ARE_ADDR_EQUAL(&other->network, &login->network);
    }
    /* The second half is for networks that have no callback waiting. */
    bool is_admitted =
        count < (count_of_network == 0 ? PROVIDER_LOGINS_MAX : PROVIDER_LOGINS_MAX / 2) &&
        count_of_network < PROVIDER_LOGINS_OF_ADDRESS_MAX;
    if (is_admitted) {
        list_push_back(&provider->logins, &login->link);
    }
    pthread_mutex_unlock(&provider->lock);
    return is_admitted;
}

void provider_finish_login(struct provider *provider, const struct provider_callback *callback,
                           provider_login_fn done, void *context)
{
    struct login *login = NEW(struct login);
    list_init(&login->link);
    login->provider = provider;
    login->done = done;
    login->context = context;
    pthread_mutex_lock(&provider->lock);
    login->config = provider_config_keep(provider->config);
    pthread_mutex_unlock(&provider->lock);
    login->redirect_uri = callback->redirect_uri;
    login->not_before_ms = callback->not_before_ms;
    login->wants_email = callback->wants_email;
    login->needs_email = callback->needs_email;
    login->has_addresses = callback->has_addresses;
    login->has_issuer = callback->issuer.data != NULL;
    buf_append(&login->code, callback->code.data, callback->code.size);

    int rc =
        flow_check_callback(callback, login->config->oidc.issuer, &login->secrets, login->error);
    if (rc != 0) {
        end(login, rc, NULL, NULL);
    } else if (!admit(login, callback->address)) {
        fail(login, ERR_FULL, "Too many logins are in progress. Try again in a few seconds.", NULL);
    } else if (provider_is_discovered(provider) ||
               !provider_await_keys(provider, AUTH_KEYS_OIDC, request_tokens, login)) {
        request_tokens(login);
    }
}
