/* Reads certificates, CAs and the configuration again while the node serves: at SIGHUP, for
 * -reload, and when a file has changed. All files are taken or none. A thread of its own does it,
 * since a file may be on a disk that hangs. Open connections go on with what they began with.
 *
 * The row of each key says whether it changes in a running node (config/reader.h). Other changes
 * are checked and reported, and take effect at the next start. */
#include "auth/auth.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/thread.h"
#include "daemon/check.h"
#include "daemon/daemon.h"
#include "daemon/daemon_internal.h"
#include "daemon/digests.h"
#include "daemon/expiry.h"
#include "daemon/guard.h"
#include "daemon/isolated.h"
#include "provider/provider.h"
#include "services/hooks/hooks.h"
#include "services/languages/languages.h"
#include "services/link_previews/link_previews.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LOOK_INTERVAL_NS (30 * NS_PER_S)
/* A changed file is read when it has stayed as it is for so long: somebody may be writing it. */
#define SETTLE_NS (2 * NS_PER_S)
#define SETTLE_LOOKS_MAX 15
#define END_GRACE_S 1
#define NOT_RELOADED "not reloaded, and the node keeps its settings: "

/* ---- changes ---- */

static uint64_t add_stamp(uint64_t sum, const char *path)
{
    struct stat status;
    if (path[0] == '\0') {
        return sum;
    }
    if (stat(path, &status) != 0) {
        return checksum64_seed(sum, "", 1);
    }
    const uint64_t parts[] = {
        (uint64_t)status.st_dev,          (uint64_t)status.st_ino,
        (uint64_t)status.st_size,         (uint64_t)status.st_mtim.tv_sec,
        (uint64_t)status.st_mtim.tv_nsec, (uint64_t)status.st_ctim.tv_sec,
        (uint64_t)status.st_ctim.tv_nsec,
    };
    return checksum64_seed(sum, parts, sizeof(parts));
}

static uint64_t stamp_config_file(const struct daemon *daemon)
{
    return add_stamp(0, daemon->config_path != NULL ? daemon->config_path : CONFIG_PATH_DEFAULT);
}

static void stamp_file(void *sum, const char *path)
{
    *(uint64_t *)sum = add_stamp(*(uint64_t *)sum, path);
}

uint64_t daemon_stamp_files(const struct daemon *daemon)
{
    const struct config *latest =
        daemon->reload.config != NULL ? daemon->reload.config : daemon->config;
    uint64_t sum = stamp_config_file(daemon);
    config_walk_watched_files(daemon->config, latest, stamp_file, &sum);
    return sum;
}

/* ---- figures ---- */

struct reload_figures {
    uint64_t certificate_expiry;
    uint64_t peer_certificate_expiry;
    uint64_t tls_full_handshakes;
    uint64_t tls_resumed_handshakes;
    uint64_t file_reloads;
    uint64_t file_reloads_failed;
    bool is_rejected;
};

static const struct metric rows[] = {
    METRIC_ROW(
        METRIC_GAUGE, reload_figures, certificate_expiry, "certificate_expiry_timestamp_seconds",
        "When the certificate for clients or an issuer expires, since 1970; 0: there is none."),
    METRIC_ROW(
        METRIC_GAUGE, reload_figures, peer_certificate_expiry,
        "peer_certificate_expiry_timestamp_seconds",
        "When the certificate for other nodes or an issuer expires, since 1970; 0: there is none."),
    METRIC_ROW(METRIC_COUNTER, reload_figures, tls_full_handshakes, "tls_full_handshakes_total",
               "TLS handshakes of clients that began a session."),
    METRIC_ROW(METRIC_COUNTER, reload_figures, tls_resumed_handshakes,
               "tls_resumed_handshakes_total", "TLS handshakes of clients that resumed a session."),
    METRIC_ROW(METRIC_COUNTER, reload_figures, file_reloads, "file_reloads_total",
               "Reloads of certificates and other files that took effect."),
    METRIC_ROW(METRIC_COUNTER, reload_figures, file_reloads_failed, "file_reloads_failed_total",
               "Reloads that were refused because of a faulty file."),
    METRIC_ROW(METRIC_FLAG, reload_figures, is_rejected, "file_reload_rejected",
               "1 while a reload rejects the files on disk, or the next start would."),
};

