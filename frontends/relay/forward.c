/* The path of media: from one allocation to another of the same call. */
#include "relay/relay_internal.h"

/* Media for a stream is dropped while its queue is larger or older than this. */
#define QUEUE_BYTES_MAX (256u << 10)
#define QUEUE_NS_MAX (200 * NS_PER_MS)

void relay_send(struct relay *relay, const struct relay_path *to, const struct stun_builder *header,
                struct bytes payload)
{
    static const uint8_t zeros[3];
    static_assert(STUN_BUILT_BYTES_MAX <= NET_DATAGRAM_HEADER_BYTES_MAX);
    const bool is_padded = to->stream != NULL || stun_load_u16(header->data) < STUN_CHANNEL_MIN;
    const struct bytes head = {header->data, header->size};
    const struct bytes padding = {zeros, is_padded ? stun_padding(payload.size) : 0};
    if (to->stream == NULL) {
        net_datagrams_send(relay->datagrams, &to->route, head, payload, padding);
        return;
    }
    net_write(to->stream, head);
    net_write(to->stream, payload);
    net_write(to->stream, padding);
}

void relay_flush(struct relay *relay)
{
    if (relay->datagrams != NULL) {
        net_datagrams_flush(relay->datagrams);
    }
}

uint16_t relay_port_of(const struct relay *relay, const struct stun_message *message,
                       struct bytes peer)
{
    const struct stun_address address = stun_read_address(message, peer);
    return IN6_ARE_ADDR_EQUAL(&address.ip, &relay->ip) ? address.port : 0;
}

static void build_header(struct relay *relay, const struct relay_allocation *from,
                         const struct relay_allocation *to, size_t payload_size,
                         struct stun_builder *out)
{
    for (size_t i = 0; i < to->channel_count; i++) {
        if (to->channels[i].peer_port == from->port) {
            stun_begin_channel_data(out, to->channels[i].number, payload_size);
            return;
        }
    }
    uint8_t transaction[STUN_TRANSACTION_BYTES] = {0};
    store_u64(transaction, ++relay->indication_total);
    stun_begin(out, STUN_INDICATION, STUN_DATA, transaction);
    stun_add_address(out, STUN_PEER_ADDRESS, &(struct stun_address){relay->ip, from->port});
    stun_add_payload_header(out, payload_size);
}

static bool is_congested(const struct net_connection *stream)
{
    return stream != NULL &&
           (net_unsent(stream) > QUEUE_BYTES_MAX || net_queued_ns(stream) > QUEUE_NS_MAX);
}

static void forward(struct relay *relay, struct relay_allocation *from, uint16_t port,
                    struct bytes payload)
{
    const struct relay_allocation *to = relay_find_port(relay, port);
    if (!relay_charge(relay, from->participant, payload.size)) {
        return;
    }
    if (to == NULL || !from->has_permission || !to->has_permission ||
        memcmp(from->participant->call, to->participant->call, CALLS_ID_BYTES) != 0) {
        relay_count(relay, RELAY_DROPPED_NO_PEER, 1);
        return;
    }
    from->used_ns = net_now_ns(relay->loop);
    if (is_congested(to->path.stream)) {
        relay_count(relay, RELAY_DROPPED_QUEUE, 1);
        return;
    }
    struct stun_builder header;
    build_header(relay, from, to, payload.size, &header);
    relay_send(relay, &to->path, &header, payload);
    relay_count(relay, RELAY_PACKETS, 1);
    relay_count(relay, RELAY_BYTES, (int64_t)payload.size);
}

static struct relay_allocation *find_sender(struct relay *relay, const struct relay_path *from)
{
    struct relay_allocation *allocation = relay_find(relay, from);
    if (allocation == NULL) {
        relay_count(relay, RELAY_DROPPED_UNAUTHENTICATED, 1);
    }
    return allocation;
}

static uint16_t port_of_channel(const struct relay_allocation *allocation, uint16_t number)
{
    for (size_t i = 0; i < allocation->channel_count; i++) {
        if (allocation->channels[i].number == number) {
            return allocation->channels[i].peer_port;
        }
    }
    return 0;
}

bool relay_forward_channel_data(struct relay *relay, const struct relay_path *from,
                                uint16_t channel, struct bytes payload)
{
    struct relay_allocation *sender = find_sender(relay, from);
    if (sender != NULL) {
        forward(relay, sender, port_of_channel(sender, channel), payload);
    }
    return sender != NULL;
}

bool relay_forward_indication(struct relay *relay, const struct relay_path *from,
                              const struct stun_message *indication)
{
    struct relay_allocation *sender = find_sender(relay, from);
    if (sender != NULL) {
        forward(relay, sender, relay_port_of(relay, indication, indication->peer),
                indication->payload);
    }
    return sender != NULL;
}
