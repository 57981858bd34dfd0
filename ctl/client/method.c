/* Finds a method of the client API by its name. */
#include "client/method.h"

#include "base/check.h"
#include "phalanx/kv.pb-c.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "raftogram/v1/apps.pb-c.h"
#include "raftogram/v1/calls.pb-c.h"
#include "raftogram/v1/cluster.pb-c.h"
#include "raftogram/v1/hooks.pb-c.h"
#include "raftogram/v1/import.pb-c.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "raftogram/v1/push.pb-c.h"

#include <stdio.h>

static const ProtobufCServiceDescriptor *const services[] = {
    &phalanx__kv__descriptor,
    &raftogram__v1__accounts__descriptor,
    &raftogram__v1__apps__descriptor,
    &raftogram__v1__cluster__descriptor,
    &raftogram__v1__hooks__descriptor,
    &raftogram__v1__import__descriptor,
    &raftogram__v1__messenger__descriptor,
    &raftogram__v1__push__descriptor,
    &raftogram__v1__calls__descriptor,
};

const ProtobufCMethodDescriptor *method_find(const char *name, char path[METHOD_PATH_BYTES_MAX])
{
    const ProtobufCMethodDescriptor *found = NULL;
    for (size_t i = 0; i < sizeof(services) / sizeof(services[0]); i++) {
        const ProtobufCMethodDescriptor *method =
            protobuf_c_service_descriptor_get_method_by_name(services[i], name);
        if (method != NULL) {
            CHECK(found == NULL);
            found = method;
            snprintf(path, METHOD_PATH_BYTES_MAX, "/%s/%s", services[i]->name, name);
        }
    }
    CHECK(found != NULL);
    return found;
}