static void read_figures(void *context, void *out)
{
    const struct daemon *daemon = context;
    int64_t clients_ms = daemon->tls != NULL ? tls_expires_ms(daemon->tls) : 0;
    int64_t nodes_ms = daemon->peer_tls != NULL ? tls_nodes_expires_ms(daemon->peer_tls) : 0;
    const struct tls_counts handshakes =
        daemon->tls != NULL ? tls_count_handshakes(daemon->tls) : (struct tls_counts){0};
    *(struct reload_figures *)out = (struct reload_figures){
        .certificate_expiry = (uint64_t)clients_ms / 1000,
        .peer_certificate_expiry = (uint64_t)nodes_ms / 1000,
        .tls_full_handshakes = handshakes.full,
        .tls_resumed_handshakes = handshakes.resumed,
        .file_reloads = atomic_load(&daemon->reload.done),
        .file_reloads_failed = atomic_load(&daemon->reload.failed),
        .is_rejected = atomic_load(&daemon->reload.is_rejected),
    };
}

static void warn(void *context, struct buf *lines)
{
    const struct daemon *daemon = context;
    daemon_describe_expiry(daemon, lines);
    if (atomic_load(&daemon->reload.is_rejected)) {
        buf_append_text(lines, "CONFIGURATION REJECTED: see its log before the next restart\n");
    }
}

static void offer_metrics(struct daemon *daemon)
{
    daemon->reload.metrics = (struct metric_source){
        .rows = rows,
        .row_count = sizeof(rows) / sizeof(rows[0]),
        .size = sizeof(struct reload_figures),
        .read = read_figures,
        .warn = warn,
        .context = daemon,
    };
    dispatch_add_metrics(daemon->dispatch, &daemon->reload.metrics);
}

/* ---- one reload ---- */

/* What was read and is not in use yet. */
struct candidate {
    struct config *config;
    struct tls_identity *clients;
    struct tls_node_identity *nodes;
    struct auth_rules *rules;
    struct provider_config *provider;
    struct outbound_targets *hook_targets;
    struct outbound_targets *preview_hosts;
    struct push_settings push;
    struct mail_settings mail;
    struct s3_secrets *s3_secrets;
    int audit_fd;   /* -1: no audit file */
    uint64_t stamp; /* of the files that it names, each before it was read */
};

/* What is left of a file that was cut short can be valid, and say nothing of `auth`. So nobody is
 * let in because a file has changed: that has to be asked for. */
static int check_doors(const struct daemon *daemon, const struct config *config, char *error,
                       size_t error_size)
{
    if (!auth_is_on(daemon->auth) || config->auth.mode != AUTH_MODE_OFF) {
        return 0;
    }
    snprintf(error, error_size,
             "auth.mode is off now, which would let everybody in; if that is meant, write "
             "auth.mode: off, and send SIGHUP or restart the node");
    return ERR_INVALID;
}

