/* SendMessage on one HTTP/2 connection, framed by hand. gRPC's C core, and even nghttp2, would take
 * a large share of the cores that the client shares with the servers. Like gRPC's libraries, it
 * sends its headers once, and then their places in HPACK's table. */
#include "base/check.h"
#include "base/container.h"
#include "base/errors.h"
#include "base/thread.h"
#include "bench/load/requests.h"
#include "bench/load/targets.h"
#include "bench/load/tcp.h"

#include <arpa/inet.h>
#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#define POLL_MS 20
#define FRAME_HEADER_BYTES 9
#define FRAME_BYTES_MAX 16384
#define GRPC_PREFIX_BYTES 5
#define REQUEST_EXTRA_BYTES 256 /* beside the payload, at most */
#define WINDOW_BYTES (1u << 30)
#define HPACK_FIRST_DYNAMIC 62
#define HPACK_TEXT_BYTES_MAX 126 /* whose length takes one byte */

struct call {
    uint32_t stream_id;
    struct operation *operation; /* NULL: the slot is free */
};

struct lean_target {
    struct target base;
    const struct options *options;
    struct request_ids ids;
    pthread_t reader;
    atomic_bool is_ending;

    /* The reader's. */
    nghttp2_hd_inflater *inflater;
    struct buf in;
    uint32_t received_bytes; /* since the last WINDOW_UPDATE */

    pthread_mutex_t lock; /* of the rest */
    struct tcp tcp;
    struct buf out;
    struct list waiting; /* operations, for the server's window */
    bool is_lost;        /* the connection */
    int64_t window_bytes;
    uint32_t next_stream_id;
    uint8_t header_count; /* in HPACK's table */
    struct call *calls;   /* by stream id; an id whose slot is taken is skipped */
    size_t slot_count;
};

struct frame {
    uint8_t type;
    uint8_t flags;
    uint32_t stream_id;
    struct bytes payload;
};

static struct call *slot_of(struct lean_target *target, uint32_t stream_id)
{
    return &target->calls[stream_id / 2 % target->slot_count];
}

/* ---- requests, under the lock ---- */

/* Returns where its payload begins. */
static size_t begin_frame(struct buf *out, uint8_t type, uint8_t flags, uint32_t stream_id)
{
    uint8_t header[FRAME_HEADER_BYTES] = {0, 0, 0, type, flags};
    store_u32(header + 5, htonl(stream_id));
    buf_append(out, header, sizeof(header));
    return out->size;
}

static void end_frame(struct buf *out, size_t start)
{
    CHECK(!buf_failed(out));
    store_u16(out->data + start - FRAME_HEADER_BYTES + 1, htons((uint16_t)(out->size - start)));
}

static void add_frame(struct buf *out, uint8_t type, uint8_t flags, struct bytes payload)
{
    const size_t start = begin_frame(out, type, flags, 0);
    buf_append(out, payload.data, payload.size);
    end_frame(out, start);
}

static void widen_window(struct buf *out, uint32_t bytes)
{
    const uint32_t increment = htonl(bytes);
    add_frame(out, NGHTTP2_WINDOW_UPDATE, 0, (struct bytes){&increment, sizeof(increment)});
}

static void add_headers(struct lean_target *target)
{
    if (target->header_count > 0) {
        for (uint8_t i = target->header_count; i > 0; i--) {
            buf_append_byte(&target->out, (uint8_t)(0x80 | (HPACK_FIRST_DYNAMIC + i - 1)));
        }
        return;
    }
    const struct options *options = target->options;
    const char *const headers[][2] = {
        {":method", "POST"},
        {":scheme", options->ca != NULL ? "https" : "http"},
        {":authority", options->addresses[0]},
        {":path", "/raftogram.v1.Messenger/SendMessage"},
        {"content-type", "application/grpc"},
        {"te", "trailers"},
        {"authorization", options->authorization},
    };
    for (size_t i = 0; i < sizeof(headers) / sizeof(*headers) && headers[i][1] != NULL; i++) {
        buf_printf(&target->out, "\x40%c%s%c%s", (char)strlen(headers[i][0]), headers[i][0],
                   (char)strlen(headers[i][1]), headers[i][1]);
        target->header_count++;
    }
}

