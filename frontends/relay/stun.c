/* Parses, frames and builds the packets of STUN and TURN. */
#include "relay/stun.h"

#include "base/check.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <zlib.h>

#define COOKIE_OFFSET 4 /* with the transaction after it, the mask of addresses */
#define TRANSACTION_OFFSET 8
#define ATTRIBUTE_HEADER_BYTES 4
#define INTEGRITY_BYTES 20
#define FINGERPRINT_BYTES 4
#define FINGERPRINT_MASK 0x5354554eu
#define OPTIONAL_ATTRIBUTE_MIN 0x8000
#define FAMILY_IPV6 2
#define ADDRESS_HEADER_BYTES 4
#define IPV4_BYTES 4
#define IPV6_BYTES 16

static const uint8_t cookie[] = {0x21, 0x12, 0xa4, 0x42};

static void store_u16_be(void *data, size_t value)
{
    store_u16(data, __builtin_bswap16((uint16_t)value));
}

static uint32_t fingerprint_of(const uint8_t *data, size_t size)
{
    return (uint32_t)crc32_z(0, data, size) ^ FINGERPRINT_MASK;
}

/* RFC 8489 14.5: the header's length counts the integrity, and nothing after it. */
static bool compute_integrity(struct bytes before, struct bytes key, uint8_t out[INTEGRITY_BYTES])
{
    uint8_t text[STUN_PACKET_BYTES_MAX];
    memcpy(text, before.data, before.size);
    store_u16_be(text + 2,
                 before.size - STUN_HEADER_BYTES + ATTRIBUTE_HEADER_BYTES + INTEGRITY_BYTES);
    return HMAC(EVP_sha1(), key.data, (int)key.size, text, before.size, out, NULL) != NULL;
}

/* ---- reading ---- */

bool stun_begins_request(struct bytes bytes)
{
    const uint8_t *data = bytes.data;
    return data[0] == 0 && (bytes.size < TRANSACTION_OFFSET ||
                            memcmp(data + COOKIE_OFFSET, cookie, sizeof(cookie)) == 0);
}

static bool is_address(struct bytes value)
{
    const uint8_t *data = value.data;
    return (value.size == ADDRESS_HEADER_BYTES + IPV4_BYTES && data[1] == STUN_FAMILY_IPV4) ||
           (value.size == ADDRESS_HEADER_BYTES + IPV6_BYTES && data[1] == FAMILY_IPV6);
}

static bool keep_first(struct bytes *field, struct bytes value, bool is_valid)
{
    if (field->data == NULL) {
        *field = value;
    }
    return is_valid;
}

static bool read_attribute(struct stun_message *message, uint16_t type, struct bytes value)
{
    switch (type) {
    case STUN_USERNAME:
        return keep_first(&message->username, value, true);
    case STUN_REALM:
        return keep_first(&message->realm, value, true);
    case STUN_NONCE:
        return keep_first(&message->nonce, value, true);
    case STUN_PAYLOAD:
        return keep_first(&message->payload, value, true);
    case STUN_INTEGRITY:
        return keep_first(&message->integrity, value, value.size == INTEGRITY_BYTES);
    case STUN_PEER_ADDRESS:
        return keep_first(&message->peer, value, is_address(value));
    case STUN_CHANNEL_NUMBER:
        return keep_first(&message->channel, value, value.size == sizeof(uint32_t));
    case STUN_LIFETIME:
        return keep_first(&message->lifetime, value, value.size == sizeof(uint32_t));
    case STUN_REQUESTED_TRANSPORT:
        return keep_first(&message->transport, value, value.size == sizeof(uint32_t));
    case STUN_REQUESTED_FAMILY:
        return keep_first(&message->family, value, value.size == sizeof(uint32_t));
    case STUN_DONT_FRAGMENT:
        return true;
    default:
        if (type < OPTIONAL_ATTRIBUTE_MIN && message->unknown_count < STUN_UNKNOWN_MAX) {
            message->unknown[message->unknown_count++] = type;
        }
        return true;
    }
}

/* `value` is that of the last attribute. */
static bool is_fingerprint_valid(const struct stun_message *message, struct bytes value)
{
    const size_t covered = message->packet.size - ATTRIBUTE_HEADER_BYTES - FINGERPRINT_BYTES;
    return value.size == FINGERPRINT_BYTES &&
           (message->class == STUN_INDICATION ||
            stun_load_u32(value.data) == fingerprint_of(message->packet.data, covered));
}

