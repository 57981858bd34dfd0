/* Reads from a connection, up to a limit in each iteration, and keeps what its protocol leaves. */
#include "net/net_internal.h"

#include "base/clock.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

/* At a time: in the reserve, while input waits, and while memory is short. */
#define SMALL_READ_BYTES 4096
#define FULL_RECORD_BYTES 16384 /* of TLS */
/* A connection is costly for a while after input that took long, or that filled a read: the end of
 * a large request may follow. All costly ones share one slice of each iteration. */
#define COSTLY_NS FAIR_TURN_NS
#define COSTLY_FOR_NS (10 * NS_PER_S)
#define COSTLY_SLICE_NS NS_PER_MS

void net_drop_input(struct net_connection *connection)
{
    budget_give(connection->loop->port->memory, connection->input.size);
    buf_finish(&connection->input);
}

static void keep(struct net_connection *connection, const uint8_t *data, size_t size)
{
    buf_append(&connection->input, data, size);
    if (buf_failed(&connection->input)) {
        net_close(connection);
        return;
    }
    budget_take_over(connection->loop->port->memory, size);
    connection->is_paused = true;
}

/* Returns how many bytes are consumed. */
static size_t offer_all(struct net_connection *connection, const uint8_t *data, size_t size)
{
    size_t taken = 0;
    while (taken < size && !connection->is_closed && !connection->is_finishing) {
        const struct net_protocol *protocol = connection->protocol;
        void *state = connection->state;
        taken += protocol->data(state, (struct bytes){data + taken, size - taken});
        if (connection->protocol != protocol) {
            protocol->closed(state);
        } else if (!connection->is_finishing) {
            return taken;
        }
    }
    return size;
}

static size_t offer(struct net_connection *connection, const uint8_t *data, size_t size)
{
    bool is_full = !connection->is_finishing && size >= connection->protocol->read_bytes;
    uint64_t begin_ns = clock_monotonic_ns(clock_system());
    size_t taken = offer_all(connection, data, size);
    if (is_full || clock_monotonic_ns(clock_system()) - begin_ns >= COSTLY_NS) {
        connection->costly_until_ns = begin_ns + COSTLY_FOR_NS;
    }
    return taken;
}

static void offer_kept(struct net_connection *connection)
{
    struct buf *input = &connection->input;
    size_t taken = offer(connection, input->data, input->size);
    if (taken == input->size) {
        net_drop_input(connection);
        return;
    }
    budget_give(connection->loop->port->memory, taken);
    memmove(input->data, input->data + taken, input->size - taken);
    buf_cut(input, input->size - taken);
    connection->is_paused = true;
}

/* As recv(2). Sets `*has_more` if the socket would not become readable for what is left. */
static ssize_t receive(struct net_connection *connection, uint8_t *data, size_t size,
                       bool *has_more)
{
    if (connection->tls == NULL) {
        return recv(connection->watcher.fd, data, size, 0);
    }
    size_t filled = 0;
    ssize_t count;
    do {
        count = tls_receive(connection->tls, data + filled, size - filled);
        filled += count > 0 ? (size_t)count : 0;
    } while (count > 0 && filled < size && tls_has_bytes(connection->tls));
    bool is_over = count == 0 || (count < 0 && errno != EAGAIN);
    *has_more = tls_has_bytes(connection->tls) || (is_over && filled > 0);
    return filled > 0 ? (ssize_t)filled : count;
}

void net_extend_linger(struct net_connection *connection, uint32_t ms)
{
    connection->linger_end_ns = connection->loop->now_ns + ms * NS_PER_MS;
}

static size_t read_limit(const struct net_connection *connection)
{
    if (connection->place == NET_RESERVED || connection->input.size > 0 ||
        budget_is_short(connection->loop->port->memory)) {
        return SMALL_READ_BYTES;
    }
    return connection->is_finishing ? NET_READ_BYTES_MAX : connection->protocol->read_bytes;
}

/* Returns true if these are the connection's first bytes, and make it leave for another port. */
static bool divert(struct net_connection *connection, struct bytes bytes)
{
    if (!connection->may_divert) {
        return false;
    }
    connection->may_divert = false;
    if (!connection->loop->port->should_divert(bytes)) {
        return false;
    }
    keep(connection, bytes.data, bytes.size);
    connection->is_diverted = !connection->is_closed;
    net_close(connection);
    return true;
}

/* Returns how many bytes it has read. */
static size_t read_some(struct net_connection *connection, size_t size)
{
    struct net_loop *loop = connection->loop;
    bool has_more = false;
    ssize_t count = receive(connection, loop->scratch, size, &has_more);
    if (count > 0 && connection->protocol == NULL) {
        if (loop->now_ns < connection->linger_end_ns) {
            net_set_deadline(connection, loop->now_ns + NET_LINGER_NS);
        }
    } else if (count > 0 && divert(connection, (struct bytes){loop->scratch, (size_t)count})) {
        return 0;
    } else if (count > 0) {
        size_t taken =
            connection->input.size == 0 ? offer(connection, loop->scratch, (size_t)count) : 0;
        if (taken < (size_t)count) {
            keep(connection, loop->scratch + taken, (size_t)count - taken);
        }
    } else if (count == 0) {
        connection->is_input_over = true;
    } else if (errno != EAGAIN && errno != EINTR) {
        net_close(connection);
    }
    if (has_more && net_wants_input(connection) && list_is_empty(&connection->unread_link)) {
        list_push_back(&loop->unread, &connection->unread_link);
    }
    return count > 0 ? (size_t)count : 0;
}

/* OpenSSL writes each record by itself, so the rest of a client's burst often arrives while its
 * first record is handled. In the next iteration, it would need a log commit of its own. Only a
 * costly connection is read twice, because its time is shared out. */
static void read_socket(struct net_connection *connection)
{
    const bool may_repeat =
        connection->tls != NULL && connection->loop->now_ns < connection->costly_until_ns;
    const size_t count = read_some(connection, read_limit(connection));
    if (may_repeat && count > 0 && count % FULL_RECORD_BYTES == 0 && net_wants_input(connection)) {
        const size_t limit = read_limit(connection);
        if (count < limit) {
            (void)read_some(connection, limit - count);
        }
    }
}

static void tell_end(struct net_connection *connection)
{
    const struct net_protocol *protocol = connection->protocol;
    bool has_input = connection->input.size > 0;
    if (protocol != NULL && connection->is_finishing) {
        return;
    }
    if (protocol != NULL && protocol->ended != NULL) {
        protocol->ended(connection->state, has_input);
    } else if (!has_input) {
        net_close(connection);
    }
}

static void read_now(struct list *unread_link, void *context)
{
    struct net_connection *connection = LIST_ENTRY(unread_link, struct net_connection, unread_link);
    if (connection->input.size > 0 && !connection->is_paused) {
        offer_kept(connection);
    }
    if (net_wants_input(connection)) {
        read_socket(connection);
    }
    if (connection->is_input_over && !connection->is_closed) {
        tell_end(connection);
    }
    net_watch(connection);
}

void net_read(struct net_connection *connection)
{
    struct net_loop *loop = connection->loop;
    if (loop->now_ns >= connection->costly_until_ns || connection->is_closed) {
        list_remove(&connection->unread_link);
        read_now(&connection->unread_link, NULL);
    } else if (list_is_empty(&connection->unread_link)) {
        fair_queue_push(&loop->costly, net_owner(connection), &connection->unread_link);
    }
}

void net_read_costly(struct net_loop *loop)
{
    fair_queue_serve(&loop->costly, COSTLY_SLICE_NS, read_now, NULL);
}