static void add_request(struct lean_target *target, struct operation *operation)
{
    struct buf *out = &target->out;
    while (slot_of(target, target->next_stream_id)->operation != NULL) {
        target->next_stream_id += 2;
    }
    const uint32_t stream_id = target->next_stream_id;
    target->next_stream_id += 2;
    *slot_of(target, stream_id) = (struct call){stream_id, operation};
    size_t start = begin_frame(out, NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, stream_id);
    add_headers(target);
    end_frame(out, start);
    start = begin_frame(out, NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, stream_id);
    buf_append(out, (uint8_t[GRPC_PREFIX_BYTES]){0}, GRPC_PREFIX_BYTES);
    request_send(target->options, &target->ids, operation, out);
    end_frame(out, start);
    store_u32(out->data + start + 1, htonl((uint32_t)(out->size - start - GRPC_PREFIX_BYTES)));
    target->window_bytes -= (int64_t)(out->size - start);
}

static void lean_start(struct target *base, struct operation *operation)
{
    struct lean_target *target = CONTAINER_OF(base, struct lean_target, base);
    pthread_mutex_lock(&target->lock);
    list_push_back(&target->waiting, &operation->link);
    pthread_mutex_unlock(&target->lock);
}

static void lean_flush(struct target *base)
{
    struct lean_target *target = CONTAINER_OF(base, struct lean_target, base);
    pthread_mutex_lock(&target->lock);
    for (struct list *link; target->is_lost && (link = list_pop_front(&target->waiting)) != NULL;) {
        struct operation *operation = LIST_ENTRY(link, struct operation, link);
        pthread_mutex_unlock(&target->lock);
        operation->on_done(operation, OUTCOME_ERROR, "the connection is lost");
        pthread_mutex_lock(&target->lock);
    }
    while (!list_is_empty(&target->waiting) &&
           target->window_bytes >= target->options->payload_bytes + REQUEST_EXTRA_BYTES) {
        add_request(target, LIST_ENTRY(list_pop_front(&target->waiting), struct operation, link));
    }
    tcp_write(&target->tcp, &target->out);
    pthread_mutex_unlock(&target->lock);
}

/* ---- responses ---- */

static void end_call(struct lean_target *target, uint32_t stream_id, const char *error)
{
    pthread_mutex_lock(&target->lock);
    struct call *call = slot_of(target, stream_id);
    struct operation *operation = call->stream_id == stream_id ? call->operation : NULL;
    if (operation != NULL) {
        call->operation = NULL;
    }
    pthread_mutex_unlock(&target->lock);
    if (operation != NULL) {
        operation->on_done(operation, error == NULL ? OUTCOME_OK : OUTCOME_ERROR, error);
    }
}

/* Our server neither pads nor continues them. */
static void read_headers(struct lean_target *target, const struct frame *frame)
{
    CHECK((frame->flags & ~NGHTTP2_FLAG_END_STREAM) == NGHTTP2_FLAG_END_HEADERS);
    char error[LOAD_TEXT_BYTES] = "a response without the status OK";
    bool is_ok = false;
    struct bytes rest = frame->payload;
    for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
        nghttp2_nv header;
        ssize_t used =
            nghttp2_hd_inflate_hd2(target->inflater, &header, &flags, rest.data, rest.size, 1);
        CHECK(used >= 0);
        rest = (struct bytes){(const uint8_t *)rest.data + used, rest.size - (size_t)used};
        if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0) {
            continue;
        }
        if (strcmp((const char *)header.name, "grpc-status") == 0) {
            is_ok = strcmp((const char *)header.value, "0") == 0;
        } else if (strcmp((const char *)header.name, "grpc-message") == 0) {
            snprintf(error, sizeof(error), "%s", (const char *)header.value);
        }
    }
    (void)nghttp2_hd_inflate_end_headers(target->inflater);
    if ((frame->flags & NGHTTP2_FLAG_END_STREAM) != 0) {
        end_call(target, frame->stream_id, is_ok ? NULL : error);
    }
}

static void read_control(struct lean_target *target, const struct frame *frame)
{
    const bool wants_ack = (frame->flags & NGHTTP2_FLAG_ACK) == 0;
    pthread_mutex_lock(&target->lock);
    if (frame->type == NGHTTP2_WINDOW_UPDATE && frame->stream_id == 0) {
        target->window_bytes += ntohl(load_u32(frame->payload.data));
    } else if (frame->type == NGHTTP2_SETTINGS && wants_ack) {
        add_frame(&target->out, NGHTTP2_SETTINGS, NGHTTP2_FLAG_ACK, (struct bytes){0});
    } else if (frame->type == NGHTTP2_PING && wants_ack) {
        add_frame(&target->out, NGHTTP2_PING, NGHTTP2_FLAG_ACK, frame->payload);
    }
    pthread_mutex_unlock(&target->lock);
}

