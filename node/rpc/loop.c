/* The loop: one completion queue, the thread that empties it, and posted functions in a heap by
 * deadline. The only public way to put an event into a queue is an empty batch on a call. So the
 * loop keeps a call on a lame channel to wake its thread. While that thread sleeps, a visitor may
 * do its work. */
#include "base/array.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/thread.h"
#include "rpc/rpc_internal.h"

#include <dlfcn.h>
#include <errno.h>
#include <grpc/support/log.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define THREAD_NAME_MAX 15
#define GRPC_END_S_MAX 3
/* Most queued events that are handled before posted functions and turns. */
#define EVENTS_BEFORE_POSTS_MAX 256

struct post {
    uint64_t deadline_ns;
    uint64_t sequence; /* orders posts of one deadline */
    void (*fn)(void *context);
    void *context;
    struct rpc_loop *owner; /* the sharing loop that posted it; NULL: the loop itself */
};

/* gRPC's poller reads one ready connection in each pass. After a long turn, such as one with a slow
 * fsync, window updates and answers to pings wait at all dialled connections. They are read before
 * the next turn, so that no stream stalls or times out. */
#define LONG_TURN_NS_MAX (25 * NS_PER_MS)
#define PASSES_AFTER_LONG_TURN 32
/* After a long turn, visits are refused for this many times its length. */
#define REFUSAL_FACTOR 10
#define VISIT_TURNS_MAX 2
#define COMPLETIONS_MAX 64
/* gRPC's timers are this coarse. While visitors leave such near deadlines behind, the loop's thread
 * sleeps no longer at a time, so that they need not wake it just to set its timer. */
#define TICK_NS NS_PER_MS
#define TICKING_NS (10 * TICK_NS)

/* An operation that completed while it was being started. */
struct completion {
    struct rpc_tag *tag;
    bool is_ok;
};

struct rpc_loop {
    grpc_completion_queue *queue;
    grpc_channel *wake_channel;
    grpc_call *wake_call;
    struct rpc_tag wake;
    pthread_t thread;
    pid_t thread_id;
    /* Held by the loop's thread except while it waits, or by a visitor. Its holder counts as the
     * loop's thread. Taken before the other locks. */
    pthread_mutex_t work_lock;
    struct completion completions[COMPLETIONS_MAX];
    size_t completion_count;
    uint64_t refuses_until_ns; /* visits */
    uint64_t ticks_until_ns;

    pthread_mutex_t lock; /* guards all below */
    struct post *posts;   /* a binary heap */
    size_t post_count;
    size_t post_capacity;
    uint64_t post_sequence;
    uint64_t posts_run_ns;     /* when posts began to run last */
    uint64_t planned_until_ns; /* when the thread next checks the posts, unless it is woken */
    /* The thread may be waiting. Set under the lock and cleared without it: if a poster sees it
     * cleared, the thread will check the posts. */
    atomic_bool is_asleep;
    bool is_waking;
    bool is_visited; /* the visitor checks the posts before it leaves */
    bool is_stopping;

    pthread_mutex_t turn_lock; /* held while a turn runs */
    uint64_t (*turn)(void *context);
    void *turn_context;
    uint64_t turn_ns;     /* when the next turn is due; loop's thread */
    bool is_turn_overdue; /* turn_ns had passed before the last turn; loop's thread */
    atomic_bool is_turn_wanted;
    atomic_uint_fast64_t wanted_ns; /* time of the request, if is_turn_wanted is set */
    atomic_uint_fast64_t long_turn_ns;
    struct latency turn_delays;
    uint64_t turn_delay_ns; /* of the last turn; loop's thread */
    unsigned passes;        /* poller passes that are due before the next turn; loop's thread */

    /* A sharing loop uses only these. The host's lock guards `owned_count` and `is_stopping`. */
    struct rpc_loop *host;
    size_t owned_count; /* its posts in the host's heap */
    pthread_cond_t drained;
};

