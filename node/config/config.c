/* The configuration: its keys, their defaults, and the checks between them. */
#include "config/config.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/home.h"
#include "base/log.h"
#include "base/text_file.h"
#include "config/document.h"
#include "config/environment.h"
#include "config/examples.h"
#include "config/listeners.h"
#include "config/reader.h"
#include "config/tables.h"
#include "config/value.h"
#include "languages/languages.h"

#include <inttypes.h>
#include <libstemmer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A JSON string needs up to six bytes for one byte of the payload ("\u0000"); the rest of a message
 * needs room too. */
#define FRAME_BYTES_FOR(payload) (6 * (payload) + 16 * KIB)

static const struct config_key peer_keys[] = {
    TEXT(struct config_peer, node_id, CONFIG_STRING, true, CONFIG_RESTART, CONFIG_OWN),
    TEXT(struct config_peer, raft_addr, CONFIG_ADDRESS, true, CONFIG_RESTART, CONFIG_OWN),
    TEXT(struct config_peer, grpc_addr, CONFIG_ADDRESS, true, CONFIG_RESTART, CONFIG_OWN),
    TEXT(struct config_peer, http_addr, CONFIG_ADDRESS, false, CONFIG_RESTART, CONFIG_OWN),
    TEXT(struct config_peer, tls_name, CONFIG_STRING, false, CONFIG_RESTART, CONFIG_OWN),
};
static const struct config_section peer_section = SECTION_OF(peer_keys);

static const struct config_key join_item = {
    .kind = CONFIG_ADDRESS,
    .text_size = ADDRESS_BYTES_MAX + 1,
};
static const struct config_key cluster_keys[] = {
    TEXT(struct config_cluster, node_id, CONFIG_STRING, true, CONFIG_RESTART, CONFIG_OWN),
    LISTENER("raft_bind_addr", struct config_cluster, raft_bind_addr, true),
    LISTENER("grpc_bind_addr", struct config_cluster, grpc_bind_addr, true),
    LISTENER("health_bind_addr", struct config_cluster, health_bind_addr, true),
    PATH_AT("data_dir", struct config_cluster, data_dir, true, CONFIG_RESTART, CONFIG_OWN),
    {
        .name = "peers",
        .kind = CONFIG_LIST,
        .is_required = true,
        .alternative = "join",
        .offset = offsetof(struct config_cluster, peers),
        .section = &peer_section,
        .item_size = sizeof(struct config_peer),
        .count_offset = offsetof(struct config_cluster, peer_count),
        .count_max = CLUSTER_VOTERS_MAX,
        .reload = CONFIG_RESTART,
        .scope = CONFIG_OWN,
    },
    {
        .name = "join",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_cluster, join),
        .item = &join_item,
        .item_size = ADDRESS_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_cluster, join_count),
        .count_max = CONFIG_JOIN_MAX,
        .reload = CONFIG_RESTART,
        .scope = CONFIG_OWN,
    },
    NUMBER("max_format", struct config_cluster, max_format, CONFIG_COUNT, 0, 127, CONFIG_RESTART,
           CONFIG_FREE),
};
static const struct config_section cluster_section = SECTION_OF(cluster_keys);

static const struct config_key raft_keys[] = {
    NUMBER("election_timeout", struct config_raft, election_timeout_ns, CONFIG_DURATION,
           10 * NS_PER_MS, 60 * NS_PER_S, CONFIG_RESTART, CONFIG_VOTERS),
    NUMBER("heartbeat_interval", struct config_raft, heartbeat_interval_ns, CONFIG_DURATION,
           NS_PER_MS, 60 * NS_PER_S, CONFIG_RESTART, CONFIG_VOTERS),
    NUMBER("max_clock_offset", struct config_raft, max_clock_offset_ns, CONFIG_DURATION,
           10 * NS_PER_MS, 24 * 3600 * NS_PER_S, CONFIG_RESTART, CONFIG_VOTERS),
    NUMBER("snapshot_interval", struct config_raft, snapshot_interval_ns, CONFIG_DURATION,
           10 * NS_PER_MS, 24 * 3600 * NS_PER_S, CONFIG_RESTART, CONFIG_FREE),
    NUMBER("snapshot_threshold", struct config_raft, snapshot_threshold, CONFIG_COUNT, 1,
           1000000000, CONFIG_RESTART, CONFIG_FREE),
    NUMBER("trailing_logs", struct config_raft, trailing_logs, CONFIG_COUNT, 0, 1000000000,
           CONFIG_RESTART, CONFIG_FREE),
};
static const struct config_section raft_section = SECTION_OF(raft_keys);

