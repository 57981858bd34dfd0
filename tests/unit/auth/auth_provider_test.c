/* Tests of JWK Sets, fetched keys, token types, role mapping and ID tokens. */
#include "auth_testing.h"

#include "auth/provider.h"
#include "base/base64.h"

#include <jansson.h>
#include <pthread.h>

#define ISSUER "https://id.example"
#define JWKS_URL ISSUER "/keys"
#define ACCESS "'iss':'" ISSUER "','sub':'ann','aud':'raftogram','iat':1800000000,'exp':1800000100"
#define ID \
    "'iss':'" ISSUER "','sub':'ann','aud':'web','nonce':'n','iat':1800000000,'exp':1800000100"

static EVP_PKEY *keys[2]; /* Ed25519, with the kids "0" and "1" */
static struct auth_settings *settings;
static struct auth *auth;

/* ---- JSON, written with single quotes ---- */

/* Parses the members of an object. A later one replaces an earlier one; '-' removes it. */
static json_t *object_of(const char *members)
{
    char text[4096];
    assert_in_range(snprintf(text, sizeof(text), "{%s}", members), 2, sizeof(text) - 1);
    for (char *at = strchr(text, '\''); at != NULL; at = strchr(at, '\'')) {
        *at = '"';
    }
    json_t *object = json_loads(text, 0, NULL);
    assert_non_null(object);
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe(object, next, name, value)
    {
        if (json_is_string(value) && strcmp(json_string_value(value), "-") == 0) {
            json_object_del(object, name);
        }
    }
    return object;
}

/* Takes ownership of `value`. The result is for free(). */
static char *dump(json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    assert_non_null(text);
    json_decref(value);
    return text;
}

static json_t *jwk(int key, const char *more)
{
    uint8_t raw[32];
    size_t size = sizeof(raw);
    char x[64] = "";
    char members[1024];
    assert_int_equal(EVP_PKEY_get_raw_public_key(keys[key], raw, &size), 1);
    append_base64url(x, raw, size);
    (void)snprintf(members, sizeof(members), "'kty':'OKP','crv':'Ed25519','kid':'%d','x':'%s'%s",
                   key, x, more);
    return object_of(members);
}

/* Takes ownership of both keys; `second` may be NULL. Returns a static buffer. */
static const char *set_of(json_t *first, json_t *second)
{
    static char out[4096];
    char *text = dump(json_pack("{s[oo*]}", "keys", first, second));
    (void)snprintf(out, sizeof(out), "%s", text);
    free(text);
    return out;
}

static void append_part(struct buf *out, const char *members)
{
    char *text = dump(object_of(members));
    base64_append(out, bytes_of_text(text), BASE64_URL);
    free(text);
}

/* Returns a static buffer. */
static const char *issue(int key, const char *more_header, const char *claims)
{
    static char out[4096];
    char header[1024];
    struct buf text = {0};
    (void)snprintf(header, sizeof(header), "'alg':'EdDSA','kid':'%d'%s", key, more_header);
    append_part(&text, header);
    buf_append_byte(&text, '.');
    append_part(&text, claims);
    uint8_t signature[64];
    size_t size = sizeof(signature);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    assert_int_equal(EVP_DigestSignInit(context, NULL, NULL, NULL, keys[key]), 1);
    assert_int_equal(EVP_DigestSign(context, signature, &size, text.data, text.size), 1);
    EVP_MD_CTX_free(context);
    buf_append_byte(&text, '.');
    base64_append(&text, (struct bytes){signature, size}, BASE64_URL);
    (void)snprintf(out, sizeof(out), "%s", buf_text(&text));
    buf_finish(&text);
    return out;
}

/* ---- the rules ---- */

#define SET(field, text) (void)snprintf((field), sizeof(field), "%s", (text))

static int hand_in(enum auth_key_source source, const char *jwks, bool *is_changed)
{
    return auth_set_fetched_keys(auth, source, auth_key_origin(settings, source),
                                 bytes_of_text(jwks), is_changed, error, sizeof(error));
}

static void publish(enum auth_key_source source, json_t *first, json_t *second)
{
    assert_int_equal(hand_in(source, set_of(first, second), NULL), 0);
}

static void reload(void)
{
    if (auth_reload(auth, settings, error, sizeof(error)) != 0) {
        fail_msg("%s", error);
    }
}

