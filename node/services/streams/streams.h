/* The service `streams`: answers that grow piece by piece. */
#ifndef RAFTOGRAM_SERVICES_STREAMS_H
#define RAFTOGRAM_SERVICES_STREAMS_H

#include "base/buf.h"

#define STREAM_TEXT_BLOCK_ID "streamed_text" /* of the `markdown` block with an answer's text */

extern const struct service streams_service;

/* Returns NULL, or one line that says why the chunks of a piece are refused. Pure. */
const char *streams_find_chunks_error(struct bytes chunks);

#endif
