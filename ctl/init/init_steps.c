/* Prints the steps that follow `init`. */
#include "init/init_steps.h"

#include "base/buf.h"
#include "cli/complain.h"
#include "config/examples.h"
#include "init/init_acme.h"
#include "init/init_backups.h"
#include "init/init_config.h"
#include "init/init_stage.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INDENT "     "
#define RENEWED_FILES INIT_SERVER_CERT_FILE " " INIT_NODE_CERT_FILE
#define DROP_IN_DIRECTORY "/etc/systemd/system/raftogram.service.d"
#define DEFAULT_TERMS "https://letsencrypt.org/repository/"
/* tar sends the group by name, so that on the host only root and the service can read the files.
 * A host without that group falls back to 0, and not to a number that means something else. */
#define SERVICE_OWNER " --owner=root:0 --group=raftogram:0 --mode=g+rX"

/* Prints a path as one word for a shell. */
static void print_quoted(const char *path)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
    const char *quote = path[strspn(path, plain)] == '\0' ? "" : "'";
    printf("%s%s", quote, path[0] == '-' ? "./" : "");
    for (const char *c = path; *c != '\0'; c++) {
        if (*c == '\'') {
            fputs("'\\''", stdout);
        } else {
            putchar(*c);
        }
    }
    fputs(quote, stdout);
}

/* The same for a path below the directory. */
static void print_path(const struct init_result *result, const char *name)
{
    char path[PATH_MAX];
    init_path(path, result->directory, name, "");
    print_quoted(path);
}

/* Prints what makes the rest of the line run on the node's host. */
static void print_login(const struct init_node *node)
{
    if (node->host.is_loopback) {
        fputs("sudo ", stdout);
    } else {
        printf("ssh root@%s ", node->host.text);
    }
}

static void print_service_copy(const struct init_result *result, const struct init_node *node,
                               const char *files)
{
    fputs(INDENT "tar -c" SERVICE_OWNER " -C ", stdout);
    print_path(result, node->name);
    printf(" %s | ", files);
    print_login(node);
    puts("tar -x -C " INIT_SERVICE_DIRECTORY);
}

static void print_service_start(const struct init_cluster *cluster, const struct init_node *node)
{
    fputs(INDENT, stdout);
    print_login(node);
    if (!cluster->acme.is_on) {
        puts("systemctl restart raftogram");
        return;
    }
    fputs(node->host.is_loopback ? "sh -c " : "", stdout);
    puts("'install -D -m 644 -t " DROP_IN_DIRECTORY " " INIT_SERVICE_DIRECTORY "/" INIT_DROP_IN_FILE
         " && systemctl daemon-reload && systemctl restart raftogram'");
}

/* If this program is part of the portable archive, its installer takes a node's folder. */
static void print_installer(const struct init_result *result)
{
    const struct init_cluster *cluster = result->cluster;
    char installer[PATH_MAX];
    if (!config_find_installed("install", installer)) {
        return;
    }
    size_t count = 0;
    for (size_t i = cluster->old_count; i < cluster->node_count; i++) {
        const struct init_node *node = &cluster->nodes[i];
        if (node->is_in_place) {
            continue;
        }
        if (count++ == 0) {
            puts("   If you are on a node's host, this installs raftogram and starts that node:\n");
        }
        fputs(INDENT "sudo ", stdout);
        print_quoted(installer);
        putchar(' ');
        print_path(result, node->name);
        printf("    # on %s\n", node->host.text);
    }
    if (count > 0) {
        puts("\n   Otherwise, run the archive's install on the host, and then here:\n");
    }
}

static void print_firewall(const struct init_cluster *cluster)
{
    size_t count = 0;
    for (size_t i = cluster->old_count; i < cluster->node_count; i++) {
        const struct init_node *node = &cluster->nodes[i];
        if (node->host.is_loopback) {
            continue;
        }
        if (count++ == 0) {
            puts("Open these ports in the firewall. Calls use the UDP port, and fall back to TCP:");
        }
        printf("  %s: %d/tcp, %d/udp, %d/tcp", node->host.text, node->ports[INIT_HTTP],
               node->ports[INIT_HTTP], node->ports[INIT_GRPC]);
        if (node->ports[INIT_IRC] != 0) {
            printf(", %d/tcp", node->ports[INIT_IRC]);
        }
        printf(" to clients; %d/tcp only to other nodes\n", node->ports[INIT_RAFT]);
    }
    if (count > 0) {
        putchar('\n');
    }
}

