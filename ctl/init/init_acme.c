/* Checks the flags of `init -acme`. Their values are written into YAML and JSON without escaping.
 */
#include "init/init_acme.h"

#include "auth/secret_file.h"
#include "base/base64.h"
#include "base/text_file.h"
#include "cli/complain.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#define LETTERS_AND_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define HTTP_PORT 80
#define HTTPS_PORT 443
#define EAB_FILE_BYTES_MAX 4096

const char init_acme_drop_in[] =
    "# Written by raftogramctl init -acme: lets raftogram.service listen on ports below 1024.\n"
    "[Service]\n"
    "# In a user namespace, the capability would not apply to the host's network.\n"
    "PrivateUsers=no\n"
    "CapabilityBoundingSet=CAP_NET_BIND_SERVICE\n"
    "AmbientCapabilities=CAP_NET_BIND_SERVICE\n";

static bool is_mail_address(const char *text)
{
    size_t user = strspn(text, LETTERS_AND_DIGITS ".+-_='");
    if (user == 0 || text[user] != '@' || strlen(text) > INIT_CONTACT_BYTES_MAX) {
        return false;
    }
    struct init_host host;
    const char *domain = text + user + 1;
    return init_host_read(domain, strlen(domain), &host) == NULL && host.family == AF_UNSPEC;
}

static bool is_https_url(const char *text)
{
    size_t scheme = strlen("https://");
    size_t size = strlen(text);
    return strncmp(text, "https://", scheme) == 0 && size > scheme && text[scheme] != '/' &&
           size <= INIT_URL_BYTES_MAX && strspn(text, LETTERS_AND_DIGITS ":/.-_~%[]?=&") == size;
}

static int take_domain(struct init_cluster *cluster, const char *text)
{
    struct init_host *domain = &cluster->acme.domain;
    if (init_host_read(text, strlen(text), domain) != NULL || domain->family != AF_UNSPEC) {
        complain("-domain \"%s\" is not a DNS name; write one such as chat.example.com", text);
        return EXIT_USAGE;
    }
    /* The private certificate has it too, until the first order is done. */
    return init_cluster_add_sans(cluster, text);
}

static int take_port(struct init_acme *acme, const char *text)
{
    unsigned long port = strtoul(text, NULL, 10);
    if (text[strspn(text, "0123456789")] != '\0' || port == 0 || port > UINT16_MAX) {
        complain("-acme-port \"%s\" is not a port; give a number from 1 to 65535", text);
        return EXIT_USAGE;
    }
    acme->port = (uint16_t)port;
    return 0;
}

static int take_binding(struct init_acme *acme, const struct init_acme_flags *given)
{
    const char *id = given->eab_key_id;
    if ((id != NULL) != given->has_eab_key) {
        complain("-acme-eab-key-id and -acme-eab-key-file need each other; the CA gives both");
        return EXIT_USAGE;
    }
    if (id != NULL && (id[0] == '\0' || strlen(id) > INIT_EAB_KEY_ID_BYTES_MAX ||
                       id[strspn(id, LETTERS_AND_DIGITS "-_.:/+=@~")] != '\0')) {
        complain("-acme-eab-key-id \"%s\" is not a key id; copy it from the CA", id);
        return EXIT_USAGE;
    }
    snprintf(acme->eab_key_id, sizeof(acme->eab_key_id), "%s", id != NULL ? id : "");
    return 0;
}

int init_acme_read_eab_key(const char *path, struct buf *out)
{
    char error[2 * PATH_MAX];
    SCOPED(buf) key = {};
    int code = EXIT_REFUSED;
    if (secret_file_read(path, EAB_FILE_BYTES_MAX, out, error, sizeof(error)) != 0) {
        complain("%s", error);
    } else if (base64_parse(text_trim(buf_bytes(out)), BASE64_ANY, &key) != 0 || key.size == 0) {
        complain("%s: not an HMAC key; write only the key, in base64url as the CA gives it", path);
    } else {
        code = 0;
    }
    return code;
}