static uint64_t generation(void)
{
    struct auth_rules *rules = auth_acquire(auth);
    uint64_t result = auth_generation(rules);
    auth_release(rules);
    return result;
}

static struct principal *log_in(const char *token)
{
    struct principal *principal = NULL;
    assert_int_equal(verify(auth, token, NOW_MS, &principal, NULL), AUTH_OK);
    return principal;
}

/* On AUTH_OK replaces `*principal`. */
static enum auth_result recheck(struct principal **principal)
{
    struct auth_rules *rules = auth_acquire(auth);
    struct principal *fresh = NULL;
    enum auth_result result = auth_recheck(rules, *principal, NOW_MS, &fresh);
    auth_release(rules);
    if (result == AUTH_OK) {
        principal_drop(*principal);
        *principal = fresh;
    }
    return result;
}

enum { MEMBER = 1, SERVICE = 2, ADMIN = 4 }; /* as make_settings() numbers the roles */

static uint64_t roles_of(const char *claims)
{
    struct principal *principal = log_in(issue(0, "", claims));
    uint64_t bits = principal->role_bits;
    principal_drop(principal);
    return bits;
}

static void map(const char *value, const char *role)
{
    struct auth_mapping *mapping = &settings->role_map[settings->role_map_count++];
    SET(mapping->value, value);
    SET(mapping->roles[0], role);
    mapping->role_count = 1;
}

static void save_pem(int key, const char *name)
{
    char pem[512];
    BIO *bio = BIO_new(BIO_s_mem());
    assert_int_equal(PEM_write_bio_PUBKEY(bio, keys[key]), 1);
    read_bio(bio, pem, sizeof(pem));
    write_file(name, pem, 0644);
    SET(settings->jwt.keys_dir, dir);
}

static int set_up(void **state)
{
    scratch_make_dir(dir, sizeof(dir), "provider");
    keys[0] = make_key(KEY_ED);
    keys[1] = make_key(KEY_ED);
    settings = make_settings();
    SET(settings->jwt.keys_dir, "");
    SET(settings->jwt.jwks_url, JWKS_URL);
    SET(settings->jwt.issuer, ISSUER);
    SET(settings->oidc.issuer, ISSUER);
    SET(settings->oidc.client_id, "web");
    SET(settings->oidc.username_claims[0], "preferred_username");
    settings->oidc.username_claim_count = 1;
    settings->accounts.is_enabled = true;
    auth = open_auth(settings);
    publish(AUTH_KEYS_JWT, jwk(0, ""), NULL);
    publish(AUTH_KEYS_OIDC, jwk(0, ""), NULL);
    return 0;
}

static int tear_down(void **state)
{
    auth_close(auth);
    free(settings);
    EVP_PKEY_free(keys[0]);
    EVP_PKEY_free(keys[1]);
    remove_dir(dir);
    return 0;
}

/* ---- key sets ---- */

static void expect_bad_set(const char *jwks, const char *reason)
{
    uint64_t before = generation();
    assert_int_equal(hand_in(AUTH_KEYS_JWT, jwks, NULL), ERR_INVALID);
    if (strstr(error, reason) == NULL) {
        assert_string_equal(error, reason);
    }
    assert_int_equal(generation(), before);
}

