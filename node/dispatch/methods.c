/* The method table, made from the services' rows and the descriptors of proto/. */
#include "base/check.h"
#include "dispatch/dispatch_internal.h"
#include "phalanx/kv.pb-c.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "raftogram/v1/apps.pb-c.h"
#include "raftogram/v1/calls.pb-c.h"
#include "raftogram/v1/hooks.pb-c.h"
#include "raftogram/v1/import.pb-c.h"
#include "raftogram/v1/push.pb-c.h"

#include <stdio.h>
#include <string.h>

static struct dispatch_method methods[DISPATCH_METHOD_COUNT];
static char method_paths[DISPATCH_METHOD_COUNT][80];
static pthread_once_t methods_once = PTHREAD_ONCE_INIT;

static const ProtobufCServiceDescriptor *const descriptors[] = {
    &raftogram__v1__messenger__descriptor,
    &raftogram__v1__cluster__descriptor,
    &raftogram__v1__accounts__descriptor,
    &raftogram__v1__hooks__descriptor,
    &raftogram__v1__push__descriptor,
    &raftogram__v1__calls__descriptor,
    &raftogram__v1__apps__descriptor,
    &raftogram__v1__import__descriptor,
    &phalanx__kv__descriptor,
};

static void add_method(const struct method_row *row)
{
    const ProtobufCServiceDescriptor *service = NULL;
    const ProtobufCMethodDescriptor *descriptor = NULL;
    for (size_t i = 0; descriptor == NULL; i++) {
        CHECK(i < sizeof(descriptors) / sizeof(descriptors[0]));
        service = descriptors[i];
        descriptor = protobuf_c_service_descriptor_get_method_by_name(service, row->name);
    }
    CHECK(methods[row->id].row == NULL);
    CHECK(row->right != 0);
    CHECK(row->format == 0 || (row->flags & (METHOD_STREAMS | METHOD_STREAMS_BOTH)) == 0);
    const bool is_in_channel = (row->right & AUTH_CHANNEL_RIGHTS) != 0 && row->right != AUTH_CREATE;
    CHECK(is_in_channel == (row->action != CHANNEL_NO_ACTION));
    char *path = method_paths[row->id];
    int length = snprintf(path, sizeof(method_paths[0]), "/%s/%s", service->name, row->name);
    CHECK(length < (int)sizeof(method_paths[0]));
    bool is_of_accounts = service == &raftogram__v1__accounts__descriptor ||
                          service == &raftogram__v1__import__descriptor;
    methods[row->id] = (struct dispatch_method){
        .id = row->id,
        .name = row->name,
        .path = path,
        .input = descriptor->input,
        .output = descriptor->output,
        .is_streaming = (row->flags & (METHOD_STREAMS | METHOD_STREAMS_BOTH)) != 0,
        .is_client_streaming = (row->flags & METHOD_STREAMS_BOTH) != 0,
        .is_mutation = (row->flags & METHOD_WRITES) != 0,
        .is_snake_case = strcmp(service->package, "phalanx") == 0,
        .right = row->right & ~ANY_CALLER,
        .is_listing = (row->flags & METHOD_LISTS) != 0,
        .is_open = (row->flags & METHOD_OPEN) != 0,
        .sees_login = (row->flags & METHOD_SEES_LOGIN) != 0,
        .is_of_accounts = is_of_accounts,
        .names_others = is_of_accounts || (row->flags & METHOD_NAMES_OTHERS) != 0,
        .is_subscription = (row->flags & METHOD_SUBSCRIBES) != 0,
        .has_effects = (row->flags & (METHOD_WRITES | METHOD_CHANGES_CLUSTER)) != 0,
        .is_probe = (row->flags & METHOD_PROBE) != 0,
        .has_text_encoding = (row->flags & METHOD_TEXT_ENCODING) != 0,
        .is_compressible = (row->flags & METHOD_COMPRESSIBLE) != 0,
        .is_cancellable = (row->flags & METHOD_CANCELLABLE) != 0,
        .request_size = row->request_size,
        .http_hint = row->http_hint,
        .row = row,
    };
}

static void make_methods(void)
{
    size_t count = 0;
    for (size_t i = 0; services[i] != NULL; i++) {
        for (size_t j = 0; j < SERVICE_TABLES_MAX && services[i]->methods[j] != NULL; j++) {
            for (const struct method_row *row = services[i]->methods[j]; row->name != NULL; row++) {
                add_method(row);
                count++;
            }
        }
    }
    CHECK(count == DISPATCH_METHOD_COUNT);
}

const struct dispatch_method *dispatch_method(enum dispatch_method_id id)
{
    CHECK(id < DISPATCH_METHOD_COUNT);
    pthread_once(&methods_once, make_methods);
    return &methods[id];
}

bool dispatch_has_service(const char *path)
{
    const char *slash = path[0] == '/' ? strchr(path + 1, '/') : NULL;
    for (size_t i = 0; slash != NULL && i < sizeof(descriptors) / sizeof(descriptors[0]); i++) {
        if (bytes_equal((struct bytes){path + 1, (size_t)(slash - path - 1)},
                        bytes_of_text(descriptors[i]->name))) {
            return true;
        }
    }
    return false;
}

const struct dispatch_method *dispatch_method_by_path(const char *path)
{
    if (!dispatch_has_service(path)) {
        return NULL;
    }
    pthread_once(&methods_once, make_methods);
    for (size_t i = 0; i < DISPATCH_METHOD_COUNT; i++) {
        if (strcmp(methods[i].path, path) == 0) {
            return &methods[i];
        }
    }
    return NULL;
}

const struct dispatch_method *dispatch_method_by_name(const char *name)
{
    pthread_once(&methods_once, make_methods);
    for (size_t i = 0; i < DISPATCH_METHOD_COUNT; i++) {
        if (strcmp(methods[i].name, name) == 0) {
            return &methods[i];
        }
    }
    return NULL;
}
