/* The output queue of a connection. All that one iteration has written leaves in one system call,
 * and with io_uring that of many connections. */
#include "net/net_internal.h"

#include "base/clock.h"
#include "base/unconst.h"
#include "net/send_ring.h"

#include <errno.h>
#include <linux/sockios.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define CHUNK_BYTES_MIN 960 /* with its header, malloc has such blocks at hand */
#define CHUNK_BYTES_MAX (64u << 10)
#define LENT_BYTES_MIN 2048 /* smaller parts are cheaper to copy */
#define PARTS_MAX 8
#define RECORD_BYTES 16384      /* of TLS */
#define STALLED_BYTES_MIN 16384 /* a smaller queue is not worth closing its connection */
/* Most queues are sent at once, and are not worth attributing to their owner. */
#define ATTRIBUTED_BYTES_MIN (96u << 10)

struct net_chunk {
    struct net_chunk *next;
    const uint8_t *data; /* `own`, or lent bytes */
    size_t size;
    size_t sent;
    size_t capacity; /* of `own` */
    uint8_t own[];
};

/* ---- the queue ---- */

static void set_chunk_bytes(struct net_connection *connection, size_t bytes)
{
    connection->chunk_bytes = bytes;
    if (bytes >= ATTRIBUTED_BYTES_MIN || connection->output_claim.bytes > 0) {
        budget_attribute(connection->loop->port->memory, &connection->output_claim,
                         net_owner(connection), bytes);
    }
}

static struct net_chunk *add_chunk(struct net_connection *connection, size_t capacity)
{
    struct net_loop *loop = connection->loop;
    struct net_chunk *chunk = capacity == CHUNK_BYTES_MAX ? loop->spare : NULL;
    loop->spare = chunk != NULL ? NULL : loop->spare;
    chunk = chunk != NULL ? chunk : malloc(sizeof(*chunk) + capacity);
    if (chunk == NULL) {
        net_close(connection);
        return NULL;
    }
    budget_take_over(loop->port->memory, sizeof(*chunk) + capacity);
    set_chunk_bytes(connection, connection->chunk_bytes + sizeof(*chunk) + capacity);
    if (connection->last == NULL) {
        connection->queued_ns = loop->now_ns;
    }
    *chunk = (struct net_chunk){.data = chunk->own, .capacity = capacity};
    *(connection->last != NULL ? &connection->last->next : &connection->first) = chunk;
    connection->last = chunk;
    return chunk;
}

static void note_queued(struct net_connection *connection, size_t size)
{
    connection->last->size += size;
    connection->unsent_bytes += size;
    connection->queued_bytes += size;
    if (connection != connection->loop->writing) {
        net_wake(connection);
    }
}

static bool takes_output(const struct net_connection *connection)
{
    return !connection->is_closed && !connection->is_muted;
}

void net_write(struct net_connection *connection, struct bytes bytes)
{
    if (bytes.size == 0 || !takes_output(connection)) {
        return;
    }
    struct net_chunk *chunk = connection->last;
    if (chunk == NULL || chunk->size + bytes.size > chunk->capacity) {
        size_t capacity = chunk != NULL ? 2 * chunk->capacity : 0;
        capacity = connection->protocol->is_flushing ? CHUNK_BYTES_MAX : capacity;
        capacity = capacity < CHUNK_BYTES_MIN   ? CHUNK_BYTES_MIN
                   : capacity < CHUNK_BYTES_MAX ? capacity
                                                : CHUNK_BYTES_MAX;
        chunk = add_chunk(connection, bytes.size > capacity ? bytes.size : capacity);
    }
    if (chunk != NULL) {
        memcpy(chunk->own + chunk->size, bytes.data, bytes.size);
        note_queued(connection, bytes.size);
    }
}

void net_lend(struct net_connection *connection, struct bytes bytes)
{
    if (bytes.size < LENT_BYTES_MIN || !takes_output(connection)) {
        net_write(connection, bytes);
    } else if (add_chunk(connection, 0) != NULL) {
        connection->last->data = bytes.data;
        note_queued(connection, bytes.size);
    }
}

size_t net_unsent(const struct net_connection *connection)
{
    return connection->unsent_bytes;
}

