/* Connects the deliveries and the survey to a sender, and reports their metrics. */
#include "services/hooks/hook_sender.h"

#include "base/cluster_time.h"
#include "chat/hooks/hook_queries.h"
#include "dispatch/handler.h"
#include "services/hooks/hook_deliveries.h"
#include "services/hooks/hook_state.h"
#include "services/hooks/hook_survey.h"

#include <stdlib.h>

struct hook_sender {
    struct dispatch *dispatch;
    struct outbound_sender *outbound;
    struct delivery_counts counts;
    atomic_uint_fast64_t paused_count;
    struct metric_source metrics;
    /* The thread's. */
    struct deliveries *deliveries;
    struct hook_survey survey;
};

/* ---- the thread ---- */

static int begin(void *context, struct mailbox *bell)
{
    struct hook_sender *sender = context;
    const struct deliveries_options options = {sender->dispatch, cluster_time_clock(), bell,
                                               &sender->counts};
    return deliveries_create(&options, &sender->deliveries);
}

static void end(void *context)
{
    struct hook_sender *sender = context;
    deliveries_destroy(sender->deliveries);
    hook_survey_finish(&sender->survey);
    atomic_store(&sender->paused_count, 0);
}

static void set_targets(void *context, struct outbound_targets *targets)
{
    deliveries_set_targets(((struct hook_sender *)context)->deliveries, targets);
}

static uint64_t serve(void *context)
{
    struct hook_sender *sender = context;
    uint64_t due_ns = deliveries_serve(sender->deliveries);
    uint64_t survey_ns =
        hook_survey_step(&sender->survey, sender->dispatch, clock_monotonic_ns(clock_system()));
    atomic_store(&sender->paused_count, hook_survey_paused_count(&sender->survey));
    return survey_ns < due_ns ? survey_ns : due_ns;
}

static void take_responses(void *context, uint64_t timeout_ns)
{
    deliveries_wait(((struct hook_sender *)context)->deliveries, timeout_ns);
}

static bool has_news(void *context)
{
    return deliveries_have_news(((struct hook_sender *)context)->deliveries);
}

static void report(void *context, struct buf *command)
{
    SCOPED(buf) list = {}, positions = {}, value = {};
    deliveries_report(((struct hook_sender *)context)->deliveries, &list, &positions);
    if (positions.size > 0) {
        const struct global_hook_change change = {.operation = GLOBAL_HOOK_PROGRESS,
                                                  .reports = buf_bytes(&list),
                                                  .positions = buf_bytes(&positions)};
        global_hook_append_command(&change, (struct command){}, command);
    } else if (list.size > 0) {
        hook_change_encode(&(struct hook_change){.operation = HOOK_PROGRESS}, &value);
        command_encode(&(struct command){.kind = COMMAND_HOOK,
                                         .value = buf_bytes(&value),
                                         .payload = buf_bytes(&list)},
                       command);
    }
    command->failed |= buf_failed(&list) || buf_failed(&positions) || buf_failed(&value);
}

static void repeat_report(void *context)
{
    deliveries_repeat_report(((struct hook_sender *)context)->deliveries);
}

static const struct outbound_ops ops = {
    .thread_name = "hooks",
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

struct hook_metrics {
    uint64_t deliveries;
    uint64_t failures;
    uint64_t skipped;
    uint64_t trimmed;
    uint64_t hooks;
    uint64_t failing;
    uint64_t paused;
    uint64_t lag_max;
};

#define ROW(type, field, name, help) METRIC_ROW_AS(type, hook_metrics, field, name, NULL, help)
static const struct metric rows[] = {
    ROW(METRIC_COUNTER, deliveries, "hook_deliveries_total",
        "Requests of outgoing hooks that were answered with 2xx."),
    ROW(METRIC_COUNTER, failures, "hook_delivery_failures_total",
        "Attempts of outgoing hooks that failed."),
    ROW(METRIC_COUNTER, skipped, "hook_skipped_messages_total",
        "Messages that a hook skipped because its receiver kept rejecting them."),
    ROW(METRIC_COUNTER, trimmed, "hook_trimmed_messages_total",
        "Messages that were trimmed before a hook had delivered them."),
    ROW(METRIC_GAUGE, hooks, "hooks_outgoing", "Outgoing hooks; 0 on a follower."),
    ROW(METRIC_GAUGE, failing, "hooks_failing",
        "Outgoing hooks whose last attempt failed; 0 on a follower."),
    ROW(METRIC_GAUGE, paused, "hooks_paused",
        "Incoming and outgoing hooks that are paused; 0 on a follower."),
    ROW(METRIC_GAUGE, lag_max, "hook_lag_messages",
        "The largest backlog of an outgoing hook; 0 on a follower."),
};

static void read_metrics(void *context, void *out)
{
    struct hook_sender *sender = context;
    struct delivery_counts *counts = &sender->counts;
    *(struct hook_metrics *)out = (struct hook_metrics){
        .deliveries = atomic_load(&counts->deliveries),
        .failures = atomic_load(&counts->failures),
        .skipped = atomic_load(&counts->skipped),
        .trimmed = atomic_load(&counts->trimmed),
        .hooks = atomic_load(&counts->hooks),
        .failing = atomic_load(&counts->failing),
        .paused = atomic_load(&sender->paused_count),
        .lag_max = atomic_load(&counts->lag_max),
    };
}

/* ---- life ---- */

struct hook_sender *hook_sender_create(struct dispatch *dispatch)
{
    struct hook_sender *sender = NEW(*sender);
    sender->outbound = outbound_sender_create(dispatch, &ops, sender);
    sender->dispatch = dispatch;
    sender->metrics = (struct metric_source){.rows = rows,
                                             .row_count = sizeof(rows) / sizeof(rows[0]),
                                             .size = sizeof(struct hook_metrics),
                                             .read = read_metrics,
                                             .context = sender};
    dispatch_add_metrics(dispatch, &sender->metrics);
    return sender;
}

void dispatch_start_hooks_if_needed(struct dispatch *dispatch)
{
    if (chat_has_hooks(dispatch->chat)) {
        outbound_sender_start(hook_state_of(dispatch)->sender->outbound);
    }
}

void dispatch_close_hooks(struct dispatch *dispatch)
{
    outbound_sender_close(hook_state_of(dispatch)->sender->outbound);
}

void dispatch_set_hook_targets(struct dispatch *dispatch, struct outbound_targets *targets)
{
    outbound_sender_set_targets(hook_state_of(dispatch)->sender->outbound, targets);
}

struct outbound_targets *hook_sender_hold_targets(struct hook_sender *sender)
{
    return outbound_sender_hold_targets(sender->outbound);
}

void hook_sender_destroy(struct hook_sender *sender)
{
    if (sender == NULL) {
        return;
    }
    outbound_sender_destroy(sender->outbound);
    dispatch_remove_metrics(sender->dispatch, &sender->metrics);
    free(sender);
}
