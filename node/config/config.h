/* The configuration: a YAML file, fully checked, in one immutable structure.
 *
 * conf/config.yaml.dist explains every key; config.c has the defaults and ranges. */
#ifndef RAFTOGRAM_CONFIG_H
#define RAFTOGRAM_CONFIG_H

#include "auth/settings.h"
#include "base/address.h"
#include "base/buf.h"
#include "base/cluster.h"
#include "base/proxies.h"

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CONFIG_ORIGINS_MAX 64
#define CONFIG_HOSTS_MAX 32
#define CONFIG_HOOK_HOSTS_MAX 256
#define CONFIG_JOIN_MAX 16
#define CONFIG_ACME_NAMES_MAX 16
#define CONFIG_HOST_BYTES_MAX 253 /* RFC 1035 */
#define CONFIG_ORIGIN_BYTES_MAX 256
#define CONFIG_TOKEN_URL_BYTES_MAX 512
#define CONFIG_PUBLIC_URL_BYTES_MAX 512
#define CONFIG_HTTP_THREADS_MAX 64
#define CONFIG_NETWORK_NAME_BYTES_MAX 63       /* RFC 2812, 1.1: the name of a server */
#define CONFIG_PATH_BYTES_MAX (PATH_MAX - 256) /* leaves space for the names of our files */
#define CONFIG_MAX_FORMAT_MIN 13               /* COMMAND_FORMAT_FLOOR */
#define CONFIG_FILE_BYTES_MAX (1u << 20)
#define CONFIG_ERROR_BYTES_MAX (PATH_MAX + 1024) /* enough for every error text */

struct config_peer {
    char node_id[CLUSTER_NODE_ID_BYTES_MAX + 1];
    char raft_addr[ADDRESS_BYTES_MAX + 1];
    char grpc_addr[ADDRESS_BYTES_MAX + 1];
    char http_addr[ADDRESS_BYTES_MAX + 1];    /* "" when not given */
    char tls_name[CONFIG_HOST_BYTES_MAX + 1]; /* in its certificate; its node_id when not given */
};

struct config_cluster {
    char node_id[CLUSTER_NODE_ID_BYTES_MAX + 1];
    char raft_bind_addr[ADDRESS_BYTES_MAX + 1];
    char grpc_bind_addr[ADDRESS_BYTES_MAX + 1];
    char health_bind_addr[ADDRESS_BYTES_MAX + 1];
    char data_dir[CONFIG_PATH_BYTES_MAX + 1];
    struct config_peer peers[CLUSTER_VOTERS_MAX];      /* in the file's order */
    size_t peer_count;                                 /* odd; 0 with `join` */
    char join[CONFIG_JOIN_MAX][ADDRESS_BYTES_MAX + 1]; /* raft_addrs of members */
    size_t join_count;
    uint64_t max_format; /* of commands; 0: no limit */
    /* The peers, sorted by node id; with `join` this node alone, without addresses. */
    struct cluster_member members[CLUSTER_VOTERS_MAX];
    size_t member_count;
    size_t self;                                                /* index of node_id in members */
    const char *contacts[CONFIG_JOIN_MAX + CLUSTER_VOTERS_MAX]; /* raft_addrs of other nodes */
    size_t contact_count;
};

struct config_raft {
    uint64_t election_timeout_ns;
    uint64_t heartbeat_interval_ns; /* shorter than election_timeout_ns */
    uint64_t max_clock_offset_ns;
    uint64_t snapshot_interval_ns;
    uint64_t snapshot_threshold; /* entries */
    uint64_t trailing_logs;      /* entries */
};

/* What one subject, or one address without a subject, may have. 0: no limit. */
struct config_per_client {
    uint64_t connections;
    uint64_t calls;
    uint64_t subscriptions;
    uint64_t requests_per_second;
    uint64_t burst;
    uint64_t channels_per_day; /* these two limit only subjects */
    uint64_t bytes_per_day;
};

/* What one end user may do. 0: no limit. */
struct config_end_users {
    uint64_t sends_per_second;
    uint64_t bytes_per_day;
    uint64_t file_bytes;
};

