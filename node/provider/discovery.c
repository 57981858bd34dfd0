/* Parses and validates a discovery document. */
#include "provider/discovery.h"

#include "base/errors.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

struct reader {
    const json_t *root;
    const char *issuer;
    char *error;
    size_t error_size;
};

void discovery_url(const char *issuer, char out[FETCH_URL_BYTES_MAX + 1])
{
    size_t size = strlen(issuer);
    size -= size > 0 && issuer[size - 1] == '/';
    snprintf(out, FETCH_URL_BYTES_MAX + 1, "%.*s/.well-known/openid-configuration", (int)size,
             issuer);
}

static bool is_https(const char *url)
{
    return strncmp(url, "https://", 8) == 0;
}

static bool read_url(const struct reader *reader, const char *name, bool is_required,
                     char out[FETCH_URL_BYTES_MAX + 1])
{
    const char *url = json_string_value(json_object_get(reader->root, name));
    if (url == NULL || url[0] == '\0') {
        if (is_required) {
            snprintf(reader->error, reader->error_size, "has no %s", name);
        }
        return !is_required;
    }
    /* A remote provider must not direct requests at the plain ports of this machine. */
    const char *problem = is_https(reader->issuer) && !is_https(url) ? "must begin with https://"
                                                                     : fetch_check_url(url);
    if (problem != NULL) {
        snprintf(reader->error, reader->error_size, "its %s %s", name, problem);
        return false;
    }
    snprintf(out, FETCH_URL_BYTES_MAX + 1, "%s", url);
    return true;
}

static bool lists(const json_t *list, const char *wanted)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        if (item != NULL && strcmp(item, wanted) == 0) {
            return true;
        }
    }
    return false;
}

static bool read_login(const struct reader *reader, struct discovery *out)
{
    const json_t *methods = json_object_get(reader->root, "token_endpoint_auth_methods_supported");
    out->wants_secret_in_body =
        lists(methods, "client_secret_post") && !lists(methods, "client_secret_basic");
    const json_t *scopes = json_object_get(reader->root, "scopes_supported");
    out->lists_email = lists(scopes, "email");
    out->offers_email = out->lists_email || json_array_size(scopes) == 0;
    out->sends_issuer = json_is_true(
        json_object_get(reader->root, "authorization_response_iss_parameter_supported"));
    return read_url(reader, "authorization_endpoint", true, out->authorization_endpoint) &&
           read_url(reader, "token_endpoint", true, out->token_endpoint) &&
           read_url(reader, "userinfo_endpoint", false, out->userinfo_endpoint);
}

/* Discovery 4.3: the issuer must be identical to the one whose document was requested. */
static bool check_issuer(const struct reader *reader)
{
    const char *issuer = json_string_value(json_object_get(reader->root, "issuer"));
    if (issuer == NULL) {
        snprintf(reader->error, reader->error_size,
                 "is not a discovery document; check the configured issuer");
    } else if (strcmp(issuer, reader->issuer) != 0) {
        snprintf(reader->error, reader->error_size,
                 "names the issuer \"%.512s\"; the configured issuer must be exactly the same",
                 issuer);
    }
    return issuer != NULL && strcmp(issuer, reader->issuer) == 0;
}

int discovery_parse(struct bytes text, const char *issuer, bool is_for_login, struct discovery *out,
                    char *error, size_t error_size)
{
    json_auto_t *root = json_loadb(text.data, text.size, 0, NULL);
    const struct reader reader = {root, issuer, error, error_size};
    struct discovery read = {0};
    bool is_valid = check_issuer(&reader) && read_url(&reader, "jwks_uri", true, read.jwks_uri) &&
                    (!is_for_login || read_login(&reader, &read));
    if (!is_valid) {
        return ERR_INVALID;
    }
    *out = read;
    return 0;
}
