/* From the bytes of a connection to its requests, and from the end of a response to the next. */
#include "http1/http1.h"

#include "base/check.h"
#include "base/clock.h"

#define REQUEST_NS (10 * NS_PER_S) /* from the first byte of a request, or of the connection */
#define STALL_MS 60000             /* of a response without progress */
#define UNREAD_BODY_MS 300000      /* how long the rest of a refused streamed body is discarded */
#define CONTINUE "HTTP/1.1 100 Continue\r\n\r\n"
#define AHEAD_NS (20 * NS_PER_MS) /* doubles with each byte, so the prefix lasts for 10 s */
#define READ_BYTES 16384
/* These always fit, so that probes are served. */
#define UNCHARGED_HEAD_BYTES 1024u
#define UNCHARGED_BODY_BYTES 256u
#define SERVED_HEAD_BYTES (8u << 10) /* also without a charge, if it has arrived whole */

static void set_deadline(struct http1 *http, uint64_t after_ns)
{
    net_set_deadline(http->net, net_now_ns(net_loop_of(http->net)) + after_ns);
}

/* ---- memory ---- */

static void attribute(struct http1 *http)
{
    if (http->net != NULL) {
        net_attribute_input(http->net, http->head_bytes + http->body_bytes);
    }
}

static bool charge(struct http1 *http, enum net_arriving kind, size_t *held_bytes, size_t bytes)
{
    if (bytes > *held_bytes && !net_take_input(http->net, kind, *held_bytes, bytes - *held_bytes)) {
        return false;
    }
    *held_bytes = bytes > *held_bytes ? bytes : *held_bytes;
    attribute(http);
    return true;
}

void http1_drop_body(struct http1 *http)
{
    http_filter_drop_content(&http->filter);
    net_give_arriving(http->server->port, NET_BODIES, http->body_bytes);
    http->body_bytes = 0;
    attribute(http);
}

struct buf http1_take_body(struct http1 *http, size_t *charged_bytes)
{
    struct buf body = http->filter.content;
    http->filter.content = (struct buf){0};
    *charged_bytes = http->body_bytes;
    http->body_bytes = 0;
    attribute(http);
    return body;
}

static void drop_charges(struct http1 *http)
{
    http1_drop_body(http);
    net_give_arriving(http->server->port, NET_HEADS, http->head_bytes);
    http->head_bytes = 0;
    attribute(http);
}

static void charge_request(struct http1 *http)
{
    struct http_filter *filter = &http->filter;
    if (filter->text.capacity > UNCHARGED_HEAD_BYTES &&
        !charge(http, NET_HEADS, &http->head_bytes, filter->text.capacity) &&
        (filter->state == HTTP_FILTER_HEAD || filter->text.size > SERVED_HEAD_BYTES)) {
        http_filter_refuse(filter, 503,
                           "this node has no memory left for the headers: try again later");
    } else if (filter->state == HTTP_FILTER_BODY &&
               filter->content.capacity > UNCHARGED_BODY_BYTES &&
               !charge(http, NET_BODIES, &http->body_bytes, filter->content.capacity)) {
        http_filter_refuse(filter, 503,
                           "this node has no memory left for the body: try again later");
        http1_drop_body(http);
    }
}

/* ---- streamed bodies ---- */

static void end_body(struct http1 *http, const char *error)
{
    http->is_reading = false;
    http->owes_continue = false;
    http->responder->body_end(http->responder, error);
}

static size_t write_body(void *context, struct bytes data)
{
    struct http1_responder *responder = context;
    return responder->body(responder, data);
}

static size_t pour(struct http1 *http, struct bytes bytes)
{
    size_t taken = http_filter_pour(&http->filter, bytes, write_body, http->responder);
    if (http->filter.body.state == HTTP_BODY_DONE) {
        end_body(http, NULL);
    } else if (http->filter.body.state == HTTP_BODY_FAULTY) {
        end_body(http, "a chunk of the body is malformed");
    }
    return taken;
}

void http1_read_body(struct http1 *http, struct http1_responder *responder)
{
    CHECK(http->filter.is_streamed);
    http1_defer(http, responder, NET_NEVER);
    http->is_reading = true;
    net_resume(http->net); /* input may have waited for a login */
    if (http->filter.body.state == HTTP_BODY_DONE) {
        end_body(http, NULL);
    }
}

void http1_resume_body(struct http1 *http)
{
    if (http->owes_continue) {
        http->owes_continue = false;
        net_write(http->net, bytes_of_text(CONTINUE));
    }
    net_resume(http->net);
}

/* ---- requests ---- */

static void ask_for_body(struct http1 *http)
{
    const struct http_head *head = &http->filter.head;
    size_t bytes_max = http->server->handler->head(http);
    if (bytes_max == 0) {
        return;
    }
    if (bytes_max == HTTP1_STREAMED) {
        http->owes_continue = head->expects_continue;
        http_filter_stream(&http->filter);
        return;
    }
    if (head->expects_continue && head->body_size <= bytes_max) {
        net_write(http->net, bytes_of_text(CONTINUE));
    }
    http_filter_gather(&http->filter, bytes_max);
}

static void serve(struct http1 *http)
{
    http->is_busy = true;
    http->is_arriving = false;
    net_set_idle(http->net, false);
    http->server->handler->request(http);
}

static bool is_streaming(const struct http1 *http)
{
    return http->responder != NULL && http->responder->drain != NULL;
}

