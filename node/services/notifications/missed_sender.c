/* Connects the scan and the people to a sender, and reports their progress and metrics. */
#include "services/notifications/missed_sender.h"

#include "base/errors.h"
#include "base/random.h"
#include "chat/notifications/notifications.h"
#include "chat/records/record_queries.h"
#include "services/notifications/notifications.h"
#include "services/outbound/outbound.h"

#include <sys/param.h>

#define POLL_NS (250 * NS_PER_MS)
#define START_LAG_MS 500
#define PASS_INTERVAL_MAX_NS (15 * NS_PER_S)
#define GATHERING_MAX_NS (30 * NS_PER_S)
#define TAKEOVER_MAX_NS (10 * NS_PER_S) /* for the clients of a lost node to be online again */

static struct chat *chat_of(const struct missed_sender *sender)
{
    return sender->term.dispatch->chat;
}

/* ---- the thread ---- */

/* The leader stamps no later entry with an earlier time than its status has. */
static void read_time(struct missed_sender *sender)
{
    if (sender->sampled_ms == 0) {
        struct node_status node;
        node_get_status(sender->term.dispatch->node, &node);
        sender->sampled_ms = node.log_time_ms > 0 ? (uint64_t)node.log_time_ms - 1 : 0;
        sender->sampled_index = node.raft.last_index;
    }
    if (sender->sampled_ms != 0 && chat_applied(chat_of(sender)) >= sender->sampled_index) {
        sender->term.now_ms = sender->sampled_ms;
        sender->sampled_ms = 0;
    }
}

static int read_position(struct missed_sender *sender)
{
    struct missed_position position = {0};
    const int rc = CHAT_READ(chat_of(sender), NULL, &position, missed_position_record);
    sender->reported_ms = position.position_ms;
    sender->is_report_lost = false;
    return rc;
}

static void set_bell(struct missed_term *term, struct mailbox *bell)
{
    pthread_mutex_lock(&term->bell_lock);
    term->bell = bell;
    pthread_mutex_unlock(&term->bell_lock);
}

static int begin(void *context, struct mailbox *bell)
{
    struct missed_sender *sender = context;
    const int rc = read_position(sender);
    set_bell(&sender->term, rc == 0 ? bell : NULL);
    sender->poll_ns = 0;
    sender->sampled_ms = 0;
    sender->term.now_ms = 0;
    sender->term.options = mail_options_of(sender->term.dispatch);
    return rc;
}

static void forget_people(struct missed_sender *sender)
{
    missed_people_destroy(sender->people);
    sender->people = NULL;
}

static void end(void *context)
{
    struct missed_sender *sender = context;
    forget_people(sender);
    set_bell(&sender->term, NULL);
}

/* What waited in a backup is not mailed: the original has done that, and may still be running. */
static uint64_t skip_restored(const struct missed_sender *sender, uint64_t position_ms)
{
    struct node_status node;
    node_get_status(sender->term.dispatch->node, &node);
    const uint64_t restored_ms = cluster_id_restored_ms(node.cluster_id);
    return restored_ms <= sender->term.now_ms ? MAX(position_ms, restored_ms) : position_ms;
}

/* Without a position mail has been off, and has come on since the last poll, at `polled_ms`. If
 * that is 0, it has started this thread a moment ago. */
static void resume(struct missed_sender *sender, uint64_t polled_ms, uint64_t now_ns)
{
    const uint64_t now_ms = sender->term.now_ms;
    const uint64_t off_ms = polled_ms != 0 ? polled_ms : now_ms - START_LAG_MS;
    const bool is_new = sender->reported_ms == 0;
    if (missed_people_create(&sender->term, &sender->people) == 0) {
        sender->scan = (struct missed_scan){
            .after_ms = skip_restored(sender, is_new ? off_ms : sender->reported_ms)};
        sender->pass_ns = now_ns + MIN(sender->term.options.delay_ns, TAKEOVER_MAX_NS);
        sender->is_unreported = is_new;
    }
}

