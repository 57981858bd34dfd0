/* The main thread sends the requests. The event loop's thread takes the responses, so that a slow
 * disk or reader slows the stream and nothing is queued. */
#include "client/transfer.h"

#include "base/clock.h"
#include "base/hex.h"
#include "cli/complain.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* Without -timeout. It leaves time for an election, and for a slow link to drain its buffers. */
#define STALL_MS_DEFAULT 20000

struct attempt {
    const struct transfer *transfer;
    uint64_t stall_ms;
    pthread_mutex_t lock; /* guards all below, and is held during the transfer's callbacks */
    pthread_cond_t changed;
    struct rpc_client_call *call;
    uint64_t events; /* requests sent and responses taken */
    bool is_sending;
    bool is_closed;
    int code; /* of a callback that has failed */
    struct answer end;
};

static void on_sent(void *context)
{
    struct attempt *attempt = context;
    pthread_mutex_lock(&attempt->lock);
    attempt->is_sending = false;
    attempt->events++;
    pthread_cond_signal(&attempt->changed);
    pthread_mutex_unlock(&attempt->lock);
}

static void on_message(void *context, struct bytes message)
{
    struct attempt *attempt = context;
    const struct transfer *transfer = attempt->transfer;
    pthread_mutex_lock(&attempt->lock);
    if (attempt->code == 0) {
        ProtobufCMessage *response =
            protobuf_c_message_unpack(transfer->response, NULL, message.size, message.data);
        if (response == NULL) {
            complain("the response is not a valid %s", transfer->response->name);
        }
        attempt->code =
            response == NULL ? EXIT_REFUSED : transfer->take(transfer->context, response);
    }
    attempt->events++;
    pthread_cond_signal(&attempt->changed);
    pthread_mutex_unlock(&attempt->lock);
}

static void on_closed(void *context, const struct rpc_result *result)
{
    struct attempt *attempt = context;
    pthread_mutex_lock(&attempt->lock);
    answer_of_result(result, &attempt->end);
    attempt->is_closed = true;
    pthread_cond_signal(&attempt->changed);
    pthread_mutex_unlock(&attempt->lock);
}

/* Returns false if nothing has happened for stall_ms. */
static bool await_event(struct attempt *attempt)
{
    uint64_t deadline_ns = clock_monotonic_ns(clock_system()) + attempt->stall_ms * NS_PER_MS;
    const struct timespec deadline = {(time_t)(deadline_ns / NS_PER_S),
                                      (long)(deadline_ns % NS_PER_S)};
    uint64_t seen = attempt->events;
    int rc = 0;
    while (attempt->events == seen && !attempt->is_closed && rc != ETIMEDOUT) {
        rc = pthread_cond_clockwait(&attempt->changed, &attempt->lock, CLOCK_MONOTONIC, &deadline);
    }
    return attempt->events != seen || attempt->is_closed;
}

/* Returns whether that was the last request. */
static bool send_next(struct attempt *attempt, bool is_first)
{
    const struct transfer *transfer = attempt->transfer;
    SCOPED(buf) request = {};
    bool is_last = false;
    attempt->code = transfer->pack(transfer->context, is_first, &request, &is_last);
    if (attempt->code == 0 && buf_failed(&request)) {
        complain("out of memory for the request");
        attempt->code = EXIT_REFUSED;
    }
    if (attempt->code == 0) {
        attempt->is_sending = true;
        /* It fails if the stream has ended, which on_closed() reports. */
        (void)rpc_stream_send(attempt->call, buf_bytes(&request), false);
        if (is_last) {
            rpc_stream_close_send(attempt->call);
        }
    }
    return is_last;
}

/* Requires the lock, and an open call. */
static void run_stream(struct attempt *attempt)
{
    bool is_all_sent = send_next(attempt, true);
    bool is_stalled = false;
    while (attempt->code == 0 && !attempt->is_closed && !is_stalled) {
        if (is_all_sent || attempt->is_sending) {
            is_stalled = !await_event(attempt);
        } else {
            is_all_sent = send_next(attempt, false);
        }
    }
    rpc_client_cancel(attempt->call);
    while (!attempt->is_closed) {
        pthread_cond_wait(&attempt->changed, &attempt->lock);
    }
    rpc_client_release(attempt->call);
    if (is_stalled) {
        attempt->end = (struct answer){.code = GRPC_STATUS_DEADLINE_EXCEEDED,
                                       .message = "the transfer has stalled"};
    }
}

static int attempt_at(void *context, struct rpc_channel *channel, struct answer *answer)
{
    struct attempt *attempt = context;
    const struct transfer *transfer = attempt->transfer;
    const struct rpc_client_options options = {.path = transfer->path, .deadline_ns = UINT64_MAX};
    const struct rpc_client_events events = {
        .on_message = on_message, .on_sent = on_sent, .on_closed = on_closed, .context = attempt};
    pthread_mutex_lock(&attempt->lock);
    attempt->is_closed = false;
    attempt->end =
        (struct answer){.code = GRPC_STATUS_RESOURCE_EXHAUSTED, .message = "out of memory"};
    if (rpc_stream_open(channel, &options, &events, &attempt->call) == 0) {
        run_stream(attempt);
    }
    pthread_mutex_unlock(&attempt->lock);
    *answer = attempt->end;
    if (transfer->is_done(transfer->context)) {
        answer->code = GRPC_STATUS_OK;
    } else if (answer->code == GRPC_STATUS_OK) {
        *answer =
            (struct answer){.code = GRPC_STATUS_INTERNAL, .message = "the stream ended early"};
    }
    return attempt->code;
}

int transfer_run(struct cluster *cluster, const struct arguments *arguments,
                 const struct transfer *transfer)
{
    struct attempt attempt = {
        .transfer = transfer,
        .stall_ms = arguments->has_timeout ? arguments->timeout_ms : STALL_MS_DEFAULT,
        .lock = PTHREAD_MUTEX_INITIALIZER,
        .changed = PTHREAD_COND_INITIALIZER,
    };
    const struct cluster_stream stream = {
        .what = "file",
        .name = transfer->name,
        .refusal = transfer->refusal,
        .attempt = attempt_at,
        .offset = transfer->offset,
        .context = &attempt,
    };
    int code = cluster_stream(cluster, &stream);
    pthread_cond_destroy(&attempt.changed);
    pthread_mutex_destroy(&attempt.lock);
    return code;
}

int transfer_digest_begin(EVP_MD_CTX **digest)
{
    if (*digest == NULL) {
        *digest = EVP_MD_CTX_new();
    }
    if (*digest == NULL || EVP_DigestInit_ex(*digest, EVP_sha256(), NULL) != 1) {
        complain("out of memory for a checksum");
        return EXIT_REFUSED;
    }
    return 0;
}

bool transfer_digest_matches(EVP_MD_CTX *digest, const char *sha256)
{
    uint8_t sum[SHA256_DIGEST_LENGTH];
    char hex[2 * SHA256_DIGEST_LENGTH + 1];
    if (EVP_DigestFinal_ex(digest, sum, NULL) != 1) {
        return false;
    }
    hex_write(sum, sizeof(sum), hex);
    return strcmp(hex, sha256) == 0;
}
