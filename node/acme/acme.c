/* The client's thread: it waits for the schedule, orders, and reports the result. */
#include "acme/acme.h"

#include "acme/account.h"
#include "acme/files.h"
#include "acme/order.h"
#include "acme/protocol.h"
#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PAUSE_MS_MAX 60000 /* a pause does not count the time in which the machine is suspended */
#define SAVE_RETRY_MS 5000
#define STOP_GRACE_S 1

struct acme {
    struct acme_client client;
    struct acme_schedule schedule;
    acme_install_fn install;
    void *context;
    pthread_t thread;
    bool has_thread;
    struct acme_status draft; /* the thread's */
    struct buf unsaved;       /* the served key and chain, while they cannot be written */
    char certificate_id[ACME_CERTIFICATE_ID_BYTES]; /* of the served one, if it is this CA's */
    pthread_mutex_t lock;
    struct acme_status status; /* the published copy */
};

static int64_t now_ms(void)
{
    return (int64_t)(clock_boot_ns(clock_system()) / NS_PER_MS);
}

static uint64_t draw(void)
{
    uint64_t number;
    random_bytes(&number, sizeof(number));
    return number;
}

/* Returns the seconds until the next order. */
static int64_t publish(struct acme *acme)
{
    int64_t now = now_ms();
    int64_t order_ms = acme_schedule_order_ms(&acme->schedule, now);
    acme->draft.next_order_ms = order_ms + acme->schedule.offset_ms;
    acme->draft.failures = acme->schedule.failures;
    pthread_mutex_lock(&acme->lock);
    acme->status = acme->draft;
    pthread_mutex_unlock(&acme->lock);
    return (order_ms - now + 999) / 1000;
}

/* ---- one order ---- */

static int save_backoff(struct acme *acme, struct acme_backoff backoff, const char *error)
{
    struct acme_saved_backoff saved = {.backoff = backoff,
                                       .wall_ms = clock_wall_ms(clock_system())};
    snprintf(saved.error, sizeof(saved.error), "%s", error);
    return acme_save_backoff(&acme->client.options, &saved);
}

static int fail(struct acme *acme, int rc, const char *reason)
{
    snprintf(acme->client.error, sizeof(acme->client.error), "%s", reason);
    return rc;
}

static int fail_to_write(struct acme *acme, int rc, const char *name)
{
    snprintf(acme->client.error, sizeof(acme->client.error), "cannot write %s in data_dir: %s",
             name, error_text(rc));
    return rc;
}

/* Removes the stored order if `pem` is its result. Returns true if another order is stored whose
 * certificate may have been issued. */
static bool settle_stored_order(struct acme *acme, struct bytes pem)
{
    struct acme_saved_order order = {0};
    bool is_open = acme_load_order(&acme->client.options, &order) == 0 && order.key.size > 0;
    if (is_open && memmem(pem.data, pem.size, order.key.data, order.key.size) != NULL) {
        acme_remove_order(&acme->client.options);
        is_open = false;
    }
    acme_saved_order_finish(&order);
    return is_open;
}

static bool has_windows(const struct acme *acme)
{
    return acme->certificate_id[0] != '\0' &&
           acme_text_of(acme->client.directory, "renewalInfo")[0] != '\0';
}

static int take_certificate(struct acme *acme, const struct acme_certificate *certificate,
                            struct bytes pem)
{
    const struct acme_options *options = &acme->client.options;
    acme->draft.expires_ms = certificate->validity.end_ms;
    memcpy(acme->certificate_id, certificate->id, sizeof(certificate->id));
    secret_finish(&acme->unsaved);
    int rc = acme_save_certificate(options, pem);
    if (rc != 0) {
        buf_append(&acme->unsaved, pem.data, pem.size);
        /* It is served, but not renewed early: CAs allow only a few identical ones in a week. */
        (void)fail_to_write(acme, rc, ACME_CERTIFICATE_FILE);
    }
    acme_schedule_set_certificate(&acme->schedule, certificate->validity, draw());
    const bool is_due = acme_schedule_is_due(&acme->schedule, now_ms());
    if (rc == 0 || is_due) {
        acme_remove_order(options);
    }
    if (is_due) {
        /* As a success it would be followed by another order at once, without end. */
        return fail(acme, ERR_INVALID,
                    "the new certificate is already due for renewal; check this machine's clock");
    }
    if (has_windows(acme)) {
        acme->schedule.check_ms = now_ms();
    }
    return rc;
}

