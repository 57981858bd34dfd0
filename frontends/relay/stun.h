/* The wire format of STUN (RFC 8489) and TURN (RFC 8656). Pure. */
#ifndef RAFTOGRAM_RELAY_STUN_H
#define RAFTOGRAM_RELAY_STUN_H

#include "base/buf.h"

#include <netinet/in.h>

#define STUN_PACKET_BYTES_MAX 4096 /* WebRTC sends less than 1,500 */
#define STUN_BUILT_BYTES_MAX 192
#define STUN_HEADER_BYTES 20
#define STUN_CHANNEL_HEADER_BYTES 4
#define STUN_TRANSACTION_BYTES 12
#define STUN_KEY_BYTES 16
#define STUN_UNKNOWN_MAX 2 /* attributes that an error lists */
#define STUN_CHANNEL_MIN 0x4000
#define STUN_CHANNEL_MAX 0x7fff /* as in RFC 5766, which browsers follow */

/* A message's type is the sum of its class and its method. */
enum stun_class {
    STUN_REQUEST = 0,
    STUN_INDICATION = 0x010,
    STUN_SUCCESS = 0x100,
    STUN_ERROR = 0x110,
};

enum stun_method {
    STUN_BINDING = 1,
    STUN_ALLOCATE = 3,
    STUN_REFRESH = 4,
    STUN_SEND = 6,
    STUN_DATA = 7,
    STUN_CREATE_PERMISSION = 8,
    STUN_CHANNEL_BIND = 9,
};

enum stun_attribute {
    STUN_USERNAME = 0x06,
    STUN_INTEGRITY = 0x08,
    STUN_ERROR_CODE = 0x09,
    STUN_UNKNOWN_ATTRIBUTES = 0x0a,
    STUN_CHANNEL_NUMBER = 0x0c,
    STUN_LIFETIME = 0x0d,
    STUN_PEER_ADDRESS = 0x12,
    STUN_PAYLOAD = 0x13, /* DATA */
    STUN_REALM = 0x14,
    STUN_NONCE = 0x15,
    STUN_RELAYED_ADDRESS = 0x16,
    STUN_REQUESTED_FAMILY = 0x17,
    STUN_REQUESTED_TRANSPORT = 0x19,
    STUN_DONT_FRAGMENT = 0x1a,
    STUN_MAPPED_ADDRESS = 0x20,
    STUN_FINGERPRINT = 0x8028,
};

#define STUN_FAMILY_IPV4 1

struct stun_address {
    struct in6_addr ip; /* an IPv4 address is mapped */
    uint16_t port;
};

/* Views into the packet. An absent attribute has NULL for its data. Of repeated ones, the first. */
struct stun_message {
    struct bytes packet;
    enum stun_class class;
    uint16_t method;
    const uint8_t *transaction;
    struct bytes username;
    struct bytes realm;
    struct bytes nonce;
    struct bytes integrity;
    struct bytes payload;
    struct bytes peer;      /* for stun_read_address() */
    struct bytes channel;   /* 4 bytes, like the next three */
    struct bytes lifetime;  /* seconds */
    struct bytes transport; /* an IP protocol, in the first byte */
    struct bytes family;    /* in the first byte */
    bool has_fingerprint;
    uint16_t unknown[STUN_UNKNOWN_MAX]; /* attributes that the receiver is required to know */
    size_t unknown_count;
};

static inline uint16_t stun_load_u16(const void *data)
{
    return __builtin_bswap16(load_u16(data));
}

static inline uint32_t stun_load_u32(const void *data)
{
    return __builtin_bswap32(load_u32(data));
}

static inline size_t stun_padding(size_t size)
{
    return -size & 3;
}

/* ---- reading ---- */

/* True if the first bytes of a stream, however few, may be those of a request. */
bool stun_begins_request(struct bytes bytes);
/* False: the packet is no well-formed message. The fingerprint of an indication is not checked,
 * since it would cost a pass over the media. */
[[nodiscard]] bool stun_parse(struct bytes packet, struct stun_message *out);
/* False: the packet is no well-formed ChannelData. */
[[nodiscard]] bool stun_parse_channel_data(struct bytes packet, uint16_t *channel,
                                           struct bytes *payload);
/* Iterates over all peer addresses. Begin with message->peer; after the last, `data` is NULL. */
struct bytes stun_next_peer(const struct stun_message *message, struct bytes peer);
/* Decodes a peer address of this message. */
struct stun_address stun_read_address(const struct stun_message *message, struct bytes value);

/* The key of long-term credentials. False: OpenSSL has failed. */
[[nodiscard]] bool stun_derive_key(struct bytes username, const char *realm, const char *password,
                                   uint8_t out[STUN_KEY_BYTES]);
[[nodiscard]] bool stun_is_signed_by(const struct stun_message *message, struct bytes key);

/* Cuts a stream into packets. Zeroed at first. */
struct stun_framer {
    size_t size;
    uint8_t partial[STUN_PACKET_BYTES_MAX];
};

enum stun_framing { STUN_INCOMPLETE, STUN_FRAMED, STUN_MALFORMED };

/* Consumes `input` up to the end of the next packet, which is a view into the input or, until the
 * next call, into `partial`. A malformed stream cannot be continued. */
enum stun_framing stun_frame(struct stun_framer *framer, struct bytes *input, struct bytes *packet);

/* ---- writing ---- */

/* What is added must fit (CHECKed). */
struct stun_builder {
    size_t size;
    uint8_t data[STUN_BUILT_BYTES_MAX];
};

void stun_begin(struct stun_builder *builder, enum stun_class class, uint16_t method,
                const uint8_t transaction[STUN_TRANSACTION_BYTES]);
void stun_add(struct stun_builder *builder, enum stun_attribute type, struct bytes value);
void stun_add_u32(struct stun_builder *builder, enum stun_attribute type, uint32_t value);
void stun_add_address(struct stun_builder *builder, enum stun_attribute type,
                      const struct stun_address *address);
void stun_add_error(struct stun_builder *builder, int code, const char *reason);
/* The last attribute. The caller sends the payload and its padding after the builder's bytes. */
void stun_add_payload_header(struct stun_builder *builder, size_t payload_size);
void stun_sign(struct stun_builder *builder, struct bytes key);
void stun_add_fingerprint(struct stun_builder *builder);
/* In place of all the above: the header of ChannelData. */
void stun_begin_channel_data(struct stun_builder *builder, uint16_t channel, size_t payload_size);

#endif
