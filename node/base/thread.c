/* Starts threads, lowers their priority, and waits with a deadline. */
#include "base/thread.h"

#include "base/clock.h"
#include "base/errors.h"

#include <sched.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define BACKGROUND_SLICE_NS (20 * NS_PER_MS)

static const int fault_signals[] = {SIGBUS, SIGSEGV, SIGFPE, SIGILL, SIGTRAP, SIGSYS};

struct start_request {
    pthread_t *thread;
    const char *name;
    void *(*run)(void *context);
    void *context;
    int rc;
    bool is_done;
};

static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pid_t process;                 /* in which it runs, if any: fork() does not copy it */
    struct start_request *request; /* one at a time */
} starter = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

static _Thread_local bool needs_starter;

int thread_start(pthread_t *thread, const char *name, void *(*run)(void *context), void *context)
{
    pthread_t detached;
    pthread_t *started = thread != NULL ? thread : &detached;
    if (pthread_create(started, NULL, run, context) != 0) {
        return ERR_NOMEM;
    }
    if (name != NULL) {
        (void)pthread_setname_np(*started, name);
    }
    if (thread == NULL) {
        (void)pthread_detach(detached);
    }
    return 0;
}

/* The threads that it starts inherit its signal mask. */
static void *run_starter(void *context)
{
    pthread_mutex_lock(&starter.lock);
    for (;;) {
        struct start_request *request = starter.request;
        if (request != NULL) {
            request->rc =
                thread_start(request->thread, request->name, request->run, request->context);
            request->is_done = true;
            starter.request = NULL;
            pthread_cond_broadcast(&starter.changed);
        }
        pthread_cond_wait(&starter.changed, &starter.lock);
    }
    return context;
}

static int ask_starter(struct start_request *request)
{
    pthread_mutex_lock(&starter.lock);
    while (!request->is_done) {
        if (starter.request == NULL) {
            starter.request = request;
            pthread_cond_broadcast(&starter.changed);
        }
        pthread_cond_wait(&starter.changed, &starter.lock);
    }
    pthread_mutex_unlock(&starter.lock);
    return request->rc;
}

int thread_start_masked(pthread_t *thread, const char *name, void *(*run)(void *context),
                        void *context)
{
    if (needs_starter) {
        return ask_starter(&(struct start_request){
            .thread = thread, .name = name, .run = run, .context = context});
    }
    sigset_t blocked;
    sigset_t before;
    sigfillset(&blocked);
    for (size_t i = 0; i < sizeof(fault_signals) / sizeof(fault_signals[0]); i++) {
        sigdelset(&blocked, fault_signals[i]);
    }
    pthread_sigmask(SIG_SETMASK, &blocked, &before);
    int rc = thread_start(thread, name, run, context);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc;
}

/* Since Linux 6.12, a thread that wakes up preempts one with a longer time slice at once, and not
 * at the next tick. Older kernels ignore the slice. The C library has no wrapper before 2.41. */
static void lengthen_slice(void)
{
    struct {
        uint32_t size, policy;
        uint64_t flags;
        int32_t niceness;
        uint32_t priority;
        uint64_t runtime_ns, deadline_ns, period_ns;
    } attributes = {0};
    if (syscall(SYS_sched_getattr, 0, &attributes, sizeof(attributes), 0) == 0 &&
        attributes.policy == SCHED_OTHER) {
        attributes.runtime_ns = BACKGROUND_SLICE_NS;
        (void)syscall(SYS_sched_setattr, 0, &attributes, 0);
    }
}

void thread_lower_priority(int niceness)
{
    pthread_mutex_lock(&starter.lock);
    if (starter.process != getpid() &&
        thread_start_masked(NULL, "starter", run_starter, NULL) == 0) {
        starter.process = getpid();
    }
    needs_starter = starter.process == getpid();
    pthread_mutex_unlock(&starter.lock);
    (void)setpriority(PRIO_PROCESS, (id_t)gettid(), niceness);
    lengthen_slice();
}

uint64_t thread_cpu_ns(void)
{
    struct timespec time = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return (uint64_t)time.tv_sec * NS_PER_S + (uint64_t)time.tv_nsec;
}

bool thread_wait_until(pthread_cond_t *condition, pthread_mutex_t *lock, uint64_t until_ns)
{
    const struct timespec until = {.tv_sec = (time_t)(until_ns / NS_PER_S),
                                   .tv_nsec = (long)(until_ns % NS_PER_S)};
    return pthread_cond_clockwait(condition, lock, CLOCK_MONOTONIC, &until) == 0;
}
