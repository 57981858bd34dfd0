/* The chunks of a subscription with `presence` that have no messages.
 *
 * A stream takes one message at a time, and pages are sent from a reader's thread. So a page claims
 * the stream before it is read, and notices queue up meanwhile. When both wait, they alternate.
 *
 * For a subscription without `presence`, these functions do nothing. */
#ifndef RAFTOGRAM_FRONTENDS_GRPC_NOTICES_H
#define RAFTOGRAM_FRONTENDS_GRPC_NOTICES_H

#include "grpc_internal.h"

struct notices;

/* ---- the server's thread ---- */

/* Returns NULL unless the request asks for `presence`. `*subscription` is set before the start. */
struct notices *notices_create(struct call *call, const ProtobufCMessage *request,
                               struct dispatch_subscription *const *subscription);
/* After the response headers. */
void notices_start(struct notices *notices);
/* A message of the stream was sent. Returns true if it was a notice, and not a page. */
bool notices_sent(struct notices *notices);
/* Required when the call is over. */
void notices_stop(struct notices *notices);

/* ---- a reader's thread ---- */

/* False: a notice is being sent, and the page will be requested again after it. */
bool notices_claim_stream(struct notices *notices);
/* Ends a claim that found no page. */
void notices_release_stream(struct notices *notices);
/* Frees it after notices_stop() and dispatch's last callback. */
void notices_destroy(struct notices *notices);

#endif
