/* The daemon: opens everything in order, runs the turns and the main loop, closes everything. */
#include "daemon/daemon.h"

#include "base/clock.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/isolation.h"
#include "base/log.h"
#include "base/random.h"
#include "base/version.h"
#include "daemon/backups.h"
#include "daemon/daemon_internal.h"
#include "daemon/digests.h"
#include "daemon/isolated.h"
#include "daemon/series_guard.h"
#include "daemon/start_watch.h"
#include "driver/jobs/job_runner.h"
#include "fetch/fetch.h"
#include "provider/provider.h"
#include "search/search.h"
#include "services/agreement/agreement.h"
#include "services/backups/backups.h"
#include "services/calls/calls.h"
#include "services/cluster/cluster.h"
#include "services/files/files.h"
#include "services/hooks/hooks.h"
#include "services/job_list.h"
#include "services/keyring/keyring.h"
#include "services/languages/languages.h"
#include "services/link_previews/link_previews.h"
#include "services/notifications/notifications.h"
#include "services/presence/presence.h"
#include "services/previews/previews.h"
#include "services/provisioning/provisioning.h"
#include "services/scheduled/scheduled.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#define TURN_INTERVAL_MAX_NS NS_PER_S
#define DAMAGE_LINGER_NS NS_PER_S /* time to hand over leadership before the process ends */
#define READER_THREADS 2
#define LOOK_INTERVAL_NS (20 * NS_PER_MS) /* while stopping */
#define WEBSOCKET_HEARTBEAT_MS 5000       /* a page detects a hung node within a few of these */

/* Priority of the node's thread, and how long it keeps that after a late turn. */
#define PRIORITY_LATE (-10)
#define PRIORITY_LATE_NS (10 * NS_PER_S)

/* ---- opening, in order ---- */

static void post_event(void *context, struct peer_event *event)
{
    struct daemon *daemon = context;
    if (event->kind == PEER_EVENT_DIAL_UP) {
        keyring_greet(daemon->dispatch, event->peer); /* ahead of the node's first message */
        calls_greet(daemon->dispatch, event->peer);
    }
    node_post_event(daemon->node, event);
}

/* Before create_peer() there is no loop, and nothing calls this. */
static void wake_node(void *context)
{
    struct daemon *daemon = context;
    rpc_loop_turn_soon(daemon->rpc_loop);
}

static int create_node(struct daemon *daemon, char *error, size_t error_size)
{
    const struct config *config = daemon->config;
    struct node_options options = {
        .members = config->cluster.members,
        .member_count = (int)config->cluster.member_count,
        .self = (int)config->cluster.self,
        .is_joining = config->cluster.join_count > 0,
        .contacts = config->cluster.contacts,
        .contact_count = config->cluster.contact_count,
        .election_timeout_ns = config->raft.election_timeout_ns,
        .heartbeat_interval_ns = config->raft.heartbeat_interval_ns,
        .read_patience_ns = config->raft.heartbeat_interval_ns / 10,
        .on_log_time = cluster_time_set,
        .on_rival_time = cluster_time_set_rival,
        .max_clock_offset_ns = config->raft.max_clock_offset_ns,
        .requests_max = (uint32_t)config->limits.max_in_flight,
        .clock = clock_system(),
        .wake = wake_node,
        .wake_context = daemon,
        .wal = daemon->boot.wal,
        .log_writer = &daemon->log.writer,
        .chat = daemon->boot.chat,
        .snapshot_interval_ns = config->raft.snapshot_interval_ns,
        .snapshot_threshold = config->raft.snapshot_threshold,
        .trailing_logs = config->raft.trailing_logs,
        .large_store_bytes = NODE_LARGE_STORE_BYTES,
        .file_quota_bytes = config->files.quota_bytes,
        .max_format = (unsigned)config->cluster.max_format,
        .trash_ms = config->trash_ns / NS_PER_MS,
        .default_retention = {.max_messages = config->default_retention.max_messages,
                              .max_bytes = config->default_retention.max_bytes,
                              .max_age_ms = config->default_retention.max_age_ns / NS_PER_MS,
                              .dedupe_window_ms =
                                  config->default_retention.dedupe_window_ns / NS_PER_MS,
                              .expire_newest = config->default_retention.expire_newest},
        .flush_store = daemon_flush_store,
        .flush_store_context = daemon,
        .submit_job = daemon_submit_job,
        .job_context = daemon,
        .data_dir = &daemon->boot.dir,
        .judge = dispatch_judge,
        .judge_context = daemon->dispatch,
        .on_change = dispatch_on_change,
        .on_change_context = daemon->dispatch,
    };
    random_bytes(&options.seed, sizeof(options.seed));
    random_bytes(options.new_cluster_id, sizeof(options.new_cluster_id));
    uint64_t digest = node_restored_digest(daemon->boot.chat);
    if (digest != 0) {
        store_u64(options.new_cluster_id + NODE_DIGEST_OFFSET, digest);
        cluster_id_mark_restored(options.new_cluster_id, (uint64_t)clock_wall_ms(clock_system()));
    } else if (node_is_fresh(daemon->boot.wal, daemon->boot.chat)) {
        start_watch_step("backups.dir or backups.s3");
        options.refuses_bootstrap =
            series_guard_check_bootstrap(config, daemon->bootstrap_refusal,
                                         sizeof(daemon->bootstrap_refusal)) != 0;
        start_watch_step("cluster.data_dir");
    }
    char reason[256] = "";
    int rc = node_create(&options, &daemon->node, reason, sizeof(reason));
    cluster_time_expect(); /* a time that the node has taken from its log is not confirmed either */
    if (rc != 0) {
        snprintf(error, error_size, "%s: %s", config->cluster.data_dir, reason);
    }
    return rc;
}

