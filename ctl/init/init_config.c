/* Writes a node's raftogram.yaml. Names and hosts were checked, and need no escaping. */
#include "init/init_config.h"

#include "init/init_acme.h"
#include "languages/languages.h"

#include <libstemmer.h>

#include <string.h>
#include <sys/socket.h>

/* A host's address may be translated, and its name may resolve differently on the host itself, so
 * only a loopback address is bound as it was given. */
static const char *bind_host(const struct init_host *host)
{
    if (host->is_loopback) {
        return host->in_url;
    }
    return host->family == AF_INET ? "0.0.0.0" : "[::]";
}

static void append_peers(const struct init_cluster *cluster, struct buf *out)
{
    buf_append_text(out, "  peers:\n");
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct init_node *peer = &cluster->nodes[i];
        const char *host = peer->host.in_url;
        buf_printf(out, "    - node_id: \"%s\"\n", peer->name);
        buf_printf(out, "      raft_addr: \"%s:%d\"\n", host, peer->ports[INIT_RAFT]);
        buf_printf(out, "      grpc_addr: \"%s:%d\"\n", host, peer->ports[INIT_GRPC]);
        buf_printf(out, "      http_addr: \"%s:%d\"\n", host, peer->ports[INIT_HTTP]);
    }
}

static void append_join(const struct init_cluster *cluster, struct buf *out)
{
    buf_append_text(out, "  join:\n");
    for (size_t i = 0; i < cluster->old_count && i < CLUSTER_VOTERS_MAX; i++) {
        const struct init_node *peer = &cluster->nodes[i];
        buf_printf(out, "    - \"%s:%d\"\n", peer->host.in_url, peer->ports[INIT_RAFT]);
    }
}

static void append_cluster(const struct init_cluster *cluster, const struct init_node *node,
                           struct buf *out)
{
    const char *host = bind_host(&node->host);
    buf_printf(out, "cluster:\n  node_id: \"%s\"\n", node->name);
    buf_printf(out, "  raft_bind_addr: \"%s:%d\"\n", host, node->ports[INIT_RAFT]);
    buf_printf(out, "  grpc_bind_addr: \"%s:%d\"\n", host, node->ports[INIT_GRPC]);
    buf_printf(out, "  health_bind_addr: \"%s:%d\"\n", host, node->ports[INIT_HTTP]);
    buf_printf(out, "  data_dir: %s\n", node->is_in_place ? "./data" : "/var/lib/raftogram");
    if (cluster->old_count == 0) {
        append_peers(cluster, out);
    } else {
        append_join(cluster, out);
    }
}

static void append_http(const struct init_cluster *cluster, const struct init_node *node,
                        struct buf *out)
{
    const char *heading = "http:\n  allowed_hosts:\n";
    if (cluster->acme.is_on) {
        buf_printf(out, "http:\n  public_url: \"%s\"\n", cluster->acme.url);
        if (init_acme_has_redirect(cluster, node)) {
            buf_printf(out, "  redirect_bind_addr: \"%s:%d\"\n", bind_host(&node->host),
                       cluster->acme.port);
        }
        heading = "  allowed_hosts:\n";
    }
    /* IP addresses and the members' hosts are allowed without being listed. */
    for (size_t i = 0; i < cluster->san_count; i++) {
        if (cluster->sans[i].family == AF_UNSPEC) {
            buf_printf(out, "%s    - \"%s\"\n", heading, cluster->sans[i].text);
            heading = "";
        }
    }
}

static void append_acme(const struct init_cluster *cluster, const struct init_node *node,
                        const char *folder, struct buf *out)
{
    const struct init_acme *acme = &cluster->acme;
    buf_append_text(out, "  acme:\n    names:\n");
    if (acme->domain.text[0] != '\0') {
        buf_printf(out, "      - \"%s\"\n", acme->domain.text);
    }
    if (init_acme_has_own_name(cluster, node) && strcmp(node->host.text, acme->domain.text) != 0) {
        buf_printf(out, "      - \"%s\"\n", node->host.text);
    }
    buf_printf(out, "    account_key_file: %s/" INIT_ACME_KEY_FILE "\n", folder);
    buf_printf(out, "    contact: \"%s\"\n    accept_terms: true\n", acme->contact);
    if (acme->directory[0] != '\0') {
        buf_printf(out, "    directory: \"%s\"\n", acme->directory);
    }
    if (acme->has_ca) {
        buf_printf(out, "    ca_file: %s/" INIT_ACME_CA_FILE "\n", folder);
    }
    if (acme->eab_key_id[0] != '\0') {
        buf_printf(out, "    eab_key_id: \"%s\"\n", acme->eab_key_id);
        buf_printf(out, "    eab_key_file: %s/" INIT_ACME_EAB_KEY_FILE "\n", folder);
    }
}

