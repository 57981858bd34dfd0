/* The recv(), send(), shutdown() and poll() of the program, and the table of the sockets that they
 * filter. */

/* Hardened builds have an inline recv() of their own in the header. */
#undef _FORTIFY_SOURCE
#include "wire.h"

#include "base/check.h"
#include "base/unconst.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define REQUEST_BYTES 16384
#define FRAMES_BYTES 8192
#define RECORD_BYTES 16384 /* of TLS */

/* The wires that the service thread has added, by descriptor. */
struct wire_table {
    bool is_service_thread;
    struct wire *by_fd;
    struct tls_port *tls;
    struct send_ring *ring; /* may be NULL */
    size_t ahead_count;     /* wires with is_ahead */
    size_t unsettled_count; /* wires with is_unsettled */
};

static _Thread_local struct wire_table table;

void wire_enter(struct tls_port *tls)
{
    table.is_service_thread = true;
    table.tls = tls;
    table.ring = tls == NULL ? send_ring_create() : NULL;
}

void wire_leave(void)
{
    send_ring_destroy(table.ring);
    table.ring = NULL;
}

bool wire_init(struct wire *wire, int fd, bool is_tls, const struct wire_events *events)
{
    *wire = (struct wire){.fd = fd, .events = events};
    http_filter_init(&wire->filter);
    return !is_tls || tls_connection_create(table.tls, fd, &wire->tls) == 0;
}

bool wire_add(struct wire *wire)
{
    CHECK(table.is_service_thread);
    HASH_ADD(by_fd, table.by_fd, fd, sizeof(wire->fd), wire);
    return wire->by_fd.tbl != NULL;
}

static void note_ahead(struct wire *wire, bool is_ahead)
{
    table.ahead_count += (size_t)is_ahead - (size_t)wire->is_ahead;
    wire->is_ahead = is_ahead;
}

void wire_finish(struct wire *wire)
{
    note_ahead(wire, false);
    if (wire->by_fd.tbl != NULL) {
        HASH_DELETE(by_fd, table.by_fd, wire);
    }
    table.unsettled_count -= wire->is_unsettled;
    tls_connection_destroy(wire->tls);
    http_filter_finish(&wire->filter);
    ws_frames_finish(&wire->frames);
}

/* Returns NULL if the descriptor does not belong to a client, and on other threads. */
static struct wire *find(int fd)
{
    struct wire *wire;
    HASH_FIND(by_fd, table.by_fd, &fd, sizeof(fd), wire);
    return wire;
}

static void note_unsettled(struct wire *wire)
{
    bool is_unsettled = tls_has_bytes(wire->tls) || tls_wants_out(wire->tls);
    table.unsettled_count += is_unsettled;
    table.unsettled_count -= wire->is_unsettled;
    wire->is_unsettled = is_unsettled;
}

/* `flags`: 0 or MSG_PEEK. */
static ssize_t receive(struct wire *wire, void *data, size_t size, int flags)
{
    if (wire->tls == NULL) {
        return recvfrom(wire->fd, data, size, flags, NULL, NULL);
    }
    ssize_t count = tls_receive(wire->tls, data, size, flags == MSG_PEEK);
    int number = errno;
    note_unsettled(wire);
    errno = number;
    return count;
}

static ssize_t nothing_yet(void)
{
    errno = EAGAIN;
    return -1;
}

/* libwebsockets never asks for less. */
static ssize_t too_little_room(void)
{
    errno = EMSGSIZE;
    return -1;
}

/* Takes from the socket only what belongs to the request: frames or the next request may follow. */
static ssize_t read_request(struct wire *wire, void *out, size_t room)
{
    uint8_t block[REQUEST_BYTES];
    if (room < HTTP_GIVEN_BYTES_MAX) {
        return too_little_room();
    }
    if (wire->filter.state == HTTP_FILTER_REQUEST) {
        return nothing_yet();
    }
    ssize_t count = receive(wire, block, sizeof(block), MSG_PEEK);
    if (count <= 0) {
        return count;
    }
    size_t taken = http_filter_take(&wire->filter, (struct bytes){block, (size_t)count});
    if (taken > 0) {
        count = receive(wire, block, taken, 0);
    }
    if (count <= 0) {
        return count;
    }
    if (wire->filter.state == HTTP_FILTER_REQUEST && !wire->filter.is_gathered) {
        size_t body_max = wire->events->body_max(wire);
        if (body_max > 0) {
            http_filter_gather(&wire->filter, body_max);
        }
    }
    if (wire->filter.state != HTTP_FILTER_REQUEST) {
        wire->events->heard(wire);
    }
    if (wire->filter.state != HTTP_FILTER_REQUEST) {
        return nothing_yet();
    }
    wire->is_upgrade = wire->events->may_upgrade(wire);
    return (ssize_t)http_filter_give(&wire->filter, wire->is_upgrade, out);
}

