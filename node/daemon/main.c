/* The daemon's command line. See daemon.c for what it runs. */
#include "base/errors.h"
#include "base/home.h"
#include "base/isolation.h"
#include "base/log.h"
#include "base/random.h"
#include "base/table_hash.h"
#include "base/version.h"
#include "chat/command.h"
#include "config/config.h"
#include "config/environment.h"
#include "daemon/check.h"
#include "daemon/daemon.h"
#include "daemon/isolated.h"
#include "daemon/reload_request.h"
#include "daemon/restore.h"
#include "daemon/salvage.h"
#include "daemon/start_watch.h"
#include "previews/preview.h"
#include "storage/wal.h"
#include "json/json.h"

#include <fcntl.h>
#include <getopt.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define EXIT_FAILED 1
#define EXIT_USAGE 2
#define EXIT_DAMAGE_SKIPPED 3
#define RELOAD_TIMEOUT_S 60

struct arguments {
    const char *config_path;         /* NULL: the default one */
    const char *ignored_config_path; /* of an earlier -config; NULL: none */
    const char *dump_path;
    const char *restore_path;
    const char *salvage_path;
    const char *reload_text;
    pid_t reload_pid; /* 0: no -reload */
    bool is_dev;
    bool is_check;
    bool is_version;
    bool is_isolated;
    bool keeps_credentials;
    bool skips_damaged;
};

static const char usage[] =
    "Usage: raftogram [-config FILE] [-dev] [-check-config] [-restore FILE [-keep-credentials]]\n"
    "                 [-salvage OUT [-skip-damaged]] [-dump-log DIR] [-reload PID]\n"
    "                 [-isolated] [-version] [-help]\n"
    "\n"
    "One node of a raftogram cluster.\n"
    "\n"
    "  -config FILE    the configuration (default " CONFIG_PATH_DEFAULT "; RAFTOGRAM_CONFIG)\n"
    "  -dev            logs for people instead of JSON (RAFTOGRAM_DEV, any non-empty value)\n"
    "  -isolated       serve on loopback only, and act on nothing outside: no peers, mail, push,\n"
    "                  hooks, certificate orders, backups or writes to S3; also with -restore\n"
    "  -check-config   check the configuration and every file that it names, and exit\n"
    "  -reload PID     reload that running node; fail if it rejects a file or would not start\n"
    "  -restore FILE   fill the empty data_dir from a backup and exit; then start all nodes\n"
    "  -keep-credentials\n"
    "                  with -restore: the backup's tokens, invites and webhooks stay valid\n"
    "  -salvage OUT    write a backup from the data_dir of a stopped node and exit\n"
    "  -skip-damaged   with -salvage: leave out what is damaged, and name it\n"
    "  -dump-log DIR   print the log in DIR (the data_dir of a stopped node) and exit\n"
    "  -version        print the version and exit\n"
    "  -help           print this and exit\n"
    "\n"
    "Every key of the configuration can be set by the environment too, where it wins over the\n"
    "file: RAFTOGRAM_CLUSTER__NODE_ID is cluster.node_id.\n"
    "\n"
    "Flags take one or two dashes, and -config=FILE works too.\n"
    "Exit codes: 0 clean, 1 run-time failure, 2 usage or configuration error,\n"
    "3 -skip-damaged found damage, and the backup is written.\n";

static bool is_set(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0';
}

/* Expands a `~` that the shell has left, as in -restore=~/file. `*path` may be NULL. */
static bool expand_path(const char **path, char out[PATH_MAX])
{
    if (*path == NULL) {
        return true;
    }
    const char *reason = home_expand(*path, out, PATH_MAX);
    if (reason != NULL) {
        fprintf(stderr, "raftogram: \"%s\" %s\n", *path, reason);
        return false;
    }
    *path = out;
    return true;
}

static bool parse_reload(struct arguments *arguments)
{
    if (arguments->is_isolated) {
        fputs("raftogram: -reload cannot isolate a running node; restart it with -isolated\n",
              stderr);
        return false;
    }
    char *end;
    const long pid = strtol(arguments->reload_text, &end, 10);
    if (*end != '\0' || pid <= 0 || pid > INT_MAX) {
        fputs("raftogram: -reload needs the process id of a node; see raftogram -help\n", stderr);
        return false;
    }
    arguments->reload_pid = (pid_t)pid;
    return true;
}

