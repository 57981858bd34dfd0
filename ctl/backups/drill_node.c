/* Configures, starts and stops the drill's node. */
#include "backups/drill_node.h"

#include "base/clock.h"
#include "base/progress.h"
#include "base/unconst.h"
#include "cli/complain.h"
#include "cli/stop.h"
#include "fetch/downloader.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define PROGRAM "raftogram"
#define CONFIG_NAME "drill.yaml"
#define LOG_NAME "drill.log"
#define VARIABLES "RAFTOGRAM_"
#define SHOWN_LOG_BYTES_MAX 4096
#define POLL_MS 20
#define PROBE_MS 1000
#define PROBE_BYTES_MAX 4096
#define SERVE_MINUTES_MAX 10 /* from the node's start to its end */
#define EXIT_NOT_FOUND 127

enum { PORT_RAFT, PORT_GRPC, PORT_HTTP, PORTS };

struct port {
    int fd;
    unsigned number;
};

/* ---- the process ---- */

/* Prefers the program that was installed with this one to that in $PATH, which sudo replaces. */
static const char *find_program(char out[PATH_MAX])
{
    char own[PATH_MAX];
    if (realpath("/proc/self/exe", own) == NULL) {
        return PROGRAM;
    }
    const char *folder = dirname(own);
    /* In the portable archive, libexec/ has the loaders, and bin/ the scripts that run them. */
    const char *last = strrchr(folder, '/');
    const bool is_loader = last != NULL && strcmp(last, "/libexec") == 0;
    const int size = snprintf(out, PATH_MAX, "%s%s/" PROGRAM, folder, is_loader ? "/../bin" : "");
    return size < PATH_MAX && access(out, X_OK) == 0 ? out : PROGRAM;
}

/* They would win over the drill's configuration, and may name the real data_dir. */
static void drop_variables(void)
{
    char **kept = environ;
    for (char **entry = environ; *entry != NULL; entry++) {
        if (strncmp(*entry, VARIABLES, strlen(VARIABLES)) != 0) {
            *kept++ = *entry;
        }
    }
    *kept = NULL;
}

/* `flag` may be NULL. Returns -1 with errno. */
static pid_t spawn(const struct drill_folder *folder, const char *flag, int log_fd)
{
    char path[PATH_MAX];
    char *const words[] = {unconst(find_program(path)), unconst("-isolated"), unconst("-config"),
                           unconst(CONFIG_NAME),        unconst(flag),        NULL};
    const pid_t parent = getpid();
    const pid_t child = fork();
    if (child != 0) {
        return child;
    }
    (void)setsid(); /* Ctrl-C is for the drill, which then ends this process */
    const bool is_tied = prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent;
    if (is_tied && fchdir(folder->fd) == 0 && dup2(log_fd, STDOUT_FILENO) >= 0 &&
        dup2(log_fd, STDERR_FILENO) >= 0) {
        drop_variables();
        (void)execvp(words[0], words);
    }
    _exit(EXIT_NOT_FOUND);
}

static void show_log(int fd)
{
    char text[SHOWN_LOG_BYTES_MAX + 1];
    const off_t start = lseek(fd, 0, SEEK_END) - SHOWN_LOG_BYTES_MAX;
    const ssize_t size = pread(fd, text, SHOWN_LOG_BYTES_MAX, start > 0 ? start : 0);
    text[size > 0 ? size : 0] = '\0';
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (line[0] != '\0') {
            complain("  %s", line);
        }
    }
}

static bool is_ready(const char *url)
{
    const struct fetch_request request = {
        .url = url, .timeout_ms = PROBE_MS, .response_bytes_max = PROBE_BYTES_MAX};
    struct downloader *downloader = NULL;
    struct download response;
    const int sink = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (sink < 0) {
        return false;
    }
    const bool has_responded = downloader_create(&downloader) == 0 &&
                               downloader_get(downloader, &request, sink, &response) == 0;
    downloader_destroy(downloader);
    (void)close(sink);
    return has_responded && response.status == 200;
}

struct step {
    const char *what;
    const char *flag;      /* NULL: the node serves, */
    const char *ready_url; /* and is stopped once this says that it is ready */
};

