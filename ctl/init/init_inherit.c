/* Gives a new node the settings of an old one. The rows in node/config/ say which. */
#include "init/init_inherit.h"

#include "base/errors.h"
#include "base/text_file.h"
#include "cli/complain.h"
#include "config/digests.h"
#include "config/inherit.h"
#include "init/init_config.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_BYTES_MAX (64u << 20)
#define FOLDER_DEPTH_MAX 16
#define NAME_BYTES_MAX 160 /* of a path below a node's folder; see INIT_DIRECTORY_BYTES_MAX */

/* A copy that was made with sudo belongs to root. */
static int fail_to_read(const char *path, int number)
{
    complain("cannot read %s, which new nodes need: %s%s", path, strerror(number),
             number == EACCES ? "; if you copied it with sudo, make it yours with sudo chown" : "");
    return EXIT_REFUSED;
}

/* Returns where a path of the node's configuration leads within its folder, or NULL if it leads
 * somewhere else. */
static const char *find_in_folder(const struct init_inherit *inherit, const struct init_node *node,
                                  const char *path)
{
    char folder[PATH_MAX];
    char real[PATH_MAX];
    const char *roots[] = {INIT_SERVICE_DIRECTORY,
                           realpath(init_path(folder, inherit->directory, node->name, ""), real)};
    for (size_t i = 0; i < 2 && roots[i] != NULL && path[0] == '/'; i++) {
        const size_t size = strlen(roots[i]);
        if (strncmp(path, roots[i], size) == 0 && path[size] == '/') {
            path += size + strspn(path + size, "/");
        }
    }
    while (strncmp(path, "./", 2) == 0) {
        path += 1 + strspn(path + 1, "/");
    }
    const bool is_outside = path[0] == '/' || path[0] == '~' || strstr(path, "..") != NULL;
    const bool is_folder_itself = path[0] == '\0' || strcmp(path, ".") == 0;
    return is_outside || is_folder_itself || strlen(path) > NAME_BYTES_MAX ? NULL : path;
}

/* ---- choosing the source ---- */

struct old_node {
    const struct init_node *node; /* NULL: its folder has no configuration */
    struct buf text;
    struct timespec changed;
    struct config_digests digests;
    uint64_t contents[CONFIG_DIGESTS_MAX]; /* 0: that key's file is not in the folder */
    size_t set_count;
    bool has_backup_bucket;
    bool has_acme;
    bool is_incomplete;
};

static void take_config(const struct init_inherit *inherit, const struct config *config,
                        struct old_node *old)
{
    old->has_backup_bucket = config->backups.s3.endpoint[0] != '\0';
    old->has_acme = config->tls.acme.name_count > 0;
    config_digest_keys(config, &old->digests);
    for (size_t i = 0; i < old->digests.count; i++) {
        struct config_digest *digest = &old->digests.items[i];
        const char *name =
            digest->file != NULL ? find_in_folder(inherit, old->node, digest->file) : NULL;
        char path[PATH_MAX];
        if (name != NULL) {
            old->contents[i] =
                config_digest_file(init_path(path, inherit->directory, old->node->name, name));
        }
        digest->file = NULL;
        old->set_count += digest->value != 0;
    }
}

static int read_old_node(const struct init_inherit *inherit, const struct init_node *node,
                         struct old_node *out)
{
    char path[PATH_MAX];
    char error[CONFIG_ERROR_BYTES_MAX];
    struct stat status;
    if (stat(init_path(path, inherit->directory, node->name, INIT_CONFIG_FILE), &status) != 0) {
        return errno == ENOENT ? 0 : fail_to_read(path, errno);
    }
    struct config *config = NULL;
    int rc = text_file_read(path, CONFIG_FILE_BYTES_MAX, &out->text, error, sizeof(error));
    if (rc == ERR_ACCESS) {
        return fail_to_read(path, EACCES);
    }
    if (rc == 0) {
        rc = config_parse_elsewhere(path, buf_bytes(&out->text), &config, error, sizeof(error));
    }
    if (rc != 0) {
        complain("%s (new nodes take their settings from this file)", error);
        return EXIT_REFUSED;
    }
    out->is_incomplete = error[0] != '\0';
    if (out->is_incomplete) {
        complain("%s (unless environment variables supply this; new nodes do not get them)", error);
    }
    out->node = node;
    out->changed = status.st_mtim;
    take_config(inherit, config, out);
    config_destroy(config);
    return 0;
}

