/* A minimal TURN client (RFC 8656) with one allocation and one channel. Calls block. */
#ifndef RAFTOGRAM_BENCH_TURN_H
#define RAFTOGRAM_BENCH_TURN_H

#include "base/buf.h"

#define TURN_TEXT_BYTES_MAX 255
#define TURN_CHANNEL 0x4000

struct turn {
    char username[TURN_TEXT_BYTES_MAX + 1]; /* the caller sets these two */
    char password[TURN_TEXT_BYTES_MAX + 1];
    char realm[TURN_TEXT_BYTES_MAX + 1];
    char nonce[TURN_TEXT_BYTES_MAX + 1];
    uint8_t relayed[8]; /* the value of XOR-RELAYED-ADDRESS, for IPv4 */
    int fd;
    bool is_stream;
};

/* `address` is an IPv4 address and a port. These return 0, the error code of the response, or -1
 * if there is no valid response. */
[[nodiscard]] int turn_open(struct turn *turn, const char *address, bool is_stream);
[[nodiscard]] int turn_bind_channel(struct turn *turn, const struct turn *peer);

/* Releases the allocation, without waiting for the response. */
void turn_close(struct turn *turn);

#endif
