/* The request that delivers one notification (RFC 8030, 5), and where it may go. */
#ifndef RAFTOGRAM_SERVICES_PUSH_REQUEST_H
#define RAFTOGRAM_SERVICES_PUSH_REQUEST_H

#include "fetch/fetch.h"
#include "services/push/push_choice.h"

/* True for HTTPS to a listed host, and for plain HTTP to a listed one on loopback. `origin` is that
 * of the endpoint. */
[[nodiscard]] bool push_endpoint_is_allowed(const struct outbound_targets *targets,
                                            const char *endpoint,
                                            const struct fetch_origin *origin);

/* The Authorization header for one push service. Zeroed, or with a `renew_ms` of 0, it is due. */
struct push_token {
    struct buf header;
    int64_t renew_ms;
};

/* Has pointers into itself. */
struct push_request {
    struct fetch_request fetch;
    struct buf body;
    char ttl[32];
    char topic[48];
};

struct push_attempt {
    const struct push_term *term;
    const struct push_subscription *subscription;
    const char *endpoint;
    const struct fetch_origin *origin;
    struct push_token *token; /* is renewed when it is due */
    const struct push_choice *choice;
    bool is_short; /* without names and text */
};

/* `out` is zeroed, and the caller finishes its body in every case. Errors: those of the store. */
[[nodiscard]] int push_request_make(const struct push_attempt *attempt, struct push_request *out);

#endif
