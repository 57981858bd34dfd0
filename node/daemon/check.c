/* Checks what a configuration names: runs the first half of a reload, opens the data_dir on
 * fs_dry_run(), and tries the buckets or the addresses. */
#include "daemon/check.h"

#include "auth/audit.h"
#include "auth/auth.h"
#include "backups/age.h"
#include "base/address.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "base/listen.h"
#include "base/log.h"
#include "config/listeners.h"
#include "daemon/daemon.h"
#include "daemon/daemon_internal.h"
#include "daemon/guard.h"
#include "daemon/isolated.h"
#include "daemon/series_guard.h"
#include "provider/provider.h"
#include "services/hooks/hooks.h"
#include "storage/fs_dry_run.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Where systemd creates a unit's StateDirectory= before it starts the daemon. */
#define STATE_DIRECTORIES "/var/lib/"

static int check_certificates(const struct config *config, char *error, size_t error_size)
{
    const struct tls_files clients = daemon_tls_files(config);
    const struct tls_files nodes = daemon_peer_tls_files(config);
    struct tls_identity *for_clients = NULL;
    struct tls_node_identity *for_nodes = NULL;
    int rc = 0;
    if (config->tls.cert_file[0] != '\0') {
        rc = tls_prepare(&clients, &for_clients, error, error_size);
    }
    if (rc == 0 && config->peer_tls.mode != CONFIG_PEER_TLS_OFF) {
        rc = tls_nodes_prepare(NULL, &nodes, daemon_peer_tls_name(config), &for_nodes, error,
                               error_size);
    }
    if (rc == 0) {
        const char *names[CONFIG_ACME_NAMES_MAX];
        struct acme *acme = NULL;
        rc = daemon_create_acme(config, names, &acme, error, error_size);
        acme_destroy(acme);
    }
    tls_discard(for_clients);
    tls_nodes_discard(for_nodes);
    return rc;
}

static int check_auth(const struct config *config, char *error, size_t error_size)
{
    struct auth *auth;
    struct provider_config *provider = NULL;
    int rc = auth_open(&config->auth, &auth, error, error_size);
    if (rc == 0) {
        auth_close(auth);
        rc = provider_config_read(&config->auth, &provider, error, error_size);
    }
    provider_config_release(provider);
    return rc;
}

static bool is_absent(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* Opens the file only if that does not create it. */
static int check_audit_file(const char *path, char *error, size_t error_size)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof(copy), "%s", path);
    if (is_absent(path)) {
        if (faccessat(AT_FDCWD, dirname(copy), W_OK | X_OK, AT_EACCESS) == 0) {
            return 0;
        }
        snprintf(error, error_size, "%s: cannot be written: %s", path, strerror(errno));
        return ERR_ACCESS;
    }
    int fd;
    int rc = audit_open_file(path, &fd, error, error_size);
    if (rc == 0) {
        close(fd);
    }
    return rc;
}

/* ---- the data_dir ---- */

struct walk {
    const char *dir;
    char *error;
    size_t error_size;
};

/* A file that is gone meanwhile is no error: the node may be running. Nothing is opened, because
 * closing a file of the store would release the locks that this process has on it. */
static int check_writable(const char *path, const struct walk *walk)
{
    if (faccessat(AT_FDCWD, path, R_OK | W_OK, AT_EACCESS) != 0 && errno != ENOENT) {
        const int rc = errno == EROFS                      ? ERR_READ_ONLY
                       : errno == EACCES || errno == EPERM ? ERR_ACCESS
                                                           : ERR_IO;
        snprintf(walk->error, walk->error_size,
                 "%s: cannot be opened: %s; make it readable and writable for this user", path,
                 error_text(rc));
        return rc;
    }
    return 0;
}

static int check_entry(void *context, const char *name)
{
    const struct walk *walk = context;
    char path[PATH_MAX + NAME_MAX + 1];
    snprintf(path, sizeof(path), "%s/%s", walk->dir, name);
    /* A file system of its own has lost+found, which belongs to root. */
    return strcmp(name, "lost+found") == 0 ? 0 : check_writable(path, walk);
}

/* Finds files that another user has left, such as root with -restore or cp. */
static int check_contents(const struct data_dir *dir, char *error, size_t error_size)
{
    struct fs *fs = fs_dry_run();
    struct walk walk = {dir->path, error, error_size};
    char search_path[PATH_MAX];
    snprintf(search_path, sizeof(search_path), "%s/search", dir->path);
    int rc = check_writable(dir->path, &walk);
    rc = rc == 0 ? check_entry(&walk, DATA_DIR_RESTORED_NAME) : rc;
    const char *const parts[] = {dir->log_path,      dir->store_path,  dir->snapshots_path,
                                 dir->incoming_path, dir->backup_path, dir->compacted_path,
                                 search_path};
    for (size_t i = 0; rc == 0 && i < sizeof(parts) / sizeof(parts[0]); i++) {
        walk.dir = parts[i];
        rc = check_writable(walk.dir, &walk);
        if (rc == 0 && !is_absent(walk.dir)) {
            snprintf(error, error_size, "%s: is not a directory that can be read; check its disk",
                     walk.dir);
            rc = fs->ops->list_dir(fs, walk.dir, check_entry, &walk);
            rc = rc == ERR_NOT_FOUND ? 0 : rc; /* a running node has removed it meanwhile */
        }
    }
    return rc;
}

