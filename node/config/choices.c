/* The keys that must be written where their default would expose something. */
#include "base/loopback.h"
#include "config/tables.h"

#include <string.h>

bool config_is_loopback(const char *bind_addr)
{
    struct address address;
    return address_split(bind_addr, &address, NULL) != 0 || loopback_is_host(address.host);
}

const char *config_find_open_client_port(const struct config *config)
{
    const char *const ports[] = {config->cluster.grpc_bind_addr, config->cluster.health_bind_addr,
                                 config->irc.bind_addr};
    for (size_t i = 0; i < ARRAY_SIZE(ports); i++) {
        if (!config_is_loopback(ports[i])) {
            return ports[i];
        }
    }
    return NULL;
}

static int check_auth_mode(struct config_reader *reader, const struct config *config)
{
    const char *open = config_find_open_client_port(config);
    if (config->has_auth_mode || open == NULL) {
        return 0;
    }
    return config_reader_fail(reader, config_reader_line(reader, open), "auth.mode",
                              "is missing, and clients can connect at %s; " CONFIG_AUTH_CHOICES,
                              open);
}

static int check_peer_tls_mode(struct config_reader *reader, const struct config *config)
{
    const char *raft = config->cluster.raft_bind_addr;
    if (config_reader_line(reader, &config->peer_tls.mode) != 0 || config_is_loopback(raft)) {
        return 0;
    }
    return config_reader_fail(reader, config_reader_line(reader, raft), "peer_tls.mode",
                              "is missing, and nodes can connect at %s; write required for TLS "
                              "between nodes, or off to let whoever reaches that address act as a "
                              "node. A running cluster gets to required by way of permissive",
                              raft);
}

static int check_backup_key(struct config_reader *reader, const struct config_backups *backups)
{
    if (backups->s3.endpoint[0] == '\0' || backups->key_file[0] != '\0' ||
        backups->allows_unencrypted) {
        return 0;
    }
    return config_reader_fail(reader, config_reader_line(reader, backups->s3.endpoint),
                              "backups.key_file",
                              "is missing, so whoever can read backups.s3 could read all messages; "
                              "name a key from age-keygen, the same on every node, and keep a copy "
                              "elsewhere, or write backups.unencrypted: true");
}

/* At many providers, people can name their own groups. */
static int check_role_map(struct config_reader *reader, const struct auth_settings *auth)
{
    if (auth->oidc.issuer[0] == '\0' || strcmp(auth->roles_claim, "roles") == 0 ||
        auth->role_map_count > 0) {
        return 0;
    }
    return config_reader_fail(reader, config_reader_line(reader, auth->roles_claim),
                              "auth.role_map",
                              "is missing, so a value admin in the claim \"%s\" would make an "
                              "admin; map each value that gives roles, also those in JWTs, such as "
                              "{chat-admins: [admin]}, or write auth.roles_claim: roles",
                              auth->roles_claim);
}

void config_note_choices(const struct config_reader *reader, struct config *config)
{
    struct config_reader noting = *reader;
    noting.error = config->missing_choice;
    noting.error_size = sizeof(config->missing_choice);
    config->has_auth_mode = config_reader_line(reader, &config->auth.mode) != 0;
    if (check_auth_mode(&noting, config) == 0 && check_peer_tls_mode(&noting, config) == 0 &&
        check_backup_key(&noting, &config->backups) == 0) {
        (void)check_role_map(&noting, &config->auth);
    }
}