static void test_unusable_keys_are_skipped(void **state)
{
    static const char *const cases[][2] = {
        {",'use':'enc'", "not for signatures"},
        {",'key_ops':['encrypt']", "not for signatures"},
        {",'alg':'RS256'", "no signature algorithm for its type"},
        {",'alg':7", "not a string"},
        {",'kid':7", "not a string"},
        {",'d':'AAAA'", "private key"},
        {",'kty':'oct'", "is not an RSA"},
        {",'crv':'X25519'", "is not an RSA"},
        {",'x':'AAAA'", "invalid parameters"},
        {",'x':'!'", "invalid parameters"},
        {",'kty':'EC','crv':'P-256','y':'AQ'", "invalid parameters"}, /* not on the curve */
        {",'kty':'RSA','n':'_____w','e':'AQ'", "invalid parameters"},
        {",'kty':'RSA','n':'_____w','e':'AQAB'", "less than 2048 bits"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        expect_bad_set(set_of(jwk(1, cases[i][0]), NULL), cases[i][1]);
        publish(AUTH_KEYS_JWT, jwk(1, cases[i][0]), jwk(0, ",'use':'sig','key_ops':['verify']"));
        expect_token(auth, issue(0, "", ACCESS), AUTH_OK, "");
        expect_token(auth, issue(1, "", ACCESS), AUTH_KEY_UNKNOWN, "no key has");
    }
}

static void test_a_malformed_set_keeps_the_previous_keys(void **state)
{
    expect_bad_set("", "is not a JWK Set");
    expect_bad_set("\n<html>", "invalid JSON on line 2");
    expect_bad_set("[]", "is not a JWK Set");
    expect_bad_set("{\"keys\":{}}", "is not a JWK Set");
    expect_bad_set("{\"keys\":[]}", "is empty");
    expect_bad_set("{\"keys\":[null,1]}", "no usable key");
    expect_bad_set("{\"kty\":\"RSA\"}", "single key");
    expect_bad_set("{\"jwks_uri\":\"x\"}", "discovery document");
    expect_bad_set("-----BEGIN PUBLIC KEY-----", "keys_dir");
    expect_token(auth, issue(0, "", ACCESS), AUTH_OK, "");
}

static void test_a_set_has_limits(void **state)
{
    json_t *list = json_array();
    for (int count = 1; count <= AUTH_KEYS_MAX + 1; count++) {
        char kid[32];
        (void)snprintf(kid, sizeof(kid), ",'kid':'%d'", count);
        json_array_append_new(list, jwk(0, kid));
        if (count >= AUTH_KEYS_MAX) {
            char *text = dump(json_pack("{sO}", "keys", list));
            assert_int_equal(hand_in(AUTH_KEYS_JWT, text, NULL),
                             count == AUTH_KEYS_MAX ? 0 : ERR_INVALID);
            free(text);
        }
    }
    json_decref(list);
    struct buf text = {0};
    buf_append_text(&text, set_of(jwk(0, ""), NULL));
    while (text.size <= AUTH_JWKS_BYTES_MAX) {
        buf_append_byte(&text, ' ');
    }
    expect_bad_set(buf_text(&text), "larger than 1 MiB");
    buf_finish(&text);
}

static void test_only_other_keys_make_a_new_generation(void **state)
{
    bool is_changed = false;
    uint64_t before = generation();
    assert_int_equal(hand_in(AUTH_KEYS_JWT, set_of(jwk(0, ""), jwk(1, "")), &is_changed), 0);
    assert_true(is_changed);
    assert_int_equal(generation(), before + 1);
    assert_int_equal(hand_in(AUTH_KEYS_JWT, set_of(jwk(1, ",'x5t':'a'"), jwk(0, "")), &is_changed),
                     0);
    assert_false(is_changed);
    assert_int_equal(generation(), before + 1);
}

static void test_a_removed_key_ends_its_tokens(void **state)
{
    struct principal *principal = log_in(issue(0, "", ACCESS ",'name':'Ann','roles':'admin'"));
    struct principal *first = principal_keep(principal);
    publish(AUTH_KEYS_JWT, jwk(0, ""), jwk(1, ""));
    assert_int_equal(recheck(&principal), AUTH_OK);
    assert_ptr_not_equal(principal, first);
    assert_memory_equal(principal->token, first->token, sizeof(first->token));
    principal_drop(first);
    assert_string_equal(principal->profile.issuer, ISSUER);
    assert_string_equal(principal->profile.name, "Ann");
    assert_int_equal(principal->role_bits, ADMIN);
    publish(AUTH_KEYS_JWT, jwk(1, ""), NULL); /* the set for ID tokens still has key 0 */
    assert_int_equal(recheck(&principal), AUTH_TOKEN_INVALID);
    expect_token(auth, issue(0, "", ACCESS ",'name':'Ann','roles':'admin'"), AUTH_KEY_UNKNOWN, "");
    principal_drop(principal);
}

static void test_fetched_keys_last_as_long_as_their_origin(void **state)
{
    reload();
    expect_token(auth, issue(0, "", ACCESS), AUTH_OK, "");
    SET(settings->jwt.jwks_url, AUTH_JWKS_DISCOVER);
    reload();
    expect_token(auth, issue(0, "", ACCESS), AUTH_KEY_UNKNOWN, "");
    /* A fetch that began before the reload. */
    assert_int_equal(auth_set_fetched_keys(auth, AUTH_KEYS_JWT, JWKS_URL,
                                           bytes_of_text(set_of(jwk(0, ""), NULL)), NULL, error,
                                           sizeof(error)),
                     ERR_NOT_FOUND);
    assert_string_equal(auth_key_origin(settings, AUTH_KEYS_JWT), ISSUER);
}

enum { ROTATIONS = 200 };

static void *rotate(void *context)
{
    char (*sets)[4096] = context;
    char reason[256];
    for (int i = 0; i < ROTATIONS; i++) {
        (void)auth_set_fetched_keys(auth, AUTH_KEYS_JWT, JWKS_URL, bytes_of_text(sets[i % 2]), NULL,
                                    reason, sizeof(reason));
    }
    return NULL;
}

static void test_rotations_and_reloads_lose_nothing_of_each_other(void **state)
{
    char sets[2][4096];
    SET(sets[0], set_of(jwk(0, ""), jwk(1, ",'kid':'x'")));
    SET(sets[1], set_of(jwk(0, ""), jwk(1, "")));
    uint64_t before = generation();
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, rotate, sets), 0);
    for (int i = 0; i < ROTATIONS; i++) {
        reload();
        expect_token(auth, issue(0, "", ACCESS), AUTH_OK, "");
    }
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(generation(), before + ROTATIONS + ROTATIONS);
    expect_token(auth, issue(1, "", ACCESS), AUTH_OK, "");
}

