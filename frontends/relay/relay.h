/* The relay of calls: a TURN server that passes packets only between participants of one call. Its
 * relayed addresses are made up and have no sockets, so nothing can leave it for another host.
 *
 * It has one loop of its own, to which the HTTP port hands the connections that begin as TURN. */
#ifndef RAFTOGRAM_RELAY_RELAY_H
#define RAFTOGRAM_RELAY_RELAY_H

#include "dispatch/frontend.h"

struct net_port;
struct relay;

#ifdef RAFTOGRAM_FRONTEND_RELAY

/* As the start() of a frontend, but `error` is set only if an address cannot be used. `http` has
 * not started yet. `*out` stays untouched if the relay is off.
 */
[[nodiscard]] int frontend_relay_start(const struct frontend_options *options,
                                       struct net_port *http, struct relay **out, char *error,
                                       size_t error_size);
/* Closes its streams and refuses new allocations. Returns at once. Accepts NULL. */
void frontend_relay_close(struct relay *relay);
/* After the HTTP port has stopped. Frees the relay. Accepts NULL. */
void frontend_relay_stop(struct relay *relay);

#else

#define frontend_relay_start(options, http, out, error, error_size) 0
#define frontend_relay_close(relay) ((void)0)
#define frontend_relay_stop(relay) ((void)0)

#endif

#endif
