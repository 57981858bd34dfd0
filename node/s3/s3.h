/* A client for one bucket of an S3 store, with libcurl's SigV4. Any thread may call,
 * and only s3_check() and s3_secrets_read() block.
 *
 * All calls run on the client's thread. Each kind of call has its own connections and its own
 * queue, so uploads never delay a download. People take turns in a queue. A call that waits holds
 * under 2 KiB; its owner limits their number. Every call is idempotent. While the store is
 * overloaded, it is attempted again for S3_PATIENCE_MS, and after other temporary errors up to
 * S3_ATTEMPTS_MAX times. It fails when it has made no progress for S3_PATIENCE_MS, and a large put
 * after three times that.
 *
 * Redirects are not followed. The environment's proxies apply, except to loopback. Credentials come
 * from s3_secrets_read() alone. */
#ifndef RAFTOGRAM_S3_S3_H
#define RAFTOGRAM_S3_S3_H

#include "base/buf.h"
#include "base/metric.h"

#include <stddef.h>
#include <stdint.h>

#define S3_KEY_BYTES_MAX 128 /* without the prefix */
#define S3_SHA256_BYTES 32
#define S3_ERROR_BYTES 1024
#define S3_PUTS_MAX 16 /* these three: running at once */
#define S3_GETS_MAX 32
#define S3_DELETES_MAX 8
#define S3_BUFFER_BYTES (1u << 20) /* what a running get has read ahead, at most */
#define S3_PAGE_OBJECTS 1000
#define S3_EMPTY_PAGES_MAX 10000 /* in a row */
#define S3_ATTEMPTS_MAX 4
#define S3_PATIENCE_MS 10000
/* One download can be wrong, so an object counts as missing or damaged only after so many. */
#define S3_READS_MAX 2

struct s3;
struct s3_call;

/* ---- credentials ---- */

/* The credentials, and the CAs to trust. */
struct s3_secrets;

/* Reads the profile `default` of a private file in AWS's format. A `ca_file` of "" stands for the
 * system's CAs. `error` is "PATH: cause; remedy", and quotes no value.
 * Errors: ERR_INVALID, ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int s3_secrets_read(const char *credentials_file, const char *ca_file,
                                  struct s3_secrets **out, char *error, size_t error_size);
/* Accepts NULL. */
void s3_secrets_destroy(struct s3_secrets *secrets);

/* ---- the client ---- */

/* As the configuration has validated them. They must outlive the client. */
struct s3_options {
    const char *endpoint; /* scheme, host and port, without a final slash */
    const char *bucket;
    const char *region;
    const char *prefix;     /* is put before every key */
    uint32_t patience_ms;   /* 0: S3_PATIENCE_MS */
    int niceness;           /* of its thread, unless 0 */
    bool is_quiet;          /* failures are not logged */
    bool is_virtual_hosted; /* the bucket is in the host name, and not in the path */
};

/* Starts the thread, and sends nothing. Takes `secrets`, also on error. Errors: ERR_NOMEM. */
[[nodiscard]] int s3_create(const struct s3_options *options, struct s3_secrets *secrets,
                            struct s3 **out);
/* All calls must be closed. Accepts NULL. */
void s3_destroy(struct s3 *s3);
/* Takes `secrets`, for every attempt from now on. */
void s3_set_secrets(struct s3 *s3, struct s3_secrets *secrets);
/* For a shutdown: every call that runs `grace_ms` from now, or later, fails. The first time counts.
 */
void s3_end_calls(struct s3 *s3, uint32_t grace_ms);
/* Valid until s3_destroy(). */
struct metric_source *s3_metrics(struct s3 *s3);

/* ---- calls ----
 *
 * A key has letters, digits, '-', '_' and '/', and is copied. `*out` is valid until s3_close(). The
 * owner of a call uses it from one thread at a time. Errors: ERR_NOMEM. */

struct s3_events {
    /* s3_poll() has news, or s3_read() has data. Runs on the client's thread with a lock held: it
     * must only signal, and must not take a lock that is held around a function of this header. It
     * may run before the function that started the call returns, but not after s3_close() has. */
    void (*changed)(void *context);
    void *context;
    uint32_t person; /* for whom the call is, as a hash; 0: the node itself */
};

