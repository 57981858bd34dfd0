/* The relay's parser and its framing of streams. The input serves as a datagram, and as a stream
 * that must yield the same packets however it is cut. */
#include "relay/stun.h"

#include "base/check.h"
#include "base/checksum.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_inside(struct bytes packet, struct bytes part)
{
    const uint8_t *begin = packet.data;
    const uint8_t *at = part.data;
    CHECK(at == NULL || (at >= begin && at + part.size <= begin + packet.size));
}

static void check_address(const struct stun_message *message, struct bytes peer)
{
    const struct stun_address address = stun_read_address(message, peer);
    struct stun_builder builder;
    struct stun_message built;
    stun_begin(&builder, STUN_REQUEST, STUN_CREATE_PERMISSION, message->transaction);
    stun_add_address(&builder, STUN_PEER_ADDRESS, &address);
    stun_add_fingerprint(&builder);
    CHECK(stun_parse((struct bytes){builder.data, builder.size}, &built));
    const struct stun_address again = stun_read_address(&built, built.peer);
    CHECK(IN6_ARE_ADDR_EQUAL(&again.ip, &address.ip));
    CHECK(again.port == address.port);
}

static void check_packet(struct bytes packet)
{
    struct stun_message message;
    struct bytes payload;
    uint16_t channel;
    const bool is_channel_data = stun_parse_channel_data(packet, &channel, &payload);
    if (is_channel_data) {
        check_inside(packet, payload);
    }
    if (!stun_parse(packet, &message)) {
        return;
    }
    CHECK(!is_channel_data);
    check_inside(packet, message.username);
    check_inside(packet, message.nonce);
    check_inside(packet, message.payload);
    (void)stun_is_signed_by(&message, bytes_of_text("key"));
    for (struct bytes peer = message.peer; peer.data != NULL;
         peer = stun_next_peer(&message, peer)) {
        check_inside(packet, peer);
        check_address(&message, peer);
    }
}

/* Returns a checksum of the packets and of the stream's end. */
static uint64_t read_stream(const uint8_t *data, size_t size, size_t step)
{
    struct stun_framer framer = {0};
    enum stun_framing framing = STUN_INCOMPLETE;
    uint64_t sum = 0;
    for (size_t at = 0; at < size && framing != STUN_MALFORMED; at += step) {
        struct bytes input = {data + at, size - at < step ? size - at : step};
        struct bytes packet;
        while ((framing = stun_frame(&framer, &input, &packet)) == STUN_FRAMED) {
            CHECK(packet.size <= STUN_PACKET_BYTES_MAX);
            check_packet(packet);
            sum = checksum64_seed(sum, packet.data, packet.size);
        }
        CHECK(framing == STUN_MALFORMED || input.size == 0);
    }
    return sum + framing;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_packet((struct bytes){data, size});
    const uint64_t whole = read_stream(data, size, size);
    CHECK(read_stream(data, size, 1) == whole);
    CHECK(read_stream(data, size, 23) == whole);
    return 0;
}
