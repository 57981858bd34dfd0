/* A person who waits is ready, asleep, planning (until the plan is in the log), planned, or in a
 * flight. Ready and planned people take turns in order, and everything is checked at both. */
#include "services/notifications/missed_people.h"

#include "base/errors.h"
#include "base/log.h"
#include "base/log_limit.h"
#include "chat/accounts/account_queries.h"
#include "chat/mail/mail.h"
#include "chat/ordered.h"
#include "dispatch/handler.h"
#include "services/notifications/missed_letter.h"
#include "services/notifications/missed_recheck.h"
#include "services/notifications/missed_shares.h"
#include "services/outbound/outbound.h"
#include "services/presence/presence.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define PLANS_MAX (NOTIFICATIONS_REPORTED_MAX / 2) /* so that their results fit the next report */
#define REST_DELAYS 4
#define POSTPONED_DELAYS 4
#define SHARE_POLLS_PER_DELAY 3
#define UNCONFIRMED_MAX 3 /* copies of one mail that the relay gets without responding */
#define RETRY_AFTER_MAX_S 3600
#define WITHDRAWALS_MAX 3  /* then a mail has no quotes, so that edits cannot hold it back */
#define TIME_SLACK_MS 1000 /* by which `now_ms` may be behind */
#define SWEEP_INTERVAL_NS (250 * NS_PER_MS)
#define HOURS_POLL_MAX_NS (30 * NS_PER_S)
#define RETRY_MAX_NS (300 * NS_PER_S)
#define PAUSE_MAX_NS (30 * NS_PER_S)
#define LIMIT_WARNING_INTERVAL_NS (3600 * NS_PER_S)

/* What postpones a mail that is due. */
enum hold { HOLD_NONE, HOLD_ONLINE, HOLD_QUIET };

struct person {
    struct ordered_node by_reader;
    struct list link;        /* in a queue, unless planning or in a flight */
    struct list change_link; /* in `changed` or `reported`, until `mail` is in the log */
    struct reader_key reader;
    char user_id[ACCOUNT_ID_BYTES_MAX + 1];
    uint64_t after_ms; /* later messages wait; 0: none does */
    uint64_t until_ms; /* the scan has found none that is later */
    struct missed_mail mail;
    bool is_planning;
    bool is_counted; /* in a share, which a new plan after a failure must not repeat */
    bool is_over_share;
    bool may_be_sent; /* the planned mail may have arrived, so its plan must not change */
    unsigned failures;
    unsigned withdrawals;
    unsigned unconfirmed;
    enum hold hold;
    uint64_t held_until_ms; /* while `hold` lasts, no message is read before this time */
    uint64_t wake_ns;
};

struct missed_people {
    struct missed_term *term;
    struct ordered by_reader;
    struct list ready;
    struct list asleep;
    struct list planned;
    struct list changed;
    struct list reported;
    size_t plan_count; /* of those who are planning or planned */
    uint64_t now_ns;
    uint64_t sweep_ns;
    unsigned relay_failures; /* in a row */
    uint64_t resume_ns;
    uint64_t throttled_until_ns; /* unlike `resume_ns`, a mail that was under way does not end it */
    uint64_t limit_warning_ns;
    struct log_limit log_limit;
    struct buf account_memory;
    struct buf settings_memory;
    struct missed_digest digest;
    struct missed_shares shares;
};

static void warn(struct missed_people *people, const char *event, const char *message,
                 const char *key, const char *value)
{
    uint64_t suppressed;
    if (log_limit_passes(&people->log_limit, people->now_ns, message, &suppressed)) {
        log_warn("notifications", message, LOG_STR("event", event), LOG_STR(key, value),
                 LOG_U64("suppressed", suppressed));
    }
}

void missed_people_note_error(struct missed_people *people, int rc)
{
    if (rc != 0) {
        warn(people, "missed_mail_error", "cannot prepare mail about missed messages", "error",
             error_text(rc));
    }
}

/* ---- moving a person ---- */

static void mark_changed(struct missed_people *people, struct person *person)
{
    list_remove(&person->change_link);
    list_push_back(&people->changed, &person->change_link);
}

static void free_if_idle(struct missed_people *people, struct person *person)
{
    if (person->after_ms == 0 && list_is_empty(&person->change_link)) {
        ordered_remove(&people->by_reader, &person->by_reader);
        free(person);
    }
}

