/* Verifies bearer JWTs and ID tokens: chooses the key, checks the type, and makes the principal. */
#include "auth/auth_internal.h"

#include "base/clock.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* A principal's credential is half of its key's digest, and half of the rules' jwt_terms. */
#define HALF_BYTES (AUTH_DIGEST_BYTES / 2)

const char *auth_key_origin(const struct auth_settings *settings, enum auth_key_source source)
{
    if (settings->mode == AUTH_MODE_OFF) {
        return "";
    }
    if (source == AUTH_KEYS_OIDC) {
        return settings->oidc.issuer;
    }
    const struct auth_jwt *jwt = &settings->jwt;
    return strcmp(jwt->jwks_url, AUTH_JWKS_DISCOVER) == 0 ? jwt->issuer : jwt->jwks_url;
}

void auth_configure_jwt(struct auth_rules *rules, const struct auth_settings *settings)
{
    rules->clock_skew_ms = (int64_t)(settings->jwt.clock_skew_ns / NS_PER_MS);
    rules->max_lifetime_ms = (int64_t)(settings->jwt.max_lifetime_ns / NS_PER_MS);
    for (enum auth_key_source i = 0; i < AUTH_KEY_SOURCE_COUNT; i++) {
        (void)snprintf(rules->origins[i], sizeof(rules->origins[i]), "%s",
                       auth_key_origin(settings, i));
    }
    (void)snprintf(rules->issuer, sizeof(rules->issuer), "%s", settings->jwt.issuer);
    (void)snprintf(rules->audience, sizeof(rules->audience), "%s", settings->jwt.audience);
    (void)snprintf(rules->client_id, sizeof(rules->client_id), "%s", settings->oidc.client_id);
    (void)snprintf(rules->roles_claim, sizeof(rules->roles_claim), "%s",
                   settings->roles_claim[0] != '\0' ? settings->roles_claim : "roles");
    const char *const terms[] = {rules->issuer, rules->audience, rules->roles_claim,
                                 rules->origins[AUTH_KEYS_OIDC], rules->client_id};
    uint8_t digests[sizeof(terms) / sizeof(terms[0])][AUTH_DIGEST_BYTES];
    for (size_t i = 0; i < sizeof(terms) / sizeof(terms[0]); i++) {
        auth_digest(bytes_of_text(terms[i]), digests[i]);
    }
    auth_digest((struct bytes){digests, sizeof(digests)}, rules->jwt_terms);
}

bool auth_is_jwt_kept(const struct auth_rules *rules, const struct principal *principal)
{
    if (memcmp(principal->credential + HALF_BYTES, rules->jwt_terms, HALF_BYTES) != 0) {
        return false;
    }
    /* A bearer token has a digest. The same key in the set for ID tokens does not keep it valid. */
    static const uint8_t none[AUTH_DIGEST_BYTES];
    bool is_id_token = memcmp(principal->token, none, sizeof(none)) == 0;
    for (size_t i = 0; i < AUTH_KEY_SET_COUNT; i++) {
        if ((is_id_token || i != AUTH_KEYS_OIDC) &&
            key_set_has(rules->key_sets[i], (struct bytes){principal->credential, HALF_BYTES})) {
            return true;
        }
    }
    return false;
}

/* Beside an identity provider, the default roles are meant for its people. The keys in keys_dir may
 * sign for an application's customers, who must not become members. */
uint64_t auth_default_roles(const struct auth_rules *rules, const uint8_t key[AUTH_DIGEST_BYTES],
                            const struct auth_profile *profile)
{
    const bool has_provider = rules->origins[AUTH_KEYS_OIDC][0] != '\0' ||
                              rules->origins[AUTH_KEYS_JWT][0] != '\0' ||
                              rules->key_sets[AUTH_KEYS_FILE] != NULL;
    const bool is_own = profile->issuer == NULL && key_set_has(rules->key_sets[AUTH_KEYS_DIR],
                                                               (struct bytes){key, HALF_BYTES});
    return has_provider && is_own ? 0 : rules->default_role_bits;
}

/* One token on its way to a principal. */
struct check {
    const struct auth_rules *rules;
    bool is_id_token;
    struct token *token;
    json_t *userinfo; /* NULL: none */
    const struct key_entry *key;
    bool is_local_key; /* from keys_dir */
    int64_t expires_ms;
    const char *reason;
};

