/* The methods of the service `calls`. */
#include "dispatch/handler.h"
#include "services/calls/calls.h"

static bool refuse(struct work *work)
{
    return work_fail(work, DISPATCH_UNIMPLEMENTED, "UNIMPLEMENTED", "this method is not built yet");
}

bool calls_find_grant(struct dispatch *dispatch, struct bytes username, struct calls_grant *out)
{
    return false;
}

void calls_report_udp_error(struct dispatch *dispatch, const char *text)
{
}

static const struct method_row methods[] = {
    METHOD(GET_CALL, "GetCall", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    METHOD(READ_CALLS, "ReadCalls", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    METHOD(JOIN_CALL, "JoinCall", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    METHOD(LEAVE_CALL, "LeaveCall", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    METHOD(DECLINE_CALL, "DeclineCall", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    METHOD(SET_CALL_MEDIA, "SetCallMedia", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    METHOD(SEND_CALL_SIGNAL, "SendCallSignal", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    METHOD(WAIT_FOR_CALL, "WaitForCall", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    METHOD(TEST_CALLS, "TestCalls", AUTH_USERS, 0, refuse, work_finish_with_outcome),
    {0},
};

const struct service calls_service = {.methods = {methods}};
