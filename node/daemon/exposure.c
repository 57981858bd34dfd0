/* Warns at the start of addresses that others on a network can use without being asked who they
 * are. */
#include "base/log.h"
#include "base/loopback.h"
#include "daemon/daemon_internal.h"

static bool is_loopback(const char *text)
{
    struct address address;
    return address_split(text, &address, NULL) != 0 || loopback_is_host(address.host);
}

void daemon_warn_of_exposure(const struct config *config)
{
    const struct config_cluster *cluster = &config->cluster;
    const char *open = !is_loopback(cluster->grpc_bind_addr)     ? cluster->grpc_bind_addr
                       : !is_loopback(cluster->health_bind_addr) ? cluster->health_bind_addr
                       : !is_loopback(config->irc.bind_addr)     ? config->irc.bind_addr
                                                                 : NULL;
    if (config->auth.mode == AUTH_MODE_OFF && open != NULL) {
        log_warn("daemon",
                 "auth.mode is off: whoever reaches this address may read and write everything",
                 LOG_STR("event", "exposed_without_auth"), LOG_STR("address", open));
    }
    if (config->trusted_proxies.count > 0) {
        /* A proxy can vouch for TLS in an HTTP header, which IRC does not have. */
        open = is_loopback(config->irc.bind_addr) ? NULL : config->irc.bind_addr;
    }
    if (config->auth.mode == AUTH_MODE_REQUIRED && config->tls.cert_file[0] == '\0' &&
        open != NULL) {
        log_warn("daemon",
                 "tls is off: tokens and passwords are taken from this machine only, since others "
                 "could read them on their way",
                 LOG_STR("event", "exposed_without_tls"), LOG_STR("address", open));
    }
    if (config->peer_tls.mode != CONFIG_PEER_TLS_REQUIRED && cluster->peer_count != 1 &&
        !is_loopback(cluster->raft_bind_addr)) {
        log_warn("daemon",
                 "peer_tls.mode is not required: whoever reaches this address can act as a node",
                 LOG_STR("address", cluster->raft_bind_addr));
    }
}