static enum auth_result refuse(struct check *check, enum auth_result result, const char *reason)
{
    check->reason = reason;
    return result;
}

/* ---- the key ---- */

struct candidates {
    size_t named;      /* keys with the token's kid; all keys if it has none */
    bool are_distinct; /* those that suit its algorithm are not all the same key */
    struct {
        const struct key_entry *entry;
        size_t set;
    } items[AUTH_KEY_SET_COUNT * 2]; /* the first ones: a kid should not be repeated at all */
    size_t count;
};

static void find_candidates(const struct check *check, size_t set_index, struct candidates *out)
{
    const struct key_set *set = check->rules->key_sets[set_index];
    const char *kid = check->token->kid;
    for (size_t i = 0; set != NULL && i < set->count; i++) {
        const struct key_entry *entry = &set->entries[i];
        if (kid != NULL && (entry->kid == NULL || strcmp(entry->kid, kid) != 0)) {
            continue;
        }
        out->named++;
        if (!token_key_suits(entry->key, check->token->algorithm)) {
            continue;
        }
        if (out->count > 0 && !bytes_equal(token_key_public_pem(entry->key),
                                           token_key_public_pem(out->items[0].entry->key))) {
            out->are_distinct = true;
        }
        if (out->count < sizeof(out->items) / sizeof(out->items[0])) {
            out->items[out->count].entry = entry;
            out->items[out->count++].set = set_index;
        }
    }
}

/* Keeps tokens that no new key could save from causing requests to the provider. */
static bool might_fetch_help(const struct check *check)
{
    const struct auth_rules *rules = check->rules;
    const char *origin = rules->origins[check->is_id_token ? AUTH_KEYS_OIDC : AUTH_KEYS_JWT];
    return origin[0] != '\0' && token_is_algorithm(check->token->algorithm) &&
           auth_claim_is(check->token->claims, "iss", check->is_id_token ? origin : rules->issuer);
}

static enum auth_result check_signature(struct check *check)
{
    const struct token *token = check->token;
    if (token->kid == NULL && json_object_get(token->header, "kid") != NULL) {
        return refuse(check, AUTH_TOKEN_INVALID, "the header names no key: kid is not a string");
    }
    struct candidates found = {0};
    if (check->is_id_token) {
        find_candidates(check, AUTH_KEYS_OIDC, &found);
    } else {
        find_candidates(check, AUTH_KEYS_DIR, &found);
        find_candidates(check, AUTH_KEYS_FILE, &found);
        find_candidates(check, AUTH_KEYS_JWT, &found);
    }
    if (token->kid == NULL && found.are_distinct) {
        check->reason = "the header names no key (kid), and several keys fit";
        found.count = 0;
    } else if (found.named > 0) {
        check->reason = "the algorithm is not that of the key";
    } else {
        check->reason = token->kid != NULL ? "no key has this kid" : "there are no keys";
    }
    for (size_t i = 0; i < found.count; i++) {
        if (token_verify(token, found.items[i].entry->key, &check->reason) == 0) {
            check->key = found.items[i].entry;
            check->is_local_key = found.items[i].set == AUTH_KEYS_DIR;
            return AUTH_OK;
        }
    }
    /* Without a kid, any failure may mean that the provider has replaced its key. */
    bool is_unknown = token->kid == NULL || found.named == 0;
    return is_unknown && might_fetch_help(check) ? AUTH_KEY_UNKNOWN : AUTH_TOKEN_INVALID;
}

/* ---- the type ---- */

/* RFC 7515, 4.1.9: a media type in any case, in which "application/" may be left out. */
static bool is_type(const char *type, const char *expected)
{
    static const char prefix[] = "application/";
    size_t skip = strncasecmp(type, prefix, strlen(prefix)) == 0 ? strlen(prefix) : 0;
    return strcasecmp(type + skip, expected) == 0;
}

static bool is_from_provider(const struct check *check)
{
    const char *issuer = check->rules->origins[AUTH_KEYS_OIDC];
    return issuer[0] != '\0' && auth_claim_is(check->token->claims, "iss", issuer);
}

