/* Where the client of a call is. */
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
