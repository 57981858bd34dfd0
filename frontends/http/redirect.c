/* Responds on the plain port: ACME challenges, and redirects to https. */
#include "redirect.h"

#include "base/list.h"
#include "base/memory.h"
#include "base/percent.h"

#include <stdlib.h>
#include <string.h>

#define CHALLENGE_PATH "/.well-known/acme-challenge/"
#define TOKEN_BYTES_MAX 256

struct visitor {
    struct http1 http;
    const struct redirect_server *server;
    struct buf body;
};

static struct bytes without_prefix(struct bytes text, size_t size)
{
    return (struct bytes){(const char *)text.data + size, text.size - size};
}

/* RFC 8555, 8.3. The token is sent back, so nothing but base64url may pass. */
static bool is_token(struct bytes token)
{
    static const char alphabet[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    for (size_t i = 0; i < token.size; i++) {
        if (memchr(alphabet, ((const char *)token.data)[i], sizeof(alphabet) - 1) == NULL) {
            return false;
        }
    }
    return token.size > 0 && token.size <= TOKEN_BYTES_MAX;
}

/* Returns the status. The response proves nothing for any account but ours. */
static int write_challenge(const char *thumbprint, const struct http_head *head, struct buf *body)
{
    struct bytes token = without_prefix(head->path, strlen(CHALLENGE_PATH));
    bool is_read = head->method == HTTP_METHOD_GET || head->method == HTTP_METHOD_HEAD;
    if (!is_read || !is_token(token)) {
        buf_append_text(body, "there is no such challenge\n");
        return 404;
    }
    buf_append(body, token.data, token.size);
    buf_printf(body, ".%s", thumbprint);
    return 200;
}

static void append_visible(struct buf *out, struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = ((const uint8_t *)text.data)[i];
        if (byte > ' ' && byte <= '~') {
            buf_append_byte(out, byte);
        } else {
            percent_append_escape(out, byte);
        }
    }
}

/* The request's Host is ignored, so that nobody can be sent to another site. */
static void write_location(const char *public_url, const struct http_head *head, struct buf *out)
{
    struct bytes base = bytes_of_text(strchr(public_url + strlen("https://"), '/'));
    size_t skipped = bytes_has_prefix(head->path, base) ? base.size : 1;
    buf_printf(out, "location: %s", public_url);
    if (head->path.size > skipped &&
        !bytes_equal(head->path, (struct bytes){base.data, base.size - 1})) {
        append_visible(out, without_prefix(head->path, skipped));
    }
    if (head->query.size > 0) {
        buf_append_byte(out, '?');
        append_visible(out, head->query);
    }
    buf_append_text(out, "\r\n");
}

static void on_request(struct http1 *http)
{
    struct visitor *visitor = CONTAINER_OF(http, struct visitor, http);
    const struct redirect_server *server = visitor->server;
    const struct http_head *head = &http->filter.head;
    SCOPED(buf) fields = {};
    int status = head->status;
    buf_append_text(&fields, "x-content-type-options: nosniff\r\n");
    if (status != 0) {
        buf_printf(&visitor->body, "%s\n", head->message);
    } else if (server->thumbprint != NULL &&
               bytes_has_prefix(head->path, bytes_of_text(CHALLENGE_PATH))) {
        status = write_challenge(server->thumbprint, head, &visitor->body);
    } else {
        status = 308;
        write_location(server->public_url, head, &fields);
    }
    if (buf_failed(&fields) || buf_failed(&visitor->body)) {
        net_close(http->net);
    } else {
        http1_respond(http, &(struct http1_response){.status = status,
                                                     .content_type = "text/plain",
                                                     .fields = buf_bytes(&fields),
                                                     .body = buf_bytes(&visitor->body),
                                                     .is_last = true});
    }
}

static size_t accept_no_body(struct http1 *http)
{
    return 0;
}

static void on_done(struct http1 *http)
{
    buf_finish(&CONTAINER_OF(http, struct visitor, http)->body);
}

static void on_closed(struct http1 *http)
{
    on_done(http);
    free(CONTAINER_OF(http, struct visitor, http));
}

void redirect_server_init(struct redirect_server *server, const struct http1_server *clients,
                          const char *public_url, const char *thumbprint)
{
    static const struct http1_handler handler = {
        .head = accept_no_body, .request = on_request, .done = on_done, .closed = on_closed};
    *server = (struct redirect_server){*clients, public_url, thumbprint};
    server->http.handler = &handler;
}

void redirect_open(const struct redirect_server *server, struct net_connection *net)
{
    struct visitor *visitor = NEW(*visitor);
    visitor->server = server;
    http1_open(&visitor->http, &server->http, net);
}