/* Returns NULL, or why the token is not of the expected kind. */
static const char *check_type(const struct check *check)
{
    const struct token *token = check->token;
    const char *type = json_string_value(json_object_get(token->header, "typ"));
    bool is_plain = type == NULL || is_type(type, "jwt");
    if (check->is_id_token) {
        return is_plain ? NULL : "the header's typ is not JWT";
    }
    if (type != NULL && is_type(type, "at+jwt")) {
        return NULL;
    }
    /* RFC 9068, 4. What the operator's own key signs under another issuer is no ID token. */
    if (auth_is_for_client(check->rules, token->claims) &&
        (!check->is_local_key || is_from_provider(check))) {
        return "the header's typ is not at+jwt, which is required because the audience is "
               "auth.oidc.client_id";
    }
    /* Released versions accept any type for EdDSA with a key from keys_dir. */
    bool is_any_type = check->is_local_key && strcmp(token->algorithm, "EdDSA") == 0;
    return is_plain || is_any_type ? NULL : "the header's typ is not JWT or at+jwt";
}

/* ---- the principal ---- */

static const json_t *either(const json_t *first, const json_t *second)
{
    if (first != NULL && !json_is_null(first)) {
        return first;
    }
    return json_is_null(second) ? NULL : second;
}

static const json_t *find_claim(const struct check *check, const char *name)
{
    return either(json_object_get(check->token->claims, name),
                  json_object_get(check->userinfo, name));
}

static const json_t *find_roles_claim(const struct check *check)
{
    const json_t *claim = auth_find_roles_claim(check->rules, check->token->claims);
    return check->is_id_token ? either(claim, auth_find_roles_claim(check->rules, check->userinfo))
                              : claim;
}

/* A name that is too long or not printable is left out: it must not prevent the login. */
static const char *find_name(const struct check *check, const char *claim)
{
    const char *name = json_string_value(find_claim(check, claim));
    return name != NULL && auth_is_subject(bytes_of_text(name)) ? name : "";
}

/* Entra ID has no email_verified. Its xms_edov says that the domain's owner has been verified. */
static const json_t *find_verification(const json_t *source)
{
    return either(json_object_get(source, "email_verified"), json_object_get(source, "xms_edov"));
}

/* Cognito sends a string. */
static bool is_true(const json_t *claim)
{
    const struct bytes text = {json_string_value(claim), json_string_length(claim)};
    return json_is_true(claim) || bytes_equal(text, bytes_of_text("true"));
}

/* The address and the word that it is verified must come from the same document. */
static const json_t *find_email_source(const struct check *check)
{
    const json_t *const sources[] = {check->token->claims, check->userinfo};
    for (size_t i = 0; i < sizeof(sources) / sizeof(sources[0]); i++) {
        if (json_is_string(json_object_get(sources[i], "email")) &&
            find_verification(sources[i]) != NULL) {
            return sources[i];
        }
    }
    return NULL;
}

static const char *find_verified_email(const struct check *check)
{
    const json_t *source = find_email_source(check);
    const char *email = json_string_value(json_object_get(source, "email"));
    bool is_verified = is_true(find_verification(source));
    return is_verified && auth_is_subject(bytes_of_text(email)) ? email : "";
}

#define USERNAMES_BYTES_MAX ((AUTH_USERNAME_CLAIMS_MAX + 2) * (AUTH_SUBJECT_BYTES_MAX + 1) + 1)

static bool has_username(const struct check *check)
{
    const struct auth_oidc *oidc = &check->rules->accounts.oidc;
    for (size_t i = 0; i < oidc->username_claim_count; i++) {
        if (find_name(check, oidc->username_claims[i])[0] != '\0') {
            return true;
        }
    }
    return false;
}

/* The given and the family name come last, as one. */
static const char *list_usernames(const struct check *check, char out[USERNAMES_BYTES_MAX])
{
    const struct auth_oidc *oidc = &check->rules->accounts.oidc;
    char *end = out;
    *end = '\0';
    for (size_t i = 0; i < oidc->username_claim_count; i++) {
        const char *name = find_name(check, oidc->username_claims[i]);
        end = name[0] != '\0' ? stpcpy(stpcpy(end, name), "\n") : end;
    }
    const char *given = find_name(check, "given_name");
    const char *family = find_name(check, "family_name");
    if (given[0] != '\0' || family[0] != '\0') {
        end = stpcpy(stpcpy(end, given), given[0] != '\0' && family[0] != '\0' ? " " : "");
        (void)stpcpy(stpcpy(end, family), "\n");
    }
    return out;
}

static const json_t *find_end_user_claim(const struct check *check)
{
    return check->is_id_token ? NULL : json_object_get(check->token->claims, "end_user");
}

