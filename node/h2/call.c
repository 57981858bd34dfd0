/* The incoming half of a call, and its life. All of it runs on the server's thread. */
#include "h2/h2_internal.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/gzip.h"

#include <stdlib.h>
#include <string.h>

/* CALL_BYTES covers messages up to this size. */
#define SMALL_MESSAGE_BYTES 512u
#define SMALL_HEADER_BYTES 1024u /* and headers */
/* The first calls of a connection may be probes with a token: they pass at every bound. */
#define PROBING_CALLS 2u
#define PROBE_HEADER_BYTES 4096u
#define HELLO_BYTES 2048u /* so does the first message of a member */
/* Once a round has inflated so much, and so much of it for one connection, further messages of that
 * connection may grow only as ordinary text does. */
#define ROUND_INFLATED_BYTES (16u << 20)
#define OWN_INFLATED_BYTES (1u << 20)
#define ORDINARY_RATIO 8u

static void advance(struct h2_call *call);

/* ---- life ---- */

struct h2_call *h2_call_create(struct h2_connection *connection, int32_t stream_id)
{
    struct h2_server *server = connection->server;
    struct h2_call *call = pool_take(&h2_calls);
    if (call == NULL) {
        return NULL;
    }
    call->pump.run = h2_call_pump;
    list_init(&call->pump.link);
    atomic_init(&call->references, 1);
    call->server = server;
    call->connection = connection;
    call->stream_id = stream_id;
    list_init(&call->waiting_link);
    list_init(&call->timed_link);
    list_init(&call->linger_link);
    list_init(&call->turn_link);
    list_init(&call->sent_link);
    call->deadline_ns = UINT64_MAX;
    call->held_bytes = call->base_bytes = CALL_BYTES;
    buf_init(&call->partial, server->options.receive_bytes_max + (size_t)MESSAGE_PREFIX_BYTES);
    pthread_mutex_init(&call->lock, NULL);
    list_push_back(&connection->calls, &call->link);
    call->position = ++connection->call_count;
    atomic_fetch_add(&server->call_count, 1);
    return call;
}

static bool is_over(struct h2_call *call)
{
    return call->is_finishing || call->is_closed;
}

static bool drops_input(struct h2_call *call)
{
    return call->is_input_refused || is_over(call);
}

static void refuse_input(struct h2_call *call, int code, const char *message)
{
    h2_call_refuse_input(call, &(struct h2_status){.code = code, .message = message});
}

void h2_call_stop_waiting(struct h2_call *call)
{
    if (call->is_waiting) {
        call->is_waiting = false;
        list_remove(&call->waiting_link);
        call->server->waiting_count--;
    }
}

/* Returns the call that has waited longest, but passes over some of connections with few calls. */
static struct h2_call *pick_waiting(struct h2_server *server)
{
    enum { PASSED_MAX = 256 };
    struct list *link = server->waiting.next;
    for (int i = 0; i < PASSED_MAX && link != &server->waiting; i++, link = link->next) {
        struct h2_call *call = LIST_ENTRY(link, struct h2_call, waiting_link);
        if (call->connection->call_count > FEW_CALLS) {
            return call;
        }
    }
    return LIST_ENTRY(server->waiting.next, struct h2_call, waiting_link);
}

/* Starts the wait for a message or the half-close. If too many calls wait, ends an old one. */
static void start_waiting(struct h2_call *call)
{
    struct h2_server *server = call->server;
    if (call->is_waiting || call->is_trusted) {
        return;
    }
    call->is_waiting = true;
    call->extra_waits = 0;
    call->begin_ns = h2_now_ns(server);
    list_push_back(&server->waiting, &call->waiting_link);
    h2_check_at(server, call->begin_ns + server->options.message_wait_ms * NS_PER_MS);
    if (++server->waiting_count > server->options.waiting_max) {
        struct h2_call *oldest = pick_waiting(server);
        h2_call_end_for_memory(oldest);
        h2_call_stop_waiting(oldest);
    }
}

static void drop_input(struct h2_call *call)
{
    buf_finish(&call->partial);
    buf_finish(&call->backlog);
    h2_give(call->connection, call->held_bytes + call->kept_bytes);
    call->held_bytes = call->kept_bytes = 0;
}