struct config_limits {
    uint64_t max_payload_bytes; /* at most 3 MiB */
    uint64_t max_frame_bytes;   /* at least 6 * max_payload_bytes + 16 KiB */
    uint64_t max_in_flight;
    uint64_t max_calls;
    uint64_t max_calls_per_connection;
    uint64_t max_connections;
    uint64_t max_subscriptions_per_connection;
    uint64_t store_size_bytes;
    uint64_t memory_bytes; /* that clients can make the process hold */
    struct config_per_client per_client;
    struct config_end_users end_users;
};

/* Of new channels that are created without a retention. 0: no limit. */
struct config_retention {
    uint64_t max_messages;
    uint64_t max_bytes;
    uint64_t max_age_ns;
    uint64_t dedupe_window_ns;
    bool expire_newest;
};

#define CONFIG_S3_NAME_BYTES_MAX 63 /* of a bucket or a region */
#define CONFIG_S3_PREFIX_BYTES_MAX 255

enum config_s3_addressing {
    CONFIG_S3_PATH,    /* HOST/BUCKET/KEY */
    CONFIG_S3_VIRTUAL, /* BUCKET.HOST/KEY */
};

struct config_s3 {
    char endpoint[CONFIG_ORIGIN_BYTES_MAX + 1]; /* "": files stay in the store; no final slash */
    char bucket[CONFIG_S3_NAME_BYTES_MAX + 1];
    uint32_t addressing; /* enum config_s3_addressing */
    char region[CONFIG_S3_NAME_BYTES_MAX + 1];
    char prefix[CONFIG_S3_PREFIX_BYTES_MAX + 1];
    char credentials_file[CONFIG_PATH_BYTES_MAX + 1];
    char ca_file[CONFIG_PATH_BYTES_MAX + 1]; /* "": the system's CAs */
    uint64_t keep_deleted_ns;
};

struct config_files {
    uint64_t max_bytes;            /* of one file */
    uint64_t quota_bytes;          /* of all; 0: files are off */
    uint64_t quota_per_user_bytes; /* 0: no limit */
    bool has_previews;
    struct config_s3 s3;
};

#define CONFIG_LANGUAGES_MAX 8
#define CONFIG_LANGUAGE_BYTES_MAX 31

struct config_search {
    bool is_enabled;
    char channels[AUTH_PATTERNS_MAX][AUTH_PATTERN_BYTES_MAX + 1]; /* patterns of public ones */
    size_t channel_count;
    char languages[CONFIG_LANGUAGES_MAX][CONFIG_LANGUAGE_BYTES_MAX + 1]; /* Snowball's names */
    size_t language_count;
};

struct config_webhooks {
    uint64_t posts_per_second; /* of one incoming hook; 0: no limit */
    uint64_t burst;
    uint64_t max_incoming_per_user; /* these two: 0 is no limit */
    uint64_t max_outgoing_per_user;
    char allowed_hosts[CONFIG_HOOK_HOSTS_MAX][ADDRESS_BYTES_MAX + 1];
    size_t allowed_host_count;
    struct address allowed_addresses[CONFIG_HOOK_HOSTS_MAX]; /* the same; port 0: none is given */
    char ca_file[CONFIG_PATH_BYTES_MAX + 1];                 /* "": the system's CAs */
};

struct config_link_previews {
    char allowed_hosts[CONFIG_HOOK_HOSTS_MAX][ADDRESS_BYTES_MAX + 1];
    size_t allowed_host_count;
    struct address allowed_addresses[CONFIG_HOOK_HOSTS_MAX]; /* as above */
};

struct config_push {
    char contact[CONFIG_PUBLIC_URL_BYTES_MAX + 1]; /* "": off */
    char allowed_hosts[CONFIG_HOSTS_MAX][ADDRESS_BYTES_MAX + 1];
    size_t allowed_host_count;
    struct address allowed_addresses[CONFIG_HOSTS_MAX]; /* as above; a host may begin with "*." */
    char ca_file[CONFIG_PATH_BYTES_MAX + 1];
    uint64_t delay_ns;
    bool includes_text;
};

#define CONFIG_MAIL_FROM_BYTES_MAX 512