static void read_data(struct lean_target *target, const struct frame *frame)
{
    target->received_bytes += (uint32_t)frame->payload.size;
    if (target->received_bytes >= WINDOW_BYTES / 2) {
        pthread_mutex_lock(&target->lock);
        widen_window(&target->out, target->received_bytes);
        pthread_mutex_unlock(&target->lock);
        target->received_bytes = 0;
    }
}

static void read_frames(struct lean_target *target)
{
    struct buf *in = &target->in;
    size_t at = 0;
    while (in->size - at >= FRAME_HEADER_BYTES) {
        const uint8_t *header = in->data + at;
        const size_t size = ntohl(load_u32(header)) >> 8;
        if (in->size - at < FRAME_HEADER_BYTES + size) {
            break;
        }
        const struct frame frame = {
            header[3], header[4], ntohl(load_u32(header + 5)), {header + FRAME_HEADER_BYTES, size}};
        at += FRAME_HEADER_BYTES + size;
        if (frame.type == NGHTTP2_DATA) {
            read_data(target, &frame);
        } else if (frame.type == NGHTTP2_HEADERS) {
            read_headers(target, &frame);
        } else if (frame.type == NGHTTP2_RST_STREAM) {
            end_call(target, frame.stream_id, "the server has reset the stream");
        } else {
            read_control(target, &frame);
        }
    }
    memmove(in->data, in->data + at, in->size - at);
    in->size -= at;
}

/* Puts the calls in flight back among those that wait, which fail from now on. */
static void note_loss(struct lean_target *target)
{
    pthread_mutex_lock(&target->lock);
    target->is_lost = true;
    for (struct call *call = target->calls; call < target->calls + target->slot_count; call++) {
        if (call->operation != NULL) {
            list_push_back(&target->waiting, &call->operation->link);
            call->operation = NULL;
        }
    }
    pthread_mutex_unlock(&target->lock);
}

static void *run_reader(void *context)
{
    struct lean_target *target = context;
    int rc = 0;
    while (rc == 0 && !target->is_ending) {
        if (poll(&(struct pollfd){.fd = target->tcp.fd, .events = POLLIN}, 1, POLL_MS) > 0) {
            pthread_mutex_lock(&target->lock);
            rc = tcp_read(&target->tcp, &target->in);
            pthread_mutex_unlock(&target->lock);
            read_frames(target);
            if (rc != 0) {
                note_loss(target);
            }
            lean_flush(&target->base);
        }
    }
    return NULL;
}

/* ---- life ---- */

static int lean_prepare(struct target *base, uint64_t deadline_ns)
{
    return 0;
}

static void lean_free(struct lean_target *target)
{
    tcp_close(&target->tcp);
    nghttp2_hd_inflate_del(target->inflater);
    buf_finish(&target->in);
    buf_finish(&target->out);
    pthread_mutex_destroy(&target->lock);
    free(target->calls);
    free(target);
}

static void lean_destroy(struct target *base)
{
    struct lean_target *target = CONTAINER_OF(base, struct lean_target, base);
    target->is_ending = true;
    pthread_join(target->reader, NULL);
    lean_free(target);
}

int lean_target_create(const struct options *options, struct target **out)
{
    if (options->payload_bytes + REQUEST_EXTRA_BYTES > FRAME_BYTES_MAX ||
        (options->authorization != NULL && strlen(options->authorization) > HPACK_TEXT_BYTES_MAX)) {
        return ERR_INVALID;
    }
    struct lean_target *target = malloc(sizeof(*target));
    CHECK(target != NULL);
    *target = (struct lean_target){
        .base = {lean_prepare, lean_start, lean_flush, lean_destroy},
        .options = options,
        .ids = request_ids_of_run(),
        .lock = PTHREAD_MUTEX_INITIALIZER,
        .window_bytes = NGHTTP2_INITIAL_CONNECTION_WINDOW_SIZE,
        .next_stream_id = 1,
        .slot_count = 2 * (size_t)options->in_flight,
    };
    list_init(&target->waiting);
    target->calls = calloc(target->slot_count, sizeof(*target->calls));
    CHECK(target->calls != NULL);
    CHECK(nghttp2_hd_inflate_new(&target->inflater) == 0);
    buf_append_text(&target->out, NGHTTP2_CLIENT_MAGIC);
    add_frame(&target->out, NGHTTP2_SETTINGS, 0, (struct bytes){0});
    widen_window(&target->out, WINDOW_BYTES);
    if (tcp_open(&target->tcp, options->addresses[0], options->ca, "h2") != 0 ||
        thread_start(&target->reader, NULL, run_reader, target) != 0) {
        lean_free(target);
        return ERR_IO;
    }
    *out = &target->base;
    return 0;
}
