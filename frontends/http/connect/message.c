/* Decodes request messages: JSON or protobuf, compressed or not. */
#include "base/errors.h"
#include "base/gzip.h"
#include "common/errand.h"
#include "common/params.h"
#include "connect.h"

#define PROBE_BYTES_MAX 64 /* a probe of this size is decoded at every bound */

static int decode_json(struct http_frontend *frontend, const struct dispatch_method *method,
                       struct bytes text, ProtobufCMessage **out, bool *is_text,
                       struct dispatch_status *status)
{
    json_t *root;
    struct json_error fault;
    size_t bytes = client_tree_bytes(&frontend->host, text.size);
    if (method->is_probe && text.size <= PROBE_BYTES_MAX) {
        budget_take_over(frontend->host.memory, bytes);
    } else if (!budget_take(frontend->host.memory, bytes)) {
        return ERR_NOMEM;
    }
    int rc = json_parse(text, &root, &fault);
    if (rc == 0) {
        rc = params_decode(method, root, out, is_text, &fault);
        json_decref(root);
    }
    budget_give(frontend->host.memory, bytes);
    if (rc == ERR_INVALID) {
        dispatch_status_of_json(method, fault.text, status);
    }
    return rc;
}

/* Returns the limit of a message, and says in `*excess` what a larger one is. Health checks and the
 * requests of streams are decoded on the loop, and have only a few short fields. */
static size_t limit_of(const struct http_frontend *frontend, const struct dispatch_method *method,
                       const char **excess)
{
    if (method->id == DISPATCH_METHOD_COUNT) { /* Health/Check, which dispatch does not know */
        *excess = "too large for a health check";
        return DISPATCH_OPEN_BYTES_MAX;
    }
    if (method->is_streaming && frontend->options.max_frame_bytes > ERRAND_TEXT_BYTES_MIN) {
        *excess = "too large for the request of a stream";
        return ERRAND_TEXT_BYTES_MIN;
    }
    *excess = frontend->host.too_large_text;
    return frontend->options.max_frame_bytes;
}

int connect_decode(const struct session *session, const struct connect_request *call,
                   struct bytes body, ProtobufCMessage **out, bool *is_text,
                   struct dispatch_status *status)
{
    SCOPED(buf) plain = {};
    const char *excess;
    size_t bytes_max = limit_of(session->frontend, call->method, &excess);
    int rc = 0;
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "this node has no memory left for the call: try again later");
    if (call->is_packed && body.size > 0) { /* the protocol never decompresses an empty one */
        buf_init(&plain, bytes_max);
        rc = gzip_inflate(body, &plain);
        body = buf_bytes(&plain);
    }
    if (rc == ERR_CORRUPT) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the message cannot be decompressed");
    } else if (rc == ERR_FULL || (call->method->is_streaming && body.size > bytes_max)) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, NULL, "%sthe message is %s",
                            call->is_packed ? "when decompressed, " : "", excess);
        rc = ERR_FULL;
    } else if (rc == 0 && call->is_json) {
        rc = decode_json(session->frontend, call->method, body, out, is_text, status);
    } else if (rc == 0) {
        rc = dispatch_decode(call->method, body, out, status);
    }
    return rc;
}
