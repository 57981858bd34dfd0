/* One socket, as a protocol of node/net. Everything runs on its loop. It holds at most one batch of
 * events, and asks for the next when the client has taken that one.
 *
 * Reading order: socket.c (life and frames), delivery.c, references.c, envelopes.c (Slack's JSON),
 * acks.c, output.c. */
#ifndef RAFTOGRAM_SLACK_SOCKET_INTERNAL_H
#define RAFTOGRAM_SLACK_SOCKET_INTERNAL_H

#include "base/clock.h"
#include "common/errand.h"
#include "slack/messages.h"
#include "slack/socket/socket.h"
#include "ws/engine.h"

#define SOCKET_PING_NS (10 * NS_PER_S) /* clients give up after 30 s without one */
#define SOCKET_SILENCE_NS (25 * NS_PER_S)
#define SOCKET_CLOSE_WAIT_NS (5 * NS_PER_S)
#define SOCKET_ACK_BYTES_MAX (256u << 10)
#define SOCKET_OPEN_INTERACTIONS_MAX 4096 /* whose acknowledgements can still have a payload */
#define SOCKET_ANSWERS_MAX 32             /* payloads that are being sent; then reading pauses */

struct delivery {
    struct slack_batch *batch; /* NULL: none */
    struct budget_claim claim;
    size_t next;   /* the first event that is not sent */
    json_t *later; /* of a change: the message after it */
    struct slack_messages messages;
    struct exchange exchange;
    struct errand errand; /* these two: for references.c */
    struct slack_ts thread_ts;
    bool is_interaction_unsent;
    bool is_asked;
};

struct socket {
    struct client_session session; /* referenced by the delivery, and by answers */
    struct slack_service *service;
    struct net_connection *net; /* NULL once the connection is gone */
    struct ws_engine engine;
    struct slack_stream *stream; /* NULL once it is closing */
    struct net_task task;        /* after news of the stream, and last of all */
    struct ticket_signer signer;
    struct delivery delivery;
    struct list interactions; /* sent and not acknowledged, oldest first */
    size_t interaction_count;
    size_t answer_count;
    struct buf message;   /* the received part of one */
    size_t message_bytes; /* taken from the budget for it */
    uint64_t message_ns;  /* when that began */
    uint64_t envelope_count;
    uint64_t heard_ns;
    uint64_t ping_ns; /* when the next is due */
    bool is_greeted;
    bool is_closing; /* a close frame was sent */
    bool is_close_received;
    char base_url[];
};

static inline const char *socket_bot_id(const struct socket *socket)
{
    return dispatch_identify(socket->session.caller.principal).subject;
}

/* ---- output.c ---- */

/* Takes ownership. NULL stands for a lack of memory, which closes the socket. */
void socket_send(struct socket *socket, json_t *message);
/* Ends the stream, and sends a close frame. Only the first call counts. */
void socket_close(struct socket *socket, int code, const char *reason);
/* The same after Slack's `disconnect`, with one of its reasons. */
void socket_disconnect(struct socket *socket, const char *why, int code, const char *reason);

/* ---- envelopes.c: each returns a new value, or NULL without memory ---- */

json_t *envelope_of_hello(const struct socket *socket, uint32_t socket_count);
/* `message` is what slack_describe_messages() has made of the entry, of a pressed message, or of a
 * changed one, which was `previous` before. Otherwise they are NULL. */
json_t *envelope_of_event(struct socket *socket, const struct slack_batch *batch,
                          const struct slack_event *event, json_t *message, json_t *previous);
bool envelope_read_id(const char *id, struct slack_event_key *out);
void envelope_describe_interaction(const struct slack_batch *batch, struct ticket_response *out);
/* Returns an interaction's response_url, for this channel or with NULL for its own. Any thread. */
json_t *envelope_url_json(const struct socket *socket, const struct slack_batch *batch,
                          const char *channel_id);

enum interaction_trait {
    TRAIT_TRIGGER = 1 << 0,
    TRAIT_URL = 1 << 1,
    TRAIT_REFERENCE = 1 << 2,   /* references.c makes its `message` */
    TRAIT_ACK_ANSWERS = 1 << 3, /* the acknowledgement's payload is a message */
    TRAIT_ACK_SETS_VIEW = 1 << 4,
};
/* Returns a set of them. */
unsigned envelope_traits_of(const struct slack_event *event);

/* ---- references.c ---- */

/* A chain on the delivery's exchange, which leaves one object in messages.list. */
void references_describe(struct socket *socket);
/* The same for the user of an event about an account. */
void references_describe_user(struct socket *socket);

/* ---- acks.c ---- */

/* Remembers a command or a press until its acknowledgement. */
void acks_expect(struct socket *socket, const struct slack_batch *batch);
/* Handles a message of the client. */
void acks_take(struct socket *socket, struct bytes text);
/* Forgets the interactions that were sent before this time. */
void acks_forget(struct socket *socket, uint64_t before_ns);

/* ---- delivery.c ---- */

void delivery_init(struct socket *socket);
/* Takes ownership. */
void delivery_begin(struct socket *socket, struct slack_batch *batch);
/* Asks for a batch if the socket is ready for one. */
void delivery_ask(struct socket *socket);
/* After the last reference. */
void delivery_finish(struct socket *socket);

#endif