static __thread const struct rpc_loop *current_loop;

/* Between rpc_loop_begin_visit() and rpc_loop_end_visit(). */
static __thread struct {
    const struct rpc_loop *loop;
    bool has_work;
} visit;

gpr_timespec rpc_timespec(uint64_t monotonic_ns)
{
    if (monotonic_ns >= INT64_MAX) {
        return gpr_inf_future(GPR_CLOCK_MONOTONIC);
    }
    return gpr_time_from_nanos((int64_t)monotonic_ns, GPR_CLOCK_MONOTONIC);
}

static const struct rpc_loop *thread_of(const struct rpc_loop *loop)
{
    return loop->host != NULL ? loop->host : loop;
}

grpc_completion_queue *rpc_loop_queue(struct rpc_loop *loop)
{
    return thread_of(loop)->queue;
}

bool rpc_loop_is_current(const struct rpc_loop *loop)
{
    return current_loop == thread_of(loop);
}

/* ---- the heap of posts ---- */

static bool is_before(const struct post *a, const struct post *b)
{
    if (a->deadline_ns != b->deadline_ns) {
        return a->deadline_ns < b->deadline_ns;
    }
    return a->sequence < b->sequence;
}

static void heap_swap(struct post *a, struct post *b)
{
    struct post held = *a;
    *a = *b;
    *b = held;
}

static int heap_push(struct rpc_loop *loop, struct post post)
{
    if (ARRAY_RESERVE(&loop->posts, loop->post_count, &loop->post_capacity) != 0) {
        return ERR_NOMEM;
    }
    size_t at = loop->post_count++;
    loop->posts[at] = post;
    while (at > 0 && is_before(&loop->posts[at], &loop->posts[(at - 1) / 2])) {
        heap_swap(&loop->posts[at], &loop->posts[(at - 1) / 2]);
        at = (at - 1) / 2;
    }
    return 0;
}

static void heap_sink(struct rpc_loop *loop, size_t at)
{
    for (;;) {
        size_t least = at;
        for (size_t child = 2 * at + 1; child <= 2 * at + 2; child++) {
            if (child < loop->post_count && is_before(&loop->posts[child], &loop->posts[least])) {
                least = child;
            }
        }
        if (least == at) {
            return;
        }
        heap_swap(&loop->posts[at], &loop->posts[least]);
        at = least;
    }
}

static struct post heap_pop(struct rpc_loop *loop)
{
    struct post first = loop->posts[0];
    loop->posts[0] = loop->posts[--loop->post_count];
    heap_sink(loop, 0);
    return first;
}

/* Makes all posts of a sharing loop due at once. */
static void heap_hasten(struct rpc_loop *loop, const struct rpc_loop *owner)
{
    for (size_t i = 0; i < loop->post_count; i++) {
        if (loop->posts[i].owner == owner) {
            loop->posts[i].deadline_ns = 0;
        }
    }
    for (size_t i = loop->post_count; i > 0; i--) {
        heap_sink(loop, i - 1);
    }
}

/* ---- the thread ---- */

/* Returns true if the caller has to call send_wake(). Requires the lock. */
static bool claim_wake(struct rpc_loop *loop)
{
    if (loop->is_waking || loop->is_visited || !atomic_load(&loop->is_asleep)) {
        return false;
    }
    if (visit.loop == loop) {
        visit.has_work = true;
        return false;
    }
    loop->is_waking = true;
    return true;
}

static void send_wake(struct rpc_loop *loop)
{
    RPC_TSAN_RELEASE(&loop->wake);
    grpc_call_error error = grpc_call_start_batch(loop->wake_call, NULL, 0, &loop->wake, NULL);
    CHECK(error == GRPC_CALL_OK);
}

/* Requires the lock. */
static void wake(struct rpc_loop *loop)
{
    if (claim_wake(loop)) {
        send_wake(loop);
    }
}