static void poll_state(struct missed_sender *sender, uint64_t now_ns)
{
    const uint64_t polled_ms = sender->term.now_ms;
    sender->poll_ns = now_ns + POLL_NS;
    sender->term.options = mail_options_of(sender->term.dispatch);
    read_time(sender);
    if (!sender->term.options.is_on) {
        forget_people(sender);
    } else if (sender->people == NULL && sender->term.now_ms != 0) {
        resume(sender, polled_ms, now_ns);
    }
}

/* The scan stays a moment behind the delay, so that the messages of a burst are all due when it
 * finds the first. */
static void begin_pass(struct missed_sender *sender, uint64_t now_ns)
{
    struct missed_scan *scan = &sender->scan;
    const uint64_t delay_ns = sender->term.options.delay_ns;
    const uint64_t lag_ms = (delay_ns + MIN(delay_ns / 2, GATHERING_MAX_NS)) / NS_PER_MS;
    scan->after_ms = MIN(scan->after_ms, sender->term.now_ms); /* after a clock went back */
    if (scan->after_ms + lag_ms < sender->term.now_ms) {
        missed_scan_begin(scan, sender->term.now_ms - lag_ms);
        sender->accounts.is_current = false;
        sender->pass_ns = now_ns + MIN(delay_ns / 4, PASS_INTERVAL_MAX_NS);
    }
}

static int add_reader(void *context, const struct reader_key *reader, uint64_t sequence)
{
    struct missed_sender *sender = context;
    const char *user_id;
    const int rc = missed_accounts_find(&sender->accounts, chat_of(sender), reader, &user_id);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return missed_people_add(sender->people, reader, user_id, sender->scan.after_ms,
                             sender->scan.until_ms);
}

/* Returns true if it can go on at once. */
static bool scan_for_a_slice(struct missed_sender *sender, uint64_t now_ns)
{
    struct missed_scan *scan = &sender->scan;
    if (scan->until_ms == 0 && now_ns >= sender->pass_ns) {
        begin_pass(sender, now_ns);
    }
    int rc = 0;
    while (rc == 0 && scan->until_ms != 0 &&
           clock_monotonic_ns(clock_system()) - now_ns < OUTBOUND_SLICE_NS) {
        rc = missed_scan_step(scan, chat_of(sender), add_reader, sender);
    }
    missed_people_note_error(sender->people, rc);
    if (scan->until_ms == 0 && scan->has_found) {
        scan->has_found = false;
        sender->is_unreported = true;
    }
    return rc == 0 && scan->until_ms != 0;
}

static uint64_t serve(void *context)
{
    struct missed_sender *sender = context;
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns >= sender->poll_ns) {
        poll_state(sender, now_ns);
    }
    if (sender->people == NULL) {
        return sender->poll_ns;
    }
    const bool is_scanning = scan_for_a_slice(sender, now_ns);
    const bool is_mailing = missed_people_serve(sender->people, clock_monotonic_ns(clock_system()));
    return is_scanning || is_mailing ? now_ns : sender->poll_ns;
}

static void wait_for_bell(void *context, uint64_t timeout_ns)
{
    mailbox_wait(((struct missed_sender *)context)->term.bell, timeout_ns);
}

/* It runs only when no report is pending, so one that was not to be repeated is in the log. */
static bool has_news(void *context)
{
    struct missed_sender *sender = context;
    if (sender->people == NULL) {
        return !sender->term.options.is_on && read_position(sender) == 0 &&
               sender->reported_ms != 0;
    }
    missed_people_end_report(sender->people, true);
    return sender->is_unreported || sender->is_report_lost ||
           missed_people_have_changes(sender->people);
}

