/* Recognizes hosts that only this machine can reach. Nothing is resolved. A host has no port, and
 * an IPv6 address no brackets. */
#ifndef RAFTOGRAM_BASE_LOOPBACK_H
#define RAFTOGRAM_BASE_LOOPBACK_H

#include "base/buf.h"

/* True for an address in 127.0.0.0/8, and for ::1 in any spelling. */
bool loopback_is_ip(const char *host);
/* The same, and for "localhost" in any case. */
bool loopback_is_host(const char *host);
/* True only for the usual names of this machine: localhost, 127.0.0.1 and ::1. */
bool loopback_is_localhost(const char *host);
/* As loopback_is_host(), for the host of a URL, where an IPv6 address has brackets. */
bool loopback_is_url_host(struct bytes host);

#endif
