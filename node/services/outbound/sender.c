/* Follows the node's role, runs a service's deliveries, and proposes its reports. */
#include "base/accept.h"
#include "base/errors.h"
#include "base/isolation.h"
#include "base/memory.h"
#include "base/thread.h"
#include "dispatch/handler.h"
#include "driver/jobs/job_runner.h"
#include "services/outbound/outbound.h"

#include <sched.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define REPORT_INTERVAL_NS NS_PER_S
#define TAKEOVER_POLL_NS (10 * NS_PER_MS)     /* while a new leader applies older entries */
#define LAST_REPORT_WAIT_NS (500 * NS_PER_MS) /* by which a shutdown may be delayed */
#define NICENESS 10
#define CONNECTIONS_MIN 4
#define DESCRIPTORS_SHARE 8 /* one in so many may be a connection of one service */

enum report_state { REPORT_NONE, REPORT_PENDING, REPORT_ENDED };

struct outbound_sender {
    struct dispatch *dispatch;
    const struct outbound_ops *ops;
    void *context;
    struct job_health *health;
    struct dispatch_watcher watcher;
    pthread_t thread;
    struct mailbox bell;
    atomic_bool has_changes; /* of the role or the targets */
    atomic_bool is_closing;
    _Atomic(enum report_state) report_state;

    pthread_mutex_t lock;
    pthread_cond_t closed;
    /* Under the lock. */
    struct outbound_targets *targets;
    bool has_thread; /* and the bell, and the watcher */
    bool is_closed;

    /* The thread's. */
    bool is_delivering;
    raft_term term;            /* of the deliveries, or of takeover_index */
    raft_index takeover_index; /* covers all entries of earlier leaders; 0: not known yet */
    bool is_taking_over;
    uint64_t report_ns; /* the earliest time for the next report */
    struct node_request request;
    struct buf command;
};

/* ---- reports ---- */

static void report_done(struct node_request *request)
{
    struct outbound_sender *sender = CONTAINER_OF(request, struct outbound_sender, request);
    atomic_store(&sender->report_state, REPORT_ENDED);
    mailbox_wake(&sender->bell);
}

static void take_report_result(struct outbound_sender *sender, uint64_t now_ns)
{
    const struct job_failure failure = job_failure_of_request(&sender->request);
    atomic_store(&sender->report_state, REPORT_NONE);
    if (failure.reason == NULL) {
        job_note_success(sender->health, clock_wall_ms(clock_system()));
        return;
    }
    sender->ops->repeat_report(sender->context);
    if (!job_was_interrupted(&sender->request)) {
        job_note_failure(sender->health, failure, now_ns);
    }
}

static void submit_report(struct outbound_sender *sender, uint64_t now_ns)
{
    sender->request = (struct node_request){
        .kind = NODE_REQUEST_COMMAND,
        .deadline_ns = UINT64_MAX,
        .command = sender->command.data,
        .command_size = (uint32_t)sender->command.size,
        .done = report_done,
    };
    atomic_store(&sender->report_state, REPORT_PENDING);
    int rc = buf_failed(&sender->command) ? ERR_NOMEM
                                          : node_submit(sender->dispatch->node, &sender->request);
    if (rc != 0) {
        atomic_store(&sender->report_state, REPORT_NONE);
        sender->ops->repeat_report(sender->context);
        job_note_failure(sender->health, job_failure_of_error(rc), now_ns);
    }
}

/* Returns when to call it again; UINT64_MAX: when something has happened. */
static uint64_t report_if_due(struct outbound_sender *sender, uint64_t now_ns)
{
    enum report_state state = atomic_load(&sender->report_state);
    if (state == REPORT_PENDING) {
        return UINT64_MAX;
    }
    if (state == REPORT_ENDED) {
        take_report_result(sender, now_ns);
    }
    if (!sender->ops->has_news(sender->context)) {
        return UINT64_MAX;
    }
    if (now_ns >= sender->report_ns) {
        buf_reset(&sender->command);
        sender->ops->report(sender->context, &sender->command);
        if (sender->command.size > 0 || buf_failed(&sender->command)) {
            submit_report(sender, now_ns);
        }
        sender->report_ns = now_ns + REPORT_INTERVAL_NS;
    }
    return sender->report_ns;
}

