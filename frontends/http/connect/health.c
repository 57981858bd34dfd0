/* grpc.health.v1.Health/Check over Connect. As over gRPC, it needs no credential and is served at
 * every limit. */
#include "health/health.h"

#include "base/proto_builder.h"
#include "connect.h"
#include "json/json.h"

#include <string.h>

const struct dispatch_method connect_health_method = {
    .id = DISPATCH_METHOD_COUNT, /* none of dispatch's */
    .name = "Check",
    .path = "/grpc.health.v1.Health/Check",
    .input = &grpc__health__v1__health_check_request__descriptor,
    .output = &grpc__health__v1__health_check_response__descriptor,
    .is_probe = true,
};

bool connect_is_health_path(const char *path)
{
    return strcmp(path, connect_health_method.path) == 0;
}

static void answer_health(int health, bool is_json, struct answer *answer)
{
    Grpc__Health__V1__HealthCheckResponse response = GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;
    response.status = (Grpc__Health__V1__HealthCheckResponse__ServingStatus)health;
    answer->status = 200;
    answer->content_type = is_json ? "application/json" : "application/proto";
    if (is_json) {
        json_encode(&response.base, JSON_NAMES_CAMEL, &answer->body);
    } else {
        json_pack_protobuf(&response.base, &answer->body);
    }
}

void connect_check_health(const struct request *request, const struct connect_request *call,
                          struct answer *answer)
{
    struct session *session = request->session;
    SCOPED_PROTO ProtobufCMessage *message = NULL;
    struct dispatch_status status;
    bool is_text = false;
    int rc = connect_decode(session, call, buf_bytes(&session->http.filter.content), &message,
                            &is_text, &status);
    http1_drop_body(&session->http);
    if (rc != 0) {
        connect_answer_status(&status, answer);
        return;
    }
    struct dispatch_node_status node;
    dispatch_get_node_status(session->frontend->dispatch, &node);
    int health = health_status(((Grpc__Health__V1__HealthCheckRequest *)message)->service,
                               node.is_ready, session->frontend->phase != HTTP_SERVING);
    if (health == HEALTH_STATUS(SERVICE_UNKNOWN)) {
        connect_refuse(404, DISPATCH_NOT_FOUND, "unknown service", answer);
    } else {
        answer_health(health, call->is_json, answer);
    }
}
