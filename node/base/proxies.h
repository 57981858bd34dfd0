/* Trusted reverse proxies, and the client behind them: X-Forwarded-For and X-Forwarded-Proto. Pure.
 */
#ifndef RAFTOGRAM_BASE_PROXIES_H
#define RAFTOGRAM_BASE_PROXIES_H

#include "base/buf.h"
#include "base/client_address.h"

#include <stddef.h>
#include <stdint.h>

#define PROXIES_MAX 64

struct proxy_range {
    uint8_t address[16]; /* IPv4 as ::ffff:a.b.c.d */
    uint8_t prefix_bits; /* of these 128 */
};

struct proxies {
    struct proxy_range ranges[PROXIES_MAX];
    size_t count;
};

/* Parses an IP address or a CIDR range. Returns NULL, or a static text that continues a sentence
 * which begins with `text` and says what is wrong. */
const char *proxy_range_parse(const char *text, struct proxy_range *out);

/* Who sent one request, as far as its headers have been read. */
struct forwarded {
    char address[CLIENT_ADDRESS_BYTES_MAX]; /* the client's */
    bool is_https;                          /* a trusted proxy says so */

    /* Private. */
    const struct proxies *proxies;
    const char *peer;
    bool is_peer_local;
    bool is_tls;
    bool has_for;
    bool is_remote; /* the client, or a proxy after it, is not known to be on loopback */
    bool has_proto;
};

/* Begins a request on a connection from `peer`, which must outlive `out`. Returns true if that is a
 * trusted proxy: only then may the request's headers be added, in their order. `proxies` may be
 * NULL. */
bool forwarded_begin(struct forwarded *out, const struct proxies *proxies, const char *peer,
                     bool is_peer_local, bool is_tls);
/* The client is the last entry that is not a trusted proxy, or the first if all are. If that entry
 * is not an IP address, the request counts as the peer's own. */
void forwarded_add_for(struct forwarded *forwarded, struct bytes value);
/* The last entry counts. */
void forwarded_add_proto(struct forwarded *forwarded, struct bytes value);
/* True if the request's credentials did not cross an untrusted network in plain text. */
bool forwarded_is_private(const struct forwarded *forwarded);

#endif
