/* The relay's thread. Bots take turns, one step each. */
#include "services/slack/relay.h"

#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/isolation.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/thread.h"
#include "chat/accounts/account_queries.h"
#include "services/slack/relay_internal.h"
#include "services/slack/slack.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define TAKE_NS (25 * NS_PER_MS) /* the activity is polled, so that a send wakes nobody */
#define TICK_NS (250 * NS_PER_MS)
#define SLICE_NS (2 * NS_PER_MS)
#define USELESS_NS (10 * NS_PER_S)    /* without a leader or a lease; then sockets are closed */
#define LAST_REPORT_NS (5 * NS_PER_S) /* for which a bot without sockets keeps its lease */

/* ---- bots ---- */

static struct bot *find_or_add_bot(struct relay *relay, const char *id)
{
    const struct reader_key key = reader_key_of(bytes_of_text(id));
    struct bot *bot = bot_of(ordered_find(&relay->bots, (struct bytes){&key, sizeof(key)}));
    if (bot != NULL) {
        return bot;
    }
    bot = NEW(*bot);
    bot->relay = relay;
    bot->key = key;
    bot->node.key = (struct bytes){&bot->key, sizeof(bot->key)};
    (void)snprintf(bot->id, sizeof(bot->id), "%s", id);
    account_subject_key(bytes_of_text(id), bot->subject);
    list_init(&bot->streams);
    list_init(&bot->hungry);
    list_init(&bot->claim_link);
    list_init(&bot->busy_link);
    for (size_t lane = 0; lane < SLACK_LANES; lane++) {
        list_init(&bot->ready[lane]);
    }
    ordered_insert(&relay->bots, &bot->node);
    lease_begin(bot);
    return bot;
}

static uint64_t take_dropped(struct dropped *dropped, uint64_t now_ns, bool is_last)
{
    const uint64_t count = dropped->count;
    uint64_t suppressed;
    if (count == 0 || !(is_last || log_limit_passes(&dropped->log, now_ns, "", &suppressed))) {
        return 0;
    }
    dropped->count = 0;
    return count;
}

static void log_dropped(struct bot *bot, bool is_last)
{
    const uint64_t expired = take_dropped(&bot->expired, bot->relay->now_ns, is_last);
    const uint64_t ignored = take_dropped(&bot->ignored, bot->relay->now_ns, is_last);
    if (expired > 0) {
        log_warn("slack", "a bot has not acknowledged events in time; they are dropped",
                 LOG_STR("event", "slack_events_expired"), LOG_STR("bot", bot->id),
                 LOG_U64("count", expired));
    }
    if (ignored > 0) {
        log_warn("slack", "a bot ignores too many events; they are no longer repeated",
                 LOG_STR("event", "slack_events_ignored"), LOG_STR("bot", bot->id),
                 LOG_U64("count", ignored));
    }
}

static void destroy_bot(struct bot *bot)
{
    log_dropped(bot, true);
    lease_end(bot);
    list_remove(&bot->busy_link);
    ordered_remove(&bot->relay->bots, &bot->node);
    free(bot);
}

/* ---- what the frontends have done ---- */

static void attach(struct slack_stream *stream)
{
    struct relay *relay = stream->relay;
    stream->bot = find_or_add_bot(relay, stream->caller.caller.principal->subject);
    stream->opened_ns = relay->now_ns;
    list_push_front(&stream->bot->streams, &stream->link);
    stream->bot->stream_count++;
    lease_follow(stream->bot, true);
}

static void detach(struct slack_stream *stream)
{
    struct bot *bot = stream->bot;
    list_remove(&stream->link);
    list_remove(&stream->hungry_link);
    cursors_take_back(stream);
    if (--bot->stream_count == 0) {
        bot->left_ns = bot->relay->now_ns;
        reports_hurry(bot);
    }
}

