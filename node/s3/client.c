/* The client's thread: gives slots to calls, repeats attempts, and enforces the time limits. */
#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/thread.h"
#include "s3/s3_internal.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define TURN_NS (500 * NS_PER_MS) /* for which a get keeps its slot although others wait */
#define TICK_MS 50
/* The kernel may hold this much of a put, whose progress cannot be seen. */
#define UNSEEN_BYTES (UINT64_C(4) << 20)

static const struct {
    const char *name;
    size_t first_slot;
    size_t slot_count;
} methods[S3_METHODS] = {
    [S3_PUT] = {"PUT", 0, S3_PUTS_MAX},
    [S3_GET] = {"GET", S3_PUTS_MAX, S3_GETS_MAX},
    [S3_DELETE] = {"DELETE", S3_PUTS_MAX + S3_GETS_MAX, S3_DELETES_MAX},
    [S3_LIST] = {"LIST", S3_SLOTS - 1, 1},
};

static uint64_t now_ns(void)
{
    return clock_monotonic_ns(clock_system());
}

static uint64_t patience_ns(const struct s3_call *call)
{
    const uint64_t usual_ns = call->s3->options.patience_ms * NS_PER_MS;
    const uint64_t unseen = call->size < UNSEEN_BYTES ? call->size : UNSEEN_BYTES;
    return usual_ns + (call->method == S3_PUT ? 2 * usual_ns / UNSEEN_BYTES * unseen : 0);
}

/* ---- the end of a call ---- */

/* Under the lock. */
static void complete(struct s3_call *call, const struct s3_outcome *outcome)
{
    if (call->is_closed || call->rc != S3_RUNNING) {
        return;
    }
    call->rc = outcome->rc;
    if (outcome->rc != 0) {
        call->s3->counts.failures++;
        snprintf(call->error, sizeof(call->error), "%s in the bucket %.63s: %s",
                 methods[call->method].name, call->s3->options.bucket, outcome->text);
    }
    call->events.changed(call->events.context);
}

/* Under the lock. A get that is still running loses what it has read ahead. */
static void vacate(struct s3_slot *slot)
{
    struct s3_call *call = slot->call;
    slot->call = NULL;
    free(call->ring);
    call->ring = NULL;
    call->received_bytes = call->read_bytes;
    call->has_slot = false;
    if (call->is_closed) {
        s3_call_free(call);
    } else if (call->rc == S3_RUNNING && call->is_awaited) {
        s3_enqueue(call);
    }
}

/* Under the lock. A store that hangs would otherwise fail a long queue a few calls at a time. */
static void expire_queue(struct s3 *s3, struct list *queue, const struct s3_outcome *outcome)
{
    while (!list_is_empty(queue)) {
        struct s3_call *call = LIST_ENTRY(queue->next, struct s3_call, link);
        if (now_ns() - call->queued_ns < s3->options.patience_ms * NS_PER_MS / 2) {
            break;
        }
        s3_dequeue(call);
        complete(call, outcome);
    }
}

static void log_failure(struct s3 *s3, const struct s3_slot *slot)
{
    uint64_t suppressed;
    if (!s3->options.is_quiet &&
        log_limit_passes(&s3->log_limit, now_ns(), slot->outcome.text, &suppressed)) {
        log_warn("s3", "a request to the file store failed", LOG_STR("event", "s3_failed"),
                 LOG_STR("method", methods[slot->call->method].name),
                 LOG_STR("key", slot->call->key), LOG_STR("reason", slot->outcome.text),
                 LOG_U64("suppressed", suppressed));
    }
}

/* Ends the attempt, and acts on its outcome. */
static void conclude(struct s3 *s3, struct s3_slot *slot)
{
    const struct s3_outcome *outcome = &slot->outcome;
    s3_attempt_end(s3, slot);
    if (s3_retry_plan(s3, slot, now_ns()) || s3_probe_advance(slot) || s3_listing_advance(slot)) {
        return;
    }
    if (outcome->rc == 0 && slot->call->method == S3_GET) {
        return; /* its owner has yet to read the ring */
    }
    if (outcome->rc != 0) {
        log_failure(s3, slot);
    }
    pthread_mutex_lock(&s3->lock);
    complete(slot->call, outcome);
    if (outcome->rc == ERR_TIMEOUT || (outcome->is_overload && outcome->retry_after_s == 0)) {
        expire_queue(s3, &s3->queues[slot->call->method], outcome);
    }
    vacate(slot);
    pthread_mutex_unlock(&s3->lock);
}

/* ---- slots ---- */

enum step { STEP_WAIT, STEP_START, STEP_RESUME, STEP_VACATE, STEP_TIME_OUT, STEP_END };

