/* The messages in a request of any method. */
#ifndef RAFTOGRAM_DISPATCH_SENDS_H
#define RAFTOGRAM_DISPATCH_SENDS_H

#include "raftogram/v1/messaging.pb-c.h"

/* With so many bytes of layouts, a request passes the parser's thread before it is proposed. */
#define SENDS_OFFLOADED_BYTES_MIN 4096

/* Returns NULL after the last one. */
Raftogram__V1__SendMessageRequest *sends_get(ProtobufCMessage *request, size_t position);
size_t sends_layout_bytes(ProtobufCMessage *request);

#endif
