/* Settings, passwords and tokens of accounts. */
#include "auth/account.h"

#include "auth/auth_internal.h"
#include "auth/secret_file.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/random.h"
#include "base/sha256.h"
#include "base/text_file.h"

#include <argon2.h>
#include <stdio.h>
#include <string.h>

enum { HASH_PASSES = 2, HASH_LANES = 1, SALT_BYTES = 16, HASH_BYTES = 32, SECRET_BYTES = 32 };

/* ---- settings ---- */

static int load_setup_code(struct auth_account_rules *accounts, const char *path,
                           const struct auth_error *error)
{
    SCOPED_SECRET text = {};
    int rc = secret_file_read(path, AUTH_SETUP_CODE_BYTES_MAX, &text, error->text, error->size);
    if (rc != 0) {
        return rc;
    }
    struct bytes code = text_trim(buf_bytes(&text));
    if (code.size < AUTH_SETUP_CODE_BYTES_MIN || !bytes_is_utf8(code) ||
        memchr(code.data, '\n', code.size) != NULL) {
        (void)snprintf(error->text, error->size,
                       "%s: auth.accounts.setup_code_file must be one line of at least %d "
                       "characters; create one with: openssl rand -hex 16",
                       path, AUTH_SETUP_CODE_BYTES_MIN);
        return ERR_INVALID;
    }
    auth_digest(code, accounts->setup_code);
    accounts->has_setup_code = true;
    return 0;
}

int auth_load_accounts(struct auth_rules *rules, const struct auth_settings *settings,
                       const struct auth_error *error)
{
    const struct auth_accounts *accounts = &settings->accounts;
    rules->accounts = (struct auth_account_rules){
        .is_enabled = accounts->is_enabled,
        .session_lifetime_ms = accounts->session_lifetime_ns / NS_PER_MS,
        .session_max_ms = accounts->session_max_ns / NS_PER_MS,
        .external_lifetime_ms = settings->oidc.session_lifetime_ns / NS_PER_MS,
        .second_factor = (enum auth_second_factor)accounts->second_factor,
        .passwords = (enum auth_passwords)accounts->passwords,
        .oidc = settings->oidc,
    };
    return accounts->is_enabled && accounts->setup_code_file[0] != '\0'
               ? load_setup_code(&rules->accounts, accounts->setup_code_file, error)
               : 0;
}

const struct auth_account_rules *auth_accounts_of(const struct auth_rules *rules)
{
    return &rules->accounts;
}

/* ---- roles and names ---- */

uint64_t auth_role_bit(const struct auth_rules *rules, struct bytes name)
{
    int role = auth_find_role(rules, name);
    return role < 0 ? 0 : UINT64_C(1) << role;
}

const char *auth_role_name(const struct auth_rules *rules, size_t role)
{
    return role < rules->role_count ? rules->roles[role].name : NULL;
}

uint64_t auth_roles_with(const struct auth_rules *rules, enum auth_right right)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < rules->role_count; i++) {
        bits |= (rules->roles[i].cluster & right) != 0 ? UINT64_C(1) << i : 0;
    }
    return bits;
}

bool auth_find_name(const struct auth_rules *rules, struct bytes name, uint64_t *role_bits)
{
    const struct auth_user *user = auth_find_user(rules, name);
    bool is_found = user != NULL;
    *role_bits = is_found ? user->role_bits : 0;
    for (size_t i = 0; i < rules->certificate_count; i++) {
        if (bytes_equal(name, bytes_of_text(rules->certificates[i].name))) {
            *role_bits |= rules->certificates[i].role_bits;
            is_found = true;
        }
    }
    return is_found;
}

const char *auth_name_at(const struct auth_rules *rules, size_t index)
{
    if (index < rules->user_count) {
        return rules->users[index].name;
    }
    index -= rules->user_count;
    return index < rules->certificate_count ? rules->certificates[index].name : NULL;
}

/* ---- passwords ---- */

int auth_hash_password(struct bytes password, char out[AUTH_HASH_BYTES_MAX])
{
    uint8_t salt[SALT_BYTES];
    random_bytes(salt, sizeof(salt));
    int rc = argon2id_hash_encoded(HASH_PASSES, AUTH_HASH_MEMORY_KIB, HASH_LANES, password.data,
                                   password.size, salt, sizeof(salt), HASH_BYTES, out,
                                   AUTH_HASH_BYTES_MAX);
    return rc == ARGON2_OK ? 0 : ERR_NOMEM;
}

int auth_check_password(const char *hash, struct bytes password)
{
    if (hash[0] == '\0') {
        char unused[AUTH_HASH_BYTES_MAX];
        return auth_hash_password(password, unused) == 0 ? ERR_ACCESS : ERR_NOMEM;
    }
    int rc = argon2id_verify(hash, password.data, password.size);
    if (rc == ARGON2_MEMORY_ALLOCATION_ERROR) {
        return ERR_NOMEM;
    }
    return rc == ARGON2_OK ? 0 : ERR_ACCESS;
}

/* ---- tokens ---- */

void auth_digest(struct bytes text, uint8_t out[AUTH_DIGEST_BYTES])
{
    sha256(text, out);
}

int auth_create_secret(const char *prefix, struct auth_secret *out)
{
    uint8_t secret[SECRET_BYTES];
    SCOPED_SECRET text = {};
    random_bytes(secret, sizeof(secret));
    buf_append_text(&text, prefix);
    base64_append(&text, (struct bytes){secret, sizeof(secret)}, BASE64_URL);
    explicit_bzero(secret, sizeof(secret));
    if (buf_failed(&text)) {
        return ERR_NOMEM;
    }
    CHECK(text.size < sizeof(out->text));
    memcpy(out->text, text.data, text.size);
    out->text[text.size] = '\0';
    auth_digest(buf_bytes(&text), out->digest);
    return 0;
}

bool auth_is_account_token(struct bytes token)
{
    return token.size == AUTH_SECRET_BYTES_MAX - 1 &&
           bytes_has_prefix(token, bytes_of_text(AUTH_TOKEN_PREFIX));
}

struct principal *auth_recall_token(struct auth_rules *rules,
                                    const uint8_t digest[AUTH_DIGEST_BYTES], int64_t now_ms)
{
    return auth_cache_get(&rules->tokens, digest, now_ms);
}

void auth_remember_token(struct auth_rules *rules, struct principal *principal)
{
    auth_cache_put(&rules->tokens, principal->token, principal);
}

int auth_from_account(const struct auth_rules *rules, struct bytes user_id, uint64_t role_bits,
                      int64_t expires_ms, struct principal **out)
{
    int rc = principal_create(PRINCIPAL_ACCOUNT, user_id, rules, role_bits, expires_ms, out);
    if (rc == 0) {
        (*out)->standing.has_account = true;
    }
    return rc;
}

int auth_from_person(const struct auth_rules *rules, const struct principal *person,
                     struct bytes user_id, struct principal **out)
{
    CHECK(person->generation == rules->generation);
    int rc = principal_create_with(person->kind, user_id, rules, person->role_bits,
                                   person->expires_ms, &person->profile, person->role_values, out);
    if (rc == 0) {
        memcpy((*out)->credential, person->credential, sizeof(person->credential));
        memcpy((*out)->token, person->token, sizeof(person->token));
        (*out)->standing.has_account = true;
    }
    return rc;
}