static void take_note(void *context, raft_member from, struct bytes note)
{
    if (!dispatch_verify_take_note(context, from, note) &&
        !cluster_take_erasure_note(context, from, note) &&
        !cluster_take_report(context, from, note) && !agreement_take_note(context, from, note) &&
        !keyring_take_note(context, note) && !provisioning_take_note(context, from, note) &&
        !calls_take_note(context, from, note)) {
        dispatch_take_note(context, from, note);
    }
}

static int send_note(void *context, int to, struct bytes note)
{
    struct daemon *daemon = context;
    int rc = peer_send_note(daemon->peer, to, note);
    if (rc == 0) {
        node_wake(daemon->node); /* notes leave with its turns */
    }
    return rc;
}

static void note_missed(void *context, const char *asker_id, const char *asker_addr,
                        const struct peer_missing *missing)
{
    struct daemon *daemon = context;
    if (wipe_guard_note_missed(&daemon->wipe_guard, daemon->node, asker_id, asker_addr, missing)) {
        mailbox_wake(&daemon->bell);
    }
}

static enum peer_tls_mode peer_tls_mode(const struct config *config)
{
    switch (config->peer_tls.mode) {
    case CONFIG_PEER_TLS_PERMISSIVE:
        return PEER_TLS_PERMISSIVE;
    case CONFIG_PEER_TLS_REQUIRED:
        return PEER_TLS_REQUIRED;
    default:
        return PEER_TLS_OFF;
    }
}

static int create_peer(struct daemon *daemon, char *error, size_t error_size)
{
    const struct config *config = daemon->config;
    const struct wal_hard_state *state = wal_hard_state(daemon->boot.wal);
    struct listen_fault fault;
    struct node_status status;
    node_get_status(daemon->node, &status);
    for (size_t i = 0; i < config->cluster.peer_count; i++) {
        daemon->tls_names[i] = (struct peer_tls_name){config->cluster.peers[i].node_id,
                                                      config->cluster.peers[i].tls_name};
    }
    struct peer_options options = {
        .bind_addr = config->cluster.raft_bind_addr,
        .members = config->cluster.members,
        .member_count = (int)config->cluster.member_count,
        .self = (int)config->cluster.self,
        .is_joining = config->cluster.join_count > 0,
        .incarnation = daemon->boot.incarnation,
        .is_fresh = node_is_fresh(daemon->boot.wal, daemon->boot.chat),
        .restored = node_restored_digest(daemon->boot.chat),
        .command_format = status.announced_format,
        .readable_format = COMMAND_FORMAT_VERSION,
        .format_min = COMMAND_FORMAT_FLOOR,
        .election_timeout_ms = (uint32_t)(config->raft.election_timeout_ns / NS_PER_MS),
        .receiver = {.post = post_event, .context = daemon},
        .take_note = take_note,
        .note_context = daemon->dispatch,
        .note_refusal = daemon_audit_refusal,
        .refusal_context = daemon,
        .note_missed = note_missed,
        .missed_context = daemon,
        .tls_mode = peer_tls_mode(config),
        .tls = daemon->peer_tls,
        .tls_names = daemon->tls_names,
        .tls_name_count = config->cluster.peer_count,
        .fault = &fault,
    };
    memcpy(options.cluster_id, state->cluster_id, sizeof(options.cluster_id));
    int rc = rpc_loop_create("rpc", &daemon->rpc_loop);
    if (rc != 0) {
        snprintf(error, error_size, "cannot start a thread: %s", error_text(rc));
        return rc;
    }
    options.loop = daemon->rpc_loop;
    rc = peer_create(&options, &daemon->peer);
    if (rc == ERR_NOMEM) {
        snprintf(error, error_size, "cannot start: %s", error_text(rc));
    } else if (rc != 0) {
        listen_explain(&fault, options.bind_addr, "other nodes", "cluster.raft_bind_addr", error,
                       error_size);
    }
    if (rc != 0) {
        return rc;
    }
    node_attach(daemon->node, peer_transport(daemon->peer));
    dispatch_set_notes(daemon->dispatch, send_note, daemon);
    return 0;
}

static void get_peer_counts(void *context, struct dispatch_peer_counts *out)
{
    const struct daemon *daemon = context;
    struct peer_stats stats;
    peer_get_stats(daemon->peer, &stats);
    *out = (struct dispatch_peer_counts){.messages_sent = stats.messages_sent,
                                         .messages_dropped = stats.messages_dropped,
                                         .connects = stats.connects};
}

