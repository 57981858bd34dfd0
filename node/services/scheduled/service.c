/* The rows of the service `scheduled`, which refuse every call. */
#include "dispatch/handler.h"
#include "services/scheduled/scheduled.h"

static const struct method_row methods[] = {
    METHOD(SCHEDULE_MESSAGE, "ScheduleMessage", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    METHOD(LIST_SCHEDULED, "ListScheduled", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    METHOD(CANCEL_SCHEDULED, "CancelScheduled", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    {0},
};

const struct service scheduled_service = {.methods = {methods}};
