/* The sections tls, peer_tls, auth and audit: tables, defaults, and the rules between their keys.
 */
#include "base/clock.h"
#include "base/errors.h"
#include "config/config.h"
#include "config/reader.h"
#include "config/tables.h"
#include "config/value.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define TEXT_AT(key, type, field, when, where) \
    {.name = (key),                            \
     .kind = CONFIG_STRING,                    \
     .offset = offsetof(type, field),          \
     .text_size = SIZE_OF(type, field),        \
     .reload = (when),                         \
     .scope = (where)}

static const struct config_key tls_keys[] = {
    PATH_AT("cert_file", struct config_tls, cert_file, false, CONFIG_RELOAD_FILE, CONFIG_OWN),
    PATH_AT("key_file", struct config_tls, key_file, false, CONFIG_RELOAD_FILE, CONFIG_OWN),
    PATH_AT("client_ca_file", struct config_tls, client_ca_file, false, CONFIG_RELOAD_FILE,
            CONFIG_ALL),
    {
        .name = "acme",
        .kind = CONFIG_SECTION,
        .offset = offsetof(struct config_tls, acme),
        .section = &config_acme_section,
    },
};
const struct config_section config_tls_section = SECTION_OF(tls_keys);

static const struct config_word_value peer_tls_modes[] = {
    {"off", CONFIG_PEER_TLS_OFF},
    {"permissive", CONFIG_PEER_TLS_PERMISSIVE},
    {"required", CONFIG_PEER_TLS_REQUIRED},
};
static const struct config_key peer_tls_keys[] = {
    {
        .name = "mode",
        .kind = CONFIG_CHOICE,
        .offset = offsetof(struct config_peer_tls, mode),
        .words = peer_tls_modes,
        .word_count = ARRAY_SIZE(peer_tls_modes),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
    PATH_AT("cert_file", struct config_peer_tls, cert_file, false, CONFIG_RELOAD_FILE, CONFIG_OWN),
    PATH_AT("key_file", struct config_peer_tls, key_file, false, CONFIG_RELOAD_FILE, CONFIG_OWN),
    PATH_AT("ca_file", struct config_peer_tls, ca_file, false, CONFIG_RELOAD_FILE, CONFIG_OWN),
};
const struct config_section config_peer_tls_section = SECTION_OF(peer_tls_keys);

static const struct config_key jwt_keys[] = {
    PATH_AT("keys_dir", struct auth_jwt, keys_dir, false, CONFIG_RELOAD, CONFIG_CONTENTS),
    TEXT_AT("jwks_url", struct auth_jwt, jwks_url, CONFIG_RELOAD, CONFIG_ALL),
    PATH_AT("jwks_file", struct auth_jwt, jwks_file, false, CONFIG_RELOAD, CONFIG_CONTENTS),
    TEXT_AT("issuer", struct auth_jwt, issuer, CONFIG_RELOAD, CONFIG_ALL),
    TEXT_AT("audience", struct auth_jwt, audience, CONFIG_RELOAD, CONFIG_ALL),
    NUMBER("clock_skew", struct auth_jwt, clock_skew_ns, CONFIG_DURATION, 0, 300 * NS_PER_S,
           CONFIG_RELOAD, CONFIG_ALL),
    NUMBER("max_lifetime", struct auth_jwt, max_lifetime_ns, CONFIG_DURATION, NS_PER_S,
           366 * 24 * 3600 * NS_PER_S, CONFIG_RELOAD, CONFIG_ALL),
};
static const struct config_section jwt_section = SECTION_OF(jwt_keys);

#define SESSION_LIFETIME(type, when, where)                                          \
    NUMBER("session_lifetime", type, session_lifetime_ns, CONFIG_DURATION, NS_PER_S, \
           3660 * 24 * 3600 * NS_PER_S, when, where)

static const struct config_word_value second_factor_modes[] = {
    {"optional", AUTH_SECOND_FACTOR_OPTIONAL},
    {"admins", AUTH_SECOND_FACTOR_ADMINS},
    {"everyone", AUTH_SECOND_FACTOR_EVERYONE},
};
static const struct config_word_value password_modes[] = {
    {"everyone", AUTH_PASSWORDS_EVERYONE},
    {"admins", AUTH_PASSWORDS_ADMINS},
};
static const struct config_key accounts_keys[] = {
    {.name = "enabled",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct auth_accounts, is_enabled),
     .reload = CONFIG_RELOAD,
     .scope = CONFIG_ALL},
    PATH_AT("setup_code_file", struct auth_accounts, setup_code_file, false, CONFIG_RELOAD,
            CONFIG_OWN),
    SESSION_LIFETIME(struct auth_accounts, CONFIG_RELOAD, CONFIG_ALL),
    NUMBER("session_max", struct auth_accounts, session_max_ns, CONFIG_DURATION, 0,
           3660 * 24 * 3600 * NS_PER_S, CONFIG_RELOAD, CONFIG_ALL),
    {.name = "second_factor",
     .kind = CONFIG_CHOICE,
     .offset = offsetof(struct auth_accounts, second_factor),
     .words = second_factor_modes,
     .word_count = ARRAY_SIZE(second_factor_modes),
     .reload = CONFIG_RELOAD,
     .scope = CONFIG_ALL},
    {.name = "passwords",
     .kind = CONFIG_CHOICE,
     .offset = offsetof(struct auth_accounts, passwords),
     .words = password_modes,
     .word_count = ARRAY_SIZE(password_modes),
     .reload = CONFIG_RELOAD,
     .scope = CONFIG_ALL},
};
static const struct config_section accounts_section = SECTION_OF(accounts_keys);