static void test_a_fetch_is_suggested_only_where_it_might_help(void **state)
{
    expect_token(auth, issue(1, "", ACCESS), AUTH_KEY_UNKNOWN, "no key has");
    expect_token(auth, issue(1, ",'kid':'-'", ACCESS), AUTH_KEY_UNKNOWN, "signature");
    expect_token(auth, issue(1, ",'kid':'0'", ACCESS), AUTH_TOKEN_INVALID, "signature");
    expect_token(auth, issue(1, ",'alg':'HS256'", ACCESS), AUTH_TOKEN_INVALID, "");
    expect_token(auth, issue(1, "", ACCESS ",'iss':'https://x'"), AUTH_TOKEN_INVALID, "");
    SET(settings->jwt.jwks_url, "");
    reload();
    expect_token(auth, issue(0, "", ACCESS), AUTH_TOKEN_INVALID, "no key has");
}

static void test_a_kid_is_any_string_and_optional_where_one_key_fits(void **state)
{
    expect_token(auth, issue(0, ",'kid':'-'", ACCESS), AUTH_OK, "");
    save_pem(0, "same.pem");
    reload();
    expect_token(auth, issue(0, ",'kid':'-'", ACCESS), AUTH_OK, "");
    char kid[400];
    (void)snprintf(kid, sizeof(kid), ",'kid':'../\\u00e9 %0300d'", 1);
    publish(AUTH_KEYS_JWT, jwk(0, kid), jwk(1, kid));
    expect_token(auth, issue(0, kid, ACCESS), AUTH_OK, "");
    expect_token(auth, issue(1, kid, ACCESS), AUTH_OK, "");
    expect_token(auth, issue(0, ",'kid':'-'", ACCESS), AUTH_KEY_UNKNOWN, "several keys");
}

static void test_jwks_file_and_the_setup_code_are_watched(void **state)
{
    (void)snprintf(settings->jwt.jwks_file, sizeof(settings->jwt.jwks_file), "%s/jwks", dir);
    (void)snprintf(settings->accounts.setup_code_file, sizeof(settings->accounts.setup_code_file),
                   "%s/code", dir);
    write_file("code", "0123456789012345678901", 0600);
    expect_refused(settings, ERR_NOT_FOUND, "/jwks: ");
    write_file("jwks", set_of(jwk(1, ""), NULL), 0666);
    expect_refused(settings, ERR_ACCESS, "/jwks: others can write");
    write_file("jwks", set_of(jwk(1, ""), NULL), 0644);
    reload();
    expect_token(auth, issue(1, "", ACCESS), AUTH_OK, "");
    assert_false(auth_has_changed(auth));
    write_file("code", "0123456789012345678901 and more", 0600);
    assert_true(auth_has_changed(auth));
    reload();
    write_file("jwks", "{}", 0644);
    assert_true(auth_has_changed(auth));
    expect_refused(settings, ERR_INVALID, "/jwks: is not a JWK Set");
}

