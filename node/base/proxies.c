/* Finds the client of a request that came through trusted proxies. */
#include "base/proxies.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#define ENTRY_BYTES_MAX 64 /* of "[IPv6]:port" or "IPv6/bits", terminated */
#define IPV4_OFFSET 12     /* in ::ffff:a.b.c.d */

static bool parse_ip(const char *text, uint8_t out[16])
{
    static const uint8_t mapped[IPV4_OFFSET] = {[10] = 0xff, [11] = 0xff};
    memcpy(out, mapped, sizeof(mapped));
    return inet_pton(AF_INET, text, out + IPV4_OFFSET) == 1 || inet_pton(AF_INET6, text, out) == 1;
}

static bool is_number(const char *text, size_t digits_max)
{
    size_t digits = strspn(text, "0123456789");
    return digits > 0 && digits <= digits_max && text[digits] == '\0';
}

/* The bits of byte `i` that belong to a prefix. */
static uint8_t mask_at(size_t prefix_bits, size_t i)
{
    if (prefix_bits >= 8 * (i + 1)) {
        return 0xff;
    }
    return prefix_bits <= 8 * i ? 0 : (uint8_t)(0xff00u >> (prefix_bits - 8 * i));
}

static bool range_has(const struct proxy_range *range, const uint8_t ip[16])
{
    for (size_t i = 0; i < sizeof(range->address); i++) {
        if ((ip[i] & mask_at(range->prefix_bits, i)) != range->address[i]) {
            return false;
        }
    }
    return true;
}

const char *proxy_range_parse(const char *text, struct proxy_range *out)
{
    char ip[ENTRY_BYTES_MAX];
    size_t size = strcspn(text, "/");
    snprintf(ip, sizeof(ip), "%.*s", (int)size, text);
    if (size >= sizeof(ip) || !parse_ip(ip, out->address)) {
        return "is not an IP address or a CIDR range; write one without a port, such as 10.0.0.5, "
               "10.0.0.0/8 or fd00::/8";
    }
    unsigned long bits_max = strchr(ip, ':') != NULL ? 128 : 32;
    unsigned long bits = text[size] == '/' ? strtoul(text + size + 1, NULL, 10) : bits_max;
    if (text[size] == '/' && (!is_number(text + size + 1, 3) || bits > bits_max)) {
        return "has an invalid prefix length; write 0 to 32 for IPv4, or 0 to 128 for IPv6";
    }
    out->prefix_bits = (uint8_t)(128 - bits_max + bits);
    if (!range_has(out, out->address)) {
        return "has bits set after its prefix; write the network's first address, or one address "
               "without a prefix";
    }
    return NULL;
}

static bool is_trusted(const struct proxies *proxies, const uint8_t ip[16])
{
    for (size_t i = 0; i < proxies->count; i++) {
        if (range_has(&proxies->ranges[i], ip)) {
            return true;
        }
    }
    return false;
}

static void use_peer(struct forwarded *forwarded)
{
    size_t size = strnlen(forwarded->peer, sizeof(forwarded->address) - 1);
    memcpy(forwarded->address, forwarded->peer, size); /* for every request: no snprintf() */
    forwarded->address[size] = '\0';
}

bool forwarded_begin(struct forwarded *out, const struct proxies *proxies, const char *peer,
                     bool is_peer_local, bool is_tls)
{
    uint8_t ip[16];
    *out = (struct forwarded){
        .proxies = proxies, .peer = peer, .is_peer_local = is_peer_local, .is_tls = is_tls};
    use_peer(out);
    return proxies != NULL && proxies->count > 0 && parse_ip(peer, ip) && is_trusted(proxies, ip);
}

/* Takes the next entry of a comma-separated list, without the spaces around it. After the last one
 * `list->data` is NULL. */
static struct bytes take_entry(struct bytes *list)
{
    const char *begin = list->data;
    const char *comma = memchr(begin, ',', list->size);
    const char *end = comma != NULL ? comma : begin + list->size;
    *list = comma != NULL ? (struct bytes){comma + 1, list->size - (size_t)(comma + 1 - begin)}
                          : (struct bytes){0};
    while (begin < end && (*begin == ' ' || *begin == '\t')) {
        begin++;
    }
    while (begin < end && (end[-1] == ' ' || end[-1] == '\t')) {
        end--;
    }
    return (struct bytes){begin, (size_t)(end - begin)};
}

/* Accepts IPv4, IPv6 and [IPv6], the first and the last also with ":port". */
static bool parse_entry(struct bytes entry, uint8_t out[16])
{
    char text[ENTRY_BYTES_MAX];
    if (entry.size == 0 || entry.size >= sizeof(text)) {
        return false;
    }
    memcpy(text, entry.data, entry.size);
    text[entry.size] = '\0';
    if (parse_ip(text, out)) {
        return true;
    }
    bool is_bracketed = text[0] == '[';
    char *end = strchr(text, is_bracketed ? ']' : ':');
    if (end == NULL) {
        return false;
    }
    const char *port = end + is_bracketed;
    if (*port != '\0' && (*port != ':' || !is_number(port + 1, 5))) {
        return false;
    }
    *end = '\0';
    return parse_ip(text + is_bracketed, out);
}

void forwarded_add_for(struct forwarded *forwarded, struct bytes value)
{
    while (value.data != NULL) {
        struct sockaddr_in6 six = {.sin6_family = AF_INET6};
        if (!parse_entry(take_entry(&value), six.sin6_addr.s6_addr)) {
            use_peer(forwarded);
            forwarded->is_remote = true;
        } else {
            struct sockaddr_storage from = {0};
            char address[CLIENT_ADDRESS_BYTES_MAX] = "";
            memcpy(&from, &six, sizeof(six));
            bool is_remote = !client_address_write(&from, address);
            if (forwarded->has_for && is_trusted(forwarded->proxies, six.sin6_addr.s6_addr)) {
                forwarded->is_remote = forwarded->is_remote || is_remote;
            } else {
                memcpy(forwarded->address, address, sizeof(address));
                forwarded->is_remote = is_remote;
            }
        }
        forwarded->has_for = true;
    }
}

void forwarded_add_proto(struct forwarded *forwarded, struct bytes value)
{
    while (value.data != NULL) {
        struct bytes entry = take_entry(&value);
        forwarded->has_proto = true;
        forwarded->is_https =
            entry.size == strlen("https") && strncasecmp(entry.data, "https", entry.size) == 0;
    }
}

bool forwarded_is_private(const struct forwarded *forwarded)
{
    if (forwarded->has_proto ? forwarded->is_https : forwarded->is_tls) {
        return true;
    }
    /* Plain text is private only if the client did not use a network to reach the proxy. */
    bool is_client_local = forwarded->has_for ? !forwarded->is_remote : !forwarded->has_proto;
    return is_client_local && (forwarded->is_peer_local || forwarded->is_tls);
}
