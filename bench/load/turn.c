/* STUN requests with long-term credentials (RFC 8489), sent once: it is meant for loopback. */
#include "bench/load/turn.h"

#include "base/address.h"
#include "base/check.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

constexpr size_t HEADER_BYTES = 20;
constexpr size_t MESSAGE_BYTES_MAX = 2048;
constexpr size_t SHA1_BYTES = 20;
constexpr size_t MD5_BYTES = 16;
constexpr int UNAUTHENTICATED = 401;

enum { ALLOCATE = 0x3, REFRESH = 0x4, CHANNEL_BIND = 0x9, SUCCESS = 0x100 };
enum {
    USERNAME = 0x6,
    MESSAGE_INTEGRITY = 0x8,
    ERROR_CODE = 0x9,
    CHANNEL_NUMBER = 0xc,
    LIFETIME = 0xd,
    XOR_PEER_ADDRESS = 0x12,
    REALM = 0x14,
    NONCE = 0x15,
    XOR_RELAYED_ADDRESS = 0x16,
    REQUESTED_TRANSPORT = 0x19,
};

struct message {
    uint8_t data[MESSAGE_BYTES_MAX];
    size_t size;
};

static size_t padded(size_t size)
{
    return (size + 3) & ~(size_t)3;
}

static void put_u16(uint8_t *at, size_t value)
{
    store_u16(at, htons((uint16_t)value));
}

static uint16_t get_u16(const uint8_t *at)
{
    return ntohs(load_u16(at));
}

static struct message begin(uint16_t method)
{
    struct message message = {.data = {[4] = 0x21, 0x12, 0xa4, 0x42}, .size = HEADER_BYTES};
    put_u16(message.data, method);
    CHECK(RAND_bytes(message.data + 8, 12) == 1);
    return message;
}

static void add(struct message *message, uint16_t type, const void *value, size_t size)
{
    uint8_t *at = message->data + message->size;
    message->size += 4 + padded(size);
    CHECK(message->size <= MESSAGE_BYTES_MAX);
    put_u16(at, type);
    put_u16(at + 2, size);
    memcpy(at + 4, value, size);
    put_u16(message->data + 2, message->size - HEADER_BYTES);
}

static void sign(const struct turn *turn, struct message *message)
{
    char joined[3 * (TURN_TEXT_BYTES_MAX + 1)];
    uint8_t key[MD5_BYTES];
    (void)snprintf(joined, sizeof(joined), "%s:%s:%s", turn->username, turn->realm, turn->password);
    CHECK(EVP_Digest(joined, strlen(joined), key, NULL, EVP_md5(), NULL) == 1);
    add(message, USERNAME, turn->username, strlen(turn->username));
    add(message, REALM, turn->realm, strlen(turn->realm));
    add(message, NONCE, turn->nonce, strlen(turn->nonce));
    const size_t signed_size = message->size;
    add(message, MESSAGE_INTEGRITY, (uint8_t[SHA1_BYTES]){}, SHA1_BYTES);
    CHECK(HMAC(EVP_sha1(), key, sizeof(key), message->data, signed_size,
               message->data + signed_size + 4, NULL) != NULL);
}

static bool send_request(const struct turn *turn, struct message request)
{
    if (turn->nonce[0] != '\0') {
        sign(turn, &request);
    }
    return send(turn->fd, request.data, request.size, MSG_NOSIGNAL) == (ssize_t)request.size;
}

static bool receive(const struct turn *turn, struct message *out)
{
    if (recv(turn->fd, out->data, HEADER_BYTES, MSG_PEEK | MSG_WAITALL) != (ssize_t)HEADER_BYTES) {
        return false;
    }
    out->size = HEADER_BYTES + get_u16(out->data + 2);
    return out->size <= MESSAGE_BYTES_MAX &&
           recv(turn->fd, out->data, out->size, MSG_WAITALL) == (ssize_t)out->size;
}

static int exchange(struct turn *turn, const struct message *request)
{
    struct message response;
    if (!send_request(turn, *request) || !receive(turn, &response)) {
        return -1;
    }
    int code = get_u16(response.data) == (get_u16(request->data) | SUCCESS) ? 0 : -1;
    for (size_t at = HEADER_BYTES; at + 4 <= response.size;) {
        const uint16_t type = get_u16(response.data + at);
        const size_t size = get_u16(response.data + at + 2);
        const uint8_t *value = response.data + at + 4;
        at += 4 + padded(size);
        if (at > response.size) {
            return -1;
        }
        if (type == REALM || type == NONCE) {
            (void)snprintf(type == REALM ? turn->realm : turn->nonce, TURN_TEXT_BYTES_MAX + 1,
                           "%.*s", (int)size, (const char *)value);
        } else if (type == XOR_RELAYED_ADDRESS && size == sizeof(turn->relayed)) {
            memcpy(turn->relayed, value, size);
        } else if (type == ERROR_CODE && size >= 4) {
            code = ((value[2] & 7) * 100) + value[3];
        }
    }
    return code;
}

static bool connect_to(struct turn *turn, const char *address)
{
    struct address parts;
    struct sockaddr_in where = {.sin_family = AF_INET};
    if (address_split(address, &parts, NULL) != 0 ||
        inet_pton(AF_INET, parts.host, &where.sin_addr) != 1) {
        return false;
    }
    where.sin_port = htons(parts.port);
    turn->fd = socket(AF_INET, (turn->is_stream ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0);
    if (turn->fd < 0) {
        return false;
    }
    const struct timeval patience = {.tv_sec = 5};
    const int one = 1;
    (void)setsockopt(turn->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    if (turn->is_stream) {
        (void)setsockopt(turn->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    }
    return connect(turn->fd, (struct sockaddr *)&where, sizeof(where)) == 0;
}

static int allocate(struct turn *turn)
{
    struct message request = begin(ALLOCATE);
    add(&request, REQUESTED_TRANSPORT, (uint8_t[4]){IPPROTO_UDP}, 4);
    return exchange(turn, &request);
}

int turn_open(struct turn *turn, const char *address, bool is_stream)
{
    turn->is_stream = is_stream;
    if (!connect_to(turn, address)) {
        return -1;
    }
    const int code = allocate(turn);
    return code == UNAUTHENTICATED ? allocate(turn) : code;
}

int turn_bind_channel(struct turn *turn, const struct turn *peer)
{
    struct message request = begin(CHANNEL_BIND);
    add(&request, CHANNEL_NUMBER, (uint8_t[4]){TURN_CHANNEL >> 8}, 4);
    /* An IPv4 address is masked only with the magic cookie, so the value can be copied. */
    add(&request, XOR_PEER_ADDRESS, peer->relayed, sizeof(peer->relayed));
    return exchange(turn, &request);
}

void turn_close(struct turn *turn)
{
    struct message request = begin(REFRESH);
    add(&request, LIFETIME, (uint8_t[4]){}, 4);
    (void)send_request(turn, request);
    close(turn->fd);
}
