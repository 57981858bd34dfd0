/* Sends on many sockets with one system call, by io_uring. It only saves time: the caller sends
 * what is left by sendmsg(2), and learns of errors there. One thread. */
#ifndef RAFTOGRAM_NET_SEND_RING_H
#define RAFTOGRAM_NET_SEND_RING_H

#include <stddef.h>
#include <sys/socket.h>

#define SEND_RING_SENDS_MAX 64

struct send_ring;

struct ring_send {
    int fd;
    struct msghdr message;
    size_t sent; /* 0 at first; the bytes that the socket has taken */
};

/* For the calling thread. Returns NULL if the program was built without liburing, or the kernel is
 * older than 6.1 or does not allow io_uring. */
struct send_ring *send_ring_create(void);
/* Accepts NULL. */
void send_ring_destroy(struct send_ring *ring);
/* Never waits for a socket. The kernel uses none of the memory after the return. A NULL ring sends
 * nothing. */
void send_ring_send(struct send_ring *ring, struct ring_send *sends, size_t count);

#endif
