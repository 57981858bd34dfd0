/* The client's thread, and one libcurl handle for each request. */
#include "fetch/fetch.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/thread.h"
#include "fetch/easy.h"
#include "fetch/proxy.h"
#include "fetch/transfer.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define IDLE_CONNECTIONS_MAX 8L

struct transfer {
    struct list link;
    CURL *easy;
    struct curl_slist *headers;
    struct buf body;
    bool is_too_large;
    char error[CURL_ERROR_SIZE];
    fetch_done_fn done;
    void *context;
};

struct fetch {
    pthread_mutex_t lock; /* guards all but `running` */
    CURLM *multi;         /* NULL: the thread is not running */
    pthread_t thread;
    bool is_closed;
    size_t transfer_count;
    struct list submitted;
    struct list running; /* the thread's */
};

/* ---- one request ---- */

static size_t on_body(char *data, size_t size, size_t count, void *context)
{
    struct transfer *transfer = context;
    transfer->is_too_large = count > transfer->body.max_bytes - transfer->body.size;
    buf_append(&transfer->body, data, count);
    return buf_failed(&transfer->body) ? 0 : count;
}

static void destroy_transfer(struct transfer *transfer)
{
    curl_easy_cleanup(transfer->easy);
    curl_slist_free_all(transfer->headers);
    buf_finish(&transfer->body);
    free(transfer);
}

static bool set_options(CURL *easy, struct transfer *transfer)
{
    return EASY_SET(CURLOPT_PRIVATE, transfer) && EASY_SET(CURLOPT_ERRORBUFFER, transfer->error) &&
           EASY_SET(CURLOPT_WRITEFUNCTION, on_body) && EASY_SET(CURLOPT_WRITEDATA, transfer);
}

static int create_transfer(const struct fetch_request *request, struct transfer **out)
{
    struct transfer *transfer = NEW(struct transfer);
    buf_init(&transfer->body, request->response_bytes_max);
    transfer->easy = curl_easy_init();
    int rc = transfer->easy != NULL ? easy_prepare(transfer->easy, request, &transfer->headers)
                                    : ERR_NOMEM;
    if (rc == 0 && !set_options(transfer->easy, transfer)) {
        rc = ERR_NOMEM;
    }
    if (rc != 0) {
        destroy_transfer(transfer);
        return rc;
    }
    *out = transfer;
    return 0;
}

/* Returns the error that libcurl's result stands for, and leaves its text in the transfer. */
static int explain(struct transfer *transfer, CURLcode code)
{
    if (proxy_explain(transfer->easy, code, transfer->error)) {
        return ERR_IO;
    }
    if (transfer->is_too_large) {
        snprintf(transfer->error, sizeof(transfer->error), "the response is larger than %zu bytes",
                 transfer->body.max_bytes);
        return ERR_FULL;
    }
    if (code != CURLE_OK && transfer->error[0] == '\0') {
        snprintf(transfer->error, sizeof(transfer->error), "%s", curl_easy_strerror(code));
    }
    switch (code) {
    case CURLE_OK:
        return 0;
    case CURLE_OPERATION_TIMEDOUT:
        return ERR_TIMEOUT;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
        return ERR_ACCESS;
    case CURLE_OUT_OF_MEMORY:
    case CURLE_WRITE_ERROR:
        return ERR_NOMEM;
    default:
        return ERR_IO;
    }
}

static void end_transfer(struct fetch *fetch, struct transfer *transfer, int rc)
{
    struct fetch_response response = {.rc = rc, .error = "", .handle = transfer->easy};
    if (rc == 0) {
        long status = 0;
        (void)curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
        curl_off_t wait_s = 0;
        (void)curl_easy_getinfo(transfer->easy, CURLINFO_RETRY_AFTER, &wait_s);
        response.status = (int)status;
        response.retry_after_s = wait_s > 0 ? (uint64_t)wait_s : 0;
        response.body = buf_bytes(&transfer->body);
    } else {
        response.error = transfer->error[0] != '\0' ? transfer->error : error_text(rc);
    }
    (void)curl_multi_remove_handle(fetch->multi, transfer->easy);
    pthread_mutex_lock(&fetch->lock);
    fetch->transfer_count--;
    pthread_mutex_unlock(&fetch->lock);
    transfer->done(transfer->context, &response);
    destroy_transfer(transfer);
}

