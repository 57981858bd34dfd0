/* libcurl's socket interface on epoll. */
#include "fetch/poster.h"

#include "base/clock.h"
#include "base/errors.h"
#include "base/memory.h"
#include "fetch/easy.h"
#include "fetch/proxy.h"
#include "fetch/transfer.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#define EVENTS_MAX 64
#define BUFFER_BYTES 16384L /* the least that libcurl takes for uploads */

struct post {
    CURL *easy;
    struct curl_slist *headers;
    size_t bytes_left; /* of the response */
    bool has_body;     /* so the status and the headers are complete */
    struct buf body;
    char error[CURL_ERROR_SIZE];
    fetch_done_fn done;
    void *context;
};

struct poster {
    CURLM *multi;
    int epoll_fd;
    int wake_fd;
    uint64_t timer_ns; /* libcurl's next deadline; UINT64_MAX: none */
};

/* ---- one request ---- */

static size_t on_header(char *data, size_t size, size_t count, void *context)
{
    struct post *post = context;
    if (count > post->bytes_left) {
        return 0;
    }
    post->bytes_left -= count;
    return count;
}

static size_t on_body(char *data, size_t size, size_t count, void *context)
{
    struct post *post = context;
    const size_t free_size = POSTER_BODY_BYTES_MAX - post->body.size;
    post->has_body = true;
    buf_append(&post->body, data, count < free_size ? count : free_size);
    return on_header(data, size, count, post);
}

static bool set_options(CURL *easy, struct post *post)
{
    return EASY_SET(CURLOPT_PRIVATE, post) && EASY_SET(CURLOPT_WRITEFUNCTION, on_body) &&
           EASY_SET(CURLOPT_WRITEDATA, post) && EASY_SET(CURLOPT_HEADERFUNCTION, on_header) &&
           EASY_SET(CURLOPT_HEADERDATA, post) && EASY_SET(CURLOPT_ERRORBUFFER, post->error) &&
           EASY_SET(CURLOPT_OPENSOCKETFUNCTION, easy_open_socket) &&
           EASY_SET(CURLOPT_UPLOAD_BUFFERSIZE, BUFFER_BYTES);
}

int poster_start(struct poster *poster, const struct fetch_request *request, fetch_done_fn done,
                 void *context, struct post **out)
{
    struct post *post = NEW(struct post);
    *post = (struct post){.easy = curl_easy_init(),
                          .bytes_left = request->response_bytes_max,
                          .done = done,
                          .context = context};
    int rc = post->easy != NULL ? easy_prepare(post->easy, request, &post->headers) : ERR_NOMEM;
    if (rc == 0) {
        rc = set_options(post->easy, post)
                 ? transfer_start(poster->multi, post->easy, TRANSFER_ACTS, post->error)
                 : ERR_NOMEM;
    }
    if (rc != 0) {
        poster_cancel(poster, post);
        return rc;
    }
    *out = post;
    return 0;
}

void poster_cancel(struct poster *poster, struct post *post)
{
    (void)curl_multi_remove_handle(poster->multi, post->easy);
    curl_easy_cleanup(post->easy);
    curl_slist_free_all(post->headers);
    buf_finish(&post->body);
    free(post);
}

static struct fetch_response make_response(struct post *post, CURLcode code)
{
    if (proxy_explain(post->easy, code, post->error)) {
        return (struct fetch_response){.rc = ERR_IO, .error = post->error};
    }
    if (code == CURLE_OK || post->has_body) {
        long status = 0;
        (void)curl_easy_getinfo(post->easy, CURLINFO_RESPONSE_CODE, &status);
        curl_off_t wait_s = 0;
        (void)curl_easy_getinfo(post->easy, CURLINFO_RETRY_AFTER, &wait_s);
        return (struct fetch_response){.error = "",
                                       .status = (int)status,
                                       .retry_after_s = wait_s > 0 ? (uint64_t)wait_s : 0,
                                       .body = buf_bytes(&post->body),
                                       .handle = post->easy};
    }
    switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
        return (struct fetch_response){.rc = ERR_TIMEOUT, .error = "no response in time"};
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
        return (struct fetch_response){.rc = ERR_ACCESS, .error = "the certificate is not trusted"};
    case CURLE_WRITE_ERROR:
        return (struct fetch_response){.rc = ERR_FULL,
                                       .error = "the response's headers are too large"};
    default:
        return (struct fetch_response){.rc = ERR_IO, .error = curl_easy_strerror(code)};
    }
}

/* ---- events ---- */