/* Each of these flags does one thing and exits, so a second one would be skipped. */
static bool has_one_job(const struct arguments *arguments)
{
    const char *const jobs[] = {
        arguments->reload_text != NULL ? "reload" : NULL,
        arguments->salvage_path != NULL ? "salvage" : NULL,
        arguments->is_check ? "check-config" : NULL,
        arguments->restore_path != NULL ? "restore" : NULL,
        arguments->dump_path != NULL ? "dump-log" : NULL,
        arguments->is_version ? "version" : NULL,
    };
    const char *first = NULL;
    for (size_t i = 0; i < sizeof(jobs) / sizeof(jobs[0]); i++) {
        if (first != NULL && jobs[i] != NULL) {
            fprintf(stderr, "raftogram: -%s excludes -%s; run one at a time\n", first, jobs[i]);
            return false;
        }
        first = first != NULL ? first : jobs[i];
    }
    return true;
}

/* Returns an exit code, or -1 to continue. */
static int check_arguments(struct arguments *arguments)
{
    static char paths[3][PATH_MAX];
    if (!has_one_job(arguments)) {
        return EXIT_USAGE;
    }
    if (arguments->is_version) {
        /* Scripts compare all of stdout with the version, so the commit goes to stderr. */
        printf("raftogram %s\n", RAFTOGRAM_VERSION);
        fflush(stdout);
        fprintf(stderr, "commit %s\n", version_commit);
        return 0;
    }
    if (arguments->config_path == NULL && is_set("RAFTOGRAM_CONFIG")) {
        arguments->config_path = getenv("RAFTOGRAM_CONFIG");
    }
    if (arguments->reload_text != NULL && !parse_reload(arguments)) {
        return EXIT_USAGE;
    }
    const char *out = arguments->salvage_path;
    if (out != NULL && (out[0] == '\0' || strcmp(out, "-") == 0)) {
        fputs("raftogram: -salvage needs the name of a new file; see raftogram -help\n", stderr);
        return EXIT_USAGE;
    }
    if (arguments->keeps_credentials && arguments->restore_path == NULL) {
        fputs("raftogram: -keep-credentials needs -restore FILE; see raftogram -help\n", stderr);
        return EXIT_USAGE;
    }
    if (arguments->skips_damaged && out == NULL) {
        fputs("raftogram: -skip-damaged needs -salvage OUT; see raftogram -help\n", stderr);
        return EXIT_USAGE;
    }
    bool is_expanded = expand_path(&arguments->dump_path, paths[0]) &&
                       expand_path(&arguments->restore_path, paths[1]) &&
                       expand_path(&arguments->salvage_path, paths[2]);
    return is_expanded ? -1 : EXIT_USAGE;
}

/* Takes the value of a flag that names what to work on. Returns false if it has another one. */
static bool take_once(const char *flag, const char **value)
{
    if (*value != NULL && strcmp(*value, optarg) != 0) {
        fprintf(
            stderr,
            "raftogram: -%s is given more than once, but takes one value; see raftogram -help\n",
            flag);
        return false;
    }
    *value = optarg;
    return true;
}

/* The last -config applies, so that the default of a wrapper or a container can be changed. */
static void take_config(struct arguments *arguments)
{
    if (arguments->config_path != NULL && strcmp(arguments->config_path, optarg) != 0) {
        arguments->ignored_config_path = arguments->config_path;
    }
    arguments->config_path = optarg;
}

/* Only -config and -dev may be shortened. With the others no ordinary node starts, and whoever
 * types -v or -s reload means something else. */
static bool is_guessed(int option, const char *name, const char *word)
{
    return strchr("cd:?", option) == NULL && strcspn(word + strspn(word, "-"), "=") < strlen(name);
}

