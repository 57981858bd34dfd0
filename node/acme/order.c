/* The steps of an order. */
#include "acme/order.h"

#include "acme/account.h"
#include "acme/files.h"
#include "acme/protocol.h"
#include "base/errors.h"
#include "base/log.h"

#include <stdio.h>
#include <string.h>

#define POLL_FIRST_MS 250
#define POLL_STEP_MS_MAX 5000
#define POLL_SLOW_STEP_MS_MAX 60000

struct attempt {
    struct acme_client *client;
    struct acme_order *order;
    struct acme_saved_order saved;
    bool is_lost;   /* the order will never give this node a certificate */
    bool is_issued; /* the CA has reported the order as valid */
};

static bool is_working(const struct acme_client *client, bool is_finalized)
{
    /* A replica of the CA's database may still show a finalized order as ready. */
    enum acme_state state = acme_state_of(client->response.json);
    return state == ACME_PENDING || state == ACME_PROCESSING ||
           (is_finalized && state == ACME_READY);
}

/* Reads an authorization or an order until the CA has decided (RFC 8555, 7.5.1). */
static int poll_resource(struct acme_client *client, const char *what, const char *url,
                         bool is_finalized)
{
    int64_t step_ms = POLL_FIRST_MS;
    int64_t left_ms = ACME_POLL_MS_MAX;
    /* The response to a challenge or to the finalization may already have asked for a pause. */
    const bool must_pause = client->response.retry_after_ms > 0 && is_working(client, false);
    int rc = must_pause ? 0 : acme_client_post(client, what, url, NULL);
    while (rc == 0 && is_working(client, is_finalized)) {
        /* ZeroSSL asks for a day when it needs minutes, so that only slows the polling. */
        int64_t asked_ms = client->response.retry_after_ms;
        const bool is_excessive = asked_ms > ACME_POLL_MS_MAX;
        const int64_t step_ms_max = is_excessive ? POLL_SLOW_STEP_MS_MAX : POLL_STEP_MS_MAX;
        int64_t pause_ms = asked_ms > step_ms && !is_excessive ? asked_ms : step_ms;
        if (pause_ms > left_ms) {
            snprintf(client->error, sizeof(client->error), "%s: the CA takes more than %d s", what,
                     ACME_POLL_MS_MAX / 1000);
            return ERR_TIMEOUT;
        }
        left_ms -= pause_ms;
        step_ms = 2 * step_ms < step_ms_max ? 2 * step_ms : step_ms_max;
        rc = acme_client_pause(client, pause_ms);
        if (rc == 0) {
            rc = acme_client_post(client, what, url, NULL);
        }
    }
    return rc;
}

/* ---- validation ---- */

/* Nodes that share a name may be given the same authorization. So the challenge may have been
 * started by another node, even just now, which some CAs report as a malformed request. */
static int start_challenge(struct acme_client *client, const char *what, const json_t *challenge)
{
    if (challenge == NULL) {
        snprintf(client->error, sizeof(client->error), "%s: the CA offers no http-01 challenge",
                 what);
        return ERR_INVALID;
    }
    if (acme_state_of(challenge) != ACME_PENDING) {
        return 0;
    }
    int rc = acme_client_post_new(client, what, acme_text_of(challenge, "url"), json_object());
    return rc == ERR_INVALID && acme_is_problem(client->response.json, "malformed") ? 0 : rc;
}

static int authorize(struct attempt *attempt, const char *url)
{
    struct acme_client *client = attempt->client;
    int rc = acme_client_post(client, "reading an authorization", url, NULL);
    if (rc != 0) {
        return rc;
    }
    json_auto_t *authorization = json_incref(client->response.json);
    char what[sizeof("validating ") + ADDRESS_HOST_BYTES_MAX];
    snprintf(what, sizeof(what), "validating %s",
             acme_text_of(json_object_get(authorization, "identifier"), "value"));
    if (acme_state_of(authorization) == ACME_PENDING) {
        rc = start_challenge(client, what, acme_find_challenge(authorization));
        rc = rc != 0 ? rc : poll_resource(client, what, url, false);
    }
    if (rc == 0 && acme_state_of(client->response.json) != ACME_VALID) {
        const json_t *challenge = acme_find_challenge(client->response.json);
        attempt->is_lost = attempt->saved.key.size == 0;
        return acme_client_fail(client, what, json_object_get(challenge, "error"));
    }
    return rc;
}

static int authorize_all(struct attempt *attempt, const json_t *resource)
{
    const json_t *authorizations = json_object_get(resource, "authorizations");
    int rc = 0;
    for (size_t i = 0; i < json_array_size(authorizations) && i < ACME_NAMES_MAX && rc == 0; i++) {
        const char *text = json_string_value(json_array_get(authorizations, i));
        rc = authorize(attempt, text != NULL ? text : "");
    }
    return rc;
}