static int prepare(struct daemon *daemon, bool is_asked, struct candidate *out, char *error,
                   size_t error_size)
{
    const struct tls_files clients = daemon_tls_files(daemon->config);
    const struct tls_files nodes = daemon_peer_tls_files(daemon->config);
    out->stamp = stamp_config_file(daemon);
    int rc = daemon_load_config(daemon->config_path, &out->config, error, error_size);
    if (rc == 0) {
        config_walk_watched_files(daemon->config, out->config, stamp_file, &out->stamp);
    }
    if (rc == 0 && !is_asked) {
        rc = check_doors(daemon, out->config, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_check_choices(out->config, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_check_auth_mode(daemon, out->config, error, error_size);
    }
    if (rc == 0 && daemon->tls != NULL) {
        rc = tls_prepare(&clients, &out->clients, error, error_size);
    }
    if (rc == 0 && daemon->peer_tls != NULL) {
        rc = tls_nodes_prepare(daemon->peer_tls, &nodes, daemon_peer_tls_name(daemon->config),
                               &out->nodes, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_prepare_guard(daemon, out->config, &out->rules, &out->audit_fd, error,
                                  error_size);
    }
    if (rc == 0) {
        rc = provider_config_read(&out->config->auth, &out->provider, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_read_hook_targets(out->config, &out->hook_targets, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_read_preview_hosts(out->config, &out->preview_hosts, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_read_push(out->config, &out->push, error, error_size);
    }
    if (rc == 0) {
        rc = daemon_read_mail(out->config, &out->mail, error, error_size);
    }
    if (rc == 0 && out->mail.relay != NULL && daemon->config->http_public_url[0] == '\0') {
        snprintf(error, error_size, "mail.url needs http.public_url, which only a restart sets");
        rc = ERR_INVALID;
    }
    if (rc == 0 && daemon->s3 != NULL) {
        const struct config_s3 *s3 = &daemon->config->files.s3;
        rc =
            s3_secrets_read(s3->credentials_file, s3->ca_file, &out->s3_secrets, error, error_size);
    }
    return rc;
}

static void discard(struct candidate *candidate)
{
    tls_discard(candidate->clients);
    tls_nodes_discard(candidate->nodes);
    auth_release(candidate->rules);
    provider_config_release(candidate->provider);
    outbound_targets_release(candidate->hook_targets);
    outbound_targets_release(candidate->preview_hosts);
    outbound_targets_release(candidate->push.targets);
    mail_relay_release(candidate->mail.relay);
    s3_secrets_destroy(candidate->s3_secrets);
    if (candidate->audit_fd >= 0) {
        close(candidate->audit_fd);
    }
    config_destroy(candidate->config);
}

static void commit_config(struct daemon *daemon, struct config *config)
{
    struct daemon_allowed *next = &daemon->allowed_lists[daemon->allowed == daemon->allowed_lists];
    daemon_list_allowed(config, next);
    for (size_t i = 0; i < daemon->instance_count; i++) {
        if (daemon->instances[i] != NULL && daemon_frontends[i]->set_allowed != NULL) {
            daemon_frontends[i]->set_allowed(daemon->instances[i], &next->lists);
        }
    }
    daemon->allowed = next;
    daemon_publish_digests(daemon->dispatch, config, true);
    log_set_level((enum log_level)config->log.level);
    config_destroy(daemon->reload.config);
    daemon->reload.config = config;
}

static void commit(struct daemon *daemon, struct candidate *candidate)
{
    if (candidate->clients != NULL) {
        tls_commit(daemon->tls, candidate->clients);
    }
    if (candidate->nodes != NULL) {
        tls_nodes_commit(daemon->peer_tls, candidate->nodes);
    }
    daemon_commit_guard(daemon, candidate->rules, candidate->audit_fd);
    provider_reconfigure(daemon->provider, candidate->provider);
    dispatch_set_hook_targets(daemon->dispatch, candidate->hook_targets);
    link_previews_set_hosts(daemon->dispatch, candidate->preview_hosts);
    dispatch_set_push(daemon->dispatch, &candidate->push);
    dispatch_set_mail(daemon->dispatch, &candidate->mail);
    dispatch_set_language(daemon->dispatch, candidate->config->language);
    if (candidate->s3_secrets != NULL) {
        s3_set_secrets(daemon->s3, candidate->s3_secrets);
    }
    commit_config(daemon, candidate->config);
    daemon->reload.stamp = candidate->stamp;
}

/* Names the keys whose changes wait for the next start, in the log and in `out`. */
static void report_ignored(const struct config *running, const struct config *read, char *out,
                           size_t out_size)
{
    SCOPED(buf) names = {};
    config_list_restart_keys(running, read, &names);
    if (names.size > 0 || buf_failed(&names)) {
        log_warn("daemon", "the configuration has changes that take effect at the next start",
                 LOG_STR("event", "reload_needs_restart"), LOG_STR("keys", buf_text(&names)));
    }
    snprintf(out, out_size, "%s", buf_text(&names));
}

/* `text` gets the keys that need a restart, or the error. */
static int reload(struct daemon *daemon, bool is_asked, char *text, size_t text_size)
{
    struct candidate candidate = {.audit_fd = -1};
    const char *cause = is_asked ? "SIGHUP" : "a file has changed";
    int rc = prepare(daemon, is_asked, &candidate, text, text_size);
    if (atomic_load(&daemon->reload.is_ending)) {
        discard(&candidate);
        snprintf(text, text_size, "it is stopping");
        return ERR_CLOSED;
    }
    if (rc != 0) {
        atomic_store(&daemon->reload.is_rejected, true);
        discard(&candidate);
        atomic_fetch_add(&daemon->reload.failed, 1);
        daemon_audit_reload(daemon, "FAILED");
        log_error("daemon", "files were not reloaded: the old ones stay in use",
                  LOG_STR("reason", text), LOG_STR("cause", cause),
                  LOG_STR("event", "reload_refused"));
        return rc;
    }
    report_ignored(daemon->config, candidate.config, text, text_size);
    commit(daemon, &candidate);
    atomic_fetch_add(&daemon->reload.done, 1);
    daemon_audit_reload(daemon, "OK");
    log_info("daemon", "files were reloaded", LOG_STR("cause", cause),
             LOG_STR("event", "reloaded"));
    return 0;
}

/* After a reload that took effect. */
static bool would_start(struct daemon *daemon, char *error, size_t error_size)
{
    const int rc =
        daemon_check_next_start(daemon->config, daemon->reload.config, error, error_size);
    atomic_store(&daemon->reload.is_rejected, rc != 0);
    return rc == 0;
}

/* `text` is that of reload(). `line` gets the result for the operator. */
static bool conclude(struct daemon *daemon, int rc, const char *text, char *line, size_t line_size)
{
    char error[CONFIG_ERROR_BYTES_MAX];
    if (rc != 0) {
        snprintf(line, line_size, NOT_RELOADED "%s", text);
        return false;
    }
    if (!would_start(daemon, error, sizeof(error))) {
        log_error("daemon", "files were reloaded, but fix this before the next start",
                  LOG_STR("reason", error), LOG_STR("event", "start_check_failed"));
        snprintf(line, line_size, "reloaded, but fix this before the next start: %s", error);
        return false;
    }
    snprintf(line, line_size, "reloaded%s%s",
             text[0] != '\0' ? "; these keys need a restart: " : "", text);
    return true;
}

/* A request that arrives meanwhile waits for the next reload: this one may have missed its edit. */
static int reload_and_respond(struct daemon *daemon, bool is_asked)
{
    struct daemon_reload *state = &daemon->reload;
    struct daemon_reload_requests requests = {0};
    if (is_asked) {
        pthread_mutex_lock(&state->lock);
        requests = state->requests;
        state->requests.count = 0;
        pthread_mutex_unlock(&state->lock);
    }
    char text[CONFIG_ERROR_BYTES_MAX];
    const int rc = reload(daemon, is_asked, text, sizeof(text));
    char line[RELOAD_RESULT_BYTES_MAX];
    const bool is_success = conclude(daemon, rc, text, line, sizeof(line));
    for (size_t i = 0; i < requests.count; i++) {
        reload_request_respond(requests.connections[i], is_success, line, daemon->config_path);
    }
    return rc;
}

/* ---- the thread ---- */

/* Sleeps until somebody rings, or the time is over. */
static void sleep_at_bell(struct daemon_reload *state, uint64_t time_ns)
{
    struct list none;
    list_init(&none);
    mailbox_wait(&state->bell, time_ns);
    (void)mailbox_drain(&state->bell, &none);
}

/* Waits until the files do not change any more, or a reload is asked for. */
static void await_settled(const struct daemon *daemon, struct daemon_reload *state)
{
    uint64_t before;
    uint64_t stamp = daemon_stamp_files(daemon);
    int looks = 0;
    do {
        before = stamp;
        sleep_at_bell(state, SETTLE_NS);
        stamp = daemon_stamp_files(daemon);
    } while (stamp != before && ++looks < SETTLE_LOOKS_MAX && !atomic_load(&state->is_asked) &&
             !atomic_load(&state->is_ending));
}

static void *run_reloads(void *context)
{
    struct daemon *daemon = context;
    struct daemon_reload *state = &daemon->reload;
    bool is_auth_changed = false;
    int rc = 0; /* of the last reload */
    struct expiry_log expiry = {0};
    while (!atomic_load(&state->is_ending)) {
        daemon_log_expiry(daemon, &expiry);
        sleep_at_bell(state, LOOK_INTERVAL_NS);
        const bool is_early = rc == ERR_BUSY; /* a certificate was not valid yet: try it again */
        bool has_changed = is_early || daemon_stamp_files(daemon) != state->stamp ||
                           (auth_has_changed(daemon->auth) && !is_auth_changed);
        if (has_changed && !atomic_load(&state->is_asked) && !atomic_load(&state->is_ending)) {
            await_settled(daemon, state);
        }
        bool is_asked = atomic_exchange(&state->is_asked, false);
        if (!atomic_load(&state->is_ending) && (is_asked || has_changed)) {
            state->stamp = daemon_stamp_files(daemon);
            rc = reload_and_respond(daemon, is_asked);
            is_auth_changed = auth_has_changed(daemon->auth); /* it was not read: reported once */
        } else if (rc == 0 && atomic_load(&state->is_rejected) && !atomic_load(&state->is_ending)) {
            /* The cause may be gone without a change of a watched file. */
            char error[CONFIG_ERROR_BYTES_MAX];
            (void)would_start(daemon, error, sizeof(error));
        }
    }
    return NULL;
}

int daemon_start_reloads(struct daemon *daemon)
{
    struct daemon_reload *state = &daemon->reload;
    int rc = mailbox_init(&state->bell);
    if (rc != 0) {
        return rc;
    }
    state->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    if (thread_start(&state->thread, "reload", run_reloads, daemon) != 0) {
        mailbox_finish(&state->bell);
        return ERR_NOMEM;
    }
    state->has_thread = true;
    offer_metrics(daemon);
    return 0;
}

void daemon_reload_soon(struct daemon *daemon)
{
    atomic_store(&daemon->reload.is_asked, true);
    mailbox_wake(&daemon->reload.bell);
}

void daemon_reload_and_respond(struct daemon *daemon, const struct signalfd_siginfo *signal)
{
    struct daemon_reload *state = &daemon->reload;
    const int connection = reload_request_accept(signal);
    if (connection < 0) {
        return; /* the client has given up, or will */
    }
    pthread_mutex_lock(&state->lock);
    const bool is_full = state->requests.count == RELOAD_REQUESTS_MAX;
    if (!is_full) {
        state->requests.connections[state->requests.count++] = connection;
    }
    pthread_mutex_unlock(&state->lock);
    if (is_full) {
        reload_request_respond(connection, false,
                               NOT_RELOADED
                               "too many reloads are waiting; check the disks of its files",
                               daemon->config_path);
    }
    daemon_reload_soon(daemon);
}

bool daemon_stop_reloads(struct daemon *daemon)
{
    struct daemon_reload *state = &daemon->reload;
    if (!state->has_thread) {
        return true;
    }
    dispatch_remove_metrics(daemon->dispatch, &state->metrics);
    atomic_store(&state->is_ending, true);
    mailbox_wake(&state->bell);
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += END_GRACE_S;
    if (pthread_clockjoin_np(state->thread, NULL, CLOCK_MONOTONIC, &until) != 0) {
        return false;
    }
    mailbox_finish(&state->bell);
    state->has_thread = false;
    return true;
}
