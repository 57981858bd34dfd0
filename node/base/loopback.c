/* Recognizes loopback hosts. */
#include "base/loopback.h"

#include <arpa/inet.h>
#include <strings.h>

bool loopback_is_ip(const char *host)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_pton(AF_INET, host, &v4) == 1) {
        return ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    }
    return inet_pton(AF_INET6, host, &v6) == 1 && IN6_IS_ADDR_LOOPBACK(&v6);
}

bool loopback_is_host(const char *host)
{
    return strcasecmp(host, "localhost") == 0 || loopback_is_ip(host);
}

bool loopback_is_localhost(const char *host)
{
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "127.0.0.1") == 0 ||
           strcmp(host, "::1") == 0;
}

bool loopback_is_url_host(struct bytes host)
{
    const char *data = host.data;
    const bool has_brackets = host.size >= 2 && data[0] == '[' && data[host.size - 1] == ']';
    const size_t size = has_brackets ? host.size - 2 : host.size;
    char text[INET6_ADDRSTRLEN] = "";
    if (size == 0 || size >= sizeof(text)) {
        return false;
    }
    memcpy(text, data + has_brackets, size);
    const bool is_ipv6 = strchr(text, ':') != NULL;
    return is_ipv6 == has_brackets && strlen(text) == size && loopback_is_host(text);
}
