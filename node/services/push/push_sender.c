/* Connects the arrivals and the deliveries to a sender, and reports their position and metrics. */
#include "services/push/push_sender.h"

#include "base/cluster_time.h"
#include "base/errors.h"

/* ---- the thread ---- */

static void read_time(struct push_term *term)
{
    struct node_status node;
    node_get_status(term->dispatch->node, &node);
    term->now_ms = (uint64_t)(node.log_time_ms != 0 ? node.log_time_ms : cluster_time_ms());
}

static int begin(void *context, struct mailbox *bell)
{
    struct push_sender *sender = context;
    read_time(&sender->term);
    int rc = push_deliveries_create(&sender->term, bell, &sender->deliveries);
    if (rc != 0) {
        return rc;
    }
    rc = push_arrivals_init(&sender->arrivals, &sender->term, sender->deliveries);
    if (rc != 0) {
        push_deliveries_destroy(sender->deliveries);
        return rc;
    }
    sender->reported_ms = push_arrivals_position(&sender->arrivals, &sender->reported_backlog);
    return 0;
}

static void end(void *context)
{
    struct push_sender *sender = context;
    buf_finish(&sender->reported_backlog);
    push_arrivals_finish(&sender->arrivals);
    push_deliveries_destroy(sender->deliveries);
    outbound_targets_release(sender->term.settings.targets);
    sender->term.settings.targets = NULL;
}

static void set_targets(void *context, struct outbound_targets *targets)
{
    struct push_sender *sender = context;
    if (targets != sender->term.settings.targets) {
        push_deliveries_reconfigure(sender->deliveries);
    }
    outbound_targets_release(sender->term.settings.targets);
    pthread_mutex_lock(&sender->lock);
    sender->term.settings = sender->settings;
    pthread_mutex_unlock(&sender->lock);
    sender->term.settings.targets = targets;
}

static uint64_t serve(void *context)
{
    struct push_sender *sender = context;
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns >= sender->arrivals.take_ns) {
        read_time(&sender->term);
    }
    const uint64_t arrivals_ns = push_arrivals_serve(&sender->arrivals, now_ns);
    const uint64_t deliveries_ns = push_deliveries_serve(sender->deliveries, now_ns);
    return arrivals_ns < deliveries_ns ? arrivals_ns : deliveries_ns;
}

static void take_responses(void *context, uint64_t timeout_ns)
{
    push_deliveries_wait(((struct push_sender *)context)->deliveries, timeout_ns);
}

/* Finding that out costs as much as a report. */
static bool has_news(void *context)
{
    return true;
}

static void report(void *context, struct buf *command)
{
    struct push_sender *sender = context;
    struct buf backlog = {0};
    const uint64_t position_ms = push_arrivals_position(&sender->arrivals, &backlog);
    const struct push_change change = {
        .operation = PUSH_PROGRESS,
        .position_ms = position_ms,
        .backlog = buf_bytes(&backlog),
        .ended = push_deliveries_report(sender->deliveries),
    };
    /* Without subscriptions the log gets nothing. A new one ignores the messages before it. */
    if ((change.position_ms == sender->reported_ms && change.ended.size == 0 &&
         bytes_equal(change.backlog, buf_bytes(&sender->reported_backlog))) ||
        chat_find_any_push_account(sender->term.dispatch->chat) == ERR_NOT_FOUND) {
        buf_finish(&backlog);
        return;
    }
    SCOPED(buf) value = {};
    push_change_encode(&change, &value);
    command_encode(&(struct command){.kind = COMMAND_PUSH, .value = buf_bytes(&value)}, command);
    command->failed |= buf_failed(&value) || buf_failed(&backlog);
    sender->reported_ms = change.position_ms;
    buf_finish(&sender->reported_backlog);
    sender->reported_backlog = backlog;
}

static void repeat_report(void *context)
{
    struct push_sender *sender = context;
    sender->reported_ms = 0;
    push_deliveries_repeat_report(sender->deliveries);
}

static const struct outbound_ops ops = {
    .thread_name = "push",
    .begin = begin,
    .end = end,
    .set_targets = set_targets,
    .serve = serve,
    .wait = take_responses,
    .has_news = has_news,
    .report = report,
    .repeat_report = repeat_report,
};

/* ---- metrics ---- */

struct push_metrics {
    uint64_t sent;
    uint64_t failures;
    uint64_t dropped;
    uint64_t ended;
    uint64_t waiting;
};

#define ROW(type, field, name, help) METRIC_ROW_AS(type, push_metrics, field, name, NULL, help)
static const struct metric rows[] = {
    ROW(METRIC_COUNTER, sent, "push_sent_total", "Notifications that a push service has accepted."),
    ROW(METRIC_COUNTER, failures, "push_failures_total",
        "Attempts to send a notification that failed and are retried."),
    ROW(METRIC_COUNTER, dropped, "push_dropped_total",
        "Notifications that were rejected, not allowed or given up."),
    ROW(METRIC_COUNTER, ended, "push_subscriptions_ended_total",
        "Subscriptions that their push service or their age has ended."),
    ROW(METRIC_GAUGE, waiting, "push_waiting",
        "Notifications whose delay is over and that are not sent yet; 0 on a follower."),
};

static void read_metrics(void *context, void *out)
{
    struct push_counts *counts = context;
    *(struct push_metrics *)out = (struct push_metrics){
        .sent = atomic_load(&counts->sent),
        .failures = atomic_load(&counts->failures),
        .dropped = atomic_load(&counts->dropped),
        .ended = atomic_load(&counts->ended),
        .waiting = atomic_load(&counts->waiting),
    };
}

/* ---- life ---- */

int push_sender_start(struct dispatch *dispatch, void *state)
{
    struct push_sender *sender = state;
    sender->outbound = outbound_sender_create(dispatch, &ops, sender);
    sender->term.dispatch = dispatch;
    sender->metrics = (struct metric_source){.rows = rows,
                                             .row_count = sizeof(rows) / sizeof(rows[0]),
                                             .size = sizeof(struct push_metrics),
                                             .read = read_metrics,
                                             .context = &sender->term.counts};
    pthread_mutex_init(&sender->lock, NULL);
    dispatch_add_metrics(dispatch, &sender->metrics);
    return 0;
}

void push_sender_stop(void *state)
{
    struct push_sender *sender = state;
    outbound_sender_destroy(sender->outbound);
    dispatch_remove_metrics(sender->term.dispatch, &sender->metrics);
    pthread_mutex_destroy(&sender->lock);
}

void dispatch_set_push(struct dispatch *dispatch, const struct push_settings *settings)
{
    struct push_sender *sender = push_sender_of(dispatch);
    if (settings->targets != NULL) {
        pthread_mutex_lock(&sender->lock);
        sender->settings = *settings;
        sender->settings.targets = NULL;
        pthread_mutex_unlock(&sender->lock);
    }
    outbound_sender_set_targets(sender->outbound, settings->targets);
}

void dispatch_start_push_if_needed(struct dispatch *dispatch)
{
    struct outbound_sender *outbound = push_sender_of(dispatch)->outbound;
    struct outbound_targets *targets = outbound_sender_hold_targets(outbound);
    if (targets != NULL) {
        outbound_sender_start(outbound);
    }
    outbound_targets_release(targets);
}

void dispatch_close_push(struct dispatch *dispatch)
{
    outbound_sender_close(push_sender_of(dispatch)->outbound);
}
