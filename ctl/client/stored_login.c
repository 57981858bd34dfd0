/* Reads and writes the file of the stored login. */
#include "client/stored_login.h"

#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/errors.h"
#include "base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEMPORARY_SUFFIX ".XXXXXX"
#define FILE_BYTES_MAX ((size_t)2 * PEM_FILE_BYTES_MAX)
#define FORMAT_VERSION 1
#define REASON_BYTES 400

/* Follows the XDG Base Directory Specification, which ignores a relative path. */
static bool find_path(char out[PATH_MAX])
{
    const char *base = getenv("XDG_CONFIG_HOME");
    const char *below = "";
    if (base == NULL || base[0] != '/') {
        base = getenv("HOME");
        below = "/.config";
    }
    return base != NULL && base[0] == '/' &&
           (size_t)snprintf(out, PATH_MAX, "%s%s/raftogram/login.json", base, below) <
               PATH_MAX - sizeof(TEMPORARY_SUFFIX);
}

/* ---- reading ---- */

static bool are_certificates(const char *pem)
{
    BIO *bio = BIO_new_mem_buf(pem, -1);
    STACK_OF(X509_INFO) *list = bio != NULL ? PEM_X509_INFO_read_bio(bio, NULL, NULL, NULL) : NULL;
    bool is_valid = list != NULL && sk_X509_INFO_num(list) > 0;
    sk_X509_INFO_pop_free(list, X509_INFO_free);
    BIO_free(bio);
    ERR_clear_error();
    return is_valid;
}

static bool is_token(const char *text)
{
    size_t size = 0;
    while (text[size] > ' ' && text[size] < 0x7f) {
        size++;
    }
    return size > 0 && text[size] == '\0';
}

static bool take_addresses(const json_t *list, struct stored_login *out, char *reason)
{
    size_t count = json_array_size(list);
    if (count == 0 || count > CLUSTER_ADDRESSES_MAX) {
        snprintf(reason, REASON_BYTES, "\"addresses\" is not a list of 1 to %d addresses",
                 CLUSTER_ADDRESSES_MAX);
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        const char *text = json_string_value(json_array_get(list, i));
        const char *cause = "is not a string";
        struct address address;
        if (text == NULL || address_split(text, &address, &cause) != 0) {
            snprintf(reason, REASON_BYTES, "address %zu %s", i + 1, cause);
            return false;
        }
        out->addresses[out->address_count++] = text;
    }
    return true;
}

/* Returns false, with `reason` written. No reason shows the token. */
static bool take_fields(struct stored_login *out, char *reason)
{
    json_t *version = json_object_get(out->json, "version");
    if (json_integer_value(version) > FORMAT_VERSION) {
        snprintf(reason, REASON_BYTES, "a newer raftogramctl wrote it");
        return false;
    }
    json_t *addresses = NULL;
    int number = 0;
    int is_forwarding = 0;
    int is_session = 0;
    json_error_t error;
    out->user_id = "";
    if (json_unpack_ex(out->json, &error, JSON_STRICT, "{s?i so s?b s?s s?s ss s?b}", "version",
                       &number, "addresses", &addresses, "forward", &is_forwarding, "ca", &out->ca,
                       "userId", &out->user_id, "token", &out->token, "isSession",
                       &is_session) != 0) {
        snprintf(reason, REASON_BYTES, "a field is missing, unknown or of the wrong type (%s)",
                 error.text);
        return false;
    }
    out->is_forwarding = is_forwarding != 0;
    out->is_session = is_session != 0;
    if (!is_token(out->token)) {
        snprintf(reason, REASON_BYTES, "\"token\" is empty, or has spaces or non-ASCII characters");
        return false;
    }
    if (out->ca != NULL && strcmp(out->ca, "system") != 0 && !are_certificates(out->ca)) {
        snprintf(reason, REASON_BYTES, "\"ca\" is neither PEM certificates nor \"system\"");
        return false;
    }
    return take_addresses(addresses, out, reason);
}

static int parse(struct buf *text, struct stored_login *out, char *error)
{
    char reason[REASON_BYTES];
    json_error_t where;
    out->json = json_loadb(buf_text(text), text->size, JSON_REJECT_DUPLICATES, &where);
    if (out->json == NULL) {
        /* Jansson's text quotes the input, which may be the token. */
        bool is_repeated = json_error_code(&where) == json_error_duplicate_key;
        snprintf(reason, sizeof(reason), "%s in line %d, column %d",
                 is_repeated ? "a repeated field" : "malformed JSON", where.line, where.column);
    } else if (take_fields(out, reason)) {
        return 0;
    }
    snprintf(error, STORED_LOGIN_ERROR_BYTES,
             "%s: %s; delete the file, or replace it with raftogramctl login -addr HOST:PORT",
             out->path, reason);
    return ERR_INVALID;
}

