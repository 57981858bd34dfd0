/* Checks a WebSocket handshake and who sends it, and hands the connection over. */
#include "http_internal.h"

#include <ctype.h>
#include <string.h>

#define KEY_BYTES 24 /* 16 bytes in base64 */

bool upgrade_is_asked(const struct http_head *head)
{
    /* An Upgrade in HTTP/1.0 is ignored: RFC 9110, 7.8. */
    return head->status == 0 && head->wants_websocket && head->minor > 0;
}

static bool is_key(struct bytes key)
{
    const unsigned char *data = key.data;
    for (size_t i = 0; i < key.size; i++) {
        bool is_padding = i >= KEY_BYTES - 2;
        if (is_padding ? data[i] != '=' : !isalnum(data[i]) && data[i] != '+' && data[i] != '/') {
            return false;
        }
    }
    return key.size == KEY_BYTES;
}

/* Returns NULL, or what is wrong with the handshake (RFC 6455, 4.2.1). */
static const char *handshake_fault(const struct http_head *head)
{
    if (!head->has_connection_upgrade) {
        return "a WebSocket handshake needs Connection: Upgrade";
    }
    if (!is_key(head->websocket_key)) {
        return "a WebSocket handshake needs a Sec-WebSocket-Key of 16 bytes in base64";
    }
    if (head->is_chunked || head->body_size > 0) {
        return "a WebSocket handshake has no body";
    }
    return NULL;
}

bool upgrade_is_possible(const struct request *request, bool checks_origin, struct answer *answer)
{
    const struct http_frontend *frontend = request->session->frontend;
    const struct http_head *head = request->head;
    if (head->method != HTTP_METHOD_GET) {
        answer_error(answer, 405, "a WebSocket handshake is a GET");
        answer->allow = "GET, HEAD";
        return false;
    }
    if (!bytes_equal(head->websocket_version, bytes_of_text("13"))) {
        answer_error(answer, 426, "the WebSocket version here is 13");
        answer->is_upgrade_required = true;
        return false;
    }
    const char *fault = handshake_fault(head);
    if (fault != NULL) {
        answer_error(answer, 400, fault);
        return false;
    }
    if (checks_origin && head->origin.data != NULL && !session_allows_origin(request->session)) {
        answer_error(answer, 403,
                     "this origin may not connect: list it in websocket.allowed_origins");
        return false;
    }
    if (frontend->phase != HTTP_SERVING) {
        answer_error(answer, 503, "this node is shutting down: use another");
        return false;
    }
    if (request->is_over) {
        answer_error(answer, 503, "too many connections: try again later");
        return false;
    }
    return true;
}

bool upgrade_serve(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    struct dispatch_status status;
    if (strcmp(request->path, "/ws") != 0) {
        answer_error(answer, 404, "the WebSocket is at /ws");
        return false;
    }
    if (!upgrade_is_possible(request, true, answer)) {
        return false;
    }
    if (!identity_of_handshake(session, &status)) {
        return true;
    }
    if (status.code != DISPATCH_OK) {
        identity_refuse(&status, answer);
        return false;
    }
    const struct dispatch_credential credential = identity_credential(session);
    session_note_device(session);
    if (ws_open(&session->frontend->ws, session->http.net, &session->client, request->head,
                dispatch_is_password(credential.authorization) ? &credential : NULL) != 0) {
        answer_error(answer, 503, "out of memory: try again later");
        return false;
    }
    if (session->has_awaited_login) {
        http1_detach(&session->http);
    }
    return true;
}

void serve_ws(struct http_frontend *frontend, const struct request *request, struct answer *answer)
{
    answer_error(answer, 426, "this is a WebSocket: connect with a WebSocket client");
    answer->is_upgrade_required = true;
}