/* After a failure the request times out. Reporting it would abort all requests. */
static int on_socket(CURL *easy, curl_socket_t fd, int what, void *context, void *socket_context)
{
    const struct poster *poster = context;
    struct epoll_event event = {.events = ((what & CURL_POLL_IN) != 0 ? EPOLLIN : 0u) |
                                          ((what & CURL_POLL_OUT) != 0 ? EPOLLOUT : 0u),
                                .data.fd = fd};
    if (what == CURL_POLL_REMOVE) {
        (void)epoll_ctl(poster->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
    } else if (epoll_ctl(poster->epoll_fd, EPOLL_CTL_ADD, fd, &event) != 0 && errno == EEXIST) {
        (void)epoll_ctl(poster->epoll_fd, EPOLL_CTL_MOD, fd, &event);
    }
    return 0;
}

static int on_timer(CURLM *multi, long timeout_ms, void *context)
{
    struct poster *poster = context;
    poster->timer_ns = timeout_ms < 0
                           ? UINT64_MAX
                           : clock_monotonic_ns(clock_system()) + (uint64_t)timeout_ms * NS_PER_MS;
    return 0;
}

static void end_completed(struct poster *poster)
{
    int left;
    for (CURLMsg *message; (message = curl_multi_info_read(poster->multi, &left)) != NULL;) {
        void *private = NULL;
        (void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &private);
        struct post *post = private;
        struct fetch_response response = make_response(post, message->data.result);
        const bool has_detail =
            response.rc != 0 && post->error[0] != '\0' && response.error != post->error;
        response.detail = has_detail ? post->error : NULL;
        post->done(post->context, &response);
        poster_cancel(poster, post);
    }
}

void poster_run(struct poster *poster, uint64_t timeout_ns)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    uint64_t wait_ns = poster->timer_ns > now_ns ? poster->timer_ns - now_ns : 0;
    wait_ns = timeout_ns < wait_ns ? timeout_ns : wait_ns;
    uint64_t wait_ms = wait_ns / NS_PER_MS + (wait_ns % NS_PER_MS != 0);
    struct epoll_event events[EVENTS_MAX];
    int count =
        epoll_wait(poster->epoll_fd, events, EVENTS_MAX, wait_ms < INT_MAX ? (int)wait_ms : -1);
    int running;
    for (int i = 0; i < count; i++) {
        int flags = ((events[i].events & (EPOLLIN | EPOLLHUP)) != 0 ? CURL_CSELECT_IN : 0) |
                    ((events[i].events & EPOLLOUT) != 0 ? CURL_CSELECT_OUT : 0);
        if (events[i].data.fd != poster->wake_fd) {
            (void)curl_multi_socket_action(poster->multi, events[i].data.fd, flags, &running);
        }
    }
    if (clock_monotonic_ns(clock_system()) >= poster->timer_ns) {
        (void)curl_multi_socket_action(poster->multi, CURL_SOCKET_TIMEOUT, 0, &running);
        /* libcurl does not repeat a deadline for which it was called a little early. */
        long timeout_ms = -1;
        (void)curl_multi_timeout(poster->multi, &timeout_ms);
        (void)on_timer(poster->multi, timeout_ms, poster);
    }
    end_completed(poster);
}

/* ---- the client ---- */

int poster_create(int wake_fd, size_t connections_max, struct poster **out)
{
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return ERR_NOMEM;
    }
    struct poster *poster = NEW(struct poster);
    *poster = (struct poster){curl_multi_init(), epoll_create1(EPOLL_CLOEXEC), wake_fd, UINT64_MAX};
    struct epoll_event wake = {.events = EPOLLIN, .data.fd = wake_fd};
#define SET(option, value) (curl_multi_setopt(poster->multi, option, value) == CURLM_OK)
    bool is_ready = poster->multi != NULL &&
                    epoll_ctl(poster->epoll_fd, EPOLL_CTL_ADD, wake_fd, &wake) == 0 &&
                    SET(CURLMOPT_SOCKETFUNCTION, on_socket) && SET(CURLMOPT_SOCKETDATA, poster) &&
                    SET(CURLMOPT_TIMERFUNCTION, on_timer) && SET(CURLMOPT_TIMERDATA, poster) &&
                    SET(CURLMOPT_MAXCONNECTS, (long)connections_max) &&
                    SET(CURLMOPT_MAX_TOTAL_CONNECTIONS, (long)connections_max);
#undef SET
    if (!is_ready) {
        poster_destroy(poster);
        return ERR_NOMEM;
    }
    *out = poster;
    return 0;
}

void poster_destroy(struct poster *poster)
{
    if (poster == NULL) {
        return;
    }
    (void)curl_multi_cleanup(poster->multi);
    if (poster->epoll_fd >= 0) {
        close(poster->epoll_fd);
    }
    curl_global_cleanup();
    free(poster);
}
