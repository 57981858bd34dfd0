/* The value of a command that finalizes (finalize.h). */
#ifndef RAFTOGRAM_CHAT_CLUSTER_FINALIZE_VALUE_H
#define RAFTOGRAM_CHAT_CLUSTER_FINALIZE_VALUE_H

#include "base/buf.h"

#include <stdint.h>

#define FINALIZE_BYTES_MAX 16

struct finalize {
    uint64_t format; /* that the cluster uses from now on */
};

void finalize_encode(const struct finalize *finalize, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int finalize_decode(struct bytes value, struct finalize *out);

#endif