/* The woken thread finds the lock free. Only for callers that end before the loop does. */
static void unlock_and_wake(struct rpc_loop *loop)
{
    bool is_claimed = claim_wake(loop);
    pthread_mutex_unlock(&loop->lock);
    if (is_claimed) {
        send_wake(loop);
    }
}

void rpc_loop_start(struct rpc_loop *loop, grpc_call *call, const grpc_op *ops, size_t count,
                    struct rpc_tag *tag)
{
    loop = loop->host != NULL ? loop->host : loop;
    /* Most sends complete at once. In the queue, a visitor's would wake the loop's thread. */
    bool is_kept = current_loop == loop && loop->completion_count < COMPLETIONS_MAX;
    if (is_kept) {
        grpc_completion_queue_thread_local_cache_init(loop->queue);
    }
    RPC_TSAN_RELEASE(tag);
    grpc_call_error error = grpc_call_start_batch(call, ops, count, tag, NULL);
    CHECK(error == GRPC_CALL_OK);
    void *completed;
    int is_ok;
    if (is_kept &&
        grpc_completion_queue_thread_local_cache_flush(loop->queue, &completed, &is_ok)) {
        loop->completions[loop->completion_count++] = (struct completion){completed, is_ok != 0};
    }
}

/* Those that they cause in turn run too, until the array is full. */
static void run_completions(struct rpc_loop *loop)
{
    for (size_t i = 0; i < loop->completion_count; i++) {
        struct rpc_tag *tag = loop->completions[i].tag;
        RPC_TSAN_ACQUIRE(tag);
        tag->fn(tag, loop->completions[i].is_ok);
    }
    loop->completion_count = 0;
}

static void on_wake(struct rpc_tag *tag, bool is_ok)
{
    struct rpc_loop *loop = CONTAINER_OF(tag, struct rpc_loop, wake);
    pthread_mutex_lock(&loop->lock);
    loop->is_waking = false;
    pthread_mutex_unlock(&loop->lock);
}

/* Runs the posts that are due at its start, so that functions that post again cannot block the
 * thread. */
static void run_posts(struct rpc_loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    uint64_t sequence_end = loop->post_sequence;
    loop->posts_run_ns = clock_monotonic_ns(clock_system());
    uint64_t now_ns = loop->is_stopping ? UINT64_MAX : loop->posts_run_ns;
    while (loop->post_count > 0 && loop->posts[0].deadline_ns <= now_ns &&
           loop->posts[0].sequence < sequence_end) {
        struct post post = heap_pop(loop);
        pthread_mutex_unlock(&loop->lock);
        post.fn(post.context);
        pthread_mutex_lock(&loop->lock);
        if (post.owner != NULL && --post.owner->owned_count == 0) {
            pthread_cond_signal(&post.owner->drained);
        }
    }
    pthread_mutex_unlock(&loop->lock);
}

static void run_turn(struct rpc_loop *loop)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    bool is_wanted = atomic_load(&loop->is_turn_wanted);
    if (!is_wanted && now_ns < loop->turn_ns) {
        return;
    }
    uint64_t due_ns = is_wanted ? atomic_load(&loop->wanted_ns) : loop->turn_ns;
    due_ns = loop->turn_ns < due_ns ? loop->turn_ns : due_ns;
    loop->turn_delay_ns = now_ns > due_ns ? now_ns - due_ns : 0;
    latency_record(&loop->turn_delays, loop->turn_delay_ns);
    pthread_mutex_lock(&loop->turn_lock);
    /* Cleared before the turn: a request during the turn asks for the next one. */
    atomic_store(&loop->is_turn_wanted, false);
    uint64_t next_ns = loop->turn != NULL ? loop->turn(loop->turn_context) : UINT64_MAX;
    loop->turn_ns = next_ns > now_ns ? next_ns : now_ns; /* a time long past is no delay */
    loop->is_turn_overdue = next_ns <= now_ns;
    pthread_mutex_unlock(&loop->turn_lock);
    uint64_t took_ns = clock_monotonic_ns(clock_system()) - now_ns;
    if (took_ns >= atomic_load(&loop->long_turn_ns)) {
        loop->passes = PASSES_AFTER_LONG_TURN;
        rpc_loop_refuse_visits(loop, now_ns + REFUSAL_FACTOR * took_ns);
    }
}

