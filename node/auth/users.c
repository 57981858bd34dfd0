/* The users file: a line is name:argon2id-hash:role,role. Empty lines and those that begin with `#`
 * are skipped, and so is white space around a field or a role. */
#include "auth/auth_internal.h"
#include "auth/secret_file.h"
#include "base/decimal.h"
#include "base/sha256.h"
#include "base/text_file.h"
#include "base/unconst.h"

#include <stdio.h>
#include <string.h>

#define USERS_FILE_BYTES_MAX (4u << 20)
#define HASH_BYTES_MAX 512
/* Bounds on what one login costs. */
#define HASH_MEMORY_KIB_MIN 8
#define HASH_MEMORY_KIB_MAX (256u << 10)
#define HASH_PASSES_MAX 64
#define HASH_LANES_MAX 16
#define HASH_SALT_BYTES_MIN 8
#define HASH_SALT_BYTES_MAX 64
#define HASH_RESULT_BYTES_MIN 16
#define HASH_RESULT_BYTES_MAX 128

/* Reads `NAME=NUMBER` and what must follow it. */
static bool read_number(const char **at, const char *name, char end, uint32_t min, uint32_t max)
{
    size_t size = strlen(name);
    if (strncmp(*at, name, size) != 0) {
        return false;
    }
    const char *digits = *at + size;
    const size_t count = strspn(digits, "0123456789");
    uint64_t value;
    if (digits[count] != end || !decimal_parse((struct bytes){digits, count}, max, &value) ||
        value < min) {
        return false;
    }
    *at = digits + count + 1;
    return true;
}

/* Base64 without padding, up to `end`. */
static bool read_base64(const char **at, char end, size_t min, size_t max)
{
    size_t size = strspn(*at, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
    size_t decoded = size * 3 / 4;
    if ((*at)[size] != end || size % 4 == 1 || decoded < min || decoded > max) {
        return false;
    }
    *at += size + (end != '\0');
    return true;
}

/* libargon2 tells a faulty hash from a wrong password only when somebody logs in. */
static bool is_hash(const char *text)
{
    static const char prefix[] = "$argon2id$v=19$";
    const char *at = text + strlen(prefix);
    return strlen(text) <= HASH_BYTES_MAX && strncmp(text, prefix, strlen(prefix)) == 0 &&
           read_number(&at, "m=", ',', HASH_MEMORY_KIB_MIN, HASH_MEMORY_KIB_MAX) &&
           read_number(&at, "t=", ',', 1, HASH_PASSES_MAX) &&
           read_number(&at, "p=", '$', 1, HASH_LANES_MAX) &&
           read_base64(&at, '$', HASH_SALT_BYTES_MIN, HASH_SALT_BYTES_MAX) &&
           read_base64(&at, '\0', HASH_RESULT_BYTES_MIN, HASH_RESULT_BYTES_MAX);
}

static char *trim(char *field)
{
    struct bytes rest = text_trim(bytes_of_text(field));
    char *start = unconst(rest.data);
    start[rest.size] = '\0';
    return start;
}

/* Returns NULL, or the first name in the list that is not a role. */
static const char *read_roles(const struct auth_rules *rules, char *list, uint64_t *out)
{
    while (list != NULL) {
        char *name = trim(strsep(&list, ","));
        if (*name == '\0') {
            continue;
        }
        int role = auth_find_role(rules, bytes_of_text(name));
        if (role < 0) {
            return name;
        }
        *out |= UINT64_C(1) << role;
    }
    return NULL;
}

/* Returns NULL, or why the line is not acceptable. */
static const char *read_user(struct auth_rules *rules, char *line, struct auth_user *out,
                             const char **bad_role)
{
    char *rest = line;
    char *name = trim(strsep(&rest, ":"));
    char *hash = strsep(&rest, ":");
    char *roles = rest;
    if (roles == NULL || strchr(roles, ':') != NULL) {
        return "is not name:argon2id-hash:role,role";
    }
    hash = trim(hash);
    if (!auth_is_subject(bytes_of_text(name))) {
        return "has a name that is empty, longer than 256 bytes or not printable UTF-8";
    }
    if (auth_find_user(rules, bytes_of_text(name)) != NULL) {
        return "has a name that an earlier line has";
    }
    if (!is_hash(hash)) {
        return "has no argon2id hash as the program argon2 -id -e writes it, of at most 256 MiB "
               "of memory";
    }
    *bad_role = read_roles(rules, roles, &out->role_bits);
    if (*bad_role != NULL) {
        return "names a role that auth.roles does not have";
    }
    out->name = arena_text(&rules->memory, bytes_of_text(name));
    out->hash = arena_text(&rules->memory, bytes_of_text(hash));
    sha256(bytes_of_text(hash), out->credential);
    return NULL;
}

static int read_lines(struct auth_rules *rules, char *text, const struct auth_error *error)
{
    int number = 0;
    while (text != NULL) {
        char *line = trim(strsep(&text, "\n"));
        number++;
        if (line[0] == '\0' || line[0] == '#') {
            continue;
        }
        const char *bad_role = NULL;
        const char *reason = "is one user too many: 10000 are allowed";
        if (rules->user_count < AUTH_USERS_MAX) {
            reason = read_user(rules, line, &rules->users[rules->user_count], &bad_role);
        }
        if (bad_role != NULL && auth_is_subject(bytes_of_text(bad_role))) {
            snprintf(error->text, error->size,
                     "%s:%d: %s: \"%s\"; correct it, with commas between roles, or define it there",
                     rules->users_file, number, reason, bad_role);
            return ERR_INVALID;
        }
        if (reason != NULL) {
            snprintf(error->text, error->size, "%s:%d: %s", rules->users_file, number, reason);
            return ERR_INVALID;
        }
        rules->user_count++;
    }
    return 0;
}

int auth_load_users(struct auth_rules *rules, const struct auth_error *error)
{
    SCOPED(buf) saved = {}, text = {};
    int rc =
        secret_file_read(rules->users_file, USERS_FILE_BYTES_MAX, &saved, error->text, error->size);
    if (rc == 0) {
        rc =
            text_file_decode(rules->users_file, buf_bytes(&saved), &text, error->text, error->size);
    }
    if (rc != 0) {
        return rc;
    }
    rules->users = arena_array(&rules->memory, AUTH_USERS_MAX, sizeof(*rules->users));
    buf_append_byte(&text, '\0');
    if (rules->users == NULL || buf_failed(&text)) {
        return ERR_NOMEM;
    }
    return read_lines(rules, (char *)text.data, error);
}

const struct auth_user *auth_find_user(const struct auth_rules *rules, struct bytes name)
{
    for (size_t i = 0; i < rules->user_count; i++) {
        if (bytes_equal(name, bytes_of_text(rules->users[i].name))) {
            return &rules->users[i];
        }
    }
    return NULL;
}
