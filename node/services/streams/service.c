/* The rows of the service `streams`, which refuse every call. */
#include "dispatch/handler.h"
#include "services/streams/streams.h"

static const struct method_row methods[] = {
    METHOD(APPEND_STREAM, "AppendStream", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    METHOD(STOP_STREAM, "StopStream", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    METHOD(READ_STREAMS, "ReadStreams", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    {0},
};

const struct service streams_service = {.methods = {methods}};