/* Whether a folder that this user cannot create is one that the service manager creates. */
static bool is_state_directory(const char *path)
{
    return is_absent(path) && strncmp(path, STATE_DIRECTORIES, strlen(STATE_DIRECTORIES)) == 0;
}

static int check_data_dir(const struct config_cluster *cluster, char *error, size_t error_size)
{
    struct data_dir dir;
    const char *path = cluster->data_dir;
    int rc = data_dir_open(&dir, fs_dry_run(), path, cluster->node_id, COMMAND_FORMAT_VERSION,
                           error, error_size);
    if (rc == 0) {
        rc = check_contents(&dir, error, error_size);
        rc = rc == 0 ? wipe_guard_check_dir(&dir, error, error_size) : rc;
        data_dir_close(&dir);
    } else if (rc == ERR_ACCESS && is_state_directory(path)) {
        log_warn("daemon", "this user cannot create the data_dir: the service manager has to",
                 LOG_STR("event", "data_dir_left_to_service_manager"), LOG_STR("dir", path));
        rc = 0;
    }
    return rc;
}

/* As with a bucket, a start or a reload does not depend on it. */
static int check_backups_dir(const char *path, char *error, size_t error_size)
{
    if (path[0] == '\0') {
        return 0;
    }
    struct fs *fs = fs_dry_run();
    int rc = fs->ops->make_dir(fs, path);
    if (rc == ERR_ACCESS && is_state_directory(path)) {
        log_warn("daemon", "this user cannot create backups.dir: the service manager has to",
                 LOG_STR("event", "backups_dir_left_to_service_manager"), LOG_STR("dir", path));
        return 0;
    }
    if (rc == 0 && !is_absent(path) &&
        faccessat(AT_FDCWD, path, R_OK | W_OK | X_OK, AT_EACCESS) != 0) {
        rc = errno == EROFS ? ERR_READ_ONLY : ERR_ACCESS;
    }
    if (rc != 0) {
        snprintf(error, error_size,
                 "backups.dir: %s cannot be written: %s; make it a directory that this user can "
                 "read and write",
                 path, rc == ERR_EXISTS ? "a file is in its way" : error_text(rc));
    }
    return rc;
}

/* The key is the node's own, so that checks on several nodes do not delete each other's object, and
 * the next check removes one that an interrupted check left. */
static int check_bucket(const struct config *config, const char *section,
                        const struct config_s3 *bucket, char *error, size_t error_size)
{
    struct s3 *s3 = NULL;
    int rc = daemon_create_s3(bucket, true, &s3, error, error_size);
    if (s3 != NULL) {
        char key[32];
        char cause[S3_ERROR_BYTES];
        const char *node_id = config->cluster.node_id;
        snprintf(key, sizeof(key), "check-%016" PRIx64, checksum64(node_id, strlen(node_id)));
        rc = s3_check(s3, key, cause, sizeof(cause));
        if (rc != 0) {
            snprintf(error, error_size, "%s: %s", section, cause);
        }
    }
    s3_destroy(s3);
    return rc;
}

static int check_secrets(const struct config_s3 *bucket, char *error, size_t error_size)
{
    struct s3_secrets *secrets = NULL;
    const int rc = bucket->endpoint[0] == '\0'
                       ? 0
                       : s3_secrets_read(bucket->credentials_file, bucket->ca_file, &secrets, error,
                                         error_size);
    s3_secrets_destroy(secrets);
    return rc;
}

static int check_backup_key(const char *path, char *error, size_t error_size)
{
    struct age_identity identity;
    char cause[CONFIG_ERROR_BYTES_MAX];
    const int rc = age_read_identity(path, &identity, cause, sizeof(cause));
    explicit_bzero(&identity, sizeof(identity));
    if (rc != 0) {
        snprintf(error, error_size, "backups.key_file: %s", cause);
    }
    return rc;
}

