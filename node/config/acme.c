/* The section tls.acme, and http.redirect_bind_addr, which serves its challenges. */
#include "config/tables.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define LABEL_BYTES_MAX 63
#define DIGITS "0123456789"

static const struct config_key name_item = {
    .kind = CONFIG_STRING,
    .text_size = CONFIG_HOST_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key acme_keys[] = {
    {
        .name = "names",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_acme, names),
        .item = &name_item,
        .item_size = CONFIG_HOST_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_acme, name_count),
        .count_max = CONFIG_ACME_NAMES_MAX,
        .reload = CONFIG_RESTART,
        .scope = CONFIG_OWN,
    },
    PATH_AT("account_key_file", struct config_acme, account_key_file, false, CONFIG_RESTART,
            CONFIG_CONTENTS),
    {
        .name = "contact",
        .kind = CONFIG_STRING,
        .offset = offsetof(struct config_acme, contact),
        .text_size = SIZE_OF(struct config_acme, contact),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_FREE,
    },
    {
        .name = "accept_terms",
        .kind = CONFIG_BOOL,
        .offset = offsetof(struct config_acme, accept_terms),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_FREE,
    },
    TEXT(struct config_acme, directory, CONFIG_STRING, false, CONFIG_RESTART, CONFIG_FREE),
    PATH_AT("ca_file", struct config_acme, ca_file, false, CONFIG_RESTART, CONFIG_FREE),
    {
        .name = "eab_key_id",
        .kind = CONFIG_STRING,
        .offset = offsetof(struct config_acme, eab_key_id),
        .text_size = SIZE_OF(struct config_acme, eab_key_id),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_FREE,
    },
    PATH_AT("eab_key_file", struct config_acme, eab_key_file, false, CONFIG_RESTART, CONFIG_FREE),
};
const struct config_section config_acme_section = SECTION_OF(acme_keys);

/* RFC 1123. A name that ends in a number is taken for an IP address. */
static bool is_dns_name(const char *text)
{
    for (;;) {
        size_t size = strspn(text, "abcdefghijklmnopqrstuvwxyz-" DIGITS);
        if (size == 0 || size > LABEL_BYTES_MAX || text[0] == '-' || text[size - 1] == '-') {
            return false;
        }
        if (text[size] != '.') {
            return text[size] == '\0' && strspn(text, DIGITS) < size;
        }
        text += size + 1;
    }
}

static int check_names(struct config_reader *reader, struct config_acme *acme)
{
    for (size_t i = 0; i < acme->name_count; i++) {
        char *name = acme->names[i];
        for (char *at = name; *at != '\0'; at++) {
            *at = (char)tolower((unsigned char)*at);
        }
        const char *problem = is_dns_name(name)
                                  ? NULL
                                  : "is not a DNS name; write one such as chat.example.com, in "
                                    "Punycode, and no wildcard, port or IP address";
        for (size_t j = 0; j < i; j++) {
            problem = strcmp(name, acme->names[j]) == 0 ? "is listed twice" : problem;
        }
        if (problem != NULL) {
            char key[64];
            snprintf(key, sizeof(key), "tls.acme.names[%zu]", i);
            return config_reader_fail(reader, config_reader_line(reader, name), key, "\"%s\" %s",
                                      name, problem);
        }
    }
    return 0;
}

static bool is_mail_address(const char *text)
{
    const char *sign = strchr(text, '@');
    for (const char *at = text; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~' || *at == ',' || *at == '?' || *at == '/') {
            return false;
        }
    }
    return sign != NULL && sign != text && sign[1] != '\0' && sign == strrchr(text, '@');
}

static int check_account(struct config_reader *reader, const struct config_tls *tls)
{
    const struct config_acme *acme = &tls->acme;
    int rc = config_check_needed(reader, tls->cert_file, &acme->name_count, "tls.cert_file",
                                 "tls.acme needs it for other names, and until it has a "
                                 "certificate; a self-signed one will do");
    if (rc == 0) {
        rc = config_check_needed(reader, acme->account_key_file, &acme->name_count,
                                 "tls.acme.account_key_file",
                                 "give a P-256 private key, the same on every node");
    }
    if (rc == 0 && !acme->accept_terms) {
        return config_reader_fail(
            reader, config_reader_line(reader, &acme->name_count), "tls.acme.accept_terms",
            "must be true; read the terms of service of the CA at %s first", acme->directory);
    }
    if (rc == 0 && acme->contact[0] != '\0' && !is_mail_address(acme->contact)) {
        return config_reader_fail(
            reader, config_reader_line(reader, acme->contact), "tls.acme.contact",
            "\"%s\" is not one mail address, such as admin@example.com", acme->contact);
    }
    return rc;
}

static int check_binding(struct config_reader *reader, const struct config_acme *acme)
{
    if (acme->eab_key_id[0] != '\0') {
        return config_check_needed(reader, acme->eab_key_file, acme->eab_key_id,
                                   "tls.acme.eab_key_file",
                                   "tls.acme.eab_key_id needs a file with the CA's HMAC key");
    }
    return acme->eab_key_file[0] == '\0'
               ? 0
               : config_check_needed(reader, acme->eab_key_id, acme->eab_key_file,
                                     "tls.acme.eab_key_id",
                                     "tls.acme.eab_key_file needs the id that came with the key");
}

int config_check_acme(struct config_reader *reader, struct config *config)
{
    int rc = check_names(reader, &config->tls.acme);
    if (rc == 0 && config->tls.acme.name_count > 0) {
        rc = check_account(reader, &config->tls);
        rc = rc != 0 ? rc : check_binding(reader, &config->tls.acme);
    }
    if (rc == 0 && config->http_redirect_bind_addr[0] != '\0' &&
        strncmp(config->http_public_url, "https://", strlen("https://")) != 0) {
        return config_reader_fail(
            reader, config_reader_line(reader, config->http_redirect_bind_addr),
            "http.redirect_bind_addr",
            "redirects to http.public_url, which must begin with https://; set that, such as "
            "https://chat.example.com/");
    }
    return rc;
}