/* Under the lock. `*wanted` is the number of waiting calls for which no slot was vacated yet. */
static enum step choose_step(struct s3_slot *slot, size_t *wanted)
{
    struct s3_call *call = slot->call;
    const uint64_t now = now_ns();
    if (call->is_closed || call->rc != S3_RUNNING) {
        return STEP_VACATE;
    }
    if (now >= call->s3->end_ns) {
        return STEP_END;
    }
    if (call->is_awaited && call->received_bytes > call->read_bytes) {
        call->is_awaited = false;
        call->events.changed(call->events.context);
    }
    if (s3_may_resume(call)) {
        call->is_paused = false;
        return STEP_RESUME;
    }
    const bool is_idle = now - slot->progress_ns > patience_ns(call);
    if (call->is_paused || (call->method == S3_GET && call->received_bytes == call->size)) {
        slot->turn_ns = slot->turn_ns != 0 ? slot->turn_ns : now;
        const bool must_yield = *wanted > 0 && now - slot->turn_ns > TURN_NS;
        *wanted -= must_yield;
        return must_yield || is_idle ? STEP_VACATE : STEP_WAIT;
    }
    if (slot->easy == NULL && slot->outcome.is_overload) {
        slot->progress_ns = now; /* a pause for the store is not the store's silence */
    } else if (is_idle) {
        return STEP_TIME_OUT;
    }
    return slot->easy == NULL && now >= slot->retry_ns ? STEP_START : STEP_WAIT;
}

static void advance(struct s3 *s3, struct s3_slot *slot, size_t *wanted)
{
    pthread_mutex_lock(&s3->lock);
    const enum step step = choose_step(slot, wanted);
    pthread_mutex_unlock(&s3->lock);
    if (step == STEP_START && !s3_attempt_start(s3, slot)) {
        conclude(s3, slot);
    } else if (step == STEP_RESUME) {
        slot->progress_ns = now_ns();
        const CURLcode code = curl_easy_pause(slot->easy, CURLPAUSE_CONT);
        if (code != CURLE_OK) {
            s3_attempt_judge(slot, code);
            conclude(s3, slot);
        }
    } else if (step == STEP_TIME_OUT) {
        slot->outcome = (struct s3_outcome){.rc = ERR_TIMEOUT};
        snprintf(slot->outcome.text, sizeof(slot->outcome.text),
                 "%.256s did not respond for %.1f s", s3->options.endpoint,
                 (double)patience_ns(slot->call) / (double)NS_PER_S);
        conclude(s3, slot);
    } else if (step == STEP_END) {
        slot->outcome = (struct s3_outcome){.rc = ERR_CLOSED, .text = "the node is stopping"};
        conclude(s3, slot);
    } else if (step == STEP_VACATE) {
        s3_attempt_end(s3, slot);
        pthread_mutex_lock(&s3->lock);
        vacate(slot);
        pthread_mutex_unlock(&s3->lock);
    }
}

/* Under the lock. */
static void occupy(struct s3_slot *slot, struct fair_queue *turns)
{
    static const struct s3_outcome no_memory = {.rc = ERR_NOMEM, .text = "out of memory"};
    for (struct list *turn; slot->call == NULL && (turn = fair_queue_pop(turns)) != NULL;) {
        struct s3_call *call = LIST_ENTRY(turn, struct s3_call, turn);
        fair_queue_charge(turns, FAIR_TURN_NS);
        s3_dequeue(call);
        call->ring = call->method == S3_GET ? malloc(s3_ring_bytes(call)) : NULL;
        if (call->method == S3_GET && call->ring == NULL) {
            complete(call, &no_memory);
            continue;
        }
        call->has_slot = true;
        *slot = (struct s3_slot){.call = call,
                                 .progress_ns = now_ns(),
                                 .uses_md5 = call->method == S3_PUT && call->s3->needs_md5};
    }
}

/* Returns true if a slot is in use. */
static bool serve(struct s3 *s3, enum s3_method method)
{
    struct s3_slot *slots = &s3->slots[methods[method].first_slot];
    const size_t count = methods[method].slot_count;
    struct list *queue = &s3->queues[method];
    size_t wanted = 0;
    pthread_mutex_lock(&s3->lock);
    for (size_t i = 0; i < count; i++) {
        occupy(&slots[i], &s3->turns[method]);
    }
    for (struct list *link = queue->next; link != queue && wanted < count; link = link->next) {
        wanted++;
    }
    pthread_mutex_unlock(&s3->lock);
    bool is_busy = false;
    for (size_t i = 0; i < count; i++) {
        if (slots[i].call == NULL) {
            continue;
        }
        is_busy = true;
        advance(s3, &slots[i], &wanted);
        if (slots[i].call == NULL) {
            (void)curl_multi_wakeup(s3->multi); /* for the next in the queue */
        }
    }
    return is_busy;
}

/* ---- the thread ---- */

