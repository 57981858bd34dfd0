/* A call as its owner sees it. */
#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/memory.h"
#include "s3/s3_internal.h"

#include <stdlib.h>
#include <string.h>

void s3_enqueue(struct s3_call *call)
{
    call->queued_ns = clock_monotonic_ns(clock_system());
    list_push_back(&call->s3->queues[call->method], &call->link);
    fair_queue_push(&call->s3->turns[call->method], call->events.person, &call->turn);
}

void s3_dequeue(struct s3_call *call)
{
    list_remove(&call->link);
    list_remove(&call->turn);
}

void s3_call_free(struct s3_call *call)
{
    buf_finish(&call->page);
    buf_finish(&call->token);
    free(call);
}

static void start(const struct s3_call *model, const char *key, struct s3_call **out)
{
    const size_t key_size = strspn(key, S3_KEY_CHARACTERS);
    CHECK(key[key_size] == '\0');
    CHECK(key_size > 0);
    CHECK(key_size <= S3_KEY_BYTES_MAX);
    struct s3_call *call = NEW(struct s3_call);
    struct s3 *s3 = model->s3;
    *call = *model;
    memcpy(call->key, key, key_size + 1);
    buf_init(&call->page, S3_PAGE_BYTES_MAX);
    call->rc = S3_RUNNING;
    call->is_awaited = true;
    *out = call;
    pthread_mutex_lock(&s3->lock);
    s3_enqueue(call);
    pthread_mutex_unlock(&s3->lock);
    (void)curl_multi_wakeup(s3->multi);
}

void s3_put(struct s3 *s3, const char *key, int fd, uint64_t size,
            const uint8_t sha256[S3_SHA256_BYTES], const struct s3_events *events,
            struct s3_call **out)
{
    struct s3_call model = {.s3 = s3, .method = S3_PUT, .fd = fd, .size = size, .events = *events};
    memcpy(model.sha256, sha256, S3_SHA256_BYTES);
    start(&model, key, out);
}

void s3_get(struct s3 *s3, const char *key, uint64_t offset, uint64_t size,
            const struct s3_events *events, struct s3_call **out)
{
    CHECK(size > 0);
    const struct s3_call model = {
        .s3 = s3, .method = S3_GET, .offset = offset, .size = size, .events = *events};
    start(&model, key, out);
}

void s3_delete(struct s3 *s3, const char *key, const struct s3_events *events, struct s3_call **out)
{
    const struct s3_call model = {.s3 = s3, .method = S3_DELETE, .events = *events};
    start(&model, key, out);
}

void s3_list(struct s3 *s3, const char *after, size_t shared_bytes, const struct s3_events *events,
             struct s3_call **out)
{
    const struct s3_call model = {
        .s3 = s3, .method = S3_LIST, .size = shared_bytes, .events = *events};
    start(&model, after, out);
}

int s3_list_page(struct s3 *s3, const char *after, size_t shared_bytes, struct bytes token,
                 const struct s3_events *events, struct s3_call **out)
{
    struct s3_call model = {
        .s3 = s3, .method = S3_LIST, .size = shared_bytes, .is_page = true, .events = *events};
    buf_append(&model.token, token.data, token.size);
    if (buf_failed(&model.token)) {
        buf_finish(&model.token);
        return ERR_NOMEM;
    }
    start(&model, after, out);
    return 0;
}

/* Under the lock. */
static size_t drain_ring(struct s3_call *call, uint8_t *out, size_t wanted)
{
    const size_t held = (size_t)(call->received_bytes - call->read_bytes);
    const size_t size = wanted < held ? wanted : held;
    if (size > 0) {
        const size_t capacity = s3_ring_bytes(call);
        const size_t at = call->read_bytes % capacity;
        const size_t first = size < capacity - at ? size : capacity - at;
        memcpy(out, call->ring + at, first);
        memcpy(out + first, call->ring, size - first);
        call->read_bytes += size;
    }
    return size;
}

size_t s3_read(struct s3_call *call, void *out, size_t size)
{
    CHECK(call->method == S3_GET);
    struct s3 *s3 = call->s3;
    size_t taken = 0;
    bool has_work = false;
    pthread_mutex_lock(&s3->lock);
    if (call->rc == S3_RUNNING) {
        taken = drain_ring(call, out, size);
        call->is_awaited = taken < size;
        call->rc = call->read_bytes == call->size ? 0 : S3_RUNNING;
        const bool is_parked = !call->has_slot && list_is_empty(&call->link);
        if (is_parked) {
            s3_enqueue(call);
        }
        has_work = is_parked || call->rc == 0 || s3_may_resume(call);
    }
    pthread_mutex_unlock(&s3->lock);
    if (has_work) {
        (void)curl_multi_wakeup(s3->multi);
    }
    return taken;
}

int s3_poll(struct s3_call *call)
{
    pthread_mutex_lock(&call->s3->lock);
    const int rc = call->rc;
    pthread_mutex_unlock(&call->s3->lock);
    return rc;
}

bool s3_is_damage(int rc)
{
    return rc == ERR_NOT_FOUND || rc == ERR_CORRUPT;
}

const char *s3_error(const struct s3_call *call)
{
    return call->error;
}

void s3_close(struct s3_call *call)
{
    if (call == NULL) {
        return;
    }
    struct s3 *s3 = call->s3;
    pthread_mutex_lock(&s3->lock);
    const bool has_slot = call->has_slot;
    call->is_closed = true;
    s3_dequeue(call);
    pthread_mutex_unlock(&s3->lock);
    if (has_slot) {
        (void)curl_multi_wakeup(s3->multi);
    } else {
        s3_call_free(call);
    }
}
