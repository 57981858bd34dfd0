/* A thread that lives as long as the start. */
#include "daemon/start_watch.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/thread.h"

#include <systemd/sd-daemon.h>

#define FIRST_LINE_NS (10 * NS_PER_S) /* after the beginning of a step */
#define NEXT_LINE_NS (60 * NS_PER_S)

static struct {
    pthread_t thread;
    bool has_thread;
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t ended;
    const char *step; /* NULL: the start is over */
    uint64_t since_ns;
    uint64_t line_ns;
} watch = {.lock = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER};

static void *run(void *context)
{
    (void)context;
    pthread_mutex_lock(&watch.lock);
    while (watch.step != NULL) {
        const uint64_t now_ns = clock_monotonic_ns(clock_system());
        if (now_ns >= watch.line_ns) {
            watch.line_ns = now_ns + NEXT_LINE_NS;
            log_warn("daemon", "the start is taking long", LOG_STR("event", "start_waiting"),
                     LOG_STR("waiting_for", watch.step),
                     LOG_U64("seconds", (now_ns - watch.since_ns) / NS_PER_S));
            (void)sd_notifyf(0, "STATUS=waiting for %s", watch.step);
        }
        /* A later step's first line may be due before this step's next one. */
        const uint64_t latest_ns = now_ns + FIRST_LINE_NS;
        (void)thread_wait_until(&watch.ended, &watch.lock,
                                watch.line_ns < latest_ns ? watch.line_ns : latest_ns);
    }
    pthread_mutex_unlock(&watch.lock);
    return NULL;
}

static void set_step(const char *what)
{
    pthread_mutex_lock(&watch.lock);
    watch.step = what;
    watch.since_ns = clock_monotonic_ns(clock_system());
    watch.line_ns = watch.since_ns + FIRST_LINE_NS;
    pthread_mutex_unlock(&watch.lock);
}

void start_watch_step(const char *what)
{
    set_step(what);
    if (!watch.has_thread) {
        /* Without memory for a thread the start fails later, and says so. */
        watch.has_thread = thread_start(&watch.thread, "start", run, NULL) == 0;
    }
}

void start_watch_end(void)
{
    set_step(NULL);
    if (watch.has_thread) {
        pthread_cond_signal(&watch.ended);
        pthread_join(watch.thread, NULL);
        watch.has_thread = false;
    }
}