static void leave_connection(struct h2_call *call)
{
    struct h2_connection *connection = call->connection;
    h2_call_stop_waiting(call);
    list_remove(&call->timed_link);
    list_remove(&call->linger_link);
    list_remove(&call->turn_link);
    list_remove(&call->sent_link);
    list_remove(&call->link);
    connection->unsent_bytes -= call->unsent_bytes;
    h2_call_set_trusted(call, false);
    connection->turns_taken -= call->has_turn;
    call->has_turn = false;
    connection->call_count--;
    h2_connection_mark(connection); /* other calls may get a turn */
    call->connection = NULL;
}

void h2_call_close(struct h2_call *call)
{
    struct h2_server *server = call->server;
    struct h2_outgoing outgoing;
    pthread_mutex_lock(&call->lock);
    call->is_closed = true;
    outgoing = call->outgoing;
    memset(&call->outgoing, 0, sizeof(call->outgoing));
    pthread_mutex_unlock(&call->lock);
    h2_outgoing_finish(call->connection, &outgoing);
    drop_input(call);
    leave_connection(call);
    if (call->is_accepted) {
        call->events.on_closed(call, !call->is_answered, call->events.context);
    }
    atomic_fetch_sub(&server->call_count, 1);
    h2_call_unref(call);
}

/* ---- begin ---- */

static void watch_deadline(struct h2_call *call)
{
    struct h2_server *server = call->server;
    if (call->deadline_ns == UINT64_MAX) {
        return;
    }
    list_push_back(&server->timed, &call->timed_link);
    h2_check_at(server, call->deadline_ns);
}

static void refuse_encoding(struct h2_call *call)
{
    static const struct h2_status status = {
        .code = H2_UNIMPLEMENTED,
        .message = "unknown grpc-encoding: send identity, deflate or gzip",
        .trailers = {{"grpc-accept-encoding", {"identity,deflate,gzip", 21}}},
        .trailer_count = 1,
    };
    h2_call_finish(call, NULL, &status);
}

/* A few bytes on the wire may name large headers (RFC 7541, 6.1). */
static bool hold_headers(struct h2_call *call)
{
    if (call->header_bytes <= SMALL_HEADER_BYTES) {
        return true;
    }
    uint64_t bytes = call->metadata.capacity + strlen(call->path);
    bool is_large = call->header_bytes > PROBE_HEADER_BYTES;
    if (!is_large && call->connection->call_count <= PROBING_CALLS) {
        h2_take_over(call->connection, bytes);
    } else if (!h2_take(call->connection, bytes, is_large)) {
        return false;
    }
    call->held_bytes = call->base_bytes += bytes;
    return true;
}

/* For a call that the handler has never seen. */
static void drop_headers(struct h2_call *call)
{
    buf_finish(&call->metadata);
    free(call->path);
    call->path = NULL;
}

void h2_call_begin(struct h2_call *call)
{
    const struct h2_server *server = call->server;
    const struct tls_connection *tls = net_tls(call->connection->net);
    if (tls != NULL && tls_is_plain(tls) && !server->options.is_for_peers) {
        h2_call_end(call, H2_FAILED_PRECONDITION, "this port speaks TLS");
    } else if (call->header_bytes > server->options.metadata_bytes_max) {
        h2_call_end(call, H2_RESOURCE_EXHAUSTED, "the request's metadata are too large");
    } else if (call->path == NULL || buf_failed(&call->metadata) || !hold_headers(call)) {
        h2_call_end_for_memory(call);
    } else if (!call->is_post) {
        h2_call_refuse(call, "405", "a gRPC call is a POST");
    } else if (!call->is_grpc) {
        h2_call_refuse(call, "415", "the content-type is not application/grpc");
    } else if (call->is_timeout_bad) {
        h2_call_end(call, H2_INTERNAL, "malformed grpc-timeout");
    } else if (call->encoding == H2_ENCODING_UNKNOWN) {
        refuse_encoding(call);
    } else {
        watch_deadline(call);
        start_waiting(call);
        server->handler.on_call(server->handler.context, call);
        CHECK(call->is_accepted || is_over(call));
        return;
    }
    drop_headers(call);
}

void h2_call_accept(struct h2_call *call, const struct h2_call_events *events)
{
    CHECK(net_is_current(call->server->loop));
    CHECK(!call->is_accepted);
    call->events = *events;
    call->is_accepted = true;
    if (events->is_patient) {
        h2_call_stop_waiting(call);
    }
}

/* ---- messages ---- */

static bool hold(struct h2_call *call, uint64_t bytes, bool is_large)
{
    if (call->is_trusted) {
        return true;
    }
    bool is_stranger = call->server->options.is_for_peers;
    if (is_stranger && call->held_bytes - call->base_bytes + bytes <= HELLO_BYTES) {
        h2_take_over(call->connection, bytes);
    } else if ((is_stranger && !h2_stranger_may_hold(call->connection, bytes)) ||
               !h2_take(call->connection, bytes, is_large)) {
        h2_call_refuse_input(call, h2_no_memory(call));
        return false;
    }
    call->held_bytes += bytes;
    return true;
}

