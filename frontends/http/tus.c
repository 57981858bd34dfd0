/* /v1/uploads: the headers of tus 1.0.0 (tus.io/protocols/resumable-upload), with the extensions
 * creation, expiration and termination. */
#include "base/ascii.h"
#include "base/base64.h"
#include "base/decimal.h"
#include "base/hex.h"
#include "base/utc.h"
#include "connect/connect.h"
#include "files.h"
#include "origin.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "services/files/files.h"

#include <inttypes.h>

#define PATCH_TYPE "application/offset+octet-stream"
#define ID_BYTES ((size_t)16)

bool tus_has_path(const char *path)
{
    const size_t size = strlen(UPLOADS_PATH);
    return strncmp(path, UPLOADS_PATH, size) == 0 && (path[size] == '\0' || path[size] == '/');
}

/* ---- responses ---- */

static void append_offset(const struct dispatch_upload *upload, struct answer *answer)
{
    const struct dispatch_upload_position position = dispatch_upload_position(upload);
    buf_printf(&answer->fields, "upload-offset: %" PRIu64 "\r\nupload-expires: %s\r\n",
               position.offset, utc_format((int64_t)position.expires_ms, UTC_HTTP).text);
}

/* A proxy at http.public_url has removed that URL's path from the request. */
static const char *root_path_of(const struct session *session)
{
    const struct origin_rules rules = {.public_url = session->frontend->options.public_url};
    return origin_host_is_public(&rules, session->http.filter.head.host)
               ? strchr(strstr(rules.public_url, "://") + strlen("://"), '/')
               : "/";
}

static void describe_created(const struct session *session, const struct dispatch_upload *upload,
                             const Raftogram__V1__File *file, struct answer *answer)
{
    *answer = (struct answer){.status = 201, .content_type = "text/plain"};
    buf_printf(&answer->fields, "location: %s%s/%s\r\n", root_path_of(session), &UPLOADS_PATH[1],
               file->file_id);
    append_offset(upload, answer);
}

static void append_pair(struct buf *out, const char *start, const char *value)
{
    buf_append_text(out, start);
    base64_append(out, bytes_of_text(value), BASE64_PADDED);
}

static void describe_found(const struct session *session, const struct dispatch_upload *upload,
                           const Raftogram__V1__File *file, struct answer *answer)
{
    const struct dispatch_upload_position position = dispatch_upload_position(upload);
    *answer = (struct answer){.status = 200, .content_type = "text/plain"};
    append_offset(upload, answer);
    append_pair(&answer->fields, "upload-metadata: channel ", position.channel_id);
    append_pair(&answer->fields, ",filename ", file->name);
    append_pair(&answer->fields, ",filetype ", file->content_type);
    buf_printf(&answer->fields, "\r\nupload-length: %" PRIu64 "\r\n", position.length);
}

static void describe_appended(const struct session *session, const struct dispatch_upload *upload,
                              const Raftogram__V1__File *file, struct answer *answer)
{
    answer->status = 204;
    append_offset(upload, answer);
}

static void describe_deleted(const struct session *session, const struct dispatch_upload *upload,
                             const Raftogram__V1__File *file, struct answer *answer)
{
    answer->status = 204;
}

static void describe_server(const struct session *session, struct answer *answer)
{
    answer->status = 204;
    buf_printf(&answer->fields,
               "tus-version: " TUS_VERSION "\r\n"
               "tus-extension: creation,expiration,termination\r\n"
               "tus-max-size: %" PRIu64 "\r\n",
               session->frontend->options.max_file_bytes);
}

/* Returns false. */
static bool refuse_header(const char *message, struct answer *answer)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s", message);
    connect_answer_status(&status, answer);
    return false;
}

/* ---- requests ---- */

/* Its data is NULL if the request lacks it. */
static struct bytes header_of(const struct request *request, const char *name)
{
    struct bytes fields = request->head->fields;
    struct bytes value;
    return http_head_next_value(&fields, name, &value) ? value : (struct bytes){0};
}

/* Returns the text before the first `separator`, and leaves what follows it. */
static struct bytes take_part(struct bytes *text, char separator)
{
    const char *start = text->data;
    const char *end = text->size > 0 ? memchr(start, separator, text->size) : NULL;
    const struct bytes part = {start, end != NULL ? (size_t)(end - start) : text->size};
    *text = end != NULL ? (struct bytes){end + 1, text->size - part.size - 1} : (struct bytes){0};
    return part;
}

/* Decodes the value of a key of Upload-Metadata, if it has that. False: it is not a text. */
static bool read_metadata(struct bytes pairs, const char *name, struct buf *out)
{
    while (pairs.size > 0) {
        struct bytes pair = take_part(&pairs, ',');
        struct bytes key = {0};
        while (key.size == 0 && pair.size > 0) {
            key = take_part(&pair, ' ');
        }
        if (bytes_equal(key, bytes_of_text(name))) {
            return base64_parse(take_part(&pair, ' '), BASE64_ANY, out) == 0 &&
                   (out->size == 0 || memchr(out->data, '\0', out->size) == NULL);
        }
    }
    return true;
}