static void put_to_sleep(struct missed_people *people, struct person *person, uint64_t duration_ns)
{
    person->wake_ns = people->now_ns + duration_ns;
    list_push_back(&people->asleep, &person->link);
    people->sweep_ns = MIN(people->sweep_ns, people->now_ns + MAX(duration_ns, SWEEP_INTERVAL_NS));
}

static uint64_t backoff_ns(unsigned failures, uint64_t max_ns)
{
    return MIN(NS_PER_S << MIN(failures, 16), max_ns);
}

static void retry_later(struct missed_people *people, struct person *person)
{
    put_to_sleep(people, person, backoff_ns(person->failures++, RETRY_MAX_NS));
}

/* Is done with the messages up to `until_ms`. May free the person. */
static void conclude(struct missed_people *people, struct person *person, uint64_t until_ms)
{
    /* Without a plan nothing was unread, which a new leader finds out by itself. */
    if (person->mail.planned_ms != 0) {
        mark_changed(people, person);
    }
    person->mail.done_ms = until_ms;
    person->mail.planned_ms = 0;
    person->may_be_sent = false;
    person->is_counted = false;
    person->is_over_share = false;
    person->failures = 0;
    person->withdrawals = 0;
    person->unconfirmed = 0;
    if (person->until_ms > until_ms) {
        person->after_ms = until_ms;
        list_push_back(&people->ready, &person->link);
        return;
    }
    person->after_ms = 0;
    people->term->waiting--;
    free_if_idle(people, person);
}

static void wake_due(struct missed_people *people)
{
    struct list asleep;
    list_init(&asleep);
    list_splice_back(&asleep, &people->asleep);
    people->sweep_ns = UINT64_MAX;
    for (struct list *link; (link = list_pop_front(&asleep)) != NULL;) {
        struct person *person = LIST_ENTRY(link, struct person, link);
        if (person->wake_ns <= people->now_ns) {
            list_push_back(&people->ready, link);
        } else {
            put_to_sleep(people, person, person->wake_ns - people->now_ns);
        }
    }
}

/* ---- deciding ---- */

static enum hold find_hold(const struct missed_term *term, const struct account *account)
{
    if (notice_is_quiet(account, term->now_ms)) {
        return HOLD_QUIET;
    }
    return dispatch_is_online(term->dispatch, account->id) ? HOLD_ONLINE : HOLD_NONE;
}

/* Returns true if the mail about the digest has to wait. That follows from the messages' times, so
 * a new leader needs no record of it. */
static bool postpone(struct missed_people *people, struct person *person, enum hold hold)
{
    const struct missed_term *term = people->term;
    const uint64_t since_ms =
        hold == HOLD_ONLINE ? missed_digest_oldest_ms(&people->digest) : term->now_ms;
    const uint64_t until_ms = since_ms + POSTPONED_DELAYS * term->options.delay_ns / NS_PER_MS;
    if (hold == HOLD_NONE || (hold == HOLD_ONLINE && until_ms <= term->now_ms)) {
        return false;
    }
    person->hold = hold;
    person->held_until_ms = until_ms;
    return true;
}

/* Returns how long the person cannot be mailed, or at least when to ask again; 0: now they can. */
static uint64_t find_wait_ns(const struct missed_term *term, const struct person *person,
                             const struct notification_settings *settings, enum hold hold)
{
    const uint64_t rest_ms = REST_DELAYS * term->options.delay_ns / NS_PER_MS;
    const uint64_t poll_ns = MIN(term->options.delay_ns, HOURS_POLL_MAX_NS);
    const uint64_t mailed_ms = person->mail.mailed_ms;
    /* A time far in the future is from a clock that was wrong. */
    if (term->now_ms < mailed_ms + rest_ms && mailed_ms <= term->now_ms + rest_ms + TIME_SLACK_MS) {
        return MIN((mailed_ms + rest_ms - term->now_ms) * NS_PER_MS, poll_ns);
    }
    if (hold == person->hold && term->now_ms < person->held_until_ms) {
        return MIN((person->held_until_ms - term->now_ms) * NS_PER_MS, poll_ns / 2 + 1);
    }
    return notice_is_in_hours(settings, term->now_ms) ? 0 : poll_ns;
}