static void consume(struct h2_call *call, size_t size)
{
    (void)nghttp2_session_consume_stream(call->connection->session, call->stream_id, size);
}

static void give_message(struct h2_call *call, struct bytes message)
{
    call->is_receiving = false;
    if (!call->events.ends_with_half_close) {
        h2_call_stop_waiting(call);
    }
    call->given_bytes = message.size > SMALL_MESSAGE_BYTES ? message.size - SMALL_MESSAGE_BYTES : 0;
    call->events.on_message(call, message, call->events.context);
    call->given_bytes = 0;
}

static void give_packed(struct h2_call *call, struct bytes packed)
{
    struct h2_server *server = call->server;
    size_t allowed = server->options.inflated_bytes_max != 0 ? server->options.inflated_bytes_max
                                                             : server->options.receive_bytes_max;
    size_t ordinary = ORDINARY_RATIO * packed.size + SMALL_MESSAGE_BYTES;
    bool is_limited = server->inflated_bytes >= ROUND_INFLATED_BYTES &&
                      call->connection->inflated_bytes >= OWN_INFLATED_BYTES && ordinary < allowed;
    size_t most = is_limited ? ordinary : allowed;
    struct buf plain;
    buf_init(&plain, most);
    int rc = packed.size > 0 ? gzip_inflate(packed, &plain) : 0;
    size_t inflated = rc == ERR_FULL ? most : plain.size;
    server->inflated_bytes += inflated;
    call->connection->inflated_bytes += inflated;
    if (rc == ERR_CORRUPT) {
        refuse_input(call, H2_INTERNAL, "the message cannot be decompressed");
    } else if (rc == ERR_FULL && !is_limited) {
        refuse_input(call, H2_RESOURCE_EXHAUSTED, "the message is too large when decompressed");
    } else if (rc != 0) {
        h2_call_refuse_input(call, h2_no_memory(call));
    } else if (hold(call, plain.size, plain.size > LARGE_BYTES)) {
        give_message(call, plain.size > 0 ? buf_bytes(&plain) : (struct bytes){"", 0});
    }
    buf_finish(&plain);
}

/* gRPC over HTTP/2, "Compressed-Flag". */
static void give_framed(struct h2_call *call, const uint8_t *frame, size_t size)
{
    struct bytes message = {frame + MESSAGE_PREFIX_BYTES, size};
    if (frame[0] == 0) {
        give_message(call, message);
    } else if (call->encoding == H2_DEFLATED) {
        give_packed(call, message);
    } else {
        refuse_input(call, H2_INTERNAL, "a compressed message without a grpc-encoding");
    }
}

static size_t framed_size(const uint8_t *prefix)
{
    return (size_t)prefix[1] << 24 | (size_t)prefix[2] << 16 | (size_t)prefix[3] << 8 | prefix[4];
}

static void refuse_too_large(struct h2_call *call, uint64_t size)
{
    call->server->handler.on_too_large(call->server->handler.context, call, size);
    CHECK(drops_input(call));
}

/* Returns false if the message will not be read or the call was ended. */
static bool check_prefix(struct h2_call *call, const uint8_t *prefix)
{
    size_t size = framed_size(prefix);
    if (prefix[0] > 1) {
        refuse_input(call, H2_INTERNAL, "the message's first byte is neither 0 nor 1");
        return false;
    }
    if (size > call->server->options.receive_bytes_max) {
        if (size <= call->server->options.discard_bytes_max) {
            call->too_large = call->discard_left = size;
        } else {
            refuse_too_large(call, size);
        }
        return false;
    }
    return true;
}

/* Returns the bytes taken. */
static size_t discard(struct h2_call *call, size_t size)
{
    size_t taken = call->discard_left < size ? (size_t)call->discard_left : size;
    call->discard_left -= taken;
    if (call->discard_left == 0) {
        refuse_too_large(call, call->too_large);
    }
    return taken;
}

/* Returns how many of the next `size` bytes belong to the message that `partial` begins. */
static size_t wanted(const struct h2_call *call, size_t size)
{
    size_t have = call->partial.size;
    size_t whole = MESSAGE_PREFIX_BYTES;
    if (have >= MESSAGE_PREFIX_BYTES) {
        whole += framed_size(call->partial.data);
    }
    return whole - have < size ? whole - have : size;
}

