/* api.test, which echoes its arguments. */
#include "slack/call.h"

static void test(struct slack_call *call)
{
    const char *error = slack_text(call, "error");
    if (error[0] != '\0') {
        slack_fail(call, error, NULL);
        return;
    }
    (void)slack_put(call, call->result, "args", json_incref(call->arguments));
    slack_ok(call);
}

const struct slack_method slack_api_methods[] = {
    {.name = "api.test", .start = test, .is_open = true},
    {0},
};