struct config_mail {
    char url[CONFIG_ORIGIN_BYTES_MAX + 1]; /* "": off */
    char from[CONFIG_MAIL_FROM_BYTES_MAX + 1];
    char credentials_file[CONFIG_PATH_BYTES_MAX + 1]; /* "": the relay needs no login */
    char ca_file[CONFIG_PATH_BYTES_MAX + 1];          /* "": the system's CAs */
    char ehlo_name[CONFIG_ORIGIN_BYTES_MAX + 1];      /* "": the host of http.public_url */
    bool allows_plaintext;
    uint64_t delay_ns;
    uint64_t missed_per_day; /* 0: no limit */
    bool includes_text;
};

/* Off if neither `dir` nor `s3.endpoint` is set. */
struct config_backups {
    char dir[CONFIG_PATH_BYTES_MAX + 1];
    struct config_s3 s3;
    char key_file[CONFIG_PATH_BYTES_MAX + 1]; /* empty: no encryption */
    bool allows_unencrypted;
    uint64_t every_ns;
    uint64_t verify_every_ns; /* 0: never */
    uint64_t keep_last;
    uint64_t keep_daily;
    uint64_t keep_weekly;
};

struct config_websocket {
    char allowed_origins[CONFIG_ORIGINS_MAX][CONFIG_ORIGIN_BYTES_MAX + 1];
    size_t allowed_origin_count;
};

struct config_irc {
    char bind_addr[ADDRESS_BYTES_MAX + 1]; /* "": off */
    char network_name[CONFIG_NETWORK_NAME_BYTES_MAX + 1];
};

#define CONFIG_TURN_URLS_MAX 8
#define CONFIG_TURN_URL_BYTES_MAX 300

struct config_turn {
    char urls[CONFIG_TURN_URLS_MAX][CONFIG_TURN_URL_BYTES_MAX + 1];
    size_t url_count; /* 0: the nodes are the relays */
    char secret_file[CONFIG_PATH_BYTES_MAX + 1];
};

struct config_calls {
    bool is_enabled;
    /* Both are "" if the node's relay is not used. */
    char relay_bind_addr[ADDRESS_BYTES_MAX + 1];      /* "": the HTTP port */
    char relay_advertise_addr[ADDRESS_BYTES_MAX + 1]; /* "": the node's http_addr */
    struct config_turn turn;
};

#define CONFIG_EAB_KEY_ID_BYTES_MAX 255

struct config_acme {
    char names[CONFIG_ACME_NAMES_MAX][CONFIG_HOST_BYTES_MAX + 1]; /* distinct, in lower case */
    size_t name_count;                                            /* 0: ACME is off */
    char account_key_file[CONFIG_PATH_BYTES_MAX + 1];
    char contact[CONFIG_HOST_BYTES_MAX + 1]; /* "", or a mail address, with or without "mailto:" */
    bool accept_terms;
    char directory[CONFIG_PUBLIC_URL_BYTES_MAX + 1];
    char ca_file[CONFIG_PATH_BYTES_MAX + 1]; /* "": the system's CAs */
    char
        eab_key_id[CONFIG_EAB_KEY_ID_BYTES_MAX + 1]; /* these two: "" without an external account */
    char eab_key_file[CONFIG_PATH_BYTES_MAX + 1];
};

/* "" is a file that is not given. */
struct config_tls {
    char cert_file[CONFIG_PATH_BYTES_MAX + 1]; /* "": plain */
    char key_file[CONFIG_PATH_BYTES_MAX + 1];
    char client_ca_file[CONFIG_PATH_BYTES_MAX + 1];
    struct config_acme acme;
};

enum config_peer_tls_mode {
    CONFIG_PEER_TLS_OFF,
    CONFIG_PEER_TLS_PERMISSIVE, /* plain and TLS: for a rolling change */
    CONFIG_PEER_TLS_REQUIRED,
};

struct config_peer_tls {
    uint32_t mode; /* enum config_peer_tls_mode */
    char cert_file[CONFIG_PATH_BYTES_MAX + 1];
    char key_file[CONFIG_PATH_BYTES_MAX + 1];
    char ca_file[CONFIG_PATH_BYTES_MAX + 1];
};

struct config_log {
    uint32_t level;           /* enum log_level */
    uint64_t slow_request_ns; /* 0: slow requests are not logged */
};