static void print_start(const struct init_result *result)
{
    const struct init_cluster *cluster = result->cluster;
    print_firewall(cluster);
    puts("1. Start each node:\n");
    print_installer(result);
    for (size_t i = cluster->old_count; i < cluster->node_count; i++) {
        const struct init_node *node = &cluster->nodes[i];
        if (node->is_in_place) {
            fputs(INDENT "(cd ", stdout);
            print_path(result, node->name);
            fputs(" && exec raftogram -config " INIT_CONFIG_FILE ") &", stdout);
            if (!node->host.is_loopback) {
                printf("    # with this folder on %s", node->host.text);
            }
            putchar('\n');
        } else {
            print_service_copy(result, node, ".");
            print_service_start(cluster, node);
        }
    }
}

static void append_setup_url(const struct init_result *result, struct buf *out)
{
    const struct init_node *first = &result->cluster->nodes[0];
    if (result->cluster->acme.is_on) {
        buf_append_text(out, result->cluster->acme.url);
    } else {
        buf_printf(out, "https://%s:%d/", first->host.in_url, first->ports[INIT_HTTP]);
    }
    buf_printf(out, "#invite=%s", result->setup_code);
}

/* Quoted if it has IPv6, whose brackets a shell would take for a pattern. */
static void print_addresses(const struct init_cluster *cluster)
{
    const char *quote = "";
    for (size_t i = 0; i < cluster->node_count; i++) {
        quote = cluster->nodes[i].host.in_url[0] == '[' ? "'" : quote;
    }
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct init_node *node = &cluster->nodes[i];
        printf("%s%s:%d", i == 0 ? quote : ",", node->host.in_url, node->ports[INIT_GRPC]);
    }
    fputs(quote, stdout);
}

/* True if clients can reach every node under its own name, with a trusted certificate. */
static bool have_own_names(const struct init_cluster *cluster)
{
    bool have_all = true;
    for (size_t i = 0; i < cluster->node_count; i++) {
        have_all &= init_acme_has_own_name(cluster, &cluster->nodes[i]);
    }
    return have_all;
}

/* The name under which clients reach the first node. */
static const char *first_host(const struct init_cluster *cluster)
{
    bool has_only_domain = cluster->acme.is_on && !have_own_names(cluster);
    return has_only_domain ? cluster->acme.domain.text : cluster->nodes[0].host.in_url;
}

static void print_connection_flags(const struct init_result *result)
{
    const struct init_cluster *cluster = result->cluster;
    if (cluster->acme.is_on && !have_own_names(cluster)) {
        printf("-forward -addr %s:%d", first_host(cluster), cluster->nodes[0].ports[INIT_GRPC]);
    } else {
        fputs("-addr ", stdout);
        print_addresses(cluster);
    }
    fputs(" -ca ", stdout);
    if (cluster->acme.is_on) {
        fputs("system", stdout);
    } else {
        print_path(result, INIT_CA_FILE);
    }
}

static void print_missing_domain(const struct init_cluster *cluster)
{
    if (cluster->acme.is_on && cluster->acme.domain.text[0] == '\0' && cluster->node_count > 1) {
        printf(
            "Without -domain, links lead to %s, where the web UI does not fail over.\n"
            "Only the first node has a certificate for that name: do not point it at the others.\n",
            cluster->acme.url);
    }
}

static void print_acme_needs(const struct init_cluster *cluster)
{
    const struct init_acme *acme = &cluster->acme;
    if (acme->directory[0] == '\0') {
        puts("By starting a node you accept the terms of Let's Encrypt: " DEFAULT_TERMS);
    } else {
        printf(
            "By starting a node you accept the terms that the CA links as termsOfService in %s\n",
            acme->directory);
    }
    printf("Before that, point the DNS names at the hosts, and let the CA reach port %d on each.\n",
           acme->port);
    print_missing_domain(cluster);
    putchar('\n');
}

