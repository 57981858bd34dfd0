/* The address of a client as text. */
#include "base/client_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

bool client_address_write(const struct sockaddr_storage *from, char out[CLIENT_ADDRESS_BYTES_MAX])
{
    struct sockaddr_in6 six = {0};
    struct sockaddr_in four = {0};
    out[0] = '\0';
    if (from->ss_family == AF_INET) {
        memcpy(&four, from, sizeof(four));
    } else if (from->ss_family == AF_INET6) {
        memcpy(&six, from, sizeof(six));
    } else {
        return false;
    }
    bool is_four = from->ss_family == AF_INET;
    if (!is_four && IN6_IS_ADDR_V4MAPPED(&six.sin6_addr)) {
        memcpy(&four.sin_addr, six.sin6_addr.s6_addr + 12, sizeof(four.sin_addr));
        is_four = true;
    }
    const void *bytes = is_four ? (const void *)&four.sin_addr : (const void *)&six.sin6_addr;
    (void)inet_ntop(is_four ? AF_INET : AF_INET6, bytes, out, CLIENT_ADDRESS_BYTES_MAX);
    return is_four ? ntohl(four.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET
                   : IN6_IS_ADDR_LOOPBACK(&six.sin6_addr);
}

uint16_t client_address_port(const struct sockaddr_storage *from)
{
    return from->ss_family == AF_INET6
               ? ntohs(((const struct sockaddr_in6 *)(const void *)from)->sin6_port)
               : ntohs(((const struct sockaddr_in *)(const void *)from)->sin_port);
}