static void drop(struct missed_people *people, const struct person *person, const char *message)
{
    people->term->dropped++;
    warn(people, "missed_mail_dropped", message, "user_id", person->user_id);
}

/* Gives up the messages that are too old. The span may well have none that is unread. */
static int skip_old(struct missed_people *people, struct person *person, uint64_t since_ms,
                    enum hold hold)
{
    struct missed_digest *digest = &people->digest;
    digest->after_ms = MAX(person->after_ms, since_ms);
    digest->until_ms = people->term->now_ms - MISSED_AGE_MAX_MS;
    digest->limit = 1;
    const int rc = missed_digest_gather(digest, people->term->dispatch, person->user_id);
    missed_digest_clear(digest);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    if (rc == 0 && hold != HOLD_QUIET) {
        drop(people, person, "messages have waited 8 days, and are not mailed");
    }
    person->after_ms = digest->until_ms;
    return 0;
}

/* Errors: ERR_NOT_FOUND (the person gets no such mail), those of the store. */
static int read_recipient(struct missed_people *people, const struct person *person,
                          struct account *account, struct notification_settings *settings)
{
    struct chat *chat = people->term->dispatch->chat;
    int rc =
        chat_find_account(chat, bytes_of_text(person->user_id), &people->account_memory, account);
    if (rc != 0) {
        return rc;
    }
    rc = CHAT_READ(chat, &people->settings_memory, settings, notification_settings_record,
                   &person->reader);
    if (rc != 0) {
        return rc;
    }
    return settings->is_mail_off == 0 && account_has_proven_email(account) ? 0 : ERR_NOT_FOUND;
}

/* Returns true if the person is to be mailed now, and then leaves the digest. Otherwise they have
 * been moved, or freed. `cause` may be NULL. */
static bool examine(struct missed_people *people, struct person *person, struct missed_cause *cause,
                    struct account *account)
{
    const struct missed_term *term = people->term;
    struct missed_digest *digest = &people->digest;
    const uint64_t due_ms = term->now_ms - term->options.delay_ns / NS_PER_MS;
    const uint64_t until_ms =
        person->mail.planned_ms != 0 ? person->mail.planned_ms : MAX(due_ms, person->until_ms);
    struct notification_settings settings;
    int rc = read_recipient(people, person, account, &settings);
    const enum hold hold = rc == 0 ? find_hold(term, account) : HOLD_NONE;
    const uint64_t wait_ns = rc == 0 ? find_wait_ns(term, person, &settings, hold) : 0;
    if (wait_ns != 0) {
        put_to_sleep(people, person, wait_ns);
        return false;
    }
    person->held_until_ms = 0;
    if (rc == 0 && person->after_ms + MISSED_AGE_MAX_MS < term->now_ms) {
        rc = skip_old(people, person, settings.mail_since_ms, hold);
    }
    if (rc == 0) {
        digest->after_ms = MAX(person->after_ms, settings.mail_since_ms);
        digest->until_ms = until_ms;
        digest->limit = MISSED_MESSAGES_MAX;
        digest->cause = cause;
        rc = missed_digest_gather(digest, term->dispatch, person->user_id);
        digest->cause = NULL;
    }
    if (rc == 0 && !postpone(people, person, hold)) {
        return true;
    }
    missed_digest_clear(digest);
    if (rc == 0) {
        put_to_sleep(people, person, find_wait_ns(term, person, &settings, hold));
    } else if (rc == ERR_NOT_FOUND) {
        conclude(people, person, until_ms);
    } else {
        missed_people_note_error(people, rc == ERR_TRIMMED ? 0 : rc);
        retry_later(people, person);
    }
    return false;
}

/* Charges the first author who has share left. Returns false if the mail has to wait. */
static bool take_share(struct missed_people *people, struct person *person,
                       const struct missed_cause *cause)
{
    if (person->is_counted || person->mail.planned_ms != 0) {
        return true;
    }
    for (size_t i = 0; !person->is_counted && i < MAX(cause->author_count, 1); i++) {
        person->is_counted =
            missed_shares_take(&people->shares, &cause->authors[i], &person->reader,
                               people->term->options.missed_per_day, people->now_ns);
    }
    if (!person->is_counted && !person->is_over_share) {
        person->is_over_share = true;
        warn(people, "missed_mail_postponed",
             "a mail to this user waits, because its authors have used up their shares", "user_id",
             person->user_id);
    }
    return person->is_counted;
}

