/* The ranges are those of IANA's registries of special-purpose addresses (RFC 6890). */
#include "fetch/public_address.h"

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct range {
    uint8_t prefix[16];
    unsigned bits;
};

static const struct range inner_ipv4[] = {
    {{0}, 8},                 /* this network */
    {{10}, 8},                /* private */
    {{100, 64}, 10},          /* carriers' NAT, and VPNs */
    {{127}, 8},               /* loopback */
    {{168, 63, 129, 16}, 32}, /* Azure's service for its virtual machines */
    {{169, 254}, 16},         /* link-local, with the metadata services of clouds */
    {{172, 16}, 12},          /* private */
    {{192, 0, 0}, 24},        /* protocol assignments */
    {{192, 0, 2}, 24},        /* documentation */
    {{192, 88, 99}, 24},      /* 6to4 relays */
    {{192, 168}, 16},         /* private */
    {{198, 18}, 15},          /* benchmarks */
    {{198, 51, 100}, 24},     /* documentation */
    {{203, 0, 113}, 24},      /* documentation */
    {{224}, 3},               /* multicast, reserved and broadcast */
};

/* IPv4-compatible addresses and the NAT64 prefix for local use are outside it. */
static const struct range global_ipv6 = {{0x20}, 3};
static const struct range inner_ipv6[] = {
    {{0x20, 0x01}, 23},             /* protocol assignments, with Teredo */
    {{0x20, 0x01, 0x0d, 0xb8}, 32}, /* documentation */
    {{0x3f, 0xff}, 20},             /* documentation */
};

/* Those that stand for an IPv4 address, which follows the prefix. */
static const struct range carriers[] = {
    {{[10] = 0xff, 0xff}, 96},      /* mapped */
    {{0x00, 0x64, 0xff, 0x9b}, 96}, /* NAT64 */
    {{0x20, 0x02}, 16},             /* 6to4 */
};

static bool is_in(const uint8_t *address, const struct range *range)
{
    const unsigned whole = range->bits / 8;
    const unsigned rest = range->bits % 8;
    return memcmp(address, range->prefix, whole) == 0 &&
           (rest == 0 || (address[whole] ^ range->prefix[whole]) >> (8 - rest) == 0);
}

static const struct range *find(const uint8_t *address, const struct range *ranges, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (is_in(address, &ranges[i])) {
            return &ranges[i];
        }
    }
    return NULL;
}
#define FIND(address, ranges) find(address, ranges, sizeof(ranges) / sizeof((ranges)[0]))

static bool is_public_ipv6(const uint8_t address[static 16])
{
    /* RFC 5214, 6.1: under any prefix, the interface id of ISATAP ends with an IPv4 address. */
    const bool is_isatap = (address[8] & 0xfc) == 0 && memcmp(address + 9, "\0\x5e\xfe", 3) == 0;
    if (is_isatap && FIND(address + 12, inner_ipv4) != NULL) {
        return false;
    }
    const struct range *carrier = FIND(address, carriers);
    if (carrier != NULL) {
        return FIND(address + carrier->bits / 8, inner_ipv4) == NULL;
    }
    return is_in(address, &global_ipv6) && FIND(address, inner_ipv6) == NULL;
}

bool address_is_public(const struct sockaddr *address)
{
    const uint8_t *bytes = (const uint8_t *)address;
    if (address->sa_family == AF_INET) {
        return FIND(bytes + offsetof(struct sockaddr_in, sin_addr), inner_ipv4) == NULL;
    }
    return address->sa_family == AF_INET6 &&
           is_public_ipv6(bytes + offsetof(struct sockaddr_in6, sin6_addr));
}
