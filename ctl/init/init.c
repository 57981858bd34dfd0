/* init: writes the configuration, certificates and keys of a secure cluster. */
#include "auth/pem_file.h"
#include "base/base64.h"
#include "base/random.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "init/init_acme.h"
#include "init/init_backups.h"
#include "init/init_config.h"
#include "init/init_constraints.h"
#include "init/init_inherit.h"
#include "init/init_node.h"
#include "init/init_pki.h"
#include "init/init_record.h"
#include "init/init_stage.h"
#include "init/init_steps.h"
#include "languages/languages.h"
#include "verbs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define CA_FOLDER "ca"
#define ACME_KEY_FILE "acme-account.key" /* these three in CA_FOLDER */
#define ACME_CA_FILE "acme-ca.pem"
#define ACME_EAB_KEY_FILE "acme-eab.key"
#define SETUP_CODE_RANDOM_BYTES 24

/* There are two CAs, so that no certificate for the client ports can pass for a node's. */
enum authority {
    FOR_CLIENTS,
    FOR_NODES,
    AUTHORITIES_COUNT,
};

static const struct {
    const char *purpose;
    const char *ca_cert; /* these two in CA_FOLDER */
    const char *ca_key;
    const char *ca_copy; /* these three in a node's folder */
    const char *cert;
    const char *key;
    const char *usages;
} authorities[AUTHORITIES_COUNT] = {
    [FOR_CLIENTS] = {"clients", "clients-ca.pem", "clients-ca.key", INIT_CA_FILE,
                     INIT_SERVER_CERT_FILE, INIT_SERVER_KEY_FILE, "serverAuth"},
    [FOR_NODES] = {"nodes", "nodes-ca.pem", "nodes-ca.key", INIT_NODES_CA_FILE, INIT_NODE_CERT_FILE,
                   INIT_NODE_KEY_FILE, "serverAuth,clientAuth"},
};

struct init {
    char directory[PATH_MAX];
    struct init_cluster cluster;
    struct init_pair cas[AUTHORITIES_COUNT];
    struct init_pair acme_account; /* only a key */
    struct buf acme_ca;            /* PEM */
    struct buf acme_eab_key;       /* as in its file */
    struct buf setup_code;         /* empty unless the cluster is new */
    struct init_inherit inherit;
    struct init_backups backups;
    struct init_stage stage;
};

/* ---- writing ---- */

static int write_certificate(const struct init *init, const char *folder, const char *file,
                             const struct init_pair *pair)
{
    struct buf text = {0};
    init_pair_append_certificate(pair, &text);
    return init_stage_write(&init->stage, folder, file, &text);
}

static int write_pair(const struct init *init, const char *folder, const char *cert,
                      const char *key, const struct init_pair *pair)
{
    struct buf text = {0};
    init_pair_append_key(pair, &text);
    int code = init_stage_write(&init->stage, folder, key, &text);
    return code != 0 ? code : write_certificate(init, folder, cert, pair);
}

/* Adds a host to a list in which each name ends with a comma, unless the list has it. */
static void add_alt_name(struct buf *names, int family, const char *host)
{
    char name[sizeof("DNS:,") + ADDRESS_HOST_BYTES_MAX];
    snprintf(name, sizeof(name), "%s:%s,", family == AF_UNSPEC ? "DNS" : "IP", host);
    if (strstr(buf_text(names), name) == NULL) {
        buf_append_text(names, name);
    }
}

static void list_alt_names(const struct init *init, const struct init_node *node,
                           enum authority authority, struct buf *out)
{
    if (authority == FOR_NODES) {
        add_alt_name(out, AF_UNSPEC, node->name);
    } else {
        add_alt_name(out, node->host.family, node->host.text);
        for (size_t i = 0; i < init->cluster.san_count; i++) {
            add_alt_name(out, init->cluster.sans[i].family, init->cluster.sans[i].text);
        }
        /* For probes and raftogramctl on the host itself, and for tunnels. */
        add_alt_name(out, AF_UNSPEC, "localhost");
        add_alt_name(out, AF_INET, "127.0.0.1");
        add_alt_name(out, AF_INET6, "::1");
    }
    if (!buf_failed(out)) {
        buf_cut(out, out->size - 1);
    }
}