uint64_t net_queued_ns(const struct net_connection *connection)
{
    return connection->first != NULL ? connection->loop->now_ns - connection->queued_ns : 0;
}

static void note_sent(struct net_connection *connection, size_t count)
{
    connection->unsent_bytes -= count;
    connection->progress_ns = connection->loop->now_ns;
    struct net_chunk *chunk;
    while ((chunk = connection->first) != NULL && count >= chunk->size - chunk->sent) {
        count -= chunk->size - chunk->sent;
        connection->first = chunk->next;
        budget_give(connection->loop->port->memory, sizeof(*chunk) + chunk->capacity);
        set_chunk_bytes(connection, connection->chunk_bytes - sizeof(*chunk) - chunk->capacity);
        if (chunk->capacity == CHUNK_BYTES_MAX && connection->loop->spare == NULL) {
            connection->loop->spare = chunk;
        } else {
            free(chunk);
        }
    }
    if (chunk != NULL) {
        chunk->sent += count;
    } else {
        connection->last = NULL;
        connection->queued_bytes = 0;
    }
}

void net_drop_output(struct net_connection *connection)
{
    note_sent(connection, connection->unsent_bytes);
}

/* ---- sending ---- */

static struct msghdr gather(const struct net_connection *connection, struct iovec parts[PARTS_MAX])
{
    size_t count = 0;
    for (const struct net_chunk *chunk = connection->first; chunk != NULL && count < PARTS_MAX;
         chunk = chunk->next) {
        parts[count++] =
            (struct iovec){unconst(chunk->data + chunk->sent), chunk->size - chunk->sent};
    }
    return (struct msghdr){.msg_iov = parts, .msg_iovlen = count};
}

/* Joins small chunks: each would be a record and a packet of its own. */
static ssize_t send_encrypted(struct net_connection *connection)
{
    const struct net_chunk *chunk = connection->first;
    if (chunk->next == NULL || chunk->size - chunk->sent >= RECORD_BYTES) {
        return tls_send(connection->tls, chunk->data + chunk->sent, chunk->size - chunk->sent);
    }
    uint8_t record[RECORD_BYTES];
    size_t size = 0;
    for (; chunk != NULL && size < sizeof(record); chunk = chunk->next) {
        size_t part = chunk->size - chunk->sent;
        part = part < sizeof(record) - size ? part : sizeof(record) - size;
        memcpy(record + size, chunk->data + chunk->sent, part);
        size += part;
    }
    return tls_send(connection->tls, record, size);
}

static bool may_send(const struct net_connection *connection)
{
    return connection->first != NULL && !connection->is_closed &&
           list_is_empty(&connection->blocked_link);
}

bool net_flush(struct net_connection *connection)
{
    while (may_send(connection)) {
        struct iovec parts[PARTS_MAX];
        const struct msghdr message = gather(connection, parts);
        int fd = connection->watcher.fd;
        ssize_t count = connection->tls != NULL ? send_encrypted(connection)
                        : message.msg_iovlen == 1
                            ? send(fd, parts[0].iov_base, parts[0].iov_len, MSG_NOSIGNAL)
                            : sendmsg(fd, &message, MSG_NOSIGNAL);
        if (count >= 0) {
            note_sent(connection, (size_t)count);
        } else if (errno == EAGAIN && net_lift_kernel_limit(connection)) {
            continue;
        } else if (errno == EAGAIN) {
            connection->progress_ns = connection->loop->now_ns;
            list_push_back(&connection->loop->blocked, &connection->blocked_link);
        } else if (errno != EINTR) {
            net_close(connection);
        }
    }
    net_watch(connection);
    return connection->first == NULL && takes_output(connection);
}

static void send_together(struct net_loop *loop, struct net_connection *const *batch, size_t size)
{
    struct net_connection *senders[SEND_RING_SENDS_MAX];
    struct ring_send sends[SEND_RING_SENDS_MAX];
    struct iovec parts[SEND_RING_SENDS_MAX][PARTS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < size; i++) {
        if (batch[i]->tls == NULL && may_send(batch[i])) {
            senders[count] = batch[i];
            sends[count] = (struct ring_send){.fd = batch[i]->watcher.fd,
                                              .message = gather(batch[i], parts[count])};
            count++;
        }
    }
    if (count < 2) {
        return;
    }
    if (!loop->is_ring_tried) {
        loop->is_ring_tried = true;
        loop->ring = send_ring_create();
    }
    send_ring_send(loop->ring, sends, count);
    for (size_t i = 0; i < count; i++) {
        note_sent(senders[i], sends[i].sent);
    }
}

