/* Decodes request messages: JSON or protobuf, compressed or not. */
#include "base/errors.h"
#include "base/gzip.h"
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
    /* Health/Check is the only method that dispatch does not know. */
    bool is_probe = method->id == DISPATCH_STATUS || method->id == DISPATCH_METHOD_COUNT;
    if (is_probe && text.size <= PROBE_BYTES_MAX) {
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

int connect_decode(const struct session *session, const struct connect_request *call,
                   struct bytes body, ProtobufCMessage **out, bool *is_text,
                   struct dispatch_status *status)
{
    struct buf plain = {0};
    bool is_health = call->method == &connect_health_method; /* anybody may ask, on the loop */
    int rc = 0;
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "this node has no memory left for the call: try again later");
    if (call->is_packed && body.size > 0) { /* the protocol never decompresses an empty one */
        buf_init(&plain,
                 is_health ? DISPATCH_OPEN_BYTES_MAX : session->frontend->options.max_frame_bytes);
        rc = gzip_inflate(body, &plain);
        body = buf_bytes(&plain);
    }
    if (rc == ERR_CORRUPT) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the message cannot be decompressed");
    } else if (rc == ERR_FULL) {
        dispatch_status_set(
            status, DISPATCH_RESOURCE_EXHAUSTED, NULL, "when decompressed, the message is %s",
            is_health ? "too large for a health check" : session->frontend->host.too_large_text);
    } else if (rc == 0 && call->is_json) {
        rc = decode_json(session->frontend, call->method, body, out, is_text, status);
    } else if (rc == 0) {
        rc = dispatch_decode(call->method, body, out, status);
    }
    buf_finish(&plain);
    return rc;
}
