/* The keys of tokens: <kid>.pem in one directory, and a file with a JWK Set. */
#include "auth/auth_internal.h"
#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/text_file.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool auth_is_key_file(const char *name)
{
    size_t size = strlen(name);
    size_t suffix = strlen(AUTH_KEY_SUFFIX);
    return name[0] != '.' && size > suffix && strcmp(name + size - suffix, AUTH_KEY_SUFFIX) == 0;
}

static int is_key_entry(const struct dirent *entry)
{
    return auth_is_key_file(entry->d_name);
}

/* Who may write the directory may add a key. */
static int check_directory(const char *path, const struct auth_error *error)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 && errno == ENOTDIR) {
        snprintf(error->text, error->size,
                 "%s: is not a directory; name the directory that holds <kid>.pem", path);
        return ERR_INVALID;
    }
    if (fd < 0) {
        return text_file_fail(path, errno, error->text, error->size);
    }
    int rc = secret_file_check_public(fd, path, error->text, error->size);
    close(fd);
    return rc;
}

static int load_key(struct auth_rules *rules, const char *name, const struct auth_error *error)
{
    char path[PATH_MAX + 8];
    char kid[AUTH_KID_BYTES_MAX + 1] = "";
    struct token_key *key = NULL;
    size_t kid_size = strlen(name) - strlen(AUTH_KEY_SUFFIX);
    snprintf(path, sizeof(path), "%.*s/%s", AUTH_PATH_BYTES_MAX, rules->keys_dir, name);
    if (kid_size > AUTH_KID_BYTES_MAX) {
        snprintf(error->text, error->size, "%s: the name before .pem is longer than %d bytes", path,
                 AUTH_KID_BYTES_MAX);
        return ERR_INVALID;
    }
    memcpy(kid, name, kid_size);
    SCOPED(buf) pem = {};
    const char *reason = NULL;
    int rc = pem_file_read_public_key(path, &pem, error->text, error->size);
    if (rc == 0) {
        rc = token_key_read_public(buf_bytes(&pem), &key, &reason);
        if (rc == ERR_INVALID) {
            snprintf(error->text, error->size, "%s: %s", path, reason);
        }
    }
    return rc == 0 ? key_set_add(rules->key_sets[AUTH_KEYS_DIR], kid, NULL, key) : rc;
}

int auth_load_keys(struct auth_rules *rules, const struct auth_error *error)
{
    int rc = check_directory(rules->keys_dir, error);
    if (rc != 0) {
        return rc;
    }
    struct dirent **entries = NULL;
    int count = scandir(rules->keys_dir, &entries, is_key_entry, alphasort);
    if (count < 0) {
        snprintf(error->text, error->size, "%s: cannot be read: %s", rules->keys_dir,
                 strerror(errno));
        return errno == ENOMEM ? ERR_NOMEM : errno == EACCES ? ERR_ACCESS : ERR_IO;
    }
    if (count == 0 || count > AUTH_KEYS_MAX) {
        snprintf(error->text, error->size, "%s: %s", rules->keys_dir,
                 count == 0 ? "holds no key; name public keys <kid>.pem"
                            : "holds more than 256 keys");
        static_assert(AUTH_KEYS_MAX == 256, "the text above names it");
        rc = ERR_INVALID;
    } else {
        rules->key_sets[AUTH_KEYS_DIR] = key_set_create();
    }
    for (int i = 0; i < count; i++) {
        if (rc == 0) {
            rc = load_key(rules, entries[i]->d_name, error);
        }
        free(entries[i]);
    }
    free(entries);
    return rc;
}

int auth_load_jwks_file(struct auth_rules *rules, const char *path, const struct auth_error *error)
{
    int fd = -1;
    int rc = secret_file_open(path, &fd, error->text, error->size);
    if (rc != 0) {
        return rc;
    }
    SCOPED(buf) text = {};
    rc = secret_file_check_public(fd, path, error->text, error->size);
    if (rc == 0) {
        rc = text_file_read_fd(fd, path, AUTH_JWKS_BYTES_MAX, &text, error->text, error->size);
    }
    close(fd);
    if (rc == 0) {
        char reason[KEY_SET_ERROR_BYTES_MAX];
        rc = key_set_parse(buf_bytes(&text), &rules->key_sets[AUTH_KEYS_FILE], reason,
                           sizeof(reason));
        if (rc != 0) {
            snprintf(error->text, error->size, "%s: %s", path, reason);
        }
    }
    return rc;
}