#define PER_CLIENT(field, when, where) \
    NUMBER(#field, struct config_per_client, field, CONFIG_COUNT, 0, 1000000, when, where)
static const struct config_key per_client_keys[] = {
    PER_CLIENT(connections, CONFIG_RESTART, CONFIG_FREE),
    PER_CLIENT(calls, CONFIG_RESTART, CONFIG_FREE),
    PER_CLIENT(subscriptions, CONFIG_RESTART, CONFIG_FREE),
    PER_CLIENT(requests_per_second, CONFIG_RESTART, CONFIG_FREE),
    PER_CLIENT(burst, CONFIG_RESTART, CONFIG_FREE),
    PER_CLIENT(channels_per_day, CONFIG_RESTART, CONFIG_ALL),
    NUMBER("bytes_per_day", struct config_per_client, bytes_per_day, CONFIG_SIZE, 0, UINT64_MAX,
           CONFIG_RESTART, CONFIG_ALL),
};
static const struct config_section per_client_section = SECTION_OF(per_client_keys);

static const struct config_key end_users_keys[] = {
    NUMBER("sends_per_second", struct config_end_users, sends_per_second, CONFIG_COUNT, 0, 1000000,
           CONFIG_RESTART, CONFIG_ALL),
    NUMBER("bytes_per_day", struct config_end_users, bytes_per_day, CONFIG_SIZE, 0, UINT64_MAX,
           CONFIG_RESTART, CONFIG_ALL),
    NUMBER("file_bytes", struct config_end_users, file_bytes, CONFIG_SIZE, 0, UINT64_MAX,
           CONFIG_RESTART, CONFIG_ALL),
};
static const struct config_section end_users_section = SECTION_OF(end_users_keys);

#define SECTION_AT(key, place, keys_section, required) \
    {.name = (key),                                    \
     .kind = CONFIG_SECTION,                           \
     .is_required = (required),                        \
     .offset = (place),                                \
     .section = &(keys_section)}
static const struct config_key limits_keys[] = {
    NUMBER("max_payload_bytes", struct config_limits, max_payload_bytes, CONFIG_SIZE, 1, 3 * MIB,
           CONFIG_RESTART, CONFIG_ALL),
    NUMBER("max_frame_bytes", struct config_limits, max_frame_bytes, CONFIG_SIZE, 16 * KIB,
           64 * MIB, CONFIG_RESTART, CONFIG_FREE),
    NUMBER("max_in_flight", struct config_limits, max_in_flight, CONFIG_COUNT, 1, 1000000,
           CONFIG_RESTART, CONFIG_FREE),
    NUMBER("max_calls", struct config_limits, max_calls, CONFIG_COUNT, 1, 1000000, CONFIG_RESTART,
           CONFIG_FREE),
    NUMBER("max_calls_per_connection", struct config_limits, max_calls_per_connection, CONFIG_COUNT,
           1, 1000000, CONFIG_RESTART, CONFIG_FREE),
    NUMBER("max_connections", struct config_limits, max_connections, CONFIG_COUNT, 1, 1000000,
           CONFIG_RESTART, CONFIG_FREE),
    NUMBER("max_subscriptions_per_connection", struct config_limits,
           max_subscriptions_per_connection, CONFIG_COUNT, 1, 100000, CONFIG_RESTART, CONFIG_FREE),
    NUMBER("store_size", struct config_limits, store_size_bytes, CONFIG_SIZE, MIB, 256 * GIB,
           CONFIG_RESTART, CONFIG_FREE),
    NUMBER("memory", struct config_limits, memory_bytes, CONFIG_SIZE, 64 * MIB, 1024 * GIB,
           CONFIG_RESTART, CONFIG_FREE),
    SECTION_AT("per_client", offsetof(struct config_limits, per_client), per_client_section, false),
    SECTION_AT("end_users", offsetof(struct config_limits, end_users), end_users_section, false),
};
static const struct config_section limits_section = SECTION_OF(limits_keys);

static const struct config_key retention_keys[] = {
    NUMBER("max_messages", struct config_retention, max_messages, CONFIG_COUNT, 0, UINT64_MAX,
           CONFIG_RESTART, CONFIG_VOTERS),
    NUMBER("max_bytes", struct config_retention, max_bytes, CONFIG_SIZE, 0, UINT64_MAX,
           CONFIG_RESTART, CONFIG_VOTERS),
    NUMBER("max_age", struct config_retention, max_age_ns, CONFIG_DURATION, 0, UINT64_MAX,
           CONFIG_RESTART, CONFIG_VOTERS),
    NUMBER("dedupe_window", struct config_retention, dedupe_window_ns, CONFIG_DURATION, 0,
           UINT64_MAX, CONFIG_RESTART, CONFIG_VOTERS),
    {.name = "expire_newest",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config_retention, expire_newest),
     .reload = CONFIG_RESTART,
     .scope = CONFIG_VOTERS},
};
static const struct config_section retention_section = SECTION_OF(retention_keys);
static const struct config_key defaults_keys[] = {
    SECTION_AT("retention", offsetof(struct config, default_retention), retention_section, false),
    NUMBER("trash", struct config, trash_ns, CONFIG_DURATION, NS_PER_S, UINT64_MAX, CONFIG_RESTART,
           CONFIG_ALL),
    NUMBER("erase_within", struct config, erase_within_ns, CONFIG_DURATION, NS_PER_S, 3650 * DAY_NS,
           CONFIG_RESTART, CONFIG_ALL),
    TEXT(struct config, language, CONFIG_STRING, false, CONFIG_RELOAD, CONFIG_ALL),
};
static const struct config_section defaults_section = SECTION_OF(defaults_keys);

static const struct config_key pattern_item = {
    .kind = CONFIG_STRING,
    .text_size = AUTH_PATTERN_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key language_item = {
    .kind = CONFIG_STRING,
    .text_size = CONFIG_LANGUAGE_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key search_keys[] = {
    {.name = "enabled",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config_search, is_enabled),
     .reload = CONFIG_RESTART,
     .scope = CONFIG_ALL},
    {
        .name = "channels",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_search, channels),
        .item = &pattern_item,
        .item_size = AUTH_PATTERN_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_search, channel_count),
        .count_max = AUTH_PATTERNS_MAX,
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
    {
        .name = "languages",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_search, languages),
        .item = &language_item,
        .item_size = CONFIG_LANGUAGE_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_search, language_count),
        .count_max = CONFIG_LANGUAGES_MAX,
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
};
static const struct config_section search_section = SECTION_OF(search_keys);

