/* Tells the addresses of the Internet from those of inner networks. Pure. */
#ifndef RAFTOGRAM_FETCH_PUBLIC_ADDRESS_H
#define RAFTOGRAM_FETCH_PUBLIC_ADDRESS_H

struct sockaddr;

/* True only for a globally reachable unicast address. An IPv6 address that carries an IPv4 address
 * is public only if that one is too. */
bool address_is_public(const struct sockaddr *address);

#endif
