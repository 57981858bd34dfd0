/* Derives the content of a request's messages from their layouts (blocks/layout.h). */
#ifndef RAFTOGRAM_SERVICES_LAYOUTS_H
#define RAFTOGRAM_SERVICES_LAYOUTS_H

#include "dispatch/dispatch.h"

struct work;

/* For any request with messages. False: `status` says why not. */
[[nodiscard]] bool layouts_derive(const struct dispatch *dispatch, ProtobufCMessage *request,
                                  struct dispatch_status *status);
/* Wraps the prepare() of such a method. With large layouts `prepare` runs twice: for the call's
 * admission, and then on the parser's thread. That uses work->kept. */
[[nodiscard]] bool layouts_prepare(struct work *work, bool (*prepare)(struct work *work));

#endif