bool stun_parse(struct bytes packet, struct stun_message *out)
{
    const uint8_t *data = packet.data;
    if (packet.size < STUN_HEADER_BYTES || packet.size > STUN_PACKET_BYTES_MAX ||
        stun_padding(packet.size) != 0 || stun_load_u16(data) >= STUN_CHANNEL_MIN ||
        stun_load_u16(data + 2) != packet.size - STUN_HEADER_BYTES ||
        memcmp(data + COOKIE_OFFSET, cookie, sizeof(cookie)) != 0) {
        return false;
    }
    *out = (struct stun_message){.packet = packet,
                                 .class = stun_load_u16(data) & STUN_ERROR,
                                 .method = stun_load_u16(data) & ~STUN_ERROR,
                                 .transaction = data + TRANSACTION_OFFSET};
    for (size_t at = STUN_HEADER_BYTES; at < packet.size;) {
        const uint16_t type = stun_load_u16(data + at);
        const struct bytes value = {data + at + ATTRIBUTE_HEADER_BYTES,
                                    stun_load_u16(data + at + 2)};
        at += ATTRIBUTE_HEADER_BYTES + value.size + stun_padding(value.size);
        if (at > packet.size) {
            return false;
        }
        if (type == STUN_FINGERPRINT) {
            out->has_fingerprint = true;
            return at == packet.size && is_fingerprint_valid(out, value);
        }
        /* What follows the integrity is not protected by it, and is ignored. */
        if (out->integrity.data == NULL && !read_attribute(out, type, value)) {
            return false;
        }
    }
    return true;
}

bool stun_parse_channel_data(struct bytes packet, uint16_t *channel, struct bytes *payload)
{
    const uint8_t *data = packet.data;
    if (packet.size < STUN_CHANNEL_HEADER_BYTES) {
        return false;
    }
    *channel = stun_load_u16(data);
    *payload = (struct bytes){data + STUN_CHANNEL_HEADER_BYTES, stun_load_u16(data + 2)};
    return *channel >= STUN_CHANNEL_MIN && *channel <= STUN_CHANNEL_MAX &&
           payload->size <= packet.size - STUN_CHANNEL_HEADER_BYTES;
}

struct bytes stun_next_peer(const struct stun_message *message, struct bytes peer)
{
    const uint8_t *end = (const uint8_t *)message->packet.data + message->packet.size;
    const uint8_t *at = (const uint8_t *)peer.data + peer.size;
    while (at < end && stun_load_u16(at) != STUN_INTEGRITY) {
        const struct bytes value = {at + ATTRIBUTE_HEADER_BYTES, stun_load_u16(at + 2)};
        if (stun_load_u16(at) == STUN_PEER_ADDRESS) {
            return value;
        }
        at += ATTRIBUTE_HEADER_BYTES + value.size + stun_padding(value.size);
    }
    return (struct bytes){0};
}

struct stun_address stun_read_address(const struct stun_message *message, struct bytes value)
{
    const uint8_t *data = value.data;
    const uint8_t *mask = (const uint8_t *)message->packet.data + COOKIE_OFFSET;
    const size_t size = value.size - ADDRESS_HEADER_BYTES;
    struct stun_address address = {.ip.s6_addr = {[10] = 0xff, 0xff},
                                   .port = stun_load_u16(data + 2) ^ stun_load_u16(mask)};
    for (size_t i = 0; i < size; i++) {
        address.ip.s6_addr[IPV6_BYTES - size + i] = data[ADDRESS_HEADER_BYTES + i] ^ mask[i];
    }
    return address;
}

bool stun_derive_key(struct bytes username, const char *realm, const char *password,
                     uint8_t out[STUN_KEY_BYTES])
{
    struct buf text = {0};
    buf_append(&text, username.data, username.size);
    buf_printf(&text, ":%s:%s", realm, password);
    bool is_done =
        !buf_failed(&text) && EVP_Digest(text.data, text.size, out, NULL, EVP_md5(), NULL) == 1;
    buf_finish(&text);
    return is_done;
}

bool stun_is_signed_by(const struct stun_message *message, struct bytes key)
{
    const uint8_t *begin = message->packet.data;
    const uint8_t *given = message->integrity.data;
    uint8_t expected[INTEGRITY_BYTES];
    return given != NULL &&
           compute_integrity(
               (struct bytes){begin, (size_t)(given - begin) - ATTRIBUTE_HEADER_BYTES}, key,
               expected) &&
           CRYPTO_memcmp(given, expected, sizeof(expected)) == 0;
}

/* ---- streams ---- */

/* The size of the packet that begins with these bytes, as far as they tell. SIZE_MAX: there is no
 * such packet. RFC 8656 12.5: on a stream, ChannelData is padded. */
static size_t frame_size(const uint8_t *data, size_t size)
{
    if (size < STUN_CHANNEL_HEADER_BYTES) {
        return STUN_CHANNEL_HEADER_BYTES;
    }
    const size_t type = stun_load_u16(data);
    const size_t length = stun_load_u16(data + 2);
    if (type < STUN_CHANNEL_MIN) {
        return STUN_HEADER_BYTES + length;
    }
    return type <= STUN_CHANNEL_MAX ? STUN_CHANNEL_HEADER_BYTES + length + stun_padding(length)
                                    : SIZE_MAX;
}

static struct bytes consume(struct bytes *input, size_t size_max)
{
    const struct bytes taken = {input->data, size_max < input->size ? size_max : input->size};
    *input = (struct bytes){(const uint8_t *)input->data + taken.size, input->size - taken.size};
    return taken;
}

