/* Reads the files that the settings name. */
#include "provider/config.h"

#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/text_file.h"
#include "fetch/fetch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLIENT_SECRET_BYTES_MAX 4096

static int read_client_secret(const char *path, struct buf *out, char *error, size_t error_size)
{
    SCOPED_SECRET text = {};
    int rc = secret_file_read(path, CLIENT_SECRET_BYTES_MAX, &text, error, error_size);
    if (rc != 0) {
        return rc;
    }
    struct bytes secret = text_trim(buf_bytes(&text));
    if (secret.size == 0 || memchr(secret.data, '\n', secret.size) != NULL) {
        snprintf(error, error_size,
                 "%s: is empty or has several lines; write only the client secret into it, or "
                 "remove auth.oidc.client_secret_file for a public client",
                 path);
        return ERR_INVALID;
    }
    buf_append(out, secret.data, secret.size);
    if (buf_failed(out)) {
        snprintf(error, error_size, "%s: out of memory", path);
        return ERR_NOMEM;
    }
    return 0;
}

static int read_origin(const struct auth_settings *settings, enum auth_key_source source,
                       struct origin *out, char *error, size_t error_size)
{
    snprintf(out->url, sizeof(out->url), "%s", auth_key_origin(settings, source));
    out->is_issuer =
        source == AUTH_KEYS_OIDC || strcmp(settings->jwt.jwks_url, AUTH_JWKS_DISCOVER) == 0;
    const char *problem = out->url[0] != '\0' ? fetch_check_url(out->url) : NULL;
    if (problem == NULL) {
        return 0;
    }
    snprintf(error, error_size, "%s: the URL %s",
             source == AUTH_KEYS_OIDC ? "auth.oidc.issuer"
             : out->is_issuer         ? "auth.jwt.issuer"
                                      : "auth.jwt.jwks_url",
             problem);
    return ERR_INVALID;
}

static int fill(struct provider_config *config, const struct auth_settings *settings, char *error,
                size_t error_size)
{
    int rc = 0;
    config->oidc = settings->oidc;
    for (int source = 0; rc == 0 && source < AUTH_KEY_SOURCE_COUNT; source++) {
        rc = read_origin(settings, source, &config->origins[source], error, error_size);
    }
    if (rc == 0 && settings->ca_file[0] != '\0') {
        rc = pem_file_read_certificates(settings->ca_file, &config->ca, error, error_size);
    }
    if (rc == 0 && settings->oidc.client_secret_file[0] != '\0') {
        rc = read_client_secret(settings->oidc.client_secret_file, &config->client_secret, error,
                                error_size);
    }
    return rc;
}

int provider_config_read(const struct auth_settings *settings, struct provider_config **out,
                         char *error, size_t error_size)
{
    struct provider_config *config = NEW(struct provider_config);
    atomic_init(&config->references, 1);
    int rc = settings->mode == AUTH_MODE_OFF ? 0 : fill(config, settings, error, error_size);
    if (rc != 0) {
        provider_config_release(config);
        return rc;
    }
    *out = config;
    return 0;
}

struct provider_config *provider_config_keep(struct provider_config *config)
{
    atomic_fetch_add(&config->references, 1);
    return config;
}

void provider_config_release(struct provider_config *config)
{
    if (config != NULL && atomic_fetch_sub(&config->references, 1) == 1) {
        secret_finish(&config->client_secret);
        buf_finish(&config->ca);
        free(config);
    }
}