static void run_due(struct rpc_loop *loop)
{
    run_posts(loop);
    run_completions(loop);
    run_turn(loop);
    run_completions(loop);
}

/* Returns when the next post or turn is due. Requires the lock. */
static uint64_t next_due_ns(const struct rpc_loop *loop)
{
    uint64_t post_ns = loop->post_count > 0 ? loop->posts[0].deadline_ns : UINT64_MAX;
    bool is_post_due = loop->post_count > 0 && (loop->is_stopping || post_ns <= loop->posts_run_ns);
    /* gRPC would round a time that has just passed up to the next millisecond. */
    if (is_post_due || loop->is_turn_overdue || atomic_load(&loop->is_turn_wanted)) {
        return 0;
    }
    return loop->turn_ns < post_ns ? loop->turn_ns : post_ns;
}

/* Computes until when the thread may wait for events. Returns false if the loop ends. */
static bool plan_sleep(struct rpc_loop *loop, uint64_t *until_ns)
{
    pthread_mutex_lock(&loop->lock);
    bool is_running = !loop->is_stopping || loop->post_count > 0 || loop->is_waking;
    *until_ns = next_due_ns(loop);
    uint64_t tick_ns = clock_monotonic_ns(clock_system()) + TICK_NS;
    if (tick_ns < loop->ticks_until_ns && tick_ns < *until_ns) {
        *until_ns = tick_ns;
    }
    loop->planned_until_ns = *until_ns;
    atomic_store(&loop->is_asleep, true);
    pthread_mutex_unlock(&loop->lock);
    return is_running;
}

static void *run(void *argument)
{
    struct rpc_loop *loop = argument;
    current_loop = loop;
    unsigned events = 0;
    uint64_t until_ns;
    pthread_mutex_lock(&loop->work_lock);
    loop->thread_id = gettid();
    while (plan_sleep(loop, &until_ns)) {
        bool is_catching_up = loop->passes > 0;
        pthread_mutex_unlock(&loop->work_lock);
        grpc_event event = grpc_completion_queue_next(
            loop->queue, rpc_timespec(is_catching_up ? 0 : until_ns), NULL);
        atomic_store(&loop->is_asleep, false);
        pthread_mutex_lock(&loop->work_lock);
        CHECK(event.type != GRPC_QUEUE_SHUTDOWN);
        if (event.type == GRPC_OP_COMPLETE) {
            struct rpc_tag *tag = event.tag;
            RPC_TSAN_ACQUIRE(tag);
            tag->fn(tag, event.success != 0);
            run_completions(loop);
            events++;
        }
        if (event.type == GRPC_QUEUE_TIMEOUT && is_catching_up) {
            loop->passes--;
            continue;
        }
        /* A wake-up is queued behind the events, and ends a poll: another one would find little. */
        bool is_woken =
            !is_catching_up && event.type == GRPC_OP_COMPLETE && event.tag == &loop->wake;
        if (event.type == GRPC_QUEUE_TIMEOUT || is_woken || events >= EVENTS_BEFORE_POSTS_MAX) {
            events = 0;
            run_due(loop);
        }
    }
    pthread_mutex_unlock(&loop->work_lock);
    grpc_completion_queue_shutdown(loop->queue);
    /* The channels are destroyed, so none of their events can be left. */
    grpc_event event =
        grpc_completion_queue_next(loop->queue, gpr_inf_future(GPR_CLOCK_MONOTONIC), NULL);
    CHECK(event.type == GRPC_QUEUE_SHUTDOWN);
    return NULL;
}

