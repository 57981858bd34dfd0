/* Tasks, timers and holds: what code on a loop uses to run later. */
#include "net/net_internal.h"

#include "base/clock.h"
#include "base/prefetch.h"

/* A timer that fires this late finds a process that was stopped. Its connection may have input that
 * arrived in time, so the timer waits for GRACE_NS. */
#define LATE_NS NS_PER_S
#define GRACE_NS (20 * NS_PER_MS)

#define TURNS_SLICE_NS NS_PER_MS

static _Thread_local struct net_loop *current;

struct net_loop *net_enter(struct net_loop *loop)
{
    struct net_loop *before = current;
    current = loop;
    return before;
}

bool net_is_current(const struct net_loop *loop)
{
    return current == loop;
}

uint64_t net_now_ns(const struct net_loop *loop)
{
    return loop->now_ns;
}

size_t net_loop_index(const struct net_loop *loop)
{
    return (size_t)(loop - loop->port->loops);
}

void net_post(struct net_loop *loop, struct net_task *task)
{
    if (atomic_exchange(&task->is_posted, true)) {
        return;
    }
    if (current == loop) {
        list_push_back(&loop->tasks, &task->link);
    } else {
        mailbox_post(&loop->mailbox, &task->link);
    }
}

bool net_post_in_turn(struct net_loop *loop, uint32_t owner, struct net_task *task)
{
    if (atomic_exchange(&task->is_posted, true)) {
        return false;
    }
    fair_queue_push(&loop->turns, owner, &task->link);
    return true;
}

static void run_task(struct list *link, void *context)
{
    struct net_task *task = LIST_ENTRY(link, struct net_task, link);
    /* An exchange, so that the task sees the writes of a thread whose post was merged. */
    (void)atomic_exchange(&task->is_posted, false);
    task->run(task);
}

void net_run_tasks(struct net_loop *loop)
{
    struct list tasks;
    list_init(&tasks);
    list_splice_back(&tasks, &loop->tasks);
    struct list *link;
    while ((link = list_pop_front(&tasks)) != NULL) {
        prefetch(tasks.next);
        run_task(link, NULL);
    }
}

void net_run_turns(struct net_loop *loop)
{
    fair_queue_serve(&loop->turns, TURNS_SLICE_NS, run_task, NULL);
}

static void arm(struct net_timer *timer, uint64_t at_ns)
{
    struct net_loop *loop = timer->loop;
    ev_timer_stop(loop->ev, &timer->watcher);
    timer->armed_ns = at_ns;
    if (at_ns == NET_NEVER) {
        return;
    }
    ev_now_update(loop->ev);
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    ev_timer_set(&timer->watcher, at_ns > now_ns ? (double)(at_ns - now_ns) / NS_PER_S : 0, 0);
    ev_timer_start(loop->ev, &timer->watcher);
    timer->armed_ns = at_ns > now_ns ? at_ns : now_ns;
    loop->is_changed = true;
}

static void on_timer(struct ev_loop *ev, ev_timer *watcher, int events)
{
    struct net_timer *timer = CONTAINER_OF(watcher, struct net_timer, watcher);
    uint64_t now_ns = timer->loop->now_ns;
    if (now_ns < timer->due_ns) {
        arm(timer, timer->due_ns);
    } else if (now_ns > timer->armed_ns + LATE_NS) {
        arm(timer, now_ns + GRACE_NS);
    } else {
        timer->due_ns = timer->armed_ns = NET_NEVER;
        timer->run(timer);
    }
}

void net_timer_init(struct net_timer *timer, struct net_loop *loop,
                    void (*run)(struct net_timer *timer))
{
    *timer =
        (struct net_timer){.loop = loop, .run = run, .due_ns = NET_NEVER, .armed_ns = NET_NEVER};
    ev_init(&timer->watcher, on_timer);
}

void net_timer_set(struct net_timer *timer, uint64_t due_ns)
{
    timer->due_ns = due_ns;
    if (due_ns < timer->armed_ns || due_ns == NET_NEVER) {
        arm(timer, due_ns);
    }
}

void net_port_hold(struct net_port *port)
{
    atomic_fetch_add(&port->holds, 1);
}

void net_port_release(struct net_port *port)
{
    if (atomic_fetch_sub(&port->holds, 1) == 1) {
        pthread_mutex_lock(&port->lock);
        pthread_cond_broadcast(&port->changed);
        pthread_mutex_unlock(&port->lock);
    }
}
