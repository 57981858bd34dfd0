/* Reads complete, checked requests from bytes of HTTP/1.1. */
#include "http_filter.h"

#include "base/check.h"

#include <string.h>

void http_filter_init(struct http_filter *filter)
{
    *filter = (struct http_filter){.head_bytes_max = HTTP_HEAD_BYTES_MAX};
}

void http_filter_finish(struct http_filter *filter)
{
    buf_finish(&filter->text);
    buf_finish(&filter->content);
}

bool http_filter_has_begun(const struct http_filter *filter)
{
    return (filter->state == HTTP_FILTER_HEAD && filter->text.size > 0) ||
           filter->state == HTTP_FILTER_BODY;
}

void http_filter_refuse(struct http_filter *filter, int status, const char *message)
{
    size_t size = filter->end.size > 0 ? filter->end.size : filter->end.looked;
    http_head_refuse_partial((struct bytes){filter->text.data, size}, status, message,
                             &filter->head);
    filter->state = HTTP_FILTER_REQUEST;
}

/* Empty lines before a request are ignored: RFC 9112, 2.2. */
static void drop_empty_lines(struct buf *text)
{
    size_t size = 0;
    while (size + 1 < text->size && text->data[size] == '\r' && text->data[size + 1] == '\n') {
        size += 2;
    }
    if (size > 0) {
        memmove(text->data, text->data + size, text->size - size);
        buf_cut(text, text->size - size);
    }
}

/* Takes the bytes that fit into the head, and looks for its end. */
static size_t take_head(struct http_filter *filter, struct bytes in)
{
    struct buf *text = &filter->text;
    if (text->capacity == 0) {
        buf_init(text, filter->head_bytes_max);
    }
    size_t room = filter->head_bytes_max - text->size;
    size_t taken = in.size < room ? in.size : room;
    const char *end = memmem(in.data, taken, "\r\n\r\n", 4); /* so that no body makes `text` grow */
    taken = end != NULL ? (size_t)(end - (const char *)in.data) + 4 : taken;
    buf_append(text, in.data, taken);
    if (buf_failed(text)) {
        http_filter_refuse(filter, 503, "out of memory: try again later");
        return taken;
    }
    if (filter->end.looked == 0) {
        drop_empty_lines(text);
        if (text->size == 0 || (text->size == 1 && text->data[0] == '\r')) {
            return taken;
        }
    }
    http_head_find_end(buf_bytes(text), &filter->end);
    if (filter->end.fault != NULL) {
        http_filter_refuse(filter, 400, filter->end.fault);
    } else if (filter->end.size > 0) {
        /* What follows it is not taken. */
        size_t behind = text->size - filter->end.size;
        buf_cut(text, filter->end.size);
        taken -= behind;
        http_head_read(buf_bytes(text), &filter->head);
        filter->state = HTTP_FILTER_REQUEST;
    } else if (text->size == filter->head_bytes_max) {
        http_head_refuse_large(buf_bytes(text), &filter->head);
        filter->state = HTTP_FILTER_REQUEST;
    }
    return taken;
}

static void await_head(struct http_filter *filter)
{
    buf_finish(&filter->text);
    http_filter_drop_content(filter);
    filter->is_gathered = false;
    filter->is_streamed = false;
    filter->end = (struct http_head_end){0};
    filter->state = HTTP_FILTER_HEAD;
}

/* ---- a body that is wanted ---- */

static void refuse_large_body(struct http_filter *filter)
{
    http_filter_drop_content(filter);
    http_filter_refuse(filter, 413, "the body is too large: limits.max_frame_bytes is the limit");
}

void http_filter_gather(struct http_filter *filter, size_t bytes_max)
{
    CHECK(filter->state == HTTP_FILTER_REQUEST);
    CHECK(!filter->is_gathered);
    filter->is_gathered = true;
    if (filter->head.body_size > bytes_max) {
        refuse_large_body(filter);
        return;
    }
    buf_init(&filter->content, bytes_max);
    http_body_begin(&filter->body, &filter->head);
    if (filter->body.state != HTTP_BODY_DONE) {
        filter->state = HTTP_FILTER_BODY;
    }
}

void http_filter_drop_content(struct http_filter *filter)
{
    buf_finish(&filter->content);
}