static bool serve_creation(const struct request *request, struct answer *answer)
{
    struct dispatch_upload_head head = {.action = DISPATCH_UPLOAD_CREATE};
    if (!decimal_parse(header_of(request, "upload-length"), UINT64_MAX, &head.size)) {
        return refuse_header("Upload-Length is required: the size of the file in bytes", answer);
    }
    const struct bytes pairs = header_of(request, "upload-metadata");
    SCOPED(buf) channel_id = {}, name = {}, type = {}, duration = {};
    if (!read_metadata(pairs, "channel", &channel_id) || !read_metadata(pairs, "filename", &name) ||
        !read_metadata(pairs, "filetype", &type) ||
        !read_metadata(pairs, "durationMs", &duration) || channel_id.size == 0 || name.size == 0) {
        return refuse_header("Upload-Metadata needs channel and filename, and may have filetype "
                             "and durationMs: texts in Base64",
                             answer);
    }
    struct dispatch_status status;
    struct bytes duration_text = buf_bytes(&duration);
    (void)http_find_argument(request->head->query, "durationMs", &duration_text);
    if (!file_upload_read_duration(duration_text, &head.duration_ms, &status)) {
        connect_answer_status(&status, answer);
        return false;
    }
    head.channel_id = buf_bytes(&channel_id);
    head.name = buf_bytes(&name);
    head.content_type = buf_bytes(&type);
    return file_upload_serve_resumable(request->session, &head, describe_created, answer);
}

static bool serve_patch(const struct request *request, const uint8_t *id, struct answer *answer)
{
    struct dispatch_upload_head head = {.action = DISPATCH_UPLOAD_APPEND,
                                        .id = id,
                                        .length = UINT64_MAX,
                                        .size = request->head->body_size};
    const struct bytes length = header_of(request, "upload-length");
    struct bytes type = request->head->content_type;
    if (!ascii_equal(take_part(&type, ';'), PATCH_TYPE)) {
        connect_refuse(415, DISPATCH_INVALID_ARGUMENT, "the Content-Type must be " PATCH_TYPE,
                       answer);
        return false;
    }
    if (!decimal_parse(header_of(request, "upload-offset"), UINT64_MAX, &head.offset)) {
        return refuse_header("Upload-Offset is required: a number of bytes", answer);
    }
    if (length.data != NULL && !decimal_parse(length, UINT64_MAX - 1, &head.length)) {
        return refuse_header("Upload-Length must be a number of bytes", answer);
    }
    return file_upload_serve_resumable(request->session, &head, describe_appended, answer);
}

/* Only a POST may stand for another method: the others are exempt from checks that it has. */
enum http_method tus_method_of(const struct http_head *head)
{
    struct bytes fields = head->fields;
    struct bytes name;
    return head->method == HTTP_METHOD_POST &&
                   http_head_next_value(&fields, "x-http-method-override", &name)
               ? http_method_of(name)
               : head->method;
}

bool tus_serve(const struct request *request, struct answer *answer)
{
    const char *rest = request->path + strlen(UPLOADS_PATH);
    const char *id_text = rest + (rest[0] == '/');
    const bool has_id = id_text[0] != '\0';
    const enum http_method method = tus_method_of(request->head);
    const bool is_served = has_id ? method == HTTP_METHOD_HEAD || method == HTTP_METHOD_PATCH ||
                                        method == HTTP_METHOD_DELETE
                                  : method == HTTP_METHOD_POST;
    uint8_t id[ID_BYTES];
    if (method == HTTP_METHOD_OPTIONS) {
        describe_server(request->session, answer);
    } else if (!is_served) {
        connect_refuse(405, DISPATCH_UNIMPLEMENTED,
                       "create an upload with POST " UPLOADS_PATH ", and continue it with PATCH",
                       answer);
        answer->allow = has_id ? "HEAD, PATCH, DELETE, OPTIONS" : "POST, OPTIONS";
    } else if (!ascii_equal(header_of(request, "tus-resumable"), TUS_VERSION)) {
        connect_refuse(412, DISPATCH_FAILED_PRECONDITION,
                       "this path speaks tus: send the header Tus-Resumable: " TUS_VERSION, answer);
        buf_append_text(&answer->fields, "tus-version: " TUS_VERSION "\r\n");
    } else if (!connect_accept_origin(request, answer)) {
        return false;
    } else if (!has_id) {
        return serve_creation(request, answer);
    } else if (!hex_read(id_text, sizeof(id), id)) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_NOT_FOUND, "FILE_NOT_FOUND", "no such upload");
        connect_answer_status(&status, answer);
    } else if (method == HTTP_METHOD_PATCH) {
        return serve_patch(request, id, answer);
    } else {
        const bool is_read = method == HTTP_METHOD_HEAD;
        const struct dispatch_upload_head head = {
            .action = is_read ? DISPATCH_UPLOAD_INSPECT : DISPATCH_UPLOAD_DELETE, .id = id};
        return file_upload_serve_resumable(request->session, &head,
                                           is_read ? describe_found : describe_deleted, answer);
    }
    return false;
}