/* ---- the thread ---- */

static void end_deliveries(struct outbound_sender *sender)
{
    if (sender->is_delivering) {
        sender->ops->end(sender->context);
    }
    sender->is_delivering = false;
}

/* A deposed leader may go on until it learns of that. It posts only committed messages, so it
 * causes nothing worse than repeats. */
static void follow_role(struct outbound_sender *sender)
{
    struct node_status node;
    node_get_status(sender->dispatch->node, &node);
    struct outbound_targets *targets = outbound_sender_hold_targets(sender);
    const bool has_targets = sender->ops->set_targets != NULL;
    bool is_in_charge = node.raft.role == RAFT_LEADER && (targets != NULL || !has_targets);
    if (!is_in_charge || node.raft.term != sender->term) {
        end_deliveries(sender);
        sender->term = node.raft.term;
        sender->takeover_index = 0;
    }
    if (is_in_charge && node.raft.is_ready && sender->takeover_index == 0) {
        sender->takeover_index = node.raft.commit_index;
    }
    if (!sender->is_delivering && sender->takeover_index != 0 &&
        chat_applied(sender->dispatch->chat) >= sender->takeover_index) {
        int rc = sender->ops->begin(sender->context, &sender->bell);
        sender->is_delivering = rc == 0;
        if (rc != 0) {
            job_note_failure(sender->health, job_failure_of_error(rc),
                             clock_monotonic_ns(clock_system()));
        }
    }
    if (sender->is_delivering && has_targets) {
        sender->ops->set_targets(sender->context, targets);
    } else {
        outbound_targets_release(targets);
    }
    sender->is_taking_over = is_in_charge && !sender->is_delivering;
}

static void deliver_and_wait(struct outbound_sender *sender)
{
    uint64_t due_ns = sender->ops->serve(sender->context);
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    uint64_t report_ns = report_if_due(sender, now_ns);
    due_ns = report_ns < due_ns ? report_ns : due_ns;
    sender->ops->wait(sender->context, due_ns > now_ns ? due_ns - now_ns : 0);
}

static void drain_bell(struct outbound_sender *sender)
{
    struct list none;
    list_init(&none);
    (void)mailbox_drain(&sender->bell, &none);
}

static void await_report(struct outbound_sender *sender, uint64_t until_ns)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    while (atomic_load(&sender->report_state) == REPORT_PENDING && now_ns < until_ns) {
        sender->ops->wait(sender->context, until_ns - now_ns);
        drain_bell(sender);
        now_ns = clock_monotonic_ns(clock_system());
    }
}

/* Reports without regard to the interval, and waits for the outcome: a node that has begun to
 * transfer its leadership proposes nothing, not even what it has accepted. */
static void report_last(struct outbound_sender *sender)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    await_report(sender, now_ns + LAST_REPORT_WAIT_NS);
    sender->ops->wait(sender->context, 0);
    sender->report_ns = 0;
    (void)report_if_due(sender, now_ns);
    await_report(sender, now_ns + LAST_REPORT_WAIT_NS);
}

/* Clients come first. A batch thread does not preempt the one that wakes it. */
static void lower_priority(void)
{
    thread_lower_priority(getpriority(PRIO_PROCESS, (id_t)gettid()) + NICENESS);
    (void)pthread_setschedparam(pthread_self(), SCHED_BATCH, &(struct sched_param){0});
}

static void *run(void *context)
{
    struct outbound_sender *sender = context;
    lower_priority();
    for (;;) {
        drain_bell(sender);
        if (atomic_load(&sender->is_closing)) {
            break;
        }
        if (atomic_exchange(&sender->has_changes, false) || sender->is_taking_over) {
            follow_role(sender);
        }
        if (sender->is_delivering) {
            deliver_and_wait(sender);
        } else {
            mailbox_wait(&sender->bell, sender->is_taking_over ? TAKEOVER_POLL_NS : UINT64_MAX);
        }
    }
    if (sender->is_delivering) {
        report_last(sender);
    }
    pthread_mutex_lock(&sender->lock);
    sender->is_closed = true;
    pthread_cond_broadcast(&sender->closed);
    pthread_mutex_unlock(&sender->lock);
    end_deliveries(sender);
    return NULL;
}