/* The failure is saved beforehand, so that a process that keeps crashing backs off too. */
static int order(struct acme *acme)
{
    int rc = save_backoff(acme, acme_schedule_next_backoff(&acme->schedule, now_ms(), 0),
                          "the node stopped during an order");
    if (rc != 0) {
        return fail_to_write(acme, rc, ACME_BACKOFF_FILE);
    }
    struct acme_order order = {
        .replaces = acme->certificate_id, .install = acme->install, .context = acme->context};
    rc = acme_order(&acme->client, &order);
    if (rc == 0) {
        rc = take_certificate(acme, &order.certificate, buf_bytes(&order.pem));
    }
    secret_finish(&order.pem);
    return rc;
}

static void end_order(struct acme *acme, int rc)
{
    struct acme_backoff backoff = {0};
    if (rc != 0) {
        /* With a success, Retry-After is only an estimate of the CA's work. */
        const struct acme_response *response = &acme->client.response;
        backoff = acme_schedule_next_backoff(
            &acme->schedule, now_ms(), response->status >= 300 ? response->retry_after_ms : 0);
    }
    snprintf(acme->draft.error, sizeof(acme->draft.error), "%s", rc != 0 ? acme->client.error : "");
    acme_make_printable(acme->draft.error);
    acme_schedule_end_order(&acme->schedule, now_ms(), backoff);
    /* If this fails, the next order reports it, because it begins with the same write. */
    (void)save_backoff(acme, backoff, acme->draft.error);
    int64_t wait_s = publish(acme);
    if (rc == 0) {
        log_info("acme", "serving a new certificate", LOG_STR("event", "acme_issued"),
                 LOG_I64("expires_unix_ms", acme->draft.expires_ms), LOG_I64("order_in_s", wait_s));
    } else {
        log_error("acme", "ordering a certificate failed", LOG_STR("event", "acme_failed"),
                  LOG_STR("reason", acme->draft.error), LOG_U64("failures", backoff.failures),
                  LOG_I64("order_in_s", wait_s));
    }
}

/* ---- the thread ---- */

static void log_schedule(struct acme *acme, const char *event)
{
    log_info("acme", "the next order is scheduled", LOG_STR("event", event),
             LOG_I64("order_in_s", publish(acme)), LOG_U64("failures", acme->schedule.failures));
}

/* Without an order, nothing else would end the failures, and their alert, before the renewal. */
static void clear_failures_if_settled(struct acme *acme)
{
    if (acme->schedule.failures > 0 && acme->unsaved.size == 0 &&
        !acme_schedule_is_due(&acme->schedule, now_ms())) {
        acme_schedule_end_order(&acme->schedule, now_ms(), (struct acme_backoff){0});
        acme->draft.error[0] = '\0';
        (void)save_backoff(acme, (struct acme_backoff){0}, "");
    }
}

static void save_again(struct acme *acme)
{
    if (acme->unsaved.size > 0 &&
        acme_save_certificate(&acme->client.options, buf_bytes(&acme->unsaved)) == 0) {
        (void)settle_stored_order(acme, buf_bytes(&acme->unsaved));
        secret_finish(&acme->unsaved);
        clear_failures_if_settled(acme);
        log_schedule(acme, "acme_saved");
    }
}