/* ---- visits ---- */

void rpc_loop_begin_visit(struct rpc_loop *loop)
{
    visit.loop = thread_of(loop);
    visit.has_work = false;
}

/* Requires both locks. */
static bool takes_visit(const struct rpc_loop *loop)
{
    return !loop->is_stopping && !loop->is_waking && atomic_load(&loop->is_asleep) &&
           loop->passes == 0 && clock_monotonic_ns(clock_system()) >= loop->refuses_until_ns;
}

/* Whether the loop's thread would sleep past what a visitor leaves. Requires both locks. */
static bool would_oversleep(struct rpc_loop *loop)
{
    uint64_t due_ns = next_due_ns(loop);
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (due_ns == 0 || due_ns >= now_ns + TICK_NS) {
        return due_ns < loop->planned_until_ns;
    }
    loop->ticks_until_ns = now_ns + TICKING_NS;
    return due_ns + TICK_NS < loop->planned_until_ns;
}

void rpc_loop_end_visit(struct rpc_loop *loop)
{
    loop = loop->host != NULL ? loop->host : loop;
    visit.loop = NULL;
    if (!visit.has_work) {
        return;
    }
    bool is_inside = pthread_mutex_trylock(&loop->work_lock) == 0;
    pthread_mutex_lock(&loop->lock);
    if (!is_inside) {
        unlock_and_wake(loop);
        return;
    }
    current_loop = loop;
    loop->is_visited = true;
    for (int i = 0; i < VISIT_TURNS_MAX && takes_visit(loop) && next_due_ns(loop) == 0; i++) {
        pthread_mutex_unlock(&loop->lock);
        run_due(loop);
        pthread_mutex_lock(&loop->lock);
    }
    loop->is_visited = false;
    current_loop = NULL;
    bool is_wake_due = loop->is_stopping || would_oversleep(loop);
    pthread_mutex_unlock(&loop->work_lock);
    if (is_wake_due) {
        unlock_and_wake(loop);
    } else {
        pthread_mutex_unlock(&loop->lock);
    }
}

void rpc_loop_refuse_visits(struct rpc_loop *loop, uint64_t until_ns)
{
    CHECK(current_loop == loop);
    if (until_ns > loop->refuses_until_ns) {
        loop->refuses_until_ns = until_ns;
    }
}

void rpc_loop_set_long_turn(struct rpc_loop *loop, uint64_t duration_ns)
{
    atomic_store(&loop->long_turn_ns,
                 duration_ns < LONG_TURN_NS_MAX ? duration_ns : LONG_TURN_NS_MAX);
}

pid_t rpc_loop_thread_id(const struct rpc_loop *loop)
{
    CHECK(current_loop == loop);
    return loop->thread_id;
}

/* ---- public ---- */

/* Logs gRPC's own lines as ours, since gRPC would write plain text to stderr. */
static void log_for_grpc(gpr_log_func_args *args)
{
    log_debug("rpc", "grpc", LOG_STR("text", args->message), LOG_STR("file", args->file),
              LOG_I64("line", args->line));
}

static void take_over_log(void)
{
    const char *verbosity = getenv("GRPC_VERBOSITY");
    if (verbosity == NULL || verbosity[0] == '\0') {
        gpr_set_log_function(log_for_grpc);
    }
}

/* Debian builds Abseil, whose locks gRPC uses, with a check of their order. It costs each lock a
 * look into a table that all threads share: a tenth of what gRPC takes. The name is that of Debian
 * 12; another version keeps its check. */
static void leave_out_lock_checks(void)
{
    static const char name[] =
        "_ZN4absl7debian329SetMutexDeadlockDetectionModeENS0_15OnDeadlockCycleE";
    void *found = dlsym(RTLD_DEFAULT, name);
    void (*set_mode)(int mode) = NULL;
    if (found != NULL) {
        memcpy(&set_mode, &found, sizeof(set_mode));
        set_mode(0); /* kIgnore */
    }
}

