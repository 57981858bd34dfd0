/* Preflights: what a page of another site may send (fetch.spec.whatwg.org, "CORS protocol"). */
#include "http_internal.h"

bool preflight_is(const struct http_head *head)
{
    return head->method == HTTP_METHOD_OPTIONS && head->origin.data != NULL &&
           head->access_control_request_method.data != NULL;
}

void preflight_serve(const struct session *session, struct answer *answer)
{
    if (!session->is_of_allowed_origin) {
        answer_error(answer, 403, "this origin may not call: list it in http.allowed_origins");
        return;
    }
    answer->status = 204;
    if (session->is_of_tus) {
        buf_append_text(&answer->fields,
                        "access-control-allow-methods: PATCH, DELETE\r\n"
                        "access-control-allow-headers: tus-resumable, upload-length, "
                        "upload-metadata, upload-offset, x-http-method-override, x-request-id\r\n");
    }
    /* Libraries add headers of their own, such as Cache-Control. "*" does not cover Authorization,
     * and older browsers know only names. */
    buf_append_text(&answer->fields,
                    "access-control-allow-methods: GET, HEAD, POST\r\n"
                    "access-control-allow-headers: content-type, authorization, last-event-id, "
                    "connect-protocol-version, connect-timeout-ms, connect-content-encoding, "
                    "connect-accept-encoding, content-encoding, traceparent, tracestate, *\r\n"
                    "access-control-max-age: 7200\r\n"); /* the most that Chromium keeps */
}