/* An idle cluster writes nothing: a position before a span without messages is as good. */
static void report(void *context, struct buf *command)
{
    struct missed_sender *sender = context;
    struct notifications_change change = {.operation = NOTIFICATIONS_PROGRESS};
    uint8_t key[NOTIFICATIONS_KEY_BYTES];
    SCOPED(buf) list = {};
    if (sender->people != NULL) {
        missed_people_report(sender->people, &list);
        change.people = buf_bytes(&list);
        change.position_ms = missed_people_hold_back(sender->people, sender->scan.after_ms);
        /* The position does not pass people whose records are still to be written. */
        if (missed_people_have_changes(sender->people) && sender->reported_ms != 0) {
            change.position_ms = sender->reported_ms;
        }
        if (chat_get_record(chat_of(sender), RECORD_KEY(missed_key_record), NULL) != 0) {
            random_bytes(key, sizeof(key));
            change.key = (struct bytes){key, sizeof(key)};
        }
    }
    if (change.position_ms != sender->reported_ms || list.size > 0 || sender->is_report_lost) {
        notifications_encode_command(&change, command);
    }
    command->failed |= buf_failed(&list);
    sender->reported_ms = change.position_ms;
    sender->is_unreported = false;
    sender->is_report_lost = false;
}

static void repeat_report(void *context)
{
    struct missed_sender *sender = context;
    sender->is_report_lost = true;
    if (sender->people != NULL) {
        missed_people_end_report(sender->people, false);
    }
}

static const struct outbound_ops ops = {
    .thread_name = "missed",
    .begin = begin,
    .end = end,
    .serve = serve,
    .wait = wait_for_bell,
    .has_news = has_news,
    .report = report,
    .repeat_report = repeat_report,
};

/* ---- metrics ---- */

struct missed_metrics {
    uint64_t sent;
    uint64_t dropped;
    uint64_t waiting;
};

#define ROW(type, field, name, help) METRIC_ROW_AS(type, missed_metrics, field, name, NULL, help)
static const struct metric rows[] = {
    ROW(METRIC_COUNTER, sent, "missed_mails_sent_total",
        "Mails about missed messages that the relay has accepted."),
    ROW(METRIC_COUNTER, dropped, "missed_mails_dropped_total",
        "Mails about missed messages that were rejected, or whose messages became too old."),
    ROW(METRIC_GAUGE, waiting, "missed_mails_waiting",
        "People who may have missed a message and are not mailed yet; 0 on a follower."),
};

static void read_metrics(void *context, void *out)
{
    struct missed_term *term = context;
    *(struct missed_metrics *)out = (struct missed_metrics){
        .sent = atomic_load(&term->sent),
        .dropped = atomic_load(&term->dropped),
        .waiting = atomic_load(&term->waiting),
    };
}

/* ---- life ---- */

int missed_sender_start(struct dispatch *dispatch, void *state)
{
    struct missed_sender *sender = state;
    sender->outbound = outbound_sender_create(dispatch, &ops, sender);
    sender->term.dispatch = dispatch;
    pthread_mutex_init(&sender->term.bell_lock, NULL);
    for (size_t i = 0; i < MISSED_FLIGHTS_MAX; i++) {
        sender->term.flights[i].term = &sender->term;
    }
    sender->metrics = (struct metric_source){.rows = rows,
                                             .row_count = sizeof(rows) / sizeof(rows[0]),
                                             .size = sizeof(struct missed_metrics),
                                             .read = read_metrics,
                                             .context = &sender->term};
    dispatch_add_metrics(dispatch, &sender->metrics);
    return 0;
}

void missed_sender_stop(void *state)
{
    struct missed_sender *sender = state;
    outbound_sender_destroy(sender->outbound);
    dispatch_remove_metrics(sender->term.dispatch, &sender->metrics);
    missed_accounts_finish(&sender->accounts);
}

void missed_sender_finish(void *state)
{
    pthread_mutex_destroy(&((struct missed_sender *)state)->term.bell_lock);
}

/* With mail off, a leader removes the position, so that the messages until it is switched on again
 * are not mailed. */
void dispatch_start_missed_if_needed(struct dispatch *dispatch)
{
    struct missed_sender *sender = dispatch_state_of(dispatch, &notifications_service);
    if (mail_options_of(dispatch).is_on ||
        chat_get_record(dispatch->chat, RECORD_KEY(missed_position_record), NULL) == 0) {
        outbound_sender_start(sender->outbound);
    }
}

void dispatch_close_missed(struct dispatch *dispatch)
{
    struct missed_sender *sender = dispatch_state_of(dispatch, &notifications_service);
    outbound_sender_close(sender->outbound);
}
