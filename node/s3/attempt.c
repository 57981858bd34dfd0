/* One HTTP request of a call: moves its bytes between libcurl and the file or the ring. */
#include "base/accept.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/sha256.h"
#include "fetch/easy.h"
#include "fetch/proxy.h"
#include "fetch/transfer.h"
#include "fetch/url.h"
#include "s3/s3_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define HASH_SLICE_BYTES (256u << 10) /* between two iterations of the event loop */

static_assert(CURL_MAX_WRITE_SIZE <= S3_BUFFER_BYTES / 2, "a resumed get takes libcurl's piece");

static void set_outcome(struct s3_slot *slot, int rc, const char *text, const char *cause)
{
    slot->outcome = (struct s3_outcome){.rc = rc};
    snprintf(slot->outcome.text, sizeof(slot->outcome.text), "%s%s", text, cause);
}

static size_t on_send(char *out, size_t size, size_t count, void *context)
{
    struct s3_slot *slot = context;
    const uint64_t left = s3_is_probing(slot) ? 0 : slot->call->size - slot->position;
    if (left == 0) {
        return 0;
    }
    ssize_t got = pread(slot->fd, out, left < count ? left : count, (off_t)slot->position);
    if (got <= 0) {
        set_outcome(slot, ERR_IO,
                    "cannot read the spooled file: ", got < 0 ? strerror(errno) : "it ends early");
        return CURL_READFUNC_ABORT;
    }
    slot->position += (uint64_t)got;
    slot->progress_ns = clock_monotonic_ns(clock_system());
    return (size_t)got;
}

/* libcurl starts again if a kept connection turns out to be closed. */
static int on_seek(void *context, curl_off_t offset, int origin)
{
    struct s3_slot *slot = context;
    slot->position = (uint64_t)offset;
    return origin == SEEK_SET ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL;
}

/* Returns false if the body is a part of the object, but not the requested one. */
static bool begin_body(struct s3_slot *slot)
{
    long status = 0;
    char range[48];
    (void)curl_easy_getinfo(slot->easy, CURLINFO_RESPONSE_CODE, &status);
    slot->has_body = true;
    slot->is_object = slot->call->method == S3_GET && status / 100 == 2 && !s3_is_probing(slot);
    if (!slot->is_object || (status == 200 && slot->position == 0)) {
        return true;
    }
    const size_t size =
        (size_t)snprintf(range, sizeof(range), "bytes %" PRIu64 "-", slot->position);
    return strncmp(s3_response_header(slot->easy, "Content-Range"), range, size) == 0;
}

/* Under the lock. */
static size_t fill_ring(struct s3_slot *slot, const char *data, size_t count)
{
    struct s3_call *call = slot->call;
    const size_t capacity = s3_ring_bytes(call);
    const uint64_t left = call->size - call->received_bytes;
    const size_t size = left < count ? (size_t)left : count;
    if (size > capacity - (call->received_bytes - call->read_bytes)) {
        call->is_paused = true;
        return CURL_WRITEFUNC_PAUSE;
    }
    const size_t at = call->received_bytes % capacity;
    const size_t first = size < capacity - at ? size : capacity - at;
    memcpy(call->ring + at, data, first);
    memcpy(call->ring, data + first, size - first);
    call->received_bytes += size;
    slot->position += size;
    slot->failures = slot->overloads = 0;
    return size; /* less than `count` ends a response that goes on past the range */
}

static size_t on_receive(char *data, size_t size, size_t count, void *context)
{
    struct s3_slot *slot = context;
    if (!slot->has_body && !begin_body(slot)) {
        set_outcome(slot, ERR_INVALID, "the store did not send the requested range", "");
        return 0;
    }
    if (!slot->is_object) {
        const size_t space = S3_ERROR_BODY_BYTES - slot->body_size;
        const size_t kept = count < space ? count : space;
        memcpy(slot->body + slot->body_size, data, kept);
        slot->body_size += kept;
        slot->body[slot->body_size] = '\0';
        if (slot->call->method != S3_LIST) {
            return kept;
        }
        buf_append(&slot->call->page, data, count);
        slot->progress_ns = clock_monotonic_ns(clock_system());
        return buf_failed(&slot->call->page) ? 0 : count;
    }
    slot->progress_ns = clock_monotonic_ns(clock_system());
    pthread_mutex_lock(&slot->call->s3->lock);
    const size_t taken = fill_ring(slot, data, count);
    pthread_mutex_unlock(&slot->call->s3->lock);
    return taken;
}

