/* Base64 (RFC 4648). Threads: any. */
#ifndef RAFTOGRAM_BASE_BASE64_H
#define RAFTOGRAM_BASE_BASE64_H

#include "base/buf.h"

/* Parsing in one of the first three forms accepts only what base64_append() writes. */
enum base64_form {
    BASE64_PADDED,   /* the standard alphabet, with "=" */
    BASE64_UNPADDED, /* the same without "=", as in gRPC metadata and Connect error details */
    BASE64_URL,      /* the URL-safe alphabet without "=", as in tokens */
    /* Parsing only: either alphabet, padded or not. Bits beyond the last byte are ignored, as in
     * Go, Python and browsers. */
    BASE64_ANY,
};

/* The buffer has the error. */
void base64_append(struct buf *out, struct bytes data, enum base64_form form);
/* Appends to `out`, on success only. Errors: ERR_INVALID, ERR_NOMEM (see buf_failed()). */
[[nodiscard]] int base64_parse(struct bytes text, enum base64_form form, struct buf *out);

/* Returns how many bytes base64_decode() writes. */
size_t base64_decoded_size(struct bytes text);
/* As base64_parse(), into the caller's memory. False: `text` is not of this form. */
bool base64_decode(struct bytes text, enum base64_form form, uint8_t *out);

#endif