static const struct config_key hook_host_item = {
    .kind = CONFIG_STRING,
    .text_size = ADDRESS_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key webhooks_keys[] = {
    {
        .name = "allowed_hosts",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_webhooks, allowed_hosts),
        .item = &hook_host_item,
        .item_size = ADDRESS_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_webhooks, allowed_host_count),
        .count_max = CONFIG_HOOK_HOSTS_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    PATH_AT("ca_file", struct config_webhooks, ca_file, false, CONFIG_RELOAD, CONFIG_ALL),
    NUMBER("posts_per_second", struct config_webhooks, posts_per_second, CONFIG_COUNT, 0, 1000000,
           CONFIG_RESTART, CONFIG_FREE),
    NUMBER("burst", struct config_webhooks, burst, CONFIG_COUNT, 0, 1000000, CONFIG_RESTART,
           CONFIG_FREE),
    NUMBER("max_incoming_per_user", struct config_webhooks, max_incoming_per_user, CONFIG_COUNT, 0,
           1000000, CONFIG_RESTART, CONFIG_ALL),
    NUMBER("max_outgoing_per_user", struct config_webhooks, max_outgoing_per_user, CONFIG_COUNT, 0,
           1000000, CONFIG_RESTART, CONFIG_ALL),
};
static const struct config_section webhooks_section = SECTION_OF(webhooks_keys);

static const struct config_key link_previews_keys[] = {
    {
        .name = "allowed_hosts",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_link_previews, allowed_hosts),
        .item = &hook_host_item,
        .item_size = ADDRESS_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_link_previews, allowed_host_count),
        .count_max = CONFIG_HOOK_HOSTS_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
};
static const struct config_section link_previews_section = SECTION_OF(link_previews_keys);

static const struct config_key grpc_keys[] = {
    {.name = "reflection",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config, grpc_reflection),
     .reload = CONFIG_RESTART,
     .scope = CONFIG_FREE},
};
static const struct config_section grpc_section = SECTION_OF(grpc_keys);

static const struct config_key mcp_keys[] = {
    {.name = "enabled",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config, mcp_enabled),
     .reload = CONFIG_RESTART,
     .scope = CONFIG_ALL},
};
static const struct config_section mcp_section = SECTION_OF(mcp_keys);

static const struct config_key slack_keys[] = {
    {.name = "enabled",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config, slack_enabled),
     .reload = CONFIG_RESTART,
     .scope = CONFIG_ALL},
};
static const struct config_section slack_section = SECTION_OF(slack_keys);

static const struct config_key scim_keys[] = {
    {.name = "enabled",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct config, scim_enabled),
     .reload = CONFIG_RESTART,
     .scope = CONFIG_ALL},
};
static const struct config_section scim_section = SECTION_OF(scim_keys);

