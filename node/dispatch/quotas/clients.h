/* What one client may have at once: limits.per_client. A client is the subject of a credential, or
 * the address of a caller without one. Without limits only searches and uploads are counted. */
#ifndef RAFTOGRAM_DISPATCH_CLIENTS_H
#define RAFTOGRAM_DISPATCH_CLIENTS_H

#include "dispatch/service.h"

struct clients;
struct client;

struct clients *clients_create(const struct dispatch_client_limits *limits);
/* Everything that was counted must have been given back. Accepts NULL. */
void clients_destroy(struct clients *clients);

#define CLIENT_SEARCHES_MAX 64
#define CLIENT_UPLOADS_MAX 64

enum client_share {
    CLIENT_CONNECTION,
    CLIENT_CALL,
    CLIENT_SUBSCRIPTION,
    /* A node has few places for these calls, so their limits are fixed. That of uploads applies
     * only to subjects, since an address may be a proxy's. */
    CLIENT_SEARCH,
    CLIENT_UPLOAD,
    CLIENT_SHARES,
};

/* Counts one more. `*out` is for clients_leave(); NULL if nothing is counted. False: the client has
 * too many of them, or too many requests in this second (calls and subscriptions), and `status` is
 * RESOURCE_EXHAUSTED. */
bool clients_enter(struct clients *clients, const struct dispatch_caller *caller,
                   enum client_share share, struct client **out, struct dispatch_status *status);
/* True if the caller is counted as this client, or if `client` is NULL: nothing is counted. */
bool clients_is_caller(const struct client *client, const struct dispatch_caller *caller);
/* Returns how many of these the client has now. */
uint32_t clients_count(struct clients *clients, const struct client *client,
                       enum client_share share);
/* Accepts NULL for `client`. */
void clients_leave(struct clients *clients, struct client *client, enum client_share share);
/* Counts a request that belongs to a call which is counted already: a frame of a stream. */
bool clients_request(struct clients *clients, const struct dispatch_caller *caller,
                     struct dispatch_status *status);
/* True if clients_request() would succeed now. Counts nothing. */
bool clients_may_request(struct clients *clients, const struct dispatch_caller *caller);

#endif
