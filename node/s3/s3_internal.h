/* The client's state. Owners queue calls (call.c). The thread (client.c) gives each a slot, in
 * which it makes one attempt after the other (attempt.c), as retry.c and probe.c decide. */
#ifndef RAFTOGRAM_S3_INTERNAL_H
#define RAFTOGRAM_S3_INTERNAL_H

#include "base/buf.h"
#include "base/fair_queue.h"
#include "base/log_limit.h"
#include "s3/request.h"

#include <openssl/md5.h>
#include <pthread.h>

#define S3_SLOTS (S3_PUTS_MAX + S3_GETS_MAX + S3_DELETES_MAX + 1) /* the last is for listings */
#define S3_ERROR_BODY_BYTES 4096
#define S3_PAGE_BYTES_MAX (4u << 20)
#define S3_KEY_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_/"

/* The keys of probe.c. They sort before the ownership markers, and no listing reaches them. */
#define S3_PRESENT_KEY "owner-0"
#define S3_ABSENT_KEY "owner-00"

/* What a forbidden get requests next. */
enum s3_probe {
    S3_PROBE_NONE,
    S3_PROBE_READ_ABSENT,
    S3_PROBE_READ_PRESENT,
    S3_PROBE_WRITE_PRESENT,
    S3_PROBE_READ_WRITTEN,
    S3_PROBE_DONE, /* its own object again, which is missing if it is still forbidden */
};

struct s3_call {
    /* Constant. */
    struct s3 *s3;
    enum s3_method method;
    char key[S3_KEY_BYTES_MAX + 1];
    int fd;
    uint8_t sha256[S3_SHA256_BYTES];
    uint64_t offset;
    uint64_t size; /* of a listing: how much of `key` the listed key must share */
    bool is_page;
    struct s3_events events;
    /* Under the lock. A running call that has no slot and is in no queue is a parked get. */
    struct list link; /* in s3.queues, */
    struct list turn; /*   and then in s3.turns too */
    uint64_t queued_ns;
    bool has_slot; /* then the thread frees it */
    bool is_closed;
    int rc;
    char error[S3_ERROR_BYTES];
    struct buf token; /* of a listing's next page; the thread's until the call has ended */
    struct buf page;  /* likewise: the response, with a NUL behind it */
    size_t page_offset;
    /* Of a get. The ring holds the bytes from `read_bytes` up to `received_bytes`. */
    uint8_t *ring;
    uint64_t read_bytes;
    uint64_t received_bytes;
    bool is_awaited; /* the owner waits for data */
    bool is_paused;  /* libcurl waits for space */
};

/* The thread's. */
struct s3_slot {
    struct s3_call *call; /* NULL: free */
    uint64_t turn_ns;     /* when a get first had to wait for its owner; 0: not yet */
    uint64_t progress_ns;
    uint64_t retry_ns;
    int failures; /* these three: since the last data */
    int overloads;
    uint64_t overload_ns; /* when the first one was */
    int pages;            /* that a listing has read */
    enum s3_probe probe;
    struct s3_outcome denial; /* that the probes look into */
    bool uses_md5;            /* these four: of a put */
    uint64_t hashed_bytes;
    MD5_CTX hashing;
    uint8_t md5[MD5_DIGEST_LENGTH];
    /* Of the attempt. */
    CURL *easy; /* NULL: there is none */
    struct curl_slist *headers;
    int fd;            /* a copy of a put's, which its owner may close at any time */
    uint64_t position; /* in the object */
    bool has_body;
    bool is_object;            /* the response's body, as opposed to an error */
    struct s3_outcome outcome; /* set early if a callback ends the attempt */
    size_t body_size;
    char body[S3_ERROR_BODY_BYTES + 1];
    char curl_error[CURL_ERROR_SIZE];
};

struct s3_counts {
    uint64_t requests;
    uint64_t failures;
};

struct s3 {
    struct s3_options options;
    struct metric_source metrics;
    CURLM *multi;
    pthread_t thread;
    pthread_mutex_t lock;
    /* Under the lock. */
    struct list queues[S3_METHODS]; /* the oldest first */
    struct fair_queue turns[S3_METHODS];
    uint64_t end_ns; /* of all calls */
    struct s3_secrets *new_secrets;
    struct s3_counts counts;
    bool is_stopping;
    /* The thread's. */
    struct s3_secrets *secrets;
    bool needs_md5; /* the store has accepted a put only with it */
    struct log_limit log_limit;
    struct s3_slot slots[S3_SLOTS];
};

static inline size_t s3_ring_bytes(const struct s3_call *call)
{
    return call->size < S3_BUFFER_BYTES ? (size_t)call->size : S3_BUFFER_BYTES;
}

/* Under the lock. Waiting for half of the ring saves wake-ups. */
static inline bool s3_may_resume(const struct s3_call *call)
{
    return call->is_paused && call->received_bytes - call->read_bytes <= S3_BUFFER_BYTES / 2;
}

static inline bool s3_is_probing(const struct s3_slot *slot)
{
    return slot->probe != S3_PROBE_NONE && slot->probe != S3_PROBE_DONE;
}

/* ---- call.c: under the lock ---- */

void s3_enqueue(struct s3_call *call);
/* Accepts a call that is in no queue. */
void s3_dequeue(struct s3_call *call);
void s3_call_free(struct s3_call *call);

/* ---- listing.c: on the thread ---- */

void s3_listing_write_query(const struct s3_call *call, struct buf *out);
/* Takes the token of a successful response, or sets the slot's outcome to an error. */
void s3_listing_judge(struct s3_slot *slot);
/* Returns true if the call is a listing that goes on with its next page. */
bool s3_listing_advance(struct s3_slot *slot);

/* ---- retry.c and probe.c: on the thread, after an attempt ---- */

/* Returns true, with `retry_ns` set, if the call makes another attempt. */
bool s3_retry_plan(struct s3 *s3, struct s3_slot *slot, uint64_t now_ns);
/* Returns true if the call goes on with another request. Otherwise the slot has its outcome. */
bool s3_probe_advance(struct s3_slot *slot);

/* ---- attempt.c: on the thread, without the lock ---- */

/* Returns false, with the slot's outcome set, if the attempt could not start. A put that uses MD5
 * first hashes one slice in each call, and has no `easy` until that is done. */
bool s3_attempt_start(struct s3 *s3, struct s3_slot *slot);
/* Sets the slot's outcome from libcurl's result. */
void s3_attempt_judge(struct s3_slot *slot, CURLcode code);
/* Does nothing if the slot has no attempt. */
void s3_attempt_end(struct s3 *s3, struct s3_slot *slot);

#endif