static void plan(struct missed_people *people, struct person *person)
{
    struct account account;
    struct missed_cause cause = {0};
    if (!examine(people, person, &cause, &account)) {
        return;
    }
    missed_digest_clear(&people->digest);
    if (!take_share(people, person, &cause)) {
        put_to_sleep(people, person, people->term->options.delay_ns / SHARE_POLLS_PER_DELAY);
        return;
    }
    people->plan_count++;
    if (person->mail.planned_ms != 0) {
        list_push_back(&people->planned, &person->link);
        return;
    }
    person->mail.planned_ms = people->digest.until_ms;
    person->is_planning = true;
    mark_changed(people, person);
}

/* ---- sending ---- */

/* On a thread of the mailer. */
static void end_flight(const struct mail *mail)
{
    struct missed_flight *flight = mail->context;
    struct missed_term *term = flight->term;
    flight->outcome = mail->outcome;
    flight->retry_after_s = mail->retry_after_s;
    flight->is_withdrawn = mail->is_withdrawn;
    flight->may_have_arrived = mail->may_have_arrived;
    atomic_store(&flight->has_ended, true);
    pthread_mutex_lock(&term->bell_lock);
    if (term->bell != NULL) {
        mailbox_wake(term->bell);
    }
    pthread_mutex_unlock(&term->bell_lock);
}

/* A removal at the OpenID provider shows only when a login fails. So, as in Web Push, its people
 * get text only while they have a session or an API token. */
static bool may_quote(struct missed_people *people, const struct account *account)
{
    const struct missed_term *term = people->term;
    if (!term->options.includes_text || (account->flags & ACCOUNT_IS_EXTERNAL) == 0) {
        return term->options.includes_text;
    }
    SCOPED(buf) list = {};
    const int rc = chat_list_tokens(term->dispatch->chat, account->id, &list);
    const struct account_owned *tokens = (const void *)list.data;
    bool has_access = false;
    for (size_t i = 0; rc == 0 && i < list.size / sizeof(*tokens); i++) {
        const uint64_t expires_ms = load_u64(tokens[i].expires_ms);
        has_access |=
            tokens[i].kind != ACCOUNT_INVITE && (expires_ms == 0 || expires_ms > term->now_ms);
    }
    missed_people_note_error(people, rc == ERR_NOT_FOUND ? 0 : rc);
    return has_access;
}

static void send_mail(struct missed_people *people, struct person *person,
                      struct missed_flight *flight)
{
    struct missed_term *term = people->term;
    struct account account;
    struct mail *mail;
    people->plan_count--;
    if (!examine(people, person, NULL, &account)) {
        return;
    }
    const bool has_quotes = person->withdrawals < WITHDRAWALS_MAX && may_quote(people, &account);
    int rc = missed_letter_write(term->dispatch, &account, &people->digest, has_quotes, &mail);
    flight->after_ms = people->digest.after_ms;
    flight->until_ms = people->digest.until_ms;
    flight->written_ns = people->now_ns;
    missed_digest_clear(&people->digest);
    if (rc == 0) {
        mail->done = end_flight;
        mail->is_current = has_quotes ? missed_recheck : NULL;
        mail->context = flight;
        rc = mail_send(term->dispatch, mail);
    }
    if (rc != 0) {
        missed_people_note_error(people, rc == ERR_CLOSED ? 0 : rc);
        retry_later(people, person);
        return;
    }
    flight->is_used = true;
    flight->person = person;
}