/* Returns an exit code, or -1 to continue. */
static int parse_arguments(int argc, char **argv, struct arguments *out)
{
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'},
        {"dev", no_argument, NULL, 'd'},
        {"check-config", no_argument, NULL, 'k'},
        {"dump-log", required_argument, NULL, 'l'},
        {"restore", required_argument, NULL, 'r'},
        {"version", no_argument, NULL, 'v'},
        {"help", no_argument, NULL, 'h'},
        {"salvage", required_argument, NULL, 's'},
        {"keep-credentials", no_argument, NULL, 'K'},
        {"skip-damaged", no_argument, NULL, 'S'},
        {"reload", required_argument, NULL, 'R'},
        {"isolated", no_argument, NULL, 'i'},
        {"h", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    out->is_dev = is_set("RAFTOGRAM_DEV");
    opterr = 0;
    int option;
    int row = 0;
    for (int at = 1; (option = getopt_long_only(argc, argv, "+:", options, &row)) != -1;
         at = optind) {
        switch (is_guessed(option, options[row].name, argv[at]) ? '?' : option) {
        case 'c':
            take_config(out);
            break;
        case 'd':
            out->is_dev = true;
            break;
        case 'i':
            out->is_isolated = true;
            break;
        case 'k':
            out->is_check = true;
            break;
        case 'l':
            if (!take_once("dump-log", &out->dump_path)) {
                return EXIT_USAGE;
            }
            break;
        case 'r':
            if (!take_once("restore", &out->restore_path)) {
                return EXIT_USAGE;
            }
            break;
        case 'R':
            if (!take_once("reload", &out->reload_text)) {
                return EXIT_USAGE;
            }
            break;
        case 'K':
            out->keeps_credentials = true;
            break;
        case 's':
            if (!take_once("salvage", &out->salvage_path)) {
                return EXIT_USAGE;
            }
            break;
        case 'S':
            out->skips_damaged = true;
            break;
        case 'v':
            out->is_version = true;
            break;
        case 'h':
            fputs(usage, stdout);
            return 0;
        case ':':
            fprintf(stderr, "raftogram: %s needs a value; see raftogram -help\n", argv[optind - 1]);
            return EXIT_USAGE;
        default:
            fprintf(stderr, "raftogram: unknown flag %s; see raftogram -help\n", argv[at]);
            return EXIT_USAGE;
        }
    }
    if (optind < argc) {
        fprintf(stderr, "raftogram: unexpected argument \"%s\"; see raftogram -help\n",
                argv[optind]);
        return EXIT_USAGE;
    }
    return check_arguments(out);
}

static void describe_entry(const struct wal_entry *entry, struct buf *out)
{
    if (entry->type != 0) {
        buf_append_text(out, "config change");
    } else if (entry->data.size == 0) {
        buf_append_text(out, "no-op");
    } else {
        command_describe(entry->data, out);
    }
}

/* `dir`: the log's, or the data_dir that it is in. */
static int dump_log(const char *dir)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/identity", dir);
    bool is_data_dir = access(path, F_OK) == 0;
    int length = snprintf(path, sizeof(path), "%s%s", dir, is_data_dir ? "/log" : "");
    int rc = length < (int)sizeof(path) ? wal_dump(fs_posix(), path, describe_entry, STDOUT_FILENO)
                                        : ERR_INVALID;
    if (rc != 0) {
        fprintf(stderr, "raftogram: %s: %s\n", path, error_text(rc));
        return EXIT_FAILED;
    }
    return 0;
}

/* Opens descriptors 0 to 2 if they are closed: else the first files opened would get these
 * numbers, and log lines would be written into them. Libraries open files before main(), hence
 * the section, and system calls instead of functions that libraries may replace. */
static void fill_standard_descriptors(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (syscall(SYS_fcntl, fd, F_GETFD) < 0 &&
            syscall(SYS_openat, AT_FDCWD, "/dev/null", O_RDWR) < 0) {
            (void)syscall(SYS_openat, AT_FDCWD, "/", O_PATH); /* what is written there fails */
        }
    }
}

__attribute__((section(".preinit_array"),
               used)) static void (*const before_libraries)(void) = fill_standard_descriptors;

/* Prints the one line of a failed start. */
static int fail(int code, const char *error)
{
    char line[CONFIG_ERROR_BYTES_MAX + 32];
    snprintf(line, sizeof(line), "raftogram: %s", error);
    log_plain(line);
    (void)log_flush(LOG_LAST_WORDS_MS);
    return code;
}

static void explain_credentials(bool are_kept)
{
    puts(are_kept ? "The backup's tokens and invites stay valid, like its webhooks, even those "
                    "revoked since it was taken. Outgoing webhooks post to their receivers."
                  : "The backup's tokens and invites are void: users must log in again, bots need "
                    "new tokens, and incoming and outgoing webhooks must be created again "
                    "(-keep-credentials keeps them).");
    puts("Passwords, roles and disabled users are as of the backup, with the restrictions that "
         "backup fetch has listed: repeat any later changes.");
}