static const struct config_key host_item = {
    .kind = CONFIG_STRING,
    .text_size = CONFIG_HOST_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key origin_item = {
    .kind = CONFIG_STRING,
    .text_size = CONFIG_ORIGIN_BYTES_MAX + 1,
    .min = 1,
};
static const struct config_key http_keys[] = {
    PATH_AT("web_root", struct config, http_web_root, false, CONFIG_RESTART, CONFIG_ALL),
    {
        .name = "allowed_hosts",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config, http_allowed_hosts),
        .item = &host_item,
        .item_size = CONFIG_HOST_BYTES_MAX + 1,
        .count_offset = offsetof(struct config, http_allowed_host_count),
        .count_max = CONFIG_HOSTS_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_FREE,
    },
    {
        .name = "allowed_origins",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config, http_allowed_origins),
        .item = &origin_item,
        .item_size = CONFIG_ORIGIN_BYTES_MAX + 1,
        .count_offset = offsetof(struct config, http_allowed_origin_count),
        .count_max = CONFIG_ORIGINS_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
    LISTENER("probe_bind_addr", struct config, http_probe_bind_addr, false),
    LISTENER("redirect_bind_addr", struct config, http_redirect_bind_addr, false),
    {
        .name = "offline_copy",
        .kind = CONFIG_BOOL,
        .offset = offsetof(struct config, http_allows_offline_copy),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
    {
        .name = "token_url",
        .kind = CONFIG_STRING,
        .offset = offsetof(struct config, http_token_url),
        .text_size = SIZE_OF(struct config, http_token_url),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
    {
        .name = "public_url",
        .kind = CONFIG_STRING,
        .offset = offsetof(struct config, http_public_url),
        .text_size = CONFIG_PUBLIC_URL_BYTES_MAX + 1,
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
    {
        .name = "trusted_proxies",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config, http_trusted_proxies),
        .item = &host_item,
        .item_size = CONFIG_HOST_BYTES_MAX + 1,
        .count_offset = offsetof(struct config, trusted_proxies.count),
        .count_max = PROXIES_MAX,
        .reload = CONFIG_RESTART,
        .scope = CONFIG_FREE,
    },
    NUMBER("max_header_bytes", struct config, http_max_header_bytes, CONFIG_SIZE, 8 * KIB,
           256 * KIB, CONFIG_RESTART, CONFIG_FREE),
    NUMBER("idle_timeout", struct config, http_idle_timeout_ns, CONFIG_DURATION, NS_PER_S,
           3600 * NS_PER_S, CONFIG_RESTART, CONFIG_FREE),
    NUMBER("threads", struct config, http_threads, CONFIG_COUNT, 0, CONFIG_HTTP_THREADS_MAX,
           CONFIG_RESTART, CONFIG_FREE),
};
static const struct config_section http_section = SECTION_OF(http_keys);

static const struct config_key websocket_keys[] = {
    {
        .name = "allowed_origins",
        .kind = CONFIG_LIST,
        .offset = offsetof(struct config_websocket, allowed_origins),
        .item = &origin_item,
        .item_size = CONFIG_ORIGIN_BYTES_MAX + 1,
        .count_offset = offsetof(struct config_websocket, allowed_origin_count),
        .count_max = CONFIG_ORIGINS_MAX,
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_ALL,
    },
};
static const struct config_section websocket_section = SECTION_OF(websocket_keys);

static const struct config_key irc_keys[] = {
    LISTENER("bind_addr", struct config_irc, bind_addr, false),
    TEXT(struct config_irc, network_name, CONFIG_STRING, false, CONFIG_RESTART, CONFIG_FREE),
};
static const struct config_section irc_section = SECTION_OF(irc_keys);

static const struct config_word_value log_levels[] = {
    {"debug", LOG_LEVEL_DEBUG},
    {"info", LOG_LEVEL_INFO},
    {"warn", LOG_LEVEL_WARN},
    {"error", LOG_LEVEL_ERROR},
};
static const struct config_key log_keys[] = {
    {
        .name = "level",
        .kind = CONFIG_CHOICE,
        .offset = offsetof(struct config_log, level),
        .words = log_levels,
        .word_count = ARRAY_SIZE(log_levels),
        .reload = CONFIG_RELOAD,
        .scope = CONFIG_FREE,
    },
    NUMBER("slow_request", struct config_log, slow_request_ns, CONFIG_DURATION, 0, 60 * NS_PER_S,
           CONFIG_RESTART, CONFIG_FREE),
};
static const struct config_section log_section = SECTION_OF(log_keys);

static const struct config_key root_keys[] = {
    SECTION_AT("cluster", offsetof(struct config, cluster), cluster_section, true),
    SECTION_AT("raft", offsetof(struct config, raft), raft_section, false),
    SECTION_AT("limits", offsetof(struct config, limits), limits_section, false),
    SECTION_AT("defaults", 0, defaults_section, false),
    SECTION_AT("files", offsetof(struct config, files), config_files_section, false),
    SECTION_AT("backups", offsetof(struct config, backups), config_backups_section, false),
    SECTION_AT("search", offsetof(struct config, search), search_section, false),
    SECTION_AT("webhooks", offsetof(struct config, webhooks), webhooks_section, false),
    SECTION_AT("link_previews", offsetof(struct config, link_previews), link_previews_section,
               false),
    SECTION_AT("push", offsetof(struct config, push), config_push_section, false),
    SECTION_AT("mail", offsetof(struct config, mail), config_mail_section, false),
    SECTION_AT("calls", offsetof(struct config, calls), config_calls_section, false),
    SECTION_AT("grpc", 0, grpc_section, false),
    SECTION_AT("http", 0, http_section, false),
    SECTION_AT("websocket", offsetof(struct config, websocket), websocket_section, false),
    SECTION_AT("irc", offsetof(struct config, irc), irc_section, false),
    SECTION_AT("mcp", 0, mcp_section, false),
    SECTION_AT("slack", 0, slack_section, false),
    SECTION_AT("scim", 0, scim_section, false),
    SECTION_AT("tls", offsetof(struct config, tls), config_tls_section, false),
    SECTION_AT("peer_tls", offsetof(struct config, peer_tls), config_peer_tls_section, false),
    SECTION_AT("auth", offsetof(struct config, auth), config_auth_section, false),
    SECTION_AT("audit", 0, config_audit_section, false),
    SECTION_AT("log", offsetof(struct config, log), log_section, false),
};
const struct config_section config_root_section = SECTION_OF(root_keys);

/* Defaults: conf/config.yaml.dist names each of them. */
static void set_defaults(struct config *config)
{
    config->log = (struct config_log){.level = LOG_LEVEL_INFO, .slow_request_ns = NS_PER_S};
    config->raft = (struct config_raft){
        .election_timeout_ns = 500 * NS_PER_MS,
        .heartbeat_interval_ns = 50 * NS_PER_MS,
        .max_clock_offset_ns = 2 * NS_PER_S,
        .snapshot_interval_ns = 120 * NS_PER_S,
        .snapshot_threshold = 8192,
        .trailing_logs = 10240,
    };
    config->limits = (struct config_limits){
        .max_payload_bytes = 64 * KIB,
        .max_frame_bytes = 1 * MIB,
        .max_in_flight = 16384,
        .max_calls = 8192,
        .max_calls_per_connection = 4096,
        .max_connections = 65536,
        .max_subscriptions_per_connection = 1000,
        .store_size_bytes = 256 * GIB,
        .memory_bytes = 512 * MIB,
        .per_client = {.connections = 64, .calls = 256, .subscriptions = 1000},
        .end_users = {.sends_per_second = 10, .bytes_per_day = 5 * MIB, .file_bytes = 50 * MIB},
    };
    config->default_retention.expire_newest = true;
    config->trash_ns = 30 * (86400 * NS_PER_S);
    config->erase_within_ns = 7 * DAY_NS;
    config_set_security_defaults(config);
    config_set_files_defaults(&config->files);
    config_set_backups_defaults(&config->backups);
    config->search.channels[0][0] = '*';
    config->search.channel_count = 1;
    snprintf(config->search.languages[0], sizeof(config->search.languages[0]), "english");
    config->search.language_count = 1;
    snprintf(config->language, sizeof(config->language), "en");
    config->webhooks.posts_per_second = 100;
    config->webhooks.burst = 1000;
    config_set_push_defaults(&config->push);
    config_set_mail_defaults(&config->mail);
    config->calls.is_enabled = true;
    config->grpc_reflection = true;
    config->http_allows_offline_copy = true;
    config->http_max_header_bytes = 32 * KIB;
    config->http_idle_timeout_ns = 120 * NS_PER_S;
    config->irc = (struct config_irc){.network_name = "raftogram"};
}

static int check_peer_ids(struct config_reader *reader, const struct config_cluster *cluster)
{
    for (size_t i = 0; i < cluster->peer_count; i++) {
        for (size_t j = 0; j < i; j++) {
            const char *id = cluster->peers[i].node_id;
            if (strcmp(id, cluster->peers[j].node_id) != 0) {
                continue;
            }
            char key[64];
            snprintf(key, sizeof(key), "cluster.peers[%zu].node_id", i);
            return config_reader_fail(
                reader, config_reader_line(reader, id), key,
                "duplicate node id \"%s\", already %s; every peer needs its own", id,
                config_reader_place(reader, config_reader_line(reader, cluster->peers[j].node_id))
                    .text);
        }
    }
    return 0;
}

static struct address address_of(const char *text)
{
    struct address address;
    CHECK(address_split(text, &address, NULL) == 0);
    return address;
}

static int fail_duplicate_address(struct config_reader *reader, const struct config_address *second,
                                  const struct config_address *first)
{
    return config_reader_fail(
        reader, config_reader_line(reader, second->text), second->key,
        "duplicate address %s, already %s %s; every listener needs its own", second->text,
        first->key, config_reader_place(reader, config_reader_line(reader, first->text)).text);
}

static int check_peer_addresses(struct config_reader *reader, const struct config_cluster *cluster)
{
    struct config_address all[3 * CLUSTER_VOTERS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < cluster->peer_count; i++) {
        const struct config_peer *peer = &cluster->peers[i];
        const char *const names[] = {"raft_addr", "grpc_addr", "http_addr"};
        const char *const texts[] = {peer->raft_addr, peer->grpc_addr, peer->http_addr};
        for (size_t j = 0; j < ARRAY_SIZE(texts); j++) {
            if (*texts[j] == '\0') {
                continue;
            }
            struct config_address *added = &all[count++];
            snprintf(added->key, sizeof(added->key), "cluster.peers[%zu].%s", i, names[j]);
            added->text = texts[j];
        }
    }
    for (size_t i = 0; i < count; i++) {
        struct address address = address_of(all[i].text);
        if (address_is_any(&address)) {
            return config_reader_fail(reader, config_reader_line(reader, all[i].text), all[i].key,
                                      "%s cannot be dialled; give the address at which others "
                                      "reach this peer",
                                      all[i].text);
        }
        for (size_t j = 0; j < i; j++) {
            struct address other = address_of(all[j].text);
            if (address_equal(&address, &other)) {
                return fail_duplicate_address(reader, &all[i], &all[j]);
            }
        }
    }
    return 0;
}

/* True if both addresses cannot be bound: 0.0.0.0 uses the port on every interface. */
static bool addresses_collide(const struct address *a, const struct address *b)
{
    return address_equal(a, b) || (a->port == b->port && (address_is_any(a) || address_is_any(b)));
}

void config_list_listeners(const struct config *config, struct config_listeners *out)
{
    config_find_listeners(&config_root_section, config, out);
}

static int check_bind_addresses(struct config_reader *reader, const struct config *config)
{
    struct config_listeners listeners;
    config_list_listeners(config, &listeners);
    const struct config_address *all = listeners.items;
    for (size_t i = 0; i < listeners.count; i++) {
        for (size_t j = 0; j < i; j++) {
            struct address a = address_of(all[i].text);
            struct address b = address_of(all[j].text);
            if (!addresses_collide(&a, &b)) {
                continue;
            }
            /* The error names the later line, regardless of the order of the keys. */
            bool is_in_order =
                config_reader_line(reader, all[i].text) >= config_reader_line(reader, all[j].text);
            return fail_duplicate_address(reader, is_in_order ? &all[i] : &all[j],
                                          is_in_order ? &all[j] : &all[i]);
        }
    }
    return 0;
}

static int compare_members(const void *a, const void *b)
{
    const struct cluster_member *left = a;
    const struct cluster_member *right = b;
    return strcmp(left->node_id, right->node_id);
}

/* Sorts the members by node id, bytewise, regardless of their order in the file. */
static void sort_members(struct config_cluster *cluster)
{
    for (size_t i = 0; i < cluster->peer_count; i++) {
        const struct config_peer *peer = &cluster->peers[i];
        cluster->members[i] = (struct cluster_member){.node_id = peer->node_id,
                                                      .raft_addr = peer->raft_addr,
                                                      .grpc_addr = peer->grpc_addr,
                                                      .http_addr = peer->http_addr};
    }
    qsort(cluster->members, cluster->peer_count, sizeof(cluster->members[0]), compare_members);
    cluster->member_count = cluster->peer_count;
}

/* The membership comes from the others. */
static int check_join(struct config_reader *reader, struct config_cluster *cluster)
{
    if (cluster->peer_count > 0) {
        return config_reader_fail(reader, config_reader_line(reader, &cluster->join_count),
                                  "cluster.join",
                                  "stands in place of cluster.peers: a node that joins a cluster "
                                  "has only join, one that founds a cluster only peers");
    }
    cluster->members[0] = (struct cluster_member){cluster->node_id, "", "", ""};
    cluster->member_count = 1;
    for (size_t i = 0; i < cluster->join_count; i++) {
        cluster->contacts[cluster->contact_count++] = cluster->join[i];
    }
    return 0;
}

static void set_contacts(struct config_cluster *cluster)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        if (i != cluster->self) {
            cluster->contacts[cluster->contact_count++] = cluster->members[i].raft_addr;
        }
    }
}

