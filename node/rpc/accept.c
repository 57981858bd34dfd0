/* Replaces accept4(2) for gRPC. gRPC (1.51) closes a listener for good, without a report, at the
 * first error of accept4(2), such as a moment without a free descriptor. It offers no way to change
 * that, but the linker finds a function of that name in the program before the C library's. This
 * one refuses such a connection instead, and reserves descriptors for the node's files and for
 * other nodes. A caller that does not ask for the address is not gRPC and gets the plain call.
 *
 * On a port with TLS it also sorts: gRPC cannot serve TLS and plain connections on one port, which
 * a cluster needs while it changes over. The first byte tells them apart. A plain connection goes
 * to the server by another way, and gRPC's listener sees TLS only. */
#include "base/accept.h"
#include "base/check.h"
#include "rpc/rpc_internal.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define HANDSHAKE_RECORD 0x16 /* the first byte of each client that speaks TLS */

/* By local port, since nothing else of gRPC's own sockets is known. */
static atomic_bool is_of_peers[UINT16_MAX + 1];

/* The ports that are sorted: one in a process, a few in a test. */
#define SORTERS_MAX 16
static struct sorter {
    int port;
    void (*take_plain)(void *context, int fd); /* NULL: unused */
    void *context;
} sorters[SORTERS_MAX];
static pthread_mutex_t sorters_lock = PTHREAD_MUTEX_INITIALIZER;

static struct sorter *find_sorter(int port)
{
    for (size_t i = 0; i < SORTERS_MAX; i++) {
        if (sorters[i].take_plain != NULL && sorters[i].port == port) {
            return &sorters[i];
        }
    }
    return NULL;
}

void rpc_accept_note(int port, bool is_for_peers)
{
    atomic_store(&is_of_peers[(uint16_t)port], is_for_peers);
}

void rpc_accept_sort(int port, void (*take_plain)(void *context, int fd), void *context)
{
    pthread_mutex_lock(&sorters_lock);
    struct sorter *place = find_sorter(port);
    for (size_t i = 0; i < SORTERS_MAX && place == NULL; i++) {
        place = sorters[i].take_plain == NULL ? &sorters[i] : NULL;
    }
    CHECK(place != NULL);
    *place = (struct sorter){port, take_plain, context};
    pthread_mutex_unlock(&sorters_lock);
}

static uint16_t port_of(int fd)
{
    struct sockaddr_storage address = {0};
    socklen_t size = sizeof(address);
    if (getsockname(fd, (struct sockaddr *)&address, &size) != 0) {
        return 0;
    }
    if (address.ss_family == AF_INET) {
        return ntohs(((const struct sockaddr_in *)&address)->sin_port);
    }
    return address.ss_family == AF_INET6 ? ntohs(((const struct sockaddr_in6 *)&address)->sin6_port)
                                         : 0;
}

/* A handshake takes a part of a millisecond on the node's thread: an address may begin so many in a
 * second, and so many addresses may. Nodes begin a few. */
#define VISITS_MAX 50
#define VISITORS_MAX 64

struct visitor {
    uint8_t address[16];
    unsigned count;
};

/* Guarded by sorters_lock. */
static struct {
    uint64_t second;
    struct visitor list[VISITORS_MAX];
    size_t count;
} visitors;

static void copy_address(const struct sockaddr *from, uint8_t out[16])
{
    memset(out, 0, 16);
    if (from->sa_family == AF_INET6) {
        memcpy(out, &((const struct sockaddr_in6 *)(const void *)from)->sin6_addr, 16);
    } else if (from->sa_family == AF_INET) {
        memcpy(out, &((const struct sockaddr_in *)(const void *)from)->sin_addr, 4);
    }
}

static bool may_shake_hands(const struct sockaddr *from)
{
    uint8_t address[16];
    uint64_t second = clock_monotonic_ns(clock_system()) / NS_PER_S;
    copy_address(from, address);
    pthread_mutex_lock(&sorters_lock);
    if (visitors.second != second) {
        visitors.second = second;
        visitors.count = 0;
    }
    size_t i = 0;
    while (i < visitors.count && memcmp(visitors.list[i].address, address, 16) != 0) {
        i++;
    }
    bool may = i < VISITORS_MAX;
    if (i == visitors.count && may) {
        memcpy(visitors.list[i].address, address, 16);
        visitors.list[i].count = 0;
        visitors.count++;
    }
    may = may && visitors.list[i].count++ < VISITS_MAX;
    pthread_mutex_unlock(&sorters_lock);
    return may;
}

/* A connection without bytes is left to TLS, whose handshake has a time limit. */
static bool is_plain(int fd)
{
    unsigned char first;
    return recvfrom(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT, NULL, NULL) == 1 &&
           first != HANDSHAKE_RECORD;
}

/* Descriptors that the peers' port may have of those that clients leave alone: enough for all
 * members, and a flood of that port keeps no probe out. */
#define SHORT_OF_PEERS_MAX 10

static bool takes_from_probes(int fd, uint16_t port)
{
    unsigned count = 0;
    for (int other = fd; other >= 0 && accept_is_short(other, ACCEPT_KEPT_BY_CLIENTS); other--) {
        count += port_of(other) == port;
    }
    for (int other = fd + 1; count > 0 && other < fd + (int)ACCEPT_KEPT_BY_CLIENTS; other++) {
        count += port_of(other) == port;
    }
    return count > SHORT_OF_PEERS_MAX;
}

int accept4(int listener, __SOCKADDR_ARG address, socklen_t *restrict size, int flags)
{
    if (address.__sockaddr__ == NULL) {
        return (int)syscall(SYS_accept4, listener, NULL, NULL, flags);
    }
    uint16_t port = port_of(listener);
    bool is_peers = atomic_load(&is_of_peers[port]);
    unsigned kept = is_peers ? ACCEPT_KEPT_BY_PEERS : ACCEPT_KEPT_BY_CLIENTS;
    pthread_mutex_lock(&sorters_lock);
    const struct sorter *found = find_sorter(port);
    struct sorter sorter = found != NULL ? *found : (struct sorter){0};
    pthread_mutex_unlock(&sorters_lock);
    for (;;) {
        int fd = accept_keeping(listener, address.__sockaddr__, size, flags, kept);
        if (fd >= 0 && takes_from_probes(fd, port)) {
            close(fd);
            continue;
        }
        if (fd < 0 || sorter.take_plain == NULL) {
            return fd;
        }
        if (!may_shake_hands(address.__sockaddr__)) {
            close(fd);
        } else if (is_plain(fd)) {
            sorter.take_plain(sorter.context, fd);
        } else {
            return fd;
        }
    }
}
