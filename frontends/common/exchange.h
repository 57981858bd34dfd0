/* Calls that a frontend makes for its client, one after the other, and whose responses it reads
 * itself. They are repeated while there is no leader or no capacity. For protocols whose commands
 * are not methods. Everything runs on the session's loop. */
#ifndef RAFTOGRAM_COMMON_EXCHANGE_H
#define RAFTOGRAM_COMMON_EXCHANGE_H

#include "common/session.h"

struct exchange;

typedef void exchange_step(struct exchange *exchange);

/* Embedded in the owner's object, and zeroed. */
struct exchange {
    /* The owner's. */
    uint64_t patience_ns; /* how long each call is repeated */
    bool reads_addressee; /* these two: see dispatch_call */
    bool reads_here;
    bool waits_for_rate; /* a call is also repeated after RATE_LIMITED */
    bool needs_capacity; /* the next attempt is not repeated after OVERLOADED; it clears this */
    /* A read whose response finds no memory is not repeated: chains that hold memory would wait for
     * each other. A call with effects clears this. */
    bool holds_pages;
    /* The result of the last call. */
    struct dispatch_status status;
    void *response; /* the method's output, until the next call; NULL: it has failed */
    void *kept;     /* see exchange_keep() */
    /* For a chain of calls, as in lookups.h. */
    const char *channel_id;
    void *context;
    uint64_t sequence;
    void *owner; /* for a chain of such chains */

    struct client_session *session;
    const bool *is_abandoned;
    exchange_step *done;
    exchange_step *next;
    exchange_step *then;
    const struct dispatch_method *method;
    struct buf message;
    uint64_t retry_until_ns;
    struct budget_claim response_claim; /* taken from the budget, as is kept_claim */
    struct budget_claim kept_claim;
    struct net_timer timer;
};

/* `done` runs at the end of each call or chain of calls, and may free the exchange. Once
 * `*is_abandoned` is set, nothing is repeated and chains end early. */
void exchange_init(struct exchange *exchange, struct client_session *session,
                   const bool *is_abandoned, exchange_step *done);
/* Not while a call is running. */
void exchange_finish(struct exchange *exchange);

/* Calls a method as the client. `message` is copied. `next` continues a chain, with another call or
 * with exchange_end(); NULL ends it. Neither it nor `done` runs inside this function. */
void exchange_call(struct exchange *exchange, enum dispatch_method_id method,
                   const ProtobufCMessage *message, exchange_step *next);
void exchange_end(struct exchange *exchange);
/* Has this step follow the next chain, in place of `done`. It continues as `next` does. */
void exchange_then(struct exchange *exchange, exchange_step *then);
/* Moves `response` to `kept`, where it outlasts further calls, and returns it. */
void *exchange_keep(struct exchange *exchange);

/* Returns a copy that dispatch can own, or NULL without memory. */
[[nodiscard]] ProtobufCMessage *client_copy_message(const ProtobufCMessage *message);
bool client_has_reason(const struct dispatch_status *status, const char *reason);
/* True if the same call may succeed later on this node. */
bool client_is_transient(const struct dispatch_status *status);

#endif