static size_t list_differences(const struct old_node *a, const struct old_node *b, struct buf *out)
{
    size_t count = 0;
    for (size_t i = 0; i < a->digests.count; i++) {
        const bool has_both_files = a->contents[i] != 0 && b->contents[i] != 0;
        if (a->digests.items[i].value != b->digests.items[i].value ||
            (has_both_files && a->contents[i] != b->contents[i])) {
            buf_printf(out, "%s%s", count++ > 0 ? ", " : "", a->digests.items[i].key);
        }
    }
    return count;
}

/* Often only one node's file was edited or copied back. That one sets more keys, or is newer. */
static bool is_better(const struct old_node *a, const struct old_node *b)
{
    if (a->set_count != b->set_count) {
        return a->set_count > b->set_count;
    }
    return a->changed.tv_sec != b->changed.tv_sec ? a->changed.tv_sec > b->changed.tv_sec
                                                  : a->changed.tv_nsec > b->changed.tv_nsec;
}

static void choose_source(struct init_inherit *inherit, struct old_node *olds, size_t count)
{
    struct old_node *best = NULL;
    for (size_t i = 0; i < count; i++) {
        if (olds[i].node != NULL && (best == NULL || is_better(&olds[i], best))) {
            best = &olds[i];
        }
    }
    if (best == NULL) {
        complain("no folder in %s has a " INIT_CONFIG_FILE ", so new nodes get the settings of a "
                 "new cluster; repeat your changes in their files",
                 inherit->directory);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        SCOPED(buf) keys = {};
        if (olds[i].node != NULL && list_differences(best, &olds[i], &keys) > 0) {
            complain("the folders of %s and %s differ in %s; new nodes get the values of %s",
                     best->node->name, olds[i].node->name, buf_text(&keys), best->node->name);
        }
    }
    inherit->source = best->node;
    inherit->has_backup_bucket = best->has_backup_bucket;
    inherit->has_acme = best->has_acme;
    inherit->is_incomplete = best->is_incomplete;
    inherit->text = best->text;
    best->text = (struct buf){0};
}

int init_inherit_read(struct init_inherit *inherit, const char *directory,
                      const struct init_cluster *cluster)
{
    *inherit = (struct init_inherit){.directory = directory, .cluster = cluster};
    struct old_node *olds = calloc(cluster->old_count, sizeof(*olds));
    if (olds == NULL) {
        complain("out of memory");
        return EXIT_REFUSED;
    }
    int code = 0;
    for (size_t i = 0; i < cluster->old_count && code == 0; i++) {
        code = read_old_node(inherit, &cluster->nodes[i], &olds[i]);
    }
    if (code == 0) {
        choose_source(inherit, olds, cluster->old_count);
    }
    for (size_t i = 0; i < cluster->old_count; i++) {
        buf_finish(&olds[i].text);
    }
    free(olds);
    return code;
}

void init_inherit_finish(struct init_inherit *inherit)
{
    buf_finish(&inherit->text);
    buf_finish(&inherit->files);
    buf_finish(&inherit->tasks);
}

/* ---- writing a new node ---- */

struct heir {
    struct init_inherit *inherit;
    const struct init_stage *stage;
    const struct init_node *node;
    char path[PATH_MAX]; /* the last result of move_path() */
};

static int copy_entry(const struct heir *heir, const char *from, const char *name, int depth);

static int copy_file(const struct heir *heir, const char *path, const char *name)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return fail_to_read(path, errno);
    }
    char error[CONFIG_ERROR_BYTES_MAX];
    SCOPED(buf) bytes = {};
    const int rc = text_file_read_bytes(fd, path, FILE_BYTES_MAX, &bytes, error, sizeof(error));
    close(fd);
    if (rc != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    return init_stage_write(heir->stage, heir->node->name, name, &bytes);
}

static int copy_folder(const struct heir *heir, const char *from, const char *name, int depth)
{
    char path[PATH_MAX];
    DIR *folder = opendir(init_path(path, heir->inherit->directory, from, name));
    if (folder == NULL) {
        return fail_to_read(path, errno);
    }
    int code = init_stage_create_folder(heir->stage, heir->node->name, name);
    for (const struct dirent *entry = readdir(folder); entry != NULL && code == 0;
         entry = readdir(folder)) {
        char child[NAME_BYTES_MAX + 1];
        if (entry->d_name[0] == '.') {
            continue;
        }
        code = snprintf(child, sizeof(child), "%s/%s", name, entry->d_name) < (int)sizeof(child)
                   ? copy_entry(heir, from, child, depth + 1)
                   : fail_to_read(path, ENAMETOOLONG);
    }
    closedir(folder);
    return code;
}

