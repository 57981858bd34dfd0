/* Rules between the keys of accounts, OpenID Connect, fetched keys and role mapping. */
#include "base/clock.h"
#include "base/loopback.h"
#include "config/tables.h"

#include <string.h>

#define FAIL(reader, field, key, ...) \
    config_reader_fail((reader), config_reader_line((reader), (field)), (key), __VA_ARGS__)

/* ---- URLs of the provider ---- */

static bool is_loopback(const char *authority)
{
    const size_t size =
        authority[0] == '[' ? strcspn(authority, "]") + 1 : strcspn(authority, ":/?");
    return loopback_is_url_host((struct bytes){authority, strnlen(authority, size)});
}

static const char *find_url_problem(const char *url, bool is_issuer)
{
    bool is_plain = strncmp(url, "http://", strlen("http://")) == 0;
    if (!is_plain && strncmp(url, "https://", strlen("https://")) != 0) {
        return "must begin with https://";
    }
    for (const unsigned char *at = (const unsigned char *)url; *at != '\0'; at++) {
        if (*at <= ' ' || *at >= 0x7f || strchr("\"<>\\{}", *at) != NULL) {
            return "has a space, a placeholder or another character that a URL cannot have";
        }
    }
    if (strpbrk(url, is_issuer ? "?#" : "#") != NULL) {
        return is_issuer ? "must not have a query or fragment" : "must not have a fragment";
    }
    if (is_issuer && strstr(url, "/.well-known/openid-configuration") != NULL) {
        return "is the URL of the discovery document";
    }
    const char *authority = strstr(url, "://") + strlen("://");
    const char *problem = config_check_authority(authority, strcspn(authority, "/?"));
    if (problem == NULL && is_plain && !is_loopback(authority)) {
        return "must use https, because http is allowed only on loopback";
    }
    return problem;
}

static int check_url(struct config_reader *reader, const char *url, const char *key, bool is_issuer)
{
    const char *problem = find_url_problem(url, is_issuer);
    if (problem == NULL) {
        return 0;
    }
    /* A URL with an @ may hold a password. */
    return FAIL(reader, url, key, "\"%s\" %s; write %s", strchr(url, '@') != NULL ? "..." : url,
                problem,
                is_issuer ? "the issuer exactly as the provider's discovery document has it"
                          : "the provider's jwks_uri, or " AUTH_JWKS_DISCOVER);
}

/* `source` is the field that names the provider's keys. */
static int check_provider_claims(struct config_reader *reader, const struct auth_jwt *jwt,
                                 const char *source)
{
    const int rc = config_check_needed(reader, jwt->issuer, source, "auth.jwt.issuer",
                                       "jwks_url and jwks_file need the iss of the provider's "
                                       "tokens, because its keys may also sign for other tenants");
    if (rc != 0) {
        return rc;
    }
    return config_check_needed(
        reader, jwt->audience, source, "auth.jwt.audience",
        "jwks_url and jwks_file need the aud of the tokens for this "
        "cluster, because the provider also signs tokens for other services");
}

static int check_provider_keys(struct config_reader *reader, const struct auth_jwt *jwt)
{
    if (jwt->jwks_url[0] == '\0') {
        return jwt->jwks_file[0] != '\0' ? check_provider_claims(reader, jwt, jwt->jwks_file) : 0;
    }
    bool is_discovered = strcmp(jwt->jwks_url, AUTH_JWKS_DISCOVER) == 0;
    int rc = is_discovered ? 0 : check_url(reader, jwt->jwks_url, "auth.jwt.jwks_url", false);
    if (rc == 0) {
        rc = check_provider_claims(reader, jwt, jwt->jwks_url);
    }
    return rc == 0 && is_discovered ? check_url(reader, jwt->issuer, "auth.jwt.issuer", true) : rc;
}

/* ---- accounts ---- */

static bool has_admin_role(const struct auth_settings *auth)
{
    for (size_t i = 0; i < auth->role_count; i++) {
        if (strcmp(auth->roles[i].name, "admin") == 0) {
            return (auth->roles[i].cluster & AUTH_USERS) != 0;
        }
    }
    return false;
}

static int check_accounts(struct config_reader *reader, const struct auth_settings *auth)
{
    const struct auth_accounts *accounts = &auth->accounts;
    if (!accounts->is_enabled) {
        /* An explicit `enabled: false` turns accounts off without further edits. */
        if (accounts->setup_code_file[0] != '\0' &&
            config_reader_line(reader, &accounts->is_enabled) == 0) {
            return FAIL(reader, accounts->setup_code_file, "auth.accounts.setup_code_file",
                        "has no effect without accounts; set auth.accounts.enabled: true");
        }
        return 0;
    }
    if (auth->mode != AUTH_MODE_REQUIRED) {
        return FAIL(reader, &accounts->is_enabled, "auth.accounts.enabled",
                    "accounts need authentication; set auth.mode: required");
    }
    if (accounts->setup_code_file[0] != '\0' && !has_admin_role(auth)) {
        return FAIL(reader, accounts->setup_code_file, "auth.accounts.setup_code_file",
                    "the setup code grants the role admin, which must have the permission users; "
                    "add it to auth.roles: admin: {cluster: [users]}");
    }
    if (accounts->passwords == AUTH_PASSWORDS_ADMINS && auth->oidc.issuer[0] == '\0') {
        return FAIL(reader, &accounts->passwords, "auth.accounts.passwords",
                    "admins leaves everybody else with single sign-on, which is off; set "
                    "auth.oidc.issuer, or write everyone");
    }
    for (size_t i = 0; i < auth->certificate_count; i++) {
        const char *name = auth->certificates[i].name;
        if (strncmp(name, AUTH_HOOK_PREFIX, strlen(AUTH_HOOK_PREFIX)) == 0) {
            return FAIL(reader, name, "auth.certificate_roles",
                        "\"%s\" begins with " AUTH_HOOK_PREFIX
                        ", which is reserved when accounts are enabled; use another name",
                        name);
        }
    }
    return 0;
}

