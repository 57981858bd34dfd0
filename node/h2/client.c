/* Where the client of a call or a connection is. */
#include "h2_internal.h"

#include <stdio.h>
#include <string.h>

const char *h2_call_address(const struct h2_call *call)
{
    return call->connection->address;
}

void h2_call_endpoint(const struct h2_call *call, char out[H2_ENDPOINT_BYTES_MAX])
{
    const struct h2_connection *connection = call->connection;
    bool is_ipv6 = strchr(connection->address, ':') != NULL;
    snprintf(out, H2_ENDPOINT_BYTES_MAX, is_ipv6 ? "ipv6:[%s]:%u" : "ipv4:%s:%u",
             connection->address, connection->port);
}

void **h2_call_luggage(struct h2_call *call)
{
    return &call->connection->luggage;
}

bool h2_call_is_local(const struct h2_call *call)
{
    return call->connection->is_local;
}

bool h2_is_same_address(const struct h2_connection *a, const struct h2_connection *b)
{
    return strcmp(a->address, b->address) == 0;
}

struct h2_connection *h2_first_of_largest_crowd(struct h2_connection *const *connections,
                                                size_t count)
{
    struct h2_connection *chosen = NULL;
    size_t largest = 0;
    for (size_t i = 0; i + largest < count; i++) {
        size_t crowd = 0;
        for (size_t j = i; j < count; j++) {
            crowd += h2_is_same_address(connections[i], connections[j]);
        }
        if (crowd > largest) {
            largest = crowd;
            chosen = connections[i];
        }
    }
    return chosen;
}