static void note_change(struct dispatch_watcher *watcher)
{
    struct outbound_sender *sender = CONTAINER_OF(watcher, struct outbound_sender, watcher);
    atomic_store(&sender->has_changes, true);
    mailbox_wake(&sender->bell);
}

/* ---- life ---- */

struct outbound_sender *outbound_sender_create(struct dispatch *dispatch,
                                               const struct outbound_ops *ops, void *context)
{
    struct outbound_sender *sender = NEW(struct outbound_sender);
    sender->dispatch = dispatch;
    sender->watcher.changed = note_change;
    sender->ops = ops;
    sender->context = context;
    sender->health = job_runner_add_health(dispatch->options.jobs, ops->thread_name);
    pthread_mutex_init(&sender->lock, NULL);
    pthread_cond_init(&sender->closed, NULL);
    return sender;
}

void outbound_sender_start(struct outbound_sender *sender)
{
    /* In isolation nothing is attempted, so nothing is given up, and no position moves. */
    if (atomic_load(&sender->is_closing) || isolation_is_on()) {
        return;
    }
    pthread_mutex_lock(&sender->lock);
    if (!sender->has_thread && mailbox_init(&sender->bell) == 0) {
        dispatch_watch(sender->dispatch, &sender->watcher);
        atomic_store(&sender->has_changes, true);
        sender->has_thread =
            thread_start_masked(&sender->thread, sender->ops->thread_name, run, sender) == 0;
        if (!sender->has_thread) {
            dispatch_unwatch(sender->dispatch, &sender->watcher);
            mailbox_finish(&sender->bell);
        }
    }
    pthread_mutex_unlock(&sender->lock);
}

void outbound_sender_close(struct outbound_sender *sender)
{
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + LAST_REPORT_WAIT_NS;
    atomic_store(&sender->is_closing, true);
    pthread_mutex_lock(&sender->lock);
    bool is_waiting = sender->has_thread;
    if (is_waiting) {
        mailbox_wake(&sender->bell);
    }
    while (is_waiting && !sender->is_closed) {
        is_waiting = thread_wait_until(&sender->closed, &sender->lock, until_ns);
    }
    pthread_mutex_unlock(&sender->lock);
}

void outbound_sender_set_targets(struct outbound_sender *sender, struct outbound_targets *targets)
{
    pthread_mutex_lock(&sender->lock);
    outbound_targets_release(sender->targets);
    sender->targets = targets;
    if (sender->has_thread) {
        note_change(&sender->watcher);
    }
    pthread_mutex_unlock(&sender->lock);
}

struct outbound_targets *outbound_sender_hold_targets(struct outbound_sender *sender)
{
    pthread_mutex_lock(&sender->lock);
    struct outbound_targets *targets = outbound_targets_hold(sender->targets);
    pthread_mutex_unlock(&sender->lock);
    return targets;
}

void outbound_sender_destroy(struct outbound_sender *sender)
{
    if (sender == NULL) {
        return;
    }
    if (sender->has_thread) {
        outbound_sender_close(sender);
        pthread_join(sender->thread, NULL);
        dispatch_unwatch(sender->dispatch, &sender->watcher);
        mailbox_finish(&sender->bell);
    }
    outbound_targets_release(sender->targets);
    buf_finish(&sender->command);
    pthread_cond_destroy(&sender->closed);
    pthread_mutex_destroy(&sender->lock);
    free(sender);
}

size_t outbound_connections_max(size_t wanted)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 ||
        limit.rlim_cur < ACCEPT_KEPT_BY_CLIENTS + CONNECTIONS_MIN * DESCRIPTORS_SHARE) {
        return CONNECTIONS_MIN;
    }
    rlim_t share = (limit.rlim_cur - ACCEPT_KEPT_BY_CLIENTS) / DESCRIPTORS_SHARE;
    return share < wanted ? share : wanted;
}
