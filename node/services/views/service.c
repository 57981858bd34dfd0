/* The rows of the service `views`, which refuse every call. */
#include "dispatch/handler.h"
#include "services/views/views.h"

static const struct method_row methods[] = {
    METHOD(SET_VIEW, "SetView", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    METHOD(GET_VIEWS, "GetViews", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    METHOD(USE_VIEW, "UseView", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    METHOD(READ_INTERACTION, "ReadInteraction", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    {0},
};

const struct service views_service = {.methods = {methods}};
