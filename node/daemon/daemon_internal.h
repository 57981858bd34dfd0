/* Inside the daemon: the running process, and what the files of this folder share. */
#ifndef RAFTOGRAM_DAEMON_INTERNAL_H
#define RAFTOGRAM_DAEMON_INTERNAL_H

#include "acme/acme.h"
#include "base/mailbox.h"
#include "config/config.h"
#include "daemon/reload_request.h"
#include "daemon/wipe_guard.h"
#include "dispatch/frontend.h"
#include "dispatch/service.h"
#include "driver/boot.h"
#include "driver/node.h"
#include "driver/snapshots/backup_source.h"
#include "driver/snapshots/snapshot_jobs.h"
#include "peer/peer.h"
#include "s3/s3.h"
#include "services/hooks/hooks.h"
#include "services/mail/mail.h"
#include "services/push/push.h"
#include "store/lmdb.h"
#include "tls/nodes.h"
#include "tls/tls.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FRONTENDS_MAX 4

enum stop_phase {
    PHASE_SERVING,
    PHASE_DRAINING,  /* leadership is handed over, what is pending completes */
    PHASE_LINGERING, /* no longer the leader: late writes are told who is */
    PHASE_REFUSING,  /* writes keep arriving: they are not forwarded either */
    PHASE_LEAVING,   /* writes keep arriving: the process ends between two of them */
    PHASE_STOPPED,
};

/* watch.c's; the main thread. */
struct daemon_watch {
    uint64_t interval_ns;
    uint64_t look_ns;     /* when the next look is due */
    uint64_t watchdog_ns; /* WatchdogSec; 0: none */
    uint64_t fed_ns;
    uint64_t fed_turn_ns;
    char status[400]; /* last status sent to systemd */
};

/* log_thread.c's. */
struct daemon_log {
    struct log_writer writer;
    pthread_t thread;
    bool has_thread;
    pthread_mutex_t lock;
    pthread_cond_t begun;
    pthread_cond_t done;
    struct wal_write *write; /* the next one */
    atomic_bool is_done;
    bool is_awaited; /* the node's thread waits for `done` */
    bool is_stopping;
};

#define DAEMON_TURN_SECRET_BYTES_MAX 1024

struct daemon_calls {
    struct dispatch_calls_options options; /* points to the other fields */
    const char *turn_urls[CONFIG_TURN_URLS_MAX];
    uint8_t secret[DAEMON_TURN_SECRET_BYTES_MAX];
};

/* The allowed pages and hosts of a configuration. */
struct daemon_allowed {
    const char *origins[2 * CONFIG_ORIGINS_MAX];
    const char *hosts[CONFIG_HOSTS_MAX];
    char host_name[CONFIG_HOST_BYTES_MAX + 1]; /* of this machine */
    struct frontend_allowed lists;             /* of these */
};

/* The connections of clients that wait for a reload. */
struct daemon_reload_requests {
    int connections[RELOAD_REQUESTS_MAX];
    size_t count;
};

/* reload.c's; its thread, except where it says otherwise. */
struct daemon_reload {
    pthread_t thread;
    bool has_thread;
    struct mailbox bell;   /* any thread */
    atomic_bool is_asked;  /* any thread: by SIGHUP or -reload */
    atomic_bool is_ending; /* any thread */
    uint64_t stamp;        /* of the files when they were read last; set before the thread starts */
    atomic_uint_fast64_t done; /* any thread */
    atomic_uint_fast64_t failed;
    atomic_bool is_rejected; /* any thread: by the last reload, or by the next start */
    pthread_mutex_t lock;    /* guards `requests` */
    struct daemon_reload_requests requests;
    struct metric_source metrics;
    struct config *config; /* the file as it was read last; NULL: daemon->config */
};

/* Of the compactions that a node does by itself. */
struct daemon_compaction {
    atomic_bool is_running;
    uint64_t next_ns;    /* when to look again */
    uint64_t since_slot; /* the first slot in which it was due; 0: it is not */
    uint64_t slot_ms;    /* of since_slot */
    bool is_postponed;   /* it is due, but a voter is down */
    /* Of compactions that follow an import. */
    uint64_t imported_count; /* chat_imported_count() at the last check */
    uint64_t imported_ns;    /* when that changed */
    /* Of compactions that make a full node writable again. */
    uint64_t rescued_index; /* what was freed up to this entry has been dealt with */
    uint64_t rescue_ns;     /* when the last one began; 0 after it has ended */
    uint64_t rest_until_ns;
};