static int write_identity(const struct init *init, const struct init_node *node,
                          enum authority authority)
{
    const struct init_pair *ca = &init->cas[authority];
    SCOPED(buf) names = {};
    list_alt_names(init, node, authority, &names);
    const struct init_request request = {
        .common_name = node->name,
        .alt_names = buf_text(&names),
        .usages = authorities[authority].usages,
    };
    SCOPED(init_pair) pair = {};
    int code = init_pair_issue(ca, &request, &pair);
    if (code == 0) {
        code = write_pair(init, node->name, authorities[authority].cert, authorities[authority].key,
                          &pair);
    }
    return code != 0 ? code
                     : write_certificate(init, node->name, authorities[authority].ca_copy, ca);
}

/* Writes no file if there are no contents. */
static int write_copy(const struct init *init, const char *folder, const char *file,
                      const struct buf *contents)
{
    struct buf text = {0};
    if (contents->size == 0) {
        return 0;
    }
    buf_append(&text, contents->data, contents->size);
    return init_stage_write(&init->stage, folder, file, &text);
}

static int write_acme_files(const struct init *init, const char *folder, const char *key,
                            const char *ca, const char *eab_key)
{
    struct buf text = {0};
    init_pair_append_key(&init->acme_account, &text);
    int code = init_stage_write(&init->stage, folder, key, &text);
    if (code == 0) {
        code = write_copy(init, folder, ca, &init->acme_ca);
    }
    return code != 0 ? code : write_copy(init, folder, eab_key, &init->acme_eab_key);
}

/* Browsers need no CA of ours if the nodes order their certificates. */
static int write_browser_ca(const struct init *init)
{
    if (init->cluster.acme.is_on) {
        return 0;
    }
    SCOPED(buf) constraints = {};
    SCOPED(init_pair) pair = {};
    init_constraints_append(&init->cluster, &constraints);
    const int code = init_pair_constrain(&init->cas[FOR_CLIENTS], buf_text(&constraints), &pair);
    return code != 0 ? code : write_certificate(init, "", INIT_BROWSER_CA_FILE, &pair);
}

static int replace_browser_ca(const struct init *init)
{
    int code = write_browser_ca(init);
    return code != 0 || init->cluster.acme.is_on
               ? code
               : init_stage_move(&init->stage, "", INIT_BROWSER_CA_FILE);
}

static int write_config(struct init *init, const struct init_node *node)
{
    struct init_inherit *inherit = &init->inherit;
    const bool has_acme =
        init->cluster.acme.is_on && (inherit->source == NULL || inherit->has_acme);
    SCOPED(buf) backups = {}, own = {}, text = {};
    if (!inherit->has_backup_bucket) {
        init_backups_append(&init->backups, node, &backups);
    }
    init_config_append(&init->cluster, node, has_acme, buf_bytes(&backups), &own);
    init_config_append_heading(node, &text);
    text.failed |= buf_failed(&backups) || buf_failed(&own);
    int code = 0;
    if (inherit->source != NULL && !buf_failed(&text)) {
        code = init_inherit_append(inherit, node, buf_bytes(&own), &text);
    } else {
        buf_append(&text, own.data, own.size);
    }
    return code != 0 ? code : init_stage_write(&init->stage, node->name, INIT_CONFIG_FILE, &text);
}

static int write_node(struct init *init, const struct init_node *node)
{
    struct buf text = {0};
    int code = write_config(init, node);
    if (code == 0) {
        init_record_append(&init->cluster, node, &text);
        code = init_stage_write(&init->stage, node->name, INIT_RECORD_FILE, &text);
    }
    if (code == 0 && init->cluster.old_count == 0) {
        buf_printf(&text, "%s\n", buf_text(&init->setup_code));
        code = init_stage_write(&init->stage, node->name, INIT_SETUP_CODE_FILE, &text);
    }
    if (code == 0) {
        code =
            write_copy(init, node->name, INIT_BACKUP_CREDENTIALS_FILE, &init->backups.credentials);
    }
    if (code == 0) {
        code = write_copy(init, node->name, INIT_BACKUP_KEY_FILE, &init->backups.key);
    }
    if (code == 0 && init->cluster.acme.is_on && init->inherit.source == NULL) {
        code = write_acme_files(init, node->name, INIT_ACME_KEY_FILE, INIT_ACME_CA_FILE,
                                INIT_ACME_EAB_KEY_FILE);
    }
    if (code == 0 && init->cluster.acme.is_on && !node->is_in_place) {
        buf_append_text(&text, init_acme_drop_in);
        code = init_stage_write(&init->stage, node->name, INIT_DROP_IN_FILE, &text);
    }
    for (enum authority i = 0; i < AUTHORITIES_COUNT && code == 0; i++) {
        code = write_identity(init, node, i);
    }
    return code != 0 ? code : init_inherit_copy_files(&init->inherit, &init->stage, node);
}