/* Returns false if no stream has changed. */
static bool take_change(struct relay *relay)
{
    pthread_mutex_lock(&relay->lock);
    struct list *link = list_pop_front(&relay->changed);
    if (link == NULL) {
        pthread_mutex_unlock(&relay->lock);
        return false;
    }
    struct slack_stream *stream = LIST_ENTRY(link, struct slack_stream, changed_link);
    SCOPED(buf) acks = stream->acks;
    const bool is_asked = stream->is_asked;
    const bool is_closed = stream->is_closed;
    const struct slack_event_key returned = stream->returned;
    stream->returned.sequence = 0;
    stream->acks = (struct buf){0};
    stream->is_asked = false;
    pthread_mutex_unlock(&relay->lock);

    if (stream->bot == NULL && !stream->has_ended && !is_closed) {
        attach(stream);
    }
    const struct slack_event_key *keys = (const void *)acks.data;
    for (size_t i = 0; stream->bot != NULL && i < acks.size / sizeof(*keys); i++) {
        cursors_acknowledge(stream, &keys[i]);
    }
    if (stream->bot != NULL && returned.sequence != 0) {
        cursors_return(stream, &returned);
    }
    if (is_closed) {
        if (stream->bot != NULL) {
            detach(stream);
        }
        stream_destroy(stream);
    } else if (is_asked && stream->bot != NULL && !stream->has_ended) {
        list_remove(&stream->hungry_link);
        list_push_back(&stream->bot->hungry, &stream->hungry_link);
        bot_make_busy(stream->bot);
    }
    return true;
}

/* ---- ticks ---- */

/* False: `status` says why every socket has to go elsewhere. */
static bool is_serving(struct relay *relay, struct dispatch_status *status)
{
    dispatch_get_node_status(relay->dispatch, &relay->node);
    if ((relay->node.has_leader && !relay->node.is_standing_still) ||
        ordered_first(&relay->bots) == NULL) {
        relay->serving_ns = relay->now_ns;
    }
    if (relay->node.is_draining || atomic_load(&relay->dispatch->is_ending)) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "DRAINING", "this node is shutting down");
    } else if (relay->now_ns > relay->serving_ns + USELESS_NS) {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                            "this node has not followed a leader for 10 s");
    }
    return status->code == DISPATCH_OK;
}

/* `status` is NULL while the node serves. */
static void end_useless_streams(struct bot *bot, const struct dispatch_status *status)
{
    if (status == NULL && bot->seen_holder != 0) {
        return;
    }
    struct dispatch_status late;
    dispatch_status_set(&late, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                        "the first connection could not be recorded within 10 s");
    LIST_FOR_EACH (link, &bot->streams) {
        struct slack_stream *stream = LIST_ENTRY(link, struct slack_stream, link);
        if (status != NULL || bot->relay->now_ns > stream->opened_ns + USELESS_NS) {
            stream_end(stream, status != NULL ? status : &late);
        }
    }
}

static void tick(struct relay *relay)
{
    struct dispatch_status status = {0};
    struct node_status node;
    node_get_status(relay->dispatch->node, &node);
    relay->now_ms = (uint64_t)(node.log_time_ms != 0 ? node.log_time_ms : cluster_time_ms());
    const bool is_useful = is_serving(relay, &status);
    struct bot *next;
    for (struct bot *bot = bot_of(ordered_first(&relay->bots)); bot != NULL; bot = next) {
        next = bot_of(ordered_next(&bot->node));
        if (bot->stream_count == 0 &&
            (!reports_are_open(bot) || relay->now_ns > bot->left_ns + LAST_REPORT_NS)) {
            destroy_bot(bot);
            continue;
        }
        end_useless_streams(bot, is_useful ? NULL : &status);
        lease_follow(bot, false);
        cursors_tick(bot);
        survey_begin(bot);
        log_dropped(bot, false);
    }
    relay->tick_ns = relay->now_ns + TICK_NS;
}

/* ---- the thread ---- */

