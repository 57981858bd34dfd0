/* The rules: loading, reloading, and their reference counts. */
#include "auth/auth.h"

#include "auth/auth_internal.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/references.h"
#include "base/sha256.h"

#include <dirent.h>
#include <openssl/crypto.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Besides keys_dir: users_file, jwks_file, setup_code_file, client_secret_file and ca_file. */
#define WATCHED_FILES 5

struct auth {
    pthread_mutex_t lock; /* of both below */
    struct auth_rules *rules;
    uint64_t generation;
    atomic_bool is_on; /* as the rules' is_required */
    atomic_bool has_accounts;
    /* What was looked at last, and how it looked. One thread at a time. */
    char keys_dir[AUTH_PATH_BYTES_MAX + 1];
    char files[WATCHED_FILES][AUTH_PATH_BYTES_MAX + 1];
    uint8_t seen[AUTH_DIGEST_BYTES];
};

/* ---- how the files look ---- */

static void note_file(struct buf *out, const char *path, const char *name)
{
    struct stat status;
    buf_append_text(out, name);
    buf_append_byte(out, 0);
    if (stat(path, &status) == 0) {
        buf_append_u64(out, (uint64_t)status.st_dev);
        buf_append_u64(out, (uint64_t)status.st_ino);
        buf_append_u64(out, (uint64_t)status.st_size);
        buf_append_u64(out, (uint64_t)status.st_mode);
        buf_append_u64(out, (uint64_t)status.st_mtim.tv_sec);
        buf_append_u64(out, (uint64_t)status.st_mtim.tv_nsec);
        buf_append_u64(out, (uint64_t)status.st_ctim.tv_sec);
        buf_append_u64(out, (uint64_t)status.st_ctim.tv_nsec);
    }
}

static int is_key_entry(const struct dirent *entry)
{
    return auth_is_key_file(entry->d_name);
}