static void take_outcome(struct missed_people *people, struct person *person,
                         const struct missed_flight *flight)
{
    const enum mail_outcome outcome = flight->outcome;
    const uint64_t retry_after_ns = MIN(flight->retry_after_s, RETRY_AFTER_MAX_S) * NS_PER_S;
    person->may_be_sent |= flight->may_have_arrived;
    person->unconfirmed += flight->may_have_arrived;
    person->withdrawals += flight->is_withdrawn;
    if (outcome == MAIL_UNUSABLE) {
        people->throttled_until_ns =
            MAX(people->throttled_until_ns, people->now_ns + retry_after_ns);
    }
    if (outcome != MAIL_UNUSABLE) {
        people->relay_failures = 0;
        people->resume_ns = 0;
    } else if (people->now_ns >= people->resume_ns) {
        people->resume_ns = people->now_ns + backoff_ns(people->relay_failures++, PAUSE_MAX_NS);
    }
    if (outcome == MAIL_ACCEPTED || outcome == MAIL_REJECTED ||
        person->unconfirmed == UNCONFIRMED_MAX) {
        if (outcome == MAIL_ACCEPTED) {
            people->term->sent++;
        } else if (outcome == MAIL_REJECTED) {
            drop(people, person, "the relay has rejected a mail about missed messages");
        } else {
            drop(people, person,
                 "the relay has confirmed no copy of a mail, which is not repeated");
        }
        person->mail.mailed_ms = people->term->now_ms + TIME_SLACK_MS;
        conclude(people, person, person->mail.planned_ms);
        return;
    }
    /* The next attempt also gathers what has come since. */
    if (person->until_ms > person->mail.planned_ms && !person->may_be_sent) {
        person->mail.planned_ms = 0;
    }
    const uint64_t pause_ns = backoff_ns(person->failures++, RETRY_MAX_NS);
    put_to_sleep(people, person, MAX(pause_ns, retry_after_ns));
}

static void take_outcomes(struct missed_people *people)
{
    for (size_t i = 0; i < MISSED_FLIGHTS_MAX; i++) {
        struct missed_flight *flight = &people->term->flights[i];
        if (atomic_exchange(&flight->has_ended, false)) {
            people->term->budget.used +=
                flight->outcome == MAIL_ACCEPTED || flight->may_have_arrived;
            if (flight->person != NULL) {
                take_outcome(people, flight->person, flight);
            }
            flight->person = NULL;
            flight->is_used = false;
        }
    }
}

static bool is_within_budget(struct missed_people *people, unsigned in_flight)
{
    struct missed_term *term = people->term;
    const bool is_within = missed_budget_allows(&term->budget, term->options.missed_per_day,
                                                in_flight, people->now_ns);
    if (!is_within && people->now_ns >= people->limit_warning_ns) {
        people->limit_warning_ns = people->now_ns + LIMIT_WARNING_INTERVAL_NS;
        warn(people, "missed_mail_limited", "mail about missed messages waits for its daily limit",
             "key", "mail.missed_per_day");
    }
    return is_within;
}

/* After a failure of the relay, one mail tries it at the end of each pause. */
static struct missed_flight *find_flight(struct missed_people *people)
{
    struct missed_flight *free_flight = NULL;
    unsigned in_flight = 0;
    const uint64_t resume_ns = MAX(people->resume_ns, people->throttled_until_ns);
    for (size_t i = 0; people->now_ns >= resume_ns && i < MISSED_FLIGHTS_MAX; i++) {
        struct missed_flight *flight = &people->term->flights[i];
        if (flight->is_used && people->relay_failures > 0) {
            return NULL;
        }
        free_flight = flight->is_used ? free_flight : flight;
        in_flight += flight->is_used;
    }
    return free_flight != NULL && is_within_budget(people, in_flight) ? free_flight : NULL;
}

static struct person *pop(struct list *queue)
{
    return LIST_ENTRY(list_pop_front(queue), struct person, link);
}

bool missed_people_serve(struct missed_people *people, uint64_t now_ns)
{
    people->now_ns = now_ns;
    take_outcomes(people);
    if (now_ns >= people->sweep_ns) {
        wake_due(people);
    }
    do {
        struct missed_flight *flight = list_is_empty(&people->planned) ? NULL : find_flight(people);
        if (flight != NULL) {
            send_mail(people, pop(&people->planned), flight);
        } else if (!list_is_empty(&people->ready) && people->plan_count < PLANS_MAX) {
            plan(people, pop(&people->ready));
        } else {
            return false;
        }
    } while (clock_monotonic_ns(clock_system()) - now_ns < OUTBOUND_SLICE_NS);
    return true;
}

/* ---- adding ---- */

