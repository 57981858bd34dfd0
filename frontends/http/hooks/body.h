/* Finds the JSON in the body of a post: all of it, or the form field "payload". Pure. */
#ifndef RAFTOGRAM_HTTP_HOOKS_BODY_H
#define RAFTOGRAM_HTTP_HOOKS_BODY_H

#include "json/json.h"

/* Sets `*root` to an object or an array, which the caller owns, or `*refusal` to a static text. If
 * it sets neither, the body is plain text. Errors: ERR_NOMEM. */
[[nodiscard]] int hook_body_parse(struct bytes body, json_t **root, const char **refusal);

#endif