static int check_peers(struct config_reader *reader, struct config_cluster *cluster)
{
    if (cluster->max_format != 0 && cluster->max_format < CONFIG_MAX_FORMAT_MIN) {
        return config_reader_fail(
            reader, config_reader_line(reader, &cluster->max_format), "cluster.max_format",
            "must be at least %d, which keeps the rollback to 0.4.0; there is no "
            "rollback to older releases, so raise or remove the key",
            CONFIG_MAX_FORMAT_MIN);
    }
    int line = config_reader_line(reader, &cluster->peer_count);
    if (cluster->join_count > 0) {
        return check_join(reader, cluster);
    }
    if (cluster->peer_count == 0) {
        return config_reader_fail(reader, line, "cluster.peers",
                                  "is empty; list every node, this one included");
    }
    int rc = check_peer_ids(reader, cluster);
    if (rc != 0) {
        return rc;
    }
    rc = check_peer_addresses(reader, cluster);
    if (rc != 0) {
        return rc;
    }
    if (cluster->peer_count % 2 == 0) {
        return config_reader_fail(reader, line, "cluster.peers",
                                  "has an even number of peers (%zu); it must be odd, as one more "
                                  "adds no tolerance: 1, 3, 5, 7 or 9",
                                  cluster->peer_count);
    }
    sort_members(cluster);
    for (size_t i = 0; i < cluster->peer_count; i++) {
        if (strcmp(cluster->members[i].node_id, cluster->node_id) == 0) {
            cluster->self = i;
            set_contacts(cluster);
            return 0;
        }
    }
    return config_reader_fail(
        reader, config_reader_line(reader, cluster->node_id), "cluster.node_id",
        "\"%s\" is not among cluster.peers; use the node_id of one of them", cluster->node_id);
}

