/* Sends requests through node/fetch, waits for them, and keeps the nonce. */
#include "acme/client.h"

#include "acme/protocol.h"
#include "auth/secret_file.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/thread.h"
#include "base/utc.h"
#include "fetch/fetch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DATE_BYTES 64
#define RETRY_FIRST_MS 250 /* doubles */

void acme_client_init(struct acme_client *client)
{
    pthread_mutex_init(&client->lock, NULL);
    pthread_cond_init(&client->changed, NULL);
    client->fetch = fetch_create();
}

static void clear_response(struct acme_response *response)
{
    buf_finish(&response->body);
    json_decref(response->json);
    *response = (struct acme_response){0};
}

void acme_client_finish(struct acme_client *client)
{
    fetch_destroy(client->fetch);
    clear_response(&client->response);
    json_decref(client->directory);
    buf_finish(&client->ca);
    secret_finish(&client->eab_key);
    acme_account_key_finish(&client->key);
    pthread_cond_destroy(&client->changed);
    pthread_mutex_destroy(&client->lock);
}

void acme_client_close(struct acme_client *client)
{
    pthread_mutex_lock(&client->lock);
    client->is_closed = true;
    pthread_cond_signal(&client->changed);
    pthread_mutex_unlock(&client->lock);
    fetch_stop(client->fetch);
}

int acme_client_pause(struct acme_client *client, int64_t time_ms)
{
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + (uint64_t)time_ms * NS_PER_MS;
    pthread_mutex_lock(&client->lock);
    while (!client->is_closed && thread_wait_until(&client->changed, &client->lock, until_ns)) {
    }
    int rc = client->is_closed ? ERR_CLOSED : 0;
    pthread_mutex_unlock(&client->lock);
    return rc;
}

int acme_client_fail(struct acme_client *client, const char *what, const json_t *problem)
{
    SCOPED(buf) reason = {};
    acme_append_problem(&reason, problem);
    snprintf(client->error, sizeof(client->error), "%s: %s", what, buf_text(&reason));
    return ERR_INVALID;
}

/* ---- one request ---- */

struct exchange {
    struct acme_client *client;
    const char *what;
};

static void take_response(struct acme_client *client, const struct fetch_response *fetched)
{
    struct acme_response *response = &client->response;
    char text[DATE_BYTES];
    response->status = fetched->status;
    buf_append(&response->body, fetched->body.data, fetched->body.size);
    fetch_copy_header(fetched, "Location", response->location, sizeof(response->location));
    fetch_copy_header(fetched, "Replay-Nonce", client->nonce, sizeof(client->nonce));
    fetch_copy_header(fetched, "Date", text, sizeof(text));
    response->date_ms = utc_parse_http_ms(text);
    fetch_copy_header(fetched, "Retry-After", text, sizeof(text));
    response->retry_after_ms = acme_parse_retry_after(text, response->date_ms);
}

/* On the thread of node/fetch, while the client's own waits. */
static void on_fetched(void *context, const struct fetch_response *fetched)
{
    const struct exchange *exchange = context;
    struct acme_client *client = exchange->client;
    if (fetched->rc == 0) {
        take_response(client, fetched);
    } else {
        snprintf(client->error, sizeof(client->error), "%s: %s", exchange->what, fetched->error);
    }
    pthread_mutex_lock(&client->lock);
    client->fetch_rc = fetched->rc;
    client->is_waiting = false;
    pthread_cond_signal(&client->changed);
    pthread_mutex_unlock(&client->lock);
}

static int await_response(struct acme_client *client)
{
    pthread_mutex_lock(&client->lock);
    while (client->is_waiting) {
        pthread_cond_wait(&client->changed, &client->lock);
    }
    int rc = client->fetch_rc;
    pthread_mutex_unlock(&client->lock);
    return rc;
}

/* `url` must not point into the last response. Without `body.data` it is a GET. */
static int send_request(struct acme_client *client, const char *what, const char *url,
                        struct bytes body)
{
    struct acme_response *response = &client->response;
    struct exchange exchange = {client, what};
    const struct fetch_request request = {
        .url = url,
        .headers = {body.data != NULL ? "Content-Type: application/jose+json" : NULL, "Expect:"},
        .body = body,
        .ca = buf_bytes(&client->ca),
        .response_bytes_max = ACME_RESPONSE_BYTES_MAX,
        .timeout_ms = ACME_REQUEST_MS,
    };
    clear_response(response);
    const char *problem = fetch_check_url(url);
    if (problem != NULL) {
        snprintf(client->error, sizeof(client->error), "%s: the CA's URL \"%.200s\" %s", what, url,
                 problem);
        return ERR_INVALID;
    }
    client->is_waiting = true;
    int rc = fetch_start(client->fetch, &request, on_fetched, &exchange);
    if (rc != 0) {
        snprintf(client->error, sizeof(client->error), "%s: %s", what, error_text(rc));
        return rc;
    }
    rc = await_response(client);
    if (rc != 0) {
        return rc;
    }
    response->json = json_loads(buf_text(&response->body), 0, NULL);
    if (response->status / 100 == 2) {
        return 0;
    }
    char step[ACME_ERROR_BYTES];
    snprintf(step, sizeof(step), "%s: status %d", what, response->status);
    return acme_client_fail(client, step, response->json);
}

/* ---- retries ---- */