static void look(const struct auth *auth, uint8_t out[AUTH_DIGEST_BYTES])
{
    const char *keys_dir = auth->keys_dir;
    SCOPED(buf) text = {};
    struct dirent **entries = NULL;
    int count = keys_dir[0] == '\0' ? 0 : scandir(keys_dir, &entries, is_key_entry, alphasort);
    for (int i = 0; i < count; i++) {
        char path[PATH_MAX + 8];
        snprintf(path, sizeof(path), "%.*s/%s", AUTH_PATH_BYTES_MAX, keys_dir, entries[i]->d_name);
        note_file(&text, path, entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    for (size_t i = 0; i < WATCHED_FILES; i++) {
        note_file(&text, auth->files[i], "");
    }
    sha256(buf_bytes(&text), out);
}

static void remember(struct auth *auth, const struct auth_settings *settings)
{
    bool is_used = settings->mode != AUTH_MODE_OFF;
    const char *const files[WATCHED_FILES] = {
        settings->users_file,
        settings->jwt.jwks_file,
        settings->accounts.setup_code_file,
        settings->oidc.client_secret_file,
        settings->ca_file,
    };
    snprintf(auth->keys_dir, sizeof(auth->keys_dir), "%s", is_used ? settings->jwt.keys_dir : "");
    for (size_t i = 0; i < WATCHED_FILES; i++) {
        snprintf(auth->files[i], sizeof(auth->files[i]), "%s", is_used ? files[i] : "");
    }
    look(auth, auth->seen);
}

bool auth_has_changed(struct auth *auth)
{
    uint8_t now[AUTH_DIGEST_BYTES];
    look(auth, now);
    return memcmp(now, auth->seen, sizeof(now)) != 0;
}

/* ---- rules ---- */

static void destroy_rules(struct auth_rules *rules)
{
    auth_cache_finish(&rules->tokens);
    auth_cache_finish(&rules->logins);
    for (size_t i = 0; i < AUTH_KEY_SET_COUNT; i++) {
        key_set_drop(rules->key_sets[i]);
    }
    auth_release(rules->owner);
    arena_finish(&rules->memory);
    OPENSSL_cleanse(rules->secret, sizeof(rules->secret));
    free(rules);
}

static struct auth_rules *create_rules(void)
{
    struct auth_rules *rules = NEW(struct auth_rules);
    auth_cache_init(&rules->tokens, AUTH_TOKENS_CACHED_MAX);
    auth_cache_init(&rules->logins, AUTH_USERS_CACHED_MAX);
    atomic_init(&rules->references, 1);
    return rules;
}

static int fill_rules(struct auth_rules *rules, const struct auth_settings *settings,
                      const struct auth_error *error)
{
    rules->is_required = settings->mode != AUTH_MODE_OFF;
    static_assert(AUTH_PATH_BYTES_MAX < ARENA_SMALL_BYTES_MAX, "copying a path cannot fail");
    rules->keys_dir = arena_text(&rules->memory, bytes_of_text(settings->jwt.keys_dir));
    rules->users_file = arena_text(&rules->memory, bytes_of_text(settings->users_file));
    random_bytes(rules->secret, sizeof(rules->secret));
    auth_configure_jwt(rules, settings);
    if (!rules->is_required) {
        return 0;
    }
    if (!auth_settings_admit_somebody(settings)) {
        snprintf(error->text, error->size, "auth: " AUTH_NOBODY_TEXT);
        return ERR_INVALID;
    }
    int rc = auth_compile_roles(rules, settings, error);
    if (rc == 0) {
        rc = auth_compile_role_map(rules, settings, error);
    }
    if (rc == 0 && settings->jwt.jwks_file[0] != '\0') {
        rc = auth_load_jwks_file(rules, settings->jwt.jwks_file, error);
    }
    if (rc == 0 && rules->keys_dir[0] != '\0') {
        rc = auth_load_keys(rules, error);
    }
    if (rc == 0 && rules->users_file[0] != '\0') {
        rc = auth_load_users(rules, error);
    }
    return rc == 0 ? auth_load_accounts(rules, settings, error) : rc;
}

static int load(const struct auth_settings *settings, struct auth_rules **out,
                const struct auth_error *error)
{
    struct auth_rules *rules = create_rules();
    snprintf(error->text, error->size, "auth: out of memory");
    int rc = fill_rules(rules, settings, error);
    if (rc != 0) {
        destroy_rules(rules);
        return rc;
    }
    if (error->size > 0) {
        error->text[0] = '\0';
    }
    *out = rules;
    return 0;
}

int auth_open(const struct auth_settings *settings, struct auth **out, char *error,
              size_t error_size)
{
    struct auth *auth = NEW(struct auth);
    pthread_mutex_init(&auth->lock, NULL);
    int rc = auth_reload(auth, settings, error, error_size);
    if (rc != 0) {
        auth_close(auth);
        return rc;
    }
    *out = auth;
    return 0;
}

int auth_prepare(struct auth *auth, const struct auth_settings *settings, struct auth_rules **out,
                 char *error, size_t error_size)
{
    const struct auth_error place = {error, error_size};
    /* Before the files are read: one that changes meanwhile is noticed the next time. */
    remember(auth, settings);
    return load(settings, out, &place);
}

void auth_commit(struct auth *auth, struct auth_rules *rules)
{
    pthread_mutex_lock(&auth->lock);
    struct auth_rules *before = auth->rules;
    for (size_t i = 0; before != NULL && i < AUTH_KEY_SOURCE_COUNT; i++) {
        if (strcmp(rules->origins[i], before->origins[i]) == 0) {
            rules->key_sets[i] = key_set_keep(before->key_sets[i]);
        }
    }
    rules->generation = ++auth->generation;
    auth->rules = rules;
    atomic_store(&auth->has_accounts, auth_accounts_of(rules)->is_enabled);
    atomic_store(&auth->is_on, rules->is_required);
    pthread_mutex_unlock(&auth->lock);
    auth_release(before);
}

int auth_reload(struct auth *auth, const struct auth_settings *settings, char *error,
                size_t error_size)
{
    struct auth_rules *rules;
    int rc = auth_prepare(auth, settings, &rules, error, error_size);
    if (rc == 0) {
        auth_commit(auth, rules);
    }
    return rc;
}

/* Makes `next`, which is empty, a copy of `rules` in which `source` has other keys. */
static void derive(struct auth_rules *next, struct auth_rules *rules, size_t source,
                   struct key_set *keys)
{
    const size_t start = offsetof(struct auth_rules, owner);
    memcpy((char *)next + start, (const char *)rules + start, sizeof(*rules) - start);
    next->owner = rules->owner != NULL ? rules->owner : rules;
    atomic_fetch_add_explicit(&next->owner->references, 1, memory_order_relaxed);
    for (size_t i = 0; i < AUTH_KEY_SET_COUNT; i++) {
        next->key_sets[i] = key_set_keep(i == source ? keys : rules->key_sets[i]);
    }
}

int auth_set_fetched_keys(struct auth *auth, enum auth_key_source source, const char *origin,
                          struct bytes jwks, bool *is_changed, char *error, size_t error_size)
{
    if (is_changed != NULL) {
        *is_changed = false;
    }
    struct key_set *keys = NULL;
    int rc = key_set_parse(jwks, &keys, error, error_size);
    if (rc != 0) {
        return rc;
    }
    struct auth_rules *unused = create_rules();
    pthread_mutex_lock(&auth->lock);
    struct auth_rules *current = auth->rules;
    if (origin[0] == '\0' || strcmp(origin, current->origins[source]) != 0) {
        snprintf(error, error_size, "is not the configured source of keys");
        rc = ERR_NOT_FOUND;
    } else if (!key_set_equal(keys, current->key_sets[source])) {
        derive(unused, current, source, keys);
        unused->generation = ++auth->generation;
        auth->rules = unused;
        unused = current;
        if (is_changed != NULL) {
            *is_changed = true;
        }
    }
    pthread_mutex_unlock(&auth->lock);
    auth_release(unused);
    key_set_drop(keys);
    return rc;
}

void auth_close(struct auth *auth)
{
    if (auth == NULL) {
        return;
    }
    auth_release(auth->rules);
    pthread_mutex_destroy(&auth->lock);
    free(auth);
}

bool auth_is_on(const struct auth *auth)
{
    return atomic_load_explicit(&auth->is_on, memory_order_relaxed);
}

bool auth_has_accounts(const struct auth *auth)
{
    return atomic_load(&auth->has_accounts);
}

struct auth_rules *auth_acquire(struct auth *auth)
{
    pthread_mutex_lock(&auth->lock);
    struct auth_rules *rules = auth->rules;
    atomic_fetch_add_explicit(&rules->references, 1, memory_order_relaxed);
    pthread_mutex_unlock(&auth->lock);
    return rules;
}

void auth_release(struct auth_rules *rules)
{
    if (rules != NULL && references_drop(&rules->references)) {
        destroy_rules(rules);
    }
}

uint64_t auth_generation(const struct auth_rules *rules)
{
    return rules->generation;
}

bool auth_is_required(const struct auth_rules *rules)
{
    return rules->is_required;
}
