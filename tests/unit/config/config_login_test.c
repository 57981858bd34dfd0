/* Tests of the keys for accounts, OpenID Connect, fetched keys and role mapping. */
#include "config_testing.h"

/* What follows is on line 14. */
#define AUTH CLUSTER "auth:\n  mode: required\n  roles: {member: {}, admin: {cluster: [users]}}\n"
#define ACCOUNTS "  accounts: {enabled: true}\n"
#define PUBLIC_URL "http: {public_url: \"https://chat.example.com\"}\n"
#define OIDC(more) "  oidc: {issuer: \"https://id.example\", client_id: web" more "}\n"

static void test_the_defaults_are_those_of_the_manual(void **state)
{
    struct config *config = expect_good(AUTH OIDC("") ACCOUNTS PUBLIC_URL);
    assert_string_equal(config->auth.roles_claim, "roles");
    assert_int_equal(config->auth.oidc.scope_count, 2);
    assert_string_equal(config->auth.oidc.scopes[0], "openid");
    assert_string_equal(config->auth.oidc.scopes[1], "profile");
    config_destroy(config);
}

static void test_each_kind_of_credential_suffices(void **state)
{
    config_destroy(expect_good(AUTH ACCOUNTS));
    config_destroy(expect_good(AUTH "  jwt: {jwks_file: keys.json, issuer: x}\n"));
    config_destroy(
        expect_good(AUTH "  jwt: {jwks_url: discover, issuer: \"https://id.example\"}\n"));
    expect_error(AUTH, "c.yaml:12: auth.mode: required, but nobody could log in...");
}

static void test_a_file_of_provider_keys_needs_an_issuer_and_an_audience(void **state)
{
    expect_error(AUTH "  jwt: {jwks_file: keys.json}\n",
                 "c.yaml:14: auth.jwt.issuer: is missing...");
    expect_error(AUTH "  jwt: {jwks_file: keys.json, issuer: x, audience: ''}\n",
                 "c.yaml:14: auth.jwt.audience: is missing...");
}

static const char *with_jwks_url(const char *url)
{
    return replace(AUTH "  jwt: {jwks_url: 'URL', issuer: x}\n", "URL", url);
}

static void test_keys_are_fetched_over_https_or_on_loopback(void **state)
{
    static const char *const good[] = {
        "https://id.example/keys?p=signin",
        "https://[2001:db8::1]:8443",
        "http://localhost:1/k",
        "http://127.0.0.1/k",
        "http://127.9.9.9:1",
        "http://[::1]:1/k",
    };
    static const char *const bad[][2] = {
        {"http://id.example/keys", "must use https"},
        {"http://127.0.0.1.example.com/", "must use https"},
        {"http://localhost.example.com/", "must use https"},
        {"http://10.0.0.1/", "must use https"},
        {"http://[::2]/", "must use https"},
        {"http://localhost:secret@id.example/", "\"...\" must not contain a user name"},
        {"file:///etc/keys", "must begin with https://"},
        {"Discover", "or discover"},
        {"https://", "has no host"},
        {"https://id.example:0x/", "invalid host or port"},
        {"https://id.example/{tenant}/keys", "placeholder"},
        {"https://id.example/#keys", "fragment"},
    };
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        config_destroy(expect_good(with_jwks_url(good[i])));
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        expect_error(with_jwks_url(bad[i][0]), "c.yaml:14: auth.jwt.jwks_url: ...");
        if (strstr(error, bad[i][1]) == NULL) {
            assert_string_equal(error, bad[i][1]);
        }
    }
}

static void test_fetched_keys_need_an_issuer_and_an_audience(void **state)
{
    expect_error(AUTH "  jwt: {jwks_url: discover}\n", "c.yaml:14: auth.jwt.issuer: is missing...");
    expect_error(AUTH "  jwt: {jwks_url: \"https://a/\", issuer: a, audience: \"\"}\n",
                 "c.yaml:14: auth.jwt.audience: is missing...");
    expect_error(AUTH "  jwt: {jwks_url: discover, issuer: \"http://a\"}\n",
                 "c.yaml:14: auth.jwt.issuer: \"http://a\" must use https...");
}

static void test_accounts_need_authentication_and_an_admin_role(void **state)
{
    expect_error(CLUSTER "auth:\n" ACCOUNTS, "c.yaml:12: auth.accounts.enabled: accounts need...");
    const char *good = AUTH "  accounts: {enabled: true, setup_code_file: code}\n";
    const char *no_admin = "c.yaml:14: auth.accounts.setup_code_file: the setup code grants...";
    config_destroy(expect_good(good));
    expect_error(replace(good, "[users]", "[status]"), no_admin);
    expect_error(replace(good, "admin:", "root:"), no_admin);
    expect_error(replace(good, "enabled: true, ", ""),
                 "c.yaml:14: auth.accounts.setup_code_file: has no effect...");
    config_destroy(expect_good(CLUSTER "auth: {accounts: {enabled: false, setup_code_file: c}}\n"));
}