static void print_trust(const struct init_result *result)
{
    if (result->cluster->acme.is_on) {
        puts("\n2. Wait about a minute for the certificates. Each node logs acme_issued, or "
             "acme_failed with the reason.\n");
        return;
    }
    fputs("\n2. Import ", stdout);
    print_path(result, INIT_BROWSER_CA_FILE);
    puts(" into your browser as a trusted authority. Every user needs this file.\n"
         "   It is valid only for this cluster's names; see docs/operate/certificates.md for each "
         "browser "
         "and phone.\n");
}

#define BACKUP_KEY_WARNING                                                          \
    "The backups are encrypted with " INIT_BACKUP_KEY_FILE                          \
    " in each node's folder. They are lost without a copy of that key elsewhere.\n" \
    "Keep one now, such as in a password manager."

static void print_backup_needs(const struct init_result *result)
{
    if (result->has_backup_bucket && !result->has_backup_credentials) {
        puts("The nodes need the credentials of the backups' bucket. First save them, in AWS's "
             "format and with mode 0600,\nas " INIT_BACKUP_CREDENTIALS_FILE
             " in each node's folder.\n");
    }
}

static void print_backups(const struct init_result *result)
{
    if (result->has_backup_bucket) {
        puts("\nBackups go to the bucket every hour.");
    } else {
        printf("\nEach node takes a backup every hour, into %s. A backup on the same disk does not "
               "survive\nthe loss of that disk: mount another one there, or use a bucket "
               "(-backup-s3, or backups.s3).\n",
               result->cluster->nodes[0].is_in_place ? INIT_BACKUPS_FOLDER "/ in its folder"
                                                     : INIT_BACKUPS_DIRECTORY);
    }
    if (result->has_backup_key) {
        puts(BACKUP_KEY_WARNING);
    }
    fputs("No backup has the keys or the configuration, so keep a copy of ", stdout);
    print_path(result, "");
    puts(" on another machine: see docs/operate/backup.md.");
}

static void print_created(const struct init_result *result)
{
    const struct init_node *first = &result->cluster->nodes[0];
    SCOPED(buf) url = {};
    append_setup_url(result, &url);
    fputs("Wrote the cluster to ", stdout);
    print_path(result, "");
    puts(". Keep it private: it holds the keys of the CAs, which -renew and -add-node need.\n");
    if (result->cluster->acme.is_on) {
        print_acme_needs(result->cluster);
    }
    print_backup_needs(result);
    print_start(result);
    print_trust(result);
    printf("3. Open this link to create the first admin. It works once:\n\n" INDENT "%s\n\n",
           buf_text(&url));
    printf(
        "4. Log in on the command line, and invite the others. To create the admin here and not in "
        "step 3,\n   add -invite-file ");
    char code_file[PATH_MAX];
    print_path(result, init_path(code_file, first->name, "", INIT_SETUP_CODE_FILE));
    fputs(" to the login:\n\n" INDENT "raftogramctl login USER ", stdout);
    print_connection_flags(result);
    puts("\n" INDENT "raftogramctl invite -roles member");
    if (first->ports[INIT_IRC] != 0) {
        printf("\nIRC clients connect to %s:%d with TLS, and log in with SASL PLAIN.\n",
               first_host(result->cluster), first->ports[INIT_IRC]);
    }
    print_backups(result);
}

