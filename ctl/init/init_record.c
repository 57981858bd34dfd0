/* Writes and reads init.json. It has the command line's syntax, and passes the same checks. */
#include "init/init_record.h"

#include "cli/complain.h"
#include "init/init_acme.h"
#include "init/init_stage.h"

#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void append_acme(const struct init_acme *acme, struct buf *out)
{
    buf_printf(out,
               ", \"acme\": {\"contact\": \"%s\", \"url\": \"%s\", \"port\": \"%d\", \"hasCa\": %s",
               acme->contact, acme->url, acme->port, acme->has_ca ? "true" : "false");
    if (acme->domain.text[0] != '\0') {
        buf_printf(out, ", \"domain\": \"%s\"", acme->domain.text);
    }
    if (acme->directory[0] != '\0') {
        buf_printf(out, ", \"directory\": \"%s\"", acme->directory);
    }
    if (acme->eab_key_id[0] != '\0') {
        buf_printf(out, ", \"eabKeyId\": \"%s\"", acme->eab_key_id);
    }
    buf_append_byte(out, '}');
}

void init_record_append(const struct init_cluster *cluster, const struct init_node *node,
                        struct buf *out)
{
    buf_printf(out, "{\"node\": \"%s=%s:%d,%d,%d", node->name, node->host.in_url,
               node->ports[INIT_RAFT], node->ports[INIT_GRPC], node->ports[INIT_HTTP]);
    if (node->ports[INIT_IRC] != 0) {
        buf_printf(out, ",%d", node->ports[INIT_IRC]);
    }
    buf_printf(out, "\", \"inPlace\": %s, \"san\": \"", node->is_in_place ? "true" : "false");
    for (size_t i = 0; i < cluster->san_count; i++) {
        buf_printf(out, "%s%s", i == 0 ? "" : ",", cluster->sans[i].text);
    }
    buf_append_byte(out, '"');
    if (cluster->acme.is_on) {
        append_acme(&cluster->acme, out);
    }
    buf_append_text(out, "}\n");
}

/* `acme` is NULL for a cluster without it. */
static bool read_acme(json_t *acme, struct init_cluster *cluster)
{
    struct init_acme_flags given = {0};
    int has_ca = 0;
    if (acme == NULL) {
        return true;
    }
    if (json_unpack(acme, "{s:s, s:s, s:s, s:b, s?s, s?s, s?s}", "contact", &given.contact, "url",
                    &given.url, "port", &given.port, "hasCa", &has_ca, "domain", &given.domain,
                    "directory", &given.directory, "eabKeyId", &given.eab_key_id) != 0) {
        return false;
    }
    given.has_ca = has_ca;
    given.has_eab_key = given.eab_key_id != NULL;
    return init_acme_take(cluster, &given) == 0;
}

static int read_record(const char *path, const char *folder, struct init_cluster *cluster)
{
    json_error_t error;
    const char *node;
    const char *san;
    int is_in_place;
    json_auto_t *record = json_load_file(path, 0, &error);
    if (record == NULL || json_unpack_ex(record, &error, 0, "{s:s, s:b, s:s}", "node", &node,
                                         "inPlace", &is_in_place, "san", &san) != 0) {
        complain("%s: %s; restore it from the node's host", path, error.text);
    } else if (strcspn(node, "=") != strlen(folder) || strncmp(node, folder, strlen(folder)) != 0) {
        complain("%s describes another node, %s; give the folder that node's name, or move it away",
                 path, node);
    } else if (!read_acme(json_object_get(record, "acme"), cluster) ||
               init_cluster_add_node(cluster, node, is_in_place) != 0 ||
               (san[0] != '\0' && init_cluster_add_sans(cluster, san) != 0)) {
        complain("%s is invalid; restore it from the node's host", path);
    } else {
        return 0;
    }
    return EXIT_REFUSED;
}

static int could_be_node(const struct dirent *entry)
{
    return strchr(entry->d_name, '.') == NULL && strlen(entry->d_name) <= INIT_NAME_BYTES_MAX;
}

int init_record_read_all(const char *directory, struct init_cluster *cluster)
{
    struct dirent **entries;
    int count = scandir(directory, &entries, could_be_node, versionsort);
    if (count < 0) {
        complain("%s: %s; give the directory that raftogramctl init wrote", directory,
                 strerror(errno));
        return EXIT_REFUSED;
    }
    int code = 0;
    for (int i = 0; i < count; i++) {
        char path[PATH_MAX];
        init_path(path, directory, entries[i]->d_name, INIT_RECORD_FILE);
        bool is_absent = access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
        if (code == 0 && !is_absent) {
            code = read_record(path, entries[i]->d_name, cluster);
        }
        free(entries[i]);
    }
    free((void *)entries);
    cluster->old_count = cluster->node_count;
    if (code == 0 && cluster->node_count == 0) {
        complain("%s has no node's folder; give the directory that raftogramctl init wrote",
                 directory);
        return EXIT_REFUSED;
    }
    return code;
}
