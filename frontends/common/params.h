/* JSON requests, as the WebSocket and Connect take them: the JSON mapping of the request message,
 * and a few members that are easier to write by hand. `op`, `key` and `value` stand for the command
 * of Propose. `encoding` chooses how messages are answered. */
#ifndef RAFTOGRAM_HTTP_PARAMS_H
#define RAFTOGRAM_HTTP_PARAMS_H

#include "dispatch/dispatch.h"
#include "json/json.h"

#include <stdbool.h>

/* Creates the request message of a method from its params, an object or NULL. `*is_text` is true if
 * messages are to be answered with `text`. On error `fault` gets the reason.
 * Errors: ERR_INVALID, ERR_NOMEM. */
int params_decode(const struct dispatch_method *method, const json_t *params,
                  ProtobufCMessage **out, bool *is_text, struct json_error *fault);

#endif
