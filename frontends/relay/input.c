/* Packets that arrive as datagrams or on streams. */
#include "relay/relay_internal.h"

#include "base/memory.h"

#include <arpa/inet.h>
#include <stdlib.h>

#define READ_BYTES 16384
#define STALL_MS 30000
/* Packets without credentials, beyond which a stream is closed. When its nonce has expired, a
 * client sends one for each of its permissions. */
#define UNAUTHENTICATED_PER_S 10
#define UNAUTHENTICATED_BURST 200

struct stream {
    struct relay *relay;
    struct relay_path path;
    struct relay_rate unauthenticated;
    struct stun_framer framer;
};

static bool is_send(const struct stun_message *message)
{
    return message->class == STUN_INDICATION && message->method == STUN_SEND &&
           message->peer.data != NULL && message->payload.data != NULL &&
           message->unknown_count == 0;
}

/* Returns true if the packet is a participant's. */
static bool receive(struct relay *relay, const struct relay_path *from, struct bytes packet)
{
    uint16_t channel;
    struct bytes payload;
    struct stun_message message;
    if (stun_parse_channel_data(packet, &channel, &payload)) {
        return relay_forward_channel_data(relay, from, channel, payload);
    }
    const bool is_message = stun_parse(packet, &message);
    if (is_message && is_send(&message)) {
        return relay_forward_indication(relay, from, &message);
    }
    if (is_message && message.class == STUN_REQUEST) {
        return relay_serve(relay, from, &message);
    }
    const bool is_keepalive =
        is_message && message.class == STUN_INDICATION && message.method == STUN_BINDING;
    relay_count(relay, RELAY_DROPPED_MALFORMED, !is_keepalive);
    return false;
}

void relay_receive_datagram(void *context, const struct net_route *from, struct bytes packet)
{
    (void)receive(context, &(struct relay_path){.route = *from}, packet);
}

/* ---- streams ---- */

static size_t on_data(void *state, struct bytes bytes)
{
    struct stream *stream = state;
    struct relay *relay = stream->relay;
    struct net_connection *connection = stream->path.stream;
    struct bytes input = bytes;
    struct bytes packet;
    enum stun_framing framing = STUN_INCOMPLETE;
    while (!net_is_closed(connection) &&
           (framing = stun_frame(&stream->framer, &input, &packet)) == STUN_FRAMED) {
        if (!receive(relay, &stream->path, packet) &&
            !relay_rate_take(&stream->unauthenticated, net_now_ns(relay->loop), 1,
                             UNAUTHENTICATED_PER_S, UNAUTHENTICATED_BURST)) {
            net_close(connection);
        }
        if (packet.data == stream->framer.partial) {
            relay_flush(relay); /* before the framer overwrites it */
        }
    }
    relay_flush(relay);
    if (framing == STUN_MALFORMED) {
        relay_count(relay, RELAY_DROPPED_MALFORMED, 1);
        net_close(connection);
    }
    return bytes.size;
}

static void on_writable(void *state)
{
}

static void on_timeout(void *state)
{
    net_close(((struct stream *)state)->path.stream);
}

/* A client notices a closed stream at once, and moves to another relay. */
static void on_goodbye(void *state, enum net_goodbye why)
{
    net_close(((struct stream *)state)->path.stream);
}

static void on_closed(void *state)
{
    struct stream *stream = state;
    struct relay_allocation *allocation = relay_find(stream->relay, &stream->path);
    if (allocation != NULL) {
        allocation->path.stream = NULL;
        relay_release(stream->relay, allocation);
    }
    relay_drop_waiting(stream->relay, stream->path.stream);
    free(stream);
}

static struct net_route make_route(struct relay *relay, const struct net_peer *peer)
{
    struct net_route route = {
        .remote.s6_addr = {[10] = 0xff, 0xff}, .remote_port = peer->port, .socket = NET_NO_SOCKET};
    if (inet_pton(AF_INET, peer->address, &route.remote.s6_addr32[3]) != 1) {
        (void)inet_pton(AF_INET6, peer->address, &route.remote);
    }
    store_u64(&route.local, ++relay->stream_total);
    return route;
}

void relay_open_stream(void *context, struct net_connection *connection)
{
    static const struct net_protocol protocol = {
        .data = on_data,
        .writable = on_writable,
        .timeout = on_timeout,
        .goodbye = on_goodbye,
        .closed = on_closed,
        .read_bytes = READ_BYTES,
        .stall_ms = STALL_MS,
    };
    struct relay *relay = context;
    struct stream *stream = NEW(struct stream);
    stream->relay = relay;
    stream->path = (struct relay_path){make_route(relay, net_peer(connection)), connection};
    net_attach(connection, &protocol, stream);
    net_keep_queue_short(connection);
    net_set_deadline(connection, net_now_ns(relay->loop) + RELAY_UNALLOCATED_NS);
}