static int write_new_nodes(struct init *init)
{
    int code = 0;
    for (size_t i = init->cluster.old_count; i < init->cluster.node_count && code == 0; i++) {
        code = write_node(init, &init->cluster.nodes[i]);
    }
    return code;
}

/* ---- the three modes, each with an open stage ---- */

static int create(struct init *init)
{
    uint8_t secret[SETUP_CODE_RANDOM_BYTES];
    random_bytes(secret, sizeof(secret));
    base64_append(&init->setup_code, (struct bytes){secret, sizeof(secret)}, BASE64_URL);
    if (buf_text(&init->setup_code)[0] == '\0') {
        complain("out of memory");
        return EXIT_REFUSED;
    }
    for (enum authority i = 0; i < AUTHORITIES_COUNT; i++) {
        if (init_pair_create_ca(authorities[i].purpose, &init->cas[i]) != 0 ||
            write_pair(init, CA_FOLDER, authorities[i].ca_cert, authorities[i].ca_key,
                       &init->cas[i]) != 0) {
            return EXIT_REFUSED;
        }
    }
    if (init->cluster.acme.is_on &&
        (init_pair_create_key(&init->acme_account) != 0 ||
         write_acme_files(init, CA_FOLDER, ACME_KEY_FILE, ACME_CA_FILE, ACME_EAB_KEY_FILE) != 0)) {
        return EXIT_REFUSED;
    }
    if (write_certificate(init, "", INIT_CA_FILE, &init->cas[FOR_CLIENTS]) != 0 ||
        write_new_nodes(init) != 0 || write_browser_ca(init) != 0) {
        return EXIT_REFUSED;
    }
    return init_stage_move(&init->stage, "", "");
}

static int add_nodes(struct init *init)
{
    const struct init_cluster *cluster = &init->cluster;
    int code = init_inherit_read(&init->inherit, init->directory, cluster);
    code = code != 0 ? code : write_new_nodes(init);
    size_t moved = cluster->old_count;
    while (code == 0 && moved < cluster->node_count) {
        code = init_stage_move(&init->stage, cluster->nodes[moved].name, "");
        moved += code == 0;
    }
    if (code == 0) {
        code = replace_browser_ca(init);
    }
    while (code != 0 && moved > cluster->old_count) {
        init_stage_undo(&init->stage, cluster->nodes[--moved].name);
    }
    return code;
}

/* A certificate from another CA was put there on purpose, and is left alone. */
static int stage_renewal(const struct init *init, const char *folder, enum authority authority,
                         bool *is_staged)
{
    char path[PATH_MAX];
    const char *file = authorities[authority].cert;
    SCOPED(init_pair) pair = {};
    int code = init_pair_read_certificate(init_path(path, init->directory, folder, file), &pair);
    if (code == 0 && !init_pair_is_issued_by(&pair, &init->cas[authority])) {
        complain("%s is not renewed: another CA issued it, so renew it there", path);
    } else if (code == 0) {
        code = init_pair_renew(&pair, &init->cas[authority]);
        code = code != 0 ? code : write_certificate(init, folder, file, &pair);
        *is_staged = code == 0;
    }
    return code;
}

/* The keys stay, so any mix of old and new certificates works. */
static int renew(struct init *init)
{
    const struct init_cluster *cluster = &init->cluster;
    bool is_staged[CLUSTER_MEMBERS_MAX][AUTHORITIES_COUNT] = {{false}};
    int code = 0;
    for (size_t node = 0; node < cluster->node_count; node++) {
        for (enum authority i = 0; i < AUTHORITIES_COUNT && code == 0; i++) {
            code = stage_renewal(init, cluster->nodes[node].name, i, &is_staged[node][i]);
        }
    }
    for (size_t node = 0; node < cluster->node_count; node++) {
        for (enum authority i = 0; i < AUTHORITIES_COUNT && code == 0; i++) {
            if (is_staged[node][i]) {
                code =
                    init_stage_move(&init->stage, cluster->nodes[node].name, authorities[i].cert);
            }
        }
    }
    /* Earlier releases did not write it. */
    char path[PATH_MAX];
    bool is_missing = access(init_path(path, init->directory, "", INIT_BROWSER_CA_FILE), F_OK) != 0;
    return code == 0 && is_missing ? replace_browser_ca(init) : code;
}