static void get_turn_delays(void *context, struct latency_counts *out)
{
    const struct daemon *daemon = context;
    rpc_loop_turn_delays(daemon->rpc_loop, out);
}

static void get_store_sizes(void *context, struct dispatch_store_sizes *out)
{
    const struct daemon *daemon = context;
    struct chat_backing *backing = chat_hold_store(daemon->boot.chat);
    struct store *store = chat_backing_store(backing);
    struct store_stats stats;
    store->ops->get_stats(store, &stats);
    chat_release_store(daemon->boot.chat, backing);
    *out = (struct dispatch_store_sizes){.bytes = stats.bytes_used, .free_bytes = stats.bytes_free};
}

static int create_provider(struct daemon *daemon, char *error, size_t error_size)
{
    struct provider_config *config;
    daemon->fetch = fetch_create();
    int rc = provider_config_read(&daemon->config->auth, &config, error, error_size);
    if (rc == 0) {
        daemon->provider =
            provider_create(daemon->auth, daemon->fetch, daemon->boot.dir.path, config);
    }
    return rc;
}

static int create_dispatch(struct daemon *daemon)
{
    const struct config *config = daemon->config;
    daemon->backups = (struct backup_place){
        .dir = &daemon->boot.dir,
        .chat = daemon->boot.chat,
        .store_kind = &daemon->store.kind,
        .flush_store = daemon_flush_store,
        .flush_store_context = daemon,
    };
    struct dispatch_options options = {
        .chat = daemon->boot.chat,
        .auth = daemon->auth,
        .audit = daemon->audit,
        .provider = daemon->provider,
        .search = daemon->search,
        .self = (int)config->cluster.self,
        .calls = daemon->calls.options,
        .trusted_proxies = &config->trusted_proxies,
        .public_url = config->http_public_url,
        .has_tls = config->tls.cert_file[0] != '\0',
        .has_slack = config->slack_enabled,
        .has_scim = config->scim_enabled,
        .per_client =
            {
                .connections = (uint32_t)config->limits.per_client.connections,
                .calls = (uint32_t)config->limits.per_client.calls,
                .subscriptions = (uint32_t)config->limits.per_client.subscriptions,
                .requests_per_second = (uint32_t)config->limits.per_client.requests_per_second,
                .burst = (uint32_t)config->limits.per_client.burst,
                /* Half of what a port may use for uploads. */
                .uploads = config->limits.memory_bytes / 8 / DISPATCH_UPLOAD_BYTES_MAX,
                .channels_per_day = config->limits.per_client.channels_per_day,
                .bytes_per_day = config->limits.per_client.bytes_per_day,
            },
        .end_users = {.sends_per_second = config->limits.end_users.sends_per_second,
                      .bytes_per_day = config->limits.end_users.bytes_per_day,
                      .file_bytes = config->limits.end_users.file_bytes},
        .max_payload_bytes = (uint32_t)config->limits.max_payload_bytes,
        .per_hook = {.requests_per_second = (uint32_t)config->webhooks.posts_per_second,
                     .burst = (uint32_t)config->webhooks.burst},
        .file_bytes_max = config->files.max_bytes,
        .file_quota_bytes = config->files.quota_bytes,
        .file_share_bytes = config->files.quota_per_user_bytes,
        .s3 = daemon->s3,
        .s3_bucket = config->files.s3.bucket,
        .s3_prefix = config->files.s3.prefix,
        .s3_keep_deleted_ns = config->files.s3.keep_deleted_ns,
        .raft_addr = config->cluster.members[config->cluster.self].raft_addr,
        .incoming_hook_share = config->webhooks.max_incoming_per_user,
        .outgoing_hook_share = config->webhooks.max_outgoing_per_user,
        .reader_count = READER_THREADS,
        .election_timeout_ns = config->raft.election_timeout_ns,
        .backups = &daemon->backups,
        .jobs = daemon->job_runner,
        .slow_request_ns = config->log.slow_request_ns,
        .get_peer_counts = get_peer_counts,
        .get_turn_delays = get_turn_delays,
        .get_store_sizes = get_store_sizes,
        .get_acme_status = daemon->acme != NULL ? daemon_get_acme_status : NULL,
        .compact = daemon_compact,
        .context = daemon,
    };
    int rc = dispatch_create(&options, &daemon->dispatch);
    const struct job_settings settings = {
        .max_clock_offset_ms = (int64_t)(config->raft.max_clock_offset_ns / NS_PER_MS),
        .find_claims = scheduled_find_claims,
        .review_participant = calls_review_participant,
        .context = daemon->dispatch,
    };
    job_runner_configure(daemon->job_runner, settings);
    if (rc == 0) {
        dispatch_add_metrics(daemon->dispatch, provider_metrics(daemon->provider));
    }
    if (rc == 0 && config->files.has_previews) {
        previews_enable(daemon->dispatch, &daemon->memory, config->files.quota_bytes > 0);
    }
    if (rc == 0 && daemon->search != NULL) {
        dispatch_add_metrics(daemon->dispatch, search_metrics(daemon->search));
    }
    if (rc == 0 && daemon->s3 != NULL) {
        dispatch_add_metrics(daemon->dispatch, s3_metrics(daemon->s3));
    }
    return rc;
}