/* Some of gRPC's threads use OpenSSL and cannot be joined, so they may still run at exit(). */
__attribute__((constructor)) static void keep_openssl_at_exit(void)
{
    tls_keep_library_at_exit();
}

static void prepare_grpc(void)
{
    take_over_log();
    leave_out_lock_checks();
}

static bool open_queue(struct rpc_loop *loop)
{
    loop->queue = grpc_completion_queue_create_for_next(NULL);
    loop->wake_channel =
        grpc_lame_client_channel_create("lame:wake", GRPC_STATUS_UNAVAILABLE, "never connects");
    loop->wake_call = grpc_channel_create_call(loop->wake_channel, NULL, GRPC_PROPAGATE_DEFAULTS,
                                               loop->queue, grpc_slice_from_static_string("/wake"),
                                               NULL, gpr_inf_future(GPR_CLOCK_MONOTONIC), NULL);
    return loop->wake_call != NULL;
}

static void close_queue(struct rpc_loop *loop)
{
    grpc_call_unref(loop->wake_call);
    grpc_channel_destroy(loop->wake_channel);
    grpc_completion_queue_destroy(loop->queue);
}

static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    unsigned begun;
    unsigned done;
} ends = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

static void *end_grpc_now(void *context)
{
    grpc_shutdown();
    pthread_mutex_lock(&ends.lock);
    ends.done++;
    pthread_cond_broadcast(&ends.changed);
    pthread_mutex_unlock(&ends.lock);
    return NULL;
}

/* Shuts gRPC down, with a time limit. If a thread of its own could not be started, gRPC (1.51)
 * waits for it indefinitely. Nothing depends on gRPC any more, so the process ends without it. */
static void end_grpc(void)
{
    if (thread_start(NULL, NULL, end_grpc_now, NULL) != 0) {
        grpc_shutdown();
        return;
    }
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + GRPC_END_S_MAX * NS_PER_S;
    pthread_mutex_lock(&ends.lock);
    unsigned wanted = ++ends.begun;
    bool is_in_time = true;
    while (ends.done < wanted && is_in_time) {
        is_in_time = thread_wait_until(&ends.changed, &ends.lock, until_ns);
    }
    pthread_mutex_unlock(&ends.lock);
    if (!is_in_time) {
        log_warn("rpc", "gRPC does not shut down; continuing without waiting for it");
    }
}

int rpc_loop_create(const char *name, struct rpc_loop **out)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    CHECK(strlen(name) <= THREAD_NAME_MAX);
    struct rpc_loop *loop = NEW(struct rpc_loop);
    pthread_once(&once, prepare_grpc);
    grpc_init();
    pthread_mutex_init(&loop->lock, NULL);
    pthread_mutex_init(&loop->work_lock, NULL);
    pthread_mutex_init(&loop->turn_lock, NULL);
    loop->turn_ns = UINT64_MAX;
    atomic_init(&loop->long_turn_ns, LONG_TURN_NS_MAX);
    loop->wake.fn = on_wake;
    bool is_open = open_queue(loop);
    CHECK(is_open);
    if (thread_start(&loop->thread, name, run, loop) != 0) {
        grpc_completion_queue_shutdown(loop->queue);
        close_queue(loop);
        end_grpc();
        pthread_mutex_destroy(&loop->turn_lock);
        pthread_mutex_destroy(&loop->work_lock);
        pthread_mutex_destroy(&loop->lock);
        free(loop);
        return ERR_IO;
    }
    *out = loop;
    return 0;
}

struct rpc_loop *rpc_loop_share(struct rpc_loop *host)
{
    CHECK(host->host == NULL);
    struct rpc_loop *loop = NEW(struct rpc_loop);
    loop->host = host;
    pthread_cond_init(&loop->drained, NULL);
    return loop;
}