struct config {
    struct config_cluster cluster;
    struct config_raft raft;
    struct config_limits limits;
    struct config_retention default_retention;
    uint64_t trash_ns;
    uint64_t erase_within_ns;
    char language[CONFIG_LANGUAGE_BYTES_MAX + 1]; /* a tag */
    struct config_files files;
    struct config_search search;
    struct config_webhooks webhooks;
    struct config_link_previews link_previews;
    struct config_push push;
    struct config_mail mail;
    struct config_backups backups;
    bool grpc_reflection;
    bool mcp_enabled;
    bool slack_enabled;
    bool scim_enabled;
    char http_web_root[CONFIG_PATH_BYTES_MAX + 1]; /* "" for the embedded page */
    char http_allowed_hosts[CONFIG_HOSTS_MAX][CONFIG_HOST_BYTES_MAX + 1];
    size_t http_allowed_host_count;
    char http_allowed_origins[CONFIG_ORIGINS_MAX][CONFIG_ORIGIN_BYTES_MAX + 1];
    size_t http_allowed_origin_count;
    char http_probe_bind_addr[ADDRESS_BYTES_MAX + 1];      /* "": probes use health_bind_addr */
    char http_redirect_bind_addr[ADDRESS_BYTES_MAX + 1];   /* "": none */
    char http_token_url[CONFIG_TOKEN_URL_BYTES_MAX + 1];   /* "": the page asks for a token */
    char http_public_url[CONFIG_PUBLIC_URL_BYTES_MAX + 2]; /* "", or ends with "/" */
    uint64_t http_threads;                                 /* 0: chosen from the number of CPUs */
    bool http_allows_offline_copy;
    uint64_t http_max_header_bytes;
    uint64_t http_idle_timeout_ns;
    char http_trusted_proxies[PROXIES_MAX][CONFIG_HOST_BYTES_MAX + 1];
    struct proxies trusted_proxies; /* the same, parsed; has their number */
    struct config_websocket websocket;
    struct config_irc irc;
    struct config_calls calls;
    struct config_tls tls;
    struct config_peer_tls peer_tls;
    struct auth_settings auth;
    struct config_log log;
    char audit_file[CONFIG_PATH_BYTES_MAX + 1]; /* "": none */
    bool has_auth_mode;                         /* it is written, and not just the default */
    /* "", or an error that names a key which must be written before a node may serve. Restoring
     * and reading backups need no such choice. */
    char missing_choice[CONFIG_ERROR_BYTES_MAX];
};

#define CONFIG_PATH_DEFAULT "config.yaml"
#define CONFIG_AUTH_CHOICES \
    "write required for logins, or off to let whoever connects read and change everything"

/* Reads and checks the file, and the keys that the environment sets: RAFTOGRAM_CLUSTER__NODE_ID is
 * cluster.node_id, and wins over the file. A `path` of NULL is CONFIG_PATH_DEFAULT, which may be
 * absent if the environment sets keys. The caller destroys `*out` with config_destroy().
 *
 * On error `error` gets one line without a newline: `FILE:LINE: KEY: reason`, with the variable in
 * place of file and line if the value is from there, or `FILE: reason` if the file cannot be read.
 * Errors: ERR_INVALID (the contents), ERR_NOT_FOUND, ERR_ACCESS, ERR_IO (the file), ERR_NOMEM. */
int config_load(const char *path, struct config **out, char *error, size_t error_size);

/* Checks a text in memory; `name` replaces the file's name in errors. */
int config_parse(const char *name, struct bytes text, struct config **out, char *error,
                 size_t error_size);
/* The same with an environment, as `environ`. */
int config_parse_with(const char *name, struct bytes text, const char *const *environment,
                      struct config **out, char *error, size_t error_size);

/* Appends the names of the keys that differ and that a reload does not apply, with ", " between. */
void config_list_restart_keys(const struct config *running, const struct config *read,
                              struct buf *out);
/* Visits the path of each file that a reload reads and that is watched for changes. `running` is
 * the configuration of the start, and `latest` that of the last reload. */
void config_walk_watched_files(const struct config *running, const struct config *latest,
                               void (*visit)(void *context, const char *path), void *context);

/* Also true for "", which binds nothing. */
bool config_is_loopback(const char *bind_addr);
/* Returns the first address for clients that is not on loopback, or NULL. */
const char *config_find_open_client_port(const struct config *config);

/* Accepts NULL. */
void config_destroy(struct config *config);

#endif