/* The file that holds the reserve of the data_dir's volume. */
struct daemon_reserve {
    /* Counts of its resizes, so that a measurement that overlaps one can be discarded. */
    atomic_uint resizes_begun;
    atomic_uint resizes_ended;
    atomic_bool is_lent; /* a compaction uses its space */
    uint64_t next_ns;    /* store thread: when to refill it */
};

struct daemon {
    const struct config *config;
    struct store_lmdb_kind store; /* the kind of store; used through store.kind */
    struct boot boot;
    struct node *node;
    struct peer *peer;
    /* The peers' loop. Its thread also runs the node's turns, so that one thread decodes a peer's
     * message, writes the log and acknowledges. Nothing that clients send runs on it. */
    struct rpc_loop *rpc_loop;
    uint64_t hurry_until_ns; /* these three: the loop's thread */
    bool is_hurrying;
    int usual_priority;
    struct auth *auth;
    struct fetch *fetch;
    struct provider *provider;
    struct audit *audit;   /* NULL: no audit file */
    struct search *search; /* NULL: search is off */
    struct s3 *s3;         /* NULL: files.s3 is off */
    struct daemon_calls calls;
    struct dispatch *dispatch;
    struct budget memory;       /* limits.memory */
    struct tls *tls;            /* clients'; NULL: plain */
    struct tls_nodes *peer_tls; /* NULL: plain */
    struct acme *acme;          /* NULL: ACME is off */
    const char *acme_names[CONFIG_ACME_NAMES_MAX];
    struct metric_source acme_metrics;
    struct peer_tls_name tls_names[CLUSTER_MEMBERS_MAX];
    struct daemon_reload reload;
    void *instances[FRONTENDS_MAX];
    size_t instance_count;
    const char *config_path;        /* for config_load(); NULL: the default one */
    struct daemon_allowed *allowed; /* the present one of two */
    struct daemon_allowed allowed_lists[2];

    struct daemon_log log;
    struct wipe_guard wipe_guard;

    pthread_t store_thread;
    bool has_store_thread;
    struct mailbox store_bell;
    atomic_bool is_store_stopping;
    atomic_bool is_flush_wanted; /* of all that is applied */
    atomic_int store_error;
    uint64_t scrub_ns; /* when the next slice is due: store thread */
    uint64_t sweep_ns; /* when the next step is due: store thread */
    uint64_t learn_ns; /* the same of learning client ids */
    struct job_runner *job_runner;
    struct daemon_reserve reserve;
    struct daemon_compaction compaction;   /* store thread */
    atomic_uint_least64_t damage_since_ns; /* 0: no damage is known */

    pthread_t job_thread;
    bool has_job_thread;
    struct mailbox jobs;
    atomic_bool is_job_thread_stopping;
    struct node_files files;
    struct backup_place backups;

    /* The main thread waits for signals and on this mailbox. */
    struct mailbox bell;
    atomic_bool is_removed; /* from the cluster: the process ends in order */
    bool was_ready;         /* these two: see daemon_finds_accounts_late() */
    atomic_bool has_late_accounts;
    char bootstrap_refusal[CONFIG_ERROR_BYTES_MAX]; /* the error, should all voters be empty */
    atomic_bool is_node_over;         /* node_fatal() has the reason; no turn follows */
    atomic_uint_least64_t leave_ns;   /* time limit for leaving; 0: not leaving */
    atomic_uint_least64_t give_up_ns; /* 0: not wanted */
    uint64_t hung_up_ns;              /* the loop's thread */

    enum stop_phase phase;
    uint64_t phase_since_ns;
    uint64_t requests_seen;
    uint64_t requests_seen_ns;
    struct daemon_watch watch;
    bool is_debugging;          /* by SIGUSR1 */
    uint64_t start_extended_ns; /* when systemd was last asked for more time to start */
    uint64_t signals_ignored;
    uint64_t ignored_line_ns[NSIG]; /* time of the last line about each signal */
};

/* The frontends that this program was built with, with NULL after the last. daemon->instances
 * has the same order. */