/* ---- types and subjects ---- */

static void test_only_the_types_of_access_tokens_are_accepted(void **state)
{
    expect_token(auth, issue(0, ",'typ':'jwt'", ACCESS), AUTH_OK, "");
    expect_token(auth, issue(0, ",'typ':'at+JWT'", ACCESS), AUTH_OK, "");
    expect_token(auth, issue(0, ",'typ':'application/at+jwt'", ACCESS), AUTH_OK, "");
    expect_token(auth, issue(0, ",'typ':'logout+jwt'", ACCESS), AUTH_TOKEN_INVALID, "typ");
    /* As released: EdDSA with a key from keys_dir. */
    save_pem(1, "1.pem");
    reload();
    expect_token(auth, issue(1, ",'typ':'other'", ACCESS), AUTH_OK, "");
}

static void test_an_id_token_is_no_bearer_token(void **state)
{
    expect_token(auth, issue(0, "", ID), AUTH_TOKEN_INVALID, "aud");
    const char *const audiences[] = {"web", ""};
    SET(settings->jwt.issuer, "");
    save_pem(1, "1.pem");
    for (size_t i = 0; i < 2; i++) {
        SET(settings->jwt.audience, audiences[i]);
        reload();
        expect_token(auth, issue(0, "", ID), AUTH_TOKEN_INVALID, "at+jwt");
        expect_token(auth, issue(0, ",'typ':'JWT'", ID), AUTH_TOKEN_INVALID, "at+jwt");
        expect_token(auth, issue(0, "", ID ",'iss':'alias'"), AUTH_TOKEN_INVALID, "at+jwt");
        expect_token(auth, issue(1, "", ID), AUTH_TOKEN_INVALID, "at+jwt");
        expect_token(auth, issue(0, ",'typ':'at+jwt'", ID), AUTH_OK, "");
        struct principal *local = log_in(issue(1, "", ID ",'iss':'-'"));
        assert_null(local->profile.issuer);
        principal_drop(local);
    }
}

static enum auth_result from_certificate(const char *name)
{
    struct auth_rules *rules = auth_acquire(auth);
    struct principal *principal = NULL;
    enum auth_result result = auth_from_certificate(rules, bytes_of_text(name), PRINCIPAL_NEVER,
                                                    NOW_MS, &principal, NULL);
    principal_drop(principal);
    auth_release(rules);
    return result;
}

static void test_hook_subjects_are_reserved_only_with_accounts(void **state)
{
    settings->accounts.is_enabled = false;
    reload();
    struct principal *principal = log_in(issue(0, "", ACCESS ",'sub':'hook:ci'"));
    assert_int_equal(from_certificate("hook:ci"), AUTH_OK);
    settings->accounts.is_enabled = true;
    reload();
    assert_int_equal(recheck(&principal), AUTH_TOKEN_INVALID);
    expect_token(auth, issue(0, "", ACCESS ",'sub':'hook:ci'"), AUTH_TOKEN_INVALID, "hook:");
    assert_int_equal(from_certificate("hook:ci"), AUTH_TOKEN_INVALID);
    assert_int_equal(from_certificate("hooks"), AUTH_OK);
    principal_drop(principal);
}

/* ---- roles ---- */

static void test_the_roles_claim_is_a_name_or_a_pointer(void **state)
{
    static const struct {
        const char *claim;
        const char *claims;
        uint64_t roles;
    } cases[] = {
        {"roles", ACCESS ",'roles':'admin'", ADMIN},
        {"roles", ACCESS ",'roles':'not admin'", 0},
        {"roles", ACCESS ",'roles':''", 0},
        {"scope", ACCESS ",'scope':'openid  admin member ','roles':'service'", ADMIN | MEMBER},
        {"/scp", ACCESS ",'scp':'admin member'", ADMIN | MEMBER},
        {"https://a.b/c", ACCESS ",'https://a.b/c':['service']", SERVICE},
        {"/a/b", ACCESS ",'a':{'b':['member']},'/a/b':'admin'", MEMBER},
        {"/a/b", ACCESS ",'a':'admin'", 0},
        {"/a~1b/~01", ACCESS ",'a/b':{'~1':'admin'}", ADMIN},
        {"/a/1/r", ACCESS ",'a':[{'r':'admin'},{'r':'member'}]", MEMBER},
        {"/a/99999999999999999999", ACCESS ",'a':['admin']", 0},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        SET(settings->roles_claim, cases[i].claim);
        reload();
        assert_int_equal(roles_of(cases[i].claims), cases[i].roles);
    }
}