/* ---- issuance ---- */

static int save(struct attempt *attempt)
{
    struct acme_client *client = attempt->client;
    int rc = acme_save_order(&client->options, &attempt->saved);
    if (rc != 0) {
        snprintf(client->error, sizeof(client->error), "cannot write %s in data_dir: %s",
                 ACME_ORDER_FILE, error_text(rc));
    }
    return rc;
}

static int await_order(struct attempt *attempt, bool is_finalized)
{
    static const char what[] = "waiting for the order";
    struct acme_client *client = attempt->client;
    int rc = poll_resource(client, what, attempt->saved.url, is_finalized);
    if (rc == 0 && acme_state_of(client->response.json) == ACME_FAILED) {
        attempt->is_lost = acme_text_of(client->response.json, "status")[0] != '\0';
        return acme_client_fail(client, what, json_object_get(client->response.json, "error"));
    }
    return rc;
}

static int finalize(struct attempt *attempt, const json_t *resource)
{
    struct acme_client *client = attempt->client;
    struct acme_saved_order *saved = &attempt->saved;
    if (saved->key.size == 0) {
        acme_append_request(&client->options, &saved->key, &saved->csr);
        if (buf_failed(&saved->key) || buf_failed(&saved->csr)) {
            attempt->is_lost = true;
            snprintf(client->error, sizeof(client->error), "cannot create a key");
            return ERR_NOMEM;
        }
    }
    int rc = save(attempt);
    if (rc != 0) {
        return rc;
    }
    rc = acme_client_post_new(client, "finalizing the order", acme_text_of(resource, "finalize"),
                              json_pack("{s:s}", "csr", buf_text(&saved->csr)));
    /* The CA has taken an earlier request whose response was lost, or another node's. */
    return rc == ERR_INVALID && acme_is_problem(client->response.json, "orderNotReady") ? 0 : rc;
}

/* Nodes with the same names may be given the same order, which only one can finalize. */
static int lose_to_other_node(struct attempt *attempt)
{
    attempt->is_lost = true;
    snprintf(attempt->client->error, sizeof(attempt->client->error),
             "the CA has issued this order's certificate for another node's key");
    return ERR_INVALID;
}

/* The last response is the valid order. */
static int download(struct attempt *attempt)
{
    struct acme_client *client = attempt->client;
    struct buf *pem = &attempt->order->pem;
    /* RFC 8555, 11.4: a key in the response must never be used. */
    if (attempt->saved.key.size == 0) {
        return lose_to_other_node(attempt);
    }
    attempt->is_issued = true;
    json_auto_t *resource = json_incref(client->response.json);
    int rc = acme_client_post(client, "downloading the certificate",
                              acme_text_of(resource, "certificate"), NULL);
    if (rc != 0) {
        return rc;
    }
    struct bytes chain = buf_bytes(&client->response.body);
    /* Without white space at its end, which would be taken for a further certificate. */
    while (chain.size > 0 && ((const uint8_t *)chain.data)[chain.size - 1] <= ' ') {
        chain.size--;
    }
    buf_append(pem, attempt->saved.key.data, attempt->saved.key.size);
    buf_append(pem, chain.data, chain.size);
    buf_append_byte(pem, '\n');
    return 0;
}

static int install(struct attempt *attempt)
{
    struct acme_client *client = attempt->client;
    struct acme_order *order = attempt->order;
    const struct bytes pem = buf_bytes(&order->pem);
    int rc = acme_read_certificate(&client->options, pem, &order->certificate);
    if (rc == 0 && order->certificate.has_names && order->install(order->context, pem) == 0) {
        return 0;
    }
    if (rc == ERR_FOREIGN) {
        return lose_to_other_node(attempt);
    }
    snprintf(client->error, sizeof(client->error),
             "the CA's certificate is malformed, or not the ordered one");
    return ERR_INVALID;
}

/* Continues from the state of the order in the last response. */
static int complete(struct attempt *attempt)
{
    struct acme_client *client = attempt->client;
    json_auto_t *resource = json_incref(client->response.json);
    int rc = acme_state_of(resource) == ACME_PENDING ? authorize_all(attempt, resource) : 0;
    if (rc == 0) {
        rc = await_order(attempt, false);
    }
    if (rc == 0 && acme_state_of(client->response.json) == ACME_READY) {
        rc = finalize(attempt, resource);
        rc = rc != 0 ? rc : await_order(attempt, true);
    }
    if (rc == 0) {
        rc = download(attempt);
    }
    return rc != 0 ? rc : install(attempt);
}

/* ---- new and stored orders ---- */

