/* The tables of the service `streams`. */
#include "chat/streams/stream.h"
#include "dispatch/access/sender_claims.h"
#include "services/streams/streams.h"

extern const struct method_row stream_read_methods[];
extern const struct method_row stream_write_methods[];

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct stream_change change;
    if (stream_change_decode(command->value, &change) != 0 || change.operation == STREAM_SWEEP ||
        leader->method->id !=
            (change.operation == STREAM_STOP ? DISPATCH_STOP_STREAM : DISPATCH_APPEND_STREAM)) {
        return NODE_FORBIDDEN;
    }
    struct claims claims = claims_unpack(change.claims);
    claims.is_for_policy = true;
    return leader_check_claims(leader, change.channel_id, claims);
}

static const struct command_rule rules[] = {{COMMAND_STREAM, .check = check}, {0}};

static_assert(STREAMS_PER_BOT_MAX == 200, "a text below says so");

static const struct refusal_row refusals[] = {
    {COMMAND_NOT_STREAMING, DISPATCH_FAILED_PRECONDITION, "NOT_STREAMING",
     "this message is no streamed answer, or its stream has ended"},
    {COMMAND_STREAM_TOO_LONG, DISPATCH_INVALID_ARGUMENT, "PAYLOAD_TOO_LARGE",
     "the answer would be too long: stop it without more text, and begin another"},
    {COMMAND_STREAM_GAP, DISPATCH_ABORTED, "STREAM_CHANGED",
     "a piece was added meanwhile: try again"},
    {COMMAND_TOO_MANY_STREAMS, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_STREAMS",
     "a bot has at most 200 open streams: stop some"},
    {0},
};

const struct service streams_service = {
    .methods = {stream_write_methods, stream_read_methods},
    .rules = rules,
    .refusals = refusals,
};
