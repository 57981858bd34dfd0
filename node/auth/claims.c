/* What the claims of a token must say. */
#include "auth/auth_internal.h"

#include <jansson.h>
#include <string.h>

#define SECONDS_MAX 253402300799.0 /* the end of the year 9999 */

/* Seconds since 1970, with or without a fraction. False: it is not a time. */
static bool read_time(const json_t *value, int64_t *out_ms)
{
    if (!json_is_number(value)) {
        return false;
    }
    double seconds = json_number_value(value);
    if (!(seconds >= 0) || seconds > SECONDS_MAX) {
        return false;
    }
    *out_ms = (int64_t)(seconds * 1000);
    return true;
}

/* False: the claim is there, and is no time. `*out_ms` stays as it is when it is absent. */
static bool read_optional_time(const json_t *claims, const char *name, bool *is_there,
                               int64_t *out_ms)
{
    const json_t *value = json_object_get(claims, name);
    *is_there = value != NULL;
    return value == NULL || read_time(value, out_ms);
}

static bool is_text(const json_t *value, const char *expected)
{
    return json_is_string(value) && json_string_length(value) == strlen(expected) &&
           strcmp(json_string_value(value), expected) == 0;
}

/* A string, or a list that has it. */
static bool has_audience(const json_t *value, const char *expected)
{
    size_t count = json_array_size(value); /* 0 for what is no list */
    for (size_t i = 0; i < count; i++) {
        if (is_text(json_array_get(value, i), expected)) {
            return true;
        }
    }
    return is_text(value, expected);
}

bool auth_claim_is(const json_t *claims, const char *name, const char *expected)
{
    return is_text(json_object_get(claims, name), expected);
}

static const char not_begun[] = "is not valid yet (nbf)";
static const char not_issued[] = "was issued in the future (iat)";
static const char too_lasting[] = "lives longer than auth.jwt.max_lifetime";

bool auth_depends_on_clock(enum auth_result result, const struct auth_login *login)
{
    return result == AUTH_TOKEN_EXPIRED ||
           (result == AUTH_TOKEN_INVALID &&
            (login->reason == not_begun || login->reason == not_issued ||
             login->reason == too_lasting));
}

/* Returns NULL, or why the token's times make it invalid. */
static const char *check_times(const struct auth_rules *rules, const json_t *claims, int64_t now_ms,
                               int64_t max_lifetime_ms, int64_t *expires_ms)
{
    int64_t expiry_ms = 0;
    int64_t issued_ms = 0;
    int64_t begin_ms = 0;
    bool has_expiry;
    bool has_issued;
    bool has_begin;
    if (!read_optional_time(claims, "exp", &has_expiry, &expiry_ms) ||
        !read_optional_time(claims, "iat", &has_issued, &issued_ms) ||
        !read_optional_time(claims, "nbf", &has_begin, &begin_ms)) {
        return "exp, iat or nbf is not a time";
    }
    if (!has_expiry) {
        return "has no exp";
    }
    if (has_begin && begin_ms > now_ms + rules->clock_skew_ms) {
        return not_begun;
    }
    if (has_issued && issued_ms > now_ms + rules->clock_skew_ms) {
        return not_issued;
    }
    /* Without iat the issuer's clock is not known, and may be ahead. */
    int64_t start_ms = has_issued ? issued_ms : now_ms + rules->clock_skew_ms;
    if (expiry_ms - start_ms > max_lifetime_ms) {
        return too_lasting;
    }
    *expires_ms = expiry_ms + rules->clock_skew_ms;
    return NULL;
}

static const char *check_subject(const struct auth_rules *rules, const json_t *claims)
{
    const json_t *value = json_object_get(claims, "sub");
    struct bytes subject = {json_string_value(value), json_string_length(value)};
    if (!auth_is_subject(subject)) {
        return "sub is absent, empty, longer than 256 bytes or not printable";
    }
    return auth_is_reserved(rules, subject) ? "sub begins with hook:, which is reserved" : NULL;
}

/* Cognito's access tokens have no aud. They name their app client in client_id, and differ from its
 * ID tokens by token_use. */
static bool is_for_us(const struct auth_rules *rules, const json_t *claims)
{
    const json_t *audience = json_object_get(claims, "aud");
    return audience != NULL ? has_audience(audience, rules->audience)
                            : auth_claim_is(claims, "token_use", "access") &&
                                  auth_claim_is(claims, "client_id", rules->audience);
}

bool auth_is_for_client(const struct auth_rules *rules, const json_t *claims)
{
    if (rules->client_id[0] == '\0') {
        return false;
    }
    return rules->audience[0] != '\0'
               ? strcmp(rules->audience, rules->client_id) == 0
               : has_audience(json_object_get(claims, "aud"), rules->client_id);
}

const char *auth_check_bearer_claims(const struct auth_rules *rules, const json_t *claims,
                                     int64_t now_ms, int64_t *expires_ms)
{
    const char *problem = check_subject(rules, claims);
    if (problem != NULL) {
        return problem;
    }
    if (rules->issuer[0] != '\0' && !auth_claim_is(claims, "iss", rules->issuer)) {
        return "iss is not auth.jwt.issuer";
    }
    if (rules->audience[0] != '\0' && !is_for_us(rules, claims)) {
        return "aud does not have auth.jwt.audience";
    }
    return check_times(rules, claims, now_ms, rules->max_lifetime_ms, expires_ms);
}

/* OpenID Connect Core, 3.1.3.7. */
const char *auth_check_id_claims(const struct auth_rules *rules, const json_t *claims,
                                 struct bytes nonce, int64_t now_ms, int64_t *expires_ms)
{
    const char *problem = check_subject(rules, claims);
    if (problem != NULL) {
        return problem;
    }
    if (!auth_claim_is(claims, "iss", rules->origins[AUTH_KEYS_OIDC])) {
        return "iss is not auth.oidc.issuer";
    }
    const json_t *audience = json_object_get(claims, "aud");
    if (!has_audience(audience, rules->client_id)) {
        return "aud does not have auth.oidc.client_id";
    }
    if ((json_array_size(audience) > 1 || json_object_get(claims, "azp") != NULL) &&
        !auth_claim_is(claims, "azp", rules->client_id)) {
        return "azp is not auth.oidc.client_id";
    }
    const json_t *given = json_object_get(claims, "nonce");
    if (nonce.size == 0 ||
        !bytes_equal(nonce, (struct bytes){json_string_value(given), json_string_length(given)})) {
        return "nonce is not that of this login";
    }
    if (json_object_get(claims, "iat") == NULL) {
        return "has no iat";
    }
    /* It is used once, so its lifetime does not matter. */
    return check_times(rules, claims, now_ms, INT64_MAX, expires_ms);
}

int64_t auth_read_auth_time(const json_t *claims)
{
    int64_t time_ms;
    if (!read_time(json_object_get(claims, "auth_time"), &time_ms)) {
        return 0;
    }
    return time_ms > 0 ? time_ms : 1;
}

/* OpenID Connect Core, 3.1.3.7, step 13. auth_time may be cut to whole seconds. */
const char *auth_check_auth_time(const struct auth_rules *rules, const json_t *claims,
                                 int64_t not_before_ms)
{
    const int64_t time_ms = auth_read_auth_time(claims);
    if (time_ms == 0) {
        return "has no auth_time, although max_age was sent";
    }
    return time_ms + rules->clock_skew_ms < not_before_ms - not_before_ms % 1000
               ? "auth_time shows that the provider did not ask for a new login"
               : NULL;
}
