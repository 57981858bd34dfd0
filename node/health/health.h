/* The services of grpc.health.v1.Health and their status, shared by gRPC and Connect. */
#ifndef RAFTOGRAM_HEALTH_H
#define RAFTOGRAM_HEALTH_H

#include "grpc/health/v1/health.pb-c.h"

#include <string.h>

#define HEALTH_STATUS(name) GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__##name

struct health_service {
    const char *name;  /* "" is the process */
    bool needs_leader; /* works only on a node that is ready */
};

/* Returns NULL if `name` is unknown or NULL. */
static inline const struct health_service *health_find_service(const char *name)
{
    static const struct health_service services[] = {
        {"", false},
        {"raftogram.v1.Cluster", false},
        {"raftogram.v1.Messenger", true},
        {"raftogram.v1.Accounts", true},
        {"raftogram.v1.Hooks", true},
        {"raftogram.v1.Push", true},
        {"raftogram.v1.Calls", true},
        {"raftogram.v1.Apps", true},
        {"raftogram.v1.Import", true},
        {"phalanx.KV", true},
    };
    for (size_t i = 0; name != NULL && i < sizeof(services) / sizeof(services[0]); i++) {
        if (strcmp(services[i].name, name) == 0) {
            return &services[i];
        }
    }
    return NULL;
}

/* Returns the ServingStatus of the service `name`. */
[[nodiscard]] static inline int health_status(const char *name, bool is_ready, bool is_closing)
{
    const struct health_service *service = health_find_service(name);
    if (service == NULL) {
        return HEALTH_STATUS(SERVICE_UNKNOWN);
    }
    bool is_serving = !is_closing && (is_ready || !service->needs_leader);
    return is_serving ? HEALTH_STATUS(SERVING) : HEALTH_STATUS(NOT_SERVING);
}

#endif