static void explain_bucket(const struct restore_result *result, bool has_s3)
{
    if (result->object_count > 0 && isolation_is_on()) {
        printf("Files in S3 are not restored, because of -isolated. The backup has %" PRIu64
               ", and the node serves those that are still in files.s3.\n",
               result->object_count);
    } else if (result->object_count > 0 && has_s3) {
        printf("Files in S3: the backup has %" PRIu64 ", and %" PRIu64 " of them were missing from "
               "files.s3 and are restored. Run raftogramctl file verify after the start.\n",
               result->object_count, result->stored_count);
    } else if (result->object_count > 0) {
        printf("Files in S3 are not restored, because files.s3 is not set. The backup has %" PRIu64
               ": to get them, set files.s3, empty the data_dir and restore again.\n",
               result->object_count);
    } else if (result->bucket_file_count > 0) {
        printf("Files in S3 are not restored: %" PRIu64
               " must still be in %s. %s raftogramctl file verify after the start.\n",
               result->bucket_file_count, result->bucket, has_s3 ? "Run" : "Set files.s3, and run");
    }
}

static int restore(const struct config *config, const struct arguments *arguments, char *error,
                   size_t error_size)
{
    struct restore_result result;
    daemon_let_signals_go();
    if (config->cluster.join_count > 0) {
        fprintf(stderr,
                "raftogram: warning: a node with cluster.join never bootstraps a cluster from a "
                "backup. On each voter of "
                "the restored cluster, replace cluster.join with a cluster.peers that lists those "
                "voters. Other nodes start empty and are added "
                "(docs/operate/nodes.md#when-the-voters-are-lost)\n");
    }
    int rc = daemon_restore(config, arguments->restore_path, arguments->keeps_credentials, &result,
                            error, error_size);
    if (rc == 0) {
        printf("%s: %" PRIu64 " channels, %" PRIu64 " messages and %" PRIu64
               " keys are restored; %s\n",
               config->cluster.data_dir, result.backup.channel_count, result.backup.message_count,
               result.backup.value_count,
               isolation_is_on() ? "start this copy with -isolated"
                                 : "do the same on every node, then start all");
    }
    if (rc == 0 && result.stays_with_root) {
        fputs("raftogram: warning: the restored data belongs to root. If the node runs as another "
              "user, chown -R the data_dir\n",
              stderr);
    }
    if (rc == 0) {
        explain_bucket(&result, config->files.s3.endpoint[0] != '\0');
    }
    if (rc == 0 &&
        (config->auth.accounts.is_enabled || arguments->keeps_credentials || result.has_voided)) {
        explain_credentials(arguments->keeps_credentials);
    }
    return rc;
}

static void print_finding(const char *line)
{
    fprintf(stderr, "damaged: %s\n", line);
}

static void print_progress(const char *line)
{
    fprintf(stderr, "raftogram: %s\n", line);
}

/* Returns an error, 0 or EXIT_DAMAGE_SKIPPED. */
static int salvage(const struct config *config, const struct arguments *arguments, char *error,
                   size_t error_size)
{
    const char *path = arguments->salvage_path;
    struct salvage_damage damage = {.report = print_finding, .show_progress = print_progress};
    struct backup_info info;
    log_set_level(LOG_LEVEL_ERROR); /* the other lines would describe the temporary copy */
    int rc = daemon_salvage(config, path, arguments->skips_damaged ? &damage : NULL, &info, error,
                            error_size);
    if (rc == 0) {
        printf("%s: salvaged %" PRIu64 " channels, %" PRIu64 " messages and %" PRIu64
               " keys; last index %" PRIu64 " (term %" PRIu64 ")\n"
               "Writes of the last moments may be missing, or may never have been acknowledged.\n",
               path, info.channel_count, info.message_count, info.value_count, info.index,
               info.term);
    }
    if (rc == 0 && config->files.s3.endpoint[0] != '\0') {
        puts("Files in S3 are neither copied nor checked: run raftogramctl file verify after the "
             "restore.");
    }
    if (rc == 0 && damage.findings > 0) {
        puts("The data_dir is damaged: read the lines that begin with \"damaged:\" before you "
             "restore this backup.");
        return EXIT_DAMAGE_SKIPPED;
    }
    return rc;
}

static int check(const struct config *config, const char *path, char *error, size_t error_size)
{
    daemon_let_signals_go();
    log_set_level(LOG_LEVEL_WARN);
    int rc = daemon_check_config(config, error, error_size);
    if (rc == 0) {
        printf("%s: ok\n", path != NULL ? path : CONFIG_PATH_DEFAULT);
    }
    return rc;
}

static void give_up_reload(int signal)
{
    static const char line[] = "raftogram: the reload has not ended within a minute, and may still "
                               "take effect; check the disks of the node's files\n";
    (void)signal;
    log_last_words(line, sizeof(line) - 1);
    _exit(EXIT_FAILED);
}