extern const struct frontend *const daemon_frontends[];

/* log_thread.c */

/* Main thread, while opening, before the node is created. Errors: ERR_NOMEM. */
int daemon_start_log(struct daemon *daemon);
/* Main thread, after the node's last turn and before the node is destroyed. Returns false if the
 * disk hangs. Does nothing if the thread was never started. */
bool daemon_stop_log(struct daemon *daemon);

/* store_thread.c */

/* Main thread, while opening. Errors: ERR_NOMEM. */
int daemon_start_store(struct daemon *daemon);
/* Main thread, while closing: waits for the thread's end. Returns false if the disk hangs: the log
 * has what the store lacks. Does nothing if the thread was never started. */
bool daemon_stop_store(struct daemon *daemon);
/* The node's thread, as node_options.flush_store: `context` is the daemon. */
void daemon_flush_store(void *context);

/* snapshot_thread.c */

/* Main thread, while opening. Errors: ERR_NOMEM. */
int daemon_start_jobs(struct daemon *daemon);
/* Main thread, after the node's last turn. False: the job that runs cannot be ended in time.
 * Does nothing if the thread was never started. */
bool daemon_stop_jobs(struct daemon *daemon);
/* The node's thread, as node_options.submit_job: `context` is the daemon. Takes the job. */
void daemon_submit_job(void *context, struct node_job *job);
/* Ends the running job soon, and every later one: before the process ends. */
void daemon_cancel_jobs(struct daemon *daemon);
/* Compacts the store. `done` is called on the node's thread. Errors: ERR_NOMEM: it is not called.
 */
int daemon_compact(void *context, bool is_erasing,
                   void (*done)(void *work, int rc, const char *reason), void *work);

/* compaction.c */

/* Compacts the store if that is due. Returns when to ask again. Store thread. */
uint64_t daemon_consider_compaction(struct daemon *daemon, uint64_t now_ns);

/* search_index.c */

/* Main thread, while opening, before anything is applied. Errors: ERR_NOMEM, ERR_IO. */
int daemon_open_search(struct daemon *daemon, char *error, size_t error_size);

/* calls.c */

/* Reads calls.turn.secret_file. `out` must not move, and `config` must outlive it. */
int daemon_read_calls(const struct config *config, struct daemon_calls *out, char *error,
                      size_t error_size);

/* certificate.c */

/* Reads the files of tls.acme, as acme_create(). `*out` is NULL if ACME is off. `names` must
 * outlive it. */
int daemon_create_acme(const struct config *config, const char *names[CONFIG_ACME_NAMES_MAX],
                       struct acme **out, char *error, size_t error_size);
/* Main thread, while opening, before the frontends: serves the stored certificate, and adds the
 * metrics. */
void daemon_load_acme(struct daemon *daemon);
/* Main thread. False: its thread hangs with a file, and may still use everything. */
bool daemon_stop_acme(struct daemon *daemon);
/* As dispatch_options.get_acme_status: `context` is the daemon. */
void daemon_get_acme_status(void *context, struct dispatch_acme_status *out);

/* exposure.c */

/* Refuses `config`, that of the start or of a reload, if it lacks auth.mode although the data has
 * accounts or a client port is open. Errors: ERR_INVALID, with the error written. */
int daemon_check_auth_mode(const struct daemon *daemon, const struct config *config, char *error,
                           size_t error_size);
/* The accounts may be only in the log, or on other nodes, so a start without auth.mode looks for
 * them until the node has caught up. True: the node must end. On the loop's thread. */
bool daemon_finds_accounts_late(struct daemon *daemon);

/* Main thread, after the start. */
void daemon_warn_of_exposure(const struct config *config);

/* reload.c */

/* Returns a number that changes when a file does that a reload reads. */
uint64_t daemon_stamp_files(const struct daemon *daemon);
/* Main thread, while opening. Errors: ERR_NOMEM, ERR_IO. */
int daemon_start_reloads(struct daemon *daemon);
/* Asks for a reload. Main thread. */
void daemon_reload_soon(struct daemon *daemon);
/* The same for the signal of -reload, whose sender gets the result. Main thread. */
void daemon_reload_and_respond(struct daemon *daemon, const struct signalfd_siginfo *signal);
/* Main thread. False: the thread hangs with a file, and may use everything still. Does nothing if
 * it was never started. */