static bool is_domain(const struct init_host *host)
{
    return host->family == AF_UNSPEC && strchr(host->text, '.') != NULL;
}

/* The same for every node. Apple accepts only a contact at a domain. */
static const struct init_host *contact_host(const struct init_cluster *cluster)
{
    for (size_t i = 0; i < cluster->san_count; i++) {
        if (is_domain(&cluster->sans[i])) {
            return &cluster->sans[i];
        }
    }
    return &cluster->nodes[0].host;
}

/* Teams write English beside their own language. Snowball has no stemmer for Japanese. */
static void append_languages(const struct language *language, struct buf *out)
{
    buf_append_text(out, "search:\n  enabled: true\n");
    if (language == NULL) {
        return;
    }
    for (const char **name = sb_stemmer_list(); *name != NULL; name++) {
        if (language != LANGUAGE_ENGLISH && strcmp(*name, language->english_name) == 0) {
            buf_printf(out, "  languages: [%s, english]\n", *name);
        }
    }
    buf_printf(out, "defaults:\n  language: %s\n", language->tag);
}

static void append_push(const struct init_cluster *cluster, struct buf *out)
{
    if (cluster->acme.is_on) {
        buf_printf(out, "push:\n  contact: \"mailto:%s\"\n", cluster->acme.contact);
    } else {
        buf_printf(out, "push:\n  contact: \"https://%s\"\n", contact_host(cluster)->in_url);
    }
}

static void append_roles(struct buf *out)
{
    buf_append_text(out, "  roles: # the same on every node\n");
    for (const char *line = init_roles; *line != '\0';) {
        size_t size = strcspn(line, "\n");
        if (line[0] != '#') {
            buf_printf(out, "    %.*s\n", (int)size, line);
        }
        line += size + (line[size] == '\n');
    }
}

void init_config_append_heading(const struct init_node *node, struct buf *out)
{
    buf_append_text(out, "# Written by raftogramctl init. raftogram.yaml(5) explains every key.\n");
    if (node->is_in_place) {
        buf_append_text(out, "# Paths are relative: start the node in this folder.\n");
    }
}

void init_config_append(const struct init_cluster *cluster, const struct init_node *node,
                        bool has_acme, struct bytes backups, struct buf *out)
{
    const char *folder = node->is_in_place ? "." : INIT_SERVICE_DIRECTORY;
    append_cluster(cluster, node, out);
    append_http(cluster, node, out);
    if (node->ports[INIT_IRC] != 0) {
        buf_printf(out, "irc:\n  bind_addr: \"%s:%d\"\n", bind_host(&node->host),
                   node->ports[INIT_IRC]);
    }
    buf_append(out, backups.data, backups.size);
    buf_append_text(out, "limits:\n  per_client: {channels_per_day: 200, bytes_per_day: 512MiB}\n");
    buf_append_text(
        out, "files:\n  quota: 5GiB # of all uploads together; every node stores all of them\n");
    buf_append_text(out, "  quota_per_user: 1GiB\n");
    buf_append_text(out, "webhooks:\n  max_incoming_per_user: 500\n  max_outgoing_per_user: 100\n");
    append_languages(cluster->language, out);
    buf_append_text(out, "mcp:\n  enabled: true\n");
    buf_append_text(out, "slack:\n  enabled: true\n");
    append_push(cluster, out);
    buf_append_text(out, "tls:\n");
    buf_printf(out, "  cert_file: %s/" INIT_SERVER_CERT_FILE "\n", folder);
    buf_printf(out, "  key_file: %s/" INIT_SERVER_KEY_FILE "\n", folder);
    if (has_acme) {
        append_acme(cluster, node, folder, out);
    }
    buf_append_text(out, "peer_tls:\n  mode: required\n");
    buf_printf(out, "  cert_file: %s/" INIT_NODE_CERT_FILE "\n", folder);
    buf_printf(out, "  key_file: %s/" INIT_NODE_KEY_FILE "\n", folder);
    buf_printf(out, "  ca_file: %s/" INIT_NODES_CA_FILE "\n", folder);
    buf_append_text(out, "auth:\n  mode: required\n  accounts:\n    enabled: true\n");
    if (cluster->old_count == 0) {
        buf_printf(out, "    setup_code_file: %s/" INIT_SETUP_CODE_FILE "\n", folder);
    }
    buf_append_text(out, "    session_max: 365d\n");
    append_roles(out);
}