static void print_added(const struct init_result *result)
{
    const struct init_cluster *cluster = result->cluster;
    if (result->source != NULL) {
        fputs("Wrote a folder for each new node, with the settings in ", stdout);
        print_path(result, result->source->name);
        puts(".\nIf the running nodes have other settings, raftogramctl status names them after "
             "step 2.");
    } else {
        puts("Wrote a folder for each new node.");
    }
    print_missing_domain(cluster);
    if (result->tasks[0] != '\0') {
        printf("\nBefore you start the nodes:\n%s", result->tasks);
    }
    putchar('\n');
    print_start(result);
    fputs("\n2. Logged in as an admin, add them to the cluster:\n\n" INDENT
          "raftogramctl member add",
          stdout);
    fputs(result->adds_replicas ? " -replica" : "", stdout);
    for (size_t i = cluster->old_count; i < cluster->node_count; i++) {
        const struct init_node *node = &cluster->nodes[i];
        const char *host = node->host.in_url;
        const char *quote = host[0] == '[' ? "'" : "";
        printf(" %s%s=%s:%d,%s:%d,%s:%d%s", quote, node->name, host, node->ports[INIT_RAFT], host,
               node->ports[INIT_GRPC], host, node->ports[INIT_HTTP], quote);
    }
    putchar('\n');
    if (!cluster->acme.is_on) {
        fputs("\n3. Import ", stdout);
        print_path(result, INIT_BROWSER_CA_FILE);
        puts(" again in every browser, in place of the old one: it has the new names.");
    }
}

static void print_renewed(const struct init_result *result)
{
    puts("Renewed the certificates. A node loads them within a minute of their arrival, without a "
         "restart:\n");
    for (size_t i = 0; i < result->cluster->node_count; i++) {
        const struct init_node *node = &result->cluster->nodes[i];
        if (node->is_in_place) {
            printf(INDENT "# If %s runs in a copy of its folder, copy " INIT_SERVER_CERT_FILE
                          " and " INIT_NODE_CERT_FILE " there.\n",
                   node->name);
        } else {
            print_service_copy(result, node, RENEWED_FILES);
        }
    }
}

void init_steps_print(const struct init_result *result)
{
    if (result->cluster->old_count == 0) {
        print_created(result);
    } else if (result->cluster->old_count < result->cluster->node_count) {
        print_added(result);
    } else {
        print_renewed(result);
    }
    printf("\nThe certificates %sexpire on %s. Before then, run: raftogramctl init -renew ",
           result->cluster->acme.is_on ? "between the nodes " : "", result->expiry);
    print_path(result, "");
    putchar('\n');
}

/* ---- JSON ---- */

static json_t *address_of(const struct init_node *node, enum init_port port)
{
    return node->ports[port] == 0 ? NULL
                                  : json_sprintf("%s:%d", node->host.in_url, node->ports[port]);
}

int init_steps_print_json(const struct init_result *result)
{
    const struct init_cluster *cluster = result->cluster;
    for (const char *line = result->tasks; *line != '\0'; line += strcspn(line, "\n") + 1) {
        complain("%.*s", (int)strcspn(line, "\n"), line);
    }
    if (result->has_backup_key) {
        complain(BACKUP_KEY_WARNING);
    }
    json_t *nodes = json_array();
    bool is_whole = true;
    size_t first = cluster->old_count < cluster->node_count ? cluster->old_count : 0;
    for (size_t i = first; i < cluster->node_count && is_whole; i++) {
        const struct init_node *node = &cluster->nodes[i];
        json_t *entry =
            json_pack("{s:s, s:o, s:o, s:o, s:o*, s:b}", "nodeId", node->name, "raftAddr",
                      address_of(node, INIT_RAFT), "grpcAddr", address_of(node, INIT_GRPC),
                      "httpAddr", address_of(node, INIT_HTTP), "ircAddr",
                      address_of(node, INIT_IRC), "isInPlace", node->is_in_place);
        bool is_marked =
            !result->adds_replicas || json_object_set_new(entry, "isReplica", json_true()) == 0;
        is_whole = json_array_append_new(nodes, entry) == 0 && is_marked;
    }
    struct buf url = {0};
    if (result->setup_code != NULL) {
        append_setup_url(result, &url);
    }
    json_t *all = json_pack("{s:o, s:s, s:s*}", "nodes", nodes, "expires", result->expiry,
                            "setupUrl", result->setup_code != NULL ? buf_text(&url) : NULL);
    char *text = is_whole && !buf_failed(&url) ? json_dumps(all, JSON_COMPACT) : NULL;
    json_decref(all);
    buf_finish(&url);
    if (text == NULL) {
        complain("out of memory");
        return EXIT_REFUSED;
    }
    puts(text);
    free(text);
    return EXIT_DONE;
}