/* The files that only a start reads, apart from certificates. */
static int check_start_files(const struct config *config, char *error, size_t error_size)
{
    int rc = 0;
    if (config->audit_file[0] != '\0') {
        rc = check_audit_file(config->audit_file, error, error_size);
    }
    if (rc == 0) {
        rc = check_data_dir(&config->cluster, error, error_size);
    }
    if (rc == 0) {
        rc = check_secrets(&config->files.s3, error, error_size);
    }
    if (rc == 0) {
        struct daemon_calls calls;
        rc = daemon_read_calls(config, &calls, error, error_size);
        explicit_bzero(&calls, sizeof(calls));
    }
    if (rc == 0 && config->backups.key_file[0] != '\0') {
        rc = check_backup_key(config->backups.key_file, error, error_size);
    }
    return rc == 0 ? check_secrets(&config->backups.s3, error, error_size) : rc;
}

static int check_files(const struct config *config, char *error, size_t error_size)
{
    int rc = check_certificates(config, error, error_size);
    if (rc == 0) {
        rc = check_auth(config, error, error_size);
    }
    if (rc == 0) {
        struct outbound_targets *targets = NULL;
        rc = daemon_read_hook_targets(config, &targets, error, error_size);
        outbound_targets_release(targets);
    }
    if (rc == 0) {
        struct push_settings push;
        rc = daemon_read_push(config, &push, error, error_size);
        outbound_targets_release(push.targets);
    }
    if (rc == 0) {
        struct mail_settings mail;
        rc = daemon_read_mail(config, &mail, error, error_size);
        mail_relay_release(mail.relay);
    }
    return rc == 0 ? check_start_files(config, error, error_size) : rc;
}

int daemon_check_config(const struct config *config, char *error, size_t error_size)
{
    int rc = daemon_check_isolation(config, error, error_size);
    if (rc == 0) {
        rc = check_files(config, error, error_size);
    }
    if (rc == 0) {
        rc = check_backups_dir(config->backups.dir, error, error_size);
    }
    if (rc == 0) {
        rc = check_bucket(config, "files.s3", &config->files.s3, error, error_size);
    }
    if (rc == 0) {
        rc = check_bucket(config, "backups.s3", &config->backups.s3, error, error_size);
    }
    return rc == 0 ? series_guard_check(config, error, error_size) : rc;
}

/* ---- the next start of a running node ---- */

static uint16_t port_of(const char *text)
{
    struct address address;
    return address_split(text, &address, NULL) == 0 ? address.port : 0;
}

/* A port that is in use passes if this node holds it, since the restart releases it. */
static int check_listener(const struct config_address *address, const struct config_listeners *held,
                          char *error, size_t error_size)
{
    bool is_port_held = false;
    for (size_t i = 0; i < held->count; i++) {
        if (strcmp(held->items[i].text, address->text) == 0) {
            return 0;
        }
        is_port_held |= port_of(held->items[i].text) == port_of(address->text);
    }
    struct listen_sockets sockets = {0};
    struct listen_fault fault = {0};
    const int rc = listen_sockets_open(address->text, 1, &sockets, &fault);
    listen_sockets_close(&sockets);
    if (rc == 0 || (rc == ERR_BUSY && is_port_held)) {
        return 0;
    }
    listen_explain(&fault, address->text, "connections", address->key, error, error_size);
    return rc;
}

/* Before a first start, a data_dir may be absent. For a running node, that is a mistake. */
static int check_data_dir_exists(const char *path, char *error, size_t error_size)
{
    if (!is_absent(path)) {
        return 0;
    }
    snprintf(error, error_size,
             "cluster.data_dir: %s does not exist; correct it, or move the data there once the "
             "node is stopped",
             path);
    return ERR_NOT_FOUND;
}

int daemon_check_next_start(const struct config *running, const struct config *next, char *error,
                            size_t error_size)
{
    struct config_listeners held;
    struct config_listeners wanted;
    config_list_listeners(running, &held);
    config_list_listeners(next, &wanted);
    int rc = check_certificates(next, error, error_size);
    if (rc == 0) {
        rc = check_data_dir_exists(next->cluster.data_dir, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_check_isolation(next, error, error_size);
    }
    if (rc == 0) {
        rc = check_start_files(next, error, error_size);
    }
    for (size_t i = 0; rc == 0 && i < wanted.count; i++) {
        rc = check_listener(&wanted.items[i], &held, error, error_size);
    }
    return rc;
}

/* Only the node knows whether it runs with -isolated, so it checks that mark itself. */
int daemon_check_beside_node(const char *config_path, char *error, size_t error_size)
{
    struct config *config = NULL;
    int rc = config_load(config_path, &config, error, error_size);
    if (rc == 0) {
        rc = daemon_check_choices(config, error, error_size);
    }
    if (rc == 0) {
        rc = check_data_dir_exists(config->cluster.data_dir, error, error_size);
    }
    if (rc == 0) {
        rc = check_files(config, error, error_size);
    }
    config_destroy(config);
    return rc;
}