/* Takes bytes of an incomplete message. Returns their number; 0: the call was ended. */
static size_t gather(struct h2_call *call, const uint8_t *data, size_t size)
{
    size_t count = wanted(call, size);
    start_waiting(call);
    if (call->partial.size + count > SMALL_MESSAGE_BYTES && !hold(call, count, true)) {
        return 0;
    }
    buf_append(&call->partial, data, count);
    if (buf_failed(&call->partial)) {
        h2_call_refuse_input(call, h2_no_memory(call));
        return 0;
    }
    if (call->partial.size < MESSAGE_PREFIX_BYTES) {
        return count;
    }
    if (call->partial.size == MESSAGE_PREFIX_BYTES && !check_prefix(call, call->partial.data)) {
        buf_reset(&call->partial);
        return count;
    }
    size_t message_size = framed_size(call->partial.data);
    if (call->partial.size == MESSAGE_PREFIX_BYTES + message_size) {
        struct buf whole = call->partial;
        memset(&call->partial, 0, sizeof(call->partial));
        buf_init(&call->partial, whole.max_bytes);
        give_framed(call, whole.data, message_size);
        buf_finish(&whole);
    }
    return count;
}

/* Takes a message that is complete in `data`, in place. Returns its bytes; 0: it is incomplete, or
 * the call was ended. */
static size_t take_whole(struct h2_call *call, const uint8_t *data, size_t size)
{
    if (call->partial.size > 0 || size < MESSAGE_PREFIX_BYTES) {
        return 0;
    }
    if (!check_prefix(call, data)) {
        start_waiting(call); /* for the rest, if it is discarded */
        return MESSAGE_PREFIX_BYTES;
    }
    size_t message_size = framed_size(data);
    if (size - MESSAGE_PREFIX_BYTES < message_size) {
        return 0;
    }
    if (message_size > SMALL_MESSAGE_BYTES && !hold(call, message_size, false)) {
        return 0;
    }
    give_framed(call, data, message_size);
    return MESSAGE_PREFIX_BYTES + message_size;
}

/* Returns how many bytes were handled: it stops when no receive is outstanding. */
static size_t parse(struct h2_call *call, const uint8_t *data, size_t size)
{
    size_t at = 0;
    while (at < size) {
        if (drops_input(call)) {
            return size; /* dropped */
        }
        if (!call->is_receiving) {
            return at;
        }
        if (call->too_large > 0) {
            at += discard(call, size - at);
            continue;
        }
        size_t taken = take_whole(call, data + at, size - at);
        if (taken == 0 && !drops_input(call)) {
            taken = gather(call, data + at, size - at);
        }
        at += taken;
    }
    return at;
}

void h2_call_feed(struct h2_call *call, const uint8_t *data, size_t size)
{
    size_t taken = 0;
    if (call->backlog.size == 0) {
        call->is_feeding = true;
        taken = parse(call, data, size);
        call->is_feeding = false;
        consume(call, taken);
    }
    if (taken < size && hold(call, size - taken, true)) {
        /* The stream's window bounds this, since the bytes are not consumed. */
        buf_append(&call->backlog, data + taken, size - taken);
        if (buf_failed(&call->backlog)) {
            h2_call_refuse_input(call, h2_no_memory(call));
        }
    }
    advance(call);
}

/* In a stream of requests, a receive says that those before it were handled. */
static void release_handled(struct h2_call *call)
{
    uint64_t needed = call->base_bytes + call->partial.size + call->backlog.size;
    if (call->is_submitted && call->is_receiving && call->held_bytes > needed) {
        h2_give(call->connection, call->held_bytes - needed);
        call->held_bytes = needed;
    }
}

static void parse_backlog(struct h2_call *call)
{
    struct buf backlog = call->backlog;
    memset(&call->backlog, 0, sizeof(call->backlog));
    call->is_feeding = true;
    size_t taken = parse(call, backlog.data, backlog.size);
    call->is_feeding = false;
    consume(call, taken);
    h2_connection_mark(call->connection); /* the client may wait for this window */
    buf_append(&call->backlog, backlog.data + taken, backlog.size - taken);
    buf_finish(&backlog);
    if (buf_failed(&call->backlog)) {
        h2_call_refuse_input(call, h2_no_memory(call));
    }
}