static enum auth_result create_principal(struct check *check, struct bytes role_values,
                                         struct principal **out)
{
    const struct auth_rules *rules = check->rules;
    const char *subject = json_string_value(json_object_get(check->token->claims, "sub"));
    struct auth_profile profile = {0};
    char usernames[USERNAMES_BYTES_MAX];
    if (is_from_provider(check)) {
        profile.issuer = rules->origins[AUTH_KEYS_OIDC];
        profile.sub = subject;
        profile.usernames = list_usernames(check, usernames);
        profile.email = find_verified_email(check);
        profile.name = find_name(check, "name");
        profile.oid = find_name(check, "oid");
        profile.authenticated_ms = auth_read_auth_time(check->token->claims);
    }
    if (json_is_true(find_end_user_claim(check))) {
        const char *name = json_string_value(find_claim(check, "name"));
        profile.end_user_name = name != NULL ? name : "";
    }
    const uint64_t role_bits = auth_map_roles(rules, role_values) |
                               auth_default_roles(rules, check->key->digest, &profile);
    if (principal_create_with(PRINCIPAL_TOKEN, bytes_of_text(subject), rules, role_bits,
                              check->expires_ms, &profile, role_values, out) != 0) {
        return refuse(check, AUTH_NO_MEMORY, "out of memory");
    }
    memcpy((*out)->credential, check->key->digest, HALF_BYTES);
    memcpy((*out)->credential + HALF_BYTES, rules->jwt_terms, HALF_BYTES);
    check->reason = "";
    return AUTH_OK;
}

static enum auth_result admit(struct check *check, int64_t now_ms, struct principal **out)
{
    SCOPED(buf) values = {};
    const json_t *end_user = find_end_user_claim(check);
    if (end_user != NULL && !json_is_boolean(end_user)) {
        return refuse(check, AUTH_TOKEN_INVALID, "end_user must be true or false, without quotes");
    }
    const bool is_end_user = json_is_true(end_user);
    if (is_end_user && !check->rules->accounts.is_enabled) {
        return refuse(check, AUTH_TOKEN_INVALID, "it has end_user, but auth.accounts is off");
    }
    if (is_end_user && is_from_provider(check)) {
        return refuse(check, AUTH_TOKEN_INVALID, "it has end_user, but iss is auth.oidc.issuer");
    }
    if (!is_end_user && !auth_collect_role_values(check->rules, find_roles_claim(check), &values)) {
        return refuse(check, AUTH_TOKEN_INVALID,
                      "the roles claim is not a string, a list of strings or an object");
    }
    if (buf_failed(&values)) {
        return refuse(check, AUTH_NO_MEMORY, "out of memory");
    }
    /* Last, so that only a token that a fresh one would replace is reported as expired. */
    if (now_ms >= check->expires_ms) {
        return refuse(check, AUTH_TOKEN_EXPIRED, "has expired");
    }
    return create_principal(check, values.size > 0 ? buf_bytes(&values) : bytes_of_text(""), out);
}

/* Parses the token, and checks its signature and type. */
static enum auth_result authenticate(struct check *check, struct bytes text,
                                     const uint8_t digest[AUTH_DIGEST_BYTES],
                                     struct auth_login *login)
{
    int rc = token_read(text, &check->token, &check->reason);
    auth_label_token(login, rc == 0 ? check->token->kid : NULL, digest);
    if (rc != 0) {
        return rc == ERR_NOMEM ? refuse(check, AUTH_NO_MEMORY, "out of memory")
                               : AUTH_TOKEN_INVALID;
    }
    enum auth_result result = check_signature(check);
    if (result != AUTH_OK) {
        return result;
    }
    check->reason = check_type(check);
    return check->reason == NULL ? AUTH_OK : AUTH_TOKEN_INVALID;
}

enum auth_result auth_verify_jwt(const struct auth_rules *rules, struct bytes text,
                                 const uint8_t digest[AUTH_DIGEST_BYTES], int64_t now_ms,
                                 struct principal **out, struct auth_login *login)
{
    struct check check = {.rules = rules};
    enum auth_result result = authenticate(&check, text, digest, login);
    if (result == AUTH_OK) {
        check.reason =
            auth_check_bearer_claims(rules, check.token->claims, now_ms, &check.expires_ms);
        result = check.reason == NULL ? admit(&check, now_ms, out) : AUTH_TOKEN_INVALID;
    }
    if (result == AUTH_OK) {
        memcpy((*out)->token, digest, AUTH_DIGEST_BYTES);
    }
    login->reason = check.reason;
    token_destroy(check.token);
    return result;
}

