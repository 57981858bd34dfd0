/* Divides limits.memory among the things that clients make a port hold. */
#include "net/net_internal.h"

#include <malloc.h>

/* Pages of clients that do not read may fill the memory, except these sixteenths of it. gRPC
 * receives an ordinary send only while two of them are free (node/h2/memory.c). With four, pages
 * would stop before budget_is_short(). */
#define SIXTEENTHS_WITHOUT_PAGES 3
/* Half-received requests leave this part free. It is smaller, so that they arrive beside pages. */
#define PART_WITHOUT_ARRIVING 32
/* The share of each kind of them: when a large one grows, and when a small one grows. */
#define EIGHTHS_FOR_LARGE 2
#define EIGHTHS_FOR_SMALL 3
#define TLS_BYTES (20u << 10) /* what OpenSSL keeps for an idle connection */
#define TRIM_BYTES_MIN (8u << 20)

static const size_t small_bytes_max[NET_ARRIVING_KINDS] = {
    [NET_HEADS] = 8u << 10,      /* with a token and some cookies */
    [NET_BODIES] = 16u << 10,    /* a body comes before its credential is verified */
    [NET_MESSAGES] = 128u << 10, /* an ordinary send */
};

struct budget *net_memory(const struct net_port *port)
{
    return port->memory;
}

bool net_take_page(struct net_port *port, size_t bytes)
{
    return budget_take_sparing(port->memory, bytes,
                               port->memory->limit_bytes / 16 * SIXTEENTHS_WITHOUT_PAGES);
}

bool net_take_reserved_page(struct net_port *port, size_t bytes)
{
    return budget_take_sparing(port->memory, bytes,
                               port->memory->limit_bytes / 16 * (SIXTEENTHS_WITHOUT_PAGES - 1));
}

bool net_take_arriving(struct net_port *port, enum net_arriving kind, size_t held_bytes,
                       size_t bytes)
{
    uint64_t limit_bytes = port->memory->limit_bytes;
    unsigned eighths =
        held_bytes + bytes > small_bytes_max[kind] ? EIGHTHS_FOR_LARGE : EIGHTHS_FOR_SMALL;
    if (atomic_load(&port->arriving_bytes[kind]) - held_bytes >= limit_bytes / 8 * eighths ||
        !budget_take_sparing(port->memory, bytes, limit_bytes / PART_WITHOUT_ARRIVING)) {
        return false;
    }
    atomic_fetch_add(&port->arriving_bytes[kind], bytes);
    return true;
}

void net_give_arriving(struct net_port *port, enum net_arriving kind, size_t bytes)
{
    if (bytes > 0) {
        atomic_fetch_sub(&port->arriving_bytes[kind], bytes);
        budget_give(port->memory, bytes);
    }
}

bool net_is_short_for(const struct net_port *port, enum net_arriving kind)
{
    return budget_is_short(port->memory) || atomic_load(&port->arriving_bytes[kind]) >=
                                                port->memory->limit_bytes / 8 * EIGHTHS_FOR_LARGE;
}

uint64_t net_connection_bytes(const struct net_port *port)
{
    return port->options.connection_bytes + (port->options.tls != NULL ? TLS_BYTES : 0);
}

/* After a flood, malloc keeps much free memory between used blocks. */
void net_trim_memory(struct net_port *port, bool may_trim)
{
    uint64_t used = budget_used(port->memory) +
                    atomic_load(&port->connection_count) * net_connection_bytes(port);
    if (used > port->peak_bytes) {
        port->peak_bytes = used;
    } else if (may_trim && port->peak_bytes >= TRIM_BYTES_MIN && used < port->peak_bytes / 4) {
        (void)malloc_trim(0);
        port->peak_bytes = used;
    }
}
