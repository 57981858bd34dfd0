/* Divides limits.memory among the things that clients make a port hold. */
#include "net/net_internal.h"

#include "base/clock.h"

#include <malloc.h>
#include <pthread.h>

#define STALLED_NS (10 * NS_PER_S)  /* without progress, while memory is short */
#define OVERDRAWN_NS (2 * NS_PER_S) /* with or without progress */
/* Half-received requests leave this part free. It is smaller, so that they arrive beside pages. */
#define PART_WITHOUT_ARRIVING 32
/* The share of each kind of them, in parts: when a large one grows, when a small one grows, and
 * when one of a light owner grows. */
#define PARTS 32
#define PARTS_FOR_LARGE 8
#define PARTS_FOR_SMALL 12
#define PARTS_FOR_LIGHT 13
#define TLS_BYTES (20u << 10) /* what OpenSSL keeps for an idle connection */
/* Blocks of this size get a mapping of their own: while clients hold much, and afterwards. */
#define MAPPED_BYTES_UNDER_LOAD (768 << 10)
#define MAPPED_BYTES_AFTER_LOAD (8 << 20)
#define TRIM_BYTES_MIN (8u << 20)
#define TRIM_GROWTH_PART 8 /* of the limit */

static const size_t small_bytes_max[NET_ARRIVING_KINDS] = {
    [NET_HEADS] = 8u << 10,      /* with a token and some cookies */
    [NET_BODIES] = 16u << 10,    /* a body comes before its credential is verified */
    [NET_MESSAGES] = 128u << 10, /* an ordinary send */
};

struct budget *net_memory(const struct net_port *port)
{
    return port->memory;
}

bool net_must_reclaim(const struct net_loop *loop, uint32_t owner, uint64_t since_ns,
                      uint64_t progress_ns)
{
    const struct budget *memory = loop->port->memory;
    if (loop->now_ns > since_ns + OVERDRAWN_NS && budget_is_overdrawn(memory, owner)) {
        return true;
    }
    /* A subject that has reached its share is no reason to disconnect the light ones. */
    bool is_spared = atomic_load(&memory->has_subjects) && !budget_is_heavy(memory, owner);
    return loop->now_ns > progress_ns + STALLED_NS &&
           (budget_is_short(memory) || (loop->was_refused && !is_spared));
}

static bool take_within(struct net_port *port, enum net_arriving kind, unsigned parts,
                        size_t held_bytes, size_t bytes)
{
    uint64_t limit_bytes = port->memory->limit_bytes;
    if (atomic_load(&port->arriving_bytes[kind]) - held_bytes >= limit_bytes / PARTS * parts ||
        !budget_take_sparing(port->memory, bytes, limit_bytes / PART_WITHOUT_ARRIVING)) {
        return false;
    }
    atomic_fetch_add(&port->arriving_bytes[kind], bytes);
    return true;
}

bool net_take_arriving(struct net_port *port, enum net_arriving kind, size_t held_bytes,
                       size_t bytes)
{
    bool is_large = held_bytes + bytes > small_bytes_max[kind];
    return take_within(port, kind, is_large ? PARTS_FOR_LARGE : PARTS_FOR_SMALL, held_bytes, bytes);
}

bool net_take_input(struct net_connection *connection, enum net_arriving kind, size_t held_bytes,
                    size_t bytes)
{
    struct net_port *port = connection->loop->port;
    uint32_t owner = net_owner(connection);
    if (!budget_is_heavy(port->memory, owner)) {
        return take_within(port, kind, PARTS_FOR_LIGHT, held_bytes, bytes);
    }
    return !budget_is_overdrawn(port->memory, owner) &&
           net_take_arriving(port, kind, held_bytes, bytes);
}

void net_attribute_input(struct net_connection *connection, size_t bytes)
{
    budget_attribute(connection->loop->port->memory, &connection->input_claim,
                     net_owner(connection), bytes);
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
                                                port->memory->limit_bytes / PARTS * PARTS_FOR_LARGE;
}

uint64_t net_connection_bytes(const struct net_port *port)
{
    return port->options.connection_bytes + (port->options.tls != NULL ? TLS_BYTES : 0);
}

/* The thresholds apply to the whole process, so one loop must not undo what another needs. */
static void count_loaded_loops(int change)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static int count;
    pthread_mutex_lock(&lock);
    count += change;
    int bytes = count > 0 ? MAPPED_BYTES_UNDER_LOAD : MAPPED_BYTES_AFTER_LOAD;
    (void)mallopt(M_MMAP_THRESHOLD, bytes);
    (void)mallopt(M_TRIM_THRESHOLD, bytes);
    pthread_mutex_unlock(&lock);
}

/* One loop at a time. Under a sanitizer, the first call initializes glibc's allocator, and a second
 * one beside it crashes. */
static void trim(void)
{
    static atomic_flag is_trimming = ATOMIC_FLAG_INIT;
    if (!atomic_flag_test_and_set(&is_trimming)) {
        (void)malloc_trim(0);
        atomic_flag_clear(&is_trimming);
    }
}

/* One small block in use keeps malloc from returning the free memory below it, and other threads
 * cannot use that. A flood on one port would then add to an earlier one on another. */
static void trim_on_growth(const struct budget *memory, uint64_t used_bytes, bool is_loaded)
{
    static atomic_uint_fast64_t least_bytes; /* in use, since the last trim */
    uint_fast64_t least = atomic_load(&least_bytes);
    if (used_bytes < least) {
        atomic_store(&least_bytes, used_bytes);
    } else if (is_loaded && used_bytes - least > memory->limit_bytes / TRIM_GROWTH_PART &&
               atomic_compare_exchange_strong(&least_bytes, &least, used_bytes)) {
        trim();
    }
}

/* malloc keeps what each thread has freed for that thread. Responses are encoded on one thread and
 * copied on another, so the process would grow to the sum of their peaks. Mappings avoid that, but
 * cost page faults. */
void net_tune_allocator(struct net_loop *loop)
{
    const struct budget *memory = loop->port->memory;
    unsigned sixteenths = loop->maps_large_blocks ? 2 : 5;
    uint64_t used_bytes = budget_used(memory);
    bool is_loaded = used_bytes > memory->limit_bytes / 16 * sixteenths;
    if (is_loaded != loop->maps_large_blocks) {
        loop->maps_large_blocks = is_loaded;
        count_loaded_loops(is_loaded ? 1 : -1);
    }
    trim_on_growth(memory, used_bytes, is_loaded);
}

/* After a flood, malloc keeps much free memory between used blocks. */
void net_trim_memory(struct net_port *port, bool may_trim)
{
    uint64_t used = budget_used(port->memory) +
                    atomic_load(&port->connection_count) * net_connection_bytes(port);
    if (used > port->peak_bytes) {
        port->peak_bytes = used;
    } else if (may_trim && port->peak_bytes >= TRIM_BYTES_MIN && used < port->peak_bytes / 4) {
        trim();
        port->peak_bytes = used;
    }
}