/* RFC 9773, 4. If it fails, the renewal stays as planned. Errors: ERR_CLOSED. */
static int read_window(struct acme *acme)
{
    static const char what[] = "reading the renewal information";
    struct acme_client *client = &acme->client;
    struct acme_validity window;
    char url[FETCH_URL_BYTES_MAX + ACME_CERTIFICATE_ID_BYTES + 1];
    const char *base = acme_text_of(client->directory, "renewalInfo");
    snprintf(url, sizeof(url), "%s%s%s", base, base[strlen(base) - 1] == '/' ? "" : "/",
             acme->certificate_id);
    int rc = acme_client_get(client, what, url);
    if (rc == ERR_CLOSED) {
        return rc;
    }
    if (rc == 0 && !acme_read_window(client->response.json, &window)) {
        snprintf(client->error, sizeof(client->error), "%s: it has no valid window", what);
        rc = ERR_INVALID;
    }
    if (rc != 0) {
        acme_make_printable(client->error);
        log_warn("acme", "the CA suggests no time for the renewal",
                 LOG_STR("event", "acme_window_unavailable"), LOG_STR("reason", client->error));
        return 0;
    }
    char explanation[ACME_ERROR_BYTES];
    snprintf(explanation, sizeof(explanation), "%s",
             acme_text_of(client->response.json, "explanationURL"));
    acme_make_printable(explanation);
    acme_schedule_set_window(&acme->schedule, window);
    acme_schedule_plan_check(&acme->schedule, now_ms(), client->response.retry_after_ms);
    log_info("acme", "the CA suggests a time for the renewal", LOG_STR("event", "acme_window"),
             LOG_I64("start_unix_ms", window.begin_ms), LOG_I64("end_unix_ms", window.end_ms),
             LOG_STR("explanation", explanation));
    return 0;
}

/* The directory's Date header and the CA's window decide whether an order is due. */
static void contact_ca(struct acme *acme)
{
    int rc = acme_client_read_directory(&acme->client);
    if (rc == ERR_CLOSED) {
        return;
    }
    int64_t now = now_ms();
    int64_t ca_ms = acme->client.response.date_ms;
    if (acme_schedule_set_time(&acme->schedule, now, ca_ms) != 0) {
        log_warn("acme", "this machine's clock differed from the CA's, which now times renewals",
                 LOG_STR("event", "acme_clock_differs"),
                 LOG_I64("ahead_s", (clock_wall_ms(clock_system()) - ca_ms) / 1000));
    }
    if (rc == 0 && has_windows(acme) && acme_schedule_wants_window(&acme->schedule, now) &&
        read_window(acme) == ERR_CLOSED) {
        return;
    }
    now = now_ms();
    if (acme_schedule_order_ms(&acme->schedule, now) > now) {
        if (rc != 0) {
            acme_make_printable(acme->client.error);
            log_warn("acme", "the CA is unavailable; no order is due yet",
                     LOG_STR("event", "acme_unavailable"), LOG_STR("reason", acme->client.error));
        }
        clear_failures_if_settled(acme);
        log_schedule(acme, "acme_not_due");
        return;
    }
    acme->draft.orders++;
    (void)publish(acme);
    rc = rc != 0 ? rc : order(acme);
    if (rc != ERR_CLOSED) {
        end_order(acme, rc);
    }
}

static void *run(void *context)
{
    struct acme *acme = context;
    for (;;) {
        int64_t now = now_ms();
        int64_t wait_ms = acme_schedule_wake_ms(&acme->schedule, now) - now;
        int64_t limit_ms = acme->unsaved.size > 0 ? SAVE_RETRY_MS : PAUSE_MS_MAX;
        int rc = acme_client_pause(&acme->client, wait_ms < limit_ms ? wait_ms : limit_ms);
        save_again(acme);
        if (rc != 0) {
            return NULL;
        }
        if (wait_ms == 0) {
            contact_ca(acme);
        }
    }
}

/* ---- life ---- */

