/* Frames responses: the status line, the headers that belong to the connection, and chunks. */
#include "http1/http1.h"

#include "base/check.h"
#include "base/utc.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

static const char *reason_of(int status)
{
    static const struct {
        int status;
        const char *reason;
    } reasons[] = {
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {206, "Partial Content"},
        {302, "Found"},
        {304, "Not Modified"},
        {308, "Permanent Redirect"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {408, "Request Timeout"},
        {409, "Conflict"},
        {410, "Gone"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {414, "URI Too Long"},
        {415, "Unsupported Media Type"},
        {416, "Range Not Satisfiable"},
        {417, "Expectation Failed"},
        {421, "Misdirected Request"},
        {423, "Locked"},
        {426, "Upgrade Required"},
        {429, "Too Many Requests"},
        {431, "Request Header Fields Too Large"},
        {499, "Client Closed Request"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
        {505, "HTTP Version Not Supported"},
    };
    for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
        if (reasons[i].status == status) {
            return reasons[i].reason;
        }
    }
    CHECK(false);
    return "";
}

void http1_append_date(struct buf *out)
{
    buf_printf(out, "date: %s\r\n", utc_format((int64_t)time(NULL) * 1000, UTC_HTTP).text);
}

static void append_head(const struct http1 *http, const struct http1_response *response,
                        struct buf *out)
{
    buf_printf(out, "%s%d %s\r\n", &HTTP1_STATUS_PREFIX[http->ahead_bytes], response->status,
               reason_of(response->status));
    http1_append_date(out);
    if (response->status != 304 && response->status != 204) {
        buf_printf(out, "content-type: %s\r\n", response->content_type);
        if (!response->is_stream) {
            buf_printf(out, "content-length: %zu\r\n", response->body.size);
        } else if (response->stream_bytes > 0) {
            buf_printf(out, "content-length: %" PRIu64 "\r\n", response->stream_bytes);
        } else if (http->is_chunked) {
            buf_append_text(out, "transfer-encoding: chunked\r\n");
        }
    }
    if (response->has_upgrade) {
        buf_printf(out, "connection: upgrade%s\r\n", http->is_last ? ", close" : "");
    } else if (http->is_last) {
        buf_append_text(out, "connection: close\r\n");
    } else if (http->filter.head.minor == 0) {
        buf_append_text(out, "connection: keep-alive\r\n");
    }
    buf_append(out, response->fields.data, response->fields.size);
    buf_append_text(out, "\r\n");
}

static void note_written(struct http1 *http)
{
    http->responder = NULL;
    http->is_written = true;
    net_wake(http->net);
}

void http1_respond(struct http1 *http, const struct http1_response *response)
{
    bool is_head = http->filter.head.method == HTTP_METHOD_HEAD;
    bool is_unsized = response->is_stream && response->stream_bytes == 0;
    http->is_reading = false;
    http->is_chunked = is_unsized && http->filter.head.minor > 0;
    http->is_last = response->is_last || !net_admit(http->net) ||
                    http_filter_is_last(&http->filter) || (is_unsized && !http->is_chunked);
    struct buf head = {0};
    append_head(http, response, &head);
    if (http->detects_close) {
        http->detects_close = false;
        http->ahead_bytes = 0;
        net_timer_set(&http->ahead_timer, NET_NEVER);
    }
    if (buf_failed(&head)) {
        net_close(http->net);
    }
    net_write(http->net, buf_bytes(&head));
    buf_finish(&head);
    if (!is_head) {
        net_lend(http->net, response->body);
    }
    if (is_head || !response->is_stream) {
        note_written(http);
    }
}

void http1_send(struct http1 *http, struct bytes text, struct bytes lent)
{
    char size[24] = "";
    if (http->is_chunked) {
        snprintf(size, sizeof(size), "%zx\r\n", text.size + lent.size);
    }
    net_write(http->net, bytes_of_text(size));
    net_write(http->net, text);
    net_lend(http->net, lent);
    net_write(http->net, bytes_of_text(http->is_chunked ? "\r\n" : ""));
}

void http1_end_stream(struct http1 *http)
{
    net_write(http->net, bytes_of_text(http->is_chunked ? "0\r\n\r\n" : ""));
    note_written(http);
}
