/* What the files of this module share. */
#ifndef RAFTOGRAM_RPC_INTERNAL_H
#define RAFTOGRAM_RPC_INTERNAL_H

#include "rpc/rpc.h"

#include <grpc/byte_buffer.h>
#include <grpc/slice.h>
#include <grpc/support/time.h>
#include <stdbool.h>

/* gRPC is not instrumented. These marks tell ThreadSanitizer that writes before the start of an
 * operation are visible after its completion. */
#if defined(__SANITIZE_THREAD__)
#define RPC_TSAN 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define RPC_TSAN 1
#endif
#endif
#ifdef RPC_TSAN
#include <sanitizer/tsan_interface.h>
#define RPC_TSAN_RELEASE(address) __tsan_release(address)
#define RPC_TSAN_ACQUIRE(address) __tsan_acquire(address)
#else
#define RPC_TSAN_RELEASE(address) ((void)(address))
#define RPC_TSAN_ACQUIRE(address) ((void)(address))
#endif

/* What a completion queue returns. Embedded in the operation's object, which CONTAINER_OF()
 * finds. */
struct rpc_tag {
    void (*fn)(struct rpc_tag *tag, bool is_ok);
};

grpc_completion_queue *rpc_loop_queue(struct rpc_loop *loop);
/* Starts operations of a call on the loop's queue. `tag` completes later, on the loop's thread. */
void rpc_loop_start(struct rpc_loop *loop, grpc_call *call, const grpc_op *ops, size_t count,
                    struct rpc_tag *tag);

/* Converts a time. clock.h and gRPC's monotonic clock are the same clock. UINT64_MAX: never. */
gpr_timespec rpc_timespec(uint64_t monotonic_ns);

/* A received message as one run of bytes: in place if it is one uncompressed slice, else joined and
 * decompressed. */
struct rpc_message {
    struct bytes bytes;
    struct buf joined;
};

/* The bytes are valid until rpc_message_finish() and as long as `buffer`. `buffer` NULL gives data
 * NULL; an empty message has data that is not NULL. A failed init owes no finish. Errors: ERR_FULL
 * (more than bytes_max), ERR_CORRUPT (cannot be decompressed), ERR_NOMEM. */
int rpc_message_init(struct rpc_message *message, grpc_byte_buffer *buffer, size_t bytes_max);
void rpc_message_finish(struct rpc_message *message);

struct rpc_status {
    int code; /* GRPC_STATUS_* */
    const char *message;
};

/* Returns the status of a call whose message failed. */
struct rpc_status rpc_message_status(int error);
/* Returns a buffer of one slice with a copy of `bytes`. */
grpc_byte_buffer *rpc_buffer_of_bytes(struct bytes bytes);

grpc_slice rpc_slice_of_bytes(struct bytes bytes);
/* Returns a view into `slice`, which must not move. */
struct bytes rpc_bytes_of_slice(const grpc_slice *slice);
/* Returns the first value of `key`; data NULL if absent. */
struct bytes rpc_metadata_find(const grpc_metadata_array *array, const char *key);
/* Copies a key and a value. Returns false if gRPC would refuse them. */
bool rpc_metadata_copy(const struct rpc_metadata *from, grpc_metadata *to);
void rpc_metadata_unref(grpc_metadata *metadata, size_t count);

/* Sent by rpc_call_send_headers(), so that the client can distinguish an open stream from one that
 * was refused by trailers alone. gRPC reports empty initial metadata for both. */
#define RPC_HEADERS_MARK "raftogram-stream"

/* ---- tls.c ---- */

/* Returns NULL if out of memory. `nodes` outlives the credentials. */
grpc_channel_credentials *rpc_node_credentials(struct tls_nodes *nodes, const char *name);
/* Verifies the certificate of the server of a call. `out` is "" for a plain connection. */
bool rpc_verify_node(grpc_call *call, struct tls_nodes *nodes, struct tls_names *out,
                     char reason[TLS_REASON_BYTES_MAX]);

/* Functions for calls of a channel. */
struct rpc_loop *rpc_channel_loop(const struct rpc_channel *channel);
uint32_t rpc_channel_receive_bytes_max(const struct rpc_channel *channel);
/* Returns NULL if its calls have none. */
const char *rpc_channel_authorization(const struct rpc_channel *channel);
grpc_call *rpc_channel_call_begin(struct rpc_channel *channel, const char *path,
                                  uint64_t deadline_ns);
/* Called as the last use of the channel by a call. */
void rpc_channel_call_over(struct rpc_channel *channel);

#endif
