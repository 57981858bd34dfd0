/* Measures a response, and reserves what its encoding may take. */
#include "dispatch/response_memory.h"

#include "dispatch/handler.h"

#define JSON_FACTOR 6       /* a control character becomes \u0001 */
#define RESERVED_PART 8     /* of the limit, at most: even the largest response must fit */
#define TINY_BYTES_MAX 1024 /* a refusal would hardly be smaller */
#define SMALL_BYTES_MAX (64u << 10)

void response_memory_refuse(struct dispatch_call *call)
{
    /* OVERLOADED would say that nothing was done, and invite a repeat. */
    if (call->method->has_effects) {
        dispatch_status_set(
            &call->status, DISPATCH_ABORTED, "COMMIT_UNKNOWN",
            "this node has no memory left for the response: the outcome is unknown");
        return;
    }
    const bool is_heavy =
        call->memory != NULL && budget_is_heavy(call->memory, dispatch_owner_of(&call->caller));
    call->is_response_refused = true;
    dispatch_status_set(&call->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "this node has no memory left for the response (limits.memory): %s",
                        is_heavy
                            ? "read the earlier responses on all your connections, then try again"
                            : "try again later");
}

static bool may_refuse(const struct dispatch_call *call)
{
    return call->memory != NULL && !call->method->has_effects && !call->method->is_probe;
}

static enum budget_use use_of(uint64_t size)
{
    return size <= SMALL_BYTES_MAX ? BUDGET_PREFERRED : BUDGET_BULK;
}

static bool take(struct dispatch_call *call, enum budget_use use, uint64_t bytes,
                 struct budget_claim *out)
{
    uint32_t owner = dispatch_owner_of(&call->caller);
    if (!budget_take_for(call->memory, owner, use, bytes)) {
        response_memory_refuse(call);
        return false;
    }
    budget_attribute(call->memory, out, owner, bytes);
    return true;
}

/* The bytes are not attributed to the caller, whose own response would otherwise make it heavy. */
bool response_memory_charge(struct arena *arena, size_t size_bytes)
{
    struct work *work = CONTAINER_OF(arena, struct work, arena);
    const struct dispatch_call *call = work->call;
    if (call->memory == NULL) {
        return true;
    }
    const uint64_t bytes = size_bytes - arena->size_bytes;
    if (!may_refuse(call) || size_bytes <= ARENA_SMALL_BYTES_MAX) {
        budget_take_over(call->memory, bytes);
    } else if (!budget_take_for(call->memory, dispatch_owner_of(&call->caller), use_of(size_bytes),
                                bytes)) {
        return false;
    }
    work->arena_charged_bytes += bytes;
    return true;
}

bool response_memory_reserve(struct dispatch_call *call, const ProtobufCMessage *response,
                             struct budget_claim *out)
{
    struct budget *memory = call->memory;
    if (!may_refuse(call)) {
        return true;
    }
    uint64_t size = protobuf_c_message_get_packed_size(response);
    if (size <= TINY_BYTES_MAX) {
        return true;
    }
    uint64_t bytes = call->is_json ? JSON_FACTOR * size : size;
    uint64_t bytes_max = memory->limit_bytes / RESERVED_PART;
    bytes = bytes < bytes_max ? bytes : bytes_max;
    return take(call, use_of(size), bytes, out);
}

bool response_memory_hold(struct dispatch_call *call, uint64_t bytes, struct budget_claim *out)
{
    return call->memory == NULL || take(call, BUDGET_BULK, bytes, out);
}
