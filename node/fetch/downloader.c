/* One libcurl handle, which is reset for each request and keeps its connection. */
#include "fetch/downloader.h"

#include "base/errors.h"
#include "base/memory.h"
#include "base/write.h"
#include "fetch/easy.h"
#include "fetch/proxy.h"
#include "fetch/transfer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HTML_TYPE "text/html"
#define BYTES_PER_S_MIN 100L

struct downloader {
    CURL *easy;
};

struct sink {
    int fd;
    uint64_t size;
    uint64_t size_max;
    char error[CURL_ERROR_SIZE];
};

int downloader_create(struct downloader **out)
{
    struct downloader *downloader = NEW(struct downloader);
    downloader->easy = curl_easy_init();
    if (downloader->easy == NULL) {
        free(downloader);
        return ERR_NOMEM;
    }
    *out = downloader;
    return 0;
}

void downloader_destroy(struct downloader *downloader)
{
    if (downloader != NULL) {
        curl_easy_cleanup(downloader->easy);
        free(downloader);
    }
}

static size_t on_body(char *data, size_t size, size_t count, void *context)
{
    struct sink *sink = context;
    sink->size += count;
    return sink->size <= sink->size_max && write_all(sink->fd, data, count) == 0 ? count : 0;
}

static bool set_options(CURL *easy, const struct fetch_request *request, struct sink *sink)
{
    long timeout_ms = (long)request->timeout_ms;
    return EASY_SET(CURLOPT_WRITEFUNCTION, on_body) && EASY_SET(CURLOPT_WRITEDATA, sink) &&
           EASY_SET(CURLOPT_ERRORBUFFER, sink->error) && EASY_SET(CURLOPT_TIMEOUT_MS, 0L) &&
           EASY_SET(CURLOPT_CONNECTTIMEOUT_MS, timeout_ms) &&
           EASY_SET(CURLOPT_LOW_SPEED_LIMIT, BYTES_PER_S_MIN) &&
           EASY_SET(CURLOPT_LOW_SPEED_TIME, (timeout_ms + 999) / 1000);
}

static void describe(CURL *easy, struct download *out)
{
    long status = 0;
    curl_off_t retry_after_s = 0;
    const char *type = NULL;
    const char *location = NULL;
    (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    (void)curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &retry_after_s);
    (void)curl_easy_getinfo(easy, CURLINFO_CONTENT_TYPE, &type);
    (void)curl_easy_getinfo(easy, CURLINFO_REDIRECT_URL, &location);
    if (location != NULL && strlen(location) < sizeof(out->location)) {
        (void)snprintf(out->location, sizeof(out->location), "%s", location);
    }
    out->status = (int)status;
    out->retry_after_s = retry_after_s > 0 ? (uint64_t)retry_after_s : 0;
    out->is_html = type != NULL && strncasecmp(type, HTML_TYPE, strlen(HTML_TYPE)) == 0;
}

int downloader_get(struct downloader *downloader, const struct fetch_request *request, int fd,
                   struct download *out)
{
    CURL *easy = downloader->easy;
    struct sink sink = {.fd = fd, .size_max = request->response_bytes_max};
    struct curl_slist *headers = NULL;
    int rc = easy_prepare(easy, request, &headers);
    if (rc == 0 && !set_options(easy, request, &sink)) {
        rc = ERR_NOMEM;
    }
    CURLcode code = rc == 0 ? transfer_perform(easy, sink.error) : CURLE_OK;
    *out = (struct download){.size = sink.size};
    describe(easy, out);
    if (rc == 0 && proxy_explain(easy, code, sink.error)) {
        const int refusal = proxy_refusal(easy);
        out->status = refusal < 500 ? refusal : 0;
        rc = out->status != 0 && refusal != 408 && refusal != 429 ? ERR_ACCESS : ERR_IO;
        (void)snprintf(out->error, sizeof(out->error), "%.100s", sink.error);
    } else if (rc != 0 || code != CURLE_OK) {
        rc = rc != 0 ? rc : sink.size > sink.size_max ? ERR_FULL : ERR_IO;
        (void)snprintf(out->error, sizeof(out->error), "%s",
                       rc == ERR_IO ? curl_easy_strerror(code) : error_text(rc));
    }
    curl_easy_reset(easy);
    curl_slist_free_all(headers);
    return rc;
}