static int allow_targets(struct daemon *daemon, char *error, size_t error_size)
{
    struct outbound_targets *targets;
    struct push_settings push;
    struct mail_settings mail;
    int rc = daemon_read_hook_targets(daemon->config, &targets, error, error_size);
    if (rc == 0) {
        dispatch_set_hook_targets(daemon->dispatch, targets);
        rc = daemon_read_preview_hosts(daemon->config, &targets, error, error_size);
    }
    if (rc == 0) {
        link_previews_set_hosts(daemon->dispatch, targets);
        rc = daemon_read_push(daemon->config, &push, error, error_size);
    }
    if (rc == 0) {
        dispatch_set_push(daemon->dispatch, &push);
        rc = daemon_read_mail(daemon->config, &mail, error, error_size);
    }
    if (rc == 0) {
        dispatch_set_mail(daemon->dispatch, &mail);
        dispatch_set_language(daemon->dispatch, daemon->config->language);
        cluster_set_erase_within(daemon->dispatch, daemon->config->erase_within_ns / NS_PER_MS);
        daemon_publish_digests(daemon->dispatch, daemon->config, false);
    }
    return rc;
}

static int start_frontends(struct daemon *daemon, char *error, size_t error_size)
{
    const struct config *config = daemon->config;
    daemon->allowed = &daemon->allowed_lists[0];
    daemon_list_allowed(config, daemon->allowed);
    struct frontend_options options = {
        .dispatch = daemon->dispatch,
        .grpc_bind_addr = config->cluster.grpc_bind_addr,
        .http_bind_addr = config->cluster.health_bind_addr,
        .probe_bind_addr = config->http_probe_bind_addr,
        .redirect_bind_addr = config->http_redirect_bind_addr,
        .acme_thumbprint = daemon->acme != NULL ? acme_thumbprint(daemon->acme) : NULL,
        .irc_bind_addr = config->irc.bind_addr,
        .irc_network_name = config->irc.network_name,
        .relay_bind_addr = config->calls.relay_bind_addr,
        .tls = daemon->tls,
        .web_root = config->http_web_root,
        .token_url = config->http_token_url,
        .forbids_offline_copy = !config->http_allows_offline_copy,
        .public_url = config->http_public_url,
        .has_reflection = config->grpc_reflection,
        .has_mcp = config->mcp_enabled,
        .has_slack = config->slack_enabled,
        .has_scim = config->scim_enabled,
        .has_search = config->search.is_enabled,
        .has_relay = daemon->calls.options.has_relay,
        .http_threads = (uint32_t)config->http_threads,
        .max_payload_bytes = (uint32_t)config->limits.max_payload_bytes,
        .max_frame_bytes = (uint32_t)config->limits.max_frame_bytes,
        .max_file_bytes = config->files.quota_bytes > 0 ? config->files.max_bytes : 0,
        .max_connections = (uint32_t)config->limits.max_connections,
        .max_subscriptions = (uint32_t)config->limits.max_subscriptions_per_connection,
        .max_calls = (uint32_t)config->limits.max_calls,
        .max_calls_per_connection = (uint32_t)config->limits.max_calls_per_connection,
        .max_header_bytes = (uint32_t)config->http_max_header_bytes,
        .idle_timeout_ms = (uint32_t)(config->http_idle_timeout_ns / NS_PER_MS),
        .heartbeat_ms = WEBSOCKET_HEARTBEAT_MS,
        .memory = &daemon->memory,
        .allowed = daemon->allowed->lists,
    };
#ifndef RAFTOGRAM_FRONTEND_MCP
    if (config->mcp_enabled) {
        log_warn("daemon", "mcp.enabled is ignored: this program was built without MCP",
                 LOG_STR("event", "frontend_not_built"));
    }
#endif
#ifndef RAFTOGRAM_FRONTEND_SLACK
    if (config->slack_enabled) {
        log_warn("daemon", "slack.enabled is ignored: this program was built without Slack's API",
                 LOG_STR("event", "frontend_not_built"));
    }
#endif
#ifndef RAFTOGRAM_FRONTEND_IRC
    if (config->irc.bind_addr[0] != '\0') {
        log_warn("daemon", "irc.bind_addr is ignored: this program was built without IRC",
                 LOG_STR("event", "frontend_not_built"), LOG_STR("address", config->irc.bind_addr));
    }
#endif
    for (size_t i = 0; daemon_frontends[i] != NULL; i++) {
        int rc = daemon_frontends[i]->start(&options, &daemon->instances[i], error, error_size);
        if (rc != 0) {
            return rc;
        }
        daemon->instance_count++;
    }
    return 0;
}