static void test_passwords_for_admins_need_single_sign_on(void **state)
{
    const char *text = AUTH "  accounts: {enabled: true, passwords: admins}\n";
    expect_error(text, "c.yaml:14: auth.accounts.passwords: admins leaves everybody else...");
    config_destroy(expect_good(replace(text, "admins", "everyone")));
}

#define HOOK                                  \
    "  certificate_roles: {\"hook:a\": []}\n" \
    "tls: {cert_file: c, key_file: k, client_ca_file: a}\n"

static void test_accounts_reserve_the_names_of_hooks(void **state)
{
    config_destroy(expect_good(AUTH HOOK));
    expect_error(AUTH ACCOUNTS HOOK, "c.yaml:15: auth.certificate_roles: \"hook:a\" begins...");
}

static void test_oidc_needs_its_other_keys(void **state)
{
    const char *good = AUTH OIDC("") ACCOUNTS PUBLIC_URL;
    expect_error(AUTH OIDC("") PUBLIC_URL, "c.yaml:14: auth.oidc.issuer: OpenID Connect needs...");
    expect_error(AUTH OIDC("") ACCOUNTS, "c.yaml:14: http.public_url: is missing...");
    expect_error(replace(good, ", client_id: web", ""),
                 "c.yaml:14: auth.oidc.client_id: is missing...");
    expect_error(replace(good, "issuer: \"https://id.example\", ", ""),
                 "c.yaml:14: auth.oidc.issuer: is missing...");
    expect_error(replace(good, "https://id.example", "http://a"),
                 "c.yaml:14: auth.oidc.issuer: \"http://a\" must use https...");
    expect_error(replace(good, "id.example", "a/.well-known/openid-configuration"),
                 "c.yaml:14: auth.oidc.issuer: \"https://a/.well-known/openid-configuration\" is "
                 "the URL of the discovery...");
    expect_error(AUTH OIDC(", username_claims: []") ACCOUNTS PUBLIC_URL,
                 "c.yaml:14: auth.oidc.username_claims: is empty...");
    expect_error(AUTH OIDC(", previous_issuers: [id.example]") ACCOUNTS PUBLIC_URL,
                 "c.yaml:14: auth.oidc.previous_issuers: \"id.example\" must begin with https...");
    expect_error(AUTH OIDC(", token_lifetime: 5ms") ACCOUNTS PUBLIC_URL,
                 "c.yaml:14: auth.oidc.token_lifetime: is less than 1s...");
    expect_error(AUTH OIDC(", scopes: [profile]") ACCOUNTS PUBLIC_URL,
                 "c.yaml:14: auth.oidc.scopes: lacks openid...");
    expect_error(AUTH OIDC(", scopes: [openid profile]") ACCOUNTS PUBLIC_URL,
                 "c.yaml:14: auth.oidc.scopes: \"openid profile\" is not one scope...");
}

static void test_mapped_roles_must_exist(void **state)
{
    struct config *config = expect_good(
        AUTH "  role_map: {/ops: [admin, member], 7: []}\n  default_roles: [member]\n" ACCOUNTS);
    assert_int_equal(config->auth.role_map_count, 2);
    assert_string_equal(config->auth.role_map[0].value, "/ops");
    assert_string_equal(config->auth.role_map[0].roles[1], "member");
    assert_string_equal(config->auth.default_roles[0], "member");
    config_destroy(config);
    expect_error(AUTH "  role_map: {ops: [root]}\n" ACCOUNTS,
                 "c.yaml:14: auth.role_map: \"root\" is not a role of auth.roles");
    expect_error(AUTH "  default_roles: [root]\n" ACCOUNTS,
                 "c.yaml:14: auth.default_roles: \"root\" is not a role of auth.roles");
    expect_error(AUTH "  roles_claim: /a~b\n" ACCOUNTS,
                 "c.yaml:14: auth.roles_claim: \"/a~b\" is not a JSON pointer...");
}

int main(void)
{
#define TEST(name) cmocka_unit_test(name)
    const struct CMUnitTest tests[] = {
        TEST(test_the_defaults_are_those_of_the_manual),
        TEST(test_each_kind_of_credential_suffices),
        TEST(test_a_file_of_provider_keys_needs_an_issuer_and_an_audience),
        TEST(test_keys_are_fetched_over_https_or_on_loopback),
        TEST(test_fetched_keys_need_an_issuer_and_an_audience),
        TEST(test_accounts_need_authentication_and_an_admin_role),
        TEST(test_passwords_for_admins_need_single_sign_on),
        TEST(test_accounts_reserve_the_names_of_hooks),
        TEST(test_oidc_needs_its_other_keys),
        TEST(test_mapped_roles_must_exist),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
