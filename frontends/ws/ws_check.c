/* The tags of results, and the request and the response of CheckReads. */
#include "base/base64.h"
#include "base/memory.h"
#include "base/sha256.h"
#include "ws_internal.h"

#include <string.h>

#define SHARED_BYTES_MAX 256 /* they are decoded once for each read */
#define FIELDS_MAX 8
#define FIELD_NAME_BYTES_MAX 64

/* The hash is cryptographic, so that no author can make a change look like none. */
bool ws_make_tag(struct bytes result, char tag[WS_TAG_BYTES])
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    SCOPED(buf) text = {};
    sha256(result, digest);
    base64_append(&text, (struct bytes){digest, (size_t)WS_TAG_BYTES / 4 * 3}, BASE64_PADDED);
    const bool is_made = !buf_failed(&text);
    if (is_made) {
        memcpy(tag, text.data, WS_TAG_BYTES);
    }
    return is_made;
}

void ws_check_append_result(struct buf *out, const struct ws_check *check)
{
    char digest[WS_TAG_BYTES];
    if (ws_make_tag((struct bytes){check->tags, check->count * WS_TAG_BYTES}, digest) &&
        memcmp(digest, check->held_digest, WS_TAG_BYTES) == 0) {
        buf_append_text(out, "{\"unchanged\":true}");
        return;
    }
    buf_append_text(out, "{\"tags\":[");
    for (size_t i = 0; i < check->count; i++) {
        buf_printf(out, "%s\"%.*s\"", i > 0 ? "," : "", WS_TAG_BYTES, check->tags[i]);
    }
    buf_append_text(out, "]}");
}

/* Returns 0 if `each` is invalid. */
static size_t count_reads(json_t *each)
{
    const size_t count = json_array_size(json_object_iter_value(json_object_iter(each)));
    if (count > JSONRPC_BATCH_MAX || json_object_size(each) > FIELDS_MAX) {
        return 0;
    }
    for (void *at = json_object_iter(each); at != NULL; at = json_object_iter_next(each, at)) {
        if (json_array_size(json_object_iter_value(at)) != count ||
            strlen(json_object_iter_key(at)) > FIELD_NAME_BYTES_MAX) {
            return 0;
        }
    }
    return count;
}

static int count_bytes(const char *text, size_t size, void *context)
{
    size_t *total = context;
    *total += size;
    return *total <= SHARED_BYTES_MAX ? 0 : -1;
}

static bool is_small_object(const json_t *value)
{
    size_t total = 0;
    return json_is_object(value) &&
           json_dump_callback(value, count_bytes, &total, JSON_COMPACT) == 0;
}

static bool is_checkable(const struct dispatch_method *method)
{
    return method != NULL &&
           (method->id == DISPATCH_READ_HISTORY || method->id == DISPATCH_READ_THREAD ||
            method->id == DISPATCH_READ_RELATED);
}

struct ws_check *ws_check_create(const json_t *params)
{
    const struct dispatch_method *method = dispatch_method_by_name(jsonrpc_text(params, "method"));
    const char *digest = jsonrpc_text(params, "digest");
    const size_t count = count_reads(json_object_get(params, "each"));
    if (!is_checkable(method) || count == 0 ||
        !is_small_object(json_object_get(params, "shared"))) {
        return NULL;
    }
    struct ws_check *check = memory_new(sizeof(*check) + count * WS_TAG_BYTES);
    check->method = method;
    check->count = count;
    if (strlen(digest) == WS_TAG_BYTES) {
        memcpy(check->held_digest, digest, WS_TAG_BYTES);
    }
    return check;
}

json_t *ws_check_make_params(const json_t *params, size_t index)
{
    json_t *each = json_object_get(params, "each");
    json_t *made = json_copy(json_object_get(params, "shared"));
    for (void *at = json_object_iter(each); at != NULL; at = json_object_iter_next(each, at)) {
        json_t *value = json_array_get(json_object_iter_value(at), index);
        if (json_object_set(made, json_object_iter_key(at), value) != 0) {
            json_decref(made);
            return NULL;
        }
    }
    return made;
}