/* Returns the exit code. */
static int check_after_reload(const char *config_path, const char *success)
{
    static char error[CONFIG_ERROR_BYTES_MAX];
    static char line[RELOAD_RESULT_BYTES_MAX];
    log_set_level(LOG_LEVEL_ERROR);
    if (daemon_check_beside_node(config_path, error, sizeof(error)) != 0) {
        snprintf(line, sizeof(line),
                 "reloaded, but fix this before the next start with the unit's environment: %s",
                 error);
        return fail(EXIT_FAILED, line);
    }
    puts(success);
    return 0;
}

/* systemd gives ExecReload the environment of the next start, which the node cannot see. If that
 * sets no key, a wrapper in ExecStart may do so, and only the node's own check counts. */
static bool has_keys_from_unit(const struct arguments *arguments)
{
    const char *main_pid = getenv("MAINPID");
    return main_pid != NULL && strtol(main_pid, NULL, 10) == arguments->reload_pid &&
           config_environment_is_set((const char *const *)environ);
}

/* Returns the exit code. */
static int reload(const struct arguments *arguments)
{
    static char path[PATH_MAX];
    static char text[RELOAD_RESULT_BYTES_MAX];
    daemon_let_signals_go();
    (void)sigaction(SIGALRM, &(struct sigaction){.sa_handler = give_up_reload}, NULL);
    alarm(RELOAD_TIMEOUT_S);
    const int rc = reload_request_send(arguments->reload_pid, path, text, sizeof(text));
    if (rc != 0) {
        return fail(EXIT_FAILED, text);
    }
    if (has_keys_from_unit(arguments)) {
        return check_after_reload(path[0] != '\0' ? path : NULL, text);
    }
    puts(text);
    return 0;
}

/* Returns an error, or the exit code. */
static int run(const struct arguments *arguments, const struct config *config, char *error,
               size_t error_size)
{
    if (arguments->is_check) {
        return check(config, arguments->config_path, error, error_size);
    }
    if (arguments->salvage_path != NULL) {
        return salvage(config, arguments, error, error_size);
    }
    log_set_level((enum log_level)config->log.level);
    if (arguments->restore_path != NULL) {
        return restore(config, arguments, error, error_size);
    }
    start_watch_step("the data_dir");
    const int rc = daemon_check_isolation(config, error, error_size);
    start_watch_end();
    return rc != 0 ? rc : daemon_run(config, arguments->config_path, error, error_size);
}

/* Keys the hash tables that clients fill, so that they cannot prepare colliding keys. */
static void set_table_keys(void)
{
    uint64_t keys[2];
    random_bytes(keys, sizeof(keys));
    table_hash_set_key(keys[0]);
    json_set_key(keys[1]);
}

int main(int argc, char **argv)
{
    preview_main(argc, argv);
    daemon_hold_signals();
    struct arguments arguments = {0};
    int code = parse_arguments(argc, argv, &arguments);
    if (code >= 0) {
        return code;
    }
    if (arguments.is_isolated) {
        isolation_begin();
    }
    if (arguments.dump_path != NULL) {
        daemon_let_signals_go();
        return dump_log(arguments.dump_path);
    }
    set_table_keys();
    log_init(arguments.is_dev, LOG_LEVEL_INFO);
    (void)log_start(); /* without memory for a thread the start fails later, and says so */
    if (arguments.ignored_config_path != NULL) {
        log_warn("daemon", "-config is given more than once; only the last file is read",
                 LOG_STR("event", "config_flag_repeated"),
                 LOG_STR("ignored", arguments.ignored_config_path));
    }
    if (arguments.reload_pid != 0) {
        return reload(&arguments);
    }
    struct config *config = NULL;
    static char error[CONFIG_ERROR_BYTES_MAX];
    start_watch_step("the configuration file and http.web_root");
    int rc = daemon_load_config(arguments.config_path, &config, error, sizeof(error));
    start_watch_end();
    if (rc == 0 && arguments.restore_path == NULL && arguments.salvage_path == NULL) {
        rc = daemon_check_choices(config, error, sizeof(error));
    }
    if (rc != 0) {
        config_destroy(config);
        return fail(EXIT_USAGE, error);
    }
    rc = run(&arguments, config, error, sizeof(error));
    config_destroy(config);
    (void)signal(SIGCHLD, SIG_DFL); /* at exit, LeakSanitizer waits for a child */
    if (rc < 0) {
        return fail(EXIT_FAILED, error);
    }
    (void)log_flush(LOG_LAST_WORDS_MS);
    return rc;
}