static void serve_bots(struct relay *relay)
{
    const uint64_t until_ns = clock_monotonic_ns(clock_system()) + SLICE_NS;
    for (struct list *link; clock_monotonic_ns(clock_system()) < until_ns &&
                            (link = list_pop_front(&relay->busy)) != NULL;) {
        struct bot *bot = LIST_ENTRY(link, struct bot, busy_link);
        const bool is_surveying = bot->survey.stage != SURVEY_NONE;
        if (is_surveying) {
            survey_continue(bot);
        }
        if (cursors_serve(bot) || is_surveying) {
            bot_make_busy(bot);
        }
    }
}

/* Returns when there is more to do. */
static uint64_t iterate(struct relay *relay)
{
    enum { CHANGES_AT_ONCE = 1024 };
    relay->now_ns = clock_monotonic_ns(clock_system());
    if (atomic_exchange(&relay->has_changes, false) || relay->now_ns >= relay->tick_ns) {
        tick(relay);
    }
    size_t count = 0;
    while (count < CHANGES_AT_ONCE && take_change(relay)) {
        count++;
    }
    const bool has_leases = relay->counts.leases > 0;
    if (has_leases && relay->now_ns >= relay->take_ns) {
        arrivals_take(relay);
        relay->take_ns = relay->now_ns + TAKE_NS;
    }
    serve_bots(relay);
    uint64_t due_ns = reports_serve(relay);
    due_ns = ordered_first(&relay->bots) != NULL ? MIN(due_ns, relay->tick_ns) : due_ns;
    due_ns = relay->counts.leases > 0 ? MIN(due_ns, relay->take_ns) : due_ns;
    return count == CHANGES_AT_ONCE || !list_is_empty(&relay->busy) ? 0 : due_ns;
}

static void *run(void *context)
{
    struct relay *relay = context;
    while (!atomic_load(&relay->is_closing)) {
        const uint64_t due_ns = iterate(relay);
        const uint64_t now_ns = clock_monotonic_ns(clock_system());
        if (due_ns > now_ns) {
            struct list none;
            list_init(&none);
            mailbox_wait(&relay->bell, due_ns == UINT64_MAX ? UINT64_MAX : due_ns - now_ns);
            (void)mailbox_drain(&relay->bell, &none);
        }
    }
    /* The frontends have stopped, so every stream is closed. */
    while (take_change(relay)) {
    }
    for (struct bot *bot; (bot = bot_of(ordered_first(&relay->bots))) != NULL;) {
        destroy_bot(bot);
    }
    return NULL;
}

static void note_change(struct dispatch_watcher *watcher)
{
    struct relay *relay = CONTAINER_OF(watcher, struct relay, watcher);
    atomic_store(&relay->has_changes, true);
    mailbox_wake(&relay->bell);
}

/* Under the lock. */
static bool start_thread(struct relay *relay)
{
    if (!relay->has_thread && mailbox_init(&relay->bell) == 0) {
        relay->has_thread = thread_start_masked(&relay->thread, "slack", run, relay) == 0;
        if (relay->has_thread) {
            dispatch_watch(relay->dispatch, &relay->watcher);
        } else {
            mailbox_finish(&relay->bell);
        }
    }
    return relay->has_thread;
}

static bool is_of_bot(struct dispatch *dispatch, const struct dispatch_caller *caller)
{
    SCOPED(buf) memory = {};
    struct account account;
    const struct principal *principal = caller->principal;
    return principal != NULL && principal->standing.has_account &&
           chat_find_account(dispatch->chat, bytes_of_text(principal->subject), &memory,
                             &account) == 0 &&
           (account.flags & ACCOUNT_IS_BOT) != 0;
}