static int check_timing(struct config_reader *reader, const struct config_raft *raft)
{
    if (raft->heartbeat_interval_ns < raft->election_timeout_ns) {
        return 0;
    }
    char heartbeat[CONFIG_VALUE_TEXT_SIZE];
    char election[CONFIG_VALUE_TEXT_SIZE];
    config_write_duration(raft->heartbeat_interval_ns, heartbeat);
    config_write_duration(raft->election_timeout_ns, election);
    int line = config_reader_line(reader, &raft->heartbeat_interval_ns);
    if (line != 0) {
        return config_reader_fail(reader, line, "raft.heartbeat_interval",
                                  "%s must be shorter than raft.election_timeout (%s); a tenth of "
                                  "it is a good choice",
                                  heartbeat, election);
    }
    return config_reader_fail(reader, config_reader_line(reader, &raft->election_timeout_ns),
                              "raft.election_timeout",
                              "%s must be longer than raft.heartbeat_interval (%s by default); "
                              "raise it, or set that to a tenth of it",
                              election, heartbeat);
}

static int check_frame(struct config_reader *reader, struct config_limits *limits)
{
    uint64_t least = FRAME_BYTES_FOR(limits->max_payload_bytes);
    if (limits->max_frame_bytes >= least) {
        return 0;
    }
    int line = config_reader_line(reader, &limits->max_frame_bytes);
    if (line == 0) {
        limits->max_frame_bytes = least;
        return 0;
    }
    return config_reader_fail(reader, line, "limits.max_frame_bytes",
                              "%" PRIu64 " is too small for max_payload_bytes (%" PRIu64
                              "); it must be at least 6 times that and 16KiB: %" PRIu64
                              ", or leave it out",
                              limits->max_frame_bytes, limits->max_payload_bytes, least);
}

static int check_web_root(struct config_reader *reader, const struct config *config)
{
    const char *path = config->http_web_root;
    struct stat status;
    if (*path == '\0' || reader->is_elsewhere ||
        (stat(path, &status) == 0 && S_ISDIR(status.st_mode))) {
        return 0;
    }
    return config_reader_fail(reader, config_reader_line(reader, path), "http.web_root",
                              "\"%s\" is not a folder that can be read; correct it, or write \"\" "
                              "for the embedded page",
                              path);
}

/* Checks an origin as browsers send it: scheme://host[:port]. */
static bool is_origin(const char *text)
{
    const char *separator = strstr(text, "://");
    if (separator == NULL || separator == text) {
        return false;
    }
    const char *host = separator + 3;
    return *host != '\0' && *host != ':' && strpbrk(host, "/?#@* \\") == NULL;
}

/* Pages without an origin say "null"; any site can make one, so only the WebSocket may allow it. */
static int check_origins(struct config_reader *reader, const char *name,
                         char (*origins)[CONFIG_ORIGIN_BYTES_MAX + 1], size_t count,
                         bool may_be_null)
{
    for (size_t i = 0; i < count; i++) {
        const char *origin = origins[i];
        if (is_origin(origin) || (may_be_null && strcmp(origin, "null") == 0)) {
            continue;
        }
        char key[64];
        snprintf(key, sizeof(key), "%s[%zu]", name, i);
        return config_reader_fail(reader, config_reader_line(reader, origin), key,
                                  "\"%s\" is not an origin; write scheme, host and port only, such "
                                  "as https://chat.example.com or http://localhost:3000",
                                  origin);
    }
    return 0;
}

