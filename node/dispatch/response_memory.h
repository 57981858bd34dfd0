/* Decides whether a caller may have a response, before any frontend encodes it. */
#ifndef RAFTOGRAM_DISPATCH_RESPONSE_MEMORY_H
#define RAFTOGRAM_DISPATCH_RESPONSE_MEMORY_H

#include "base/arena.h"
#include "base/budget.h"
#include "dispatch/dispatch.h"

/* Reserves call->memory for the encoding. Release `out` after done(), in which the frontend charges
 * the real size. False: the call's status is OVERLOADED. A call with effects is never refused. */
bool response_memory_reserve(struct dispatch_call *call, const ProtobufCMessage *response,
                             struct budget_claim *out);
/* The same for what a read keeps of its response between its slices. Release `out` at its end. */
bool response_memory_hold(struct dispatch_call *call, uint64_t bytes, struct budget_claim *out);
/* The may_grow() of a work's arena. A small arena, and that of a call with effects, always may. */
bool response_memory_charge(struct arena *arena, size_t size_bytes);
/* Sets the status of a call whose response cannot be built. */
void response_memory_refuse(struct dispatch_call *call);

#endif