static void conclude_finished(struct s3 *s3)
{
    int left;
    for (CURLMsg *message; (message = curl_multi_info_read(s3->multi, &left)) != NULL;) {
        void *slot = NULL;
        (void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &slot);
        s3_attempt_judge(slot, message->data.result);
        conclude(s3, slot);
    }
}

static void *run(void *context)
{
    struct s3 *s3 = context;
    if (s3->options.niceness != 0) {
        thread_lower_priority(s3->options.niceness);
    }
    for (bool is_stopping = false; !is_stopping;) {
        int running;
        (void)curl_multi_perform(s3->multi, &running);
        conclude_finished(s3);
        pthread_mutex_lock(&s3->lock);
        is_stopping = s3->is_stopping;
        pthread_mutex_unlock(&s3->lock);
        bool is_busy = false;
        for (enum s3_method method = 0; method < S3_METHODS; method++) {
            is_busy |= serve(s3, method);
        }
        if (!is_stopping) {
            (void)curl_multi_poll(s3->multi, NULL, 0, is_busy ? TICK_MS : INT_MAX, NULL);
        }
    }
    return NULL;
}

static const struct metric rows[] = {
    METRIC_ROW_AS(METRIC_COUNTER, s3_counts, requests, "s3_requests_total", NULL,
                  "Requests to the S3 store, including repeated ones."),
    METRIC_ROW_AS(METRIC_COUNTER, s3_counts, failures, "s3_failures_total", NULL,
                  "Writes, reads and deletions of objects that failed after all attempts."),
};

static void read_counts(void *context, void *out)
{
    struct s3 *s3 = context;
    pthread_mutex_lock(&s3->lock);
    *(struct s3_counts *)out = s3->counts;
    pthread_mutex_unlock(&s3->lock);
}

struct metric_source *s3_metrics(struct s3 *s3)
{
    return &s3->metrics;
}

static void release(struct s3 *s3)
{
    (void)curl_multi_cleanup(s3->multi);
    curl_global_cleanup();
    for (size_t i = 0; i < S3_METHODS; i++) {
        fair_queue_finish(&s3->turns[i]);
    }
    pthread_mutex_destroy(&s3->lock);
    s3_secrets_destroy(s3->secrets);
    s3_secrets_destroy(s3->new_secrets);
    free(s3);
}

int s3_create(const struct s3_options *options, struct s3_secrets *secrets, struct s3 **out)
{
    struct s3 *s3 = calloc(1, sizeof(*s3));
    if (s3 == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(s3);
        s3_secrets_destroy(secrets);
        return ERR_NOMEM;
    }
    s3->options = *options;
    s3->options.patience_ms = options->patience_ms != 0 ? options->patience_ms : S3_PATIENCE_MS;
    s3->secrets = secrets;
    s3->end_ns = UINT64_MAX;
    s3->metrics = (struct metric_source){
        .rows = rows,
        .row_count = sizeof(rows) / sizeof(rows[0]),
        .size = sizeof(struct s3_counts),
        .read = read_counts,
        .context = s3,
    };
    pthread_mutex_init(&s3->lock, NULL);
    for (size_t i = 0; i < S3_METHODS; i++) {
        list_init(&s3->queues[i]);
        fair_queue_init(&s3->turns[i]);
    }
    s3->multi = curl_multi_init();
    /* Without descriptors, libcurl creates a handle that cannot be woken. */
    if (s3->multi == NULL || curl_multi_wakeup(s3->multi) != CURLM_OK ||
        curl_multi_setopt(s3->multi, CURLMOPT_MAXCONNECTS, (long)S3_SLOTS) != CURLM_OK ||
        thread_start_masked(&s3->thread, "s3", run, s3) != 0) {
        release(s3);
        return ERR_NOMEM;
    }
    *out = s3;
    return 0;
}

void s3_set_secrets(struct s3 *s3, struct s3_secrets *secrets)
{
    pthread_mutex_lock(&s3->lock);
    struct s3_secrets *unused = s3->new_secrets;
    s3->new_secrets = secrets;
    pthread_mutex_unlock(&s3->lock);
    s3_secrets_destroy(unused);
}

void s3_end_calls(struct s3 *s3, uint32_t grace_ms)
{
    const uint64_t end_ns = now_ns() + grace_ms * NS_PER_MS;
    pthread_mutex_lock(&s3->lock);
    s3->end_ns = end_ns < s3->end_ns ? end_ns : s3->end_ns;
    pthread_mutex_unlock(&s3->lock);
}

void s3_destroy(struct s3 *s3)
{
    if (s3 == NULL) {
        return;
    }
    pthread_mutex_lock(&s3->lock);
    s3->is_stopping = true;
    pthread_mutex_unlock(&s3->lock);
    (void)curl_multi_wakeup(s3->multi);
    pthread_join(s3->thread, NULL);
    for (size_t i = 0; i < S3_SLOTS; i++) {
        CHECK(s3->slots[i].call == NULL);
    }
    release(s3);
}
