/* One flag for the whole process. */
#include "base/isolation.h"

#include <arpa/inet.h>
#include <stdlib.h>

static bool is_on;

void isolation_begin(void)
{
    is_on = true;
    /* libsystemd reads it at each call. It may be that of the real node's unit. */
    (void)unsetenv("NOTIFY_SOCKET");
}

bool isolation_is_on(void)
{
    return is_on;
}

bool isolation_is_loopback(const char *host)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_pton(AF_INET, host, &v4) == 1) {
        return ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    }
    return inet_pton(AF_INET6, host, &v6) == 1 && IN6_IS_ADDR_LOOPBACK(&v6);
}
