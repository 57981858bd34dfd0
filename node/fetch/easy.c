/* Turns a request into the options of a libcurl handle. */
#include "fetch/easy.h"

#include "base/accept.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "base/version.h"
#include "fetch/url.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int add_headers(const struct fetch_request *request, struct curl_slist **headers)
{
    for (size_t i = 0; i < FETCH_HEADERS_MAX && request->headers[i] != NULL; i++) {
        if (strpbrk(request->headers[i], "\r\n") != NULL) {
            return ERR_INVALID;
        }
        struct curl_slist *longer = curl_slist_append(*headers, request->headers[i]);
        if (longer == NULL) {
            return ERR_NOMEM;
        }
        *headers = longer;
    }
    return 0;
}

bool easy_use_system_cas(CURL *easy)
{
    /* libcurl leaves this variable to the program. */
    const char *file = getenv("SSL_CERT_FILE");
    if (file != NULL && file[0] != '\0' &&
        (!EASY_SET(CURLOPT_CAINFO, file) || !EASY_SET(CURLOPT_PROXY_CAINFO, file))) {
        return false;
    }
    /* The CAs are then read from the bundle alone, which libcurl caches. */
    return EASY_SET(CURLOPT_CAPATH, NULL);
}

curl_socket_t easy_open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    int fd = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    if (fd >= 0 && accept_is_short(fd, ACCEPT_KEPT_BY_CLIENTS)) {
        close(fd);
        return CURL_SOCKET_BAD;
    }
    return fd;
}

int easy_prepare(CURL *easy, const struct fetch_request *request, struct curl_slist **headers)
{
    int rc = add_headers(request, headers);
    if (rc != 0) {
        return rc;
    }
    bool is_set =
        EASY_SET(CURLOPT_URL, request->url) && EASY_SET(CURLOPT_PROTOCOLS_STR, "http,https") &&
        EASY_SET(CURLOPT_HTTPHEADER, *headers) &&
        EASY_SET(CURLOPT_USERAGENT, "raftogram/" RAFTOGRAM_VERSION) &&
        EASY_SET(CURLOPT_TIMEOUT_MS, (long)request->timeout_ms) && EASY_SET(CURLOPT_NOSIGNAL, 1L) &&
        EASY_SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
        /* With HTTP/2, requests would share a connection, and one could stall the others. */
        EASY_SET(CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) &&
        /* Otherwise a request that times out blocks the thread until its DNS lookup returns. */
        EASY_SET(CURLOPT_QUICK_EXIT, 1L) && easy_use_system_cas(easy);
    if (is_set && url_is_loopback(request->url)) {
        is_set = EASY_SET(CURLOPT_PROXY, "");
    }
    if (is_set && request->ca.size > 0) {
        struct curl_blob ca = {unconst(request->ca.data), request->ca.size, CURL_BLOB_COPY};
        is_set = EASY_SET(CURLOPT_CAINFO, NULL) && EASY_SET(CURLOPT_CAINFO_BLOB, &ca);
    }
    if (is_set && request->body.data != NULL) {
        is_set = EASY_SET(CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body.size) &&
                 EASY_SET(CURLOPT_COPYPOSTFIELDS, request->body.data);
    }
    return is_set ? 0 : ERR_NOMEM;
}