static int post_order(struct acme_client *client, const char *replaces)
{
    json_t *identifiers = json_array();
    for (size_t i = 0; i < client->options.name_count && identifiers != NULL; i++) {
        json_t *name = json_pack("{s:s, s:s}", "type", "dns", "value", client->options.names[i]);
        if (json_array_append_new(identifiers, name) != 0) {
            json_decref(identifiers);
            identifiers = NULL;
        }
    }
    return acme_client_post_new(
        client, "creating the order", acme_text_of(client->directory, "newOrder"),
        json_pack("{s:o, s:s*}", "identifiers", identifiers, "replaces", replaces));
}

static int create(struct attempt *attempt)
{
    struct acme_client *client = attempt->client;
    const char *replaces = attempt->order->replaces;
    const bool is_replacing =
        replaces[0] != '\0' && acme_text_of(client->directory, "renewalInfo")[0] != '\0';
    int rc = post_order(client, is_replacing ? replaces : NULL);
    /* RFC 9773, 5: it may be replaced already, or another account's. CAs differ in the error. */
    if (rc == ERR_INVALID && is_replacing &&
        (acme_client_was_refused(client) || client->response.status == 500)) {
        rc = post_order(client, NULL);
    }
    if (rc != 0) {
        return rc;
    }
    if (fetch_check_url(client->response.location) != NULL) {
        snprintf(client->error, sizeof(client->error),
                 "creating the order: the response has no valid Location");
        return ERR_INVALID;
    }
    memcpy(attempt->saved.account, client->account, sizeof(client->account));
    memcpy(attempt->saved.url, client->response.location, sizeof(client->response.location));
    return save(attempt);
}

static void give_up(struct attempt *attempt)
{
    if (attempt->saved.key.size > 0) {
        acme_make_printable(attempt->client->error);
        log_warn("acme", "an order cannot be completed, and the next one is new",
                 LOG_STR("event", "acme_order_abandoned"),
                 LOG_STR("reason", attempt->client->error));
    }
    acme_remove_order(&attempt->client->options);
    acme_saved_order_finish(&attempt->saved);
}

/* Counts a failed attempt, and gives up the order if that was its last. */
static void note_failure(struct attempt *attempt)
{
    struct acme_saved_order *saved = &attempt->saved;
    saved->failures++;
    saved->refusals =
        attempt->is_issued ? 0 : saved->refusals + acme_client_was_refused(attempt->client);
    const bool is_exhausted =
        saved->key.size > 0
            ? saved->failures >= ACME_ORDER_FAILURES_MAX ||
                  saved->refusals >= ACME_ORDER_REFUSALS_MAX
            : saved->failures >= ACME_UNFINALIZED_FAILURES_MAX || saved->refusals > 0;
    if (attempt->is_lost || is_exhausted) {
        give_up(attempt);
    } else {
        (void)acme_save_order(&attempt->client->options, saved);
    }
}

/* Reads the stored order. Errors: ERR_NOT_FOUND if a new one is needed. */
static int resume(struct attempt *attempt)
{
    static const char what[] = "resuming the order";
    struct acme_client *client = attempt->client;
    struct acme_saved_order *saved = &attempt->saved;
    int rc = acme_load_order(&client->options, saved);
    if (rc == ERR_IO || rc == ERR_NOMEM) {
        snprintf(client->error, sizeof(client->error), "cannot read %s in data_dir: %s",
                 ACME_ORDER_FILE, error_text(rc));
        acme_saved_order_finish(saved);
        return rc;
    }
    acme_warn_of_file(ACME_ORDER_FILE, rc);
    if (rc != 0 || strcmp(saved->account, client->account) != 0) {
        acme_saved_order_finish(saved);
        return ERR_NOT_FOUND;
    }
    rc = acme_client_post(client, what, saved->url, NULL);
    const json_t *resource = client->response.json;
    enum acme_state state = acme_state_of(resource);
    bool is_lost = rc == 0 && strcmp(acme_text_of(resource, "status"), "invalid") == 0;
    if (is_lost) {
        (void)acme_client_fail(client, what, json_object_get(resource, "error"));
    } else if (saved->key.size == 0) {
        is_lost = rc == 0 ? state != ACME_PENDING && state != ACME_READY
                          : acme_client_was_refused(client);
    }
    if (is_lost) {
        give_up(attempt);
        return ERR_NOT_FOUND;
    }
    if (rc == 0) {
        log_info("acme", "resuming an order", LOG_STR("event", "acme_resumed"));
    }
    return rc;
}

int acme_order(struct acme_client *client, struct acme_order *order)
{
    struct attempt attempt = {.client = client, .order = order};
    int rc = acme_account_find(client);
    if (rc == 0) {
        rc = resume(&attempt);
        rc = rc == ERR_NOT_FOUND ? create(&attempt) : rc;
    }
    if (rc == 0) {
        rc = complete(&attempt);
    }
    if (rc != 0 && rc != ERR_CLOSED && attempt.saved.url[0] != '\0') {
        note_failure(&attempt);
    }
    acme_saved_order_finish(&attempt.saved);
    return rc;
}
