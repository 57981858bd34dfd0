/* Percent-encoding (RFC 3986, 2.1). */
#ifndef RAFTOGRAM_BASE_PERCENT_H
#define RAFTOGRAM_BASE_PERCENT_H

#include "base/buf.h"

#define PERCENT_ESCAPE_BYTES 3

/* Appends `text` with everything but letters, digits and "-._~" escaped. */
void percent_append(struct buf *out, struct bytes text);
/* Appends the escape of one byte, for a syntax that leaves other characters as they are. */
void percent_append_escape(struct buf *out, uint8_t byte);

/* Returns the byte for which the escape at `offset` stands, or -1 if no escape begins there. */
[[nodiscard]] int percent_escape_at(struct bytes text, size_t offset);

#endif
