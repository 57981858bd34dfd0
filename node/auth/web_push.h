/* The cryptography of Web Push: encryption (RFC 8291) and VAPID tokens (RFC 8292). Any thread.
 * Errors: ERR_NOMEM, for every failure of OpenSSL. */
#ifndef RAFTOGRAM_AUTH_WEB_PUSH_H
#define RAFTOGRAM_AUTH_WEB_PUSH_H

#include "base/buf.h"

#define WEB_PUSH_POINT_BYTES 65 /* of P-256, uncompressed */
#define WEB_PUSH_SCALAR_BYTES 32
#define WEB_PUSH_AUTH_BYTES 16
#define WEB_PUSH_SALT_BYTES 16
#define WEB_PUSH_CONTENT_BYTES_MAX 3993 /* RFC 8291, 4: the request's body then has 4096 */

struct web_push_key {
    uint8_t point[WEB_PUSH_POINT_BYTES];
    uint8_t scalar[WEB_PUSH_SCALAR_BYTES];
};

[[nodiscard]] int web_push_create_key(struct web_push_key *out);
/* True for an uncompressed point on the curve. */
bool web_push_is_point(struct bytes data);

/* The browser's half of a subscription. */
struct web_push_receiver {
    const uint8_t *point;
    const uint8_t *auth;
};

/* Appends the body of a request, with a key and a salt of its own. */
[[nodiscard]] int web_push_encrypt(const struct web_push_receiver *receiver, struct bytes content,
                                   struct buf *out);
/* The same with given ones, which must never be used again. */
[[nodiscard]] int web_push_encrypt_with(const struct web_push_receiver *receiver,
                                        const struct web_push_key *key,
                                        const uint8_t salt[WEB_PUSH_SALT_BYTES],
                                        struct bytes content, struct buf *out);

/* Appends the value of an Authorization header. `claims` is the token's JSON. */
[[nodiscard]] int web_push_authorize(const struct web_push_key *key, struct bytes claims,
                                     struct buf *out);

#endif