static int create_person(struct missed_people *people, const struct reader_key *reader,
                         const char *user_id, struct person **out)
{
    struct missed_mail mail;
    int rc = CHAT_READ(people->term->dispatch->chat, NULL, &mail, missed_mail_record, reader);
    if (rc != 0) {
        return rc;
    }
    struct person *person = NEW(*person);
    /* Times in the future are from a clock that was wrong. */
    mail.done_ms = mail.done_ms <= people->term->now_ms ? mail.done_ms : 0;
    mail.planned_ms = mail.planned_ms <= people->term->now_ms ? mail.planned_ms : 0;
    person->mail = mail;
    person->reader = *reader;
    (void)snprintf(person->user_id, sizeof(person->user_id), "%s", user_id);
    list_init(&person->change_link);
    person->by_reader.key = (struct bytes){&person->reader, sizeof(person->reader)};
    ordered_insert(&people->by_reader, &person->by_reader);
    *out = person;
    return 0;
}

int missed_people_add(struct missed_people *people, const struct reader_key *reader,
                      const char *user_id, uint64_t after_ms, uint64_t until_ms)
{
    struct ordered_node *node =
        ordered_find(&people->by_reader, (struct bytes){reader, sizeof(*reader)});
    struct person *person = node != NULL ? CONTAINER_OF(node, struct person, by_reader) : NULL;
    const int rc = person == NULL ? create_person(people, reader, user_id, &person) : 0;
    if (rc != 0) {
        return rc;
    }
    person->until_ms = until_ms;
    if (person->after_ms == 0 && until_ms > person->mail.done_ms) {
        person->after_ms = MAX(after_ms, person->mail.done_ms);
        person->may_be_sent = person->mail.planned_ms > person->after_ms;
        person->mail.planned_ms = person->may_be_sent ? person->mail.planned_ms : 0;
        people->term->waiting++;
        list_push_back(&people->ready, &person->link);
    }
    free_if_idle(people, person);
    return 0;
}

/* ---- the log ---- */

uint64_t missed_people_hold_back(const struct missed_people *people, uint64_t position_ms)
{
    for (struct ordered_node *node = ordered_first(&people->by_reader); node != NULL;
         node = ordered_next(node)) {
        const struct person *person = CONTAINER_OF(node, struct person, by_reader);
        position_ms = person->after_ms != 0 ? MIN(person->after_ms, position_ms) : position_ms;
    }
    return position_ms;
}

bool missed_people_have_changes(const struct missed_people *people)
{
    return !list_is_empty(&people->changed);
}

void missed_people_report(struct missed_people *people, struct buf *list)
{
    for (size_t i = 0; i < NOTIFICATIONS_REPORTED_MAX && !list_is_empty(&people->changed); i++) {
        struct list *link = list_pop_front(&people->changed);
        const struct person *person = LIST_ENTRY(link, struct person, change_link);
        missed_mail_add(list, bytes_of_text(person->user_id), &person->mail);
        list_push_back(&people->reported, link);
    }
}

void missed_people_end_report(struct missed_people *people, bool is_written)
{
    if (!is_written) {
        list_splice_back(&people->changed, &people->reported);
    }
    for (struct list *link; (link = list_pop_front(&people->reported)) != NULL;) {
        struct person *person = LIST_ENTRY(link, struct person, change_link);
        if (person->is_planning) {
            person->is_planning = false;
            list_push_back(&people->planned, &person->link);
        }
        free_if_idle(people, person);
    }
}

/* ---- life ---- */

int missed_people_create(struct missed_term *term, struct missed_people **out)
{
    struct missed_people *people = calloc(1, sizeof(*people));
    if (people == NULL) {
        return ERR_NOMEM;
    }
    people->term = term;
    missed_shares_init(&people->shares);
    list_init(&people->ready);
    list_init(&people->asleep);
    list_init(&people->planned);
    list_init(&people->changed);
    list_init(&people->reported);
    *out = people;
    return 0;
}

void missed_people_destroy(struct missed_people *people)
{
    if (people == NULL) {
        return;
    }
    for (size_t i = 0; i < MISSED_FLIGHTS_MAX; i++) {
        people->term->flights[i].person = NULL;
    }
    for (struct ordered_node *node; (node = ordered_first(&people->by_reader)) != NULL;) {
        ordered_remove(&people->by_reader, node);
        free(CONTAINER_OF(node, struct person, by_reader));
    }
    people->term->waiting = 0;
    missed_shares_finish(&people->shares);
    buf_finish(&people->account_memory);
    buf_finish(&people->settings_memory);
    free(people);
}