static int read_files(struct acme_client *client, char *error, size_t error_size)
{
    const struct acme_options *options = &client->options;
    int rc = acme_account_read_keys(client, error, error_size);
    if (rc == 0 && options->ca_file[0] != '\0') {
        rc = pem_file_read_certificates(options->ca_file, &client->ca, error, error_size);
    }
    return rc;
}

int acme_create(const struct acme_options *options, struct acme **out, char *error,
                size_t error_size)
{
    const char *problem = fetch_check_url(options->directory);
    if (problem != NULL) {
        snprintf(error, error_size, "tls.acme.directory: \"%s\" %s", options->directory, problem);
        return ERR_INVALID;
    }
    snprintf(error, error_size, "tls.acme: out of memory");
    struct acme *acme = NEW(struct acme);
    pthread_mutex_init(&acme->lock, NULL);
    acme->client.options = *options;
    acme_client_init(&acme->client);
    int rc = read_files(&acme->client, error, error_size);
    if (rc != 0) {
        acme_destroy(acme);
        return rc;
    }
    *out = acme;
    return 0;
}

/* One for other names, or from another CA, is served until it is replaced. */
static void load_certificate(struct acme *acme)
{
    const struct acme_options *options = &acme->client.options;
    struct acme_certificate certificate;
    SCOPED_SECRET pem = {};
    bool is_from_directory = false;
    int rc = acme_load_certificate(options, &pem, &is_from_directory);
    if (rc == 0) {
        rc = acme_read_certificate(options, buf_bytes(&pem), &certificate);
    }
    if (rc == 0) {
        rc = acme->install(acme->context, buf_bytes(&pem));
    }
    if (rc != 0) {
        acme_warn_of_file(ACME_CERTIFICATE_FILE, rc == ERR_FOREIGN ? ERR_CORRUPT : rc);
        return;
    }
    acme->draft.expires_ms = certificate.validity.end_ms;
    if (!is_from_directory) {
        return;
    }
    memcpy(acme->certificate_id, certificate.id, sizeof(certificate.id));
    if (!settle_stored_order(acme, buf_bytes(&pem)) && certificate.has_names) {
        acme_schedule_set_certificate(&acme->schedule, certificate.validity, draw());
    }
}

void acme_load(struct acme *acme, acme_install_fn install, void *context)
{
    struct acme_saved_backoff saved = {0};
    int64_t wall_ms = clock_wall_ms(clock_system());
    acme->install = install;
    acme->context = context;
    acme_warn_of_file(ACME_BACKOFF_FILE, acme_load_backoff(&acme->client.options, &saved));
    acme_make_printable(saved.error);
    memcpy(acme->draft.error, saved.error, sizeof(saved.error));
    acme_schedule_init(&acme->schedule, now_ms(), wall_ms, saved.backoff, wall_ms - saved.wall_ms,
                       draw());
    load_certificate(acme);
    log_schedule(acme, "acme_scheduled");
}

int acme_start(struct acme *acme)
{
    int rc = thread_start_masked(&acme->thread, "acme", run, acme);
    acme->has_thread = rc == 0;
    return rc;
}

bool acme_stop(struct acme *acme)
{
    if (acme == NULL || !acme->has_thread) {
        return true;
    }
    acme_client_close(&acme->client);
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += STOP_GRACE_S;
    acme->has_thread = pthread_clockjoin_np(acme->thread, NULL, CLOCK_MONOTONIC, &until) != 0;
    return !acme->has_thread;
}

void acme_destroy(struct acme *acme)
{
    if (acme != NULL) {
        secret_finish(&acme->unsaved);
        acme_client_finish(&acme->client);
        pthread_mutex_destroy(&acme->lock);
        free(acme);
    }
}

const char *acme_thumbprint(const struct acme *acme)
{
    return acme->client.key.thumbprint;
}

void acme_get_status(struct acme *acme, struct acme_status *out)
{
    pthread_mutex_lock(&acme->lock);
    *out = acme->status;
    pthread_mutex_unlock(&acme->lock);
}
