/* Fairness on the peers' port. A member is a stranger until its first message is handled, so the
 * bounds must not close the door: each falls on the address that uses most. */
#include "h2/h2_internal.h"

#include "base/accept.h"
#include "base/clock.h"
#include "base/table_hash.h"

#include <string.h>

#define SHORT_MAX 6u      /* strangers on the descriptors that clients leave alone */
#define HANDSHAKES_MAX 50 /* of an address in a second; a node begins a few */
#define ADDRESS_SHARE 4u  /* one address uses at most this part of the memory */

bool h2_stranger_may_enter(struct h2_server *server, const struct sockaddr_storage *from)
{
    if (server->tls == NULL) {
        return true;
    }
    if (server->now_ns >= server->visits_until_ns) {
        server->visits_until_ns = server->now_ns + NS_PER_S;
        memset(server->visits, 0, sizeof(server->visits));
    }
    char address[CLIENT_ADDRESS_BYTES_MAX];
    (void)client_address_write(from, address);
    uint8_t *visits =
        &server->visits[table_hash(address, strlen(address)) % sizeof(server->visits)];
    *visits += *visits <= HANDSHAKES_MAX;
    return *visits <= HANDSHAKES_MAX;
}

struct h2_connection *h2_stranger_to_replace(const struct h2_server *server, int fd, uint64_t most)
{
    bool is_short = accept_is_short(fd, ACCEPT_KEPT_BY_CLIENTS);
    struct h2_connection *strangers[H2_STRANGERS_MAX]; /* oldest first */
    size_t count = 0;
    LIST_FOR_EACH (link, &server->connections) {
        struct h2_connection *connection = LIST_ENTRY(link, struct h2_connection, link);
        if (count < H2_STRANGERS_MAX && !connection->is_doomed && connection->trusted_count == 0 &&
            (!is_short || accept_is_short(connection->fd, ACCEPT_KEPT_BY_CLIENTS))) {
            strangers[count++] = connection;
        }
    }
    if (count < (is_short ? SHORT_MAX : most) && count < H2_STRANGERS_MAX) {
        return NULL;
    }
    return h2_first_of_largest_crowd(strangers, count);
}

bool h2_stranger_may_hold(const struct h2_connection *connection, uint64_t bytes)
{
    const struct h2_server *server = connection->server;
    LIST_FOR_EACH (link, &server->connections) {
        const struct h2_connection *other = LIST_ENTRY(link, struct h2_connection, link);
        bytes += h2_is_same_address(connection, other) ? atomic_load(&other->held_bytes) : 0;
    }
    return server->options.memory == NULL ||
           bytes <= server->options.memory->limit_bytes / ADDRESS_SHARE;
}