/* ---- the command line ---- */

static int take_directory(struct init *init, const char *operand)
{
    if (operand[0] == '\0' || (strchr(operand, '=') != NULL && strchr(operand, '/') == NULL)) {
        complain("init wants a directory first, such as: init cluster node1=chat1.example.com");
        return EXIT_USAGE;
    }
    int code = arguments_expand_path(operand, init->directory);
    if (code != 0) {
        return code;
    }
    size_t size = strlen(init->directory);
    while (size > 1 && init->directory[size - 1] == '/') {
        init->directory[--size] = '\0';
    }
    if (size > INIT_DIRECTORY_BYTES_MAX) {
        complain("the directory's path is too long; it may have %d bytes",
                 INIT_DIRECTORY_BYTES_MAX);
        return EXIT_USAGE;
    }
    return 0;
}

static int check_node_count(const struct arguments *arguments)
{
    size_t count = arguments->operand_count - 1;
    if ((arguments->options & (OPTION(REPLICA) | OPTION(ADD_NODE))) == OPTION(REPLICA)) {
        complain("-replica needs -add-node: a cluster starts with its voters");
    } else if ((arguments->options & OPTION(RENEW)) != 0) {
        if (count == 0) {
            return 0;
        }
        complain("init -renew takes only the directory, and renews every node in it");
    } else if (count == 0) {
        complain("init wants nodes after the directory, such as node1=chat1.example.com");
    } else if ((arguments->options & OPTION(ADD_NODE)) == 0 &&
               (count % 2 == 0 || count > CLUSTER_VOTERS_MAX)) {
        complain("a cluster starts with 1, 3, 5, 7 or 9 nodes, not %zu; three tolerate the loss of "
                 "one",
                 count);
    } else {
        return 0;
    }
    return EXIT_USAGE;
}

