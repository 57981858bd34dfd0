/* The queues, and their threads. Each connection has a thread, because libcurl's SMTP blocks while
 * the relay considers a mail, even in a multi handle. */
#include "base/errors.h"
#include "base/fair_queue.h"
#include "base/memory.h"
#include "base/thread.h"
#include "mail/failure.h"
#include "mail/pacing.h"
#include "mail/smtp.h"

#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#define WORKERS_MAX 8
#define IDLE_NS (10 * NS_PER_S) /* then a connection is closed */
#define STOP_NS NS_PER_S
#define BULK_NICENESS 10
#define BULK_REST_NS (3 * NS_PER_MS) /* bursts to a fast relay would delay sends */

static const struct lane_limits {
    size_t connections_max; /* not counting those that stall */
    size_t workers_max;
    uint64_t stall_ns; /* then the next mail starts, even if the relay limits connections */
} lane_limits[MAIL_LANES] = {
    [MAIL_AWAITED] = {4, 4, 5 * NS_PER_S},
    [MAIL_BACKGROUND] = {2, WORKERS_MAX, 5 * NS_PER_S},
    [MAIL_BULK] = {2, 2, 70 * NS_PER_S}, /* Microsoft delays mails into the next minute */
};

/* On the stack of its worker. */
struct flight {
    struct list link;
    const struct mail *mail;
    uint64_t stalled_ns;
};

struct lane {
    struct mailer *mailer;
    const struct lane_limits *limits;
    struct fair_queue queue;
    struct list retries;
    struct list sending;               /* flights, oldest first */
    struct list blocked;               /* until an attempt for their account ends */
    uint32_t owners[MAILER_QUEUE_MAX]; /* of all its mails, in any order */
    size_t count;
    pthread_cond_t changed;
    pthread_t workers[WORKERS_MAX];
    size_t worker_count;
    size_t running_count; /* gives each worker its rank */
};

struct mailer {
    void (*on_attempt)(void *context, const struct mail *mail);
    void *context;
    atomic_uint_fast64_t stop_ns; /* UINT64_MAX until mailer_stop() */
    pthread_mutex_t lock;         /* guards the rest */
    struct mail_relay *relay;
    struct pacing pacing;
    struct lane lanes[MAIL_LANES];
};

static uint64_t now_ns(void)
{
    return clock_monotonic_ns(clock_system());
}

static bool is_stopping(const struct mailer *mailer)
{
    return atomic_load(&mailer->stop_ns) != UINT64_MAX;
}

/* ---- with the lock held ---- */

static void enqueue(struct lane *lane, struct mail *mail)
{
    fair_queue_push(&lane->queue, mail->owner, &mail->link);
}

static void wake_all(struct mailer *mailer)
{
    for (size_t i = 0; i < MAIL_LANES; i++) {
        pthread_cond_broadcast(&mailer->lanes[i].changed);
    }
}

static bool is_serial(const struct mailer *mailer)
{
    return now_ns() < mailer->pacing.serial_until_ns;
}

/* Lowers `*wake_ns` to the end of a pause. */
static bool is_held(const struct lane *lane, uint64_t *wake_ns)
{
    const struct mailer *mailer = lane->mailer;
    if (is_stopping(mailer)) {
        return false;
    }
    if (lane == &mailer->lanes[MAIL_BULK] && now_ns() < mailer->pacing.bulk_resume_ns) {
        *wake_ns = MIN(*wake_ns, mailer->pacing.bulk_resume_ns);
        return true;
    }
    if (list_is_empty(&lane->sending) || !is_serial(mailer)) {
        return false;
    }
    const uint64_t stalled_ns = LIST_ENTRY(lane->sending.prev, struct flight, link)->stalled_ns;
    if (now_ns() < stalled_ns) {
        *wake_ns = MIN(*wake_ns, stalled_ns);
        return true;
    }
    return false;
}

/* A worker beyond the lane's connections only stands in for one that stalls. Lowers `*wake_ns` to
 * when the next one does. */