/* OpenID Connect Core, 5.3.2. Returns NULL, or why the response must not be used. */
static const char *read_userinfo(struct check *check, struct bytes text)
{
    if (text.size == 0) {
        return NULL;
    }
    check->userinfo =
        json_loadb(text.data, text.size, JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, NULL);
    if (!json_is_object(check->userinfo)) {
        return "the userinfo response is not a JSON object";
    }
    const char *subject = json_string_value(json_object_get(check->token->claims, "sub"));
    return auth_claim_is(check->userinfo, "sub", subject)
               ? NULL
               : "the userinfo response is for another sub";
}

static void list_claim_names(json_t *object, struct auth_claims *out)
{
    size_t size = strlen(out->names);
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        const char *name = json_object_iter_key(at);
        if (size + strlen(name) + 2 <= sizeof(out->names)) {
            size += (size_t)snprintf(out->names + size, sizeof(out->names) - size, "%s%s",
                                     size > 0 ? " " : "", name);
        }
    }
}

bool auth_requests_email(const struct auth_oidc *oidc)
{
    for (size_t i = 0; i < oidc->scope_count; i++) {
        if (strcmp(oidc->scopes[i], "email") == 0) {
            return true;
        }
    }
    return oidc->links_verified_email;
}

/* Entra ID and AD FS may name a person only by `upn`. A user name that is an address is better,
 * because the `upn` of an external user is made up. */
static const char *find_stated_email(const struct check *check, const struct principal *person)
{
    const char *email = find_name(check, "email");
    const bool has_address = email[0] != '\0' || strchr(person->profile.usernames, '@') != NULL;
    return has_address ? email : find_name(check, "upn");
}

static void describe_claims(const struct check *check, const struct principal *person,
                            bool has_added_email, struct auth_claims *out)
{
    const struct auth_rules *rules = check->rules;
    const struct auth_oidc *oidc = &rules->accounts.oidc;
    bool lacks_roles = find_roles_claim(check) == NULL;
    bool uses_roles = rules->default_role_bits == 0 || rules->role_map_count > 0 ||
                      strcmp(rules->roles_claim, "roles") != 0;
    bool lacks_email = oidc->links_verified_email && find_email_source(check) == NULL;
    bool expects_email = has_added_email || auth_requests_email(oidc);
    *out = (struct auth_claims){
        .is_incomplete = lacks_roles || find_claim(check, "name") == NULL ||
                         find_name(check, oidc->username_claims[0])[0] == '\0' ||
                         (expects_email && person->profile.email[0] == '\0'),
        .lacks_configured = (lacks_roles && uses_roles) || !has_username(check) || lacks_email,
        .lacks_requested_email = expects_email && find_claim(check, "email") == NULL,
    };
    (void)snprintf(out->email, sizeof(out->email), "%s", find_stated_email(check, person));
    list_claim_names(check->token->claims, out);
    list_claim_names(check->userinfo, out);
}

enum auth_result auth_verify_id_token(const struct auth_rules *rules,
                                      const struct auth_id_token *id, int64_t now_ms,
                                      struct principal **out, struct auth_claims *claims,
                                      struct auth_login *login)
{
    struct auth_login unread;
    login = login != NULL ? login : &unread;
    uint8_t digest[AUTH_DIGEST_BYTES];
    auth_digest(id->text, digest);
    struct check check = {.rules = rules, .is_id_token = true};
    enum auth_result result = authenticate(&check, id->text, digest, login);
    if (result == AUTH_OK) {
        check.reason =
            auth_check_id_claims(rules, check.token->claims, id->nonce, now_ms, &check.expires_ms);
        if (check.reason == NULL && id->not_before_ms != 0) {
            check.reason = auth_check_auth_time(rules, check.token->claims, id->not_before_ms);
        }
        if (check.reason == NULL) {
            check.reason = read_userinfo(&check, id->userinfo);
        }
        result = check.reason == NULL ? admit(&check, now_ms, out) : AUTH_TOKEN_INVALID;
    }
    if (result == AUTH_OK && claims != NULL) {
        describe_claims(&check, *out, id->has_added_email, claims);
    }
    login->reason = check.reason;
    json_decref(check.userinfo);
    token_destroy(check.token);
    return result;
}