static int open_tls(struct daemon *daemon, char *error, size_t error_size)
{
    const struct config *config = daemon->config;
    const struct tls_files clients = daemon_tls_files(config);
    const struct tls_files nodes = daemon_peer_tls_files(config);
    int rc = 0;
    start_watch_step("the files of certificates, keys, users and credentials");
    daemon->reload.stamp = daemon_stamp_files(daemon);
    start_watch_step("the files of tls and peer_tls");
    if (config->tls.cert_file[0] != '\0') {
        rc = tls_create(&clients, &daemon->tls, error, error_size);
    }
    if (rc == 0 && config->peer_tls.mode != CONFIG_PEER_TLS_OFF) {
        rc = tls_nodes_create(&nodes, &daemon->peer_tls, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_create_acme(config, daemon->acme_names, &daemon->acme, error, error_size);
    }
    return rc;
}

/* Runs while the store is converted. Keeps systemd's start timeout from ending a conversion that
 * makes progress. */
static bool is_start_cancelled(void *context)
{
    struct daemon *daemon = context;
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns >= daemon->start_extended_ns + NS_PER_S) {
        daemon->start_extended_ns = now_ns;
        (void)sd_notify(0, "EXTEND_TIMEOUT_USEC=300000000");
    }
    return daemon_is_stop_pending();
}

/* Opens everything; on error the caller closes what is open. */
static int open_modules(struct daemon *daemon, char *error, size_t error_size)
{
    const struct config *config = daemon->config;
    struct boot_options boot = {
        .data_dir = config->cluster.data_dir,
        .node_id = config->cluster.node_id,
        .is_alone = config->cluster.peer_count == 1, /* one that joined has others */
        .store_kind = &daemon->store.kind,
        .is_cancelled = is_start_cancelled,
        .context = daemon,
    };
    store_lmdb_kind_init(&daemon->store, config->limits.store_size_bytes);
    store_lmdb_install_fault_handler();
    budget_init(&daemon->memory, config->limits.memory_bytes);
    start_watch_step("cluster.data_dir and backups.dir or backups.s3");
    int rc = series_guard_check(config, error, error_size);
    if (rc == 0) {
        rc = open_tls(daemon, error, error_size);
    }
    if (rc == 0) {
        start_watch_step("the files of auth, and audit.file");
        rc = daemon_open_guard(daemon, error, error_size);
    }
    if (rc == 0) {
        atomic_store(&daemon->memory.has_subjects, auth_is_on(daemon->auth));
        start_watch_step("the credentials and CAs of files.s3");
        rc = daemon_create_s3(&config->files.s3, false, &daemon->s3, error, error_size);
    }
    if (rc == 0) {
        start_watch_step("calls.turn.secret_file");
        rc = daemon_read_calls(config, &daemon->calls, error, error_size);
    }
    if (rc == 0) {
        start_watch_step("the log and the store in cluster.data_dir");
        rc = boot_open(&boot, &daemon->boot, error, error_size);
    }
    if (rc == 0) {
        wipe_guard_init(&daemon->wipe_guard, &daemon->boot.dir,
                        config->cluster.members[config->cluster.self].raft_addr);
        rc = wipe_guard_check_dir(&daemon->boot.dir, error, error_size);
    }
    if (rc == 0) {
        snprintf(error, error_size, "cannot start: not enough memory or threads");
        rc = mailbox_init(&daemon->bell);
    }
    if (rc == 0 && data_dir_is_removed(&daemon->boot.dir)) {
        atomic_store(&daemon->is_removed, true);
        return ERR_CLOSED;
    }
    if (rc == 0) {
        rc = daemon_check_auth_mode(daemon, config, error, error_size);
    }
    if (rc == 0) {
        start_watch_step("the files of identity providers");
        rc = create_provider(daemon, error, error_size);
    }
    if (rc == 0) {
        start_watch_step("the search index in cluster.data_dir");
        rc = daemon_open_search(daemon, error, error_size);
    }
    if (rc == 0) {
        rc = job_runner_create(feature_jobs, &daemon->job_runner);
    }
    if (rc == 0) {
        rc = create_dispatch(daemon);
    }
    if (rc == 0) {
        start_watch_step("the credentials and CAs of webhooks, push and mail");
        rc = allow_targets(daemon, error, error_size);
    }
    if (rc == 0) {
        start_watch_step("cluster.data_dir");
        rc = provider_start(daemon->provider);
    }
    if (rc == 0) {
        rc = daemon_start_log(daemon);
    }
    if (rc == 0) {
        rc = create_node(daemon, error, error_size);
    }
    if (rc == 0) {
        dispatch_attach(daemon->dispatch, daemon->node);
        start_watch_step("cluster.raft_bind_addr");
        rc = create_peer(daemon, error, error_size);
    }
    if (rc == 0) {
        start_watch_step("cluster.data_dir");
        rc = daemon_start_backups(daemon, error, error_size);
    }
    if (rc == 0) {
        daemon_load_acme(daemon);
        start_watch_step("the addresses for clients, and http.web_root");
        rc = start_frontends(daemon, error, error_size);
    }
    if (rc == 0 && daemon->acme != NULL && !isolation_is_on()) {
        rc = acme_start(daemon->acme);
    }
    if (rc == 0) {
        start_watch_step("cluster.data_dir");
        rc = daemon_start_store(daemon);
    }
    if (rc == 0) {
        rc = daemon_start_jobs(daemon);
    }
    if (rc == 0) {
        rc = dispatch_start_mail(daemon->dispatch);
    }
    if (rc == 0) {
        rc = daemon_start_reloads(daemon);
    }
    return rc;
}