static bool is_spare(struct lane *lane, size_t rank, uint64_t *wake_ns)
{
    size_t allowed = lane->limits->connections_max;
    if (rank < allowed || is_stopping(lane->mailer)) {
        return false;
    }
    LIST_FOR_EACH (link, &lane->sending) {
        const uint64_t stalled_ns = LIST_ENTRY(link, struct flight, link)->stalled_ns;
        if (now_ns() >= stalled_ns) {
            allowed++;
        } else {
            *wake_ns = MIN(*wake_ns, stalled_ns);
        }
    }
    return rank >= allowed;
}

static bool is_same_account(const struct mail *a, const struct mail *b)
{
    return a->user_id[0] != '\0' && strcmp(a->user_id, b->user_id) == 0;
}

/* People choose their addresses, and one may stall the relay. */
static bool is_blocked(struct lane *lane, const struct mail *mail)
{
    size_t count = 0;
    LIST_FOR_EACH (link, &lane->sending) {
        count += is_same_account(LIST_ENTRY(link, struct flight, link)->mail, mail);
    }
    return count >= (is_serial(lane->mailer) ? 1 : lane->limits->connections_max / 2);
}

static void unblock_next(struct lane *lane, const struct mail *mail)
{
    LIST_FOR_EACH (link, &lane->blocked) {
        struct mail *next = LIST_ENTRY(link, struct mail, link);
        if (is_same_account(next, mail)) {
            list_remove(link);
            enqueue(lane, next);
            pthread_cond_broadcast(&lane->changed);
            return;
        }
    }
}

/* Returns NULL if no mail is due, and then lowers `*wake_ns` to when one is. */
static struct mail *take_next(struct lane *lane, uint64_t *wake_ns)
{
    struct list waiting;
    list_init(&waiting);
    list_splice_back(&waiting, &lane->retries);
    for (struct list *link; (link = list_pop_front(&waiting)) != NULL;) {
        struct mail *mail = LIST_ENTRY(link, struct mail, link);
        if (mail->retry_ns <= now_ns() || is_stopping(lane->mailer)) {
            enqueue(lane, mail);
        } else {
            list_push_back(&lane->retries, link);
            *wake_ns = mail->retry_ns < *wake_ns ? mail->retry_ns : *wake_ns;
        }
    }
    if (is_held(lane, wake_ns)) {
        return NULL;
    }
    for (struct list *link; (link = fair_queue_pop(&lane->queue)) != NULL;) {
        struct mail *mail = LIST_ENTRY(link, struct mail, link);
        fair_queue_charge(&lane->queue, FAIR_TURN_NS);
        if (!is_blocked(lane, mail)) {
            return mail;
        }
        list_push_back(&lane->blocked, link);
    }
    return NULL;
}

static bool has_room(const struct lane *lane, uint32_t owner, size_t count, size_t own_count)
{
    for (size_t i = 0; owner != 0 && i < lane->count; i++) {
        own_count += lane->owners[i] == owner;
    }
    return lane->count + count < MAILER_QUEUE_MAX && own_count < MAILER_SHARE_MAX;
}

static void leave(struct lane *lane, uint32_t owner)
{
    size_t at = 0;
    while (lane->owners[at] != owner) {
        at++;
    }
    lane->owners[at] = lane->owners[--lane->count];
}

/* ---- a worker ---- */

static void attempt(struct mailer *mailer, struct smtp *smtp, struct mail_relay *relay,
                    struct mail *mail)
{
    if (now_ns() >= atomic_load(&mailer->stop_ns)) {
        smtp_fail(mail, MAIL_CANCELED, "the node is shutting down", "");
    } else if (relay == NULL) {
        smtp_fail(mail, MAIL_UNUSABLE, "mail has been switched off", "");
    } else if (mail->to[0] == '\0') {
        smtp_fail(mail, MAIL_REJECTED, "the recipient's address is not a valid mail address", "");
    } else if (now_ns() >= mail->deadline_ns) {
        smtp_fail(mail, MAIL_UNUSABLE, "the relay did not respond in time to earlier mails", "");
    } else {
        smtp_send(smtp, relay, mail, &mailer->stop_ns);
    }
    if (!mail->is_withdrawn) {
        mail->attempts++;
        mail->limited_count += mail->limit != MAIL_LIMIT_NONE;
        mailer->on_attempt(mailer->context, mail);
    }
}

