/* How the methods that wait for the bucket begin and end. A node runs one of them at a time. */
#ifndef RAFTOGRAM_SERVICES_BUCKET_CALL_H
#define RAFTOGRAM_SERVICES_BUCKET_CALL_H

#include "dispatch/handler.h"

/* For prepare(): checks the token, which is empty or a file's id, and asks for a read barrier. */
[[nodiscard]] bool bucket_call_prepare(struct work *work, const char *page_token);
/* For read(): refuses the call, or runs `run` on a thread that may wait. */
void bucket_call_run(struct work *work, void (*run)(void *work));
/* The end of `run`. Sends the response if the call's status is OK. */
void bucket_call_finish(struct work *work, ProtobufCMessage *response);

#endif