static int check_hosts(struct config_reader *reader, const struct config *config)
{
    for (size_t i = 0; i < config->http_allowed_host_count; i++) {
        const char *host = config->http_allowed_hosts[i];
        if (config_is_host_name(host)) {
            continue;
        }
        char key[64];
        snprintf(key, sizeof(key), "http.allowed_hosts[%zu]", i);
        return config_reader_fail(reader, config_reader_line(reader, host), key,
                                  "\"%s\" is not a host name; write the name alone, without scheme "
                                  "or port, such as chat.example.com",
                                  host);
    }
    return 0;
}

static int check_language(struct config_reader *reader, const char *language, size_t position)
{
    SCOPED(buf) known = {};
    const char **name = sb_stemmer_list();
    for (; *name != NULL && strcmp(*name, language) != 0; name++) {
        buf_printf(&known, "%s%s", known.size > 0 ? ", " : "", *name);
    }
    if (*name != NULL) {
        return 0;
    }
    char key[64];
    snprintf(key, sizeof(key), "search.languages[%zu]", position);
    return config_reader_fail(reader, config_reader_line(reader, language), key,
                              "\"%s\" is not a known language: use one of %s", language,
                              buf_text(&known));
}

static int check_default_language(struct config_reader *reader, const char *tag)
{
    if (language_is_tag(bytes_of_text(tag)) && language_find(bytes_of_text(tag)) != NULL) {
        return 0;
    }
    SCOPED(buf) known = {};
    language_append_tags(&known);
    return config_reader_fail(reader, config_reader_line(reader, tag), "defaults.language",
                              "\"%s\" has no translation: use one of %s", tag, buf_text(&known));
}

static int check_search(struct config_reader *reader, const struct config_search *search)
{
    for (size_t i = 0; i < search->language_count; i++) {
        int rc = check_language(reader, search->languages[i], i);
        if (rc != 0) {
            return rc;
        }
    }
    for (size_t i = 0; i < search->channel_count; i++) {
        const char *pattern = search->channels[i];
        const char *star = strchr(pattern, '*');
        if (star != NULL && star[1] != '\0') {
            char key[64];
            snprintf(key, sizeof(key), "search.channels[%zu]", i);
            return config_reader_fail(reader, config_reader_line(reader, pattern), key,
                                      "\"%s\" must be a channel id, or its beginning followed by *",
                                      pattern);
        }
    }
    return 0;
}

/* The name is sent as a word of its own, and must be one in every IRC message. */
static int check_network_name(struct config_reader *reader, const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    if (name[strspn(name, allowed)] == '\0') {
        return 0;
    }
    return config_reader_fail(reader, config_reader_line(reader, name), "irc.network_name",
                              "\"%s\" may have only ASCII letters, digits, \".\", \"-\" and \"_\", "
                              "such as chat.example.com",
                              name);
}

static int parse_proxies(struct config_reader *reader, struct config *config)
{
    for (size_t i = 0; i < config->trusted_proxies.count; i++) {
        const char *text = config->http_trusted_proxies[i];
        const char *reason = proxy_range_parse(text, &config->trusted_proxies.ranges[i]);
        if (reason != NULL) {
            char key[64];
            snprintf(key, sizeof(key), "http.trusted_proxies[%zu]", i);
            return config_reader_fail(reader, config_reader_line(reader, text), key, "\"%s\" %s",
                                      text, reason);
        }
    }
    return 0;
}

static int check_scim(struct config_reader *reader, const struct config *config)
{
    if (!config->scim_enabled || config->auth.accounts.is_enabled) {
        return 0;
    }
    return config_reader_fail(reader, config_reader_line(reader, &config->scim_enabled),
                              "scim.enabled",
                              "SCIM needs accounts; set auth.accounts.enabled: true");
}

static int check_config(struct config_reader *reader, struct config *config)
{
    int rc = check_bind_addresses(reader, config);
    if (rc == 0) {
        rc = check_peers(reader, &config->cluster);
    }
    if (rc == 0) {
        rc = check_timing(reader, &config->raft);
    }
    if (rc == 0) {
        rc = check_frame(reader, &config->limits);
    }
    if (rc == 0) {
        rc = check_web_root(reader, config);
    }
    if (rc == 0) {
        rc = check_hosts(reader, config);
    }
    if (rc == 0) {
        rc = check_search(reader, &config->search);
    }
    if (rc == 0) {
        rc = check_default_language(reader, config->language);
    }
    if (rc == 0) {
        struct config_webhooks *hooks = &config->webhooks;
        rc = config_check_hosts(reader, "webhooks", hooks->allowed_hosts, hooks->allowed_host_count,
                                hooks->allowed_addresses);
    }
    if (rc == 0) {
        struct config_link_previews *links = &config->link_previews;
        rc = config_check_hosts(reader, "link_previews", links->allowed_hosts,
                                links->allowed_host_count, links->allowed_addresses);
    }
    if (rc == 0) {
        rc = config_check_push(reader, &config->push);
    }
    if (rc == 0) {
        rc = config_check_files(reader, &config->files);
    }
    if (rc == 0) {
        rc = config_check_backups(reader, config);
    }
    if (rc == 0) {
        rc = config_check_public_url(reader, config);
    }
    if (rc == 0) {
        rc = config_check_mail(reader, config);
    }
    if (rc == 0) {
        rc = config_check_calls(reader, &config->calls);
    }
    if (rc == 0) {
        rc = parse_proxies(reader, config);
    }
    if (rc == 0) {
        rc = check_network_name(reader, config->irc.network_name);
    }
    if (rc == 0) {
        rc = check_origins(reader, "websocket.allowed_origins", config->websocket.allowed_origins,
                           config->websocket.allowed_origin_count, true);
    }
    if (rc == 0) {
        rc = check_origins(reader, "http.allowed_origins", config->http_allowed_origins,
                           config->http_allowed_origin_count, false);
    }
    if (rc == 0) {
        rc = config_check_security(reader, config);
    }
    if (rc == 0) {
        rc = config_check_acme(reader, config);
    }
    if (rc == 0) {
        rc = check_scim(reader, config);
    }
    if (rc == 0) {
        config_note_choices(reader, config);
    }
    return rc;
}