int slack_stream_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                      void (*wake)(void *context), void *context, struct slack_stream **out)
{
    struct relay *relay = dispatch_state_of(dispatch, &slack_service);
    if (!is_of_bot(dispatch, caller)) {
        return ERR_ACCESS;
    }
    if (atomic_load(&dispatch->is_ending) || isolation_is_on()) {
        return ERR_CLOSED;
    }
    pthread_mutex_lock(&relay->lock);
    if (!start_thread(relay)) {
        pthread_mutex_unlock(&relay->lock);
        return ERR_NOMEM;
    }
    struct slack_stream *stream = NEW(struct slack_stream);
    *stream = (struct slack_stream){.relay = relay, .wake = wake, .context = context};
    list_init(&stream->hungry_link);
    access_keep_caller(&stream->caller, caller);
    list_push_back(&relay->changed, &stream->changed_link);
    relay->counts.sockets++;
    *out = stream;
    pthread_mutex_unlock(&relay->lock);
    mailbox_wake(&relay->bell);
    return 0;
}

/* ---- metrics ---- */

struct slack_metrics {
    uint64_t sockets;
    uint64_t leases;
    uint64_t sent;
    uint64_t repeated;
    uint64_t acknowledged;
    uint64_t expired;
    uint64_t ignored;
};

#define ROW(type, field, name, help) METRIC_ROW_AS(type, slack_metrics, field, name, NULL, help)
static const struct metric rows[] = {
    ROW(METRIC_GAUGE, sockets, "slack_sockets", "Open Socket Mode connections."),
    ROW(METRIC_GAUGE, leases, "slack_leases", "Bots whose events this node delivers."),
    ROW(METRIC_COUNTER, sent, "slack_events_sent_total",
        "Events, commands and presses given to sockets, including repeats."),
    ROW(METRIC_COUNTER, repeated, "slack_events_repeated_total",
        "Those that were sent again because they had not been acknowledged."),
    ROW(METRIC_COUNTER, acknowledged, "slack_events_acknowledged_total",
        "Those that a bot has acknowledged."),
    ROW(METRIC_COUNTER, expired, "slack_events_expired_total",
        "Those that were dropped after a day, or after 5 minutes for commands and presses."),
    ROW(METRIC_COUNTER, ignored, "slack_events_ignored_total",
        "Those that were dropped after three repeats, since their bot acknowledged only later "
        "ones."),
};

static void read_metrics(void *context, void *out)
{
    const struct relay_counts *counts = context;
    *(struct slack_metrics *)out = (struct slack_metrics){.sockets = counts->sockets,
                                                          .leases = counts->leases,
                                                          .sent = counts->sent,
                                                          .repeated = counts->repeated,
                                                          .acknowledged = counts->acknowledged,
                                                          .expired = counts->expired,
                                                          .ignored = counts->ignored};
}

/* ---- life ---- */

int slack_relay_start(struct dispatch *dispatch, void *state)
{
    struct relay *relay = state;
    relay->dispatch = dispatch;
    relay->watcher.changed = note_change;
    relay->metrics = (struct metric_source){.rows = rows,
                                            .row_count = sizeof(rows) / sizeof(rows[0]),
                                            .size = sizeof(struct slack_metrics),
                                            .read = read_metrics,
                                            .context = &relay->counts};
    pthread_mutex_init(&relay->lock, NULL);
    list_init(&relay->changed);
    list_init(&relay->busy);
    reports_init(&relay->reports);
    dispatch_add_metrics(dispatch, &relay->metrics);
    return 0;
}

void slack_relay_end_streams(void *state)
{
    struct relay *relay = state;
    pthread_mutex_lock(&relay->lock);
    if (relay->has_thread) {
        note_change(&relay->watcher);
    }
    pthread_mutex_unlock(&relay->lock);
}

void slack_relay_stop(void *state)
{
    struct relay *relay = state;
    dispatch_remove_metrics(relay->dispatch, &relay->metrics);
    if (relay->has_thread) {
        dispatch_unwatch(relay->dispatch, &relay->watcher);
        atomic_store(&relay->is_closing, true);
        mailbox_wake(&relay->bell);
        pthread_join(relay->thread, NULL);
    }
}

void slack_relay_finish(void *state)
{
    struct relay *relay = state;
    if (relay->has_thread) {
        mailbox_finish(&relay->bell);
    }
    buf_finish(&relay->reports.command);
    pthread_mutex_destroy(&relay->lock);
}