/* Handles what waited for a receive. */
static void advance(struct h2_call *call)
{
    if (call->is_feeding) {
        return;
    }
    release_handled(call);
    if (call->backlog.size > 0 && (call->is_receiving || drops_input(call))) {
        parse_backlog(call);
        release_handled(call);
    }
    bool is_at_end = call->is_half_closed || call->is_input_refused;
    if (!is_at_end || !call->is_receiving || call->backlog.size > 0) {
        return;
    }
    if (call->too_large > 0 && !drops_input(call)) {
        refuse_too_large(call, call->too_large);
    } else if (call->partial.size > 0) {
        refuse_input(call, H2_INTERNAL, "half-closed in the middle of a message");
    }
    if (!is_over(call)) {
        call->is_receiving = false;
        h2_call_stop_waiting(call);
        call->events.on_half_close(call, call->events.context);
    }
}

void h2_call_half_close(struct h2_call *call)
{
    call->is_half_closed = true;
    advance(call);
}

void h2_call_linger(struct h2_call *call)
{
    h2_call_stop_waiting(call);
    if (call->server->options.is_for_peers) {
        h2_call_reset(call);
        return;
    }
    call->linger_ns = h2_now_ns(call->server);
    list_push_back(&call->server->lingering, &call->linger_link);
    h2_check_at(call->server,
                atomic_load(&call->server->is_closing) ? 0 : call->linger_ns + LINGER_NS);
}

/* RFC 9113 8.1: the answer is complete, and the rest of the request is not needed. */
void h2_call_reset(struct h2_call *call)
{
    list_remove(&call->linger_link);
    (void)nghttp2_submit_rst_stream(call->connection->session, NGHTTP2_FLAG_NONE, call->stream_id,
                                    NGHTTP2_NO_ERROR);
    h2_connection_mark(call->connection);
}

void h2_call_receive(struct h2_call *call)
{
    CHECK(net_is_current(call->server->loop));
    CHECK(call->is_accepted);
    CHECK(!call->is_receiving);
    if (call->connection == NULL || is_over(call)) {
        return;
    }
    call->is_receiving = true;
    advance(call);
}

/* ---- properties ---- */

void h2_call_postpone(struct h2_call *call)
{
    h2_call_stop_waiting(call);
}

bool h2_call_continue(struct h2_call *call)
{
    if (!is_over(call) && call->events.ends_with_half_close) {
        start_waiting(call);
    }
    return !is_over(call);
}

const char *h2_call_path(const struct h2_call *call)
{
    return call->path;
}

uint64_t h2_call_deadline_ns(const struct h2_call *call)
{
    return call->deadline_ns;
}

struct bytes h2_call_next_metadata(const struct h2_call *call, const char *key, size_t *at)
{
    while (*at < call->metadata.size) {
        const char *name = (const char *)call->metadata.data + *at;
        *at += strlen(name) + 1;
        uint32_t size = load_u32(call->metadata.data + *at);
        *at += sizeof(size) + size;
        if (strcmp(name, key) == 0) {
            return (struct bytes){call->metadata.data + *at - size, size};
        }
    }
    return (struct bytes){NULL, 0};
}

struct bytes h2_call_authorization(const struct h2_call *call)
{
    return call->authorization_size > 0
               ? (struct bytes){call->authorization, call->authorization_size}
               : h2_call_metadata(call, "authorization");
}

struct bytes h2_call_metadata(const struct h2_call *call, const char *key)
{
    size_t at = 0;
    return h2_call_next_metadata(call, key, &at);
}

bool h2_call_is_encrypted(const struct h2_call *call)
{
    const struct net_connection *net = call->connection != NULL ? call->connection->net : NULL;
    return net != NULL && net_tls(net) != NULL && tls_is_open(net_tls(net));
}

const struct tls_client *h2_call_client(const struct h2_call *call)
{
    return h2_call_is_encrypted(call) ? tls_connection_client(net_tls(call->connection->net))
                                      : NULL;
}

const struct tls_connection *h2_call_tls(const struct h2_call *call)
{
    return h2_call_is_encrypted(call) ? net_tls(call->connection->net) : NULL;
}

uint32_t h2_call_position(const struct h2_call *call)
{
    return call->position;
}

uint32_t h2_call_neighbours(const struct h2_call *call)
{
    return call->connection != NULL ? call->connection->call_count : 0;
}

void h2_call_ask_turn(struct h2_call *call)
{
    CHECK(net_is_current(call->server->loop));
    if (call->connection == NULL || call->has_turn || is_over(call)) {
        return;
    }
    if (list_is_empty(&call->turn_link)) {
        list_push_back(&call->connection->turns, &call->turn_link);
        h2_connection_mark(call->connection);
    }
}