static void test_a_changed_mapping_reaches_existing_principals(void **state)
{
    map("ops", "admin");
    reload();
    assert_int_equal(roles_of(ACCESS ",'roles':['admin','Ops']"), 0);
    struct principal *principal = log_in(issue(0, "", ACCESS ",'roles':['x','ops']"));
    assert_int_equal(principal->role_bits, ADMIN);

    SET(settings->role_map[0].roles[0], "service");
    SET(settings->default_roles[0], "member");
    settings->default_role_count = 1;
    reload();
    assert_int_equal(roles_of(ACCESS), MEMBER);
    assert_int_equal(recheck(&principal), AUTH_OK);
    assert_int_equal(principal->role_bits, SERVICE | MEMBER);

    settings->role_map_count = 0;
    settings->default_role_count = 0;
    reload();
    assert_int_equal(recheck(&principal), AUTH_OK);
    assert_int_equal(principal->role_bits, 0);

    SET(settings->roles_claim, "groups");
    reload();
    assert_int_equal(recheck(&principal), AUTH_TOKEN_INVALID);
    principal_drop(principal);
}

/* ---- ID tokens ---- */

/* Returns the principal, or NULL. */
static struct principal *expect_id(const char *token, const char *userinfo,
                                   enum auth_result expected, const char *reason,
                                   struct auth_claims *claims)
{
    const struct auth_id_token id = {bytes_of_text(token), bytes_of_text("n"),
                                     bytes_of_text(userinfo), 0, false};
    struct auth_rules *rules = auth_acquire(auth);
    struct principal *principal = NULL;
    struct auth_login login;
    enum auth_result result = auth_verify_id_token(rules, &id, NOW_MS, &principal, claims, &login);
    auth_release(rules);
    if (result != expected || strstr(login.reason, reason) == NULL) {
        fail_msg("result %d, reason \"%s\", expected \"%s\"", result, login.reason, reason);
    }
    return principal;
}

