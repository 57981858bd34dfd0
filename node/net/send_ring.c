/* Many sends in one system call. */
#include "send_ring.h"

#ifdef RAFTOGRAM_HAS_LIBURING

#include "base/check.h"

#include <errno.h>
#include <liburing.h>
#include <stdlib.h>

struct send_ring {
    struct io_uring uring;
    bool has_failed; /* requests are left in it that must never be submitted */
};

struct send_ring *send_ring_create(void)
{
    const unsigned flags = IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN;
    struct send_ring *ring = calloc(1, sizeof(*ring));
    if (ring != NULL && io_uring_queue_init(SEND_RING_SENDS_MAX, &ring->uring, flags) != 0) {
        free(ring);
        return NULL;
    }
    return ring;
}

void send_ring_destroy(struct send_ring *ring)
{
    if (ring != NULL) {
        io_uring_queue_exit(&ring->uring);
        free(ring);
    }
}

static void take_completion(struct send_ring *ring, struct ring_send *sends)
{
    struct io_uring_cqe *completion = NULL;
    int rc;
    do {
        rc = io_uring_wait_cqe(&ring->uring, &completion);
    } while (rc == -EINTR);
    CHECK(rc == 0);
    sends[completion->user_data].sent = completion->res > 0 ? (size_t)completion->res : 0;
    io_uring_cqe_seen(&ring->uring, completion);
}

void send_ring_send(struct send_ring *ring, struct ring_send *sends, size_t count)
{
    CHECK(count <= SEND_RING_SENDS_MAX);
    if (ring == NULL || ring->has_failed) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct io_uring_sqe *request = io_uring_get_sqe(&ring->uring);
        CHECK(request != NULL);
        io_uring_prep_sendmsg(request, sends[i].fd, &sends[i].message, MSG_NOSIGNAL | MSG_DONTWAIT);
        io_uring_sqe_set_data64(request, i);
    }
    int submitted = io_uring_submit(&ring->uring);
    ring->has_failed = submitted != (int)count;
    for (int i = 0; i < submitted; i++) {
        take_completion(ring, sends);
    }
}

#else

struct send_ring *send_ring_create(void)
{
    return NULL;
}

void send_ring_destroy(struct send_ring *ring)
{
}

void send_ring_send(struct send_ring *ring, struct ring_send *sends, size_t count)
{
}

#endif
