/* The rows of the service `blocks`, which refuse every call. */
#include "dispatch/handler.h"
#include "services/blocks/blocks.h"

static const struct method_row methods[] = {
    METHOD(USE_ELEMENT, "UseElement", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    {0},
};

const struct service blocks_service = {.methods = {methods}};