static void test_an_id_token_must_be_for_this_login(void **state)
{
    static const char *const cases[][2] = {
        {ID ",'iss':'" ISSUER "/'", "iss"},
        {ID ",'aud':'raftogram'", "aud"},
        {ID ",'aud':'-','client_id':'web','token_use':'access'", "aud"},
        {ID ",'aud':['web','other']", "azp"},
        {ID ",'azp':'other'", "azp"},
        {ID ",'nonce':'m'", "nonce"},
        {ID ",'nonce':'-'", "nonce"},
        {ID ",'sub':'-'", "sub"},
        {ID ",'iat':'-'", "iat"},
        {ID ",'exp':'-'", "exp"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        expect_id(issue(0, "", cases[i][0]), "", AUTH_TOKEN_INVALID, cases[i][1], NULL);
    }
    expect_id(issue(0, "", ID ",'exp':1"), "", AUTH_TOKEN_EXPIRED, "expired", NULL);
    expect_id(issue(0, ",'typ':'at+jwt'", ID), "", AUTH_TOKEN_INVALID, "typ", NULL);
    expect_id(issue(1, ",'kid':'0'", ID), "", AUTH_TOKEN_INVALID, "signature", NULL);
    expect_id("", "", AUTH_TOKEN_INVALID, "empty", NULL);
    publish(AUTH_KEYS_JWT, jwk(1, ""), NULL); /* keys for bearer tokens do not count */
    expect_id(issue(1, "", ID), "", AUTH_KEY_UNKNOWN, "no key has", NULL);
    principal_drop(expect_id(issue(0, "", ID ",'aud':['web','other'],'azp':'web','exp':1900000000"),
                             "", AUTH_OK, "", NULL));
}

static void test_userinfo_supplies_only_missing_claims(void **state)
{
    const char *userinfo =
        "{\"sub\":\"ann\",\"name\":\"Other\",\"preferred_username\":\"a\",\"roles\":[\"admin\"]}";
    struct auth_claims claims;
    const char *token = issue(0, "", ID ",'name':'Ann','preferred_username':null");
    struct principal *principal = expect_id(token, "", AUTH_OK, "", &claims);
    assert_true(claims.is_incomplete && claims.lacks_configured);
    assert_string_equal(principal->profile.usernames, "");
    principal_drop(principal);

    principal = expect_id(token, userinfo, AUTH_OK, "", &claims);
    assert_false(claims.is_incomplete || claims.lacks_configured);
    assert_string_equal(principal->subject, "ann");
    assert_string_equal(principal->profile.issuer, ISSUER);
    assert_string_equal(principal->profile.name, "Ann");
    assert_string_equal(principal->profile.usernames, "a\n");
    assert_int_equal(principal->role_bits, ADMIN);
    principal_drop(principal);

    expect_id(token, "{\"sub\":\"bob\"}", AUTH_TOKEN_INVALID, "another sub", NULL);
    expect_id(token, "{}", AUTH_TOKEN_INVALID, "another sub", NULL);
    expect_id(token, "<html>", AUTH_TOKEN_INVALID, "JSON", NULL);

    principal =
        expect_id(issue(0, "", ID ",'roles':[],'name':'a\\nb'"), userinfo, AUTH_OK, "", NULL);
    assert_int_equal(principal->role_bits, 0);
    assert_string_equal(principal->profile.name, "");
    principal_drop(principal);
}

static void test_beside_a_provider_own_tokens_get_no_default_roles(void **state)
{
    save_pem(1, "1.pem");
    SET(settings->jwt.issuer, "");
    SET(settings->jwt.jwks_url, "");
    SET(settings->oidc.issuer, "");
    SET(settings->default_roles[0], "member");
    settings->default_role_count = 1;
    reload();
    struct principal *principal = log_in(issue(1, "", ACCESS ",'iss':'-','roles':'service'"));
    assert_int_equal(principal->role_bits, SERVICE | MEMBER);

    SET(settings->jwt.jwks_url, JWKS_URL);
    reload();
    publish(AUTH_KEYS_JWT, jwk(0, ""), NULL);
    assert_int_equal(recheck(&principal), AUTH_OK);
    assert_int_equal(principal->role_bits, SERVICE);
    assert_int_equal(roles_of(ACCESS), MEMBER);
    principal_drop(principal);

    SET(settings->jwt.jwks_url, "");
    SET(settings->oidc.issuer, ISSUER);
    reload();
    principal = log_in(issue(1, "", ACCESS ",'iss':'-'"));
    assert_int_equal(principal->role_bits, 0);
    principal_drop(principal);
    /* The provider's key may be in keys_dir too. */
    principal = log_in(issue(1, "", ACCESS));
    assert_int_equal(principal->role_bits, MEMBER);
    principal_drop(principal);
}

static void test_the_roles_claim_is_optional_with_default_roles(void **state)
{
    struct auth_claims claims;
    SET(settings->default_roles[0], "member");
    settings->default_role_count = 1;
    reload();
    principal_drop(
        expect_id(issue(0, "", ID ",'preferred_username':'a'"), "", AUTH_OK, "", &claims));
    assert_false(claims.lacks_configured);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_unusable_keys_are_skipped),
        TEST(test_a_malformed_set_keeps_the_previous_keys),
        TEST(test_a_set_has_limits),
        TEST(test_only_other_keys_make_a_new_generation),
        TEST(test_a_removed_key_ends_its_tokens),
        TEST(test_fetched_keys_last_as_long_as_their_origin),
        TEST(test_rotations_and_reloads_lose_nothing_of_each_other),
        TEST(test_a_fetch_is_suggested_only_where_it_might_help),
        TEST(test_a_kid_is_any_string_and_optional_where_one_key_fits),
        TEST(test_jwks_file_and_the_setup_code_are_watched),
        TEST(test_only_the_types_of_access_tokens_are_accepted),
        TEST(test_an_id_token_is_no_bearer_token),
        TEST(test_hook_subjects_are_reserved_only_with_accounts),
        TEST(test_the_roles_claim_is_a_name_or_a_pointer),
        TEST(test_a_changed_mapping_reaches_existing_principals),
        TEST(test_beside_a_provider_own_tokens_get_no_default_roles),
        TEST(test_an_id_token_must_be_for_this_login),
        TEST(test_userinfo_supplies_only_missing_claims),
        TEST(test_the_roles_claim_is_optional_with_default_roles),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