bool daemon_stop_reloads(struct daemon *daemon);

/* settings.c */

/* `out` must not move. */
void daemon_list_allowed(const struct config *config, struct daemon_allowed *out);
struct tls_files daemon_tls_files(const struct config *config);
struct tls_files daemon_peer_tls_files(const struct config *config);
/* Reads webhooks.allowed_hosts and ca_file, as outbound_targets_create(). */
int daemon_read_hook_targets(const struct config *config, struct outbound_targets **out,
                             char *error, size_t error_size);
/* The same for link_previews.allowed_hosts. */
int daemon_read_preview_hosts(const struct config *config, struct outbound_targets **out,
                              char *error, size_t error_size);
/* The same for the section `mail`. Its relay is NULL if mail is off. */
int daemon_read_mail(const struct config *config, struct mail_settings *out, char *error,
                     size_t error_size);
/* The same for the section `push`. Its targets are NULL if push is off. */
int daemon_read_push(const struct config *config, struct push_settings *out, char *error,
                     size_t error_size);
/* Creates the client for files.s3, which must outlive it, unless that is off. It sends nothing. */
int daemon_create_s3(const struct config_s3 *config, bool is_quiet, struct s3 **out, char *error,
                     size_t error_size);

/* signals.c */

/* Main thread: a descriptor that is readable when a signal waits, or -1. */
int daemon_open_signals(void);
/* Main thread: the number of a signal that asks to stop, or 0 when none waits; the others are read
 * and ignored. */
int daemon_read_signal(struct daemon *daemon, int signals);
/* Main thread: true if a signal that asks to stop waits to be read. */
bool daemon_is_stop_pending(void);

/* again.c */

/* Main thread, after the node's last turn: sets the data aside and starts this program again, which
 * ends the process. Returns only if that fails. */
void daemon_begin_again(struct daemon *daemon);

/* guard.c */

/* Main thread, while opening: daemon->auth and daemon->audit. On error the caller closes what is
 * open. Errors: those of auth_open() and audit_open_file(). */
int daemon_open_guard(struct daemon *daemon, char *error, size_t error_size);
/* Main thread, after dispatch was destroyed. */
void daemon_close_guard(struct daemon *daemon);
struct auth_rules;
/* The reload's thread. Reads keys, users and roles, and opens the audit file again; `*audit_fd`
 * stays -1 without one. Errors as of daemon_open_guard(). */
int daemon_prepare_guard(struct daemon *daemon, const struct config *config,
                         struct auth_rules **rules, int *audit_fd, char *error, size_t error_size);
/* Puts them in place of the old ones, and takes them. */
void daemon_commit_guard(struct daemon *daemon, struct auth_rules *rules, int audit_fd);
/* Notes a reload in the audit file. */
void daemon_audit_reload(struct daemon *daemon, const char *result);
/* As peer_options.note_refusal: `context` is the daemon. */
void daemon_audit_refusal(void *context, const char *node_id, const char *address);

/* watch.c */

/* Main thread, before the first look. */
void daemon_begin_watch(struct daemon *daemon);
/* Main thread, every daemon->watch.interval_ns. */
void daemon_watch_node(struct daemon *daemon, uint64_t now_ns);

/* stop.c */

/* Main thread, at a signal: the first starts the stop, the second ends it without lingering. */
void daemon_begin_stop(struct daemon *daemon, uint64_t now_ns);
/* Main thread, repeatedly: enters the next phase when it is due. */
void daemon_go_on_stopping(struct daemon *daemon, uint64_t now_ns);
/* The loop's thread, after a turn. Once every call that arrived is answered, closes all
 * connections and exits as if killed, which loses nothing. Returns when to call it again. */
uint64_t daemon_leave(struct daemon *daemon, uint64_t now_ns);
/* The loop's thread, after a turn. While the frontends close, completes overdue calls with their
 * outcome as far as it is known, so that no call ends without an answer. Returns when to call it
 * again. */
uint64_t daemon_give_up(struct daemon *daemon, uint64_t now_ns);
/* Main thread: waits for running calls for a limited time, ends the rest and frees the
 * frontends. */
void daemon_stop_frontends(struct daemon *daemon);

#endif