void net_mute(struct net_connection *connection)
{
    if (!takes_output(connection)) {
        return;
    }
    connection->is_muted = true;
    net_drop_output(connection);
    list_remove(&connection->blocked_link);
    if (connection->tls != NULL) {
        tls_end(connection->tls);
    }
    (void)shutdown(connection->watcher.fd, SHUT_WR);
    net_watch(connection);
}

/* The protocol's part is over. The connection waits for the client's end. */
static void linger(struct net_connection *connection)
{
    const struct net_protocol *protocol = connection->protocol;
    if (connection->tls != NULL && !tls_end(connection->tls)) {
        connection->progress_ns = connection->loop->now_ns;
        list_remove(&connection->blocked_link);
        list_push_back(&connection->loop->blocked, &connection->blocked_link);
        net_watch(connection);
        return;
    }
    connection->protocol = NULL;
    protocol->closed(connection->state);
    net_mute(connection);
    net_set_idle(connection, true);
    net_set_deadline(connection, connection->loop->now_ns + NET_LINGER_NS);
    net_resume(connection);
}

void net_flush_dirty(struct net_loop *loop, bool may_use_ring)
{
    struct list dirty;
    list_init(&dirty);
    list_splice_back(&dirty, &loop->dirty);
    while (!list_is_empty(&dirty)) {
        struct net_connection *batch[SEND_RING_SENDS_MAX];
        size_t size = 0;
        while (size < SEND_RING_SENDS_MAX && !list_is_empty(&dirty)) {
            batch[size++] = LIST_ENTRY(list_pop_front(&dirty), struct net_connection, dirty_link);
        }
        if (may_use_ring && size > 1) {
            send_together(loop, batch, size);
        }
        for (size_t i = 0; i < size; i++) {
            struct net_connection *connection = batch[i];
            if (!net_flush(connection) || connection->protocol == NULL) {
                continue;
            }
            if (connection->is_finishing) {
                linger(connection);
                continue;
            }
            loop->writing = connection;
            connection->protocol->writable(connection->state);
            loop->writing = NULL;
            if (may_send(connection)) {
                net_wake(connection);
            }
        }
    }
}

/* A socket becomes writable only when a third of its buffer is free, which may be over a megabyte.
 * So a slow reader's progress shows only in the kernel's queue. A trickle does not count. */
static bool is_stalled(struct net_connection *connection)
{
    const uint64_t now_ns = connection->loop->now_ns;
    const uint64_t limit_ns = connection->protocol->stall_ms * NS_PER_MS;
    int queued = 0;
    if (limit_ns == 0) {
        return false;
    }
    if (ioctl(connection->watcher.fd, SIOCOUTQ, &queued) == 0 &&
        queued <= connection->kernel_bytes - NET_DRAINED_BYTES_MIN) {
        connection->drained_ns = now_ns;
        connection->kernel_bytes = queued;
    } else if (queued > connection->kernel_bytes) {
        connection->kernel_bytes = queued;
    }
    return now_ns - connection->progress_ns > limit_ns &&
           now_ns - connection->drained_ns > limit_ns;
}

void net_close_stalled(struct net_loop *loop)
{
    const struct budget *memory = loop->port->memory;
    uint64_t refused_total = atomic_load(&memory->refused_total);
    loop->was_refused = refused_total != loop->refused_total;
    loop->refused_total = refused_total;
    struct list *link = loop->blocked.next;
    while (link != &loop->blocked) {
        struct net_connection *connection = LIST_ENTRY(link, struct net_connection, blocked_link);
        link = link->next;
        if (is_stalled(connection) ||
            (connection->queued_bytes >= STALLED_BYTES_MIN &&
             net_must_reclaim(loop, net_owner(connection), connection->queued_ns,
                              connection->progress_ns))) {
            net_discard_kernel_queue(connection);
            net_close(connection);
        }
    }
}
