/* The settings of mail, push and hooks stay: a node without them would discard what is pending. */
#include "daemon/isolated.h"

#include "base/errors.h"
#include "base/isolation.h"
#include "base/log.h"
#include "base/loopback.h"
#include "base/unconst.h"
#include "config/listeners.h"

#include <stdio.h>
#include <unistd.h>

static void isolate(struct config *config)
{
    struct config_listeners listeners;
    config_list_listeners(config, &listeners);
    for (size_t i = 0; i < listeners.count; i++) {
        char *text = unconst(listeners.items[i].text);
        struct address address;
        if (address_split(text, &address, NULL) == 0 && !loopback_is_ip(address.host)) {
            (void)snprintf(text, ADDRESS_BYTES_MAX + 1, "127.0.0.1:%u", (unsigned)address.port);
        }
    }
    config->audit_file[0] = '\0';
    config->backups = (struct config_backups){0};
    config->missing_choice[0] = '\0'; /* each is about something outside */
}

int daemon_load_config(const char *path, struct config **out, char *error, size_t error_size)
{
    const int rc = config_load(path, out, error, error_size);
    if (rc == 0 && isolation_is_on()) {
        isolate(*out);
    }
    return rc;
}

int daemon_check_isolation(const struct config *config, char *error, size_t error_size)
{
    char path[sizeof(config->cluster.data_dir) + sizeof("/" ISOLATED_MARK_NAME)];
    (void)snprintf(path, sizeof(path), "%s/" ISOLATED_MARK_NAME, config->cluster.data_dir);
    if (isolation_is_on() || access(path, F_OK) != 0) {
        return 0;
    }
    (void)snprintf(error, error_size,
                   "this data_dir is a copy that was restored with -isolated: start it with that "
                   "flag. To let it mail people and write to the real buckets, delete %s",
                   path);
    return ERR_INVALID;
}

void daemon_log_isolation(const struct config *config)
{
    if (!isolation_is_on()) {
        return;
    }
    log_warn("daemon",
             ISOLATION_REASON ": it serves on loopback only, without peers, mail, push, outgoing "
                              "hooks, Socket Mode, certificate orders, identity providers, "
                              "backups, writes to S3 and the audit file",
             LOG_STR("event", "isolated"));
    if (config->cluster.peer_count != 1) {
        log_warn("daemon",
                 "an isolated node can serve only as the single voter: restore a backup, with only "
                 "this node in cluster.peers",
                 LOG_STR("event", "isolated_without_quorum"));
    }
}