enum stun_framing stun_frame(struct stun_framer *framer, struct bytes *input, struct bytes *packet)
{
    size_t size = framer->size == 0 ? frame_size(input->data, input->size) : SIZE_MAX;
    if (size <= input->size && size <= STUN_PACKET_BYTES_MAX) {
        *packet = consume(input, size);
        return STUN_FRAMED;
    }
    while ((size = frame_size(framer->partial, framer->size)) != framer->size) {
        if (size > STUN_PACKET_BYTES_MAX) {
            return STUN_MALFORMED;
        }
        if (input->size == 0) {
            return STUN_INCOMPLETE;
        }
        const struct bytes part = consume(input, size - framer->size);
        memcpy(framer->partial + framer->size, part.data, part.size);
        framer->size += part.size;
    }
    *packet = (struct bytes){framer->partial, size};
    framer->size = 0;
    return STUN_FRAMED;
}

/* ---- writing ---- */

void stun_begin(struct stun_builder *builder, enum stun_class class, uint16_t method,
                const uint8_t transaction[STUN_TRANSACTION_BYTES])
{
    store_u16_be(builder->data, class | method);
    store_u16_be(builder->data + 2, 0);
    memcpy(builder->data + COOKIE_OFFSET, cookie, sizeof(cookie));
    memcpy(builder->data + TRANSACTION_OFFSET, transaction, STUN_TRANSACTION_BYTES);
    builder->size = STUN_HEADER_BYTES;
}

static void add_header(struct stun_builder *builder, enum stun_attribute type, size_t size)
{
    CHECK(builder->size + ATTRIBUTE_HEADER_BYTES <= sizeof(builder->data));
    store_u16_be(builder->data + builder->size, type);
    store_u16_be(builder->data + builder->size + 2, size);
    builder->size += ATTRIBUTE_HEADER_BYTES;
    store_u16_be(builder->data + 2, builder->size - STUN_HEADER_BYTES + size + stun_padding(size));
}

/* Returns the value, zeroed. */
static uint8_t *extend(struct stun_builder *builder, enum stun_attribute type, size_t size)
{
    const size_t padded = size + stun_padding(size);
    add_header(builder, type, size);
    CHECK(padded <= sizeof(builder->data) - builder->size);
    builder->size += padded;
    return memset(builder->data + builder->size - padded, 0, padded);
}

void stun_add(struct stun_builder *builder, enum stun_attribute type, struct bytes value)
{
    memcpy(extend(builder, type, value.size), value.data, value.size);
}

void stun_add_u32(struct stun_builder *builder, enum stun_attribute type, uint32_t value)
{
    store_u32(extend(builder, type, sizeof(value)), __builtin_bswap32(value));
}

void stun_add_address(struct stun_builder *builder, enum stun_attribute type,
                      const struct stun_address *address)
{
    const bool is_ipv4 = IN6_IS_ADDR_V4MAPPED(&address->ip);
    const size_t size = is_ipv4 ? IPV4_BYTES : IPV6_BYTES;
    const uint8_t *mask = builder->data + COOKIE_OFFSET;
    uint8_t *value = extend(builder, type, ADDRESS_HEADER_BYTES + size);
    value[1] = is_ipv4 ? STUN_FAMILY_IPV4 : FAMILY_IPV6;
    store_u16_be(value + 2, address->port ^ stun_load_u16(mask));
    for (size_t i = 0; i < size; i++) {
        value[ADDRESS_HEADER_BYTES + i] = address->ip.s6_addr[IPV6_BYTES - size + i] ^ mask[i];
    }
}

void stun_add_error(struct stun_builder *builder, int code, const char *reason)
{
    const struct bytes text = bytes_of_text(reason);
    uint8_t *value = extend(builder, STUN_ERROR_CODE, sizeof(uint32_t) + text.size);
    value[2] = (uint8_t)(code / 100);
    value[3] = (uint8_t)(code % 100);
    memcpy(value + sizeof(uint32_t), text.data, text.size);
}

void stun_add_payload_header(struct stun_builder *builder, size_t payload_size)
{
    add_header(builder, STUN_PAYLOAD, payload_size);
}

void stun_sign(struct stun_builder *builder, struct bytes key)
{
    const struct bytes before = {builder->data, builder->size};
    /* If OpenSSL fails, the client discards the message. */
    (void)compute_integrity(before, key, extend(builder, STUN_INTEGRITY, INTEGRITY_BYTES));
}

void stun_add_fingerprint(struct stun_builder *builder)
{
    const size_t covered = builder->size;
    uint8_t *value = extend(builder, STUN_FINGERPRINT, FINGERPRINT_BYTES);
    store_u32(value, __builtin_bswap32(fingerprint_of(builder->data, covered)));
}

void stun_begin_channel_data(struct stun_builder *builder, uint16_t channel, size_t payload_size)
{
    store_u16_be(builder->data, channel);
    store_u16_be(builder->data + 2, payload_size);
    builder->size = STUN_CHANNEL_HEADER_BYTES;
}