static ssize_t read_frames(struct wire *wire, void *out, size_t room)
{
    uint8_t block[FRAMES_BYTES];
    if (room <= WS_FRAMES_EXTRA) {
        return too_little_room();
    }
    size_t wanted = room - WS_FRAMES_EXTRA;
    ssize_t count = receive(wire, block, wanted < sizeof(block) ? wanted : sizeof(block), 0);
    if (count <= 0) {
        return count;
    }
    size_t left = ws_frames_follow(&wire->frames, block, (size_t)count, out);
    wire->events->heard(wire);
    return left > 0 ? (ssize_t)left : nothing_yet();
}

/* ---- lent output ---- */

void wire_lend(struct wire *wire, const struct bytes parts[WIRE_PARTS])
{
    CHECK(wire->lent_bytes == 0);
    for (size_t i = 0; i < WIRE_PARTS; i++) {
        wire->lent[i] = (struct iovec){unconst(parts[i].data), parts[i].size};
        wire->lent_bytes += parts[i].size;
    }
}

void wire_take_back(struct wire *wire)
{
    wire->lent_bytes = 0;
}

static void note_sent(struct wire *wire, size_t count)
{
    wire->lent_bytes -= count;
    for (struct iovec *part = wire->lent; count > 0; part++) {
        size_t size = count < part->iov_len ? count : part->iov_len;
        *part = (struct iovec){(uint8_t *)part->iov_base + size, part->iov_len - size};
        count -= size;
    }
}

/* Joins the parts: each would be a record and a packet of its own. */
static ssize_t send_record(struct wire *wire)
{
    uint8_t record[RECORD_BYTES];
    size_t size = 0;
    for (size_t i = 0; i < WIRE_PARTS; i++) {
        size_t room = sizeof(record) - size;
        size_t part = wire->lent[i].iov_len < room ? wire->lent[i].iov_len : room;
        memcpy(record + size, wire->lent[i].iov_base, part);
        size += part;
    }
    return tls_send(wire->tls, record, size);
}

bool wire_push(struct wire *wire)
{
    const struct msghdr message = {.msg_iov = wire->lent, .msg_iovlen = WIRE_PARTS};
    while (wire->lent_bytes > 0) {
        ssize_t count =
            wire->tls != NULL ? send_record(wire) : sendmsg(wire->fd, &message, MSG_NOSIGNAL);
        if (count < 0) {
            return errno == EAGAIN || errno == EINTR;
        }
        note_sent(wire, (size_t)count);
    }
    return true;
}

void wire_push_many(struct wire *const *wires, size_t count)
{
    struct ring_send sends[WIRE_BATCH_MAX];
    CHECK(count <= WIRE_BATCH_MAX);
    if (count < 2) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        CHECK(wires[i]->tls == NULL);
        sends[i] = (struct ring_send){
            .fd = wires[i]->fd, .message = {.msg_iov = wires[i]->lent, .msg_iovlen = WIRE_PARTS}};
    }
    send_ring_send(table.ring, sends, count);
    for (size_t i = 0; i < count; i++) {
        note_sent(wires[i], sends[i].sent);
    }
}

/* ---- replacements of functions of the C library ---- */

/* Does not poll for the input of clients whose output waits, or who sent ahead. */
static void hold_up(struct pollfd *fds, nfds_t count)
{
    const short both = POLLIN | POLLOUT;
    for (nfds_t i = 0; i < count; i++) {
        bool has_output = (fds[i].events & both) == both;
        bool may_be_ahead = table.ahead_count > 0 && (fds[i].events & POLLIN) != 0;
        struct wire *wire = has_output || may_be_ahead ? find(fds[i].fd) : NULL;
        if (wire == NULL || wire->is_websocket) {
            continue;
        }
        if (wire->is_ahead && wire->filter.state != HTTP_FILTER_REQUEST) {
            note_ahead(wire, false);
        }
        if (has_output || wire->is_ahead) {
            wire->is_held_up = true;
            fds[i].events = (short)((fds[i].events & ~POLLIN) | (wire->is_stream ? POLLRDHUP : 0));
        }
    }
}

static void let_go(struct pollfd *fds, nfds_t count)
{
    for (nfds_t i = 0; i < count; i++) {
        struct wire *wire = (fds[i].events & POLLIN) == 0 ? find(fds[i].fd) : NULL;
        if (wire == NULL || !wire->is_held_up) {
            continue;
        }
        wire->is_held_up = false;
        fds[i].events = (short)((fds[i].events | POLLIN) & ~POLLRDHUP);
        if ((fds[i].revents & POLLRDHUP) != 0) {
            fds[i].revents = (short)((fds[i].revents & ~POLLRDHUP) | POLLHUP);
        }
    }
}

