/* The section `mail`. The module `mail` checks `from`, `ehlo_name` and the files. */
#include "base/clock.h"
#include "config/tables.h"

#include <ctype.h>
#include <string.h>

#define OPTIONAL_TEXT(field, key_scope)               \
    {.name = #field,                                  \
     .kind = CONFIG_STRING,                           \
     .offset = offsetof(struct config_mail, field),   \
     .text_size = SIZE_OF(struct config_mail, field), \
     .reload = CONFIG_RELOAD,                         \
     .scope = (key_scope)}

static const struct config_key keys[] = {
    OPTIONAL_TEXT(url, CONFIG_ALL),
    OPTIONAL_TEXT(from, CONFIG_ALL),
    PATH_AT("credentials_file", struct config_mail, credentials_file, false, CONFIG_RELOAD,
            CONFIG_ALL),
    PATH_AT("ca_file", struct config_mail, ca_file, false, CONFIG_RELOAD, CONFIG_ALL),
    OPTIONAL_TEXT(ehlo_name, CONFIG_FREE),
    {.name = "allow_plaintext",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config_mail, allows_plaintext),
     .reload = CONFIG_RELOAD,
     .scope = CONFIG_ALL},
    NUMBER("delay", struct config_mail, delay_ns, CONFIG_DURATION, NS_PER_S, 86400 * NS_PER_S,
           CONFIG_RELOAD, CONFIG_VOTERS),
    NUMBER("missed_per_day", struct config_mail, missed_per_day, CONFIG_COUNT, 0, UINT32_MAX,
           CONFIG_RELOAD, CONFIG_VOTERS),
    {.name = "include_text",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config_mail, includes_text),
     .reload = CONFIG_RELOAD,
     .scope = CONFIG_VOTERS},
};
const struct config_section config_mail_section = SECTION_OF(keys);

void config_set_mail_defaults(struct config_mail *mail)
{
    *mail = (struct config_mail){.delay_ns = 900 * NS_PER_S, .includes_text = true};
}

/* Returns what is wrong with the URL, or NULL. */
static const char *check_url(const char *url)
{
    if (strncmp(url, "smtp://", 7) != 0 && strncmp(url, "smtps://", 8) != 0) {
        return "must begin with smtp:// or smtps://";
    }
    if (strchr(url, '@') != NULL) {
        return "must not contain a user name or password, which go into mail.credentials_file";
    }
    const char *authority = strstr(url, "://") + 3;
    const size_t size = strcspn(authority, "/?#");
    if (authority[size] != '\0' && strcmp(authority + size, "/") != 0) {
        return "must end after the port";
    }
    return size > ADDRESS_BYTES_MAX ? "is too long" : config_check_authority(authority, size);
}

/* Returns the setting that makes no sense without TLS, or NULL. */
static const char *find_need_for_tls(const struct config_mail *mail)
{
    if (mail->credentials_file[0] != '\0') {
        return "mail.credentials_file";
    }
    if (mail->ca_file[0] != '\0') {
        return "mail.ca_file";
    }
    return strncmp(mail->url, "smtps:", 6) == 0 ? "smtps:// in mail.url" : NULL;
}

int config_check_mail(struct config_reader *reader, struct config *config)
{
    struct config_mail *mail = &config->mail;
    if (mail->url[0] == '\0') {
        return 0;
    }
    for (char *at = mail->url; isalpha((unsigned char)*at); at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    const char *problem = check_url(mail->url);
    if (problem != NULL) {
        return config_reader_fail(reader, config_reader_line(reader, mail->url), "mail.url",
                                  "%s; write smtp://HOST:587 for STARTTLS, or smtps://HOST:465",
                                  problem);
    }
    const char *need = find_need_for_tls(mail);
    if (mail->allows_plaintext && need != NULL) {
        return config_reader_fail(
            reader, config_reader_line(reader, &mail->allows_plaintext), "mail.allow_plaintext",
            "cannot be combined with %s, which needs TLS; remove one of them", need);
    }
    if (mail->from[0] == '\0') {
        return config_reader_fail(reader, config_reader_line(reader, mail->url), "mail.from",
                                  "is required with mail.url; write the sender, such as "
                                  "\"Chat <chat@example.com>\"");
    }
    if (config->http_public_url[0] == '\0') {
        return config_reader_fail(reader, config_reader_line(reader, mail->url), "mail.url",
                                  "needs http.public_url for the links in mails; set that, such "
                                  "as https://chat.example.com/");
    }
    return 0;
}
