/* Builds and checks the messages of the code flow. */
#include "provider/flow.h"

#include "auth/account.h"
#include "base/base64.h"
#include "base/errors.h"
#include "base/percent.h"
#include "base/random.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define SECRET_COUNT 3
#define SECRET_BYTES 32

void flow_create_secrets(struct buf *out)
{
    for (size_t i = 0; i < SECRET_COUNT; i++) {
        uint8_t random[SECRET_BYTES];
        random_bytes(random, sizeof(random));
        buf_append_text(out, i > 0 ? "." : "");
        base64_append(out, (struct bytes){random, sizeof(random)}, BASE64_URL);
    }
}

bool flow_read_secrets(struct bytes text, struct flow_secrets *out)
{
    char *const parts[SECRET_COUNT] = {out->state, out->nonce, out->verifier};
    if (text.size != SECRET_COUNT * (FLOW_SECRET_CHARS + 1) - 1) {
        return false;
    }
    for (size_t i = 0; i < SECRET_COUNT; i++) {
        const char *at = (const char *)text.data + i * (FLOW_SECRET_CHARS + 1);
        uint8_t decoded[SECRET_BYTES];
        if ((i > 0 && at[-1] != '.') ||
            !base64_decode((struct bytes){at, FLOW_SECRET_CHARS}, BASE64_URL, decoded)) {
            return false;
        }
        memcpy(parts[i], at, FLOW_SECRET_CHARS);
        parts[i][FLOW_SECRET_CHARS] = '\0';
    }
    return true;
}

static void append_field(struct buf *out, const char *name, struct bytes value)
{
    buf_printf(out, "&%s=", name);
    percent_append(out, value);
}

static bool is_configured(const struct auth_oidc *oidc, const char *scope)
{
    for (size_t i = 0; i < oidc->scope_count; i++) {
        if (strcmp(oidc->scopes[i], scope) == 0) {
            return true;
        }
    }
    return false;
}

void flow_append_authentication_url(const struct auth_oidc *oidc, const struct discovery *discovery,
                                    const char *redirect_uri, const struct flow_secrets *secrets,
                                    bool wants_email, struct buf *out)
{
    /* RFC 6749, 3.1: the endpoint may have a query, which must be kept. */
    const char *endpoint = discovery->authorization_endpoint;
    buf_printf(out, "%s%cresponse_type=code", endpoint, strchr(endpoint, '?') != NULL ? '&' : '?');
    append_field(out, "client_id", bytes_of_text(oidc->client_id));
    append_field(out, "redirect_uri", bytes_of_text(redirect_uri));
    for (size_t i = 0; i < oidc->scope_count; i++) {
        buf_append_text(out, i == 0 ? "&scope=" : "%20");
        percent_append(out, bytes_of_text(oidc->scopes[i]));
    }
    const bool needs_email = oidc->links_verified_email || (wants_email && discovery->offers_email);
    buf_append_text(out, needs_email && !is_configured(oidc, "email") ? "%20email" : "");
    uint8_t challenge[AUTH_DIGEST_BYTES];
    auth_digest(bytes_of_text(secrets->verifier), challenge);
    buf_printf(out, "&state=%s&nonce=%s&code_challenge_method=S256&code_challenge=", secrets->state,
               secrets->nonce);
    base64_append(out, (struct bytes){challenge, sizeof(challenge)}, BASE64_URL);
}

static bool has_scope(struct bytes list, const char *item)
{
    const char *text = list.data;
    for (size_t start = 0, end = 0; start < list.size; end++) {
        if (end == list.size || text[end] == ' ') {
            if (bytes_equal((struct bytes){text + start, end - start}, bytes_of_text(item))) {
                return true;
            }
            start = end + 1;
        }
    }
    return false;
}

/* RFC 6749, 4.1.2.1, allows only printable ASCII in these texts. Returns the new size. */
static size_t append_printable(char error[PROVIDER_ERROR_BYTES_MAX], size_t size, struct bytes text)
{
    const char *data = text.data;
    for (size_t i = 0; i < text.size && size < PROVIDER_ERROR_BYTES_MAX - 1; i++) {
        error[size] = ' ';
        if (data[i] > ' ' && data[i] <= '~') {
            error[size] = data[i];
        }
        size++;
    }
    error[size] = '\0';
    return size;
}

static int quote_refusal(struct bytes code, struct bytes description,
                         char error[PROVIDER_ERROR_BYTES_MAX])
{
    size_t size = append_printable(error, 0, bytes_of_text("The identity provider refused: "));
    size = append_printable(error, size, code);
    if (description.size > 0) {
        size = append_printable(error, size, bytes_of_text(": "));
        (void)append_printable(error, size, description);
    }
    return ERR_ACCESS;
}