static int read_acme_ca(struct init *init, const char *path)
{
    char error[2 * PATH_MAX];
    if (pem_file_read_certificates(path, &init->acme_ca, error, sizeof(error)) != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    return 0;
}

static int take_acme(struct init *init, const struct arguments *arguments)
{
    const struct init_acme_flags given = {
        .contact = arguments->acme,
        .domain = arguments->domain,
        .directory = arguments->acme_directory,
        .port = arguments->acme_port,
        .has_ca = arguments->acme_ca != NULL,
        .eab_key_id = arguments->acme_eab_key_id,
        .has_eab_key = arguments->acme_eab_key_file != NULL,
    };
    if (given.contact != NULL && (arguments->options & (OPTION(RENEW) | OPTION(ADD_NODE))) != 0) {
        complain("-acme is for a new cluster; -add-node and -renew keep the cluster's settings");
        return EXIT_USAGE;
    }
    int code = init_acme_take(&init->cluster, &given);
    if (code == 0 && given.has_ca) {
        char path[PATH_MAX];
        code = arguments_expand_path(arguments->acme_ca, path);
        code = code != 0 ? code : read_acme_ca(init, path);
    }
    if (code == 0 && given.has_eab_key) {
        char path[PATH_MAX];
        code = arguments_expand_path(arguments->acme_eab_key_file, path);
        code = code != 0 ? code : init_acme_read_eab_key(path, &init->acme_eab_key);
    }
    return code;
}

static int take_language(struct init *init, const struct arguments *arguments)
{
    const char *tag = arguments->language;
    if ((arguments->options & (OPTION(RENEW) | OPTION(ADD_NODE))) != 0) {
        complain(
            "-language is for a new cluster; -add-node and -renew keep the cluster's settings");
        return EXIT_USAGE;
    }
    init->cluster.language = language_find(bytes_of_text(tag));
    if (init->cluster.language != NULL) {
        return 0;
    }
    SCOPED(buf) known = {};
    language_append_tags(&known);
    complain("-language \"%s\" has no translation; use one of %s", tag, buf_text(&known));
    return EXIT_USAGE;
}

static int read_directory(struct init *init)
{
    int code = init_record_read_all(init->directory, &init->cluster);
    for (enum authority i = 0; i < AUTHORITIES_COUNT && code == 0; i++) {
        char cert[PATH_MAX];
        char key[PATH_MAX];
        code = init_pair_read_ca(
            init_path(cert, init->directory, CA_FOLDER, authorities[i].ca_cert),
            init_path(key, init->directory, CA_FOLDER, authorities[i].ca_key), &init->cas[i]);
    }
    char path[PATH_MAX];
    if (code == 0 && init->cluster.acme.is_on) {
        code = init_pair_read_key(init_path(path, init->directory, CA_FOLDER, ACME_KEY_FILE),
                                  &init->acme_account);
    }
    if (code == 0 && init->cluster.acme.has_ca) {
        code = read_acme_ca(init, init_path(path, init->directory, CA_FOLDER, ACME_CA_FILE));
    }
    if (code == 0 && init->cluster.acme.eab_key_id[0] != '\0') {
        code = init_acme_read_eab_key(
            init_path(path, init->directory, CA_FOLDER, ACME_EAB_KEY_FILE), &init->acme_eab_key);
    }
    return code;
}

static int take_nodes(struct init *init, const struct arguments *arguments)
{
    bool is_in_place = (arguments->options & OPTION(IN_PLACE)) != 0;
    int code = arguments->san == NULL ? 0 : init_cluster_add_sans(&init->cluster, arguments->san);
    for (size_t i = 1; i < arguments->operand_count && code == 0; i++) {
        code = init_cluster_add_node(&init->cluster, arguments->operands[i], is_in_place);
    }
    if (code == 0) {
        code = init_acme_settle(&init->cluster);
    }
    return code != 0 ? code : init_cluster_place(&init->cluster);
}

static int refuse_to_overwrite(const struct init *init)
{
    const struct init_cluster *cluster = &init->cluster;
    struct stat status;
    if (cluster->old_count == 0 && lstat(init->directory, &status) == 0) {
        complain("%s exists, and init never overwrites; name a new directory, or use -add-node or "
                 "-renew",
                 init->directory);
        return EXIT_REFUSED;
    }
    for (size_t i = cluster->old_count; i < cluster->node_count; i++) {
        char path[PATH_MAX];
        if (lstat(init_path(path, init->directory, cluster->nodes[i].name, ""), &status) == 0) {
            complain("%s exists, and init never overwrites; choose another name for the node",
                     path);
            return EXIT_REFUSED;
        }
    }
    return 0;
}

static int prepare(struct init *init, const struct arguments *arguments)
{
    int code = take_directory(init, arguments->operands[0]);
    if (code == 0) {
        code = check_node_count(arguments);
    }
    if (code == 0) {
        code = take_acme(init, arguments);
    }
    if (code == 0 && arguments->language != NULL) {
        code = take_language(init, arguments);
    }
    if (code == 0 && (arguments->options & (OPTION(RENEW) | OPTION(ADD_NODE))) != 0) {
        code = read_directory(init);
    }
    if (code == 0) {
        code = take_nodes(init, arguments);
    }
    if (code == 0) {
        code = init_backups_take(&init->backups, arguments, &init->cluster);
    }
    return code != 0 ? code : refuse_to_overwrite(init);
}

static int write_all_files(struct init *init, const struct arguments *arguments)
{
    bool is_new = init->cluster.old_count == 0;
    int code = init_stage_open(&init->stage, init->directory, is_new);
    if (code != 0) {
        return code;
    }
    if (is_new) {
        code = create(init);
    } else {
        code = (arguments->options & OPTION(RENEW)) != 0 ? renew(init) : add_nodes(init);
    }
    init_stage_close(&init->stage);
    return code;
}

static int report(struct init *init, const struct arguments *arguments)
{
    char expiry[INIT_DATE_BYTES];
    init_pair_format_expiry(&init->cas[FOR_NODES], expiry);
    const struct init_result result = {
        .directory = init->directory,
        .cluster = &init->cluster,
        .setup_code = init->setup_code.size > 0 ? buf_text(&init->setup_code) : NULL,
        .expiry = expiry,
        .adds_replicas = (arguments->options & OPTION(REPLICA)) != 0,
        .source = init->inherit.source,
        .tasks = buf_text(&init->inherit.tasks),
        .has_backup_bucket = init_backups_use_s3(&init->backups),
        .has_backup_credentials = init->backups.credentials.size > 0,
        .has_backup_key = init->backups.key.size > 0,
    };
    if (result.setup_code != NULL) {
        output_make_private();
    }
    if (arguments->is_json) {
        return init_steps_print_json(&result);
    }
    init_steps_print(&result);
    return EXIT_DONE;
}

static int run_init(struct cluster *cluster, const struct arguments *arguments)
{
    struct init init = {0};
    int code = prepare(&init, arguments);
    if (code == 0) {
        code = write_all_files(&init, arguments);
    }
    if (code == 0) {
        code = report(&init, arguments);
    }
    for (enum authority i = 0; i < AUTHORITIES_COUNT; i++) {
        init_pair_finish(&init.cas[i]);
    }
    init_pair_finish(&init.acme_account);
    buf_finish(&init.acme_ca);
    buf_finish(&init.acme_eab_key);
    buf_finish(&init.setup_code);
    init_inherit_finish(&init.inherit);
    init_backups_finish(&init.backups);
    return code;
}

const struct verb verb_init = {
    .name = "init",
    .synopsis = "DIR [NAME=HOST]...",
    .summary = "Writes the files of a secure cluster",
    .help =
        "The new directory DIR gets the CAs, and for each node a folder with its configuration,\n"
        "certificates, keys and the setup code. TLS and accounts are on. init prints the next\n"
        "steps, and needs no cluster.\n"
        "\n"
        "HOST is a DNS name or an IP address. The ports are 7000, 9000, 8080 and 6697, or the\n"
        "next ones for more nodes on that host. To choose them, write\n"
        "NAME=HOST:RAFT,GRPC,HTTP[,IRC]; with only three, IRC is off.\n"
        "\n"
        "  -san HOST[,...]  more names and addresses under which clients reach the nodes\n"
        "  -in-place        nodes run in their folders, not as the systemd service; nodes that\n"
        "                   share a host always do\n"
        "  -add-node        write folders for nodes that join the cluster of DIR, with the\n"
        "                   settings in the other nodes' folders and the files that these name\n"
        "  -replica         with -add-node: they join as read replicas, which do not vote\n"
        "  -renew           renew the certificates of all nodes in DIR; the keys stay\n"
        "\n"
        "Each node takes hourly backups into a folder of its host, which are lost with that disk.\n"
        "  -backup-s3 URL            store them in an existing bucket instead, with -backup-key:\n"
        "                            https://HOST/BUCKET[/FOLDER], or s3://BUCKET[/FOLDER] at AWS\n"
        "  -backup-credentials FILE  its credentials, in AWS's format; each node gets a copy\n"
        "  -backup-region REGION     its region (default us-east-1)\n"
        "  -backup-key               encrypt them with a new key; keep a copy of it elsewhere\n"
        "\n"
        "  -language TAG        of mail, push and search, such as de (default en)\n"
        "  -acme EMAIL          nodes order certificates that browsers trust, from Let's Encrypt,\n"
        "                       whose terms this accepts; HTTP is on port 443, challenges on 80\n"
        "  -domain NAME         the DNS name that all nodes share, and that links use\n"
        "  -acme-directory URL  the directory of another ACME CA\n"
        "  -acme-ca FILE        the CA of that directory's own certificate\n"
        "  -acme-port PORT      listen for challenges and redirects here, instead of 80\n"
        "  -acme-eab-key-id ID, -acme-eab-key-file FILE\n"
        "                       the external account that some CAs require, and its HMAC key\n"
        "\n"
        "Examples:\n"
        "  raftogramctl init -acme admin@example.com cluster node1=chat.example.com\n"
        "  raftogramctl init cluster node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3\n"
        "  raftogramctl init -add-node cluster node4=10.0.0.4 node5=10.0.0.5\n"
        "  raftogramctl init -renew cluster\n",
    .operands_min = 1,
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options = OPTION(RENEW) | OPTION(ADD_NODE) | OPTION(IN_PLACE) | OPTION(SAN) | OPTION(ACME) |
               OPTION(DOMAIN) | OPTION(ACME_DIRECTORY) | OPTION(ACME_CA) | OPTION(ACME_PORT) |
               OPTION(ACME_EAB_KEY_ID) | OPTION(ACME_EAB_KEY_FILE) | OPTION(REPLICA) |
               OPTION(BACKUP_S3) | OPTION(BACKUP_CREDENTIALS) | OPTION(BACKUP_REGION) |
               OPTION(BACKUP_KEY) | OPTION(LANGUAGE),
    .exclusive = {OPTION(RENEW) | OPTION(ADD_NODE), OPTION(RENEW) | OPTION(IN_PLACE),
                  OPTION(RENEW) | OPTION(SAN)},
    .is_local = true,
    .run = run_init,
};
