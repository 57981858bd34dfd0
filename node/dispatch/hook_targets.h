/* The URLs that outgoing hooks may have: webhooks.allowed_hosts. Any thread. */
#ifndef RAFTOGRAM_DISPATCH_HOOK_TARGETS_H
#define RAFTOGRAM_DISPATCH_HOOK_TARGETS_H

#include "dispatch/dispatch.h"

#define HOOK_ORIGIN_BYTES_MAX 288 /* scheme, host and port, terminated */

/* Writes the URL's origin. False: `status` is INVALID_FIELD or HOST_NOT_ALLOWED, and names no more
 * of the URL than that. */
bool hook_targets_allow(struct dispatch *dispatch, const char *url,
                        char origin[HOOK_ORIGIN_BYTES_MAX], struct dispatch_status *status);

#endif
