/* Reads the sender, the credentials and the CAs of a relay. */
#include "mail/relay.h"

#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/percent.h"
#include "base/text_file.h"
#include "fetch/url.h"
#include "mail/ehlo.h"
#include "mail/idn.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/utsname.h>

#define CREDENTIALS_BYTES_MAX 4096

static void set_text(struct buf *out, struct bytes text)
{
    buf_append(out, text.data, text.size);
    (void)buf_text(out);
}

static struct bytes trim_between(const char *begin, const char *end)
{
    return text_trim((struct bytes){begin, (size_t)(end - begin)});
}

static void set_name(struct buf *out, struct bytes name)
{
    const char *text = name.data;
    if (name.size < 2 || text[0] != '"' || text[name.size - 1] != '"') {
        set_text(out, name);
        return;
    }
    for (size_t i = 1; i + 1 < name.size; i++) {
        i += text[i] == '\\';
        buf_append(out, &text[i], 1);
    }
}

static int read_from(struct mail_relay *relay, const char *from, char *error, size_t error_size)
{
    struct bytes address = text_trim(bytes_of_text(from));
    const char *open = strrchr(from, '<');
    const char *end = (const char *)address.data + address.size;
    if (open != NULL && end[-1] == '>') {
        set_name(&relay->from_name, trim_between(from, open));
        address = trim_between(open + 1, end - 1);
    }
    idn_append_address(&relay->from_address, address);
    if (!mail_is_address(address) || buf_failed(&relay->from_address)) {
        (void)snprintf(error, error_size,
                       "mail.from must be one address, such as chat@example.com or "
                       "\"Chat <chat@example.com>\"");
        return ERR_INVALID;
    }
    return 0;
}

static int read_credentials(struct mail_relay *relay, const char *path, char *error,
                            size_t error_size)
{
    SCOPED_SECRET file = {};
    int rc = secret_file_read(path, CREDENTIALS_BYTES_MAX, &file, error, error_size);
    if (rc != 0) {
        return rc;
    }
    const struct bytes line = text_trim(bytes_of_text(buf_text(&file)));
    const char *end = (const char *)line.data + line.size;
    const char *colon = memchr(line.data, ':', line.size);
    if (colon == NULL || colon == line.data || colon + 1 == end ||
        memchr(line.data, '\n', line.size) != NULL) {
        (void)snprintf(error, error_size, "%s: must have one line, USER:PASSWORD", path);
        return ERR_INVALID;
    }
    set_text(&relay->user, trim_between(line.data, colon));
    set_text(&relay->password, (struct bytes){colon + 1, (size_t)(end - colon - 1)});
    return 0;
}

static enum relay_tls choose_tls(const struct mail_relay_options *options)
{
    const bool is_loopback = url_is_loopback(options->url);
    if (strncmp(options->url, "smtps:", 6) == 0) {
        return RELAY_TLS_REQUIRED;
    }
    if (options->credentials_file[0] != '\0' || options->ca_file[0] != '\0') {
        return is_loopback ? RELAY_TLS_IF_OFFERED : RELAY_TLS_REQUIRED;
    }
    return is_loopback || options->allows_plaintext ? RELAY_TLS_OPPORTUNISTIC : RELAY_TLS_REQUIRED;
}

static void set_url(struct buf *out, const struct mail_relay_options *options)
{
    SCOPED(buf) name = {};
    struct utsname host;
    if (options->ehlo_name[0] != '\0') {
        buf_append_text(&name, options->ehlo_name);
    } else {
        ehlo_append_default(&name, options->public_url, uname(&host) == 0 ? host.nodename : "");
    }
    buf_printf(out, "%s%s", options->url, options->url[strlen(options->url) - 1] == '/' ? "" : "/");
    percent_append(out, buf_bytes(&name));
    (void)buf_text(out);
    out->failed |= buf_failed(&name);
}

static int read_all(struct mail_relay *relay, const struct mail_relay_options *options, char *error,
                    size_t error_size)
{
    char cause[1024] = "";
    const char *key = "mail.credentials_file";
    if (options->ehlo_name[0] != '\0' && !ehlo_is_name(options->ehlo_name)) {
        (void)snprintf(error, error_size,
                       "mail.ehlo_name must be a fully qualified name, such as chat.example.com, "
                       "or an address literal, such as \"[192.0.2.1]\"");
        return ERR_INVALID;
    }
    relay->tls = choose_tls(options);
    set_url(&relay->url, options);
    int rc = read_from(relay, options->from, error, error_size);
    if (rc != 0) {
        return rc;
    }
    if (options->credentials_file[0] != '\0') {
        rc = read_credentials(relay, options->credentials_file, cause, sizeof(cause));
    }
    if (rc == 0 && options->ca_file[0] != '\0') {
        key = "mail.ca_file";
        rc = pem_file_read_certificates(options->ca_file, &relay->ca, cause, sizeof(cause));
    }
    if (rc != 0) {
        (void)snprintf(error, error_size, "%s: %s", key, cause);
    }
    return rc;
}

int mail_relay_create(const struct mail_relay_options *options, struct mail_relay **out,
                      char *error, size_t error_size)
{
    (void)snprintf(error, error_size, "mail: out of memory");
    struct mail_relay *relay = NEW(struct mail_relay);
    atomic_init(&relay->references, 1);
    int rc = read_all(relay, options, error, error_size);
    if (rc == 0 && (buf_failed(&relay->url) || buf_failed(&relay->from_name) ||
                    buf_failed(&relay->from_address) || buf_failed(&relay->user) ||
                    buf_failed(&relay->password))) {
        rc = ERR_NOMEM;
    }
    if (rc != 0) {
        mail_relay_release(relay);
        return rc;
    }
    error[0] = '\0';
    *out = relay;
    return 0;
}

struct mail_relay *mail_relay_keep(struct mail_relay *relay)
{
    if (relay != NULL) {
        atomic_fetch_add(&relay->references, 1);
    }
    return relay;
}

void mail_relay_release(struct mail_relay *relay)
{
    if (relay == NULL || atomic_fetch_sub(&relay->references, 1) > 1) {
        return;
    }
    buf_finish(&relay->url);
    buf_finish(&relay->from_name);
    buf_finish(&relay->from_address);
    buf_finish(&relay->user);
    secret_finish(&relay->password);
    buf_finish(&relay->ca);
    free(relay);
}
