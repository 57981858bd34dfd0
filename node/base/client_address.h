/* The address of a client as text, without its port. */
#ifndef RAFTOGRAM_BASE_CLIENT_ADDRESS_H
#define RAFTOGRAM_BASE_CLIENT_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

#define CLIENT_ADDRESS_BYTES_MAX 48 /* of the text, terminated */

struct sockaddr_storage;

/* An IPv4 address that came over IPv6 is written as IPv4; "" if it is neither. Returns true if the
 * client is on this machine, so that nobody between can listen. */
bool client_address_write(const struct sockaddr_storage *from, char out[CLIENT_ADDRESS_BYTES_MAX]);
/* The port of an IPv4 or IPv6 address. */
uint16_t client_address_port(const struct sockaddr_storage *from);

#endif