/* ---- OpenID Connect ---- */

static int check_scopes(struct config_reader *reader, const struct auth_oidc *oidc)
{
    bool has_openid = false;
    for (size_t i = 0; i < oidc->scope_count; i++) {
        const char *scope = oidc->scopes[i];
        for (const unsigned char *at = (const unsigned char *)scope; *at != '\0'; at++) {
            if (*at <= ' ' || *at >= 0x7f || *at == '"' || *at == '\\') { /* RFC 6749, 3.3 */
                return FAIL(reader, scope, "auth.oidc.scopes",
                            "\"%s\" is not one scope; write a list such as [openid, profile]",
                            scope);
            }
        }
        has_openid = has_openid || strcmp(scope, "openid") == 0;
    }
    return has_openid ? 0
                      : FAIL(reader, &oidc->scope_count, "auth.oidc.scopes",
                             "lacks openid, without which the provider issues no ID token; add it");
}

static int check_oidc(struct config_reader *reader, const struct config *config)
{
    const struct auth_oidc *oidc = &config->auth.oidc;
    const char *given = oidc->client_id[0] != '\0' ? oidc->client_id : oidc->client_secret_file;
    if (oidc->issuer[0] == '\0' && given[0] == '\0') {
        return 0;
    }
    int rc = config_check_needed(reader, oidc->issuer, given, "auth.oidc.issuer",
                                 "give the provider's issuer URL, or remove auth.oidc");
    if (rc == 0) {
        rc = check_url(reader, oidc->issuer, "auth.oidc.issuer", true);
    }
    if (rc == 0) {
        rc = config_check_needed(
            reader, oidc->client_id, oidc->issuer, "auth.oidc.client_id",
            "give the id under which this cluster is registered at the provider");
    }
    if (rc == 0 && !config->auth.accounts.is_enabled) {
        rc = FAIL(reader, oidc->issuer, "auth.oidc.issuer",
                  "OpenID Connect needs accounts; set auth.accounts.enabled: true");
    }
    if (rc == 0) {
        rc = config_check_needed(reader, config->http_public_url, oidc->issuer, "http.public_url",
                                 "auth.oidc needs it for the redirect URI; write the URL at which "
                                 "users open the web UI");
    }
    for (size_t i = 0; rc == 0 && i < oidc->previous_issuer_count; i++) {
        rc = check_url(reader, oidc->previous_issuers[i], "auth.oidc.previous_issuers", true);
    }
    if (rc == 0 && oidc->username_claim_count == 0) {
        rc = FAIL(reader, &oidc->username_claim_count, "auth.oidc.username_claims",
                  "is empty, so ids would be user, user2 and so on; write a list such as "
                  "[preferred_username, email]");
    }
    if (rc == 0 && oidc->token_lifetime_ns > 0 && oidc->token_lifetime_ns < NS_PER_S) {
        rc = FAIL(reader, &oidc->token_lifetime_ns, "auth.oidc.token_lifetime",
                  "is less than 1s; write a duration such as 7d, or 0 for no API tokens");
    }
    return rc == 0 ? check_scopes(reader, oidc) : rc;
}

/* ---- roles from claims ---- */

static int check_role_mapping(struct config_reader *reader, const struct auth_settings *auth)
{
    const char *claim = auth->roles_claim;
    for (const char *at = claim; claim[0] == '/' && *at != '\0'; at++) {
        if (at[0] == '~' && at[1] != '0' && at[1] != '1') {
            return FAIL(reader, claim, "auth.roles_claim",
                        "\"%s\" is not a JSON pointer; within a name write ~0 for ~ and ~1 for /",
                        claim);
        }
    }
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < auth->default_role_count; i++) {
        rc = config_check_role(reader, auth, "auth.default_roles", auth->default_roles[i]);
    }
    for (size_t i = 0; i < auth->role_map_count; i++) {
        for (size_t j = 0; rc == 0 && j < auth->role_map[i].role_count; j++) {
            rc = config_check_role(reader, auth, "auth.role_map", auth->role_map[i].roles[j]);
        }
    }
    return rc;
}

int config_check_login(struct config_reader *reader, const struct config *config)
{
    int rc = check_provider_keys(reader, &config->auth.jwt);
    if (rc == 0) {
        rc = check_accounts(reader, &config->auth);
    }
    if (rc == 0) {
        rc = check_oidc(reader, config);
    }
    return rc == 0 ? check_role_mapping(reader, &config->auth) : rc;
}

int config_check_role(struct config_reader *reader, const struct auth_settings *auth,
                      const char *key, const char *name)
{
    for (size_t i = 0; i < auth->role_count; i++) {
        if (strcmp(auth->roles[i].name, name) == 0) {
            return 0;
        }
    }
    return config_reader_fail(reader, config_reader_line(reader, name), key,
                              "\"%s\" is not a role of auth.roles", name);
}
