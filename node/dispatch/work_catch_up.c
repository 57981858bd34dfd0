/* Lets a handler wait until this node has caught up with the cluster. */
#include "dispatch/handler.h"

static void on_caught_up(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct work *work = CONTAINER_OF(catch_up, struct work, catch_up);
    if (status->code == DISPATCH_OK) {
        work->caught_up(work);
    } else {
        work->call->status = *status;
        dispatch_finish_work(work, NULL);
    }
}

void work_catch_up(struct work *work, void (*then)(struct work *work))
{
    work->caught_up = then;
    work->catch_up.done = on_caught_up;
    if (!catch_up_await(work->dispatch, &work->catch_up)) {
        work->request.outcome = NODE_OVERLOADED;
        work_finish_with_outcome(work);
    }
}