static void destroy_sharing(struct rpc_loop *loop)
{
    struct rpc_loop *host = loop->host;
    pthread_mutex_lock(&host->lock);
    loop->is_stopping = true;
    heap_hasten(host, loop);
    wake(host);
    while (loop->owned_count > 0) {
        pthread_cond_wait(&loop->drained, &host->lock);
    }
    pthread_mutex_unlock(&host->lock);
    pthread_cond_destroy(&loop->drained);
    free(loop);
}

void rpc_loop_destroy(struct rpc_loop *loop)
{
    if (loop == NULL) {
        return;
    }
    CHECK(!rpc_loop_is_current(loop));
    if (loop->host != NULL) {
        destroy_sharing(loop);
        return;
    }
    pthread_mutex_lock(&loop->lock);
    loop->is_stopping = true;
    wake(loop);
    pthread_mutex_unlock(&loop->lock);
    int error = pthread_join(loop->thread, NULL);
    CHECK(error == 0);
    CHECK(loop->post_count == 0);
    close_queue(loop);
    end_grpc();
    pthread_mutex_destroy(&loop->turn_lock);
    pthread_mutex_destroy(&loop->work_lock);
    pthread_mutex_destroy(&loop->lock);
    free(loop->posts);
    free(loop);
}

int rpc_loop_post(struct rpc_loop *loop, uint64_t deadline_ns, void (*fn)(void *context),
                  void *context)
{
    bool is_sharing = loop->host != NULL;
    struct rpc_loop *host = is_sharing ? loop->host : loop;
    struct post post = {deadline_ns, 0, fn, context, is_sharing ? loop : NULL};
    pthread_mutex_lock(&host->lock);
    post.sequence = host->post_sequence;
    /* Behind what was due before, so that a function that posts itself starves no timer. */
    post.deadline_ns = deadline_ns > host->posts_run_ns ? deadline_ns : host->posts_run_ns;
    int rc = ERR_CLOSED;
    if (!host->is_stopping && !loop->is_stopping) {
        rc = heap_push(host, post);
    }
    if (rc == 0) {
        host->post_sequence++;
        loop->owned_count += is_sharing ? 1 : 0;
        if (deadline_ns < host->planned_until_ns && !rpc_loop_is_current(loop)) {
            wake(host);
        }
    }
    pthread_mutex_unlock(&host->lock);
    return rc;
}

void rpc_loop_set_turn(struct rpc_loop *loop, uint64_t (*fn)(void *context), void *context)
{
    CHECK(loop->host == NULL);
    CHECK(!rpc_loop_is_current(loop));
    pthread_mutex_lock(&loop->turn_lock);
    loop->turn = fn;
    loop->turn_context = context;
    pthread_mutex_unlock(&loop->turn_lock);
    rpc_loop_turn_soon(loop);
}

void rpc_loop_turn_soon(struct rpc_loop *loop)
{
    CHECK(loop->host == NULL);
    if (atomic_load(&loop->is_turn_wanted)) {
        return;
    }
    /* If two threads store at once, either time is good enough. */
    atomic_store(&loop->wanted_ns, clock_monotonic_ns(clock_system()));
    if (atomic_exchange(&loop->is_turn_wanted, true) || rpc_loop_is_current(loop)) {
        return;
    }
    pthread_mutex_lock(&loop->lock);
    unlock_and_wake(loop);
}

void rpc_loop_turn_delays(const struct rpc_loop *loop, struct latency_counts *out)
{
    CHECK(loop->host == NULL);
    latency_read(&loop->turn_delays, out);
}

uint64_t rpc_loop_turn_delay_ns(const struct rpc_loop *loop)
{
    CHECK(rpc_loop_is_current(loop));
    return loop->turn_delay_ns;
}