static void close_modules(struct daemon *daemon)
{
    if (daemon->rpc_loop != NULL) {
        rpc_loop_set_turn(daemon->rpc_loop, NULL, NULL);
    }
    if (daemon->node != NULL && daemon->instance_count > 0) {
        node_fail_all(daemon->node); /* no turn will complete their calls */
    }
    bool is_reload_over = daemon_stop_reloads(daemon);
    daemon_stop_frontends(daemon);
    bool is_provider_over = provider_stop(daemon->provider);
    bool is_acme_over = daemon_stop_acme(daemon);
    bool is_job_over = daemon_stop_jobs(daemon);
    bool is_store_over = daemon_stop_store(daemon);
    is_store_over &= search_stop(daemon->search);
    if (daemon->peer != NULL) {
        dispatch_set_notes(daemon->dispatch, NULL, NULL);
        peer_stop(daemon->peer);
    }
    if (daemon->node != NULL) {
        node_fail_all(daemon->node);
    }
    bool is_log_over = daemon_stop_log(daemon);
    bool is_backup_over = daemon->dispatch == NULL || backups_stop_schedule(daemon->dispatch);
    if (!is_job_over || !is_store_over || !is_log_over || !is_reload_over || !is_provider_over ||
        !is_acme_over || !is_backup_over) {
        /* The thread still uses what would be closed now, and may be interrupted anywhere: exiting
         * is as safe. */
        log_info("daemon", !is_log_over || !is_store_over || !is_provider_over || !is_acme_over
                               ? "the disk hangs: not waiting for it"
                           : !is_job_over    ? "a snapshot is left unfinished"
                           : !is_backup_over ? "a backup is left unfinished"
                                             : "a reload is left unfinished");
        (void)log_flush(LOG_LAST_WORDS_MS);
        _exit(0);
    }
    if (daemon->dispatch != NULL) {
        dispatch_remove_metrics(daemon->dispatch, provider_metrics(daemon->provider));
    }
    if (daemon->dispatch != NULL && daemon->search != NULL) {
        dispatch_remove_metrics(daemon->dispatch, search_metrics(daemon->search));
    }
    if (daemon->dispatch != NULL && daemon->s3 != NULL) {
        dispatch_remove_metrics(daemon->dispatch, s3_metrics(daemon->s3));
    }
    dispatch_destroy(daemon->dispatch);
    s3_destroy(daemon->s3);
    search_destroy(daemon->search);
    provider_destroy(daemon->provider);
    fetch_destroy(daemon->fetch);
    daemon_close_guard(daemon);
    job_runner_destroy(daemon->job_runner);
    node_destroy(daemon->node);
    peer_destroy(daemon->peer);
    rpc_loop_destroy(daemon->rpc_loop);
    mailbox_finish(&daemon->bell);
    boot_close(&daemon->boot);
    store_lmdb_kind_finish(&daemon->store);
    acme_destroy(daemon->acme);
    tls_destroy(daemon->tls);
    tls_nodes_destroy(daemon->peer_tls);
    config_destroy(daemon->reload.config);
}

/* ---- the node's turns ---- */

/* Marks a damaged store at once. The process ends after leadership had time to move, and the
 * next start repairs the store if it can. */
static void notice_damage(struct daemon *daemon, uint64_t now_ns)
{
    bool is_outvoted = node_is_outvoted(daemon->node);
    if (atomic_load(&daemon->damage_since_ns) != 0 ||
        (!chat_is_damaged(daemon->boot.chat) && !is_outvoted)) {
        return;
    }
    log_error("daemon", "the store is damaged: this node ends",
              LOG_STR("event", "store_damage_exit"));
    struct chat_backing *backing = chat_hold_store(daemon->boot.chat);
    struct store *store = chat_backing_store(backing);
    if (is_outvoted) {
        (void)daemon->store.kind.mark_outvoted(store); /* else it is outvoted again */
    } else {
        daemon->store.kind.mark_suspect(store);
    }
    chat_release_store(daemon->boot.chat, backing);
    if (node_fatal(daemon->node) == NULL) {
        node_set_damaged(daemon->node);
    }
    atomic_store(&daemon->damage_since_ns, now_ns);
    mailbox_wake(&daemon->bell);
    node_wake(daemon->node);
}