/* Waits for the end of the process. Returns what went wrong, or NULL. */
static const char *await(const struct step *step, pid_t child, struct progress *progress)
{
    const uint64_t deadline_ns = step->ready_url == NULL ? UINT64_MAX
                                                         : clock_monotonic_ns(clock_system()) +
                                                               NS_PER_S * 60 * SERVE_MINUTES_MAX;
    bool awaits_ready = step->ready_url != NULL;
    int status = -1;
    while (waitpid(child, &status, WNOHANG) == 0) {
        if (stop_is_wanted() || clock_monotonic_ns(clock_system()) > deadline_ns) {
            (void)kill(child, SIGKILL);
            (void)waitpid(child, NULL, 0);
            return stop_is_wanted() ? "interrupted" : "it took too long";
        }
        if (awaits_ready && is_ready(step->ready_url)) {
            awaits_ready = false;
            (void)kill(child, SIGTERM);
        }
        progress_show(progress, 0);
        stop_wait(POLL_MS);
    }
    if (WIFSIGNALED(status)) {
        return strsignal(WTERMSIG(status));
    }
    if (WEXITSTATUS(status) == EXIT_NOT_FOUND) {
        return "it cannot be run; install it beside raftogramctl, or in $PATH";
    }
    if (status != 0) {
        return PROGRAM " has failed";
    }
    return awaits_ready ? "it has ended before it was ready" : NULL;
}

static bool run_step(const struct drill_folder *folder, const struct step *step)
{
    const int log_fd = openat(folder->fd, LOG_NAME, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (log_fd < 0) {
        complain("%s: %s", folder->path, strerror(errno));
        return false;
    }
    struct progress progress;
    progress_begin(&progress, step->what, 0);
    const pid_t child = spawn(folder, step->flag, log_fd);
    const char *failure = child < 0 ? strerror(errno) : await(step, child, &progress);
    progress_end(&progress);
    if (failure != NULL) {
        complain("%s: %s", step->what, failure);
        show_log(log_fd);
    }
    (void)close(log_fd);
    return failure == NULL;
}

bool drill_node_check_program(const struct drill_folder *folder)
{
    return run_step(folder, &(struct step){.what = "trying " PROGRAM, .flag = "-version"});
}

/* ---- the configuration: these return false with errno ---- */

/* The kernel gives a bound port to nobody else, yet the node can listen on it. */
static bool reserve_port(struct port *port)
{
    const int on = 1;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    port->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (port->fd < 0 || setsockopt(port->fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
        bind(port->fd, (struct sockaddr *)&address, size) != 0 ||
        getsockname(port->fd, (struct sockaddr *)&address, &size) != 0) {
        return false;
    }
    port->number = ntohs(address.sin_port);
    return true;
}

/* Any user of the host can reach loopback, so the node requires a login, and has no users. */
static bool write_config(const struct drill_folder *folder, const struct config *real,
                         const struct port ports[PORTS])
{
    const int users = openat(folder->fd, "users", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (users < 0 || close(users) != 0) {
        return false;
    }
    const int fd = openat(folder->fd, CONFIG_NAME, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return false;
    }
    const unsigned raft = ports[PORT_RAFT].number, grpc = ports[PORT_GRPC].number;
    const int size = dprintf(
        fd,
        "cluster:\n"
        "  node_id: drill\n"
        "  data_dir: data\n"
        "  raft_bind_addr: 127.0.0.1:%u\n"
        "  grpc_bind_addr: 127.0.0.1:%u\n"
        "  health_bind_addr: 127.0.0.1:%u\n"
        "  peers: [{node_id: drill, raft_addr: '127.0.0.1:%u', grpc_addr: '127.0.0.1:%u'}]\n"
        "  max_format: %" PRIu64 "\n"
        "limits: {store_size: %" PRIu64 "}\n"
        "auth: {mode: required, users_file: users}\n"
        "http: {threads: 1}\n"
        "log: {level: error}\n",
        raft, grpc, ports[PORT_HTTP].number, raft, grpc, real->cluster.max_format,
        real->limits.store_size_bytes);
    return close(fd) == 0 && size > 0;
}

static bool restore_and_serve(const struct drill_folder *folder, unsigned http_port)
{
    const struct step restore = {.what = "restoring", .flag = "-restore=" DRILL_BACKUP_NAME};
    if (!run_step(folder, &restore)) {
        return false;
    }
    (void)unlinkat(folder->fd, DRILL_BACKUP_NAME, 0);
    char url[64];
    (void)snprintf(url, sizeof(url), "http://127.0.0.1:%u/readyz", http_port);
    return run_step(folder, &(struct step){.what = "starting a node", .ready_url = url});
}

bool drill_node_run(const struct drill_folder *folder, const struct config *real)
{
    struct port ports[PORTS];
    bool has_ports = true;
    for (size_t i = 0; i < PORTS; i++) {
        has_ports &= reserve_port(&ports[i]);
    }
    bool has_served = false;
    if (has_ports && write_config(folder, real, ports)) {
        has_served = restore_and_serve(folder, ports[PORT_HTTP].number);
    } else {
        complain("cannot configure a node on 127.0.0.1 in %s: %s", folder->path, strerror(errno));
    }
    for (size_t i = 0; i < PORTS; i++) {
        if (ports[i].fd >= 0) {
            (void)close(ports[i].fd);
        }
    }
    return has_served;
}