bool acme_client_was_refused(const struct acme_client *client)
{
    const struct acme_response *response = &client->response;
    return response->status >= 300 && response->status < 500 && response->status != 408 &&
           response->status != 429 && !acme_is_problem(response->json, "badNonce");
}

static bool is_temporary(const struct acme_client *client, int rc)
{
    const struct acme_response *response = &client->response;
    if (rc != ERR_INVALID) {
        return rc == ERR_IO || rc == ERR_TIMEOUT;
    }
    /* A CA's database replicas may not yet have what it has just created. */
    const bool may_lag =
        client->account[0] != '\0' &&
        (response->status == 404 || acme_is_problem(response->json, "accountDoesNotExist"));
    return may_lag || response->status >= 500 || response->status == 408 ||
           (response->status == 429 && response->retry_after_ms > 0);
}

/* Pauses and returns true if a request that ended with `*rc` is to be repeated. */
static bool pause_for_retry(struct acme_client *client, int retries, int *rc)
{
    int64_t asked_ms = client->response.retry_after_ms;
    if (!is_temporary(client, *rc) || retries == ACME_RETRIES_MAX ||
        asked_ms > ACME_RETRY_PAUSE_MS_MAX) {
        return false;
    }
    int64_t step_ms = (int64_t)RETRY_FIRST_MS << retries;
    *rc = acme_client_pause(client, asked_ms > step_ms ? asked_ms : step_ms);
    return *rc == 0;
}

int acme_client_get(struct acme_client *client, const char *what, const char *url)
{
    for (int retries = 0;; retries++) {
        int rc = send_request(client, what, url, (struct bytes){0});
        if (!pause_for_retry(client, retries, &rc)) {
            return rc;
        }
    }
}

int acme_client_read_directory(struct acme_client *client)
{
    static const char what[] = "reading tls.acme.directory";
    client->account[0] = '\0';
    int rc = acme_client_get(client, what, client->options.directory);
    client->nonce[0] = '\0';
    if (rc == 0 && acme_text_of(client->response.json, "newOrder")[0] == '\0') {
        snprintf(client->error, sizeof(client->error), "%s: this is not an ACME directory", what);
        return ERR_INVALID;
    }
    if (rc == 0) {
        json_decref(client->directory);
        client->directory = json_incref(client->response.json);
    }
    return rc;
}

/* ---- signed requests ---- */

static int fetch_nonce(struct acme_client *client)
{
    static const char what[] = "fetching a nonce";
    int rc =
        send_request(client, what, acme_text_of(client->directory, "newNonce"), (struct bytes){0});
    if (rc == 0 && client->nonce[0] == '\0') {
        snprintf(client->error, sizeof(client->error), "%s: the response has none", what);
        return ERR_INVALID;
    }
    return rc;
}

/* RFC 8555, 6.2. */
static void append_body(const struct acme_client *client, const char *url, const json_t *payload,
                        struct buf *out)
{
    bool has_account = client->account[0] != '\0';
    json_auto_t *header = json_pack("{s:s, s:s, s:s, s:o}", "alg", "ES256", "nonce", client->nonce,
                                    "url", url, has_account ? "kid" : "jwk",
                                    has_account ? json_string(client->account)
                                                : json_loads(client->key.jwk, 0, NULL));
    char *header_text = json_dumps(header, JSON_COMPACT);
    char *payload_text = payload != NULL ? json_dumps(payload, JSON_COMPACT) : strdup("");
    if (header_text != NULL && payload_text != NULL) {
        acme_append_signed(&client->key, bytes_of_text(header_text), bytes_of_text(payload_text),
                           out);
    } else {
        out->failed = true;
    }
    free(payload_text);
    free(header_text);
}

static int post_once(struct acme_client *client, const char *what, const char *url,
                     const json_t *payload)
{
    int rc = client->nonce[0] == '\0' ? fetch_nonce(client) : 0;
    if (rc != 0) {
        return rc;
    }
    SCOPED(buf) body = {};
    append_body(client, url, payload, &body);
    client->nonce[0] = '\0';
    if (buf_failed(&body)) {
        snprintf(client->error, sizeof(client->error), "%s: the request cannot be signed", what);
        return ERR_NOMEM;
    }
    return send_request(client, what, url, buf_bytes(&body));
}

static int post_with_nonce(struct acme_client *client, const char *what, const char *url,
                           const json_t *payload)
{
    int rc = post_once(client, what, url, payload);
    /* RFC 8555, 6.5: the rejection carries the nonce for the next try. */
    for (int retries = 0; rc == ERR_INVALID && retries < ACME_NONCE_RETRIES_MAX &&
                          acme_is_problem(client->response.json, "badNonce");
         retries++) {
        rc = post_once(client, what, url, payload);
    }
    return rc;
}

int acme_client_post(struct acme_client *client, const char *what, const char *url,
                     const json_t *payload)
{
    for (int retries = 0;; retries++) {
        int rc = post_with_nonce(client, what, url, payload);
        if (!pause_for_retry(client, retries, &rc)) {
            return rc;
        }
    }
}

int acme_client_post_new(struct acme_client *client, const char *what, const char *url,
                         json_t *payload)
{
    if (payload == NULL) {
        snprintf(client->error, sizeof(client->error), "%s: out of memory", what);
        return ERR_NOMEM;
    }
    int rc = acme_client_post(client, what, url, payload);
    json_decref(payload);
    return rc;
}
