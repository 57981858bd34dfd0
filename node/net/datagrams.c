/* Batches of datagrams, by recvmmsg(2) and sendmmsg(2). */
#include "net/datagrams.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "net/net_internal.h"

#include <errno.h>
#include <stdlib.h>

#define BATCH_MAX 64
#define BATCHES_MAX 16                 /* in one iteration */
#define RECEIVE_BUFFER_BYTES (2 << 20) /* the kernel lowers it to net.core.rmem_max */

static_assert(sizeof(struct net_route) == 2 * sizeof(struct in6_addr) + 8);

union socket_address {
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* What a message of a batch points to. */
struct envelope {
    union socket_address address;
    struct iovec parts[3];
    alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
};

struct udp_socket {
    ev_io watcher;
    struct net_datagrams *owner;
    bool is_ipv6;
};

struct net_datagrams {
    struct net_datagram_options options;
    struct listen_sockets descriptors;
    struct udp_socket sockets[LISTEN_ADDRESSES_MAX];
    _Atomic uint64_t dropped_total;
    uint16_t output_socket; /* of all that are queued */
    unsigned output_count;
    struct mmsghdr output[BATCH_MAX];
    struct envelope output_envelopes[BATCH_MAX];
    uint8_t headers[BATCH_MAX][NET_DATAGRAM_HEADER_BYTES_MAX];
    struct mmsghdr input[BATCH_MAX];
    struct envelope input_envelopes[BATCH_MAX];
    uint8_t buffers[BATCH_MAX][NET_DATAGRAM_BYTES_MAX];
};

static struct in6_addr map_ipv4(struct in_addr ip)
{
    return (struct in6_addr){.s6_addr32 = {0, 0, htonl(0xffff), ip.s_addr}};
}

static struct in_addr unmap_ipv4(const struct in6_addr *ip)
{
    return (struct in_addr){ip->s6_addr32[3]};
}

/* ---- output ---- */

void net_datagrams_flush(struct net_datagrams *datagrams)
{
    const int fd = datagrams->descriptors.list[datagrams->output_socket];
    for (unsigned done = 0; done < datagrams->output_count;) {
        int count = sendmmsg(fd, datagrams->output + done, datagrams->output_count - done, 0);
        if (count <= 0) {
            datagrams->dropped_total++;
            count = 1;
        }
        done += (unsigned)count;
    }
    datagrams->output_count = 0;
}

static void set_control(struct msghdr *message, struct envelope *envelope, int level, int type,
                        struct bytes value)
{
    message->msg_control = envelope->control;
    message->msg_controllen = CMSG_SPACE(value.size);
    struct cmsghdr *control = message->msg_control;
    control->cmsg_len = CMSG_LEN(value.size);
    control->cmsg_level = level;
    control->cmsg_type = type;
    memcpy(CMSG_DATA(control), value.data, value.size);
}

static struct msghdr address_to(const struct net_route *to, bool is_ipv6, struct envelope *envelope)
{
    struct msghdr message = {.msg_name = &envelope->address, .msg_iov = envelope->parts};
    const bool has_source = !IN6_IS_ADDR_UNSPECIFIED(&to->local);
    if (is_ipv6) {
        const struct in6_pktinfo source = {.ipi6_addr = to->local};
        envelope->address.v6 = (struct sockaddr_in6){.sin6_family = AF_INET6,
                                                     .sin6_port = htons(to->remote_port),
                                                     .sin6_addr = to->remote,
                                                     .sin6_scope_id = to->scope};
        message.msg_namelen = sizeof(envelope->address.v6);
        if (has_source) {
            set_control(&message, envelope, IPPROTO_IPV6, IPV6_PKTINFO,
                        (struct bytes){&source, sizeof(source)});
        }
        return message;
    }
    const struct in_pktinfo source = {.ipi_spec_dst = unmap_ipv4(&to->local)};
    envelope->address.v4 = (struct sockaddr_in){.sin_family = AF_INET,
                                                .sin_port = htons(to->remote_port),
                                                .sin_addr = unmap_ipv4(&to->remote)};
    message.msg_namelen = sizeof(envelope->address.v4);
    if (has_source) {
        set_control(&message, envelope, IPPROTO_IP, IP_PKTINFO,
                    (struct bytes){&source, sizeof(source)});
    }
    return message;
}

void net_datagrams_send(struct net_datagrams *datagrams, const struct net_route *to,
                        struct bytes header, struct bytes body, struct bytes trailer)
{
    CHECK(header.size <= NET_DATAGRAM_HEADER_BYTES_MAX);
    if (datagrams->output_count == BATCH_MAX || datagrams->output_socket != to->socket) {
        net_datagrams_flush(datagrams);
        datagrams->output_socket = to->socket;
    }
    const unsigned index = datagrams->output_count++;
    struct envelope *envelope = &datagrams->output_envelopes[index];
    struct msghdr *message = &datagrams->output[index].msg_hdr;
    *message = address_to(to, datagrams->sockets[to->socket].is_ipv6, envelope);
    memcpy(datagrams->headers[index], header.data, header.size);
    envelope->parts[0] = (struct iovec){datagrams->headers[index], header.size};
    envelope->parts[1] = (struct iovec){unconst(body.data), body.size};
    envelope->parts[2] = (struct iovec){unconst(trailer.data), trailer.size};
    message->msg_iovlen = trailer.size > 0 ? 3 : 2;
}

uint64_t net_datagrams_dropped(const struct net_datagrams *datagrams)
{
    return datagrams->dropped_total;
}

/* ---- input ---- */

static void prepare_input(struct net_datagrams *datagrams, int index)
{
    struct envelope *envelope = &datagrams->input_envelopes[index];
    envelope->parts[0] = (struct iovec){datagrams->buffers[index], NET_DATAGRAM_BYTES_MAX};
    datagrams->input[index].msg_hdr = (struct msghdr){
        .msg_name = &envelope->address,
        .msg_namelen = sizeof(envelope->address),
        .msg_iov = envelope->parts,
        .msg_iovlen = 1,
        .msg_control = envelope->control,
        .msg_controllen = sizeof(envelope->control),
    };
}

/* The only control message that a socket is asked for holds the local address. */
static struct net_route read_route(const struct udp_socket *udp, const struct msghdr *message)
{
    const union socket_address *from = message->msg_name;
    const struct cmsghdr *control = CMSG_FIRSTHDR(message);
    struct net_route route = {.socket = (uint16_t)(udp - udp->owner->sockets)};
    struct in6_pktinfo local6 = {0};
    struct in_pktinfo local4;
    if (udp->is_ipv6) {
        route.remote = from->v6.sin6_addr;
        route.remote_port = ntohs(from->v6.sin6_port);
        route.scope = from->v6.sin6_scope_id;
    } else {
        route.remote = map_ipv4(from->v4.sin_addr);
        route.remote_port = ntohs(from->v4.sin_port);
    }
    if (control != NULL && udp->is_ipv6) {
        memcpy(&local6, CMSG_DATA(control), sizeof(local6));
        route.local = local6.ipi6_addr;
    } else if (control != NULL) {
        memcpy(&local4, CMSG_DATA(control), sizeof(local4));
        route.local = map_ipv4(local4.ipi_addr);
    }
    return route;
}

/* Returns true if more may be waiting. */
static bool receive_batch(const struct udp_socket *udp)
{
    struct net_datagrams *datagrams = udp->owner;
    const int count = recvmmsg(udp->watcher.fd, datagrams->input, BATCH_MAX, 0, NULL);
    for (int i = 0; i < count; i++) {
        const struct mmsghdr *message = &datagrams->input[i];
        const struct net_route from = read_route(udp, &message->msg_hdr);
        const size_t size = (message->msg_hdr.msg_flags & MSG_TRUNC) == 0 ? message->msg_len : 0;
        datagrams->options.receive(datagrams->options.context, &from,
                                   (struct bytes){datagrams->buffers[i], size});
        prepare_input(datagrams, i);
    }
    net_datagrams_flush(datagrams);
    return count == BATCH_MAX;
}

static void on_readable(struct ev_loop *ev, ev_io *watcher, int events)
{
    const struct udp_socket *udp = CONTAINER_OF(watcher, struct udp_socket, watcher);
    for (int i = 0; i < BATCHES_MAX && receive_batch(udp); i++) {
    }
}

void net_datagrams_pace(struct net_loop *loop, uint32_t interval_us)
{
    ev_set_io_collect_interval(loop->ev, interval_us * 1e-6);
}

/* ---- sockets ---- */

/* Returns true if the socket is IPv6's. */
static bool configure(int fd)
{
    const int on = 1;
    const int buffer_bytes = RECEIVE_BUFFER_BYTES;
    union socket_address local = {.v6 = {0}};
    socklen_t size = sizeof(local);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof(buffer_bytes));
    (void)getsockname(fd, (struct sockaddr *)&local, &size);
    const bool is_ipv6 = local.v6.sin6_family == AF_INET6;
    if (is_ipv6 && IN6_IS_ADDR_UNSPECIFIED(&local.v6.sin6_addr)) {
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on));
    } else if (!is_ipv6 && local.v4.sin_addr.s_addr == INADDR_ANY) {
        (void)setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
    }
    return is_ipv6;
}