static size_t gather(struct http_filter *filter, struct bytes in)
{
    struct bytes data;
    size_t taken = http_body_follow(&filter->body, in, &data);
    if (filter->body.total > filter->content.max_bytes) {
        refuse_large_body(filter);
        return taken;
    }
    buf_append(&filter->content, data.data, data.size);
    if (buf_failed(&filter->content)) {
        http_filter_drop_content(filter);
        http_filter_refuse(filter, 503, "out of memory: try again later");
    } else if (filter->body.state == HTTP_BODY_FAULTY) {
        http_filter_drop_content(filter);
        http_filter_refuse(filter, 400, "a chunk of the body is faulty");
    } else if (filter->body.state == HTTP_BODY_DONE) {
        filter->state = HTTP_FILTER_REQUEST;
    }
    return taken;
}

void http_filter_stream(struct http_filter *filter)
{
    CHECK(filter->state == HTTP_FILTER_REQUEST);
    CHECK(!filter->is_gathered);
    filter->is_streamed = true;
    http_body_begin(&filter->body, &filter->head);
}

size_t http_filter_pour(struct http_filter *filter, struct bytes in,
                        size_t (*write)(void *context, struct bytes data), void *context)
{
    CHECK(filter->is_streamed);
    struct http_body *body = &filter->body;
    size_t taken = 0;
    while (taken < in.size && body->state != HTTP_BODY_DONE && body->state != HTTP_BODY_FAULTY) {
        const struct http_body before = *body;
        struct bytes rest = {(const char *)in.data + taken, in.size - taken};
        struct bytes data;
        size_t count = http_body_follow(body, rest, &data);
        size_t left = data.size > 0 ? data.size - write(context, data) : 0;
        if (left > 0) {
            /* The data ends what was followed. Goes back, and follows only what was taken. */
            *body = before;
            return taken + http_body_follow(body, (struct bytes){rest.data, count - left}, &data);
        }
        taken += count;
    }
    return taken;
}

/* ---- a body that is not ---- */

static size_t skip(struct http_filter *filter, struct bytes in)
{
    struct bytes data;
    size_t taken = http_body_follow(&filter->body, in, &data);
    if (filter->body.state == HTTP_BODY_DONE) {
        await_head(filter);
    } else if (filter->body.state == HTTP_BODY_FAULTY) {
        http_filter_refuse(filter, 400, "a chunk of the body is faulty");
    } else if (filter->body.total > HTTP_SKIPPED_BYTES_MAX) {
        http_filter_refuse(filter, 413, "the body is too large");
    }
    return taken;
}

size_t http_filter_take(struct http_filter *filter, struct bytes in)
{
    size_t taken = 0;
    while (taken < in.size) {
        struct bytes rest = {(const char *)in.data + taken, in.size - taken};
        switch (filter->state) {
        case HTTP_FILTER_HEAD:
            taken += take_head(filter, rest);
            break;
        case HTTP_FILTER_BODY:
            taken += gather(filter, rest);
            break;
        case HTTP_FILTER_SKIP:
            taken += skip(filter, rest);
            break;
        case HTTP_FILTER_REQUEST:
            return taken;
        }
    }
    return taken;
}

bool http_filter_is_last(const struct http_filter *filter)
{
    const struct http_head *head = &filter->head;
    if (!http_head_is_understood(head) || head->wants_close ||
        (head->minor == 0 && !head->wants_keep_alive)) {
        return true;
    }
    if (filter->is_gathered) {
        return false;
    }
    if (filter->is_streamed) {
        return filter->body.state != HTTP_BODY_DONE;
    }
    /* Only the client knows whether it sends the body that waited for 100. */
    return head->expects_continue || head->body_size > HTTP_SKIPPED_BYTES_MAX;
}

void http_filter_next(struct http_filter *filter)
{
    CHECK(filter->state == HTTP_FILTER_REQUEST);
    struct http_body body = {.state = HTTP_BODY_DONE};
    if (!filter->is_gathered && !filter->is_streamed) {
        http_body_begin(&body, &filter->head);
    }
    await_head(filter);
    if (body.state != HTTP_BODY_DONE) {
        filter->body = body;
        filter->state = HTTP_FILTER_SKIP;
    }
}