/* libwebsockets does not read before a request is answered, so it must not learn of input: it would
 * poll again at once. But the end of a stream's client is told as a lost connection. */
static void hide_input(struct pollfd *fds, nfds_t count)
{
    for (nfds_t i = 0; i < count; i++) {
        struct wire *wire = (fds[i].revents & POLLIN) != 0 ? find(fds[i].fd) : NULL;
        if (wire == NULL || wire->is_websocket || wire->filter.state != HTTP_FILTER_REQUEST) {
            continue;
        }
        uint8_t byte;
        fds[i].revents = (short)(fds[i].revents & ~POLLIN);
        ssize_t size = receive(wire, &byte, sizeof(byte), MSG_PEEK);
        if (size == 0 && wire->is_stream) {
            fds[i].revents |= POLLHUP;
        } else if (size >= 0) {
            note_ahead(wire, true);
        }
    }
}

/* Returns true if TLS has bytes for a reader: poll() need not wait. */
static bool ask_tls(struct pollfd *fds, nfds_t count)
{
    bool has_bytes = false;
    for (nfds_t i = 0; i < count; i++) {
        struct wire *wire = (fds[i].events & POLLIN) != 0 ? find(fds[i].fd) : NULL;
        if (wire == NULL || !wire->is_unsettled) {
            continue;
        }
        has_bytes = has_bytes || tls_has_bytes(wire->tls);
        if (tls_wants_out(wire->tls) && (fds[i].events & POLLOUT) == 0) {
            wire->is_asking_out = true;
            fds[i].events = (short)(fds[i].events | POLLOUT);
        }
    }
    return has_bytes;
}

/* Reports as readable what TLS can go on with. Returns how many descriptors are ready. */
static int tell_tls(struct pollfd *fds, nfds_t count)
{
    int ready = 0;
    for (nfds_t i = 0; i < count; i++) {
        struct wire *wire = (fds[i].events & POLLIN) != 0 ? find(fds[i].fd) : NULL;
        bool can_read = wire != NULL && wire->is_unsettled && tls_has_bytes(wire->tls);
        if (wire != NULL && wire->is_asking_out) {
            wire->is_asking_out = false;
            fds[i].events = (short)(fds[i].events & ~POLLOUT);
            can_read = can_read || (fds[i].revents & POLLOUT) != 0;
            fds[i].revents = (short)(fds[i].revents & ~POLLOUT);
        }
        if (can_read) {
            fds[i].revents = (short)(fds[i].revents | POLLIN);
        }
        ready += fds[i].revents != 0;
    }
    return ready;
}

static int poll_clients(struct pollfd *fds, nfds_t count, const struct timespec *timeout)
{
    static const struct timespec at_once = {0};
    hold_up(fds, count);
    bool is_tls_asked = table.unsettled_count > 0;
    bool has_bytes = is_tls_asked && ask_tls(fds, count);
    int ready = ppoll(fds, count, has_bytes ? &at_once : timeout, NULL);
    if (is_tls_asked) {
        ready = ready < 0 ? ready : tell_tls(fds, count);
    }
    let_go(fds, count);
    hide_input(fds, count);
    if (table.tls != NULL) {
        tls_port_begin_round(table.tls);
    }
    return ready;
}

int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    struct timespec timeout = {.tv_sec = timeout_ms / 1000,
                               .tv_nsec = (long)(timeout_ms % 1000) * 1000000};
    const struct timespec *until = timeout_ms < 0 ? NULL : &timeout;
    return table.is_service_thread ? poll_clients(fds, count, until)
                                   : ppoll(fds, count, until, NULL);
}

ssize_t recv(int fd, void *data, size_t size, int flags)
{
    if (!table.is_service_thread || flags != 0) {
        return recvfrom(fd, data, size, flags, NULL, NULL);
    }
    struct wire *wire = find(fd);
    if (wire == NULL) {
        return 0; /* wire_add() had no memory: unchecked bytes are not read */
    }
    return wire->is_websocket ? read_frames(wire, data, size) : read_request(wire, data, size);
}

ssize_t send(int fd, const void *data, size_t size, int flags)
{
    struct wire *wire = find(fd);
    if (wire != NULL && (!wire_push(wire) || wire->lent_bytes > 0)) {
        return -1; /* with the errno of what comes first */
    }
    struct tls_connection *tls = wire != NULL ? wire->tls : NULL;
    return tls != NULL ? tls_send(tls, data, size) : sendto(fd, data, size, flags, NULL, 0);
}

int shutdown(int fd, int how)
{
    const struct wire *wire = how != SHUT_RD ? find(fd) : NULL;
    if (wire != NULL && wire->tls != NULL) {
        tls_end(wire->tls);
    }
    return (int)syscall(SYS_shutdown, fd, how);
}
