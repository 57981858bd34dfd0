/* What the build and the configuration name, in the form that the modules take. The start, a reload
 * and the stop share it. */
#include "base/log.h"
#include "daemon/daemon_internal.h"
#include "services/hooks/hooks.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

const struct frontend *const daemon_frontends[] = {
#ifdef RAFTOGRAM_FRONTEND_GRPC
    &frontend_grpc,
#endif
#ifdef RAFTOGRAM_FRONTEND_HTTP
    &frontend_http,
#endif
#ifdef RAFTOGRAM_FRONTEND_IRC
    &frontend_irc,
#endif
    NULL,
};

void daemon_list_allowed(const struct config *config, struct daemon_allowed *out)
{
    size_t origins = 0;
    for (size_t i = 0; i < config->http_allowed_origin_count; i++) {
        out->origins[origins++] = config->http_allowed_origins[i];
    }
    for (size_t i = 0; i < config->websocket.allowed_origin_count; i++) {
        out->origins[origins++] = config->websocket.allowed_origins[i];
    }
    for (size_t i = 0; i < config->http_allowed_host_count; i++) {
        out->hosts[i] = config->http_allowed_hosts[i];
    }
    bool has_name = gethostname(out->host_name, sizeof(out->host_name)) == 0;
    out->lists = (struct frontend_allowed){
        .origins = out->origins,
        .origin_count = origins,
        .hosts = out->hosts,
        .host_count = config->http_allowed_host_count,
        .machine_name = has_name ? out->host_name : NULL,
    };
}

struct tls_files daemon_tls_files(const struct config *config)
{
    const struct config_tls *tls = &config->tls;
    return (struct tls_files){tls->cert_file, tls->key_file, tls->client_ca_file};
}

struct tls_files daemon_peer_tls_files(const struct config *config)
{
    const struct config_peer_tls *tls = &config->peer_tls;
    return (struct tls_files){tls->cert_file, tls->key_file, tls->ca_file};
}

int daemon_read_hook_targets(const struct config *config, struct outbound_targets **out,
                             char *error, size_t error_size)
{
    const struct config_webhooks *webhooks = &config->webhooks;
    return outbound_targets_create(webhooks->allowed_addresses, webhooks->allowed_host_count,
                                   webhooks->ca_file, out, error, error_size);
}

int daemon_read_preview_hosts(const struct config *config, struct outbound_targets **out,
                              char *error, size_t error_size)
{
    const struct config_link_previews *links = &config->link_previews;
    return outbound_targets_create(links->allowed_addresses, links->allowed_host_count, "", out,
                                   error, error_size);
}

/* `contact` is a mailto: or https: URL. The names are those that are reserved, or usual in private
 * networks. */
static bool is_at_public_domain(const char *contact)
{
    static const char *const private_names[] = {
        "arpa",    "corp", "example", "home",        "internal",  "intranet",
        "invalid", "lan",  "local",   "localdomain", "localhost", "test",
    };
    const bool is_mail = contact[0] == 'm';
    const char *host = is_mail ? strchr(contact, '@') + 1 : contact + strlen("https://");
    const char *sign = memchr(host, '@', strcspn(host, "/?#,"));
    host = sign != NULL ? sign + 1 : host;
    size_t size = strcspn(host, ":/?#,");
    size -= size > 0 && host[size - 1] == '.';
    const char *dot = memrchr(host, '.', size);
    if (dot == NULL || !isalpha((unsigned char)dot[1])) {
        return false; /* a single name, or an IP address */
    }
    size -= (size_t)(dot + 1 - host);
    for (size_t i = 0; i < sizeof(private_names) / sizeof(private_names[0]); i++) {
        if (strlen(private_names[i]) == size && strncasecmp(dot + 1, private_names[i], size) == 0) {
            return false;
        }
    }
    return true;
}

int daemon_read_push(const struct config *config, struct push_settings *out, char *error,
                     size_t error_size)
{
    const struct config_push *push = &config->push;
    static_assert(sizeof(out->contact) == sizeof(push->contact), "it is copied whole");
    *out = (struct push_settings){.delay_ns = push->delay_ns, .includes_text = push->includes_text};
    memcpy(out->contact, push->contact, sizeof(out->contact));
    if (push->contact[0] != '\0' && !is_at_public_domain(push->contact)) {
        log_warn("daemon",
                 "push.contact is not at a public domain. Apple rejects such a contact, so Safari, "
                 "iPhones and iPads get no notifications: use a public mail address or URL",
                 LOG_STR("event", "push_contact_not_public"), LOG_STR("contact", push->contact));
    }
    return push->contact[0] == '\0'
               ? 0
               : outbound_targets_create(push->allowed_addresses, push->allowed_host_count,
                                         push->ca_file, &out->targets, error, error_size);
}

int daemon_read_mail(const struct config *config, struct mail_settings *out, char *error,
                     size_t error_size)
{
    const struct config_mail *mail = &config->mail;
    const struct mail_relay_options relay = {.url = mail->url,
                                             .from = mail->from,
                                             .credentials_file = mail->credentials_file,
                                             .ca_file = mail->ca_file,
                                             .ehlo_name = mail->ehlo_name,
                                             .public_url = config->http_public_url,
                                             .allows_plaintext = mail->allows_plaintext};
    *out = (struct mail_settings){.delay_ns = mail->delay_ns,
                                  .missed_per_day = mail->missed_per_day,
                                  .includes_text = mail->includes_text};
    return mail->url[0] == '\0' ? 0 : mail_relay_create(&relay, &out->relay, error, error_size);
}

int daemon_create_s3(const struct config_s3 *config, bool is_quiet, struct s3 **out, char *error,
                     size_t error_size)
{
    if (config->endpoint[0] == '\0') {
        return 0;
    }
    const struct s3_options options = {
        .endpoint = config->endpoint,
        .bucket = config->bucket,
        .region = config->region,
        .prefix = config->prefix,
        .is_quiet = is_quiet,
        .is_virtual_hosted = config->addressing == CONFIG_S3_VIRTUAL,
    };
    struct s3_secrets *secrets;
    int rc =
        s3_secrets_read(config->credentials_file, config->ca_file, &secrets, error, error_size);
    if (rc == 0) {
        snprintf(error, error_size, "cannot start: not enough memory or threads");
        rc = s3_create(&options, secrets, out);
    }
    return rc;
}