int stored_login_read(struct stored_login *out, char error[STORED_LOGIN_ERROR_BYTES])
{
    *out = (struct stored_login){0};
    struct stat status;
    SCOPED(buf) text = {};
    /* A service user often has the HOME of another user, which it cannot enter. */
    int rc = find_path(out->path) && stat(out->path, &status) == 0 ? 0 : ERR_NOT_FOUND;
    if (rc == 0) {
        rc = secret_file_read(out->path, FILE_BYTES_MAX, &text, error, STORED_LOGIN_ERROR_BYTES);
    }
    if (rc == 0) {
        rc = parse(&text, out, error);
    }
    if (rc != 0) {
        stored_login_finish(out);
    }
    return rc;
}

void stored_login_finish(struct stored_login *login)
{
    json_decref(login->json);
    *login = (struct stored_login){0};
}

/* ---- writing ---- */

static int fail_to_write(const char *path, char *error)
{
    snprintf(
        error, STORED_LOGIN_ERROR_BYTES,
        "%s: cannot store the login: %s; fix that, or set XDG_CONFIG_HOME to another directory",
        path, strerror(errno));
    return ERR_IO;
}

int stored_login_prepare(char error[STORED_LOGIN_ERROR_BYTES])
{
    char path[PATH_MAX];
    if (!find_path(path)) {
        snprintf(error, STORED_LOGIN_ERROR_BYTES,
                 "cannot store the login: set HOME or XDG_CONFIG_HOME to an absolute path");
        return ERR_IO;
    }
    *strrchr(path, '/') = '\0';
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        (void)mkdir(path, 0700); /* the last one reports what is wrong */
        *slash = '/';
    }
    struct stat status;
    if ((mkdir(path, 0700) != 0 && errno != EEXIST) || stat(path, &status) != 0) {
        return fail_to_write(path, error);
    }
    if (!S_ISDIR(status.st_mode)) {
        errno = ENOTDIR;
        return fail_to_write(path, error);
    }
    return chmod(path, 0700) == 0 && access(path, W_OK) == 0 ? 0 : fail_to_write(path, error);
}

/* Returns NULL without memory. */
static char *format(const struct stored_login *login)
{
    json_t *addresses = json_array();
    for (size_t i = 0; i < login->address_count; i++) {
        if (json_array_append_new(addresses, json_string(login->addresses[i])) != 0) {
            json_decref(addresses);
            return NULL;
        }
    }
    json_auto_t *json =
        json_pack("{si so sb ss ss sb}", "version", FORMAT_VERSION, "addresses", addresses,
                  "forward", login->is_forwarding, "userId", login->user_id, "token", login->token,
                  "isSession", login->is_session);
    bool is_whole = json != NULL && (login->ca == NULL ||
                                     json_object_set_new(json, "ca", json_string(login->ca)) == 0);
    return is_whole ? json_dumps(json, JSON_INDENT(2)) : NULL;
}

static int replace_file(const char *path, const char *text, char *error)
{
    char temporary[PATH_MAX + sizeof(TEMPORARY_SUFFIX)];
    snprintf(temporary, sizeof(temporary), "%s" TEMPORARY_SUFFIX, path);
    int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0) {
        return fail_to_write(path, error);
    }
    int rc = 0;
    if (fchmod(fd, 0600) != 0 || write_all(fd, text, strlen(text)) != 0 ||
        write_all(fd, "\n", 1) != 0 || fsync(fd) != 0 || rename(temporary, path) != 0) {
        rc = fail_to_write(path, error);
        (void)unlink(temporary);
    }
    close(fd);
    return rc;
}

int stored_login_write(struct stored_login *login, char error[STORED_LOGIN_ERROR_BYTES])
{
    int rc = stored_login_prepare(error);
    if (rc != 0) {
        return rc;
    }
    (void)find_path(login->path);
    char *text = format(login);
    errno = ENOMEM;
    rc = text != NULL ? replace_file(login->path, text, error) : fail_to_write(login->path, error);
    free(text);
    return rc;
}

/* ---- which cluster ---- */

bool stored_login_has_address(const struct stored_login *login, const char *address)
{
    struct address wanted;
    if (address_split(address, &wanted, NULL) != 0) {
        return false;
    }
    for (size_t i = 0; i < login->address_count; i++) {
        struct address stored;
        if (address_split(login->addresses[i], &stored, NULL) == 0 &&
            address_equal(&stored, &wanted)) {
            return true;
        }
    }
    return false;
}

bool stored_login_renews(const struct stored_login *later, const struct stored_login *earlier)
{
    bool is_same =
        strcmp(later->user_id, earlier->user_id) == 0 &&
        strcmp(later->ca != NULL ? later->ca : "", earlier->ca != NULL ? earlier->ca : "") == 0;
    for (size_t i = 0; i < earlier->address_count && is_same; i++) {
        is_same = stored_login_has_address(later, earlier->addresses[i]);
    }
    return is_same;
}