/* Stores the first `size` bytes of `fd`, which is read with pread() and must stay open until
 * s3_close(). A put that failed or was closed early may have stored the object, or may still do so
 * for as long as the store holds the request. */
void s3_put(struct s3 *s3, const char *key, int fd, uint64_t size,
            const uint8_t sha256[S3_SHA256_BYTES], const struct s3_events *events,
            struct s3_call **out);

/* Reads `size` bytes from `offset` on, for s3_read(). `size` is not 0. A broken connection is
 * resumed where it ended. A get that is not read gives up its connection and its buffer, soon if
 * others need them, and continues with the next s3_read(): it may be left alone for any time. */
void s3_get(struct s3 *s3, const char *key, uint64_t offset, uint64_t size,
            const struct s3_events *events, struct s3_call **out);

/* Succeeds also if there is no such object. */
void s3_delete(struct s3 *s3, const char *key, const struct s3_events *events,
               struct s3_call **out);

/* Finds the first object behind the key `after` whose key has the same first `shared_bytes`.
 * After deletions, stores send empty pages that are truncated. The call continues past those. */
void s3_list(struct s3 *s3, const char *after, size_t shared_bytes, const struct s3_events *events,
             struct s3_call **out);
struct s3_object {
    /* "": there is none. A key that this client could not use is cut, and ends with 'z'. */
    char key[S3_KEY_BYTES_MAX + 1];
    uint64_t size_bytes;
};
/* The result of a listing that has succeeded. */
struct s3_object s3_listed(const struct s3_call *call);

/* As s3_list(), but finds up to S3_PAGE_OBJECTS objects. Unless `token` is empty, it says where
 * they begin. It is copied. */
[[nodiscard]] int s3_list_page(struct s3 *s3, const char *after, size_t shared_bytes,
                               struct bytes token, const struct s3_events *events,
                               struct s3_call **out);
/* Takes the next object of a page that has succeeded. Returns false at its end. */
bool s3_page_next(struct s3_call *call, struct s3_object *out);
/* True if more objects may follow that page. */
bool s3_page_is_truncated(const struct s3_call *call);
/* The token for the next page, valid until s3_close(). Some stores send none. */
struct bytes s3_page_token(const struct s3_call *call);
/* True for the errors of a listing that the store does not allow or support. */
bool s3_is_refusal(int rc);

/* Copies the next bytes of a get, and returns how many. If they are fewer than `size`, either
 * s3_poll() reports the end or `changed` follows. */
size_t s3_read(struct s3_call *call, void *out, size_t size);

#define S3_RUNNING 1

/* Returns S3_RUNNING, 0 for success, or an error. A get succeeds once all its bytes were read.
 *   ERR_NOT_FOUND  the bucket has no such object, also if the store reports that as forbidden
 *   ERR_CORRUPT    the object ends before the range does, or the store found that a put does not
 *                  match its SHA-256
 *   ERR_ACCESS     the store refuses the credentials, or its certificate is not trusted
 *   ERR_INVALID    the store rejects the request: no such bucket, another region, a redirect
 *   ERR_CLOSED     s3_end_calls()
 *   ERR_TIMEOUT, ERR_IO, ERR_NOMEM */
[[nodiscard]] int s3_poll(struct s3_call *call);
/* True for the errors of a get, or of the check of its bytes, that blame the object. */
bool s3_is_damage(int rc);
/* Why the call failed, in one line of less than S3_ERROR_BYTES, valid until s3_close(). It names
 * the store, so it is for operators and not for clients. The client logs it, at a limited rate. */
const char *s3_error(const struct s3_call *call);
/* Cancels the call if it is running, and frees it. Accepts NULL. */
void s3_close(struct s3_call *call);

/* Writes, reads and deletes a small object named `key`, tries s3:ListBucket, and waits for that.
 * Errors: those of s3_poll(), with `error` written. ERR_TIMEOUT and ERR_IO mean that the store is
 * unavailable. */
[[nodiscard]] int s3_check(struct s3 *s3, const char *key, char *error, size_t error_size);

#endif