/* The other host's environment may supply what a rule misses, so its error is only a warning. */
static int check_elsewhere(struct config_reader *reader, struct config *config)
{
    if (reader->lacks_required) {
        return 0; /* the rules rely on those keys */
    }
    const int rc = check_config(reader, config);
    if (rc == 0) {
        reader->error[0] = '\0';
    }
    return rc == ERR_INVALID ? 0 : rc;
}

static int parse_with(struct config_reader *reader, struct bytes text, struct config *config)
{
    yaml_document_t document;
    struct config_syntax_error syntax;
    int rc = config_document_load(text, &document, &syntax);
    if (rc == ERR_INVALID) {
        return config_reader_fail(reader, syntax.line, syntax.subject, "%s", syntax.reason);
    }
    if (rc != 0) {
        snprintf(reader->error, reader->error_size, "%s: out of memory", reader->file);
        return rc;
    }
    reader->document = &document;
    rc = config_environment_merge(reader, &config_root_section);
    if (rc == 0) {
        rc = config_reader_read(reader, &config_root_section, config);
    }
    /* Without an age it means nothing, and must not give new channels a retention. */
    if (config->default_retention.max_age_ns == 0) {
        config->default_retention.expire_newest = false;
    }
    if (rc == 0) {
        rc = reader->is_elsewhere ? check_elsewhere(reader, config) : check_config(reader, config);
    }
    yaml_document_delete(&document);
    return rc;
}

int config_parse(const char *name, struct bytes text, struct config **out, char *error,
                 size_t error_size)
{
    return config_parse_with(name, text, NULL, out, error, error_size);
}

int config_parse_with(const char *name, struct bytes text, const char *const *environment,
                      struct config **out, char *error, size_t error_size)
{
    struct config_reader reader = {
        .file = name, .environment = environment, .error = error, .error_size = error_size};
    return config_parse_by(&reader, text, out);
}

int config_parse_by(struct config_reader *reader, struct bytes text, struct config **out)
{
    struct config *config = calloc(1, sizeof(*config));
    if (config == NULL) {
        snprintf(reader->error, reader->error_size, "%s: out of memory", reader->file);
        return ERR_NOMEM;
    }
    set_defaults(config);
    int rc = parse_with(reader, text, config);
    config_reader_finish(reader);
    if (rc != 0) {
        config_destroy(config);
        return rc;
    }
    *out = config;
    return 0;
}

static void add_hint_for_missing_file(char *error, size_t error_size)
{
    char examples[PATH_MAX];
    config_find_examples(examples);
    size_t used = strlen(error);
    snprintf(error + used, error_size - used,
             "; name it with -config FILE or RAFTOGRAM_CONFIG, %s/config.yaml.dist is the template",
             examples);
}

/* Gives an error that names a line the form of all others: FILE:LINE: KEY: TEXT. */
static void add_key_to_error(const char *file, char *error, size_t error_size)
{
    size_t size = strlen(file);
    if (strncmp(error, file, size) != 0 || error[size] != ':') {
        return;
    }
    size_t digits = strspn(error + size + 1, "0123456789");
    size_t at = size + 1 + digits;
    char *text = digits > 0 ? strdup(error + at) : NULL;
    if (text != NULL) {
        snprintf(error + at, error_size - at, ": not valid YAML%s", text);
        free(text);
    }
}

int config_load(const char *path, struct config **out, char *error, size_t error_size)
{
    const char *const *environment = (const char *const *)environ;
    bool may_be_absent = path == NULL && config_environment_is_set(environment);
    char file[PATH_MAX] = CONFIG_PATH_DEFAULT;
    const char *problem = path != NULL ? home_expand(path, file, sizeof(file)) : NULL;
    if (problem != NULL) {
        snprintf(error, error_size, "%.256s: %s", path, problem);
        return ERR_INVALID;
    }
    SCOPED(buf) text = {};
    int rc = text_file_read(file, CONFIG_FILE_BYTES_MAX, &text, error, error_size);
    if (rc == 0 || (rc == ERR_NOT_FOUND && may_be_absent)) {
        rc = config_parse_with(rc == 0 ? file : "the environment", buf_bytes(&text), environment,
                               out, error, error_size);
    } else if (rc == ERR_NOT_FOUND) {
        add_hint_for_missing_file(error, error_size);
    } else if (rc == ERR_INVALID) {
        add_key_to_error(file, error, error_size);
    }
    return rc;
}

void config_destroy(struct config *config)
{
    free(config);
}
