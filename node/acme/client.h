/* The requests to an ACME CA. They block the calling thread; only acme_client_close() is for
 * others. A function that fails leaves the reason in `error`, and returns ERR_CLOSED, or any other
 * error if the attempt has failed. Each request is repeated a few times after a temporary error. */
#ifndef RAFTOGRAM_ACME_CLIENT_H
#define RAFTOGRAM_ACME_CLIENT_H

#include "acme/keys.h"
#include "fetch/fetch.h"

#include <jansson.h>
#include <pthread.h>

#define ACME_REQUEST_MS 30000
#define ACME_RESPONSE_BYTES_MAX (64u << 10)
#define ACME_NONCE_BYTES 512
#define ACME_NONCE_RETRIES_MAX 20
#define ACME_RETRIES_MAX 5
#define ACME_RETRY_PAUSE_MS_MAX 60000 /* a longer Retry-After is left to the schedule */

/* The last response. Valid until the next request. */
struct acme_response {
    int status; /* 0: there was none */
    struct buf body;
    json_t *json; /* NULL: the body is something else */
    char location[FETCH_URL_BYTES_MAX + 1];
    int64_t date_ms;        /* 0: none */
    int64_t retry_after_ms; /* 0: none */
};

/* Zeroed before acme_client_init(). Its owner then sets `options`, the keys and `ca`. */
struct acme_client {
    struct acme_options options;
    struct acme_account_key key;
    struct buf eab_key;
    struct buf ca;
    struct fetch *fetch;
    json_t *directory;
    char account[FETCH_URL_BYTES_MAX + 1]; /* its URL; "": requests carry the key instead */
    char nonce[ACME_NONCE_BYTES];          /* "": none */
    struct acme_response response;
    char error[ACME_ERROR_BYTES];

    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    bool is_closed;
    bool is_waiting; /* for a response */
    int fetch_rc;
};

void acme_client_init(struct acme_client *client);
void acme_client_finish(struct acme_client *client);
/* Makes the current and all later requests and pauses end with ERR_CLOSED. */
void acme_client_close(struct acme_client *client);

/* Waits for so long. Errors: ERR_CLOSED. */
[[nodiscard]] int acme_client_pause(struct acme_client *client, int64_t time_ms);
/* Sets `error` to "WHAT: " and the CA's reason in `problem`. Returns ERR_INVALID. */
[[nodiscard]] int acme_client_fail(struct acme_client *client, const char *what,
                                   const json_t *problem);
/* True if the last response was an error that the same request will meet again. */
bool acme_client_was_refused(const struct acme_client *client);

/* An unsigned GET. Succeeds if the status is 2xx. */
[[nodiscard]] int acme_client_get(struct acme_client *client, const char *what, const char *url);
/* Begins a conversation: fetches `directory`, and forgets the account and the nonce. */
[[nodiscard]] int acme_client_read_directory(struct acme_client *client);
/* Sends a signed request, and again if its nonce is rejected. A `payload` of NULL only reads
 * (RFC 8555, 6.3). Succeeds if the status is 2xx. `what` names the step in errors. */
[[nodiscard]] int acme_client_post(struct acme_client *client, const char *what, const char *url,
                                   const json_t *payload);
/* The same, and takes `payload`, which is NULL if there was no memory for it. */
[[nodiscard]] int acme_client_post_new(struct acme_client *client, const char *what,
                                       const char *url, json_t *payload);

#endif