/* Marks the data_dir: this node never starts again with it. */
static void notice_removal(struct daemon *daemon)
{
    if (atomic_load(&daemon->is_removed) || !node_is_removed(daemon->node)) {
        return;
    }
    int rc = data_dir_mark_removed(&daemon->boot.dir);
    if (rc != 0) {
        log_error("daemon",
                  "the data_dir cannot be marked as removed: the next start asks the "
                  "cluster again",
                  LOG_STR("reason", error_text(rc)));
    }
    atomic_store(&daemon->is_removed, true);
    mailbox_wake(&daemon->bell);
}

/* Raises the thread's priority for a while after a late turn, so that heartbeats wait neither
 * for our other threads nor for other programs. A permanent raise would cost throughput: a
 * thread that always runs at once finds less work at a time, and 64 reads in flight took a third
 * more processor time. Without the permission nothing happens. */
static void hurry_when_late(struct daemon *daemon, uint64_t now_ns)
{
    uint64_t late_ns = daemon->config->raft.heartbeat_interval_ns / 2;
    bool is_late = rpc_loop_turn_delay_ns(daemon->rpc_loop) > late_ns;
    if (is_late) {
        daemon->hurry_until_ns = now_ns + PRIORITY_LATE_NS;
        rpc_loop_refuse_visits(daemon->rpc_loop, daemon->hurry_until_ns);
    }
    bool is_hurrying = now_ns < daemon->hurry_until_ns;
    if (is_hurrying != daemon->is_hurrying) {
        id_t thread = (id_t)rpc_loop_thread_id(daemon->rpc_loop);
        daemon->is_hurrying = is_hurrying;
        if (is_hurrying) {
            daemon->usual_priority = getpriority(PRIO_PROCESS, thread);
        }
        (void)setpriority(PRIO_PROCESS, thread,
                          is_hurrying ? PRIORITY_LATE : daemon->usual_priority);
    }
}

/* On the loop's thread. */
static uint64_t turn_node(void *context)
{
    struct daemon *daemon = context;
    if (atomic_load(&daemon->is_node_over)) {
        return UINT64_MAX;
    }
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    hurry_when_late(daemon, now_ns);
    uint64_t deadline_ns = node_turn(daemon->node, now_ns);
    notice_removal(daemon);
    wipe_guard_note_bootstrap(&daemon->wipe_guard, daemon->node);
    notice_damage(daemon, now_ns); /* first, because a damaged row may be what ended the node */
    if (node_fatal(daemon->node) != NULL || node_has_refused_bootstrap(daemon->node) ||
        daemon_finds_accounts_late(daemon)) {
        node_fail_all(
            daemon->node); /* else frontends that are being stopped would wait indefinitely */
        atomic_store(&daemon->is_node_over, true);
        mailbox_wake(&daemon->bell);
        return UINT64_MAX;
    }
    uint64_t leave_ns = daemon_leave(daemon, now_ns);
    deadline_ns = leave_ns < deadline_ns ? leave_ns : deadline_ns;
    uint64_t give_up_ns = daemon_give_up(daemon, now_ns);
    deadline_ns = give_up_ns < deadline_ns ? give_up_ns : deadline_ns;
    /* The published status is judged by the time of the last turn, so an idle node turns too. */
    uint64_t interval_ns = daemon->config->raft.election_timeout_ns / 2;
    interval_ns = interval_ns < TURN_INTERVAL_MAX_NS ? interval_ns : TURN_INTERVAL_MAX_NS;
    if (deadline_ns <= now_ns) {
        return 0; /* at once, and not with the loop's next millisecond */
    }
    return deadline_ns < now_ns + interval_ns ? deadline_ns : now_ns + interval_ns;
}

/* ---- the main thread ---- */

/* Waits for events. Returns the number of a signal that asks to stop, or 0. */
static int wait_for_work(struct daemon *daemon, int signals)
{
    bool is_hasty = daemon->phase != PHASE_SERVING || atomic_load(&daemon->damage_since_ns) != 0;
    uint64_t wait_ns = daemon->watch.interval_ns;
    if (is_hasty && wait_ns > LOOK_INTERVAL_NS) {
        wait_ns = LOOK_INTERVAL_NS;
    }
    const struct timespec timeout = {.tv_nsec = (long)wait_ns};
    struct pollfd fds[] = {{.fd = mailbox_fd(&daemon->bell), .events = POLLIN},
                           {.fd = signals, .events = POLLIN}};
    (void)ppoll(fds, 2, &timeout, NULL);
    struct list none;
    list_init(&none);
    (void)mailbox_drain(&daemon->bell, &none);
    return daemon_read_signal(daemon, signals);
}