/* Releases the lock meanwhile. */
static void deliver(struct lane *lane, struct smtp *smtp, struct mail *mail)
{
    struct mailer *mailer = lane->mailer;
    struct mail_relay *relay = mail_relay_keep(mailer->relay);
    struct flight flight = {.mail = mail, .stalled_ns = now_ns() + lane->limits->stall_ns};
    list_push_back(&lane->sending, &flight.link);
    if (lane->worker_count > lane->limits->connections_max) {
        pthread_cond_broadcast(&lane->changed); /* the spare ones time it */
    }
    pthread_mutex_unlock(&mailer->lock);
    attempt(mailer, smtp, relay, mail);
    mail_relay_release(relay);
    pthread_mutex_lock(&mailer->lock);
    list_remove(&flight.link);
    unblock_next(lane, mail);
    mail->retry_ns = pacing_note(&mailer->pacing, mail, now_ns());
    if (mail->limit == MAIL_LIMIT_CONNECTIONS) {
        wake_all(mailer); /* to close their idle connections */
    }
    if (mail->retry_ns != 0 && !is_stopping(mailer)) {
        /* This worker may be busy with another mail by then. */
        pthread_cond_broadcast(&lane->changed);
        list_push_back(&lane->retries, &mail->link);
        return;
    }
    leave(lane, mail->owner);
    pthread_mutex_unlock(&mailer->lock);
    if (mail->done != NULL) {
        mail->done(mail);
    }
    mail_destroy(mail);
    if (lane == &mailer->lanes[MAIL_BULK] && !is_stopping(mailer)) {
        (void)nanosleep(&(struct timespec){.tv_nsec = BULK_REST_NS}, NULL);
    }
    pthread_mutex_lock(&mailer->lock);
}

static void *run_worker(void *context)
{
    struct lane *lane = context;
    struct mailer *mailer = lane->mailer;
    struct smtp smtp = {0};
    uint64_t close_ns = 0;
    if (lane == &mailer->lanes[MAIL_BULK]) {
        thread_lower_priority(BULK_NICENESS);
    }
    pthread_mutex_lock(&mailer->lock);
    const size_t rank = lane->running_count++;
    for (;;) {
        uint64_t wake_ns = smtp.easy != NULL ? close_ns : UINT64_MAX;
        struct mail *mail = is_spare(lane, rank, &wake_ns) ? NULL : take_next(lane, &wake_ns);
        if (mail != NULL) {
            deliver(lane, &smtp, mail);
            close_ns = now_ns() + IDLE_NS;
        } else if (is_stopping(mailer)) {
            break;
        } else if (smtp.easy != NULL && (now_ns() >= close_ns || is_serial(mailer))) {
            pthread_mutex_unlock(&mailer->lock);
            smtp_close(&smtp);
            pthread_mutex_lock(&mailer->lock);
        } else if (wake_ns == UINT64_MAX) {
            pthread_cond_wait(&lane->changed, &mailer->lock);
        } else {
            (void)thread_wait_until(&lane->changed, &mailer->lock, wake_ns);
        }
    }
    pthread_mutex_unlock(&mailer->lock);
    smtp_close(&smtp);
    return NULL;
}

/* ---- the mailer ---- */