void fetch_copy_header(const struct fetch_response *response, const char *name, char *out,
                       size_t out_size)
{
    struct curl_header *header;
    bool fits =
        curl_easy_header(response->handle, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK &&
        strlen(header->value) < out_size;
    snprintf(out, out_size, "%s", fits ? header->value : "");
}

/* ---- the thread ---- */

/* Hands new requests to libcurl. Returns false once the client is closed. */
static bool take_submitted(struct fetch *fetch)
{
    struct list taken;
    list_init(&taken);
    pthread_mutex_lock(&fetch->lock);
    list_splice_back(&taken, &fetch->submitted);
    bool is_open = !fetch->is_closed;
    pthread_mutex_unlock(&fetch->lock);
    for (struct list *link; (link = list_pop_front(&taken)) != NULL;) {
        struct transfer *transfer = LIST_ENTRY(link, struct transfer, link);
        const int rc = transfer_start(fetch->multi, transfer->easy, TRANSFER_ACTS, transfer->error);
        if (rc == 0) {
            list_push_back(&fetch->running, link);
        } else {
            end_transfer(fetch, transfer, rc);
        }
    }
    return is_open;
}

static void end_completed(struct fetch *fetch)
{
    int left;
    for (CURLMsg *message; (message = curl_multi_info_read(fetch->multi, &left)) != NULL;) {
        void *private = NULL;
        (void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &private);
        struct transfer *transfer = private;
        list_remove(&transfer->link);
        end_transfer(fetch, transfer, explain(transfer, message->data.result));
    }
}

static void *run(void *context)
{
    struct fetch *fetch = context;
    while (take_submitted(fetch)) {
        int running;
        (void)curl_multi_perform(fetch->multi, &running);
        end_completed(fetch);
        /* libcurl shortens the wait to its next deadline. */
        (void)curl_multi_poll(fetch->multi, NULL, 0, INT_MAX, NULL);
    }
    for (struct list *link; (link = list_pop_front(&fetch->running)) != NULL;) {
        end_transfer(fetch, LIST_ENTRY(link, struct transfer, link), ERR_CLOSED);
    }
    return NULL;
}

/* Called with the lock held. */
static int start_thread(struct fetch *fetch)
{
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return ERR_NOMEM;
    }
    fetch->multi = curl_multi_init();
    /* Without descriptors, libcurl creates a handle that cannot be woken. */
    if (fetch->multi != NULL && curl_multi_wakeup(fetch->multi) == CURLM_OK &&
        curl_multi_setopt(fetch->multi, CURLMOPT_MAXCONNECTS, IDLE_CONNECTIONS_MAX) == CURLM_OK &&
        thread_start_masked(&fetch->thread, "fetch", run, fetch) == 0) {
        return 0;
    }
    (void)curl_multi_cleanup(fetch->multi);
    fetch->multi = NULL;
    curl_global_cleanup();
    return ERR_NOMEM;
}

/* ---- the client ---- */

struct fetch *fetch_create(void)
{
    struct fetch *fetch = NEW(struct fetch);
    pthread_mutex_init(&fetch->lock, NULL);
    list_init(&fetch->submitted);
    list_init(&fetch->running);
    return fetch;
}

int fetch_start(struct fetch *fetch, const struct fetch_request *request, fetch_done_fn done,
                void *context)
{
    CHECK(request->response_bytes_max > 0);
    CHECK(request->timeout_ms > 0);
    if (fetch_check_url(request->url) != NULL) {
        return ERR_INVALID;
    }
    struct transfer *transfer = NULL;
    pthread_mutex_lock(&fetch->lock);
    int rc = fetch->is_closed                              ? ERR_CLOSED
             : fetch->transfer_count == FETCH_REQUESTS_MAX ? ERR_FULL
             : fetch->multi == NULL                        ? start_thread(fetch)
                                                           : 0;
    if (rc == 0) {
        rc = create_transfer(request, &transfer);
    }
    if (rc == 0) {
        transfer->done = done;
        transfer->context = context;
        fetch->transfer_count++;
        list_push_back(&fetch->submitted, &transfer->link);
        (void)curl_multi_wakeup(fetch->multi);
    }
    pthread_mutex_unlock(&fetch->lock);
    return rc;
}

void fetch_stop(struct fetch *fetch)
{
    if (fetch == NULL) {
        return;
    }
    pthread_mutex_lock(&fetch->lock);
    fetch->is_closed = true;
    pthread_mutex_unlock(&fetch->lock);
    if (fetch->multi != NULL) {
        (void)curl_multi_wakeup(fetch->multi);
        pthread_join(fetch->thread, NULL);
        (void)curl_multi_cleanup(fetch->multi);
        fetch->multi = NULL;
        curl_global_cleanup();
    }
}

void fetch_destroy(struct fetch *fetch)
{
    if (fetch != NULL) {
        fetch_stop(fetch);
        pthread_mutex_destroy(&fetch->lock);
        free(fetch);
    }
}
