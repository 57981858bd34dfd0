/* The web page: finds the file of a path, and sets headers that protect the page. */
#include "base/base64.h"
#include "base/errors.h"
#include "http_internal.h"
#include "origin.h"
#include "static_files.h"

#include <ctype.h>
#include <string.h>

/* True if the text, which a client wrote, is safe in a policy. */
static bool is_authority(struct bytes text)
{
    const char *data = text.data;
    for (size_t i = 0; i < text.size; i++) {
        if (!isalnum((unsigned char)data[i]) &&
            (data[i] == '\0' || strchr(".-:", data[i]) == NULL)) {
            return false;
        }
    }
    return text.size > 0;
}

static void append_source(struct buf *out, const char *scheme, struct bytes authority)
{
    if (is_authority(authority)) {
        buf_append_text(out, scheme);
        buf_append(out, authority.data, authority.size);
    }
}

static void append_sources(struct buf *out, bool is_tls, struct bytes authority)
{
    append_source(out, is_tls ? " https://" : " http://", authority);
    append_source(out, is_tls ? " wss://" : " ws://", authority);
}

/* A policy cannot name an IPv6 address or a host with an underscore. The narrowest source that
 * admits such a member is any host on its port. */
static void append_member(struct buf *out, bool is_tls, const char *http_addr)
{
    const char *port = strrchr(http_addr, ':');
    if (is_authority(bytes_of_text(http_addr))) {
        append_sources(out, is_tls, bytes_of_text(http_addr));
    } else if (port != NULL && is_authority(bytes_of_text(port))) {
        buf_printf(out, is_tls ? " https://*%s wss://*%s" : " http://*%s ws://*%s", port, port);
    }
}

/* The page may connect only to the nodes of its cluster. Some browsers do not apply 'self' to ws:,
 * so the host of the page is listed too. At public_url the proxy is the only way to the nodes. */
static void append_policy(struct http_frontend *frontend, const struct request *request,
                          struct buf *out)
{
    struct dispatch_node_status node;
    dispatch_get_node_status(frontend->dispatch, &node);
    buf_append_text(out, "default-src 'none'; script-src 'self' 'sha256-");
    base64_append(out, (struct bytes){embedded_script_hash, STATIC_HASH_BYTES}, BASE64_PADDED);
    buf_append_text(out, "'; style-src 'self'; "
                         "img-src 'self' data: blob:; media-src blob:; font-src 'self'; "
                         "manifest-src 'self'; connect-src 'self'");
    append_sources(out, frontend->tls != NULL, request->head->host);
    append_source(out, " wss://", request->head->host); /* behind a proxy with TLS */
    const struct origin_rules rules = {.public_url = frontend->options.public_url};
    bool is_public = origin_host_is_public(&rules, request->head->host);
    for (size_t i = 0; i < node.member_count && !is_public; i++) {
        append_member(out, frontend->tls != NULL, node.members[i].http_addr);
    }
    const char *token_url = frontend->options.token_url; /* config.c has checked its characters */
    if (token_url[0] != '/' && token_url[0] != '\0') {
        buf_append_byte(out, ' ');
        buf_append(out, token_url, strcspn(token_url, "?"));
    }
    buf_append_text(out, "; base-uri 'none'; form-action 'self'; frame-ancestors 'none'");
}

static int find_embedded(const struct request *request, struct answer *answer)
{
    const struct static_file *file = static_find(request->path);
    if (file == NULL) {
        return ERR_NOT_FOUND;
    }
    answer->is_immutable =
        strncmp(file->path, STATIC_VERSIONED_PREFIX, strlen(STATIC_VERSIONED_PREFIX)) == 0;
    answer->is_packed =
        file->packed_size > 0 && http_list_accepts(request->head->accept_encoding, "gzip");
    answer->shared = answer->is_packed ? (struct bytes){file->packed, file->packed_size}
                                       : (struct bytes){file->data, file->size};
    return 0;
}

static int find_content(struct http_frontend *frontend, const struct request *request,
                        struct answer *answer)
{
    const char *root = frontend->options.web_root;
    /* The embedded chat exists only as the build bundles it. Every page may load it, so that it can
     * say when an origin is not allowed. */
    answer->is_public = strcmp(request->path, "/embed.js") == 0;
    bool is_of_chat = answer->is_public || strncmp(request->path, "/embed/", 7) == 0;
    if (root != NULL && root[0] != '\0' && !is_of_chat) {
        return static_read(root, request->path, &answer->body);
    }
    return find_embedded(request, answer);
}

static void add_tag(const struct request *request, struct answer *answer)
{
    static_etag(answer_content(answer), answer->etag);
    answer->status = http_head_evaluate_conditions(request->head, answer->etag);
    answer->has_etag = answer->status != 412;
    if (answer->status != 200) {
        answer->shared = (struct bytes){0};
        answer->is_packed = false;
        buf_finish(&answer->body);
    }
    if (answer->status == 412) {
        answer_error(answer, 412, "the file has changed: ask again without If-Match");
    }
}

/* Without `servers`, OpenAPI resolves paths against the root of the host, which is wrong under a
 * path prefix. The configuration allows no character in the URL that JSON would escape. */
static void append_openapi_with_server(const struct static_file *file, const char *public_url,
                                       struct buf *out)
{
    buf_printf(out, "{\"servers\":[{\"url\":\"%.*s\"}],", (int)strlen(public_url) - 1, public_url);
    buf_append(out, file->data + 1, file->size - 1);
}

void serve_openapi(struct http_frontend *frontend, const struct request *request,
                   struct answer *answer)
{
    const char *public_url = frontend->options.public_url;
    const struct static_file *file = static_find(request->path);
    if (file != NULL && public_url != NULL && public_url[0] != '\0') {
        append_openapi_with_server(file, public_url, &answer->body);
    } else {
        (void)find_embedded(request, answer);
    }
    answer->content_type = "application/json";
    append_policy(frontend, request, &answer->policy);
    add_tag(request, answer);
}

void serve_page(struct http_frontend *frontend, const struct request *request,
                struct answer *answer)
{
    int rc = find_content(frontend, request, answer);
    if (rc == ERR_NOT_FOUND) {
        answer_error(answer, 404, "no such page");
        return;
    }
    if (rc == ERR_NOMEM) {
        answer_error(answer, 503, "out of memory or file descriptors: try again later");
        return;
    }
    if (rc != 0) {
        answer_error(answer, 500, "the file cannot be read");
        return;
    }
    answer->content_type = static_type(request->path);
    append_policy(frontend, request, &answer->policy);
    add_tag(request, answer);
}
