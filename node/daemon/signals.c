/* Signals: SIGTERM and SIGINT stop the daemon, SIGHUP reloads files, SIGUSR1 switches debug lines.
 * Other signals that would end the process are ignored with a log line, except those that abort it
 * or report a fault. */
#include "base/clock.h"
#include "base/log.h"
#include "daemon/daemon.h"
#include "daemon/daemon_internal.h"

#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define IGNORED_LINE_NS NS_PER_S /* between two lines about one ignored signal */

static const int ignored_signals[] = {
    SIGHUP,  SIGQUIT, SIGUSR1, SIGUSR2,   SIGALRM, SIGVTALRM,
    SIGPROF, SIGIO,   SIGPWR,  SIGSTKFLT, SIGXCPU, SIGXFSZ,
};

static void fill_set(sigset_t *set)
{
    sigemptyset(set);
    sigaddset(set, SIGTERM);
    sigaddset(set, SIGINT);
    sigaddset(set, RELOAD_REQUEST_SIGNAL);
    for (size_t i = 0; i < sizeof(ignored_signals) / sizeof(ignored_signals[0]); i++) {
        sigaddset(set, ignored_signals[i]);
    }
    for (int signal = SIGRTMIN; signal <= SIGRTMAX; signal++) {
        sigaddset(set, signal);
    }
}

void daemon_hold_signals(void)
{
    sigset_t set;
    fill_set(&set);
    (void)sigprocmask(SIG_BLOCK, &set, NULL);
}

void daemon_let_signals_go(void)
{
    sigset_t set;
    fill_set(&set);
    (void)sigprocmask(SIG_UNBLOCK, &set, NULL);
}

int daemon_open_signals(void)
{
    sigset_t set;
    fill_set(&set);
    signal(SIGPIPE, SIG_IGN);
    /* As the first process of a container the daemon inherits those whose parents have ended, such
     * as a probe's. Ignored, they leave no zombies. */
    signal(SIGCHLD, SIG_IGN);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

bool daemon_is_stop_pending(void)
{
    sigset_t pending;
    return sigpending(&pending) == 0 &&
           (sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1);
}

static void tell_ignored(struct daemon *daemon, const struct signalfd_siginfo *info)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    daemon->signals_ignored++;
    uint64_t *line_ns = &daemon->ignored_line_ns[info->ssi_signo];
    if (*line_ns != 0 && now_ns < *line_ns + IGNORED_LINE_NS) {
        return;
    }
    *line_ns = now_ns;
    const char *name = sigabbrev_np((int)info->ssi_signo);
    log_info("daemon", "a signal is ignored", LOG_STR("event", "signal_ignored"),
             LOG_STR("signal", name != NULL ? name : "RT"), LOG_U64("number", info->ssi_signo),
             LOG_U64("sender_pid", info->ssi_pid), LOG_U64("ignored", daemon->signals_ignored));
}

static void switch_debug(struct daemon *daemon)
{
    daemon->is_debugging = !daemon->is_debugging;
    /* Both lines are written while all levels are on. */
    if (daemon->is_debugging) {
        log_set_debug(true);
        log_info("daemon", "debug lines are on: another SIGUSR1 switches them off",
                 LOG_STR("event", "debug_log_on"));
    } else {
        log_info("daemon", "debug lines are off: log.level decides again",
                 LOG_STR("event", "debug_log_off"));
        log_set_debug(false);
    }
}

int daemon_read_signal(struct daemon *daemon, int signals)
{
    struct signalfd_siginfo info;
    while (read(signals, &info, sizeof(info)) == (ssize_t)sizeof(info)) {
        if (info.ssi_signo == SIGTERM || info.ssi_signo == SIGINT) {
            return (int)info.ssi_signo;
        }
        if (info.ssi_signo == SIGHUP) {
            daemon_reload_soon(daemon);
        } else if (reload_request_is_signal(&info)) {
            daemon_reload_and_respond(daemon, &info);
        } else if (info.ssi_signo == SIGUSR1) {
            switch_debug(daemon);
        } else {
            tell_ignored(daemon, &info);
        }
    }
    return 0;
}
