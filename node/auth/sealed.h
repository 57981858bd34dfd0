/* State that a client keeps for the cluster, and can neither read nor change. Any thread. */
#ifndef RAFTOGRAM_AUTH_SEALED_H
#define RAFTOGRAM_AUTH_SEALED_H

#include "base/buf.h"

#define SEALED_KEY_BYTES 32
#define SEALED_EXTRA_BYTES                                                 \
    28 /* a random nonce, so that equal contents look different, and a tag \
        */

/* Writes `content.size + SEALED_EXTRA_BYTES` bytes. Errors: ERR_NOMEM. */
[[nodiscard]] int sealed_make(const uint8_t key[SEALED_KEY_BYTES], struct bytes content,
                              uint8_t *out);
/* Reads `size + SEALED_EXTRA_BYTES` bytes. False: this key has not made them. */
[[nodiscard]] bool sealed_open(const uint8_t key[SEALED_KEY_BYTES], const uint8_t *sealed,
                               uint8_t *out, size_t size);

#endif