static size_t on_data(void *state, struct bytes bytes)
{
    struct http1 *http = state;
    struct http_filter *filter = &http->filter;
    size_t taken = 0;
    while (taken < bytes.size && !http->is_busy) {
        taken += http_filter_take(
            filter, (struct bytes){(const char *)bytes.data + taken, bytes.size - taken});
        charge_request(http);
        if (filter->state == HTTP_FILTER_REQUEST && !filter->is_gathered &&
            filter->head.status == 0) {
            ask_for_body(http);
        }
        if (filter->state == HTTP_FILTER_REQUEST) {
            serve(http);
        }
    }
    if (http->is_reading) {
        taken += pour(http, (struct bytes){(const char *)bytes.data + taken, bytes.size - taken});
    }
    if (!http->is_busy) {
        /* It may be evicted, but after those that have been silent for longer. */
        net_set_idle(http->net, false);
        net_set_idle(http->net, true);
    }
    if (!http->is_busy && !http->is_arriving && http_filter_has_begun(filter)) {
        http->is_arriving = true;
        set_deadline(http, REQUEST_NS);
    }
    if (taken < bytes.size && is_streaming(http)) {
        /* Input that waited behind an endless response would hide the client's end. */
        http->is_input_lost = true;
        return bytes.size;
    }
    return taken;
}

void http1_defer(struct http1 *http, struct http1_responder *responder, uint64_t due_ns)
{
    if (responder != http->responder && responder->drain != NULL) {
        net_resume(http->net); /* repeats `ended` if the client left before the stream began */
    }
    http->responder = responder;
    net_set_deadline(http->net, due_ns);
}

static void on_timeout(void *state)
{
    struct http1 *http = state;
    if (http->responder != NULL) {
        http->responder->late(http->responder);
    } else if (http_filter_has_begun(&http->filter)) {
        http_filter_refuse(&http->filter, 408,
                           http->filter.state == HTTP_FILTER_BODY
                               ? "the request's body did not come in time"
                               : "the request's head did not come in time");
        serve(http);
    } else if (!http->is_busy) {
        net_close(http->net);
    }
}

/* ---- ends ---- */

static void complete(struct http1 *http)
{
    http->is_busy = false;
    http->is_written = false;
    http->server->handler->done(http);
    drop_charges(http);
    if (http->is_last || http->is_input_lost) {
        if (http->filter.is_streamed) {
            net_extend_linger(http->net, UNREAD_BODY_MS);
        }
        net_finish(http->net);
        return;
    }
    http_filter_next(&http->filter);
    set_deadline(http, http->server->idle_ms * NS_PER_MS);
    net_set_idle(http->net, true);
    net_resume(http->net);
}

static void on_writable(void *state)
{
    struct http1 *http = state;
    if (http->is_written) {
        complete(http);
    } else if (http->responder != NULL && http->responder->writable != NULL) {
        http->responder->writable(http->responder);
    }
}

static void schedule_ahead(struct http1 *http)
{
    if (HTTP1_STATUS_PREFIX[http->ahead_bytes] != '\0') {
        net_timer_set(&http->ahead_timer,
                      net_now_ns(net_loop_of(http->net)) + (AHEAD_NS << http->ahead_bytes));
    }
}

static void send_ahead(struct net_timer *timer)
{
    struct http1 *http = CONTAINER_OF(timer, struct http1, ahead_timer);
    net_write(http->net, (struct bytes){&HTTP1_STATUS_PREFIX[http->ahead_bytes++], 1});
    schedule_ahead(http);
}

void http1_detect_close(struct http1 *http)
{
    http->detects_close = true;
    net_resume(http->net); /* repeats `ended` if the input has already ended */
}

/* A client that has closed its side still gets its responses, but no stream. */
static void on_ended(void *state, bool has_input)
{
    struct http1 *http = state;
    if (is_streaming(http)) {
        net_close(http->net);
    } else if (http->is_reading && !has_input) {
        end_body(http, "the request ended before the end of its body");
    } else if (http->detects_close && !has_input) {
        schedule_ahead(http);
    } else if (!http->is_busy && !has_input) {
        net_finish(http->net);
    }
}

static void on_goodbye(void *state, enum net_goodbye why)
{
    struct http1 *http = state;
    if (why == NET_DRAIN && is_streaming(http)) {
        http->responder->drain(http->responder);
    }
}

static void on_closed(void *state)
{
    struct http1 *http = state;
    struct http1_responder *responder = http->responder;
    net_timer_set(&http->ahead_timer, NET_NEVER);
    http->net = NULL;
    http->responder = NULL;
    if (responder != NULL && responder->gone != NULL) {
        responder->gone(responder);
    }
    http->server->handler->done(http);
    drop_charges(http);
    http_filter_finish(&http->filter);
    http->server->handler->closed(http);
}

void http1_detach(struct http1 *http)
{
    net_resume(http->net);
    on_closed(http);
}

static const struct net_protocol protocol = {
    .data = on_data,
    .ended = on_ended,
    .writable = on_writable,
    .timeout = on_timeout,
    .goodbye = on_goodbye,
    .closed = on_closed,
    .read_bytes = READ_BYTES,
    .stall_ms = STALL_MS,
};

void http1_open(struct http1 *http, const struct http1_server *server, struct net_connection *net)
{
    http->server = server;
    http->net = net;
    net_timer_init(&http->ahead_timer, net_loop_of(net), send_ahead);
    http_filter_init(&http->filter);
    http->filter.head_bytes_max = server->head_bytes_max;
    net_attach(net, &protocol, http);
    set_deadline(http, REQUEST_NS);
}
