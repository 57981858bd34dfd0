/* Reads the files of -ca, -cert, -key and -token-file. */
#include "client/credentials.h"

#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/errors.h"
#include "base/text_file.h"
#include "cli/complain.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define SYSTEM_CAS "system"
#define ERROR_BYTES (2 * PATH_MAX + 512)

/* ---- the token ---- */

static struct bytes skip_word(struct bytes text, const char *word)
{
    size_t size = strlen(word);
    if (text.size < size || strncasecmp(text.data, word, size) != 0) {
        return text;
    }
    return text_trim((struct bytes){(const char *)text.data + size, text.size - size});
}

static struct bytes unquote(struct bytes text)
{
    const char *data = text.data;
    if (text.size < 2 || (data[0] != '"' && data[0] != '\'') || data[text.size - 1] != data[0]) {
        return text;
    }
    return text_trim((struct bytes){data + 1, text.size - 2});
}

struct bytes credentials_find_token(struct bytes text)
{
    text = skip_word(unquote(text_trim(text)), "Authorization:");
    return skip_word(text, "Bearer ");
}

/* Writes why `token` cannot be sent, without showing any of it. Returns false if it can be. */
static bool describe_bad_token(const char *path, struct bytes token, char *error)
{
    const unsigned char *data = token.data;
    size_t size = 0;
    while (size < token.size && data[size] > ' ' && data[size] < 0x7f) {
        size++;
    }
    const char *lookalike = text_find_lookalike(token);
    if (token.size == 0) {
        snprintf(error, ERROR_BYTES, "%s: is empty; raftogramctl token new makes a token", path);
    } else if (data[0] == '{') {
        snprintf(error, ERROR_BYTES, "%s: is JSON; save the token alone, as with jq -r .token",
                 path);
    } else if (lookalike != NULL) {
        snprintf(error, ERROR_BYTES, "%s: has %s; save the token alone", path, lookalike);
    } else if (size < token.size) {
        snprintf(error, ERROR_BYTES,
                 "%s: is not one token: it has spaces, several lines or characters outside ASCII; "
                 "save the token alone, on one line",
                 path);
    } else {
        return false;
    }
    return true;
}

static int read_token(const char *path, struct buf *authorization, char *error)
{
    SCOPED(buf) saved = {};
    SCOPED(buf) text = {};
    int rc = secret_file_read(path, CREDENTIALS_TOKEN_FILE_BYTES_MAX, &saved, error, ERROR_BYTES);
    if (rc == 0) {
        rc = text_file_decode(path, buf_bytes(&saved), &text, error, ERROR_BYTES);
    }
    struct bytes token = credentials_find_token(buf_bytes(&text));
    if (rc == 0 && describe_bad_token(path, token, error)) {
        rc = ERR_INVALID;
    }
    if (rc == 0) {
        buf_append_text(authorization, "Bearer ");
        buf_append(authorization, token.data, token.size);
    }
    return rc;
}

/* ---- all files ---- */

static bool has_ca_file(const struct credential_files *files)
{
    return files->ca != NULL && strcmp(files->ca, SYSTEM_CAS) != 0;
}

/* Returns the flags whose file is invalid, with `error` written, or NULL. */
static const char *read_files(struct credentials *credentials, char *error)
{
    const struct credential_files *files = &credentials->files;
    if (has_ca_file(files) &&
        pem_file_read_certificates(files->ca, &credentials->ca, error, ERROR_BYTES) != 0) {
        return "-ca";
    }
    if (files->cert != NULL && pem_file_read_pair(files->cert, files->key, &credentials->cert,
                                                  &credentials->key, error, ERROR_BYTES) != 0) {
        size_t size = strlen(files->key);
        return strncmp(error, files->key, size) == 0 && error[size] == ':' ? "-key" : "-cert";
    }
    if (files->token != NULL && read_token(files->token, &credentials->authorization, error) != 0) {
        return "-token-file";
    }
    return NULL;
}

int credentials_load(struct credentials *credentials)
{
    const struct credential_files *files = &credentials->files;
    if ((files->cert == NULL) != (files->key == NULL)) {
        complain("-cert and -key belong together");
        return EXIT_USAGE;
    }
    if (files->ca == NULL && credentials->stored_ca == NULL && files->cert != NULL) {
        complain("-cert needs TLS: give -ca, too");
        return EXIT_USAGE;
    }
    char error[ERROR_BYTES];
    const char *flag = read_files(credentials, error);
    if (flag != NULL) {
        complain("%s: %s", flag, error);
        credentials_finish(credentials);
        return EXIT_USAGE;
    }
    if (credentials->login != NULL) {
        credentials_set_token(credentials, credentials->login->token);
    }
    return 0;
}

void credentials_set_token(struct credentials *credentials, const char *token)
{
    buf_reset(&credentials->authorization);
    buf_printf(&credentials->authorization, "Bearer %s", token);
}

void credentials_finish(struct credentials *credentials)
{
    buf_finish(&credentials->ca);
    buf_finish(&credentials->cert);
    buf_finish(&credentials->key);
    buf_finish(&credentials->authorization);
}

/* Returns NULL for a pipe, which can be read only once. */
static const char *if_regular(const char *path)
{
    struct stat status;
    return path != NULL && stat(path, &status) == 0 && S_ISREG(status.st_mode) ? path : NULL;
}

/* Swaps in `fresh` if it was read and differs. */
static bool replace(struct buf *current, struct buf *fresh)
{
    if (fresh->size == 0 || buf_failed(fresh) ||
        bytes_equal(buf_bytes(current), buf_bytes(fresh))) {
        return false;
    }
    struct buf old = *current;
    *current = *fresh;
    *fresh = old;
    return true;
}

/* Takes the token of a later login, if that is of the same user in the same cluster. */
static void read_stored_token(const struct stored_login *login, struct credentials *fresh)
{
    SCOPED(stored_login) later = {};
    char error[STORED_LOGIN_ERROR_BYTES];
    if (stored_login_read(&later, error) == 0 && stored_login_renews(&later, login)) {
        credentials_set_token(fresh, later.token);
    }
}

bool credentials_reload(struct credentials *credentials)
{
    const struct credential_files *files = &credentials->files;
    SCOPED(credentials) fresh = {
        .files = {if_regular(files->ca), if_regular(files->cert), files->key, files->token},
    };
    char error[ERROR_BYTES];
    bool has_changed = false;
    if (credentials->login != NULL) {
        read_stored_token(credentials->login, &fresh);
    }
    if (read_files(&fresh, error) == NULL) {
        has_changed |= replace(&credentials->ca, &fresh.ca);
        has_changed |= replace(&credentials->cert, &fresh.cert);
        has_changed |= replace(&credentials->key, &fresh.key);
        has_changed |= replace(&credentials->authorization, &fresh.authorization);
    }
    return has_changed;
}

const struct rpc_client_tls *credentials_tls(struct credentials *credentials)
{
    const struct credential_files *files = &credentials->files;
    credentials->tls = (struct rpc_client_tls){
        .ca = has_ca_file(files) ? buf_text(&credentials->ca) : credentials->stored_ca,
        .cert = files->cert != NULL ? buf_text(&credentials->cert) : NULL,
        .key = files->cert != NULL ? buf_text(&credentials->key) : NULL,
    };
    return files->ca != NULL || credentials->stored_ca != NULL ? &credentials->tls : NULL;
}

const char *credentials_authorization(struct credentials *credentials)
{
    bool has_token = credentials->files.token != NULL || credentials->authorization.size > 0;
    return has_token ? buf_text(&credentials->authorization) : NULL;
}