/* Returns an error if the node cannot continue; `error` gets the reason. */
static int find_failure(struct daemon *daemon, uint64_t now_ns, char *error, size_t error_size)
{
    const char *dir = daemon->config->cluster.data_dir;
    int store_error = atomic_load(&daemon->store_error);
    uint64_t damage_since_ns = atomic_load(&daemon->damage_since_ns);
    if (atomic_load(&daemon->is_node_over)) {
        if (atomic_load(&daemon->has_late_accounts)) {
            return daemon_check_auth_mode(daemon, daemon->config, error, error_size);
        }
        if (node_has_refused_bootstrap(daemon->node)) {
            snprintf(error, error_size, "%s", daemon->bootstrap_refusal);
            return ERR_EXISTS;
        }
        if (node_is_superseded(daemon->node)) {
            daemon_begin_again(daemon); /* returns only if it cannot */
        }
        snprintf(error, error_size, "%s: %s", dir, node_fatal(daemon->node));
        return ERR_IO;
    }
    if (store_error != 0) {
        snprintf(error, error_size, "%s: the store cannot be written: %s", dir,
                 error_text(store_error));
        return ERR_IO;
    }
    if (damage_since_ns != 0 && now_ns >= damage_since_ns + DAMAGE_LINGER_NS) {
        snprintf(error, error_size, "%s: the store is damaged: %s", dir,
                 daemon->config->cluster.peer_count != 1
                     ? "start the node again to repair it"
                     : "a cluster of one can rebuild it only from a complete log; if the next "
                       "start is refused, restore a backup, or save what is intact with -salvage "
                       "FILE -skip-damaged and restore that");
        return ERR_CORRUPT;
    }
    return wipe_guard_check(&daemon->wipe_guard, error, error_size);
}

static int serve(struct daemon *daemon, int signals, char *error, size_t error_size)
{
    rpc_loop_set_long_turn(daemon->rpc_loop, daemon->config->raft.heartbeat_interval_ns / 2);
    rpc_loop_set_turn(daemon->rpc_loop, turn_node, daemon);
    daemon_begin_watch(daemon);
    for (;;) {
        uint64_t now_ns = clock_monotonic_ns(clock_system());
        int rc = find_failure(daemon, now_ns, error, error_size);
        if (rc != 0 || daemon->phase == PHASE_STOPPED) {
            return rc;
        }
        int signal = wait_for_work(daemon, signals);
        now_ns = clock_monotonic_ns(clock_system());
        if (signal != 0) {
            log_info("daemon", "stopping", LOG_I64("signal", signal));
            daemon_begin_stop(daemon, now_ns);
        }
        if (atomic_load(&daemon->is_removed) && daemon->phase == PHASE_SERVING) {
            log_warn("daemon",
                     "this node was removed from the cluster: stopping; to use the host "
                     "again, start with an empty data_dir and cluster.join",
                     LOG_STR("event", "node_removed"));
            daemon_begin_stop(daemon, now_ns);
        }
        daemon_watch_node(daemon, now_ns);
        backups_log_silence(daemon->dispatch);
        dispatch_start_hooks_if_needed(daemon->dispatch);
        dispatch_start_push_if_needed(daemon->dispatch);
        dispatch_start_missed_if_needed(daemon->dispatch);
        daemon_go_on_stopping(daemon, now_ns);
    }
}

static void raise_file_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

int daemon_run(const struct config *config, const char *config_path, char *error, size_t error_size)
{
    struct daemon *daemon = calloc(1, sizeof(*daemon));
    if (daemon == NULL) {
        snprintf(error, error_size, "out of memory");
        return ERR_NOMEM;
    }
    daemon->config = config;
    daemon->config_path = config_path;
    log_set_common("node", config->cluster.node_id);
    raise_file_limit();
    int signals = daemon_open_signals();
    log_hold();
    int rc = signals < 0 ? ERR_IO : open_modules(daemon, error, error_size);
    start_watch_end();
    bool is_open = rc == 0;
    if (is_open) {
        log_release(false);
        peer_start(daemon->peer);
        (void)sd_notify(0, "READY=1");
        log_info(
            "daemon", "serving", LOG_STR("event", "serving"), LOG_STR("version", RAFTOGRAM_VERSION),
            LOG_STR("commit", version_commit), LOG_STR("grpc", config->cluster.grpc_bind_addr),
            LOG_STR("http", config->cluster.health_bind_addr),
            LOG_STR("raft", config->cluster.raft_bind_addr), LOG_STR("irc", config->irc.bind_addr));
        daemon_warn_of_exposure(config);
        daemon_log_isolation(config);
        rc = serve(daemon, signals, error, error_size);
        if (rc != 0) {
            /* After a failed log write an orderly end is not safe, since a later fsync may
             * succeed without effect. */
            char line[2048];
            snprintf(line, sizeof(line), "raftogram: %s", error);
            log_plain(line);
            (void)log_flush(LOG_LAST_WORDS_MS);
            _exit(1);
        }
    }
    close_modules(daemon);
    if (!is_open) {
        log_release(true); /* the caller prints the reason */
    }
    if (!is_open && atomic_load(&daemon->is_removed)) {
        char line[PATH_MAX + 160];
        snprintf(line, sizeof(line),
                 "raftogram: %s: this node was removed from its cluster; to use the host again, "
                 "start with an empty data_dir and cluster.join",
                 config->cluster.data_dir);
        log_plain(line);
        rc = 0;
    }
    if (rc == ERR_CLOSED && daemon_is_stop_pending()) {
        rc = 0; /* the start was cancelled */
    }
    if (signals >= 0) {
        close(signals);
    }
    free(daemon);
    return rc;
}
