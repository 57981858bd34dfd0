/* A blocking HTTP client that writes a response to a file, for raftogramctl. Its connection is kept
 * alive. Redirects are not followed. The environment's proxies apply, except to loopback.
 * $SSL_CERT_FILE replaces the system's CAs. */
#ifndef RAFTOGRAM_FETCH_DOWNLOADER_H
#define RAFTOGRAM_FETCH_DOWNLOADER_H

#include "fetch/fetch.h"

#define DOWNLOAD_ERROR_BYTES 128

struct downloader;

struct download {
    int status;
    uint64_t size;
    uint64_t retry_after_s; /* 0: no such header */
    bool is_html;
    char location[FETCH_URL_BYTES_MAX + 1]; /* of a redirect, as a whole URL; else empty */
    char error[DOWNLOAD_ERROR_BYTES];       /* names nothing of the URL */
};

/* Errors: ERR_NOMEM. */
[[nodiscard]] int downloader_create(struct downloader **out);
/* Accepts NULL. */
void downloader_destroy(struct downloader *downloader);

/* Writes the body to `fd`, whatever the status is. Here `timeout_ms` limits the time without
 * progress. Errors, with `out->error`: ERR_INVALID (a header has a line break), ERR_FULL (larger
 * than response_bytes_max), ERR_ACCESS (a proxy refuses it, with `out->status`), ERR_IO, ERR_NOMEM.
 */
[[nodiscard]] int downloader_get(struct downloader *downloader, const struct fetch_request *request,
                                 int fd, struct download *out);

#endif
