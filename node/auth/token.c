/* JSON Web Tokens: parsing, keys, signatures. */
#include "auth/token.h"

#include "auth/account.h"
#include "base/base64.h"
#include "base/errors.h"
#include "base/memory.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

/* One part, which must be a JSON object. */
static int read_object(struct bytes text, struct json_t **out)
{
    SCOPED(buf) decoded = {};
    int rc = base64_parse(text, BASE64_URL, &decoded);
    if (rc != 0) {
        return rc;
    }
    json_error_t fault;
    json_auto_t *json =
        json_loadb((const char *)decoded.data, decoded.size, JSON_REJECT_DUPLICATES, &fault);
    if (!json_is_object(json)) {
        bool is_memory = json == NULL && json_error_code(&fault) == json_error_out_of_memory;
        return is_memory ? ERR_NOMEM : ERR_INVALID;
    }
    *out = json_incref(json);
    return 0;
}

static int read_header(struct token *token, struct bytes text, const char **reason)
{
    *reason = "the header is not base64url of a JSON object";
    int rc = read_object(text, &token->header);
    if (rc != 0) {
        return rc;
    }
    token->algorithm = json_string_value(json_object_get(token->header, "alg"));
    token->kid = json_string_value(json_object_get(token->header, "kid"));
    if (token->algorithm == NULL) {
        *reason = "the header names no algorithm";
        return ERR_INVALID;
    }
    /* RFC 7515, 4.1.11: what a token declares critical and we do not know makes it invalid. */
    if (json_object_get(token->header, "crit") != NULL) {
        *reason = "the header has critical extensions, which are not supported";
        return ERR_INVALID;
    }
    return 0;
}

/* Says what a text is if it begins like another of our secrets. Returns NULL otherwise. */
static const char *name_other_secret(struct bytes text)
{
    static const struct {
        const char *prefix;
        const char *reason;
    } secrets[] = {
        {AUTH_INVITE_PREFIX, "is the code of an invite or of a password reset: open its link"},
        {"rge_", "is the code that confirms a mail address: open its link"},
        {"whsec_", "is the secret that signs a webhook, and no login"},
        {"xoxb-", "is in the form for Slack's API: leave out xoxb-"},
        {"xapp-", "is in the form for Slack's API: leave out xapp-"},
    };
    for (size_t i = 0; i < sizeof(secrets) / sizeof(secrets[0]); i++) {
        if (bytes_has_prefix(text, bytes_of_text(secrets[i].prefix))) {
            return secrets[i].reason;
        }
    }
    if (!bytes_has_prefix(text, bytes_of_text(AUTH_TOKEN_PREFIX))) {
        return NULL;
    }
    if (text.size == AUTH_SECRET_BYTES_MAX - 1) {
        return "is an API token or a session of a cluster with accounts, and no JWT";
    }
    return text.size < AUTH_SECRET_BYTES_MAX - 1
               ? "is cut off: an API token has 47 characters, so copy it again"
               : "is too long: an API token has 47 characters, so copy it again";
}

static int read_parts(struct token *token, const char **reason)
{
    const char *first = memchr(token->text, '.', token->size);
    const char *second = first == NULL ? NULL : strchr(first + 1, '.');
    *reason = name_other_secret((struct bytes){token->text, token->size});
    if (*reason != NULL) {
        return ERR_INVALID;
    }
    if (first == NULL) {
        *reason = "is neither an API token, which begins with " AUTH_TOKEN_PREFIX ", nor a JWT";
        return ERR_INVALID;
    }
    if (second == NULL || strchr(second + 1, '.') != NULL) {
        *reason = "is not three parts with dots between them";
        return ERR_INVALID;
    }
    token->signed_size = (size_t)(second - token->text);
    int rc = read_header(token, (struct bytes){token->text, (size_t)(first - token->text)}, reason);
    if (rc != 0) {
        return rc;
    }
    *reason = "the claims are not base64url of a JSON object";
    rc = read_object((struct bytes){first + 1, (size_t)(second - first - 1)}, &token->claims);
    if (rc != 0) {
        return rc;
    }
    *reason = "the signature is not base64url";
    struct buf signature = {0};
    struct bytes text = {second + 1, token->size - token->signed_size - 1};
    rc = base64_parse(text, BASE64_URL, &signature);
    token->signature = signature.data;
    token->signature_size = signature.size;
    return rc;
}

int token_read(struct bytes text, struct token **out, const char **reason)
{
    *reason = "is larger than 16 KiB";
    if (text.size > TOKEN_BYTES_MAX) {
        return ERR_INVALID;
    }
    *reason = "is empty or has a NUL";
    if (text.size == 0 || memchr(text.data, '\0', text.size) != NULL) {
        return ERR_INVALID;
    }
    static_assert(TOKEN_BYTES_MAX < MEMORY_SMALL_BYTES_MAX);
    struct token *token = NEW(struct token);
    token->text = memcpy(memory_new(text.size + 1), text.data, text.size);
    token->size = text.size;
    int rc = read_parts(token, reason);
    if (rc != 0) {
        token_destroy(token);
        return rc;
    }
    *out = token;
    return 0;
}

void token_destroy(struct token *token)
{
    if (token == NULL) {
        return;
    }
    json_decref(token->header);
    json_decref(token->claims);
    free(token->signature);
    free(token->text);
    free(token);
}

char *token_header_text(const struct token *token)
{
    return json_dumps(token->header, JSON_COMPACT);
}

char *token_claims_text(const struct token *token)
{
    return json_dumps(token->claims, JSON_COMPACT);
}
