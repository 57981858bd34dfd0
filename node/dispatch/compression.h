/* Which responses a frontend may compress. See docs/design/slow-links.md. */
#ifndef RAFTOGRAM_DISPATCH_COMPRESSION_H
#define RAFTOGRAM_DISPATCH_COMPRESSION_H

#include "dispatch/dispatch.h"

/* A flag of a read's row, beside those of enum method_flag. A compressed size tells how much one
 * part of a text resembles another, so no response may have a credential, or messages of more than
 * one channel. */
#define METHOD_COMPRESSIBLE (1 << 30)

bool dispatch_may_compress(const struct dispatch_method *method);

#endif
