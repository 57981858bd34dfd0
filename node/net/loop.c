/* One event loop. An iteration polls, reads, runs tasks, sends, and frees closed connections. */
#include "net/net_internal.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"
#include "net/send_ring.h"

#include <stdlib.h>

#define TICK_NS NS_PER_S
/* In one iteration. `writable` often writes, and a finished task often posts another. */
#define FLUSHES_MAX 3

static bool has_work(const struct net_loop *loop)
{
    return !list_is_empty(&loop->tasks) || !list_is_empty(&loop->dirty) ||
           !list_is_empty(&loop->unread) || !list_is_empty(&loop->doomed) ||
           !fair_queue_is_empty(&loop->costly) || !fair_queue_is_empty(&loop->turns);
}

static void run_and_flush(struct net_loop *loop, bool is_own_thread)
{
    net_run_tasks(loop);
    if (is_own_thread) {
        net_run_turns(loop);
    }
    for (int i = 0; i < FLUSHES_MAX && has_work(loop); i++) {
        net_run_tasks(loop);
        net_flush_dirty(loop, is_own_thread); /* a ring belongs to one thread */
    }
}

void net_run(struct net_loop *loop, struct net_task *task)
{
    if (net_is_current(loop) || pthread_mutex_trylock(&loop->lock) != 0) {
        net_post(loop, task);
        return;
    }
    if (has_work(loop)) { /* that is not for the caller's thread */
        pthread_mutex_unlock(&loop->lock);
        net_post(loop, task);
        return;
    }
    struct net_loop *before = net_enter(loop);
    loop->now_ns = clock_monotonic_ns(clock_system());
    loop->is_changed = false;
    net_post(loop, task);
    run_and_flush(loop, false);
    if (loop->is_changed || has_work(loop)) {
        mailbox_wake(&loop->mailbox);
    }
    (void)net_enter(before);
    pthread_mutex_unlock(&loop->lock);
}

static void tell_round(const struct net_port *port, bool is_begin)
{
    if (port->options.on_round != NULL) {
        port->options.on_round(port->options.context, is_begin);
    }
}

static void handle_events(struct net_loop *loop)
{
    struct list unread;
    list_init(&unread);
    list_splice_back(&unread, &loop->unread);
    if (loop->tls != NULL) {
        tls_port_begin_round(loop->tls);
    }
    tell_round(loop->port, true);
    ev_invoke_pending(loop->ev);
    while (!list_is_empty(&unread)) {
        net_read(LIST_ENTRY(list_pop_front(&unread), struct net_connection, unread_link));
    }
    net_read_costly(loop);
    tell_round(loop->port, false);
}

void *net_loop_main(void *context)
{
    struct net_loop *loop = context;
    (void)net_enter(loop);
    pthread_mutex_lock(&loop->lock);
    while (!atomic_load(&loop->port->is_over)) {
        ev_run(loop->ev, has_work(loop) ? EVRUN_NOWAIT : EVRUN_ONCE);
        loop->now_ns = clock_monotonic_ns(clock_system());
        handle_events(loop);
        net_tune_allocator(loop);
        if (loop == loop->port->loops) {
            net_trim_memory(loop->port, false);
        }
        run_and_flush(loop, true);
        net_destroy_doomed(loop);
    }
    (void)mailbox_drain(&loop->mailbox, &loop->tasks);
    while (!list_is_empty(&loop->tasks) || !fair_queue_is_empty(&loop->turns)) {
        net_run_tasks(loop);
        net_run_turns(loop);
    }
    send_ring_destroy(loop->ring);
    pthread_mutex_unlock(&loop->lock);
    return NULL;
}

/* ---- what runs in it ---- */

static void on_mail(struct ev_loop *ev, ev_io *watcher, int events)
{
    struct net_loop *loop = ev_userdata(ev);
    (void)mailbox_drain(&loop->mailbox, &loop->tasks);
}

static void on_tick(struct net_timer *timer)
{
    struct net_loop *loop = timer->loop;
    net_timer_set(timer, loop->now_ns + TICK_NS);
    net_eviction_tick(loop);
    net_close_stalled(loop);
    net_restore_drained(loop);
    if (loop == loop->port->loops) {
        net_trim_memory(loop->port, true);
    }
}

static void run_settle(struct net_task *task)
{
    net_settle(CONTAINER_OF(task, struct net_loop, settle_task));
}

static void run_notify(struct net_task *task)
{
    struct net_loop *loop = CONTAINER_OF(task, struct net_loop, notify_task);
    LIST_FOR_EACH (link, &loop->connections) {
        struct net_connection *connection = LIST_ENTRY(link, struct net_connection, link);
        if (!connection->is_closed && !connection->is_finishing &&
            connection->protocol->notice != NULL) {
            connection->protocol->notice(connection->state);
        }
    }
}

/* ---- libev ---- */

static void before_poll(struct ev_loop *ev)
{
    pthread_mutex_unlock(&((struct net_loop *)ev_userdata(ev))->lock);
}

static void after_poll(struct ev_loop *ev)
{
    pthread_mutex_lock(&((struct net_loop *)ev_userdata(ev))->lock);
}

/* handle_events() invokes the watchers. */
static void invoke_nothing(struct ev_loop *ev)
{
}

int net_loop_init(struct net_loop *loop, struct net_port *port)
{
    struct list *lists[] = {&loop->arrivals,    &loop->evicted, &loop->tasks,
                            &loop->connections, &loop->dirty,   &loop->unread,
                            &loop->blocked,     &loop->lifted,  &loop->doomed};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        list_init(lists[i]);
    }
    fair_queue_init(&loop->costly);
    fair_queue_init(&loop->turns);
    loop->port = port;
    loop->now_ns = clock_monotonic_ns(clock_system());
    loop->settle_task.run = run_settle;
    loop->notify_task.run = run_notify;
    CHECK(pthread_mutex_init(&loop->lock, NULL) == 0);
    loop->scratch = malloc(NET_READ_BYTES_MAX);
    if (loop->scratch == NULL) {
        return ERR_NOMEM;
    }
    if (port->options.tls != NULL) {
        loop->tls = tls_port_create(port->options.tls, port->options.tls_protocol);
    }
    loop->ev = ev_loop_new(EVBACKEND_EPOLL | EVFLAG_NOENV | EVFLAG_NOSIGMASK);
    if (loop->ev == NULL || mailbox_init(&loop->mailbox) != 0) {
        return ERR_IO;
    }
    ev_set_userdata(loop->ev, loop);
    ev_set_loop_release_cb(loop->ev, before_poll, after_poll);
    ev_set_invoke_pending_cb(loop->ev, invoke_nothing);
    ev_io_init(&loop->mailbox_watcher, on_mail, mailbox_fd(&loop->mailbox), EV_READ);
    ev_io_start(loop->ev, &loop->mailbox_watcher);
    net_timer_init(&loop->tick, loop, on_tick);
    net_timer_set(&loop->tick, loop->now_ns + TICK_NS);
    return 0;
}

void net_loop_finish(struct net_loop *loop)
{
    if (loop->ev != NULL) {
        ev_loop_destroy(loop->ev);
    }
    mailbox_finish(&loop->mailbox);
    fair_queue_finish(&loop->costly);
    fair_queue_finish(&loop->turns);
    tls_port_destroy(loop->tls);
    free(loop->spare);
    free(loop->scratch);
    pthread_mutex_destroy(&loop->lock);
}