static const struct config_key scope = {
    .kind = CONFIG_STRING,
    .text_size = AUTH_SCOPE_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key claim_name = {
    .kind = CONFIG_STRING,
    .text_size = AUTH_SUBJECT_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key previous_issuer = {
    .kind = CONFIG_STRING,
    .text_size = AUTH_ISSUER_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key oidc_keys[] = {
    TEXT_AT("issuer", struct auth_oidc, issuer, CONFIG_RELOAD, CONFIG_ALL),
    TEXT_AT("client_id", struct auth_oidc, client_id, CONFIG_RELOAD, CONFIG_ALL),
    PATH_AT("client_secret_file", struct auth_oidc, client_secret_file, false, CONFIG_RELOAD,
            CONFIG_ALL),
    {
        .name = "scopes",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct auth_oidc, scopes),
        .item = &scope,
        .item_size = AUTH_SCOPE_BYTES_MAX + 1,
        .count_offset = offsetof(struct auth_oidc, scope_count),
        .count_max = AUTH_SCOPES_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    TEXT_AT("label", struct auth_oidc, label, CONFIG_RELOAD, CONFIG_ALL),
    SESSION_LIFETIME(struct auth_oidc, CONFIG_RELOAD, CONFIG_ALL),
    {
        .name = "username_claims",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct auth_oidc, username_claims),
        .item = &claim_name,
        .item_size = AUTH_SUBJECT_BYTES_MAX + 1,
        .count_offset = offsetof(struct auth_oidc, username_claim_count),
        .count_max = AUTH_USERNAME_CLAIMS_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
        .is_ordered = true,
    },
    {
        .name = "previous_issuers",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct auth_oidc, previous_issuers),
        .item = &previous_issuer,
        .item_size = AUTH_ISSUER_BYTES_MAX + 1,
        .count_offset = offsetof(struct auth_oidc, previous_issuer_count),
        .count_max = AUTH_PREVIOUS_ISSUERS_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    {
        .name = "link_verified_email",
        .kind = CONFIG_BOOL,
        .offset = offsetof(struct auth_oidc, links_verified_email),
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    {
        .name = "allow_missing_email",
        .kind = CONFIG_BOOL,
        .offset = offsetof(struct auth_oidc, allows_missing_email),
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    NUMBER("token_lifetime", struct auth_oidc, token_lifetime_ns, CONFIG_DURATION, 0,
           3660 * 24 * 3600 * NS_PER_S, CONFIG_RELOAD, CONFIG_ALL),
};
static const struct config_section oidc_section = SECTION_OF(oidc_keys);

/* ---- roles ---- */

static const struct config_word_value channel_rights[] = {
    {"read", AUTH_READ},       {"send", AUTH_SEND},         {"create", AUTH_CREATE},
    {"send_as", AUTH_SEND_AS}, {"moderate", AUTH_MODERATE}, {"manage", AUTH_MANAGE},
};
static const struct config_word_value kv_rights[] = {
    {"read", AUTH_KV_READ},
    {"write", AUTH_KV_WRITE},
};
static const struct config_word_value cluster_rights[] = {
    {"status", AUTH_STATUS},
    {"operate", AUTH_OPERATE},
    {"backup", AUTH_BACKUP},
    {"users", AUTH_USERS},
};
static const struct config_word_value conversation_rights[] = {
    {"create", AUTH_PRIVATE_CREATE},
    {"manage", AUTH_PRIVATE_MANAGE},
    {"access", AUTH_PRIVATE_ACCESS},
};

#define RIGHTS(list)                                  \
    {.kind = CONFIG_SET,                              \
     .offset = offsetof(struct auth_pattern, rights), \
     .words = (list),                                 \
     .word_count = ARRAY_SIZE(list)}
static const struct config_key channel_pattern = RIGHTS(channel_rights);
static const struct config_key kv_pattern = RIGHTS(kv_rights);

#define PATTERNS(key, field, count, pattern)            \
    {.name = (key),                                     \
     .kind = CONFIG_MAP,                                \
     .offset = offsetof(struct auth_role, field),       \
     .text_size = SIZE_OF(struct auth_pattern, text),   \
     .item = &(pattern),                                \
     .item_size = sizeof(struct auth_pattern),          \
     .count_offset = offsetof(struct auth_role, count), \
     .count_max = AUTH_PATTERNS_MAX}
static const struct config_key role_keys[] = {
    PATTERNS("channels", channels, channel_count, channel_pattern),
    PATTERNS("kv", kv, kv_count, kv_pattern),
    {
        .name = "cluster",
        .kind = CONFIG_SET,
        .offset = offsetof(struct auth_role, cluster),
        .words = cluster_rights,
        .word_count = ARRAY_SIZE(cluster_rights),
    },
    {
        .name = "conversations",
        .kind = CONFIG_SET,
        .offset = offsetof(struct auth_role, conversations),
        .words = conversation_rights,
        .word_count = ARRAY_SIZE(conversation_rights),
    },
};
static const struct config_section role_section = SECTION_OF(role_keys);
static const struct config_key role_item = {.kind = CONFIG_SECTION, .section = &role_section};

static const struct config_key role_name = {
    .kind = CONFIG_STRING,
    .text_size = AUTH_ROLE_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key certificate_item = {
    .kind = CONFIG_LIST,
    .offset = offsetof(struct auth_certificate, roles),
    .item = &role_name,
    .item_size = AUTH_ROLE_BYTES_MAX + 1,
    .count_offset = offsetof(struct auth_certificate, role_count),
    .count_max = AUTH_CERTIFICATE_ROLES_MAX,
};

#define ROLE_LIST(key, type, field, count, when, where) \
    {.name = (key),                                     \
     .kind = CONFIG_LIST,                               \
     .offset = offsetof(type, field),                   \
     .item = &role_name,                                \
     .item_size = AUTH_ROLE_BYTES_MAX + 1,              \
     .count_offset = offsetof(type, count),             \
     .count_max = AUTH_MAPPED_ROLES_MAX,                \
     .reload = (when),                                  \
     .scope = (where)}
static const struct config_key mapping_item =
    ROLE_LIST(NULL, struct auth_mapping, roles, role_count, CONFIG_RELOAD, CONFIG_ALL);

static const struct config_word_value auth_modes[] = {
    {"off", AUTH_MODE_OFF},
    {"required", AUTH_MODE_REQUIRED},
};
static const struct config_key auth_keys[] = {
    {
        .name = "mode",
        .kind = CONFIG_CHOICE,
        .offset = offsetof(struct auth_settings, mode),
        .words = auth_modes,
        .word_count = ARRAY_SIZE(auth_modes),
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    {
        .name = "jwt",
        .kind = CONFIG_SECTION,
        .offset = offsetof(struct auth_settings, jwt),
        .section = &jwt_section,
    },
    {
        .name = "accounts",
        .kind = CONFIG_SECTION,
        .offset = offsetof(struct auth_settings, accounts),
        .section = &accounts_section,
    },
    {
        .name = "oidc",
        .kind = CONFIG_SECTION,
        .offset = offsetof(struct auth_settings, oidc),
        .section = &oidc_section,
    },
    PATH_AT("ca_file", struct auth_settings, ca_file, false, CONFIG_RELOAD, CONFIG_ALL),
    TEXT(struct auth_settings, roles_claim, CONFIG_STRING, false, CONFIG_RELOAD, CONFIG_ALL),
    {
        .name = "role_map",
        .kind = CONFIG_MAP,
        .offset = offsetof(struct auth_settings, role_map),
        .text_size = SIZE_OF(struct auth_mapping, value),
        .item = &mapping_item,
        .item_size = sizeof(struct auth_mapping),
        .count_offset = offsetof(struct auth_settings, role_map_count),
        .count_max = AUTH_ROLE_MAP_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    ROLE_LIST("default_roles", struct auth_settings, default_roles, default_role_count,
              CONFIG_RELOAD, CONFIG_ALL),
    PATH_AT("users_file", struct auth_settings, users_file, false, CONFIG_RELOAD, CONFIG_CONTENTS),
    {
        .name = "certificate_roles",
        .kind = CONFIG_MAP,
        .offset = offsetof(struct auth_settings, certificates),
        .text_size = SIZE_OF(struct auth_certificate, name),
        .item = &certificate_item,
        .item_size = sizeof(struct auth_certificate),
        .count_offset = offsetof(struct auth_settings, certificate_count),
        .count_max = AUTH_CERTIFICATES_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    {
        .name = "roles",
        .kind = CONFIG_MAP,
        .offset = offsetof(struct auth_settings, roles),
        .text_size = SIZE_OF(struct auth_role, name),
        .item = &role_item,
        .item_size = sizeof(struct auth_role),
        .count_offset = offsetof(struct auth_settings, role_count),
        .count_max = AUTH_ROLES_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
};
const struct config_section config_auth_section = SECTION_OF(auth_keys);

static const struct config_key audit_keys[] = {
    PATH_AT("file", struct config, audit_file, false, CONFIG_RESTART, CONFIG_OWN)};
const struct config_section config_audit_section = SECTION_OF(audit_keys);

void config_set_security_defaults(struct config *config)
{
    struct auth_jwt *jwt = &config->auth.jwt;
    snprintf(jwt->audience, sizeof(jwt->audience), "raftogram");
    jwt->clock_skew_ns = 30 * NS_PER_S;
    jwt->max_lifetime_ns = 24 * 3600 * NS_PER_S;
    config->auth.accounts.session_lifetime_ns = 30 * 24 * 3600 * NS_PER_S;
    struct auth_oidc *oidc = &config->auth.oidc;
    oidc->session_lifetime_ns = 24 * 3600 * NS_PER_S;
    snprintf(oidc->scopes[0], sizeof(oidc->scopes[0]), "openid");
    snprintf(oidc->scopes[1], sizeof(oidc->scopes[1]), "profile");
    oidc->scope_count = 2;
    static const char *const claims[] = {"preferred_username", "email", "nickname", "name"};
    oidc->username_claim_count = sizeof(claims) / sizeof(claims[0]);
    for (size_t i = 0; i < oidc->username_claim_count; i++) {
        snprintf(oidc->username_claims[i], sizeof(oidc->username_claims[i]), "%s", claims[i]);
    }
    snprintf(config->auth.roles_claim, sizeof(config->auth.roles_claim), "roles");
    snprintf(config->tls.acme.directory, sizeof(config->tls.acme.directory),
             "https://acme-v02.api.letsencrypt.org/directory");
}

/* ---- rules between keys ---- */

static int check_tls(struct config_reader *reader, const struct config_tls *tls)
{
    int rc = 0;
    if (tls->cert_file[0] != '\0') {
        rc = config_check_needed(reader, tls->key_file, tls->cert_file, "tls.key_file",
                                 "give the private key of tls.cert_file");
    }
    if (rc == 0 && tls->key_file[0] != '\0') {
        rc = config_check_needed(reader, tls->cert_file, tls->key_file, "tls.cert_file",
                                 "give the certificate of tls.key_file");
    }
    if (rc == 0 && tls->client_ca_file[0] != '\0') {
        rc = config_check_needed(reader, tls->cert_file, tls->client_ca_file, "tls.cert_file",
                                 "tls.client_ca_file needs it and tls.key_file");
    }
    return rc;
}

static int check_peer_tls(struct config_reader *reader, const struct config_peer_tls *tls)
{
    static const char reason[] = "peer_tls.mode needs cert_file, key_file and ca_file";
    if (tls->mode == CONFIG_PEER_TLS_OFF) {
        return 0;
    }
    int rc = config_check_needed(reader, tls->cert_file, &tls->mode, "peer_tls.cert_file", reason);
    if (rc == 0) {
        rc = config_check_needed(reader, tls->key_file, &tls->mode, "peer_tls.key_file", reason);
    }
    if (rc == 0) {
        rc = config_check_needed(reader, tls->ca_file, &tls->mode, "peer_tls.ca_file", reason);
    }
    return rc;
}

static bool are_same_names(const char *a, const char *b)
{
    return strcasecmp(a, b) == 0;
}

/* Fills in the names that are not given. Two nodes with one name could stand in for each other. */
static int check_tls_names(struct config_reader *reader, struct config *config)
{
    struct config_cluster *cluster = &config->cluster;
    for (size_t i = 0; i < cluster->peer_count; i++) {
        struct config_peer *peer = &cluster->peers[i];
        char key[64];
        snprintf(key, sizeof(key), "cluster.peers[%zu].tls_name", i);
        bool is_given = peer->tls_name[0] != '\0';
        if (!is_given) {
            memcpy(peer->tls_name, peer->node_id, strnlen(peer->node_id, CONFIG_HOST_BYTES_MAX));
        }
        int line = config_reader_line(reader, is_given ? peer->tls_name : peer->node_id);
        if (!config_is_host_name(peer->tls_name) &&
            (is_given || config->peer_tls.mode != CONFIG_PEER_TLS_OFF)) {
            return config_reader_fail(
                reader, line, key,
                "\"%s\" is not a host name; write the DNS name of this node's "
                "certificate",
                peer->tls_name);
        }
        for (size_t j = 0; j < i; j++) {
            if (are_same_names(peer->tls_name, cluster->peers[j].tls_name) &&
                (is_given || config->peer_tls.mode != CONFIG_PEER_TLS_OFF)) {
                return config_reader_fail(reader, line, key,
                                          "\"%s\" is also the name of %s; every node needs its own",
                                          peer->tls_name, cluster->peers[j].node_id);
            }
        }
    }
    return 0;
}

static int check_patterns(struct config_reader *reader, const char *role, const char *what,
                          const struct auth_pattern *patterns, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const char *star = strchr(patterns[i].text, '*');
        if (star == NULL || star[1] == '\0') {
            continue;
        }
        char key[AUTH_ROLE_BYTES_MAX + 32];
        snprintf(key, sizeof(key), "auth.roles.%s.%s", role, what);
        return config_reader_fail(
            reader, config_reader_line(reader, patterns[i].text), key,
            "the pattern \"%s\" has a * that is not at its end; write a whole "
            "name, or its beginning and *",
            patterns[i].text);
    }
    return 0;
}

static int check_certificates(struct config_reader *reader, const struct config *config)
{
    const struct auth_settings *auth = &config->auth;
    for (size_t i = 0; i < auth->certificate_count; i++) {
        for (size_t j = 0; j < auth->certificates[i].role_count; j++) {
            const char *role = auth->certificates[i].roles[j];
            int rc = config_check_role(reader, auth, "auth.certificate_roles", role);
            if (rc != 0) {
                return rc;
            }
        }
    }
    if (auth->certificate_count > 0) {
        return config_check_needed(reader, config->tls.client_ca_file, &auth->certificate_count,
                                   "tls.client_ca_file",
                                   "auth.certificate_roles needs the CA of clients' certificates");
    }
    return 0;
}

static int check_auth(struct config_reader *reader, const struct config *config)
{
    const struct auth_settings *auth = &config->auth;
    for (size_t i = 0; i < auth->role_count; i++) {
        const struct auth_role *role = &auth->roles[i];
        int rc =
            check_patterns(reader, role->name, "channels", role->channels, role->channel_count);
        if (rc == 0) {
            rc = check_patterns(reader, role->name, "kv", role->kv, role->kv_count);
        }
        if (rc != 0) {
            return rc;
        }
    }
    int rc = check_certificates(reader, config);
    if (rc == 0) {
        rc = config_check_login(reader, config);
    }
    if (rc != 0) {
        return rc;
    }
    if (auth->mode == AUTH_MODE_REQUIRED && !auth_settings_admit_somebody(auth)) {
        return config_reader_fail(reader, config_reader_line(reader, &auth->mode), "auth.mode",
                                  "required, but " AUTH_NOBODY_TEXT);
    }
    return 0;
}

/* It becomes a part of the page's Content-Security-Policy. */
static int check_token_url(struct config_reader *reader, const struct config *config)
{
    const char *url = config->http_token_url;
    bool is_local = url[0] == '/' && url[1] != '/';
    bool has_host = strncmp(url, "https://", 8) == 0
                        ? url[8] != '\0'
                        : strncmp(url, "http://", 7) == 0 && url[7] != '\0';
    if (*url == '\0' || ((is_local || has_host) && strpbrk(url, " ;,\"'<>\\#@*") == NULL)) {
        return 0;
    }
    return config_reader_fail(
        reader, config_reader_line(reader, url), "http.token_url",
        "\"%s\" is not the address of a page; write https://host/path, or /path "
        "on this node's own host",
        url);
}

/* Without subjects everybody behind a proxy, or on this machine, is one address: then only limits
 * that were written down count. */
static void settle_limits(const struct config_reader *reader, struct config *config)
{
    struct config_per_client *limits = &config->limits.per_client;
    uint64_t *const defaults[] = {&limits->connections, &limits->calls, &limits->subscriptions};
    for (size_t i = 0; i < ARRAY_SIZE(defaults); i++) {
        if (config->auth.mode == AUTH_MODE_OFF && config_reader_line(reader, defaults[i]) == 0) {
            *defaults[i] = 0;
        }
    }
}

int config_check_security(struct config_reader *reader, struct config *config)
{
    int rc = check_tls(reader, &config->tls);
    if (rc == 0) {
        rc = check_peer_tls(reader, &config->peer_tls);
    }
    if (rc == 0) {
        rc = check_tls_names(reader, config);
    }
    if (rc == 0) {
        rc = check_auth(reader, config);
    }
    if (rc == 0) {
        rc = check_token_url(reader, config);
    }
    settle_limits(reader, config);
    return rc;
}