static int admit(struct lane *lane, struct mail *mail)
{
    if (is_stopping(lane->mailer)) {
        return ERR_CLOSED;
    }
    if (!has_room(lane, mail->owner, 0, 0)) {
        return ERR_FULL;
    }
    /* Mails that wait for a retry count: one of them may stall later. */
    if (lane->count >= lane->worker_count && lane->worker_count < lane->limits->workers_max &&
        thread_start_masked(&lane->workers[lane->worker_count], "mail", run_worker, lane) == 0) {
        lane->worker_count++;
    }
    if (lane->worker_count == 0) {
        return ERR_NOMEM;
    }
    if (mail->lane == MAIL_BACKGROUND && mail->deadline_ns == UINT64_MAX) {
        mail->deadline_ns = now_ns() + PACING_BACKGROUND_NS;
    }
    lane->owners[lane->count++] = mail->owner;
    enqueue(lane, mail);
    pthread_cond_broadcast(&lane->changed);
    return 0;
}

int mailer_submit(struct mailer *mailer, struct mail *mail)
{
    pthread_mutex_lock(&mailer->lock);
    const int rc = admit(&mailer->lanes[mail->lane], mail);
    pthread_mutex_unlock(&mailer->lock);
    if (rc != 0) {
        mail_destroy(mail);
    }
    return rc;
}

bool mailer_has_room(struct mailer *mailer, const struct mail *mail, size_t count, size_t own_count)
{
    pthread_mutex_lock(&mailer->lock);
    const bool has = has_room(&mailer->lanes[mail->lane], mail->owner, count, own_count);
    pthread_mutex_unlock(&mailer->lock);
    return has;
}

size_t mailer_count(struct mailer *mailer)
{
    size_t count = 0;
    pthread_mutex_lock(&mailer->lock);
    for (size_t i = 0; i < MAIL_LANES; i++) {
        count += mailer->lanes[i].count;
    }
    pthread_mutex_unlock(&mailer->lock);
    return count;
}

void mailer_set_relay(struct mailer *mailer, struct mail_relay *relay)
{
    pthread_mutex_lock(&mailer->lock);
    struct mail_relay *former = mailer->relay;
    mailer->relay = relay;
    mailer->pacing = (struct pacing){0};
    wake_all(mailer);
    pthread_mutex_unlock(&mailer->lock);
    mail_relay_release(former);
}

int mailer_create(void (*on_attempt)(void *context, const struct mail *mail), void *context,
                  struct mailer **out)
{
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return ERR_NOMEM;
    }
    struct mailer *mailer = NEW(struct mailer);
    mailer->on_attempt = on_attempt;
    mailer->context = context;
    atomic_init(&mailer->stop_ns, UINT64_MAX);
    pthread_mutex_init(&mailer->lock, NULL);
    for (struct lane *lane = mailer->lanes; lane < mailer->lanes + MAIL_LANES; lane++) {
        lane->mailer = mailer;
        lane->limits = &lane_limits[lane - mailer->lanes];
        fair_queue_init(&lane->queue);
        list_init(&lane->retries);
        list_init(&lane->sending);
        list_init(&lane->blocked);
        pthread_cond_init(&lane->changed, NULL);
    }
    *out = mailer;
    return 0;
}

void mailer_stop(struct mailer *mailer)
{
    pthread_mutex_lock(&mailer->lock);
    const bool is_first = !is_stopping(mailer);
    if (is_first) {
        atomic_store(&mailer->stop_ns, now_ns() + STOP_NS);
    }
    wake_all(mailer);
    pthread_mutex_unlock(&mailer->lock);
    for (size_t i = 0; is_first && i < MAIL_LANES; i++) {
        for (size_t worker = 0; worker < mailer->lanes[i].worker_count; worker++) {
            pthread_join(mailer->lanes[i].workers[worker], NULL);
        }
    }
}

void mailer_destroy(struct mailer *mailer)
{
    if (mailer == NULL) {
        return;
    }
    mailer_stop(mailer);
    for (size_t i = 0; i < MAIL_LANES; i++) {
        fair_queue_finish(&mailer->lanes[i].queue);
        pthread_cond_destroy(&mailer->lanes[i].changed);
    }
    mail_relay_release(mailer->relay);
    pthread_mutex_destroy(&mailer->lock);
    free(mailer);
    curl_global_cleanup();
}