/* The last descriptors are for the node's log, store and peers. */
static int on_socket(void *context, curl_socket_t fd, curlsocktype purpose)
{
    if (accept_is_short(fd, ACCEPT_KEPT_BY_CLIENTS)) {
        set_outcome(context, ERR_IO, "too few file descriptors; raise the limit on open files", "");
        return CURL_SOCKOPT_ERROR;
    }
    return CURL_SOCKOPT_OK;
}

static bool set_callbacks(CURL *easy, struct s3_slot *slot)
{
    return EASY_SET(CURLOPT_PRIVATE, slot) && EASY_SET(CURLOPT_ERRORBUFFER, slot->curl_error) &&
           EASY_SET(CURLOPT_READFUNCTION, on_send) && EASY_SET(CURLOPT_READDATA, slot) &&
           EASY_SET(CURLOPT_SOCKOPTFUNCTION, on_socket) && EASY_SET(CURLOPT_SOCKOPTDATA, slot) &&
           EASY_SET(CURLOPT_SEEKFUNCTION, on_seek) && EASY_SET(CURLOPT_SEEKDATA, slot) &&
           EASY_SET(CURLOPT_WRITEFUNCTION, on_receive) && EASY_SET(CURLOPT_WRITEDATA, slot);
}

static enum s3_method method_of(const struct s3_slot *slot)
{
    return slot->probe == S3_PROBE_WRITE_PRESENT ? S3_PUT : slot->call->method;
}

static void append_url(const struct s3_options *options, const struct s3_slot *slot,
                       struct buf *out)
{
    if (options->is_virtual_hosted) {
        const char *host = strchr(options->endpoint, '/') + 2;
        buf_printf(out, "%.*s%s.%s", (int)(host - options->endpoint), options->endpoint,
                   options->bucket, host);
    } else {
        buf_printf(out, "%s/%s", options->endpoint, options->bucket);
    }
    if (slot->call->method == S3_LIST) {
        buf_append_text(out, options->is_virtual_hosted ? "/" : "");
        s3_listing_write_query(slot->call, out);
    } else {
        const char *probed = slot->probe == S3_PROBE_READ_ABSENT ? S3_ABSENT_KEY : S3_PRESENT_KEY;
        buf_printf(out, "/%s%s", options->prefix, s3_is_probing(slot) ? probed : slot->call->key);
    }
}

/* OpenSSL's other interface allocates, and has no MD5 in FIPS mode. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

static void add_handle(struct s3 *s3, struct s3_slot *slot)
{
    const struct s3_call *call = slot->call;
    CURL *easy = slot->easy;
    uint8_t empty_sha256[S3_SHA256_BYTES];
    SCOPED(buf) url = {};
    append_url(&s3->options, slot, &url);
    struct s3_request request = {
        .method = method_of(slot),
        .url = buf_text(&url),
        .region = s3->options.region,
        .offset = slot->position,
        .size = call->offset + call->size - slot->position,
        .sha256 = call->sha256,
        .md5 = slot->uses_md5 ? slot->md5 : NULL,
    };
    if (s3_is_probing(slot)) {
        sha256(bytes_of_text(""), empty_sha256);
        request.offset = 0;
        request.size = request.method == S3_GET ? 1 : 0;
        request.sha256 = empty_sha256;
        request.md5 = MD5((const uint8_t *)"", 0, slot->md5);
    }
    const bool is_prepared =
        !buf_failed(&url) && s3_request_prepare(easy, &request, s3->secrets, &slot->headers) == 0 &&
        (!url_is_loopback(s3->options.endpoint) || EASY_SET(CURLOPT_PROXY, "")) &&
        set_callbacks(easy, slot);
    const enum transfer_kind kind = request.method == S3_GET || request.method == S3_LIST
                                        ? TRANSFER_READS_BUCKET
                                        : TRANSFER_ACTS;
    const int rc =
        is_prepared ? transfer_start(s3->multi, easy, kind, slot->curl_error) : ERR_NOMEM;
    if (rc != 0) {
        set_outcome(slot, rc, rc == ERR_NOMEM ? "out of memory" : slot->curl_error, "");
    }
}

/* Under the lock. Returns -1, with errno set, unless the call is a put that is still open. */
static int copy_fd(const struct s3_call *call)
{
    errno = EBADF;
    return call->method == S3_PUT && !call->is_closed ? fcntl(call->fd, F_DUPFD_CLOEXEC, 0) : -1;
}

