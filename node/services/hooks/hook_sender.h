/* The `hooks` thread, which delivers outgoing hooks while this node leads and writes their
 * positions into the log. hooks.h has the functions for the daemon. */
#ifndef RAFTOGRAM_SERVICES_HOOK_SENDER_H
#define RAFTOGRAM_SERVICES_HOOK_SENDER_H

#include "services/outbound/outbound.h"

struct hook_sender;

/* Starts no thread yet. */
[[nodiscard]] struct hook_sender *hook_sender_create(struct dispatch *dispatch);
/* The node must have ended all requests. Accepts NULL. */
void hook_sender_destroy(struct hook_sender *sender);
/* Returns a reference to the current targets. Any thread. */
[[nodiscard]] struct outbound_targets *hook_sender_hold_targets(struct hook_sender *sender);

#endif