int net_datagrams_open(struct net_loop *loop, const struct net_datagram_options *options,
                       struct listen_fault *fault, struct net_datagrams **out)
{
    struct net_datagrams *datagrams = calloc(1, sizeof(*datagrams));
    if (datagrams == NULL) {
        *fault = (struct listen_fault){.number = ENOMEM};
        return ERR_NOMEM;
    }
    int rc = listen_sockets_open(options->address, LISTEN_UDP, &datagrams->descriptors, fault);
    if (rc != 0) {
        free(datagrams);
        return rc;
    }
    datagrams->options = *options;
    for (int i = 0; i < BATCH_MAX; i++) {
        prepare_input(datagrams, i);
    }
    for (size_t i = 0; i < datagrams->descriptors.count; i++) {
        struct udp_socket *udp = &datagrams->sockets[i];
        udp->owner = datagrams;
        udp->is_ipv6 = configure(datagrams->descriptors.list[i]);
        ev_io_init(&udp->watcher, on_readable, datagrams->descriptors.list[i], EV_READ);
        ev_io_start(loop->ev, &udp->watcher);
    }
    *out = datagrams;
    return 0;
}

void net_datagrams_close(struct net_datagrams *datagrams)
{
    if (datagrams != NULL) {
        listen_sockets_close(&datagrams->descriptors);
        free(datagrams);
    }
}
