/* Follows redirects itself, with a new libcurl handle for each, so that every host is checked. */
#include "fetch/link.h"

#include "base/clock.h"
#include "base/errors.h"
#include "fetch/easy.h"
#include "fetch/public_address.h"
#include "fetch/transfer.h"

#include <stdio.h>

#define HEADER_BYTES_MAX (128u << 10)
#define STATUS_OK 200

/* One request. */
struct hop {
    const struct link_request *request;
    struct link_response *response;
    CURL *easy;
    bool is_listed; /* its host need not be public */
    bool has_refused_address;
    bool has_allowed_address;
    size_t header_bytes;
    char error[CURL_ERROR_SIZE];
};

static int fail(struct link_response *response, int rc, const char *text)
{
    (void)snprintf(response->error, sizeof(response->error), "%.*s",
                   (int)sizeof(response->error) - 1, text);
    return rc;
}

static curl_socket_t open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct hop *hop = context;
    if (!hop->is_listed && !address_is_public(&address->addr)) {
        hop->has_refused_address = true;
        return CURL_SOCKET_BAD;
    }
    hop->has_allowed_address = true;
    return easy_open_socket(NULL, purpose, address);
}

static long status_of(const struct hop *hop)
{
    long status = 0;
    (void)curl_easy_getinfo(hop->easy, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static const char *type_of(const struct hop *hop)
{
    const char *type = NULL;
    (void)curl_easy_getinfo(hop->easy, CURLINFO_CONTENT_TYPE, &type);
    return type != NULL ? type : "";
}

static size_t on_header(char *data, size_t size, size_t count, void *context)
{
    struct hop *hop = context;
    hop->header_bytes += count;
    return hop->header_bytes <= HEADER_BYTES_MAX ? count : 0;
}

static size_t on_body(char *data, size_t size, size_t count, void *context)
{
    struct hop *hop = context;
    struct link_response *response = hop->response;
    if (status_of(hop) != STATUS_OK || !hop->request->is_wanted(type_of(hop))) {
        return 0;
    }
    const size_t free_size = hop->request->body_bytes_max - response->body.size;
    response->is_cut = count > free_size;
    buf_append(&response->body, data, response->is_cut ? free_size : count);
    return response->is_cut || buf_failed(&response->body) ? 0 : count;
}

static int on_progress(void *context, curl_off_t, curl_off_t, curl_off_t, curl_off_t)
{
    const struct hop *hop = context;
    return hop->request->is_cancelled(hop->request->context);
}

static bool set_options(CURL *easy, struct hop *hop)
{
    return EASY_SET(CURLOPT_PROXY, "") && EASY_SET(CURLOPT_ACCEPT_ENCODING, "gzip") &&
           EASY_SET(CURLOPT_OPENSOCKETFUNCTION, open_socket) &&
           EASY_SET(CURLOPT_OPENSOCKETDATA, hop) && EASY_SET(CURLOPT_HEADERFUNCTION, on_header) &&
           EASY_SET(CURLOPT_HEADERDATA, hop) && EASY_SET(CURLOPT_WRITEFUNCTION, on_body) &&
           EASY_SET(CURLOPT_WRITEDATA, hop) && EASY_SET(CURLOPT_XFERINFOFUNCTION, on_progress) &&
           EASY_SET(CURLOPT_XFERINFODATA, hop) && EASY_SET(CURLOPT_NOPROGRESS, 0L);
}

/* After a redirect, the response's link is the next one. */
static int conclude(const struct hop *hop, CURLcode code, bool *is_redirect)
{
    struct link_response *response = hop->response;
    const long status = status_of(hop);
    struct curl_header *location;
    if (hop->has_refused_address && !hop->has_allowed_address) {
        return fail(response, ERR_ACCESS, "an address that is not public");
    }
    if (status / 100 == 3 &&
        curl_easy_header(hop->easy, "Location", 0, CURLH_HEADER, -1, &location) == CURLHE_OK) {
        *is_redirect = link_parse(location->value, &response->link, &response->link) == NULL;
        return *is_redirect ? 0 : fail(response, ERR_IO, "it redirects to an invalid URL");
    }
    if (code == CURLE_OPERATION_TIMEDOUT) {
        return fail(response, ERR_TIMEOUT, "the site is too slow");
    }
    if (status != 0 && status != STATUS_OK) {
        (void)snprintf(response->error, sizeof(response->error), "the site responds with HTTP %ld",
                       status);
        return ERR_IO;
    }
    if (status != 0 && !hop->request->is_wanted(type_of(hop))) {
        return fail(response, ERR_IO, "it is not a web page");
    }
    if (buf_failed(&response->body) || (code != CURLE_OK && !response->is_cut)) {
        return fail(response, ERR_IO,
                    hop->error[0] != '\0' ? hop->error : curl_easy_strerror(code));
    }
    (void)snprintf(response->content_type, sizeof(response->content_type), "%s", type_of(hop));
    return 0;
}

static int get_once(const struct link_request *request, struct link_response *response,
                    bool *is_redirect)
{
    const struct address *host = &response->link.origin.address;
    struct hop hop = {request, response, .is_listed = request->is_allowed(request->context, host)};
    if (!hop.is_listed && host->port != 80 && host->port != 443) {
        return fail(response, ERR_ACCESS, "a port other than 80 and 443");
    }
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (now_ns + NS_PER_MS >= request->deadline_ns) {
        return fail(response, ERR_TIMEOUT, "the site is too slow");
    }
    const struct fetch_request options = {
        .url = response->link.url,
        .headers = {request->accept},
        .timeout_ms = (uint32_t)((request->deadline_ns - now_ns) / NS_PER_MS),
    };
    struct curl_slist *headers = NULL;
    hop.easy = curl_easy_init();
    const bool is_ready = hop.easy != NULL && easy_prepare(hop.easy, &options, &headers) == 0 &&
                          set_options(hop.easy, &hop);
    const int rc = is_ready ? conclude(&hop, transfer_perform(hop.easy, hop.error), is_redirect)
                            : fail(response, ERR_IO, error_text(ERR_NOMEM));
    curl_easy_cleanup(hop.easy);
    curl_slist_free_all(headers);
    return rc;
}

int link_get(const struct link *link, const struct link_request *request, struct link_response *out)
{
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return fail(out, ERR_IO, error_text(ERR_NOMEM));
    }
    out->link = *link;
    int rc = 0;
    bool is_redirect = true;
    for (int count = 0; is_redirect; count++) {
        is_redirect = false;
        rc = count <= LINK_REDIRECTS_MAX ? get_once(request, out, &is_redirect)
                                         : fail(out, ERR_IO, "it redirects more than 5 times");
    }
    curl_global_cleanup();
    return rc;
}