/* Returns true once the slot has the put's MD5. On error it sets the outcome. */
static bool hash_slice(struct s3 *s3, struct s3_slot *slot)
{
    const uint64_t size = slot->call->size;
    const uint64_t end = slot->hashed_bytes + HASH_SLICE_BYTES;
    if (slot->hashed_bytes == 0) {
        MD5_Init(&slot->hashing);
    }
    pthread_mutex_lock(&s3->lock);
    const int fd = copy_fd(slot->call);
    pthread_mutex_unlock(&s3->lock);
    while (slot->hashed_bytes < size && slot->hashed_bytes < end && slot->outcome.rc == 0) {
        uint8_t data[16384];
        const uint64_t left = size - slot->hashed_bytes;
        const size_t wanted = left < sizeof(data) ? (size_t)left : sizeof(data);
        const ssize_t got = fd >= 0 ? pread(fd, data, wanted, (off_t)slot->hashed_bytes) : -1;
        if (got <= 0) {
            set_outcome(slot, ERR_IO, "cannot read the spooled file: ",
                        got < 0 ? strerror(errno) : "it ends early");
        } else {
            MD5_Update(&slot->hashing, data, (size_t)got);
            slot->hashed_bytes += (uint64_t)got;
            slot->progress_ns = clock_monotonic_ns(clock_system());
        }
    }
    if (fd >= 0) {
        close(fd);
    }
    MD5_CTX copy = slot->hashing;
    MD5_Final(slot->md5, &copy);
    return slot->hashed_bytes == size;
}

#pragma GCC diagnostic pop

bool s3_attempt_start(struct s3 *s3, struct s3_slot *slot)
{
    struct s3_call *call = slot->call;
    slot->outcome = (struct s3_outcome){0};
    slot->has_body = slot->is_object = false;
    slot->body_size = 0;
    buf_reset(&call->page);
    slot->body[0] = slot->curl_error[0] = '\0';
    if (slot->uses_md5 && !hash_slice(s3, slot)) {
        (void)curl_multi_wakeup(s3->multi);
        return slot->outcome.rc == 0;
    }
    slot->easy = curl_easy_init();
    if (slot->easy == NULL) {
        set_outcome(slot, ERR_NOMEM, "out of memory", "");
        return false;
    }
    pthread_mutex_lock(&s3->lock);
    if (s3->new_secrets != NULL) {
        s3_secrets_destroy(s3->secrets);
        s3->secrets = s3->new_secrets;
        s3->new_secrets = NULL;
    }
    s3->counts.requests++;
    slot->position = call->offset + call->received_bytes;
    slot->fd = copy_fd(call);
    const int error_number = errno;
    pthread_mutex_unlock(&s3->lock);
    if (call->method == S3_PUT && slot->fd < 0) {
        set_outcome(slot, ERR_IO, "cannot read the spooled file: ", strerror(error_number));
    } else {
        add_handle(s3, slot);
    }
    return slot->outcome.rc == 0;
}

void s3_attempt_judge(struct s3_slot *slot, CURLcode code)
{
    const struct s3_call *call = slot->call;
    const bool is_get = call->method == S3_GET && !s3_is_probing(slot);
    if (slot->outcome.rc != 0 || (is_get && slot->position == call->offset + call->size)) {
        return;
    }
    if (proxy_explain(slot->easy, code, slot->curl_error)) {
        set_outcome(slot, ERR_IO, slot->curl_error, "");
        slot->outcome.is_temporary = proxy_refusal(slot->easy) != 407;
        return;
    }
    long status = 0;
    (void)curl_easy_getinfo(slot->easy, CURLINFO_RESPONSE_CODE, &status);
    /* A store may close the connection as soon as it has refused a put. */
    if (code != CURLE_OK && status < 300 && (slot->body_size == 0 || call->method == S3_LIST)) {
        s3_explain_failure(code, slot->curl_error, &slot->outcome);
        return;
    }
    s3_explain_response(slot->easy, method_of(slot), slot->body, &slot->outcome);
    if (slot->outcome.rc == 0 && is_get) {
        set_outcome(slot, ERR_CORRUPT, "the object is shorter than the file", "");
        slot->outcome.is_temporary = true; /* a response without a length may have been cut */
    } else if (slot->outcome.rc == 0 && call->method == S3_LIST) {
        s3_listing_judge(slot);
    }
}

void s3_attempt_end(struct s3 *s3, struct s3_slot *slot)
{
    if (slot->easy == NULL) {
        return;
    }
    /* Newer versions of libcurl deliver what they hold of a paused response when it is removed. */
    slot->has_body = true;
    slot->is_object = false;
    (void)curl_multi_remove_handle(s3->multi, slot->easy);
    curl_easy_cleanup(slot->easy);
    curl_slist_free_all(slot->headers);
    slot->easy = NULL;
    slot->headers = NULL;
    if (slot->fd >= 0) {
        close(slot->fd);
    }
    pthread_mutex_lock(&s3->lock);
    slot->call->is_paused = false;
    pthread_mutex_unlock(&s3->lock);
}