/* Copies a file or folder of the old node `from`. */
static int copy_entry(const struct heir *heir, const char *from, const char *name, int depth)
{
    char path[PATH_MAX];
    char staged[PATH_MAX];
    struct stat status;
    if (stat(init_path(path, heir->inherit->directory, from, name), &status) != 0) {
        return fail_to_read(path, errno);
    }
    if (S_ISDIR(status.st_mode)) {
        return depth < FOLDER_DEPTH_MAX ? copy_folder(heir, from, name, depth)
                                        : fail_to_read(path, ELOOP);
    }
    if (!S_ISREG(status.st_mode)) {
        complain("%s is not a regular file, so new nodes cannot get a copy", path);
        return EXIT_REFUSED;
    }
    const bool is_staged =
        access(init_path(staged, heir->stage->path, heir->node->name, name), F_OK) == 0;
    return is_staged ? 0 : copy_file(heir, path, name);
}

static bool may_have(const struct init_inherit *inherit, const struct init_node *node,
                     const char *name)
{
    char path[PATH_MAX];
    return access(init_path(path, inherit->directory, node->name, name), F_OK) == 0 ||
           errno == EACCES;
}

/* Returns the old node whose folder has the file, by preference the source; or NULL. */
static const struct init_node *find_holder(const struct init_inherit *inherit, const char *name)
{
    if (may_have(inherit, inherit->source, name)) {
        return inherit->source;
    }
    for (size_t i = 0; i < inherit->cluster->old_count; i++) {
        if (may_have(inherit, &inherit->cluster->nodes[i], name)) {
            return &inherit->cluster->nodes[i];
        }
    }
    return NULL;
}

static const char *move_path(void *context, const char *key, const char *path)
{
    struct heir *heir = context;
    struct init_inherit *inherit = heir->inherit;
    const char *name = find_in_folder(inherit, inherit->source, path);
    if (name == NULL) {
        buf_printf(&inherit->tasks, "%s: %s needs %s on its host.\n", key, heir->node->name, path);
        return path;
    }
    if (find_holder(inherit, name) == NULL) {
        buf_printf(&inherit->tasks,
                   "%s: no folder has %s. Save it in that of %s, with mode 0600.\n", key, name,
                   heir->node->name);
    } else {
        buf_append(&inherit->files, name, strlen(name) + 1);
    }
    return init_path(heir->path, heir->node->is_in_place ? "." : INIT_SERVICE_DIRECTORY, "", name);
}

/* A node that joins has no use for the keys that found a cluster. */
static void note_left_out(void *context, const char *key)
{
    const struct heir *heir = context;
    if (strcmp(key, "cluster.peers") != 0 && strcmp(key, "auth.accounts.setup_code_file") != 0) {
        buf_printf(&heir->inherit->tasks, "%s: each node has its own. Set it if %s needs one.\n",
                   key, heir->node->name);
    }
}

static int check_result(const struct heir *heir, struct bytes text)
{
    char error[CONFIG_ERROR_BYTES_MAX];
    struct config *config = NULL;
    const int rc = config_parse_elsewhere(INIT_CONFIG_FILE, text, &config, error, sizeof(error));
    config_destroy(config);
    if (rc != 0 || (error[0] != '\0' && !heir->inherit->is_incomplete)) {
        complain("the settings of %s do not work for %s, whose file would have this error: %s",
                 heir->inherit->source->name, heir->node->name, error);
        return EXIT_REFUSED;
    }
    if (error[0] != '\0') {
        complain("%s/%s (fix this there or in its environment)", heir->node->name, error);
    }
    return 0;
}

int init_inherit_append(struct init_inherit *inherit, const struct init_node *node,
                        struct bytes own, struct buf *out)
{
    struct heir heir = {.inherit = inherit, .node = node};
    buf_reset(&inherit->files);
    const struct config_inheritance inheritance = {
        .own = own,
        .old = buf_bytes(&inherit->text),
        .is_partial = inherit->is_incomplete,
        .move_path = move_path,
        .note_left_out = note_left_out,
        .context = &heir,
    };
    if (config_inherit(&inheritance, out) != 0 || buf_failed(&inherit->tasks) ||
        buf_failed(&inherit->files)) {
        complain("out of memory");
        return EXIT_REFUSED;
    }
    return check_result(&heir, buf_bytes(out));
}

int init_inherit_copy_files(struct init_inherit *inherit, const struct init_stage *stage,
                            const struct init_node *node)
{
    const struct heir heir = {.inherit = inherit, .stage = stage, .node = node};
    int code = 0;
    for (size_t at = 0; at < inherit->files.size && code == 0;) {
        const char *name = (const char *)inherit->files.data + at;
        const struct init_node *holder = find_holder(inherit, name);
        code = copy_entry(&heir, (holder != NULL ? holder : inherit->source)->name, name, 0);
        at += strlen(name) + 1;
    }
    return code;
}