static int fail(int rc, const char *text, char error[PROVIDER_ERROR_BYTES_MAX])
{
    snprintf(error, PROVIDER_ERROR_BYTES_MAX, "%s", text);
    return rc;
}

int flow_check_callback(const struct provider_callback *callback, const char *issuer,
                        struct flow_secrets *secrets, char error[PROVIDER_ERROR_BYTES_MAX])
{
    /* The state comes first: without it, any link could put its own text on the page. */
    if (!flow_read_secrets(callback->secrets, secrets)) {
        return fail(ERR_INVALID,
                    "The login has expired, or the browser did not keep its cookie. Log in again.",
                    error);
    }
    if (!bytes_equal(callback->state, bytes_of_text(secrets->state))) {
        return fail(ERR_INVALID,
                    "This browser did not start this login, or it has expired. Log in again.",
                    error);
    }
    /* RFC 9207, 2.4. */
    if (callback->issuer.data != NULL && !bytes_equal(callback->issuer, bytes_of_text(issuer))) {
        return fail(ERR_ACCESS, "The response is from another issuer than auth.oidc.issuer.",
                    error);
    }
    if (callback->error.data != NULL) {
        return quote_refusal(callback->error, callback->error_description, error);
    }
    if (callback->code.size == 0 || callback->code.size > FLOW_CODE_BYTES_MAX) {
        return fail(ERR_ACCESS, "The response has no valid authorization code. Log in again.",
                    error);
    }
    return 0;
}

/* RFC 6749, 2.3.1: both parts are form-encoded first. */
static void append_basic(const struct provider_config *config, struct buf *header)
{
    SCOPED(buf) pair = {};
    percent_append(&pair, bytes_of_text(config->oidc.client_id));
    buf_append_byte(&pair, ':');
    percent_append(&pair, buf_bytes(&config->client_secret));
    buf_append_text(header, "Authorization: Basic ");
    base64_append(header, buf_bytes(&pair), BASE64_PADDED);
    header->failed |= buf_failed(&pair);
}

void flow_append_token_request(const struct provider_config *config,
                               const struct discovery *discovery, struct bytes code,
                               const char *redirect_uri, const struct flow_secrets *secrets,
                               struct buf *header, struct buf *body)
{
    buf_append_text(body, "grant_type=authorization_code");
    append_field(body, "code", code);
    append_field(body, "redirect_uri", bytes_of_text(redirect_uri));
    append_field(body, "code_verifier", bytes_of_text(secrets->verifier));
    bool has_secret = config->client_secret.size > 0;
    if (has_secret && !discovery->wants_secret_in_body) {
        append_basic(config, header);
        return;
    }
    append_field(body, "client_id", bytes_of_text(config->oidc.client_id));
    if (has_secret) {
        append_field(body, "client_secret", buf_bytes(&config->client_secret));
    }
}

static struct bytes member(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    return (struct bytes){json_string_value(value), json_string_length(value)};
}

int flow_read_token_response(int status, struct bytes body, struct buf *id_token,
                             struct buf *access_token, char error[PROVIDER_ERROR_BYTES_MAX])
{
    json_auto_t *root = json_loadb(body.data, body.size, 0, NULL);
    struct bytes id = member(root, "id_token");
    struct bytes access = member(root, "access_token");
    if (member(root, "error").size > 0) {
        int rc = quote_refusal(member(root, "error"), member(root, "error_description"), error);
        if (status >= 500 || status == 429) {
            (void)append_printable(error, strlen(error), bytes_of_text(" (Try again later.)"));
            return ERR_IO;
        }
        return rc;
    }
    if (status != 200 || id.size == 0) {
        snprintf(error, PROVIDER_ERROR_BYTES_MAX,
                 "The identity provider sent no ID token (HTTP status %d). Try again later.",
                 status);
        return ERR_IO;
    }
    buf_append(id_token, id.data, id.size);
    buf_append(access_token, access.data, access.size);
    return 0;
}

enum flow_grant flow_read_grant(const struct auth_oidc *oidc, struct bytes body)
{
    json_auto_t *root = json_loadb(body.data, body.size, 0, NULL);
    const struct bytes scopes = member(root, "scope");
    const bool lacks_profile = is_configured(oidc, "profile") && !has_scope(scopes, "profile");
    if (has_scope(scopes, "email") && !lacks_profile) {
        return FLOW_GRANT_FULL;
    }
    /* Without openid, the list is that of an API. */
    return has_scope(scopes, "openid") ? FLOW_GRANT_PARTIAL : FLOW_GRANT_UNSTATED;
}
