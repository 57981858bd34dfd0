/* Reads what a client's socket holds before libwebsockets does, and encrypts below it.
 *
 * libwebsockets has no hook where a program can see or change received bytes. It reads with
 * recv(2), and a function of that name in the program is found before the C library's. Our recv()
 * behaves like the C library's, except on the service thread for sockets that were added here:
 * their bytes pass through http_filter.h or ws_frames.h, which explain what is changed and why.
 * Both are pure: behind another way of reading they only need to see bytes before these are taken.
 *
 * TLS is below that (tls/tls.h). libwebsockets takes each connection for a plain one, so that it
 * has one way of reading, and nothing that a client sent can pass by the filter. Our recv(),
 * send(2) and shutdown(2) decrypt, encrypt and say goodbye. self_test.c proves at each start that
 * the filter refuses what it must, plain or encrypted.
 *
 * Our poll(2) reports what TLS has taken from a socket and nobody has read. While libwebsockets
 * waits for an HTTP client to take bytes, it does not read from that client, but polls for input
 * too, and would be woken again and again. (Its own flow control also stops what is sent.) The same
 * holds for a client that sends ahead while dispatch works for it.
 *
 * On other threads (gRPC, c-ares, systemd) these functions cost one look at a thread-local
 * variable. If a later libwebsockets reads in another way, a request reaches its own parser, and
 * requests.c and http.c hang up on whatever did not pass through here. */
#ifndef RAFTOGRAM_HTTP_WIRE_H
#define RAFTOGRAM_HTTP_WIRE_H

#include "http_filter.h"
#include "send_ring.h"
#include "tls/tls.h"
#include "ws_frames.h"

#include <stdbool.h>
#include <sys/uio.h>
/* An element that cannot be added for lack of memory stays outside of a hash table, and its
 * handle's tbl is NULL. */
#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define WIRE_PARTS 3
#define WIRE_BATCH_MAX SEND_RING_SENDS_MAX

struct wire;

/* Called while libwebsockets reads; on the service thread. */
struct wire_events {
    /* Bytes have arrived that are not a whole request yet. May refuse it. */
    void (*heard)(struct wire *wire);
    /* The filter has the head of a request. Returns how many bytes of its body are accepted, which
     * is then read before the request is served; 0: the request is served without its body. */
    size_t (*body_max)(struct wire *wire);
    /* The filter holds a whole request: true if it may become a WebSocket. */
    bool (*may_upgrade)(struct wire *wire);
};

struct wire {
    int fd;
    UT_hash_handle by_fd;       /* in the service thread's table */
    struct tls_connection *tls; /* NULL: plain */
    bool is_unsettled;          /* TLS has bytes, or waits for a writable socket */
    bool is_asking_out;         /* during poll(): TLS asks whether it is writable */
    const struct wire_events *events;
    bool is_websocket; /* HTTP has ended */
    bool is_upgrade;   /* libwebsockets got a handshake for the present request */
    bool is_held_up;   /* during poll(): its input is not polled for */
    bool is_ahead;     /* input arrived while the answer was awaited, and waits */
    bool is_stream;    /* the answer is endless: it ends when the client closes its side */
    struct iovec lent[WIRE_PARTS]; /* of wire_lend(): what is not sent yet */
    size_t lent_bytes;
    struct http_filter filter;
    struct ws_frames frames;
};

/* Makes this thread the service thread, on which the functions have the behaviour above. `tls`
 * (NULL: none) is the port of its connections. */
void wire_enter(struct tls_port *tls);
/* Before that thread ends. */
void wire_leave(void);
/* `events` must outlive the wire. `is_tls` needs the port of wire_enter(). Returns false if out of
 * memory. */
bool wire_init(struct wire *wire, int fd, bool is_tls, const struct wire_events *events);
/* Adds a socket: from now on reads pass through it. Returns false without memory; then nothing can
 * be read from the socket. On the service thread, once. */
bool wire_add(struct wire *wire);
/* Removes it from the table and frees what it holds. On the service thread. */
void wire_finish(struct wire *wire);

/* Output that passes by libwebsockets, which would copy it. The library must hold no output itself,
 * and nothing may be lent already. What it writes later follows these bytes. They must stay valid
 * until lent_bytes is 0, or until wire_take_back(). Sends nothing yet. */
void wire_lend(struct wire *wire, const struct bytes parts[WIRE_PARTS]);
/* Sends as many of them as the socket takes. Returns false if the connection is broken. */
bool wire_push(struct wire *wire);
/* Sends for wires without TLS, if that is cheaper for all together. wire_push() must follow. */
void wire_push_many(struct wire *const *wires, size_t count);
/* Forgets them, when the connection has ended. */
void wire_take_back(struct wire *wire);

#endif
