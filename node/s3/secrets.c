/* Reads AWS's credentials file: an INI file with a section for each profile. */
#include "s3/secrets.h"

#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/ascii.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/text_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="
#define LAYOUT "the lines [default], aws_access_key_id = ... and aws_secret_access_key = ..."

struct parser {
    const char *path;
    int line;
    bool is_in_default;
    bool has_default;
    struct s3_secrets *secrets;
    char *error;
    size_t error_size;
};

static int fail(const struct parser *parser, const char *subject, const char *problem)
{
    snprintf(parser->error, parser->error_size, "%s:%d: %s %s", parser->path, parser->line, subject,
             problem);
    return ERR_INVALID;
}

static struct bytes trim_between(const char *begin, const char *end)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): both point into the file */
    return text_trim((struct bytes){begin, (size_t)(end - begin)});
}

/* Removes quotes, or a comment after a space. Without the space, # and ; belong to the value. */
static struct bytes bare_value(struct bytes value)
{
    const char *text = value.data;
    if (value.size >= 2 && (text[0] == '"' || text[0] == '\'')) {
        const char *quote = memchr(text + 1, text[0], value.size - 1);
        const struct bytes rest =
            quote != NULL ? trim_between(quote + 1, text + value.size) : value;
        if (rest.size == 0 || strchr("#;", *(const char *)rest.data) != NULL) {
            return trim_between(text + 1, quote);
        }
    }
    for (size_t i = 1; i < value.size; i++) {
        if ((text[i] == '#' || text[i] == ';') && (text[i - 1] == ' ' || text[i - 1] == '\t')) {
            return trim_between(text, text + i);
        }
    }
    return value;
}

static int set_value(const struct parser *parser, const char *name, struct bytes value, char *field)
{
    const unsigned char *text = value.data;
    const char *lookalike = text_find_lookalike(value);
    if (lookalike != NULL) {
        char problem[128];
        snprintf(problem, sizeof(problem), "contains %s; remove it", lookalike);
        return fail(parser, name, problem);
    }
    if (value.size > S3_CREDENTIAL_BYTES_MAX) {
        return fail(parser, name, "is too long; paste it again");
    }
    /* The passwords of some stores may have spaces. The other values are sent in headers. */
    const unsigned char lowest = field == parser->secrets->secret_key ? ' ' : '!';
    for (size_t i = 0; i < value.size; i++) {
        if (text[i] < lowest || text[i] > '~') {
            return fail(parser, name, "contains a space or a character outside ASCII; remove it");
        }
    }
    if (field[0] != '\0' && !bytes_equal(value, bytes_of_text(field))) {
        return fail(parser, name, "is set twice in [default]; remove one of them");
    }
    memcpy(field, text, value.size);
    return 0;
}

static int read_setting(const struct parser *parser, struct bytes name, struct bytes value)
{
    struct s3_secrets *secrets = parser->secrets;
    const struct {
        const char *name;
        char *field; /* NULL: it would change whose credentials these are */
    } settings[] = {
        {"aws_access_key_id", secrets->key_id},
        {"aws_secret_access_key", secrets->secret_key},
        {"aws_session_token", secrets->session_token},
        {"aws_security_token", secrets->session_token},
        {"role_arn", NULL},
        {"credential_process", NULL},
        {"sso_session", NULL},
        {"sso_start_url", NULL},
    };
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        if (ascii_equal(name, settings[i].name)) {
            return settings[i].field != NULL
                       ? set_value(parser, settings[i].name, bare_value(value), settings[i].field)
                       : fail(parser, settings[i].name,
                              "is not supported; write the keys themselves to this file");
        }
    }
    return 0;
}

static int read_line(struct parser *parser, struct bytes line)
{
    const char *text = line.data;
    const char *end = text + line.size;
    if (line.size == 0 || text[0] == '#' || text[0] == ';') {
        return 0;
    }
    if (text[0] == '[') {
        const char *bracket = memchr(text, ']', line.size);
        if (bracket == NULL) {
            return fail(parser, "the profile's name", "has no closing bracket; add it");
        }
        const struct bytes name = trim_between(text + 1, bracket);
        parser->is_in_default =
            ascii_equal(name, "default") || ascii_equal(name, "profile default");
        parser->has_default |= parser->is_in_default;
        return 0;
    }
    if (!parser->is_in_default) {
        return 0;
    }
    const char *sign = text + strcspn(text, "=:\n");
    /* The padded end of a wrapped token must not pass for an empty setting, such as "s3=". */
    const bool is_wrapped = strspn(text, BASE64) >= line.size && end[-1] == '=' &&
                            strspn(text, "abcdefghijklmnopqrstuvwxyz3") + 1 != line.size;
    if (sign >= end || is_wrapped) {
        return fail(parser, "this line", "is not NAME = VALUE; keep each value on one line");
    }
    return read_setting(parser, trim_between(text, sign), trim_between(sign + 1, end));
}

static int parse(struct parser *parser, const char *text)
{
    int rc = 0;
    while (rc == 0 && *text != '\0') {
        const char *end = strchrnul(text, '\n');
        parser->line++;
        rc = read_line(parser, trim_between(text, end));
        text = *end != '\0' ? end + 1 : end;
    }
    const char *missing = !parser->has_default                     ? "profile [default]"
                          : parser->secrets->key_id[0] == '\0'     ? "aws_access_key_id"
                          : parser->secrets->secret_key[0] == '\0' ? "aws_secret_access_key"
                                                                   : NULL;
    if (rc == 0 && missing != NULL) {
        snprintf(parser->error, parser->error_size, "%s: has no %s; write " LAYOUT, parser->path,
                 missing);
        return ERR_INVALID;
    }
    return rc;
}

int s3_secrets_read(const char *credentials_file, const char *ca_file, struct s3_secrets **out,
                    char *error, size_t error_size)
{
    SCOPED_SECRET text = {};
    struct s3_secrets *secrets = NEW(struct s3_secrets);
    snprintf(error, error_size, "%s: out of memory", credentials_file);
    int rc =
        secret_file_read(credentials_file, S3_CREDENTIALS_FILE_BYTES_MAX, &text, error, error_size);
    if (rc == 0) {
        struct parser parser = {
            .path = credentials_file, .secrets = secrets, .error = error, .error_size = error_size};
        const char *lines = buf_text(&text);
        rc = buf_failed(&text) ? ERR_NOMEM : parse(&parser, lines);
    }
    if (rc == 0 && ca_file[0] != '\0') {
        rc = pem_file_read_certificates(ca_file, &secrets->ca, error, error_size);
    }
    if (rc != 0) {
        s3_secrets_destroy(secrets);
        return rc;
    }
    *out = secrets;
    return 0;
}

void s3_secrets_destroy(struct s3_secrets *secrets)
{
    if (secrets != NULL) {
        buf_finish(&secrets->ca);
        explicit_bzero(secrets, sizeof(*secrets));
        free(secrets);
    }
}