int init_acme_take(struct init_cluster *cluster, const struct init_acme_flags *given)
{
    struct init_acme *acme = &cluster->acme;
    if (given->contact == NULL) {
        if (given->domain == NULL && given->directory == NULL && given->port == NULL &&
            !given->has_ca && given->eab_key_id == NULL && !given->has_eab_key) {
            return 0;
        }
        complain("-domain and the flags that begin with -acme- need -acme EMAIL");
        return EXIT_USAGE;
    }
    if (!is_mail_address(given->contact)) {
        complain("-acme \"%s\" is not a mail address; write one such as admin@example.com",
                 given->contact);
        return EXIT_USAGE;
    }
    if (given->directory != NULL && !is_https_url(given->directory)) {
        complain("-acme-directory \"%s\" is not an https URL; write one such as "
                 "https://ca.example.com/acme/directory",
                 given->directory);
        return EXIT_USAGE;
    }
    if (given->url != NULL && !is_https_url(given->url)) {
        complain("\"%s\" is not an https URL", given->url);
        return EXIT_USAGE;
    }
    *acme = (struct init_acme){.is_on = true, .port = HTTP_PORT, .has_ca = given->has_ca};
    snprintf(acme->contact, sizeof(acme->contact), "%s", given->contact);
    snprintf(acme->directory, sizeof(acme->directory), "%s",
             given->directory != NULL ? given->directory : "");
    snprintf(acme->url, sizeof(acme->url), "%s", given->url != NULL ? given->url : "");
    int code = given->port != NULL ? take_port(acme, given->port) : 0;
    code = code != 0 ? code : take_binding(acme, given);
    return code == 0 && given->domain != NULL ? take_domain(cluster, given->domain) : code;
}

static bool has_domain(const struct init_cluster *cluster)
{
    return cluster->acme.domain.text[0] != '\0';
}

/* A public CA refuses a whole order for one such name. */
static bool is_private_name(const char *name)
{
    static const char *const suffixes[] = {".internal", ".local", ".localdomain", ".lan",
                                           ".home",     ".corp",  ".arpa"};
    const char *suffix = strrchr(name, '.');
    for (size_t i = 0; suffix != NULL && i < sizeof(suffixes) / sizeof(suffixes[0]); i++) {
        if (strcasecmp(suffix, suffixes[i]) == 0) {
            return true;
        }
    }
    return suffix == NULL;
}

static bool is_unobtainable(const struct init_cluster *cluster, const struct init_host *host)
{
    return cluster->acme.directory[0] == '\0' && is_private_name(host->text);
}

bool init_acme_has_own_name(const struct init_cluster *cluster, const struct init_node *node)
{
    return node->host.family == AF_UNSPEC &&
           !(has_domain(cluster) &&
             (node->host.is_loopback || is_unobtainable(cluster, &node->host)));
}

bool init_acme_has_redirect(const struct init_cluster *cluster, const struct init_node *node)
{
    const struct init_node *first = cluster->nodes;
    while (!init_host_is_same_address(&first->host, &node->host)) {
        first++;
    }
    return first == node;
}

/* At the domain, or else at the first node. */
static void choose_url(struct init_cluster *cluster)
{
    struct init_acme *acme = &cluster->acme;
    const struct init_node *first = &cluster->nodes[0];
    char port[sizeof(":65535")] = "";
    if (first->ports[INIT_HTTP] != HTTPS_PORT) {
        snprintf(port, sizeof(port), ":%d", first->ports[INIT_HTTP]);
    }
    char url[sizeof(acme->url)];
    snprintf(url, sizeof(url), "https://%s%s/",
             has_domain(cluster) ? acme->domain.text : first->host.text, port);
    memcpy(acme->url, url, sizeof(url));
}

int init_acme_settle(struct init_cluster *cluster)
{
    if (cluster->acme.is_on && cluster->acme.url[0] == '\0') {
        choose_url(cluster);
    }
    for (size_t i = cluster->old_count; i < cluster->node_count && cluster->acme.is_on; i++) {
        const struct init_node *node = &cluster->nodes[i];
        if (!init_acme_has_own_name(cluster, node) && !has_domain(cluster)) {
            complain("%s: certificates are ordered for DNS names; give the host's name, or -domain",
                     node->name);
            return EXIT_USAGE;
        }
        for (size_t port = 0; port < INIT_PORTS_COUNT; port++) {
            if (node->ports[port] == cluster->acme.port) {
                complain("%s: port %d is for ACME challenges; choose another, or -acme-port",
                         node->name, cluster->acme.port);
                return EXIT_USAGE;
            }
        }
        const struct init_host *needed = has_domain(cluster) ? &cluster->acme.domain : &node->host;
        if (is_unobtainable(cluster, needed)) {
            complain("%s is a private name, which Let's Encrypt refuses; give a public one, or "
                     "-acme-directory, or leave out -acme",
                     needed->text);
            return EXIT_USAGE;
        }
    }
    return 0;
}
